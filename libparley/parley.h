/* libparley: the C client library for the parley chat server.
 *
 *     parley *p = parley_open(&(parley_options){ .url = "wss://chat.example.com", .token = token });
 *     const parley_event *e;
 *     while ((e = parley_next(p, -1))) {
 *         if (e->type == PARLEY_MESSAGE && !e->mine) {
 *             parley_send(p, e->chat, e->text);
 *         }
 *     }
 *     fprintf(stderr, "%s\n", parley_error(p));
 *     parley_close(p);
 *
 * A handle represents one device of one user. It connects and reconnects automatically and retries pending requests;
 * the server executes each request only once. parley_next returns all events, one at a time: messages, responses and
 * connection changes.
 *
 * Memory. You own only the handle. An event and its strings are valid until the next call to parley_next or
 * parley_close. All arguments are copied.
 *
 * Threads. Only one thread at a time may use a handle, except that parley_wake is safe in any thread and in signal
 * handlers. Handles are independent of each other.
 *
 * Effects on the process. SIGPIPE is ignored after the first parley_open. DNS lookups block. The library aborts if it
 * runs out of memory.
 *
 * Link with `pkg-config --cflags --libs libparley`. See libparley(3). */
#ifndef PARLEY_H
#define PARLEY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#define PARLEY_TEXT_MAX 100000  /* maximum message length, in Unicode code points */
#define PARLEY_WAITING_MAX 8192 /* maximum pending requests; further ones are rejected */

typedef struct parley parley;

/* ---- event types ---- */

typedef enum parley_type {
    /* Connection changes. The library reconnects automatically, except after PARLEY_ENDED. */
    PARLEY_ONLINE = 1,  /* connected; user and user_name identify you */
    PARLEY_OFFLINE = 2, /* `text` is the reason; reported once per outage, not for each failed retry */
    /* The library has stopped reconnecting; `text` and `code` say why. If the token was rejected, call
     * parley_set_token. If the user is banned, pending messages and edits first get PARLEY_REFUSED. */
    PARLEY_ENDED = 3,

    /* Chat events, each delivered once and in order. They set chat, seq, user and time_ms. */
    /* A message. `text` is "" if the message was deleted or has only attachments. `ref` is the message that it replies
     * to. */
    PARLEY_MESSAGE = 10,
    PARLEY_EDITED = 11,  /* message `ref` was edited; `text` is its new text */
    PARLEY_DELETED = 12, /* message `ref` was deleted; seq is 0 if you deleted it after leaving the chat */
    PARLEY_REACTED = 13, /* the reaction in `text` was added to message `ref`, or removed if `off` is set */
    PARLEY_PINNED = 14,  /* message `ref` was pinned, or unpinned if `off` is set */
    PARLEY_CREATED = 15, /* a group was created; text is its name, `people` its members */
    PARLEY_ADDED = 16,   /* `people` were added; text is the group's name */
    PARLEY_REMOVED = 17, /* `people` were removed */
    PARLEY_LEFT = 18,    /* `people` left */
    PARLEY_RENAMED = 19, /* text is the new name */
    PARLEY_RULED = 20,   /* a member's role or the permissions of roles changed; see `frame` */

    /* Responses. Each request gets exactly one of these, with its ID in `request`. */
    /* The request succeeded. After a send, `chat` and `seq` identify the new message. For a list, `more` means that
     * another page exists. */
    PARLEY_DONE = 30,
    PARLEY_REFUSED = 31, /* failure; see `text` and `code`. A retry helps only if `text` says how long to wait */

    /* Results of parley_chats, parley_history and parley_messages, delivered before their PARLEY_DONE. */
    /* A chat. `text` is its name, and `seq` identifies its last message. In a direct chat, `user` is the other
     * member. */
    PARLEY_CHAT = 40,
    PARLEY_PAST = 41, /* a history entry; `past` is its type, from PARLEY_MESSAGE to PARLEY_RULED */

    /* The device cannot resume from its last position, because it is new or was offline for more than 30 days. The
     * current chats follow as PARLEY_CHAT events with request 0. Use parley_history to fetch missed messages. */
    PARLEY_RESYNC = 50,
    /* `people` lists the users who are typing in `chat`, or is "" if there are none. Call parley_typing to subscribe to
     * these events. */
    PARLEY_TYPING = 51,
    /* A channel has changed. `text` is its name, `seq` its last entry, and `ref` the post that mentions you, if any.
     * `off` means that you are no longer a subscriber. After a notice of new posts, you receive no further such notice
     * for the channel until you call parley_read. */
    PARLEY_NOTICE = 52,
    /* The channel `chat`, which you followed with parley_follow, delivers no posts after `seq`. Either you lost access,
     * the channel became a group, or you opened too many other chats. */
    PARLEY_UNFOLLOWED = 53,
    PARLEY_OTHER = 60 /* any other protocol event; see `frame` */
} parley_type;        /* later versions may add types; ignore unknown ones */

/* An event. Strings are never NULL; fields that do not apply are "" or 0. Later versions may append fields. */
typedef struct parley_event {
    parley_type type;
    parley_type past;
    uint64_t request; /* ID of the request that this event responds to; 0 if none */
    const char *chat;
    uint64_t seq;     /* sequence number of the message in its chat, starting at 1 */
    uint64_t ref;     /* sequence number of the message that this event refers to */
    uint64_t time_ms; /* when the server stored the message, in milliseconds since the Unix epoch */
    const char *user; /* the sender or acting user */
    const char *user_name;
    const char *text;   /* UTF-8; its meaning depends on `type` */
    const char *people; /* space-separated user IDs */
    uint64_t unread;    /* PARLEY_CHAT: number of unread messages */
    uint64_t place;     /* PARLEY_CHAT: pagination cursor for parley_chats */
    int code;           /* error code; see docs/reference/errors.md */
    bool mine;          /* caused by your user, on this or another device */
    bool off;
    bool more;
    /* The raw event: a packed client.Event. client.proto is installed in share/parley. */
    const void *frame;
    size_t frame_size;
    bool to_me;        /* True for another user's message that is in a direct chat, mentions you or replies to you. */
    bool channel;      /* the chat is a channel; set for PARLEY_CHAT, _NOTICE, _CREATED, _ADDED and _RULED */
    uint32_t members;  /* PARLEY_CHAT, PARLEY_NOTICE: number of members, including subscribers */
    uint32_t after_ms; /* PARLEY_REFUSED: time to wait before a retry, for example in slow mode */
    const char *invite_id; /* the response to parley_invite: identifies the link for parley_uninvite */
    /* PARLEY_MESSAGE, PARLEY_EDITED: when the message disappears, or 0. Discard your copies at that time. */
    uint64_t expires_ms;
    bool streaming;   /* PARLEY_MESSAGE: the sender is still writing; the final text follows as PARLEY_EDITED */
    bool ends_stream; /* PARLEY_EDITED: `text` is the final text of a streamed message, and not a user's edit */
    /* PARLEY_RENAMED: only the chat's metadata changed, so do not show a rename.
     * PARLEY_EDITED: only the message's metadata changed. `user` may be a backend instead of the author of `text`. */
    bool metadata_only;
    /* PARLEY_NOTICE: the channel's name, avatar, metadata or rules changed. It is not about a post or a join. */
    bool details_only;
    /* PARLEY_ENDED: a logout or `account.delete` ended the token, so erase your copies of the user's data. The
     * library keeps its state file. */
    bool logged_out;
} parley_event;

/* ---- open and close ---- */

typedef struct parley_options { /* only url and token are required; the rest may be NULL */
    const char *url;            /* ws://host[:port] or wss://host[:port]; wss verifies the certificate for host */
    const char *token;          /* authentication token, issued by your backend or by `parley token USER` */
    const char *device; /* device ID, default "libparley"; a new connection replaces the device's previous one */
    /* Path of a state file, which lets the next start resume without missing messages. The file stores the inbox
     * position. If requests that you made while handling a message stay pending for a long time, the file also stores
     * that message, so that it can be delivered again after a restart. */
    const char *state;
    const char *cursor;   /* alternative to `state`: a saved result of parley_cursor */
    const char *software; /* program name for the server's log */
    const void *later[10];
} parley_options;

/* Creates a handle. Never returns NULL: invalid options are reported as PARLEY_ENDED, like any other failure. */
parley *parley_open(const parley_options *options);
/* Closes the handle and discards pending requests. p may be NULL. With the `state` option, a message is delivered
 * again at the next start if a request that you made while handling it was still pending. Without that option, wait for
 * the responses that matter before closing. */
void parley_close(parley *p);
/* Returns a description of the last error, or "" if there was none. It is valid until the next call with p. */
const char *parley_error(const parley *p);

/* ---- events ---- */

/* Returns the next event, waiting up to timeout_ms (0 does not wait, -1 waits indefinitely). Returns NULL on
 * timeout, after parley_wake, or once PARLEY_ENDED has been delivered.
 *
 * Each call marks the previous event as handled. The library acknowledges that event to the server only once all
 * requests that you made before the call have their responses. If the program restarts before the acknowledgment, the
 * event is delivered again. If you respond to it with the same requests in the same order, the server deduplicates
 * them. */
const parley_event *parley_next(parley *p, int timeout_ms);
/* Interrupts the current or next wait in parley_next, which then returns NULL. Safe in signal handlers and other
 * threads. */
void parley_wake(parley *p);

/* Integration with your own event loop: when parley_fd is readable or parley_timeout milliseconds have passed (-1 means
 * no timeout), call parley_next(p, 0) until it returns NULL. Requests change the timeout, so query it before every
 * wait. */
int parley_fd(const parley *p);
int parley_timeout(parley *p);

/* ---- requests ----
 *
 * Each function returns at once with a request ID, which appears in the response event. Requests are queued while
 * offline. Requests for the same chat are executed in order, but different chats do not wait for each other, so
 * responses may arrive out of order. Wait for the responses that matter before closing.
 *
 * The result is 0 if an argument is invalid, PARLEY_WAITING_MAX requests are pending, or the connection has ended
 * permanently. parley_error gives the reason.
 *
 * A restore from backup reuses sequence numbers, so it makes the pending requests that name one fail with not_found. */

uint64_t parley_send(parley *p, const char *chat, const char *text);
uint64_t parley_send_to(parley *p, const char *user, const char *text); /* creates the chat if needed */
uint64_t parley_reply(parley *p, const char *chat, uint64_t seq, const char *text);
uint64_t parley_edit(parley *p, const char *chat, uint64_t seq, const char *text);
uint64_t parley_delete(parley *p, const char *chat, uint64_t seq); /* for everyone */
uint64_t parley_react(parley *p, const char *chat, uint64_t seq, const char *reaction, bool off);
uint64_t parley_read(parley *p, const char *chat, uint64_t seq); /* marks messages up to seq as read */
/* Lists your chats, newest first, 50 per page. `before` is the `place` of the last chat received, or 0 for the first
 * page. */
uint64_t parley_chats(parley *p, uint64_t before);
/* Fetches up to `limit` messages (at most 200) before sequence number `before`, oldest first. Pass 0 for the newest
 * messages. */
uint64_t parley_history(parley *p, const char *chat, uint64_t before, unsigned limit);
/* Like parley_history, but omits the entries that record edits, deletions, reactions, pins, and changes of roles or
 * permissions. Omitted entries do not count toward `limit`. */
uint64_t parley_messages(parley *p, const char *chat, uint64_t before, unsigned limit);
/* Sends any protocol request, as a packed client.Request of client.proto. The library sets its `id`; you must set its
 * client_msg_id. */
uint64_t parley_request(parley *p, const void *frame, size_t size);
size_t parley_waiting(const parley *p); /* number of pending requests */

/* ---- channels, invite links and moderation ----
 *
 * These are requests like those above. Post with parley_send. Leaving, invite links, bans and slow mode also work in
 * groups. Times are in milliseconds since the Unix epoch. */

uint64_t parley_create_channel(parley *p, const char *name); /* the response has the new ID in `chat` */
/* Joins a chat. Pass either `chat`, the ID of a chat that is open to anyone, or `invite`, the secret of an invite link.
 * The other argument must be NULL. The response has the fields of PARLEY_CHAT. */
uint64_t parley_join(parley *p, const char *chat, const char *invite);
uint64_t parley_leave(parley *p, const char *chat);
/* Delivers the channel's entries after seq `after` as chat events, once and in order, also across reconnects. Pass 0 to
 * start with the next post. parley_cursor does not cover these events, so save the last `seq` to resume after a
 * restart. It is valid only in its tenant, and until the server is restored from a backup. This function and
 * parley_typing together subscribe to at most 8 chats; a ninth replaces the oldest. */
uint64_t parley_follow(parley *p, const char *chat, uint64_t after);
uint64_t parley_unfollow(parley *p, const char *chat);
uint64_t parley_unread(parley *p, const char *chat); /* yields a PARLEY_CHAT with the exact unread count */
uint64_t parley_convert(parley *p, const char *chat, bool channel); /* to a channel, or back to a group */
/* Selects which posts cause a PARLEY_NOTICE: all posts, or only those that mention you. */
uint64_t parley_notify(parley *p, const char *chat, bool all);
/* Creates an invite link that admits `uses` users and expires at until_ms. For either argument, 0 means no limit. In
 * the response, `text` is the secret to pass to parley_join. */
uint64_t parley_invite(parley *p, const char *chat, uint64_t until_ms, unsigned uses);
uint64_t parley_uninvite(parley *p, const char *chat, const char *invite_id);

#define PARLEY_BAN_MUTE 1u   /* the user stays in the chat, but cannot post, edit or react */
#define PARLEY_BAN_DELETE 2u /* also delete the user's messages in the chat */
/* Removes a user and keeps the user out until until_ms, or permanently if that is 0. `flags` combines PARLEY_BAN_*. */
uint64_t parley_ban(parley *p, const char *chat, const char *user, uint64_t until_ms, unsigned flags);
uint64_t parley_unban(parley *p, const char *chat, const char *user);
/* Sets the minimum time between two messages of a member; 0 turns slow mode off. If slow mode delays one of your
 * messages by up to a minute, the library retries it. For a longer delay, the library reports PARLEY_REFUSED with
 * `after_ms`. It does so too for a post that its channel's limit still rejects after 5 seconds. */
uint64_t parley_slow_mode(parley *p, const char *chat, unsigned seconds);
/* Makes the chat's later messages disappear after 5 to 2,419,200 seconds (4 weeks); 0 turns the timer off. */
uint64_t parley_disappear(parley *p, const char *chat, unsigned seconds);

/* Shows a typing indicator in the chat for 5 s, and subscribes to the typing indicators of its other members. It has no
 * response and is discarded while offline. */
void parley_typing(parley *p, const char *chat);
/* Replaces the token. If the old token has not expired yet, the connection stays open. After a PARLEY_ENDED caused by
 * the token, the library reconnects. */
void parley_set_token(parley *p, const char *token);
/* Returns the inbox position after the last event from parley_next. Store it atomically with the result of handling
 * that event to get exactly-once processing across crashes. It is valid until the next call with p. */
const char *parley_cursor(parley *p);

const char *parley_version(void); /* library version, as MAJOR.MINOR.PATCH */

#ifdef __cplusplus
}
#endif

#endif
