/* Finds chats with pending webhook events by scanning the queue rows, a few per event loop iteration. A new leader
 * starts with this scan. Also deletes the rows of webhooks that have been removed. */
#include <stdio.h>
#include <string.h>

#include "mesh/log.h"
#include "mesh/num.h"
#include "store/webhooks/webhooks_state.h"

void store_webhooks_scan(store_webhooks *h)
{
    for (size_t i = 0; i < MESH_HOOKS_MAX; i++) {
        h->queues[i].rescan = true; /* The new scan starts once any scan in progress has finished. */
    }
    h->cleaning = true;
    mesh_buf_clear(&h->clean_after);
}

const char *store_webhooks_chat_of(mesh_slice key, const char **hook_p)
{
    const char *chat = (const char *)key.data + STORE_KEY_SLOT;
    *hook_p = chat + strlen(chat) + 1;
    return chat;
}

unsigned store_webhooks_kind_of(mesh_slice key)
{
    const char *hook;
    (void)store_webhooks_chat_of(key, &hook);
    const uint8_t *kind = (const uint8_t *)hook + strlen(hook) + 1;
    return kind < key.data + key.size ? *kind : 0;
}

store_kv_iter *store_webhooks_rows_after(const store_webhooks *h, const mesh_buf *after)
{
    store_key all;
    store_key_webhook_queues(&all);
    store_kv_iter *it = store_kv_iter_new(h->fsm->kv, store_key_slice(&all));
    if (after->size > 0) {
        /* Resume at the last scanned key. That row is checked again if it still exists. */
        store_kv_iter_seek(it, mesh_buf_slice(after));
    } else {
        store_kv_iter_first(it);
    }
    return it;
}

bool store_webhooks_close_rows(store_webhooks *h, store_kv_iter **it_p)
{
    bool end = !store_kv_iter_valid(*it_p);
    if (end && store_kv_iter_status(*it_p) != MESH_OK) {
        h->fsm->error = MESH_CORRUPT;
    }
    store_kv_iter_destroy(it_p);
    return end;
}

void store_webhooks_save_position(mesh_buf *after, mesh_slice key)
{
    mesh_buf_clear(after);
    mesh_buf_put(after, key.data, key.size);
}

mesh_ms store_webhooks_scan_turn(store_webhooks *h, hook_queue *q, mesh_time now)
{
    if (mesh_table_size(q->chats) >= STORE_WEBHOOKS_CHATS / 2) {
        /* Pause the scan while the queue is at least half full. The scan resumes once enough chats have left the queue,
         * so no timer is needed. */
        return MESH_NEVER;
    }
    if (!q->scanning && q->rescan) {
        q->scanning = true;
        q->rescan = false;
        mesh_buf_clear(&q->after);
    }
    if (!q->scanning) {
        return MESH_NEVER;
    }
    store_kv_iter *it = store_webhooks_rows_after(h, &q->after);
    for (size_t n = 0; n < STORE_WEBHOOKS_SCAN_ROWS && store_kv_iter_valid(it); store_kv_iter_next(it), n++) {
        const char *hook;
        const char *chat = store_webhooks_chat_of(store_kv_iter_key(it), &hook);
        if (strcmp(hook, q->name) == 0 && store_webhooks_kind_of(store_kv_iter_key(it)) < STORE_WEBHOOK_QUEUE_DUE) {
            store_webhooks_add(h, q, chat);
        }
        store_webhooks_save_position(&q->after, store_kv_iter_key(it));
    }
    q->scanning = !store_webhooks_close_rows(h, &it);
    /* Continue after 1 ms, so that the event loop can handle messages in between. */
    return q->scanning || q->rescan ? now.mono + 1 : MESH_NEVER;
}

/* Prepares the Raft log message that deletes a removed webhook's pending events for this chat. */
static void log_gone(store_webhooks *h, const char *chat, const char *hook)
{
    Mesh__HookDone done = MESH__HOOK_DONE__INIT;
    done.hook = (char *)(uintptr_t)hook;
    done.chat = (char *)(uintptr_t)chat;
    done.gone = true;
    MESH_MSG(msg, HOOK_DONE, hook_done, &done);
    msg.key = done.chat;
    mesh_buf_clear(&h->cleanup_msg);
    mesh_wire_pack(&msg, &h->cleanup_msg);
}

/* Logs a warning that the pending events of a removed webhook are being deleted. Each webhook gets only one warning
 * until the cleanup scans have finished. */
static void warn_dropped(store_webhooks *h, const char *hook)
{
    size_t i = 0;
    while (i < h->n_dropped && strcmp(h->dropped[i], hook) != 0) {
        i++;
    }
    if (i < h->n_dropped) {
        return;
    }
    if (h->n_dropped < MESH_HOOKS_MAX) {
        (void)snprintf(h->dropped[h->n_dropped++], sizeof h->dropped[0], "%s", hook);
    }
    mesh_log(MESH_WARN, "hook_events_dropped", "hook=%s reason=%s", hook,
             "the webhook has pending events but is not in this store's config");
}

mesh_ms store_webhooks_clean_turn(store_webhooks *h, mesh_time now)
{
    if (!h->cleaning || h->cleanup_msg.size > 0) {
        return MESH_NEVER;
    }
    store_kv_iter *it = store_webhooks_rows_after(h, &h->clean_after);
    for (size_t n = 0; n < STORE_WEBHOOKS_SCAN_ROWS && h->cleanup_msg.size == 0 && store_kv_iter_valid(it); n++) {
        mesh_slice key = store_kv_iter_key(it);
        const char *hook;
        const char *chat = store_webhooks_chat_of(key, &hook);
        store_webhooks_save_position(&h->clean_after, key);
        if (store_webhook_queue_find(h->fsm, hook) == NULL) {
            if (store_webhooks_kind_of(key) < STORE_WEBHOOK_QUEUE_DUE) {
                warn_dropped(h, hook);
            }
            log_gone(h, chat, hook);
            h->cleaned = true;
            h->clean_after.size = (size_t)(hook + strlen(hook) + 1 - (const char *)key.data);
            mesh_buf_put(&h->clean_after, "\xff", 1); /* skip all rows of this chat and webhook */
        }
        store_kv_iter_next(it);
    }
    h->cleaning = !store_webhooks_close_rows(h, &it);
    if (!h->cleaning && h->cleaned) {
        /* This scan found rows to delete. Each log entry deletes only a limited number of them, so scan again. */
        h->cleaned = false;
        h->cleaning = true;
        mesh_buf_clear(&h->clean_after);
    }
    h->n_dropped = h->cleaning ? h->n_dropped : 0;
    return h->cleaning ? now.mono + 1 : MESH_NEVER;
}
