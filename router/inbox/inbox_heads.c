/* Periodically sends each edge the newest inbox position (inbox_seq) of each of its live sessions. An edge cannot
 * otherwise notice that the newest entry was lost, because no later entry reveals the gap. One scan of all sessions
 * takes ROUTER_HEADS_MS. The scan also sends waiting acks, and retries failed acks and inbox reads. */
#include "router/inbox/inbox_heads.h"

#include "router/inbox/ack.h"
#include "router/inbox/session.h"
#include "router/inbox/state_feed.h"

#define HEADS_SLICES 50 /* the periodic scan of all sessions is split into this many batches */
#define HEADS_PER_MSG 1000

static void send_heads(const mesh_turn *turn, router_core *core, mesh_peer edge, Mesh__Target **heads, size_t n)
{
    Mesh__SessionHeads message = MESH__SESSION_HEADS__INIT;
    message.heads = heads;
    message.n_heads = n;
    MESH_MSG(msg, SESSION_HEADS, session_heads, &message);
    msg.epoch = mesh_ring_epoch(core->ring);
    mesh_out_put(turn->out, edge, &msg);
}

static uint32_t sessions_of(const router_user *user)
{
    uint32_t n = 0;
    for (const router_session *s = user->sessions; s; s = s->sibling) {
        n += s->verified;
    }
    return n;
}

/* Sends an edge the newest inbox_seq (inbox head) of each of its live sessions. Covers only the sessions at indexes
 * [from, to) of the session registry. */
static void heads_of_edge(const mesh_turn *turn, router_core *core, mesh_peer edge, size_t from, size_t to)
{
    Mesh__Target **heads = mesh_arena_alloc(turn->arena, HEADS_PER_MSG * sizeof *heads);
    Mesh__Target *all = mesh_arena_alloc(turn->arena, HEADS_PER_MSG * sizeof *all);
    size_t n = 0;
    for (size_t i = from; i < to; i++) {
        router_session *s = router_registry_at(core->registry, i);
        if (s->edge != edge || s->state != ROUTER_LIVE) {
            continue;
        }
        mesh__target__init(&all[n]);
        all[n].session = s->id;
        all[n].inbox_seq = s->head;
        all[n].sessions = sessions_of(s->user);
        all[n].state_head = s->wants_state ? s->state_head : 0;
        all[n].state_unsure = router_state_feed_needs_read(core, s, turn->now);
        heads[n] = &all[n];
        if (++n == HEADS_PER_MSG) {
            send_heads(turn, core, edge, heads, n);
            n = 0;
        }
    }
    if (n > 0) {
        send_heads(turn, core, edge, heads, n);
    }
}

/* Returns how long the session has been waiting for entries that are in its inbox but have not been sent to it. Returns
 * 0 if sending is paused because the client has not acknowledged earlier entries. Counting that wait would let one slow
 * device make the whole cluster look slow. */
static mesh_ms backlog_age(router_session *s, mesh_ms now)
{
    if (s->state != ROUTER_LIVE || s->next > s->head || s->next - 1 - s->acked >= ROUTER_CREDIT) {
        s->backlog_head = 0;
        return 0;
    }
    if (s->next > s->backlog_head) {
        s->backlog_head = s->head;
        s->backlog_since = now;
    }
    return now - s->backlog_since;
}

void router_inbox_heads_turn(const mesh_turn *turn, router_core *core)
{
    if (turn->now.mono < core->next_heads) {
        return;
    }
    core->next_heads = turn->now.mono + ROUTER_HEADS_MS / HEADS_SLICES;
    size_t count = router_registry_count(core->registry);
    size_t from = count * core->heads_at / HEADS_SLICES;
    size_t to = count * (core->heads_at + 1) / HEADS_SLICES;
    core->heads_at = (core->heads_at + 1) % HEADS_SLICES;
    for (size_t i = from; i < to; i++) {
        router_session *s = router_registry_at(core->registry, i);
        router_ack_next(turn, core, s);
        router_session_pull(turn, core, s);
        mesh_ms age = backlog_age(s, turn->now.mono);
        core->backlog_age = age > core->backlog_age ? age : core->backlog_age;
    }
    if (core->heads_at == 0) {
        mesh_stats_set(core->stats, ROUTER_STAT_BACKLOG_AGE, (uint64_t)core->backlog_age);
        core->backlog_age = 0;
    }
    for (size_t p = 0; to > from && p < mesh_conf_nodes(core->conf); p++) {
        if (core->up[p] && mesh_conf_node(core->conf, (mesh_peer)p)->role == MESH_EDGE) {
            heads_of_edge(turn, core, (mesh_peer)p, from, to);
        }
    }
}
