/* Builds and applies RowRepair messages. */
#include "store/apply/row_repair.h"

#include <stdio.h>
#include <string.h>

#include "mesh/base/num.h"
#include "store/apply/common/entry.h"
#include "store/apply/search/search_index.h"

#define NEIGHBORS 64 /* rows that are tried on each side of a bad message */

typedef struct store_row_repaired {
    struct store_row_repaired *next;
    mesh_slot slot;
} store_row_repaired;

bool store_row_repair_is_derived(mesh_slice key)
{
    return key.size > STORE_KEY_SLOT &&
           (key.data[0] == STORE_TABLE_TOTALS || key.data[0] == STORE_TABLE_SEARCH_FILTER ||
            key.data[0] == STORE_TABLE_ACTIVE_THREADS);
}

/* ---- the leader's side ---- */

static const Mesh__Entry *find_neighbor(store_fsm *fsm, const store_key *key, bool is_later, mesh_arena *arena)
{
    const Mesh__Entry *entry = NULL;
    store_scan scan = store_scan_numbered(fsm->kv, key);
    (void)store_scan_seek(&scan, store_key_slice(key));
    for (int i = 0; i < NEIGHBORS && entry == NULL && (is_later ? store_scan_next(&scan) : store_scan_prev(&scan));
         i++) {
        entry = store_row_unpack(scan.value, &mesh__entry__descriptor, arena);
    }
    store_fsm_close_scan(fsm, &scan);
    return entry;
}

static bool is_counted(const Mesh__Entry *entry)
{
    return entry->kind == MESH__ENTRY_KIND__ENTRY_TEXT && !entry->silent && !entry->thread_only && !entry->imported;
}

ProtobufCBinaryData store_row_repair_message(store_fsm *fsm, const char *chat, uint64_t seq, uint64_t now_ms,
                                             mesh_arena *arena)
{
    store_key key;
    char sender[MESH_QID_MAX + 1];
    store_key_entry(&key, mesh_id_slot(fsm->hash_key, chat), chat, seq);
    snprintf(sender, sizeof sender, "%.*s" STORE_ROW_REPAIR_SENDER, (int)(mesh_qid_bare(chat) - chat), chat);
    const Mesh__Entry *before = find_neighbor(fsm, &key, false, arena), *after = find_neighbor(fsm, &key, true, arena);
    Mesh__Entry row = MESH__ENTRY__INIT;
    row.seq = seq;
    row.kind = MESH__ENTRY_KIND__ENTRY_TEXT;
    row.sender = sender;
    row.deleted = row.by_admin = row.shared = true;
    if (after != NULL) {
        row.id = after->id - (after->seq - seq);
        row.ts_ms = before != NULL ? before->ts_ms : after->ts_ms;
        row.count = after->count - (is_counted(after) && after->count > 0 ? 1 : 0);
    } else {
        /* It was probably a message. If not, an unread count is one too high, whereas a lower count would hide one. */
        row.id = before != NULL ? before->id + (seq - before->seq) : fsm->last_id;
        row.ts_ms = before != NULL ? before->ts_ms : now_ms;
        row.count = before != NULL ? before->count + (seq - before->seq) : seq;
    }
    ProtobufCBinaryData packed = { mesh_wire_size(&row), NULL };
    packed.data = mesh_arena_alloc_uninit(arena, packed.len);
    mesh_wire_pack_to(&row, packed.data, packed.len);
    return packed;
}

/* ---- applying ---- */

bool store_row_repair_validate(const Mesh__Msg *msg)
{
    const mesh_slice key = { msg->row_repair->key.data, msg->row_repair->key.len };
    const size_t id_end = STORE_KEY_SLOT + strlen(msg->key);
    if (!mesh_qid_valid(msg->key) || key.size > STORE_KEY_MAX || key.size < id_end ||
        memcmp(key.data + STORE_KEY_SLOT, msg->key, strlen(msg->key)) != 0) {
        return false;
    }
    const bool is_numbered = key.size == id_end + 1 + sizeof(uint64_t);
    if (key.data[0] == STORE_TABLE_ENTRY) {
        return is_numbered && msg->row_repair->message.len > 0;
    }
    return store_row_repair_is_derived(key) && (key.data[0] != STORE_TABLE_SEARCH_FILTER || is_numbered);
}

static void replace_message(store_fsm *fsm, const store_key *key, ProtobufCBinaryData row)
{
    store_rows_put(fsm->rows, key, (mesh_slice){ row.data, row.len }, STORE_ROW_ENTRY);
    store_row_repaired *repaired = mesh_arena_alloc(fsm->arena, sizeof *repaired);
    *repaired = (store_row_repaired){ fsm->entry.repaired, fsm->slot };
    fsm->entry.repaired = repaired;
    fsm->entry.needs_purge = true;
}

/* Removes the sums and their markers. The user's next request for unread counts builds them again. */
static void remove_totals(store_fsm *fsm, const char *user)
{
    store_key key, prefix;
    store_key_totals(&key, fsm->slot, user);
    store_rows_remove(fsm->rows, &key);
    store_key_totals_unsure(&prefix, fsm->slot, user, "");
    store_scan scan = store_scan_prefix(fsm->kv, &prefix);
    while (store_scan_next(&scan)) {
        store_key_from(&key, scan.key);
        store_rows_delete(fsm->rows, &key);
    }
    store_fsm_close_scan(fsm, &scan);
}

/* An empty filter excludes nothing, and the leader's indexer builds a new one. */
static void reset_filter(store_fsm *fsm, const store_key *key, const char *chat_id)
{
    store_chat *chat;
    Store__SearchFilterRow empty = STORE__SEARCH_FILTER_ROW__INIT;
    empty.changes = (uint32_t)fsm->stamp; /* unlike that of any filter that is being built */
    store_rows_pack(fsm->rows, key, &empty, STORE_ROW_ENTRY);
    const mesh_err err = store_chats_get(fsm->chats, chat_id, &chat);
    if (err == MESH_OK) {
        store_search_index_changed(fsm, chat, store_key_number(store_key_slice(key)));
    } else if (err != MESH_NOT_FOUND) {
        fsm->error = MESH_CORRUPT;
    }
    fsm->entry.needs_purge = true;
}

void store_row_repair_apply(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    store_entry_respond_done(fsm->arena, answer);
    store_key key;
    store_key_from(&key, (mesh_slice){ msg->row_repair->key.data, msg->row_repair->key.len });
    switch (key.data[0]) {
    case STORE_TABLE_ENTRY:
        replace_message(fsm, &key, msg->row_repair->message);
        break;
    case STORE_TABLE_TOTALS:
        remove_totals(fsm, msg->key);
        break;
    case STORE_TABLE_SEARCH_FILTER:
        reset_filter(fsm, &key, msg->key);
        break;
    default: /* the list of active threads fills again with the next replies */
        store_rows_remove(fsm->rows, &key);
    }
}

void store_row_repair_evict(store_fsm *fsm)
{
    for (const store_row_repaired *repaired = fsm->entry.repaired; repaired != NULL; repaired = repaired->next) {
        store_chats_evict_slot(fsm->chats, repaired->slot);
    }
}
