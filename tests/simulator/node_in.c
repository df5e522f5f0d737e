/* Passes a node's inputs to its core: frames, link up and down events, and socket events. This is the first step of
 * each turn in node.c. */
#include "tests/simulator/impl.h"

#include "mesh/link/link.h"
#include "mesh/msg/control.h"
#include "mesh/version.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void trace_message(sim_node *n, mesh_peer from, const Mesh__Msg *msg)
{
    sim *s = n->s;
    s->events.size = 0;
    sim_dump(&msg->base, &s->events);
    sim_trace(s, "%s <- %s: %s %.*s", n->name, mesh_conf_node(s->mesh, from)->name, mesh_msg_kind_name(msg),
              (int)s->events.size, (const char *)s->events.data);
}

static bool is_lost(sim_node *n, mesh_peer from, const Mesh__Msg *msg)
{
    sim *s = n->s;
    for (size_t i = 0; i < s->n_losses; i++) {
        sim_loss *l = &s->losses[i];
        if (l->at == n && (!l->from || l->from->self == from) && l->kind == (int)msg->body_case && l->left) {
            l->left--;
            sim_trace(s, "%s: message dropped", n->name);
            return true;
        }
    }
    return false;
}

static void take_message(sim_node *n, mesh_peer from, const Mesh__Msg *msg, mesh_slice packed)
{
    mesh_time now = sim_node_time(n);
    if (n->s->n_losses && is_lost(n, from, msg)) {
        return;
    }
    sim_invariants_message(n, from, msg);
    n->s->node_messages++;
    n->s->node_bytes += packed.size;
    n->s->in_core = true;
    if (sim_is_archiver(n)) {
        sim_archive_message(n->s, from, msg);
    } else if (n->role == MESH_OPERATOR) {
        sim_operator_message(n, from, msg);
    } else if (n->role == MESH_PUSH) {
        sim_push_message(n, from, msg);
    } else if (n->edge) {
        if (msg->body_case == MESH__MSG__BODY_RING && n->s->conf.data_level != 0) {
            msg->ring->level = STORE_GROUP_LEVEL_MIN; /* an edge of that release would serve */
        }
        edge_core_message(n->edge, from, msg, packed, now, n->out);
    } else if (n->router) {
        router_core_message(n->router, from, msg, packed, now, n->out);
    } else if (n->store) {
        store_core_message(n->store, from, msg, packed, now, n->out);
    }
    n->s->in_core = false;
}

static void take_frame(sim_node *n, mesh_peer from, mesh_slice frame)
{
    sim *s = n->s;
    mesh_frame_reader r;
    mesh_err err = mesh_frame_open(&r, frame);
    sim_mix(s, (uint64_t)n->self << 32 | from, frame.size);
    while (!err) {
        mesh_arena_reset(s->arena);
        Mesh__Msg *msg = NULL;
        mesh_slice packed;
        err = mesh_frame_next(&r, s->arena, &msg, &packed);
        if (!err) {
            n->busy_until += n->work_us;
            if (sim_tracing(s)) {
                trace_message(n, from, msg);
            }
            for (unsigned times = sim_noise_times(n, from, msg, packed); times > 0; times--) {
                take_message(n, from, msg, packed);
            }
        }
    }
    if (err != MESH_AGAIN) {
        sim_violation(s, "%s got a malformed frame from %s", n->name, mesh_conf_node(s->mesh, from)->name);
    }
}

static void peer_up(sim_node *n, mesh_peer peer, uint64_t boot)
{
    mesh_time now = sim_node_time(n);
    n->peer_boot[peer] = boot;
    const char *old = n->s->conf.old_node;
    uint32_t level = STORE_GROUP_LEVEL;
    if (old != NULL && strcmp(old, mesh_conf_node(n->s->mesh, peer)->name) == 0) {
        level = STORE_GROUP_LEVEL_MIN;
    } else if (n->s->conf.data_level != 0) {
        level = n->s->conf.data_level;
    }
    if (n->role == MESH_STORE) {
        mesh_peer_levels_set(&n->levels, peer, level);
    }
    if (n->edge) {
        edge_core_up(n->edge, peer, boot, now, n->out);
    } else if (n->router) {
        const store_core *store = n->s->nodes[peer].store;
        router_core_peer_level(n->router, peer, level, store ? store_core_cluster_level(store) : 0);
        router_core_up(n->router, peer, boot, now, n->out);
    } else if (n->store) {
        store_core_up(n->store, peer, boot, now, n->out);
    }
}

static void peer_down(sim_node *n, mesh_peer peer)
{
    mesh_time now = sim_node_time(n);
    n->peer_boot[peer] = 0;
    sim_noise_down(n, peer);
    if (n->edge) {
        edge_core_down(n->edge, peer, now, n->out);
    } else if (n->router) {
        router_core_down(n->router, peer, now, n->out);
    } else if (n->store) {
        store_core_down(n->store, peer, now, n->out);
    }
}

static void take_in(sim_node *n, sim_input *in)
{
    switch (in->kind) {
    case IN_FRAME:
        if (n->store) {
            store_core_set_link_delay(n->store, (n->s->now - in->received_at) / 1000);
        }
        take_frame(n, in->peer, mesh_buf_slice(&in->bytes));
        break;
    case IN_UP:
        peer_up(n, in->peer, in->boot);
        break;
    case IN_DOWN:
        peer_down(n, in->peer);
        if (in->closed && n->store) {
            store_core_closed(n->store, in->peer, sim_node_time(n));
        }
        break;
    default:
        sim_socket_input(n, in, sim_node_time(n));
    }
}

static void free_input(sim_input *in)
{
    mesh_buf_fini(&in->bytes);
    free(in);
}

/* Removes *at from the list and returns it. */
static sim_input *take_input(sim_node *n, sim_input **at)
{
    sim_input *in = *at;
    *at = in->next;
    if (!in->next) {
        n->inputs_end = at;
    }
    return in;
}

void sim_node_drop_inputs(sim_node *n)
{
    while (n->inputs) {
        free_input(take_input(n, &n->inputs));
    }
}

/* Processes the node's control messages ahead of its other inputs, as mesh/link/link_receive.c does. A control message
 * never overtakes an up or down event of the link on which it arrived. */
static void take_control(sim_node *n)
{
    bool *changed = mesh_alloc(n->s->n_nodes * sizeof *changed);
    for (sim_input **at = &n->inputs; *at;) {
        sim_input *in = *at;
        bool frame = in->kind == IN_FRAME;
        if (in->received_at == 0) {
            in->received_at = n->s->now;
        }
        if (frame && !changed[in->peer] && mesh_control_frame(mesh_buf_slice(&in->bytes))) {
            take_in(n, take_input(n, at));
            free_input(in);
            continue;
        }
        if (in->kind == IN_UP || in->kind == IN_DOWN) {
            changed[in->peer] = true;
        }
        at = &in->next;
    }
    free(changed);
}

void sim_node_take_inputs(sim_node *n)
{
    n->busy_until = n->s->now;
    take_control(n);
    sim_us until = n->busy_until + LINK_TURN_MS * 1000;
    while (n->inputs && n->busy_until < until) {
        sim_input *in = take_input(n, &n->inputs);
        take_in(n, in);
        free_input(in);
    }
}

void sim_busy(sim *s, const char *node, mesh_ms ms)
{
    sim_node_find(s, node)->work_us = ms * 1000;
    sim_trace(s, "%s: %lld ms for each message", node, (long long)ms);
}
