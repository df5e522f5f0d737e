/* Tests that an attach is idempotent. The store gives each new session of a device the next number, called its
 * generation. A retry after a lost or late response must get the same generation. */
#include "mesh/version.h"
#include "store/apply/fsm.h"
#include "store/core/core_state.h"
#include "tests/fixtures/store/store.h"

static Mesh__Msg *hello(harness *r, uint64_t session, uint64_t attempt)
{
    Mesh__Attach attach = MESH__ATTACH__INIT;
    attach.session = session;
    attach.attempt = attempt;
    attach.fresh = true;
    return fixture_attach(r, &attach, "bob", "phone");
}

static Mesh__Msg *again(harness *r, uint64_t session, uint64_t generation)
{
    Mesh__Attach attach = MESH__ATTACH__INIT;
    attach.session = session;
    attach.generation = generation;
    return fixture_attach(r, &attach, "bob", "phone");
}

#define ASSERT_GENERATION(answer, number)                                                                              \
    do {                                                                                                               \
        const Mesh__Msg *attached_ = (answer);                                                                         \
        ASSERT_KIND(attached_, ATTACHED);                                                                              \
        assert_int_equal(attached_->attached->generation, (number));                                                   \
    } while (0)

TEST(retried_attach_keeps_its_generation)
{
    harness *r = fixture_ready();
    ASSERT_GENERATION(hello(r, 11, 0), 1);
    ASSERT_GENERATION(hello(r, 11, 0), 1);
    (void)fixture_send_direct(r, "ann", "bob", "hi");
    ASSERT_KIND(fixture_ack(r, "bob", "phone", 1), DONE);
    fixture_close(r);
    fixture_open(r);
    fixture_with_router(r);
    fixture_sleep(r, 100);
    ASSERT_GENERATION(hello(r, 11, 0), 1); /* the session is persisted */
    ASSERT_GENERATION(hello(r, 12, 0), 2);
    ASSERT_FAULT(again(r, 11, 1), FAULT_REPLACED);
    ASSERT_GENERATION(again(r, 12, 2), 2);
    ASSERT_GENERATION(hello(r, 12, 0), 2);
    ASSERT_GENERATION(hello(r, 11, 0), 3); /* without attempt numbers, the last attach wins */
    fixture_destroy(r);
}

TEST(duplicate_attaches_in_one_log_entry_share_a_generation)
{
    harness *r = fixture_ready();
    uint64_t corr[2];
    for (int i = 0; i < 2; i++) {
        Mesh__Attach attach = MESH__ATTACH__INIT;
        attach.user = fixture_qualify(r, "bob");
        attach.device = (char[]){ "phone" };
        attach.session = 11;
        attach.fresh = true;
        MESH_MSG(msg, ATTACH, attach, &attach);
        msg.key = attach.user;
        corr[i] = fixture_post(r, FIXTURE_R1, &msg);
    }
    fixture_run(r);
    ASSERT_GENERATION(fixture_find_response(r, corr[0]), 1);
    ASSERT_GENERATION(fixture_find_response(r, corr[1]), 1);
    fixture_destroy(r);
}

TEST(attach_with_the_higher_attempt_wins)
{
    harness *r = fixture_ready();
    ASSERT_GENERATION(hello(r, 11, 5), 1);
    ASSERT_GENERATION(hello(r, 12, 6), 2);
    ASSERT_FAULT(hello(r, 11, 5), FAULT_REPLACED);
    ASSERT_GENERATION(hello(r, 12, 6), 2);
    fixture_sleep(r, 61000);
    fixture_lease(r, FIXTURE_R1, 11, false);
    fixture_run(r);
    ASSERT_GENERATION(hello(r, 11, 5), 3); /* accepted, because the device's session has been silent for a minute */
    /* Session 11 has taken over the device, so this attach is not a retry and gets a new generation. */
    ASSERT_GENERATION(hello(r, 12, 6), 4);
    fixture_destroy(r);
}

static void on_answer(void *arg, size_t at, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    (void)at;
    (void)msg;
    uint64_t *generation = arg;
    *generation = answer->attached->generation;
}

/* Applies an attach directly from the log, and returns the session's generation. If `once` is false, uses the previous
 * release's message type. The attach also sets the name and activity fields. This happens when a newer router sends
 * them and an older leader logs them without understanding them. */
static uint64_t apply(harness *r, uint64_t session, bool once)
{
    static const uint8_t stamp[STORE_STAMP_SIZE] = { 0, 0, 0, 0, 1 };
    store_fsm *fsm = r->core->fsm;
    mesh_buf payload = { 0 }, frame = { 0 };
    uint64_t generation = 0;
    Mesh__Attach attach = MESH__ATTACH__INIT;
    attach.user = fixture_qualify(r, "bob");
    attach.device = (char[]){ "phone" };
    attach.session = session;
    attach.fresh = true;
    attach.user_name = (char[]){ "Bob" };
    attach.activity = MESH__ACTIVITY_STATE__ACTIVITY_ACTIVE;
    MESH_MSG(msg, ATTACH, attach, &attach);
    MESH_MSG(msg_once, ATTACH_ONCE, attach_once, &attach);
    msg.key = msg_once.key = attach.user;
    msg.epoch = msg_once.epoch = r->epoch;
    mesh_frame_put(&frame, once ? &msg_once : &msg);
    mesh_buf_put(&payload, stamp, sizeof stamp);
    mesh_buf_put(&payload, frame.data, frame.size);
    assert_int_equal(store_fsm_apply(fsm, fsm->applied + 1, 1, mesh_buf_slice(&payload), on_answer, &generation),
                     MESH_OK);
    mesh_buf_fini(&payload);
    mesh_buf_fini(&frame);
    return generation;
}

static const Store__DeviceRow *device_row(harness *r)
{
    store_key key;
    mesh_buf value = { 0 };
    ProtobufCMessage *stored;
    const char *bob = fixture_qualify(r, "bob");
    store_key_device(&key, mesh_id_slot(mesh_conf_hash_key(r->conf), bob), bob, "phone");
    assert_int_equal(store_kv_get(r->kv, store_key_slice(&key), &value), MESH_OK);
    assert_int_equal(mesh_wire_unpack(&store__device_row__descriptor, mesh_buf_slice(&value), r->arena, &stored),
                     MESH_OK);
    mesh_buf_fini(&value);
    return (const Store__DeviceRow *)stored;
}

static uint64_t session_in_row(harness *r)
{
    return device_row(r)->session;
}

TEST(attach_from_an_older_log_keeps_its_old_meaning)
{
    harness *r = fixture_ready();
    assert_int_equal(apply(r, 11, false), 1);
    assert_int_equal(session_in_row(r), 0);
    assert_int_equal(apply(r, 11, false), 2);
    /* The older message type stored no session ID in the device row. The store therefore cannot recognize this attach
     * as a retry, and counts it as a new session. */
    assert_int_equal(apply(r, 11, true), 3);
    assert_int_equal(session_in_row(r), 11);
    assert_int_equal(apply(r, 11, true), 3);
    assert_int_equal(apply(r, 11, false), 4);
    assert_int_equal(session_in_row(r), 0);
    fixture_destroy(r);
}

/* A leader of the previous version ignores the name and activity fields of an attach. Newer replicas must then ignore
 * them too, so that all replicas have the same rows. */
TEST(fields_unknown_to_an_older_leader_change_no_row)
{
    fixture_at_level(STORE_GROUP_LEVEL_SPARSE);
    harness *r = fixture_ready();
    char *bob = fixture_qualify(r, "bob");
    store_user *user;
    for (int once = 0; once < 2; once++) {
        assert_int_equal(apply(r, 11, once == 1), 1 + once);
        assert_int_equal(device_row(r)->seen_ms, 0);
        assert_int_equal(store_users_get(r->core->fsm->users, bob, &user), MESH_OK);
        assert_string_equal(user->name, "");
    }
    fixture_destroy(r);
}

static Store__AppliedRow applied_row(harness *r)
{
    store_key key;
    mesh_buf value = { 0 };
    ProtobufCMessage *stored;
    store_key_applied(&key);
    assert_int_equal(store_kv_get(r->kv, store_key_slice(&key), &value), MESH_OK);
    assert_int_equal(mesh_wire_unpack(&store__applied_row__descriptor, mesh_buf_slice(&value), r->arena, &stored),
                     MESH_OK);
    mesh_buf_fini(&value);
    return *(const Store__AppliedRow *)stored;
}

static mesh_err open_at_level(harness *r, uint32_t level, char *why, size_t why_size)
{
    Store__AppliedRow applied = applied_row(r);
    mesh_buf value = { 0 };
    store_kv_batch *batch = store_kv_batch_new();
    store_fsm *fsm = NULL;
    store_key key;
    applied.level = level;
    store_key_applied(&key);
    mesh_wire_pack(&applied, &value);
    store_kv_batch_put(batch, store_key_slice(&key), mesh_buf_slice(&value));
    assert_int_equal(store_kv_wait(r->kv, store_kv_write(r->kv, batch, true)), MESH_OK);
    mesh_err err = store_fsm_new(r->conf, 0, r->kv, r->core->stats, &fsm, why, why_size);
    store_fsm_destroy(&fsm);
    store_kv_batch_destroy(&batch);
    mesh_buf_fini(&value);
    return err;
}

TEST(applied_row_records_the_required_feature_level)
{
    fixture_at_level(0);
    char why[256] = "";
    harness *r = fixture_ready();
    (void)apply(r, 11, false);
    assert_int_equal(applied_row(r).level, 0);
    (void)apply(r, 11, true);
    assert_int_equal(applied_row(r).level, STORE_GROUP_LEVEL_ATTACH_ONCE);
    (void)apply(r, 11, false);
    assert_int_equal(applied_row(r).level, STORE_GROUP_LEVEL_ATTACH_ONCE);
    assert_int_equal(open_at_level(r, STORE_GROUP_LEVEL, why, sizeof why), MESH_OK);
    assert_int_equal(open_at_level(r, STORE_GROUP_LEVEL + 1, why, sizeof why), MESH_UNSUPPORTED);
    assert_non_null(strstr(why, "a later version"));
    fixture_destroy(r);
}

/* Replicas of the previous release drop the session field when they write a device row. While a shard may have such
 * replicas, the newer ones must drop it too, so that all rows stay identical. The field can be present because the
 * row's slot moved here from an upgraded shard. */
TEST(session_is_not_stored_below_its_feature_level)
{
    harness *r = fixture_ready();
    ASSERT_GENERATION(hello(r, 11, 0), 1);
    (void)fixture_send_direct(r, "ann", "bob", "hi");
    (void)fixture_send_direct(r, "ann", "bob", "and");
    ASSERT_KIND(fixture_ack(r, "bob", "phone", 1), DONE);
    assert_int_equal(session_in_row(r), 11);
    fixture_at_level(0);
    r->core->fsm->level = 0;
    ASSERT_KIND(fixture_ack(r, "bob", "phone", 2), DONE);
    assert_int_equal(session_in_row(r), 0);
    fixture_destroy(r);
}

TEST(attach_once_from_a_router_is_rejected)
{
    harness *r = fixture_ready();
    Mesh__Attach attach = MESH__ATTACH__INIT;
    MESH_MSG(msg, ATTACH_ONCE, attach_once, &attach);
    attach.user = fixture_qualify(r, "bob");
    attach.device = (char[]){ "phone" };
    msg.key = attach.user;
    ASSERT_FAULT(fixture_call(r, &msg), FAULT_MALFORMED);
    fixture_destroy(r);
}
