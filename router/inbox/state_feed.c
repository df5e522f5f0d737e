/* Forwards updates of per-user state, such as drafts and settings, from stores to edges. Also records when a shard's
 * updates may have been lost, so that router/inbox/inbox_heads.c can tell the edges to read them from the store. */
#include "router/inbox/state_feed.h"

#include "mesh/base/num.h"
#include "router/inbox/session.h"

/* Returns true if the update must also be sent for sessions that do not subscribe to state updates. This applies to
 * changes of the user's privacy settings or block list. The edge needs those for every session, to know whether the
 * user hides their last-seen time and which users are blocked. */
static bool is_for_all(const Mesh__StateNews *news)
{
    size_t i = 0;
    while (i < news->n_items && news->items[i]->audience == NULL && news->items[i]->person == NULL) {
        i++;
    }
    return i < news->n_items;
}

static bool wants_update(const router_session *s, mesh_peer edge, bool all)
{
    return (s->wants_state || all) && s->state == ROUTER_LIVE && s->edge == edge;
}

/* Sends the state update to the edge of session `first`, in one message. The message is addressed to `first` and to
 * each later session in the user's session list that is on the same edge and needs the update. */
static void send_update(const mesh_turn *turn, router_core *core, const Mesh__StateNews *news,
                        const router_session *first)
{
    uint64_t ids[ROUTER_USER_SESSIONS_MAX];
    bool all = is_for_all(news);
    Mesh__StateNews to_edge = *news;
    to_edge.sessions = ids;
    to_edge.n_sessions = 0;
    for (const router_session *s = first; s && to_edge.n_sessions < ROUTER_USER_SESSIONS_MAX; s = s->sibling) {
        if (wants_update(s, first->edge, all)) {
            ids[to_edge.n_sessions++] = s->id;
        }
    }
    MESH_MSG(msg, STATE_NEWS, state_news, &to_edge);
    msg.epoch = mesh_ring_epoch(core->ring);
    /* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): the caller passes a session */
    mesh_out_put(turn->out, first->edge, &msg);
}

static bool was_sent(const router_user *user, const router_session *s, bool all)
{
    const router_session *earlier = user->sessions;
    while (earlier != s && !wants_update(earlier, s->edge, all)) {
        earlier = earlier->sibling;
    }
    return earlier != s;
}

static void track_reads(const router_core *core, router_session *s, const Mesh__StateNews *news)
{
    for (size_t i = 0; i < news->n_items && news->era == s->era; i++) {
        const Mesh__ChatState *state = news->items[i]->chat;
        if (state != NULL) {
            router_unread_read(&s->unread, mesh_id_hash(mesh_conf_hash_key(core->conf), state->chat),
                               mesh_max(state->read_seq, state->cleared_seq));
        }
    }
}

void router_state_feed_forward(const mesh_turn *turn, router_core *core, const Mesh__StateNews *news)
{
    const router_user *user = router_registry_user(core->registry, news->user);
    bool all = is_for_all(news);
    for (router_session *s = user ? user->sessions : NULL; s; s = s->sibling) {
        s->state_head = mesh_max(s->state_head, news->head);
        track_reads(core, s, news);
        if (wants_update(s, s->edge, all) && !was_sent(user, s, all)) {
            send_update(turn, core, news, s);
        }
    }
}

void router_state_feed_mark_loss(router_core *core, uint32_t shard, mesh_time now)
{
    if (shard < core->state_shards) {
        core->state_lost_at[shard] = now.mono;
    }
}

void router_state_feed_mark_loss_all(router_core *core, mesh_time now)
{
    for (uint32_t shard = 0; shard < core->state_shards; shard++) {
        router_state_feed_mark_loss(core, shard, now);
    }
}

bool router_state_feed_needs_read(const router_core *core, router_session *s, mesh_time now)
{
    uint32_t shard = mesh_ring_shard(core->ring, s->user->slot);
    if (!s->wants_state || shard >= core->state_shards) {
        return false;
    }
    mesh_ms sure_from = core->state_lost_at[shard] + ROUTER_STATE_SETTLE_MS;
    bool unsure = now.mono >= sure_from && s->state_synced_at < sure_from;
    s->state_synced_at = unsure ? now.mono : s->state_synced_at;
    return unsure;
}
