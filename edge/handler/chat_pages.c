/* Each page is read and charged like a request of its own. If a later page fails or does not fit, the client gets the
 * earlier ones. A pending request saves its `progress`, followed by the encoded list so far. */
#include "edge/handler/chat_pages.h"

#include "edge/handler/chat_filter.h"
#include "edge/handler/profiles.h"
#include "edge/limit/rate_user.h"
#include "edge/upstream/pending.h"
#include "mesh/msg/chat_list.h"

typedef struct progress {
    uint32_t limit, pages;
} progress;

static bool is_within(const Mesh__ChatList *list, size_t percent)
{
    return mesh_wire_size(list) <= MESH_CHAT_LIST_BYTES * percent / 100 &&
           mesh_wire_elements(list) < MESH_WIRE_ELEMENTS / 2;
}

static bool request_next(const edge_ctx *ctx, const Mesh__ChatList *list, progress left)
{
    Mesh__Chats to = MESH__CHATS__INIT;
    to.user = ctx->session->user;
    to.before = list->chats[list->n_chats - 1]->inbox_seq;
    to.page_token = list->next_page_token;
    to.limit = left.limit;
    MESH_MSG(msg, CHATS, chats, &to);
    uint32_t after_ms;
    mesh_fault refused;
    edge_request *r = edge_rate_user_charge(ctx->turn, ctx->core, ctx->session, &msg, &after_ms)
                          ? edge_pending_send(ctx->turn, ctx->core, ctx->session, ctx->id, &msg, to.user,
                                              MESH__MSG__BODY_CHAT_LIST, &refused)
                          : NULL;
    if (r != NULL) {
        edge_chat_pages_join(r, left.limit, left.pages - 1);
        mesh_wire_pack(list, &r->saved);
    }
    return r != NULL;
}

static bool on_page(const edge_ctx *ctx, const Mesh__Msg *response, mesh_slice saved)
{
    progress left;
    memcpy(&left, saved.data, sizeof left);
    mesh_slice packed = { saved.data + sizeof left, saved.size - sizeof left };
    ProtobufCMessage *earlier = NULL;
    bool failed = response->body_case == MESH__MSG__BODY_FAULT;
    if (failed && packed.size == 0) {
        return false;
    }
    if (mesh_wire_unpack(&mesh__chat_list__descriptor, packed, ctx->turn->arena, &earlier) != MESH_OK) {
        edge_ctx_error(ctx, FAULT_TOO_BIG, NULL);
        return true;
    }
    Mesh__ChatList *list = (Mesh__ChatList *)earlier;
    if (!failed) {
        Mesh__ChatList all = *response->chat_list;
        all.n_chats += list->n_chats;
        all.chats = mesh_arena_alloc(ctx->turn->arena, (all.n_chats + 1) * sizeof *all.chats);
        for (size_t i = 0; i < all.n_chats; i++) {
            all.chats[i] = i < list->n_chats ? list->chats[i] : response->chat_list->chats[i - list->n_chats];
        }
        *list = list->n_chats == 0 || is_within(&all, 100) ? all : *list;
        if (left.pages > 1 && all.has_more && all.n_chats > 0 && is_within(&all, 75) && request_next(ctx, list, left)) {
            return true;
        }
    }
    MESH_MSG(msg, CHAT_LIST, chat_list, list);
    edge_profiles_complete(ctx, &msg, edge_chat_filter_reply);
    return true;
}

void edge_chat_pages_join(edge_request *r, uint32_t limit, uint32_t pages)
{
    r->on_response = on_page;
    mesh_buf_put(&r->saved, &(progress){ limit, pages }, sizeof(progress));
}
