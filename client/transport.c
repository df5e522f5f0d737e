/* Carries the frames of one session. Called by client/socket.c in its turns, and by client/wire.c for what comes, which
 * goes to client_session_input.
 *
 * Over a WebSocket the session's messages leave as they are; client/poll.c makes polls of them. What a callback causes
 * is done in the next turn (`changed`). So a poll, which acknowledges all that has come, does not leave before the
 * session's owner is done with it.
 *
 * When a connection ends, the session is told once: over() counts it for client/fallback.c, and let_go() forgets all
 * that belonged to it. A single poll that ends without an answer is no end: proxies cut what takes long. */
#include "client/transport.h"

#include <stdio.h>
#include <stdlib.h>

#include "client/fallback.h"
#include "client/poll.h"
#include "mesh/alloc.h"
#include "mesh/num.h"

struct client_transport {
    client_transport_conf conf; /* url and local are those below */
    client_url url;
    client_url poll_url;
    char local[46];
    bool can_poll;      /* the URL is that of an edge */
    client_wire *wire;  /* the WebSocket, or what takes the polls; NULL: none */
    client_poll *poll;  /* NULL: the session is over a WebSocket, or not connected */
    bool connecting;    /* the WebSocket's handshake is under way */
    bool open;          /* the WebSocket takes messages */
    bool heard;         /* something came over this connection */
    mesh_ms begun_at;   /* of this connection */
    client_wire *trial; /* a WebSocket that is tried beside the polls */
    bool trial_good;    /* a ping came back over it */
    mesh_ms trial_at;   /* when it was begun */
    client_fallback fallback;
};

static mesh_ms now_ms(void)
{
    return mesh_clock_now().mono;
}

static void changed(const client_transport *t)
{
    t->conf.changed(t->conf.arg);
}

/* ---- the end of a connection ---- */

static void let_go(client_transport *t)
{
    client_wire_drop(&t->wire);
    client_wire_drop(&t->trial);
    client_poll_destroy(&t->poll);
    t->connecting = t->open = t->trial_good = false;
}

/* through: somebody took the connection. A server that cannot be reached says nothing about WebSockets. */
static void over(client_transport *t, bool through, mesh_ms now)
{
    if (t->poll || through) {
        client_fallback_over(&t->fallback, t->heard, now - t->begun_at);
    }
    let_go(t);
}

/* why: NULL, then code says it */
static void broke(client_transport *t, bool through, uint16_t code, const char *why)
{
    mesh_ms now = now_ms();
    over(t, through, now);
    if (why) {
        client_session_broken(t->conf.session, why, now);
    } else {
        client_session_closed(t->conf.session, code, now);
    }
    changed(t);
}

static void hang_up(client_transport *t, mesh_ms now)
{
    over(t, t->wire && client_wire_is_through(t->wire), now);
    client_session_closed(t->conf.session, 0, now);
    changed(t);
}

/* ---- WebSockets ---- */

static void dial(client_transport *t, mesh_ms now)
{
    t->connecting = true;
    t->heard = false;
    t->begun_at = now;
    client_session_connecting(t->conf.session, now);
    if (client_wire_open(t->conf.wires, &t->url, t->local, t, &t->wire) != MESH_OK) {
        broke(t, false, 0, NULL);
    }
}

static void flush_socket(client_transport *t, mesh_ms now)
{
    mesh_buf *message;
    while (t->open && client_session_pending(t->conf.session) && (message = client_wire_begin(t->wire)) != NULL &&
           client_session_take(t->conf.session, message, now)) {
        if (!client_wire_send(t->wire)) {
            hang_up(t, now);
        }
    }
}

void client_transport_close(client_transport *t, mesh_ms now)
{
    flush_socket(t, now);
    hang_up(t, now);
}

/* ---- polls ---- */

static void begin_polls(client_transport *t, mesh_ms now)
{
    t->poll = client_poll_new();
    t->heard = false;
    t->begun_at = now;
    client_fallback_begin(&t->fallback, now);
    client_session_connecting(t->conf.session, now);
    client_session_opened(t->conf.session, now);
}

static void lose_poll(client_transport *t, const char *why)
{
    if (client_poll_lost(t->poll, now_ms())) {
        changed(t);
    } else {
        broke(t, true, 0, why);
    }
}

static void send_poll(client_transport *t, mesh_ms now)
{
    mesh_buf_clear(t->conf.tx);
    client_poll_next(t->poll, client_session_cursor(t->conf.session), now, t->conf.arena, t->conf.tx);
    if (client_wire_post(t->conf.wires, &t->poll_url, t->local, client_poll_token(t->poll), mesh_buf_slice(t->conf.tx),
                         t, &t->wire) != MESH_OK) {
        lose_poll(t, NULL);
    }
}

static mesh_ms flush_polls(client_transport *t, mesh_ms now)
{
    while (!client_poll_is_full(t->poll) && client_session_pending(t->conf.session)) {
        mesh_buf_clear(t->conf.tx);
        if (client_session_take(t->conf.session, t->conf.tx, now)) {
            client_poll_say(t->poll, mesh_buf_slice(t->conf.tx), t->conf.arena);
        }
    }
    if (client_poll_was_pinged(t->poll)) {
        client_session_alive(t->conf.session, now);
    }
    if (client_poll_limit(t->poll) <= now) {
        broke(t, true, 0, "a poll was not answered");
    } else if (client_poll_due(t->poll) <= now) {
        send_poll(t, now);
    }
    return t->poll ? mesh_earlier(client_poll_due(t->poll), client_poll_limit(t->poll)) : MESH_NEVER;
}

/* ---- a WebSocket beside the polls ---- */

static void end_trial(client_transport *t, mesh_ms now)
{
    client_wire_drop(&t->trial);
    client_fallback_failed(&t->fallback, now);
}

static void take_over(client_transport *t, mesh_ms now)
{
    client_wire *wire = t->trial;
    t->trial = NULL;
    let_go(t);
    t->wire = wire;
    t->open = true;
    t->heard = false;
    t->begun_at = now;
    client_fallback_back(&t->fallback);
    client_session_opened(t->conf.session, now);
}

/* Returns when to look again. */
static mesh_ms try_socket(client_transport *t, mesh_ms now)
{
    if (client_session_state(t->conf.session) != CLIENT_READY) {
        return MESH_NEVER;
    }
    if (t->trial_good) {
        take_over(t, now);
        return now;
    }
    if (t->trial && now >= t->trial_at + CLIENT_FALLBACK_SLOW_MS) {
        end_trial(t, now);
    }
    if (!t->trial && now >= t->fallback.try_at) {
        t->trial_at = now;
        if (client_wire_open(t->conf.wires, &t->url, t->local, t, &t->trial) != MESH_OK) {
            end_trial(t, now);
        }
    }
    return t->trial ? t->trial_at + CLIENT_FALLBACK_SLOW_MS : t->fallback.try_at;
}

/* Somebody has taken the connection, and does not answer the upgrade. */
static bool is_stuck(const client_transport *t, mesh_ms now)
{
    return t->connecting && t->wire && client_wire_is_through(t->wire) && now >= t->begun_at + CLIENT_FALLBACK_SLOW_MS;
}

void client_transport_connect(client_transport *t, mesh_ms now)
{
    if (t->can_poll && client_fallback_polls(&t->fallback)) {
        begin_polls(t, now);
    } else {
        dial(t, now);
    }
}

mesh_ms client_transport_turn(client_transport *t, mesh_ms now)
{
    if (is_stuck(t, now)) {
        broke(t, true, 0, "nobody answers there");
        return now;
    }
    mesh_ms trial = t->poll ? try_socket(t, now) : MESH_NEVER;
    if (t->poll) {
        return mesh_earlier(trial, flush_polls(t, now));
    }
    flush_socket(t, now);
    mesh_ms slow = t->begun_at + CLIENT_FALLBACK_SLOW_MS;
    return t->connecting && now < slow ? slow : MESH_NEVER;
}

bool client_transport_is_connecting(const client_transport *t)
{
    return t->connecting;
}

/* ---- what connections tell ---- */

static void on_opened(void *arg, client_wire *wire)
{
    client_transport *t = arg;
    if (wire == t->trial) {
        client_wire_ping(wire);
        return;
    }
    t->open = true;
    t->connecting = false;
    client_session_opened(t->conf.session, now_ms());
    changed(t);
}

static void on_came(void *arg, client_wire *wire, mesh_slice message)
{
    client_transport *t = arg;
    if (wire == t->wire) { /* nobody has said hello on the other one */
        t->heard = true;
        client_session_input(t->conf.session, message, t->conf.arena, now_ms());
        changed(t);
    }
}

static void on_ponged(void *arg, client_wire *wire)
{
    client_transport *t = arg;
    t->trial_good = wire == t->trial;
    changed(t);
}

static void on_writable(void *arg, client_wire *wire)
{
    (void)wire;
    changed(arg);
}

static void on_answered(void *arg, client_wire *wire, const client_http_response *answer)
{
    client_transport *t = arg;
    mesh_ms now = now_ms();
    mesh_slice frames = mesh_buf_slice(&answer->body);
    (void)wire;
    if (!answer->has_frames) {
        char why[64];
        snprintf(why, sizeof why, "somebody in between answers with status %u", answer->status);
        lose_poll(t, why);
        return;
    }
    t->heard = true;
    if (answer->status != 200) {
        client_session_input(t->conf.session, frames, t->conf.arena, now); /* the error says why */
        broke(t, true, client_poll_close_code(answer->status), NULL);
        return;
    }
    if (client_poll_answered(t->poll, frames, t->conf.arena, now)) {
        client_session_input(t->conf.session, frames, t->conf.arena, now);
    }
    changed(t);
}

static void on_closed(void *arg, client_wire *wire, const client_wire_closing *closing)
{
    client_transport *t = arg;
    bool through = client_wire_is_through(wire);
    char why[256] = "";
    if (wire == t->trial) {
        t->trial = NULL;
        t->trial_good = false;
        end_trial(t, now_ms());
        changed(t);
        return;
    }
    t->wire = NULL;
    if (closing->refused) {
        snprintf(why, sizeof why, "the certificate of %s is refused: %s", t->url.host, closing->refused);
    } else if (closing->status != 0 && !t->poll) {
        snprintf(why, sizeof why, "no WebSocket gets through (status %u)", closing->status);
    }
    if (closing->idle) {
        return; /* the next poll gets another one */
    }
    if (t->poll) {
        lose_poll(t, why[0] ? why : NULL);
    } else {
        broke(t, through, closing->code, why[0] ? why : NULL);
    }
}

const client_wire_handler *client_transport_handler(void)
{
    static const client_wire_handler handler = {
        .opened = on_opened,
        .came = on_came,
        .ponged = on_ponged,
        .writable = on_writable,
        .answered = on_answered,
        .closed = on_closed,
    };
    return &handler;
}

/* ---- life ---- */

client_transport *client_transport_new(const client_transport_conf *conf)
{
    client_transport *t = mesh_alloc(sizeof *t);
    t->conf = *conf;
    t->url = *conf->url;
    t->can_poll = client_url_poll(conf->url, &t->poll_url);
    snprintf(t->local, sizeof t->local, "%s", conf->local ? conf->local : "");
    return t;
}

void client_transport_destroy(client_transport **t_p)
{
    client_transport *t = *t_p;
    if (t) {
        let_go(t);
        free(t);
        *t_p = NULL;
    }
}
