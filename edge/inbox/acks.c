/* Forwards the clients' inbox acks to the routers, either at once or after a short delay that batches them. */
#include "edge/inbox/acks.h"

#include <string.h>

#include "edge/common/metrics.h"
#include "edge/inbox/attach.h"
#include "edge/limit/load_shed.h"
#include "edge/session/core_state.h"
#include "edge/upstream/pending.h"

/* Delayed acks are sent at multiples of this interval on the wall clock. The acks of all edges then reach a store
 * together, and the store can write them in one commit. A longer interval would save few additional commits, and its
 * larger bursts of acks would delay messages. */
#define TICK_MS 20

static void defer(const mesh_turn *turn, edge_core *core, edge_session *s)
{
    mesh_ms since_tick = (mesh_ms)((uint64_t)turn->now.wall % TICK_MS);
    edge_session_defer_ack(core, s, turn->now.mono - since_tick + EDGE_ACK_DELAY_MS);
}

void edge_acks_expect(edge_session *s, const Mesh__Entry *entry)
{
    if (strcmp(entry->sender, s->user) != 0) {
        s->received_seq = s->received_seq == 0 ? entry->seq : UINT64_MAX;
    }
}

void edge_acks_put(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t inbox_seq, bool awaited)
{
    s->acked = inbox_seq;
    if (!s->ack_queued) { /* a longer wait pays only if another ack is likely to arrive during it */
        bool frequent = s->ack_due != 0 && turn->now.mono - s->ack_due < EDGE_ACK_LOADED_REPEATS * EDGE_ACK_DELAY_MS;
        s->ack_repeats = frequent ? EDGE_ACK_LOADED_REPEATS : 0;
    }
    /* Send the ack without delay if the client waits for a response to it. Also send it at once if a delay could stall
     * delivery, which the router stops at EDGE_CREDIT unacknowledged entries. That risk exists while the client is
     * catching up, or once half that number of entries is unacknowledged. */
    if (awaited || s->state != EDGE_LIVE || s->forwarded >= s->acked_sent + EDGE_CREDIT / 2) {
        edge_session_queue_ack(core, s);
    } else {
        defer(turn, core, s);
    }
}

void edge_acks_flush(const mesh_turn *turn, edge_core *core, edge_session *s)
{
    if (!s->ack_queued) {
        return;
    }
    edge_session_unqueue_ack(core, s);
    if (s->router == MESH_NO_PEER || (s->attach_state != EDGE_ATTACH_DONE && s->attach_state != EDGE_ATTACH_PAUSED)) {
        /* Do not send the ack, because the session is not subscribed to its inbox. The next attach carries the ack,
         * and the ack is also queued again when that attach succeeds. */
        return;
    }
    Mesh__InboxAck ack = MESH__INBOX_ACK__INIT;
    ack.user = s->user;
    ack.device = s->device;
    ack.session = s->id;
    ack.inbox_seq = s->acked;
    ack.receipts = core->receipts;
    ack.active = edge_session_is_active(s);
    MESH_MSG(msg, INBOX_ACK, inbox_ack, &ack);
    edge_pending_stamp(core, &msg, s->user);
    mesh_out_put(turn->out, s->router, &msg);
    s->acked_sent = s->acked;
    s->received_seq = s->acked == s->forwarded ? 0 : s->received_seq;
    s->active_sent = ack.active;
    mesh_stats_add(core->stats, EDGE_METRIC_ACKS, 1);
}

/* Returns true if a busy store is still applying a `read` of the only received message. That request also causes the
 * delivery receipt, after which the router need not forward the ack (router/inbox/ack.h). Chats are not compared,
 * because a `read` of the same seq in another chat is rare and only delays the ack. */
static bool is_being_read(const edge_session *s, mesh_ms now)
{
    for (const edge_request *r = TAILQ_FIRST(&s->requests); r != NULL; r = TAILQ_NEXT(r, of_session)) {
        if (r->read_seq != 0 && r->read_seq == s->received_seq) {
            return now < r->sent_at + EDGE_ACK_READ_MS;
        }
    }
    return false;
}

/* A shard that nears overload gets fewer acks, each for more entries, before any message has to be rejected. */
static bool yields_to_load(edge_core *core, const edge_session *s, mesh_ms now)
{
    return now < core->write_delay.busy_until && s->ack_repeats > 0 &&
           edge_load_shed_is_loaded(core->load_shed, mesh_ring_shard_of(core->ring, s->user), now);
}

mesh_ms edge_acks_turn(const mesh_turn *turn, edge_core *core)
{
    edge_session *s;
    while ((s = TAILQ_FIRST(&core->ack_queue)) != NULL) {
        /* Stop at the first ack that is not due yet. A draining edge sends all acks at once instead, because the router
         * rejects a client's acks from this edge as soon as the client has reconnected to another edge. */
        if (s->ack_due > turn->now.mono && !core->draining) {
            return s->ack_due;
        }
        if (s->ack_due != 0 && !core->draining &&
            (is_being_read(s, turn->now.mono) || yields_to_load(core, s, turn->now.mono))) {
            if (s->ack_repeats > 0) {
                s->ack_repeats--;
            }
            edge_session_unqueue_ack(core, s);
            defer(turn, core, s);
        } else {
            edge_acks_flush(turn, core, s);
        }
    }
    return MESH_NEVER;
}
