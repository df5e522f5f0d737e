/* Tests blocks, message requests and profiles at the edge: the resulting mesh messages, and the fields that clients
 * receive depending on their features. */
#include "mesh/version.h"
#include "tests/fixtures/edge/edge.h"

/* Logs in a second device of alice with these features. */
static edge_session_id login_with(world *w, const char *features)
{
    edge_session_id id = open_socket(w, EDGE_JSON, w->token);
    send_json(w, id,
              "{\"type\":\"hello\",\"id\":1,\"device\":\"new\",\"features\":[%s],\"cursor\":{\"era\":\"" ERA_TEXT
              "\"}}",
              features);
    attached(w, ROUTER1, (attached_as){ 0 });
    read_output(w, id);
    return id;
}

EDGE_TEST(blocks_go_to_the_users_store)
{
    world *w = *state;
    edge_session_id id = login(w);
    send_json(w, id, "{\"id\":5,\"type\":\"block\",\"user\":\"bob\"}");
    const Mesh__Msg *msg = edge_only(w, ROUTER1, MESH__MSG__BODY_STATE_SET);
    assert_string_equal(msg->key, "default/alice");
    assert_int_equal(msg->state_set->op, MESH__STATE_OP__STATE_BLOCK);
    assert_string_equal(msg->state_set->person, "default/bob");
    assert_int_equal(msg->state_set->number, 1);
    done(w, msg->corr);
    assert_string_equal(read_output(w, id), "{\"type\":\"done\",\"id\":5}\n");
    send_json(w, id, "{\"id\":6,\"type\":\"block\",\"user\":\"bob\",\"off\":true}");
    assert_int_equal(edge_only(w, ROUTER1, MESH__MSG__BODY_STATE_SET)->state_set->number, 0);
}

EDGE_TEST(blocks_are_listed)
{
    world *w = *state;
    edge_session_id id = login(w);
    send_json(w, id, "{\"id\":5,\"type\":\"blocks\",\"after\":\"al\",\"limit\":7}");
    const Mesh__Msg *msg = edge_only(w, ROUTER1, MESH__MSG__BODY_BLOCKS);
    assert_string_equal(msg->key, "default/alice");
    assert_string_equal(msg->blocks->after, "default/al");
    assert_int_equal(msg->blocks->limit, 7);
    char *users[] = { (char *)(uintptr_t) "default/bob", (char *)(uintptr_t) "default/eve" };
    Mesh__BlockList list = MESH__BLOCK_LIST__INIT;
    list.n_users = 2;
    list.users = users;
    list.has_more = true;
    MESH_MSG(reply, BLOCK_LIST, block_list, &list);
    answer(w, ROUTER1, msg->corr, &reply);
    assert_string_equal(read_output(w, id),
                        "{\"type\":\"blocks\",\"id\":5,\"users\":[\"bob\",\"eve\"],\"has_more\":true}\n");
}

EDGE_TEST(send_to_a_blocked_user_reports_the_block)
{
    world *w = *state;
    edge_session_id id = login(w);
    send_json(w, id, "{\"id\":5,\"type\":\"send\",\"to\":\"bob\",\"client_msg_id\":\"m\",\"body\":\"hi\"}");
    Mesh__Fault fault = MESH__FAULT__INIT;
    fault.code = FAULT_DENIED;
    fault.detail = (char *)(uintptr_t)FAULT_DETAIL_BLOCKED;
    MESH_MSG(reply, FAULT, fault, &fault);
    answer(w, ROUTER1, edge_only(w, ROUTER1, MESH__MSG__BODY_SEND)->corr, &reply);
    assert_string_equal(read_output(w, id), "{\"type\":\"error\",\"id\":5,\"code\":203,\"name\":\"denied\","
                                            "\"message\":\"You have blocked this user.\"}\n");
}

EDGE_TEST(message_request_is_accepted_or_declined)
{
    world *w = *state;
    edge_session_id id = login(w);
    send_json(w, id, "{\"id\":5,\"type\":\"chat.answer\",\"chat\":\"c\",\"verdict\":\"accept\"}");
    const Mesh__Msg *msg = edge_only(w, ROUTER1, MESH__MSG__BODY_STATE_SET);
    assert_int_equal(msg->state_set->op, MESH__STATE_OP__STATE_ANSWER);
    assert_string_equal(msg->state_set->chat, "default/c");
    done(w, msg->corr);
    assert_string_equal(read_output(w, id), "{\"type\":\"done\",\"id\":5}\n");
    send_json(w, id, "{\"id\":6,\"type\":\"chat.answer\",\"chat\":\"c\",\"verdict\":\"decline\"}");
    msg = edge_only(w, ROUTER1, MESH__MSG__BODY_CHAT_EDIT_MORE);
    assert_string_equal(msg->key, "default/c");
    assert_int_equal(msg->chat_edit_more->op, MESH__EDIT_OP__EDIT_DECLINE);
    Mesh__Sent sent = MESH__SENT__INIT;
    sent.chat = (char *)(uintptr_t) "default/c";
    MESH_MSG(reply, SENT, sent, &sent);
    answer(w, ROUTER1, msg->corr, &reply);
    assert_string_equal(read_output(w, id), "{\"type\":\"done\",\"id\":6}\n");
}

/* alice has the direct chat with bob open on one device, and blocks bob on another. */
EDGE_TEST(block_removes_the_focus_on_the_direct_chat)
{
    world *w = *state;
    mesh_qid chat;
    mesh_id_direct("default/alice", "default/bob", &chat);
    edge_session_id id = login_with(w, "\"state\"");
    send_json(w, id, "{\"id\":5,\"type\":\"focus\",\"chat\":\"%s\"}", mesh_qid_bare(chat.s));
    edge_turn(w);
    assert_false(edge_only(w, ROUTER1, MESH__MSG__BODY_FOCUS)->focus->off);
    Mesh__Person bob = MESH__PERSON__INIT;
    Mesh__StateItem item = MESH__STATE_ITEM__INIT;
    Mesh__StateItem *list[] = { &item };
    bob.user = (char *)(uintptr_t) "default/bob";
    bob.blocked = true;
    item.person = &bob;
    item.state_seq = 1;
    Mesh__StateNews news = MESH__STATE_NEWS__INIT;
    news.user = (char *)(uintptr_t) "default/alice";
    news.era = ERA;
    news.head = 1;
    news.items = list;
    news.n_items = 1;
    news.sessions = &id;
    news.n_sessions = 1;
    MESH_MSG(msg, STATE_NEWS, state_news, &news);
    feed_mesh(w, ROUTER1, &msg);
    edge_turn(w);
    const Mesh__Msg *closed = edge_only(w, ROUTER1, MESH__MSG__BODY_FOCUS);
    assert_string_equal(closed->key, chat.s);
    assert_true(closed->focus->off);
}

/* Returns the chat list that the session receives for a message request from a non-contact. */
static const char *list_for(world *w, edge_session_id id)
{
    Mesh__Summary summary = MESH__SUMMARY__INIT;
    Mesh__Summary *list[] = { &summary };
    summary.chat = (char *)(uintptr_t) "default/d:1";
    summary.kind = MESH__CHAT_KIND__CHAT_DIRECT;
    summary.peer = (char *)(uintptr_t) "default/eve";
    summary.peer_name = (char *)(uintptr_t) "Eve";
    summary.role = MESH__ROLE__ROLE_MEMBER;
    summary.request = true;
    summary.mentions = 2;
    Mesh__ChatList chats = MESH__CHAT_LIST__INIT;
    chats.n_chats = 1;
    chats.chats = list;
    MESH_MSG(reply, CHAT_LIST, chat_list, &chats);
    send_json(w, id, "{\"id\":5,\"type\":\"chats\"}");
    answer(w, ROUTER1, edge_only(w, ROUTER1, MESH__MSG__BODY_CHATS)->corr, &reply);
    return read_output(w, id);
}

EDGE_TEST(chat_list_says_that_it_is_incomplete)
{
    world *w = *state;
    edge_session_id id = login(w);
    const char *const requests[] = { "{\"id\":5,\"type\":\"chats\"}", "{\"id\":6,\"type\":\"chats\",\"unread\":true}" };
    Mesh__ChatList chats = MESH__CHAT_LIST__INIT;
    chats.incomplete = true;
    MESH_MSG(reply, CHAT_LIST, chat_list, &chats);
    for (size_t i = 0; i < 2; i++) {
        send_json(w, id, "%s", requests[i]);
        answer(w, ROUTER1, edge_only(w, ROUTER1, MESH__MSG__BODY_CHATS)->corr, &reply);
        assert_non_null(strstr(read_output(w, id), "\"incomplete\":true"));
    }
}

EDGE_TEST(search_is_incomplete_if_the_chat_list_is)
{
    world *w = *state;
    edge_session_id id = login(w);
    Mesh__UserChatPage page = MESH__USER_CHAT_PAGE__INIT;
    MESH_MSG(reply, USER_CHAT_PAGE, user_chat_page, &page);
    for (int incomplete = 0; incomplete < 2; incomplete++) {
        page.incomplete = incomplete;
        send_json(w, id, "{\"id\":5,\"type\":\"search\",\"query\":\"a\"}");
        answer(w, ROUTER1, edge_only(w, ROUTER1, MESH__MSG__BODY_USER_CHATS)->corr, &reply);
        assert_int_equal(strstr(read_output(w, id), "\"incomplete\":true") != NULL, incomplete);
    }
}

EDGE_TEST(chat_list_fields_depend_on_client_features)
{
    world *w = *state;
    assert_string_equal(
        list_for(w, login(w)),
        "{\"type\":\"chats\",\"id\":5,\"chats\":[{\"chat\":\"d:1\",\"kind\":\"direct\",\"peer\":\"eve\","
        "\"unread\":0,\"read_seq\":0,\"role\":\"member\"}]}\n");
    assert_string_equal(
        list_for(w, login_with(w, "\"state\"")),
        "{\"type\":\"chats\",\"id\":5,\"chats\":[{\"chat\":\"d:1\",\"kind\":\"direct\",\"peer\":\"eve\","
        "\"unread\":0,\"read_seq\":0,\"role\":\"member\",\"peer_name\":\"Eve\",\"mentions\":2}]}\n");
    assert_string_equal(
        list_for(w, login_with(w, "\"requests\"")),
        "{\"type\":\"chats\",\"id\":5,\"chats\":[{\"chat\":\"d:1\",\"kind\":\"direct\",\"peer\":\"eve\","
        "\"unread\":0,\"read_seq\":0,\"role\":\"member\",\"peer_name\":\"Eve\",\"mentions\":2,\"request\":true}]}\n");
}

static void assert_rejected(world *w, edge_session_id id, const char *frame)
{
    send_json(w, id, "{\"id\":5,\"type\":%s}", frame);
    assert_error(w, id, 5, FAULT_INVALID);
    assert_mesh_idle(w);
}

EDGE_TEST(profile_card_requests_go_to_the_users_store)
{
    world *w = *state;
    edge_session_id id = login(w);
    send_json(w, id,
              "{\"id\":4,\"type\":\"card.set\",\"avatar\":\"a/1\",\"locale\":\"de\",\"zone\":\"Europe/Berlin\"}");
    const Mesh__Msg *set = edge_only(w, ROUTER1, MESH__MSG__BODY_CARD_SET);
    assert_string_equal(set->card_set->user, "default/alice");
    assert_string_equal(set->card_set->card->avatar, "a/1");
    send_json(w, id, "{\"id\":5,\"type\":\"card\",\"user\":\"bob\"}");
    const Mesh__Msg *ask = edge_only(w, ROUTER1, MESH__MSG__BODY_CARD_ASK);
    assert_string_equal(ask->key, "default/bob");
    assert_false(ask->card_ask->known);
    send_json(w, id, "{\"id\":6,\"type\":\"account.logout\"}");
    assert_error(w, id, 6, FAULT_UNKNOWN_TYPE);
}

EDGE_TEST(device_requests_need_a_finalized_cluster)
{
    world *w = *state;
    edge_lower_level(w, STORE_GROUP_LEVEL_V2);
    edge_session_id id = login(w);
    send_json(w, id, "{\"id\":4,\"type\":\"devices\"}");
    assert_error(w, id, 4, FAULT_UNSUPPORTED);
    send_json(w, id, "{\"id\":5,\"type\":\"device.logout\",\"device\":\"lost\"}");
    assert_error(w, id, 5, FAULT_UNSUPPORTED);
    assert_mesh_idle(w);

    set_ring(w, true, false);
    send_json(w, id, "{\"id\":6,\"type\":\"devices\"}");
    assert_string_equal(edge_only(w, ROUTER1, MESH__MSG__BODY_DEVICES_READ)->devices_read->user, "default/alice");
    send_json(w, id, "{\"id\":7,\"type\":\"device.logout\",\"device\":\"lost\"}");
    const Mesh__Revoke *revoke = edge_only(w, ROUTER1, MESH__MSG__BODY_REVOKE)->revoke;
    assert_string_equal(revoke->device, "lost");
    assert_true(revoke->logout);
    assert_rejected(w, id, "\"device.logout\""); /* an empty ID would log out every device */
}

EDGE_TEST(invalid_user_requests_are_rejected)
{
    world *w = *state;
    edge_session_id id = login(w);
    assert_rejected(w, id, "\"card\"");
    assert_rejected(w, id, "\"card\",\"user\":\"no id\"");
    assert_rejected(w, id, "\"card.set\",\"locale\":\"a language\"");
    assert_rejected(w, id, "\"card.set\",\"zone\":\"Berlin, perhaps\"");
    assert_rejected(w, id, "\"block\"");
    assert_rejected(w, id, "\"block\",\"user\":\"b ob\"");
    assert_rejected(w, id, "\"block\",\"user\":\"alice\"");
    assert_rejected(w, id, "\"blocks\",\"after\":\"a b\"");
    assert_rejected(w, id, "\"blocks\",\"limit\":201");
    assert_rejected(w, id, "\"chat.answer\",\"verdict\":\"accept\"");
    assert_rejected(w, id, "\"chat.answer\",\"chat\":\"c\"");
    assert_rejected(w, id, "\"report\",\"chat\":\"c\"");
    assert_rejected(w, id, "\"report\",\"seq\":1");
    send_json(w, id, "{\"id\":5,\"type\":\"chat.answer\",\"chat\":\"c\",\"verdict\":\"maybe\"}");
    assert_error(w, id, 5, FAULT_INVALID);
}
