/* Simulates WebSockets between clients and edges. Replaces the I/O in edge/ws/ws.c. Messages arrive whole and in order,
 * with latency. When an edge crashes, its sockets close shortly afterwards and some messages in flight are lost. If a
 * client drops a socket without closing it, the socket stays open at the edge. */
#include "tests/simulator/impl.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/table.h"

enum { OPEN = 1, BYTES, CLOSE };
#define FLUSH_MAX 100000 /* maximum writes per turn; more mean that the edge core is in an endless loop */

void sim_socket_arrive_up(sim *s, void *arg, uint64_t tag)
{
    sim_socket *k = arg;
    (void)tag;
    for (sim_item *item; (item = sim_pipe_take(s, &k->up)) != NULL; sim_item_free(item)) {
        if (!k->edge->alive || k->edge->boot != k->edge_boot) {
            continue;
        }
        sim_input *in = sim_node_input(k->edge, item->kind == SIM_POLL ? IN_POLL
                                                : item->kind == OPEN   ? IN_OPEN
                                                : item->kind == BYTES  ? IN_BYTES
                                                                       : IN_CLOSED);
        in->socket = k;
        in->boot = item->span;
        in->bytes = item->bytes;
        item->bytes = (mesh_buf){ 0 };
    }
}

void sim_socket_arrive_down(sim *s, void *arg, uint64_t tag)
{
    sim_socket *k = arg;
    (void)tag;
    for (sim_item *item; (item = sim_pipe_take(s, &k->down)) != NULL; sim_item_free(item)) {
        if (!k->client) {
            continue;
        }
        if (item->kind == SIM_POLL) {
            sim_poll_answer(k, item);
        } else if (item->kind == BYTES) {
            sim_client_event(k->client, mesh_buf_slice(&item->bytes));
        } else {
            sim_client *c = k->client;
            k->client = NULL;
            sim_client_cut(c, (uint16_t)item->span);
        }
    }
}

sim_socket *sim_socket_open(sim_client *c, sim_node *edge)
{
    sim *s = c->s;
    sim_socket *k = mesh_alloc(sizeof *k);
    *k = (sim_socket){
        .s = s, .client = c, .edge = edge, .edge_boot = edge->boot, .codec = c->codec, .next = s->sockets
    };
    s->sockets = k;
    sim_pipe_init(&k->up);
    sim_pipe_init(&k->down);
    if (c->polls) {
        sim_poll_open(k);
        return k;
    }
    sim_pipe_put(s, &k->up, OPEN, sim_latency(s), sim_socket_arrive_up, k, 0);
    return k;
}

void sim_socket_send(sim_socket *k, mesh_slice bytes)
{
    if (k->polls) {
        sim_poll_send(k, bytes);
        return;
    }
    sim_item *item = sim_pipe_put(k->s, &k->up, BYTES, sim_latency(k->s), sim_socket_arrive_up, k, 0);
    mesh_buf_put(&item->bytes, bytes.data, bytes.size);
}

void sim_socket_close(sim_socket *k)
{
    k->client = NULL;
    sim_pipe_put(k->s, &k->up, CLOSE, sim_latency(k->s), sim_socket_arrive_up, k, 0);
}

void sim_sockets_of_dead(sim_node *edge)
{
    sim *s = edge->s;
    for (sim_socket *k = s->sockets; k; k = k->next) {
        if (k->edge == edge && k->client) {
            k->opened = false;
            sim_pipe_lose_tail(s, &k->down);
            sim_pipe_put(s, &k->down, CLOSE, sim_between(s, 500, 50000), sim_socket_arrive_down, k, 0);
        }
    }
}

void sim_sockets_fini(sim *s)
{
    for (size_t i = 0; i < s->n_nodes; i++) {
        if (s->nodes[i].opened) {
            mesh_table_destroy(&s->nodes[i].opened);
        }
    }
    while (s->sockets) {
        sim_socket *k = s->sockets;
        s->sockets = k->next;
        sim_pipe_clear(&k->up);
        sim_pipe_clear(&k->down);
        mesh_buf_fini(&k->part);
        sim_poll_fini(k);
        free(k);
    }
}

/* ---- at the edge ---- */

static void close_down(sim_socket *k, uint16_t code)
{
    k->opened = false;
    sim_item *item = sim_pipe_put(k->s, &k->down, CLOSE, sim_latency(k->s), sim_socket_arrive_down, k, 0);
    item->span = code;
}

static void write_one(sim_node *edge, sim_socket *k, mesh_time now);

static void remember(sim_node *edge, sim_socket *k)
{
    edge->opened = edge->opened ? edge->opened : mesh_table_new_seeded(1);
    mesh_table_put(edge->opened, mesh_table_u64(&k->session), k);
}

void sim_socket_input(sim_node *edge, sim_input *in, mesh_time now)
{
    sim_socket *k = in->socket;
    if (k->polls) {
        sim_poll_input(edge, in, now);
        return;
    }
    switch (in->kind) {
    case IN_OPEN:
        if (edge_core_open(edge->edge, k->codec, NULL, now, &k->session) == MESH_OK) {
            k->opened = true;
            remember(edge, k);
        } else {
            close_down(k, 4100);
        }
        break;
    case IN_BYTES:
        if (k->opened) {
            edge->s->in_core = true;
            edge_core_input(edge->edge, k->session, mesh_buf_slice(&in->bytes), now, edge->out);
            edge->s->in_core = false;
        }
        break;
    case IN_CLOSED:
        if (k->opened) {
            k->opened = false;
            edge_core_closed(edge->edge, k->session, now, edge->out);
        }
        break;
    case IN_WRITABLE:
        if (k->opened && k->blocked && k->stalled_until <= edge->s->now) {
            k->blocked = false;
            write_one(edge, k, now);
        }
        break;
    default:
        assert(0 && "not a socket input");
    }
}

static sim_socket *find(sim_node *edge, edge_session_id session)
{
    sim_socket *k = edge->opened ? mesh_table_get(edge->opened, mesh_table_u64(&session)) : NULL;
    return k && k->opened && k->edge_boot == edge->boot ? k : NULL;
}

/* Performs one write: usually all pending output, occasionally only a part of it. */
static void write_one(sim_node *edge, sim_socket *k, mesh_time now)
{
    sim *s = edge->s;
    uint16_t code = 0;
    const char *reason = NULL;
    mesh_slice bytes = edge_core_pending(edge->edge, k->session, &code, &reason);
    size_t n = bytes.size > 1 && sim_random(s, 10) == 0 ? 1 + sim_random(s, bytes.size) : bytes.size;
    if (n) {
        mesh_buf_put(&k->part, bytes.data, n);
        sim_mix(s, k->edge->self, n);
        edge_core_wrote(edge->edge, k->session, n, now, edge->out);
    }
    if (n == bytes.size && k->part.size) {
        sim_item *item = sim_pipe_put(s, &k->down, BYTES, sim_latency(s), sim_socket_arrive_down, k, 0);
        s->socket_writes++;
        item->bytes = k->part;
        k->part = (mesh_buf){ 0 };
    }
    if (code && n == bytes.size) {
        close_down(k, code);
        edge_core_closed(edge->edge, k->session, now, edge->out);
    }
}

void sim_socket_flush(sim_node *edge, mesh_time now)
{
    sim *s = edge->s;
    edge_session_id id;
    unsigned writes = 0;
    sim_poll_flush(edge, now);
    while (edge_core_next_ready(edge->edge, &id)) {
        sim_socket *k = find(edge, id);
        if (++writes > FLUSH_MAX || !k) {
            sim_violation(s, "%s %s", edge->name, k ? "never runs out of output" : "has output for a closed socket");
            return;
        }
        if (k->stalled_until > s->now) {
            k->blocked = true;
        } else {
            write_one(edge, k, now);
        }
    }
}

static void writable(sim *s, void *arg, uint64_t tag)
{
    sim_socket *k = arg;
    (void)s;
    (void)tag;
    if (k->opened && k->edge->alive && k->edge->boot == k->edge_boot) {
        sim_node_input(k->edge, IN_WRITABLE)->socket = k;
    }
}

void sim_stall(sim_client *c, mesh_ms ms)
{
    sim *s = c->s;
    if (c->socket) {
        sim_trace(s, "%s: does not read for %lld ms", c->name, (long long)ms);
        c->socket->stalled_until = s->now + ms * 1000;
        sim_at(s, c->socket->stalled_until, writable, c->socket, 0);
    }
}
