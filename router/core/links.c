/* Builds the router's LinkReport and RouterState messages. */
#include "router/core/links.h"

#include "mesh/msg/peer_set.h"

Mesh__LinkReport *router_links_report(const mesh_turn *turn, const router_core *core)
{
    mesh_peer_set *linked = mesh_arena_alloc(turn->arena, sizeof *linked);
    mesh_peer_set *leaders = mesh_arena_alloc(turn->arena, sizeof *leaders);
    char **names = mesh_arena_alloc(turn->arena, mesh_conf_nodes(core->conf) * sizeof *names);
    for (size_t i = 0; i < mesh_conf_nodes(core->conf); i++) {
        const mesh_node_conf *node = mesh_conf_node(core->conf, (mesh_peer)i);
        names[i] = (char *)node->name;
        if (core->up[i] && node->role != MESH_OPERATOR) {
            mesh_peer_set_add(linked, i);
        }
        if (node->role == MESH_STORE && router_leaders_known(core->leaders, node->shard) &&
            router_leaders_target(core->leaders, node->shard) == i) {
            mesh_peer_set_add(leaders, i);
        }
    }
    Mesh__LinkReport *report = mesh_arena_alloc(turn->arena, sizeof *report);
    mesh__link_report__init(report);
    report->config = mesh_conf_names_checksum(core->conf);
    report->linked = (ProtobufCBinaryData){ mesh_peer_set_bytes(core->conf), linked->bits };
    report->leaders = (ProtobufCBinaryData){ mesh_peer_set_bytes(core->conf), leaders->bits };
    report->n_nodes = mesh_conf_nodes(core->conf);
    report->nodes = names;
    return report;
}

static void send_state(const mesh_turn *turn, const router_core *core, mesh_peer edge)
{
    Mesh__RouterState state = MESH__ROUTER_STATE__INIT;
    state.no_lease = core->no_lease;
    state.no_shard = core->no_shard;
    Mesh__EdgeStates states = MESH__EDGE_STATES__INIT;
    states.router = &state;
    MESH_MSG(msg, EDGE_STATES, edge_states, &states);
    mesh_out_put(turn->out, edge, &msg);
}

void router_links_check(const mesh_turn *turn, router_core *core)
{
    bool no_lease = turn->now.mono - core->leased_at > mesh_conf_int(core->conf, "store.lease_ms");
    bool no_shard = no_lease && !router_leaders_any_majority(core->leaders);
    if (turn->now.mono >= core->standby_until) {
        core->standby_until = 0;
    }
    if (no_lease == core->no_lease && no_shard == core->no_shard) {
        return;
    }
    core->no_lease = no_lease;
    core->no_shard = no_shard;
    for (size_t i = 0; i < mesh_conf_nodes(core->conf); i++) {
        if (core->up[i] && mesh_conf_node(core->conf, (mesh_peer)i)->role == MESH_EDGE) {
            send_state(turn, core, (mesh_peer)i);
        }
    }
}

void router_links_edge_up(const mesh_turn *turn, router_core *core, mesh_peer edge)
{
    if (core->no_lease) {
        send_state(turn, core, edge);
    }
    if (mesh_ring_epoch(core->ring) > 0 && !mesh_ring_has(core->ring, core->self)) {
        core->next_lease = turn->now.mono; /* shard 0 may be waiting for this link before it admits the router */
    }
}
