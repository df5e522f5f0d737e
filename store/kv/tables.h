/* Declares the tables of the store's database. The first byte of a key is the letter of its table. Keys that start with
 * a zero byte hold a replica's own state and belong to no table. docs/internals/storage-keys.md describes the rows.
 *
 * slot      What happens to the rows when their slot moves to another shard.
 *             MOVES    They are sent to the new shard, and then deleted here.
 *             DROPPED  They are only deleted.
 *             STAYS    They belong to the shard.
 * text      Whether the rows can contain user-written text or names, which store_kv_purge must remove from the disk.
 *             NO_TEXT  They cannot.
 *             TEXT     The purge compacts the slots in which text was deleted.
 *             COPIED   The purge compacts every slot. A copy is stored under its chat's slot, but is deleted when an
 *                      inbox is trimmed, moved or expired, which does not mark the chat's slot for purging.
 * chat      The table's position, from 1, in the deletion of a chat's rows (store/apply/chat/delete_chat.h). Its keys
 *           must start with a chat ID and a zero byte. 0 if the deletion does not scan the table.
 * filtered  Whether the lookup filter (store/kv/leveldb/kv_filter.h) covers the table. That pays off if every new
 *           message looks up an absent key in it.
 * owner     Whose ID a key starts with: CHAT, USER, EITHER or NOBODY. The ID itself cannot tell, because applications
 *           choose both kinds.
 * export    Whether a user's export (edge/api/export_walk.h) has the table's data about that user, or why not.
 *             EXPORTED  It has, except for secrets, other users' data and the positions of delivery.
 *             DERIVED   The rows copy, count or index exported data. For example, the state feed has a user's bans.
 *             WORK      The rows describe a background task.
 *             OTHERS    The rows reveal what other users have done in private, such as a block or a forward.
 *             NO_USER   The rows name no user.
 * drop      Whether `parley store salvage --drop-row` may delete a row. Its absence must be a normal state that grants
 *           nothing, contradicts no other row, and reuses no number that clients have seen. For example, a ban's
 *           clean-up and the cleaning of files find messages through DEDUPE, and a DEVICE row requires its TARGET. The
 *           rows that store/apply/row_repair.h repairs need no drop.
 *
 * Keep the letters in ascending order. JOURNAL must sort after every table that moves. Danger: the letters are stored
 * on disk, and the columns `slot` and `chat` affect how log entries are applied. To change them, follow rule 6 in
 * proto/README.md. */
#ifndef STORE_TABLES_H
#define STORE_TABLES_H

#include <stdbool.h>
#include <stdint.h>

/* clang-format off */
#define STORE_TABLES(X)                                                                \
    /* name           letter slot     text     chat filtered owner   export    drop */ \
    X(FORWARDS,       '0',   MOVES,   NO_TEXT, 0,   false,   USER,   OTHERS,   false)  \
    X(FOLLOWERS,      '1',   MOVES,   NO_TEXT, 16,  false,   CHAT,   DERIVED,  false)  \
    X(THREAD_MEMBER,  '2',   MOVES,   NO_TEXT, 1,   false,   CHAT,   DERIVED,  false)  \
    X(FOLLOWED,       '3',   MOVES,   NO_TEXT, 0,   false,   USER,   EXPORTED, false)  \
    X(THREAD_FLOOR,   '4',   MOVES,   NO_TEXT, 0,   false,   USER,   DERIVED,  false)  \
    X(THREAD_COUNT,   '5',   MOVES,   NO_TEXT, 0,   false,   USER,   DERIVED,  false)  \
    X(ACTIVE_THREADS, '6',   MOVES,   NO_TEXT, 17,  false,   CHAT,   NO_USER,  false)  \
    X(LISTED,         '7',   MOVES,   NO_TEXT, 0,   false,   CHAT,   NO_USER,  false)  \
    X(CHAIN_STEP,     '8',   MOVES,   TEXT,    0,   false,   EITHER, WORK,     false)  \
    X(CHAIN_START,    '9',   MOVES,   NO_TEXT, 18,  false,   EITHER, WORK,     false)  \
    X(BAN_CLEANUP,    ':',   MOVES,   NO_TEXT, 0,   false,   USER,   WORK,     false)  \
    X(WEBHOOK_COPY,   ';',   MOVES,   TEXT,    0,   false,   CHAT,   WORK,     true)   \
    X(FORWARD_ORIGIN, '<',   MOVES,   NO_TEXT, 20,  false,   CHAT,   OTHERS,   true)   \
    X(LINK_FLOOR,     '=',   MOVES,   NO_TEXT, 19,  false,   CHAT,   DERIVED,  false)  \
    X(TENANT_INDEX,   '@',   STAYS,   NO_TEXT, 0,   false,   NOBODY, NO_USER,  false)  \
    X(DUE,            'A',   MOVES,   NO_TEXT, 0,   false,   CHAT,   NO_USER,  false)  \
    X(BAN,            'B',   MOVES,   NO_TEXT, 10,  false,   CHAT,   DERIVED,  false)  \
    X(COLD_BLOCK,     'C',   MOVES,   TEXT,    13,  false,   CHAT,   EXPORTED, false)  \
    X(COLD_IDS,       'D',   MOVES,   NO_TEXT, 14,  false,   CHAT,   DERIVED,  false)  \
    X(ERASE_NAME,     'E',   STAYS,   NO_TEXT, 0,   false,   CHAT,   WORK,     false)  \
    X(COLD_JOB,       'F',   MOVES,   NO_TEXT, 0,   false,   CHAT,   WORK,     false)  \
    X(WEBHOOKS,       'G',   STAYS,   NO_TEXT, 0,   false,   NOBODY, NO_USER,  true)   \
    X(WEBHOOK_QUEUE,  'H',   MOVES,   TEXT,    0,   false,   CHAT,   WORK,     true)   \
    X(INVITES,        'I',   MOVES,   NO_TEXT, 0,   false,   CHAT,   EXPORTED, true)   \
    X(USER_BAN,       'J',   MOVES,   TEXT,    0,   false,   USER,   EXPORTED, false)  \
    X(PEERS,          'K',   MOVES,   NO_TEXT, 0,   false,   EITHER, DERIVED,  false)  \
    X(KEYRING,        'L',   MOVES,   TEXT,    0,   false,   USER,   EXPORTED, false)  \
    X(LARGE_AVATAR,   'M',   MOVES,   TEXT,    0,   false,   USER,   EXPORTED, true)   \
    X(PASS,           'N',   MOVES,   NO_TEXT, 0,   false,   CHAT,   NO_USER,  false)  \
    X(OWNER,          'O',   STAYS,   NO_TEXT, 0,   false,   NOBODY, NO_USER,  false)  \
    X(COOLDOWN,       'P',   MOVES,   NO_TEXT, 11,  false,   CHAT,   DERIVED,  false)  \
    X(COLD_DAMAGE,    'Q',   MOVES,   NO_TEXT, 0,   false,   NOBODY, NO_USER,  true)   \
    X(REMOVAL,        'R',   MOVES,   NO_TEXT, 9,   false,   CHAT,   DERIVED,  false)  \
    X(SUBSCRIBER,     'S',   MOVES,   TEXT,    2,   false,   CHAT,   EXPORTED, false)  \
    X(TOTALS,         'T',   MOVES,   NO_TEXT, 0,   false,   USER,   DERIVED,  false)  \
    X(DELETED,        'U',   MOVES,   NO_TEXT, 12,  false,   CHAT,   DERIVED,  false)  \
    X(SWEEP,          'V',   STAYS,   NO_TEXT, 0,   false,   NOBODY, NO_USER,  false)  \
    X(WAITING,        'W',   MOVES,   NO_TEXT, 8,   false,   CHAT,   WORK,     false)  \
    X(COPY,           'X',   STAYS,   COPIED,  0,   true,    CHAT,   DERIVED,  false)  \
    X(COPY_LONG,      'Y',   STAYS,   COPIED,  0,   false,   CHAT,   DERIVED,  false)  \
    X(COLD_SWEEP,     'Z',   MOVES,   NO_TEXT, 0,   false,   NOBODY, NO_USER,  false)  \
    X(SEARCH_FILTER,  '_',   MOVES,   TEXT,    15,  false,   CHAT,   DERIVED,  false)  \
    X(TOKEN,          'a',   MOVES,   NO_TEXT, 0,   false,   NOBODY, DERIVED,  false)  \
    X(BLOCKER,        'b',   MOVES,   NO_TEXT, 0,   false,   USER,   OTHERS,   false)  \
    X(CHAT,           'c',   MOVES,   TEXT,    0,   false,   CHAT,   DERIVED,  false)  \
    X(DEDUPE,         'd',   MOVES,   NO_TEXT, 4,   true,    CHAT,   DERIVED,  false)  \
    X(SHARD,          'e',   STAYS,   NO_TEXT, 0,   false,   NOBODY, NO_USER,  false)  \
    X(FENCE,          'f',   STAYS,   NO_TEXT, 0,   false,   NOBODY, NO_USER,  false)  \
    X(RING,           'g',   STAYS,   NO_TEXT, 0,   false,   NOBODY, NO_USER,  false)  \
    X(USER,           'h',   MOVES,   TEXT,    0,   false,   USER,   EXPORTED, false)  \
    X(INBOX,          'i',   MOVES,   TEXT,    0,   false,   USER,   DERIVED,  false)  \
    X(PUSH_RESULT,    'j',   MOVES,   NO_TEXT, 0,   false,   USER,   EXPORTED, true)   \
    X(STATE,          'k',   MOVES,   TEXT,    0,   false,   USER,   EXPORTED, false)  \
    X(CHANGE,         'l',   MOVES,   NO_TEXT, 0,   false,   USER,   DERIVED,  false)  \
    X(ENTRY,          'm',   MOVES,   TEXT,    3,   false,   CHAT,   EXPORTED, false)  \
    X(NOTE,           'n',   MOVES,   TEXT,    5,   false,   CHAT,   DERIVED,  false)  \
    X(OUTBOX,         'o',   STAYS,   TEXT,    0,   false,   NOBODY, WORK,     false)  \
    X(MEMBER,         'p',   MOVES,   TEXT,    0,   false,   CHAT,   EXPORTED, false)  \
    X(REPORT,         'q',   MOVES,   TEXT,    0,   false,   CHAT,   EXPORTED, false)  \
    X(OWN_NOTE,       'r',   MOVES,   TEXT,    6,   false,   CHAT,   EXPORTED, false)  \
    X(SLOT,           's',   STAYS,   NO_TEXT, 0,   false,   NOBODY, NO_USER,  false)  \
    X(REPLY,          't',   MOVES,   NO_TEXT, 7,   false,   CHAT,   NO_USER,  false)  \
    X(USER_CHAT,      'u',   MOVES,   NO_TEXT, 0,   false,   USER,   EXPORTED, false)  \
    X(DEVICE,         'v',   MOVES,   NO_TEXT, 0,   false,   USER,   EXPORTED, false)  \
    X(MOVED_DELIVERY, 'w',   MOVES,   NO_TEXT, 0,   false,   NOBODY, WORK,     false)  \
    X(LEGACY_COPY,    'x',   STAYS,   TEXT,    0,   false,   CHAT,   DERIVED,  false)  \
    X(TARGET,         'y',   MOVES,   NO_TEXT, 0,   false,   USER,   EXPORTED, false)  \
    X(PERSON,         'z',   MOVES,   TEXT,    0,   false,   USER,   EXPORTED, false)  \
    X(JOURNAL,        '~',   DROPPED, NO_TEXT, 0,   false,   NOBODY, WORK,     false)

#define STORE_TABLES_NAME(name, letter, ...) STORE_TABLE_##name = (letter),
enum { STORE_TABLES(STORE_TABLES_NAME) };
/* clang-format on */

typedef enum store_tables_set {
    STORE_TABLES_ALL,
    STORE_TABLES_MOVED,        /* sent to a slot's new shard */
    STORE_TABLES_SLOT_DELETED, /* deleted when a slot has left */
    STORE_TABLES_TEXT,         /* purged */
    STORE_TABLES_COPIED,       /* purged in every slot */
    STORE_TABLES_CHAT_DELETED, /* deleted with a chat */
    STORE_TABLES_FILTERED,
    STORE_TABLES_OF_CHATS,
    STORE_TABLES_OF_USERS,
    STORE_TABLES_EXPORTED,
    STORE_TABLES_WITHOUT_USERS,
    STORE_TABLES_DROPPABLE /* by a salvage */
} store_tables_set;

typedef struct store_tables {
    char letters[128]; /* NUL-terminated */
} store_tables;

bool store_tables_contain(store_tables_set set, uint8_t letter);
/* Lists the tables in ascending order, except that STORE_TABLES_CHAT_DELETED is in the order of deletion. */
store_tables store_tables_list(store_tables_set set);

#endif
