/* Sharding: chats and users are stored on different shards, transparently to clients. */
#include "scenario.h"

static sim *shards_new(unsigned shards, unsigned routers, uint64_t seed)
{
    return sim_new((sim_conf){ .edges = 2, .routers = routers, .shards = shards, .seed = seed });
}

/* The users and their groups are spread over three shards. The checker verifies each user's chat list. */
TEST(messages_are_delivered_across_three_shards)
{
    for (uint64_t seed = 0; seed < 5; seed++) {
        sim *s = shards_new(3, 2, 900 + seed);
        sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
        sim_client *eve = scenario_connect(s, "eve", "phone", "edge2");
        sim_client *hal = scenario_connect(s, "hal", "phone", "edge1");
        sim_client *dan = scenario_connect(s, "dan", "phone", "edge2");
        assert_int_equal(sim_shard(s, "default/hal"), 0);
        assert_int_equal(sim_shard(s, "default/eve"), 1);
        assert_int_equal(sim_shard(s, "default/ann"), 1);
        assert_int_equal(sim_shard(s, "default/dan"), 2);
        sim_client *all[] = { ann, eve, hal, dan };
        for (uint32_t shard = 0; shard < 3; shard++) {
            const char *chat = scenario_group_at(s, all[shard], "ann eve hal dan", shard);
            for (int i = 0; i < 8; i++) {
                sim_post(all[i % 4], chat, "to everybody");
            }
        }
        scenario_acked(s, sim_send(ann, "hal", "over there"), 1000);
        scenario_acked(s, sim_send(dan, "eve", "over here"), 1000);
        scenario_end(&s);
    }
}

TEST(unavailable_shard_affects_only_its_own_data)
{
    sim *s = shards_new(2, 2, 910);
    sim_client *eve = scenario_connect(s, "eve", "phone", "edge1");
    sim_client *hal = scenario_connect(s, "hal", "phone", "edge2");
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    const char *chat = scenario_group_at(s, hal, "eve ann", 0);
    scenario_acked(s, sim_post(eve, chat, "before"), 500);
    sim_run(s, 500);
    sim_kill(s, "store2"); /* the only store of ann's shard */
    size_t had = hal->n_got;
    scenario_acked(s, sim_post(eve, chat, "while it is dead"), 500);
    WITHIN(s, 500, hal->n_got == had + 1);
    sim_run(s, 20000);
    assert_null(sim_find(ann, chat, 3));
    sim_start(s, "store2");
    WITHIN(s, 15000, sim_find(ann, chat, 3) != NULL);
    scenario_end(&s);
}

/* If a chat and an inbox are on the same shard, the inbox holds only a reference to a long text. An inbox on another
 * shard needs its own copy of the text. */
TEST(offline_users_receive_long_texts_from_any_shard)
{
    static char text[3000];
    memset(text, 'x', sizeof text - 1);
    sim *s = shards_new(3, 1, 920);
    sim_client *dan = scenario_connect(s, "dan", "phone", "edge1");
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *hal = scenario_connect(s, "hal", "phone", "edge1");
    sim_run(s, 500);
    sim_bye(ann);
    sim_bye(hal);
    for (uint32_t shard = 0; shard < 3; shard++) {
        scenario_acked(s, sim_post(dan, scenario_group_at(s, dan, "ann hal", shard), text), 1000);
    }
    WITHIN(s, 5000, dan->n_got > 0 && dan->got[dan->n_got - 1].message->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_TEXT);
    sim_hello(ann, "edge1");
    sim_hello(hal, "edge1");
    WITHIN(s, 5000, ann->n_got == dan->n_got && hal->n_got == dan->n_got);
    for (size_t i = 0; i < ann->n_got; i++) {
        const Client__Message *m = ann->got[i].message;
        assert_true(m->kind != CLIENT__ENTRY_KIND__ENTRY_KIND_TEXT || strcmp(m->body, text) == 0);
    }
    scenario_end(&s);
}

/* A router sends a store the ring when their link comes up. Links stay up while a full disk keeps the store's database
 * closed, so that does not happen when the database reopens. The store must learn the ring anyway. */
TEST(reopened_store_learns_the_ring)
{
    sim *s = shards_new(2, 1, 930);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *hal = scenario_connect(s, "hal", "phone", "edge1");
    const char *chat = scenario_group_at(s, hal, "ann", 1);
    sim_disk_fill_at(s, "store2");
    sim_op *op = sim_post(ann, chat, "while it is full");
    WITHIN(s, 5000, sim_store_at(s, "store2") == NULL);
    assert_non_null(sim_store_at(s, "store1"));
    sim_disk_free_at(s, "store2");
    scenario_acked(s, op, 15000);
    WITHIN(s, 5000, sim_find(hal, chat, 2) && sim_find(ann, chat, 2));
    scenario_end(&s);
}

TEST(disk_failure_stops_only_the_affected_store)
{
    sim *s = shards_new(2, 1, 940);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *hal = scenario_connect(s, "hal", "phone", "edge1");
    const char *chat = scenario_group_at(s, hal, "ann", 1);
    sim_disk_break_at(s, "store2");
    sim_op *op = sim_post(ann, chat, "for a disk that fails");
    WITHIN(s, 5000, !sim_alive(s, "store2"));
    assert_true(sim_alive(s, "store1"));
    assert_int_equal(op->state, OP_WAITING);
    sim_start(s, "store2");
    scenario_acked(s, op, 15000);
    scenario_end(&s);
}
