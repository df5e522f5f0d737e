/* A known bad row delays only its own user or chat, also where one write or delivery concerns many
 * (store/integrity/screen.h). */
#include "scenario.h"
#include "store/apply/user/state/state_feed.h"
#include "store/core/core_state.h"
#include "tests/simulator/integrity.h"

#define MEMBERS 6
#define POSTS 20
#define SPAM "cheap coins"
#define VICTIM "default/victim"
#define CATCH_UP_MS 20000
#define NOTICE_REPEAT_MS 70000

typedef struct world {
    sim *s;
    sim_client *ann, *victim, *members[MEMBERS];
    const char *chat;
    char qid[MESH_QID_MAX + 1];
    store_key bad;
    mesh_buf intact; /* the value of that row */
    uint32_t shard;  /* of that row */
} world;

static sim_client *connect_user(sim *s, const char *user)
{
    sim_client *c = sim_client_new(s, user, "phone");
    c->channels = true;
    sim_hello(c, "edge1");
    WITHIN(s, 1000, sim_live(c));
    return c;
}

static world start(unsigned shards, uint64_t seed)
{
    world w = { .s = sim_new(
                    (sim_conf){ .edges = 1, .routers = 2, .shards = shards, .no_readers = true, .seed = seed }) };
    w.ann = connect_user(w.s, "ann");
    w.victim = connect_user(w.s, "victim");
    for (size_t i = 0; i < MEMBERS; i++) {
        char user[8];
        snprintf(user, sizeof user, "m%zu", i);
        w.members[i] = connect_user(w.s, user);
    }
    return w;
}

static void use_chat(world *w, const char *chat)
{
    w->chat = chat;
    snprintf(w->qid, sizeof w->qid, "default/%s", chat);
}

/* With two shards, the group is not on the victim's. */
static world start_group(unsigned shards, uint64_t seed)
{
    world w = start(shards, seed);
    use_chat(&w, scenario_group_at(w.s, w.ann, "m0 m1 m2 victim m3 m4 m5", (sim_shard(w.s, VICTIM) + 1) % shards));
    return w;
}

static void end(world *w)
{
    assert_string_equal(sim_violations(w->s), "");
    mesh_buf_fini(&w->intact);
    sim_destroy(&w->s);
}

static mesh_slot slot_of(const world *w, const char *qid)
{
    return (mesh_slot)sim_slot(w->s, qid);
}

static store_core *leader(const world *w, uint32_t shard)
{
    return sim_store_at(w->s, sim_leader(w->s, shard));
}

/* Makes w->bad undecodable, and lets the row check find it. */
static void spoil(world *w, const char *owner)
{
    sim_run(w->s, 10000);
    w->shard = sim_shard(w->s, owner);
    assert_int_equal(store_kv_get(leader(w, w->shard)->kv, store_key_slice(&w->bad), &w->intact), MESH_OK);
    sim_integrity_plant(w->s, sim_leader(w->s, w->shard), &w->bad, "garbage");
    sim_disk_evict_at(w->s, NULL);
    assert_true(sim_integrity_run(w->s));
    assert_int_equal(leader(w, w->shard)->findings.n_rows, 1);
}

/* Stands for a rebuild from an intact replica. */
static void repair(const world *w)
{
    store_core *core = leader(w, w->shard);
    store_kv_batch *batch = store_kv_batch_new();
    store_kv_batch_put(batch, store_key_slice(&w->bad), mesh_buf_slice(&w->intact));
    assert_int_equal(store_kv_wait(core->kv, store_kv_write(core->kv, batch, true)), MESH_OK);
    store_kv_batch_destroy(&batch);
}

static uint64_t post(const world *w)
{
    return scenario_acked(w->s, sim_post(w->ann, w->chat, "hello"), 1000)->seq;
}

static uint64_t pending(const world *w)
{
    return store_outbox_items(leader(w, sim_shard(w->s, w->qid))->outbox);
}

/* The members get each post in time. The victim gets them all after the repair, without a further post. */
static void expect_only_the_victim_waits(world *w)
{
    uint64_t last = 0;
    for (size_t n = 0; n < POSTS; n++) {
        last = n == 0 ? scenario_acked(w->s, sim_mention(w->ann, w->chat, "victim", "hi"), 1000)->seq : post(w);
        for (size_t i = 0; i < MEMBERS; i++) {
            WITHIN(w->s, 200, sim_find(w->members[i], w->chat, last) != NULL);
        }
        sim_run(w->s, 500);
    }
    sim_run(w->s, CATCH_UP_MS);
    assert_null(sim_find(w->victim, w->chat, last));
    assert_int_equal(pending(w), 1); /* the last entry stands for the others */
    repair(w);
    WITHIN(w->s, CATCH_UP_MS, sim_find(w->victim, w->chat, last) != NULL && pending(w) == 0);
    for (uint64_t seq = last - POSTS + 1; seq < last; seq++) {
        assert_non_null(sim_find(w->victim, w->chat, seq));
    }
}

TEST(bad_user_row_delays_only_that_member)
{
    for (unsigned shards = 1; shards <= 2; shards++) {
        world w = start_group(shards, 1);
        store_key_user(&w.bad, slot_of(&w, VICTIM), VICTIM);
        spoil(&w, VICTIM);
        expect_only_the_victim_waits(&w);
        end(&w);
    }
}

TEST(bad_position_in_a_chat_delays_only_that_member)
{
    for (unsigned shards = 1; shards <= 2; shards++) {
        world w = start_group(shards, 2);
        store_key_user_chat(&w.bad, slot_of(&w, VICTIM), VICTIM, w.qid);
        spoil(&w, VICTIM);
        expect_only_the_victim_waits(&w);
        end(&w);
    }
}

/* Only a trial finds this recipient. Only the first entry, a mention, needs the row. The later ones meet a gap instead.
 */
TEST(bad_block_row_delays_only_that_member)
{
    for (unsigned shards = 1; shards <= 2; shards++) {
        world w = start_group(shards, 3);
        const sim_op *block = sim_block(w.victim, "ann", true);
        WITHIN(w.s, 1000, block->state == OP_DONE);
        block = sim_block(w.victim, "ann", false);
        WITHIN(w.s, 1000, block->state == OP_DONE);
        store_state_feed_user_key(&w.bad, slot_of(&w, VICTIM), VICTIM, STORE_STATE_PERSON, "default/ann");
        spoil(&w, VICTIM);
        expect_only_the_victim_waits(&w);
        end(&w);
    }
}

/* A member's gap hides the bad row from a trial, but another router's delivery can close that gap first. */
TEST(quick_sends_do_not_halt_on_a_members_bad_row)
{
    world w = start_group(1, 10);
    store_key_user(&w.bad, slot_of(&w, VICTIM), VICTIM);
    spoil(&w, VICTIM);
    const sim_op *last = NULL;
    for (mesh_ms n = 0; n < 200; n++) {
        last = sim_post(w.ann, w.chat, "quick");
        sim_run(w.s, n % 8);
    }
    WITHIN(w.s, 5000, last->state == OP_DONE && sim_find(w.members[0], w.chat, sim_sent(last)->seq) != NULL);
    end(&w);
}

/* The acknowledgement names neither the author nor the chat. */
TEST(receipt_for_an_author_with_a_bad_row_does_not_halt_the_shard)
{
    world w = start_group(1, 11);
    sim_bye(w.members[0]);
    const uint64_t seq = scenario_acked(w.s, sim_post(w.victim, w.chat, "unread"), 1000)->seq;
    store_key_user(&w.bad, slot_of(&w, VICTIM), VICTIM);
    spoil(&w, VICTIM);
    sim_hello(w.members[0], "edge1");
    WITHIN(w.s, 1000, sim_find(w.members[0], w.chat, seq) != NULL);
    sim_run(w.s, 10000);
    post(&w);
    end(&w);
}

TEST(skipped_member_who_is_removed_gets_the_entries_up_to_the_removal)
{
    world w = start_group(2, 5);
    store_key_user(&w.bad, slot_of(&w, VICTIM), VICTIM);
    spoil(&w, VICTIM);
    const uint64_t before = post(&w), removal = scenario_acked(w.s, sim_remove(w.ann, w.chat, "victim"), 1000)->seq;
    const uint64_t after = post(&w);
    sim_run(w.s, CATCH_UP_MS);
    repair(&w);
    WITHIN(w.s, CATCH_UP_MS, sim_find(w.victim, w.chat, removal) != NULL && pending(&w) == 0);
    assert_non_null(sim_find(w.victim, w.chat, before));
    assert_null(sim_find(w.victim, w.chat, after));
    end(&w);
}

TEST(burst_of_sends_passes_an_old_bad_message)
{
    const sim_op *sends[200];
    world w = start_group(1, 6);
    store_key_entry(&w.bad, slot_of(&w, w.qid), w.qid, post(&w));
    post(&w);
    sim_run(w.s, 10000); /* the receipts read it */
    spoil(&w, w.qid);
    for (size_t i = 0; i < sizeof sends / sizeof *sends; i++) {
        sends[i] = sim_post(w.members[i % MEMBERS], w.chat, "burst");
    }
    for (size_t i = 0; i < sizeof sends / sizeof *sends; i++) {
        WITHIN(w.s, 5000, sends[i]->answer != NULL);
        assert_int_equal(sends[i]->state, OP_DONE);
    }
    end(&w);
}

TEST(bad_subscriber_row_does_not_stop_a_channels_notices)
{
    world w = start(1, 7);
    use_chat(&w, scenario_acked(w.s, sim_create_channel(w.ann, "news"), 1000)->chat);
    scenario_acked(w.s, sim_add(w.ann, w.chat, "victim m0"), 1000);
    store_key_subscriber(&w.bad, slot_of(&w, w.qid), w.qid, VICTIM);
    spoil(&w, w.qid);
    const size_t before = w.members[0]->n_got, victim_before = w.victim->n_got;
    post(&w);
    WITHIN(w.s, CATCH_UP_MS, w.members[0]->n_got > before);
    assert_int_equal(w.victim->n_got, victim_before);
    repair(&w);
    post(&w);
    WITHIN(w.s, CATCH_UP_MS, w.victim->n_got > victim_before);
    sim_run(w.s, CATCH_UP_MS);
    assert_int_equal(sim_leader_rows(w.s, 0, STORE_TABLE_WAITING), 1); /* the empty queue's own row */
    end(&w);
}

/* ---- tasks that visit all of a user's chats ---- */

/* Eve writes to 200 users. Her message is bad in the first of those chats, which is not its last. */
static world start_spam(uint64_t seed)
{
    world w = start(1, seed);
    sim_client *eve = connect_user(w.s, "eve");
    uint64_t seq = 0;
    for (unsigned i = 0; i < 200; i++) {
        char user[8];
        snprintf(user, sizeof user, "u%u", i);
        const Client__Sent *sent = scenario_acked(w.s, sim_send(eve, user, SPAM), 5000);
        if (w.chat == NULL || strcmp(sent->chat, w.chat) < 0) {
            use_chat(&w, sent->chat);
            seq = sent->seq;
        }
    }
    scenario_acked(w.s, sim_post(eve, w.chat, "really"), 5000);
    sim_bye(eve);
    store_key_entry(&w.bad, slot_of(&w, w.qid), w.qid, seq);
    spoil(&w, w.qid);
    return w;
}

TEST(bad_message_delays_a_bans_cleanup_only_in_its_chat)
{
    world w = start_spam(8);
    assert_true(sim_ban_user(w.s, "default/eve", true));
    sim_run(w.s, 5000);
    assert_int_equal(sim_rows_with(w.s, SPAM), 0);
    assert_true(sim_rows_with(w.s, "really") > 0);
    assert_null(sim_integrity_replace(w.s, w.qid, store_key_number(store_key_slice(&w.bad))));
    sim_run(w.s, CATCH_UP_MS);
    assert_int_equal(sim_rows_with(w.s, "really"), 0);
    assert_int_equal(pending(&w), 0);
    end(&w);
}

TEST(bad_message_delays_an_erasure_only_in_its_chat)
{
    world w = start_spam(9);
    assert_true(sim_erase(w.s, "default/eve"));
    sim_run(w.s, 2 * NOTICE_REPEAT_MS);
    assert_int_equal(sim_rows_with(w.s, SPAM), 0);
    assert_false(sim_erased(w.s, "default/eve"));
    assert_null(sim_integrity_replace(w.s, w.qid, store_key_number(store_key_slice(&w.bad))));
    WITHIN(w.s, NOTICE_REPEAT_MS, sim_erased(w.s, "default/eve"));
    assert_int_equal(sim_rows_with(w.s, "really"), 0);
    end(&w);
}
