/* A plain reference model of chats, computed from the clients' acknowledged requests. It shares no code with the
 * server. sim_model_check compares it with three devices of each user and with the rows of all stores.
 *
 * The workload must follow these rules (tests/random/changes.c does):
 * - Each user has one client from sim_model_user, which sends all requests and retries them until they are answered.
 * - Each text is unique and contains MODEL_TAG, followed by its number and "]".
 * - Reactions come from sim_model_reactions, and forwarded messages are not forwarded again.
 * - Only owners stream, one piece at a time. Streamed messages are not forwarded, and all streams end before the check.
 * - Metadata has the first MODEL_KEYS letters as keys, and digits as values. Only patches and edits set it.
 *   All clients have `app` tokens, so the metadata of an edit replaces the annotations too.
 * - Only chat.create sets a timer, and all timers run out before the check.
 * - A poll ends at MODEL_POLL_ENDED_MS, or not during the run. chat.rules sets only `join` and `listed`.
 * - Users follow only threads that have a thread-only reply, read them up to a reply, and stay below their limits.
 *   They may unfollow any message.
 * - Owners stay in their groups, and users do not leave direct chats.
 * - In a run with an upgrade, no user clears a departure, because the result depends on the level.
 * - Blocks precede all chats, and last. The two users have no direct chat.
 *
 * The model replays the requests in the order of their seq. Besides the usual faults, nodes stall during edits, and
 * slots move. These must then match the model:
 * - The texts, mentions, quotes, reactions, reply counts and pins of a device that was always connected.
 * - The same on a device that was offline from the start, which must never receive an old text. In some runs it catches
 *   up while another shard is down.
 * - The chat list, all history, the timeline and each chat's active threads on a new device. The list and the history
 *   must also match for former members. The list omits a chat that the user has left and cleared, and every device has
 *   `ended` for exactly those chats.
 * - On all three, the unread and mention counts and the followed threads (docs/reference/derived-state.md). After every
 *   user has read everything, no badge may remain. Three of four runs have the policy `follow_addressees`. Once a user
 *   has sent `thread.follow` for a thread, the model takes that user's position in it from the connected device.
 *
 * No row may contain a deleted or replaced text. Some runs then erase a user, or ban one with a clean-up, and scan
 * again. They reuse the erased ID, whose next owner must read no more than a new ID, and get all later messages. Most
 * other runs delete a group.
 *
 * A user who leaves a chat and rejoins misses the edits and deletions made in between. For messages from before the
 * user last joined, the reference model therefore checks only that the user's devices received no text that the user
 * may not see.
 *
 * A device that has not received an offloaded entry resyncs, but this model and that of channels need whole inboxes. In
 * their runs, an upload to the cold store therefore waits until the connected devices have caught up. They read the
 * history while it is cold, and recall every block before they scan the rows. */
#ifndef TESTS_MODEL_H
#define TESTS_MODEL_H

#include "tests/simulator/sim.h"

#define MODEL_USERS 16
#define MODEL_REACTIONS 3
#define MODEL_KEYS 2
#define MODEL_POLL_ENDED_MS UINT64_C(100000000000) /* in 1973 */
#define MODEL_TAG "[text "

extern const char *const sim_model_reactions[MODEL_REACTIONS];

/* Creates a user and returns the user's connected device. A second device registers and then stays offline until
 * sim_model_check. Run the simulation until both have connected before sending requests. */
sim_client *sim_model_user(sim *s, const char *user);
/* Returns the entry that ended or deleted the stream that `start` began, as its sender received it, or NULL. */
const Client__Message *sim_model_stream_end(const sim_op *start);
/* Compares the devices and the stores with the model, and reports every difference as a violation. Call after
 * sim_settle. */
void sim_model_check(sim *s);

/* ---- the rest is private to the model*.c files ---- */

typedef uint32_t model_users; /* a set of users, with one bit for each index */
#define MODEL_BIT(user) ((model_users)1 << (user))
#define MODEL_EVERYONE UINT32_MAX

typedef struct model_metadata {
    char values[MODEL_KEYS]; /* 0 if absent */
} model_metadata;

typedef struct model_poll { /* all zeros if the message is not a poll */
    uint32_t options, choices;
    uint64_t until_ms;
} model_poll;

typedef struct model_entry {
    const sim_op *op; /* the request that created the entry */
    size_t sender;
    model_users audience; /* the users who receive the entry */
    uint64_t ends;        /* the streamed message that this entry ends, or 0; `op` is then the start of the stream */
    char *streamed;       /* if `ends` is set: the final text, owned */
    bool moderated;       /* the owner has removed a reaction of `sender` */
    bool repeats_end;     /* the extra edit after the end of a patched stream */
    uint64_t expires;     /* the message whose timer caused this entry, or 0; `op` then created the chat */
    /* The fields below hold the final state of a message. In an entry that is not a message, `text` is NULL. */
    const char *text;
    uint64_t edited_seq; /* the last edit, or 0 */
    uint64_t text_seq;   /* the last edit that was no annotation, or 0 */
    uint64_t deleted_seq;
    Client__StreamState stream;
    model_metadata metadata;
    model_metadata unlisted; /* the part of `metadata` that is from an edit, or from a patch before the upgrade */
    model_poll poll;
    bool pinned, mention_all, silent, thread_only, keep_unread;
    model_users mentions, hidden, reacted[MODEL_REACTIONS];
    model_users hidden_outside; /* former members who deleted the message for themselves, which creates no entry */
    uint64_t reply_to, thread;
    uint64_t tracked;       /* the first thread-only reply in the thread that this message starts, or 0 */
    model_users addressees; /* this message's mentions at that time */
    /* The reply's quote has no text, because at least one member is not allowed to read the quoted message. */
    bool quote_closed;
    unsigned replies;
} model_entry;

typedef struct model_chat {
    const char *id;
    bool from_join, open, listed;
    uint32_t disappear_s;
    model_metadata metadata;
    model_entry *entries; /* indexed by seq; entries[0] is unused */
    uint64_t head;
    model_users members;
    uint64_t joined[MODEL_USERS]; /* the entry that last added the user */
    uint64_t last[MODEL_USERS];   /* by user: seq of the last entry that the user receives, or 0 */
    uint64_t read[MODEL_USERS];
    uint64_t cleared[MODEL_USERS];
} model_chat;

typedef struct model {
    sim *s;
    sim_client *connected[MODEL_USERS], *offline[MODEL_USERS];
    model_users blocked[MODEL_USERS]; /* by user */
    size_t n_users;
    model_chat *chats;
    size_t n_chats;
} model;

typedef struct model_view { /* one message as one user sees it */
    const char *text, *quote;
    Client__StreamState stream;
    model_metadata metadata, unlisted;
    model_poll poll;
    bool edited, text_edited, silent, thread_only, deleted, pinned, mention_all, quote_deleted;
    model_users mentions;
    uint64_t reply_to;
    unsigned replies, deleted_replies, reactions[MODEL_REACTIONS];
    bool mine[MODEL_REACTIONS];
} model_view;

/* model.c */
/* Builds the model. If an entry matches no client request, reports a violation and returns false. Always call
 * sim_model_fini afterwards. */
bool sim_model_build(model *m, sim *s);
void sim_model_fini(model *m);
/* Marks the messages that an erasure of the user deletes. Afterwards the model is valid only for sim_model_check_rows.
 */
void sim_model_erase(const model *m, size_t user);
/* Likewise for a ban with `delete_messages`. The model also stays valid for sim_model_check_directory. */
void sim_model_ban(const model *m, size_t user);
model_chat *sim_model_chat(const model *m, const char *id); /* NULL if the chat is unknown */
model_users sim_model_users(const model *m, char *const *names, size_t n);
size_t sim_model_reaction(const char *reaction); /* the index in sim_model_reactions */
bool sim_model_may_read(const model_chat *chat, size_t user, uint64_t seq);
/* Like sim_model_may_read, but false if the user has cleared the entry. The inbox and quotes can still have it. */
bool sim_model_in_history(const model_chat *chat, size_t user, uint64_t seq);
/* Returns the seq of the entry that gave message `seq` this text, or 0 if the message never had it. With `prefix`, the
 * text may be truncated, as in a quote. */
uint64_t sim_model_version(const model_chat *chat, uint64_t seq, const char *text, bool prefix);
model_view sim_model_view(const model_chat *chat, size_t user, uint64_t seq);

/* model_streams.c: replays the entry `seq`, which ends a stream. */
void sim_model_end_stream(const model *m, model_chat *chat, uint64_t seq);

/* model_metadata.c */
model_metadata sim_model_metadata(const char *json);
model_metadata sim_model_patched(model_metadata metadata, const char *patch);
model_metadata sim_model_unlisted(const Client__Message *message); /* its metadata without the annotations */
/* Returns the keys of `metadata` that the patch does not name. */
model_metadata sim_model_unpatched(model_metadata metadata, const char *patch);
bool sim_model_same_metadata(model_metadata a, model_metadata b);
/* Applies a patch that was stored, and reports a violation if its condition did not hold. */
void sim_model_replay_patch(const model *m, model_metadata *metadata, const char *patch, const char *expected);

/* model_polls.c */
model_poll sim_model_poll(const Client__Poll *poll); /* `poll` may be NULL */
/* Reports a violation if the change `seq`, which was just replayed, breaks the rule of a poll. */
void sim_model_check_poll_rule(const model *m, const model_chat *chat, uint64_t seq);

/* model_directory.c */
void sim_model_replay_rules(const model *m, model_chat *chat, const Client__ChatRules *rules);
void sim_model_check_directory(const model *m); /* compares the pages of chat.browse */

/* model_endings.c */
bool sim_model_has_ended(const model_chat *chat, size_t user);
void sim_model_check_ended(const model *m, size_t user, const sim_client *c, const model_chat *chat);
/* Has the owner delete a group, and checks for whom it ends. Afterwards the model is valid for no other check. */
void sim_model_check_deletion(const model *m, model_chat *chat, bool forget);

/* model_reuse.c: after the erasure of a user, logs in with that ID and compares it with a new one. Afterwards the model
 * is valid for no other check. */
void sim_model_check_reuse(const model *m, size_t erased);

/* model_messages.c */
void sim_model_check_inbox(const model *m, size_t user, const sim_client *c);
void sim_model_check_history(const model *m, size_t user, sim_client *c, const Client__Summary *summary);

/* model_counts.c: compares a chat's badges (unread count, mentions and read position) with the model, both on a device
 * and in the chat list. */
void sim_model_check_badges(const model *m, size_t user, const sim_client *c, const char *chat);
void sim_model_check_summary(const model *m, size_t user, const Client__Summary *summary);

/* model_threads.c */
void sim_model_check_threads(const model *m, size_t user, const sim_client *c); /* from the device's notices */
/* Checks the response to `threads`, and adds it to `sums`. */
void sim_model_check_thread_list(const model *m, size_t user, sim_client *c, Client__UnreadTotals *sums);
void sim_model_check_timeline(const model *m, size_t user, sim_client *c, const Client__Summary *summary);
void sim_model_check_active_threads(const model *m, size_t user, sim_client *c, const char *id);
/* Has every user read everything, and checks that no badge remains. Afterwards the model's counts are out of date. */
void sim_model_check_reading_everything(const model *m);

/* model_rows.c: reports each row, in any store, that still contains a deleted or replaced text. */
void sim_model_check_rows(const model *m, const char *when);
/* Reports each message that the stores have lost, and each reaction that they have or lack against the model. */
void sim_model_check_remains(const model *m, const char *when);
/* Checks that `history` hides the entries of the banned user's reactions, except for votes, and no other user's. */
void sim_model_check_cleaned(const model *m, const char *banned);

#endif
