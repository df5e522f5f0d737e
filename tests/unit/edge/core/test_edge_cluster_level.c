/* Tests the error for a request that needs a higher level than the cluster uses. */
#include <stdlib.h>

#include "edge/auth/jwt.h"
#include "edge/core/api_request.h"
#include "edge/session/core_state.h"
#include "edge/upstream/upstream.h"
#include "mesh/version.h"
#include "tests/fixtures/edge/edge.h"

static bool require_level(world *w, edge_session_id id, uint32_t level)
{
    const mesh_turn turn = { w->now, w->out, w->arena };
    const edge_ctx ctx = { &turn, w->core, edge_session_find(w->core, id), 7 };
    return edge_upstream_require_level(&ctx, level, "feature");
}

EDGE_TEST(error_for_a_higher_level_names_the_finalize_command)
{
    world *w = *state;
    edge_session_id id = login(w);
    assert_true(require_level(w, id, STORE_GROUP_LEVEL));
    assert_string_equal(read_output(w, id), "");
    assert_false(require_level(w, id, STORE_GROUP_LEVEL + 1));
    const char *error = read_output(w, id);
    assert_non_null(strstr(error, "\"unsupported\""));
    assert_non_null(strstr(error, "feature: "));
    assert_non_null(strstr(error, "parley cluster finalize"));
}

EDGE_TEST(edge_without_a_ring_asks_for_a_retry)
{
    world *w = *state;
    edge_session_id id = login(w);
    mesh_ring_destroy(&w->core->ring);
    w->core->ring = mesh_ring_new(w->conf);
    assert_false(require_level(w, id, STORE_GROUP_LEVEL));
    assert_error(w, id, 7, FAULT_UNAVAILABLE);
}

EDGE_TEST(polls_and_the_room_directory_are_rejected_before_finalize)
{
    static const char *const requests[] = {
        "{\"type\":\"send\",\"id\":7,\"chat\":\"g\",\"client_msg_id\":\"a\",\"body\":\"?\",\"poll\":{\"options\":2}}",
        "{\"type\":\"chat.rules\",\"id\":7,\"chat\":\"g\",\"client_msg_id\":\"b\",\"listed\":\"off\"}",
        "{\"type\":\"chat.browse\",\"id\":7}",
    };
    world *w = *state;
    edge_lower_level(w, STORE_GROUP_LEVEL_V1_3);
    edge_session_id id = login(w);
    for (size_t i = 0; i < sizeof requests / sizeof *requests; i++) {
        send_json(w, id, "%s", requests[i]);
        assert_error(w, id, 7, FAULT_UNSUPPORTED);
        assert_mesh_idle(w);
    }
}

static const char *greet_as_guest(world *w)
{
    char *token = edge_jwt_issue(world_key, "gil", NULL, NULL, w->now.wall, 60, EDGE_JWT_AS_GUEST);
    edge_session_id id = open_socket(w, EDGE_JSON, token);
    free(token);
    send_json(w, id, "{\"type\":\"hello\",\"device\":\"phone\"}");
    return read_output(w, id);
}

EDGE_TEST(guest_token_is_rejected_before_finalize)
{
    world *w = *state;
    edge_lower_level(w, STORE_GROUP_LEVEL_V1_2);
    const char *error = greet_as_guest(w);
    assert_non_null(strstr(error, "\"unauthorized\""));
    assert_non_null(strstr(error, "parley cluster finalize"));
    assert_mesh_idle(w);

    mesh_ring_destroy(&w->core->ring);
    w->core->ring = mesh_ring_new(w->conf);
    assert_non_null(strstr(greet_as_guest(w), "\"unavailable\""));
}

static edge_session_id say_hello(world *w, const char *tenant)
{
    char *token = edge_jwt_create(world_key, "alice", tenant, NULL, w->now.wall / 1000, 3600);
    edge_session_id id = open_socket(w, EDGE_JSON, token);
    send_json(w, id, "{\"id\":7,\"type\":\"hello\",\"device\":\"d\"}");
    free(token);
    return id;
}

static mesh_slice slice(const char *text)
{
    return (mesh_slice){ (const uint8_t *)text, strlen(text) };
}

/* Posts a request that the edge answers by itself, and checks the name of its error. */
static void assert_post_fails(world *w, const char *token, const char *type, const char *body, const char *error)
{
    static uint64_t callers;
    edge_reply reply;
    const edge_api_request call = {
        .caller = ++callers, .name = slice(type), .token = slice(token), .codec = EDGE_JSON, .body = slice(body)
    };
    assert_int_equal(edge_api_request_take(w->core, &call, w->now, w->out), MESH_OK);
    assert_true(edge_api_request_next(w->core, w->now, w->out, &reply));
    mesh_buf_put(&reply.body, "", 1);
    assert_non_null(strstr((const char *)reply.body.data, error));
    mesh_buf_fini(&reply.body);
}

EDGE_TEST(no_credential_enters_a_family_before_finalize)
{
    world *w = *state;
    char key[EDGE_API_KEY_MAX + 1], body[1024];
    edge_api_keys keys = { .n = 1,
                           .all = { { .name = "k", .tenant = "org-*", .user = "app", .rights = EDGE_RIGHT_READ } } };
    edge_api_key_generate(&keys.all[0], key);
    assert_int_equal(mesh_conf_set(w->conf, "cluster.tenants", "default org-listed org-*"), MESH_OK);
    edge_core_set_api_keys(w->core, &keys);
    edge_lower_level(w, STORE_GROUP_LEVEL_V1_2);

    assert_non_null(strstr(read_output(w, say_hello(w, "org-1")), "parley cluster finalize"));
    assert_int_equal(w->close_code, EDGE_CLOSE_UNAUTHORIZED);
    assert_post_fails(w, key, "chats", "{\"tenant\":\"org-1\"}", "unsupported");
    char *code = edge_jwt_issue(world_key, "alice", "org-1", NULL, w->now.wall, 3600, EDGE_JWT_AS_CODE);
    snprintf(body, sizeof body, "{\"code\":\"%s\",\"client_msg_id\":\"m\"}", code);
    free(code);
    assert_post_fails(w, "", "account.code", body, "parley cluster finalize");
    assert_mesh_idle(w);

    (void)say_hello(w, "org-listed");
    assert_int_equal(edge_collect(w), 1);
}

EDGE_TEST(login_to_a_family_is_retried_until_the_edge_knows_the_level)
{
    world *w = *state;
    assert_int_equal(mesh_conf_set(w->conf, "cluster.tenants", "org-*"), MESH_OK);
    mesh_ring_destroy(&w->core->ring);
    w->core->ring = mesh_ring_new(w->conf);
    assert_non_null(strstr(read_output(w, say_hello(w, "org-1")), "\"unavailable\""));
    assert_int_equal(w->close_code, EDGE_CLOSE_UNAVAILABLE);
}

static bool keeps_text(world *w)
{
    return edge_only(w, ROUTER1, MESH__MSG__BODY_CHANGE)->change->metadata_only;
}

EDGE_TEST(edit_without_body_removes_the_caption_before_finalize)
{
    static const char edit[] =
        "\"id\":7,\"type\":\"message.edit\",\"client_msg_id\":\"m\",\"chat\":\"g:a\",\"seq\":1,\"metadata\":{}";
    world *w = *state;
    edge_session_id id = login(w);
    send_json(w, id, "{%s,\"metadata_only\":true,\"body\":\"x\"}", edit);
    assert_error(w, id, 7, FAULT_INVALID);
    edge_lower_level(w, STORE_GROUP_LEVEL_V1 - 1);
    send_json(w, id, "{%s,\"metadata_only\":true}", edit);
    assert_error(w, id, 7, FAULT_UNSUPPORTED);
    send_json(w, id, "{%s}", edit);
    assert_false(keeps_text(w));
}

EDGE_TEST(encryption_is_rejected_before_finalize)
{
    static const char *const requests[] = {
        "\"keys.set\"",
        "\"keys.query\"",
        "\"keys.query\",\"chat\":\"g:a\"",
        "\"keys.claim\"",
        "\"keys.send\"",
        "\"keys.sync\",\"device\":\"d\"",
        "\"keys.backup\"",
        "\"keys.restore\"",
        "\"chat.create\",\"client_msg_id\":\"m\",\"encrypted\":true",
        "\"chat.rules\",\"client_msg_id\":\"m\",\"chat\":\"g:a\",\"encrypted\":\"on\"",
        ("\"send\",\"client_msg_id\":\"m\",\"chat\":\"g:a\",\"body\":\"s.c\",\"epoch\":\"1\","
         "\"content_type\":\"application/vnd.parley.encrypted\""),
        "\"message.edit\",\"client_msg_id\":\"m\",\"chat\":\"g:a\",\"seq\":1,\"body\":\"s.c\",\"epoch\":\"1\"",
        "\"report\",\"chat\":\"g:a\",\"seq\":1,\"text\":\"t\"",
    };
    world *w = *state;
    edge_session_id id = login(w);
    edge_lower_level(w, STORE_GROUP_LEVEL_V1 - 1);
    for (size_t i = 0; i < sizeof requests / sizeof *requests; i++) {
        send_json(w, id, "{\"id\":7,\"type\":%s}", requests[i]);
        assert_error(w, id, 7, FAULT_UNSUPPORTED);
        assert_mesh_idle(w);
    }
}

EDGE_TEST(preview_choice_is_rejected_before_finalize)
{
    world *w = *state;
    edge_session_id id = login(w);
    edge_lower_level(w, STORE_GROUP_LEVEL_V1 - 1);
    send_json(w, id, "{\"id\":7,\"type\":\"settings\",\"push\":{\"preview_choice\":\"default\"}}");
    assert_error(w, id, 7, FAULT_UNSUPPORTED);
    assert_mesh_idle(w);
}

/* Returns the first page of a search of all chats. The page ends in the middle of a chat, at a rate limit. */
static const char *first_search_page(world *w, edge_session_id id)
{
    Mesh__HeadAsk chat = MESH__HEAD_ASK__INIT, *chats = &chat;
    chat.chat = (char *)"default/g:a";
    chat.inbox_seq = 5;
    Mesh__UserChatPage list = MESH__USER_CHAT_PAGE__INIT;
    list.head = 9;
    list.chats = &chats;
    list.n_chats = 1;
    Mesh__Page page = MESH__PAGE__INIT;
    page.next_before = 3;
    MESH_MSG(listed, USER_CHAT_PAGE, user_chat_page, &list);
    MESH_MSG(scanned, PAGE, page, &page);
    send_json(w, id, "{\"id\":7,\"type\":\"search\",\"query\":\"a\"}");
    answer(w, ROUTER1, edge_only(w, ROUTER1, MESH__MSG__BODY_USER_CHATS)->corr, &listed);
    answer(w, ROUTER1, edge_only(w, ROUTER1, MESH__MSG__BODY_HISTORY)->corr, &scanned);
    fault(w, ROUTER1, edge_only(w, ROUTER1, MESH__MSG__BODY_HISTORY)->corr, FAULT_RATE_LIMITED);
    return read_output(w, id);
}

EDGE_TEST(search_cursor_has_no_prefix_while_another_edge_may_be_older)
{
    world *w = *state;
    edge_session_id id = login(w);
    mesh_node_conf *unused = (mesh_node_conf *)(uintptr_t)mesh_conf_node(w->conf, ROUTER2);
    unused->role = MESH_EDGE;
    assert_non_null(strstr(first_search_page(w, id), "\"next\":\"9-"));
    edge_lower_level(w, STORE_GROUP_LEVEL_V1 - 1);
    assert_non_null(strstr(first_search_page(w, id), "\"next\":\"5.3.g:a\""));
    unused->role = MESH_ROUTER;
    assert_non_null(strstr(first_search_page(w, id), "\"next\":\"9-"));
}
