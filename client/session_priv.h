/* Session internals, private to client/session*.c, client/hints.c, client/channel.c and client/marks.c. */
#ifndef CLIENT_SESSION_PRIV_H
#define CLIENT_SESSION_PRIV_H

#include "client/requests.h"
#include "client/session.h"
#include "mesh/base/num.h"
#include "mesh/base/rand.h"
#include "mesh/base/table.h"

#define CLIENT_HEARTBEAT_MS 30000 /* ping interval until the server's welcome specifies one */
#define CLIENT_WHY_MAX 160

typedef struct client_view { /* an open chat */
    char *chat;
    uint64_t after;     /* the session delivers live posts with a seq above this value; 0 if not known yet */
    uint64_t head;      /* highest seq that is known to exist */
    uint64_t repair_id; /* ID of the pending `history` request that fetches missing entries; 0 if none */
    /* True if the application expects every entry with a seq above `after`. While this is true, an inbox entry advances
     * `after` only if its seq is exactly `after` + 1. */
    bool tracking;
    bool streaming; /* the server sends `posts` events for this chat */
    bool ending;    /* the server has ended the live posts, but the session has not reported the end yet */
    /* True once the server has ended the live posts. The session then does not resend `focus` for this chat until an
     * inbox entry of the chat arrives. */
    bool ended;
} client_view;

struct client_session {
    const client_handler *handler;
    void *arg;
    void (*work)(void *arg);
    void *work_arg;
    char *token;
    bool new_token; /* the token has not been sent on this connection yet */
    char *device;
    char *about; /* string from which client_msg_ids are derived; NULL if they are ULIDs */
    unsigned n_about;
    mesh_time (*clock)(void);
    void (*new_ulid)(uint64_t wall_ms, char *out);
    uint64_t skew_ms; /* the server's time minus this device's, modulo 2^64 */
    char *software;
    const char *const *features;
    bool in_order;
    bool ack_in_turn;
    client_state state;
    mesh_rand rand;
    uint64_t next_id;
    client_cursor cursor;
    client_view open[CLIENT_FOCUS_MAX]; /* open chats, oldest first */
    unsigned n_open;
    char **watched; /* IDs of the watched users */
    size_t n_watched;
    uint64_t watch_id; /* ID of the pending watch request; 0 if none */
    Client__Activity activity;
    bool has_activity; /* the application has called client_session_activity */
    /* Maps each chat ID to its delivered and hidden entries (client/marks.c). Created on first use. */
    mesh_table *marks;
    client_requests requests;
    mesh_buf out; /* frames ready to send */
    uint64_t hello_id;
    uint64_t attempt_base; /* `hello.attempt` at time attempt_from; 0 if hellos are not numbered */
    mesh_ms attempt_from;
    uint64_t attempt; /* `attempt` field of the last hello sent */
    uint64_t ping_id; /* ID of the ping in flight; 0 if none */
    char *user;       /* the user's ID; NULL before the first welcome */
    uint64_t acked;
    uint64_t urgent_upto; /* inbox_seq of the newest entry that is not quiet (session.h) */
    uint64_t ack_max;     /* highest inbox_seq that may be acknowledged (client_session_ack_up_to) */
    uint32_t stop_code;
    bool is_suspended; /* the last rejected hello got FAULT_SUSPENDED */
    bool logged_out;   /* the error in stop_code had this flag */
    unsigned failures; /* failed connections since the server last responded */
    mesh_ms connect_at;
    mesh_ms step_at; /* when CONNECTING or HELLO began */
    mesh_ms heartbeat;
    mesh_ms last_in;
    mesh_ms last_out;
    /* Send time of the first request since the session last received any data, or MESH_NEVER if there is no such
     * request. It is used to detect a server that has stopped responding. */
    mesh_ms ask_at;
    mesh_ms ack_at;          /* when the next ack is due; MESH_NEVER if none */
    mesh_ms ack_shares_from; /* from this time on, a pending ack goes with any other request */
    /* When to send an extra ping that checks for lost inbox entries; MESH_NEVER if none is planned. */
    mesh_ms ping_at;
    mesh_ms reconnect_at; /* time of a reconnect that the server requested; MESH_NEVER if none */
    mesh_ms retry_at;     /* when the next delayed request is due */
    mesh_ms oldest_sent;
    /* The value of `cursor` when a pong last reported inbox entries that had not arrived. If `cursor` still has this
     * value at the next pong, an entry was lost. */
    client_cursor gap_cursor;
    client_counts counts;
    char why[CLIENT_WHY_MAX];
};

/* session.c */
void client_session_move(client_session *s, client_state to);
/* Requests that the transport close the connection, and schedules a reconnect at connect_at. */
void client_session_give_up(client_session *s, const char *why, mesh_ms connect_at);
void client_session_end(client_session *s, uint32_t code, const char *why); /* stops without reconnecting */
mesh_ms client_session_draw(client_session *s, mesh_ms limit);              /* random value in 0..limit */
/* Counts a failed connection and returns the delay before the next attempt. */
mesh_ms client_session_backoff(client_session *s);

/* session_out.c */
void client_session_set_server_time(client_session *s, uint64_t wall_ms); /* ignores 0 */
void client_session_put_hello(client_session *s, mesh_ms now);
void client_session_put_refresh(client_session *s, mesh_ms now); /* sends the new token */
void client_session_put_ping(client_session *s, mesh_ms now);
void client_session_put_ack(client_session *s, mesh_ms now);
void client_session_pump(client_session *s, mesh_ms now); /* sends the requests that are ready */
/* hints.c */
/* Resends the open chats, presence subscriptions and user activity after a welcome. */
void client_session_resubscribe(client_session *s);
/* Returns true if the event is the response to the pending watch request. In that case it also passes any presence
 * data in the event to the application. */
bool client_session_take_watch(client_session *s, const Client__Event *event);
void client_session_close_hints(client_session *s);
void client_session_put_focus(client_session *s, const char *chat, bool off);
/* Returns NULL if the chat is not open. The result is valid until a chat is opened or closed. */
client_view *client_session_view(client_session *s, const char *chat);

/* channel.c */
void client_channel_on_posts(client_session *s, const Client__Posts *posts);
void client_channel_on_inbox(client_session *s, const Client__Message *m); /* call for each entry and notice */
/* Returns true if the event is the response to a request for missing posts, and delivers those posts. */
bool client_channel_take_page(client_session *s, const Client__Event *event);
void client_channel_cancel(client_session *s, client_view *view); /* drops the view's pending request */
void client_channel_reset(client_session *s);                     /* forgets the positions in all open chats */
/* Tells the application that the chat's live posts have ended. */
void client_channel_end(client_session *s, const char *chat, uint64_t last_seq);

/* marks.c */
/* These two functions record the arrival of an entry, from the inbox or as a live post. They return false if the
 * application has already received the entry. */
bool client_marks_take_inbox(client_session *s, const char *chat, uint64_t seq);
bool client_marks_take_live(client_session *s, const char *chat, uint64_t seq);
/* Stores the chat's list of hidden messages, and calls the `hidden` callback for each seq that was not in the previous
 * list. */
void client_marks_hide(client_session *s, const Client__ChatState *state);
/* Passes an entry to the application, without its content if the user has hidden it. */
void client_marks_deliver(client_session *s, const Client__Message *m);
void client_marks_clear(client_session *s);

static inline bool client_session_connected(const client_session *s)
{
    return s->state == CLIENT_HELLO || s->state == CLIENT_READY;
}

#endif
