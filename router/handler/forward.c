/* Reads the original of a forwarded chat message and copies it into the send request, which then proceeds like any
 * other. */
#include "router/handler/forward.h"

#include "mesh/alloc.h"
#include "mesh/msg/content_check.h"
#include "mesh/msg/stream_entry.h"
#include "router/handler/chat_quota.h"
#include "router/upstream/upstream.h"

void router_forward_start(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__Msg *msg)
{
    const Mesh__Forwarded *of = msg->send_more->forwarded;
    Mesh__History history = MESH__HISTORY__INIT;
    if (!mesh_qid_chat_valid(of->chat) || of->seq == 0) {
        mesh_stats_add(core->stats, ROUTER_STAT_MALFORMED, 1);
        router_upstream_fault(turn, core, from, msg->corr, msg->trace, FAULT_MALFORMED);
        return;
    }
    history.user = msg->send_more->user;
    history.chat = of->chat;
    history.after = of->seq - 1;
    history.from_start = of->seq == 1;
    history.limit = 1;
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

/* Copies the message into the request. If the message was itself forwarded, its original author is kept. */
static void fill(const Mesh__Entry *entry, Mesh__Send *send)
{
    send->content_type = entry->content_type;
    send->body = entry->body;
    send->metadata = entry->metadata;
    send->n_attachments = entry->n_attachments;
    send->attachments = entry->attachments;
    send->forwarded->sender = entry->forwarded ? entry->forwarded->sender : entry->sender;
    send->forwarded->sender_name = entry->forwarded ? entry->forwarded->sender_name : entry->sender_name;
    send->forwarded->sender_alias = entry->forwarded ? entry->forwarded->sender_alias : entry->sender_alias;
    send->forwarded->ts_ms = entry->forwarded ? entry->forwarded->ts_ms : entry->ts_ms;
}

static const Mesh__Entry *readable(const Mesh__Msg *response, uint64_t seq)
{
    if (response->body_case != MESH__MSG__BODY_PAGE || response->page->n_entries != 1) {
        return NULL;
    }
    const Mesh__Entry *entry = response->page->entries[0];
    /* If a message was edited after the user left the chat, the store withholds its text, and it cannot be forwarded.
     */
    bool is_message = entry->seq == seq && entry->kind == MESH__ENTRY_KIND__ENTRY_TEXT;
    return is_message && !entry->deleted && !entry->withheld ? entry : NULL;
}

/* Returns the fault detail that says why the message cannot be forwarded, or NULL. The copy of a disappearing message
 * would outlive it, and ciphertext is readable only in its own chat. */
static char *obstacle(const Mesh__Entry *entry)
{
    static char timer[] = FAULT_DETAIL_TIMER, encrypted[] = FAULT_DETAIL_ENCRYPTED_FORWARD;
    static char streaming[] = FAULT_DETAIL_STREAMING;
    if (mesh_stream_entry_is_open(entry)) {
        return streaming;
    }
    return entry->expires_ms != 0 ? timer : mesh_content_is_ciphertext(entry) ? encrypted : NULL;
}

static void reject(const mesh_turn *turn, router_core *core, const router_request *req, char *detail)
{
    Mesh__Fault fault = MESH__FAULT__INIT;
    fault.code = FAULT_DENIED;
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
    bool failed = response->body_case == MESH__MSG__BODY_FAULT && response->fault->code != FAULT_NOT_FOUND &&
                  response->fault->code != FAULT_DENIED;
    if (failed || mesh_wire_unpack(&mesh__msg__descriptor, (mesh_slice){ req->context, req->context_size }, turn->arena,
                                   &message) != MESH_OK) {
        router_upstream_respond(turn, core, req, response);
        return;
    }
    Mesh__Msg *msg = (Mesh__Msg *)message;
    const Mesh__Entry *entry = readable(response, msg->send_more->forwarded->seq);
    if (entry && obstacle(entry)) {
        reject(turn, core, req, obstacle(entry));
        return;
    }
    if (entry) {
        fill(entry, msg->send_more);
    }
    msg->ttl_ms = req->deadline > turn->now.mono ? (uint32_t)(req->deadline - turn->now.mono) : 1;
    mesh_stats_add(core->stats, ROUTER_STAT_FORWARDED, 1);
    Mesh__Msg marked = router_chat_quota_mark(core, msg);
    (void)router_upstream_store(turn, core, ROUTER_FORWARD, &marked, req->from);
}
