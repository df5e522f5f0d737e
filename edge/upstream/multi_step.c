/* Client requests that need several consecutive requests to routers. */
#include "edge/upstream/multi_step.h"

#include <assert.h>

#include "edge/upstream/upstream.h"

void edge_multi_step_start(const edge_ctx *ctx, const Client__Request *request, Mesh__Msg *msg, const char *key,
                           Mesh__Msg__BodyCase answer, edge_on_response *next)
{
    edge_request *r = edge_upstream(ctx, msg, key, answer);
    if (r != NULL) {
        r->on_response = next;
        mesh_wire_pack(request, &r->saved);
    }
}

bool edge_multi_step_continue(const edge_ctx *ctx, const Client__Request *request, Mesh__Msg *msg, const char *key,
                              Mesh__Msg__BodyCase answer, edge_on_response *next)
{
    mesh_fault refused;
    msg->follow_up = true;
    edge_request *r = edge_pending_send(ctx->turn, ctx->core, ctx->session, ctx->id, msg, key, answer, &refused);
    if (r != NULL) {
        r->on_response = next;
        mesh_wire_pack(request, &r->saved);
    }
    return r != NULL;
}

const Client__Request *edge_multi_step_request(const edge_ctx *ctx, mesh_slice saved)
{
    ProtobufCMessage *message = NULL;
    mesh_err err = mesh_wire_unpack(&client__request__descriptor, saved, ctx->turn->arena, &message);
    assert(err == MESH_OK); /* this module encoded the request itself */
    return (const Client__Request *)message;
}
