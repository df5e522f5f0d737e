/* Builds and maintains the stored sums of users' unread counts. */
#include "store/apply/user/unread/totals.h"

#include <string.h>

#include "mesh/base/num.h"
#include "store/apply/common/entry.h"
#include "store/apply/model/metrics.h"
#include "store/apply/user/state/state_feed.h"
#include "store/apply/user/unread/mentions.h"
#include "store/apply/user/unread/pending_chats.h"
#include "store/apply/user/unread/unread.h"

/* ---- counts and sums ---- */

mesh_err store_totals_count(store_fsm *fsm, mesh_arena *arena, mesh_slot slot, const char *user, const char *chat,
                            store_totals_counts *counts)
{
    Store__UserChatRow row;
    store_key key;
    *counts = (store_totals_counts){ 0 };
    store_key_user_chat(&key, slot, user, chat);
    mesh_err err = store_entry_user_chat(fsm, arena, &key, false, &row);
    if (err != MESH_OK || row.standing == STORE_STANDING_LEFT) {
        return err;
    }
    if (row.count > store_unread_seen(&row, NULL)) {
        Mesh__StateItem item;
        store_key_state(&key, slot, user, chat);
        if (store_state_feed_read(fsm, arena, &key, &item) != MESH_OK) {
            return MESH_CORRUPT;
        }
        uint64_t seen = store_unread_seen(&row, item.chat);
        counts->unread = row.count > seen ? row.count - seen : 0;
        counts->mentions = counts->unread > 0 ? store_mentions_count(&row) : 0;
    }
    /* In two cases, only the chat's shard knows the exact counts. The first is a row from an older release, which
     * may lack the read position (has_position is false) or even `count` (STORE_STANDING_OLD). The second is a
     * channel subscriber, whose shard is not notified of every post. */
    bool old = !row.has_position && row.last_seq > 0 && (counts->unread > 0 || row.standing == STORE_STANDING_OLD);
    counts->unsure = old || store_entry_user_is_subscriber(&row);
    return MESH_OK;
}

void store_totals_add(Store__TotalsRow *sums, store_totals_counts counts)
{
    sums->unread += counts.unread;
    sums->mentions += counts.mentions;
    sums->chats += counts.unread > 0;
}

void store_totals_subtract(Store__TotalsRow *sums, store_totals_counts counts)
{
    sums->unread -= counts.unread;
    sums->mentions -= counts.mentions;
    sums->chats -= counts.unread > 0;
}

mesh_err store_totals_get(store_fsm *fsm, mesh_arena *arena, mesh_slot slot, const char *user, Store__TotalsRow *sums)
{
    store_key key;
    store__totals_row__init(sums);
    store_key_totals(&key, slot, user);
    mesh_err err = store_rows_fill(fsm->rows, &key, true, arena, &sums->base);
    return strlen(sums->after) <= MESH_QID_MAX && strlen(sums->indexed_upto) <= MESH_QID_MAX ? err : MESH_CORRUPT;
}

mesh_err store_totals_scan(store_fsm *fsm, const store_key *prefix, const char *after, size_t *left_p,
                           store_totals_visit *visit, void *arg, bool *done_p)
{
    store_key first = *prefix;
    memcpy(first.data + first.size, after, strlen(after) + 1); /* the NUL gives the lowest key above `after` */
    first.size += strlen(after) + 1;
    store_scan scan = store_scan_prefix(fsm->kv, prefix);
    mesh_err err = MESH_OK;
    store_scan_from(&scan, store_key_slice(&first));
    for (; store_scan_next(&scan) && err == MESH_OK && *left_p > 0; (*left_p)--) {
        char chat[MESH_QID_MAX + 1] = "";
        mesh_slice id = store_key_rest(scan.key, prefix);
        memcpy(chat, id.data, mesh_min(id.size, MESH_QID_MAX));
        err = id.size <= MESH_QID_MAX ? visit(arg, chat) : MESH_CORRUPT;
    }
    *done_p = !scan.valid;
    return store_scan_close(&scan, err);
}

/* ---- changes ---- */

typedef struct change {
    store_fsm *fsm;
    const store_user *user;
    Store__TotalsRow sums;
} change;

bool store_totals_is_open(const Store__TotalsRow *sums, const char *chat)
{
    size_t i = 0;
    while (i < sums->n_open && strcmp(sums->open[i], chat) != 0) {
        i++;
    }
    return i < sums->n_open;
}

/* Adds the chat's counts to the sums, or subtracts them. Does nothing if the initial scan that builds the sums has not
 * reached this chat yet. */
static mesh_err set_included(change *c, const char *chat, bool included)
{
    store_totals_counts counts;
    if (!c->sums.loaded && strcmp(chat, c->sums.after) > 0) {
        return MESH_OK;
    }
    mesh_err err = store_totals_count(c->fsm, c->fsm->arena, c->user->slot, c->user->id, chat, &counts);
    (included ? store_totals_add : store_totals_subtract)(&c->sums, counts);
    if (counts.unsure) {
        store_key key;
        store_key_totals_unsure(&key, c->user->slot, c->user->id, chat);
        if (included) {
            store_rows_put(c->fsm->rows, &key, (mesh_slice){ key.data, 0 }, STORE_ROW_ONLY);
        } else {
            store_rows_delete(c->fsm->rows, &key);
        }
    }
    return err;
}

static mesh_err load_chat(void *arg, const char *chat)
{
    change *c = arg;
    c->sums.after = mesh_arena_strdup(c->fsm->arena, chat);
    mesh_stats_add(c->fsm->stats, STORE_M_LIST_ROWS, 1);
    return store_totals_is_open(&c->sums, chat) ? MESH_OK : set_included(c, chat, true);
}

static mesh_err load_step(change *c)
{
    store_key prefix;
    bool done;
    store_key_user_chats(&prefix, c->user->slot, c->user->id);
    mesh_err err = store_totals_scan(c->fsm, &prefix, c->sums.after, &c->fsm->entry.totals_budget, load_chat, c, &done);
    c->sums.loaded = done;
    c->sums.after = done ? (char *)"" : c->sums.after;
    return err;
}

static mesh_err set_closed(change *c, const char *chat, bool closed)
{
    const mesh_err err = set_included(c, chat, closed);
    return err == MESH_OK ? store_pending_chats_set_included(c->fsm, c->user, &c->sums, chat, closed) : err;
}

static mesh_err open_chat(change *c, char *chat)
{
    Store__TotalsRow *sums = &c->sums;
    mesh_err err = set_closed(c, chat, false);
    size_t closed = sums->n_open >= store_fsm_totals_limits.open_chats ? 1 : 0;
    err = err == MESH_OK && closed > 0 ? set_closed(c, sums->open[0], true) : err;
    char **open = mesh_arena_alloc(c->fsm->arena, (sums->n_open + 1) * sizeof *open);
    for (size_t i = closed; i < sums->n_open; i++) {
        open[i - closed] = sums->open[i];
    }
    sums->n_open -= closed;
    open[sums->n_open++] = chat;
    sums->open = open;
    return err;
}

/* Maintains the stored sums of the user's unread counts in two ways. If the sums are incomplete, adds the next batch of
 * chats. If `chat` is not NULL, subtracts that chat's counts, because its rows are about to change. The counts are
 * added back later (see totals.h). */
static mesh_err update(store_fsm *fsm, store_user *user, char *chat)
{
    /* Run a scan step only if this log entry has not yet written any of the user's per-chat rows. The scan uses an
     * iterator, which would not see those writes. */
    bool first = user->totals_entry != fsm->applied + 1;
    user->totals_entry = fsm->applied + 1;
    if (!store_fsm_has_totals(fsm, user)) {
        return MESH_OK;
    }
    change c = { .fsm = fsm, .user = user };
    mesh_err err = store_totals_get(fsm, fsm->arena, user->slot, user->id, &c.sums);
    bool loads = !c.sums.loaded && first && fsm->entry.totals_budget > 0;
    /* `chat` comes from the key of the row being written. A state feed key can also name other things, such as the
     * user's settings, so check that it is a chat ID. */
    bool opens = chat != NULL && !store_totals_is_open(&c.sums, chat) && mesh_qid_chat_valid(chat);
    err = err == MESH_OK && loads ? load_step(&c) : err;
    err = err == MESH_OK && opens ? open_chat(&c, chat) : err;
    if (err == MESH_OK && (loads || opens)) {
        store_key key;
        store_key_totals(&key, user->slot, user->id);
        store_rows_pack(fsm->rows, &key, &c.sums, STORE_ROW_HOT);
    }
    return err;
}

void store_totals_before_write(void *arg, const store_key *key)
{
    store_fsm *fsm = arg;
    char ids[STORE_KEY_MAX]; /* user, NUL, chat, NUL */
    memcpy(ids, key->data + STORE_KEY_SLOT, key->size - STORE_KEY_SLOT);
    ids[key->size - STORE_KEY_SLOT] = '\0';
    store_user *user;
    if (store_users_get(fsm->users, ids, &user) != MESH_OK || update(fsm, user, ids + strlen(ids) + 1) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
    } else if (key->data[0] == STORE_TABLE_USER_CHAT) {
        /* Every write of a position passes through here. A second watcher would look up each recipient again. */
        store_user_index(user, fsm->rows);
    }
}

/* ---- loading on request ---- */

/* Returns true if the user's stored unread sums still have to be built. A read error gives false: the `unread` request
 * then reads the same row and reports the error. */
bool store_totals_need_loading(store_fsm *fsm, mesh_arena *arena, const char *user)
{
    Store__TotalsRow sums;
    store_user *found;
    return store_totals_get(fsm, arena, mesh_id_slot(fsm->hash_key, user), user, &sums) == MESH_OK && !sums.loaded &&
           store_users_get(fsm->users, user, &found) == MESH_OK && store_fsm_has_totals(fsm, found);
}

void store_totals_apply_load(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    store_user *user;
    if (store_users_get(fsm->users, msg->unread_load->user, &user) != MESH_OK || update(fsm, user, NULL) != MESH_OK) {
        store_entry_respond_corrupt(fsm, fsm->arena, answer);
        return;
    }
    answer->body_case = MESH__MSG__BODY_UNREAD_TOTALS;
    answer->unread_totals = mesh_arena_alloc(fsm->arena, sizeof *answer->unread_totals);
    mesh__unread_totals__init(answer->unread_totals);
    answer->unread_totals->loading = true;
}
