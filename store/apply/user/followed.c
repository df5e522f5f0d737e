/* Applies thread notices to a user's rows and inbox. */
#include "store/apply/user/followed.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/notice/notice.h"
#include "store/apply/retention/trusted_time.h"
#include "store/apply/user/apply_inbox.h"
#include "store/apply/user/blocked_replies.h"
#include "store/apply/user/push.h"
#include "store/apply/user/state/block_policy.h"

#define ROW_WORK 4 /* units of STORE_NOTICE_WORK for each row that a notice removes */

/* A row that the current log entry has created, and that a scan therefore misses. */
typedef struct store_followed_added {
    struct store_followed_added *next;
    size_t size;
    uint8_t key[];
} store_followed_added;

/* ---- reading ---- */

Mesh__ThreadState *store_followed_get(store_fsm *fsm, mesh_arena *arena, const store_user *user, const char *chat,
                                      uint64_t thread)
{
    store_key key;
    store_key_followed(&key, user->slot, user->id, chat, thread);
    return store_row_load(fsm, &key, &mesh__thread_state__descriptor, arena);
}

static void list_add(mesh_arena *arena, store_followed_list *list, Mesh__ThreadState *row)
{
    if (row != NULL && list->n == 0) {
        list->threads = mesh_arena_alloc_uninit(arena, MESH_THREADS_MAX * sizeof *list->threads);
    }
    if (row != NULL && list->n < MESH_THREADS_MAX) {
        list->threads[list->n++] = row;
    }
}

mesh_err store_followed_load(store_fsm *fsm, mesh_arena *arena, const char *user, const char *chat,
                             store_followed_list *list)
{
    store_key prefix;
    *list = (store_followed_list){ 0 };
    if (fsm->level < STORE_GROUP_LEVEL_V1_2) {
        return MESH_OK;
    }
    store_key_followed_in(&prefix, mesh_id_slot(fsm->hash_key, user), user, chat);
    store_scan scan = store_scan_prefix(fsm->kv, &prefix);
    while (store_scan_next(&scan)) {
        list_add(arena, list, store_scan_unpack(&scan, &mesh__thread_state__descriptor, arena));
    }
    return store_scan_close(&scan, MESH_OK) == MESH_OK ? MESH_OK : MESH_CORRUPT;
}

mesh_err store_followed_sum(store_fsm *fsm, mesh_arena *arena, const char *user, store_followed_totals *totals)
{
    store_followed_list list;
    mesh_err err = store_followed_load(fsm, arena, user, "", &list);
    *totals = (store_followed_totals){ 0 };
    for (size_t i = 0; i < list.n; i++) {
        if (list.threads[i]->unread > 0) {
            totals->threads++;
            totals->mentions += list.threads[i]->mentions;
            totals->alert_inbox_seq = mesh_max(totals->alert_inbox_seq, list.threads[i]->alert_inbox_seq);
        }
    }
    return err;
}

static bool is_listed(const store_followed_list *list, const Mesh__ThreadState *row)
{
    size_t i = 0;
    while (i < list->n && (list->threads[i]->thread != row->thread || strcmp(list->threads[i]->chat, row->chat) != 0)) {
        i++;
    }
    return i < list->n;
}

/* Like store_followed_load, but sees the writes of the current log entry. */
static store_followed_list load_current(store_fsm *fsm, const store_user *user, const char *chat)
{
    store_followed_list list = { 0 };
    store_key prefix, key;
    store_key_followed_in(&prefix, user->slot, user->id, chat);
    store_scan scan = store_scan_prefix(fsm->kv, &prefix);
    while (store_scan_next(&scan)) {
        store_key_from(&key, scan.key);
        list_add(fsm->arena, &list, store_row_load(fsm, &key, &mesh__thread_state__descriptor, fsm->arena));
    }
    store_fsm_close_scan(fsm, &scan);
    for (const store_followed_added *added = fsm->entry.followed; added != NULL; added = added->next) {
        if (added->size > prefix.size && memcmp(added->key, prefix.data, prefix.size) == 0) {
            store_key_from(&key, (mesh_slice){ added->key, added->size });
            Mesh__ThreadState *row = store_row_load(fsm, &key, &mesh__thread_state__descriptor, fsm->arena);
            list_add(fsm->arena, &list, row != NULL && !is_listed(&list, row) ? row : NULL);
        }
    }
    fsm->entry.notice_work += list.n;
    return list;
}

/* ---- the number of rows, and the floor ---- */

static uint32_t count_of(store_fsm *fsm, const store_user *user)
{
    store_key key;
    store_key_thread_count(&key, user->slot, user->id);
    const Store__ThreadCountRow *row = store_row_load(fsm, &key, &store__thread_count_row__descriptor, fsm->arena);
    return row != NULL ? row->threads : 0;
}

static void set_count(store_fsm *fsm, const store_user *user, size_t threads)
{
    Store__ThreadCountRow row = STORE__THREAD_COUNT_ROW__INIT;
    store_key key;
    store_key_thread_count(&key, user->slot, user->id);
    row.threads = (uint32_t)threads;
    threads > 0 ? store_rows_pack(fsm->rows, &key, &row, STORE_ROW_ENTRY) : store_rows_remove(fsm->rows, &key);
}

/* A deleted row leaves no version behind, so each chat has a floor: the highest version that has ended a follow. */
static uint64_t floor_of(store_fsm *fsm, const store_user *user, const char *chat)
{
    store_key key;
    store_key_thread_floor(&key, user->slot, user->id, chat);
    const Store__ThreadFloorRow *row = store_row_load(fsm, &key, &store__thread_floor_row__descriptor, fsm->arena);
    return row != NULL ? row->version : 0;
}

static void raise_floor(store_fsm *fsm, const store_user *user, const char *chat, uint64_t version)
{
    if (version > floor_of(fsm, user, chat)) {
        Store__ThreadFloorRow row = STORE__THREAD_FLOOR_ROW__INIT;
        store_key key;
        store_key_thread_floor(&key, user->slot, user->id, chat);
        row.version = version;
        store_rows_pack(fsm->rows, &key, &row, STORE_ROW_ENTRY);
    }
}

/* ---- changes ---- */

static void ask_chat(store_fsm *fsm, const store_user *user, const Mesh__ThreadState *about, Mesh__ThreadOp op)
{
    Mesh__ThreadRequest request = MESH__THREAD_REQUEST__INIT;
    Mesh__Marks marks = MESH__MARKS__INIT;
    request.op = op;
    request.thread = about->thread;
    request.seq = op == MESH__THREAD_OP__THREAD_READ ? about->last_seq : 0;
    request.version = op == MESH__THREAD_OP__THREAD_UNFOLLOW ? about->version : 0;
    marks.to = about->chat;
    marks.user = user->id;
    marks.thread_request = &request;
    store_notice_enqueue(fsm, &marks);
}

/* Appends the state to the inbox, for the user's devices. Returns the new entry, or NULL if the user has no inbox. */
static Mesh__Entry *announce(store_fsm *fsm, store_user *user, Mesh__ThreadState state)
{
    Mesh__Entry *row = mesh_arena_alloc_uninit(fsm->arena, sizeof *row);
    mesh__entry__init(row);
    row->chat = state.chat;
    row->ts_ms = fsm->stamp;
    row->stored_ms = store_trusted_time_of_notice(fsm);
    if (state.cleared) {
        Mesh__ThreadState unlisted = MESH__THREAD_STATE__INIT;
        unlisted.thread = state.thread;
        state = unlisted;
    }
    state.chat = row->name; /* empty */
    state.version = state.alert_inbox_seq = 0;
    state.replies = NULL;
    row->thread_state = mesh_arena_alloc_uninit(fsm->arena, sizeof state);
    *row->thread_state = state;
    return store_inbox_append_notice(fsm, user, row) ? row : NULL;
}

static void remove_row(store_fsm *fsm, store_user *user, const Mesh__ThreadState *row)
{
    Mesh__ThreadState ended = MESH__THREAD_STATE__INIT;
    store_key key;
    store_key_followed(&key, user->slot, user->id, row->chat, row->thread);
    store_rows_remove(fsm->rows, &key);
    uint32_t count = count_of(fsm, user);
    set_count(fsm, user, count > 0 ? count - 1 : 0);
    ended.chat = row->chat;
    ended.thread = row->thread;
    announce(fsm, user, ended);
    if (row->unread > 0) {
        store_push_read(fsm, user);
    }
    fsm->entry.notice_work += ROW_WORK;
}

/* Removes a row although the thread still lists the user. */
static void release(store_fsm *fsm, store_user *user, const Mesh__ThreadState *row)
{
    remove_row(fsm, user, row);
    raise_floor(fsm, user, row->chat, row->version);
    ask_chat(fsm, user, row, MESH__THREAD_OP__THREAD_UNFOLLOW);
}

/* The order is total, because qsort is not stable and all replicas must agree. */
static int compare_for_eviction(const void *a, const void *b)
{
    const Mesh__ThreadState *x = *(Mesh__ThreadState *const *)a, *y = *(Mesh__ThreadState *const *)b;
    if ((x->unread > 0) != (y->unread > 0)) {
        return x->unread > 0 ? 1 : -1;
    }
    if (x->last_ms != y->last_ms) {
        return x->last_ms > y->last_ms ? 1 : -1;
    }
    return x->thread != y->thread ? (x->thread > y->thread ? 1 : -1) : strcmp(x->chat, y->chat);
}

static void make_room(store_fsm *fsm, store_user *user)
{
    store_followed_list list = load_current(fsm, user, "");
    set_count(fsm, user, list.n); /* it can be too high after a salvage */
    if (list.n == MESH_THREADS_MAX) {
        qsort(list.threads, list.n, sizeof *list.threads, compare_for_eviction);
        for (size_t i = 0; i < STORE_FOLLOWED_EVICTED; i++) {
            release(fsm, user, list.threads[i]);
        }
    }
}

static void count_new_row(store_fsm *fsm, store_user *user, const store_key *key)
{
    if (count_of(fsm, user) >= MESH_THREADS_MAX) {
        make_room(fsm, user);
    }
    set_count(fsm, user, count_of(fsm, user) + 1);
    store_followed_added *added = mesh_arena_alloc(fsm->arena, sizeof *added + key->size);
    added->size = key->size;
    memcpy(added->key, key->data, key->size);
    added->next = fsm->entry.followed;
    fsm->entry.followed = added;
}

static bool looks_the_same(const Mesh__ThreadState *a, const Mesh__ThreadState *b)
{
    return a->last_seq == b->last_seq && a->last_ms == b->last_ms && a->read_seq == b->read_seq &&
           a->unread == b->unread && a->mentions == b->mentions && a->cleared == b->cleared;
}

/* `old` is NULL if the user has no row for the thread. Returns the new inbox entry, if there is one. */
static Mesh__Entry *put_row(store_fsm *fsm, store_user *user, const Mesh__ThreadState *old, Mesh__ThreadState state)
{
    store_key key;
    store_key_followed(&key, user->slot, user->id, state.chat, state.thread);
    if (old == NULL) {
        count_new_row(fsm, user, &key);
    }
    bool alerts = state.alert_id > (old != NULL ? old->alert_id : 0);
    if (!alerts) {
        state.alert_id = state.alert_seq = 0;
        state.alert_mentions = false;
    }
    Mesh__Entry *announced = old == NULL || alerts || !looks_the_same(old, &state) ? announce(fsm, user, state) : NULL;
    if (alerts && user->n_push_devices > 0) {
        store_push_schedule(fsm, user);
    } else if (old != NULL && old->unread > 0 && state.unread == 0) {
        store_push_read(fsm, user);
    }
    state.alert_id = old != NULL && !alerts ? old->alert_id : state.alert_id;
    state.alert_inbox_seq = alerts ? user->head : old != NULL ? old->alert_inbox_seq : 0;
    store_rows_pack(fsm->rows, &key, &state, STORE_ROW_ENTRY);
    return announced;
}

/* Ends the follows from a membership that ended at `version`. Releasing them also takes the user's ID out of the
 * chat's threads. */
static void leave_chat(store_fsm *fsm, store_user *user, const char *chat, uint64_t version)
{
    store_followed_list list = load_current(fsm, user, chat);
    raise_floor(fsm, user, chat, version);
    for (size_t i = 0; i < list.n; i++) {
        if (list.threads[i]->version < version) {
            release(fsm, user, list.threads[i]);
        }
    }
}

/* Asks for the state of each thread that starts in the cleared part of a chat. The floor does the same for a thread
 * whose first notice has yet to arrive. */
static void check_cleared(store_fsm *fsm, const store_user *user, const Mesh__ThreadState *clear)
{
    store_followed_list list = load_current(fsm, user, clear->chat);
    raise_floor(fsm, user, clear->chat, clear->version);
    for (size_t i = 0; i < list.n; i++) {
        if (list.threads[i]->thread <= clear->read_seq) {
            ask_chat(fsm, user, list.threads[i], MESH__THREAD_OP__THREAD_CHECK);
        }
    }
}

/* A newer notice has overtaken this one, and has counted its reply, whose sender may be blocked. */
static Mesh__Entry *apply_late(store_fsm *fsm, store_user *user, const Mesh__ThreadState *old, const Mesh__Marks *marks)
{
    Mesh__ThreadState row = *old;
    const bool has_changed = row.replies != NULL && store_block_policy_silences(fsm, user, marks->author) &&
                             store_blocked_replies_discount_late(fsm, marks->thread_state, &row);
    return has_changed ? put_row(fsm, user, old, row) : NULL;
}

Mesh__Entry *store_followed_apply_notice(store_fsm *fsm, store_user *user, const Mesh__Marks *marks)
{
    Mesh__ThreadState state = *marks->thread_state;
    state.chat = marks->chat;
    fsm->entry.notice_work++;
    if (state.thread == 0 && state.cleared) {
        check_cleared(fsm, user, &state);
        return NULL;
    }
    if (state.thread == 0) {
        leave_chat(fsm, user, state.chat, state.version);
        return NULL;
    }
    const Mesh__ThreadState *old = store_followed_get(fsm, fsm->arena, user, state.chat, state.thread);
    if (old != NULL && old->version >= state.version) {
        return apply_late(fsm, user, old, marks);
    }
    if (!state.following) {
        if (old != NULL) {
            remove_row(fsm, user, old);
        }
        if (old != NULL || !state.restates) { /* otherwise any request could create a row for any chat ID */
            raise_floor(fsm, user, state.chat, state.version);
        }
    } else if (old == NULL && state.version <= floor_of(fsm, user, state.chat)) {
        /* The notice may be older than the end of this follow, or only than the end of another. The chat knows. */
        ask_chat(fsm, user, &state, MESH__THREAD_OP__THREAD_CHECK);
    } else {
        const bool is_blocked = store_block_policy_silences(fsm, user, marks->author);
        if (is_blocked) {
            state.alert_id = 0;
        }
        if (user->blocked_ever > 0) {
            store_blocked_replies_discount(fsm, old, is_blocked, &state);
        } else {
            state.replies = NULL;
        }
        return put_row(fsm, user, old, state);
    }
    return NULL;
}

void store_followed_read_all(store_fsm *fsm, const store_user *user)
{
    if (fsm->level < STORE_GROUP_LEVEL_V1_2) {
        return;
    }
    store_followed_list list = load_current(fsm, user, "");
    for (size_t i = 0; i < list.n; i++) {
        if (list.threads[i]->read_seq < list.threads[i]->last_seq) {
            ask_chat(fsm, user, list.threads[i], MESH__THREAD_OP__THREAD_READ);
        }
    }
}

void store_followed_erase(store_fsm *fsm, store_user *user)
{
    if (fsm->level < STORE_GROUP_LEVEL_V1_2) {
        return;
    }
    store_followed_list list = load_current(fsm, user, "");
    for (size_t i = 0; i < list.n; i++) {
        release(fsm, user, list.threads[i]);
    }
}
