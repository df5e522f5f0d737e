/* Builds the batches (frames) of typing indicators and read counts for the edges, at the end of each event loop
 * iteration. mesh/link/hint_socket.c publishes them. A chat's typing state and read count each have a version number. A
 * session gets an update whenever the version last sent to it is not the current one (router/presence/focus.h). */
#include "router/presence/hints.h"

#include "mesh/base/alloc.h"
#include "mesh/link/hint_socket.h"
#include "router/presence/channel_follow.h"
#include "router/presence/focus.h"
#include "router/presence/presence.h"

typedef struct frame { /* the frame being built for one edge */
    Mesh__Hints hints;
    size_t elements;
} frame;

struct router_hints {
    struct edge {
        uint64_t number; /* number of the last frame */
        uint64_t first;  /* number of the first frame that was sent after the edge's link came up */
        uint64_t epoch;  /* ring epoch of the last frame */
        mesh_ms sent_at;
        frame *frame;    /* the frame being built; NULL if there are no updates to send yet */
        unsigned frames; /* number of full frames already sent in this publishing interval */
    } * edges;           /* indexed by peer */
    /* Per slot: the ring epoch in which this router last became its owner; 0 if this router does not own it. */
    uint64_t owned_since[MESH_SLOTS];
    mesh_ms tick_ms, next_tick;
    mesh_ms planned; /* when router_hints_turn is expected to run next */
    /* True if the event loop has run late since updates were last published. This is a sign of overload. */
    bool late;
};

router_hints *router_hints_new(const mesh_conf *conf, mesh_time now)
{
    router_hints *hints = mesh_alloc(sizeof *hints);
    hints->edges = mesh_alloc(mesh_conf_capacity(conf) * sizeof *hints->edges);
    hints->tick_ms = ROUTER_HINTS_MS;
    hints->next_tick = now.mono;
    hints->planned = MESH_NEVER;
    return hints;
}

void router_hints_free(router_hints **hints_p)
{
    free((*hints_p)->edges);
    free(*hints_p);
    *hints_p = NULL;
}

void router_hints_edge_up(router_core *core, mesh_peer edge)
{
    core->hints->edges[edge].first = core->hints->edges[edge].number + 1;
}

void router_hints_skip(router_core *core, mesh_peer edge)
{
    core->hints->edges[edge].number++;
}

void router_hints_ring(router_core *core)
{
    bool member = mesh_ring_boot(core->ring, core->self) == core->boot;
    for (mesh_slot i = 0; i < MESH_SLOTS; i++) {
        uint64_t *since = &core->hints->owned_since[i];
        if (!member || mesh_ring_router(core->ring, i) != core->self) {
            *since = 0;
        } else if (*since == 0) {
            *since = mesh_ring_epoch(core->ring);
        }
    }
}

/* ---- typing indicators ---- */

void router_hints_typing(const mesh_turn *turn, router_core *core, const Mesh__Msg *msg)
{
    const Mesh__Typing *typing = msg->typing;
    const router_open_chat *open_chat = router_focus_find_chat(core, typing->chat);
    router_focus *f = open_chat != NULL ? router_focus_find(core, open_chat, typing->session) : NULL;
    if (f == NULL || strcmp(f->user, typing->user) != 0) {
        return; /* ignore typing from a session that does not have the chat open */
    }
    if (typing->off) {
        router_focus_stop_typing(core, f);
        return;
    }
    if (f->silent || f->read_only) {
        if (f->member && f->check_state == ROUTER_FOCUS_NONE) {
            router_focus_queue(core, f);
        }
        return;
    }
    router_hints_start_typing(turn, core, f);
}

void router_hints_start_typing(const mesh_turn *turn, router_core *core, router_focus *f)
{
    if (f->typing_until != 0) {
        TAILQ_REMOVE(&core->focuses->typing, f, typing);
    } else {
        f->open_chat->typing_version++;
        router_focus_changed(core, f->open_chat);
    }
    f->typing_until = turn->now.mono + ROUTER_TYPING_MS;
    TAILQ_INSERT_TAIL(&core->focuses->typing, f, typing);
}

void router_hints_sent(router_core *core, const Mesh__Send *send)
{
    if (TAILQ_EMPTY(&core->focuses->typing)) {
        return;
    }
    const router_open_chat *open_chat = router_focus_find_chat(core, send->chat);
    for (router_focus *f = open_chat != NULL ? TAILQ_FIRST(&open_chat->focuses) : NULL; f != NULL;
         f = TAILQ_NEXT(f, of_chat)) {
        if (f->typing_until != 0 && strcmp(f->user, send->user) == 0) {
            router_focus_stop_typing(core, f);
        }
    }
}

static void end_typing(const mesh_turn *turn, router_core *core)
{
    router_focus *f;
    while ((f = TAILQ_FIRST(&core->focuses->typing)) != NULL && f->typing_until <= turn->now.mono) {
        router_focus_stop_typing(core, f);
    }
}

/* ---- frames ---- */

static frame *frame_of(const mesh_turn *turn, router_core *core, mesh_peer edge)
{
    struct edge *e = &core->hints->edges[edge];
    if (e->frame == NULL) {
        e->frame = mesh_arena_alloc(turn->arena, sizeof *e->frame);
        mesh__hints__init(&e->frame->hints);
        e->frame->hints.typing = mesh_arena_alloc_uninit(turn->arena, ROUTER_HINTS_CHATS * sizeof(void *));
        e->frame->hints.read_by = mesh_arena_alloc_uninit(turn->arena, ROUTER_HINTS_CHATS * sizeof(void *));
    }
    return e->frame;
}

/* Returns the bitmap of the slots that this router has gained after `epoch`. */
static ProtobufCBinaryData slots_gained(const mesh_turn *turn, const router_hints *hints, uint64_t epoch)
{
    uint8_t *bits = mesh_arena_alloc(turn->arena, MESH_SLOTS / 8);
    for (size_t i = 0; i < MESH_SLOTS; i++) {
        if (hints->owned_since[i] > epoch) {
            bits[i / 8] |= (uint8_t)(1u << i % 8);
        }
    }
    return (ProtobufCBinaryData){ MESH_SLOTS / 8, bits };
}

static void send_frame(const mesh_turn *turn, router_core *core, mesh_peer edge)
{
    struct edge *e = &core->hints->edges[edge];
    Mesh__Hints *to_edge = &frame_of(turn, core, edge)->hints;
    to_edge->edge = (char *)(uintptr_t)mesh_conf_node(core->conf, edge)->name;
    to_edge->boot = core->boot;
    to_edge->number = ++e->number;
    to_edge->first = e->first;
    to_edge->epoch = mesh_ring_epoch(core->ring);
    if (to_edge->epoch != e->epoch && e->number > 1) {
        to_edge->gained_slots = slots_gained(turn, core->hints, e->epoch);
    }
    e->epoch = to_edge->epoch;
    MESH_MSG(msg, HINTS, hints, to_edge);
    mesh_out_put(turn->out, edge, &msg);
    mesh_stats_add(core->stats, ROUTER_STAT_HINTS, 1);
    e->sent_at = turn->now.mono;
    e->frame = NULL;
}

Mesh__Hints *router_hints_frame(const mesh_turn *turn, router_core *core, mesh_peer edge, size_t elements)
{
    struct edge *e = &core->hints->edges[edge];
    frame *to = frame_of(turn, core, edge);
    if (to->elements + elements > ROUTER_HINTS_ELEMENTS) {
        if (e->frames == ROUTER_HINTS_FRAMES - 1) {
            return NULL;
        }
        e->frames++;
        send_frame(turn, core, edge);
        to = frame_of(turn, core, edge);
    }
    if (to->hints.people == NULL) {
        to->hints.people = mesh_arena_alloc_uninit(turn->arena, ROUTER_HINTS_ELEMENTS * sizeof(void *));
        to->hints.may_know = mesh_arena_alloc_uninit(turn->arena, ROUTER_HINTS_ELEMENTS * sizeof(void *));
        to->hints.again = mesh_arena_alloc_uninit(turn->arena, ROUTER_HINTS_ELEMENTS * sizeof(void *));
    }
    to->elements += elements;
    return &to->hints;
}

static int by_edge(const void *a, const void *b)
{
    return (*(router_focus *const *)a)->edge - (*(router_focus *const *)b)->edge;
}

/* Finds the sessions that have the chat open but have not been sent its latest state. That state is the typing
 * indicators if `typing` is true, and otherwise the read count. Stores the sessions in *list_p, sorted by edge, and
 * returns their number. */
static size_t pick(const mesh_turn *turn, const router_open_chat *open_chat, bool typing, router_focus ***list_p)
{
    size_t n = 0;
    router_focus **list = mesh_arena_alloc_uninit(turn->arena, open_chat->n_focuses * sizeof(router_focus *));
    for (router_focus *f = TAILQ_FIRST(&open_chat->focuses); f != NULL; f = TAILQ_NEXT(f, of_chat)) {
        bool told = typing ? f->typing_sent == open_chat->typing_version : f->read_sent == open_chat->read_version;
        if (f->member && !f->sessionless && !told && !(typing && f->silent)) {
            list[n++] = f;
        }
    }
    qsort(list, n, sizeof(router_focus *), by_edge);
    *list_p = list;
    return n;
}

size_t router_hints_viewers(const mesh_turn *turn, const router_open_chat *open_chat, router_focus ***list_p)
{
    size_t n = 0;
    router_focus **list = *list_p = mesh_arena_alloc_uninit(turn->arena, open_chat->n_focuses * sizeof(router_focus *));
    for (router_focus *f = TAILQ_FIRST(&open_chat->focuses); f != NULL; f = TAILQ_NEXT(f, of_chat)) {
        if (f->member && !f->sessionless && !f->silent) {
            list[n++] = f;
        }
    }
    qsort(list, n, sizeof(router_focus *), by_edge);
    return n;
}

/* Lists the typing users of a chat: at most ROUTER_TYPING_SHOWN. */
static void list_typing(const mesh_turn *turn, const router_open_chat *open_chat, Mesh__TypingNow *now)
{
    mesh__typing_now__init(now);
    now->chat = (char *)(uintptr_t)open_chat->chat;
    now->users = mesh_arena_alloc_uninit(turn->arena, ROUTER_TYPING_SHOWN * sizeof *now->users);
    now->sessions = mesh_arena_alloc_uninit(turn->arena, ROUTER_TYPING_SHOWN * sizeof *now->sessions);
    for (router_focus *f = TAILQ_FIRST(&open_chat->focuses); f != NULL; f = TAILQ_NEXT(f, of_chat)) {
        if (f->member && f->typing_until != 0 && now->n_users < ROUTER_TYPING_SHOWN) {
            now->sessions[now->n_users] = f->key.session;
            now->users[now->n_users++] = f->user;
        }
    }
    now->n_sessions = now->n_users;
}

static void add_typing(const mesh_turn *turn, frame *to, const Mesh__TypingNow *what, uint64_t *sessions, size_t n)
{
    Mesh__TypingNow *item = mesh_arena_alloc_uninit(turn->arena, sizeof *item);
    *item = *what;
    item->to = sessions;
    item->n_to = n;
    to->hints.typing[to->hints.n_typing++] = item;
}

static void add_read_by(const mesh_turn *turn, frame *to, const router_open_chat *open_chat, uint64_t *sessions,
                        size_t n)
{
    Mesh__ReadBy *item = mesh_arena_alloc_uninit(turn->arena, sizeof *item);
    mesh__read_by__init(item);
    item->chat = (char *)(uintptr_t)open_chat->chat;
    item->seq = open_chat->read_seq;
    item->count = open_chat->read_count;
    item->to = sessions;
    item->n_to = n;
    to->hints.read_by[to->hints.n_read_by++] = item;
}

/* Adds one update about the chat to an edge's hint frame, addressed to the first n sessions in `list`, which must all
 * be on that edge. The update is `typing`, or the chat's read count if `typing` is NULL. Returns the number of sessions
 * that fit into the frame. */
static size_t publish_to_edge(const mesh_turn *turn, router_core *core, const router_open_chat *open_chat,
                              const Mesh__TypingNow *typing, router_focus **list, size_t n)
{
    frame *to = frame_of(turn, core, list[0]->edge);
    size_t more = 1 + (typing != NULL ? 2 * typing->n_users : 0);
    more += typing != NULL ? mesh_wire_size(typing) / ROUTER_HINTS_ELEMENT_BYTES : 0;
    size_t room = ROUTER_HINTS_ELEMENTS - to->elements;
    if (room <= more) {
        return 0;
    }
    n = mesh_min(n, room - more);
    to->elements += more + n;
    uint64_t *sessions = mesh_arena_alloc_uninit(turn->arena, n * sizeof *sessions);
    for (size_t i = 0; i < n; i++) {
        sessions[i] = list[i]->key.session;
        *(typing != NULL ? &list[i]->typing_sent : &list[i]->read_sent) =
            typing != NULL ? open_chat->typing_version : open_chat->read_version;
    }
    if (typing != NULL) {
        add_typing(turn, to, typing, sessions, n);
    } else {
        add_read_by(turn, to, open_chat, sessions, n);
    }
    return n;
}

/* Sends the chat's typing state, or its read count if `typing` is false, to every session that has the chat open and
 * lacks the latest version. Returns false if some sessions did not fit into their edge's frame. */
static bool publish_to_all(const mesh_turn *turn, router_core *core, const router_open_chat *open_chat, bool typing)
{
    Mesh__TypingNow now;
    router_focus **list;
    size_t n = pick(turn, open_chat, typing, &list);
    bool all = true;
    if (typing && n > 0) {
        list_typing(turn, open_chat, &now);
    }
    for (size_t i = 0, same; i < n; i += same) {
        for (same = 1; i + same < n && list[i + same]->edge == list[i]->edge; same++) {
        }
        all = publish_to_edge(turn, core, open_chat, typing ? &now : NULL, list + i, same) == same && all;
    }
    return all;
}

static void fill_frames(const mesh_turn *turn, router_core *core)
{
    struct router_open_chat_list *changes = &core->focuses->changes;
    struct router_open_chat_list left = TAILQ_HEAD_INITIALIZER(left);
    router_open_chat *open_chat;
    for (unsigned n = 0; n < ROUTER_HINTS_CHATS && (open_chat = TAILQ_FIRST(changes)) != NULL; n++) {
        TAILQ_REMOVE(changes, open_chat, changes);
        bool typing = publish_to_all(turn, core, open_chat, true);
        bool read = publish_to_all(turn, core, open_chat, false);
        open_chat->changed = !typing || !read;
        if (open_chat->changed) {
            TAILQ_INSERT_TAIL(&left, open_chat, changes);
        }
    }
    TAILQ_CONCAT(changes, &left, changes);
}

/* Returns the time of the edge's next heartbeat (empty frame). */
static mesh_ms heartbeat_at(const router_core *core, mesh_peer edge)
{
    mesh_ms sent_at = core->hints->edges[edge].sent_at;
    return core->focuses->of_edge[edge] > 0         ? sent_at + ROUTER_HINTS_BEAT_MS
           : router_presence_is_watched(core, edge) ? sent_at + ROUTER_HINTS_IDLE_MS
                                                    : MESH_NEVER;
}

static void send_frames(const mesh_turn *turn, router_core *core)
{
    for (mesh_peer i = 0; i < mesh_conf_nodes(core->conf); i++) {
        if (core->hints->edges[i].frame != NULL || turn->now.mono >= heartbeat_at(core, i)) {
            send_frame(turn, core, i);
        }
        core->hints->edges[i].frames = 0;
    }
}

/* Returns the time of the earliest heartbeat of any edge. */
static mesh_ms next_heartbeat(const router_core *core)
{
    mesh_ms next = MESH_NEVER;
    for (size_t i = 0; i < mesh_conf_nodes(core->conf); i++) {
        next = mesh_earlier(next, heartbeat_at(core, (mesh_peer)i));
    }
    return next;
}

static mesh_ms next_tick(const router_core *core)
{
    mesh_ms news = TAILQ_EMPTY(&core->focuses->changes) ? router_presence_next(core) : core->now.mono;
    return mesh_later(core->hints->next_tick, mesh_earlier(news, next_heartbeat(core)));
}

static void tick(const mesh_turn *turn, router_core *core)
{
    router_hints *hints = core->hints;
    fill_frames(turn, core);
    router_presence_fill(turn, core, hints->tick_ms);
    send_frames(turn, core);
    hints->tick_ms = hints->late ? mesh_earlier(2 * hints->tick_ms, ROUTER_HINTS_SLOW_MS)
                                 : mesh_later(hints->tick_ms / 2, ROUTER_HINTS_MS);
    hints->next_tick = turn->now.mono + hints->tick_ms;
    hints->late = false;
}

static void add_head(const mesh_turn *turn, router_core *core, mesh_peer edge, Mesh__ChannelHead *head)
{
    Mesh__Hints *hints = &frame_of(turn, core, edge)->hints;
    if (hints->channel_heads == NULL) {
        hints->channel_heads = mesh_arena_alloc_uninit(turn->arena, ROUTER_FOLLOW_PER_TURN * sizeof(void *));
    }
    hints->channel_heads[hints->n_channel_heads++] = head;
}

void router_hints_flush(const mesh_turn *turn, router_core *core)
{
    for (mesh_peer i = 0; i < mesh_conf_nodes(core->conf); i++) {
        if (core->hints->edges[i].frame != NULL) {
            send_frame(turn, core, i);
            core->hints->edges[i].frames = 0;
        }
    }
}

/* Announces new channel posts to the edges at once, in separate frames. An edge fetches a post only after the
 * announcement, so waiting for the next regular frame would delay the post. */
static mesh_ms send_heads(const mesh_turn *turn, router_core *core)
{
    mesh_ms next = router_channel_follow_turn(turn, core, add_head);
    router_hints_flush(turn, core);
    return next;
}

mesh_ms router_hints_turn(const mesh_turn *turn, router_core *core)
{
    router_hints *hints = core->hints;
    hints->late = hints->late || turn->now.mono - ROUTER_HINTS_LATE_MS >= hints->planned;
    end_typing(turn, core);
    if (turn->now.mono >= next_tick(core)) {
        tick(turn, core);
    }
    const router_focus *first = TAILQ_FIRST(&core->focuses->typing);
    hints->planned = mesh_earlier(next_tick(core), first != NULL ? first->typing_until : MESH_NEVER);
    return mesh_earlier(hints->planned, send_heads(turn, core));
}
