/* Resharding: slots move between shards under traffic, transparently to clients. */
#include "scenario.h"

static sim *move_new(unsigned shards, unsigned replicas, unsigned routers, uint64_t seed)
{
    return sim_new((sim_conf){ .edges = 2, .routers = routers, .shards = shards, .replicas = replicas, .seed = seed });
}

static unsigned slot_of(sim *s, const char *id)
{
    char qid[100];
    snprintf(qid, sizeof qid, "default/%s", id);
    return sim_slot(s, qid);
}

static uint32_t shard_of(sim *s, const char *id)
{
    char qid[100];
    snprintf(qid, sizeof qid, "default/%s", id);
    return sim_shard(s, qid);
}

static const char *group_of(sim *s, sim_client *owner, const char *members)
{
    return scenario_acked(s, sim_create(owner, "a group", members, false), 1000)->chat;
}

/* Moves the slot of `id`, retrying until a leader accepts the request. Then waits until the slot belongs to shard `to`
 * and the old shard has cleaned up. */
static void move(sim *s, const char *id, uint32_t to)
{
    if (shard_of(s, id) == to) {
        return;
    }
    WITHIN(s, 20000, sim_move_slot(s, slot_of(s, id), to) && (sim_run(s, 50), sim_moving(s) || shard_of(s, id) == to));
    WITHIN(s, 20000, shard_of(s, id) == to && !sim_moving(s));
}

TEST(chat_moves_under_traffic_without_loss)
{
    for (uint64_t seed = 0; seed < 4; seed++) {
        sim *s = move_new(3, 1, 2, 1000 + seed);
        sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
        sim_client *hal = scenario_connect(s, "hal", "phone", "edge2");
        sim_client *dan = scenario_connect(s, "dan", "phone", "edge1");
        const char *chat = group_of(s, ann, "hal dan");
        sim_client *all[] = { ann, hal, dan };
        uint64_t seq = 1;
        for (uint32_t round = 0; round < 4; round++) {
            uint32_t to = (shard_of(s, chat) + 1 + round % 2) % 3;
            sim_op *ops[30];
            for (int i = 0; i < 30; i++) {
                if (i == 10) {
                    assert_true(sim_move_slot(s, slot_of(s, chat), to));
                }
                ops[i] = sim_post(all[i % 3], chat, "while it moves");
                sim_run(s, 3);
            }
            WITHIN(s, 5000, shard_of(s, chat) == to && !sim_moving(s));
            for (int i = 0; i < 30; i++) {
                scenario_acked(s, ops[i], 3000);
            }
            seq += 30;
            scenario_acked(s, sim_post(ann, chat, "and now here"), 1000);
            seq++;
            WITHIN(s, 3000, sim_find(ann, chat, seq) && sim_find(hal, chat, seq) && sim_find(dan, chat, seq));
        }
        /* each of the three devices has resynced only once, at its first connection */
        assert_int_equal(ann->resyncs + hal->resyncs + dan->resyncs, 3);
        scenario_end(&s);
    }
}

TEST(send_is_deduplicated_across_a_slot_move)
{
    sim *s = move_new(2, 1, 1, 1010);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *hal = scenario_connect(s, "hal", "phone", "edge2");
    const char *chat = group_of(s, ann, "hal");
    sim_op *first = sim_post(ann, chat, "once");
    scenario_acked(s, first, 1000);
    uint64_t id = sim_sent(first)->seq;
    sim_read(hal, chat, 2);
    move(s, chat, 1 - shard_of(s, chat));
    sim_op *again = sim_again(ann, first);
    scenario_acked(s, again, 1000);
    assert_int_equal(sim_sent(again)->seq, id);
    assert_true(sim_sent(again)->dup);
    scenario_end(&s);
}

/* When a connected user's slot moves, the user's sessions stay live. Only the route to the store changes. */
TEST(connected_user_moves_without_a_reconnect)
{
    for (uint64_t seed = 0; seed < 4; seed++) {
        sim *s = move_new(3, 1, 2, 1020 + seed);
        sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
        sim_client *pad = scenario_connect(s, "ann", "pad", "edge2");
        sim_client *hal = scenario_connect(s, "hal", "phone", "edge2");
        for (uint32_t round = 0; round < 3; round++) {
            uint32_t to = (shard_of(s, "ann") + 1) % 3;
            for (int i = 0; i < 30; i++) {
                if (i == 10) {
                    assert_true(sim_move_slot(s, slot_of(s, "ann"), to));
                }
                sim_send(i % 2 ? ann : hal, i % 2 ? "hal" : "ann", "while she moves");
                sim_run(s, 3);
            }
            WITHIN(s, 5000, shard_of(s, "ann") == to && !sim_moving(s));
            size_t want = (size_t)(round + 1) * 30;
            WITHIN(s, 5000, ann->n_got == want && pad->n_got == want && hal->n_got == want);
        }
        assert_int_equal(ann->resyncs + pad->resyncs + hal->resyncs, 3);
        assert_int_equal(ann->hellos, 1);
        scenario_end(&s);
    }
}

TEST(offline_user_moves_without_a_resync)
{
    sim *s = move_new(2, 1, 1, 1030);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *hal = scenario_connect(s, "hal", "phone", "edge2");
    scenario_acked(s, sim_send(hal, "ann", "before"), 1000);
    WITHIN(s, 1000, ann->n_got == 1);
    sim_run(s, 500);
    sim_bye(ann);
    for (int i = 0; i < 20; i++) {
        scenario_acked(s, sim_send(hal, "ann", "while she is away"), 1000);
    }
    move(s, "ann", 1 - shard_of(s, "ann"));
    for (int i = 0; i < 20; i++) {
        scenario_acked(s, sim_send(hal, "ann", "and has moved"), 1000);
    }
    sim_hello(ann, "edge1");
    WITHIN(s, 3000, ann->n_got == 41);
    assert_int_equal(ann->resyncs, 1);
    for (size_t i = 0; i < ann->n_got; i++) {
        assert_int_equal(ann->got[i].inbox_seq, ann->got[0].inbox_seq + i);
    }
    scenario_end(&s);
}

/* If an inbox is on the same shard as the chat, it refers to a long text in the chat instead of storing it again. Once
 * either of them moves to another shard, the inbox needs its own copy. */
TEST(long_texts_stay_readable_when_chat_or_user_moves)
{
    static char text[3000];
    memset(text, 'x', sizeof text - 1);
    for (int which = 0; which < 4; which++) {
        sim *s = move_new(2, 1, 1, 1040 + (uint64_t)which);
        sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
        sim_client *hal = scenario_connect(s, "hal", "phone", "edge1");
        const char *chat = group_of(s, hal, "ann");
        WITHIN(s, 1000, ann->n_got == 1);
        sim_run(s, 500);
        sim_bye(ann);
        move(s, chat, shard_of(s, "ann"));
        for (int i = 0; i < 5; i++) {
            scenario_acked(s, sim_post(hal, chat, text), 1000);
        }
        sim_run(s, 1000);
        if (which % 2) {
            move(s, chat, 1 - shard_of(s, chat));
        }
        if (which / 2) {
            move(s, "ann", 1 - shard_of(s, "ann"));
        }
        sim_hello(ann, "edge1");
        WITHIN(s, 5000, ann->n_got == 6);
        for (size_t i = 1; i < ann->n_got; i++) {
            assert_string_equal(ann->got[i].message->body, text);
        }
        scenario_end(&s);
    }
}

/* A long text is stored in the chat's rows, and the inbox only refers to it. That reference must still resolve after an
 * edit has shortened the text or the message has been deleted. */
TEST(edited_or_deleted_long_texts_stay_readable_when_the_chat_moves)
{
    static char text[3000];
    memset(text, 'z', sizeof text - 1);
    sim *s = move_new(2, 1, 1, 1045);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *hal = scenario_connect(s, "hal", "phone", "edge1");
    const char *chat = group_of(s, hal, "ann");
    WITHIN(s, 1000, ann->n_got == 1);
    sim_run(s, 500);
    sim_bye(ann);
    move(s, chat, shard_of(s, "ann"));
    uint64_t gone = scenario_acked(s, sim_post(hal, chat, text), 1000)->seq;
    uint64_t edited = scenario_acked(s, sim_post(hal, chat, text), 1000)->seq;
    scenario_acked(s, sim_change_message(hal, SIM_DELETE, chat, gone, ""), 1000);
    scenario_acked(s, sim_change_message(hal, SIM_EDIT, chat, edited, "in short"), 1000);
    sim_run(s, 1000);
    move(s, chat, 1 - shard_of(s, chat));
    sim_hello(ann, "edge1");
    WITHIN(s, 5000, ann->n_got == 5);
    assert_true(sim_find(ann, chat, gone)->message->deleted);
    assert_string_equal(sim_find(ann, chat, edited)->message->body, "in short");
    for (int i = 1; i <= 2; i++) {
        const char *store = i == 1 ? "store1" : "store2";
        assert_int_equal(scenario_store_metric(s, store, "parley_store_absent_rows_total"), 0);
    }
    scenario_end(&s);
}

TEST(slots_can_move_back_and_forth_repeatedly)
{
    sim *s = move_new(2, 1, 2, 1050);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *hal = scenario_connect(s, "hal", "phone", "edge2");
    const char *chat = group_of(s, ann, "hal");
    for (int i = 0; i < 12; i++) {
        sim_op *op = sim_post(i % 2 ? ann : hal, chat, "again");
        move(s, i % 3 ? chat : "ann", 1 - shard_of(s, i % 3 ? chat : "ann"));
        scenario_acked(s, op, 2000);
    }
    WITHIN(s, 2000, sim_find(ann, chat, 13) && sim_find(hal, chat, 13));
    assert_int_equal(ann->resyncs + hal->resyncs, 2);
    scenario_end(&s);
}

/* All deliveries from the chat's store to the routers are lost, so the outbox is not empty and must move with the
 * chat. */
TEST(pending_deliveries_move_with_the_slot)
{
    sim *s = move_new(2, 1, 2, 1060);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *hal = scenario_connect(s, "hal", "phone", "edge2");
    const char *chat = group_of(s, ann, "hal");
    WITHIN(s, 1000, hal->n_got == 1 && ann->n_got == 1);
    sim_run(s, 500);
    const char *store = sim_leader(s, shard_of(s, chat));
    sim_lose(s, "router1", store, MESH__MSG__BODY_DELIVER, 1000000);
    sim_lose(s, "router2", store, MESH__MSG__BODY_DELIVER, 1000000);
    for (int i = 0; i < 150; i++) {
        scenario_acked(s, sim_post(ann, chat, "owed"), 1000);
    }
    uint32_t other = 1 - shard_of(s, chat);
    move(s, chat, other);
    WITHIN(s, 5000, sim_find(ann, chat, 151) && sim_find(hal, chat, 151));
    sim_lose_none(s);
    scenario_end(&s);
}

/* A text is deleted while its chat is moving. The members' inboxes are on the destination shard and learn of the
 * deletion only after the move. */
TEST(text_deleted_during_a_slot_move_is_removed_from_inboxes)
{
    sim *s = move_new(2, 1, 2, 1070);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *hal = scenario_connect(s, "hal", "phone", "edge2");
    const char *chat = group_of(s, ann, "hal");
    move(s, chat, 1 - shard_of(s, "hal"));
    sim_run(s, 500);
    sim_bye(hal);
    uint64_t seq = scenario_acked(s, sim_post(ann, chat, "a word too many"), 1000)->seq;
    sim_run(s, 500);
    const char *store = sim_leader(s, shard_of(s, chat));
    sim_lose(s, "router1", store, MESH__MSG__BODY_DELIVER, 1000000);
    sim_lose(s, "router2", store, MESH__MSG__BODY_DELIVER, 1000000);
    scenario_acked(s, sim_change_message(ann, SIM_DELETE, chat, seq, ""), 1000);
    move(s, chat, shard_of(s, "hal"));
    sim_lose_none(s);
    sim_hello(hal, "edge2");
    WITHIN(s, 5000, sim_find(hal, chat, seq + 1));
    assert_true(sim_find(hal, chat, seq)->message->deleted);
    scenario_end(&s);
}

/* The slot is transferred in several chunks, and a leader crashes when the destination has only some of them. The test
 * repeats this while moving the slot back. */
TEST(multi_chunk_slot_move_survives_a_leader_crash)
{
    static char text[60000];
    memset(text, 'y', sizeof text - 1);
    for (mesh_ms ms = 0; ms < 40; ms += 5) {
        sim *s = move_new(2, 1, 2, 1500 + (uint64_t)ms);
        sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
        sim_client *hal = scenario_connect(s, "hal", "phone", "edge2");
        const char *chat = group_of(s, ann, "hal");
        for (int i = 0; i < 20; i++) {
            scenario_acked(s, sim_post(i % 2 ? ann : hal, chat, text), 2000);
        }
        for (int round = 0; round < 2; round++) {
            uint32_t from = shard_of(s, chat);
            char dead[32];
            snprintf(dead, sizeof dead, "%s", sim_leader(s, round ? from : 1 - from));
            assert_true(sim_move_slot(s, slot_of(s, chat), 1 - from));
            sim_run(s, 5 + ms);
            sim_kill(s, dead);
            sim_run(s, 200);
            sim_start(s, dead);
            WITHIN(s, 20000, sim_leader(s, 0) && sim_leader(s, 1));
            WITHIN(s, 20000, !sim_moving(s));
            move(s, chat, 1 - from); /* repeats the move request, in case the leader crashed before committing it */
        }
        scenario_acked(s, sim_post(ann, chat, "small"), 5000);
        scenario_end(&s);
    }
}

/* The leader of any shard crashes at any point of a move. The move resumes and takes effect once. */
TEST(slot_move_survives_a_leader_crash_in_every_phase)
{
    for (unsigned ms = 0; ms < 60; ms += 2) {
        for (uint32_t victim = 0; victim < 3; victim++) {
            sim *s = move_new(3, ms % 4 ? 1 : 3, 2, 1100 + ms * 3 + victim);
            sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
            sim_client *hal = scenario_connect(s, "hal", "phone", "edge2");
            const char *chat = group_of(s, ann, "hal");
            const char *moved = ms % 3 ? chat : "ann";
            for (int i = 0; i < 20; i++) {
                sim_post(i % 2 ? ann : hal, chat, "before");
            }
            uint32_t from = shard_of(s, moved);
            uint32_t to = (from + 1 + ms % 2) % 3;
            assert_true(sim_move_slot(s, slot_of(s, moved), to));
            sim_run(s, ms);
            char dead[32];
            const char *leader = sim_leader(s, victim == 0 ? from : victim == 1 ? to : 0);
            snprintf(dead, sizeof dead, "%s", leader ? leader : "store1");
            sim_kill(s, dead);
            sim_op *op = sim_post(hal, chat, "meanwhile");
            sim_run(s, ms % 5 ? 300 : 3000);
            sim_start(s, dead);
            scenario_acked(s, op, 20000);
            WITHIN(s, 20000, !sim_moving(s));
            scenario_end(&s);
        }
    }
}
