/* Finds the entries that must stay local, and collects the rows of a block. */
#include "store/apply/chat/messages/cold_select.h"

#include <stdlib.h>

#include "mesh/base/array.h"
#include "mesh/base/num.h"
#include "mesh/msg/stream_entry.h"
#include "mesh/version.h"
#include "store/apply/chat/messages/redelivery.h"
#include "store/apply/cold/cold_block.h"
#include "store/apply/common/entry.h"
#include "store/apply/retention/retention_rules.h"
#include "store/apply/search/search_index.h"
#include "store/apply/user/inbox/copy_merge.h"

/* Danger: this value affects how log entries are applied. To change it, follow rule 6 in proto/README.md. */
#define NEW_ENTRIES_MAX 1024 /* entries that store_cold_select_is_referenced examines */

bool store_cold_select_allows(const store_fsm *fsm, const store_chat *chat)
{
    bool moving = !store_fsm_owns(fsm, chat->slot) || (fsm->journaling && fsm->journal_slot == chat->slot);
    return !chat->deleted && !moving && !store_fsm_has_legacy_inboxes(fsm) &&
           (chat->redelivered || !store_redelivery_is_enabled(fsm));
}

/* Returns NULL if the entry is not local. The result is valid until the next call. */
static const Mesh__Entry *load(store_fsm *fsm, const store_chat *chat, uint64_t seq)
{
    store_key key;
    store_key_entry(&key, chat->slot, chat->id, seq);
    mesh_arena_reset(fsm->row_arena);
    return store_row_load(fsm, &key, &mesh__entry__descriptor, fsm->row_arena);
}

/* ---- entries that stay local ---- */

typedef struct seq_list {
    uint64_t *seqs;
    size_t n, cap;
} seq_list;

static void keep(seq_list *list, uint64_t seq)
{
    if (seq != 0) {
        MESH_ARRAY_GROW(list->seqs, list->n, list->cap, 64);
        list->seqs[list->n++] = seq;
    }
}

/* Keeps an entry and the message that it quotes or edits. Returns NULL if there is no such entry. */
static const Mesh__Entry *keep_resolved(store_fsm *fsm, const store_chat *chat, seq_list *list, uint64_t seq)
{
    const Mesh__Entry *entry = seq != 0 ? load(fsm, chat, seq) : NULL;
    if (entry == NULL) {
        return NULL;
    }
    keep(list, seq);
    keep(list, entry->kind != MESH__ENTRY_KIND__ENTRY_DELETED ? store_copy_merge_target_seq(entry) : 0);
    return entry;
}

static void keep_last(store_fsm *fsm, const store_chat *chat, seq_list *list, uint64_t seq)
{
    const Mesh__Entry *last = keep_resolved(fsm, chat, list, seq);
    uint64_t plain = last != NULL ? last->plain : 0, timeline = last != NULL ? last->timeline_seq : 0;
    (void)keep_resolved(fsm, chat, list, plain);
    (void)keep_resolved(fsm, chat, list, timeline);
}

static void keep_reported_quotes(store_fsm *fsm, const store_chat *chat, seq_list *list)
{
    store_key key;
    store_key_report(&key, chat->slot, chat->id, 1);
    store_scan scan = store_scan_numbered(fsm->kv, &key);
    while (store_scan_next(&scan)) {
        mesh_arena_reset(fsm->row_arena);
        const Mesh__ReportItem *item = store_scan_unpack(&scan, &mesh__report_item__descriptor, fsm->row_arena);
        keep(list, item != NULL && item->entry != NULL ? store_copy_merge_target_seq(item->entry) : 0);
    }
    store_fsm_close_scan(fsm, &scan);
}

static int compare_seqs(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

store_cold_kept store_cold_select_kept(store_fsm *fsm, mesh_arena *arena, const store_chat *chat)
{
    seq_list list = { 0 };
    keep(&list, chat->deleted_seq + 1);
    keep(&list, chat->metadata_seq > chat->timeline_seq ? chat->metadata_seq : 0);
    keep(&list, chat->picture_seq);
    for (size_t i = 0; i < chat->n_pinned; i++) {
        keep(&list, chat->pinned[i]);
    }
    keep_last(fsm, chat, &list, chat->head_seq);
    for (size_t i = 0; i < chat->n_members; i++) {
        if (chat->members[i]->n_spans > 0 && !store_member_present(chat->members[i])) {
            keep_last(fsm, chat, &list, store_member_end(chat->members[i], chat->head_seq));
        }
    }
    keep_reported_quotes(fsm, chat, &list);
    qsort(list.seqs, list.n, sizeof *list.seqs, compare_seqs);
    store_cold_kept kept = { mesh_arena_alloc(arena, list.n * sizeof *list.seqs), list.n };
    memcpy(kept.seqs, list.seqs, list.n * sizeof *list.seqs);
    free(list.seqs);
    return kept;
}

static int compare_range(const void *range, const void *element)
{
    const store_span *span = range;
    uint64_t seq = *(const uint64_t *)element;
    return (span->from > seq) - (span->to < seq);
}

bool store_cold_select_keeps(store_cold_kept kept, uint64_t first, uint64_t last)
{
    const store_span range = { first, last };
    return kept.n > 0 && bsearch(&range, kept.seqs, kept.n, sizeof *kept.seqs, compare_range) != NULL;
}

/* ---- entries in use ---- */

uint64_t store_cold_select_idle_since(const store_fsm *fsm, const Mesh__Entry *entry)
{
    bool disappears = entry->kind == MESH__ENTRY_KIND__ENTRY_TEXT && entry->expires_ms != 0 && !entry->deleted;
    return disappears || mesh_stream_entry_is_open(entry)
               ? UINT64_MAX
               : mesh_max(store_retention_rules_stored_ms(fsm, entry), entry->used_ms);
}

bool store_cold_select_is_recent(const store_fsm *fsm, uint64_t time_ms)
{
    return time_ms >= fsm->stamp || fsm->stamp - time_ms < STORE_COLD_DAY_MS;
}

void store_cold_select_touch(store_fsm *fsm, const store_chat *chat, Mesh__Entry *entry)
{
    if (fsm->level >= STORE_GROUP_LEVEL_V1 &&
        !store_cold_select_is_recent(fsm, store_cold_select_idle_since(fsm, entry))) {
        entry->used_ms = fsm->stamp;
        store_entry_save(fsm, chat, entry);
    }
}

bool store_cold_select_is_referenced(store_fsm *fsm, const store_chat *chat, uint64_t after, store_span range)
{
    if (chat->head_seq - mesh_min(after, chat->head_seq) > NEW_ENTRIES_MAX) {
        return true;
    }
    for (uint64_t seq = chat->head_seq; seq > after; seq--) {
        const Mesh__Entry *entry = load(fsm, chat, seq);
        uint64_t target = entry != NULL ? store_copy_merge_target_seq(entry) : 0;
        if (range.from <= target && target <= range.to) {
            return true;
        }
    }
    return false;
}

/* ---- blocks ---- */

/* Returns the hash in the entry's own dedupe row, or 0. The rows of requests that created no entry stay local. */
static uint64_t request_hash(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *entry)
{
    store_key key;
    store_key_dedupe(&key, chat->slot, chat->id, entry->sender, entry->client_msg_id);
    const Store__DedupeRow *row = store_row_load(fsm, &key, &store__dedupe_row__descriptor, fsm->row_arena);
    return row != NULL && row->seq == entry->seq ? row->hash : 0;
}

/* Returns the size of the added row, or 0 if the entry is not local. */
static size_t add_entry(store_fsm *fsm, const store_chat *chat, uint64_t seq, Store__ColdBlock *block)
{
    store_key key;
    store_key_entry(&key, chat->slot, chat->id, seq);
    const Mesh__Entry *entry = store_row_load(fsm, &key, &mesh__entry__descriptor, fsm->row_arena);
    if (entry == NULL || entry->seq != seq) {
        return 0;
    }
    size_t size = mesh_wire_size(entry);
    uint8_t *packed = mesh_arena_alloc_uninit(fsm->row_arena, size);
    mesh_wire_pack_to(entry, packed, size);
    block->entries[block->n_entries++] = (ProtobufCBinaryData){ size, packed };
    block->hashes[block->n_hashes++] = request_hash(fsm, chat, entry);
    return size;
}

bool store_cold_select_pack(store_fsm *fsm, const store_chat *chat, uint64_t first, uint64_t last, mesh_buf *plain)
{
    ProtobufCBinaryData entries[STORE_COLD_BLOCK_ENTRIES];
    uint64_t hashes[STORE_COLD_BLOCK_ENTRIES];
    Store__ColdBlock block = STORE__COLD_BLOCK__INIT;
    block.entries = entries;
    block.hashes = hashes;
    if (store_cold_block_is_pack(first)) {
        return store_search_index_pack(fsm, chat, first, last, plain);
    }
    if (!store_cold_block_range_is_valid(first, last)) {
        return false;
    }
    mesh_arena_reset(fsm->row_arena);
    for (size_t i = 0, bytes = 0; i <= last - first; i++) {
        size_t size = add_entry(fsm, chat, first + i, &block);
        bytes += size;
        if (size == 0 || bytes > STORE_COLD_BLOCK_BYTES) {
            return false;
        }
    }
    store_cold_block_pack(&block, plain);
    return fsm->error == MESH_OK;
}
