/* After a recovery or restore, a user's shard and a chat's shard agree on message requests and hidden read receipts. */
#include "scenario.h"
#include "store/apply/channel/subscriber.h"
#include "store/core/core_state.h"
#include "tests/simulator/salvage.h"

#define RECONCILE_MS 30000

/* Gil's inbox is on one shard, and the chats with the peer are on the other. */
typedef struct pair {
    sim *s;
    sim_client *gil, *peer;
    uint32_t of_user;
    bool is_salvaged; /* otherwise, both shards are restored */
    mesh_ms kept_at;
} pair;

static const sim_op *finished(const sim_op *op)
{
    WITHIN(op->by->s, RECONCILE_MS, op->state != OP_WAITING);
    assert_int_equal(op->state, OP_DONE);
    sim_run(op->by->s, 2000);
    return op;
}

static pair new_pair(bool is_salvaged)
{
    pair p = { .s = sim_new((sim_conf){ .edges = 1, .routers = 1, .shards = 2, .seed = 30200 }) };
    p.is_salvaged = is_salvaged;
    p.gil = scenario_connect(p.s, "gil", "phone", "edge1");
    p.of_user = sim_shard(p.s, "default/gil");
    char peer[32];
    mesh_qid chat;
    unsigned i = 0;
    do {
        snprintf(peer, sizeof peer, "default/user%u", i++);
        mesh_id_direct("default/gil", peer, &chat);
    } while (sim_shard(p.s, chat.s) == p.of_user);
    p.peer = scenario_connect(p.s, mesh_qid_bare(peer), "phone", "edge1");
    return p;
}

static const char *store_of(uint32_t shard)
{
    static const char *const stores[] = { "store1", "store2", "store3" };
    return stores[shard];
}

static void copy_user_shard(pair *p)
{
    if (p->is_salvaged) {
        p->kept_at = sim_salvage_keep(p->s, store_of(p->of_user));
    } else {
        assert_true(sim_backup_make(p->s));
    }
}

static void wait_until_reconciled(const pair *p)
{
    WITHIN(p->s, RECONCILE_MS, sim_salvage_is_reconciled(p->s) && sim_live(p->gil) && sim_live(p->peer));
    sim_run(p->s, 3000);
}

static void return_to_copy(const pair *p)
{
    if (p->is_salvaged) {
        sim_salvage_image(p->s, store_of(p->of_user), SIM_SALVAGE, p->kept_at);
    } else {
        assert_true(sim_backup_again(p->s, 1 - p->of_user) && sim_restore(p->s));
    }
    wait_until_reconciled(p);
}

static const char *send_to_gil(const pair *p)
{
    return sim_chat(finished(sim_send(p->peer, "gil", "hello")));
}

static bool shows_receipt(const pair *p)
{
    const Client__Sent *sent = sim_sent(finished(sim_send(p->peer, "gil", "read me")));
    finished(sim_read(p->gil, sent->chat, sent->seq));
    return sim_state(p->peer, sent->chat)->others_read_seq == sent->seq;
}

TEST(request_whose_acceptance_was_lost_sends_no_receipts_until_it_is_accepted_again)
{
    for (unsigned i = 0; i < 4; i++) {
        const bool is_request_lost = i >= 2; /* the repeated delivery then creates it again */
        pair p = new_pair(i % 2 == 1);
        finished(sim_want_requests(p.gil, true));
        copy_user_shard(&p);
        const char *chat = send_to_gil(&p);
        if (!is_request_lost) {
            copy_user_shard(&p);
        }
        finished(sim_chat_answer(p.gil, chat, true));
        return_to_copy(&p);

        assert_true(sim_state(p.gil, chat)->request);
        assert_false(shows_receipt(&p));
        finished(sim_chat_answer(p.gil, chat, true));
        assert_true(shows_receipt(&p));
        sim_destroy(&p.s);
    }
}

TEST(chat_that_is_no_longer_a_request_sends_receipts)
{
    for (unsigned i = 0; i < 2; i++) {
        pair p = new_pair(i == 1);
        copy_user_shard(&p);
        finished(sim_want_requests(p.gil, true));
        const char *chat = send_to_gil(&p);
        return_to_copy(&p);

        assert_false(sim_state(p.gil, chat)->request);
        assert_true(shows_receipt(&p));
        sim_destroy(&p.s);
    }
}

TEST(pending_request_stays_pending)
{
    pair p = new_pair(true);
    finished(sim_want_requests(p.gil, true));
    const char *chat = send_to_gil(&p);
    copy_user_shard(&p);
    return_to_copy(&p);

    assert_true(sim_state(p.gil, chat)->request);
    assert_false(shows_receipt(&p));
    finished(sim_send(p.gil, p.peer->user, "this accepts it"));
    assert_true(shows_receipt(&p));
    sim_destroy(&p.s);
}

TEST(request_ends_if_its_chat_is_restored_from_before_it)
{
    pair p = new_pair(false);
    assert_true(sim_backup_make(p.s));
    finished(sim_want_requests(p.gil, true));
    const char *chat = send_to_gil(&p);
    finished(sim_want_requests(p.gil, false));
    assert_true(sim_backup_again(p.s, p.of_user) && sim_restore(p.s));
    wait_until_reconciled(&p);

    assert_true(shows_receipt(&p));
    assert_false(sim_state(p.gil, chat)->request);
    sim_destroy(&p.s);
}

static bool is_pending_in_channel(const pair *p, const char *id)
{
    store_fsm *fsm = sim_store_at(p->s, store_of(1 - p->of_user))->fsm;
    store_chat *chat;
    assert_int_equal(store_chats_get(fsm->chats, id, &chat), MESH_OK);
    return store_subscriber_get(fsm, fsm->arena, chat, "default/gil")->request % 2 == 1;
}

TEST(channel_follows_a_subscriber_whose_acceptance_was_lost)
{
    pair p = new_pair(true);
    char id[sizeof(mesh_qid)];
    const char *channel;
    do {
        channel = sim_chat(finished(sim_create_channel(p.peer, "news")));
        snprintf(id, sizeof id, "default/%s", channel);
    } while (sim_shard(p.s, id) == p.of_user);
    finished(sim_want_requests(p.gil, true));
    finished(sim_add(p.peer, channel, "gil"));
    copy_user_shard(&p);
    finished(sim_chat_answer(p.gil, channel, true));
    return_to_copy(&p);

    assert_true(is_pending_in_channel(&p, id));
    finished(sim_chat_answer(p.gil, channel, true));
    assert_false(is_pending_in_channel(&p, id));
    sim_destroy(&p.s);
}

TEST(lost_hiding_of_receipts_returns_to_the_settings)
{
    for (unsigned i = 0; i < 2; i++) {
        pair p = new_pair(i == 1);
        send_to_gil(&p);
        copy_user_shard(&p);
        finished(sim_hide_read(p.gil, true));
        return_to_copy(&p);

        assert_true(sim_settings(p.gil)->hide_read);
        assert_false(shows_receipt(&p));
        finished(sim_hide_read(p.gil, false));
        assert_true(shows_receipt(&p));
        sim_destroy(&p.s);
    }
}

/* The user's shard raises its counter because of a chat on a second recovered shard. The healthy shard scans later. */
TEST(restored_hiding_of_receipts_reaches_the_chats_of_a_healthy_shard)
{
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 1, .shards = 3, .seed = 30201 });
    sim_client *gil = scenario_connect(s, "gil", "phone", "edge1"), *ann = scenario_connect(s, "ann", "phone", "edge1");
    const uint32_t of_user = sim_shard(s, "default/gil"), second = (of_user + 1) % 3, healthy = (of_user + 2) % 3;
    (void)scenario_group_at(s, ann, "gil", second);
    const char *group = scenario_group_at(s, ann, "gil", healthy);
    finished(sim_hide_read(gil, true));
    const mesh_ms kept_at = sim_salvage_keep(s, store_of(of_user));
    finished(sim_hide_read(gil, false));
    const mesh_ms second_kept_at = sim_salvage_keep(s, store_of(second));
    sim_lose(s, store_of(healthy), NULL, MESH__MSG__BODY_RECONCILE_STEP, 1000);
    sim_salvage_image(s, store_of(second), SIM_SALVAGE, second_kept_at);
    sim_salvage_image(s, store_of(of_user), SIM_SALVAGE, kept_at);
    sim_run(s, 10000);
    sim_lose_none(s);
    WITHIN(s, RECONCILE_MS, sim_salvage_is_reconciled(s) && sim_live(gil) && sim_live(ann));

    const uint64_t seq = sim_sent(finished(sim_post(ann, group, "read in secret")))->seq;
    finished(sim_read(gil, group, seq));
    assert_true(sim_settings(gil)->hide_read);
    assert_true(sim_state(ann, group)->others_read_seq < seq);
    sim_destroy(&s);
}
