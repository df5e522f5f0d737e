/* Handlers for `chat.tag` and for `chats` with a filter. The user's store selects candidate chats. Some candidates may
 * not match, because only a chat's own shard knows its exact unread count and kind. That shard provides the chat's
 * summary, so this module applies the filter again to the summaries. The stores check the metadata. */
#include "edge/handler/chat_filter.h"

#include "edge/handler/handle_state.h"
#include "edge/handler/metadata.h"
#include "edge/handler/profiles.h"
#include "edge/session/chat_page.h"
#include "edge/session/client_event.h"
#include "edge/session/core_state.h"
#include "edge/session/handlers.h"
#include "edge/upstream/multi_step.h"
#include "edge/upstream/upstream.h"
#include "mesh/msg/chat_list.h"

void edge_chat_filter_set_tags(const edge_ctx *ctx, const Client__ChatTag *tag)
{
    Mesh__StateSet to = MESH__STATE_SET__INIT;
    to.op = MESH__STATE_OP__STATE_TAGS;
    to.chat = edge_upstream_qualify(ctx, tag->chat);
    to.tags = tag->tags;
    to.n_tags = tag->n_tags;
    const char *error = to.chat == NULL ? edge_field_check_id(ctx, "chat", tag->chat) : NULL;
    if (tag->n_tags > MESH_CHAT_TAGS_MAX) {
        error = edge_field_check_count(ctx, "tags", tag->n_tags, MESH_CHAT_TAGS_MAX);
    }
    for (size_t i = 0; i < tag->n_tags && error == NULL; i++) {
        error = mesh_id_valid(tag->tags[i]) ? NULL : edge_field_check_id(ctx, "tags", tag->tags[i]);
    }
    if (error != NULL) {
        edge_upstream_invalid(ctx, error);
    } else {
        edge_handle_state_set(ctx, &to);
    }
}

bool edge_chat_filter_is_set(const Client__Chats *chats)
{
    return chats->unread || chats->kind != CLIENT__KIND_FILTER__KIND_FILTER_ANY || chats->archived ||
           chats->no_archived || chats->tag[0] != '\0' || chats->metadata[0] != '\0';
}

/* Returns true if the chat's summary matches the filter. A chat whose shard did not respond always matches. The
 * client then sees it marked `unavailable`, and knows that the page may be inexact. */
static bool matches(const Client__Chats *filter, const Mesh__Summary *chat)
{
    bool kind = filter->kind == CLIENT__KIND_FILTER__KIND_FILTER_ANY ||
                (filter->kind == CLIENT__KIND_FILTER__KIND_FILTER_CHANNEL) == (chat->channel != 0);
    return chat->unavailable || (kind && (!filter->unread || chat->unread > 0));
}

void edge_chat_filter_reply(const edge_ctx *ctx, const Mesh__Msg *response)
{
    const Mesh__ChatList *from = response->chat_list;
    Client__ChatList list = CLIENT__CHAT_LIST__INIT;
    list.n_chats = from->n_chats;
    list.chats = edge_client_event_summaries(ctx->turn->arena, ctx->session, from->chats, from->n_chats);
    list.has_more = from->has_more;
    list.next = from->next;
    list.next_page_token = from->next_page_token;
    list.incomplete = from->incomplete;
    edge_chat_page_remember(ctx->session, &list);
    Client__Event event = CLIENT__EVENT__INIT;
    event.body_case = CLIENT__EVENT__BODY_CHATS;
    event.chats = &list;
    edge_ctx_reply(ctx, &event);
}

static bool on_candidates(const edge_ctx *ctx, const Mesh__Msg *response, mesh_slice saved)
{
    if (response->body_case == MESH__MSG__BODY_FAULT) {
        return false;
    }
    const Client__Chats *filter = edge_multi_step_request(ctx, saved)->chats;
    const Mesh__ChatList *from = response->chat_list;
    Mesh__ChatList kept = *from;
    kept.chats = mesh_arena_alloc(ctx->turn->arena, (from->n_chats + 1) * sizeof *kept.chats);
    kept.n_chats = 0;
    for (size_t i = 0; i < from->n_chats; i++) {
        if (matches(filter, from->chats[i]) && edge_client_event_is_listed(ctx->session, from->chats[i])) {
            kept.chats[kept.n_chats++] = from->chats[i];
        }
    }
    MESH_MSG(msg, CHAT_LIST, chat_list, &kept);
    edge_profiles_complete(ctx, &msg, edge_chat_filter_reply);
    return true;
}

void edge_chat_filter_handle(const edge_ctx *ctx, const Client__Chats *chats, uint32_t limit)
{
    if (chats->archived && chats->no_archived) {
        edge_upstream_invalid(ctx, "archived, no_archived: at most one may be set");
        return;
    }
    if (chats->tag[0] != '\0' && !mesh_id_valid(chats->tag)) {
        edge_upstream_invalid(ctx, edge_field_check_id(ctx, "tag", chats->tag));
        return;
    }
    Client__Chats saved = *chats;
    if (!edge_metadata_accept(ctx, chats->metadata, &saved.metadata)) {
        return;
    }
    Mesh__ChatFilter filter = MESH__CHAT_FILTER__INIT;
    filter.unread = chats->unread;
    filter.kind = (Mesh__KindFilter)chats->kind;
    filter.archived = chats->archived;
    filter.no_archived = chats->no_archived;
    filter.tag = chats->tag;
    filter.metadata = saved.metadata;
    Mesh__Chats to = MESH__CHATS__INIT;
    to.user = ctx->session->user;
    to.before = chats->before;
    to.page_token = edge_chat_page_token(ctx->session, chats);
    to.walk = ctx->session->by_key;
    to.limit = limit;
    to.filter = &filter;
    MESH_MSG(msg, CHATS, chats, &to);
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_CHATS;
    request.chats = &saved;
    edge_multi_step_start(ctx, &request, &msg, to.user, MESH__MSG__BODY_CHAT_LIST, on_candidates);
}
