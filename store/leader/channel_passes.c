/* Schedules notification passes. A pass notifies a channel's subscribers of new posts. The work is done in small steps,
 * each limited to STORE_PASS_STEP_USERS subscribers across all channels that are due. */
#include "store/leader/channel_passes.h"

#include <string.h>

#include "mesh/base/num.h"
#include "store/apply/channel/notice_queue.h"
#include "store/apply/model/metrics.h"

/* Returns the time until the channel's notification pass may start. `value` is its serialized PassRow. Returns 0 if
 * the start is more than STORE_NOTICE_PASS_EVERY_MS away, which means that the clock was set back. */
static mesh_ms wait_of(store_fsm *fsm, mesh_arena *arena, mesh_slice value, mesh_time now)
{
    const Store__PassRow *row = store_row_unpack(value, &store__pass_row__descriptor, arena);
    if (row == NULL) {
        store_row_note_undecodable(store_kv_work(fsm->kv));
        return STORE_NOTICE_PASS_EVERY_MS;
    }
    uint64_t start = row->start_ms, wall = (uint64_t)now.wall;
    return start > wall && start - wall <= STORE_NOTICE_PASS_EVERY_MS ? (mesh_ms)(start - wall) : 0;
}

/* Returns the chat ID in the key of a PassRow (table 'N'), or NULL if this shard does not serve that chat. */
static char *chat_of(const store_fsm *fsm, mesh_arena *arena, mesh_slice key)
{
    size_t size = key.size - mesh_min(key.size, STORE_KEY_SLOT);
    char *chat = mesh_arena_alloc(arena, size + 1);
    memcpy(chat, key.data + key.size - size, size);
    return mesh_qid_chat_valid(chat) && store_fsm_owns_id(fsm, chat) ? chat : NULL;
}

/* Returns how many of this channel's subscribers to notify in the current step: at least 1, and at most `left`, the
 * number of subscribers that the step may still process. */
static uint32_t share_of(store_fsm *fsm, mesh_arena *arena, const char *chat, uint32_t left)
{
    const Store__NoticeQueueRow *queue = store_notice_queue_get(fsm, arena, mesh_id_slot(fsm->hash_key, chat), chat);
    bool visits_all = queue->scan || store_notice_queue_visits(queue);
    return visits_all ? left : (uint32_t)mesh_min(left, mesh_max(queue->added - queue->taken, 1));
}

/* Finds the channels in the scan that are due to notify their subscribers. Adds one ChannelPass request to `steps` for
 * each, and returns the number added. */
static size_t collect(store_channel_passes *p, store_fsm *fsm, mesh_time now, mesh_arena *arena, store_scan *scan,
                      Mesh__ChannelPass *steps)
{
    uint32_t left = STORE_PASS_STEP_USERS;
    size_t n = 0;
    while (store_scan_next(scan) && left > 0) {
        char *chat = chat_of(fsm, arena, scan->key);
        if (chat == NULL) {
            continue;
        }
        mesh_ms wait = wait_of(fsm, arena, scan->value, now);
        p->counted++;
        p->earliest = mesh_earlier(p->earliest, now.mono + wait);
        if (wait == 0) {
            mesh__channel_pass__init(&steps[n]);
            steps[n].chat = chat;
            steps[n].limit = share_of(fsm, arena, chat, left);
            left -= steps[n++].limit;
        }
    }
    return n;
}

size_t store_channel_passes_turn(store_channel_passes *p, store_fsm *fsm, mesh_time now, uint64_t outbox_items,
                                 mesh_arena *arena, Mesh__ChannelPass *steps)
{
    if (now.mono < store_channel_passes_deadline(p)) {
        return 0;
    }
    p->last = now.mono;
    p->due = now.mono + STORE_PASS_STEP_MS;
    if (outbox_items >= STORE_PASS_OUTBOX_MAX) {
        return 0;
    }
    if (p->next.size == 0) {
        p->counted = 0;
        p->earliest = MESH_NEVER;
    }
    store_scan scan = store_scan_resume(fsm->kv, STORE_TABLE_PASS, &p->next, STORE_PASS_STEP_ROWS);
    p->logged = collect(p, fsm, now, arena, &scan, steps);
    if (store_fsm_close_scan(fsm, &scan)) {
        p->due = mesh_later(p->due, p->earliest);
        mesh_stats_set(fsm->stats, STORE_M_PASSES_DUE, p->counted);
    }
    return p->logged;
}

mesh_ms store_channel_passes_deadline(const store_channel_passes *p)
{
    return p->logged > 0 ? MESH_NEVER : p->due;
}

void store_channel_passes_applied(store_channel_passes *p)
{
    p->logged -= p->logged > 0 ? 1 : 0;
}

void store_channel_passes_wake(store_channel_passes *p)
{
    /* The scheduler visits the channels in rounds, and the current round may already have passed the channel that
     * became due. Therefore start the next round without delay. */
    p->earliest = 0;
    p->due = mesh_earlier(p->due, p->last + STORE_PASS_STEP_MS);
}
