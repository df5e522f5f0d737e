/* Tests that the edge holds back what the cluster's level does not allow. The rules below replace the real ones. */
#include "edge/common/features.h"
#include "edge/session/core_state.h"
#include "mesh/msg/level.h"
#include "mesh/version.h"
#include "tests/fixtures/edge/edge.h"

const mesh_level_rule mesh_level_table[] = {
    { &mesh__send__descriptor, "poll", STORE_GROUP_LEVEL, "polls", 0 },
    { &mesh__msg__descriptor, "chat_clear", STORE_GROUP_LEVEL, "clear", 0 },
    { &mesh__msg__descriptor, "guest", STORE_GROUP_LEVEL, "guests", 0 },
    { 0 },
};

#define SEND "\"type\":\"send\",\"id\":7,\"chat\":\"g\",\"client_msg_id\":\"a\",\"body\":\"?\""
#define POLL "{" SEND ",\"poll\":{\"options\":2}}"
#define CLEAR "{\"type\":\"chat.clear\",\"id\":7,\"chat\":\"g\",\"seq\":1}"

static void assert_awaits_finalize(world *w, edge_session_id id, const char *feature)
{
    const char *error = read_output(w, id);
    assert_non_null(strstr(error, "\"unsupported\""));
    assert_non_null(strstr(error, feature));
    assert_non_null(strstr(error, "parley cluster finalize"));
    assert_mesh_idle(w);
}

EDGE_TEST(new_field_and_new_request_are_sent_only_after_finalize)
{
    world *w = *state;
    edge_lower_level(w, STORE_GROUP_LEVEL_MIN);
    edge_session_id id = login(w);
    send_json(w, id, POLL);
    assert_awaits_finalize(w, id, "polls: ");
    send_json(w, id, CLEAR);
    assert_awaits_finalize(w, id, "clear: ");
    send_json(w, id, "{" SEND "}");
    (void)edge_only(w, ROUTER1, MESH__MSG__BODY_SEND);

    set_ring(w, true, false);
    send_json(w, id, POLL);
    assert_non_null(edge_only(w, ROUTER1, MESH__MSG__BODY_SEND_MORE)->send_more->poll);
    send_json(w, id, CLEAR);
    (void)edge_only(w, ROUTER1, MESH__MSG__BODY_CHAT_CLEAR);
}

EDGE_TEST(field_that_comes_from_the_credential_is_checked_too)
{
    world *w = *state;
    edge_lower_level(w, STORE_GROUP_LEVEL_MIN);
    edge_session_id id = login(w);
    edge_session_find(w->core, id)->guest = true;
    send_json(w, id, "{" SEND "}");
    assert_awaits_finalize(w, id, "guests: ");
}

static bool welcome_lists(world *w, uint32_t level, const char *feature)
{
    Client__Welcome welcome = CLIENT__WELCOME__INIT;
    edge_features_put(w->arena, level, &welcome);
    for (size_t i = 0; i < welcome.n_features; i++) {
        if (strcmp(welcome.features[i], feature) == 0) {
            return true;
        }
    }
    return false;
}

EDGE_TEST(welcome_lists_a_new_feature_only_after_finalize)
{
    world *w = *state;
    assert_false(welcome_lists(w, STORE_GROUP_LEVEL_MIN, "polls"));
    assert_true(welcome_lists(w, STORE_GROUP_LEVEL_MIN, "remove_reactions"));
    assert_true(welcome_lists(w, STORE_GROUP_LEVEL, "polls"));
}

static void forget_ring(world *w)
{
    mesh_ring_destroy(&w->core->ring);
    w->core->ring = mesh_ring_new(w->conf);
}

EDGE_TEST(edge_without_a_ring_asks_for_a_retry)
{
    world *w = *state;
    edge_session_id id = login(w);
    forget_ring(w);
    send_json(w, id, POLL);
    assert_error(w, id, 7, FAULT_UNAVAILABLE);
}

/* A store of such a cluster could treat a guest as any other user. */
EDGE_TEST(edge_serves_nothing_until_the_ring_has_the_minimum_level)
{
    world *w = *state;
    mesh_arena *arena = mesh_arena_new();
    Mesh__Ring *ring = mesh_ring_message(w->core->ring, arena);
    MESH_MSG(msg, RING, ring, ring);
    forget_ring(w);
    ring->level = STORE_GROUP_LEVEL_MIN - 1;
    feed_mesh(w, ROUTER1, &msg);
    assert_false(edge_core_healthy(w->core));
    edge_session_id id = open_socket(w, EDGE_JSON, w->token);
    send_json(w, id, "{\"type\":\"hello\",\"device\":\"phone\"}");
    send_json(w, id, "{" SEND "}");
    (void)advance_clock(w, 1000);
    assert_mesh_idle(w);
    assert_string_equal(read_output(w, id), "");

    ring->epoch = ++w->epoch;
    ring->level = STORE_GROUP_LEVEL_MIN;
    feed_mesh(w, ROUTER1, &msg);
    mesh_arena_destroy(&arena);
    assert_true(edge_core_healthy(w->core));
    (void)edge_turn(w);
    (void)edge_only(w, ROUTER1, MESH__MSG__BODY_ATTACH);
}
