/* A shard with three replicas: leader election, reads on a deposed leader, and replica recovery. */
#include "scenario.h"

#include "store/core/core.h"

#define FAILOVER_MS 3000

static sim *three(unsigned routers, uint64_t seed)
{
    return sim_new((sim_conf){ .edges = 2,
                               .routers = routers,
                               .replicas = 3,
                               .seed = seed,
                               .echo = getenv("ECHO") != NULL,
                               .trace = getenv("ECHO") != NULL });
}

/* Writes the name of the nth follower, counting from 0, to `name`. */
static void follower_of(sim *s, unsigned nth, char name[40])
{
    char leader[40];
    scenario_leader(s, 0, leader);
    for (unsigned i = 1; i <= sim_stores(s); i++) {
        snprintf(name, 40, "store%u", i);
        if (strcmp(name, leader) != 0 && nth-- == 0) {
            return;
        }
    }
    fail_msg("no such follower");
}

TEST(shard_without_quorum_stalls_but_loses_nothing)
{
    char leader[40], follower[40];
    sim *s = three(1, 1040);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    scenario_acked(s, sim_send(ann, "bob", "one"), 1000);
    follower_of(s, 0, follower);
    scenario_leader(s, 0, leader);
    sim_kill(s, follower);
    sim_kill(s, leader);
    sim_op *op = sim_send(ann, "bob", "two");
    sim_run(s, 20000);
    assert_null(sim_sent(op));
    sim_start(s, follower);
    scenario_acked(s, op, 15000);
    sim_start(s, leader);
    scenario_end(&s);
}

TEST(stopping_leader_transfers_leadership)
{
    char leader[40];
    sim *s = three(1, 1050);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    scenario_acked(s, sim_send(ann, "bob", "one"), 1000);
    scenario_leader(s, 0, leader);
    store_core_leave(sim_store_at(s, leader));
    WITHIN(s, 1000, sim_leader(s, 0) != NULL && strcmp(sim_leader(s, 0), leader) != 0);
    assert_true(store_core_quiet(sim_store_at(s, leader)));
    scenario_acked(s, sim_send(ann, "bob", "two"), 500);
    scenario_end(&s);
}

/* Passes a history request from router1 directly to the store `name`, before the store's event loop can process
 * anything else. Returns the response, or NULL. */
static const Mesh__Msg *ask_history(sim *s, const char *name, const char *chat, mesh_arena *arena)
{
    mesh_out *out = mesh_out_new(8);
    mesh_buf packed = { 0 };
    Mesh__History history = MESH__HISTORY__INIT;
    char qid[100];
    snprintf(qid, sizeof qid, "default/%s", chat);
    history.user = mesh_arena_strdup(arena, "default/ann");
    history.chat = qid;
    history.limit = 10;
    MESH_MSG(msg, HISTORY, history, &history);
    msg.corr = 77;
    msg.key = qid;
    mesh_wire_pack(&msg, &packed);
    mesh_time now = { sim_now(s), SIM_WALL_MS };
    store_core_message(sim_store_at(s, name), 2, &msg, mesh_buf_slice(&packed), now, out); /* peer 2 is router1 */
    mesh_buf_fini(&packed);
    const Mesh__Msg *answer = NULL;
    mesh_peer peer;
    mesh_buf frame = { 0 };
    while (mesh_out_take(out, &peer, &frame)) {
        mesh_frame_reader reader;
        Mesh__Msg *said;
        uint8_t *copy = mesh_arena_alloc(arena, frame.size);
        memcpy(copy, frame.data, frame.size);
        assert_int_equal(mesh_frame_open(&reader, (mesh_slice){ copy, frame.size }), MESH_OK);
        while (mesh_frame_next(&reader, arena, &said, NULL) == MESH_OK) {
            answer = said->corr == 77 ? said : answer;
        }
        mesh_buf_fini(&frame);
    }
    mesh_out_destroy(&out);
    return answer;
}

/* The leader is paused while another replica is elected. When the old leader resumes, it still considers itself the
 * leader, and its first input is a read request. */
TEST(deposed_leader_serves_no_stale_reads)
{
    for (uint64_t seed = 0; seed < 5; seed++) {
        char old[40];
        mesh_arena *arena = mesh_arena_new();
        sim *s = three(1, 1060 + seed);
        sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
        const char *chat = scenario_acked(s, sim_send(ann, "bob", "one"), 1000)->chat;
        scenario_leader(s, 0, old);
        sim_pause(s, old, 1900); /* shorter than the link timeout */
        scenario_acked(s, sim_send(ann, "bob", "two"), 1850);
        /* The old leader has not noticed the election yet. */
        assert_int_equal(scenario_store_metric(s, old, "parley_store_leader"), 1);
        const Mesh__Msg *answer = ask_history(s, old, chat, arena);
        assert_true(answer == NULL || answer->body_case == MESH__MSG__BODY_FAULT);
        sim_run(s, 2000);
        assert_int_equal(scenario_store_metric(s, old, "parley_store_leader"), 0);
        mesh_arena_destroy(&arena);
        scenario_end(&s);
    }
}

TEST(reads_waiting_for_leadership_confirmation_are_bounded)
{
    char old[40];
    mesh_arena *arena = mesh_arena_new();
    sim *s = three(1, 1068);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    const char *chat = scenario_acked(s, sim_send(ann, "bob", "one"), 1000)->chat;
    scenario_leader(s, 0, old);
    sim_pause(s, old, 1900); /* the paused leader cannot confirm its leadership */
    const Mesh__Msg *answer = NULL;
    unsigned waiting = 0;
    while (answer == NULL && waiting < STORE_READS_MAX) {
        mesh_arena_reset(arena);
        answer = ask_history(s, old, chat, arena);
        waiting += answer == NULL ? 1 : 0;
    }
    assert_non_null(answer);
    assert_int_equal(answer->body_case, MESH__MSG__BODY_FAULT);
    assert_int_equal(answer->fault->code, FAULT_BUSY);
    assert_in_range(waiting, STORE_READS_MAX / 200, STORE_READS_MAX / 50);
    sim_run(s, 3000);
    scenario_acked(s, sim_send(ann, "bob", "two"), 1000);
    mesh_arena_destroy(&arena);
    scenario_end(&s);
}

TEST(wiped_replica_rejoins_as_a_new_voter)
{
    char follower[40], leader[40];
    sim *s = three(1, 1070);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    for (int i = 0; i < 20; i++) {
        scenario_acked(s, sim_send(ann, "bob", "before"), 1000);
    }
    follower_of(s, 0, follower);
    sim_kill(s, follower);
    sim_disk_wipe_at(s, follower);
    scenario_acked(s, sim_send(ann, "bob", "meanwhile"), 1000);
    sim_start(s, follower);
    scenario_leader(s, 0, leader);
    WITHIN(s, 10000,
           scenario_store_metric(s, follower, "parley_store_votes") == 1 &&
               scenario_store_metric(s, leader, "parley_store_voters") == 3);
    sim_run(s, 500); /* lets the other replicas learn that the follower is a voter */
    /* The new voter and one other replica form a quorum. */
    sim_kill(s, leader);
    scenario_acked(s, sim_send(ann, "bob", "after"), FAILOVER_MS);
    sim_start(s, leader);
    scenario_end(&s);
}

TEST(replica_behind_the_trimmed_log_gets_a_snapshot)
{
    static char text[2000];
    memset(text, 'x', sizeof text - 1);
    for (uint64_t seed = 0; seed < 4; seed++) {
        char follower[40], leader[40];
        sim *s = sim_new((sim_conf){
            .edges = 1, .routers = 1, .replicas = 3, .seed = 1080 + seed, .log_trail_kib = 16, .trace = true });
        sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
        follower_of(s, seed % 2, follower);
        sim_kill(s, follower);
        for (int i = 0; i < 200; i++) {
            scenario_acked(s, sim_send(ann, "bob", text), 1000);
        }
        sim_start(s, follower);
        scenario_leader(s, 0, leader);
        WITHIN(s, 20000,
               scenario_store_metric(s, follower, "parley_store_applied_index") + 5 >
                   scenario_store_metric(s, leader, "parley_store_applied_index"));
        assert_non_null(strstr(sim_trace_text(s), "switched to a snapshot"));
        scenario_acked(s, sim_send(ann, "bob", "after"), 1000);
        sim_kill(s, leader);
        scenario_acked(s, sim_send(ann, "bob", "after"), FAILOVER_MS);
        sim_start(s, leader);
        scenario_end(&s);
    }
}
