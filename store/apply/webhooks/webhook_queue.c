/* Maintains the rows of the webhook queue, and applies the Hooks and HookDone messages from the Raft log.
 * store/apply/read/read_webhook_job.c builds jobs from the rows. */
#include "store/apply/webhooks/webhook_queue.h"
#include "mesh/msg/content_check.h"
#include "mesh/msg/stream_entry.h"
#include "mesh/version.h"
#include "store/apply/notice/notice.h"
#include "store/apply/webhooks/webhook_versions.h"

#include <stdio.h>
#include <string.h>

/* ---- configured webhooks ---- */

const store_webhook *store_webhook_queue_find(const store_fsm *fsm, const char *name)
{
    size_t i = 0;
    while (i < fsm->n_hooks && strcmp(fsm->hooks[i].name, name) != 0) {
        i++;
    }
    return i < fsm->n_hooks ? &fsm->hooks[i] : NULL;
}

static void set_list(store_fsm *fsm, const Mesh__Hooks *list)
{
    store_webhook hooks[MESH_HOOKS_MAX];
    memset(hooks, 0, sizeof hooks);
    for (size_t i = 0; i < list->n_hooks; i++) {
        const store_webhook *before = store_webhook_queue_find(fsm, list->hooks[i]->name);
        (void)snprintf(hooks[i].name, sizeof hooks[i].name, "%s", list->hooks[i]->name);
        hooks[i].kinds = list->hooks[i]->kinds;
        hooks[i].undelivered_s = list->hooks[i]->undelivered_s;
        hooks[i].undelivered_threads = list->hooks[i]->undelivered_threads;
        (void)snprintf(hooks[i].tenant, sizeof hooks[i].tenant, "%s", list->hooks[i]->tenant);
        hooks[i].ok_ms = before != NULL ? before->ok_ms : list->hooks[i]->ok_ms;
    }
    memcpy(fsm->hooks, hooks, sizeof hooks);
    fsm->n_hooks = list->n_hooks;
}

static void save_list(store_fsm *fsm)
{
    Mesh__Hook hooks[MESH_HOOKS_MAX];
    Mesh__Hook *list[MESH_HOOKS_MAX];
    Mesh__Hooks row = MESH__HOOKS__INIT;
    store_key key;
    for (size_t i = 0; i < fsm->n_hooks; i++) {
        mesh__hook__init(&hooks[i]);
        hooks[i].name = fsm->hooks[i].name;
        hooks[i].kinds = fsm->hooks[i].kinds;
        hooks[i].undelivered_s = fsm->hooks[i].undelivered_s;
        hooks[i].undelivered_threads = fsm->hooks[i].undelivered_threads;
        hooks[i].tenant = fsm->hooks[i].tenant;
        hooks[i].ok_ms = fsm->hooks[i].ok_ms;
        list[i] = &hooks[i];
    }
    row.n_hooks = fsm->n_hooks;
    row.hooks = list;
    store_key_webhooks(&key);
    store_rows_pack(fsm->rows, &key, &row, STORE_ROW_ONLY);
}

mesh_err store_webhook_queue_load(store_fsm *fsm)
{
    store_key key;
    const Mesh__Hooks *row;
    store_key_webhooks(&key);
    mesh_err err = store_row_get(fsm->kv, &key, &mesh__hooks__descriptor, fsm->arena, &fsm->scratch, &row);
    if (err != MESH_OK) {
        return err == MESH_NOT_FOUND ? MESH_OK : err;
    }
    if (row->n_hooks > MESH_HOOKS_MAX) {
        return MESH_CORRUPT;
    }
    set_list(fsm, row);
    return MESH_OK;
}

void store_apply_webhooks(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    (void)answer;
    set_list(fsm, msg->hooks);
    save_list(fsm);
}

/* ---- queuing events ---- */

bool store_webhook_queue_is_roster(const Mesh__HookNews *news)
{
    return news->kind == MESH__HOOK_KIND__HOOK_JOINED || news->kind == MESH__HOOK_KIND__HOOK_LEFT;
}

/* Builds the key of an event row. The key of a report or a stream includes the message's seq, so different messages
 * have separate rows. For other kinds, a member's new event overwrites that member's previous event of the same kind. A
 * subscriber's `joined` and `left` events share one row, so that they cannot arrive in the wrong order. */
static void event_key(store_key *key, const store_fsm *fsm, const char *chat, const char *hook,
                      const Mesh__HookNews *news)
{
    uint64_t seq =
        news->kind == MESH__HOOK_KIND__HOOK_REPORTED || news->kind == MESH__HOOK_KIND__HOOK_STREAM ? news->seq : 0;
    Mesh__HookKind kind = store_webhook_queue_is_roster(news) ? MESH__HOOK_KIND__HOOK_JOINED : news->kind;
    store_key_webhook_update(key, mesh_id_slot(fsm->hash_key, chat), chat, hook, (unsigned)kind, news->user, seq);
}

mesh_err store_webhook_queue_row(store_fsm *fsm, const store_key *key, Mesh__HookNews **row_p)
{
    mesh_slice value;
    mesh_err err = store_rows_get(fsm->rows, key, false, &value);
    *row_p = NULL;
    /* an empty value marks a row that this log entry has deleted */
    if (err == MESH_NOT_FOUND || (err == MESH_OK && value.size == 0)) {
        return MESH_OK;
    }
    *row_p = err == MESH_OK ? store_row_unpack(value, &mesh__hook_news__descriptor, fsm->arena) : NULL;
    return *row_p != NULL ? MESH_OK : MESH_CORRUPT;
}

void store_webhook_queue_drop(store_fsm *fsm, const store_key *key)
{
    /* Reads do not see a deletion until the write batch is committed. Put an empty value in the row cache, so that the
     * rest of this Raft log entry treats the row as deleted. */
    store_rows_put(fsm->rows, key, (mesh_slice){ NULL, 0 }, STORE_ROW_ENTRY);
    store_rows_delete(fsm->rows, key);
}

/* Lists the chat in fsm->entry.webhook_chats, so that the leader schedules a job for it once this log entry is applied.
 */
static void schedule(store_fsm *fsm, const store_webhook *hook, const char *chat, const char *user)
{
    store_webhook_pending *hooked = mesh_arena_alloc(fsm->arena, sizeof *hooked);
    *hooked = (store_webhook_pending){ fsm->entry.webhook_chats, mesh_arena_strdup(fsm->arena, hook->name),
                                       mesh_arena_strdup(fsm->arena, chat), mesh_arena_strdup(fsm->arena, user) };
    fsm->entry.webhook_chats = hooked;
}

static Mesh__HookKind kind_of(const Mesh__Entry *entry)
{
    switch (entry->kind) {
    case MESH__ENTRY_KIND__ENTRY_TEXT:
        return MESH__HOOK_KIND__HOOK_MESSAGE;
    case MESH__ENTRY_KIND__ENTRY_CREATED:
    case MESH__ENTRY_KIND__ENTRY_ADDED:
        return MESH__HOOK_KIND__HOOK_JOINED;
    case MESH__ENTRY_KIND__ENTRY_REMOVED:
    case MESH__ENTRY_KIND__ENTRY_LEFT:
        return MESH__HOOK_KIND__HOOK_LEFT;
    case MESH__ENTRY_KIND__ENTRY_EDITED:
    case MESH__ENTRY_KIND__ENTRY_DELETED:
    case MESH__ENTRY_KIND__ENTRY_REACTED:
    case MESH__ENTRY_KIND__ENTRY_PINNED:
        return MESH__HOOK_KIND__HOOK_CHANGED;
    default:
        return MESH__HOOK_KIND__HOOK_CHAT;
    }
}

static bool subscribes(const store_webhook *hook, const char *chat, Mesh__HookKind kind)
{
    return (hook->kinds & 1u << kind) != 0 && store_webhook_queue_covers_chat(hook, chat);
}

static bool is_overridden(const store_fsm *fsm, const store_webhook *hook, const char *chat, Mesh__HookKind kind)
{
    if (!mesh_tenant_is_family(hook->tenant)) {
        return false;
    }
    for (size_t i = 0; i < fsm->n_hooks; i++) {
        if (mesh_tenant_valid(fsm->hooks[i].tenant) && subscribes(&fsm->hooks[i], chat, kind)) {
            return true;
        }
    }
    return false;
}

static bool takes(const store_fsm *fsm, const store_webhook *hook, const char *chat, Mesh__HookKind kind)
{
    return subscribes(hook, chat, kind) && !is_overridden(fsm, hook, chat, kind);
}

bool store_webhook_queue_reads_copies(const store_fsm *fsm, const store_webhook *hook, const char *chat)
{
    return fsm->level >= STORE_GROUP_LEVEL_V2 && subscribes(hook, chat, MESH__HOOK_KIND__HOOK_VERSIONS);
}

static bool takes_versions(const store_fsm *fsm, const store_webhook *hook, const char *chat)
{
    return fsm->level >= STORE_GROUP_LEVEL_V2 && takes(fsm, hook, chat, MESH__HOOK_KIND__HOOK_VERSIONS);
}

bool store_webhook_queue_has_versions(const store_fsm *fsm, const char *chat)
{
    for (size_t i = 0; i < fsm->n_hooks; i++) {
        if (takes_versions(fsm, &fsm->hooks[i], chat)) {
            return true;
        }
    }
    return false;
}

static bool wants_version(const store_fsm *fsm, const store_webhook *hook, const char *chat, const Mesh__Entry *entry)
{
    return takes_versions(fsm, hook, chat) && store_webhook_versions_is_version(entry);
}

bool store_webhook_queue_wants(const store_fsm *fsm, const store_webhook *hook, const char *chat,
                               const Mesh__Entry *entry)
{
    /* A streamed message is reported at its end, when it has its text. */
    Mesh__HookKind kind = entry->ends_stream ? MESH__HOOK_KIND__HOOK_MESSAGE : kind_of(entry);
    return wants_version(fsm, hook, chat, entry) ||
           (!mesh_stream_entry_is_start(entry) && !entry->repeats_end && takes(fsm, hook, chat, kind));
}

bool store_webhook_queue_covers_chat(const store_webhook *hook, const char *chat)
{
    return hook->tenant[0] == '\0' || mesh_tenant_matches(hook->tenant, chat);
}

const store_webhook *store_webhook_queue_undelivered(const store_fsm *fsm)
{
    size_t i = 0;
    while (i < fsm->n_hooks && fsm->hooks[i].undelivered_s == 0) {
        i++;
    }
    return i < fsm->n_hooks ? &fsm->hooks[i] : NULL;
}

bool store_webhook_queue_is_due(const store_webhook *hook, uint64_t ts_ms, uint64_t now_ms)
{
    return ts_ms + 1000 * (uint64_t)hook->undelivered_s <= now_ms;
}

/* Returns true for a message that is neither deleted nor imported. An imported message has entry->count == 0. */
static bool is_new_message(const Mesh__Entry *entry)
{
    return mesh_content_is_counted(entry) && !entry->deleted;
}

uint64_t store_webhook_queue_awaited(const store_fsm *fsm, const Mesh__Entry *entry)
{
    if (fsm->level >= STORE_GROUP_LEVEL_V1_1 && (entry->ends_stream || mesh_stream_entry_is_start(entry))) {
        return entry->ends_stream && !entry->deleted && !entry->thread_only ? entry->ref_seq : 0;
    }
    return is_new_message(entry) ? entry->seq : 0;
}

uint64_t store_webhook_queue_awaited_reply(const store_webhook *hook, const Mesh__Entry *entry)
{
    if (!hook->undelivered_threads || !entry->thread_only || entry->deleted || mesh_stream_entry_is_start(entry)) {
        return 0;
    }
    if (entry->ends_stream) {
        return entry->ref_seq;
    }
    return entry->kind == MESH__ENTRY_KIND__ENTRY_TEXT && !entry->silent && !entry->imported ? entry->seq : 0;
}

/* Records a new message, so that its delivery is checked later for the `undelivered` event. */
static void watch_delivery(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *entry)
{
    const store_webhook *hook = store_webhook_queue_undelivered(fsm);
    Mesh__HookNews row = MESH__HOOK_NEWS__INIT;
    Mesh__HookNews *before;
    store_key key;
    if (hook == NULL || !store_webhook_queue_covers_chat(hook, chat->id) ||
        (store_webhook_queue_awaited(fsm, entry) == 0 && store_webhook_queue_awaited_reply(hook, entry) == 0)) {
        return;
    }
    store_key_webhook_update(&key, chat->slot, chat->id, hook->name, STORE_WEBHOOK_QUEUE_DUE, "", 0);
    if (store_webhook_queue_row(fsm, &key, &before) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
    } else if (before == NULL) {
        row.seq = entry->seq;
        row.ts_ms = fsm->stamp;
        store_rows_pack(fsm->rows, &key, &row, STORE_ROW_ENTRY);
    }
}

bool store_webhook_queue_is_receipt(const store_fsm *fsm, const Mesh__Entry *entry)
{
    return entry->kind == MESH__ENTRY_KIND__ENTRY_TEXT && !entry->system && !entry->silent && !entry->keep_unread &&
           (!entry->thread_only || fsm->level >= STORE_GROUP_LEVEL_V1_3);
}

/* A user who writes has caught up, even without a device, so the next message may cause `undelivered` again. */
static void rearm_undelivered(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *entry)
{
    const store_webhook *hook = store_webhook_queue_undelivered(fsm);
    Mesh__HookNews *reported;
    store_key key;
    if (hook == NULL || !store_webhook_queue_is_receipt(fsm, entry) || fsm->level < STORE_GROUP_LEVEL_V1_1) {
        return;
    }
    store_key_webhook_update(&key, chat->slot, chat->id, hook->name, STORE_WEBHOOK_QUEUE_REPORTED, entry->sender, 0);
    if (store_webhook_queue_row(fsm, &key, &reported) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
    } else if (reported != NULL) {
        store_webhook_queue_drop(fsm, &key);
    }
}

static void queue_entry(store_fsm *fsm, const store_webhook *hook, const store_chat *chat, const Mesh__Entry *entry)
{
    Mesh__HookNews cursor = MESH__HOOK_NEWS__INIT;
    Mesh__HookNews *before;
    store_key key;
    store_key_webhook(&key, chat->slot, chat->id, hook->name);
    if (store_webhook_queue_row(fsm, &key, &before) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return;
    }
    if (before != NULL) {
        cursor = *before;
    }
    /* If the webhook has no cursor for this chat, create one at this entry. If its cursor is past this entry, move
     * the cursor back. A cursor can be ahead only after a damaged database was salvaged: the chat lost its last
     * entries, and now reuses their seqs. */
    const bool moves = before == NULL || before->seq > entry->seq;
    if (moves) {
        cursor.seq = entry->seq;
    }
    const bool copies = wants_version(fsm, hook, chat->id, entry);
    if (copies) {
        store_webhook_versions_add(fsm, chat, hook->name, entry, &cursor);
    }
    if (moves || copies) {
        store_rows_pack(fsm->rows, &key, &cursor, STORE_ROW_ENTRY);
    }
    schedule(fsm, hook, chat->id, entry->sender);
}

void store_webhook_queue_entry(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *entry)
{
    rearm_undelivered(fsm, chat, entry);
    watch_delivery(fsm, chat, entry);
    for (size_t i = 0; i < fsm->n_hooks && fsm->error == MESH_OK; i++) {
        if (store_webhook_queue_wants(fsm, &fsm->hooks[i], chat->id, entry)) {
            queue_entry(fsm, &fsm->hooks[i], chat, entry);
        }
    }
    fsm->entry.deleted_streams = NULL;
}

static bool receives(const store_fsm *fsm, size_t hook, const store_chat *chat, Mesh__HookKind kind)
{
    return takes(fsm, &fsm->hooks[hook], chat->id, kind);
}

void store_webhook_queue_event(store_fsm *fsm, const store_chat *chat, Mesh__HookKind kind, const char *user,
                               uint64_t seq, const Mesh__Report *report)
{
    Mesh__HookNews row = MESH__HOOK_NEWS__INIT;
    row.kind = kind;
    row.user = (char *)(uintptr_t)user;
    row.seq = seq;
    if (report != NULL) {
        row.reason = report->reason;
        row.text = report->text;
    }
    store_webhook_queue_put(fsm, chat, row);
}

void store_webhook_queue_put(store_fsm *fsm, const store_chat *chat, Mesh__HookNews row)
{
    row.ts_ms = fsm->stamp;
    for (size_t i = 0; i < fsm->n_hooks; i++) {
        store_key key;
        if (receives(fsm, i, chat, row.kind)) {
            event_key(&key, fsm, chat->id, fsm->hooks[i].name, &row);
            store_rows_pack(fsm->rows, &key, &row, STORE_ROW_ENTRY);
            schedule(fsm, &fsm->hooks[i], chat->id, row.user);
        }
    }
}

void store_webhook_queue_piece(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *message)
{
    Mesh__HookNews row = MESH__HOOK_NEWS__INIT;
    row.kind = MESH__HOOK_KIND__HOOK_STREAM;
    row.user = message->sender;
    row.seq = message->seq;
    row.ts_ms = fsm->stamp;
    row.pieces = message->pieces + 1;
    for (size_t i = 0; i < fsm->n_hooks; i++) {
        Mesh__HookNews *before;
        store_key key;
        if (receives(fsm, i, chat, row.kind)) {
            event_key(&key, fsm, chat->id, fsm->hooks[i].name, &row);
            fsm->error = store_webhook_queue_row(fsm, &key, &before) == MESH_OK ? fsm->error : MESH_CORRUPT;
            row.known_pieces = before != NULL ? before->known_pieces : message->pieces;
            row.known_bytes = before != NULL ? before->known_bytes : (uint32_t)message->body.len;
            store_rows_pack(fsm->rows, &key, &row, STORE_ROW_ENTRY);
            schedule(fsm, &fsm->hooks[i], chat->id, message->sender);
        }
    }
}

/* ---- acknowledged events ---- */

/* Records that the webhook has processed the chat's entries up to done->upto. The webhook's cursor never moves
 * backward. */
static mesh_err advance_cursor(store_fsm *fsm, const Mesh__HookDone *done)
{
    store_key key;
    store_chat *chat;
    Mesh__HookNews *row;
    store_key_webhook(&key, fsm->slot, done->chat, done->hook);
    mesh_err err = store_webhook_queue_row(fsm, &key, &row);
    if (err != MESH_OK || row == NULL) {
        return err;
    }
    err = store_chats_get(fsm->chats, done->chat, &chat);
    if (err == MESH_OK || err == MESH_NOT_FOUND) {
        store_webhook_versions_acknowledge(fsm, err == MESH_OK ? chat : NULL, done, row);
    }
    if (err == MESH_NOT_FOUND || (err == MESH_OK && done->upto >= chat->head_seq)) {
        store_webhook_queue_drop(fsm, &key);
        return MESH_OK;
    }
    if (err != MESH_OK || done->upto < row->seq) {
        return err;
    }
    row->seq = done->upto + 1;
    store_rows_pack(fsm->rows, &key, row, STORE_ROW_ENTRY);
    return err;
}

/* The backend has not learned of the user's `undelivered` event, so another message may cause one. The chat looks among
 * those that are already overdue, unless the user has written since. */
static mesh_err replace_undelivered(store_fsm *fsm, const Mesh__HookDone *done, char *user)
{
    Mesh__HookNews *reported = NULL;
    store_key key;
    store_key_webhook_update(&key, fsm->slot, done->chat, done->hook, STORE_WEBHOOK_QUEUE_REPORTED, user, 0);
    if (fsm->level >= STORE_GROUP_LEVEL_V2 && store_webhook_queue_row(fsm, &key, &reported) != MESH_OK) {
        return MESH_CORRUPT;
    }
    if (reported != NULL) {
        Mesh__OverdueRange range = MESH__OVERDUE_RANGE__INIT;
        range.first_seq = reported->first_seq != 0 ? reported->first_seq : reported->seq;
        range.last_seq = UINT64_MAX;
        range.search = true;
        Mesh__Marks search = MESH__MARKS__INIT;
        search.to = done->chat;
        search.user = user;
        search.undelivered_seq = reported->seq;
        search.overdue = &range;
        store_notice_enqueue(fsm, &search);
    }
    store_webhook_queue_drop(fsm, &key);
    return MESH_OK;
}

/* Deletes the acknowledged event rows, except those that a newer event for the same user has replaced. */
static mesh_err delete_events(store_fsm *fsm, const Mesh__HookDone *done)
{
    mesh_err err = MESH_OK;
    for (size_t i = 0; i < done->n_news && err == MESH_OK; i++) {
        store_key key;
        Mesh__HookNews *row;
        event_key(&key, fsm, done->chat, done->hook, done->news[i]);
        err = store_webhook_queue_row(fsm, &key, &row);
        const Mesh__HookNews *sent = done->news[i];
        /* A subscriber's `joined` and `left` events share one row, which a newer event may have overwritten since
         * `sent` was sent. Such a row must be kept. Compare the kind and time, because a subscriber can join and leave
         * several times while the chat's seq stays the same. */
        bool replaced =
            row != NULL && store_webhook_queue_is_roster(row) && (row->kind != sent->kind || row->ts_ms != sent->ts_ms);
        if (row != NULL && row->pieces > sent->pieces) { /* the stream has grown since */
            row->known_pieces = sent->known_pieces;
            row->known_bytes = sent->known_bytes;
            store_rows_pack(fsm->rows, &key, row, STORE_ROW_ENTRY);
        } else if (err == MESH_OK && row != NULL && row->seq <= sent->seq && !replaced) {
            store_webhook_queue_drop(fsm, &key);
            if (sent->withdrawn) {
                err = replace_undelivered(fsm, done, sent->user);
            }
        }
    }
    return err;
}

static mesh_err delete_queue(store_fsm *fsm, const Mesh__HookDone *done)
{
    store_key key;
    store_webhook_versions_delete(fsm, done->chat, done->hook, UINT64_MAX);
    store_key_webhook(&key, fsm->slot, done->chat, done->hook);
    store_scan scan = store_scan_prefix(fsm->kv, &key);
    for (size_t n = 0; store_scan_next(&scan) && n < STORE_WEBHOOK_QUEUE_DELETE_ROWS; n++) {
        store_key_from(&key, scan.key);
        store_rows_delete(fsm->rows, &key);
    }
    return store_scan_close(&scan, MESH_OK);
}

/* Records the time of the webhook's latest successful request. */
static void note_ok(store_fsm *fsm, const char *name)
{
    store_webhook *hook = (store_webhook *)(uintptr_t)store_webhook_queue_find(fsm, name);
    if (hook != NULL && fsm->stamp >= hook->ok_ms + STORE_WEBHOOK_QUEUE_OK_MS) {
        hook->ok_ms = fsm->stamp;
        save_list(fsm);
    }
}

void store_apply_webhook_done(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__HookDone *done = msg->hook_done;
    mesh_err err = MESH_OK;
    (void)answer;
    if (done->expires_copies) {
        store_webhook_versions_delete(fsm, done->chat, done->hook, store_webhook_versions_cutoff(fsm->stamp));
    } else if (done->gone) {
        err = store_webhook_queue_find(fsm, done->hook) == NULL ? delete_queue(fsm, done) : MESH_OK;
    } else {
        err = advance_cursor(fsm, done);
        err = err == MESH_OK ? delete_events(fsm, done) : err;
    }
    if (err != MESH_OK) {
        fsm->error = MESH_CORRUPT;
    } else if (done->sent) {
        note_ok(fsm, done->hook);
    }
}
