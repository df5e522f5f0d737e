/* Sends each session its user's inbox entries in order, as Live messages to the session's edge. A session that is up to
 * date gets new entries from router/inbox/fanout.c; one that lags reads pages from the store. */
#include "router/inbox/session.h"

#include "mesh/base/array.h"
#include "router/presence/presence.h"
#include "router/upstream/upstream.h"

void router_session_drop_attach(router_core *core, const router_session *s)
{
    router_request *req = s->state == ROUTER_ATTACHING ? router_requests_find(core->requests, s->attach_corr) : NULL;
    if (req) {
        router_requests_remove(core->requests, req);
    }
}

void router_session_release(router_core *core, router_session *s)
{
    mesh_qid user;
    (void)snprintf(user.s, sizeof user.s, "%s", s->user->qid);
    bool counted = s->verified;
    router_registry_release(core->registry, s);
    if (counted) {
        router_presence_changed(core, user.s);
    }
}

void router_session_remove(router_core *core, router_session *s)
{
    router_session_drop_attach(core, s);
    router_session_release(core, s);
}

void router_session_close(const mesh_turn *turn, router_core *core, router_session *s, mesh_fault code)
{
    Mesh__Replaced replaced = MESH__REPLACED__INIT;
    replaced.session = s->id;
    replaced.code = (uint32_t)code;
    MESH_MSG(msg, REPLACED, replaced, &replaced);
    msg.epoch = mesh_ring_epoch(core->ring);
    mesh_out_put(turn->out, s->edge, &msg);
    router_session_remove(core, s);
}

static uint64_t credit_of(const router_session *s)
{
    return s->in_backlog ? ROUTER_BACKLOG_CREDIT : ROUTER_CREDIT;
}

static bool may_send(const router_session *s, uint64_t inbox_seq)
{
    return s->state == ROUTER_LIVE && s->next == inbox_seq && s->next - 1 - s->acked < credit_of(s);
}

static void add_target(router_core *core, size_t n, router_session *s, uint64_t era, uint64_t inbox_seq)
{
    MESH_ARRAY_GROW(core->targets, n, core->targets_cap, 256);
    core->targets[n] = (struct router_target){ s->edge, s, inbox_seq, era };
}

/* Selects the recipients of one Live message from the first `n` sessions in core->targets. Selects up to
 * ROUTER_LIVE_TARGETS sessions that have the same edge and inbox history ID (era) as targets[0]. Moves them from
 * core->targets to `live`, and returns the number of sessions that remain. */
static size_t pick_targets(router_core *core, size_t n, Mesh__Live *live)
{
    struct router_target first = core->targets[0];
    size_t left = 0;
    live->era = first.era;
    live->n_targets = 0;
    for (size_t i = 0; i < n; i++) {
        struct router_target target = core->targets[i];
        if (target.edge != first.edge || target.era != first.era || live->n_targets == ROUTER_LIVE_TARGETS) {
            core->targets[left++] = target;
            continue;
        }
        live->targets[live->n_targets]->session = target.session->id;
        live->targets[live->n_targets]->inbox_seq = target.inbox_seq;
        live->n_targets++;
    }
    return left;
}

static void track_unread(router_core *core, const Mesh__Entry *entry, size_t n_targets)
{
    uint64_t chat = mesh_id_hash(mesh_conf_hash_key(core->conf), entry->chat);
    for (size_t i = 0; i < n_targets; i++) {
        router_session *s = core->targets[i].session;
        router_unread_add(&s->unread, s->user->qid, entry, chat, core->targets[i].inbox_seq);
    }
}

void router_session_send(const mesh_turn *turn, router_core *core, Mesh__Entry *entry, uint64_t trace, size_t n_targets)
{
    size_t max = mesh_min(n_targets, ROUTER_LIVE_TARGETS);
    Mesh__Target *all = mesh_arena_alloc(turn->arena, max * sizeof *all);
    Mesh__Live live = MESH__LIVE__INIT;
    live.entry = entry;
    live.targets = mesh_arena_alloc(turn->arena, max * sizeof *live.targets);
    for (size_t i = 0; i < max; i++) {
        mesh__target__init(&all[i]);
        live.targets[i] = &all[i];
    }
    MESH_MSG(msg, LIVE, live, &live);
    msg.trace = trace;
    msg.epoch = mesh_ring_epoch(core->ring);
    mesh_stats_add(core->stats, ROUTER_STAT_LIVE, n_targets);
    track_unread(core, entry, n_targets);
    while (n_targets > 0) {
        mesh_peer edge = core->targets[0].edge;
        n_targets = pick_targets(core, n_targets, &live);
        mesh_out_put(turn->out, edge, &msg);
    }
}

static void raise_head(router_session *s, uint64_t inbox_seq)
{
    if (inbox_seq > s->head) {
        s->head = inbox_seq;
    }
}

size_t router_session_offer(router_core *core, const char *user_qid, uint64_t era, uint64_t inbox_seq, bool have_entry,
                            size_t n)
{
    router_user *user = router_registry_user(core->registry, user_qid);
    for (router_session *s = user ? user->sessions : NULL; s; s = s->sibling) {
        if (s->state == ROUTER_LIVE && s->era != era) {
            /* The session's inbox position is no longer valid, because the inbox has a different history ID (era).
             * Pretend that the session is behind, which triggers an inbox read. router_session_page then sees the new
             * era and closes the session for a resync. */
            raise_head(s, s->next);
            continue;
        }
        raise_head(s, inbox_seq);
        if (have_entry && may_send(s, inbox_seq)) {
            add_target(core, n++, s, era, inbox_seq);
            s->next++;
        }
    }
    return n;
}

void router_session_pull(const mesh_turn *turn, router_core *core, router_session *s)
{
    if (s->state != ROUTER_LIVE || s->pull_corr != 0 || s->next > s->head || !may_send(s, s->next)) {
        return;
    }
    Mesh__InboxRead read = MESH__INBOX_READ__INIT;
    uint64_t credit = credit_of(s) - (s->next - 1 - s->acked);
    read.user = s->user->qid;
    read.after = s->next - 1;
    read.limit = credit < ROUTER_PULL_ROWS ? (uint32_t)credit : ROUTER_PULL_ROWS;
    MESH_MSG(msg, INBOX_READ, inbox_read, &read);
    msg.key = s->user->qid;
    router_request *req = router_upstream_store(turn, core, ROUTER_PULL, &msg, MESH_NO_PEER);
    if (req) {
        req->session = s->id;
        s->pull_corr = req->corr;
        mesh_stats_add(core->stats, ROUTER_STAT_PULLS, 1);
    }
    /* If the read could not be queued, the router tries again at the next new entry, or during the periodic scan of
     * all sessions in router/inbox/inbox_heads.c. */
}

void router_session_pull_user(const mesh_turn *turn, router_core *core, const char *user_qid)
{
    router_user *user = router_registry_user(core->registry, user_qid);
    for (router_session *s = user ? user->sessions : NULL; s; s = s->sibling) {
        router_session_pull(turn, core, s);
    }
}

void router_session_page(const mesh_turn *turn, router_core *core, const router_request *req, const Mesh__Msg *response)
{
    router_session *s = router_registry_find(core->registry, req->session);
    if (!s || s->pull_corr != req->corr) {
        return; /* the session is gone, or has attached again since the read was sent */
    }
    s->pull_corr = 0;
    if (response->body_case != MESH__MSG__BODY_INBOX_PAGE) {
        return; /* The read failed. The periodic scan of all sessions in router/inbox/inbox_heads.c will retry it. */
    }
    const Mesh__InboxPage *page = response->inbox_page;
    bool hole = page->n_entries > 0 && page->entries[0]->inbox_seq > s->next;
    if (page->trimmed || page->era != s->era || hole) {
        router_session_close(turn, core, s, FAULT_RESYNC);
        return;
    }
    raise_head(s, page->head);
    uint64_t next = s->next;
    for (size_t i = 0; i < page->n_entries; i++) {
        const Mesh__InboxEntry *entry = page->entries[i];
        if (entry->entry && may_send(s, entry->inbox_seq)) {
            add_target(core, 0, s, page->era, entry->inbox_seq);
            router_session_send(turn, core, entry->entry, 0, 1);
            mesh_stats_add(core->stats, ROUTER_STAT_PULLED, 1);
            s->next++;
        }
    }
    s->in_backlog =
        s->wants_backlog && s->next <= s->head && mesh_wire_size(page) <= page->n_entries * ROUTER_BACKLOG_ENTRY;
    if (s->next > next) {
        router_session_pull(turn, core, s);
    }
}

void router_session_start(const mesh_turn *turn, router_core *core, router_session *s, const router_request *req,
                          const Mesh__Msg *attached)
{
    s->state = ROUTER_LIVE;
    router_upstream_respond(turn, core, req, attached);
    router_session_pull(turn, core, s);
}

void router_session_synced(const mesh_turn *turn, router_core *core, router_request *req, Mesh__ChatList *list)
{
    router_session *s = router_registry_find(core->registry, req->session);
    if (!s || s->state != ROUTER_SYNCING || s->attach_corr != req->corr) {
        return;
    }
    char *name = s->name;
    s->name = NULL;
    Mesh__Attached attached = MESH__ATTACHED__INIT;
    attached.session = s->id;
    attached.era = s->era;
    attached.head = s->next - 1;
    attached.after = s->next - 1;
    attached.state_head = s->state_head;
    attached.resync = true;
    attached.generation = s->generation;
    attached.name = name;
    attached.hides_last_seen = s->hides_last_seen;
    attached.guest_by_backend = s->guest_by_backend;
    attached.chats = list->chats;
    attached.n_chats = list->n_chats;
    attached.has_more = list->has_more;
    attached.next_page_token = list->next_page_token;
    attached.incomplete = list->incomplete;
    MESH_MSG(msg, ATTACHED, attached, &attached);
    router_session_start(turn, core, s, req, &msg);
    free(name);
}

void router_session_not_synced(router_core *core, const router_request *req)
{
    router_session *s = router_registry_find(core->registry, req->session);
    if (s && s->state == ROUTER_SYNCING && s->attach_corr == req->corr) {
        router_session_release(core, s);
    }
}

void router_session_follow_era(const mesh_turn *turn, router_core *core, uint32_t shard, uint64_t era)
{
    const uint64_t before = core->shard_eras[shard];
    if (era == 0 || era == before) {
        return;
    }
    core->shard_eras[shard] = era;
    for (size_t i = before != 0 ? router_registry_count(core->registry) : 0; i-- > 0;) {
        router_session *s = router_registry_at(core->registry, i);
        if (s->era != era && mesh_ring_shard(core->ring, s->user->slot) == shard) {
            router_session_close(turn, core, s, FAULT_RESYNC);
        }
    }
}
