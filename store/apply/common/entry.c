/* Builds responses, maintains the dedupe rows that make requests idempotent, and reads and stores chat entries. */
#include "store/apply/common/entry.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "mesh/msg/dedupe_hash.h"
#include "mesh/os/log.h"
#include "mesh/version.h"
#include "store/apply/cold/cold_due.h"
#include "store/apply/cold/cold_ids.h"
#include "store/apply/cold/cold_index.h"
#include "store/apply/cold/cold_miss.h"
#include "store/apply/common/entry_resolve.h"
#include "store/apply/common/names.h"
#include "store/apply/model/admin.h"
#include "store/apply/model/fsm_state.h"
#include "store/apply/model/metrics.h"
#include "store/apply/retention/retention_rules.h"
#include "store/apply/retention/trusted_time.h"
#include "store/apply/search/search_index.h"
#include "store/apply/webhooks/webhook_queue.h"

/* Casts away const for the char * fields of protobuf structs, which are never written through. */
static char *borrowed(const char *s)
{
    return (char *)(uintptr_t)s;
}

/* ---- responses ---- */

void store_entry_respond_fault(mesh_arena *arena, Mesh__Msg *answer, mesh_fault code)
{
    Mesh__Fault *fault = mesh_arena_alloc(arena, sizeof *fault);
    mesh__fault__init(fault);
    fault->code = (uint32_t)code;
    fault->after_ms = mesh_fault_get(fault->code)->after_ms;
    answer->body_case = MESH__MSG__BODY_FAULT;
    answer->fault = fault;
}

void store_entry_respond_detail(mesh_arena *arena, Mesh__Msg *answer, mesh_fault code, const char *detail)
{
    store_entry_respond_fault(arena, answer, code);
    answer->fault->detail = borrowed(detail);
}

void store_entry_respond_elsewhere(mesh_arena *arena, Mesh__Msg *answer)
{
    store_entry_respond_fault(arena, answer, FAULT_UNAVAILABLE);
    answer->fault->after_ms = STORE_SLOT_RETRY_MS;
}

void store_entry_respond_corrupt(store_fsm *fsm, mesh_arena *arena, Mesh__Msg *answer)
{
    fsm->error = MESH_CORRUPT;
    store_entry_respond_fault(arena, answer, FAULT_UNAVAILABLE);
}

void store_entry_respond_done(mesh_arena *arena, Mesh__Msg *answer)
{
    answer->done = mesh_arena_alloc(arena, sizeof *answer->done);
    mesh__done__init(answer->done);
    answer->body_case = MESH__MSG__BODY_DONE;
}

/* ---- deduplication ---- */

uint64_t store_entry_dedupe_hash(store_fsm *fsm, Mesh__Msg__BodyCase kind, const void *request)
{
    return mesh_dedupe_hash_all(fsm->hash_key, kind, request, &fsm->scratch);
}

uint64_t store_entry_dedupe_deleted(store_fsm *fsm, const char *chat_id, const char *user, const char *client_msg_id)
{
    store_chat *chat;
    store_key key;
    if (store_chats_get(fsm->chats, chat_id, &chat) != MESH_OK || chat->deleted_seq == 0) {
        return 0;
    }
    store_key_dedupe(&key, chat->slot, chat_id, user, client_msg_id);
    const Store__DedupeRow *row = store_row_load(fsm, &key, &store__dedupe_row__descriptor, fsm->arena);
    uint64_t seq = row != NULL ? row->seq : store_cold_ids_find(fsm, chat_id, user, client_msg_id).deleted_seq;
    return seq <= chat->deleted_seq ? seq : 0;
}

/* Returns true, and fails the request, if its dedupe row may be in a cold block. */
static bool dedupe_is_cold(store_fsm *fsm, const char *chat, const char *user, const char *client_msg_id,
                           Mesh__Msg *answer)
{
    store_cold_id id = store_cold_ids_find(fsm, chat, user, client_msg_id);
    if (id.deleted_seq != 0 && !fsm->message.imports) {
        store_entry_respond_detail(fsm->arena, answer, FAULT_CONFLICT, FAULT_DETAIL_OLD_ID);
        return true;
    }
    const uint64_t seq = id.seq != 0 ? id.seq : id.possible_seq;
    if (seq == 0 || !store_cold_miss_require(fsm, chat, seq)) {
        return false;
    }
    store_entry_respond_fault(fsm->arena, answer, FAULT_UNAVAILABLE);
    return true;
}

bool store_entry_dedupe_check(store_fsm *fsm, const char *chat, const char *user, const char *client_msg_id,
                              uint64_t hash, Mesh__Msg *answer)
{
    store_key key;
    const Store__DedupeRow *old;
    store_key_dedupe(&key, fsm->slot, chat, user, client_msg_id);
    mesh_err err = store_rows_read(fsm->rows, &key, &store__dedupe_row__descriptor, fsm->arena, &old);
    if (err == MESH_NOT_FOUND) {
        return dedupe_is_cold(fsm, chat, user, client_msg_id, answer);
    }
    if (err != MESH_OK) {
        store_entry_respond_corrupt(fsm, fsm->arena, answer);
        return true;
    }
    if (store_entry_dedupe_deleted(fsm, chat, user, client_msg_id) != 0) {
        if (fsm->message.imports) {
            return false; /* an import may be repeated after its chat was deleted */
        }
        store_entry_respond_detail(fsm->arena, answer, FAULT_CONFLICT, FAULT_DETAIL_OLD_ID);
        return true;
    }
    Mesh__Entry *entry;
    if (store_retention_rules_is_expired(fsm, chat, old->seq)) {
        return false; /* the original request's entry has expired, so treat this as a new request */
    }
    if (old->hash != hash) {
        mesh_stats_add(fsm->stats, STORE_M_CONFLICTS, 1);
        store_entry_respond_fault(fsm->arena, answer, FAULT_CONFLICT);
        return true;
    }
    err = store_entry_read_unresolved(fsm, fsm->arena, fsm->slot, chat, old->seq, STORE_ON_COLD_FAIL, &entry);
    /* The ack does not need the quoted or edited message. */
    err = err == MESH_OK ? store_entry_resolve_fill(fsm, fsm->arena, STORE_ON_COLD_SKIP, entry) : err;
    if (err == MESH_OK) {
        store_entry_respond_sent(fsm, entry, client_msg_id, true, answer);
        /* After an edit, a short retry can read a long text, and a plain direct message has no payer. */
        answer->sent->bytes = entry->edited_ms != 0 && mesh_id_is_direct(chat) ? (uint32_t)entry->body.len : 0;
    } else {
        store_entry_respond_missing(fsm, err, chat, old->seq, answer);
    }
    return true;
}

bool store_entry_dedupe_exists(store_fsm *fsm, const char *chat, const char *user, const char *client_msg_id)
{
    store_key key;
    store_key_dedupe(&key, fsm->slot, chat, user, client_msg_id);
    const Store__DedupeRow *row = store_row_load(fsm, &key, &store__dedupe_row__descriptor, fsm->arena);
    store_cold_id id = { 0 };
    if (row != NULL) {
        id.seq = row->seq;
    } else {
        id = store_cold_ids_find(fsm, chat, user, client_msg_id);
    }
    if (id.possible_seq != 0) {
        (void)store_cold_miss_require(fsm, chat, id.possible_seq);
    }
    return id.seq != 0 && !store_retention_rules_is_expired(fsm, chat, id.seq);
}

void store_entry_dedupe_save(store_fsm *fsm, const char *chat, const char *user, const char *client_msg_id,
                             uint64_t hash, uint64_t seq)
{
    Store__DedupeRow row = STORE__DEDUPE_ROW__INIT;
    row.seq = seq;
    row.hash = hash;
    store_key key;
    store_key_dedupe(&key, fsm->slot, chat, user, client_msg_id);
    store_rows_pack(fsm->rows, &key, &row, STORE_ROW_ENTRY);
}

/* ---- chat entries ---- */

/* Call after a lookup has found no row. Returns MESH_NOT_FOUND if the row really does not exist, and MESH_CORRUPT if
 * a database file is missing. Danger: LevelDB's get reports the keys of a missing file as not found, and only an
 * iterator reports the error. */
static mesh_err confirm_absent(store_fsm *fsm, const store_key *key)
{
    bool found;
    return store_scan_any(fsm->kv, key, &found) != MESH_OK || found ? MESH_CORRUPT : MESH_NOT_FOUND;
}

mesh_err store_entry_confirm_absent(store_fsm *fsm, const char *chat, uint64_t seq)
{
    mesh_slot slot = mesh_id_slot(fsm->hash_key, chat);
    store_key keys[3];
    mesh_err err = MESH_OK;
    store_key_entry(&keys[0], slot, chat, seq);
    store_key_legacy_copy(&keys[1], slot, chat, seq);
    store_key_copy(&keys[2], slot, chat, seq);
    for (size_t i = 0; i < 3 && err == MESH_OK; i++) {
        bool found;
        err = store_scan_any(fsm->kv, &keys[i], &found);
    }
    return err == MESH_OK ? MESH_NOT_FOUND : MESH_CORRUPT;
}

void store_entry_log_missing(store_fsm *fsm, const char *chat, uint64_t seq)
{
    if (store_retention_rules_is_expired(fsm, chat, seq) || store_cold_index_find(fsm, chat, seq) != NULL) {
        return;
    }
    mesh_stats_add(fsm->stats, STORE_M_ABSENT, 1);
    if (!fsm->absent_logged) {
        fsm->absent_logged = true;
        mesh_log(MESH_ERROR, "entry_absent", "shard=%u chat=%s seq=%" PRIu64 " reason=%s next=%s", fsm->shard, chat,
                 seq, "a row references a missing entry, and every replica has the same rows",
                 "requests continue without the missing entry; logged only once, see parley_store_absent_rows_total");
    }
}

void store_entry_respond_missing(store_fsm *fsm, mesh_err err, const char *chat, uint64_t seq, Mesh__Msg *answer)
{
    if (err == MESH_NOT_FOUND) {
        store_entry_log_missing(fsm, chat, seq);
        store_entry_respond_fault(
            fsm->arena, answer, store_retention_rules_is_expired(fsm, chat, seq) ? FAULT_NOT_FOUND : FAULT_UNAVAILABLE);
    } else {
        store_entry_respond_corrupt(fsm, fsm->arena, answer);
    }
}

static mesh_err find_entry(store_fsm *fsm, mesh_arena *arena, mesh_slot slot, const char *chat, uint64_t seq,
                           store_on_cold on_cold, Mesh__Entry **entry_p)
{
    store_key key;
    store_key_entry(&key, slot, chat, seq);
    Mesh__Entry *entry;
    mesh_err err = store_rows_read(fsm->rows, &key, &mesh__entry__descriptor, arena, &entry);
    mesh_slice cached;
    if (err == MESH_NOT_FOUND && store_cold_miss_lookup(fsm, chat, seq, on_cold, &cached)) {
        entry = store_row_unpack(cached, &mesh__entry__descriptor, arena);
        err = entry != NULL ? MESH_OK : MESH_CORRUPT;
    }
    if (err == MESH_OK) {
        entry->chat = mesh_arena_strdup(arena, chat);
        *entry_p = entry;
    }
    return err;
}

mesh_err store_entry_read_unresolved(store_fsm *fsm, mesh_arena *arena, mesh_slot slot, const char *chat, uint64_t seq,
                                     store_on_cold on_cold, Mesh__Entry **entry_p)
{
    mesh_err err = find_entry(fsm, arena, slot, chat, seq, on_cold, entry_p);
    if (err == MESH_NOT_FOUND && store_cold_index_find(fsm, chat, seq) == NULL) {
        store_key key;
        store_key_entry(&key, slot, chat, seq);
        err = confirm_absent(fsm, &key);
    }
    return err;
}

mesh_err store_entry_read(store_fsm *fsm, mesh_arena *arena, mesh_slot slot, const char *chat, uint64_t seq,
                          store_on_cold on_cold, Mesh__Entry **entry_p)
{
    mesh_err err = store_entry_read_unresolved(fsm, arena, slot, chat, seq, on_cold, entry_p);
    return err == MESH_OK ? store_entry_resolve_fill(fsm, arena, on_cold, *entry_p) : err;
}

mesh_err store_entry_read_count(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, uint64_t seq,
                                uint64_t *count_p)
{
    Mesh__Entry *entry;
    const Store__ColdBlockRow *block = seq <= chat->cold_seq ? store_cold_index_find(fsm, chat->id, seq) : NULL;
    if (block != NULL) {
        *count_p = store_cold_index_count(block, seq);
        return MESH_OK;
    }
    mesh_err err = store_entry_read_unresolved(fsm, arena, chat->slot, chat->id, seq, STORE_ON_COLD_FAIL, &entry);
    *count_p = err == MESH_OK ? entry->count : 0;
    return err;
}

/* Reads this shard's legacy copy (store/apply/user/inbox/inbox_legacy.h) of an entry whose chat is on another shard.
 * Such a copy exists if the chat moved away from this shard, or if many inboxes on this shard share one long entry. */
static mesh_err find_copy(store_fsm *fsm, mesh_arena *arena, mesh_slot slot, const char *chat, uint64_t seq,
                          Mesh__Entry **entry_p)
{
    store_key key;
    store_key_legacy_copy(&key, slot, chat, seq);
    Mesh__Entry *entry;
    mesh_err err = store_rows_read(fsm->rows, &key, &mesh__entry__descriptor, arena, &entry);
    if (err == MESH_OK) {
        entry->chat = mesh_arena_strdup(arena, chat);
        *entry_p = entry;
    }
    return err;
}

mesh_err store_entry_read_row(store_fsm *fsm, mesh_arena *arena, const char *chat, uint64_t seq, store_on_cold on_cold,
                              Mesh__Entry **entry_p)
{
    mesh_slot slot = mesh_id_slot(fsm->hash_key, chat);
    mesh_err err = find_entry(fsm, arena, slot, chat, seq, on_cold, entry_p);
    return err == MESH_NOT_FOUND ? find_copy(fsm, arena, slot, chat, seq, entry_p) : err;
}

mesh_err store_entry_read_referenced(store_fsm *fsm, mesh_arena *arena, const char *chat, uint64_t seq,
                                     store_on_cold on_cold, Mesh__Entry **entry_p)
{
    mesh_err err = store_entry_read_row(fsm, arena, chat, seq, on_cold, entry_p);
    if (err == MESH_OK) {
        err = store_entry_resolve_fill(fsm, arena, on_cold, *entry_p);
    } else if (err == MESH_NOT_FOUND) {
        err = store_entry_confirm_absent(fsm, chat, seq);
    }
    return err;
}

Mesh__Entry *store_entry_new(store_fsm *fsm, Mesh__EntryKind kind, const char *sender, const char *sender_name,
                             const char *client_msg_id)
{
    Mesh__Entry *entry = mesh_arena_alloc(fsm->arena, sizeof *entry);
    mesh__entry__init(entry);
    entry->kind = kind;
    entry->sender = borrowed(sender);
    entry->sender_name = borrowed(sender_name);
    entry->sender_alias = sender_name[0] != '\0' && store_names_is_alias(fsm);
    entry->client_msg_id = borrowed(client_msg_id);
    return entry;
}

void store_entry_enqueue(store_fsm *fsm, Mesh__Entry *entry)
{
    assert(fsm->entry.n_pending < STORE_ENTRY_OUTBOX_ITEMS + STORE_ENTRY_NOTICE_ITEMS);
    fsm->pending[fsm->entry.n_pending++] = (store_pending_entry){
        .entry = entry,
        .trace = fsm->message.trace,
        .blocks_everywhere = fsm->message.blocks_everywhere,
    };
}

void store_entry_save(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *entry)
{
    static char none[] = "";
    store_key key;
    Mesh__Quote quote;
    Mesh__Entry row = store_entry_resolve_row(entry, &quote);
    row.chat = none; /* the row's key already contains the chat ID */
    store_key_entry(&key, chat->slot, chat->id, entry->seq);
    store_rows_pack(fsm->rows, &key, &row, STORE_ROW_ENTRY);
}

uint64_t store_entry_next_id(store_fsm *fsm)
{
    store_trusted_time_observe(fsm);
    uint64_t id = fsm->stamp << 22 | (uint64_t)(fsm->shard & 1023) << 12;
    fsm->last_id = id > fsm->last_id ? id : fsm->last_id + 1;
    return fsm->last_id;
}

/* Records in the entry what lets readers skip it (store/apply/read/message_finder.h). */
static void link_entry(store_chat *chat, Mesh__Entry *entry)
{
    if (!store_chat_previews(entry)) {
        entry->plain = chat->preview_seq;
        entry->timeline_seq = chat->timeline_seq != chat->preview_seq ? chat->timeline_seq : 0;
    } else if (entry->thread_only) {
        entry->timeline_seq = chat->timeline_seq;
        chat->preview_seq = entry->seq;
    } else {
        chat->preview_seq = chat->timeline_seq = entry->seq;
    }
}

void store_entry_append(store_fsm *fsm, store_chat *chat, Mesh__Entry *entry)
{
    entry->seq = ++chat->head_seq;
    entry->id = store_entry_next_id(fsm);
    entry->stored_ms = store_trusted_time_of_new(fsm, entry->id);
    bool past = entry->ts_ms != 0;
    entry->imported = past && fsm->message.imports;
    entry->ts_ms = past ? entry->ts_ms : fsm->stamp;
    bool in_room = entry->kind == MESH__ENTRY_KIND__ENTRY_TEXT && !entry->thread_only;
    entry->count = chat->head_count + (in_room && !past && !entry->silent ? 1 : 0);
    chat->head_count = entry->count;
    chat->head_id = entry->id;
    chat->head_ts = entry->ts_ms;
    link_entry(chat, entry);
    entry->channel = chat->channel &&
                     (entry->kind == MESH__ENTRY_KIND__ENTRY_CREATED || entry->kind == MESH__ENTRY_KIND__ENTRY_ADDED ||
                      entry->kind == MESH__ENTRY_KIND__ENTRY_ROLE || entry->kind == MESH__ENTRY_KIND__ENTRY_RULES);
    entry->chat_encrypted = chat->epoch != 0;
    if (fsm->message.api_key != NULL) {
        store_admin_mark_entry(fsm, chat, entry);
    }
    store_retention_rules_copy_to_entry(fsm, chat, entry);
    entry->shared = fsm->level >= STORE_GROUP_LEVEL_CONVERSATION && chat->n_members >= STORE_COPY_USERS;
    store_entry_save(fsm, chat, entry);
    store_search_index_appended(fsm, chat);
    store_cold_due_appended(fsm, chat);
    if (in_room) {
        chat->last_seq = entry->seq;
        chat->last_by = store_chat_member(chat, entry->sender);
    }
    if (fsm->level >= STORE_GROUP_LEVEL_CONVERSATION) {
        store_names_record_sender(fsm, chat, entry);
        store_names_fill_users(fsm, fsm->arena, chat, entry);
    }
    entry->chat = mesh_arena_strdup(fsm->arena, chat->id);
    store_entry_enqueue(fsm, entry);
    store_webhook_queue_entry(fsm, chat, entry);
    mesh_stats_add(fsm->stats, STORE_M_MESSAGES, 1);
}

void store_entry_respond_sent(store_fsm *fsm, const Mesh__Entry *entry, const char *client_msg_id, bool dup,
                              Mesh__Msg *answer)
{
    Mesh__Sent *sent = mesh_arena_alloc(fsm->arena, sizeof *sent);
    mesh__sent__init(sent);
    sent->chat = entry->chat;
    sent->seq = entry->seq;
    sent->id = entry->id;
    sent->ts_ms = entry->ts_ms;
    sent->dup = dup;
    sent->durable = borrowed(fsm->durable);
    sent->client_msg_id = borrowed(client_msg_id);
    answer->body_case = MESH__MSG__BODY_SENT;
    answer->sent = sent;
    if (dup) {
        mesh_stats_add(fsm->stats, STORE_M_DUPS, 1);
    }
}

static void respond_head(store_fsm *fsm, const store_chat *chat, const char *client_msg_id, bool dup, Mesh__Msg *answer)
{
    Mesh__Entry head = MESH__ENTRY__INIT;
    head.chat = mesh_arena_strdup(fsm->arena, chat->id);
    head.seq = chat->head_seq;
    head.id = chat->head_id;
    head.ts_ms = chat->head_ts;
    store_entry_respond_sent(fsm, &head, client_msg_id, dup, answer);
}

void store_entry_respond_head(store_fsm *fsm, const store_chat *chat, const char *client_msg_id, Mesh__Msg *answer)
{
    respond_head(fsm, chat, client_msg_id, true, answer);
}

void store_entry_respond_changed(store_fsm *fsm, const store_chat *chat, const char *client_msg_id, Mesh__Msg *answer)
{
    respond_head(fsm, chat, client_msg_id, false, answer);
}

/* ---- a user's position in a chat ---- */

mesh_err store_entry_user_chat(store_fsm *fsm, mesh_arena *arena, const store_key *key, bool hot,
                               Store__UserChatRow *position)
{
    store__user_chat_row__init(position);
    return store_rows_fill(fsm->rows, key, hot, arena, &position->base);
}

mesh_err store_entry_position(store_fsm *fsm, mesh_arena *arena, mesh_slot slot, const char *user, const char *chat,
                              uint64_t *last_seq_p, uint64_t *inbox_seq_p)
{
    Store__UserChatRow position;
    store_key key;
    store_key_user_chat(&key, slot, user, chat);
    mesh_err err = store_entry_user_chat(fsm, arena, &key, false, &position);
    *last_seq_p = err == MESH_OK ? position.last_seq : 0;
    *inbox_seq_p = err == MESH_OK ? position.inbox_seq : 0;
    return err;
}

bool store_entry_user_has_chat(const Store__UserChatRow *row)
{
    return row->last_seq > 0 || row->roster_version > 0;
}

bool store_entry_user_is_subscriber(const Store__UserChatRow *row)
{
    return row->roster_version > 0 && row->news_seq >= row->last_seq;
}
