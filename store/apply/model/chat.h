/* store/apply/model/chat.h: a chat as the store has it: its kind and name, its head, and everybody who is or was a
 * member.
 *
 * A member's spans [from, to] decide which entries the member gets: those whose seq is in a span. `prev` of seq s is
 * the entry that the member got before s: s - 1 inside a span, at its beginning the end of the span before. Spans only
 * change at the end, so whoever was entitled to an old entry always is.
 *
 * Chats are cached. The longest unused one is evicted first, and none while a log entry is applied. The rows are the
 * truth. */
#ifndef STORE_CHAT_H
#define STORE_CHAT_H

#include "mesh/msg/content_check.h"
#include "mesh/wire.h"
#include "store/apply/model/rows.h"

/* Danger: these two numbers and MESH_GROUP_MAX decide what a log entry does. With other numbers a release would get
 * other rows from the same log, and with lower ones it would take good rows for corrupt. How to change one:
 * proto/README.md, rule 6. */
#define STORE_SPANS_MAX 64          /* times one user may be added to one chat; beyond: FAULT_INVALID */
#define STORE_MEMBER_ROWS_MAX 20000 /* present and former members of one chat; beyond: FAULT_TOO_MANY_MEMBERS */

#define STORE_CHATS_MAX 20000          /* chats in the cache */
#define STORE_CHATS_MEMBERS_MAX 500000 /* members of all chats in the cache; each chat itself counts as two */

#define STORE_PINNED_MAX 50 /* pinned messages of one chat; beyond: FAULT_INVALID. Danger: as the numbers above */

typedef enum store_action { STORE_ADD, STORE_RENAME, STORE_PIN, STORE_POST, STORE_ACTIONS } store_action;

typedef struct store_span {
    uint64_t from, to; /* to 0: still a member */
} store_span;

typedef struct store_member {
    Mesh__Role role; /* ROLE_NONE: removed */
    uint64_t read_seq, read_count;
    uint64_t delivered_seq; /* one device at least has all up to here; what was read was delivered, too */
    uint64_t hide;          /* odd: others do not see what this member has read; only rises */
    /* store/apply/user/blocks.h */
    uint32_t block;    /* odd: blocks the other of this direct chat; only rises */
    uint32_t request;  /* odd: a stranger's request that is not answered; only rises */
    bool left;         /* has left this direct chat */
    uint64_t held_seq; /* the read_seq that others see while this member of a direct chat is away */
    char *name;        /* display name; NULL: not known */
    uint32_t named;    /* how often the user has changed it; 0: it comes from what the member did here */
    bool app;          /* a user of an API key: nobody need reach this member */
    unsigned n_spans;  /* 0: never a member. There is such a row for who blocks the other before the chat begins */
    store_span *spans;
    char user[];
} store_member;

/* The two lowest values of a mark among members, and how many members have them; UINT64_MAX: there is none. */
typedef struct store_lowest {
    uint64_t first, second;
    uint32_t n_first, n_second;
} store_lowest;

typedef struct store_chat {
    char *id;
    mesh_slot slot;
    Mesh__ChatKind kind;
    Mesh__HistoryRule history;
    char *name, *creator;
    uint32_t member_count; /* of present members */
    uint64_t created_ms;
    uint64_t head_seq, head_count, head_id, head_ts; /* of the last entry; 0 before the first */
    uint64_t plain_seq; /* the last entry of a kind before ENTRY_EDITED: what a list of chats shows */
    Mesh__Role
        may[STORE_ACTIONS]; /* the role that each needs; ROLE_NONE: as at first (store/apply/model/permissions.h) */
    size_t n_pinned;
    uint64_t *pinned;   /* in the order in which they were pinned; NULL: none ever was, else STORE_PINNED_MAX places */
    uint32_t keep_days; /* the rule of the chat; 0: it has none. This and the next four:
                           store/apply/chat/message_retention.h */
    uint32_t keep_was;  /* the rule that counts until keep_from_ms */
    uint64_t keep_from_ms;
    uint64_t gone;        /* the entries up to here are deleted; only the last one of the chat always stays */
    uint64_t gone_count;  /* countable messages of which nothing is left */
    uint64_t picture_seq; /* the entry that set the group's picture; 0: it has none */
    char *picture;        /* ref of the file; NULL: it has none */
    /* The last message and its author (NULL: no member any more), as far as that is known since the chat was loaded;
     * else the last entry. */
    uint64_t last_seq;
    const store_member *last_by;
    size_t n_members, cap_members;
    store_member **members; /* present and former, by user id */
    size_t counted;         /* its share of STORE_CHATS_MEMBERS_MAX, as last counted */
    bool lowest_known;      /* the next two are; store/apply/chat/receipts_chat.c */
    store_lowest delivered, read;
} store_chat;

typedef struct store_chats store_chats;

store_chats *store_chats_new(store_kv *kv, const mesh_hash_key *hash_key); /* both borrowed */
void store_chats_destroy(store_chats **chats_p);
/* The chat, borrowed until the next evict. Errors: MESH_NOT_FOUND, MESH_CORRUPT. */
MESH_MUST mesh_err store_chats_get(store_chats *chats, const char *id, store_chat **chat_p);
/* Its name alone, without its members being read: a large group may have many thousand. NULL: it is not here. */
char *store_chats_name(store_chats *chats, const char *id, mesh_arena *arena);
/* A new chat without members or entries, only in memory until it is saved. The caller knows that the id is free. */
store_chat *store_chats_add(store_chats *chats, const char *id, Mesh__ChatKind kind, Mesh__HistoryRule history,
                            const char *name, const char *creator, uint64_t created_ms);
void store_chats_evict(store_chats *chats);                  /* down to the limits; between entries only */
void store_chats_forget(store_chats *chats, mesh_slot slot); /* all of a slot; between entries only */

void store_chat_rename(store_chat *chat, const char *name);
void store_chat_set_picture(store_chat *chat, uint64_t seq, const char *ref); /* seq 0: it has none; copies ref */
void store_chat_save(const store_chat *chat, store_rows *rows);
void store_chat_save_member(const store_chat *chat, const store_member *member, store_rows *rows);

store_member *store_chat_member(const store_chat *chat, const char *user); /* present or former; NULL: a stranger */
/* The same, and whoever only blocks the other of a direct chat. A new one has no span, so it is no member yet. */
store_member *store_chat_note(store_chat *chat, const char *user);
void store_member_rename(store_member *member, const char *name);
size_t store_chat_place_after(const store_chat *chat, const char *user); /* index of the first member above user */
/* Make user a member from seq on, for the first time or again. Errors: MESH_FULL too many spans or member rows. */
MESH_MUST mesh_err store_chat_join(store_chat *chat, const char *user, Mesh__Role role, uint64_t seq,
                                   store_member **member_p);
/* End the membership of a present member: seq is the last entry the member gets. */
void store_chat_part(store_chat *chat, store_member *member, uint64_t seq);

/* May members read what came while they were away, and before they came? Not in a direct chat:
 * store/apply/user/blocks.h. */
bool store_chat_is_open(const store_chat *chat);

bool store_chat_has_pin(const store_chat *chat, uint64_t seq);
void store_chat_pin(store_chat *chat, uint64_t seq); /* not pinned yet, and fewer than STORE_PINNED_MAX are */
void store_chat_unpin(store_chat *chat, uint64_t seq);

bool store_member_present(const store_member *member);
bool store_member_entitled(const store_member *member, uint64_t seq);
/* The last seq below `seq` that this member was entitled to; 0: none. seq is in a span. */
uint64_t store_member_prev(const store_member *member, uint64_t seq);
/* The first seq above `seq` that this member is entitled to; 0: none is known. A present member always has one. */
uint64_t store_member_next(const store_member *member, uint64_t seq);
uint64_t store_member_end(const store_member *member, uint64_t head); /* last seq entitled to, head being the chat's */

/* What `to` may know of how far the member has read. */
uint64_t store_read_shown(const store_member *member, const char *to);

#endif
