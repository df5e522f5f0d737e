/* Keeps every version of a message for the webhooks that subscribe to `versions`. Requires level 16.
 *
 * A *version* is a chat entry that gives a message its content or takes it away: the message, the end of its stream, an
 * edit, its deletion, or the deletion of its chat. Chat rows have only the current content, so each version is copied
 * when it is appended, and the *copy* is deleted when the webhook has received it:
 *   ';' chat, webhook, seq -> mesh.HookCopy
 * Edits, timers, retention and the chat's deletion therefore never wait for a webhook. A copy has no
 * quoted text, and no display name except that of a forward's author.
 *
 * A piece of a stream is no version. An entry that deletes open streams carries their text so far, as *partials*.
 *
 * A version has no copy if the chat's copies were at their limit, if its copy has expired or a salvage has dropped it,
 * or if its author or tenant was erased. It is then sent from the chat's rows, and is reported as a *gap* if its
 * message has changed or is gone. A missing row does not say whether it was a version, so the webhook's cursor
 * (store/apply/webhooks/webhook_queue.h) has a range of seqs that includes all versions without a copy.
 *
 * A user's erasure does not visit the chats in which that user has posted as a non-member. A tenant's erasure
 * therefore deletes each chat with `erase`, which deletes all its copies. It lists the chats with `include_erasable`,
 * which adds the deleted chats that still have some. A shard implies both fields while its tenant table says that the
 * tenant is being erased, which covers the requests of other callers.
 *
 * All functions may set fsm->error. */
#ifndef STORE_WEBHOOK_VERSIONS_H
#define STORE_WEBHOOK_VERSIONS_H

#include "store/apply/model/fsm_state.h"

/* Danger: these values affect how log entries are applied. To change one, follow rule 6 in proto/README.md. */
#define STORE_WEBHOOK_VERSIONS_BYTES (4u * 1024 * 1024) /* keys and values of one chat's copies for one webhook */
/* The age at which a copy expires. The leader's scan has an hour to find it, so that none is kept for seven days. */
#define STORE_WEBHOOK_VERSIONS_KEEP_MS ((7ull * 24 - 1) * 3600 * 1000)
#define STORE_WEBHOOK_VERSIONS_PARTIALS 16                 /* per copy */
#define STORE_WEBHOOK_VERSIONS_PARTIAL_BYTES (512u * 1024) /* per copy */

bool store_webhook_versions_is_version(const Mesh__Entry *entry);
/* Returns true if `message`, as stored, still has the content that it got from the entry `seq`. */
bool store_webhook_versions_is_current(const Mesh__Entry *message, uint64_t seq);
/* Returns the time before which copies have expired. */
uint64_t store_webhook_versions_cutoff(uint64_t now_ms);

/* Adds seq to the cursor's range of versions without a copy. The caller saves the cursor. */
void store_webhook_versions_note_uncopied(mesh_arena *arena, Mesh__HookNews *cursor, uint64_t seq);
/* Returns MESH_OK if the chat has a copy for any webhook. Errors: MESH_NOT_FOUND; as store_scan_close. */
mesh_err store_webhook_versions_exist(store_fsm *fsm, mesh_slot slot, const char *chat);

/* Makes this open stream a partial of the next chat entry. NULL means that the entry may delete unknown streams. */
void store_webhook_versions_note_stream(store_fsm *fsm, const Mesh__Entry *message);
/* Copies a version that was just appended. The caller saves the cursor. */
void store_webhook_versions_add(store_fsm *fsm, const store_chat *chat, const char *hook, const Mesh__Entry *entry,
                                Mesh__HookNews *cursor);
/* Deletes the copies up to done->upto. `chat` is NULL if it does not exist. The caller saves the cursor. */
void store_webhook_versions_acknowledge(store_fsm *fsm, const store_chat *chat, const Mesh__HookDone *done,
                                        Mesh__HookNews *cursor);

/* Deletes the webhook's oldest copies of a chat in fsm->slot, as far as they were made before before_ms. */
void store_webhook_versions_delete(store_fsm *fsm, const char *chat, const char *hook, uint64_t before_ms);
/* Deletes the chat's copies that have the user's content, or only the forwards of it, for all webhooks. Unless
 * only_forwards is set, the other copies lose their mentions of the user. If `user` is NULL, deletes all copies.
 * Returns the number of bytes read. */
size_t store_webhook_versions_erase(store_fsm *fsm, const store_chat *chat, const char *user, bool only_forwards);

#endif
