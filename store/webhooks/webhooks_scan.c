/* Finds chats with pending webhook events by scanning the queue rows, a few per event loop iteration. A new leader
 * starts with this scan. Also deletes the rows of webhooks that have been removed, and expired copies. */
#include <stdio.h>
#include <string.h>

#include "mesh/base/num.h"
#include "mesh/os/log.h"
#include "store/apply/webhooks/webhook_versions.h"
#include "store/webhooks/webhooks_state.h"

void store_webhooks_scan(store_webhooks *h)
{
    for (size_t i = 0; i < MESH_HOOKS_MAX; i++) {
        h->queues[i].rescan = true; /* The new scan starts once any scan in progress has finished. */
    }
    h->cleaning = true;
    h->clean_cursor.size = 0;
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

mesh_ms store_webhooks_scan_turn(store_webhooks *h, hook_queue *q, mesh_time now)
{
    if (!q->scanning && q->rescan) {
        q->scanning = true;
        q->rescan = false;
    }
    if (!q->scanning) {
        return MESH_NEVER;
    }
    /* The scan slows down while the queue is half full. It must not stop, because one tenant may keep the queue full
     * while the rows of another one lie ahead. */
    if (mesh_table_size(q->chats) >= STORE_WEBHOOKS_CHATS / 2 && now.mono < q->scanned_at + STORE_WEBHOOKS_SCAN_MS) {
        return q->scanned_at + STORE_WEBHOOKS_SCAN_MS;
    }
    q->scanned_at = now.mono;
    store_scan scan = store_scan_resume(h->fsm->kv, STORE_TABLE_WEBHOOK_QUEUE, &q->cursor, STORE_WEBHOOKS_SCAN_ROWS);
    while (store_scan_next(&scan)) {
        const char *hook;
        const char *chat = store_webhooks_chat_of(scan.key, &hook);
        if (strcmp(hook, q->name) == 0 && store_webhooks_kind_of(scan.key) < STORE_WEBHOOK_QUEUE_DUE) {
            store_webhooks_add(q, chat, "");
        }
    }
    q->scanning = !store_fsm_close_scan(h->fsm, &scan);
    /* Continue after 1 ms, so that the event loop can handle messages in between. */
    return q->scanning || q->rescan ? now.mono + 1 : MESH_NEVER;
}

/* Prepares a Raft log message for the chat and webhook in this key. */
static void pack_done(mesh_slice key, Mesh__HookDone done, mesh_buf *to)
{
    const char *hook;
    done.chat = (char *)(uintptr_t)store_webhooks_chat_of(key, &hook);
    done.hook = (char *)(uintptr_t)hook;
    MESH_MSG(msg, HOOK_DONE, hook_done, &done);
    msg.key = done.chat;
    mesh_buf_clear(to);
    mesh_wire_pack(&msg, to);
}

/* Skips the remaining rows of the current row's chat and webhook. */
static void skip_chat(store_scan *scan)
{
    const char *hook;
    (void)store_webhooks_chat_of(scan->key, &hook);
    store_key past;
    store_key_from(&past,
                   (mesh_slice){ scan->key.data, (size_t)(hook + strlen(hook) + 1 - (const char *)scan->key.data) });
    past.data[past.size++] = 0xff;
    store_scan_from(scan, store_key_slice(&past));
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
    if (now.mono < h->drop_at) {
        return h->drop_at;
    }
    store_scan scan =
        store_scan_resume(h->fsm->kv, STORE_TABLE_WEBHOOK_QUEUE, &h->clean_cursor, STORE_WEBHOOKS_SCAN_ROWS);
    while (store_scan_next(&scan) && h->cleanup_msg.size == 0) {
        mesh_slice key = scan.key;
        const char *hook;
        (void)store_webhooks_chat_of(key, &hook);
        if (store_webhook_queue_find(h->fsm, hook) == NULL && h->drop_at == 0) {
            mesh_log(MESH_WARN, "hook_events_kept", "hook=%s reason=%s", hook,
                     "the webhook is not in this store's config; its pending events are deleted in three days");
            h->drop_at = now.mono + STORE_WEBHOOKS_KEEP_MS;
            h->cleaned = true;
            break;
        }
        if (store_webhook_queue_find(h->fsm, hook) == NULL) {
            if (store_webhooks_kind_of(key) < STORE_WEBHOOK_QUEUE_DUE) {
                warn_dropped(h, hook);
            }
            Mesh__HookDone done = MESH__HOOK_DONE__INIT;
            done.gone = true;
            pack_done(key, done, &h->cleanup_msg);
            h->cleaned = true;
            skip_chat(&scan);
        }
    }
    h->cleaning = !store_fsm_close_scan(h->fsm, &scan);
    if (!h->cleaning && h->cleaned) {
        /* This scan found rows to delete. Each log entry deletes only a limited number of them, so scan again. */
        h->cleaned = false;
        h->cleaning = true;
    }
    h->drop_at = h->cleaning ? h->drop_at : 0;
    h->n_dropped = h->cleaning ? h->n_dropped : 0;
    return h->cleaning ? now.mono + 1 : MESH_NEVER;
}

/* This scan depends on neither the config nor the jobs, so that no state of a webhook keeps its copies for longer. */
mesh_ms store_webhooks_expiry_turn(store_webhooks *h, mesh_time now)
{
    if (now.mono < h->expiry_at) {
        return h->expiry_at;
    }
    store_scan scan =
        store_scan_resume(h->fsm->kv, STORE_TABLE_WEBHOOK_COPY, &h->expiry_cursor, STORE_WEBHOOKS_SCAN_ROWS);
    while (store_scan_next(&scan) && h->expiry_msg.size == 0) {
        mesh_arena_reset(h->fsm->row_arena);
        const Mesh__HookCopy *oldest = store_scan_try_unpack(&scan, &mesh__hook_copy__descriptor, h->fsm->row_arena);
        if (oldest != NULL && oldest->copied_ms < store_webhook_versions_cutoff((uint64_t)now.wall)) {
            Mesh__HookDone done = MESH__HOOK_DONE__INIT;
            done.expires_copies = true;
            pack_done(scan.key, done, &h->expiry_msg);
        }
        skip_chat(&scan);
    }
    /* Continue after 1 ms, so that the event loop can handle messages in between. */
    h->expiry_at = now.mono + (store_fsm_close_scan(h->fsm, &scan) ? STORE_WEBHOOKS_EXPIRY_MS : 1);
    return h->expiry_at;
}
