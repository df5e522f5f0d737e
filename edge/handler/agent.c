/* Authorizes the requests of delegated tokens. */
#include "edge/handler/agent.h"

#include <stdio.h>
#include <string.h>

#include "edge/auth/jwt.h"
#include "edge/auth/request_types.h"
#include "edge/session/core_state.h"
#include "mesh/wire/fault.h"

char *edge_agent_name(const edge_session *s)
{
    return s->web != NULL && s->web->agent != NULL ? s->web->agent->name : NULL;
}

static bool is_named(const edge_jwt_agent *agent, const char *chat)
{
    for (size_t i = 0; i < agent->n_chats; i++) {
        if (strcmp(agent->chats[i], chat) == 0) {
            return true;
        }
    }
    return false;
}

static bool are_named(const edge_jwt_agent *agent, char *const *chats, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (!is_named(agent, chats[i])) {
            return false;
        }
    }
    return true;
}

static bool stays_in_named_chats(const edge_jwt_agent *agent, const Client__Request *request)
{
    switch (request->body_case) {
    case CLIENT__REQUEST__BODY_HEADS:
        return are_named(agent, request->heads->chats, request->heads->n_chats);
    case CLIENT__REQUEST__BODY_CHAT_GET:
        return is_named(agent, request->chat_get->chat);
    case CLIENT__REQUEST__BODY_MEMBERS:
        return is_named(agent, request->members->chat);
    case CLIENT__REQUEST__BODY_HISTORY:
        return is_named(agent, request->history->chat);
    case CLIENT__REQUEST__BODY_SEARCH:
        return is_named(agent, request->search->chat);
    case CLIENT__REQUEST__BODY_CHAT_THREADS:
        return is_named(agent, request->chat_threads->chat);
    case CLIENT__REQUEST__BODY_DOWNLOAD:
        return is_named(agent, request->download->chat);
    case CLIENT__REQUEST__BODY_UPLOAD:
        return is_named(agent, request->upload->chat) && request->upload->to[0] == '\0';
    case CLIENT__REQUEST__BODY_SEND:
        return is_named(agent, request->send->chat) && request->send->to[0] == '\0' && request->send->forward == NULL;
    default:
        return false;
    }
}

/* Returns NULL if the request is allowed. */
static const char *why_denied(const edge_session *s, const Client__Request *request)
{
    const edge_jwt_agent *agent = s->web->agent;
    if ((edge_request_types_get(request->body_case)->flags & EDGE_REQUEST_AGENTS) == 0) {
        return "A delegated token can only read chats and send messages.";
    }
    if ((edge_request_types_get(request->body_case)->permission & EDGE_RIGHT_SEND) != 0 &&
        (s->rights & EDGE_RIGHT_SEND) == 0) {
        return "This delegated token lacks the right `send`.";
    }
    if (request->body_case == CLIENT__REQUEST__BODY_SEND && (request->send->stream || request->send->epoch != 0)) {
        return "A delegated token cannot send a streamed or encrypted message.";
    }
    if (agent->n_chats > 0 && !stays_in_named_chats(agent, request)) {
        return "This delegated token is limited to the chats in its claim `chats`. The request must name only those.";
    }
    return NULL;
}

bool edge_agent_allows(const edge_ctx *ctx, const Client__Request *request)
{
    const char *why = why_denied(ctx->session, request);
    if (why != NULL) {
        edge_ctx_error(ctx, FAULT_DENIED, why);
    }
    return why == NULL;
}
