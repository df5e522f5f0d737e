/* store/kv/key.h: the keys of the store's rows. docs/architecture.md lists them all; the values are in
 * proto/store.proto.
 *
 * A key begins with the byte of its table. In rows of a chat or a user, the slot of the id follows (2 bytes,
 * big-endian). So the rows of a slot stand together in each table, and a slot can move as it is
 * (store/apply/model/slot.h). Then come ids and big-endian numbers. An id with something behind it ends with 0x00,
 * which no id contains: so the keys of "ann" and "anna" never mix. */
#ifndef STORE_KEY_H
#define STORE_KEY_H

#include "mesh/buf.h"
#include "mesh/id.h"

#define STORE_KEY_MAX 288 /* the longest is a dedupe key: 3 + 97 + 1 + 97 + 1 + MESH_ID_MAX */
#define STORE_KEY_SLOT 3  /* bytes before the first id: table and slot */

typedef struct store_key {
    size_t size;
    uint8_t data[STORE_KEY_MAX];
} store_key;

mesh_slice store_key_slice(const store_key *key); /* borrowed from key */

void store_key_applied(store_key *key);
void store_key_shard(store_key *key);
void store_key_ring(store_key *key);
void store_key_fence(store_key *key, mesh_slot slot);
void store_key_fences(store_key *key); /* the prefix of all fences; the other plurals likewise */
void store_key_chat(store_key *key, mesh_slot slot, const char *chat);
void store_key_entry(store_key *key, mesh_slot slot, const char *chat, uint64_t seq);
void store_key_entries(store_key *key, mesh_slot slot, const char *chat);
void store_key_dedupe(store_key *key, mesh_slot slot, const char *chat, const char *sender, const char *client_msg_id);
void store_key_member(store_key *key, mesh_slot slot, const char *chat, const char *user);
void store_key_members(store_key *key, mesh_slot slot, const char *chat);
void store_key_inbox(store_key *key, mesh_slot slot, const char *user, uint64_t inbox_seq);
void store_key_inboxes(store_key *key, mesh_slot slot, const char *user);
void store_key_user_chat(store_key *key, mesh_slot slot, const char *user, const char *chat);
void store_key_user_chats(store_key *key, mesh_slot slot, const char *user);
void store_key_device(store_key *key, mesh_slot slot, const char *user, const char *device);
void store_key_devices(store_key *key, mesh_slot slot, const char *user);
void store_key_user(store_key *key, mesh_slot slot, const char *user);
/* name: of the key in the state feed (store/apply/common/state_feed.h) */
void store_key_state(store_key *key, mesh_slot slot, const char *user, const char *name);
void store_key_change(store_key *key, mesh_slot slot, const char *user, uint64_t state_seq);
void store_key_changes(store_key *key, mesh_slot slot, const char *user);
void store_key_blocker(store_key *key, mesh_slot slot, const char *user, const char *person); /* who blocks the user */
void store_key_slot(store_key *key, mesh_slot slot);
void store_key_slots(store_key *key);
void store_key_slot_rows(store_key *key, char table, mesh_slot slot); /* the prefix of a slot's rows in a table */
void store_key_owed(store_key *key, mesh_slot slot, uint64_t number);
void store_key_copied(store_key *key, mesh_slot slot, const char *chat, uint64_t seq);
void store_key_report(store_key *key, mesh_slot slot, const char *chat, uint64_t seq);
void store_key_reports(store_key *key);
void store_key_note(store_key *key, mesh_slot slot, const char *chat, uint64_t seq);
void store_key_own_note(store_key *key, mesh_slot slot, const char *chat, uint64_t seq, const char *user);
void store_key_own_notes(store_key *key, mesh_slot slot, const char *chat, uint64_t seq);
void store_key_reply(store_key *key, mesh_slot slot, const char *chat, uint64_t thread, uint64_t seq);
void store_key_replies(store_key *key, mesh_slot slot, const char *chat, uint64_t thread);
void store_key_target(store_key *key, mesh_slot slot, const char *user, const char *device);
void store_key_targets(store_key *key);
void store_key_token(store_key *key, mesh_slot slot, const char *token);
void store_key_fate(store_key *key, mesh_slot slot, const char *user, uint64_t number);
void store_key_fates(store_key *key, mesh_slot slot, const char *user);
/* What a hook is owed of a chat; also the prefix of the news behind it, which store/apply/common/webhook_queue.h
 * explains. */
void store_key_hook(store_key *key, mesh_slot slot, const char *chat, const char *hook);
void store_key_hook_news(store_key *key, mesh_slot slot, const char *chat, const char *hook, unsigned kind,
                         const char *user, uint64_t seq);
void store_key_hooked(store_key *key); /* the prefix of all of them */
void store_key_hooks(store_key *key);  /* which hooks there are */
void store_key_person(store_key *key, mesh_slot slot, const char *user);
void store_key_outbox(store_key *key, uint64_t index);
void store_key_outboxes(store_key *key);

/* The last 8 bytes of a key that ends in a number. */
uint64_t store_key_number(mesh_slice key);
/* The part of key behind prefix. */
mesh_slice store_key_rest(mesh_slice key, const store_key *prefix);

#endif
