/* Sends per-user state to sessions as `state` events. The edge either forwards updates as they arrive or reads the
 * state from the store. */
#include "edge/inbox/state_feed.h"

#include "edge/common/features.h"
#include "edge/common/metrics.h"
#include "edge/presence/focus.h"
#include "edge/presence/presence.h"
#include "edge/session/client_event.h"
#include "edge/session/core_state.h"
#include "edge/session/http_types.h"
#include "edge/upstream/pending.h"
#include "mesh/base/num.h"

static bool wants_state(const edge_session *s)
{
    return (s->features & EDGE_FEATURE_STATE) != 0 && s->attached_once && s->state != EDGE_CLOSED;
}

/* Requests the next page of state changes after s->state_seq from the store, unless such a read is already in
 * flight. */
static void read_next_page(const mesh_turn *turn, edge_core *core, edge_session *s)
{
    if (s->state_read != EDGE_STATE_READ_NONE) {
        return;
    }
    Mesh__StateRead read = MESH__STATE_READ__INIT;
    read.user = s->user;
    read.era = s->era;
    read.after = s->state_seq;
    MESH_MSG(msg, STATE_READ, state_read, &read);
    mesh_fault refused;
    if (edge_pending_send(turn, core, s, 0, &msg, s->user, MESH__MSG__BODY_STATE_PAGE, &refused) != NULL) {
        s->state_read = EDGE_STATE_READ_SENT;
        mesh_stats_add(core->stats, EDGE_METRIC_STATE_READS, 1);
    }
}

static void raise_head(edge_session *s, uint64_t head)
{
    s->state_head = mesh_max(s->state_head, head);
}

static void close_blocked(edge_core *core, edge_session *s, Mesh__StateItem *const *items, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (items[i]->person != NULL && items[i]->person->blocked) {
            edge_focus_blocked(core, s, items[i]->person->user);
        }
    }
}

/* Applies the state changes that the edge itself needs: blocked users and presence visibility. They are applied even if
 * the client has not asked for the feature "state". */
static void apply_to_session(edge_core *core, edge_session *s, Mesh__StateItem *const *items, size_t n)
{
    close_blocked(core, s, items, n);
    for (size_t i = 0; i < n; i++) {
        const Mesh__Audience *audience = items[i]->audience;
        if (audience != NULL && items[i]->state_seq > s->audience_seq) {
            s->audience_seq = items[i]->state_seq;
            s->hides_last_seen = audience->last_seen != NULL && audience->last_seen->to == MESH__CIRCLE__CIRCLE_NOBODY;
            edge_presence_privacy_changed(core, s);
        }
    }
}

/* Sends the state changes newer than s->state_seq to the client, and advances s->state_seq to `upto`. */
static void forward(const mesh_turn *turn, edge_core *core, edge_session *s, Mesh__StateItem *const *items, size_t n,
                    uint64_t upto, bool has_more)
{
    Client__StateChanges changes = CLIENT__STATE_CHANGES__INIT;
    edge_client_event_state(turn->arena, s->features, items, n, s->state_seq, &changes);
    changes.era = s->era;
    changes.state_seq = s->state_seq = upto;
    changes.has_more = has_more;
    raise_head(s, upto);
    Client__Event event = CLIENT__EVENT__INIT;
    event.body_case = CLIENT__EVENT__BODY_STATE;
    event.state = &changes;
    mesh_stats_add(core->stats, EDGE_METRIC_STATE_PUSHED, 1);
    edge_session_put_delayed(turn, core, s, &event);
}

static void defer_entries(edge_session *s)
{
    s->awaited_state_seq = s->state_head;
    if (s->web != NULL && s->web->patient && s->forwarded < s->head) {
        s->web->deferred_bytes = EDGE_SENDQ_MAX / 2; /* a full queue would postpone the state's next page */
    }
}

void edge_state_feed_attached(const mesh_turn *turn, edge_core *core, edge_session *s, const Mesh__Attached *attached,
                              bool first)
{
    bool same = s->hides_last_seen == attached->hides_last_seen;
    s->audience_seq = attached->state_head;
    s->hides_last_seen = attached->hides_last_seen;
    if (!same) {
        edge_presence_privacy_changed(core, s);
    }
    if (!wants_state(s)) {
        return;
    }
    if (attached->resync || (first && s->state_seq > attached->state_head)) {
        s->state_seq = s->state_head = 0;
        s->state_read = s->state_read == EDGE_STATE_READ_NONE ? EDGE_STATE_READ_NONE : EDGE_STATE_READ_STALE;
    }
    raise_head(s, attached->state_head);
    if (s->state_head > s->state_seq) {
        read_next_page(turn, core, s);
    }
    if (first && attached->has_blocks && !attached->resync && s->state_read != EDGE_STATE_READ_NONE) {
        defer_entries(s);
    }
}

static void take_news(const mesh_turn *turn, edge_core *core, edge_session *s, const Mesh__StateNews *news)
{
    if (news->era != s->era || news->head <= s->state_seq) {
        mesh_stats_add(core->stats, EDGE_METRIC_STATE_OLD, 1);
        return;
    }
    raise_head(s, news->head);
    if (news->before > s->state_seq || edge_sendq_size(&s->queue) > EDGE_SENDQ_MAX) {
        read_next_page(turn, core, s);
    } else {
        forward(turn, core, s, news->items, news->n_items, news->head, false);
    }
}

void edge_state_feed_update(const mesh_turn *turn, edge_core *core, mesh_peer from, const Mesh__StateNews *news)
{
    for (size_t i = 0; i < news->n_sessions; i++) {
        edge_session *s = edge_session_find_attached(turn, core, from, news->sessions[i]);
        if (s != NULL && news->era == s->era) {
            apply_to_session(core, s, news->items, news->n_items);
        }
        if (s != NULL && wants_state(s)) {
            take_news(turn, core, s, news);
        }
    }
}

void edge_state_feed_head(const mesh_turn *turn, edge_core *core, edge_session *s, const Mesh__Target *head)
{
    if (!wants_state(s)) {
        return;
    }
    raise_head(s, head->state_head);
    if (head->state_unsure || s->state_head > s->state_seq) {
        read_next_page(turn, core, s);
    }
}

static void take_page(const mesh_turn *turn, edge_core *core, edge_session *s, const Mesh__StatePage *page)
{
    bool outdated = s->state_read == EDGE_STATE_READ_STALE;
    s->state_read = EDGE_STATE_READ_NONE;
    if (outdated) {
        /* Discard this page and read again, because the client's state was reset after the page was requested. */
        read_next_page(turn, core, s);
        return;
    }
    uint64_t upto = page->has_more && page->n_items > 0 ? page->items[page->n_items - 1]->state_seq : page->head;
    if (page->era != s->era || upto <= s->state_seq) {
        /* The page has nothing new, so stop reading. If an update was missed, the router's next periodic report of
         * the latest state_seq (SessionHeads) reveals it. */
        return;
    }
    apply_to_session(core, s, page->items, page->n_items);
    forward(turn, core, s, page->items, page->n_items, upto, page->has_more);
    if (wants_state(s) && (page->has_more || s->state_head > s->state_seq)) {
        read_next_page(turn, core, s);
    }
}

void edge_state_feed_page(const mesh_turn *turn, edge_core *core, edge_session *s, const Mesh__StatePage *page)
{
    take_page(turn, core, s, page);
    if (s->state_seq >= s->awaited_state_seq || s->state_read == EDGE_STATE_READ_NONE) {
        s->awaited_state_seq = 0;
    }
}
