/* Group roles and permissions, with store crashes and slot moves. After each test, the checker replays all entries
 * against its own model of the rules (tests/simulator/check_roles.c). */
#include "scenario.h"

static void refused(sim *s, sim_op *op, mesh_fault code)
{
    WITHIN(s, 1000, op->state == OP_REFUSED);
    assert_int_equal(op->code, code);
}

static Client__Role role_of(sim *s, sim_client *asker, const char *chat, const char *user)
{
    sim_op *list = sim_members(asker, chat);
    WITHIN(s, 1000, list->state == OP_DONE);
    for (size_t i = 0; i < list->answer->members->n_members; i++) {
        if (strcmp(list->answer->members->members[i]->user, user) == 0) {
            return list->answer->members->members[i]->role;
        }
    }
    return CLIENT__ROLE__ROLE_NONE;
}

TEST(owner_can_appoint_an_admin_and_transfer_ownership)
{
    sim *s = sim_new((sim_conf){ .edges = 2, .routers = 2, .shards = 2, .seed = 521 });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge2");
    const char *g = scenario_acked(s, sim_create(ann, "club", "bob cat", false), 1000)->chat;
    refused(s, sim_add(bob, g, "dan"), FAULT_DENIED);
    refused(s, sim_role(bob, g, "bob", CLIENT__ROLE__ROLE_ADMIN), FAULT_DENIED);
    uint64_t made = scenario_acked(s, sim_role(ann, g, "bob", CLIENT__ROLE__ROLE_ADMIN), 1000)->seq;
    WITHIN(s, 1000, sim_find(bob, g, made));
    assert_int_equal(sim_find(bob, g, made)->message->role, CLIENT__ROLE__ROLE_ADMIN);
    assert_string_equal(sim_find(bob, g, made)->message->users[0], "bob");
    scenario_acked(s, sim_add(bob, g, "dan"), 1000);
    refused(s, sim_remove(bob, g, "ann"), FAULT_DENIED);
    scenario_acked(s, sim_role(ann, g, "bob", CLIENT__ROLE__ROLE_OWNER), 1000);
    assert_int_equal(role_of(s, ann, g, "ann"), CLIENT__ROLE__ROLE_ADMIN);
    assert_int_equal(role_of(s, ann, g, "bob"), CLIENT__ROLE__ROLE_OWNER);
    uint64_t left = scenario_acked(s, sim_leave(bob, g), 1000)->seq;
    /* Ownership passes to an admin, even if other members joined earlier. */
    assert_int_equal(role_of(s, ann, g, "ann"), CLIENT__ROLE__ROLE_OWNER);
    WITHIN(s, 1000, sim_find(ann, g, left + 1));
    assert_int_equal(sim_find(ann, g, left + 1)->message->role, CLIENT__ROLE__ROLE_OWNER);
    assert_string_equal(sim_find(ann, g, left + 1)->message->users[0], "ann");
    scenario_end(&s);
}

/* The group allows only admins to post, but all members to add users and pin messages. These rules must still apply
 * after the group moves to another shard. */
TEST(group_rules_survive_a_slot_move_and_failover)
{
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 1, .shards = 2, .replicas = 3, .seed = 522 });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
    const char *g = scenario_acked(s, sim_create(ann, "news", "bob", false), 1000)->chat;
    uint64_t first = scenario_acked(s, sim_post(bob, g, "may I?"), 1000)->seq;
    Client__ChatRules rules = CLIENT__CHAT_RULES__INIT;
    rules.post = CLIENT__ROLE__ROLE_ADMIN;
    rules.add = rules.pin = CLIENT__ROLE__ROLE_MEMBER;
    refused(s, sim_rules(bob, g, rules), FAULT_DENIED);
    scenario_acked(s, sim_rules(ann, g, rules), 1000);

    char qid[100], leader[32];
    snprintf(qid, sizeof qid, "default/%s", g);
    uint32_t to = 1 - sim_shard(s, qid);
    assert_true(sim_move_slot(s, sim_slot(s, qid), to));
    WITHIN(s, 5000, sim_shard(s, qid) == to && !sim_moving(s));
    scenario_leader(s, to, leader);
    sim_kill(s, leader);
    WITHIN(s, 10000, sim_leader(s, to));
    sim_start(s, leader);

    sim_op *late = sim_post(bob, g, "and now?");
    WITHIN(s, 10000, late->state != OP_WAITING);
    refused(s, late, FAULT_DENIED);
    refused(s, sim_rename(bob, g, "mine"), FAULT_DENIED);
    scenario_acked(s, sim_add(bob, g, "cat"), 1000);
    scenario_acked(s, sim_change_message(bob, SIM_PIN, g, first, ""), 1000);
    sim_op *list = sim_chats(ann, 0);
    WITHIN(s, 1000, list->state == OP_DONE);
    assert_int_equal(list->answer->chats->chats[0]->n_pinned, 1);
    assert_int_equal(list->answer->chats->chats[0]->pinned[0], first);
    assert_non_null(list->answer->chats->chats[0]->rules);
    assert_int_equal(list->answer->chats->chats[0]->rules->post, CLIENT__ROLE__ROLE_ADMIN);
    assert_int_equal(list->answer->chats->chats[0]->rules->add, CLIENT__ROLE__ROLE_MEMBER);
    scenario_end(&s);
}
