/* The libparley handle: a client session, its own event loop, and the event queue.
 *
 * parley_next runs the loop. The session callbacks put incoming events into the queue, and parley_next returns them
 * one by one. The loop runs only when the queue is empty, that is, when the program has handled every event. The
 * session is configured to send acks only at the start of a loop iteration (ack_in_turn), so it never acknowledges a
 * message that the program has not seen. */
#include "libparley/parley_priv.h"

#include <assert.h>
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/base/alloc.h"
#include "mesh/base/id.h"
#include "mesh/base/rand.h"
#include "mesh/version.h"

#define ROUNDS_MAX 16 /* maximum loop iterations in a non-blocking call */

void libparley_error(parley *p, const char *format, ...)
{
    char text[LIBPARLEY_ERROR_SIZE];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    /* Replace invalid UTF-8, which a file path or a truncated message may contain. put_own copies the error into a
     * protobuf string, which must be valid UTF-8. */
    size_t size = strlen(text);
    p->error[mesh_utf8_repair((const uint8_t *)text, size, size, (uint8_t *)p->error)] = '\0';
}

/* ---- the queue ---- */

static libparley_cursor place_of(const client_session *s)
{
    return (libparley_cursor){ client_session_cursor(s), client_session_attempt(s) };
}

void libparley_put(parley *p, libparley_item *item)
{
    item->place = p->session ? place_of(p->session) : p->place;
    if (p->tail) {
        p->tail->next = item;
    } else {
        p->head = item;
    }
    p->tail = item;
}

static void put(parley *p, parley_type type, const Client__Event *event)
{
    size_t size = mesh_wire_size(event);
    libparley_item *item = mesh_alloc(sizeof *item + size);
    item->type = type;
    item->size = size;
    mesh_wire_pack_to(event, item->frame, size);
    libparley_put(p, item);
}

/* Queues an event that the library generates itself. */
static void put_own(parley *p, parley_type type, uint32_t code, const char *why)
{
    libparley_error(p, "%s", why);
    Client__Error error = CLIENT__ERROR__INIT;
    error.code = code;
    error.message = p->error;
    error.logged_out = p->session && client_session_logged_out(p->session);
    Client__Event event = CLIENT__EVENT__INIT;
    event.body_case = CLIENT__EVENT__BODY_ERROR;
    event.error = &error;
    put(p, type, &event);
}

#define PUT(p, KIND, field, value)                                                                                     \
    do {                                                                                                               \
        Client__Event event = CLIENT__EVENT__INIT;                                                                     \
        event.body_case = CLIENT__EVENT__BODY_##KIND;                                                                  \
        event.field = (void *)(uintptr_t)(value);                                                                      \
        put(p, 0, &event);                                                                                             \
    } while (0)

/* ---- session callbacks ---- */

static void save(parley *p);

static void on_state(void *arg, client_state state)
{
    parley *p = arg;
    /* Each hello carries an increasing `attempt` number. If a device has two connections, the server keeps the one with
     * the higher number. Save the number in the state file, so that a restarted program continues with a higher one. */
    if (state == CLIENT_HELLO) {
        p->place.attempt = p->committed.attempt = client_session_attempt(p->session);
        save(p);
    }
    p->online = p->online && state != CLIENT_STOPPED && state != CLIENT_WAITING;
    if (state == CLIENT_STOPPED) {
        put_own(p, PARLEY_ENDED, client_session_stop_code(p->session), client_session_why(p->session));
    } else if (state == CLIENT_WAITING) {
        libparley_error(p, "%s", client_session_why(p->session));
        if (!p->offline) {
            p->offline = true;
            put_own(p, PARLEY_OFFLINE, 0, client_session_why(p->session));
        }
    }
}

/* Ends the session if the server lacks the newest feature that every supported server has. */
static bool accept_server(parley *p, const Client__Welcome *welcome)
{
    for (size_t i = 0; i < welcome->n_features; i++) {
        if (strcmp(welcome->features[i], "remove_reactions") == 0) {
            return true;
        }
    }
    client_session_refuse(p->session,
                          "the server is too old for this SDK; upgrade it to 2.0.0 or later, and finalize the upgrade");
    return false;
}

/* Ends the session if the state file has another tenant's messages, to which the program would reply in this one. */
static bool accept_tenant(parley *p, const char *tenant)
{
    if (p->saved_tenant[0] != '\0' && strcmp(tenant, p->saved_tenant) != 0) {
        char why[LIBPARLEY_ERROR_SIZE];
        snprintf(why, sizeof why, "the state file belongs to the tenant %s, not to %s; use a separate file",
                 p->saved_tenant, tenant);
        client_session_refuse(p->session, why);
        return false;
    }
    snprintf(p->tenant, sizeof p->tenant, "%s", tenant);
    return true;
}

static void on_welcome(void *arg, const Client__Welcome *welcome)
{
    parley *p = arg;
    if (!accept_server(p, welcome) || !accept_tenant(p, welcome->tenant[0] != '\0' ? welcome->tenant : "default")) {
        return;
    }
    bool was_offline = !p->online; /* false if one connection has replaced another without an outage */
    p->offline = false;
    p->online = true;
    snprintf(p->user, sizeof p->user, "%s", welcome->user);
    if (was_offline) {
        PUT(p, WELCOME, welcome, welcome);
        libparley_pending_redeliver(p);
    }
}

static void on_message(void *arg, const Client__Message *message)
{
    PUT(arg, MESSAGE, message, message);
}

static void on_resync(void *arg, const Client__Resync *resync)
{
    PUT(arg, RESYNC, resync, resync);
}

static void on_changes(void *arg, const Client__StateChanges *changes)
{
    PUT(arg, STATE, state, changes);
}

static void on_typing(void *arg, const Client__TypingNow *typing)
{
    PUT(arg, TYPING, typing, typing);
}

static void on_read_by(void *arg, const Client__ReadBy *read_by)
{
    PUT(arg, READ_BY, read_by, read_by);
}

static void on_answer(void *arg, uint64_t id, const Client__Event *event)
{
    (void)id;
    if (event->body_case == CLIENT__EVENT__BODY_ERROR) {
        libparley_error(arg, "%s", event->error->message);
    }
    put(arg, 0, event);
}

static void on_presence(void *arg, const Client__Presence *presence)
{
    PUT(arg, PRESENCE, presence, presence);
}

static void on_posts(void *arg, const Client__Posts *posts)
{
    PUT(arg, POSTS, posts, posts);
}

/* Reports a message that the user deleted only for themselves after leaving the chat. The server sends no inbox
 * entry in that case, so this function queues the `deleted` entry that a current member would have received. */
static void on_hidden(void *arg, const char *chat, uint64_t seq)
{
    parley *p = arg;
    char *users[] = { p->user };
    Client__Message entry = CLIENT__MESSAGE__INIT;
    entry.chat = (char *)chat;
    entry.kind = CLIENT__ENTRY_KIND__ENTRY_KIND_DELETED;
    entry.ref_seq = seq;
    entry.sender = p->user;
    entry.users = users;
    entry.n_users = 1;
    PUT(p, MESSAGE, message, &entry);
}

static const client_handler handler = {
    .state = on_state,
    .welcome = on_welcome,
    .message = on_message,
    .resync = on_resync,
    .changes = on_changes,
    .typing = on_typing,
    .read_by = on_read_by,
    .answer = on_answer,
    .presence = on_presence,
    .notice = on_message,
    .posts = on_posts,
    .hidden = on_hidden,
};

/* ---- open and close ---- */

static void on_wake(uv_async_t *wake)
{
    parley *p = wake->data;
    p->woken = true;
}

static bool read_options(parley *p, const parley_options *o, client_url *url)
{
    const char *wrong = NULL;
    if (!o->url || client_url_parse(o->url, url) != MESH_OK) {
        wrong = "url must be ws://HOST[:PORT] or wss://HOST[:PORT]";
    } else if (!o->token || !o->token[0]) {
        wrong = "token is missing";
    } else if (o->device && !mesh_id_valid(o->device)) {
        wrong = "device must be 1 to 64 characters from A-Z a-z 0-9 _ . : -";
    } else if (o->cursor && !libparley_cursor_parse(o->cursor, &p->place)) {
        wrong = "cursor is not a value returned by parley_cursor";
    }
    if (wrong) {
        put_own(p, PARLEY_ENDED, 0, wrong);
        return false;
    }
    if (o->state) {
        p->state_fd = libparley_cursor_open(o->state, &p->place);
        if (p->state_fd < 0 || !libparley_pending_load(p)) {
            char why[LIBPARLEY_ERROR_SIZE];
            snprintf(why, sizeof why, "%s: %s", o->state, errno ? strerror(errno) : "not a valid state file");
            put_own(p, PARLEY_ENDED, 0, why);
            return false;
        }
    }
    return true;
}

static void connect_to(parley *p, const parley_options *o, const client_url *url)
{
    static const char *const features[] = { "edits", "state", "requests", "channels", NULL };
    if (client_socket_new(&p->loop, 0, &p->socket) != MESH_OK) {
        put_own(p, PARLEY_ENDED, 0, "cannot initialize libwebsockets; check that its libuv plugin is installed");
        return;
    }
    uint64_t wall = (uint64_t)mesh_clock_now().wall;
    client_session_conf conf = { .token = o->token,
                                 .device = o->device ? o->device : "libparley",
                                 .software = o->software ? o->software : "libparley " MESH_VERSION,
                                 .features = features,
                                 .cursor = p->place.cursor,
                                 .attempt = wall > p->place.attempt ? wall : p->place.attempt + 1,
                                 .seed = mesh_rand_seed(),
                                 .in_order = true,
                                 .ack_in_turn = true };
    p->conn = client_socket_open(p->socket, url, NULL, &conf, &handler, p);
    p->session = client_conn_session(p->conn);
}

parley *parley_open(const parley_options *options)
{
    client_url url;
    parley *p = mesh_alloc(sizeof *p);
    p->state_fd = -1;
    p->arena = mesh_arena_new();
    uv_loop_init(&p->loop);
    uv_timer_init(&p->loop, &p->limit);
    uv_timer_init(&p->loop, &p->late_timer);
    uv_async_init(&p->loop, &p->wake, on_wake);
    p->limit.data = p->late_timer.data = p->wake.data = p;
    bool good = read_options(p, options, &url);
    p->committed = p->place;
    if (good) {
        connect_to(p, options, &url);
    }
    return p;
}

static void drop_current(parley *p)
{
    free(p->current);
    p->current = NULL;
    p->unpacked = NULL;
}

void parley_close(parley *p)
{
    if (!p) {
        return;
    }
    p->session = NULL;
    client_conn_close(&p->conn);
    client_socket_destroy(&p->socket);
    uv_close((uv_handle_t *)&p->limit, NULL);
    uv_close((uv_handle_t *)&p->late_timer, NULL);
    uv_close((uv_handle_t *)&p->wake, NULL);
    uv_run(&p->loop, UV_RUN_DEFAULT);
    uv_loop_close(&p->loop);
    drop_current(p);
    for (libparley_item *item; (item = p->head) != NULL;) {
        p->head = item->next;
        free(item);
    }
    libparley_pending_fini(p);
    if (p->state_fd >= 0) {
        close(p->state_fd);
    }
    mesh_arena_destroy(&p->arena);
    free(p);
}

/* ---- events ---- */

/* Writes the inbox position to the state file if it has changed. A write error is stored in p->state_errno, and
 * makes commit_position() end the session. Continuing without saving would cause many duplicate messages at the next
 * start. */
static void save(parley *p)
{
    char now[LIBPARLEY_CURSOR_SIZE];
    libparley_cursor_print(&p->committed, now);
    if (p->state_fd >= 0 && p->state_errno == 0 && strcmp(now, p->saved) != 0) {
        memcpy(p->saved, now, sizeof now);
        p->state_errno = libparley_cursor_write(p->state_fd, &p->committed) ? 0 : errno;
    }
}

static void on_late(uv_timer_t *timer);

/* Saves the position of the handled events and lets the session acknowledge them. */
static void commit_position(parley *p)
{
    if (p->session) {
        uint64_t again = libparley_pending_settle(p);
        if (again > 0) {
            uv_timer_start(&p->late_timer, on_late, again, 0);
        } else {
            uv_timer_stop(&p->late_timer);
        }
    }
    save(p);
    if (p->state_errno != 0 && p->session) {
        char why[LIBPARLEY_ERROR_SIZE];
        snprintf(why, sizeof why, "cannot write the state file: %s", strerror(p->state_errno));
        p->session = NULL;
        client_conn_close(&p->conn);
        put_own(p, PARLEY_ENDED, 0, why);
    }
}

static void on_late(uv_timer_t *timer)
{
    commit_position(timer->data);
}

/* Marks the event that parley_next last returned as handled, and saves the inbox position. If the queue is empty, the
 * program has handled everything received, so the position advances to the session's cursor. */
static void settle(parley *p)
{
    if (p->session) {
        p->place = p->head ? p->place : place_of(p->session);
        client_session_about(p->session, "");
    }
    commit_position(p);
    drop_current(p);
}

/* Returns the next event of the queue item being delivered (p->current), or NULL if it has no more. An item that
 * contains a list yields several events. */
static const parley_event *next_of_current(parley *p)
{
    if (!p->current || p->events_returned == libparley_event_count(p->unpacked)) {
        return NULL;
    }
    libparley_event_fill(&p->event, p->unpacked, p->events_returned, p->current->type, p->user, p->arena);
    p->event.frame = p->current->frame;
    p->event.frame_size = p->current->size;
    if (++p->events_returned == libparley_event_count(p->unpacked)) {
        p->place = p->current->place;
    }
    return &p->event;
}

static const parley_event *next_of_queue(parley *p)
{
    libparley_item *item = p->head;
    ProtobufCMessage *event;
    if (!item) {
        return NULL;
    }
    p->head = item->next;
    p->tail = p->head ? p->tail : NULL;
    p->current = item;
    p->events_returned = 0;
    mesh_arena_reset(p->arena);
    mesh_err err =
        mesh_wire_unpack(&client__event__descriptor, (mesh_slice){ item->frame, item->size }, p->arena, &event);
    assert(err == MESH_OK); /* cannot fail: we packed the frame from an event that was already validated */
    p->unpacked = (Client__Event *)event;
    if (p->session && p->unpacked->body_case == CLIENT__EVENT__BODY_MESSAGE) {
        libparley_requests_derive_ids(p, p->unpacked->message);
    }
    return next_of_current(p);
}

static bool has_ended(const parley *p)
{
    return !p->session || client_session_state(p->session) == CLIENT_STOPPED;
}

static void on_limit(uv_timer_t *limit)
{
    parley *p = limit->data;
    p->timed_out = true;
}

static void run(parley *p, int timeout_ms)
{
    if (timeout_ms == 0) {
        /* Run several loop iterations. An iteration can leave work for the next one, but that work does not make
         * parley_fd readable, so a caller that polls parley_fd would not wake up for it. */
        for (int i = 0; i < ROUNDS_MAX && !p->head && !p->woken; i++) {
            uv_run(&p->loop, UV_RUN_NOWAIT);
            if (uv_backend_timeout(&p->loop) != 0) {
                return;
            }
        }
        return;
    }
    p->timed_out = false;
    uv_update_time(&p->loop);
    if (timeout_ms > 0) {
        uv_timer_start(&p->limit, on_limit, (uint64_t)timeout_ms, 0);
    }
    while (!p->head && !p->timed_out && !p->woken && !has_ended(p)) {
        uv_run(&p->loop, UV_RUN_ONCE);
    }
    uv_timer_stop(&p->limit);
}

const parley_event *parley_next(parley *p, int timeout_ms)
{
    const parley_event *event = next_of_current(p);
    if (event) {
        return event;
    }
    settle(p);
    if (!p->head) {
        run(p, timeout_ms);
    }
    if (!p->head) {
        p->woken = false;
    }
    return next_of_queue(p);
}

void parley_wake(parley *p)
{
    /* libuv skips the wake-up if an unordered read finds one pending. On arm64, that read could overtake the caller's
     * write of an atomic flag, and the woken thread would miss the flag. TSan rejects atomic_thread_fence. */
    __sync_synchronize();
    uv_async_send(&p->wake);
}

int parley_fd(const parley *p)
{
    return uv_backend_fd(&p->loop);
}

int parley_timeout(parley *p)
{
    bool more = p->current && p->events_returned < libparley_event_count(p->unpacked);
    if (p->head || more || p->woken) {
        return 0;
    }
    uv_update_time(&p->loop);
    return uv_backend_timeout(&p->loop);
}

/* ---- accessors ---- */

const char *parley_error(const parley *p)
{
    return p->error;
}

const char *parley_cursor(parley *p)
{
    libparley_cursor_print(&p->place, p->cursor);
    p->cursor[strcspn(p->cursor, "\n")] = '\0';
    return p->cursor;
}

void parley_set_token(parley *p, const char *token)
{
    if (p->session) {
        client_session_set_token(p->session, token);
    }
}

const char *parley_version(void)
{
    return MESH_VERSION;
}
