/* Collects load reports from edges and distributes them to the other edges. */
#include "router/handler/edge_load.h"

static bool is_up(const router_core *core, size_t peer)
{
    return core->up[peer] && mesh_conf_node(core->conf, (mesh_peer)peer)->role == MESH_EDGE;
}

static Mesh__EdgeState describe(const router_core *core, size_t peer)
{
    Mesh__EdgeState state = MESH__EDGE_STATE__INIT;
    state.node = (char *)(uintptr_t)mesh_conf_node(core->conf, (mesh_peer)peer)->name;
    state.used = core->edges[peer].used;
    state.closed = !core->edges[peer].open;
    return state;
}

static void broadcast(const mesh_turn *turn, const router_core *core, mesh_peer about)
{
    Mesh__EdgeState state = describe(core, about);
    Mesh__EdgeState *list[] = { &state };
    Mesh__EdgeStates states = MESH__EDGE_STATES__INIT;
    states.n_edges = 1;
    states.edges = list;
    MESH_MSG(msg, EDGE_STATES, edge_states, &states);
    for (size_t i = 0; i < mesh_conf_nodes(core->conf); i++) {
        if (is_up(core, i) && i != about) {
            mesh_out_put(turn->out, (mesh_peer)i, &msg);
        }
    }
}

static void send_states(const mesh_turn *turn, const router_core *core, mesh_peer to)
{
    Mesh__EdgeState found[MESH_NODES_MAX];
    Mesh__EdgeState *list[MESH_NODES_MAX];
    Mesh__EdgeStates states = MESH__EDGE_STATES__INIT;
    states.edges = list;
    for (size_t i = 0; i < mesh_conf_nodes(core->conf); i++) {
        if (is_up(core, i) && i != to && core->edges[i].open) {
            found[states.n_edges] = describe(core, i);
            list[states.n_edges] = &found[states.n_edges];
            states.n_edges++;
        }
    }
    MESH_MSG(msg, EDGE_STATES, edge_states, &states);
    mesh_out_put(turn->out, to, &msg);
}

void router_edge_load_handle(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__EdgeState *state)
{
    bool changed = core->edges[from].open == state->closed;
    core->edges[from] = (router_edge){ .open = !state->closed, .used = state->used };
    if (changed) {
        broadcast(turn, core, from);
    }
    if (state->ask) {
        send_states(turn, core, from);
    }
}

void router_edge_load_down(const mesh_turn *turn, router_core *core, mesh_peer edge)
{
    if (core->edges[edge].open) {
        core->edges[edge].open = false;
        broadcast(turn, core, edge);
    }
}
