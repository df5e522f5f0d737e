/* The simulated cluster of crowd.h: schedules the nodes' turns and passes frames between them. */
#include "tests/bench/crowd.h"

#include <assert.h>
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "edge/presence/watch.h"
#include "edge/session/core_state.h"
#include "mesh/base/alloc.h"
#include "mesh/base/rand.h"
#include "mesh/version.h"
#include "router/presence/watch_permits.h"
#include "router/state/state.h"

#define KEY "a key for tests only, 32 bytes or more"
#define BEGIN_US 100000000u
#define WALL_MS 1795305600000
#define PING_US 30000000u
#define TURN_NS 20000000u /* time budget for messages in one turn */

mesh_slice crowd_key(void)
{
    return (mesh_slice){ (const uint8_t *)KEY, strlen(KEY) };
}

mesh_time crowd_time(uint64_t us)
{
    return (mesh_time){ (mesh_ms)(us / 1000), WALL_MS + (mesh_ms)((us - BEGIN_US) / 1000) };
}

uint64_t crowd_cpu_ns(void)
{
    struct timespec t;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
    return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

uint64_t crowd_random(crowd *c, uint64_t below)
{
    c->seed = c->seed * 6364136223846793005u + 1442695040888963407u;
    return (c->seed >> 20) % below;
}

/* ---- frames ---- */

static void put_frame(crowd *c, mesh_peer to, mesh_peer from, mesh_buf *bytes, uint64_t at)
{
    crowd_node *n = &c->nodes[to];
    crowd_frame *frame = mesh_alloc(sizeof *frame);
    *frame = (crowd_frame){ .at = at, .from = from, .bytes = *bytes };
    *bytes = (mesh_buf){ 0 };
    *n->end = frame;
    n->end = &frame->next;
}

static void count(crowd *c, const Mesh__Msg *msg, size_t size)
{
    switch (msg->body_case) {
    case MESH__MSG__BODY_ACTIVITY:
    case MESH__MSG__BODY_WATCH:
    case MESH__MSG__BODY_PERMIT:
    case MESH__MSG__BODY_PERMITS:
    case MESH__MSG__BODY_LAST_SEEN:
    case MESH__MSG__BODY_HINTS:
        c->traffic.messages++;
        c->traffic.bytes += size;
        break;
    default:
        break;
    }
}

/* Responds as a store would. Returns false if the message needs no response. */
static bool answer(crowd *c, const Mesh__Msg *msg, mesh_out *out, mesh_peer to)
{
    static uint32_t yes[MESH_NODES_MAX];
    Mesh__Attached attached = MESH__ATTACHED__INIT;
    Mesh__Permits permits = MESH__PERMITS__INIT;
    Mesh__Done done = MESH__DONE__INIT;
    Mesh__Msg reply = MESH__MSG__INIT;
    reply.corr = msg->corr;
    switch (msg->body_case) {
    case MESH__MSG__BODY_ATTACH:
        attached.session = msg->attach->session;
        attached.era = 1;
        attached.generation = ++c->generation;
        reply.body_case = MESH__MSG__BODY_ATTACHED;
        reply.attached = &attached;
        break;
    case MESH__MSG__BODY_PERMIT:
        for (size_t i = 0; i < 200 && yes[0] == 0; i++) {
            yes[199 - i] = 3;
        }
        permits.user = msg->permit->user;
        permits.may = yes;
        permits.n_may = msg->permit->n_watchers;
        permits.last_seen_ms = WALL_MS;
        reply.body_case = MESH__MSG__BODY_PERMITS;
        reply.permits = &permits;
        break;
    case MESH__MSG__BODY_LAST_SEEN:
    case MESH__MSG__BODY_INBOX_ACK:
        reply.body_case = MESH__MSG__BODY_DONE;
        reply.done = &done;
        break;
    default:
        return false;
    }
    mesh_out_put(out, to, &reply);
    return true;
}

static void take_frame(crowd *c, mesh_peer self, const crowd_frame *frame, mesh_time now)
{
    crowd_node *n = &c->nodes[self];
    mesh_frame_reader reader;
    Mesh__Msg *msg;
    mesh_slice packed;
    mesh_arena_reset(c->arena);
    mesh_err err = mesh_frame_open(&reader, mesh_buf_slice(&frame->bytes));
    while (err == MESH_OK && (err = mesh_frame_next(&reader, c->arena, &msg, &packed)) == MESH_OK) {
        count(c, msg, packed.size);
        if (n->role == MESH_EDGE) {
            edge_core_message(n->edge, frame->from, msg, packed, now, n->out);
        } else if (n->role == MESH_ROUTER) {
            router_core_message(n->router, frame->from, msg, packed, now, n->out);
        } else {
            answer(c, msg, n->out, frame->from);
        }
    }
    assert(err == MESH_AGAIN);
}

static void send_frames(crowd *c, mesh_peer self, mesh_out *out, uint64_t at)
{
    mesh_peer to;
    mesh_buf frame = { 0 };
    while (out != NULL && mesh_out_take(out, &to, &frame)) {
        c->hint_frames += out == c->nodes[self].hints;
        if (c->nodes[to].dead) {
            mesh_buf_fini(&frame);
        } else {
            put_frame(c, to, self, &frame, at);
        }
    }
}

/* ---- sockets ---- */

/* Writes all pending output; the simulated sockets never block. */
static void write_out(crowd *c, crowd_node *n)
{
    edge_session_id id;
    while (edge_core_next_ready(n->edge, &id)) {
        uint16_t code;
        const char *reason;
        mesh_slice pending = edge_core_pending(n->edge, id, &code, &reason);
        assert(code == 0);
        edge_core_wrote(n->edge, id, pending.size, crowd_time(c->now), n->out);
    }
}

/* ---- turns ---- */

static uint64_t next_of(const crowd_node *n, uint64_t now)
{
    mesh_time t = crowd_time(now);
    mesh_ms next = n->role == MESH_EDGE ? edge_core_turn(n->edge, t, n->out) : router_core_turn(n->router, t, n->out);
    if (n->role == MESH_ROUTER) {
        next = mesh_earlier(next, router_core_hints(n->router, t, n->hints));
    }
    return next == MESH_NEVER ? UINT64_MAX : mesh_max((uint64_t)next * 1000, now + 1);
}

static void run(crowd *c, mesh_peer self)
{
    crowd_node *n = &c->nodes[self];
    bool due = n->first != NULL && n->first->at <= c->now;
    if (n->dead || n->busy_until > c->now || (!due && n->next_turn > c->now)) {
        return;
    }
    uint64_t begin = crowd_cpu_ns();
    for (unsigned i = 1; n->first != NULL && n->first->at <= c->now; i++) {
        if (i % 64 == 0 && crowd_cpu_ns() - begin >= TURN_NS) {
            break; /* the turn's time budget is used up, as can happen in a real event loop */
        }
        crowd_frame *frame = n->first;
        n->first = frame->next;
        n->end = n->first == NULL ? &n->first : n->end;
        take_frame(c, self, frame, crowd_time(c->now));
        mesh_buf_fini(&frame->bytes);
        free(frame);
    }
    if (n->role != MESH_STORE) {
        n->next_turn = next_of(n, c->now);
    }
    uint64_t took = crowd_cpu_ns() - begin;
    uint64_t end = c->now + took / 1000;
    if (n->role == MESH_EDGE) {
        write_out(c, n);
    }
    n->busy_until = n->role == MESH_STORE ? 0 : end;
    uint64_t arrives = n->role == MESH_STORE ? c->now + CROWD_STORE_US + CROWD_LINK_US : end + CROWD_LINK_US;
    send_frames(c, self, n->out, arrives);
    send_frames(c, self, n->hints, arrives);
}

void crowd_step(crowd *c)
{
    c->now += CROWD_STEP_US;
    uint64_t ms = c->now / 1000;
    for (uint64_t i = ms % (PING_US / 1000); i < c->plan.users; i += PING_US / 1000) {
        if (c->users[i].session != 0) {
            edge_core_pong(c->nodes[c->users[i].edge].edge, c->users[i].session, crowd_time(c->now));
        }
    }
    for (size_t i = 0; i < c->n_nodes; i++) {
        run(c, (mesh_peer)i);
    }
    unsigned part = c->plan.users / 100; /* each user is checked every 100 ms */
    for (unsigned i = (unsigned)(ms % 100) * part, end = i + part; i < end; i++) {
        if (c->users[i].back_at != 0 && c->users[i].back_at <= c->now) {
            crowd_connect(c, i);
        }
    }
}

/* ---- setup and statistics ---- */

static void add_node(crowd *c, const char *kind, unsigned number, mesh_role role)
{
    mesh_node_conf node = { .role = role };
    (void)snprintf(node.name, sizeof node.name, "%s%u", kind, number);
    if (role != MESH_EDGE) {
        (void)snprintf(node.endpoint, sizeof node.endpoint, "inproc://%s", node.name);
    }
    mesh_err err = mesh_conf_add_node(c->conf, &node);
    assert(err == MESH_OK);
    c->nodes[c->n_nodes++].role = role;
}

static void start(crowd *c, mesh_peer self)
{
    crowd_node *n = &c->nodes[self];
    mesh_time now = crowd_time(c->now);
    n->end = &n->first;
    n->out = mesh_out_new(c->n_nodes);
    if (n->role == MESH_EDGE) {
        n->edge = edge_core_new(
            &(edge_core_conf){
                .conf = c->conf, .self = self, .seed = self + 1u, .keys = edge_jwt_keys_of_text(crowd_key()) },
            now);
    } else if (n->role == MESH_ROUTER) {
        n->hints = mesh_out_new(c->n_nodes);
        n->router = router_core_new(&(router_core_conf){ .conf = c->conf, .self = self, .boot = self + 1u }, now);
    }
    for (mesh_peer i = 0; i < c->n_nodes; i++) {
        if (n->role == MESH_EDGE && c->nodes[i].role == MESH_ROUTER) {
            edge_core_up(n->edge, i, i + 1u, now, n->out);
        } else if (n->role == MESH_ROUTER && c->nodes[i].role != MESH_ROUTER) {
            router_core_up(n->router, i, i + 1u, now, n->out);
        }
    }
}

/* Sends the ring from the store to the routers, which forward it to the edges. */
static void give_ring(crowd *c)
{
    Mesh__RingNode nodes[MESH_NODES_MAX];
    Mesh__RingNode *list[MESH_NODES_MAX];
    Mesh__Ring ring = MESH__RING__INIT;
    for (mesh_peer i = 0; i < c->n_nodes; i++) {
        if (c->nodes[i].role == MESH_ROUTER) {
            mesh__ring_node__init(&nodes[i]);
            nodes[i].name = (char *)(uintptr_t)mesh_conf_node(c->conf, i)->name;
            nodes[i].boot = i + 1u;
            list[ring.n_routers++] = &nodes[i];
        }
    }
    ring.epoch = 1;
    ring.level = STORE_GROUP_LEVEL;
    ring.routers = list;
    MESH_MSG(msg, RING, ring, &ring);
    mesh_peer store = (mesh_peer)(c->n_nodes - 1);
    for (mesh_peer i = 0; i < c->n_nodes; i++) {
        if (c->nodes[i].role == MESH_ROUTER) {
            mesh_out_put(c->nodes[store].out, i, &msg);
        }
    }
    send_frames(c, store, c->nodes[store].out, c->now);
}

void crowd_init(crowd *c, const crowd_plan *plan)
{
    *c = (crowd){ .plan = *plan,
                  .people = plan->users,
                  .now = BEGIN_US,
                  .seed = 1,
                  .arena = mesh_arena_new(),
                  .conf = mesh_conf_new() };
    c->nodes = mesh_alloc((plan->edges + plan->routers + 1) * sizeof *c->nodes);
    c->users = mesh_alloc(plan->users * sizeof *c->users);
    mesh_err err = mesh_conf_set(c->conf, "cluster.presence", plan->presence ? "on" : "off");
    err = err == MESH_OK ? mesh_conf_set(c->conf, "edge.max_sockets", "10000000") : err;
    assert(err == MESH_OK);
    for (unsigned i = 0; i < plan->edges; i++) {
        add_node(c, "edge", i + 1, MESH_EDGE);
    }
    for (unsigned i = 0; i < plan->routers; i++) {
        add_node(c, "router", i + 1, MESH_ROUTER);
    }
    add_node(c, "store", 1, MESH_STORE);
    for (size_t i = 0; i < c->n_nodes; i++) {
        start(c, (mesh_peer)i);
    }
    give_ring(c);
    for (int i = 0; i < 100; i++) {
        crowd_step(c);
    }
}

void crowd_fini(crowd *c)
{
    for (size_t i = 0; i < c->n_nodes; i++) {
        crowd_node *n = &c->nodes[i];
        for (crowd_frame *frame; (frame = n->first) != NULL;) {
            n->first = frame->next;
            mesh_buf_fini(&frame->bytes);
            free(frame);
        }
        if (n->edge != NULL) {
            edge_core_destroy(&n->edge);
        }
        if (n->router != NULL) {
            router_core_destroy(&n->router);
            mesh_out_destroy(&n->hints);
        }
        mesh_out_destroy(&n->out);
    }
    free(c->nodes);
    free(c->users);
    mesh_arena_destroy(&c->arena);
    mesh_conf_destroy(&c->conf);
}

size_t crowd_watched(const crowd *c)
{
    size_t n = 0;
    for (unsigned i = 0; i < c->plan.edges; i++) {
        n += presence_index_size(c->nodes[i].edge->watches->users);
    }
    return n;
}

/* Returns the size of an allocation, including the allocator's header. */
static size_t bytes_of(void *piece)
{
    return piece != NULL ? malloc_usable_size(piece) + sizeof(size_t) : 0;
}

double crowd_user_bytes(const crowd *c)
{
    size_t bytes = 0, users = 0;
    for (size_t i = 0; i < c->n_nodes; i++) {
        presence_core *people = c->nodes[i].role == MESH_ROUTER ? c->nodes[i].router->presence->core : NULL;
        presence_user *user = people != NULL ? presence_core_next(people, NULL) : NULL;
        for (; user != NULL; user = presence_core_next(people, user)) {
            bytes += bytes_of(user) + bytes_of(user->watched);
            users++;
        }
    }
    return (double)bytes / (double)users;
}

bool crowd_is_settled(const crowd *c)
{
    bool settled = true;
    for (size_t i = 0; i < c->n_nodes && settled; i++) {
        const crowd_node *n = &c->nodes[i];
        if (n->role == MESH_EDGE) {
            settled = TAILQ_EMPTY(&n->edge->watches->subscribe_queue) && TAILQ_EMPTY(&n->edge->watches->notify_queue) &&
                      TAILQ_EMPTY(&n->edge->attach_queue);
        } else if (n->role == MESH_ROUTER && n->router->presence != NULL) {
            const struct router_watches *watches = n->router->presence->watches;
            settled = watches->waiting == 0 && TAILQ_EMPTY(&watches->ready);
        }
    }
    return settled;
}
