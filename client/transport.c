/* Sends and receives one session's frames, either directly over a WebSocket or in long polls that client/poll.c
 * builds.
 *
 * The network callbacks do not send anything themselves. They call `changed`, which schedules client_transport_turn.
 * This matters for long polling: a poll acknowledges every event received so far, so the application must have
 * processed those events before the next poll is sent.
 *
 * When a connection ends, the session is notified once. end_connection() records the outcome for client/fallback.c,
 * and release_connection() frees the connection's state. A single lost poll does not end the connection, because
 * proxies often abort long requests. */
#include "client/transport.h"

#include <stdio.h>
#include <stdlib.h>

#include "client/fallback.h"
#include "client/poll.h"
#include "mesh/base/alloc.h"
#include "mesh/base/num.h"

struct client_transport {
    /* conf.url and conf.local may dangle after client_transport_new; use the copies below */
    client_transport_conf conf;
    client_url url;
    client_url poll_url;
    char local[46];
    bool can_poll;      /* true if long polling is possible, which needs a `url` that ends in /ws */
    client_wire *wire;  /* the WebSocket or the HTTP connection; NULL if none */
    client_poll *poll;  /* NULL unless long polling is in use */
    bool connecting;    /* the WebSocket handshake is in progress */
    bool open;          /* the WebSocket is open */
    bool heard;         /* this connection has received data */
    mesh_ms begun_at;   /* when this connection started */
    client_wire *trial; /* While long polling: a WebSocket opened to test whether WebSocket works again. */
    bool trial_good;    /* `trial` has received a pong */
    mesh_ms trial_at;   /* when `trial` started */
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

/* ---- closing ---- */

static void release_connection(client_transport *t)
{
    client_wire_drop(&t->wire);
    client_wire_drop(&t->trial);
    client_poll_destroy(&t->poll);
    t->connecting = t->open = t->trial_good = false;
}

/* Ends the connection and records the outcome for client/fallback.c. `accepted` is true if the server or a proxy had
 * accepted the connection. A WebSocket that was never accepted is not recorded, because an unreachable server does
 * not indicate that WebSocket is blocked. */
static void end_connection(client_transport *t, bool accepted, mesh_ms now)
{
    if (t->poll || accepted) {
        client_fallback_ended(&t->fallback, t->heard, now - t->begun_at);
    }
    release_connection(t);
}

/* Ends the connection and notifies the session. The session receives the failure text `why`, or the close code `code`
 * if `why` is NULL. */
static void fail_connection(client_transport *t, bool accepted, uint16_t code, const char *why)
{
    mesh_ms now = now_ms();
    end_connection(t, accepted, now);
    if (why) {
        client_session_broken(t->conf.session, why, now);
    } else {
        client_session_closed(t->conf.session, code, now);
    }
    changed(t);
}

static void hang_up(client_transport *t, mesh_ms now)
{
    end_connection(t, t->wire && client_wire_was_accepted(t->wire), now);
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
        fail_connection(t, false, 0, NULL);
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
        fail_connection(t, true, 0, why);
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
            client_poll_enqueue(t->poll, mesh_buf_slice(t->conf.tx), t->conf.arena);
        }
    }
    if (client_poll_was_pinged(t->poll)) {
        client_session_alive(t->conf.session, now);
    }
    if (client_poll_limit(t->poll) <= now) {
        fail_connection(t, true, 0, "a long poll timed out");
    } else if (client_poll_due(t->poll) <= now) {
        send_poll(t, now);
    }
    return t->poll ? mesh_earlier(client_poll_due(t->poll), client_poll_limit(t->poll)) : MESH_NEVER;
}

/* ---- WebSocket trials during polling ---- */

static void end_trial(client_transport *t, mesh_ms now)
{
    client_wire_drop(&t->trial);
    client_fallback_failed(&t->fallback, now);
}

static void take_over(client_transport *t, mesh_ms now)
{
    client_wire *wire = t->trial;
    t->trial = NULL;
    release_connection(t);
    t->wire = wire;
    t->open = true;
    t->heard = false;
    t->begun_at = now;
    client_fallback_recovered(&t->fallback);
    client_session_opened(t->conf.session, now);
}

/* While long polling, tests whether WebSocket works again by opening a trial WebSocket. Moves the session to the trial
 * WebSocket if it works, and abandons the trial if it times out. Returns when to call this function again. */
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

/* Checks whether the peer accepted the connection but has not responded to the upgrade in time. */
static bool is_stuck(const client_transport *t, mesh_ms now)
{
    return t->connecting && t->wire && client_wire_was_accepted(t->wire) &&
           now >= t->begun_at + CLIENT_FALLBACK_SLOW_MS;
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
        fail_connection(t, true, 0, "the WebSocket handshake timed out");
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

/* ---- connection callbacks ---- */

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

static void on_received(void *arg, client_wire *wire, mesh_slice message)
{
    client_transport *t = arg;
    if (wire == t->wire) { /* ignore data on the trial WebSocket, which has sent no hello */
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

static void on_answered(void *arg, client_wire *wire, const client_answer *answer)
{
    client_transport *t = arg;
    mesh_ms now = now_ms();
    mesh_slice frames = mesh_buf_slice(&answer->body);
    (void)wire;
    if (!answer->has_frames) {
        char why[64];
        snprintf(why, sizeof why, "unexpected response from a proxy (status %u)", answer->status);
        lose_poll(t, why);
        return;
    }
    t->heard = true;
    if (answer->status != 200) {
        /* The response body contains an error event, which the session handles. */
        client_session_input(t->conf.session, frames, t->conf.arena, now);
        fail_connection(t, true, client_poll_close_code(answer->status), NULL);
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
    bool accepted = client_wire_was_accepted(wire);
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
        snprintf(why, sizeof why, "the certificate of %s was rejected: %s", t->url.host, closing->refused);
    } else if (closing->status != 0 && !t->poll) {
        snprintf(why, sizeof why, "the WebSocket upgrade failed (status %u)", closing->status);
    }
    if (closing->idle) {
        return; /* An idle HTTP connection has closed, so no poll was lost. The next poll opens a new connection. */
    }
    if (t->poll) {
        lose_poll(t, why[0] ? why : NULL);
    } else {
        fail_connection(t, accepted, closing->code, why[0] ? why : NULL);
    }
}

const client_wire_handler *client_transport_handler(void)
{
    static const client_wire_handler handler = {
        .opened = on_opened,
        .received = on_received,
        .ponged = on_ponged,
        .writable = on_writable,
        .answered = on_answered,
        .closed = on_closed,
    };
    return &handler;
}

/* ---- lifecycle ---- */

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
        release_connection(t);
        free(t);
        *t_p = NULL;
    }
}
