/* Assigns each request to a lane, which is a group of requests that are sent one at a time, and decides which
 * requests may be sent. client/requests.c rebuilds the set of occupied lanes each time it scans its queue. */
#include "client/lane.h"

#include <stdlib.h>
#include <string.h>

#include "client/request_traits.h"
#include "mesh/base/alloc.h"
#include "mesh/base/id.h"

#define DIRECT_PREFIX "d:" /* prefix of direct chat IDs */

static client_lane lane(client_lane_kind kind, const char *id)
{
    /* The seed of the hash function is all zeros. It need not be secret, because a collision affects only the caller's
     * own chats. */
    static const mesh_hash_key key;
    uint64_t hash = mesh_id_hash(&key, id) ^ (kind == CLIENT_LANE_USER);
    return (client_lane){ .kind = kind, .key = hash ? hash : 1 };
}

static bool has_low_priority(Client__Request__BodyCase kind)
{
    for (size_t i = 0; i < sizeof CLIENT_LOW_PRIORITY / sizeof *CLIENT_LOW_PRIORITY; i++) {
        if (CLIENT_LOW_PRIORITY[i] == kind) {
            return true;
        }
    }
    return false;
}

/* Other reads, such as chat.get, are ordered like writes. Programs may rely on them to see an earlier change. */
static bool is_unordered(Client__Request__BodyCase kind)
{
    switch ((int)kind) {
    case CLIENT__REQUEST__BODY_HISTORY:
    case CLIENT__REQUEST__BODY_SEARCH:
    case CLIENT__REQUEST__BODY_CHATS:
    case CLIENT__REQUEST__BODY_MEMBERS:
    case CLIENT__REQUEST__BODY_WHO:
    case CLIENT__REQUEST__BODY_BLOCKS:
    case CLIENT__REQUEST__BODY_CONTACTS:
    case CLIENT__REQUEST__BODY_WATCH:
    case CLIENT__REQUEST__BODY_PUSHES:
    case CLIENT__REQUEST__BODY_ABOUT:
    case CLIENT__REQUEST__BODY_CARD:
    case CLIENT__REQUEST__BODY_CARDS:
    case CLIENT__REQUEST__BODY_CONNECT:
    case CLIENT__REQUEST__BODY_UPLOAD:
    case CLIENT__REQUEST__BODY_DOWNLOAD:
    case CLIENT__REQUEST__BODY_HEADS:
    case CLIENT__REQUEST__BODY_UNREAD:
    case CLIENT__REQUEST__BODY_USER_SEARCH:
    case CLIENT__REQUEST__BODY_CHAT_BROWSE:
    case CLIENT__REQUEST__BODY_CHAT_PEEK:
    case CLIENT__REQUEST__BODY_CHAT_THREADS:
        return true;
    default:
        return false;
    }
}

/* Returns the named string field of a request body, or "" if it has no such field. */
static const char *string_field(const ProtobufCMessage *body, const char *name)
{
    const ProtobufCFieldDescriptor *field = protobuf_c_message_descriptor_get_field_by_name(body->descriptor, name);
    return field ? *(char *const *)((const char *)body + field->offset) : "";
}

static uint64_t seq_field(const ProtobufCMessage *body)
{
    const ProtobufCFieldDescriptor *field = protobuf_c_message_descriptor_get_field_by_name(body->descriptor, "seq");
    return field ? *(const uint64_t *)((const char *)body + field->offset) : 0;
}

static client_lane select_lane(const Client__Request *request)
{
    if (is_unordered(request->body_case)) {
        return (client_lane){ .kind = CLIENT_LANE_NONE };
    }
    /* All request body pointers are members of one union, so the `send` member can be used to read any of them. */
    const ProtobufCMessage *body = &request->send->base;
    const char *chat = string_field(body, "chat");
    if (chat[0]) {
        bool direct = strncmp(chat, DIRECT_PREFIX, strlen(DIRECT_PREFIX)) == 0;
        client_lane of_chat = lane(direct ? CLIENT_LANE_DIRECT : CLIENT_LANE_GROUP, chat);
        /* A chat has one unread mark, so requests for different messages must not overtake each other. */
        of_chat.seq = request->body_case != CLIENT__REQUEST__BODY_CHAT_UNREAD ? seq_field(body) : 0;
        return of_chat;
    }
    if (request->body_case == CLIENT__REQUEST__BODY_SEND) {
        return lane(CLIENT_LANE_USER, request->send->to);
    }
    return lane(CLIENT_LANE_ALL, "");
}

client_lane client_lane_of(const Client__Request *request)
{
    client_lane selected = select_lane(request);
    selected.yields = has_low_priority(request->body_case);
    return selected;
}

bool client_lane_is_group(client_lane of, const char *chat)
{
    return of.kind == CLIENT_LANE_GROUP && of.key == lane(CLIENT_LANE_GROUP, chat).key;
}

void client_lanes_fini(client_lanes *lanes)
{
    free(lanes->keys);
    *lanes = (client_lanes){ 0 };
}

void client_lanes_clear(client_lanes *lanes, size_t requests)
{
    size_t room = lanes->room ? lanes->room : 16;
    while (room < 2 * requests) {
        room *= 2;
    }
    if (room > lanes->room) {
        free(lanes->keys);
        lanes->keys = mesh_alloc(room * sizeof *lanes->keys);
    } else {
        memset(lanes->keys, 0, room * sizeof *lanes->keys);
    }
    *lanes = (client_lanes){ .keys = lanes->keys, .room = room };
}

/* Returns the index of the key, or else of the free slot for it. */
static size_t find(const client_lanes *lanes, uint64_t key)
{
    size_t i = key & (lanes->room - 1);
    while (lanes->keys[i] != 0 && lanes->keys[i] != key) {
        i = (i + 1) & (lanes->room - 1);
    }
    return i;
}

/* Inserts the key. Returns false if it was already present. */
static bool put(client_lanes *lanes, uint64_t key)
{
    size_t i = find(lanes, key);
    bool fresh = lanes->keys[i] == 0;
    lanes->keys[i] = key;
    return fresh;
}

bool client_lanes_enter(client_lanes *lanes, client_lane lane)
{
    if (lane.kind == CLIENT_LANE_NONE) {
        return true;
    }
    uint64_t message = lane.key ^ lane.seq;
    if (lane.seq != 0 && (lane.cold || lanes->keys[find(lanes, message)] != 0)) {
        return put(lanes, message);
    }
    bool alone = lane.kind == CLIENT_LANE_ALL || lane.limited;
    bool first = put(lanes, lane.key) && !(lane.kind == CLIENT_LANE_ALL ? lanes->any : lanes->all);
    if (lane.kind == CLIENT_LANE_DIRECT) {
        first = first && !lanes->user;
        lanes->direct = lanes->direct || !lane.stuck;
    } else if (lane.kind == CLIENT_LANE_USER) {
        first = first && !lanes->direct;
        lanes->user = lanes->user || !lane.stuck;
    }
    if (!lane.stuck) {
        lanes->any = true;
        lanes->all = lanes->all || alone;
    }
    return first;
}
