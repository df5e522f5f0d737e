/* Tests feature levels with three replicas: the leader writes no entry that a replica of an older version does not
 * support. */
/* not every fixture function is used */
#pragma GCC diagnostic ignored "-Wunused-function"
#include "tests/fixtures/replica/three_replicas.h"

#include <unistd.h>

#include "mesh/version.h"
#include "store.pb-c.h"
#include "store/apply/common/state_feed.h"
#include "store/core_state.h"
#include "store/kv/key.h"

/* Sends the leader a Replica message in which `from` advertises t->level. */
static void advertise_level(trio *t, size_t from, size_t leader)
{
    const store_consensus *cons = t->core[from]->cons;
    Mesh__Replica self = MESH__REPLICA__INIT;
    mesh_buf packed = { 0 };
    self.state = MESH__REPLICA_STATE__REPLICA_MEMBER;
    self.raft_id = store_consensus_id(cons);
    self.term = store_consensus_term(cons);
    self.last_index = store_consensus_last_index(cons);
    self.level = t->level;
    MESH_MSG(msg, REPLICA, replica, &self);
    mesh_wire_pack(&msg, &packed);
    store_core_message(t->core[leader], (mesh_peer)from, &msg, mesh_buf_slice(&packed), t->now, t->out[leader]);
    mesh_buf_fini(&packed);
}

static void set_level(trio *t, uint32_t level)
{
    size_t leader = trio_leader(t);
    t->level = level;
    for (size_t i = 0; i < TRIO; i++) {
        if (i != leader) {
            advertise_level(t, i, leader);
        }
    }
}

/* Attaches bob's phone with this session ID. Returns the session ID that its device row holds afterwards. */
static uint64_t attach(trio *t, uint64_t session)
{
    size_t leader = trio_leader(t);
    Mesh__Attach body = MESH__ATTACH__INIT;
    mesh_buf packed = { 0 }, value = { 0 };
    mesh_arena *arena = mesh_arena_new();
    ProtobufCMessage *row;
    store_key key;
    body.user = (char[]){ "default/bob" };
    body.device = (char[]){ "phone" };
    body.session = session;
    body.fresh = true;
    MESH_MSG(msg, ATTACH, attach, &body);
    msg.key = body.user;
    mesh_wire_pack(&msg, &packed);
    store_core_message(t->core[leader], TRIO_ROUTER, &msg, mesh_buf_slice(&packed), t->now, t->out[leader]);
    trio_settle(t);
    store_key_device(&key, mesh_id_slot(mesh_conf_hash_key(t->conf), body.user), body.user, body.device);
    assert_int_equal(store_kv_get(t->kv[leader], store_key_slice(&key), &value), MESH_OK);
    assert_int_equal(mesh_wire_unpack(&store__device_row__descriptor, mesh_buf_slice(&value), arena, &row), MESH_OK);
    uint64_t named = ((const Store__DeviceRow *)row)->session;
    mesh_arena_destroy(&arena);
    mesh_buf_fini(&packed);
    mesh_buf_fini(&value);
    return named;
}

/* Makes bob hide his read receipts. Returns true if the follower then has that setting. */
static bool has_settings(trio *t, size_t follower)
{
    size_t leader = trio_leader(t);
    Mesh__StateSet set = MESH__STATE_SET__INIT;
    Mesh__Settings settings = MESH__SETTINGS__INIT;
    mesh_buf packed = { 0 };
    store_key key;
    set.user = (char[]){ "default/bob" };
    set.op = MESH__STATE_OP__STATE_SETTINGS;
    set.settings = &settings;
    settings.hide_read = true;
    MESH_MSG(msg, STATE_SET, state_set, &set);
    msg.key = set.user;
    mesh_wire_pack(&msg, &packed);
    store_core_message(t->core[leader], TRIO_ROUTER, &msg, mesh_buf_slice(&packed), t->now, t->out[leader]);
    trio_settle(t);
    store_key_state(&key, mesh_id_slot(mesh_conf_hash_key(t->conf), set.user), set.user, STORE_STATE_SETTINGS);
    mesh_err err = store_kv_get(t->kv[follower], store_key_slice(&key), &packed);
    mesh_buf_fini(&packed);
    return err == MESH_OK;
}

TEST(leader_writes_only_entries_that_all_voters_support)
{
    char root[64] = "/tmp/parley-level.XXXXXX", command[96];
    assert_non_null(mkdtemp(root));
    trio *t = trio_new(root);
    t->level = STORE_GROUP_LEVEL_SPARSE - 1;
    for (size_t i = 0; i < TRIO; i++) {
        trio_start(t, i);
    }
    trio_settle(t);
    size_t follower = (trio_leader(t) + 1) % TRIO;
    assert_int_equal(attach(t, 10), 10);
    assert_int_equal(t->core[follower]->fsm->level, STORE_GROUP_LEVEL_ATTACH_ONCE);
    set_level(t, STORE_GROUP_LEVEL_CONVERSATION - 1);
    assert_int_equal(attach(t, 11), 11);
    assert_int_equal(t->core[follower]->fsm->level, STORE_GROUP_LEVEL_SPARSE);
    assert_false(has_settings(t, follower));
    set_level(t, STORE_GROUP_LEVEL);
    trio_settle(t);
    /* The follower has now applied a log entry at the feature level that user settings require. */
    assert_int_equal(t->core[follower]->fsm->level, STORE_GROUP_LEVEL_CONVERSATION);
    assert_true(has_settings(t, follower));
    set_level(t, STORE_GROUP_LEVEL_ATTACH_ONCE - 1);
    assert_int_equal(attach(t, 12), 0);
    set_level(t, STORE_GROUP_LEVEL);
    assert_int_equal(attach(t, 13), 13);
    assert_int_equal(t->core[follower]->fsm->level, STORE_GROUP_LEVEL);
    trio_destroy(t);
    snprintf(command, sizeof command, "rm -rf %s", root);
    assert_int_equal(system(command), 0);
}
