/* Builds the keys of the store's rows. docs/internals/storage-keys.md lists all keys, and proto/store.proto defines
 * the values.
 *
 * A key starts with one byte that identifies its table. In chat and user rows, the slot of the ID follows (2 bytes,
 * big-endian). The rows of a slot are therefore contiguous in each table, and a slot can move to another shard without
 * changing its keys (store/apply/model/slot_move_state.h). IDs and big-endian numbers follow. An ID that is not the
 * last part of the key is terminated by 0x00, which no ID contains, so the keys of "ann" and "anna" never interleave.
 */
#ifndef STORE_KEY_H
#define STORE_KEY_H

#include "mesh/base/buf.h"
#include "mesh/base/id.h"
#include "store/kv/tables.h"

/* Maximum key size. The longest key is a dedupe key: the slot, two qualified IDs and a client_msg_id. */
#define STORE_KEY_MAX (STORE_KEY_SLOT + 2 * (MESH_QID_MAX + 1) + MESH_ID_MAX)
#define STORE_KEY_SLOT 3 /* bytes before the first id: table and slot */

typedef struct store_key {
    size_t size;
    uint8_t data[STORE_KEY_MAX];
} store_key;

mesh_slice store_key_slice(const store_key *key);      /* borrowed from key */
void store_key_from(store_key *key, mesh_slice bytes); /* copies a key of at most STORE_KEY_MAX bytes */

/* the keys of the log tail (store/replica/tail.h) start with a 0 byte, followed by this byte */
#define STORE_KEY_TAIL 'Q'

void store_key_applied(store_key *key);
void store_key_known_generations(store_key *key);
void store_key_check(store_key *key);
void store_key_findings(store_key *key);
void store_key_shard(store_key *key);
void store_key_archive_mark(store_key *key);
void store_key_last_backup(store_key *key);
void store_key_retention_period(store_key *key, unsigned kind); /* a Mesh__RetentionKind */
void store_key_search_checkpoint(store_key *key);
void store_key_search_journal(store_key *key, uint64_t index);
/* Keys of the tenant index (store/apply/tenant/tenant_index.h). `tenant` ends at its first slash, if it has one. */
void store_key_tenant_index(store_key *key, const char *tenant, char kind, mesh_slot slot);
void store_key_tenant_index_fill(store_key *key);
void store_key_generation(store_key *key);
void store_key_reconciliation(store_key *key, uint32_t shard);
void store_key_reconciliations(store_key *key);
void store_key_tenant_version(store_key *key);
void store_key_tenant_bucket(store_key *key, uint32_t index);
void store_key_ring(store_key *key);
void store_key_fence(store_key *key, mesh_slot slot);
/* Builds the prefix shared by the keys of store_key_fence. In this file, most functions with a plural name build a key
 * prefix. */
void store_key_fences(store_key *key);
void store_key_chat(store_key *key, mesh_slot slot, const char *chat);
void store_key_listed(store_key *key, mesh_slot slot, const char *chat);
void store_key_entry(store_key *key, mesh_slot slot, const char *chat, uint64_t seq);
void store_key_entries(store_key *key, mesh_slot slot, const char *chat);
void store_key_search_filter(store_key *key, mesh_slot slot, const char *chat, uint64_t first_seq);
void store_key_search_filters(store_key *key, mesh_slot slot, const char *chat);
void store_key_dedupe(store_key *key, mesh_slot slot, const char *chat, const char *sender, const char *client_msg_id);
void store_key_member(store_key *key, mesh_slot slot, const char *chat, const char *user);
void store_key_members(store_key *key, mesh_slot slot, const char *chat);
void store_key_subscriber(store_key *key, mesh_slot slot, const char *chat, const char *user);
void store_key_subscribers(store_key *key, mesh_slot slot, const char *chat);
void store_key_removal(store_key *key, mesh_slot slot, const char *chat, uint64_t number);
void store_key_inbox(store_key *key, mesh_slot slot, const char *user, uint64_t inbox_seq);
void store_key_inboxes(store_key *key, mesh_slot slot, const char *user);
void store_key_user_chat(store_key *key, mesh_slot slot, const char *user, const char *chat);
void store_key_user_chats(store_key *key, mesh_slot slot, const char *user);
void store_key_totals(store_key *key, mesh_slot slot, const char *user);
void store_key_totals_unsure(store_key *key, mesh_slot slot, const char *user, const char *chat);
void store_key_device(store_key *key, mesh_slot slot, const char *user, const char *device);
void store_key_devices(store_key *key, mesh_slot slot, const char *user);
void store_key_user(store_key *key, mesh_slot slot, const char *user);
/* Builds the key of one item in a user's state feed. `name` identifies the item
 * (store/apply/user/state/state_feed.h). */
void store_key_state(store_key *key, mesh_slot slot, const char *user, const char *name);
void store_key_change(store_key *key, mesh_slot slot, const char *user, uint64_t state_seq);
void store_key_changes(store_key *key, mesh_slot slot, const char *user);
void store_key_blocker(store_key *key, mesh_slot slot, const char *user, const char *person); /* person blocks user */
void store_key_slot(store_key *key, mesh_slot slot);
void store_key_slots(store_key *key);
void store_key_slot_rows(store_key *key, char table, mesh_slot slot); /* the prefix of a slot's rows in a table */
/* The key of a user's or chat's row in a table that has one for each, and the prefix of its rows in any other table. */
void store_key_owner_row(store_key *key, char table, mesh_slot slot, const char *owner);
void store_key_owner_rows(store_key *key, char table, mesh_slot slot, const char *owner);
void store_key_moved_delivery(store_key *key, mesh_slot slot, uint64_t number);
void store_key_journal(store_key *key, mesh_slot slot, uint64_t index, uint64_t number);
void store_key_legacy_copy(store_key *key, mesh_slot slot, const char *chat, uint64_t seq);
void store_key_copy(store_key *key, mesh_slot slot, const char *chat, uint64_t seq);
void store_key_copy_long(store_key *key, mesh_slot slot, const char *chat, uint64_t seq);
void store_key_copies(store_key *key);
void store_key_erase_name(store_key *key, mesh_slot slot, const char *chat, const char *user);
void store_key_erase_names(store_key *key);
void store_key_sweep(store_key *key);
void store_key_ban(store_key *key, mesh_slot slot, const char *chat, const char *user);
void store_key_bans(store_key *key, mesh_slot slot, const char *chat);
void store_key_cooldown(store_key *key, mesh_slot slot, const char *chat, const char *user);
/* Builds the key of one tree node in a chat's index of deleted messages. `user` selects the tree of messages deleted
 * only for that user. An empty `user` selects the tree of messages deleted for everyone. */
void store_key_deleted(store_key *key, mesh_slot slot, const char *chat, const char *user, uint64_t node);
void store_key_invites(store_key *key, mesh_slot slot, const char *chat);
void store_key_link_floor(store_key *key, mesh_slot slot, const char *chat, const char *user);
void store_key_report(store_key *key, mesh_slot slot, const char *chat, uint64_t seq);
void store_key_user_ban(store_key *key, mesh_slot slot, const char *user);
/* Keys for group presence (store/apply/chat/members/group_presence.h). Peers are members who see each other's presence.
 */
void store_key_group_peers(store_key *key, mesh_slot slot, const char *chat); /* the group's list of peers */
/* Builds the key of the user's copy of the group's list of peers. */
void store_key_user_peers(store_key *key, mesh_slot slot, const char *user, const char *chat);
/* Builds the key of the row that says that `user` and `peer` see each other's presence through the group `chat`. An
 * empty `chat` gives the prefix of these rows for all groups. */
void store_key_user_peer(store_key *key, mesh_slot slot, const char *user, const char *peer, const char *chat);
void store_key_note(store_key *key, mesh_slot slot, const char *chat, uint64_t seq);
void store_key_own_note(store_key *key, mesh_slot slot, const char *chat, uint64_t seq, const char *user);
void store_key_own_notes(store_key *key, mesh_slot slot, const char *chat, uint64_t seq);
void store_key_reply(store_key *key, mesh_slot slot, const char *chat, uint64_t thread, uint64_t seq);
void store_key_replies(store_key *key, mesh_slot slot, const char *chat, uint64_t thread);
/* Keys for following threads (docs/internals/threads.md). */
void store_key_followers(store_key *key, mesh_slot slot, const char *chat, uint64_t thread);
void store_key_thread_member(store_key *key, mesh_slot slot, const char *chat, const char *user);
void store_key_followed(store_key *key, mesh_slot slot, const char *user, const char *chat, uint64_t thread);
/* Builds the prefix of the user's followed threads in one chat, or in all chats if `chat` is empty. */
void store_key_followed_in(store_key *key, mesh_slot slot, const char *user, const char *chat);
void store_key_thread_floor(store_key *key, mesh_slot slot, const char *user, const char *chat);
void store_key_forwards(store_key *key, mesh_slot slot, const char *user, const char *chat); /* a prefix without chat */
void store_key_forward_origin(store_key *key, mesh_slot slot, const char *chat, uint64_t seq);
void store_key_thread_count(store_key *key, mesh_slot slot, const char *user);
void store_key_active_threads(store_key *key, mesh_slot slot, const char *chat);
void store_key_target(store_key *key, mesh_slot slot, const char *user, const char *device);
void store_key_token(store_key *key, mesh_slot slot, const char *token);
void store_key_push_result(store_key *key, mesh_slot slot, const char *user, uint64_t number);
void store_key_push_results(store_key *key, mesh_slot slot, const char *user);
/* Builds the key of the row that tracks a chat's pending deliveries for one webhook. The keys of the chat's queued
 * events for that webhook start with this key; see store/apply/webhooks/webhook_queue.h. */
void store_key_webhook(store_key *key, mesh_slot slot, const char *chat, const char *hook);
void store_key_webhook_update(store_key *key, mesh_slot slot, const char *chat, const char *hook, unsigned kind,
                              const char *user, uint64_t seq);
void store_key_webhook_queues(store_key *key); /* the prefix of all webhook queue rows */
void store_key_webhooks(store_key *key);       /* the list of webhooks */
/* Keys of store/apply/webhooks/webhook_versions.h: a copy, and the prefix of a chat's copies for all webhooks. */
void store_key_webhook_copy(store_key *key, mesh_slot slot, const char *chat, const char *hook, uint64_t seq);
void store_key_webhook_copies(store_key *key, mesh_slot slot, const char *chat);
void store_key_large_avatar(store_key *key, mesh_slot slot, const char *user);
void store_key_person(store_key *key, mesh_slot slot, const char *user);
/* Builds the key of an element of a channel's notice queue. The row with number 0 describes the queue. */
void store_key_waiting(store_key *key, mesh_slot slot, const char *chat, uint64_t number);
void store_key_pass(store_key *key, mesh_slot slot, const char *chat);
void store_key_due(store_key *key, mesh_slot slot, uint64_t due_ms, const char *chat, uint64_t seq);
/* Keys for a user's encryption keys (store/apply/encryption/keyring.h). */
void store_key_keyring(store_key *key, mesh_slot slot, const char *user);
void store_key_keyring_set(store_key *key, mesh_slot slot, const char *user, uint64_t set);
void store_key_keyring_row(store_key *key, mesh_slot slot, const char *user, uint64_t set, char kind, uint64_t number);
void store_key_keyring_backup(store_key *key, mesh_slot slot, const char *user, uint64_t set, const char *session);
/* Keys for cold storage (store/apply/cold/). */
void store_key_cold_block(store_key *key, mesh_slot slot, const char *chat, uint64_t first_seq);
void store_key_cold_blocks(store_key *key, mesh_slot slot, const char *chat);
void store_key_cold_ids(store_key *key, mesh_slot slot, const char *chat, uint64_t bucket);
void store_key_cold_job(store_key *key, mesh_slot slot, const char *chat, uint64_t first_seq, uint64_t job);
void store_key_cold_trash(store_key *key, mesh_slot slot, const char *segment);
void store_key_cold_eras(store_key *key, mesh_slot slot); /* also the prefix of the slot's trash rows */
void store_key_cold_damage(store_key *key, mesh_slot slot, const char *segment);
void store_key_owner(store_key *key, unsigned store); /* a Mesh__OwnerStore */
void store_key_outbox(store_key *key, uint64_t index);

/* Chains of steps (store/apply/common/chain.h). `owner` and `origin` are users or chats. */
void store_key_ban_cleanup(store_key *key, mesh_slot slot, const char *user, uint32_t lane);
void store_key_chain_step(store_key *key, mesh_slot slot, const char *owner, uint64_t step_id);
void store_key_chain_start(store_key *key, mesh_slot slot, const char *owner, const char *origin);

/* Returns the number stored in the last 8 bytes of a key. */
uint64_t store_key_number(mesh_slice key);
/* Returns the ID in a key that consists of a table, a slot, an ID and a number. Returns NULL if the key has another
 * form. The result is borrowed from key. */
const char *store_key_numbered_id(const store_key *key);
/* Returns the part of key that follows prefix. */
mesh_slice store_key_rest(mesh_slice key, const store_key *prefix);

#endif
