/* Counts a badge from the user's stored unread totals (store/apply/user/unread/totals.h), or else from up to
 * STORE_PUSH_BADGE_CHATS chats. The totals include message requests, so they serve only a user who has none. */
#include "store/apply/read/read_badge.h"

#include <string.h>

#include "mesh/base/num.h"
#include "store/apply/common/entry.h"
#include "store/apply/user/push.h"
#include "store/apply/user/state/state_feed.h"
#include "store/apply/user/unread/totals.h"
#include "store/apply/user/unread/unread.h"

typedef struct badge {
    store_fsm *fsm;
    mesh_arena *arena;
    store_user *user;
    uint64_t now_ms;
    uint64_t unread;
    bool is_loud;
    bool is_partial; /* the scan has ended at its limit */
} badge;

static mesh_err add_chat(badge *b, const char *chat, const Store__UserChatRow *row)
{
    if (row->count <= store_unread_seen(row, NULL) || row->request % 2 == 1 || row->standing == STORE_STANDING_LEFT) {
        return MESH_OK;
    }
    Mesh__StateItem item;
    store_key key;
    store_key_state(&key, b->user->slot, b->user->id, chat);
    if (store_state_feed_read(b->fsm, b->arena, &key, &item) != MESH_OK) {
        return MESH_CORRUPT;
    }
    const uint64_t seen = store_unread_seen(row, item.chat);
    if (row->count > seen) {
        b->unread += row->count - seen;
        b->is_loud = b->is_loud || item.chat == NULL || item.chat->muted_until_ms <= b->now_ms;
    }
    return MESH_OK;
}

static mesh_err scan_chats(badge *b)
{
    store_key prefix;
    store_key_user_chats(&prefix, b->user->slot, b->user->id);
    store_scan scan = store_scan_prefix(b->fsm->kv, &prefix);
    mesh_err err = MESH_OK;
    bool has_requests = false;
    for (size_t n = 0; store_scan_next(&scan) && err == MESH_OK && n < STORE_PUSH_BADGE_CHATS; n++) {
        const Store__UserChatRow *row = store_scan_unpack(&scan, &store__user_chat_row__descriptor, b->arena);
        if (row != NULL) {
            char chat[STORE_KEY_MAX + 1] = "";
            const mesh_slice id = store_key_rest(scan.key, &prefix);
            memcpy(chat, id.data, id.size);
            has_requests = has_requests || row->request % 2 == 1;
            err = add_chat(b, chat, row);
        }
    }
    b->is_partial = scan.valid;
    err = store_scan_close(&scan, err);
    if (err == MESH_OK && !b->is_partial) {
        b->user->has_no_requests = !has_requests;
    }
    return err;
}

static bool may_have_requests(const store_user *user)
{
    return !user->has_no_requests && (user->unanswered_chats > 0 || user->assigned_requests);
}

/* Sets *done_p if the totals have given the count. is_loud then covers only their open chats. */
static mesh_err add_totals(badge *b, bool *done_p)
{
    Store__TotalsRow sums;
    *done_p = false;
    if (!store_fsm_has_totals(b->fsm, b->user) || may_have_requests(b->user)) {
        return MESH_OK;
    }
    mesh_err err = store_totals_get(b->fsm, b->arena, b->user->slot, b->user->id, &sums);
    if (err != MESH_OK || !sums.loaded) {
        return err;
    }
    b->unread = sums.unread;
    for (size_t i = 0; i < sums.n_open && err == MESH_OK; i++) {
        Store__UserChatRow row;
        store_key key;
        store_key_user_chat(&key, b->user->slot, b->user->id, sums.open[i]);
        err = store_entry_user_chat(b->fsm, b->arena, &key, false, &row);
        if (err == MESH_OK) {
            err = add_chat(b, sums.open[i], &row);
        }
    }
    *done_p = true;
    return err;
}

mesh_err store_read_badge(store_fsm *fsm, mesh_arena *arena, store_user *user, uint64_t now_ms, uint32_t *badge_p,
                          bool *loud_p)
{
    badge b = { .fsm = fsm, .arena = arena, .user = user, .now_ms = now_ms };
    bool is_counted;
    mesh_err err = add_totals(&b, &is_counted);
    /* The totals do not say whether their chats are muted. */
    if (err == MESH_OK && (!is_counted || (loud_p != NULL && !b.is_loud && b.unread > 0))) {
        const uint64_t total = b.unread;
        b.unread = 0;
        err = scan_chats(&b);
        if (b.is_partial && b.unread < total) { /* the chats beyond the scan may not be muted */
            b.unread = total;
            b.is_loud = true;
        }
    }
    *badge_p = (uint32_t)mesh_min(b.unread, UINT32_MAX);
    if (loud_p != NULL) {
        *loud_p = b.is_loud;
    }
    return err;
}
