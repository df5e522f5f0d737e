/* Finds and reports the rows that are missing from a salvaged copy.
 *
 * It scans each table in key order and looks up everything that a row references. Each missing entry is reported
 * once, even if several rows reference it. Chats of other shards cannot be checked.
 *
 * A chat's keys contain its slot. Computing the slot needs the cluster's hash key, which may be unknown here, so the
 * check first reads the slot of every chat from the existing keys. */
#include "store/recovery/salvage_check.h"

#include <czmq.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/id.h"
#include "mesh/base/num.h"
#include "mesh/base/table.h"
#include "mesh/wire/wire.h"
#include "store.pb-c.h"
#include "store/apply/cold/cold_block.h"
#include "store/apply/cold/cold_index.h"
#include "store/apply/model/slot_move_state.h"
#include "store/consensus/consensus_log.h"
#include "store/kv/key.h"
#include "store/kv/scan.h"
#include "store/recovery/salvage_rows.h"

#define MISSING_PER_GAP_MAX 10000 /* maximum report lines per gap; further missing entries are only counted */

typedef struct checker {
    store_kv *kv;
    store_scan seek; /* an iterator over all keys, for lookups */
    FILE *report;
    mesh_arena *arena;
    mesh_table *reported;    /* the report lines already written */
    mesh_table *chats;       /* maps a chat ID to its `noted` struct, for each chat that has data on this shard */
    bool moving[MESH_SLOTS]; /* slots in migration, some of whose rows are on another shard */
    salvage_totals *totals;
    char *why;
    size_t why_size;
} checker;

typedef struct noted {
    mesh_slot slot;
    uint64_t gone; /* entries up to this seq were deleted by retention (store/apply/chat/message_retention.h) */
    char id[];
} noted;

static bool has_key(checker *c, const store_key *key)
{
    mesh_slice want = store_key_slice(key);
    return store_scan_seek(&c->seek, want) && c->seek.key.size == want.size &&
           memcmp(c->seek.key.data, want.data, want.size) == 0;
}

/* Returns the number at the end of the last key with this prefix, or 0 if there is no such key. */
static uint64_t last_number(checker *c, const store_key *prefix)
{
    uint64_t number;
    (void)!store_scan_last_number(c->kv, prefix, &number);
    return number;
}

/* `key` ends with a number. Returns the highest number up to that one for which a row exists, or 0. */
static uint64_t number_upto(checker *c, const store_key *key)
{
    store_scan scan = store_scan_numbered(c->kv, key);
    uint64_t number = store_scan_seek_back(&scan, store_key_slice(key)) ? store_key_number(scan.key) : 0;
    (void)!store_scan_close(&scan, MESH_OK);
    return number;
}

/* Returns the highest seq up to `seq` that is local or in a cold block, or 0. */
static uint64_t present_upto(checker *c, mesh_slot slot, const char *chat, uint64_t seq)
{
    store_key key;
    Store__ColdBlockRow *block;
    store_key_entry(&key, slot, chat, seq);
    if (has_key(c, &key)) {
        return seq;
    }
    bool cold = store_cold_index_seek(c->kv, c->arena, slot, chat, seq, false, &block) == MESH_OK;
    return mesh_max(number_upto(c, &key), cold ? mesh_min(block->last_seq, seq) : 0);
}

static void missing(checker *c, const char *what, const char *id, const char *unit, uint64_t number)
{
    char *line = zsys_sprintf("missing %s=%s %s=%" PRIu64, what, id, unit, number);
    if (mesh_table_get(c->reported, mesh_table_str(line)) == NULL) {
        mesh_table_put(c->reported, mesh_table_str(line), line);
        fprintf(c->report, "%s\n", line);
        c->totals->missing++;
    } else {
        free(line);
    }
}

static void missing_range(checker *c, const char *what, const char *id, const char *unit, uint64_t from, uint64_t to)
{
    for (uint64_t n = from; n <= to && n - from < MISSING_PER_GAP_MAX; n++) {
        missing(c, what, id, unit, n);
    }
    if (to - from >= MISSING_PER_GAP_MAX) {
        fprintf(c->report, "missing %s=%s and on to %s=%" PRIu64 "\n", what, id, unit, to);
        c->totals->missing += to - from + 1 - MISSING_PER_GAP_MAX;
    }
}

static void need_entry(checker *c, const char *chat, uint64_t seq)
{
    const noted *n = mesh_table_get(c->chats, mesh_table_str(chat));
    if (n != NULL && seq <= n->gone) {
        return;
    }
    if (n == NULL || present_upto(c, n->slot, chat, seq) != seq) {
        missing(c, "chat", chat, "seq", seq);
    }
}

/* Returns true if the chat belongs to this shard, that is, has a row or an entry here. */
static bool is_here(checker *c, const char *chat)
{
    return mesh_table_get(c->chats, mesh_table_str(chat)) != NULL;
}

static uint64_t trimmed_up_to(checker *c, mesh_slot slot, const char *user)
{
    store_key key;
    mesh_buf value = { 0 };
    const Store__UserRow *row;
    uint64_t trimmed = 0;
    store_key_user(&key, slot, user);
    if (store_row_get(c->kv, &key, &store__user_row__descriptor, c->arena, &value, &row) == MESH_OK) {
        trimmed = row->trimmed;
    }
    mesh_buf_fini(&value);
    return trimmed;
}

/* ---- one table at a time ---- */

typedef struct row_key { /* a parsed row key; id and second point into a copy of the key */
    mesh_slot slot;
    const char *id, *second;
    uint64_t number;
} row_key;

typedef mesh_err row_fn(checker *c, const row_key *key, const ProtobufCMessage *row);

/* Calls fn for each row of a table, in key order. A key consists of the table byte, the slot and an ID, optionally
 * followed by 0x00 and a number or further fields. Outbox keys consist of the table byte and a number.
 *
 * If there is a `desc`, rows that cannot be decoded are reported instead. fn may then be NULL. */
static mesh_err each_row(checker *c, char table, const ProtobufCMessageDescriptor *desc, row_fn *fn)
{
    mesh_buf key = { 0 };
    mesh_err err = MESH_OK;
    store_scan scan = store_scan_table(c->kv, table);
    while (store_scan_next(&scan) && err == MESH_OK) {
        mesh_slice k = scan.key;
        if (k.size < STORE_KEY_SLOT) {
            if (desc != NULL) {
                store_salvage_rows_report_undecodable(k, c->report);
            }
            continue;
        }
        if (table != STORE_TABLE_OUTBOX && c->moving[(k.data[1] << 8 | k.data[2]) % MESH_SLOTS]) {
            continue;
        }
        mesh_buf_clear(&key);
        mesh_buf_put(&key, k.data + STORE_KEY_SLOT, k.size - STORE_KEY_SLOT);
        mesh_buf_put(&key, "\0", 2);
        size_t id_size = strlen((const char *)key.data);
        const char *second = (const char *)key.data + (id_size + 1 < key.size ? id_size + 1 : id_size);
        row_key parts = { .slot = (mesh_slot)(k.data[1] << 8 | k.data[2]),
                          .id = (const char *)key.data,
                          .second = second,
                          .number = k.size >= 8 ? store_key_number(k) : 0 };
        mesh_arena_reset(c->arena);
        const ProtobufCMessage *row = desc != NULL ? store_row_unpack(scan.value, desc, c->arena) : NULL;
        if (desc != NULL && row == NULL) {
            store_salvage_rows_report_undecodable(k, c->report);
        } else if (fn != NULL) {
            err = fn(c, &parts, row);
        }
    }
    mesh_err status = store_scan_close(&scan, MESH_OK);
    if (status != MESH_OK) {
        snprintf(c->why, c->why_size, "table %c cannot be read completely", table);
        err = status;
    }
    mesh_buf_fini(&key);
    return err;
}

/* Reports the entries that are missing directly before this entry or block. Entries are numbered consecutively from 1,
 * so every entry except the oldest retained one must have a predecessor. */
static mesh_err check_entry(checker *c, const row_key *at, const ProtobufCMessage *row)
{
    (void)row;
    const char *chat = at->id;
    uint64_t seq = at->number;
    if (store_cold_block_is_pack(seq)) {
        return MESH_OK;
    }
    uint64_t gone = ((const noted *)mesh_table_get(c->chats, mesh_table_str(chat)))->gone;
    uint64_t before = seq > gone + 1 ? mesh_max(present_upto(c, at->slot, chat, seq - 1), gone) : gone;
    if (before + 1 < seq) {
        missing_range(c, "chat", chat, "seq", before + 1, seq - 1);
    }
    return MESH_OK;
}

static mesh_err check_dedupe(checker *c, const row_key *at, const ProtobufCMessage *row)
{
    const Store__DedupeRow *d = (const Store__DedupeRow *)row;
    if (d->seq > 0) {
        need_entry(c, d->chat[0] != 0 ? d->chat : at->id, d->seq);
    }
    return MESH_OK;
}

static mesh_err check_inbox(checker *c, const row_key *at, const ProtobufCMessage *row)
{
    const char *user = at->id;
    uint64_t seq = at->number;
    const Mesh__Entry *e = (const Mesh__Entry *)row;
    store_key key;
    store_key_inbox(&key, at->slot, user, seq - 1);
    if (seq > 1 && !has_key(c, &key)) {
        uint64_t before = mesh_max(number_upto(c, &key), trimmed_up_to(c, at->slot, user));
        if (before + 1 < seq) {
            missing_range(c, "user", user, "inbox_seq", before + 1, seq - 1);
        }
    }
    if (e->seq > 0 && is_here(c, e->chat)) {
        need_entry(c, e->chat, e->seq);
    }
    return MESH_OK;
}

/* Returns true for a placeholder user, who has never connected and has one row per chat but no user row or inbox
 * (store/apply/model/placeholder_user.h). */
static bool is_placeholder_user(checker *c, mesh_slot slot, const char *user)
{
    store_key row, inbox, devices;
    store_key_user(&row, slot, user);
    store_key_inboxes(&inbox, slot, user);
    store_key_devices(&devices, slot, user);
    return !has_key(c, &row) && last_number(c, &inbox) == 0 && last_number(c, &devices) == 0;
}

static mesh_err check_user_chat(checker *c, const row_key *at, const ProtobufCMessage *row)
{
    const char *user = at->id;
    const char *chat = at->second;
    const Store__UserChatRow *u = (const Store__UserChatRow *)row;
    store_key key;
    if (u->last_seq > 0 && is_here(c, chat)) {
        need_entry(c, chat, u->last_seq);
    }
    store_key_inbox(&key, at->slot, user, u->inbox_seq);
    if (u->inbox_seq > 0 && !has_key(c, &key) && u->inbox_seq > trimmed_up_to(c, at->slot, user) &&
        !is_placeholder_user(c, at->slot, user)) {
        missing(c, "user", user, "inbox_seq", u->inbox_seq);
    }
    return MESH_OK;
}

static mesh_err check_device(checker *c, const row_key *at, const ProtobufCMessage *row)
{
    const char *user = at->id;
    const Store__DeviceRow *d = (const Store__DeviceRow *)row;
    store_key key;
    store_key_inboxes(&key, at->slot, user);
    uint64_t head = mesh_max(last_number(c, &key), trimmed_up_to(c, at->slot, user));
    if (d->cursor > head) {
        missing_range(c, "user", user, "inbox_seq", head + 1, d->cursor);
    }
    return MESH_OK;
}

/* Checks that devices can find an item of a user's state feed, and reports the item if they cannot. Devices use an
 * index, which must list each item under the sequence number of its last change (state_seq). */
static mesh_err check_state(checker *c, const row_key *at, const ProtobufCMessage *row)
{
    store_key key;
    uint64_t state_seq = ((const Mesh__StateItem *)row)->state_seq;
    store_key_change(&key, at->slot, at->id, state_seq);
    if (!((const Mesh__StateItem *)row)->concealed && !has_key(c, &key)) {
        missing(c, "user", at->id, "state_seq", state_seq);
    }
    return MESH_OK;
}

static mesh_err note_chat(checker *c, const row_key *at, const ProtobufCMessage *row)
{
    /* Record each chat only once. This function is called for the chat's own row and then for each of its entries. */
    if (!is_here(c, at->id)) {
        size_t size = strlen(at->id) + 1;
        noted *n = mesh_alloc(sizeof *n + size);
        n->slot = at->slot;
        n->gone = row != NULL ? ((const Store__ChatRow *)row)->expired_seq : 0;
        memcpy(n->id, at->id, size);
        mesh_table_put(c->chats, mesh_table_str(n->id), n);
    }
    return MESH_OK;
}

static mesh_err check_outbox(checker *c, const row_key *at, const ProtobufCMessage *row)
{
    (void)at;
    const Store__OutboxRow *o = (const Store__OutboxRow *)row;
    for (size_t i = 0; i < o->n_items; i++) {
        /* Check only chats that this shard stores. If a chat has moved, its new shard has the entry and delivers it. */
        if (is_here(c, o->items[i]->chat)) {
            need_entry(c, o->items[i]->chat, o->items[i]->seq);
        }
    }
    return MESH_OK;
}

static mesh_err note_slot(checker *c, const row_key *at, const ProtobufCMessage *row)
{
    uint32_t state = ((const Store__SlotRow *)row)->state;
    c->moving[at->slot % MESH_SLOTS] =
        state == STORE_SLOT_LEAVING || state == STORE_SLOT_ARRIVING || state == STORE_SLOT_DEPARTED;
    return MESH_OK;
}

/* ---- checking the Raft log, and the messages listed in the --acks file ---- */

static mesh_err check_log(checker *c)
{
    consensus_hard hard;
    consensus_log log;
    consensus_snapshot snapshot = { 0 };
    char *cluster = NULL;
    store_key key;
    mesh_buf value = { 0 };
    const Store__AppliedRow *row;
    uint64_t applied = 0;
    consensus_log_init(&log, STORE_LOG_TRAIL);
    mesh_err err = consensus_hard_get(c->kv, &hard, &cluster, c->why, c->why_size);
    if (err == MESH_NOT_FOUND) {
        snprintf(c->why, c->why_size, "no hard state: this is not a store's database, or all its data is lost");
        err = MESH_CORRUPT;
    }
    err = err == MESH_OK ? consensus_log_load(c->kv, 0, &log, &snapshot, c->why, c->why_size) : err;
    store_key_applied(&key);
    if (err == MESH_OK &&
        store_row_get(c->kv, &key, &store__applied_row__descriptor, c->arena, &value, &row) == MESH_OK) {
        applied = row->index;
    }
    if (err == MESH_OK && applied > log.last) {
        snprintf(c->why, c->why_size, "the applied index is %" PRIu64 ", but the log ends at %" PRIu64, applied,
                 log.last);
        err = MESH_CORRUPT;
    }
    /* Do not count entry 1 as unapplied: it is the Raft configuration and produces no rows. */
    applied = mesh_max(applied, 1);
    c->totals->unapplied = err == MESH_OK ? log.last - applied : 0;
    mesh_buf_fini(&value);
    mesh_buf_fini(&snapshot.conf);
    consensus_log_fini(&log);
    free(cluster);
    return err;
}

static mesh_err check_acks(checker *c, FILE *acks)
{
    char line[256], id[MESH_QID_MAX + 1], rest[2];
    for (unsigned number = 1; fgets(line, sizeof line, acks) != NULL; number++) {
        uint64_t seq;
        char qualified[MESH_QID_MAX + 16];
        if (line[strspn(line, " \t\n")] == '\0') {
            continue;
        }
        if (sscanf(line, "%97s %" SCNu64 " %1s", id, &seq, rest) != 2 || seq == 0) {
            snprintf(c->why, c->why_size, "line %u of the acks is not \"chat seq\"", number);
            return MESH_MALFORMED;
        }
        snprintf(qualified, sizeof qualified, "%s%s", strchr(id, '/') != NULL ? "" : "default/", id);
        if (!mesh_qid_chat_valid(qualified)) {
            snprintf(c->why, c->why_size, "line %u of the acks has an invalid chat ID", number);
            return MESH_MALFORMED;
        }
        need_entry(c, qualified, seq);
    }
    return MESH_OK;
}

static mesh_err count_rows(checker *c)
{
    store_scan scan = store_scan_prefix(c->kv, &(store_key){ 0 });
    while (store_scan_next(&scan)) {
        c->totals->rows++;
    }
    mesh_err err = store_scan_close(&scan, MESH_OK);
    if (err != MESH_OK) {
        snprintf(c->why, c->why_size, "the rows cannot be read completely");
    }
    return err;
}

mesh_err store_salvage_check(store_kv *kv, FILE *acks, FILE *report, salvage_totals *totals, char *why, size_t why_size)
{
    *totals = (salvage_totals){ 0 };
    checker c = { .kv = kv, .report = report, .totals = totals, .why = why, .why_size = why_size };
    c.seek = store_scan_prefix(kv, &(store_key){ 0 });
    c.arena = mesh_arena_new();
    c.reported = mesh_table_new(NULL);
    c.chats = mesh_table_new(NULL);
    static const struct {
        char table;
        const ProtobufCMessageDescriptor *desc;
        row_fn *fn;
    } tables[] = {
        { STORE_TABLE_SLOT, &store__slot_row__descriptor, note_slot },
        { STORE_TABLE_CHAT, &store__chat_row__descriptor, note_chat },
        { STORE_TABLE_ENTRY, NULL, note_chat },
        { STORE_TABLE_COLD_BLOCK, NULL, note_chat },
        { STORE_TABLE_COLD_BLOCK, &store__cold_block_row__descriptor, check_entry },
        { STORE_TABLE_ENTRY, NULL, check_entry },
        { STORE_TABLE_ENTRY, &mesh__entry__descriptor, NULL },
        { STORE_TABLE_DEDUPE, &store__dedupe_row__descriptor, check_dedupe },
        { STORE_TABLE_INBOX, &mesh__entry__descriptor, check_inbox },
        { STORE_TABLE_USER_CHAT, &store__user_chat_row__descriptor, check_user_chat },
        { STORE_TABLE_DEVICE, &store__device_row__descriptor, check_device },
        { STORE_TABLE_STATE, &mesh__state_item__descriptor, check_state },
        { STORE_TABLE_FOLLOWERS, &store__followers_row__descriptor, NULL },
        { STORE_TABLE_FOLLOWED, &mesh__thread_state__descriptor, NULL },
        { STORE_TABLE_OUTBOX, &store__outbox_row__descriptor, check_outbox },
        { STORE_TABLE_MOVED_DELIVERY, &store__outbox_row__descriptor, check_outbox },
    };
    mesh_err err = count_rows(&c);
    err = err == MESH_OK ? check_log(&c) : err;
    for (size_t i = 0; i < sizeof tables / sizeof tables[0] && err == MESH_OK; i++) {
        err = each_row(&c, tables[i].table, tables[i].desc, tables[i].fn);
    }
    if (err == MESH_OK && acks != NULL) {
        err = check_acks(&c, acks);
    }
    for (char *line; (line = mesh_table_take(c.reported)) != NULL;) {
        free(line);
    }
    mesh_table_destroy(&c.reported);
    for (noted *n; (n = mesh_table_take(c.chats)) != NULL;) {
        free(n);
    }
    mesh_table_destroy(&c.chats);
    mesh_arena_destroy(&c.arena);
    (void)!store_scan_close(&c.seek, MESH_OK);
    return err;
}
