/* Reconstructs where command/node/layout.c has placed an edge. */
#include "command/probe/edge_host.h"

#include <dirent.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "command/node/bundle.h"
#include "command/node/data.h"

static bool find_bundle(const char *dir, const mesh_node_conf *edge, mesh_host *host)
{
    char path[MESH_FILE_PATH];
    DIR *bundles = opendir(cmd_bundle_path(path, "%s/hosts", dir));
    if (bundles == NULL) {
        return false;
    }
    bool found = false;
    for (const struct dirent *entry; !found && (entry = readdir(bundles)) != NULL;) {
        found = entry->d_name[0] != '.' &&
                access(cmd_bundle_path(path, "%s/hosts/%s/keys/%s.key", dir, entry->d_name, edge->name), F_OK) == 0 &&
                snprintf(host->name, sizeof host->name, "%s", entry->d_name) < (int)sizeof host->name;
    }
    (void)closedir(bundles);
    return found;
}

/* Lists the nodes of a role in one zone, and returns their number. */
static size_t list_zone(const mesh_conf *conf, const char *zone, mesh_role role, const mesh_node_conf **nodes)
{
    size_t n = 0;
    for (size_t i = 0; i < mesh_conf_nodes(conf); i++) {
        const mesh_node_conf *node = mesh_conf_node(conf, (mesh_peer)i);
        if (node->role == role && strcmp(node->zone, zone) == 0) {
            nodes[n++] = node;
        }
    }
    return n;
}

/* The nth edge of a zone shares a host with its nth router and its nth store. If all edges are in one zone, they may
 * instead run on the probe's own host. */
static bool find_in_zone(const mesh_conf *conf, const mesh_node_conf *edge, mesh_host *host)
{
    size_t position = 0;
    bool spread = false, before = true;
    for (size_t i = 0; i < mesh_conf_nodes(conf); i++) {
        const mesh_node_conf *node = mesh_conf_node(conf, (mesh_peer)i);
        bool same_zone = strcmp(node->zone, edge->zone) == 0;
        before = before && node != edge;
        position += node->role == MESH_EDGE && same_zone && before;
        spread = spread || (node->role == MESH_EDGE && !same_zone);
    }
    const mesh_node_conf *nodes[MESH_NODES_MAX];
    size_t n = list_zone(conf, edge->zone, MESH_ROUTER, nodes);
    n = n > 0 ? n : list_zone(conf, edge->zone, MESH_STORE, nodes);
    const char *endpoint = spread && n > 0 ? nodes[position % n]->endpoint : "";
    return strncmp(endpoint, "tcp://", 6) == 0 && mesh_host_split(endpoint + 6, host) == MESH_OK;
}

bool probe_edge_host_find(const mesh_conf *conf, const char *dir, const mesh_node_conf *edge, mesh_host *host)
{
    return cmd_data_is_wildcard(mesh_conf_str(conf, "edge.host")) &&
           (find_bundle(dir, edge, host) || find_in_zone(conf, edge, host));
}
