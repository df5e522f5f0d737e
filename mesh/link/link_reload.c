/* Adds nodes to a running node's config and links, and sets its log level, after SIGHUP or `parley cluster reload`. */
#include <string.h>

#include "mesh/link/link_priv.h"
#include "mesh/os/file_guard.h"
#include "mesh/os/log.h"

/* The config that a reload may add nodes to, set by mesh_link_allow_reload. It is NULL under `parley serve`, because
 * only a process that runs a single node may add nodes. The variable is global because a reload affects the whole
 * process. */
static mesh_conf *reloadable;

void mesh_link_allow_reload(mesh_conf *conf)
{
    reloadable = conf;
    if (conf != NULL) {
        mesh_conf_allow_growth(conf);
    }
}

bool mesh_link_reload_command(mesh_link *link, const mesh_link_peer *peer, const Mesh__Msg *msg, mesh_time now)
{
    if (msg->body_case != MESH__MSG__BODY_OPERATE || msg->operate->op != MESH__OPERATE_OP__OPERATE_RELOAD ||
        strcmp(msg->operate->node, link->node->name) != 0) {
        return false;
    }
    mesh_loop_request_reload();
    link->urgent = true;
    Mesh__Done done = MESH__DONE__INIT;
    MESH_MSG(response, DONE, done, &done);
    response.corr = msg->corr;
    mesh_out *out = mesh_out_new(link->n_peers);
    mesh_out_put(out, peer->index, &response);
    mesh_link_send(link, out, now);
    mesh_out_destroy(&out);
    return true;
}

static void read_config(mesh_conf *conf)
{
    char why[512] = "";
    mesh_conf *next = mesh_conf_new();
    mesh_err err = mesh_conf_load(next, mesh_conf_path(conf), why, sizeof why);
    if (err == MESH_OK) {
        mesh_log_level(mesh_log_level_of(mesh_conf_str(next, "log.level")));
        err = mesh_conf_grow(conf, next, why, sizeof why);
    }
    if (err != MESH_OK) {
        mesh_log(MESH_ERROR, "nodes_kept", "reason=%s", why);
    }
    mesh_conf_destroy(&next);
}

bool mesh_link_reload(mesh_link *link)
{
    if (link->conf != reloadable || !mesh_loop_take_reload()) {
        return false;
    }
    size_t before = link->n_nodes;
    mesh_file_guard_enter();
    read_config(reloadable);
    mesh_file_guard_leave();
    while (link->n_nodes < mesh_conf_nodes(link->conf)) {
        mesh_link_peer *peer = &link->peers[link->n_nodes];
        peer->index = (mesh_peer)link->n_nodes++;
        peer->node = mesh_conf_node(link->conf, peer->index);
        mesh_link_auth_admit(peer->node);
        if (mesh_link_hello_may_dial(link, link->self, peer->index)) {
            mesh_link_dial(link, peer->index);
        }
        mesh_log(MESH_INFO, "node_added", "name=%s role=%s", peer->node->name, mesh_role_name(peer->node->role));
    }
    return link->n_nodes > before;
}
