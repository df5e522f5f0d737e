/* Reads an app user's key directory before a user encrypts their direct chat. */
#include "edge/handler/app_encryption.h"

#include <string.h>

#include "edge/handler/app_user.h"
#include "edge/handler/moderation.h"
#include "edge/limit/tenant_policy.h"
#include "edge/session/core_state.h"
#include "edge/upstream/upstream.h"
#include "mesh/base/id.h"
#include "mesh/wire/fault.h"

/* Returns the chat that msg encrypts, or NULL. */
static char *chat_to_encrypt(const Mesh__Msg *msg)
{
    if (msg->body_case == MESH__MSG__BODY_CHAT_CREATE) {
        return msg->chat_create->encrypted ? msg->chat_create->chat : NULL;
    }
    const Mesh__ChatEdit *edit = msg->chat_edit; /* or chat_edit_more, which shares the union */
    return edit->rules != NULL && edit->rules->encrypted ? edit->chat : NULL;
}

/* The ID of a direct chat is a hash of its two users, so trying each app user saves reading the chat. Returns NULL if
 * the other user is none of them. */
static char *find_app_peer(const edge_ctx *ctx, const char *chat)
{
    const edge_api_keys *keys = &ctx->core->api_keys;
    for (size_t i = 0; i < keys->n + keys->n_reserved; i++) {
        const char *id = i < keys->n ? keys->all[i].user : mesh_qid_bare(keys->reserved[i - keys->n].s);
        char *peer = edge_upstream_qualify_user(ctx, id);
        if (peer == NULL) {
            continue;
        }
        mesh_qid direct;
        mesh_id_direct(ctx->session->user, peer, &direct);
        if (strcmp(direct.s, chat) == 0) {
            return edge_app_user_needs_claim(ctx->core, peer) ? peer : NULL; /* the key may be another tenant's */
        }
    }
    return NULL;
}

static void *unpack(const edge_ctx *ctx, const ProtobufCMessageDescriptor *type, mesh_slice bytes)
{
    ProtobufCMessage *message;
    return mesh_wire_unpack(type, bytes, ctx->turn->arena, &message) == MESH_OK ? message : NULL;
}

/* `saved` is the encoded request that waits. It passes if the chat is already encrypted, because it changes nothing. */
static bool on_epoch(const edge_ctx *ctx, const Mesh__Msg *response, mesh_slice saved)
{
    const bool is_fault = response->body_case == MESH__MSG__BODY_FAULT;
    if (is_fault && response->fault->code != FAULT_NOT_FOUND) {
        return false;
    }
    Mesh__Msg *msg = unpack(ctx, &mesh__msg__descriptor, saved);
    if (msg == NULL) {
        edge_ctx_error(ctx, FAULT_UNAVAILABLE, NULL);
    } else if (is_fault || response->keys_members->epoch == 0) {
        edge_ctx_error(ctx, FAULT_DENIED,
                       "This chat cannot be encrypted, because the other user belongs to the application and has no "
                       "encryption keys.");
    } else {
        edge_moderation_submit_charged(ctx, msg);
    }
    return true;
}

static void read_epoch(const edge_ctx *ctx, const Mesh__Msg *waiting)
{
    Mesh__KeysMembers ask = MESH__KEYS_MEMBERS__INIT;
    ask.user = ctx->session->user;
    ask.chat = chat_to_encrypt(waiting);
    MESH_MSG(msg, KEYS_MEMBERS, keys_members, &ask);
    edge_request *r = edge_upstream_send(ctx, &msg, ask.chat, MESH__MSG__BODY_KEYS_MEMBERS);
    if (r != NULL) {
        r->on_response = on_epoch;
        mesh_wire_pack(waiting, &r->saved);
    }
}

/* `saved` is the encoded request that waits. */
static bool on_directory(const edge_ctx *ctx, const Mesh__Msg *response, mesh_slice saved)
{
    if (response->body_case == MESH__MSG__BODY_FAULT) {
        return false;
    }
    const ProtobufCBinaryData bytes = response->keys_page->response;
    const Mesh__KeyDirectories *page =
        unpack(ctx, &mesh__key_directories__descriptor, (mesh_slice){ bytes.data, bytes.len });
    Mesh__Msg *msg = unpack(ctx, &mesh__msg__descriptor, saved);
    if (page == NULL || page->n_members == 0 || msg == NULL) { /* the page is empty if the user's slot has moved */
        edge_ctx_error(ctx, FAULT_UNAVAILABLE, NULL);
    } else if (page->members[0]->identity[0] == '\0') {
        read_epoch(ctx, msg);
    } else {
        edge_moderation_submit_charged(ctx, msg);
    }
    return true;
}

static void read_directory(const edge_ctx *ctx, char *chat, char *peer, const Mesh__Msg *waiting)
{
    Mesh__KeysQuery query = MESH__KEYS_QUERY__INIT;
    query.chat = chat + (mesh_qid_bare(chat) - chat);
    Mesh__KeysRequest request = MESH__KEYS_REQUEST__INIT;
    request.body_case = MESH__KEYS_REQUEST__BODY_KEYS_QUERY;
    request.keys_query = &query;
    Mesh__Keys read = MESH__KEYS__INIT;
    read.user = ctx->session->user;
    read.n_users = 1;
    read.users = &peer;
    read.request.len = mesh_wire_size(&request);
    read.request.data = mesh_arena_alloc_uninit(ctx->turn->arena, read.request.len);
    mesh_wire_pack_to(&request, read.request.data, read.request.len);
    MESH_MSG(msg, KEYS_READ, keys_read, &read);
    edge_request *r = edge_upstream_send(ctx, &msg, peer, MESH__MSG__BODY_KEYS_PAGE);
    if (r != NULL) {
        r->on_response = on_directory;
        mesh_wire_pack(waiting, &r->saved);
    }
}

void edge_app_encryption_submit(const edge_ctx *ctx, Mesh__Msg *msg)
{
    char *chat = chat_to_encrypt(msg);
    const bool applies = chat != NULL && mesh_id_is_direct(chat) && !edge_tenant_policy_is_backend(ctx->session);
    char *peer = applies ? find_app_peer(ctx, chat) : NULL;
    if (peer == NULL) {
        edge_moderation_submit(ctx, msg);
    } else if (edge_upstream_charge(ctx, msg)) {
        read_directory(ctx, chat, peer, msg);
    }
}
