/* Inbox acknowledgements. A device acknowledges all entries up to an inbox_seq, and the store saves that number as the
 * device's cursor. Acks are cumulative, so each session has at most one in flight. */
#include "router/inbox/ack.h"

#include "router/inbox/session.h"
#include "router/upstream/upstream.h"

/* Builds an ack that covers everything the session's device has acknowledged. */
static Mesh__InboxAck ack_of(const router_session *s)
{
    Mesh__InboxAck ack = MESH__INBOX_ACK__INIT;
    ack.user = s->user->qid;
    ack.device = (char *)s->device;
    ack.session = s->id;
    ack.inbox_seq = s->acked;
    /* Spare the store the search for delivery receipts if it has confirmed the ack of every unread entry. */
    ack.receipts = s->receipts && (s->ack_in_flight || s->unread.upto > s->ack_sent);
    ack.active = s->active;
    ack.online = s->activity == MESH__ACTIVITY_STATE__ACTIVITY_ACTIVE;
    return ack;
}

void router_ack_next(const mesh_turn *turn, router_core *core, router_session *s)
{
    if (s->state != ROUTER_LIVE || s->ack_in_flight || (s->acked <= s->ack_sent && !s->became_active)) {
        return;
    }
    Mesh__InboxAck ack = ack_of(s);
    MESH_MSG(msg, INBOX_ACK, inbox_ack, &ack);
    msg.key = s->user->qid;
    router_request *req = router_upstream_store(turn, core, ROUTER_ACK, &msg, MESH_NO_PEER);
    if (req) {
        req->session = s->id;
        s->ack_in_flight = true;
        s->ack_sent = s->acked;
        s->seen_sent = s->active ? s->acked : s->seen_sent;
        s->became_active = false;
    }
    /* If the request could not be queued, the ack stays unsent. The router tries again at the device's next ack, or
     * during the periodic scan of all sessions in router/inbox/inbox_heads.c. */
}

/* Returns true if the session's ack would only move its cursor. The first ack of an unread message causes its delivery
 * receipt, and the first ack from an active session prevents its push notification. */
static bool moves_only_cursor(const router_session *s)
{
    uint64_t unread = mesh_min(s->unread.upto, s->acked);
    for (const router_session *any = s->user->sessions; any; any = any->sibling) {
        if (any->state == ROUTER_LIVE && any->era == s->era && (s->active ? any->seen_sent : any->ack_sent) >= unread) {
            return true;
        }
    }
    return false;
}

static void send_if_urgent(const mesh_turn *turn, router_core *core, router_session *s)
{
    if (s->became_active || s->acked >= s->ack_sent + ROUTER_ACK_WAIT_ENTRIES || !moves_only_cursor(s)) {
        router_ack_next(turn, core, s);
    }
}

void router_ack_handle(const mesh_turn *turn, router_core *core, const Mesh__Msg *msg)
{
    const Mesh__InboxAck *ack = msg->inbox_ack;
    router_session *s = router_registry_find(core->registry, ack->session);
    /* `turns` is true if the session's `active` flag has changed. The edge reports such a change by resending its
     * last ack with the new value, so the check below must not drop that ack as a duplicate. */
    bool turns = s && s->active != ack->active;
    if (!s || s->state != ROUTER_LIVE || ack->inbox_seq >= s->next || (ack->inbox_seq <= s->acked && !turns)) {
        return; /* ignore stale acks and acks of entries that were never sent */
    }
    s->acked = mesh_max(s->acked, ack->inbox_seq);
    s->became_active = turns && ack->active && s->acked > 0;
    s->active = ack->active;
    s->receipts = ack->receipts;
    send_if_urgent(turn, core, s);
    router_session_pull(turn, core, s);
}

void router_ack_done(const mesh_turn *turn, router_core *core, const router_request *req, const Mesh__Msg *response)
{
    router_session *s = router_registry_find(core->registry, req->session);
    if (!s) {
        return;
    }
    s->ack_in_flight = false;
    if (response->body_case != MESH__MSG__BODY_DONE) {
        /* The store did not save the ack, so mark it as unsent. The router resends it at the device's next ack, or
         * during the periodic scan of all sessions in router/inbox/inbox_heads.c. */
        s->ack_sent = s->seen_sent = 0;
        return;
    }
    send_if_urgent(turn, core, s);
}

void router_ack_last(const mesh_turn *turn, router_core *core, const router_session *s)
{
    mesh_peer store = router_upstream_store_of(core, s->user->qid);
    if (s->acked <= s->ack_sent || store == MESH_NO_PEER) {
        return;
    }
    Mesh__InboxAck ack = ack_of(s);
    MESH_MSG(msg, INBOX_ACK, inbox_ack, &ack);
    msg.key = s->user->qid;
    msg.epoch = mesh_ring_epoch(core->ring);
    mesh_out_put(turn->out, store, &msg);
}
