/* Acks: a device confirms entries up to an inbox_seq, the store keeps it as the device's cursor. Called by
 * router/core.c with what edges and stores say. Acks are cumulative, so at most one per session is on its way. */
#include "router/ack.h"

#include "router/session.h"
#include "router/upstream.h"

/* The ack of everything that the session's device has confirmed. */
static Mesh__InboxAck ack_of(const router_session *s)
{
    Mesh__InboxAck ack = MESH__INBOX_ACK__INIT;
    ack.user = s->user->qid;
    ack.device = (char *)s->device;
    ack.session = s->id;
    ack.inbox_seq = s->acked;
    ack.receipts = s->receipts;
    ack.active = s->active;
    ack.online = s->activity == MESH__ACTIVITY_STATE__ACTIVITY_ACTIVE;
    return ack;
}

void router_ack_next(const mesh_turn *turn, router_core *core, router_session *s)
{
    if (s->state != ROUTER_LIVE || s->ack_flying || (s->acked <= s->ack_sent && !s->looked)) {
        return;
    }
    Mesh__InboxAck ack = ack_of(s);
    MESH_MSG(msg, INBOX_ACK, inbox_ack, &ack);
    msg.key = s->user->qid;
    router_request *req = router_upstream_store(turn, core, ROUTER_ACK, &msg, MESH_NO_PEER);
    if (req) {
        req->session = s->id;
        s->ack_flying = true;
        s->ack_sent = s->acked;
        s->looked = false;
    } /* else the next ack or the next round of router/inbox_heads.c carries it */
}

void router_ack_take(const mesh_turn *turn, router_core *core, const Mesh__Msg *msg)
{
    const Mesh__InboxAck *ack = msg->inbox_ack;
    router_session *s = router_registry_find(core->registry, ack->session);
    bool turns = s && s->active != ack->active; /* then the last ack comes again */
    if (!s || s->state != ROUTER_LIVE || ack->inbox_seq >= s->next || (ack->inbox_seq <= s->acked && !turns)) {
        return; /* an ack of what was not sent moves nothing */
    }
    s->acked = mesh_max(s->acked, ack->inbox_seq);
    s->looked = turns && ack->active && s->acked > 0;
    s->active = ack->active;
    s->receipts = ack->receipts;
    router_ack_next(turn, core, s);
    router_session_pull(turn, core, s);
}

void router_ack_done(const mesh_turn *turn, router_core *core, const router_request *req, const Mesh__Msg *answer)
{
    router_session *s = router_registry_find(core->registry, req->session);
    if (!s) {
        return;
    }
    s->ack_flying = false;
    if (answer->body_case != MESH__MSG__BODY_DONE) {
        s->ack_sent = 0; /* sent again with the next ack or round of router/inbox_heads.c: a store in trouble is not
                            asked again at once */
        return;
    }
    router_ack_next(turn, core, s);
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
