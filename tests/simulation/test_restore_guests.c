/* A restore reconciles a user's guest mark with its copies in the chats of other shards. */
#include "scenario.h"
#include "store/apply/user/guest_mark.h"
#include "store/core/core_state.h"
#include "tests/simulator/impl.h"

static char gil[] = "default/gil";

static void set_mark(sim *s, bool is_guest)
{
    char leader[32];
    scenario_leader(s, sim_shard(s, gil), leader);
    Mesh__UserAdd add = MESH__USER_ADD__INIT;
    MESH_MSG(msg, USER_ADD, user_add, &add);
    msg.key = add.user = gil;
    add.guest = is_guest ? MESH__SWITCH__SWITCH_ON : MESH__SWITCH__SWITCH_OFF;
    store_leader_log(sim_store_at(s, leader), &msg);
    sim_node_wake(sim_node_find(s, leader), s->now);
    sim_run(s, 3000);
}

static bool is_marked_in(sim *s, const char *id)
{
    char leader[32];
    store_chat *chat;
    scenario_leader(s, sim_shard(s, id), leader);
    assert_int_equal(store_chats_get(sim_store_at(s, leader)->fsm->chats, id, &chat), MESH_OK);
    return store_guest_mark_is_set(store_chat_member(chat, gil)->guest_version);
}

TEST(chat_gets_the_restored_mark_whichever_shard_was_copied_later)
{
    for (uint32_t later = 0; later < 2; later++) {
        sim *s = sim_new((sim_conf){ .edges = 1, .routers = 1, .shards = 2, .seed = 11250 });
        const uint32_t of_user = sim_shard(s, gil);
        sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
        mesh_qid chat;
        snprintf(chat.s, sizeof chat.s, "default/%s", scenario_group_at(s, ann, "gil", 1 - of_user));
        sim_run(s, 3000);
        assert_true(sim_backup_make(s));
        set_mark(s, true);
        assert_true(is_marked_in(s, chat.s));
        assert_true(sim_backup_again(s, later));
        assert_true(sim_restore(s));
        sim_run(s, 10000);

        const bool is_guest = later == of_user;
        assert_int_equal(is_marked_in(s, chat.s), is_guest);
        set_mark(s, !is_guest);
        assert_int_equal(is_marked_in(s, chat.s), !is_guest);
        scenario_end(&s);
    }
}
