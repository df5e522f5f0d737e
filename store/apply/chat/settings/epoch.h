/* End-to-end encryption on the chat's shard. The store cannot read ciphertext, but it ensures that each message was
 * encrypted for the chat's current recipients.
 *
 * The epoch names one set of members and devices. It is a message ID, which a restore never reuses, or 0 in a chat that
 * is not encrypted. A sender reads the epoch first and the members' key directories afterwards. The epoch changes with
 * a group's membership, and with each notice Marks.keys_changed. A user's shard sends that notice:
 * - to the user's chats, when the directory changes (store_receipts_scan_keys_changed);
 * - to one chat, when the inbox first shows that it is encrypted, because an earlier scan may have missed it.
 * A repeated notice only costs the senders a retry.
 *
 * Blocking or leaving a direct chat does not change the epoch, because the peer could detect that. */
#ifndef STORE_EPOCH_H
#define STORE_EPOCH_H

#include "store/apply/model/fsm_state.h"

/* Turns on encryption, unless it is on already. The caller saves the chat. */
void store_epoch_start(store_fsm *fsm, store_chat *chat);
/* Outdates the epoch, if the chat is encrypted. The caller saves the chat. */
void store_epoch_advance(store_fsm *fsm, store_chat *chat);

/* Each returns true if the content suits the chat: plaintext, or ciphertext of the current epoch. Otherwise it sets
 * `answer` to the error. Call it after deduplication, so that a retry is acknowledged in any epoch. */
bool store_epoch_allow_send(store_fsm *fsm, const store_chat *chat, const Mesh__Send *send, Mesh__Msg *answer);
bool store_epoch_allow_edit(store_fsm *fsm, const store_chat *chat, const Mesh__Change *edit,
                            const Mesh__Entry *message, Mesh__Msg *answer);
/* Call with the response to a send or an edit. Plaintext for an encrypted chat has already reached the Raft log, so
 * this requests a purge if it was rejected for any reason. */
void store_epoch_purge_rejected(store_fsm *fsm, const char *chat_id, uint64_t epoch, const Mesh__Msg *answer);

#endif
