/* Applies ColdOffload, ColdRecall and ColdSweep. */
#include "store/apply/apply_cold.h"

#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/chat/messages/cold_jobs.h"
#include "store/apply/chat/messages/cold_select.h"
#include "store/apply/cold/cold_block.h"
#include "store/apply/cold/cold_due.h"
#include "store/apply/cold/cold_ids.h"
#include "store/apply/cold/cold_index.h"
#include "store/apply/common/entry.h"
#include "store/apply/retention/retention_rules.h"
#include "store/apply/search/search_index.h"

/* ---- validation ---- */

static bool is_segment(const char *name)
{
    return name[0] != '\0' && strlen(name) <= STORE_COLD_SEGMENT_NAME_MAX;
}

bool store_apply_cold_validate_offload(const Mesh__Msg *msg)
{
    const Mesh__ColdOffload *m = msg->cold_offload;
    return mesh_qid_chat_valid(m->chat) && strcmp(msg->key, m->chat) == 0 && is_segment(m->segment) &&
           store_cold_block_range_is_valid(m->first_seq, m->last_seq) && m->size > 0 &&
           m->size <= STORE_COLD_SEALED_MAX && m->key.len == STORE_COLD_KEY_SIZE && m->hash.len == STORE_COLD_HASH_SIZE;
}

bool store_apply_cold_validate_recall(const Mesh__Msg *msg)
{
    return mesh_qid_chat_valid(msg->cold_recall->chat) && strcmp(msg->key, msg->cold_recall->chat) == 0;
}

bool store_apply_cold_validate_sweep(const Mesh__Msg *msg)
{
    const Mesh__ColdSweep *m = msg->cold_sweep;
    bool of_slot = m->op == MESH__COLD_SWEEP_OP__COLD_SWEEP_ADOPT || m->op == MESH__COLD_SWEEP_OP__COLD_SWEEP_VERIFIED;
    return m->slot < MESH_SLOTS && (of_slot || is_segment(m->segment));
}

uint32_t store_apply_cold_offload_level(const Mesh__Msg *msg)
{
    return store_cold_block_is_pack(msg->cold_offload->first_seq) ? STORE_GROUP_LEVEL_V1_3 : 0;
}

uint32_t store_apply_cold_sweep_level(const Mesh__Msg *msg)
{
    return msg->cold_sweep->op >= MESH__COLD_SWEEP_OP__COLD_SWEEP_DAMAGED ? STORE_GROUP_LEVEL_V1_1 : 0;
}

/* ---- the sweep's rows ---- */

/* Adds the slot's current era to its list. The first era owns the list until another one adopts it. */
static void list_era(store_fsm *fsm, mesh_slot slot, bool adopt)
{
    store_key key;
    store_key_cold_eras(&key, slot);
    const Store__ColdErasRow *old = store_row_load(fsm, &key, &store__cold_eras_row__descriptor, fsm->arena);
    if (old == NULL && adopt) {
        return;
    }
    uint64_t era = store_fsm_era(fsm, slot);
    size_t n = old != NULL ? old->n_eras : 0;
    Store__ColdErasRow row = STORE__COLD_ERAS_ROW__INIT;
    row.owner = old == NULL || adopt ? era : old->owner;
    row.verified_ms = old != NULL ? old->verified_ms : 0;
    row.eras = mesh_arena_alloc(fsm->arena, (n + 1) * sizeof *row.eras);
    for (size_t i = 0; i < n; i++) {
        if (old->eras[i] != era) {
            row.eras[row.n_eras++] = old->eras[i];
        }
    }
    row.eras[row.n_eras++] = era;
    if (adopt || row.n_eras > n) {
        store_rows_pack(fsm->rows, &key, &row, STORE_ROW_ENTRY);
    }
}

/* Counts days instead of storing a deadline, so that a clock jump of any size gains only one day. */
static void count_unused(store_fsm *fsm, mesh_slot slot, const char *segment)
{
    store_key key;
    Store__ColdTrashRow row = STORE__COLD_TRASH_ROW__INIT;
    uint32_t today = (uint32_t)(fsm->stamp / STORE_COLD_DAY_MS);
    store_key_cold_trash(&key, slot, segment);
    if (store_rows_fill(fsm->rows, &key, false, fsm->arena, &row.base) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
    }
    row.days += row.days == 0 || today > row.last_day ? 1 : 0;
    row.last_day = today;
    store_rows_pack(fsm->rows, &key, &row, STORE_ROW_ENTRY);
}

static void forget_unused(store_fsm *fsm, mesh_slot slot, const char *segment)
{
    store_key key;
    store_key_cold_trash(&key, slot, segment);
    store_rows_remove(fsm->rows, &key);
}

static void record_verified(store_fsm *fsm, mesh_slot slot)
{
    store_key key;
    store_key_cold_eras(&key, slot);
    Store__ColdErasRow *row = store_row_load(fsm, &key, &store__cold_eras_row__descriptor, fsm->arena);
    if (row != NULL) {
        row->verified_ms = fsm->stamp;
        store_rows_pack(fsm->rows, &key, row, STORE_ROW_ENTRY);
    }
}

/* A second unreadable block extends the record to the whole segment. */
static void record_damage(store_fsm *fsm, const Mesh__ColdSweep *sweep)
{
    store_key key;
    store_key_cold_damage(&key, (mesh_slot)sweep->slot, sweep->segment);
    const Store__ColdDamageRow *old = store_row_load(fsm, &key, &store__cold_damage_row__descriptor, fsm->arena);
    Store__ColdDamageRow row = STORE__COLD_DAMAGE_ROW__INIT;
    row.block = old == NULL || old->block == sweep->block ? sweep->block : 0;
    if (sweep->op == MESH__COLD_SWEEP_OP__COLD_SWEEP_DAMAGED) {
        store_rows_pack(fsm->rows, &key, &row, STORE_ROW_ENTRY);
    } else if (row.block == sweep->block) {
        store_rows_remove(fsm->rows, &key);
    }
}

void store_apply_cold_sweep(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    (void)answer;
    const Mesh__ColdSweep *sweep = msg->cold_sweep;
    mesh_slot slot = (mesh_slot)sweep->slot;
    if (!store_fsm_owns(fsm, slot)) {
        return;
    }
    if (sweep->op == MESH__COLD_SWEEP_OP__COLD_SWEEP_UNUSED) {
        count_unused(fsm, slot, sweep->segment);
    } else if (sweep->op == MESH__COLD_SWEEP_OP__COLD_SWEEP_FORGET) {
        forget_unused(fsm, slot, sweep->segment);
    } else if (sweep->op == MESH__COLD_SWEEP_OP__COLD_SWEEP_ADOPT) {
        list_era(fsm, slot, true);
    } else if (sweep->op == MESH__COLD_SWEEP_OP__COLD_SWEEP_VERIFIED) {
        record_verified(fsm, slot);
    } else {
        record_damage(fsm, sweep);
    }
}

/* ---- offload ---- */

/* Returns NULL if the block has a malformed entry. */
static Mesh__Entry **unpack_entries(store_fsm *fsm, const Store__ColdBlock *block)
{
    Mesh__Entry **entries = mesh_arena_alloc(fsm->arena, block->n_entries * sizeof *entries);
    for (size_t i = 0; i < block->n_entries; i++) {
        entries[i] = store_fsm_unpack_logged(fsm, store_cold_block_entry(block, i), fsm->arena);
        if (entries[i] == NULL) {
            return NULL;
        }
    }
    return entries;
}

/* Returns this replica's rows as a block, or NULL if they differ from the uploaded ones. */
static const Store__ColdBlock *matching_block(store_fsm *fsm, const store_chat *chat, const Mesh__ColdOffload *ask)
{
    uint8_t hash[STORE_COLD_HASH_SIZE];
    if (ask->first_seq <= chat->expired_seq ||
        !store_cold_select_pack(fsm, chat, ask->first_seq, ask->last_seq, &fsm->scratch)) {
        return NULL;
    }
    const mesh_slice plain = mesh_buf_slice(&fsm->scratch);
    store_cold_block_hash(plain, hash);
    return memcmp(hash, ask->hash.data, sizeof hash) == 0 ? store_cold_block_unpack(plain, fsm->arena) : NULL;
}

static bool must_stay(store_fsm *fsm, const store_chat *chat, const Mesh__ColdOffload *ask, Mesh__Entry *const *entries)
{
    const store_span range = { ask->first_seq, ask->last_seq };
    uint64_t idle_since = 0;
    for (size_t i = 0; i <= range.to - range.from; i++) {
        idle_since = mesh_max(idle_since, store_cold_select_idle_since(fsm, entries[i]));
    }
    if (idle_since == UINT64_MAX ||
        store_cold_select_keeps(store_cold_select_kept(fsm, fsm->arena, chat), range.from, range.to)) {
        return true;
    }
    /* The outbox may still need an entry for the quote in a new reply. A reply to an old entry sets its used_ms and so
     * changes the hash, but an operator can also offload recent entries. */
    return ask->head_seq != 0 && store_cold_select_is_recent(fsm, idle_since) &&
           store_cold_select_is_referenced(fsm, chat, ask->head_seq, range);
}

static void remove_row(store_fsm *fsm, const store_key *key, size_t value_size)
{
    store_rows_remove(fsm->rows, key);
    store_kv_deleted(fsm->kv, store_key_slice(key), key->size + value_size);
}

/* Deletes the rows of the block's entries, and completes `row`. Returns false if they must stay local. */
static bool offload_entries(store_fsm *fsm, store_chat *chat, const Mesh__ColdOffload *ask,
                            const Store__ColdBlock *block, Store__ColdBlockRow *row)
{
    Mesh__Entry **entries = unpack_entries(fsm, block);
    if (entries == NULL || must_stay(fsm, chat, ask, entries)) {
        return false;
    }
    for (size_t i = 0; i < block->n_entries; i++) {
        store_key key;
        store_key_entry(&key, chat->slot, chat->id, entries[i]->seq);
        remove_row(fsm, &key, block->entries[i].len);
        if (block->hashes[i] != 0) {
            store_key_dedupe(&key, chat->slot, chat->id, entries[i]->sender, entries[i]->client_msg_id);
            remove_row(fsm, &key, sizeof block->hashes[i]);
        }
    }
    store_cold_ids_add(fsm, chat, row, block, entries);
    row->stored_ms = store_retention_rules_stored_ms(fsm, entries[0]);
    store_cold_index_summarize(fsm, row, entries, block->n_entries);
    if (row->last_seq > chat->cold_seq) {
        chat->cold_seq = row->last_seq;
        store_cold_due_offloaded(fsm, chat);
    }
    return true;
}

static bool offload(store_fsm *fsm, store_chat *chat, const Mesh__ColdOffload *ask)
{
    const Store__ColdBlock *block = store_cold_select_allows(fsm, chat) ? matching_block(fsm, chat, ask) : NULL;
    if (block == NULL) {
        return false;
    }
    Store__ColdBlockRow row = STORE__COLD_BLOCK_ROW__INIT;
    row.first_seq = ask->first_seq;
    row.last_seq = ask->last_seq;
    row.segment = ask->segment;
    row.offset = ask->offset;
    row.size = ask->size;
    row.key = ask->key;
    if (store_cold_block_is_pack(row.first_seq)) {
        store_search_index_offload(fsm, chat, &row);
    } else if (!offload_entries(fsm, chat, ask, block, &row)) {
        return false;
    }
    store_key key;
    store_key_cold_block(&key, chat->slot, chat->id, row.first_seq);
    store_rows_pack(fsm->rows, &key, &row, STORE_ROW_ENTRY);
    store_chat_save(chat, fsm->rows);
    list_era(fsm, chat->slot, false);
    forget_unused(fsm, chat->slot, ask->segment);
    return true;
}

/* ---- recall ---- */

static bool restore_entries(store_fsm *fsm, store_chat *chat, const Store__ColdBlockRow *row,
                            const Store__ColdBlock *block)
{
    Mesh__Entry **entries = unpack_entries(fsm, block);
    if (entries == NULL) {
        return false;
    }
    fsm->slot = chat->slot;
    for (size_t i = 0; i < block->n_entries; i++) {
        Mesh__Entry *entry = entries[i];
        entry->used_ms = fsm->stamp;
        store_entry_save(fsm, chat, entry);
        if (block->hashes[i] != 0) {
            store_entry_dedupe_save(fsm, chat->id, entry->sender, entry->client_msg_id, block->hashes[i], entry->seq);
        }
    }
    store_cold_ids_remove(fsm, chat, row, block, entries);
    store_chat_save(chat, fsm->rows);
    return true;
}

/* Returns false if the sealed block is unusable. */
static bool restore(store_fsm *fsm, store_chat *chat, const Store__ColdBlockRow *row, const Mesh__ColdRecall *ask)
{
    const mesh_slice sealed = { ask->sealed.data, ask->sealed.len };
    const Store__ColdBlock *block = ask->lost ? NULL : store_cold_block_decode(row, sealed, fsm->arena);
    if (block == NULL && !ask->lost) {
        return false;
    }
    if (store_cold_block_is_pack(row->first_seq)) {
        store_search_index_restore(fsm, chat, row, block);
    } else if (ask->lost) { /* a cold block is no longer than a block of the search index */
        store_search_index_changed(fsm, chat, row->first_seq);
        store_search_index_changed(fsm, chat, row->last_seq);
    } else {
        return restore_entries(fsm, chat, row, block);
    }
    return true;
}

static bool recall(store_fsm *fsm, store_chat *chat, const Mesh__ColdRecall *ask)
{
    store_key key;
    mesh_slice value;
    store_key_cold_block(&key, chat->slot, chat->id, ask->first_seq);
    mesh_err err = store_rows_get(fsm->rows, &key, false, &value);
    const Store__ColdBlockRow *row = err == MESH_OK ? store_cold_index_unpack(value, fsm->arena) : NULL;
    fsm->error = row != NULL || err == MESH_NOT_FOUND ? fsm->error : MESH_CORRUPT;
    if (row == NULL || chat->deleted || strcmp(row->segment, ask->segment) != 0 || row->offset != ask->offset) {
        return false;
    }
    if (!restore(fsm, chat, row, ask)) {
        return false;
    }
    store_cold_index_remove(fsm, chat, row);
    return true;
}

/* ---- the queue ---- */

void store_apply_cold_block(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    (void)answer;
    store_cold_op **end = &fsm->entry.cold_ops;
    while (*end != NULL) {
        end = &(*end)->next;
    }
    *end = mesh_arena_alloc(fsm->arena, sizeof **end);
    (*end)->msg = msg;
}

void store_apply_cold_settle(store_fsm *fsm)
{
    for (store_cold_op *op = fsm->entry.cold_ops; op != NULL && fsm->error == MESH_OK; op = op->next) {
        store_chat *chat = NULL;
        const Mesh__Msg *msg = op->msg;
        bool owned = store_fsm_owns_id(fsm, msg->key);
        mesh_err err = owned ? store_chats_get(fsm->chats, msg->key, &chat) : MESH_NOT_FOUND;
        fsm->error = err == MESH_OK || err == MESH_NOT_FOUND ? fsm->error : MESH_CORRUPT;
        if (msg->body_case == MESH__MSG__BODY_COLD_OFFLOAD) {
            op->applied = err == MESH_OK && offload(fsm, chat, msg->cold_offload);
            /* The log now holds the key of a rejected block, whose text may have been deleted since the upload. */
            fsm->entry.needs_purge = fsm->entry.needs_purge || !op->applied;
        } else if (owned) {
            op->applied = err == MESH_OK && recall(fsm, chat, msg->cold_recall);
            store_cold_jobs_resume(fsm, msg->key, msg->cold_recall->first_seq);
        }
    }
}
