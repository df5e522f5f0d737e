/* Tests the rows of encryption keys: their bounds, their deletion, and what survives a slot move or a new era. */
#include <stdio.h>
#include <string.h>

#include "mesh/msg/keys_request.h"
#include "mesh/version.h"
#include "store/apply/encryption/evicted.h"
#include "store/apply/encryption/key_backup.h"
#include "store/apply/encryption/mailbox.h"
#include "store/apply/encryption/prekeys.h"
#include "tests/fixtures/store/two_shards.h"

#define ANN "default/ann"
#define EVE "default/eve"
#define REQUEST(TYPE, member, body)                                                                                    \
    (&(Mesh__KeysRequest){ PROTOBUF_C_MESSAGE_INIT(&mesh__keys_request__descriptor),                                   \
                           .body_case = MESH__KEYS_REQUEST__BODY_##TYPE, .member = (body) })

static pair *shards;

static harness *home(void)
{
    return pair_of(shards, ANN);
}

static char *numbered(size_t n)
{
    char text[32];
    snprintf(text, sizeof text, "n%zu", n);
    return mesh_arena_strdup(home()->arena, text);
}

static Mesh__Msg *call_by(char *user, char *login, uint64_t nonce, const Mesh__KeysRequest *request)
{
    mesh_buf packed = { 0 };
    mesh_wire_pack(request, &packed);
    Mesh__Keys keys = MESH__KEYS__INIT;
    char *owner = ANN;
    keys.user = user;
    keys.users = &owner;
    keys.n_users = 1;
    keys.login = login;
    keys.nonce = nonce;
    keys.changes_max = UINT32_MAX;
    keys.request = (ProtobufCBinaryData){ packed.size, packed.data };
    MESH_MSG(msg, KEYS_WRITE, keys_write, &keys);
    msg.body_case = mesh_keys_request_is_write(request) ? msg.body_case : MESH__MSG__BODY_KEYS_READ;
    msg.key = ANN;
    Mesh__Msg *answer = fixture_call(home(), &msg);
    mesh_buf_fini(&packed);
    return answer;
}

static Mesh__Msg *call_as(char *login, uint64_t nonce, const Mesh__KeysRequest *request)
{
    return call_by(ANN, login, nonce, request);
}

static void *decode(const Mesh__Msg *answer, const ProtobufCMessageDescriptor *response)
{
    assert_int_not_equal(answer->body_case, MESH__MSG__BODY_FAULT);
    ProtobufCBinaryData bytes = answer->keys_page->response;
    return store_row_unpack(bytes.len > 0 ? (mesh_slice){ bytes.data, bytes.len } : mesh_table_str(""), response,
                            home()->arena);
}

static void *call(const Mesh__KeysRequest *request, const ProtobufCMessageDescriptor *response)
{
    return decode(call_as("", 0, request), response);
}

static const Mesh__KeyDirectory *directory(void)
{
    Mesh__KeysQuery query = MESH__KEYS_QUERY__INIT;
    const Mesh__KeyDirectories *page =
        call(REQUEST(KEYS_QUERY, keys_query, &query), &mesh__key_directories__descriptor);
    return page->members[0];
}

static void add_device(char *id, char *login, char *dehydrated)
{
    Mesh__DeviceUpload put = MESH__DEVICE_UPLOAD__INIT, *list = &put;
    Mesh__KeysSet set = MESH__KEYS_SET__INIT;
    put.id = put.keys = id;
    put.dehydrated = dehydrated;
    put.fallback_key = "fallback";
    set.previous = directory()->version;
    set.put = &list;
    set.n_put = 1;
    ASSERT_KIND(call_as(login, 0, REQUEST(KEYS_SET, keys_set, &set)), KEYS_WRITTEN);
}

static void begin(void)
{
    shards = pair_new();
    add_device("phone", "login", "");
}

/* Uploads n one-time keys, numbered from `first`. */
static const Mesh__KeysMailbox *sync_phone(uint64_t ack, size_t first, size_t n)
{
    char *keys[MESH_KEYS_BATCH];
    Mesh__KeysSync sync = MESH__KEYS_SYNC__INIT;
    sync.device = "phone";
    sync.counter = 2;
    sync.ack = ack;
    for (sync.one_time_keys = keys; sync.n_one_time_keys < n; sync.n_one_time_keys++) {
        keys[sync.n_one_time_keys] = numbered(first++);
    }
    return call(REQUEST(KEYS_SYNC, keys_sync, &sync), &mesh__keys_mailbox__descriptor);
}

static const char *claim_key(void)
{
    Mesh__DeviceAddress device = MESH__DEVICE_ADDRESS__INIT, *list = &device;
    Mesh__KeysClaim claim = MESH__KEYS_CLAIM__INIT;
    device.user = "ann";
    device.device = "phone";
    claim.devices = &list;
    claim.n_devices = 1;
    const Mesh__KeysClaimed *claimed = call(REQUEST(KEYS_CLAIM, keys_claim, &claim), &mesh__keys_claimed__descriptor);
    return claimed->keys[0]->key;
}

/* Returns false if the mailbox is full. */
static bool send_by(char *sender, char *body, size_t n)
{
    Mesh__DeviceMessage message = MESH__DEVICE_MESSAGE__INIT, *messages[MESH_KEYS_MESSAGES];
    Mesh__KeysRecipient to = MESH__KEYS_RECIPIENT__INIT, *list = &to;
    Mesh__KeysSend send = MESH__KEYS_SEND__INIT;
    message.device = strcmp(sender, ANN) == 0 ? MESH_KEYS_ALL_DEVICES : "phone";
    message.body = body;
    to.user = "ann";
    for (to.messages = messages; to.n_messages < n; to.n_messages++) {
        messages[to.n_messages] = &message;
    }
    send.chat = strcmp(sender, ANN) == 0 ? "" : "chat";
    send.to = &list;
    send.n_to = 1;
    const Mesh__KeysSent *sent =
        decode(call_by(sender, "", 0, REQUEST(KEYS_SEND, keys_send, &send)), &mesh__keys_sent__descriptor);
    return sent->n_full == 0;
}

static bool send_messages(size_t n)
{
    return send_by(ANN, "body", n);
}

/* Sends batches of n messages until one is refused. Returns the number of messages in the mailbox. */
static size_t flood(char *sender, char *body, size_t n)
{
    while (send_by(sender, body, n)) {
        assert_true(directory()->devices[0]->waiting <= STORE_MAILBOX_MESSAGES);
    }
    return directory()->devices[0]->waiting;
}

static Mesh__Msg *back_up(char *session)
{
    Mesh__BackupKey key = MESH__BACKUP_KEY__INIT, *list = &key;
    Mesh__KeysBackup backup = MESH__KEYS_BACKUP__INIT;
    key.session = key.data = session;
    backup.keys = &list;
    backup.n_keys = 1;
    return call_as("", 0, REQUEST(KEYS_BACKUP, keys_backup, &backup));
}

static void end_login(char *login, bool logout)
{
    Mesh__Revoke request = MESH__REVOKE__INIT;
    MESH_MSG(msg, REVOKE, revoke, &request);
    msg.key = request.user = ANN;
    request.device = login;
    request.logout = logout;
    ASSERT_KIND(fixture_call(home(), &msg), DONE);
    pair_settle(shards);
}

static void revoke_login(char *login)
{
    end_login(login, false);
}

/* Edits the stored keyring row, to reach states that would need a restore or very many requests. */
static void edit_keyring(void (*edit)(Store__KeyringRow *row))
{
    const mesh_hash_key *hash_key = mesh_conf_hash_key(home()->conf);
    store_rows *rows = store_rows_new(home()->kv, hash_key, 1);
    Store__KeyringRow *row;
    store_key key;
    store_key_keyring(&key, mesh_id_slot(hash_key, ANN), ANN);
    assert_int_equal(store_rows_read(rows, &key, &store__keyring_row__descriptor, home()->arena, &row), MESH_OK);
    edit(row);
    store_rows_pack(rows, &key, row, STORE_ROW_ONLY);
    store_rows_commit(rows);
    store_rows_destroy(&rows);
}

TEST(one_time_key_is_claimed_once_despite_a_repeated_upload)
{
    begin();
    sync_phone(0, 0, 2);
    assert_string_equal(claim_key(), "n0");
    assert_int_equal(sync_phone(0, 0, 2)->count, 1);
    assert_int_equal(sync_phone(0, 2, STORE_PREKEYS_MAX)->count, STORE_PREKEYS_MAX);
    assert_string_equal(claim_key(), "n2");
    pair_destroy(shards);
}

static void change_era(Store__KeyringRow *row)
{
    row->devices[0]->era++;
}

TEST(one_time_keys_of_another_era_are_discarded)
{
    begin();
    sync_phone(0, 0, 5);
    edit_keyring(change_era);
    assert_int_equal(sync_phone(0, 0, 0)->count, 0);
    assert_string_equal(claim_key(), "fallback");
    assert_int_equal(sync_phone(0, 5, 1)->count, 1);
    assert_string_equal(claim_key(), "n5");
    pair_destroy(shards);
}

TEST(lower_counter_is_rejected)
{
    begin();
    sync_phone(0, 0, 0);
    Mesh__KeysSync sync = MESH__KEYS_SYNC__INIT;
    sync.device = "phone";
    sync.counter = 1;
    ASSERT_FAULT(call_as("", 0, REQUEST(KEYS_SYNC, keys_sync, &sync)), FAULT_CONFLICT);
    pair_destroy(shards);
}

TEST(retry_by_a_router_is_not_a_conflict)
{
    shards = pair_new();
    Mesh__KeysSet set = MESH__KEYS_SET__INIT;
    const Mesh__KeysRequest *request = REQUEST(KEYS_SET, keys_set, &set);
    ASSERT_KIND(call_as("", 7, request), KEYS_WRITTEN);
    ASSERT_KIND(call_as("", 7, request), KEYS_WRITTEN);
    ASSERT_FAULT(call_as("", 8, request), FAULT_CONFLICT);
    pair_destroy(shards);
}

TEST(stranger_gets_half_of_the_common_share_and_regains_what_is_acknowledged)
{
    begin();
    sync_phone(0, 0, 0);
    size_t rows = fixture_rows(home(), "L");
    assert_int_equal(flood(EVE, "body", MESH_KEYS_MESSAGES), STORE_MAILBOX_STRANGER_MESSAGES / 2);
    sync_phone(sync_phone(0, 0, 0)->last, 0, 0);
    assert_true(send_by(EVE, "body", MESH_KEYS_BATCH));
    assert_false(send_by(EVE, "body", 1));
    assert_true(send_messages(MESH_KEYS_MESSAGES));
    sync_phone(UINT64_MAX, 0, 0);
    assert_int_equal(fixture_rows(home(), "L"), rows);
    pair_destroy(shards);
}

TEST(sender_gets_half_of_the_bytes)
{
    begin();
    char body[MESH_KEYS_VALUE_BYTES + 1] = "";
    memset(body, 'x', MESH_KEYS_VALUE_BYTES);
    size_t batch = MESH_KEYS_SEND_BYTES / MESH_KEYS_VALUE_BYTES, stored = flood(EVE, body, batch);
    assert_true(stored * MESH_KEYS_VALUE_BYTES <= STORE_MAILBOX_STRANGER_BYTES / 2);
    sync_phone(sync_phone(0, 0, 0)->last, 0, 0);
    assert_int_equal(flood(EVE, body, batch), stored);
    assert_in_range((flood(ANN, body, batch) - stored) * MESH_KEYS_VALUE_BYTES, STORE_MAILBOX_BYTES / 4,
                    STORE_MAILBOX_BYTES / 2);
    pair_destroy(shards);
}

TEST(strangers_fill_a_mailbox_at_level_10_and_it_is_deleted_with_its_device)
{
    fixture_at_level(STORE_GROUP_LEVEL_V1);
    begin();
    for (size_t room = STORE_MAILBOX_MESSAGES; room > 0; room /= 2) {
        char sender[32];
        snprintf(sender, sizeof sender, "default/u%zu", room);
        assert_int_equal(flood(sender, "body", MESH_KEYS_MESSAGES), STORE_MAILBOX_MESSAGES - room / 2);
    }
    assert_false(send_messages(1));
    revoke_login("login");
    assert_int_equal(fixture_rows(home(), "L"), 2); /* the keyring row and the identity */
    pair_destroy(shards);
}

static void fill(Store__KeyringRow *row)
{
    row->backup_keys = STORE_KEY_BACKUP_MAX - 1;
    row->devices[0]->message_bytes = STORE_MAILBOX_BYTES - 1;
}

TEST(backup_keys_and_mailbox_bytes_are_bounded)
{
    begin();
    edit_keyring(fill);
    assert_false(send_messages(1));
    ASSERT_KIND(back_up("last"), KEYS_WRITTEN);
    ASSERT_FAULT(back_up("more"), FAULT_INVALID);
    ASSERT_KIND(back_up("last"), KEYS_WRITTEN);
    pair_destroy(shards);
}

TEST(device_replaces_the_same_login_or_the_least_recently_used)
{
    begin();
    add_device("dry", "login", "state");
    for (size_t i = 0; i < MESH_KEYS_DEVICES; i++) {
        fixture_sleep(home(), 1);
        sync_phone(0, 0, 0);
        add_device(numbered(i), numbered(i), "");
    }
    assert_string_equal(directory()->devices[0]->id, "phone");
    assert_string_equal(directory()->devices[2]->id, "n1");
    add_device("again", "login", "");
    assert_string_equal(directory()->devices[0]->id, "dry");
    revoke_login("n1");
    assert_int_equal(directory()->n_devices, MESH_KEYS_DEVICES);
    revoke_login("");
    assert_int_equal(directory()->n_devices, 1);
    assert_string_equal(directory()->devices[0]->dehydrated, "state");
    pair_destroy(shards);
}

static void remove_key(char *session)
{
    Mesh__KeysBackup backup = MESH__KEYS_BACKUP__INIT;
    backup.remove = &session;
    backup.n_remove = 1;
    ASSERT_KIND(call_as("", 0, REQUEST(KEYS_BACKUP, keys_backup, &backup)), KEYS_WRITTEN);
}

static void leave_four_bytes(Store__KeyringRow *row)
{
    assert_int_equal(row->backup_bytes, 0);
    assert_int_equal(row->backup_keys, 1);
    row->backup_bytes = STORE_KEY_BACKUP_BYTES - 4;
}

TEST(backup_counts_bytes_and_removes_keys_from_level_11)
{
    fixture_at_level(STORE_GROUP_LEVEL_V1);
    begin();
    ASSERT_KIND(back_up("uncounted"), KEYS_WRITTEN);
    remove_key("uncounted");
    pair_raise_level(shards, STORE_GROUP_LEVEL_V1_1);
    edit_keyring(leave_four_bytes);
    ASSERT_KIND(back_up("four"), KEYS_WRITTEN);
    ASSERT_KIND(back_up("four"), KEYS_WRITTEN);
    remove_key("uncounted");
    ASSERT_FAULT(back_up("1"), FAULT_INVALID);
    remove_key("four");
    ASSERT_KIND(back_up("more"), KEYS_WRITTEN);
    pair_destroy(shards);
}

static bool is_evicted(char *login)
{
    Mesh__KeysQuery query = MESH__KEYS_QUERY__INIT;
    const Mesh__KeyDirectories *page =
        decode(call_as(login, 0, REQUEST(KEYS_QUERY, keys_query, &query)), &mesh__key_directories__descriptor);
    return page->members[0]->evicted;
}

static void add_devices(size_t n)
{
    for (size_t i = 0; i < n; i++) {
        add_device(numbered(i), numbered(i), "");
    }
}

TEST(latest_evictions_are_remembered_until_a_return_or_revocation)
{
    begin();
    add_devices(MESH_KEYS_DEVICES + STORE_EVICTED_MAX);
    assert_false(is_evicted("login"));
    assert_true(is_evicted("n0"));
    revoke_login("n0");
    add_device("again", "n1", "");
    assert_false(is_evicted("n0") || is_evicted("n1"));
    assert_true(is_evicted("n2"));
    end_login("", true);
    assert_false(is_evicted("n2"));
    pair_destroy(shards);
}

TEST(revoking_all_tokens_evicts_the_devices)
{
    begin();
    add_devices(MESH_KEYS_DEVICES);
    revoke_login("");
    assert_int_equal(directory()->n_devices, 0);
    assert_true(is_evicted("login") && is_evicted("n0") && is_evicted("n9"));
    revoke_login("n0");
    assert_false(is_evicted("n0"));
    pair_destroy(shards);
}

TEST(revoking_all_tokens_removes_the_devices_at_level_16)
{
    fixture_at_level(STORE_GROUP_LEVEL_V2);
    begin();
    add_devices(MESH_KEYS_DEVICES);
    revoke_login("");
    assert_false(is_evicted("login") || is_evicted("n0"));
    pair_destroy(shards);
}

TEST(keys_and_messages_move_with_their_slot)
{
    begin();
    harness *from = home();
    assert_true(send_messages(2));
    uint64_t last = sync_phone(0, 0, 1)->last;
    pair_move(shards, ANN, from == shards->shards[0] ? 1 : 0);
    assert_int_equal(fixture_rows(from, "L"), 0);
    assert_string_equal(claim_key(), "n0");
    assert_true(send_messages(1));
    assert_int_equal(sync_phone(0, 0, 0)->n_messages, 3);
    assert_int_equal(sync_phone(last, 0, 0)->n_messages, 1);
    pair_destroy(shards);
}

TEST(erasure_deletes_every_row)
{
    begin();
    assert_true(send_messages(MESH_KEYS_MESSAGES));
    add_devices(MESH_KEYS_DEVICES);
    ASSERT_KIND(back_up("session"), KEYS_WRITTEN);
    Mesh__Erase erase = MESH__ERASE__INIT;
    MESH_MSG(msg, ERASE, erase, &erase);
    msg.key = erase.user = ANN;
    ASSERT_KIND(fixture_call(home(), &msg), ERASE_TOLD);
    pair_settle(shards);
    assert_int_equal(fixture_rows(home(), "L"), 0);
    pair_destroy(shards);
}
