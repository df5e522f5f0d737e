/* Sends the clean-up after a ban from one of the user's chats to the next. */
#include "store/apply/user/ban_cleanup.h"

#include <string.h>

#include "mesh/base/num.h"
#include "store/apply/common/chain.h"
#include "store/apply/common/notice.h"

/* Finds the lane's next chat. Slots are keyed hashes, so the scan is short whatever the chats' IDs are. */
static bool find_next(store_fsm *fsm, const char *user, const Mesh__BanCleanup *lane, char chat[STORE_KEY_MAX + 1])
{
    const mesh_slot slot = mesh_id_slot(fsm->hash_key, user);
    store_key prefix, key;
    store_key_user_chats(&prefix, slot, user);
    store_key_user_chat(&key, slot, user, lane->after);
    store_scan scan = store_scan_prefix(fsm->kv, &prefix);
    store_scan_after(&scan, store_key_slice(&key));
    bool found = false;
    while (!found && store_scan_next(&scan)) {
        const mesh_slice id = store_key_rest(scan.key, &prefix);
        memcpy(chat, id.data, id.size);
        chat[id.size] = '\0';
        found = mesh_id_slot(fsm->hash_key, chat) % STORE_BAN_CLEANUP_LANES == lane->lane;
    }
    store_fsm_close_scan(fsm, &scan);
    return found && fsm->error == MESH_OK;
}

void store_ban_cleanup_step(store_fsm *fsm, const Mesh__Marks *marks)
{
    char chat[STORE_KEY_MAX + 1];
    if (!find_next(fsm, marks->to, marks->cleanup, chat)) {
        return;
    }
    Mesh__BanCleanup next = *marks->cleanup;
    next.after = chat;
    next.step_id = store_chain_reserve(fsm, marks); /* a restore repeats this step, and with it the chat */
    Mesh__Erasing deletion = MESH__ERASING__INIT;
    deletion.number = next.step_id;
    deletion.by = next.by;
    Mesh__Marks start = MESH__MARKS__INIT;
    start.to = chat;
    start.user = marks->to;
    start.erasing = &deletion;
    start.cleanup = &next;
    store_notice_enqueue(fsm, &start);
}

uint64_t store_ban_cleanup_until(const store_fsm *fsm, const Mesh__UserBan *request)
{
    return request->delete_until_ms != 0 ? mesh_min(request->delete_until_ms, fsm->stamp) : fsm->stamp;
}

void store_ban_cleanup_start(store_fsm *fsm, const store_user *user, const Mesh__UserBan *request)
{
    Mesh__BanCleanup lane = MESH__BAN_CLEANUP__INIT;
    lane.until_ms = store_ban_cleanup_until(fsm, request);
    lane.by = request->by;
    lane.unlist = request->unlist;
    Mesh__Marks first = MESH__MARKS__INIT;
    first.to = user->id;
    first.cleanup = &lane;
    for (; lane.lane < STORE_BAN_CLEANUP_LANES; lane.lane++) {
        store_ban_cleanup_step(fsm, &first);
    }
}
