/* Serves unread_ask: brings the user's cached sums (store/apply/model/totals.h) up to date and returns them. */
#include <string.h>

#include "mesh/msg/chat_list.h"
#include "store/apply/common/entry.h"
#include "store/apply/common/state_feed.h"
#include "store/apply/model/metrics.h"
#include "store/apply/read/read.h"
#include "store/apply/user/unread.h"

#define LOAD_STEP 2000  /* chats loaded per request, so that loading does not delay messages for long */
#define LOAD_MAX 100000 /* chats loaded per user; only the user of an API key can have more */

mesh_err store_read_unread_counts(store_fsm *fsm, mesh_arena *arena, const char *user, const char *chat,
                                  const Store__UserChatRow *row, store_totals_counts *counts)
{
    *counts = (store_totals_counts){ 0 };
    if (row->standing == STORE_STANDING_LEFT) {
        return MESH_OK;
    }
    if (row->count > store_unread_seen(row, NULL)) {
        Mesh__StateItem item;
        store_key key;
        store_key_state(&key, fsm->slot, user, chat);
        if (store_state_feed_read(fsm, arena, &key, &item) != MESH_OK) {
            return MESH_CORRUPT;
        }
        uint64_t seen = store_unread_seen(row, item.chat);
        counts->unread = row->count > seen ? row->count - seen : 0;
        counts->mentions = counts->unread > 0 ? row->n_mentions : 0;
    }
    /* In two cases, only the chat's shard knows the exact counts. The first is a row from an older release, which
     * may lack the read position (has_position is false) or even `count` (STORE_STANDING_OLD). The second is a
     * channel subscriber, whose shard is not notified of every post. */
    bool old = !row->has_position && row->last_seq > 0 && (counts->unread > 0 || row->standing == STORE_STANDING_OLD);
    counts->unsure = old || store_entry_user_is_subscriber(row);
    return MESH_OK;
}

static mesh_err count_chat(store_fsm *fsm, mesh_arena *arena, const char *user, store_totals_sums *sums,
                           const char *chat, const Store__UserChatRow *row)
{
    store_totals_counts counts;
    mesh_err err = store_read_unread_counts(fsm, arena, user, chat, row, &counts);
    if (err == MESH_OK) {
        store_totals_set(fsm->totals, sums, chat, counts);
    }
    mesh_stats_add(fsm->stats, STORE_M_LIST_ROWS, 1);
    return err;
}

/* Loads the next LOAD_STEP chats. */
static mesh_err load_step(store_fsm *fsm, mesh_arena *arena, const char *user, store_totals_sums *sums)
{
    store_key prefix, key;
    store_key_user_chats(&prefix, fsm->slot, user);
    store_key_user_chat(&key, fsm->slot, user, sums->after);
    key.data[key.size++] = 0; /* append a NUL, which gives the lowest key above the last chat loaded */
    store_kv_iter *it = store_kv_iter_new(fsm->kv, store_key_slice(&prefix));
    mesh_err err = MESH_OK;
    store_kv_iter_seek(it, store_key_slice(&key));
    for (size_t n = 0; err == MESH_OK && store_kv_iter_valid(it) && n < LOAD_STEP; store_kv_iter_next(it), n++) {
        ProtobufCMessage *row;
        char chat[sizeof sums->after] = "";
        mesh_slice id = store_key_rest(store_kv_iter_key(it), &prefix);
        err = id.size < sizeof chat
                  ? mesh_wire_unpack(&store__user_chat_row__descriptor, store_kv_iter_value(it), arena, &row)
                  : MESH_CORRUPT;
        if (err == MESH_OK) {
            memcpy(chat, id.data, id.size);
            err = count_chat(fsm, arena, user, sums, chat, (const Store__UserChatRow *)row);
        }
        if (err == MESH_OK) {
            memcpy(sums->after, chat, sizeof chat);
            sums->rows++;
        }
    }
    err = err == MESH_OK ? store_kv_iter_status(it) : err;
    sums->loaded = err == MESH_OK && (!store_kv_iter_valid(it) || sums->rows >= LOAD_MAX);
    store_kv_iter_destroy(&it);
    return err;
}

/* Recomputes the counts of the chats that are marked as stale. Any write to the state feed marks its key, so a stale
 * name may not be a chat. Such a name has no chat row and counts as 0. */
static mesh_err refresh(store_fsm *fsm, mesh_arena *arena, const char *user, store_totals_sums *sums)
{
    mesh_err err = MESH_OK;
    for (const char *chat; err == MESH_OK && (chat = store_totals_stale(sums)) != NULL;) {
        Store__UserChatRow row;
        store_key key;
        store_key_user_chat(&key, fsm->slot, user, chat);
        err = store_entry_user_chat(fsm, arena, &key, false, &row);
        err = err == MESH_OK ? count_chat(fsm, arena, user, sums, chat, &row) : err;
    }
    return err;
}

static void fill_totals(mesh_arena *arena, const store_totals_sums *sums, Mesh__UnreadTotals *totals)
{
    const char *unsure[MESH_CHAT_LIST_MAX];
    store_totals_sums rest;
    totals->n_to_verify = store_totals_split(sums, &rest, unsure, MESH_CHAT_LIST_MAX);
    totals->to_verify = mesh_arena_alloc(arena, (totals->n_to_verify + 1) * sizeof *totals->to_verify);
    for (size_t i = 0; i < totals->n_to_verify; i++) {
        totals->to_verify[i] = mesh_arena_strdup(arena, unsure[i]);
    }
    totals->unread = rest.unread;
    totals->mentions = rest.mentions;
    totals->chats = rest.chats;
    totals->approximate = rest.unsure > 0 || rest.rows >= LOAD_MAX;
}

void store_read_unread(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const char *user = msg->unread_ask->user;
    store_totals_sums *sums = store_totals_get(fsm->totals, fsm->slot, user);
    if (refresh(fsm, arena, user, sums) != MESH_OK || (!sums->loaded && load_step(fsm, arena, user, sums) != MESH_OK)) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return;
    }
    Mesh__UnreadTotals *totals = mesh_arena_alloc(arena, sizeof *totals);
    mesh__unread_totals__init(totals);
    totals->loading = !sums->loaded;
    if (sums->loaded) {
        fill_totals(arena, sums, totals);
    }
    answer->body_case = MESH__MSG__BODY_UNREAD_TOTALS;
    answer->unread_totals = totals;
}
