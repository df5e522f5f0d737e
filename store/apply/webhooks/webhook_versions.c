/* Writes and deletes the copies. store/apply/read/read_webhook_job.c reads them. */
#include "store/apply/webhooks/webhook_versions.h"

#include <string.h>

#include "mesh/base/num.h"
#include "mesh/msg/entry_blank.h"
#include "mesh/msg/stream_entry.h"
#include "mesh/version.h"

static char none[] = "";

bool store_webhook_versions_is_version(const Mesh__Entry *entry)
{
    switch (entry->kind) {
    case MESH__ENTRY_KIND__ENTRY_TEXT:
        return !mesh_stream_entry_is_start(entry);
    case MESH__ENTRY_KIND__ENTRY_EDITED:
        return !entry->repeats_end;
    case MESH__ENTRY_KIND__ENTRY_DELETED:
        return entry->n_users == 0; /* not `for_me` */
    default:
        return entry->chat_deleted;
    }
}

bool store_webhook_versions_is_current(const Mesh__Entry *message, uint64_t seq)
{
    return !message->deleted && message->edited_seq <= seq;
}

uint64_t store_webhook_versions_cutoff(uint64_t now_ms)
{
    return now_ms - mesh_min(now_ms, STORE_WEBHOOK_VERSIONS_KEEP_MS);
}

static Mesh__Entry *load_message(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, uint64_t seq)
{
    store_key key;
    store_key_entry(&key, chat->slot, chat->id, seq);
    return store_row_load(fsm, &key, &mesh__entry__descriptor, arena);
}

static size_t row_size(const store_key *key, const Mesh__HookCopy *copy)
{
    return key->size + mesh_wire_size(copy);
}

void store_webhook_versions_note_uncopied(mesh_arena *arena, Mesh__HookNews *cursor, uint64_t seq)
{
    if (cursor->uncopied == NULL) {
        cursor->uncopied = mesh_arena_alloc(arena, sizeof *cursor->uncopied);
        mesh__hook_gap__init(cursor->uncopied);
        cursor->uncopied->first_seq = seq;
    }
    cursor->uncopied->first_seq = mesh_min(cursor->uncopied->first_seq, seq);
    cursor->uncopied->last_seq = mesh_max(cursor->uncopied->last_seq, seq);
}

/* ---- writing ---- */

/* Returns the entry without what is filled in when it is read. The result borrows from `entry`. */
static Mesh__Entry *strip(store_fsm *fsm, const Mesh__Entry *entry)
{
    Mesh__Entry *stripped = mesh_arena_alloc(fsm->arena, sizeof *stripped);
    *stripped = *entry;
    stripped->chat = stripped->sender_name = none;
    stripped->sender_alias = false;
    stripped->n_user_names = 0;
    if (entry->quote != NULL) {
        stripped->quote = mesh_arena_alloc(fsm->arena, sizeof *stripped->quote);
        mesh__quote__init(stripped->quote);
        stripped->quote->seq = entry->quote->seq;
        stripped->quote->closed = entry->quote->closed;
    }
    return stripped;
}

static bool has_room_for_partial(const Mesh__HookCopy *copy, const Mesh__Entry *message)
{
    return copy->n_partials < STORE_WEBHOOK_VERSIONS_PARTIALS &&
           mesh_wire_size(copy) + mesh_wire_size(message) <= STORE_WEBHOOK_VERSIONS_PARTIAL_BYTES;
}

void store_webhook_versions_note_stream(store_fsm *fsm, const Mesh__Entry *message)
{
    if (message != NULL && message->pieces == 0 && message->n_attachments == 0 && message->metadata[0] == '\0') {
        return;
    }
    Mesh__HookCopy *copy = fsm->entry.deleted_streams;
    if (copy == NULL) {
        copy = fsm->entry.deleted_streams = mesh_arena_alloc(fsm->arena, sizeof *copy);
        mesh__hook_copy__init(copy);
        copy->partials = mesh_arena_alloc(fsm->arena, STORE_WEBHOOK_VERSIONS_PARTIALS * sizeof *copy->partials);
    }
    if (message != NULL && has_room_for_partial(copy, message)) {
        copy->partials[copy->n_partials++] = strip(fsm, message);
    } else {
        copy->lacks_partials = true;
    }
}

/* The end of a stream is sent as its message, under the seq of the end. */
static Mesh__Entry *version_of(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *entry)
{
    if (!entry->ends_stream) {
        return strip(fsm, entry);
    }
    Mesh__Entry *message = load_message(fsm, fsm->arena, chat, entry->ref_seq);
    if (message == NULL) {
        return NULL;
    }
    message->seq = entry->seq;
    message->ref_seq = entry->ref_seq;
    return strip(fsm, message);
}

void store_webhook_versions_add(store_fsm *fsm, const store_chat *chat, const char *hook, const Mesh__Entry *entry,
                                Mesh__HookNews *cursor)
{
    Mesh__HookCopy copy = MESH__HOOK_COPY__INIT;
    if (fsm->entry.deleted_streams != NULL) {
        copy = *fsm->entry.deleted_streams;
    }
    copy.entry = entry->erased ? NULL : version_of(fsm, chat, entry);
    copy.copied_ms = fsm->stamp;
    const Mesh__Entry *patched = entry->metadata_only ? load_message(fsm, fsm->arena, chat, entry->ref_seq) : NULL;
    char *authors[2];
    if (patched != NULL) {
        copy.authors = authors;
        authors[copy.n_authors++] = patched->sender;
    }
    if (patched != NULL && patched->forwarded != NULL) {
        authors[copy.n_authors++] = patched->forwarded->sender;
    }
    store_key key;
    store_key_webhook_copy(&key, chat->slot, chat->id, hook, entry->seq);
    const size_t size = row_size(&key, &copy);
    if (copy.entry == NULL || cursor->copied_bytes + size > STORE_WEBHOOK_VERSIONS_BYTES) {
        store_webhook_versions_note_uncopied(fsm->arena, cursor, entry->seq);
        return;
    }
    cursor->copied_bytes += size;
    store_rows_pack(fsm->rows, &key, &copy, STORE_ROW_ENTRY);
}

/* ---- deleting ---- */

/* Reads a copy into fsm->row_arena. Unlike a scan, this sees the writes and deletions of the current log entry. */
static Mesh__HookCopy *load_copy(store_fsm *fsm, const store_key *key)
{
    mesh_arena_reset(fsm->row_arena);
    return store_row_load(fsm, key, &mesh__hook_copy__descriptor, fsm->row_arena);
}

static void delete_copy(store_fsm *fsm, const store_key *key, const Mesh__HookCopy *copy, Mesh__HookNews *cursor)
{
    cursor->copied_bytes -= mesh_min(cursor->copied_bytes, row_size(key, copy));
    store_rows_remove(fsm->rows, key);
}

/* A purge rewrites nearly all files, so only a copy whose text the chat no longer has starts one. If the message
 * changes later, the purge for that change covers the deleted copy too. */
static bool needs_purge(store_fsm *fsm, const store_chat *chat, const Mesh__HookCopy *copy)
{
    const Mesh__Entry *version = copy->entry;
    if (chat == NULL || version == NULL || copy->n_partials > 0) {
        return true;
    }
    if (version->kind != MESH__ENTRY_KIND__ENTRY_TEXT && version->kind != MESH__ENTRY_KIND__ENTRY_EDITED) {
        return false;
    }
    const uint64_t seq = version->ref_seq != 0 ? version->ref_seq : version->seq;
    const Mesh__Entry *message = seq > chat->expired_seq ? load_message(fsm, fsm->row_arena, chat, seq) : NULL;
    return message == NULL || !store_webhook_versions_is_current(message, version->seq);
}

void store_webhook_versions_acknowledge(store_fsm *fsm, const store_chat *chat, const Mesh__HookDone *done,
                                        Mesh__HookNews *cursor)
{
    if (cursor->uncopied != NULL && cursor->uncopied->last_seq <= done->upto) {
        cursor->uncopied = NULL;
    }
    if (cursor->copied_bytes == 0) {
        return;
    }
    store_key key;
    store_key_webhook_copy(&key, fsm->slot, done->chat, done->hook, cursor->seq);
    store_scan scan = store_scan_numbered(fsm->kv, &key);
    while (store_scan_next(&scan) && store_key_number(scan.key) <= done->upto && fsm->error == MESH_OK) {
        store_key_from(&key, scan.key);
        const Mesh__HookCopy *copy = load_copy(fsm, &key);
        if (copy != NULL) {
            fsm->entry.needs_purge = fsm->entry.needs_purge || needs_purge(fsm, chat, copy);
            delete_copy(fsm, &key, copy, cursor);
        }
    }
    store_fsm_close_scan(fsm, &scan);
}

/* Deletes or shortens copies that their webhooks have not received, and saves each webhook's cursor once. */
typedef struct withdrawal {
    store_fsm *fsm;
    mesh_slot slot;
    const char *chat;
    store_key key; /* of `cursor`; empty before the first copy */
    Mesh__HookNews cursor;
} withdrawal;

static void save_cursor(const withdrawal *w)
{
    if (w->cursor.seq != 0) {
        store_rows_pack(w->fsm->rows, &w->key, &w->cursor, STORE_ROW_ENTRY);
    }
}

/* Loads the webhook's cursor. Returns false if a salvage has dropped the cursor that counted this copy. */
static bool load_cursor(withdrawal *w, const char *hook, uint64_t seq)
{
    store_fsm *fsm = w->fsm;
    store_key cursor_key;
    store_key_webhook(&cursor_key, w->slot, w->chat, hook);
    if (cursor_key.size != w->key.size || memcmp(cursor_key.data, w->key.data, cursor_key.size) != 0) {
        save_cursor(w);
        w->key = cursor_key;
        mesh__hook_news__init(&w->cursor);
        if (store_rows_fill(fsm->rows, &w->key, false, fsm->arena, &w->cursor.base) != MESH_OK) {
            fsm->error = MESH_CORRUPT;
        }
    }
    return w->cursor.seq != 0 && seq >= w->cursor.seq;
}

static void withdraw(withdrawal *w, const char *hook, const store_key *key, const Mesh__HookCopy *copy)
{
    store_fsm *fsm = w->fsm;
    fsm->entry.needs_purge = true;
    const uint64_t seq = store_key_number(store_key_slice(key));
    if (load_cursor(w, hook, seq)) {
        delete_copy(fsm, key, copy, &w->cursor);
        store_webhook_versions_note_uncopied(fsm->arena, &w->cursor, seq);
    } else {
        store_rows_remove(fsm->rows, key);
    }
}

void store_webhook_versions_delete(store_fsm *fsm, const char *chat, const char *hook, uint64_t before_ms)
{
    if (fsm->level < STORE_GROUP_LEVEL_V2) {
        return;
    }
    withdrawal w = { .fsm = fsm, .slot = fsm->slot, .chat = chat };
    store_key key;
    store_key_webhook_copy(&key, fsm->slot, chat, hook, 0);
    store_scan scan = store_scan_numbered(fsm->kv, &key);
    while (store_scan_next(&scan) && fsm->error == MESH_OK) {
        store_key_from(&key, scan.key);
        const Mesh__HookCopy *copy = load_copy(fsm, &key);
        if (copy != NULL && copy->copied_ms >= before_ms) {
            break;
        }
        if (copy != NULL) {
            withdraw(&w, hook, &key, copy);
        }
    }
    save_cursor(&w);
    store_fsm_close_scan(fsm, &scan);
}

static bool is_author(const Mesh__HookCopy *copy, const char *user)
{
    for (size_t i = 0; i < copy->n_authors; i++) {
        if (strcmp(copy->authors[i], user) == 0) {
            return true;
        }
    }
    return false;
}

static bool has_content_of(const Mesh__HookCopy *copy, const char *user, bool only_forwards)
{
    const Mesh__Entry *version = copy->entry;
    if (is_author(copy, user) ||
        (version != NULL && version->forwarded != NULL && strcmp(version->forwarded->sender, user) == 0)) {
        return true;
    }
    if (only_forwards) {
        return false;
    }
    for (size_t i = 0; i < copy->n_partials; i++) {
        if (strcmp(copy->partials[i]->sender, user) == 0) {
            return true;
        }
    }
    return version != NULL && version->kind != MESH__ENTRY_KIND__ENTRY_DELETED && !version->chat_deleted &&
           strcmp(version->sender, user) == 0;
}

static void erase_mentions(withdrawal *w, const char *hook, const store_key *key, Mesh__HookCopy *copy,
                           const char *user)
{
    const size_t size = mesh_wire_size(copy);
    bool changed = copy->entry != NULL && mesh_entry_blank_mention(copy->entry, user);
    for (size_t i = 0; i < copy->n_partials; i++) {
        changed = mesh_entry_blank_mention(copy->partials[i], user) || changed;
    }
    if (!changed) {
        return;
    }
    if (load_cursor(w, hook, store_key_number(store_key_slice(key)))) {
        w->cursor.copied_bytes -= mesh_min(w->cursor.copied_bytes, size - mesh_wire_size(copy));
    }
    store_rows_pack(w->fsm->rows, key, copy, STORE_ROW_ENTRY);
    w->fsm->entry.needs_purge = true;
}

static void erase_copy(withdrawal *w, const char *hook, uint64_t seq, const char *user, bool only_forwards)
{
    store_key key;
    store_key_webhook_copy(&key, w->slot, w->chat, hook, seq);
    Mesh__HookCopy *copy = load_copy(w->fsm, &key);
    if (copy == NULL) {
        return;
    }
    if (user == NULL || has_content_of(copy, user, only_forwards)) {
        withdraw(w, hook, &key, copy);
    } else if (!only_forwards) {
        erase_mentions(w, hook, &key, copy, user);
    }
}

size_t store_webhook_versions_erase(store_fsm *fsm, const store_chat *chat, const char *user, bool only_forwards)
{
    if (fsm->level < STORE_GROUP_LEVEL_V2) {
        return 0;
    }
    withdrawal w = { .fsm = fsm, .slot = chat->slot, .chat = chat->id };
    size_t bytes = 0;
    store_key prefix;
    store_key_webhook_copies(&prefix, chat->slot, chat->id);
    store_scan scan = store_scan_prefix(fsm->kv, &prefix);
    while (store_scan_next(&scan) && fsm->error == MESH_OK) {
        bytes += scan.key.size + scan.value.size;
        /* The search spares most lookups. */
        if (user == NULL || memmem(scan.value.data, scan.value.size, user, strlen(user)) != NULL) {
            const char *hook = (const char *)store_key_rest(scan.key, &prefix).data;
            erase_copy(&w, hook, store_key_number(scan.key), user, only_forwards);
        }
    }
    store_fsm_close_scan(fsm, &scan);
    /* The scan has not seen the copies of the current log entry. */
    for (size_t i = 0; i < fsm->entry.n_pending; i++) {
        const Mesh__Entry *entry = fsm->pending[i].entry;
        for (size_t k = 0; k < fsm->n_hooks && strcmp(entry->chat, chat->id) == 0; k++) {
            erase_copy(&w, fsm->hooks[k].name, entry->seq, user, only_forwards);
        }
    }
    save_cursor(&w);
    return bytes;
}

mesh_err store_webhook_versions_exist(store_fsm *fsm, mesh_slot slot, const char *chat)
{
    store_key prefix;
    store_key_webhook_copies(&prefix, slot, chat);
    store_scan scan = store_scan_prefix(fsm->kv, &prefix);
    const bool exists = store_scan_next(&scan);
    const mesh_err err = store_scan_close(&scan, MESH_OK);
    return err == MESH_OK && !exists ? MESH_NOT_FOUND : err;
}
