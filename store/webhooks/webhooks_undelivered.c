/* Finds chats with messages that are old enough for the `undelivered` webhook event (docs/guides/webhooks.md). The
 * leader scans the rows periodically instead of setting timers, which a restart would lose. For each chat found, it
 * appends a Raft log entry. Applying that entry determines which users have not received a message
 * (store/apply/chat/webhook_undelivered.c). */
#include <string.h>

#include "mesh/base/num.h"
#include "store/webhooks/webhooks_state.h"

/* Returns the chat ID if the scan's row schedules a check for undelivered messages (STORE_WEBHOOK_QUEUE_DUE) for
 * this webhook, and that check is due. Otherwise returns NULL. The result points into the key. */
static const char *due_chat(const store_webhooks *h, const store_webhook *hook, store_scan *scan, mesh_time now)
{
    const char *name;
    mesh_slice key = scan->key;
    const char *chat = store_webhooks_chat_of(key, &name);
    if (store_webhooks_kind_of(key) != STORE_WEBHOOK_QUEUE_DUE || strcmp(name, hook->name) != 0) {
        return NULL;
    }
    const Mesh__HookNews *row = store_scan_try_unpack(scan, &mesh__hook_news__descriptor, h->fsm->arena);
    return row != NULL && store_webhook_queue_is_due(hook, row->ts_ms, (uint64_t)now.wall) ? chat : NULL;
}

static void log_missed(store_webhooks *h, const char *chat)
{
    Mesh__HookMissed missed = MESH__HOOK_MISSED__INIT;
    mesh_buf *to = &h->undelivered[h->n_undelivered++];
    missed.chat = (char *)(uintptr_t)chat;
    MESH_MSG(msg, HOOK_MISSED, hook_missed, &missed);
    msg.key = missed.chat;
    mesh_buf_clear(to);
    mesh_wire_pack(&msg, to);
}

mesh_ms store_webhooks_undelivered_turn(store_webhooks *h, mesh_time now)
{
    const store_webhook *hook = store_webhook_queue_undelivered(h->fsm);
    if (hook == NULL || now.mono < h->missed_at) {
        return hook == NULL ? MESH_NEVER : h->missed_at;
    }
    store_scan scan =
        store_scan_resume(h->fsm->kv, STORE_TABLE_WEBHOOK_QUEUE, &h->missed_cursor, STORE_WEBHOOKS_SCAN_ROWS);
    while (store_scan_next(&scan) && h->n_undelivered < STORE_WEBHOOKS_TURN) {
        const char *chat = due_chat(h, hook, &scan, now);
        if (chat != NULL) {
            log_missed(h, chat);
        }
    }
    if (!store_fsm_close_scan(h->fsm, &scan)) {
        return now.mono + 1; /* Continue after 1 ms, so that the event loop can handle messages in between. */
    }
    h->missed_at = now.mono + mesh_later(1000 * (mesh_ms)hook->undelivered_s / STORE_WEBHOOKS_UNDELIVERED_SCANS, 1000);
    return h->missed_at;
}
