/* Ranks the nodes by their regions, and checks that a layout survives the loss of each region. */
#include "mesh/conf/regions.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "mesh/conf/conf_priv.h"

/* Copies home region number `rank` to `out`. Returns false if there are not that many. A word that is too long for a
 * region remains too long. */
static bool home_at(const mesh_conf *conf, size_t rank, char out[MESH_NODE_NAME_MAX + 2])
{
    const char *at = mesh_conf_str(conf, "cluster.home_regions");
    size_t size = 0;
    for (size_t i = 0; i <= rank; i++) {
        at += size + strspn(at + size, " ");
        size = strcspn(at, " ");
    }
    (void)snprintf(out, MESH_NODE_NAME_MAX + 2, "%.*s", (int)size, at);
    return size > 0;
}

/* Returns the number of home regions if `region` is none of them. */
static size_t rank_of(const mesh_conf *conf, const char *region)
{
    char home[MESH_NODE_NAME_MAX + 2];
    size_t rank = 0;
    while (home_at(conf, rank, home) && strcmp(home, region) != 0) {
        rank++;
    }
    return rank;
}

size_t mesh_regions_homes(const mesh_conf *conf)
{
    return rank_of(conf, "");
}

size_t mesh_regions_rank(const mesh_conf *conf, const mesh_node_conf *node)
{
    return rank_of(conf, node->region);
}

bool mesh_regions_differ(const mesh_node_conf *a, const mesh_node_conf *b)
{
    return a->region[0] != '\0' && b->region[0] != '\0' && strcmp(a->region, b->region) != 0;
}

/* ---- checks ---- */

typedef struct check {
    const mesh_conf *conf;
    mesh_conf_problem *problem;
    void *arg;
    size_t found;
} check;

static void report(check *c, const char *format, ...) __attribute__((format(printf, 2, 3)));

static void report(check *c, const char *format, ...)
{
    char what[512];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(what, sizeof what, format, args);
    va_end(args);
    c->found++;
    c->problem(c->arg, what);
}

/* Counts the nodes of a role in a region, or in all if that is NULL. Of the stores, only those of `shard` count. */
static size_t count(const mesh_conf *conf, mesh_role role, uint32_t shard, const char *region)
{
    size_t n = 0;
    for (size_t i = 0; i < mesh_conf_nodes(conf); i++) {
        const mesh_node_conf *node = mesh_conf_node(conf, (mesh_peer)i);
        n += node->role == role && (role != MESH_STORE || node->shard == shard) &&
             (region == NULL || strcmp(node->region, region) == 0);
    }
    return n;
}

static void check_loss(check *c, const char *region)
{
    for (uint32_t shard = 0; shard < mesh_conf_shards(c->conf); shard++) {
        const size_t here = count(c->conf, MESH_STORE, shard, region), all = count(c->conf, MESH_STORE, shard, NULL);
        if (2 * here > all) {
            report(c,
                   "region %s: has %zu of the %zu stores of shard %u, so its loss would stop the shard; place them "
                   "1+1+1 or 2+2+1 in three regions",
                   region, here, all, shard);
            break;
        }
    }
    static const mesh_role roles[] = { MESH_ROUTER, MESH_EDGE, MESH_PUSH };
    for (size_t i = 0; i < sizeof roles / sizeof *roles; i++) {
        const size_t here = count(c->conf, roles[i], 0, region);
        if (here > 0 && here == count(c->conf, roles[i], 0, NULL)) {
            report(c, "region %s: its loss would leave no %s node; add one in another region", region,
                   mesh_role_name(roles[i]));
        }
    }
}

static void check_losses(check *c)
{
    for (size_t i = 0; i < mesh_conf_nodes(c->conf); i++) {
        const char *region = mesh_conf_node(c->conf, (mesh_peer)i)->region;
        size_t first = 0;
        while (strcmp(mesh_conf_node(c->conf, (mesh_peer)first)->region, region) != 0) {
            first++;
        }
        if (first == i && region[0] != '\0') {
            check_loss(c, region);
        }
    }
}

static void check_home(check *c, const char *home, size_t rank)
{
    if (!mesh_conf_name_valid(home)) {
        report(c, "cluster.home_regions: word %zu is not a region name ([a-z0-9-])", rank + 1);
        return;
    }
    if (rank_of(c->conf, home) != rank) {
        report(c, "cluster.home_regions: lists %s twice", home);
        return;
    }
    if (count(c->conf, MESH_ROUTER, 0, home) == 0) {
        report(c, "cluster.home_regions: region %s has no router", home);
    }
    for (uint32_t shard = 0; shard < mesh_conf_shards(c->conf); shard++) {
        if (count(c->conf, MESH_STORE, shard, home) == 0) {
            report(c, "cluster.home_regions: region %s has no store of shard %u", home, shard);
            return;
        }
    }
}

size_t mesh_regions_check(const mesh_conf *conf, mesh_conf_problem *problem, void *arg)
{
    check c = { .conf = conf, .problem = problem, .arg = arg };
    if (mesh_regions_homes(conf) == 0) {
        return 0;
    }
    for (size_t i = 0; i < mesh_conf_nodes(conf); i++) {
        const mesh_node_conf *node = mesh_conf_node(conf, (mesh_peer)i);
        if (node->role != MESH_OPERATOR && node->region[0] == '\0') {
            report(&c, "node %s: has no region, which cluster.home_regions requires", node->name);
        }
    }
    if (c.found > 0) {
        return c.found;
    }
    char home[MESH_NODE_NAME_MAX + 2];
    for (size_t rank = 0; home_at(conf, rank, home); rank++) {
        check_home(&c, home, rank);
    }
    if (mesh_conf_int(conf, "store.balance_leaders_s") == 0) {
        report(&c, "cluster.home_regions: leaders cannot move to a home region while store.balance_leaders_s is 0");
    }
    check_losses(&c);
    return c.found;
}

void mesh_regions_warn(const mesh_conf *conf, mesh_conf_problem *warn, void *arg)
{
    const mesh_node_conf *first = NULL;
    for (size_t i = 0; i < mesh_conf_nodes(conf) && mesh_regions_homes(conf) == 0; i++) {
        const mesh_node_conf *node = mesh_conf_node(conf, (mesh_peer)i);
        if (node->role != MESH_STORE || node->region[0] == '\0') {
            continue;
        }
        if (first == NULL) {
            first = node;
        } else if (mesh_regions_differ(first, node)) {
            check_losses(&(check){ .conf = conf, .problem = warn, .arg = arg });
            return;
        }
    }
}
