/* Tracks which sessions have which chats open. router/presence/focus_check.c verifies membership, and
 * router/presence/hints.c publishes typing indicators and read counts for these chats. */
#include "router/presence/focus.h"

#include "mesh/base/alloc.h"

router_focuses *router_focus_new(const mesh_conf *conf)
{
    router_focuses *all = mesh_alloc(sizeof *all);
    all->open_chats = mesh_table_new(mesh_conf_hash_key(conf));
    all->focuses = mesh_table_new(mesh_conf_hash_key(conf));
    all->of_edge = mesh_alloc(mesh_conf_capacity(conf) * sizeof *all->of_edge);
    TAILQ_INIT(&all->queue);
    TAILQ_INIT(&all->confirmed);
    TAILQ_INIT(&all->typing);
    TAILQ_INIT(&all->changes);
    return all;
}

static mesh_slice key_of(const router_focus *f)
{
    return (mesh_slice){ (const uint8_t *)&f->key, sizeof f->key };
}

void router_focus_free(router_focuses **all_p)
{
    router_focuses *all = *all_p;
    void *item;
    while ((item = mesh_table_take(all->focuses)) != NULL) {
        free(item);
    }
    while ((item = mesh_table_take(all->open_chats)) != NULL) {
        free(item);
    }
    mesh_table_destroy(&all->focuses);
    mesh_table_destroy(&all->open_chats);
    free(all->of_edge);
    free(all);
    *all_p = NULL;
}

router_open_chat *router_focus_find_chat(const router_core *core, const char *chat)
{
    return mesh_table_get(core->focuses->open_chats, mesh_table_str(chat));
}

router_focus *router_focus_find(const router_core *core, const router_open_chat *open_chat, uint64_t session)
{
    router_focus wanted = { .key = { session, open_chat->number } };
    return mesh_table_get(core->focuses->focuses, key_of(&wanted));
}

void router_focus_changed(router_core *core, router_open_chat *open_chat)
{
    if (!open_chat->changed) {
        open_chat->changed = true;
        TAILQ_INSERT_TAIL(&core->focuses->changes, open_chat, changes);
    }
}

void router_focus_stop_typing(router_core *core, router_focus *f)
{
    if (f->typing_until != 0) {
        f->typing_until = 0;
        TAILQ_REMOVE(&core->focuses->typing, f, typing);
        f->open_chat->typing_version++;
        router_focus_changed(core, f->open_chat);
    }
}

void router_focus_read_by(router_core *core, const Mesh__ReadBy *read_by)
{
    router_open_chat *open_chat = read_by != NULL ? router_focus_find_chat(core, read_by->chat) : NULL;
    if (open_chat == NULL || read_by->seq < open_chat->read_seq ||
        (read_by->seq == open_chat->read_seq && read_by->count == open_chat->read_count)) {
        return;
    }
    /* Publish the read count, unless it is 0 for a new message. Clients already assume that a new message has no
     * readers. */
    bool news = read_by->count > 0 || read_by->seq == open_chat->read_seq;
    open_chat->read_seq = read_by->seq;
    open_chat->read_count = read_by->count;
    if (news) {
        open_chat->read_version++;
        router_focus_changed(core, open_chat);
    }
}

/* ---- adding and removing ---- */

static router_open_chat *add_open_chat(router_core *core, const char *chat)
{
    size_t size = strlen(chat) + 1;
    router_open_chat *open_chat = mesh_alloc(sizeof *open_chat + size);
    memcpy(open_chat->chat, chat, size);
    open_chat->number = ++core->focuses->last_number;
    open_chat->slot = mesh_ring_slot(core->ring, chat);
    open_chat->typing_version = 1;
    TAILQ_INIT(&open_chat->focuses);
    mesh_table_put(core->focuses->open_chats, mesh_table_str(open_chat->chat), open_chat);
    return open_chat;
}

static router_focus *add_focus(router_core *core, router_open_chat *open_chat, mesh_peer edge, const Mesh__Focus *from)
{
    size_t size = strlen(from->user) + 1;
    router_focus *f = mesh_alloc(sizeof *f + size);
    memcpy(f->user, from->user, size);
    f->key.session = from->session;
    f->key.chat = open_chat->number;
    f->open_chat = open_chat;
    f->edge = edge;
    f->sessionless = edge == MESH_NO_PEER;
    if (!f->sessionless) {
        core->focuses->of_edge[edge]++;
    }
    TAILQ_INSERT_TAIL(&open_chat->focuses, f, of_chat);
    open_chat->n_focuses++;
    mesh_table_put(core->focuses->focuses, key_of(f), f);
    return f;
}

router_focus *router_focus_sessionless(const mesh_turn *turn, router_core *core, char *chat, char *user)
{
    router_open_chat *open_chat = router_focus_find_chat(core, chat);
    router_focus *f = open_chat != NULL ? TAILQ_FIRST(&open_chat->focuses) : NULL;
    while (f != NULL && !(f->sessionless && strcmp(f->user, user) == 0)) {
        f = TAILQ_NEXT(f, of_chat);
    }
    if (f == NULL) {
        if (mesh_table_size(core->focuses->focuses) >= ROUTER_FOCUS_MAX) {
            return NULL;
        }
        open_chat = open_chat != NULL ? open_chat : add_open_chat(core, chat);
        Mesh__Focus focus = MESH__FOCUS__INIT;
        focus.user = user;
        /* The table's key includes a session ID, but this user has no session. Make up an ID that is unused in this
         * chat. */
        do {
            focus.session = UINT64_MAX - ++core->focuses->last_number;
        } while (router_focus_find(core, open_chat, focus.session) != NULL);
        f = add_focus(core, open_chat, MESH_NO_PEER, &focus);
    }
    router_focus_suspend(core, f);
    f->member = true;
    f->until = turn->now.mono + ROUTER_FOCUS_VALID_MS;
    TAILQ_INSERT_TAIL(&core->focuses->confirmed, f, due);
    return f;
}

void router_focus_drop(router_core *core, router_focus *f)
{
    router_open_chat *open_chat = f->open_chat;
    router_focus_stop_typing(core, f);
    router_focus_suspend(core, f);
    if (!f->sessionless) {
        core->focuses->of_edge[f->edge]--;
    }
    TAILQ_REMOVE(&open_chat->focuses, f, of_chat);
    open_chat->n_focuses--;
    mesh_table_remove(core->focuses->focuses, key_of(f));
    free(f);
    if (TAILQ_EMPTY(&open_chat->focuses)) {
        if (open_chat->changed) {
            TAILQ_REMOVE(&core->focuses->changes, open_chat, changes);
        }
        mesh_table_remove(core->focuses->open_chats, mesh_table_str(open_chat->chat));
        free(open_chat);
    }
}

/* Returns true if this router owns the chat (msg->key). Also returns true if the edge that sent `msg` has a newer ring
 * than this router, because the newer ring may assign the chat to this router. */
static bool may_own(const router_core *core, const Mesh__Msg *msg)
{
    return msg->epoch > mesh_ring_epoch(core->ring) || mesh_ring_router_of(core->ring, msg->key) == core->self;
}

void router_focus_handle(router_core *core, mesh_peer from, const Mesh__Msg *msg)
{
    const Mesh__Focus *focus = msg->focus;
    if (strcmp(msg->key, focus->chat) != 0 || !mesh_qid_valid(focus->user)) {
        mesh_stats_add(core->stats, ROUTER_STAT_MALFORMED, 1);
        return;
    }
    router_open_chat *open_chat = router_focus_find_chat(core, focus->chat);
    router_focus *f = open_chat != NULL ? router_focus_find(core, open_chat, focus->session) : NULL;
    if (f != NULL && (focus->off || f->edge != from || strcmp(f->user, focus->user) != 0)) {
        router_focus_drop(core, f); /* also frees the chat if no other session has it open */
        f = NULL;
        open_chat = router_focus_find_chat(core, focus->chat);
    }
    if (focus->off || !may_own(core, msg) ||
        (f == NULL && mesh_table_size(core->focuses->focuses) >= ROUTER_FOCUS_MAX)) {
        return;
    }
    if (f == NULL) {
        f = add_focus(core, open_chat != NULL ? open_chat : add_open_chat(core, focus->chat), from, focus);
        router_focus_queue(core, f);
    } else if (f->check_state == ROUTER_FOCUS_ASKED && !f->member) {
        router_focus_queue(core, f); /* the store may have answered just before the user joined the chat */
    }
    /* Mark the chat's typing state and read count as unsent to this session, because the edge may have missed an
     * update. */
    f->typing_sent = f->read_sent = 0;
    router_focus_changed(core, f->open_chat);
}

/* Drops every focus (one chat open in one session) for which `matches` returns true. A chat is freed once no session
 * has it open. */
static void drop_all(router_core *core, bool (*matches)(const router_core *core, const router_focus *f, mesh_peer edge),
                     mesh_peer edge)
{
    for (router_focus *f = mesh_table_first(core->focuses->focuses); f != NULL;
         f = mesh_table_next(core->focuses->focuses)) {
        if (matches(core, f, edge)) {
            router_focus_drop(core, f);
        }
    }
}

static bool is_of_edge(const router_core *core, const router_focus *f, mesh_peer edge)
{
    (void)core;
    return f->edge == edge;
}

static bool has_moved(const router_core *core, const router_focus *f, mesh_peer edge)
{
    (void)edge;
    return mesh_ring_router(core->ring, f->open_chat->slot) != core->self;
}

void router_focus_edge_down(router_core *core, mesh_peer edge)
{
    if (core->focuses->of_edge[edge] > 0) {
        drop_all(core, is_of_edge, edge);
    }
}

void router_focus_ring(router_core *core)
{
    drop_all(core, has_moved, MESH_NO_PEER);
}
