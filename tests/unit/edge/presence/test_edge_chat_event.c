/* Tests how tenants share an edge's budget for delivering custom events. */
#include "edge/common/features.h"
#include "edge/presence/chat_event.h"
#include "edge/session/core_state.h"
#include "tests/fixtures/edge/edge.h"

static edge_session_id view_room(world *w, const char *tenant)
{
    free(w->token);
    w->token = edge_jwt_issue(world_key, "alice", tenant, NULL, w->now.wall, 3600, 0);
    const edge_session_id id = login(w);
    edge_session_find(w->core, id)->features = EDGE_FEATURES_ALL;
    send_json(w, id, "{\"type\":\"focus\",\"chat\":\"room\"}");
    edge_collect(w);
    return id;
}

/* Sends events until one is dropped, and returns the number delivered. */
static unsigned flood(world *w, const char *chat, edge_session_id viewer)
{
    Mesh__ChatEvent event = MESH__CHAT_EVENT__INIT, *events[] = { &event };
    Mesh__Hints hints = MESH__HINTS__INIT;
    event.chat = event.user = (char *)(uintptr_t)chat;
    event.to = &viewer;
    event.n_to = hints.n_events = 1;
    hints.events = events;
    for (unsigned n = 0;; n++) {
        edge_chat_event_deliver(&(mesh_turn){ w->now, w->out, w->arena }, w->core, &hints);
        if (read_output(w, viewer)[0] == '\0') {
            return n;
        }
    }
}

EDGE_TEST(tenant_that_spends_the_budget_leaves_a_reserve)
{
    world *w = *state;
    const edge_session_id noisy = view_room(w, "acme"), other = view_room(w, "default");
    assert_int_equal(flood(w, "acme/room", noisy), EDGE_EVENT_DELIVERIES / 4);
    assert_in_range(flood(w, "default/room", other), 1, EDGE_EVENT_DELIVERIES / 16);
    assert_int_equal(flood(w, "acme/room", noisy), 0);
}
