/* Sends moderation webhook requests and passes the backend's decisions to edge/handler/moderation.c. */
#include "edge/moderation_client.h"

#include <stdlib.h>

#include "edge/handler/moderation.h"
#include "mesh/alloc.h"
#include "mesh/log.h"
#include "push/http/webhook_json.h"
#include "push/http/webhook_request.h"

struct edge_moderation_client {
    const mesh_hook_conf *hook;
    edge_core *core;
    mesh_out *out;
    mesh_allow allow;
    push_http *http;
    push_hook_secret secret;
    push_request request;
};

static void answered(edge_moderation_client *call, uint64_t ticket, edge_verdict_kind kind, const char *text)
{
    const edge_verdict verdict = { kind, text };
    edge_moderation_answered(call->core, ticket, &verdict, mesh_clock_now(), call->out);
}

static void on_done(void *arg, void *number, const push_reply *reply)
{
    edge_moderation_client *call = arg;
    uint64_t ticket = (uintptr_t)number;
    push_hook_verdict said = { 0 };
    char why[PUSH_HOOK_WHY + 1];
    if (reply->trouble != PUSH_ANSWERED || reply->status < 200 || reply->status > 299) {
        answered(call, ticket, EDGE_VERDICT_NONE, push_hook_why(reply, why));
    } else if (!reply->is_whole) {
        answered(call, ticket, EDGE_VERDICT_NONE, "the response was truncated");
    } else if (push_webhook_json_read(reply->body, &said) != MESH_OK) {
        answered(call, ticket, EDGE_VERDICT_NONE, said.invalid);
    } else if (said.refuse != NULL) {
        answered(call, ticket, EDGE_VERDICT_REFUSE, said.refuse);
    } else if (said.body != NULL) {
        answered(call, ticket, EDGE_VERDICT_CHANGE, said.body);
    } else {
        answered(call, ticket, EDGE_VERDICT_ALLOW, "");
    }
    free(said.refuse);
    free(said.body);
}

void edge_moderation_client_turn(edge_moderation_client *call, mesh_time now)
{
    uint64_t ticket;
    const Mesh__Msg *msg;
    while (call != NULL && edge_moderation_next(call->core, &ticket, &msg)) {
        push_request_clear(&call->request);
        push_webhook_json_before(call->hook->name, msg, &call->request.body);
        const char *wrong = push_webhook_request(call->hook, &call->secret, now, &call->request);
        if (wrong != NULL) {
            answered(call, ticket, EDGE_VERDICT_NONE, wrong);
        } else {
            /* Pass the ticket by value: the held message may be freed before the response arrives. */
            push_http_post(call->http, &call->request, (void *)(uintptr_t)ticket);
        }
    }
}

edge_moderation_client *edge_moderation_client_new(mesh_loop *loop, const mesh_conf *conf, edge_core *core,
                                                   mesh_out *out)
{
    const mesh_hook_conf *hook = mesh_conf_before(conf);
    if (hook == NULL) {
        return NULL;
    }
    edge_moderation_client *call = mesh_alloc(sizeof *call);
    call->hook = hook;
    call->core = core;
    call->out = out;
    if (mesh_ip_filter_allow(mesh_conf_str(conf, "push.allow"), &call->allow) != MESH_OK) {
        mesh_log(MESH_ERROR, "before_hook_failing", "hook=%s reason=%s next=%s", hook->name, "push.allow is malformed",
                 "requests go to public addresses only");
        call->allow.n = 0;
    }
    const push_http_conf http = { .ca_file = mesh_conf_str(conf, "push.ca_file"),
                                  .allow = &call->allow,
                                  .connections = EDGE_BEFORE_CONNECTIONS,
                                  .plain = true,
                                  .answer_ms = hook->before_ms,
                                  .body_max = EDGE_BEFORE_ANSWER_MAX };
    call->http = push_http_new(loop, &http, on_done, call);
    push_hook_check_file(hook);
    return call;
}

void edge_moderation_client_destroy(edge_moderation_client **call_p)
{
    edge_moderation_client *call = *call_p;
    if (call == NULL) {
        return;
    }
    push_http_destroy(&call->http);
    push_hook_secret_fini(&call->secret);
    push_request_fini(&call->request);
    free(call);
    *call_p = NULL;
}
