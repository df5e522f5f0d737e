/* Validates the NodeHello handshake before a peer comes up. A node's name is trusted only if its CURVE key, its
 * ZeroMQ routing ID and its hello all identify the same node. */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/link/link_priv.h"
#include "mesh/os/log.h"
#include "mesh/version.h"

void mesh_link_rid(char *rid, const char *name, uint64_t boot, uint64_t number)
{
    int n = snprintf(rid, LINK_RID_MAX + 1, "%s.%016" PRIx64 ".%" PRIu64, name, boot, number);
    assert(n > 0 && n <= LINK_RID_MAX);
}

bool mesh_link_hello_is(const mesh_link *link, const char *user, const char *name)
{
    return user != NULL ? strcmp(user, name) == 0 : !link->secure;
}

/* Returns true if the routing ID `rid` has the form name.boot.number with this name and boot ID. Stores the number
 * in *number_p. */
static bool rid_number(const char *rid, const char *name, uint64_t boot, uint64_t *number_p)
{
    const char *last = strrchr(rid, '.');
    if (last == NULL || strlen(name) > MESH_NODE_NAME_MAX) {
        return false;
    }
    uint64_t number = strtoull(last + 1, NULL, 10);
    char expected[LINK_RID_MAX + 1];
    mesh_link_rid(expected, name, boot, number);
    *number_p = number;
    return strcmp(rid, expected) == 0;
}

/* Returns true if node `from` may dial node `to`. Edges dial routers. Routers and push nodes dial stores. Within a
 * shard, the store listed earlier dials the one listed later. An operator may dial any node. */
bool mesh_link_hello_may_dial(const mesh_link *link, mesh_peer from, mesh_peer to)
{
    const mesh_node_conf *dialer = link->peers[from].node;
    const mesh_node_conf *listener = link->peers[to].node;
    switch (dialer->role) {
    case MESH_EDGE:
        return listener->role == MESH_ROUTER;
    case MESH_ROUTER:
    case MESH_PUSH:
        return listener->role == MESH_STORE;
    case MESH_OPERATOR:
        return true;
    case MESH_STORE:
        return listener->role == MESH_STORE && dialer->shard == listener->shard && from < to;
    case MESH_ROLES:
    default:
        return false;
    }
}

static void refuse(mesh_link *link, unsigned stat, const char *claimed, const char *user, const char *reason)
{
    mesh_stats_add(link->stats, stat, 1);
    mesh_log(MESH_WARN, "hello_refused", "claimed=%s key_of=%s reason=%s", claimed, user != NULL ? user : "", reason);
}

bool mesh_link_hello_is_compatible(const Mesh__NodeHello *hello)
{
    return hello->min_version <= LINK_VERSION && hello->max_version >= LINK_VERSION_MIN;
}

bool mesh_link_hello_is_outdated(const Mesh__NodeHello *hello)
{
    return hello->level < STORE_GROUP_LEVEL_MIN;
}

static bool same_cluster(mesh_link *link, const char *user, const Mesh__NodeHello *hello)
{
    if (!mesh_link_hello_is_compatible(hello)) {
        char reason[128];
        snprintf(reason, sizeof reason,
                 "the peer supports node protocol versions %" PRIu32 " to %" PRIu32
                 " and this node %d to %d; upgrade the older one",
                 hello->min_version, hello->max_version, LINK_VERSION_MIN, LINK_VERSION);
        refuse(link, LINK_STAT_REFUSED_VERSION, hello->node, user, reason);
        return false;
    }
    const bool is_node = strcmp(hello->role, mesh_role_name(MESH_OPERATOR)) != 0;
    if (is_node && mesh_link_hello_is_outdated(hello)) {
        refuse(link, LINK_STAT_REFUSED_VERSION, hello->node, user,
               "the peer's release is older than " MESH_PREVIOUS_VERSION "; stop all nodes before you upgrade them");
        return false;
    }
    if (is_node && hello->level < link->min_level) {
        char reason[128];
        snprintf(reason, sizeof reason, "the cluster is at feature level %" PRIu32 " and the peer is not; upgrade it",
                 link->min_level);
        refuse(link, LINK_STAT_REFUSED_VERSION, hello->node, user, reason);
        return false;
    }
    if (strcmp(hello->cluster, mesh_conf_str(link->conf, "cluster.name")) != 0) {
        refuse(link, LINK_STAT_REFUSED_CLUSTER, hello->node, user, "different cluster name");
        return false;
    }
    return true;
}

/* Returns the peer entry for an operator's connection. Each running `parley` command has a random boot ID and gets
 * its own entry. The function returns the entry that already has this boot ID, or else a free one. Returns NULL if
 * all of the operator's entries are in use. */
static mesh_link_peer *operator_peer(mesh_link *link, mesh_link_peer *first, uint64_t boot)
{
    mesh_link_peer *spare = first->state != LINK_UP ? first : NULL;
    if (first->boot == boot) {
        return first;
    }
    for (size_t i = link->first_extra; i < link->n_peers; i++) {
        mesh_link_peer *peer = &link->peers[i];
        if (peer->node == first->node && peer->boot == boot) {
            return peer;
        }
        if (peer->node == first->node && peer->state != LINK_UP && spare == NULL) {
            spare = peer;
        }
    }
    return spare;
}

mesh_link_peer *mesh_link_hello_inbound(mesh_link *link, const char *rid, const char *user,
                                        const Mesh__NodeHello *hello, uint64_t *number_p)
{
    if (!same_cluster(link, user, hello)) {
        return NULL;
    }
    mesh_peer index = mesh_conf_find(link->conf, hello->node);
    const char *reason = NULL;
    if (!mesh_link_hello_is(link, user, hello->node)) {
        reason = "the key belongs to another node";
    } else if (index == MESH_NO_PEER || index == link->self) {
        reason = "unknown node";
    } else if (strcmp(hello->role, mesh_role_name(link->peers[index].node->role)) != 0 ||
               !mesh_link_hello_may_dial(link, index, link->self)) {
        reason = "the role is wrong or may not connect to this node";
    } else if (hello->boot == 0 || !rid_number(rid, hello->node, hello->boot, number_p)) {
        reason = "identity does not match";
    } else if (link->peers[index].dialed) {
        reason = "this node already dials that peer";
    }
    if (reason != NULL) {
        refuse(link, LINK_STAT_REFUSED_NAME, hello->node, user, reason);
        return NULL;
    }
    mesh_link_peer *peer = &link->peers[index];
    if (peer->node->role == MESH_OPERATOR) {
        peer = operator_peer(link, peer, hello->boot);
    }
    if (peer == NULL) {
        refuse(link, LINK_STAT_REFUSED_FULL, hello->node, user, "too many concurrent commands from this operator");
    }
    return peer;
}

bool mesh_link_hello_answer(mesh_link *link, const mesh_link_peer *peer, const Mesh__NodeHello *hello)
{
    if (!same_cluster(link, peer->node->name, hello)) {
        return false;
    }
    if (strcmp(hello->node, peer->node->name) != 0 || strcmp(hello->role, mesh_role_name(peer->node->role)) != 0 ||
        hello->boot == 0) {
        refuse(link, LINK_STAT_REFUSED_NAME, hello->node, peer->node->name,
               "a different node responded than the one dialed");
        return false;
    }
    return true;
}
