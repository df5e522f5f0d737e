/* Runs the cross-shard checks before users join a chat: first the requester's daily quota, then the chat limit of each
 * new member. */
#include "router/handler/chat_quota.h"

#include <assert.h>

#include "mesh/base/alloc.h"
#include "router/handler/daily_quota.h"
#include "router/state/message_types.h"
#include "router/upstream/upstream.h"

/* Returns true if the request may create a chat or add members to one, and so may need quota checks. */
static bool may_add_members(const Mesh__Msg *msg)
{
    if (!router_message_types_get(msg)->chat_quota) {
        return false;
    }
    const Mesh__Send *send = router_message_types_send(msg);
    if (send != NULL) {
        return send->peer[0] != '\0';
    }
    const Mesh__ChatEdit *edit = router_message_types_chat_edit(msg);
    return edit == NULL || edit->op == MESH__EDIT_OP__EDIT_ADD;
}

Mesh__Msg router_chat_quota_mark(const router_core *core, const Mesh__Msg *msg)
{
    Mesh__Msg marked = *msg;
    bool begins = may_add_members(msg);
    marked.room = begins && mesh_conf_shards(core->conf) > 1 ? MESH__ROOM_CHECK__ROOM_ASK : MESH__ROOM_CHECK__ROOM_NONE;
    marked.known = begins && mesh_conf_int(core->conf, "cluster.users") != 0;
    return marked;
}

bool router_chat_quota_is_required(const Mesh__Msg *response)
{
    return response->body_case == MESH__MSG__BODY_FAULT && response->fault->code == FAULT_ASK_ROOM;
}

/* Saves the original request and the users that remain to be checked (`open`) in req->context. Format: size of the
 * packed request (4 bytes), packed request, packed `open`. */
static void save_context(router_request *req, const Mesh__Msg *request, const Mesh__Room *open)
{
    mesh_buf held = { 0 };
    uint32_t size = (uint32_t)mesh_wire_size(request);
    mesh_buf_put(&held, &size, sizeof size);
    mesh_wire_pack(request, &held);
    mesh_wire_pack(open, &held);
    req->context = held.data;
    req->context_size = held.size;
}

static void *unpack_own(mesh_arena *arena, const ProtobufCMessageDescriptor *type, const uint8_t *bytes, size_t size)
{
    ProtobufCMessage *message = NULL;
    mesh_err err = mesh_wire_unpack(type, (mesh_slice){ bytes, size }, arena, &message);
    assert(err == MESH_OK);
    return message;
}

static Mesh__Msg *held_request(mesh_arena *arena, const router_request *req, const Mesh__Room **open)
{
    uint32_t size;
    memcpy(&size, req->context, sizeof size);
    const uint8_t *first = req->context + sizeof size;
    *open = unpack_own(arena, &mesh__room__descriptor, first + size, req->context_size - sizeof size - size);
    return unpack_own(arena, &mesh__msg__descriptor, first, size);
}

static bool is_group(const Mesh__Msg *request)
{
    return !mesh_id_is_direct(request->key);
}

/* Sends one limit or quota check (`question`) to the store that owns `key`. Saves the client's `request` and the users
 * still to be checked (`rest`), so that processing can resume when the store responds. */
static void send_check(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__Msg *request,
                       const Mesh__Room *rest, Mesh__Msg *question, char *key)
{
    question->key = key;
    question->corr = request->corr;
    question->trace = request->trace;
    question->ttl_ms = request->ttl_ms;
    router_request *req = router_upstream_store(turn, core, ROUTER_CHAT_QUOTA, question, from);
    if (req != NULL) {
        save_context(req, request, rest);
    }
}

static void charge_daily_quota(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__Msg *request,
                               const Mesh__Room *open, Mesh__Spend *spend)
{
    MESH_MSG(msg, SPEND, spend, spend);
    send_check(turn, core, from, request, open, &msg, spend->user);
}

/* `open` lists the users whose chat limits are still unchecked. Sends one check to the first user's shard, for all
 * listed users on that shard. The remaining users are checked after the response arrives. */
static void check_shard(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__Msg *request,
                        const Mesh__Room *open)
{
    uint32_t shard = mesh_ring_shard_of(core->ring, open->users[0]);
    Mesh__Room part = *open, rest = *open;
    part.users = mesh_arena_alloc(turn->arena, open->n_users * sizeof *part.users);
    rest.users = mesh_arena_alloc(turn->arena, open->n_users * sizeof *rest.users);
    part.n_users = rest.n_users = 0;
    for (size_t i = 0; i < open->n_users; i++) {
        Mesh__Room *room = mesh_ring_shard_of(core->ring, open->users[i]) == shard ? &part : &rest;
        room->users[room->n_users++] = open->users[i];
    }
    MESH_MSG(msg, ROOM_ASK, room_ask, &part);
    send_check(turn, core, from, request, &rest, &msg, part.users[0]);
}

static bool all_valid(const Mesh__Room *room)
{
    size_t i = 0;
    while (i < room->n_users && mesh_qid_valid(room->users[i])) {
        i++;
    }
    return i == room->n_users;
}

/* Unpacks a request that the chat's store rejected because users on other shards need a check of their per-user chat
 * limit (FAULT_ASK_ROOM). Sets *open to those users. Returns NULL if the request exceeds the size limits of
 * mesh/wire/wire.h, which can happen after router/handler/forward.c has copied a forwarded chat message into it. */
static Mesh__Msg *refused_request(const mesh_turn *turn, const router_request *req, const Mesh__Fault *fault,
                                  const Mesh__Room **open)
{
    ProtobufCMessage *message;
    mesh_slice kept = { req->packed, req->packed_size };
    if (mesh_wire_unpack(&mesh__msg__descriptor, kept, turn->arena, &message) != MESH_OK) {
        return NULL;
    }
    Mesh__Msg *request = (Mesh__Msg *)message;
    Mesh__Room *room = mesh_arena_alloc(turn->arena, sizeof *room);
    mesh__room__init(room);
    room->by = (char *)(uintptr_t)router_daily_quota_user(request);
    room->group = is_group(request);
    room->known = request->known;
    room->assigned = request->api_key != NULL;
    room->users = fault->users;
    room->n_users = fault->n_users;
    request->corr = req->from_corr;
    request->follow_up = true;
    *open = room;
    return request;
}

const Mesh__Msg *router_chat_quota_next(const mesh_turn *turn, router_core *core, const router_request *req,
                                        const Mesh__Msg *response)
{
    const Mesh__Room *open = NULL;
    bool begins = req->kind != ROUTER_CHAT_QUOTA;
    if (!begins && response->body_case != MESH__MSG__BODY_DONE) {
        router_upstream_respond(turn, core, req, response);
        return NULL;
    }
    Mesh__Msg *request =
        begins ? refused_request(turn, req, response->fault, &open) : held_request(turn->arena, req, &open);
    Mesh__Spend spend = MESH__SPEND__INIT;
    if (request == NULL || (begins && (!all_valid(open) || (open->n_users == 0 && request->begin == NULL)))) {
        mesh_stats_add(core->stats, ROUTER_STAT_MALFORMED, 1);
        router_upstream_fault(turn, core, req->from, req->from_corr, req->trace, FAULT_UNAVAILABLE);
        return NULL;
    }
    request->ttl_ms = (uint32_t)mesh_later(req->deadline - turn->now.mono, 1);
    if (router_daily_quota_next(core, request, &spend)) {
        charge_daily_quota(turn, core, req->from, request, open, &spend);
        return NULL;
    }
    if (open->n_users > 0) {
        check_shard(turn, core, req->from, request, open);
        return NULL;
    }
    if (request->begin != NULL && request->begin->n_apps == 0) {
        request->begin = NULL;
    }
    request->room = MESH__ROOM_CHECK__ROOM_KNOWN;
    return request;
}
