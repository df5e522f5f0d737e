/* Builds the keys of all rows in the store's database. */
#include "store/kv/key.h"

#include <assert.h>
#include <string.h>

static void start(store_key *key, char table)
{
    key->data[0] = (uint8_t)table;
    key->size = 1;
}

static void put_bytes(store_key *key, const void *bytes, size_t n)
{
    assert(n <= STORE_KEY_MAX - key->size);
    memcpy(key->data + key->size, bytes, n);
    key->size += n;
}

static void put_id(store_key *key, const char *id)
{
    put_bytes(key, id, strlen(id));
}

static void put_id_end(store_key *key, const char *id)
{
    put_bytes(key, id, strlen(id) + 1); /* the NUL is the separator */
}

static void put_slot(store_key *key, mesh_slot slot)
{
    put_bytes(key, (uint8_t[2]){ (uint8_t)(slot >> 8), (uint8_t)slot }, 2);
}

static void put_number(store_key *key, uint64_t number)
{
    uint8_t be[8];
    mesh_put_u64be(be, number);
    put_bytes(key, be, sizeof be);
}

static void one(store_key *key, char table, mesh_slot slot, const char *id)
{
    start(key, table);
    put_slot(key, slot);
    put_id(key, id);
}

static void prefix(store_key *key, char table, mesh_slot slot, const char *id)
{
    start(key, table);
    put_slot(key, slot);
    put_id_end(key, id);
}

static void numbered(store_key *key, char table, mesh_slot slot, const char *id, uint64_t number)
{
    prefix(key, table, slot, id);
    put_number(key, number);
}

static void pair(store_key *key, char table, mesh_slot slot, const char *a, const char *b)
{
    prefix(key, table, slot, a);
    put_id(key, b);
}

mesh_slice store_key_slice(const store_key *key)
{
    return (mesh_slice){ key->data, key->size };
}

void store_key_applied(store_key *key)
{
    start(key, '\0');
    put_bytes(key, "A", 1);
}

void store_key_shard(store_key *key)
{
    start(key, STORE_TABLE_SHARD);
}

void store_key_archive_mark(store_key *key)
{
    start(key, STORE_TABLE_SHARD);
    put_bytes(key, "a", 1);
}

void store_key_last_backup(store_key *key)
{
    start(key, STORE_TABLE_SHARD);
    key->data[key->size++] = 'b';
}

void store_key_retention_period(store_key *key, unsigned kind)
{
    start(key, STORE_TABLE_SHARD);
    key->data[key->size++] = 'k';
    key->data[key->size++] = (uint8_t)kind;
}

void store_key_known_generations(store_key *key)
{
    start(key, '\0');
    put_bytes(key, "G", 1);
}

void store_key_check(store_key *key)
{
    start(key, '\0');
    put_bytes(key, "K", 1);
}

void store_key_findings(store_key *key)
{
    start(key, '\0');
    put_bytes(key, "B", 1);
}

void store_key_search_checkpoint(store_key *key)
{
    start(key, STORE_TABLE_SHARD);
    put_bytes(key, "i", 1);
}

void store_key_search_journal(store_key *key, uint64_t index)
{
    start(key, STORE_TABLE_SHARD);
    put_bytes(key, "j", 1);
    put_number(key, index);
}

void store_key_tenant_index(store_key *key, const char *tenant, char kind, mesh_slot slot)
{
    start(key, STORE_TABLE_TENANT_INDEX);
    put_bytes(key, tenant, strcspn(tenant, "/"));
    put_bytes(key, (char[2]){ '\0', kind }, 2);
    put_slot(key, slot);
}

void store_key_tenant_index_fill(store_key *key)
{
    start(key, STORE_TABLE_SHARD);
    put_bytes(key, "t", 1);
}

void store_key_generation(store_key *key)
{
    start(key, STORE_TABLE_SHARD);
    put_bytes(key, "g", 1);
}

void store_key_reconciliations(store_key *key)
{
    start(key, STORE_TABLE_SHARD);
    put_bytes(key, "c", 1);
}

void store_key_reconciliation(store_key *key, uint32_t shard)
{
    store_key_reconciliations(key);
    put_number(key, shard);
}

void store_key_tenant_version(store_key *key)
{
    start(key, STORE_TABLE_SHARD);
    key->data[key->size++] = 'p';
}

void store_key_tenant_bucket(store_key *key, uint32_t index)
{
    store_key_tenant_version(key);
    put_number(key, index);
}

void store_key_ring(store_key *key)
{
    start(key, STORE_TABLE_RING);
}

void store_key_fence(store_key *key, mesh_slot slot)
{
    start(key, STORE_TABLE_FENCE);
    put_slot(key, slot);
}

void store_key_fences(store_key *key)
{
    start(key, STORE_TABLE_FENCE);
}

void store_key_chat(store_key *key, mesh_slot slot, const char *chat)
{
    one(key, STORE_TABLE_CHAT, slot, chat);
}

void store_key_listed(store_key *key, mesh_slot slot, const char *chat)
{
    one(key, STORE_TABLE_LISTED, slot, chat);
}

void store_key_entry(store_key *key, mesh_slot slot, const char *chat, uint64_t seq)
{
    numbered(key, STORE_TABLE_ENTRY, slot, chat, seq);
}

void store_key_entries(store_key *key, mesh_slot slot, const char *chat)
{
    prefix(key, STORE_TABLE_ENTRY, slot, chat);
}

void store_key_dedupe(store_key *key, mesh_slot slot, const char *chat, const char *sender, const char *client_msg_id)
{
    prefix(key, STORE_TABLE_DEDUPE, slot, chat);
    put_id_end(key, sender);
    put_id(key, client_msg_id);
}

void store_key_member(store_key *key, mesh_slot slot, const char *chat, const char *user)
{
    pair(key, STORE_TABLE_MEMBER, slot, chat, user);
}

void store_key_members(store_key *key, mesh_slot slot, const char *chat)
{
    prefix(key, STORE_TABLE_MEMBER, slot, chat);
}

void store_key_subscriber(store_key *key, mesh_slot slot, const char *chat, const char *user)
{
    pair(key, STORE_TABLE_SUBSCRIBER, slot, chat, user);
}

void store_key_subscribers(store_key *key, mesh_slot slot, const char *chat)
{
    prefix(key, STORE_TABLE_SUBSCRIBER, slot, chat);
}

void store_key_removal(store_key *key, mesh_slot slot, const char *chat, uint64_t number)
{
    numbered(key, STORE_TABLE_REMOVAL, slot, chat, number);
}

void store_key_inbox(store_key *key, mesh_slot slot, const char *user, uint64_t inbox_seq)
{
    numbered(key, STORE_TABLE_INBOX, slot, user, inbox_seq);
}

void store_key_inboxes(store_key *key, mesh_slot slot, const char *user)
{
    prefix(key, STORE_TABLE_INBOX, slot, user);
}

void store_key_owner_row(store_key *key, char table, mesh_slot slot, const char *owner)
{
    one(key, table, slot, owner);
}

void store_key_owner_rows(store_key *key, char table, mesh_slot slot, const char *owner)
{
    prefix(key, table, slot, owner);
}

void store_key_user_chat(store_key *key, mesh_slot slot, const char *user, const char *chat)
{
    pair(key, STORE_TABLE_USER_CHAT, slot, user, chat);
}

void store_key_user_chats(store_key *key, mesh_slot slot, const char *user)
{
    prefix(key, STORE_TABLE_USER_CHAT, slot, user);
}

void store_key_totals(store_key *key, mesh_slot slot, const char *user)
{
    one(key, STORE_TABLE_TOTALS, slot, user);
}

void store_key_totals_unsure(store_key *key, mesh_slot slot, const char *user, const char *chat)
{
    pair(key, STORE_TABLE_TOTALS, slot, user, chat);
}

void store_key_device(store_key *key, mesh_slot slot, const char *user, const char *device)
{
    pair(key, STORE_TABLE_DEVICE, slot, user, device);
}

void store_key_devices(store_key *key, mesh_slot slot, const char *user)
{
    prefix(key, STORE_TABLE_DEVICE, slot, user);
}

void store_key_user(store_key *key, mesh_slot slot, const char *user)
{
    one(key, STORE_TABLE_USER, slot, user);
}

void store_key_state(store_key *key, mesh_slot slot, const char *user, const char *name)
{
    pair(key, STORE_TABLE_STATE, slot, user, name);
}

void store_key_change(store_key *key, mesh_slot slot, const char *user, uint64_t state_seq)
{
    numbered(key, STORE_TABLE_CHANGE, slot, user, state_seq);
}

void store_key_changes(store_key *key, mesh_slot slot, const char *user)
{
    prefix(key, STORE_TABLE_CHANGE, slot, user);
}

void store_key_blocker(store_key *key, mesh_slot slot, const char *user, const char *person)
{
    pair(key, STORE_TABLE_BLOCKER, slot, user, person);
}

void store_key_slot(store_key *key, mesh_slot slot)
{
    store_key_slot_rows(key, STORE_TABLE_SLOT, slot);
}

void store_key_slots(store_key *key)
{
    start(key, STORE_TABLE_SLOT);
}

void store_key_slot_rows(store_key *key, char table, mesh_slot slot)
{
    start(key, table);
    put_slot(key, slot);
}

void store_key_moved_delivery(store_key *key, mesh_slot slot, uint64_t number)
{
    store_key_slot_rows(key, STORE_TABLE_MOVED_DELIVERY, slot);
    put_number(key, number);
}

void store_key_journal(store_key *key, mesh_slot slot, uint64_t index, uint64_t number)
{
    store_key_slot_rows(key, STORE_TABLE_JOURNAL, slot);
    put_number(key, index);
    put_number(key, number);
}

void store_key_legacy_copy(store_key *key, mesh_slot slot, const char *chat, uint64_t seq)
{
    numbered(key, STORE_TABLE_LEGACY_COPY, slot, chat, seq);
}

void store_key_copy(store_key *key, mesh_slot slot, const char *chat, uint64_t seq)
{
    numbered(key, STORE_TABLE_COPY, slot, chat, seq);
}

void store_key_copy_long(store_key *key, mesh_slot slot, const char *chat, uint64_t seq)
{
    numbered(key, STORE_TABLE_COPY_LONG, slot, chat, seq);
}

void store_key_copies(store_key *key)
{
    start(key, STORE_TABLE_COPY);
}

void store_key_erase_name(store_key *key, mesh_slot slot, const char *chat, const char *user)
{
    prefix(key, STORE_TABLE_ERASE_NAME, slot, chat);
    put_id(key, user);
}

void store_key_erase_names(store_key *key)
{
    start(key, STORE_TABLE_ERASE_NAME);
}

void store_key_sweep(store_key *key)
{
    start(key, STORE_TABLE_SWEEP);
}

void store_key_from(store_key *key, mesh_slice bytes)
{
    key->size = 0;
    if (bytes.size > 0) {
        put_bytes(key, bytes.data, bytes.size);
    }
}

void store_key_ban(store_key *key, mesh_slot slot, const char *chat, const char *user)
{
    pair(key, STORE_TABLE_BAN, slot, chat, user);
}

void store_key_bans(store_key *key, mesh_slot slot, const char *chat)
{
    prefix(key, STORE_TABLE_BAN, slot, chat);
}

void store_key_deleted(store_key *key, mesh_slot slot, const char *chat, const char *user, uint64_t node)
{
    prefix(key, STORE_TABLE_DELETED, slot, chat);
    put_id_end(key, user);
    put_number(key, node);
}

void store_key_cooldown(store_key *key, mesh_slot slot, const char *chat, const char *user)
{
    pair(key, STORE_TABLE_COOLDOWN, slot, chat, user);
}

void store_key_link_floor(store_key *key, mesh_slot slot, const char *chat, const char *user)
{
    pair(key, STORE_TABLE_LINK_FLOOR, slot, chat, user);
}

void store_key_invites(store_key *key, mesh_slot slot, const char *chat)
{
    one(key, STORE_TABLE_INVITES, slot, chat);
}

void store_key_report(store_key *key, mesh_slot slot, const char *chat, uint64_t seq)
{
    numbered(key, STORE_TABLE_REPORT, slot, chat, seq);
}

void store_key_user_ban(store_key *key, mesh_slot slot, const char *user)
{
    one(key, STORE_TABLE_USER_BAN, slot, user);
}

void store_key_group_peers(store_key *key, mesh_slot slot, const char *chat)
{
    one(key, STORE_TABLE_PEERS, slot, chat);
}

void store_key_user_peers(store_key *key, mesh_slot slot, const char *user, const char *chat)
{
    pair(key, STORE_TABLE_PEERS, slot, user, chat);
}

void store_key_user_peer(store_key *key, mesh_slot slot, const char *user, const char *peer, const char *chat)
{
    prefix(key, STORE_TABLE_PEERS, slot, user);
    put_id_end(key, peer);
    put_id(key, chat[0] != '\0' ? mesh_qid_bare(chat) : chat);
}

void store_key_note(store_key *key, mesh_slot slot, const char *chat, uint64_t seq)
{
    numbered(key, STORE_TABLE_NOTE, slot, chat, seq);
}

void store_key_own_note(store_key *key, mesh_slot slot, const char *chat, uint64_t seq, const char *user)
{
    store_key_own_notes(key, slot, chat, seq);
    put_id(key, user);
}

void store_key_own_notes(store_key *key, mesh_slot slot, const char *chat, uint64_t seq)
{
    numbered(key, STORE_TABLE_OWN_NOTE, slot, chat, seq);
}

void store_key_reply(store_key *key, mesh_slot slot, const char *chat, uint64_t thread, uint64_t seq)
{
    store_key_replies(key, slot, chat, thread);
    put_number(key, seq);
}

void store_key_replies(store_key *key, mesh_slot slot, const char *chat, uint64_t thread)
{
    numbered(key, STORE_TABLE_REPLY, slot, chat, thread);
}

void store_key_followers(store_key *key, mesh_slot slot, const char *chat, uint64_t thread)
{
    numbered(key, STORE_TABLE_FOLLOWERS, slot, chat, thread);
}

void store_key_thread_member(store_key *key, mesh_slot slot, const char *chat, const char *user)
{
    pair(key, STORE_TABLE_THREAD_MEMBER, slot, chat, user);
}

void store_key_followed(store_key *key, mesh_slot slot, const char *user, const char *chat, uint64_t thread)
{
    store_key_followed_in(key, slot, user, chat);
    put_number(key, thread);
}

void store_key_followed_in(store_key *key, mesh_slot slot, const char *user, const char *chat)
{
    prefix(key, STORE_TABLE_FOLLOWED, slot, user);
    if (chat[0] != '\0') {
        put_id_end(key, chat);
    }
}

void store_key_thread_floor(store_key *key, mesh_slot slot, const char *user, const char *chat)
{
    pair(key, STORE_TABLE_THREAD_FLOOR, slot, user, chat);
}

void store_key_forwards(store_key *key, mesh_slot slot, const char *user, const char *chat)
{
    pair(key, STORE_TABLE_FORWARDS, slot, user, chat);
}

void store_key_forward_origin(store_key *key, mesh_slot slot, const char *chat, uint64_t seq)
{
    numbered(key, STORE_TABLE_FORWARD_ORIGIN, slot, chat, seq);
}

void store_key_thread_count(store_key *key, mesh_slot slot, const char *user)
{
    one(key, STORE_TABLE_THREAD_COUNT, slot, user);
}

void store_key_active_threads(store_key *key, mesh_slot slot, const char *chat)
{
    prefix(key, STORE_TABLE_ACTIVE_THREADS, slot, chat); /* the deletion of a chat expects the zero byte */
}

void store_key_target(store_key *key, mesh_slot slot, const char *user, const char *device)
{
    pair(key, STORE_TABLE_TARGET, slot, user, device);
}

void store_key_token(store_key *key, mesh_slot slot, const char *token)
{
    one(key, STORE_TABLE_TOKEN, slot, token);
}

void store_key_push_result(store_key *key, mesh_slot slot, const char *user, uint64_t number)
{
    numbered(key, STORE_TABLE_PUSH_RESULT, slot, user, number);
}

void store_key_push_results(store_key *key, mesh_slot slot, const char *user)
{
    prefix(key, STORE_TABLE_PUSH_RESULT, slot, user);
}

void store_key_keyring(store_key *key, mesh_slot slot, const char *user)
{
    prefix(key, STORE_TABLE_KEYRING, slot, user);
}

void store_key_keyring_set(store_key *key, mesh_slot slot, const char *user, uint64_t set)
{
    numbered(key, STORE_TABLE_KEYRING, slot, user, set);
}

void store_key_keyring_row(store_key *key, mesh_slot slot, const char *user, uint64_t set, char kind, uint64_t number)
{
    store_key_keyring_set(key, slot, user, set);
    put_bytes(key, &kind, 1);
    put_number(key, number);
}

void store_key_keyring_backup(store_key *key, mesh_slot slot, const char *user, uint64_t set, const char *session)
{
    store_key_keyring_set(key, slot, user, set);
    put_id(key, session);
}

void store_key_webhook(store_key *key, mesh_slot slot, const char *chat, const char *hook)
{
    prefix(key, STORE_TABLE_WEBHOOK_QUEUE, slot, chat);
    put_id_end(key, hook);
}

void store_key_webhook_update(store_key *key, mesh_slot slot, const char *chat, const char *hook, unsigned kind,
                              const char *user, uint64_t seq)
{
    store_key_webhook(key, slot, chat, hook);
    put_bytes(key, (uint8_t[1]){ (uint8_t)kind }, 1);
    put_id_end(key, user);
    put_number(key, seq);
}

void store_key_webhook_queues(store_key *key)
{
    start(key, STORE_TABLE_WEBHOOK_QUEUE);
}

void store_key_webhooks(store_key *key)
{
    start(key, STORE_TABLE_WEBHOOKS);
}

void store_key_webhook_copy(store_key *key, mesh_slot slot, const char *chat, const char *hook, uint64_t seq)
{
    store_key_webhook_copies(key, slot, chat);
    put_id_end(key, hook);
    put_number(key, seq);
}

void store_key_webhook_copies(store_key *key, mesh_slot slot, const char *chat)
{
    prefix(key, STORE_TABLE_WEBHOOK_COPY, slot, chat);
}

void store_key_large_avatar(store_key *key, mesh_slot slot, const char *user)
{
    one(key, STORE_TABLE_LARGE_AVATAR, slot, user);
}

void store_key_person(store_key *key, mesh_slot slot, const char *user)
{
    one(key, STORE_TABLE_PERSON, slot, user);
}

void store_key_waiting(store_key *key, mesh_slot slot, const char *chat, uint64_t number)
{
    numbered(key, STORE_TABLE_WAITING, slot, chat, number);
}

void store_key_due(store_key *key, mesh_slot slot, uint64_t due_ms, const char *chat, uint64_t seq)
{
    start(key, STORE_TABLE_DUE);
    put_slot(key, slot);
    put_number(key, due_ms);
    put_id_end(key, chat);
    put_number(key, seq);
}

void store_key_pass(store_key *key, mesh_slot slot, const char *chat)
{
    one(key, STORE_TABLE_PASS, slot, chat);
}

void store_key_search_filter(store_key *key, mesh_slot slot, const char *chat, uint64_t first_seq)
{
    numbered(key, STORE_TABLE_SEARCH_FILTER, slot, chat, first_seq);
}

void store_key_search_filters(store_key *key, mesh_slot slot, const char *chat)
{
    prefix(key, STORE_TABLE_SEARCH_FILTER, slot, chat);
}

void store_key_cold_block(store_key *key, mesh_slot slot, const char *chat, uint64_t first_seq)
{
    numbered(key, STORE_TABLE_COLD_BLOCK, slot, chat, first_seq);
}

void store_key_cold_blocks(store_key *key, mesh_slot slot, const char *chat)
{
    prefix(key, STORE_TABLE_COLD_BLOCK, slot, chat);
}

void store_key_cold_ids(store_key *key, mesh_slot slot, const char *chat, uint64_t bucket)
{
    numbered(key, STORE_TABLE_COLD_IDS, slot, chat, bucket);
}

void store_key_cold_job(store_key *key, mesh_slot slot, const char *chat, uint64_t first_seq, uint64_t job)
{
    numbered(key, STORE_TABLE_COLD_JOB, slot, chat, first_seq);
    put_number(key, job);
}

void store_key_chain_step(store_key *key, mesh_slot slot, const char *owner, uint64_t step_id)
{
    numbered(key, STORE_TABLE_CHAIN_STEP, slot, owner, step_id);
}

void store_key_ban_cleanup(store_key *key, mesh_slot slot, const char *user, uint32_t lane)
{
    numbered(key, STORE_TABLE_BAN_CLEANUP, slot, user, lane);
}

void store_key_chain_start(store_key *key, mesh_slot slot, const char *owner, const char *origin)
{
    pair(key, STORE_TABLE_CHAIN_START, slot, owner, origin);
}

void store_key_cold_trash(store_key *key, mesh_slot slot, const char *segment)
{
    store_key_cold_eras(key, slot);
    put_id(key, segment);
}

void store_key_cold_eras(store_key *key, mesh_slot slot)
{
    prefix(key, STORE_TABLE_COLD_SWEEP, slot, ""); /* a key that moves with its slot must continue after the slot */
}

void store_key_cold_damage(store_key *key, mesh_slot slot, const char *segment)
{
    start(key, STORE_TABLE_COLD_DAMAGE);
    put_slot(key, slot);
    put_id(key, segment);
}

void store_key_owner(store_key *key, unsigned store)
{
    start(key, STORE_TABLE_OWNER);
    put_number(key, store);
}

void store_key_outbox(store_key *key, uint64_t index)
{
    start(key, STORE_TABLE_OUTBOX);
    put_number(key, index);
}

uint64_t store_key_number(mesh_slice key)
{
    return key.size >= 8 ? mesh_get_u64be(key.data + key.size - 8) : 0;
}

mesh_slice store_key_rest(mesh_slice key, const store_key *before)
{
    assert(key.size >= before->size);
    return (mesh_slice){ key.data + before->size, key.size - before->size };
}

const char *store_key_numbered_id(const store_key *key)
{
    const size_t tail = 1 + sizeof(uint64_t);
    const char *id = (const char *)key->data + STORE_KEY_SLOT;
    bool ends = key->size > STORE_KEY_SLOT + tail && key->data[key->size - tail] == '\0';
    return ends && mesh_qid_valid(id) ? id : NULL;
}
