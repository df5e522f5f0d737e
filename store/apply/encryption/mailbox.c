/* Stores, pages and deletes to-device messages. */
#include "store/apply/encryption/mailbox.h"

#include <string.h>

#include "mesh/base/num.h"
#include "mesh/msg/keys_request.h"
#include "store/apply/common/entry.h"

/* The hash is keyed, so a user cannot choose an ID that uses up another sender's share. */
static uint64_t share_number(const store_keyring *ring, const char *sender)
{
    return mesh_id_hash(ring->fsm->hash_key, sender);
}

/* A share ends with the acknowledgement of its last message, even if a salvage has made its totals wrong. */
static Store__MailboxShareRow load_share(const store_keyring *ring, const Store__KeyringDevice *device, uint64_t number)
{
    const Store__MailboxShareRow *share = store_keyring_get(ring, device->set, STORE_KEYRING_SHARE, number);
    return share != NULL && share->last > device->acked ? *share
                                                        : (Store__MailboxShareRow)STORE__MAILBOX_SHARE_ROW__INIT;
}

/* Adds n messages to the totals of the mailbox and of their sender. */
static void count(Store__KeyringDevice *device, Store__MailboxShareRow *share, bool stranger, uint32_t n,
                  uint64_t bytes)
{
    device->messages += n;
    device->message_bytes += bytes;
    device->stranger_messages += stranger ? n : 0;
    device->stranger_bytes += stranger ? bytes : 0;
    share->messages += n;
    share->message_bytes += bytes;
}

static bool has_room(const Store__KeyringDevice *device, const Store__MailboxShareRow *share, size_t size,
                     store_keyring_caller from)
{
    bool fits = device->messages + share->messages < STORE_MAILBOX_MESSAGES &&
                device->message_bytes + share->message_bytes + size <= STORE_MAILBOX_BYTES;
    bool spares_reserve = device->messages < STORE_MAILBOX_MESSAGES / 10 * 9 &&
                          device->message_bytes + size <= STORE_MAILBOX_BYTES / 10 * 9;
    bool fits_strangers = device->stranger_messages + share->messages < STORE_MAILBOX_STRANGER_MESSAGES &&
                          device->stranger_bytes + share->message_bytes + size <= STORE_MAILBOX_STRANGER_BYTES;
    return fits && (!from.other || spares_reserve) && (!from.stranger || fits_strangers);
}

/* Decides as if the messages that were held back since the device's last sync were in the mailbox. */
static bool hold(const store_keyring *ring, Store__KeyringDevice *device, const Store__MailboxRow *message,
                 store_keyring_caller from)
{
    size_t size = mesh_wire_size(message);
    uint64_t number = share_number(ring, message->sender);
    Store__MailboxShareRow share = load_share(ring, device, number), dropped = STORE__MAILBOX_SHARE_ROW__INIT;
    const Store__MailboxShareRow *stored = store_keyring_get(ring, device->set, STORE_KEYRING_DROPPED, number);
    if (stored != NULL && stored->last == device->counter) {
        dropped = *stored;
    }
    Store__KeyringDevice apparent = *device;
    count(&apparent, &share, from.stranger, dropped.messages, dropped.message_bytes);
    if (!has_room(&apparent, &share, size, from)) {
        return false;
    }
    dropped.messages++;
    dropped.message_bytes += size;
    dropped.last = device->counter;
    store_keyring_put(ring, device->set, STORE_KEYRING_DROPPED, number, &dropped);
    store_keyring_put(ring, device->set, STORE_KEYRING_HELD, device->held++ % STORE_MAILBOX_HELD, message);
    return true;
}

static void append(const store_keyring *ring, Store__KeyringDevice *device, const Store__MailboxRow *message)
{
    uint64_t number = share_number(ring, message->sender);
    Store__MailboxShareRow share = load_share(ring, device, number);
    count(device, &share, message->stranger, 1, mesh_wire_size(message));
    share.last = device->last = store_entry_next_id(ring->fsm);
    store_keyring_put(ring, device->set, STORE_KEYRING_MESSAGE, device->last, message);
    store_keyring_put(ring, device->set, STORE_KEYRING_SHARE, number, &share);
}

bool store_mailbox_add(const store_keyring *ring, Store__KeyringDevice *device, Store__MailboxRow message,
                       store_keyring_caller from)
{
    message.stranger = from.stranger;
    if (from.blocked && from.direct) {
        return hold(ring, device, &message, from);
    }
    /* A block does not hide messages in groups, so their keys may use the first half of the strangers' share. */
    bool is_crowded = device->stranger_messages >= STORE_MAILBOX_STRANGER_MESSAGES / 2 ||
                      device->stranger_bytes >= STORE_MAILBOX_STRANGER_BYTES / 2;
    message.stranger = from.stranger || from.blocked;
    Store__MailboxShareRow share = load_share(ring, device, share_number(ring, message.sender));
    if ((from.blocked && is_crowded) || !has_room(device, &share, mesh_wire_size(&message), from)) {
        return false;
    }
    append(ring, device, &message);
    return true;
}

bool store_mailbox_release(const store_keyring *ring, const char *sender)
{
    bool stored = false;
    for (size_t i = 0; i < ring->row.n_devices; i++) {
        Store__KeyringDevice *device = ring->row.devices[i];
        if (device->held > 0) {
            store_keyring_remove(ring, device->set, STORE_KEYRING_DROPPED, share_number(ring, sender));
        }
        for (uint64_t n = device->held - mesh_min(device->held, STORE_MAILBOX_HELD); n < device->held; n++) {
            uint64_t at = n % STORE_MAILBOX_HELD;
            const Store__MailboxRow *row = store_keyring_get(ring, device->set, STORE_KEYRING_HELD, at);
            if (row != NULL && strcmp(row->sender, sender) == 0) {
                append(ring, device, row);
                stored = true;
                store_keyring_remove(ring, device->set, STORE_KEYRING_HELD, at);
            }
        }
    }
    return stored;
}

/* Subtracts the message that has just been acknowledged from its sender's share. */
static void release_share(const store_keyring *ring, const Store__KeyringDevice *device, const char *sender,
                          size_t size)
{
    uint64_t number = share_number(ring, sender);
    Store__MailboxShareRow share = load_share(ring, device, number);
    if (share.messages <= 1) {
        store_keyring_remove(ring, device->set, STORE_KEYRING_SHARE, number);
        return;
    }
    share.messages--;
    share.message_bytes -= mesh_min(size, share.message_bytes);
    store_keyring_put(ring, device->set, STORE_KEYRING_SHARE, number, &share);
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
        const Store__MailboxRow *row = store_scan_unpack(&scan, &store__mailbox_row__descriptor, ring->arena);
        if (row == NULL) {
            break;
        }
        device->acked = store_key_number(scan.key);
        release_share(ring, device, row->sender, scan.value.size);
        device->messages -= device->messages > 0 ? 1 : 0;
        device->message_bytes -= mesh_min(scan.value.size, device->message_bytes);
        if (row->stranger) {
            device->stranger_messages -= device->stranger_messages > 0 ? 1 : 0;
            device->stranger_bytes -= mesh_min(scan.value.size, device->stranger_bytes);
        }
        store_keyring_remove(ring, device->set, STORE_KEYRING_MESSAGE, device->acked);
    }
    store_fsm_close_scan(ring->fsm, &scan);
    if (device->acked == device->last) { /* corrects the totals if a salvage has lost messages */
        device->messages = device->stranger_messages = 0;
        device->message_bytes = device->stranger_bytes = 0;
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
