/* A recovery of the chats' shard undoes an erasure there, and the operator repeats it. */
#include "scenario.h"
#include "tests/simulator/salvage.h"

#define CANARY "the quick brown canary"
#define ANN "default/ann"
#define WAIT_MS 30000

/* Ann's group, and the chat to which Bob has forwarded her message, are on the other shard than her own rows. */
typedef struct world {
    sim *s;
    sim_client *bob;
    const char *group;
    uint32_t of_chats;
    char store[32]; /* of that shard */
    mesh_ms kept_at;
} world;

static void forward_to_stranger(const world *w, uint64_t seq)
{
    char chat[160];
    unsigned number = 0;
    do {
        char user[32];
        snprintf(user, sizeof user, "dan%u", number++);
        const Client__Sent *copy = scenario_acked(w->s, sim_forward(w->bob, user, w->group, seq), WAIT_MS);
        snprintf(chat, sizeof chat, "default/%s", copy->chat);
    } while (sim_shard(w->s, chat) != w->of_chats);
}

static world start(void)
{
    world w = { .s = sim_new((sim_conf){ .edges = 1, .routers = 2, .shards = 2, .replicas = 1, .seed = 16600 }) };
    sim_client *ann = scenario_connect(w.s, "ann", "phone", "edge1");
    w.bob = scenario_connect(w.s, "bob", "phone", "edge1");
    w.of_chats = 1 - sim_shard(w.s, ANN);
    w.group = scenario_group_at(w.s, w.bob, "ann", w.of_chats);
    forward_to_stranger(&w, scenario_acked(w.s, sim_post(ann, w.group, CANARY), WAIT_MS)->seq);
    sim_bye(ann);
    snprintf(w.store, sizeof w.store, "store%u", w.of_chats + 1);
    w.kept_at = sim_salvage_keep(w.s, w.store);
    return w;
}

/* Ann has blocked the returned client before its first message, so their direct chat is not in her list. */
static sim_client *connect_blocked_stranger(const world *w, mesh_qid *direct)
{
    char user[32], id[64];
    unsigned number = 0;
    do {
        snprintf(user, sizeof user, "eve%u", number++);
        snprintf(id, sizeof id, "default/%s", user);
        mesh_id_direct(ANN, id, direct);
    } while (sim_shard(w->s, direct->s) != w->of_chats);
    sim_client *ann = scenario_connect(w->s, "ann", "laptop", "edge1");
    const sim_op *block = sim_block(ann, user, true);
    WITHIN(w->s, WAIT_MS, block->state == OP_DONE);
    sim_run(w->s, 1000);
    sim_bye(ann);
    sim_client *eve = scenario_connect(w->s, user, "phone", "edge1");
    (void)scenario_acked(w->s, sim_send(eve, "ann", "blocked"), WAIT_MS);
    return eve;
}

static void recover(const world *w)
{
    sim_salvage_image(w->s, w->store, SIM_SALVAGE, w->kept_at);
    WITHIN(w->s, WAIT_MS, sim_salvage_is_reconciled(w->s));
    sim_run(w->s, 3000);
}

static void erase(const world *w)
{
    WITHIN(w->s, WAIT_MS, sim_erase(w->s, ANN));
    sim_run(w->s, 1000);
    WITHIN(w->s, WAIT_MS, sim_erased(w->s, ANN));
    WITHIN(w->s, WAIT_MS, sim_rows_with(w->s, CANARY) == 0);
}

static sim_client *assert_next_owner_lacks(const world *w, const char *chat)
{
    sim_client *heir = sim_next_owner(w->s, "ann");
    sim_hello(heir, "edge1");
    WITHIN(w->s, WAIT_MS, sim_live(heir));
    assert_int_equal(heir->resync->n_chats, 0);
    const sim_op *history = sim_history(heir, chat, 0, 0, true, 10);
    WITHIN(w->s, WAIT_MS, history->state != OP_WAITING);
    assert_int_equal(history->code, FAULT_NOT_FOUND);
    return heir;
}

static void end(world *w)
{
    /* The checker of scenario_end expects every acknowledged text in history, including erased ones. */
    assert_string_equal(sim_violations(w->s), "");
    sim_destroy(&w->s);
}

TEST(repeated_erasure_deletes_the_returned_forwards_and_hands_the_chats_over)
{
    world w = start();
    erase(&w);
    recover(&w);
    assert_true(sim_rows_with(w.s, CANARY) >= 2);

    erase(&w);
    (void)assert_next_owner_lacks(&w, w.group);
    end(&w);
}

TEST(returned_block_of_an_erased_user_is_lifted_without_giving_the_chat_to_the_next_owner)
{
    world w = start();
    mesh_qid direct;
    sim_client *eve = connect_blocked_stranger(&w, &direct);
    const char *chat = mesh_qid_bare(direct.s);
    w.kept_at = sim_salvage_keep(w.s, w.store);
    erase(&w);
    recover(&w);

    erase(&w);
    sim_client *heir = assert_next_owner_lacks(&w, chat);
    const uint64_t seq = scenario_acked(w.s, sim_send(eve, "ann", "for the next owner"), WAIT_MS)->seq;
    const sim_op *history = sim_history(heir, chat, 0, 0, true, 10);
    WITHIN(w.s, WAIT_MS, history->state == OP_DONE);
    assert_int_equal(history->answer->page->n_messages, 1);
    assert_int_equal(history->answer->page->messages[0]->seq, seq);
    end(&w);
}
