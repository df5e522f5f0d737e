/* The queue of custom events, and the choice of their recipients. */
#include "router/presence/chat_event.h"

#include "mesh/base/alloc.h"
#include "router/presence/channel_follow.h"
#include "router/presence/focus.h"
#include "router/presence/hints.h"

#define QUEUE_MAX (ROUTER_EVENTS_MAX + ROUTER_PIECES_MAX)

struct router_events {
    mesh_buf queue[QUEUE_MAX]; /* serialized ChatEvent messages */
    size_t n, n_pieces;        /* n includes the pieces */
    mesh_ms next;              /* earliest time of the next batch */
};

router_events *router_chat_event_new(void)
{
    return mesh_alloc(sizeof(router_events));
}

static void clear(router_events *events)
{
    for (size_t i = 0; i < events->n; i++) {
        mesh_buf_fini(&events->queue[i]);
        events->queue[i] = (mesh_buf){ 0 };
    }
    events->n = events->n_pieces = 0;
}

void router_chat_event_free(router_events **events_p)
{
    clear(*events_p);
    free(*events_p);
    *events_p = NULL;
}

/* Handles the typing indicator of a user who has no session, such as a bot that uses the HTTP API. */
static void take_typing(const mesh_turn *turn, router_core *core, const Mesh__ChatEvent *event)
{
    router_focus *f = router_focus_sessionless(turn, core, event->chat, event->user);
    if (f != NULL) {
        event->off ? router_focus_drop(core, f) : router_hints_start_typing(turn, core, f);
    }
}

bool router_chat_event_take(const mesh_turn *turn, router_core *core, const Mesh__ChatEvent *event)
{
    router_events *events = core->events;
    if (event->name[0] == '\0' && event->seq == 0) {
        take_typing(turn, core, event);
    } else if (event->seq != 0 ? events->n_pieces == ROUTER_PIECES_MAX
                               : events->n - events->n_pieces == ROUTER_EVENTS_MAX) {
        return false;
    } else {
        events->n_pieces += event->seq != 0 ? 1 : 0;
        mesh_wire_pack(event, &events->queue[events->n++]);
    }
    return true;
}

/* Adds the event to the batch of hints for `edge`, addressed to n of its sessions. Drops the event if that edge's
 * batch is full. */
static void add(const mesh_turn *turn, router_core *core, mesh_peer edge, const Mesh__ChatEvent *event,
                uint64_t *sessions, size_t n)
{
    size_t elements = 1 + n + mesh_wire_size(event) / ROUTER_HINTS_ELEMENT_BYTES;
    Mesh__Hints *hints = elements <= ROUTER_HINTS_ELEMENTS ? router_hints_frame(turn, core, edge, elements) : NULL;
    if (hints == NULL) {
        return;
    }
    if (hints->events == NULL) {
        hints->events = mesh_arena_alloc_uninit(turn->arena, QUEUE_MAX * sizeof(void *));
    }
    Mesh__ChatEvent *item = hints->events[hints->n_events++] = mesh_arena_alloc_uninit(turn->arena, sizeof *item);
    *item = *event;
    item->to = sessions;
    item->n_to = n;
}

/* Sends the event to every edge that follows the channel. No sessions are listed, because each edge knows which of
 * its clients are viewing the channel. */
static void publish_to_channel(const mesh_turn *turn, router_core *core, const Mesh__ChatEvent *event)
{
    mesh_peer *edges = mesh_arena_alloc_uninit(turn->arena, mesh_conf_nodes(core->conf) * sizeof *edges);
    size_t n = router_channel_follow_edges(core, event->chat, edges);
    for (size_t i = 0; i < n; i++) {
        add(turn, core, edges[i], event, NULL, 0);
    }
}

static void publish_to_members(const mesh_turn *turn, router_core *core, const Mesh__ChatEvent *event)
{
    const router_open_chat *open_chat = router_focus_find_chat(core, event->chat);
    router_focus **list = NULL;
    size_t n = open_chat != NULL ? router_hints_viewers(turn, open_chat, &list) : 0;
    uint64_t *sessions = mesh_arena_alloc_uninit(turn->arena, (n + 1) * sizeof *sessions);
    for (size_t i = 0, first = 0; i < n; i++) {
        sessions[i] = list[i]->key.session;
        if (i + 1 == n || list[i + 1]->edge != list[i]->edge) {
            add(turn, core, list[i]->edge, event, sessions + first, i + 1 - first);
            first = i + 1;
        }
    }
}

mesh_ms router_chat_event_turn(const mesh_turn *turn, router_core *core)
{
    router_events *events = core->events;
    if (events->n == 0 || turn->now.mono < events->next) {
        return events->n == 0 ? MESH_NEVER : events->next;
    }
    for (size_t i = 0; i < events->n; i++) {
        ProtobufCMessage *message;
        if (mesh_wire_unpack(&mesh__chat_event__descriptor, mesh_buf_slice(&events->queue[i]), turn->arena, &message) ==
            MESH_OK) {
            const Mesh__ChatEvent *event = (const Mesh__ChatEvent *)message;
            event->channel ? publish_to_channel(turn, core, event) : publish_to_members(turn, core, event);
        }
    }
    router_hints_flush(turn, core);
    clear(events);
    events->next = turn->now.mono + ROUTER_EVENTS_GAP_MS;
    return MESH_NEVER;
}
