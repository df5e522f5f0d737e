/* Sends the clean-up after a ban from one of the user's chats to the next. */
#include "store/apply/user/bans/ban_cleanup.h"

#include <string.h>

#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/common/chain.h"
#include "store/apply/common/entry.h"
#include "store/apply/notice/notice.h"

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

/* Starts the work in the lane's next chat. Returns the ID of that chat's report, or 0 if the lane is complete. */
static uint64_t visit_next(store_fsm *fsm, const Mesh__Marks *marks)
{
    char chat[STORE_KEY_MAX + 1];
    if (!find_next(fsm, marks->to, marks->cleanup, chat)) {
        return 0;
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
    return next.step_id;
}

static uint64_t visit_first(store_fsm *fsm, char *user, Mesh__BanCleanup lane)
{
    Mesh__Marks first = MESH__MARKS__INIT;
    first.to = user;
    first.cleanup = &lane;
    return visit_next(fsm, &first);
}

/* ---- the running and the waiting clean-up of a lane ---- */

static store_key lane_key(const store_fsm *fsm, const char *user, uint32_t lane)
{
    store_key key;
    store_key_ban_cleanup(&key, mesh_id_slot(fsm->hash_key, user), user, lane);
    return key;
}

/* The result has no step_id if the lane is idle. */
static Store__BanCleanupRow load_lane(store_fsm *fsm, const store_key *key)
{
    const Store__BanCleanupRow idle = STORE__BAN_CLEANUP_ROW__INIT;
    const Store__BanCleanupRow *row = store_row_load(fsm, key, &store__ban_cleanup_row__descriptor, fsm->arena);
    return row != NULL ? *row : idle;
}

static void save_lane(store_fsm *fsm, const store_key *key, const Store__BanCleanupRow *row)
{
    if (row->step_id != 0) {
        store_rows_pack(fsm->rows, key, row, STORE_ROW_ENTRY);
    } else {
        store_rows_remove(fsm->rows, key);
    }
}

static void run_waiting(store_fsm *fsm, char *user, uint32_t lane, Store__BanCleanupRow *row)
{
    Mesh__BanCleanup waiting = MESH__BAN_CLEANUP__INIT;
    waiting.until_ms = row->until_ms;
    waiting.by = row->by;
    waiting.unlist = row->unlist;
    waiting.lane = lane;
    store__ban_cleanup_row__init(row);
    row->step_id = visit_first(fsm, user, waiting);
    row->step_ms = fsm->stamp;
}

static void queue_lane(store_fsm *fsm, const store_user *user, const Mesh__BanCleanup *request)
{
    const store_key key = lane_key(fsm, user->id, request->lane);
    Store__BanCleanupRow row = load_lane(fsm, &key);
    if (row.until_ms == 0) { /* the request adds a pass, with a start and a report for each chat */
        store_fsm_expect_work(fsm, user->chats * 2 * STORE_WORK_NOTICE / STORE_BAN_CLEANUP_LANES);
    }
    row.until_ms = mesh_max(row.until_ms, request->until_ms);
    row.by = request->by;
    row.unlist = row.unlist || request->unlist;
    if (row.step_id == 0 || fsm->stamp >= row.step_ms + STORE_BAN_CLEANUP_STALL_MS) {
        run_waiting(fsm, user->id, request->lane, &row);
    }
    save_lane(fsm, &key, &row);
}

void store_ban_cleanup_step(store_fsm *fsm, const Mesh__Marks *marks)
{
    const uint64_t next_id = visit_next(fsm, marks);
    if (fsm->level < STORE_GROUP_LEVEL_V2) {
        return;
    }
    const store_key key = lane_key(fsm, marks->to, marks->cleanup->lane);
    Store__BanCleanupRow row = load_lane(fsm, &key);
    if (row.step_id != marks->step_id) { /* the clean-up had stalled, or began below level 16 */
        return;
    }
    row.step_id = next_id;
    row.step_ms = fsm->stamp;
    if (next_id == 0 && row.until_ms != 0) {
        run_waiting(fsm, marks->to, marks->cleanup->lane, &row);
    }
    save_lane(fsm, &key, &row);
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
    for (; lane.lane < STORE_BAN_CLEANUP_LANES; lane.lane++) {
        if (fsm->level >= STORE_GROUP_LEVEL_V2) {
            queue_lane(fsm, user, &lane);
        } else {
            (void)visit_first(fsm, user->id, lane);
        }
    }
}
