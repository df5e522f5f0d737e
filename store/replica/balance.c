/* Chooses the preferred leader of a shard and decides when to hand over to it. */
#include "store/replica/balance.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/alloc.h"

/* Returns true if the endpoints of two stores differ at most in the port. */
static bool same_host(const mesh_node_conf *a, const mesh_node_conf *b)
{
    size_t size = (size_t)(strrchr(a->endpoint, ':') - a->endpoint);
    return strncmp(a->endpoint, b->endpoint, size + 1) == 0;
}

/* Returns the shard's store whose zone has the fewest of the n leaders chosen so far. On a tie, prefers the store whose
 * host has the fewest. */
static mesh_peer choose(const mesh_conf *conf, uint32_t shard, const mesh_peer *leaders, size_t n)
{
    mesh_peer stores[MESH_REPLICAS_MAX], best = MESH_NO_PEER;
    size_t n_stores = mesh_conf_stores(conf, shard, stores), best_zone = SIZE_MAX, best_host = SIZE_MAX;
    for (size_t i = 0; i < n_stores; i++) {
        const mesh_node_conf *node = mesh_conf_node(conf, stores[i]);
        size_t zone = 0, host = 0;
        for (size_t k = 0; k < n; k++) {
            const mesh_node_conf *leader = mesh_conf_node(conf, leaders[k]);
            if (strcmp(leader->zone, node->zone) == 0) {
                zone++;
                host += same_host(leader, node);
            }
        }
        if (node->zone[0] != '\0' && (zone < best_zone || (zone == best_zone && host < best_host))) {
            best = stores[i];
            best_zone = zone;
            best_host = host;
        }
    }
    return best;
}

mesh_peer store_balance_preferred(const mesh_conf *conf, uint32_t shard)
{
    mesh_peer *leaders = mesh_alloc(mesh_conf_nodes(conf) * sizeof *leaders);
    size_t n = 0;
    for (uint32_t earlier = 0; earlier < shard; earlier++) {
        leaders[n] = choose(conf, earlier, leaders, n);
        n += leaders[n] != MESH_NO_PEER;
    }
    mesh_peer preferred = choose(conf, shard, leaders, n);
    free(leaders);
    return preferred;
}

/* `match` is the last entry that the preferred replica has stored, and `last` the leader's. */
static bool keeps_up(store_balance *balance, uint64_t match, uint64_t last, mesh_ms now)
{
    if (match >= balance->awaited) {
        balance->awaited = last;
        balance->awaited_since = now;
    }
    return last - match <= STORE_BALANCE_LAG && now - balance->awaited_since < balance->election_ms;
}

static void restart_wait(store_balance *balance, mesh_ms now)
{
    balance->healthy_since = now;
    balance->probe = 0;
}

store_balance_step store_balance_turn(store_balance *balance, const mesh_conf *conf, mesh_peer self,
                                      const store_group *group, const store_consensus *cons, mesh_time now)
{
    const mesh_node_conf *node = mesh_conf_node(conf, self);
    if (node->zone[0] == '\0') {
        return STORE_BALANCE_WAIT;
    }
    if (balance->leadership != store_consensus_leadership(cons) || balance->nodes != mesh_conf_nodes(conf)) {
        *balance = (store_balance){ .leadership = store_consensus_leadership(cons),
                                    .nodes = mesh_conf_nodes(conf),
                                    .preferred = store_balance_preferred(conf, node->shard),
                                    .wait_ms = mesh_conf_int(conf, "store.balance_leaders_s") * 1000,
                                    .election_ms = mesh_conf_int(conf, "store.election_ms"),
                                    .healthy_since = now.mono };
    }
    const uint64_t id = store_group_successor(group, cons, balance->preferred);
    const uint64_t match = store_consensus_match(cons, id), last = store_consensus_last_index(cons);
    if (id == 0 || !keeps_up(balance, match, last, now.mono)) {
        restart_wait(balance, now.mono);
    }
    if (balance->wait_ms == 0 || now.mono - balance->healthy_since < balance->wait_ms) {
        return STORE_BALANCE_WAIT;
    }
    if (balance->probe == 0) {
        balance->probe = last + 1;
        return STORE_BALANCE_PROBE;
    }
    /* A leadership transfer pauses writes until the new leader has the whole log. To keep the pause short, wait until
     * the intended leader is at most STORE_PIPELINE log entries behind. */
    if (match < balance->probe || last - match > STORE_PIPELINE || store_consensus_changing(cons)) {
        return STORE_BALANCE_WAIT;
    }
    restart_wait(balance, now.mono); /* in case the transfer fails */
    return STORE_BALANCE_TRANSFER;
}
