/* The node list of a config: validates nodes as they are added, and looks them up by name, role and shard. */
#include "mesh/conf/conf_priv.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/net/host.h"

const char *mesh_role_name(mesh_role role)
{
    static const char *const names[MESH_ROLES] = { "edge", "router", "store", "operator", "push" };
    return (unsigned)role < MESH_ROLES ? names[role] : "unknown";
}

static bool endpoint_valid(const mesh_node_conf *node)
{
    const char *endpoint = node->endpoint;
    size_t n = strnlen(endpoint, sizeof node->endpoint);
    if (n == sizeof node->endpoint || !mesh_conf_text_valid(endpoint)) {
        return false;
    }
    bool listens = node->role != MESH_EDGE && node->role != MESH_OPERATOR;
    if (!listens) {
        return n == 0;
    }
    return (strncmp(endpoint, "tcp://", 6) == 0 && n > 6) || (strncmp(endpoint, "inproc://", 9) == 0 && n > 9);
}

static bool public_key_valid(const char *key)
{
    size_t n = strspn(key, "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-:+=^!/*?&<>()[]{}@%$#");
    return key[n] == '\0' && (n == 0 || n == 40);
}

const char *mesh_conf_second_key(const mesh_node_conf *node)
{
    return node->next_public_key[0] != '\0' ? node->next_public_key : node->previous_public_key;
}

static bool keys_valid(const mesh_node_conf *node)
{
    return public_key_valid(node->public_key) && public_key_valid(mesh_conf_second_key(node)) &&
           (node->next_public_key[0] == '\0' || node->previous_public_key[0] == '\0');
}

static bool has_key(const mesh_node_conf *node, const char *key)
{
    return key[0] != '\0' && (strcmp(node->public_key, key) == 0 || strcmp(mesh_conf_second_key(node), key) == 0);
}

static bool admin_valid(const mesh_node_conf *node)
{
    mesh_host host;
    bool plain = node->admin[strcspn(node->admin, " \"'\\")] == '\0' && mesh_conf_text_valid(node->admin);
    return node->admin[0] == '\0' ||
           (node->role != MESH_OPERATOR && plain && mesh_host_split(node->admin, &host) == MESH_OK);
}

static bool public_place_valid(const mesh_node_conf *node)
{
    return (node->url[0] == '\0' || (node->role == MESH_EDGE && mesh_conf_url_valid(node->url))) &&
           (node->region[0] == '\0' || (node->role != MESH_OPERATOR && mesh_conf_name_valid(node->region)));
}

mesh_err mesh_conf_add_node(mesh_conf *conf, const mesh_node_conf *node)
{
    if (!mesh_conf_name_valid(node->name) || (unsigned)node->role >= MESH_ROLES || !endpoint_valid(node) ||
        !keys_valid(node) || !admin_valid(node) || !public_place_valid(node) ||
        (node->zone[0] != '\0' && !mesh_conf_name_valid(node->zone))) {
        return MESH_MALFORMED;
    }
    for (size_t i = 0; i < conf->n_nodes; i++) {
        const mesh_node_conf *other = &conf->nodes[i];
        bool same_key = has_key(other, node->public_key) || has_key(other, mesh_conf_second_key(node));
        bool same_endpoint = node->endpoint[0] != '\0' && strcmp(other->endpoint, node->endpoint) == 0;
        if (same_key || same_endpoint || strcmp(other->name, node->name) == 0) {
            return MESH_CONFLICT;
        }
    }
    if (conf->n_nodes == MESH_NODES_MAX) {
        return MESH_FULL;
    }
    if (conf->nodes == NULL) { /* never reallocated, so pointers to nodes stay valid */
        conf->nodes = mesh_alloc(MESH_NODES_MAX * sizeof *conf->nodes);
    }
    conf->nodes[conf->n_nodes++] = *node;
    if (node->role == MESH_STORE && node->shard >= conf->n_shards) {
        conf->n_shards = (size_t)node->shard + 1;
    }
    return MESH_OK;
}

size_t mesh_conf_nodes(const mesh_conf *conf)
{
    return conf->n_nodes;
}

/* Returns the nth operator node in the node list, counting from 0, or NULL if there is no such operator. */
static const mesh_node_conf *find_operator(const mesh_conf *conf, size_t n)
{
    for (size_t i = 0; i < conf->n_nodes; i++) {
        if (conf->nodes[i].role == MESH_OPERATOR && n-- == 0) {
            return &conf->nodes[i];
        }
    }
    return NULL;
}

size_t mesh_conf_peers(const mesh_conf *conf)
{
    size_t operators = 0;
    while (find_operator(conf, operators) != NULL) {
        operators++;
    }
    return mesh_conf_capacity(conf) + operators * (MESH_OPERATOR_LINKS - 1);
}

const mesh_node_conf *mesh_conf_node(const mesh_conf *conf, mesh_peer peer)
{
    const mesh_node_conf *node =
        peer < conf->n_nodes ? &conf->nodes[peer]
                             : find_operator(conf, (peer - mesh_conf_capacity(conf)) / (MESH_OPERATOR_LINKS - 1));
    assert(node != NULL);
    return node;
}

mesh_peer mesh_conf_find(const mesh_conf *conf, const char *name)
{
    for (size_t i = 0; i < conf->n_nodes; i++) {
        if (strcmp(conf->nodes[i].name, name) == 0) {
            return (mesh_peer)i;
        }
    }
    return MESH_NO_PEER;
}

size_t mesh_conf_shards(const mesh_conf *conf)
{
    return conf->n_shards;
}

size_t mesh_conf_stores(const mesh_conf *conf, uint32_t shard, mesh_peer stores[MESH_REPLICAS_MAX])
{
    size_t n = 0;
    for (size_t i = 0; i < conf->n_nodes && n < MESH_REPLICAS_MAX; i++) {
        if (conf->nodes[i].role == MESH_STORE && conf->nodes[i].shard == shard) {
            stores[n++] = (mesh_peer)i;
        }
    }
    return n;
}

bool mesh_conf_one_process(const mesh_conf *conf)
{
    bool inproc = false;
    for (size_t i = 0; i < conf->n_nodes; i++) {
        const mesh_node_conf *node = &conf->nodes[i];
        if (node->role == MESH_OPERATOR || node->public_key[0] != '\0' || strncmp(node->endpoint, "tcp://", 6) == 0) {
            return false;
        }
        inproc = inproc || node->endpoint[0] != '\0';
    }
    return inproc;
}

bool mesh_conf_hints(const mesh_conf *conf, const mesh_node_conf *node, char endpoint[MESH_HINTS_ENDPOINT_MAX])
{
    int64_t above = mesh_conf_int(conf, "router.hints_offset");
    if (node->role != MESH_ROUTER || above == 0) {
        return false;
    }
    const char *colon = strrchr(node->endpoint, ':');
    if (strncmp(node->endpoint, "tcp://", 6) != 0) {
        (void)snprintf(endpoint, MESH_HINTS_ENDPOINT_MAX, "%s.hints", node->endpoint);
        return true;
    }
    int64_t own = strtol(colon + 1, NULL, 10);
    int64_t port = own + above > UINT16_MAX ? own - above : own + above;
    (void)snprintf(endpoint, MESH_HINTS_ENDPOINT_MAX, "%.*s:%" PRId64, (int)(colon - node->endpoint), node->endpoint,
                   port);
    return own > 0 && port > 0;
}

/* Adds the node "push1" if the config has no push node, as in data directories created by earlier releases. */
static mesh_err add_push_node(mesh_conf *conf)
{
    const mesh_node_conf push = { .name = "push1", .role = MESH_PUSH, .endpoint = "inproc://push1" };
    for (size_t i = 0; i < conf->n_nodes; i++) {
        if (conf->nodes[i].role == MESH_PUSH) {
            return MESH_OK;
        }
    }
    return mesh_conf_add_node(conf, &push);
}

mesh_err mesh_conf_open_local(mesh_conf *conf, const char *dir)
{
    if (strlen(dir) > sizeof conf->nodes->local - sizeof "ipc:///" - MESH_NODE_NAME_MAX) {
        return MESH_TOO_BIG;
    }
    mesh_err err = add_push_node(conf);
    if (err != MESH_OK) {
        return err;
    }
    for (size_t i = 0; i < conf->n_nodes; i++) {
        mesh_node_conf *node = &conf->nodes[i];
        if (node->endpoint[0] != '\0') {
            (void)snprintf(node->local, sizeof node->local, "ipc://%s/%s", dir, node->name);
        }
    }
    const mesh_node_conf operator= { .name = "operator", .role = MESH_OPERATOR };
    return mesh_conf_add_node(conf, &operator);
}
