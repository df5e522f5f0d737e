/* Reports the results of a user's push notifications to an operator or the user. Results come from the notification
 * log. For a message that never caused a notification, the reason is derived from the user's current rows. */
#include <string.h>

#include "mesh/base/num.h"
#include "store/apply/common/entry.h"
#include "store/apply/read/read_push.h"
#include "store/apply/tenant/tenant_rows.h"
#include "store/apply/user/push.h"
#include "store/apply/user/unread/mentions.h"
#include "store/apply/user/unread/unread.h"

typedef struct query {
    store_fsm *fsm;
    mesh_arena *arena;
    store_user *user;
    const Mesh__PushAsk *ask;
    uint64_t now_ms;
    Mesh__PushTold *told;
} query;

/* ---- notification log ---- */

/* Reads the notification log, newest line first. Omits notifications that were only about inbox entries before position
 * `upto`. */
static mesh_err read_lines(query *q, uint64_t upto)
{
    store_key prefix;
    store_key_push_results(&prefix, q->user->slot, q->user->id);
    store_scan scan = store_scan_prefix(q->fsm->kv, &prefix);
    q->told->lines = mesh_arena_alloc(q->arena, STORE_PUSH_LOG_MAX * sizeof *q->told->lines);
    while (store_scan_prev(&scan) && q->told->n_lines < STORE_PUSH_LOG_MAX) {
        Mesh__PushLine *line = store_scan_unpack(&scan, &mesh__push_line__descriptor, q->arena);
        if (line != NULL && line->upto >= upto && line->at_ms + STORE_PUSH_LOG_MS > q->now_ms) {
            q->told->lines[q->told->n_lines++] = line;
        }
    }
    return store_scan_close(&scan, MESH_OK);
}

static mesh_err read_devices(query *q)
{
    q->told->devices = mesh_arena_alloc(q->arena, STORE_DEVICES_MAX * sizeof *q->told->devices);
    for (size_t i = 0; i < q->user->n_devices; i++) {
        const store_device *device = &q->user->devices[i];
        const Mesh__PushTarget *row;
        store_key key;
        if (device->push == NULL) {
            continue;
        }
        store_key_target(&key, q->user->slot, q->user->id, device->id);
        if (store_rows_read(q->fsm->rows, &key, &mesh__push_target__descriptor, q->arena, &row) != MESH_OK) {
            return MESH_CORRUPT;
        }
        Mesh__PushTarget *target = mesh_arena_alloc(q->arena, sizeof *target);
        Mesh__PushDevice *to = mesh_arena_alloc(q->arena, sizeof *to);
        mesh__push_target__init(target);
        mesh__push_device__init(to);
        target->platform = row->platform;
        target->app = row->app;
        target->sandbox = row->sandbox;
        to->device = mesh_arena_strdup(q->arena, device->id);
        to->number = to->registered_ms = device->push->number;
        to->target = target;
        to->rang_ms = device->push->notified_ms;
        to->unseen = device->push->unseen;
        to->refusals = device->push->refusals;
        to->refused_since_ms = device->push->refused_since_ms;
        q->told->devices[q->told->n_devices++] = to;
    }
    return MESH_OK;
}

/* ---- one message ---- */

/* Finds the message in the inbox, searching backward from the chat's last entry. *entry_p is NULL if the chat's rows
 * skip the message, as they do during a block. Errors: MESH_NOT_FOUND if the rows do not reach back to it;
 * MESH_CORRUPT. */
static mesh_err find_entry(query *q, const Store__UserChatRow *row, const Mesh__Entry **entry_p, uint64_t *inbox_seq_p)
{
    uint64_t at = row->inbox_seq;
    *entry_p = NULL;
    for (size_t n = 0; at > 0 && n < STORE_PUSH_ENTRIES; n++) {
        const Mesh__Entry *entry;
        store_key key;
        store_key_inbox(&key, q->user->slot, q->user->id, at);
        mesh_err err = store_rows_read(q->fsm->rows, &key, &mesh__entry__descriptor, q->arena, &entry);
        if (err != MESH_OK) {
            return err;
        }
        if (entry->seq == 0 && entry->channel_notice == NULL) {
            return MESH_NOT_FOUND; /* the empty row of store_placeholder_user_wake */
        }
        if (entry->seq != 0 && entry->seq <= q->ask->seq) {
            *entry_p = entry->seq == q->ask->seq ? entry : NULL;
            *inbox_seq_p = at;
            return MESH_OK;
        }
        at = entry->before;
    }
    return at == 0 ? MESH_OK : MESH_NOT_FOUND;
}

static mesh_err read_state(query *q, const Mesh__ChatState **state_p)
{
    const Mesh__StateItem *item;
    store_key key;
    store_key_state(&key, q->user->slot, q->user->id, q->ask->chat);
    mesh_err err = store_rows_read(q->fsm->rows, &key, &mesh__state_item__descriptor, q->arena, &item);
    if (err == MESH_OK) {
        *state_p = item->chat;
    } else if (err != MESH_NOT_FOUND) {
        return MESH_CORRUPT;
    }
    return MESH_OK;
}

/* Returns the reason why a message in the inbox has no line in the notification log. */
static const char *why_silent(query *q, const Store__UserChatRow *row, const Mesh__ChatState *state,
                              const Mesh__Entry *entry, uint64_t inbox_seq, bool gone)
{
    uint64_t seen = q->user->seen;
    if (q->user->n_push_devices == 0) {
        return "not_registered";
    }
    for (size_t i = 0; i < q->user->n_devices; i++) {
        const store_push *push = q->user->devices[i].push;
        seen = mesh_max(seen, q->user->devices[i].seen);
        if (push != NULL && store_push_is_held(push, inbox_seq, q->now_ms)) {
            q->told->until_ms = push->held_until_ms;
        }
    }
    if (entry->kind != MESH__ENTRY_KIND__ENTRY_TEXT || entry->silent || strcmp(entry->sender, q->user->id) == 0) {
        return "no_message";
    }
    if (gone) {
        return "deleted";
    }
    if (row->request % 2 == 1) {
        return "request";
    }
    if (entry->thread_only) {
        return "thread_only";
    }
    if (state != NULL && mesh_min(state->read_count, store_unread_position(row, state)) >= entry->count) {
        return "read";
    }
    if (row->own_count >= entry->count) {
        return "answered";
    }
    if (seen >= inbox_seq) {
        return "seen";
    }
    if (state != NULL && state->muted_until_ms > entry->ts_ms && !store_mentions_contain(row, entry->seq)) {
        q->told->until_ms = state->muted_until_ms;
        return "muted";
    }
    if (store_tenant_rows_is_suspended(q->fsm, q->user->id)) {
        return "suspended";
    }
    return q->told->until_ms > 0 ? "held" : "owed";
}

static mesh_err explain_message(query *q)
{
    Store__UserChatRow row;
    store_key key;
    const Mesh__Entry *entry;
    const Mesh__ChatState *state = NULL;
    uint64_t inbox_seq = 0;
    bool gone = false;
    store_key_user_chat(&key, q->user->slot, q->user->id, q->ask->chat);
    mesh_err err = store_entry_user_chat(q->fsm, q->arena, &key, false, &row);
    if (err != MESH_OK || row.last_seq < q->ask->seq) {
        q->told->why = (char *)(uintptr_t) "not_in_inbox";
        return err;
    }
    err = find_entry(q, &row, &entry, &inbox_seq);
    if (err == MESH_NOT_FOUND) {
        /* Without a registration, rows are trimmed early, or were never written. */
        q->told->why = (char *)(uintptr_t)(q->user->n_push_devices == 0 ? "not_registered" : "too_old");
        return MESH_OK;
    }
    if (err != MESH_OK || entry == NULL) {
        q->told->why = (char *)(uintptr_t) "not_in_inbox";
        return err;
    }
    err = read_lines(q, inbox_seq);
    err = err == MESH_OK ? read_state(q, &state) : err;
    err = err == MESH_OK ? store_read_push_is_deleted(q->fsm, entry, &gone) : err;
    if (err == MESH_OK) {
        q->told->why =
            (char *)(uintptr_t)(q->told->n_lines > 0 ? "lines" : why_silent(q, &row, state, entry, inbox_seq, gone));
    }
    return err;
}

void store_read_push_log(store_fsm *fsm, mesh_arena *arena, const Mesh__PushAsk *ask, uint64_t now_ms,
                         Mesh__Msg *answer)
{
    query q = { .fsm = fsm, .arena = arena, .ask = ask, .now_ms = now_ms };
    q.told = mesh_arena_alloc(arena, sizeof *q.told);
    mesh__push_told__init(q.told);
    mesh_err err = store_users_get(fsm->users, ask->user, &q.user);
    err = err == MESH_OK ? store_users_load_devices(fsm->users, q.user) : err;
    err = err == MESH_OK ? read_devices(&q) : err;
    if (err == MESH_OK && ask->seq > 0) {
        err = explain_message(&q);
    } else if (err == MESH_OK) {
        err = read_lines(&q, 0);
        q.told->why = (char *)(uintptr_t)(q.told->n_devices == 0 ? "not_registered" : "lines");
    }
    if (err != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return;
    }
    answer->body_case = MESH__MSG__BODY_PUSH_TOLD;
    answer->push_told = q.told;
}

void store_read_push_ask(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    store_read_push_log(fsm, arena, msg->push_ask, fsm->read_ms, answer);
}
