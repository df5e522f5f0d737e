/* The in-memory form of a chat: its kind, name and last entry (the head), and all current and former members.
 *
 * A span is the range of seqs [from, to] of one period of membership. A member receives exactly the entries in their
 * spans. Only the last span ever changes, so a member never loses access to an old entry. The exception is an erased
 * user, whose spans then only order the deliveries to the ID (store/apply/user/erasure/handover.h).
 *
 * To detect gaps, a delivery of seq s names the previous seq that the member received (store_member_prev). This is
 * normally s - 1. If s is the first seq of a span, it is the last seq of the previous span.
 *
 * Chats are kept in an LRU cache, and none is evicted while a log entry is being applied. The chat's rows in LevelDB
 * are the source of truth. */
#ifndef STORE_CHAT_H
#define STORE_CHAT_H

#include <sys/queue.h>

#include "mesh/base/table.h"
#include "mesh/msg/content_check.h"
#include "mesh/wire/wire.h"
#include "store/apply/model/rows.h"

/* Only this many of a thread's newest replies can be unread. Danger: this value affects how log entries are applied. To
 * change it, follow rule 6 in proto/README.md. */
#define STORE_FOLLOWERS_REPLIES 100

/* Danger: these two limits and MESH_GROUP_MAX affect how log entries are applied. A release with other values would
 * produce different rows from the same log, and one with lower values would treat valid rows as corrupt. To change one,
 * follow rule 6 in proto/README.md. */
#define STORE_SPANS_MAX 64          /* periods of membership that are kept per member */
#define STORE_MEMBER_ROWS_MAX 20000 /* maximum current plus former members per chat (FAULT_TOO_MANY_MEMBERS) */

/* The average number of members that the cache allows per chat. A cache for N chats holds at most N times this number
 * of members in total. Each chat counts as 2 additional members. */
#define STORE_CHATS_MEMBERS_EACH 25
/* The estimated memory of a cached chat, without its metadata, and of each member. */
#define STORE_CHATS_CHAT_BYTES 896
#define STORE_CHATS_MEMBER_BYTES 256

/* Maximum pinned messages per chat; pinning more fails with FAULT_INVALID. Danger: this value affects how log entries
 * are applied. To change it, follow rule 6 in proto/README.md. */
#define STORE_PINNED_MAX 50

typedef enum store_action {
    STORE_ADD,
    STORE_RENAME,
    STORE_PIN,
    STORE_POST,
    STORE_MENTION_ALL,
    STORE_ACTIONS
} store_action;

typedef struct store_span {
    uint64_t from, to; /* `to` is 0 while the user is still a member */
} store_span;

/* Whether an erasure has left a place in a direct chat. Danger: these values are stored on disk. */
typedef enum store_vacancy {
    STORE_VACANCY_NONE = 0,
    STORE_VACANCY_UNUSED = 1, /* the ID has no owner, and receives nothing */
    STORE_VACANCY_CLAIMED = 2 /* the ID is in use again, and joins with the chat's next message */
} store_vacancy;

typedef struct store_member {
    Mesh__Role role; /* ROLE_NONE after removal */
    uint64_t read_seq, read_count;
    uint64_t delivered_seq; /* one of the member's devices has received or read all entries up to this seq */
    uint64_t cleared_seq;   /* see store/apply/chat/messages/visibility.h */
    uint64_t hide;          /* increasing counter; odd while the member hides read receipts */
    /* Blocking and message requests; see store/apply/user/blocks.h. */
    uint32_t block;           /* increasing counter; odd while the member blocks the peer of this direct chat */
    uint32_t request;         /* increasing counter; odd while a stranger's chat awaits this member's acceptance */
    bool left;                /* the member has left this direct chat */
    uint64_t frozen_read_seq; /* read_seq when the member left or blocked; the peer sees only this value */
    char *name;               /* display name; NULL if unknown */
    uint32_t name_version;    /* version of the profile name; 0 if `name` was copied from the member's messages */
    uint32_t guest_version;   /* odd while the user is a guest; see store/apply/user/guest_mark.h */
    uint32_t deleted_version; /* odd while the account is deleted; see store/apply/user/deleted_mark.h */
    char *alias;              /* see store/apply/common/names.h; NULL if there is none */
    bool app;                 /* the member is an API key's user; set it with store_chat_set_app */
    /* True for a channel subscriber. The record is temporary and has no member row
     * (store/apply/channel/subscriber.h). */
    bool subscriber;
    bool reader;   /* counted in store_chat.readers */
    bool admin;    /* a temporary record for admin access; see store/apply/model/admin.h */
    bool imported; /* imported history names the user outside of any span (store/apply/chat/members/import_author.h) */
    uint64_t posted_ms;           /* time of the member's last message in slow mode */
    uint64_t erasure, erased_seq; /* as in MemberRow */
    store_vacancy vacancy;        /* counts only while `left` is set */
    /* Number of membership periods. It is 0 for a user who blocked the other user before their direct chat was created.
     * Such a user was never a member, and the record exists to store the block. */
    unsigned n_spans;
    store_span *spans;
    char user[];
} store_member;

/* The lowest and second-lowest seq up to which a member has received the chat (or read it), and the number of members
 * at each. `second` is UINT64_MAX if all counted members are at the same seq. Both are UINT64_MAX if no member
 * counts. */
typedef struct store_lowest {
    uint64_t first, second;
    uint32_t n_first, n_second;
} store_lowest;

typedef enum store_chat_detail {
    STORE_CHAT_NAME,
    STORE_CHAT_PICTURE,
    STORE_CHAT_METADATA,
    STORE_CHAT_DETAILS
} store_chat_detail;

typedef struct store_chat {
    char *id;
    mesh_slot slot;
    Mesh__ChatKind kind;
    Mesh__HistoryRule history;
    char *name, *creator;
    /* See store/apply/chat/settings/authors.h. NULL if the author is unknown. */
    char *authors[STORE_CHAT_DETAILS];
    char *metadata;        /* JSON text; NULL if there is none */
    uint64_t metadata_seq; /* the latest entry that changed only the metadata */
    uint32_t member_count; /* current members only */
    uint32_t app_count;    /* number of current members that represent an API key; 0 in a direct chat */
    uint64_t created_ms;
    uint64_t head_seq, head_count, head_id, head_ts; /* fields of the last entry; 0 if there is none */
    uint64_t preview_seq;                            /* last entry that is not an edit, reaction or other change */
    uint64_t timeline_seq; /* the same, but not a thread-only reply either; previewed in the chat list */
    /* The role required for each action. ROLE_NONE selects the default (store/apply/model/permissions.h). */
    Mesh__Role required_role[STORE_ACTIONS];
    size_t n_pinned;
    uint64_t *pinned; /* in pinning order; NULL until the first pin; the capacity is STORE_PINNED_MAX */
    /* Message retention (store/apply/chat/message_retention.h). keep_days is the chat's retention period, or 0 if it
     * has none. */
    uint32_t keep_days;
    uint32_t previous_keep_days; /* the retention period that applies until keep_from_ms */
    uint64_t keep_from_ms;
    uint64_t expired_seq;   /* entries up to this seq have expired; the last entry is always kept */
    uint64_t expired_count; /* number of the chat's messages up to expired_seq */
    uint64_t picture_seq;   /* the entry that set the group's avatar; 0 if there is none */
    char *picture;          /* file ref of the avatar; NULL if there is none */
    bool deleted;           /* the chat was deleted; see store/apply/chat/delete_chat.h */
    bool purged;            /* the rows of the deleted chat are gone */
    uint64_t purge_steps;
    uint64_t deleted_seq; /* see store/apply/chat/recreate.h */
    uint64_t epoch;       /* 0 unless the chat is end-to-end encrypted; see store/apply/chat/settings/epoch.h */
    /* A chat created below feature level 8 is scanned once, to send other shards the edits, deletions and expiries that
     * they missed (store/apply/chat/messages/redelivery.h). True if that scan is finished or not needed. */
    bool redelivered;
    uint64_t redelivery_seq; /* the seq at which the redelivery scan continues */
    /* Cold storage; see ChatRow in proto/store.proto. */
    uint64_t cold_seq, cold_ids, cold_buckets, cold_hashed_ms, cold_timed_ms, deleted_timed_ms, packed_seq, filled_ms;
    uint32_t cold_periods;
    /* Channels; see ChatRow in proto/store.proto. */
    bool channel;
    uint32_t subscribers;
    uint64_t removals;
    bool was_channel;
    uint64_t last_link; /* see store/apply/access/link_floor.h */
    /* Further rules; see ChatRules in proto/client.proto. 0 selects the default. */
    Mesh__Access join_access, read_access;
    Mesh__Switch grow, list_subscribers;
    bool listed;    /* see store/apply/chat/settings/listing.h */
    uint32_t locks; /* a set of mesh_lock */
    uint32_t slow_s;
    uint32_t disappear_s; /* lifetime of new messages; 0 if they do not disappear */
    Mesh__Notify notify;
    uint32_t n_bans;                /* number of stored bans and mutes; see store/apply/access/bans.h */
    uint64_t bans_version;          /* orders the notices of store/apply/admission/ban_notice.h */
    uint64_t bans_current_until_ms; /* no stored ban ends before this time; 0 if unknown. Only cached, not stored. */
    /* Rate limiter for a channel's posts, as a Unix time in microseconds. Each post advances this time by 1/N seconds,
     * where N is the setting `store.channel_posts`. The leader rejects posts while this time is a second or more in the
     * future. The value is not stored and never affects how a log entry is applied
     * (store/apply/chat/members/post_limits.h). */
    uint64_t posts_due_us;
    /* Seq and author of the last message (last_by is NULL if the author is not a member). Loading a chat initializes
     * both from its last entry, even if that entry is not a message. The next message updates them. */
    uint64_t last_seq;
    const store_member *last_by;
    uint32_t readers;     /* the cached result of store_chat_readers */
    uint64_t readers_seq; /* the head_seq for which `readers` is valid */
    size_t n_members, cap_members;
    store_member **members; /* current and former members, sorted by user ID */
    size_t cache_weight;    /* the amount that this chat counts toward the cache's limit on members or bytes */
    /* The fields `delivered` and `read` below cache the members' lowest receipt positions. True if that cache is up to
     * date. See store/apply/chat/receipts_chat.c. */
    bool lowest_known;
    bool lowest_ignores_apps; /* `delivered` and `read` exclude members that represent an API key */
    store_lowest delivered, read;
    /* Start time of the next cleanup pass, and number of cleanup steps so far. See ChatRow in proto/store.proto. */
    uint64_t cleanup_ms, cleanup_steps;
    mesh_buf cleanup_at;
    LIST_ENTRY(store_chat) of_slot;
} store_chat;

typedef struct store_chats store_chats;

/* Creates a cache of at most `capacity` chats. Borrows kv and hash_key. */
store_chats *store_chats_new(store_kv *kv, const mesh_hash_key *hash_key, size_t capacity);
void store_chats_destroy(store_chats **chats_p);
/* The cache must be empty. Unless `bytes` is 0, it replaces the limit on members with one on estimated memory. */
void store_chats_set_limits(store_chats *chats, size_t capacity, size_t bytes);
const mesh_table *store_chats_table(const store_chats *chats); /* the cached chats by ID, for prefetching */
/* Looks up a chat, loading it if needed. The pointer is valid until the next eviction. Errors: MESH_NOT_FOUND,
 * MESH_CORRUPT. */
mesh_err store_chats_get(store_chats *chats, const char *id, store_chat **chat_p);
store_chat *store_chats_cached(const store_chats *chats, const char *id); /* NULL if the chat is not in the cache */
/* Returns the chat's name without loading its members, of which a large group may have thousands. Returns NULL if the
 * chat is not stored here. Otherwise sets *author_p to the user who set the name, or to "". */
char *store_chats_name(store_chats *chats, const char *id, mesh_arena *arena, char **author_p);
/* Creates a chat without members or entries. It exists only in memory until it is saved. The ID must be unused. */
store_chat *store_chats_add(store_chats *chats, const char *id, Mesh__ChatKind kind, Mesh__HistoryRule history,
                            const char *name, const char *creator, uint64_t created_ms);
/* Shrinks the cache to its limits. Call only between log entries. */
void store_chats_evict(store_chats *chats);
/* Evicts everything in a slot. Call only between log entries. */
void store_chats_evict_slot(store_chats *chats, mesh_slot slot);

/* Turns a deleted chat into a new one with default rules. Keeps its positions, member records and epoch. */
void store_chat_reset(store_chat *chat, Mesh__HistoryRule history, const char *name, const char *creator,
                      uint64_t created_ms);
/* Returns true if the chat list may preview the entry. The other entries record a change, and have Entry.plain. */
bool store_chat_previews(const Mesh__Entry *entry);
/* Returns the seq of the last entry, up to this stored one, that is neither a change nor a thread-only reply. `seq` is
 * the entry's own. */
uint64_t store_chat_timeline_seq(const Mesh__Entry *entry, uint64_t seq);

void store_chat_rename(store_chat *chat, const char *name);
/* Copies `text`. An empty text removes the metadata. */
void store_chat_set_metadata(store_chat *chat, const char *text);
char *store_chat_metadata(const store_chat *chat, mesh_arena *arena); /* a copy; empty if there is none */
/* Sets the avatar, or removes it if seq is 0. Copies ref. */
void store_chat_set_avatar(store_chat *chat, uint64_t seq, const char *ref);
/* Copies `user`. An empty ID removes the author. */
void store_chat_set_author(store_chat *chat, store_chat_detail detail, const char *user);
void store_chat_save(const store_chat *chat, store_rows *rows);
void store_chat_save_member(store_chat *chat, store_member *member, store_rows *rows);
/* Appends a member from its row. Rows must be loaded in key order. arena is scratch space. Errors: MESH_CORRUPT. */
mesh_err store_chat_load_member(store_chat *chat, mesh_arena *arena, mesh_slice user, mesh_slice value);

/* Returns how many members have read the last message, without its author. Only the first call after a new entry visits
 * all members; store_chat_save_member keeps the count current after that. */
uint32_t store_chat_readers(store_chat *chat);
/* Returns the number of current members and subscribers. */
uint32_t store_chat_size(const store_chat *chat);
/* Returns true if the member counts toward receipts and the displayed size. An API key's user does not count in a group
 * or channel. In a direct chat that user does count, as the other member's peer. */
bool store_chat_counts_member(const store_chat *chat, const store_member *member);
/* Returns the member count that clients show: store_chat_size minus the members that represent an API key. */
uint32_t store_chat_displayed_size(const store_chat *chat);
void store_chat_set_app(store_chat *chat, store_member *member, bool app);
/* Returns a current or former member, or NULL if the user never was one. */
store_member *store_chat_member(const store_chat *chat, const char *user);
/* Returns the user's member record, or NULL. A record alone does not make the user a member. For example, a user who
 * blocked a direct chat before it was created has only a record. */
store_member *store_chat_record(const store_chat *chat, const char *user);
/* Returns the user's record if it has `imported` set, and otherwise NULL. */
store_member *store_chat_imported_author(const store_chat *chat, const char *user);
/* Like store_chat_record, but creates a missing record. The caller must save it. */
store_member *store_chat_ensure_member(store_chat *chat, const char *user);
void store_member_rename(store_member *member, const char *name);     /* also removes the alias */
void store_member_set_alias(store_member *member, const char *alias); /* "" removes it */
/* Returns the index of the first member whose ID sorts after `user`. */
size_t store_chat_index_after(const store_chat *chat, const char *user);
/* If the member has STORE_SPANS_MAX spans, merges the two oldest, so that the member can join again. The member is then
 * entitled to the entries between them. If secret_seq is one of those, merges the next two instead. */
void store_member_merge_spans(store_member *member, uint64_t secret_seq);
/* Adds or re-adds the user as a member from seq onward. Errors: MESH_FULL if the user has already joined
 * STORE_SPANS_MAX times, or if the chat would exceed STORE_MEMBER_ROWS_MAX. */
mesh_err store_chat_join(store_chat *chat, const char *user, Mesh__Role role, uint64_t seq, store_member **member_p);
/* Ends the membership of a current member. seq is the last entry that the member receives. */
void store_chat_part(store_chat *chat, store_member *member, uint64_t seq);

/* Returns true if members may also read entries from times when they were not members: before they joined, or between
 * leaving and rejoining. Always false for a direct chat (store/apply/user/blocks.h). */
bool store_chat_is_open(const store_chat *chat);

/* Returns true if the chat has had a message that was neither imported nor silent, since it was last created. */
bool store_chat_is_live(const store_chat *chat);

bool store_chat_has_pin(const store_chat *chat, uint64_t seq);
/* The message must not be pinned yet, and the chat must have fewer than STORE_PINNED_MAX pins. */
void store_chat_pin(store_chat *chat, uint64_t seq);
void store_chat_unpin(store_chat *chat, uint64_t seq);

bool store_member_present(const store_member *member);
/* Returns true if the entry is delivered to the member's ID. */
bool store_member_entitled(const store_member *member, uint64_t seq);
/* Like store_member_entitled, but false for the entries of an erased user who had the ID before. */
bool store_member_received(const store_member *member, uint64_t seq);
/* Returns true if all of the member's spans belonged to an erased user. Requests then treat the ID as a stranger. */
bool store_member_is_erased(const store_member *member);
/* Returns the last seq below `seq` that the member may receive, or 0 if there is none. The member must have been in
 * the chat at `seq`. */
uint64_t store_member_prev(const store_member *member, uint64_t seq);
/* Returns the first seq above `seq` that the member may receive, or 0 if there is none so far. Never 0 for a current
 * member. */
uint64_t store_member_next(const store_member *member, uint64_t seq);
/* Returns the last seq that the member may receive. `head` is the seq of the chat's last entry. */
uint64_t store_member_end(const store_member *member, uint64_t head);

/* Returns the member's read position as the user `to` may see it. */
uint64_t store_member_visible_read_seq(const store_member *member, const char *to);

#endif
