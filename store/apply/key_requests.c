/* Runs a client's request once for each user's keyring. Each run appends an encoded response, and the concatenation is
 * the response for all users. */
#include "store/apply/key_requests.h"

#include <string.h>

#include "mesh/msg/keys_request.h"
#include "mesh/version.h"
#include "store/apply/common/entry.h"
#include "store/apply/encryption/evicted.h"
#include "store/apply/encryption/key_backup.h"
#include "store/apply/encryption/mailbox.h"
#include "store/apply/encryption/prekeys.h"
#include "store/apply/notice/notice.h"
#include "store/apply/user/blocks.h"
#include "store/apply/user/devices/key_directory.h"
#include "store/apply/user/state/state_feed.h"
#include "store/apply/validate_fields.h"

#define MINUTE_MS 60000
/* At this response size, further users are left for another step. Danger: this affects how log entries are applied. */
#define RESULT_BYTES (256u * 1024)

typedef struct call {
    const Mesh__Keys *keys;
    store_keyring ring;          /* of the user who is being served */
    store_keyring_caller caller; /* set by classify */
    mesh_buf response;
    Mesh__Msg *answer;
} call;

static void reject(call *c, mesh_fault code, const char *detail)
{
    store_entry_respond_fault(c->ring.arena, c->answer, code);
    c->answer->fault->detail = mesh_arena_strdup(c->ring.arena, detail);
}

static char *bare(char *qid)
{
    return qid + (mesh_qid_bare(qid) - qid);
}

static bool is_own(const call *c)
{
    return strcmp(c->ring.user, c->keys->user) == 0;
}

static bool is_served(const call *c, const char *user)
{
    return strcmp(mesh_qid_bare(c->ring.user), user) == 0;
}

/* Returns NULL and sets fsm->error if the user's row is unreadable. */
static store_user *load_user(const call *c)
{
    store_user *user;
    if (store_users_get(c->ring.fsm->users, c->ring.user, &user) != MESH_OK) {
        c->ring.fsm->error = MESH_CORRUPT;
        return NULL;
    }
    return user;
}

/* ---- the directory ---- */

/* Returns true if the request only removes the caller's own device. Adding that device has counted as a change. */
static bool is_logout(const call *c, const Mesh__KeysSet *set)
{
    const Store__KeyringDevice *device = set->n_remove == 1 ? store_keyring_device(&c->ring, set->remove[0]) : NULL;
    return c->ring.fsm->level >= STORE_GROUP_LEVEL_V1_1 && device != NULL && device->login[0] != '\0' &&
           strcmp(device->login, c->keys->login) == 0 && set->n_put == 0;
}

/* Replacing the dehydrated device does not count, because each login with a recovery key does that. */
static bool harms_other_device(const call *c, const Mesh__KeysSet *set)
{
    for (size_t i = 0; i < set->n_put; i++) {
        const Store__KeyringDevice *old = store_keyring_device(&c->ring, set->put[i]->id);
        if (old != NULL && !old->dehydrated &&
            (set->put[i]->dehydrated[0] != '\0' || strcmp(old->login, c->keys->login) != 0)) {
            return true;
        }
    }
    return set->n_remove > 0 && !is_logout(c, set);
}

static void change_directory(call *c, store_user *user, const Mesh__KeysSet *set)
{
    Store__KeyringRow *row = &c->ring.row;
    uint64_t now_ms = c->ring.fsm->stamp;
    if (now_ms < row->window_ms || now_ms >= row->window_ms + MINUTE_MS) {
        row->window_ms = now_ms;
        row->changes = 0;
    }
    if (set->previous != row->version) {
        reject(c, FAULT_CONFLICT, FAULT_DETAIL_VERSION);
    } else if (c->keys->read_only && harms_other_device(c, set)) {
        reject(c, FAULT_DENIED, "");
    } else if (store_key_directory_loses_keys(&c->ring, set)) {
        reject(c, FAULT_CONFLICT, FAULT_DETAIL_DRAINED);
    } else if (row->changes >= c->keys->changes_max && !is_logout(c, set)) {
        reject(c, FAULT_RATE_LIMITED, "");
        c->answer->fault->after_ms = (uint32_t)(row->window_ms + MINUTE_MS - now_ms);
    } else if (store_notice_budget_spent(c->ring.fsm)) {
        reject(c, FAULT_BUSY, "");
    } else {
        row->changes += is_logout(c, set) ? 0 : 1;
        row->nonce = c->keys->nonce;
        store_key_directory_set(&c->ring, user, set, c->keys->login);
    }
}

static void serve_set(call *c, const Mesh__KeysSet *set)
{
    store_user *user = load_user(c);
    bool is_retry = c->keys->nonce != 0 && c->keys->nonce == c->ring.row.nonce;
    if (user != NULL && !is_retry) {
        change_directory(c, user, set);
    }
    Mesh__KeysVersion response = MESH__KEYS_VERSION__INIT;
    response.version = c->ring.row.version;
    mesh_wire_pack(&response, &c->response);
}

static void serve_query(call *c, const Mesh__KeysQuery *query)
{
    bool own = query->chat[0] == '\0';
    Mesh__KeyDirectory directory = MESH__KEY_DIRECTORY__INIT, *list = &directory;
    directory.user = bare(c->ring.user);
    directory.version = c->ring.row.version;
    for (size_t i = 0; i < query->n_known && !own && !directory.unchanged; i++) {
        directory.unchanged = query->known[i]->version == directory.version && is_served(c, query->known[i]->user);
    }
    if (!directory.unchanged) {
        store_key_directory_read(&c->ring, own, &directory);
        directory.evicted = own && store_evicted_has(&c->ring, c->keys->login);
    }
    Mesh__KeyDirectories response = MESH__KEY_DIRECTORIES__INIT;
    response.members = &list;
    response.n_members = 1;
    mesh_wire_pack(&response, &c->response);
}

/* ---- one-time keys and mailboxes ---- */

static void classify(call *c, const char *chat)
{
    bool matters = c->ring.fsm->level >= STORE_GROUP_LEVEL_V1_1 && !is_own(c) && c->ring.row.n_devices > 0;
    store_user *user = matters ? load_user(c) : NULL;
    c->caller =
        user != NULL ? store_blocks_classify(c->ring.fsm, user, c->keys->user, chat) : (store_keyring_caller){ 0 };
}

static bool is_claimed(const call *c, const Mesh__KeysClaim *claim, const char *device)
{
    for (size_t i = 0; i < claim->n_devices; i++) {
        if (strcmp(claim->devices[i]->device, device) == 0 && is_served(c, claim->devices[i]->user)) {
            return true;
        }
    }
    return false;
}

/* A device that is listed twice loses only one key. */
static void serve_claim(call *c, const Mesh__KeysClaim *claim)
{
    classify(c, claim->chat);
    for (size_t i = 0; i < c->ring.row.n_devices; i++) {
        Store__KeyringDevice *device = c->ring.row.devices[i];
        Mesh__ClaimedKey key = MESH__CLAIMED_KEY__INIT, *list = &key;
        key.user = bare(c->ring.user);
        key.device = device->id;
        key.key = is_claimed(c, claim, device->id) ? store_prekeys_claim(&c->ring, device, c->caller) : NULL;
        if (key.key != NULL) {
            Mesh__KeysClaimed response = MESH__KEYS_CLAIMED__INIT;
            response.keys = &list;
            response.n_keys = 1;
            mesh_wire_pack(&response, &c->response);
        }
    }
    if (c->ring.row.n_devices > 0) {
        store_keyring_save(&c->ring);
    }
}

/* Stores the recipient's messages for one device. Returns false if its mailbox refuses one. */
static bool deliver(call *c, char *chat, const Mesh__KeysRecipient *to, Store__KeyringDevice *device)
{
    bool in_all = is_own(c) && !device->dehydrated;
    Store__MailboxRow row = STORE__MAILBOX_ROW__INIT;
    row.sender = bare(c->keys->user);
    row.chat = chat;
    for (size_t i = 0; i < to->n_messages; i++) {
        const char *id = to->messages[i]->device;
        bool addressed = strcmp(id, device->id) == 0 || (in_all && strcmp(id, MESH_KEYS_ALL_DEVICES) == 0);
        row.body = to->messages[i]->body;
        if (addressed && !store_mailbox_add(&c->ring, device, row, c->caller)) {
            return false;
        }
    }
    return true;
}

static void send_to(call *c, char *chat, Mesh__KeysRecipient *to)
{
    Mesh__KeysSent response = MESH__KEYS_SENT__INIT;
    response.changed = &to->user;
    response.n_changed = to->version != 0 && to->version != c->ring.row.version ? 1 : 0;
    response.full = mesh_arena_alloc(c->ring.arena, (c->ring.row.n_devices + 1) * sizeof *response.full);
    for (size_t i = 0; i < c->ring.row.n_devices; i++) {
        if (!deliver(c, chat, to, c->ring.row.devices[i])) {
            Mesh__DeviceAddress *full = mesh_arena_alloc(c->ring.arena, sizeof *full);
            mesh__device_address__init(full);
            full->user = to->user;
            full->device = c->ring.row.devices[i]->id;
            response.full[response.n_full++] = full;
        }
    }
    mesh_wire_pack(&response, &c->response);
}

static void serve_send(call *c, const Mesh__KeysSend *send)
{
    uint64_t last_id = c->ring.fsm->last_id; /* each stored message advances it */
    classify(c, send->chat);
    for (size_t i = 0; i < send->n_to; i++) {
        if (is_served(c, send->to[i]->user)) {
            send_to(c, send->chat, send->to[i]);
        }
    }
    store_user *user = c->ring.fsm->last_id != last_id ? load_user(c) : NULL;
    if (user != NULL || c->caller.blocked) {
        store_keyring_save(&c->ring);
    }
    if (user != NULL) {
        store_state_feed_touch_keys(c->ring.fsm, user);
        store_fsm_expect_work(c->ring.fsm, STORE_WORK_NOTICE);
    }
}

static void serve_sync(call *c, const Mesh__KeysSync *sync)
{
    Store__KeyringDevice *device = store_keyring_device(&c->ring, sync->device);
    if (device == NULL) {
        reject(c, FAULT_NOT_FOUND, FAULT_DETAIL_DEVICE);
        return;
    }
    if (sync->counter > 0 && c->keys->read_only && (device->dehydrated || strcmp(device->login, c->keys->login) != 0)) {
        reject(c, FAULT_DENIED, "");
        return;
    }
    if (sync->counter > 0 && sync->counter < device->counter) {
        reject(c, FAULT_CONFLICT, FAULT_DETAIL_COUNTER);
        return;
    }
    if (sync->counter > 0) {
        device->counter = sync->counter;
        device->used_ms = c->ring.fsm->stamp;
        store_mailbox_ack(&c->ring, device, sync->ack);
        store_prekeys_upload(&c->ring, device, sync->one_time_keys, sync->n_one_time_keys, sync->fallback_key);
        store_keyring_save(&c->ring);
    }
    const Store__KeyringDevice *dehydrated = store_keyring_dehydrated(&c->ring);
    Mesh__KeysMailbox response = MESH__KEYS_MAILBOX__INIT;
    store_mailbox_read(&c->ring, device, sync->after, &response);
    response.count = store_prekeys_count(&c->ring, device);
    response.version = c->ring.row.version;
    response.dehydrated_waiting = dehydrated != NULL ? dehydrated->messages : 0;
    mesh_wire_pack(&response, &c->response);
}

/* ---- the backup ---- */

static void serve_backup(call *c, const Mesh__KeysBackup *backup)
{
    for (size_t i = 0; i < backup->n_remove; i++) {
        store_key_backup_remove(&c->ring, backup->remove[i]);
    }
    for (size_t i = 0; i < backup->n_keys; i++) {
        /* The server cannot tell a better key from garbage. Two devices often upload the same key, so it is no error.
         */
        bool is_kept = c->keys->read_only && store_key_backup_get(&c->ring, backup->keys[i]->session) != NULL;
        if (!is_kept && !store_key_backup_put(&c->ring, backup->keys[i])) {
            reject(c, FAULT_INVALID, FAULT_DETAIL_BACKUP);
        }
    }
    if (backup->n_keys > 0 || (backup->n_remove > 0 && c->ring.row.backup != 0)) {
        store_keyring_save(&c->ring);
    }
}

static void serve_restore(call *c, const Mesh__KeysRestore *restore)
{
    Mesh__BackupKey *keys[MESH_KEYS_BATCH];
    Mesh__KeysRestored response = MESH__KEYS_RESTORED__INIT;
    response.keys = keys;
    if (restore->list) {
        store_key_backup_list(&c->ring, restore->after, &response);
    }
    for (size_t i = 0; i < restore->n_sessions; i++) {
        keys[response.n_keys] = store_key_backup_get(&c->ring, restore->sessions[i]);
        response.n_keys += keys[response.n_keys] != NULL ? 1 : 0;
    }
    mesh_wire_pack(&response, &c->response);
}

/* ---- dispatch ---- */

static void serve(call *c, const Mesh__KeysRequest *request)
{
    switch (request->body_case) {
    case MESH__KEYS_REQUEST__BODY_KEYS_SET:
        serve_set(c, request->keys_set);
        break;
    case MESH__KEYS_REQUEST__BODY_KEYS_QUERY:
        serve_query(c, request->keys_query);
        break;
    case MESH__KEYS_REQUEST__BODY_KEYS_CLAIM:
        serve_claim(c, request->keys_claim);
        break;
    case MESH__KEYS_REQUEST__BODY_KEYS_SEND:
        serve_send(c, request->keys_send);
        break;
    case MESH__KEYS_REQUEST__BODY_KEYS_SYNC:
        serve_sync(c, request->keys_sync);
        break;
    case MESH__KEYS_REQUEST__BODY_KEYS_BACKUP:
        serve_backup(c, request->keys_backup);
        break;
    case MESH__KEYS_REQUEST__BODY_KEYS_RESTORE:
        serve_restore(c, request->keys_restore);
        break;
    default:
        break;
    }
}

/* Returns NULL if the request is invalid, is of the wrong class, or accesses another user without a chat. */
static const Mesh__KeysRequest *decode(const store_fsm *fsm, mesh_arena *arena, const Mesh__Keys *keys, bool is_write)
{
    const Mesh__KeysRequest *request = mesh_keys_request_unpack(keys, arena);
    if (request != NULL && request->body_case == MESH__KEYS_REQUEST__BODY_KEYS_BACKUP &&
        fsm->level < STORE_GROUP_LEVEL_V1_1) {
        request->keys_backup->n_remove = 0; /* as on a replica that does not know the field */
    }
    if (request == NULL || mesh_keys_request_check(request, arena) != NULL ||
        mesh_keys_request_is_write(request) != is_write) {
        return NULL;
    }
    bool only_own = keys->n_users == 1 && strcmp(keys->users[0], keys->user) == 0;
    return only_own || mesh_keys_request_chat(request) != NULL ? request : NULL;
}

static void run(store_fsm *fsm, mesh_arena *arena, const Mesh__Keys *keys, Mesh__Msg__BodyCase type, Mesh__Msg *answer)
{
    const Mesh__KeysRequest *request = decode(fsm, arena, keys, type == MESH__MSG__BODY_KEYS_WRITTEN);
    if (request == NULL) {
        store_entry_respond_fault(arena, answer, FAULT_MALFORMED);
        return;
    }
    call c = { .keys = keys, .answer = answer };
    Mesh__KeysResult *result = mesh_arena_alloc(arena, sizeof *result);
    mesh__keys_result__init(result);
    result->rest = mesh_arena_alloc(arena, keys->n_users * sizeof *result->rest);
    answer->body_case = type;
    answer->keys_page = result; /* or keys_written, which shares the union */
    for (size_t i = 0; i < keys->n_users; i++) {
        if (store_fsm_owns_id(fsm, keys->users[i]) && c.response.size < RESULT_BYTES) {
            c.ring = store_keyring_load(fsm, arena, keys->users[i]);
            serve(&c, request);
        } else {
            result->rest[result->n_rest++] = keys->users[i];
        }
    }
    if (c.response.size > 0) {
        result->response.len = c.response.size;
        result->response.data =
            memcpy(mesh_arena_alloc_uninit(arena, c.response.size), c.response.data, c.response.size);
    }
    mesh_buf_fini(&c.response);
    if (fsm->error != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, answer);
    }
}

bool store_key_requests_validate(const Mesh__Msg *msg)
{
    const Mesh__Keys *keys = msg->keys_read; /* or keys_write, which shares the union */
    return mesh_qid_valid(keys->user) && short_string(keys->login, MESH_ID_MAX) && keys->request.len > 0 &&
           keys->n_users > 0 && keys->n_users <= MESH_KEYS_USERS && users_of(keys->users, keys->n_users, keys->user) &&
           strcmp(msg->key, keys->users[0]) == 0;
}

void store_key_requests_read(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    run(fsm, arena, msg->keys_read, MESH__MSG__BODY_KEYS_PAGE, answer);
}

void store_key_requests_apply(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    run(fsm, fsm->arena, msg->keys_write, MESH__MSG__BODY_KEYS_WRITTEN, answer);
}
