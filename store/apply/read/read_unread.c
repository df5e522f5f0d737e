/* Serves unread_ask from the user's stored unread totals (store/apply/user/unread/totals.h). If no totals are stored,
 * adds up the counts of all of the user's chats. */
#include "store/apply/read/read.h"
#include "mesh/msg/chat_list.h"
#include "store/apply/common/entry.h"
#include "store/apply/model/metrics.h"
#include "store/apply/user/followed.h"
#include "store/apply/user/unread/pending_chats.h"
#include "store/apply/user/unread/totals.h"

/* Maximum chats to read when a user has no stored unread totals. From STORE_GROUP_LEVEL_OPERATIONS on, users with many
 * chats get stored totals, so only a shard below that level comes near this limit. */
#define SCAN_MAX 20000

typedef struct request {
    store_fsm *fsm;
    mesh_arena *arena;
    const char *user;
    Store__TotalsRow sums;
    Mesh__UnreadTotals *totals;
} request;

static mesh_err count(request *r, const char *chat, store_totals_counts *counts)
{
    mesh_stats_add(r->fsm->stats, STORE_M_LIST_ROWS, 1);
    return store_totals_count(r->fsm, r->arena, r->fsm->slot, r->user, chat, counts);
}

/* Call for a chat whose unread counts are only estimates. Lists the chat in the response's `to_verify` and subtracts
 * its counts from the sums. The edge then gets the exact counts from the chat's shard. If the list is full, the
 * estimate stays in the sums. */
static void hand_over(request *r, const char *chat, store_totals_counts counts)
{
    if (r->totals->n_to_verify == MESH_CHAT_LIST_MAX) {
        r->totals->approximate = true;
        return;
    }
    r->totals->to_verify[r->totals->n_to_verify++] = mesh_arena_strdup(r->arena, chat);
    store_totals_subtract(&r->sums, counts);
}

static mesh_err add_chat(void *arg, const char *chat)
{
    request *r = arg;
    store_totals_counts counts;
    mesh_err err = count(r, chat, &counts);
    store_totals_add(&r->sums, counts);
    if (counts.unsure) {
        hand_over(r, chat, counts);
    }
    return err;
}

static mesh_err hand_over_stored(void *arg, const char *chat)
{
    store_totals_counts counts;
    mesh_err err = count(arg, chat, &counts);
    hand_over(arg, chat, counts);
    return err;
}

static mesh_err sum_stored(request *r, bool *done_p)
{
    mesh_err err = MESH_OK;
    for (size_t i = 0; err == MESH_OK && i < r->sums.n_open; i++) {
        err = add_chat(r, r->sums.open[i]);
    }
    store_key prefix;
    size_t left = MESH_CHAT_LIST_MAX - r->totals->n_to_verify;
    store_key_totals_unsure(&prefix, r->fsm->slot, r->user, "");
    if (err == MESH_OK) {
        err = store_totals_scan(r->fsm, &prefix, STORE_PENDING_CHATS_END, &left, hand_over_stored, r, done_p);
    }
    return err;
}

static mesh_err sum_all(request *r, bool *done_p)
{
    store_key prefix;
    size_t left = SCAN_MAX;
    store__totals_row__init(&r->sums);
    store_key_user_chats(&prefix, r->fsm->slot, r->user);
    return store_totals_scan(r->fsm, &prefix, "", &left, add_chat, r, done_p);
}

void store_read_unread(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    Mesh__UnreadTotals *totals = mesh_arena_alloc(arena, sizeof *totals);
    mesh__unread_totals__init(totals);
    totals->to_verify = mesh_arena_alloc(arena, MESH_CHAT_LIST_MAX * sizeof *totals->to_verify);
    request r = { .fsm = fsm, .arena = arena, .user = msg->unread_ask->user, .totals = totals };
    bool done = false;
    store_followed_totals followed;
    if (store_followed_sum(fsm, arena, r.user, &followed) != MESH_OK ||
        store_totals_get(fsm, arena, fsm->slot, r.user, &r.sums) != MESH_OK ||
        (r.sums.loaded ? sum_stored : sum_all)(&r, &done) != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return;
    }
    totals->unread = r.sums.unread;
    totals->mentions = r.sums.mentions;
    totals->chats = r.sums.chats;
    totals->threads = followed.threads;
    totals->thread_mentions = followed.mentions;
    totals->approximate = totals->approximate || !done;
    answer->body_case = MESH__MSG__BODY_UNREAD_TOTALS;
    answer->unread_totals = totals;
}
