/* Tests the places that an edge reserves for logins while a shard is overloaded. */
#include "edge/core/api_request.h"
#include "edge/limit/load_shed.h"
#include "edge/limit/login_share.h"
#include "edge/session/core_state.h"
#include "mesh/fairness/suspects.h"
#include "tests/fixtures/edge/edge.h"

#define PLACES (EDGE_LOAD_SHED_MIN / EDGE_LOAD_SHED_LOGIN_SHARE)
#define CHATS "{\"type\":\"chats\",\"id\":1}"

/* Fills the shard's limit with requests that never end, and makes the shard slow. */
static void overload(world *w)
{
    for (unsigned i = 0; i < EDGE_LOAD_SHED_MIN; i++) {
        edge_load_shed_add(w->core->load_shed, 0, mesh_suspects_tenant("default"), w->now.mono);
    }
    w->now.mono += EDGE_LOAD_SHED_SLOW + 1;
}

static edge_session_id hello(world *w, unsigned user)
{
    char name[16];
    (void)snprintf(name, sizeof name, "user%u", user);
    char *token = edge_jwt_create(world_key, name, NULL, NULL, w->now.wall / 1000, 3600);
    edge_session_id id = open_socket(w, EDGE_JSON, token);
    free(token);
    send_json(w, id, "{\"type\":\"hello\",\"device\":\"phone\",\"features\":[\"state\"]}");
    return id;
}

static void fill_places(world *w, edge_session_id ids[PLACES])
{
    overload(w);
    for (unsigned i = 0; i < PLACES; i++) {
        ids[i] = hello(w, 100 + i);
        assert_true(edge_only(w, ROUTER1, MESH__MSG__BODY_ATTACH)->follow_up);
    }
}

/* Closes a session, and returns the one whose attach is sent in its place. */
static edge_session_id successor_of(world *w, edge_session_id id)
{
    edge_core_closed(w->core, id, w->now, w->out);
    edge_collect(w);
    edge_turn(w);
    return edge_only(w, ROUTER1, MESH__MSG__BODY_ATTACH)->attach->session;
}

static edge_session_id welcomed(world *w, unsigned user)
{
    edge_session_id id = hello(w, user);
    attached(w, ROUTER1, (attached_as){ .resync = true });
    assert_non_null(strstr(read_output(w, id), "\"welcome\""));
    return id;
}

EDGE_TEST(free_places_go_to_the_oldest_logins)
{
    world *w = *state;
    edge_session_id placed[PLACES], waiting[PLACES];
    fill_places(w, placed);
    for (unsigned i = 0; i < PLACES; i++) {
        waiting[i] = hello(w, i);
        advance_clock(w, 100);
    }
    assert_mesh_idle(w);
    for (unsigned i = 0; i < PLACES; i++) {
        assert_int_equal(successor_of(w, placed[i]), waiting[i]);
    }
}

EDGE_TEST(a_user_gets_only_one_place)
{
    world *w = *state;
    overload(w);
    for (unsigned i = 0; i < PLACES; i++) {
        hello(w, 1);
    }
    edge_only(w, ROUTER1, MESH__MSG__BODY_ATTACH);
    hello(w, 2);
    edge_only(w, ROUTER1, MESH__MSG__BODY_ATTACH);
}

EDGE_TEST(a_rate_limited_login_loses_its_place)
{
    world *w = *state;
    edge_session_id placed[PLACES];
    fill_places(w, placed);
    const uint64_t corr = w->sent[0].msg->corr;
    const edge_session_id waiting = hello(w, 1);
    fault(w, ROUTER1, corr, FAULT_RATE_LIMITED);
    edge_turn(w);
    assert_int_equal(edge_only(w, ROUTER1, MESH__MSG__BODY_ATTACH)->attach->session, waiting);
}

EDGE_TEST(a_login_that_is_about_to_be_abandoned_yields_once)
{
    world *w = *state;
    edge_session_id placed[PLACES];
    fill_places(w, placed);
    const edge_session_id late = hello(w, 1);
    advance_clock(w, EDGE_LOGIN_LATE_MS);
    const edge_session_id young = hello(w, 2);
    assert_int_equal(successor_of(w, placed[0]), young);
    hello(w, 3);
    assert_int_equal(successor_of(w, placed[1]), late);
}

EDGE_TEST(a_login_that_the_store_has_shed_is_counted_and_asks_for_the_stores_share)
{
    world *w = *state;
    hello(w, 1);
    for (unsigned i = 0; i < 10; i++) {
        const Mesh__Msg *attach = edge_only(w, ROUTER1, MESH__MSG__BODY_ATTACH);
        assert_int_equal(attach->follow_up, i > 0);
        fault(w, ROUTER1, attach->corr, FAULT_BUSY);
        advance_clock(w, 1000);
    }
    assert_int_equal(edge_metric(w, "parley_edge_waiting_logins"), 1);
    assert_int_equal(edge_metric(w, "parley_edge_login_wait_seconds"), 10);
    attached(w, ROUTER1, (attached_as){ .resync = true });
    edge_turn(w);
    assert_int_equal(edge_metric(w, "parley_edge_waiting_logins"), 0);
    assert_int_equal(edge_metric(w, "parley_edge_login_wait_seconds"), 0);
}

EDGE_TEST(only_the_first_chat_list_gets_a_place)
{
    world *w = *state;
    overload(w);
    const edge_session_id id = welcomed(w, 1);
    send_json(w, id, "{\"type\":\"send\",\"id\":2,\"to\":\"bob\",\"client_msg_id\":\"m\",\"body\":\"hi\"}");
    assert_error(w, id, 2, FAULT_BUSY);
    send_json(w, id, CHATS);
    const Mesh__Msg *first = edge_only(w, ROUTER1, MESH__MSG__BODY_CHATS);
    const uint64_t corr = first->corr;
    assert_true(first->follow_up);
    send_json(w, id, CHATS);
    assert_error(w, id, 1, FAULT_BUSY);

    Mesh__ChatList list = MESH__CHAT_LIST__INIT;
    MESH_MSG(msg, CHAT_LIST, chat_list, &list);
    answer(w, ROUTER1, corr, &msg); /* this fast response does not lift the limit */
    read_output(w, id);
    send_json(w, id, CHATS);
    assert_error(w, id, 1, FAULT_BUSY);
}

EDGE_TEST(a_first_chat_list_gets_a_place_after_each_failure)
{
    world *w = *state;
    const edge_session_id id = welcomed(w, 1);
    for (unsigned i = 0; i < 2 * PLACES; i++) {
        send_json(w, id, CHATS);
        const Mesh__Msg *list = edge_only(w, ROUTER1, MESH__MSG__BODY_CHATS);
        assert_int_equal(list->follow_up, i > 0);
        fault(w, ROUTER1, list->corr, i == 0 ? FAULT_BUSY : FAULT_UNAVAILABLE);
    }
}

EDGE_TEST(the_places_for_chat_lists_are_limited)
{
    world *w = *state;
    overload(w);
    for (unsigned i = 0; i <= PLACES; i++) {
        send_json(w, welcomed(w, i), CHATS);
        assert_int_equal(edge_collect(w), i < PLACES);
    }
}

EDGE_TEST(the_first_read_of_the_state_gets_a_place)
{
    world *w = *state;
    overload(w);
    hello(w, 1);
    attached(w, ROUTER1, (attached_as){ .resync = true, .state_head = 5 });
    edge_only(w, ROUTER1, MESH__MSG__BODY_STATE_READ);
}

/* They are unauthenticated, so they must not use up the places of the logins with a token. */
EDGE_TEST(password_logins_have_places_of_their_own)
{
    world *w = *state;
    assert_int_equal(mesh_conf_set(w->conf, "cluster.accounts", "on"), MESH_OK);
    overload(w);
    for (unsigned i = 0; i <= PLACES; i++) {
        char body[100];
        (void)snprintf(body, sizeof body, "{\"user\":\"user%u\",\"password\":\"long enough\"}", i);
        edge_api_request call = { .caller = 1 + i, .name = text("account.login"), .body = text(body) };
        assert_int_equal(edge_api_request_take(w->core, &call, w->now, w->out), MESH_OK);
        assert_int_equal(edge_collect(w), i < PLACES);
    }
    welcomed(w, 1);
}
