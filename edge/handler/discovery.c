/* Edge discovery: exchanges load reports with the routers, and ranks edges by region and load for `connect`. */
#include "edge/handler/discovery.h"

#include <stdlib.h>
#include <string.h>

#include "edge/session/core_state.h"
#include "edge/session/handlers.h"
#include "edge/upstream/field_check.h"
#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/wire/fault.h"

#define FULL 1000 /* 100% load, in thousandths */

void edge_discovery_init(edge_core *core, mesh_time now)
{
    core->discovery = mesh_alloc(sizeof *core->discovery);
    core->discovery->report_at = now.mono;
    edge_discovery_nodes_added(core);
}

void edge_discovery_nodes_added(edge_core *core)
{
    for (size_t i = 0; i < mesh_conf_nodes(core->conf) && core->discovery->by_peer == NULL; i++) {
        if (mesh_conf_node(core->conf, (mesh_peer)i)->url[0] != '\0') {
            core->discovery->by_peer = mesh_alloc(mesh_conf_capacity(core->conf) * sizeof *core->discovery->by_peer);
        }
    }
}

void edge_discovery_fini(edge_core *core)
{
    free(core->discovery->by_peer);
    free(core->discovery);
}

static edge_discovery_load self_of(const edge_core *core, mesh_time now)
{
    size_t n = edge_session_count(core);
    return (edge_discovery_load){ .used = (uint32_t)(mesh_min(n, core->max_sessions) * FULL / core->max_sessions),
                                  .closed = core->draining || core->cut_off || n >= core->max_sessions,
                                  .heard_at = now.mono };
}

/* ---- routers ---- */

void edge_discovery_soon(edge_core *core, mesh_time now)
{
    core->discovery->report_at = now.mono;
}

static void report(const mesh_turn *turn, edge_core *core)
{
    const edge_discovery_load self = self_of(core, turn->now);
    mesh_peer routers[MESH_NODES_MAX];
    size_t n = 0;
    for (size_t i = 0; i < mesh_conf_nodes(core->conf); i++) {
        if (core->up[i] && mesh_conf_node(core->conf, (mesh_peer)i)->role == MESH_ROUTER) {
            routers[n++] = (mesh_peer)i;
        }
    }
    for (size_t i = 0; i < n; i++) {
        Mesh__EdgeState state = MESH__EDGE_STATE__INIT;
        state.used = self.used;
        state.closed = self.closed;
        /* Report to every router, but ask only one of them for the load of the other edges. Different edges ask
         * different routers, to spread the work. */
        state.ask = i == core->self % n;
        MESH_MSG(msg, EDGE_STATE, edge_state, &state);
        mesh_out_put(turn->out, routers[i], &msg);
    }
}

mesh_ms edge_discovery_turn(const mesh_turn *turn, edge_core *core)
{
    if (core->discovery->by_peer == NULL) {
        return MESH_NEVER;
    }
    if (turn->now.mono >= core->discovery->report_at) {
        report(turn, core);
        core->discovery->report_at = turn->now.mono + EDGE_DISCOVERY_MS;
    }
    return core->discovery->report_at;
}

void edge_discovery_take(const mesh_turn *turn, edge_core *core, const Mesh__EdgeStates *states)
{
    for (size_t i = 0; i < states->n_edges && core->discovery->by_peer != NULL; i++) {
        const Mesh__EdgeState *state = states->edges[i];
        mesh_peer peer = mesh_conf_find(core->conf, state->node);
        if (peer != MESH_NO_PEER) { /* skip unknown nodes; the routers may have a newer configuration */
            core->discovery->by_peer[peer] =
                (edge_discovery_load){ .used = state->used, .closed = state->closed, .heard_at = turn->now.mono };
        }
    }
}

/* ---- clients ---- */

typedef struct choice {
    const mesh_node_conf *node;
    uint64_t rank; /* lower is better */
} choice;

static int compare(const void *a, const void *b)
{
    const choice *one = a, *other = b;
    return (one->rank > other->rank) - (one->rank < other->rank);
}

/* Fills `to` with the edges that accept clients, best first. Returns the number of edges to list in the response. */
static size_t choose(edge_core *core, mesh_time now, const char *region, choice *to)
{
    size_t n = 0;
    for (size_t i = 0; i < mesh_conf_nodes(core->conf) && core->discovery->by_peer != NULL; i++) {
        const mesh_node_conf *node = mesh_conf_node(core->conf, (mesh_peer)i);
        edge_discovery_load other = i == core->self ? self_of(core, now) : core->discovery->by_peer[i];
        bool known = other.heard_at != 0 && now.mono - other.heard_at < EDGE_DISCOVERY_MAX_AGE_MS;
        if (node->url[0] != '\0' && known && !other.closed) {
            uint64_t rank = other.used + mesh_rand_below(&core->rand, EDGE_DISCOVERY_JITTER);
            rank += strcmp(node->region, region) == 0 ? 0 : 2 * FULL;
            to[n++] = (choice){ node, rank };
        }
    }
    if (n > 1) {
        qsort(to, n, sizeof *to, compare);
    }
    return mesh_min(n, EDGE_DISCOVERY_MAX);
}

/* Handles `connect`: responds with the edges that the client should connect to. Needs no authentication. */
void edge_discovery_ask(const edge_ctx *ctx, const Client__Connect *request)
{
    static char asked[] = "/";
    if (strlen(request->region) > MESH_NODE_NAME_MAX) {
        edge_ctx_error(ctx, FAULT_INVALID, edge_field_check_bytes(ctx, "region", request->region, MESH_NODE_NAME_MAX));
        return;
    }
    choice choices[MESH_NODES_MAX];
    const char *own = mesh_conf_node(ctx->core->conf, ctx->core->self)->region;
    size_t n = choose(ctx->core, ctx->turn->now, request->region[0] != '\0' ? request->region : own, choices);
    Client__Edge list[EDGE_DISCOVERY_MAX];
    Client__Edge *edges[EDGE_DISCOVERY_MAX];
    for (size_t i = 0; i < mesh_max(n, 1); i++) {
        client__edge__init(&list[i]);
        list[i].url = n > 0 ? (char *)(uintptr_t)choices[i].node->url : asked;
        list[i].region = (char *)(uintptr_t)(n > 0 ? choices[i].node->region : own);
        edges[i] = &list[i];
    }
    Client__Edges answer = CLIENT__EDGES__INIT;
    answer.n_edges = mesh_max(n, 1);
    answer.edges = edges;
    Client__Event event = CLIENT__EVENT__INIT;
    event.body_case = CLIENT__EVENT__BODY_CONNECT;
    event.connect = &answer;
    edge_ctx_reply(ctx, &event);
}
