/* A device's mailbox: the to-device messages that it has not acknowledged, ordered by message ID. After a change, the
 * caller saves the keyring.
 *
 * A sender's share may grow only while it is smaller than the free space, in messages and in bytes. One sender thus
 * gets half of what the others leave, and no accepted message is ever evicted. The same rule divides a common share
 * among all strangers, and the last tenth of the mailbox is reserved for the user's own devices.
 *
 * In a direct chat, a blocked sender gets the responses of an offline device, but the messages stay out of the mailbox.
 * The latest are held back until the block ends, because the sender then continues with the same Megolm session. */
#ifndef STORE_MAILBOX_H
#define STORE_MAILBOX_H

#include "store/apply/encryption/keyring.h"

/* Danger: these limits affect how log entries are applied. */
#define STORE_MAILBOX_MESSAGES 5000
#define STORE_MAILBOX_BYTES (16u * 1024 * 1024)
#define STORE_MAILBOX_STRANGER_MESSAGES 1000
#define STORE_MAILBOX_STRANGER_BYTES (4u * 1024 * 1024)
#define STORE_MAILBOX_HELD 200 /* for all blocked senders together; another message replaces the oldest */

/* Returns false if the mailbox or the sender's share is full. */
bool store_mailbox_add(const store_keyring *ring, Store__KeyringDevice *device, Store__MailboxRow message,
                       store_keyring_caller from);
/* Moves the held messages of `sender`, an ID without tenant, into all mailboxes. Returns true if it stored any.
 * They may exceed the limits, because the store has already acknowledged them. */
bool store_mailbox_release(const store_keyring *ring, const char *sender);
/* Deletes the messages up to this ID. */
void store_mailbox_ack(const store_keyring *ring, Store__KeyringDevice *device, uint64_t upto);
bool store_mailbox_has_after(const store_keyring *ring, const Store__KeyringDevice *device, uint64_t after);
/* Fills in `messages` and `last`. Omits the messages of the current log entry, whose senders have no response yet. */
void store_mailbox_read(const store_keyring *ring, const Store__KeyringDevice *device, uint64_t after,
                        Mesh__KeysMailbox *page);

#endif
