/* Reads the original of a forwarded chat message and copies it into the send request, which then proceeds like any
 * other. */
#include "router/handler/forward.h"

#include "mesh/base/alloc.h"
#include "mesh/msg/forward_source.h"
#include "router/handler/chat_quota.h"
#include "router/upstream/upstream.h"

void router_forward_start(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__Msg *msg)
{
    const Mesh__Forwarded *of = msg->send_more->forwarded;
    if (!mesh_qid_chat_valid(of->chat) || of->seq == 0) {
        mesh_stats_add(core->stats, ROUTER_STAT_MALFORMED, 1);
        router_upstream_fault(turn, core, from, msg->corr, msg->trace, FAULT_MALFORMED);
        return;
    }
    Mesh__History history = mesh_forward_source_query(msg->send_more);
    Mesh__Msg ask = *msg;
    ask.key = of->chat;
    ask.body_case = MESH__MSG__BODY_HISTORY;
    ask.history = &history;
    ask.follow_up = true; /* the edge may have read the message already, to find its attachments */
    router_request *req = router_upstream_store(turn, core, ROUTER_FORWARD_READ, &ask, from);
    if (req) {
        req->context_size = mesh_wire_size(msg);
        req->context = mesh_alloc(req->context_size + 1);
        mesh_wire_pack_to(msg, req->context, req->context_size);
    }
}

static void reject(const mesh_turn *turn, router_core *core, const router_request *req, mesh_fault code, char *detail)
{
    Mesh__Fault fault = MESH__FAULT__INIT;
    fault.code = code;
    fault.detail = detail;
    MESH_MSG(response, FAULT, fault, &fault);
    router_upstream_respond(turn, core, req, &response);
}

/* Handles the result of reading the message to forward, and sends the client's request to the destination chat's store.
 * If the message is unreadable, the request is sent anyway, with no original author: it may be a retry of a forward
 * that succeeded, which the store must still acknowledge. If it is not a retry, the store rejects it for the missing
 * author. */
void router_forward_read(const mesh_turn *turn, router_core *core, const router_request *req, const Mesh__Msg *response)
{
    ProtobufCMessage *message;
    const mesh_slice request = { req->context, req->context_size };
    if (mesh_forward_source_has_failed(response) ||
        mesh_wire_unpack(&mesh__msg__descriptor, request, turn->arena, &message) != MESH_OK) {
        router_upstream_respond(turn, core, req, response);
        return;
    }
    Mesh__Msg *msg = (Mesh__Msg *)message;
    Mesh__Forwarded *of = msg->send_more->forwarded;
    const Mesh__Entry *entry = mesh_forward_source_find(response, of->seq);
    if (entry && mesh_forward_source_obstacle(entry)) {
        reject(turn, core, req, FAULT_DENIED, mesh_forward_source_obstacle(entry));
        return;
    }
    /* The moderation webhook has not seen this version. The client retries, and the webhook then checks it. */
    if (entry && of->checked && of->checked_version != mesh_forward_source_version(entry)) {
        static char no_detail[] = "";
        reject(turn, core, req, FAULT_UNAVAILABLE, no_detail);
        return;
    }
    of->checked = false;
    of->checked_version = 0;
    if (entry) {
        mesh_forward_source_copy(turn->arena, entry, msg->send_more);
        mesh_forward_source_credit(entry, of);
    } else {
        msg->send_more->n_attachments = 0;
    }
    msg->ttl_ms = req->deadline > turn->now.mono ? (uint32_t)(req->deadline - turn->now.mono) : 1;
    mesh_stats_add(core->stats, ROUTER_STAT_FORWARDED, 1);
    Mesh__Msg marked = router_chat_quota_mark(core, msg);
    (void)router_upstream_store(turn, core, ROUTER_FORWARD, &marked, req->from);
}
