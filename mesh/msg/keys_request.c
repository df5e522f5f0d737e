/* Checks each field of the `keys.*` requests, and reports the first invalid one. */
#include "mesh/msg/keys_request.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "mesh/base/id.h"
#include "mesh/wire/wire.h"

typedef struct checker {
    char error[160]; /* empty while all fields are valid */
} checker;

__attribute__((format(printf, 3, 4))) static void require(checker *c, bool valid, const char *format, ...)
{
    if (!valid && c->error[0] == '\0') {
        va_list args;
        va_start(args, format);
        (void)vsnprintf(c->error, sizeof c->error, format, args);
        va_end(args);
    }
}

static void check_count(checker *c, const char *field, size_t n, size_t max)
{
    require(c, n <= max, "%s: has %zu items; the limit is %zu", field, n, max);
}

static void check_size(checker *c, const char *field, size_t n, size_t max)
{
    require(c, n <= max, "%s: is %zu bytes long; the limit is %zu", field, n, max);
}

static void check_user(checker *c, const char *field, const char *id)
{
    require(c, mesh_id_user_valid(id), "%s: must be 1 to 255 bytes of printable ASCII without spaces", field);
}

static void check_optional(checker *c, const char *field, const char *value, size_t max)
{
    size_t n = 0;
    while (value[n] >= ' ' && value[n] <= '~') {
        n++;
    }
    require(c, value[n] == '\0', "%s: must contain only printable ASCII", field);
    check_size(c, field, n, max);
}

static void check_value(checker *c, const char *field, const char *value, size_t max)
{
    require(c, value[0] != '\0', "%s: must not be empty", field);
    check_optional(c, field, value, max);
}

/* More lenient than other IDs, because a dehydrated device is named by its key in base64. */
static void check_device(checker *c, const char *field, const char *id)
{
    check_value(c, field, id, MESH_ID_MAX);
    require(c, strcmp(id, MESH_KEYS_ALL_DEVICES) != 0, "%s: must name one device", field);
}

static void check_batch(checker *c, const char *field, char *const *values, size_t n, size_t max_bytes)
{
    check_count(c, field, n, MESH_KEYS_BATCH);
    for (size_t i = 0; i < n; i++) {
        check_value(c, field, values[i], max_bytes);
    }
}

static void check_set(checker *c, const Mesh__KeysSet *set)
{
    check_optional(c, "identity", set->identity, MESH_KEYS_VALUE_BYTES);
    check_optional(c, "sealed", set->sealed, MESH_KEYS_VALUE_BYTES);
    check_count(c, "put", set->n_put, MESH_KEYS_DEVICES + 1);
    for (size_t i = 0; i < set->n_put; i++) {
        const Mesh__DeviceUpload *put = set->put[i];
        check_device(c, "put.id", put->id);
        check_value(c, "put.keys", put->keys, MESH_KEYS_VALUE_BYTES);
        check_optional(c, "put.dehydrated", put->dehydrated, MESH_KEYS_VALUE_BYTES);
        check_batch(c, "put.one_time_keys", put->one_time_keys, put->n_one_time_keys, MESH_KEYS_PREKEY_BYTES);
        check_optional(c, "put.fallback_key", put->fallback_key, MESH_KEYS_PREKEY_BYTES);
    }
    if (set->drained_device[0] != '\0') {
        check_device(c, "drained_device", set->drained_device);
    }
    check_count(c, "remove", set->n_remove, MESH_KEYS_DEVICES + 1);
    for (size_t i = 0; i < set->n_remove; i++) {
        check_device(c, "remove", set->remove[i]);
    }
}

static void check_query(checker *c, const Mesh__KeysQuery *query)
{
    require(c, query->n_users == 0 || query->chat[0] != '\0', "users: requires chat");
    check_count(c, "users", query->n_users, MESH_KEYS_USERS);
    for (size_t i = 0; i < query->n_users; i++) {
        check_user(c, "users", query->users[i]);
    }
    check_count(c, "known", query->n_known, MESH_KEYS_USERS);
    for (size_t i = 0; i < query->n_known; i++) {
        check_user(c, "known.user", query->known[i]->user);
    }
    require(c, query->after[0] == '\0' || mesh_id_user_valid(query->after), "after: must be the `next` of a page");
}

static void check_claim(checker *c, const Mesh__KeysClaim *claim)
{
    check_count(c, "devices", claim->n_devices, MESH_KEYS_CLAIMS);
    for (size_t i = 0; i < claim->n_devices; i++) {
        check_user(c, "devices.user", claim->devices[i]->user);
        check_device(c, "devices.device", claim->devices[i]->device);
    }
}

static void check_send(checker *c, const Mesh__KeysSend *send)
{
    size_t messages = 0, bytes = 0;
    check_count(c, "to", send->n_to, MESH_KEYS_USERS);
    for (size_t i = 0; i < send->n_to; i++) {
        check_user(c, "to.user", send->to[i]->user);
        for (size_t j = 0; j < send->to[i]->n_messages; j++, messages++) {
            const Mesh__DeviceMessage *message = send->to[i]->messages[j];
            if (strcmp(message->device, MESH_KEYS_ALL_DEVICES) != 0) {
                check_device(c, "to.messages.device", message->device);
            }
            check_value(c, "to.messages.body", message->body, MESH_KEYS_VALUE_BYTES);
            bytes += strlen(message->body);
        }
    }
    check_count(c, "to.messages", messages, MESH_KEYS_MESSAGES);
    check_size(c, "to.messages", bytes, MESH_KEYS_SEND_BYTES);
}

static void check_sync(checker *c, const Mesh__KeysSync *sync)
{
    check_device(c, "device", sync->device);
    check_batch(c, "one_time_keys", sync->one_time_keys, sync->n_one_time_keys, MESH_KEYS_PREKEY_BYTES);
    check_optional(c, "fallback_key", sync->fallback_key, MESH_KEYS_PREKEY_BYTES);
    require(c, sync->counter > 0 || (sync->ack == 0 && sync->n_one_time_keys == 0 && sync->fallback_key[0] == '\0'),
            "counter: is required with ack, one_time_keys or fallback_key");
    require(c, sync->counter >> 53 == 0, "counter: must be below 2^53");
}

static void check_backup(checker *c, const Mesh__KeysBackup *backup)
{
    check_count(c, "remove", backup->n_remove, MESH_KEYS_ENTRIES);
    for (size_t i = 0; i < backup->n_remove; i++) {
        check_value(c, "remove", backup->remove[i], MESH_KEYS_SESSION_BYTES);
    }
    check_count(c, "keys", backup->n_keys, MESH_KEYS_BATCH);
    for (size_t i = 0; i < backup->n_keys; i++) {
        check_value(c, "keys.session", backup->keys[i]->session, MESH_KEYS_SESSION_BYTES);
        check_value(c, "keys.data", backup->keys[i]->data, MESH_KEYS_VALUE_BYTES);
    }
}

Mesh__KeysRequest *mesh_keys_request_unpack(const Mesh__Keys *keys, mesh_arena *arena)
{
    const mesh_slice packed = { keys->request.data, keys->request.len };
    ProtobufCMessage *request;
    const mesh_err err = mesh_wire_unpack(&mesh__keys_request__descriptor, packed, arena, &request);
    return err == MESH_OK ? (Mesh__KeysRequest *)request : NULL;
}

const char *mesh_keys_request_check(const Mesh__KeysRequest *request, mesh_arena *arena)
{
    checker c = { "" };
    const char *chat = mesh_keys_request_chat(request);
    require(&c, chat == NULL || mesh_id_valid(chat), "chat: must be 1 to 64 characters from A-Z, a-z, 0-9 and _.:-");
    switch (request->body_case) {
    case MESH__KEYS_REQUEST__BODY_KEYS_SET:
        check_set(&c, request->keys_set);
        break;
    case MESH__KEYS_REQUEST__BODY_KEYS_QUERY:
        check_query(&c, request->keys_query);
        break;
    case MESH__KEYS_REQUEST__BODY_KEYS_CLAIM:
        check_claim(&c, request->keys_claim);
        break;
    case MESH__KEYS_REQUEST__BODY_KEYS_SEND:
        check_send(&c, request->keys_send);
        break;
    case MESH__KEYS_REQUEST__BODY_KEYS_SYNC:
        check_sync(&c, request->keys_sync);
        break;
    case MESH__KEYS_REQUEST__BODY_KEYS_BACKUP:
        check_backup(&c, request->keys_backup);
        break;
    case MESH__KEYS_REQUEST__BODY_KEYS_RESTORE:
        check_optional(&c, "after", request->keys_restore->after, MESH_KEYS_SESSION_BYTES);
        check_batch(&c, "sessions", request->keys_restore->sessions, request->keys_restore->n_sessions,
                    MESH_KEYS_SESSION_BYTES);
        break;
    default:
        return "type: is not a request for keys";
    }
    check_size(&c, "request", mesh_wire_size(request), MESH_KEYS_REQUEST_BYTES);
    return c.error[0] != '\0' ? mesh_arena_strdup(arena, c.error) : NULL;
}

const char *mesh_keys_request_chat(const Mesh__KeysRequest *request)
{
    switch (request->body_case) {
    case MESH__KEYS_REQUEST__BODY_KEYS_QUERY:
        return request->keys_query->chat[0] != '\0' ? request->keys_query->chat : NULL;
    case MESH__KEYS_REQUEST__BODY_KEYS_CLAIM:
        return request->keys_claim->chat[0] != '\0' ? request->keys_claim->chat : NULL;
    case MESH__KEYS_REQUEST__BODY_KEYS_SEND:
        return request->keys_send->chat[0] != '\0' ? request->keys_send->chat : NULL;
    default:
        return NULL;
    }
}

bool mesh_keys_request_is_write(const Mesh__KeysRequest *request)
{
    switch (request->body_case) {
    case MESH__KEYS_REQUEST__BODY_KEYS_QUERY:
    case MESH__KEYS_REQUEST__BODY_KEYS_RESTORE:
        return false;
    case MESH__KEYS_REQUEST__BODY_KEYS_SYNC:
        return request->keys_sync->counter > 0;
    default:
        return true;
    }
}
