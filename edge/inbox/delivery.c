/* Message delivery. Queues the inbox entries that routers push, in order. If a session has missed an entry, the edge
 * subscribes it to its inbox again (an attach). The edge detects a missed entry in two ways: a later entry arrives
 * first, or a router's periodic report (SessionHeads) shows a later inbox_seq than the session has received. */
#include "edge/inbox/delivery.h"

#include "edge/common/features.h"
#include "edge/common/metrics.h"
#include "edge/inbox/acks.h"
#include "edge/inbox/attach.h"
#include "edge/inbox/state_feed.h"
#include "edge/presence/focus.h"
#include "edge/session/auth_gate.h"
#include "edge/session/client_event.h"
#include "edge/session/core_state.h"
#include "edge/session/http_types.h"
#include "edge/upstream/pending.h"
#include "mesh/msg/entry_blank.h"
#include "mesh/msg/stream_entry.h"
#include "mesh/wire/fault.h"

static void raise_head(edge_session *s, uint64_t head)
{
    s->head = s->head > head ? s->head : head;
}

/* Encodes an entry whose content depends on the session, so that the encoding of the other sessions cannot be used. */
static void put_unshared(const mesh_turn *turn, edge_core *core, edge_session *s, const Mesh__Entry *entry,
                         uint64_t era, uint64_t inbox_seq)
{
    Client__Message message;
    edge_client_event_message_for(turn->arena, s, entry, &message);
    message.era = era;
    message.inbox_seq = inbox_seq;
    Client__Event event = CLIENT__EVENT__INIT;
    event.body_case = CLIENT__EVENT__BODY_MESSAGE;
    event.message = &message;
    edge_session_put(turn, core, s, &event);
}

static void forward(const mesh_turn *turn, edge_core *core, edge_session *s, const Mesh__Live *live, uint64_t inbox_seq)
{
    if (edge_client_event_is_membership_change(s, live->entry)) {
        put_unshared(turn, core, s, live->entry, live->era, inbox_seq);
    } else if (mesh_stream_entry_is_start(live->entry) && (s->features & EDGE_FEATURE_STREAMS) != 0) {
        /* The entry that ends the stream has the text, so a device that catches up downloads it only once. */
        Mesh__Entry start = *live->entry;
        start.stream = MESH__STREAM_STATE__STREAM_OPEN;
        start.body.len = start.edited_ms = start.pieces = 0;
        put_unshared(turn, core, s, &start, live->era, inbox_seq);
    } else {
        edge_session_push(turn, core, s, edge_client_event_form(s, live->entry), inbox_seq);
    }
    s->forwarded = inbox_seq;
    if (s->web != NULL) {
        s->web->deferred_bytes = 0;
    }
    edge_acks_expect(s, live->entry);
    raise_head(s, inbox_seq);
    mesh_stats_add(core->stats, EDGE_METRIC_PUSHED, 1);
    edge_attach_check_live(turn, core, s);
}

void edge_delivery_live(const mesh_turn *turn, edge_core *core, mesh_peer from, const Mesh__Live *live)
{
    if (live->entry == NULL) {
        mesh_stats_add(core->stats, EDGE_METRIC_MESH_MALFORMED, 1);
        return;
    }
    /* An outage may have delayed the delivery. */
    mesh_entry_blank_if_overdue(live->entry, mesh_entry_blank_allow_skew((uint64_t)turn->now.wall));
    Client__Message forms[EDGE_FORMS];
    edge_form last = edge_client_event_last_form(live->entry);
    for (edge_form form = EDGE_FORM_PLAIN; form <= last; form++) {
        edge_client_event_inbox_message(turn->arena, live->entry, form, &forms[form]);
        forms[form].era = live->era;
        edge_codec_push_open(&core->push[form], &forms[form]);
    }
    for (size_t i = 0; i < live->n_targets; i++) {
        uint64_t inbox_seq = live->targets[i]->inbox_seq;
        edge_session *s = edge_session_find_attached(turn, core, from, live->targets[i]->session);
        if (s == NULL) {
            continue;
        }
        if (s->era != live->era) {
            mesh_stats_add(core->stats, EDGE_METRIC_STRAYS, 1);
        } else if (inbox_seq <= s->forwarded) {
            mesh_stats_add(core->stats, EDGE_METRIC_DUPLICATES, 1);
        } else if (s->awaited_state_seq > 0) {
            s->has_deferred_entries = true;
        } else if (inbox_seq > s->forwarded + 1) {
            mesh_stats_add(core->stats, EDGE_METRIC_GAPS, 1);
            edge_attach_again(core, s);
        } else if (edge_sendq_size(&s->queue) > EDGE_SENDQ_MAX) {
            edge_attach_pause(core, s);
        } else {
            forward(turn, core, s, live, inbox_seq);
            edge_focus_entry(core, s, live->entry);
        }
    }
}

void edge_delivery_resume(edge_core *core, edge_session *s)
{
    if (!s->has_deferred_entries || s->awaited_state_seq > 0) {
        return;
    }
    s->has_deferred_entries = false;
    if (s->attach_state == EDGE_ATTACH_DONE) {
        edge_attach_again(core, s);
    }
}

void edge_delivery_heads(const mesh_turn *turn, edge_core *core, mesh_peer from, const Mesh__SessionHeads *heads)
{
    for (size_t i = 0; i < heads->n_heads; i++) {
        edge_session *s = edge_session_find_attached(turn, core, from, heads->heads[i]->session);
        if (s == NULL) {
            continue;
        }
        raise_head(s, heads->heads[i]->inbox_seq);
        s->user_sessions = heads->heads[i]->sessions;
        edge_state_feed_head(turn, core, s, heads->heads[i]);
        if (s->head <= s->forwarded || s->forwarded - s->acked >= EDGE_CREDIT) {
            s->missing_seq = 0;
        } else if (s->missing_seq != s->forwarded + 1) {
            /* The router reports an entry that this session has not received. The entry may still be in flight, so
             * attach again only if it is still missing at the next periodic report. */
            s->missing_seq = s->forwarded + 1;
        } else {
            mesh_stats_add(core->stats, EDGE_METRIC_STUCK, 1);
            edge_attach_again(core, s);
        }
    }
}

void edge_delivery_replaced(const mesh_turn *turn, edge_core *core, mesh_peer from, const Mesh__Replaced *replaced)
{
    edge_session *s = edge_session_find(core, replaced->session);
    if (s == NULL || s->router != from ||
        (s->attach_state != EDGE_ATTACH_DONE && s->attach_state != EDGE_ATTACH_SENT &&
         s->attach_state != EDGE_ATTACH_PAUSED)) {
        mesh_stats_add(core->stats, EDGE_METRIC_STRAYS, 1);
        return;
    }
    uint32_t code = replaced->code == FAULT_NONE ? FAULT_REPLACED : replaced->code;
    /* In this message, FAULT_BUSY means that some of the user's tokens were revoked. The session's token may be one of
     * them, so hold its requests until the store has checked the token again. */
    if (code == FAULT_BUSY && s->gate == NULL) {
        edge_auth_gate_close(turn, core, s, s->token_until, 0);
    }
    edge_attach_failed(turn, core, s, code); /* FAULT_REPLACED closes the session; other codes cause a new attach */
}
