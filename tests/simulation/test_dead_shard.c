/* One of three shards loses its quorum. Only the users and chats stored on it are affected, even though it is shard 0,
 * which also stores the ring. */
#include "scenario.h"

#include "mesh/base/id.h"

#define OUTAGE_MS 60000
#define TALK_MS 250    /* interval between messages */
#define LATENCY_MS 300 /* time allowed for an ack and a delivery, with three replicas and two shards involved */
/* time allowed to connect a new device; its chat list waits 1.5 s for the unavailable shard */
#define WELCOME_MS 3000
#define RECOVERED_MS 20000 /* time allowed for recovery after the stores have restarted */

static sim *three_by_three(uint64_t seed)
{
    return sim_new((sim_conf){ .edges = 2, .routers = 2, .shards = 3, .replicas = 3, .seed = seed });
}

static uint32_t shard_of(sim *s, const char *id)
{
    mesh_qid qid;
    assert_int_equal(mesh_qid_make("default", id, &qid), MESH_OK);
    return sim_shard(s, qid.s);
}

static bool owned_by(sim *s, const char *id, const char *router)
{
    mesh_qid qid;
    assert_int_equal(mesh_qid_make("default", id, &qid), MESH_OK);
    return router == NULL || strcmp(sim_owner(s, qid.s), router) == 0;
}

/* Connects a user who is stored on `shard` and owned by `router` (NULL for any router). */
static sim_client *person_at(sim *s, const char *prefix, uint32_t shard, const char *router, const char *edge)
{
    for (int i = 0; i < 1000; i++) {
        char id[16];
        snprintf(id, sizeof id, "%s%d", prefix, i);
        if (shard_of(s, id) == shard && owned_by(s, id, router)) {
            return scenario_connect(s, id, "phone", edge);
        }
    }
    fail_msg("no user is stored by shard %u", shard);
    return NULL;
}

static const char *group_at(sim *s, sim_client *owner, const char *members, uint32_t shard, const char *router)
{
    for (int i = 0; i < 100; i++) {
        const char *chat = scenario_acked(s, sim_create(owner, "a group", members, false), 1000)->chat;
        if (shard_of(s, chat) == shard && owned_by(s, chat, router)) {
            return chat;
        }
    }
    fail_msg("no group is stored by shard %u", shard);
    return NULL;
}

/* Kills two of the three replicas of shard 0. */
static void kill_majority(sim *s)
{
    sim_kill(s, "store1");
    sim_kill(s, "store2");
}

static void heal(sim *s)
{
    sim_start(s, "store1");
    sim_start(s, "store2");
}

/* Posts one message and checks that the ack and the delivery have normal latency. */
static void post_and_check(sim *s, sim_client *from, sim_client *to, const char *chat)
{
    mesh_ms begun = sim_now(s);
    uint64_t seq = scenario_acked(s, sim_post(from, chat, "a word"), LATENCY_MS)->seq;
    WITHIN(s, begun + LATENCY_MS - sim_now(s), sim_find(to, chat, seq) != NULL);
    sim_run(s, begun + TALK_MS - sim_now(s));
}

static const Client__Summary *listed(Client__Summary *const *chats, size_t n, const char *chat)
{
    for (size_t i = 0; i < n; i++) {
        if (strcmp(chats[i]->chat, chat) == 0) {
            return chats[i];
        }
    }
    fail_msg("%s is not in the list", chat);
    return NULL;
}

/* Checks that the chat is in the list. If the chat's shard is unavailable, its summary must have no name and no last
 * message. */
static void expect_listed(Client__Summary *const *chats, size_t n, const char *chat, bool unavailable)
{
    const Client__Summary *summary = listed(chats, n, chat);
    assert_int_equal(summary->unavailable, unavailable);
    assert_true(summary->inbox_seq > 0);
    assert_string_equal(summary->name, unavailable ? "" : "a group");
    assert_true((summary->last == NULL) == unavailable);
}

static void list_chats(sim *s, sim_client *c, const char *chat, bool unavailable)
{
    Client__Chats chats = CLIENT__CHATS__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    chats.limit = 100;
    request.body_case = CLIENT__REQUEST__BODY_CHATS;
    request.chats = &chats;
    sim_op *op = sim_ask(c, &request, false);
    WITHIN(s, WELCOME_MS, op->state != OP_WAITING);
    assert_int_equal(op->state, OP_DONE);
    expect_listed(op->answer->chats->chats, op->answer->chats->n_chats, chat, unavailable);
}

TEST(other_shards_keep_serving_messages_and_new_devices)
{
    for (uint64_t seed = 0; seed < 3; seed++) {
        sim *s = three_by_three(1700 + seed);
        sim_client *eve = person_at(s, "eve", 1, NULL, "edge1");
        sim_client *dan = person_at(s, "dan", 2, NULL, "edge2");
        sim_client *hal = person_at(s, "hal", 0, NULL, "edge1");
        char members[160];
        snprintf(members, sizeof members, "%s %s", dan->user, hal->user);
        const char *dead = group_at(s, eve, members, 0, NULL);
        /* This group's own shard will stay up, but the shard of its member hal will not. */
        const char *mixed = group_at(s, eve, members, 1, NULL);
        const char *other = group_at(s, eve, dan->user, 2, NULL);
        post_and_check(s, eve, dan, dead);
        post_and_check(s, eve, hal, mixed);
        post_and_check(s, dan, eve, other);

        kill_majority(s);
        sim_op *waits = sim_post(dan, dead, "for later");
        size_t had = hal->n_got;
        mesh_ms end = sim_now(s) + OUTAGE_MS;
        while (sim_now(s) < end - OUTAGE_MS / 2) {
            post_and_check(s, eve, dan, mixed);
            post_and_check(s, dan, eve, other);
        }
        sim_client *tablet = sim_client_new(s, eve->user, "tablet");
        sim_hello(tablet, "edge2");
        WITHIN(s, WELCOME_MS, sim_live(tablet));
        expect_listed(tablet->resync->chats, tablet->resync->n_chats, dead, true);
        expect_listed(tablet->resync->chats, tablet->resync->n_chats, mixed, false);
        expect_listed(tablet->resync->chats, tablet->resync->n_chats, other, false);
        list_chats(s, dan, dead, true);
        while (sim_now(s) < end) {
            post_and_check(s, dan, tablet, mixed);
            post_and_check(s, eve, dan, other);
        }
        assert_int_equal(waits->state, OP_WAITING);
        assert_int_equal(hal->n_got, had);

        heal(s);
        uint64_t seq = scenario_acked(s, waits, RECOVERED_MS)->seq;
        WITHIN(s, RECOVERED_MS, sim_find(eve, dead, seq) && sim_find(tablet, dead, seq) && sim_find(hal, dead, seq));
        list_chats(s, tablet, dead, false);
        list_chats(s, hal, mixed, false);
        scenario_end(&s);
    }
}

/* While shard 0 is unavailable, the ring cannot change, so a crashed router stays in it. A user on shard 0 cannot
 * connect during the outage, but must get connected once the shard recovers. */
TEST(crashed_router_stays_in_the_ring_until_shard_0_recovers)
{
    for (uint64_t seed = 0; seed < 3; seed++) {
        sim *s = three_by_three(1720 + seed);
        sim_client *eve = person_at(s, "eve", 1, "router1", "edge1");
        sim_client *dan = person_at(s, "dan", 2, "router1", "edge2");
        sim_client *fay = person_at(s, "fay", 1, "router2", "edge1");
        sim_client *hal = sim_client_new(s, "hal", "phone");
        assert_int_equal(shard_of(s, "hal"), 0);
        char members[160];
        snprintf(members, sizeof members, "%s %s", dan->user, fay->user);
        const char *chat = group_at(s, eve, members, 1, "router1");
        post_and_check(s, eve, dan, chat);
        post_and_check(s, eve, fay, chat);

        kill_majority(s);
        sim_hello(hal, "edge1");
        for (int i = 0; i < 20; i++) {
            post_and_check(s, fay, eve, chat);
        }
        sim_kill(s, "router2");
        size_t had = fay->n_got;
        for (int i = 0; i < 60; i++) { /* runs until long after the crashed router's lease has expired */
            post_and_check(s, i % 2 ? eve : dan, i % 2 ? dan : eve, chat);
        }
        assert_true(sim_ring_has(s, "edge1", "router2") && sim_ring_has(s, "edge2", "router2"));
        assert_int_equal(fay->n_got, had);
        assert_false(sim_live(hal));
        sim_start(s, "router2"); /* the restarted router cannot join the ring while shard 0 is down */
        for (int i = 0; i < 20; i++) {
            post_and_check(s, i % 2 ? eve : dan, i % 2 ? dan : eve, chat);
        }
        heal(s);
        WITHIN(s, RECOVERED_MS, fay->n_got == eve->n_got && sim_live(hal));
        scenario_end(&s);
    }
}
