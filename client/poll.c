/* Builds long polls from a session's frames and tracks the last response. Used when WebSocket is blocked. */
#include "client/poll.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"

struct client_poll {
    mesh_buf hello; /* the session's serialized hello request; empty until the session sends one */
    char *token;
    uint64_t attempt;
    char *session; /* ID of the server session that sent the last response; NULL if none */
    uint64_t answer;
    mesh_buf queue;         /* frames for the next poll */
    mesh_buf sent;          /* frames of the last poll */
    bool queue_has_request; /* `queue` contains a request that expects a response */
    bool pinged;
    bool in_flight; /* a poll is in flight */
    /* True if the last poll contained a request or the first hello. The server responds to such a poll promptly. */
    bool has_asked;
    bool lost; /* the previous poll got no response */
    mesh_ms sent_at;
    mesh_ms next_at;
    unsigned new_sessions; /* number of consecutive responses that started a new server session */
    /* Like new_sessions, but counts only responses that arrived quickly and held nothing except `welcome`, `live` and
     * `polled` events. */
    unsigned empty;
};

client_poll *client_poll_new(void)
{
    client_poll *p = mesh_alloc(sizeof *p);
    p->token = mesh_strdup("");
    return p;
}

void client_poll_destroy(client_poll **p_p)
{
    client_poll *p = *p_p;
    if (p) {
        mesh_buf_fini(&p->hello);
        mesh_buf_fini(&p->queue);
        mesh_buf_fini(&p->sent);
        free(p->token);
        free(p->session);
        free(p);
        *p_p = NULL;
    }
}

/* ---- frames from the session ---- */

static void set_text(char **to, const char *text)
{
    char *copy = mesh_strdup(text);
    free(*to);
    *to = copy;
}

static void queue_frame(client_poll *p, mesh_slice frame, const Client__Request *request)
{
    switch ((int)request->body_case) {
    case CLIENT__REQUEST__BODY_HELLO:
        set_text(&p->token, request->hello->token);
        p->attempt = request->hello->attempt;
        mesh_buf_clear(&p->hello);
        mesh_wire_pack(request, &p->hello);
        return;
    case CLIENT__REQUEST__BODY_ACK:
        return; /* acks are omitted: the next poll's cursor implies them */
    case CLIENT__REQUEST__BODY_PING:
        p->pinged = true;
        return;
    case CLIENT__REQUEST__BODY_REFRESH:
        set_text(&p->token, request->refresh->token);
        break;
    default:
        break;
    }
    mesh_buf_put(&p->queue, frame.data, frame.size);
    p->queue_has_request = p->queue_has_request || request->id != 0;
}

void client_poll_enqueue(client_poll *p, mesh_slice frames, mesh_arena *arena)
{
    mesh_slice frame;
    Client__Request *request;
    mesh_arena_reset(arena);
    while (client_frame_next_request(&frames, arena, &frame, &request) == MESH_OK) {
        queue_frame(p, frame, request);
        mesh_arena_reset(arena);
    }
}

bool client_poll_was_pinged(client_poll *p)
{
    bool pinged = p->pinged;
    p->pinged = false;
    return pinged;
}

bool client_poll_is_full(const client_poll *p)
{
    return p->queue.size >= CLIENT_POLL_BYTES;
}

/* ---- polls ---- */

mesh_ms client_poll_due(const client_poll *p)
{
    if (p->hello.size == 0) {
        return MESH_NEVER;
    }
    if (!p->in_flight) {
        return p->queue.size > 0 ? mesh_earlier(p->next_at, p->sent_at + CLIENT_POLL_ARRIVED_MS) : p->next_at;
    }
    return p->has_asked || p->queue.size == 0 ? MESH_NEVER : p->sent_at + CLIENT_POLL_ARRIVED_MS;
}

mesh_ms client_poll_limit(const client_poll *p)
{
    return p->in_flight ? p->sent_at + CLIENT_POLL_LIMIT_MS : MESH_NEVER;
}

static void put_hello(client_poll *p, client_cursor at, mesh_arena *arena, mesh_buf *body)
{
    ProtobufCMessage *message;
    mesh_arena_reset(arena);
    if (mesh_wire_unpack(&client__request__descriptor, mesh_buf_slice(&p->hello), arena, &message) != MESH_OK) {
        return; /* unreachable: this module packed the hello itself */
    }
    Client__Request *request = (Client__Request *)message;
    Client__Cursor cursor = CLIENT__CURSOR__INIT;
    cursor.era = at.era;
    cursor.inbox_seq = at.inbox_seq;
    cursor.state_seq = at.state_seq;
    Client__Polled last = CLIENT__POLLED__INIT;
    last.session = p->session;
    last.answer = p->answer;
    Client__Hello *hello = request->hello;
    hello->token = p->token;
    hello->attempt = p->attempt;
    hello->cursor = at.known ? &cursor : NULL;
    hello->last = p->session ? &last : NULL;
    /* If the last poll started a new server session, this one may start another. Set `patient`, so that the server
     * holds its response until it has more to send than the welcome. */
    hello->patient = p->new_sessions > 0;
    client_frame_put(body, request);
}

void client_poll_next(client_poll *p, client_cursor cursor, mesh_ms now, mesh_arena *arena, mesh_buf *body)
{
    put_hello(p, cursor, arena, body);
    mesh_buf_put(body, p->queue.data, p->queue.size);
    mesh_buf_fini(&p->sent);
    p->sent = p->queue;
    p->queue = (mesh_buf){ 0 };
    /* Increment `hello.attempt` for the next poll, unless it is 0, which means that hellos are not numbered. */
    p->attempt += p->attempt > 0;
    p->has_asked = p->queue_has_request || !p->session;
    p->queue_has_request = false;
    p->in_flight = true;
    p->sent_at = now;
}

const char *client_poll_token(const client_poll *p)
{
    return p->token;
}

static bool is_empty(mesh_slice frames, mesh_arena *arena)
{
    Client__Event *event;
    bool greets = true;
    while (greets && client_frame_next(&frames, arena, &event) == MESH_OK) {
        greets = event->body_case == CLIENT__EVENT__BODY_WELCOME || event->body_case == CLIENT__EVENT__BODY_LIVE ||
                 event->body_case == CLIENT__EVENT__BODY_POLLED;
        mesh_arena_reset(arena);
    }
    return greets;
}

static mesh_ms next_delay(client_poll *p, bool begins, bool empty)
{
    p->new_sessions = begins ? p->new_sessions + 1 : 0;
    p->empty = begins && empty ? p->empty + 1 : 0;
    return p->empty > 2          ? mesh_earlier((mesh_ms)p->empty * CLIENT_POLL_PAUSE_MS, CLIENT_POLL_PAUSE_MAX_MS)
           : p->new_sessions > 2 ? CLIENT_POLL_NEW_SESSION_MS
                                 : 0;
}

bool client_poll_answered(client_poll *p, mesh_slice frames, mesh_arena *arena, mesh_ms now)
{
    Client__Event *event;
    p->in_flight = p->lost = false;
    p->next_at = now;
    mesh_buf_fini(&p->sent);
    mesh_arena_reset(arena);
    if (client_frame_last(frames, arena, &event) != MESH_OK || event->body_case != CLIENT__EVENT__BODY_POLLED) {
        /* The response does not end with a `polled` event, so it either reports an error or is malformed. Return true
         * to pass the response to the session, which handles both cases. */
        return true;
    }
    const Client__Polled *polled = event->polled;
    bool begins = !p->session || strcmp(p->session, polled->session) != 0;
    if (!begins && polled->answer <= p->answer) {
        return false;
    }
    set_text(&p->session, polled->session);
    p->answer = polled->answer;
    mesh_ms took = now - p->sent_at;
    p->next_at = now + next_delay(p, begins, took < CLIENT_POLL_PAUSE_MAX_MS && is_empty(frames, arena));
    return true;
}

bool client_poll_lost(client_poll *p, mesh_ms now)
{
    if (p->lost) {
        return false;
    }
    mesh_buf_put(&p->sent, p->queue.data, p->queue.size);
    mesh_buf_fini(&p->queue);
    p->queue = p->sent;
    p->sent = (mesh_buf){ 0 };
    p->queue_has_request = p->queue_has_request || p->has_asked;
    p->in_flight = false;
    p->lost = true;
    p->next_at = now + CLIENT_POLL_RETRY_MS;
    return true;
}

uint16_t client_poll_close_code(unsigned status)
{
    switch (status) {
    case 401:
        return 4300;
    case 409:
        return 4001;
    case 413:
        return 1009;
    default:
        return 0;
    }
}
