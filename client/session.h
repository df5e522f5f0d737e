/* The client protocol for one device, as a pure state machine: it receives bytes and the time, and produces bytes and
 * callbacks. It uses no socket or clock, and its randomness is seeded. client/socket.c drives it over WebSocket or
 * HTTP, and tests/simulator over a simulated network. The "owner" is the program that uses the session.
 *
 * States: WAITING (backoff) -> CONNECTING -> HELLO (hello sent) -> READY (welcome received) -> CLOSING (the transport
 * must close) -> WAITING. The session enters STOPPED when a retry cannot succeed (close code 40xx, rejected token).
 *
 * Receiving. The inbox_seq of each entry must be one above the cursor. An entry with a lower inbox_seq is a duplicate
 * and is dropped. A higher inbox_seq reveals a gap: the session reconnects, and the server resends everything after the
 * cursor. The owner receives each (era, chat, seq) once. An entry counts as stored when the `message` callback returns.
 * Acks are cumulative. They go with another request, or else after CLIENT_ACK_ENTRIES entries or CLIENT_ACK_MS. Quiet
 * entries cause no receipt or push notification, so their ack waits for CLIENT_ACK_QUIET_MS: the user's own messages,
 * reactions, pins, and edits that do not end a stream. If the newest entry is lost, no later entry reveals the gap, so
 * each pong carries the server's newest inbox_seq. If two pongs in a row are ahead of the cursor and the cursor has not
 * moved, the session treats that as a gap too.
 *
 * Channels. A subscriber's inbox receives notices about a channel, but not its posts. The posts of an open channel
 * arrive as `posts` events. The session passes the posts to the `message` callback, once and in order, and fetches
 * missing ones with `history`. If the hello does not list the feature "channels", each notice arrives as an empty entry
 * with seq 0, which only advances the cursor.
 *
 * Sending. A request is kept until it gets a final response. It is retried unchanged (with the same client_msg_id)
 * after a reconnect. It is also retried if it fails with an error whose `retry` field is `same` or `later`, once the
 * error's after_ms has passed. If after_ms exceeds CLIENT_WAIT_MAX_MS, as with an exhausted daily quota, the error is
 * final: it is passed to the owner and blocks no other request. So is a channel's limit on posts, once the post is
 * CLIENT_POST_MS old. At most CLIENT_WINDOW requests are in flight.
 *
 * Failures:
 * - Lost or silent connection: reconnect with full-jitter backoff (Brooker, "Exponential Backoff And Jitter", 2015).
 * - `reconnect` event: reconnect after after_ms + random(jitter_ms).
 * - Malformed input: count it and close the connection.
 * - `welcome` in READY: the server has started a new session, as can happen with long polling. Resend pending
 * requests. */
#ifndef CLIENT_SESSION_H
#define CLIENT_SESSION_H

#include <stdbool.h>

#include "client/frame.h"
#include "mesh/base/clock.h"

#define CLIENT_BACKOFF_BASE_MS 200
#define CLIENT_BACKOFF_CAP_MS 10000
#define CLIENT_ACK_MS 50
#define CLIENT_ACK_QUIET_MS 5000
#define CLIENT_ACK_ENTRIES 32
/* Timeout for each of these steps: opening the connection, receiving the welcome, and receiving any data after a
 * request was sent. */
#define CLIENT_STEP_MS 10000
#define CLIENT_ANSWER_MS 30000 /* response timeout; the session then reconnects and retries */
/* Delay before a second ping, after a pong reported inbox entries that have not arrived yet. */
#define CLIENT_GAP_RECHECK_MS 5000
/* If an error asks for a longer retry delay than this, the request fails instead of being retried. */
#define CLIENT_WAIT_MAX_MS 60000
#define CLIENT_POST_MS 5000 /* a post that its channel's limit rejects is not retried beyond this age */
/* If a rate limit asks for a longer retry delay than this, the session calls the `slowed` callback. */
#define CLIENT_SLOWED_MS 2000
#define CLIENT_WINDOW 100        /* maximum requests in flight */
#define CLIENT_REQUESTS_MAX 8192 /* maximum pending requests */
#define CLIENT_FOCUS_MAX 8       /* maximum open chats; opening another closes the oldest */
#define CLIENT_WATCH_MAX 200     /* maximum watched users */
#define CLIENT_MESSAGE_FRAMES 200
#define CLIENT_MESSAGE_BYTES (256u * 1024) /* size limit of a WebSocket message; a single frame may exceed it */

typedef enum client_state {
    CLIENT_WAITING,
    CLIENT_CONNECTING,
    CLIENT_HELLO,
    CLIENT_READY,
    CLIENT_CLOSING,
    CLIENT_STOPPED,
    CLIENT_STATES
} client_state;

typedef enum client_want { CLIENT_WANT_NOTHING, CLIENT_WANT_CONNECT, CLIENT_WANT_CLOSE } client_want;

typedef struct client_cursor {
    bool known;
    uint64_t era;
    uint64_t inbox_seq;
    /* Sequence number of the last received update to the user's state, such as settings and read positions. With 0, the
     * server sends the full state. */
    uint64_t state_seq;
} client_cursor;

/* Callbacks to the program that uses the session; each may be NULL. Arguments are valid only during the call.
 * Callbacks may add requests but must not destroy the session. */
typedef struct client_handler {
    void (*state)(void *arg, client_state state); /* called after every state change */
    void (*welcome)(void *arg, const Client__Welcome *welcome);
    /* Called once per message, in inbox order. The cursor already includes the message. Also called for the live posts
     * of open channels, whose inbox_seq is 0. */
    void (*message)(void *arg, const Client__Message *message);
    /* Called when the server cannot resume from the session's cursor. The cursor already holds the new position. */
    void (*resync)(void *arg, const Client__Resync *resync);
    void (*live)(void *arg, const Client__Live *live);
    /* Called with updates to the user's state, such as settings and read positions. Requires the feature "state".
     * Each value replaces the previous one. The cursor has already advanced past these updates. After a resync, all
     * values are sent again. */
    void (*changes)(void *arg, const Client__StateChanges *changes);
    /* Typing indicators and read counts of open chats (client_session_focus). Treat all typing indicators as cleared
     * when the connection is lost. */
    void (*typing)(void *arg, const Client__TypingNow *typing);
    void (*read_by)(void *arg, const Client__ReadBy *read_by);
    /* Called with the final response to request `id`: either its result, or an error that the session will not
     * retry. */
    void (*answer)(void *arg, uint64_t id, const Client__Event *event);
    /* Presence updates for watched users. Users that are not listed are unchanged; the state of a user that was never
     * listed is unknown. */
    void (*presence)(void *arg, const Client__Presence *presence);
    /* Called for a channel notice, which is an inbox entry with its `notice` field set. The cursor already includes the
     * entry. */
    void (*notice)(void *arg, const Client__Message *message);
    /* Called with the metadata of a `posts` event: the channel's last seq, member count and reactions, or the `ended`
     * flag. `messages` is always empty, because entries go to the `message` callback. Also called with `ended` set if
     * the session closes the channel to stay within CLIENT_FOCUS_MAX open chats. */
    void (*posts)(void *arg, const Client__Posts *posts);
    /* Called once for each hidden message, before the `changes` callback. A message is hidden if the user deleted it
     * with `for_me` while not a member of the chat (ChatState.hidden). If a hidden message arrives later, the session
     * delivers it as deleted. */
    void (*hidden)(void *arg, const char *chat, uint64_t seq);
    /* Called when a rate limit, such as slow mode, delays request `id` by more than CLIENT_SLOWED_MS. */
    void (*slowed)(void *arg, uint64_t id, const Client__Error *error);
} client_handler;

typedef struct client_session_conf {
    const char *token;    /* copied */
    const char *device;   /* copied */
    const char *software; /* name of the client program, for the server's log; at most 64 bytes; copied */
    /* NULL-terminated list for `hello.features`, or NULL for none. Borrowed for the session's lifetime. */
    const char *const *features;
    client_cursor cursor; /* position to resume from */
    /* Initial value of `hello.attempt`; the session adds the elapsed milliseconds for each hello. If a device has two
     * connections, the server keeps the one with the higher number. 0 omits the field. */
    uint64_t attempt;
    uint64_t seed; /* seeds jitter; must differ between a user's sessions */
    /* The clock and the generator for client_msg_ids; client/socket.c sets both. If they are NULL, an ID has the time
     * of the last welcome, and its random bits come from `seed`. */
    mesh_time (*clock)(void);
    void (*new_ulid)(uint64_t wall_ms, char *out);
    bool in_order; /* send the requests that modify a chat one at a time (client/lane.h) */
    /* If true, acks are sent only from client_session_turn, never from client_session_input. The application can
     * therefore delay acks: it waits to call client_session_turn until it has processed every message. */
    bool ack_in_turn;
} client_session_conf;

typedef struct client_counts { /* totals since the session was created */
    uint64_t connects, messages, duplicates, gaps, resyncs, repeats, malformed, acks, repairs;
} client_counts;

typedef struct client_session client_session;

client_session *client_session_new(const client_session_conf *conf, const client_handler *handler, void *arg,
                                   mesh_ms now);
void client_session_destroy(client_session **s_p);

/* ---- API for the application ---- */
/* Queues a copy of the request and sets its `id`. If id_p is not NULL, it receives the ID, which identifies the
 * response. Returns MESH_FULL if CLIENT_REQUESTS_MAX requests are pending, or MESH_CLOSED if the session is stopped. */
mesh_err client_session_request(client_session *s, Client__Request *request, uint64_t *id_p);
/* Sends text to a chat or to a user; exactly one of `chat` and `to` must be NULL. content_type may be NULL. Returns the
 * same errors as client_session_request. */
mesh_err client_session_send(client_session *s, const char *chat, const char *to, const char *content_type,
                             const char *body, uint64_t *id_p);
/* Edit, delete, react to or pin message `seq`. Each change adds an entry to the chat. They return the same errors as
 * client_session_request. */
mesh_err client_session_edit(client_session *s, const char *chat, uint64_t seq, const char *text, uint64_t *id_p);
mesh_err client_session_delete(client_session *s, const char *chat, uint64_t seq, bool for_me, uint64_t *id_p);
mesh_err client_session_react(client_session *s, const char *chat, uint64_t seq, const char *reaction, bool off,
                              uint64_t *id_p);
mesh_err client_session_pin(client_session *s, const char *chat, uint64_t seq, bool off, uint64_t *id_p);
/* Sends text as a reply to message reply_to. Returns the same errors as client_session_request. */
mesh_err client_session_reply(client_session *s, const char *chat, uint64_t reply_to, const char *text, uint64_t *id_p);
/* Marks a chat as open, or as closed if `off` is set. Open chats are restored after each reconnect. */
void client_session_focus(client_session *s, const char *chat, bool off);
/* Opens a channel and delivers its entries after seq `after`. If `after` is 0, delivery starts with the next post, as
 * it does after client_session_focus. Close the channel with client_session_focus. */
void client_session_follow(client_session *s, const char *chat, uint64_t after);
/* Sends a typing indicator for an open chat. It expires after 5 s, so renew it every 3 s while the user types. It is
 * discarded if the session is not connected. */
void client_session_typing(client_session *s, const char *chat, bool off);
/* Subscribes to the presence of these users, replacing the previous list. The subscription is restored after each
 * reconnect. Users beyond CLIENT_WATCH_MAX are ignored. The IDs are copied. */
void client_session_watch(client_session *s, const char *const *users, size_t n);
/* Reports the user's activity, now and in each later hello. If the application never calls this function, the server
 * treats the session as active but does not suppress the user's push notifications. */
void client_session_activity(client_session *s, Client__Activity activity);
/* Generates a unique client_msg_id: a ULID (mesh/text/ulid.h), on the server's clock after the first welcome. */
void client_session_msg_id(client_session *s, char out[33]);
/* Makes subsequent client_msg_ids deterministic. They are derived from `about`, the device ID and a counter. `about`
 * is any string that identifies the current task, such as the message being replied to. A program that repeats the
 * task after a crash then generates the same IDs, so the server executes each request once. Pass "" to return to
 * ULIDs. */
void client_session_about(client_session *s, const char *about);
/* Replaces the token. If the session is connected, it sends the new token without reconnecting. If it is stopped, it
 * reconnects. */
void client_session_set_token(client_session *s, const char *token);
void client_session_stop(client_session *s, mesh_ms now); /* closes without reconnecting */
/* Like client_session_stop, for a `welcome` that the handler cannot accept. No later frame is handled. */
void client_session_refuse(client_session *s, const char *why);
client_state client_session_state(const client_session *s);
client_cursor client_session_cursor(const client_session *s);
/* Returns the attempt number of the last hello, or 0 if there was none. During the `state` callback for CLIENT_HELLO,
 * returns the number of the hello about to be sent. */
uint64_t client_session_attempt(const client_session *s);
size_t client_session_waiting(const client_session *s); /* number of pending requests */
/* Returns the lowest pending request ID that is >= from, or UINT64_MAX if there is none. */
uint64_t client_session_oldest(const client_session *s, uint64_t from);
uint64_t client_session_newest(const client_session *s); /* highest request ID assigned so far */
/* Prevents the session from acknowledging inbox entries after inbox_seq. Use it only if the session was created with
 * ack_in_turn. */
void client_session_ack_up_to(client_session *s, uint64_t inbox_seq);
const char *client_session_why(const client_session *s);    /* why the last connection ended; never NULL */
uint32_t client_session_stop_code(const client_session *s); /* error or close code; 0 if not stopped */
/* Returns true if the session has stopped because a logout or `account.delete` ended its token. */
bool client_session_logged_out(const client_session *s);
/* Returns true if the session is not ready, and its last rejected hello has said that the tenant is suspended. */
bool client_session_is_suspended(const client_session *s);
const client_counts *client_session_counts(const client_session *s);
const char *client_state_name(client_state state);

/* ---- API for the transport ---- */
/* Registers a callback that runs when the application gives the session something to send. The transport should then
 * schedule a call to client_session_turn. */
void client_session_on_work(client_session *s, void (*work)(void *arg), void *arg);
/* Runs the session's timers. Returns the time by which this function must be called again, or MESH_NEVER if no call
 * is needed. */
mesh_ms client_session_turn(client_session *s, mesh_ms now);
client_want client_session_want(const client_session *s, mesh_ms now);
/* Call once the transport has started to connect in response to CLIENT_WANT_CONNECT. */
void client_session_connecting(client_session *s, mesh_ms now);
/* Call when the connection is open; the session sends its hello. If the session is already READY, the new connection
 * replaces the previous one. */
void client_session_opened(client_session *s, mesh_ms now);
/* Call when the transport can tell without a pong that the server is alive, as with long polling. The session stops
 * waiting for the response to its ping. */
void client_session_alive(client_session *s, mesh_ms now);
/* Call when the connection has closed, whether requested or not. close_code is the WebSocket close code, or 0. */
void client_session_closed(client_session *s, uint32_t close_code, mesh_ms now);
/* Like client_session_closed, for a failure without a close code. client_session_why will return `why`. */
void client_session_broken(client_session *s, const char *why, mesh_ms now);
/* Processes one complete WebSocket message. The arena is reset and used only during the call, so sessions may share
 * it. */
void client_session_input(client_session *s, mesh_slice bytes, mesh_arena *arena, mesh_ms now);
bool client_session_pending(const client_session *s);                    /* true if there is output to send */
bool client_session_take(client_session *s, mesh_buf *out, mesh_ms now); /* appends the next WebSocket message */

#endif
