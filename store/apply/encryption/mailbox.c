/* Stores, pages and deletes to-device messages. */
#include "store/apply/encryption/mailbox.h"

#include "mesh/msg/keys_request.h"
#include "mesh/num.h"
#include "store/apply/common/entry.h"

bool store_mailbox_add(const store_keyring *ring, Store__KeyringDevice *device, const Store__MailboxRow *message)
{
    size_t size = mesh_wire_size(message);
    if (device->messages >= STORE_MAILBOX_MESSAGES || device->message_bytes + size > STORE_MAILBOX_BYTES) {
        return false;
    }
    device->messages++;
    device->message_bytes += size;
    device->last = store_entry_next_id(ring->fsm);
    store_keyring_put(ring, device->set, STORE_KEYRING_MESSAGE, device->last, message);
    return true;
}

/* Skips acknowledged messages, because a scan still finds those that the current log entry has deleted. */
static store_scan scan_after(const store_keyring *ring, const Store__KeyringDevice *device, uint64_t after)
{
    store_key first;
    uint64_t id = mesh_min(mesh_max(after, device->acked), device->last) + 1;
    store_key_keyring_row(&first, ring->slot, ring->user, device->set, STORE_KEYRING_MESSAGE, id);
    return store_scan_numbered(ring->fsm->kv, &first);
}

void store_mailbox_ack(const store_keyring *ring, Store__KeyringDevice *device, uint64_t upto)
{
    if (upto <= device->acked) {
        return;
    }
    store_scan scan = scan_after(ring, device, 0);
    while (store_scan_next(&scan) && store_key_number(scan.key) <= upto) {
        device->acked = store_key_number(scan.key);
        device->messages -= device->messages > 0 ? 1 : 0;
        device->message_bytes -= mesh_min(scan.value.size, device->message_bytes);
        store_keyring_remove(ring, device->set, STORE_KEYRING_MESSAGE, device->acked);
    }
    store_fsm_close_scan(ring->fsm, &scan);
    if (device->acked == device->last) { /* corrects the totals if a salvage has lost messages */
        device->messages = 0;
        device->message_bytes = 0;
    }
}

bool store_mailbox_has_after(const store_keyring *ring, const Store__KeyringDevice *device, uint64_t after)
{
    return device->last > after && store_keyring_get(ring, device->set, STORE_KEYRING_MESSAGE, device->last) != NULL;
}

void store_mailbox_read(const store_keyring *ring, const Store__KeyringDevice *device, uint64_t after,
                        Mesh__KeysMailbox *page)
{
    size_t bytes = 0;
    page->messages = mesh_arena_alloc(ring->arena, MESH_KEYS_BATCH * sizeof *page->messages);
    store_scan scan = scan_after(ring, device, after);
    while (store_scan_next(&scan) && page->n_messages < MESH_KEYS_BATCH && bytes < STORE_PAGE_BYTES) {
        const Store__MailboxRow *row = store_scan_unpack(&scan, &store__mailbox_row__descriptor, ring->arena);
        if (row == NULL) {
            break;
        }
        Mesh__MailboxMessage *message = mesh_arena_alloc(ring->arena, sizeof *message);
        mesh__mailbox_message__init(message);
        message->sender = row->sender;
        message->chat = row->chat;
        message->body = row->body;
        page->messages[page->n_messages++] = message;
        page->last = store_key_number(scan.key);
        bytes += scan.value.size;
    }
    store_fsm_close_scan(ring->fsm, &scan);
}
