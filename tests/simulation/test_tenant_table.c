/* A suspension reaches every edge and shard, despite restarts, cuts, lost messages and restores. The clients belong to
 * the tenant "default". */
#include "scenario.h"

#include "edge/session/core_state.h"
#include "mesh/msg/tenant_sync.h"
#include "store/apply/fsm.h"
#include "store/core/core_state.h"
#include "tests/simulator/suspension.h"

#define SPREAD_MS 5000 /* the documented time in which a change takes effect */

static sim *new_cluster(uint64_t seed)
{
    return sim_new((sim_conf){ .edges = 2,
                               .routers = 2,
                               .shards = 2,
                               .replicas = 3,
                               .pushes = 1,
                               .hook = true,
                               .undelivered_s = 5,
                               .seed = seed });
}

static const mesh_tenant_table *table_of(sim *s, const char *store)
{
    return sim_store_at(s, store)->fsm->tenant_table;
}

/* Returns once shard 0 has applied the change. */
static void suspend(sim *s, const char *tenant, bool on)
{
    char leader[32];
    WITHIN(s, 5000, sim_leader(s, 0) != NULL && sim_store_at(s, sim_leader(s, 0))->ready);
    scenario_leader(s, 0, leader);
    assert_true(sim_suspend(s, tenant, on));
    WITHIN(s, 1000, mesh_tenant_table_is_suspended(table_of(s, leader), tenant) == on);
}

static bool copies_agree(sim *s)
{
    const uint64_t digest = mesh_tenant_table_digest(sim_edge(s, "edge1")->tenant_table);
    for (unsigned i = 1; i <= sim_stores(s); i++) {
        char store[32];
        snprintf(store, sizeof store, "store%u", i);
        if (sim_store_at(s, store) == NULL || mesh_tenant_table_digest(table_of(s, store)) != digest) {
            return false;
        }
    }
    return mesh_tenant_table_digest(sim_edge(s, "edge2")->tenant_table) == digest;
}

/* Adds more rows than fit into two diffs. */
static void add_thousands(sim *s)
{
    for (unsigned i = 0; i < 5000; i++) {
        char name[32];
        snprintf(name, sizeof name, "org-%u", i);
        if (i % 250 == 249) {
            suspend(s, name, true);
        } else {
            assert_true(sim_suspend(s, name, true));
        }
    }
}

static sim_client *stay_on(sim *s, const char *user, const char *edge)
{
    sim_client *c = scenario_connect(s, user, "phone", edge);
    c->sticky = true;
    return c;
}

static void restart(sim *s, const char *node)
{
    sim_kill(s, node);
    sim_start(s, node);
}

static void for_stores(sim *s, unsigned shard, void (*act)(sim *, const char *))
{
    for (unsigned i = 1; i <= 3; i++) {
        char store[32];
        snprintf(store, sizeof store, "store%u", 3 * shard + i);
        act(s, store);
    }
}

static void expect_rejection(sim *s, sim_client *c)
{
    const unsigned lives = c->lives;
    c->close_code = 0;
    WITHIN(s, SPREAD_MS, c->close_code == EDGE_CLOSE_SUSPENDED);
    assert_int_equal(c->lives, lives);
}

static void resume_and_end(sim *s)
{
    suspend(s, "default", false);
    WITHIN(s, SPREAD_MS, copies_agree(s));
    sim_check_replicas(s);
    scenario_end(&s);
}

TEST(sessions_close_despite_lost_messages_and_their_messages_arrive_afterwards)
{
    sim *s = new_cluster(11201);
    sim_client *ann = stay_on(s, "ann", "edge1"), *bob = stay_on(s, "bob", "edge2");
    sim_lose(s, "edge1", NULL, MESH__MSG__BODY_RING, 2);
    sim_lose(s, "edge2", NULL, MESH__MSG__BODY_TENANT_DIFF, 1);
    suspend(s, "default", true);
    WITHIN(s, SPREAD_MS, ann->close_code == EDGE_CLOSE_SUSPENDED && bob->close_code == EDGE_CLOSE_SUSPENDED);
    sim_op *op = sim_send(ann, "bob", "later");
    sim_run(s, 3000);
    assert_int_equal(op->state, OP_WAITING);
    suspend(s, "default", false);
    scenario_acked(s, op, SPREAD_MS);
    resume_and_end(s);
}

TEST(restarted_nodes_admit_no_one_while_they_load_thousands_of_rows)
{
    sim *s = new_cluster(11202);
    sim_client *ann = stay_on(s, "ann", "edge1");
    add_thousands(s);
    WITHIN(s, SPREAD_MS, copies_agree(s));
    assert_int_equal(ann->reconnects, 0);
    suspend(s, "default", true);
    expect_rejection(s, ann);

    restart(s, "edge1");
    sim_lose(s, "edge1", NULL, MESH__MSG__BODY_TENANT_DIFF, 1);
    expect_rejection(s, ann);

    for_stores(s, 0, restart);
    restart(s, "router1");
    sim_kill(s, "router2");
    restart(s, "edge1");
    sim_lose(s, "router1", NULL, MESH__MSG__BODY_TENANT_DIFF, 5);
    WITHIN(s, 20000, sim_epoch(s, "edge1") > 0);
    assert_true(mesh_tenant_table_is_suspended(sim_edge(s, "edge1")->tenant_table, "org-4999"));
    expect_rejection(s, ann);
    assert_int_equal(ann->lives, 1);
    resume_and_end(s);
}

TEST(edge_restarts_while_shard_0_is_down)
{
    sim *s = new_cluster(11203);
    sim_client *ann = stay_on(s, "ann", "edge1");
    suspend(s, "default", true);
    sim_run(s, 100);
    for_stores(s, 0, sim_kill);
    restart(s, "edge1");
    WITHIN(s, SPREAD_MS, sim_epoch(s, "edge1") > 0);
    expect_rejection(s, ann);
    for_stores(s, 0, sim_start);
    resume_and_end(s);
}

TEST(row_is_read_wherever_the_empty_key_hashes_to)
{
    sim *s = new_cluster(11207);
    mesh_arena *arena = mesh_arena_new();
    suspend(s, "other", true);
    WITHIN(s, SPREAD_MS, copies_agree(s));
    Mesh__TenantRow get = MESH__TENANT_ROW__INIT;
    get.name = mesh_arena_strdup(arena, "other");
    MESH_MSG(msg, TENANT_GET, tenant_get, &get);
    for (uint32_t shard = 0; shard < 2; shard++) {
        Mesh__Msg answer = MESH__MSG__INIT;
        store_fsm_read(sim_store_at(s, shard == 0 ? "store1" : "store4")->fsm, arena, &msg, 0, &answer);
        assert_int_equal(answer.body_case, MESH__MSG__BODY_TENANT_ROW);
        assert_true(answer.tenant_row->suspended);
    }
    mesh_arena_destroy(&arena);
    sim_destroy(&s);
}

TEST(table_that_cannot_be_completed_is_not_pulled_in_a_loop)
{
    sim *s = new_cluster(11208);
    const edge_core *edge = sim_edge(s, "edge1");
    Mesh__TenantVersion version = *mesh_tenant_table_version(edge->tenant_table);
    Mesh__TenantDiff empty = MESH__TENANT_DIFF__INIT;
    version.digest = 1;
    empty.version = &version;
    assert_int_equal(mesh_tenant_table_apply(edge->tenant_table, &empty, NULL, NULL), MESH_OK);
    mesh_tenant_sync sync = { .retry_at = 1 };
    mesh_tenant_sync_on_applied(&(mesh_turn){ .arena = edge->arena }, &sync, edge->tenant_table, edge->ring);
    assert_int_equal(sync.retry_at, 0);
    sim_destroy(&s);
}

static void cut_from_router2(sim *s, const char *store)
{
    sim_cut(s, "router2", store);
}

TEST(cut_off_nodes_catch_up_and_a_stale_router_lifts_nothing)
{
    sim *s = new_cluster(11204);
    sim_client *ann = stay_on(s, "ann", "edge1"), *bob = stay_on(s, "bob", "edge2");
    suspend(s, "other", true);
    sim_run(s, 100);
    for_stores(s, 0, cut_from_router2);
    for_stores(s, 1, sim_kill);
    sim_cut(s, "edge2", "router1");
    suspend(s, "default", true);
    expect_rejection(s, ann);
    assert_false(SIM_WAIT(s, 20000, !mesh_tenant_table_is_suspended(sim_edge(s, "edge1")->tenant_table, "default")));
    sim_heal_all(s);
    for_stores(s, 1, sim_start);
    WITHIN(s, SPREAD_MS, bob->close_code == EDGE_CLOSE_SUSPENDED && copies_agree(s));
    resume_and_end(s);
}

/* Registers an offline phone of a user on this shard. */
static const char *offline_user(sim *s, uint32_t shard)
{
    char qid[32];
    unsigned i = 0;
    do {
        snprintf(qid, sizeof qid, "default/user%u", i++);
    } while (sim_shard(s, qid) != shard);
    sim_client *phone = scenario_connect(s, mesh_qid_bare(qid), "phone", "edge1");
    sim_op *op = sim_register(phone, phone->user);
    WITHIN(s, 2000, op->state == OP_DONE);
    sim_bye(phone);
    return phone->user;
}

TEST(no_shard_notifies_a_suspended_tenant_even_after_a_restart)
{
    sim *s = new_cluster(11205);
    const char *users[] = { offline_user(s, 0), offline_user(s, 1) };
    sim_client *ann = stay_on(s, "ann", "edge1");
    char members[64];
    snprintf(members, sizeof members, "%s %s", users[0], users[1]);
    const char *chats[] = { scenario_group_at(s, ann, members, 0), scenario_group_at(s, ann, members, 1) };
    for (unsigned i = 0; i < 2; i++) {
        scenario_acked(s, sim_post(ann, chats[i], "unpaid"), 1000);
    }
    suspend(s, "default", true);
    sim_bye(ann);
    sim_run(s, 15000);
    for_stores(s, 0, restart);
    for_stores(s, 1, restart);
    assert_true(copies_agree(s));
    sim_run(s, 30000);
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(sim_notified(s, users[i], "phone"), 0);
        assert_int_equal(sim_hook_find(s, chats[i])->missed, 0);
    }

    suspend(s, "default", false);
    sim_hello(ann, "edge1");
    for (unsigned i = 0; i < 2; i++) {
        scenario_acked(s, sim_post(ann, chats[i], "paid"), SPREAD_MS);
        WITHIN(s, 30000, sim_notified(s, users[i], "phone") > 0 && sim_hook_find(s, chats[i])->missed > 0);
    }
    resume_and_end(s);
}

TEST(restored_table_replaces_a_later_copy)
{
    for (int has_rows = 0; has_rows < 2; has_rows++) {
        sim *s = new_cluster(11206);
        suspend(s, "early", has_rows);
        assert_true(sim_backup_make(s));
        suspend(s, "late", true);
        WITHIN(s, SPREAD_MS, copies_agree(s));
        sim_run(s, 1000);
        assert_true(sim_backup_again(s, 1));
        assert_true(sim_restore(s));
        WITHIN(s, 30000, copies_agree(s));
        assert_int_equal(mesh_tenant_table_is_suspended(table_of(s, "store4"), "early"), has_rows);
        assert_false(mesh_tenant_table_is_suspended(table_of(s, "store4"), "late"));
        resume_and_end(s);
    }
}
