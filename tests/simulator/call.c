/* Single HTTP requests to a simulated edge (long polling is in poll.c). Responses bypass the simulated network.
 * A password check takes sim_conf.password_ms, and the hash of a password is the password itself. */
#include "tests/simulator/impl.h"

#include "edge/api/login.h"
#include "edge/core/api_request.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static mesh_slice text(const char *s)
{
    return (mesh_slice){ (const uint8_t *)s, strlen(s) };
}

const sim_call *sim_call_post(sim *s, const char *edge, const char *type, const char *body, const char *token)
{
    sim_node *node = sim_node_find(s, edge);
    sim_call *call = mesh_alloc(sizeof *call);
    call->number = s->calls ? s->calls->number + 1 : 1;
    call->next = s->calls;
    s->calls = call;
    edge_api_request ask = { .caller = call->number, .name = text(type), .token = text(token), .body = text(body) };
    if (edge_api_request_take(node->edge, &ask, sim_time(s), node->out) != MESH_OK) {
        call->status = 503;
    }
    sim_node_wake(node, s->now);
    return call;
}

void sim_call_answer(sim *s, edge_reply *reply)
{
    sim_call *call = s->calls;
    while (call && call->number != reply->caller) {
        call = call->next;
    }
    assert(call && !call->status);
    call->status = reply->status;
    mesh_buf_put(&reply->body, "", 1);
    call->text = (char *)reply->body.data;
}

void sim_call_work(sim_node *edge, mesh_time now)
{
    edge_password_job *job;
    while (now.mono >= edge->password_at && (job = edge_login_next(edge->edge))) {
        if (edge->s->conf.password_ms > 0) {
            edge->password_at = now.mono + edge->s->conf.password_ms;
        }
        job->matches = !job->password || strcmp(job->password, job->hash) == 0;
        snprintf(job->new_hash, sizeof job->new_hash, "%s", job->new_password ? job->new_password : "");
        edge_login_job_done(edge->edge, &job, now, edge->out);
    }
    if (now.mono < edge->password_at) {
        sim_node_wake(edge, edge->s->now + (edge->password_at - now.mono) * 1000);
    }
}

void sim_call_fini(sim *s)
{
    while (s->calls) {
        sim_call *next = s->calls->next;
        free(s->calls->text);
        free(s->calls);
        s->calls = next;
    }
}
