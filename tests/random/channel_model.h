/* The reference model of one chat that is converted back and forth between a channel and a group. The model shares no
 * code with the server.
 *
 * Joining and leaving a channel create no entries, so the chat's log does not show their order. The workload therefore
 * has at most one membership change in flight, and applies it to the model when it is acknowledged. All other requests
 * are concurrent. User 0 is the owner.
 *
 * Seven users post and change their membership. The model checks these guarantees:
 * - Every subscriber with an unread post has received a notice. After the subscriber reads, the next post causes
 *   another notice.
 * - At rest, the inbox and the state feed alone give every user with unread posts an unread count above 0.
 * - Reaction counts match the acknowledged requests, and posts respect slow mode.
 * - Deleted and expired posts count as read in each subscriber's `read_count`, without any request.
 * - Every session with the channel open has an exact copy of its log.
 * - A user who left, or was removed or banned, received no later entry.
 * - The chat leaves the list of a subscriber who leaves. A former member learns of conversions and of a ban.
 * - Each user's inbox and chat list agree with the chat's shard, and unread counts exclude deleted posts.
 * - No row contains a deleted or replaced text, and replicas are identical. */
#ifndef TESTS_RANDOM_CHANNEL_MODEL_H
#define TESTS_RANDOM_CHANNEL_MODEL_H

#include "tests/simulator/sim.h"

#define CHANNEL_USERS 7
#define CHANNEL_STEPS 200
#define CHANNEL_ENTRIES (4 * CHANNEL_STEPS)
#define CHANNEL_ANNOUNCEMENTS 20 /* the workload stays within the server's limit */
#define CHANNEL_TAG 24           /* each text begins with a unique tag that is shorter than this and ends with "]" */

typedef struct channel_entry {
    uint64_t message_id;
    bool post, deleted, reply;
    bool announcement; /* the post mentions all subscribers */
    char tag[CHANNEL_TAG];
} channel_entry;

typedef struct channel_log {
    channel_entry entries[CHANNEL_ENTRIES]; /* indexed by seq */
    uint64_t head;
} channel_log;

/* A device that displays the chat. It builds a copy of the chat from `posts` events and its inbox, and fills gaps with
 * `history` requests. */
typedef struct channel_viewer {
    sim_client *client;
    const char *chat;
    bool focused;
    channel_log log;
    uint64_t wanted;   /* the highest seq that the device knows to exist */
    uint64_t streamed; /* last_seq of the last `posts` event */
    const sim_op *fetch;
    /* indexed by seq: when the device first learned that the entry exists, or 0 */
    mesh_ms first_heard[CHANNEL_ENTRIES];
} channel_viewer;

typedef struct channel_absence {
    size_t user;
    uint64_t after; /* the user has left, and must not receive entries after this seq */
    mesh_ms until;  /* when a request to let the user rejoin was sent, or MESH_NEVER */
} channel_absence;

typedef struct channel_model {
    sim *s;
    const char *chat;
    const char *invite; /* an invite link without limits */
    bool channel;
    Client__Role role[CHANNEL_USERS];
    bool banned[CHANNEL_USERS];
    bool lost_link[CHANNEL_USERS];         /* the user has been removed, and the chat is not open */
    bool voids_links;                      /* the cluster has had the level for that from the start */
    bool was_member[CHANNEL_USERS];        /* the user has ever been a group member or on the channel's staff */
    bool ended[CHANNEL_USERS];             /* the user has left as a subscriber, and has not returned */
    bool missed_conversion[CHANNEL_USERS]; /* the chat was converted while the user was a former member */
    unsigned subscriptions[CHANNEL_USERS]; /* how often the user has become a subscriber */
    channel_viewer viewers[CHANNEL_USERS];
    channel_absence absences[CHANNEL_USERS + CHANNEL_STEPS];
    size_t n_absences;
    channel_log log;        /* built by channel_check */
    uint64_t expired_seq;   /* the entries up to this seq have expired */
    mesh_ms expired_at;     /* when the last of those entries had been stored */
    uint64_t described_seq; /* the last entry that changed the name or the rules */
    bool mentions_all;      /* as of log.head, the chat is a channel and has the rule mention_all */
    struct {                /* slow mode as of log.head */
        uint64_t interval_ms, posted_ms[CHANNEL_USERS];
        bool exempt[CHANNEL_USERS];
    } slow;
} channel_model;

/* channel_viewer.c */
void channel_viewer_start(channel_viewer *v, sim_client *c, const char *chat);
void channel_viewer_focus(channel_viewer *v, bool on);
/* Appends the next entry. `text` is the text of a post or an edit, or "" if it is unknown. */
void channel_log_append(channel_log *log, const Client__Message *m, const char *text);

/* channel_check.c: call after sim_settle. Reports every difference as a violation. */
void channel_check(channel_model *m);
/* Has all users read everything, and checks that a new post reaches every inbox. Call after channel_check. */
void channel_check_next_post(const channel_model *m);

#endif
