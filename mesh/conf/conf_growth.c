/* Adds nodes to the config of a running node. The list only grows at its end, because every role keeps state that is
 * indexed by a node's position. */
#include <stdio.h>
#include <string.h>

#include "mesh/base/num.h"
#include "mesh/conf/conf_priv.h"

void mesh_conf_allow_growth(mesh_conf *conf)
{
    conf->may_grow = true;
}

size_t mesh_conf_capacity(const mesh_conf *conf)
{
    return conf->may_grow ? MESH_NODES_MAX : conf->n_nodes;
}

size_t mesh_conf_shard_capacity(const mesh_conf *conf)
{
    return conf->may_grow ? MESH_NODES_MAX : mesh_max(conf->n_shards, 1);
}

static bool same_node(const mesh_node_conf *a, const mesh_node_conf *b)
{
    return strcmp(a->name, b->name) == 0 && a->role == b->role && a->shard == b->shard &&
           strcmp(a->endpoint, b->endpoint) == 0 && strcmp(a->public_key, b->public_key) == 0 &&
           strcmp(mesh_conf_second_key(a), mesh_conf_second_key(b)) == 0 &&
           (a->role == MESH_EDGE || strcmp(a->region, b->region) == 0);
}

static bool same_cluster(const mesh_conf *a, const mesh_conf *b)
{
    return strcmp(mesh_conf_str(a, "cluster.name"), mesh_conf_str(b, "cluster.name")) == 0 &&
           memcmp(&a->hash_key, &b->hash_key, sizeof a->hash_key) == 0;
}

static bool only_appends(const mesh_conf *conf, const mesh_conf *next, char *why, size_t why_size)
{
    if (!same_cluster(conf, next)) {
        (void)snprintf(why, why_size, "cluster.name or cluster.hash_key has changed");
        return false;
    }
    for (size_t i = 0; i < conf->n_nodes; i++) {
        if (i == next->n_nodes || !same_node(&conf->nodes[i], &next->nodes[i])) {
            (void)snprintf(why, why_size, "node %s was changed, moved or removed; list new nodes last, or restart",
                           conf->nodes[i].name);
            return false;
        }
    }
    for (size_t i = conf->n_nodes; i < next->n_nodes; i++) {
        if (next->nodes[i].role == MESH_OPERATOR) {
            (void)snprintf(why, why_size, "node %s is an operator; adding one requires a restart", next->nodes[i].name);
            return false;
        }
    }
    return true;
}

typedef struct reason {
    char *text;
    size_t size;
} reason;

static void keep_problem(void *arg, const char *what)
{
    const reason *r = arg;
    (void)snprintf(r->text, r->size, "%s", what);
}

mesh_err mesh_conf_grow(mesh_conf *conf, const mesh_conf *next, char *why, size_t why_size)
{
    if (!only_appends(conf, next, why, why_size)) {
        return MESH_CONFLICT;
    }
    if (next->n_nodes > mesh_conf_capacity(conf)) {
        (void)snprintf(why, why_size, "this process cannot add nodes; restart it");
        return MESH_FULL;
    }
    if (next->n_nodes > conf->n_nodes && mesh_conf_check(next, keep_problem, &(reason){ why, why_size }) > 0) {
        return MESH_MALFORMED;
    }
    for (; conf->n_nodes < next->n_nodes; conf->n_nodes++) {
        conf->nodes[conf->n_nodes] = next->nodes[conf->n_nodes];
    }
    conf->n_shards = next->n_shards;
    return MESH_OK;
}
