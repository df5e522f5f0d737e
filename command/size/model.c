#include "command/size/model.h"

#include <math.h>

#define NODES_SEARCHED 1000000
#define MACHINES_SEARCHED 1e15 /* a double still holds every whole number up to this one */
/* A store's two write buffers each grow to an eighth of its data, within these bounds (store.write_buffer_mib). */
#define WRITE_BUFFER_SHARE 8
#define WRITE_BUFFER_MIN (64 * SIZE_MIB)
#define WRITE_BUFFER_MAX (256 * SIZE_MIB)
#define BASE_DAYS 7 /* the longest time between two bases of an archive */

double size_model_cores(const size_role_costs *costs, double rate)
{
    size_point low = { 0, 0 };
    for (const size_point *high = costs->points; high < costs->points + costs->n_points; high++) {
        /* Never let CPU use fall as the rate rises. Such a drop only means that the measured node was waiting for a
         * free core. */
        const double cores = fmax(low.cores, high->cores);
        if (rate <= high->rate) {
            return low.cores + (cores - low.cores) * (rate - low.rate) / (high->rate - low.rate);
        }
        low = (size_point){ high->rate, cores };
    }
    return low.cores * rate / low.rate;
}

/* Returns the rate of messages within one shard that causes a role as much work as the planned messages do. */
static double work_rate(const size_role_costs *costs, const size_plan *p, double shards)
{
    const double crossing = 1 - 1 / shards;
    return p->delivery_rate * (1 + crossing * (costs->cross_shard_factor - 1));
}

/* Returns the cores that one of `nodes` nodes uses for its share of the messages and connections. */
static double node_cores(const size_role_costs *costs, const size_plan *p, double nodes, double shards)
{
    return size_model_cores(costs, work_rate(costs, p, shards) / nodes) + costs->socket_cores * p->sockets / nodes;
}

/* Returns the smallest node count at which each node uses at most `share` of one core. A node runs a single event loop,
 * so it cannot use more than one core. The shards must be counted before the other roles. */
static double nodes_for_cpu(const size_costs *costs, size_role role, const size_plan *p, double share)
{
    unsigned nodes = 1;
    for (; nodes < NODES_SEARCHED; nodes++) {
        const double shards = role == SIZE_LEADER ? nodes : p->tiers[SIZE_LEADER].nodes;
        if (node_cores(&costs->roles[role], p, nodes, shards) <= share) {
            break;
        }
    }
    return nodes;
}

/* Any region may become the home, with the whole ring. The edges of the remaining regions must serve all clients. */
static void add_spare_nodes(const size_input *in, size_plan *p)
{
    size_tier *edges = &p->tiers[SIZE_EDGE];
    edges->for_cpu = SIZE_REGIONS * ceil(edges->for_cpu / (SIZE_REGIONS - 1));
    edges->for_capacity = SIZE_REGIONS * ceil(edges->for_capacity / (SIZE_REGIONS - 1));
    if (in->edges < 1) {
        edges->nodes = fmax(edges->for_cpu, edges->for_capacity);
    }
    p->standbys.nodes = (SIZE_REGIONS - 1) * p->tiers[SIZE_ROUTER].nodes;
}

static void count_nodes(const size_input *in, const size_costs *costs, size_plan *p)
{
    const double share = in->utilization / 100;
    /* A replicated cluster needs a second edge and router to survive the loss of one. With regions, those are in
     * the other regions. */
    const double spare = in->replicas > 1 && !in->regions ? 2 : 1;
    const struct {
        size_role role;
        double fixed, least, capacity;
    } rules[] = {
        { SIZE_LEADER, in->shards, 1, p->history.copy_bytes / (in->shard_gb * 1e9) },
        { SIZE_EDGE, in->edges, spare, p->sockets / (in->edge_sockets * share) },
        { SIZE_ROUTER, in->routers, spare, p->sockets / (in->router_sockets * share) },
    };
    for (size_t r = 0; r < sizeof rules / sizeof *rules; r++) {
        size_tier *t = &p->tiers[rules[r].role];
        t->for_cpu = nodes_for_cpu(costs, rules[r].role, p, share);
        t->for_capacity = ceil(rules[r].capacity);
        t->nodes = rules[r].fixed > 0 ? rules[r].fixed : fmax(rules[r].least, fmax(t->for_cpu, t->for_capacity));
    }
    if (in->regions) {
        add_spare_nodes(in, p);
    }
    p->tiers[SIZE_FOLLOWER].nodes = p->tiers[SIZE_LEADER].nodes * (in->replicas - 1);
    p->replica_bytes = p->history.copy_bytes / p->tiers[SIZE_LEADER].nodes;
}

/* Returns the memory that a store needs because of its size, beyond the measured buffers of a small one. */
static double large_store_bytes(const size_costs *costs, double replica_bytes)
{
    const double write_buffer = fmin(replica_bytes / WRITE_BUFFER_SHARE, WRITE_BUFFER_MAX);
    return replica_bytes * costs->storage.index_share + 2 * fmax(0, write_buffer - WRITE_BUFFER_MIN);
}

/* Returns the frames per second on a router's links to `peers` nodes. `unshared` is that rate if no two messages share
 * a frame. A turn sends one frame on each link for which it has anything, and messages choose their links at random. */
static double frames_to(double peers, double unshared)
{
    const double most = 2 * peers * 1e6 / SIZE_TURN_US;
    return most * (1 - exp(-unshared / most));
}

/* The unit costs include the frames of one link to each role. */
static void add_frames(const size_costs *costs, size_role peer, double per_message, size_plan *p)
{
    size_tier *routers = &p->tiers[SIZE_ROUTER], *peers = &p->tiers[peer];
    const double unshared = per_message * p->delivery_rate / routers->nodes;
    const double extra = routers->nodes * (frames_to(peers->nodes, unshared) - frames_to(1, unshared));
    p->extra_frames += extra;
    routers->frame_cores += extra * costs->links.frame_seconds;
    peers->frame_cores += extra * costs->links.frame_seconds;
}

static void add_resources(const size_input *in, const size_costs *costs, size_plan *p)
{
    const double edges = p->tiers[SIZE_EDGE].nodes, routers = p->tiers[SIZE_ROUTER].nodes + p->standbys.nodes,
                 shards = p->tiers[SIZE_LEADER].nodes;
    const double links[SIZE_ROLES] = { routers, edges + shards * in->replicas, routers + in->replicas - 1,
                                       routers + in->replicas - 1 };
    for (size_role r = 0; r < SIZE_ROLES; r++) {
        const size_role_costs *c = &costs->roles[r];
        size_tier *t = &p->tiers[r];
        /* Divide the load among the nodes of this role. For followers, divide it among the shards instead, because
         * each follower handles all of its shard's load. */
        const double parts = r == SIZE_FOLLOWER ? shards : t->nodes;
        t->cores = t->nodes * (node_cores(c, p, parts, shards) + c->link_cores * links[r]) + t->frame_cores;
        t->memory_bytes = t->nodes * (c->base_bytes + c->socket_bytes * p->sockets / parts +
                                      fmin(c->buffer_bytes, c->message_bytes * p->history.stored / parts));
        if (r == SIZE_LEADER || r == SIZE_FOLLOWER) {
            t->memory_bytes += t->nodes * large_store_bytes(costs, p->replica_bytes);
            t->purge_cores = t->nodes * p->purge.cores;
            t->cores += t->purge_cores;
        }
        t->network_bytes_s = t->nodes * c->network_bytes * work_rate(c, p, shards) / parts;
        p->total.nodes += t->nodes;
        p->total.frame_cores += t->frame_cores;
        p->total.purge_cores += t->purge_cores;
        p->total.cores += t->cores;
        p->total.memory_bytes += t->memory_bytes;
        p->total.network_bytes_s += t->network_bytes_s;
    }
    p->standbys.cores = p->standbys.nodes * costs->roles[SIZE_ROUTER].link_cores * links[SIZE_ROUTER];
    p->standbys.memory_bytes = p->standbys.nodes * costs->roles[SIZE_ROUTER].base_bytes;
    p->total.nodes += p->standbys.nodes;
    p->total.cores += p->standbys.cores;
    p->total.memory_bytes += p->standbys.memory_bytes;
}

static size_costs with_tls(const size_costs *plain)
{
    size_costs costs = *plain;
    size_role_costs *edge = &costs.roles[SIZE_EDGE];
    for (size_t i = 0; i < edge->n_points; i++) {
        edge->points[i].cores *= costs.tls.message_cpu_factor;
    }
    edge->socket_cores *= costs.tls.socket_cpu_factor;
    edge->socket_bytes += costs.tls.socket_bytes;
    edge->network_bytes += costs.tls.network_bytes;
    return costs;
}

/* Returns the cores and memory of the home region, with `replicas` stores of each shard, after another region's loss.
 */
static size_tier home_region(const size_input *in, const size_plan *p, double replicas)
{
    const double parts[SIZE_ROLES] = { [SIZE_EDGE] = 1.0 / (SIZE_REGIONS - 1),
                                       [SIZE_ROUTER] = 1,
                                       [SIZE_LEADER] = 1,
                                       [SIZE_FOLLOWER] = (replicas - 1) / (in->replicas - 1) };
    size_tier home = { 0 };
    for (size_role r = 0; r < SIZE_ROLES; r++) {
        home.cores += parts[r] * p->tiers[r].cores;
        home.memory_bytes += parts[r] * p->tiers[r].memory_bytes;
    }
    return home;
}

/* Followers apply a visit's writes, so they read as well. */
static void count_visits(const size_input *in, const size_costs *costs, size_plan *p)
{
    const size_storage_costs *c = &costs->storage;
    const double new_share = in->new_devices / 100;
    p->visit_rate = in->users * in->visits / SIZE_DAY_S * in->peak;
    p->visit_reads.leader = (1 - new_share) * c->returning_device.leader + new_share * c->new_device.leader;
    p->visit_reads.follower = (1 - new_share) * c->returning_device.follower + new_share * c->new_device.follower;
}

/* The memory that the nodes leave is the page cache. */
static double uncached_share(const size_input *in, const size_plan *p, double machines)
{
    const double cache_bytes = fmax(0, machines * in->machine_memory_gb * 1e9 - p->total.memory_bytes);
    return p->disk_bytes > cache_bytes ? 1 - cache_bytes / p->disk_bytes : 0;
}

static double region_count(const size_input *in)
{
    return in->regions ? SIZE_REGIONS : 1;
}

/* Returns the stores of each shard in the home region, which is the whole cluster without --regions. */
static double home_replicas(const size_input *in)
{
    return ceil(in->replicas / region_count(in));
}

/* Returns the most stores on one machine, if each region has `machines`. */
static double machine_stores(const size_input *in, const size_plan *p, double machines)
{
    return ceil(p->tiers[SIZE_LEADER].nodes * home_replicas(in) / machines);
}

/* Returns the IOPS that the busiest machine needs, if each region has `machines`. It has its share of the leaders,
 * rounded up. */
static double machine_iops(const size_input *in, const size_plan *p, double machines)
{
    const double shards = p->tiers[SIZE_LEADER].nodes;
    const double leaders = ceil(shards / machines), followers = machine_stores(in, p, machines) - leaders;
    const double shard_visits = p->visit_rate / shards * uncached_share(in, p, region_count(in) * machines);
    const double reads = shard_visits * (leaders * p->visit_reads.leader + followers * p->visit_reads.follower);
    return reads / (in->utilization / 100);
}

/* Returns the machines that each region needs for --machine-iops. A store cannot use the disks of several machines. */
static double machines_for_iops(const size_input *in, const size_plan *p)
{
    double too_few = 0, enough = fmin(p->tiers[SIZE_LEADER].nodes * home_replicas(in), MACHINES_SEARCHED);
    while (enough - too_few > 1) {
        const double machines = floor((too_few + enough) / 2);
        if (machine_iops(in, p, machines) <= in->machine_iops) {
            enough = machines;
        } else {
            too_few = machines;
        }
    }
    return enough;
}

/* With regions, each one gets the machines of the home region. */
static void count_machines(const size_input *in, size_plan *p)
{
    const double share = in->utilization / 100;
    const double regions = region_count(in), replicas = home_replicas(in);
    const size_tier load = in->regions ? home_region(in, p, replicas) : p->total;
    p->for_cores = regions * ceil(load.cores / (in->machine_cores * share));
    p->for_memory = regions * ceil(load.memory_bytes / (in->machine_memory_gb * 1e9 * share));
    p->for_disk = regions * ceil(p->history.copy_bytes * replicas / (in->machine_disk_gb * 1e9 * share));
    if (in->machine_iops > 0) {
        p->for_iops = regions * machines_for_iops(in, p);
    }
    p->fewest_machines = fmax(fmax(p->for_cores, p->for_iops), fmax(p->for_disk, in->replicas));
    p->machine_memory_bytes = load.memory_bytes / floor(p->fewest_machines / regions) / share;
    p->machines = fmax(p->fewest_machines, p->for_memory);
    p->machine_stores = machine_stores(in, p, ceil(p->machines / regions));
    p->machine_iops = machine_iops(in, p, ceil(p->machines / regions));
}

static void count_reads(const size_input *in, size_plan *p)
{
    size_tier *leaders = &p->tiers[SIZE_LEADER], *followers = &p->tiers[SIZE_FOLLOWER];
    p->uncached = uncached_share(in, p, p->machines);
    leaders->disk_reads = p->visit_rate * p->uncached * p->visit_reads.leader;
    followers->disk_reads = p->visit_rate * p->uncached * p->visit_reads.follower * (in->replicas - 1);
    p->total.disk_reads = leaders->disk_reads + followers->disk_reads;
}

/* A new base also starts when the log has outgrown the last one. The archive keeps the newest base from before its
 * window, and expires objects once a day. */
static size_archive plan_archive(const size_input *in, const size_costs *costs, const size_history *h)
{
    const double daily_bytes = in->users * in->messages * costs->storage.archive_bytes;
    double base_days = fmin(BASE_DAYS, in->archive_days);
    if (h->copy_bytes > 0 && daily_bytes * base_days > h->copy_bytes) {
        base_days = h->copy_bytes / daily_bytes;
    }
    size_archive a = { .log_days = in->archive_days + base_days + 1 };
    a.bases = 1 + floor(a.log_days / base_days);
    a.bytes = a.bases * h->copy_bytes + a.log_days * daily_bytes;
    return a;
}

size_plan size_model_plan(const size_input *in, const size_costs *costs)
{
    size_plan p = { .mean_rate = in->users * in->messages / SIZE_DAY_S, .sockets = in->users * in->online / 100 };
    p.peak_rate = in->rate > 0 ? in->rate : p.mean_rate * in->peak;
    p.delivery_rate = p.peak_rate * in->recipients;
    p.history = size_history_of(in, costs);
    p.disk_bytes = p.history.copy_bytes * in->replicas;
    p.index_bytes = p.disk_bytes * costs->storage.index_share;
    if (in->archive_days > 0) {
        p.archive = plan_archive(in, costs, &p.history);
    }
    const size_costs node_costs = in->tls ? with_tls(costs) : *costs;
    count_nodes(in, &node_costs, &p);
    add_frames(costs, SIZE_EDGE, costs->links.edge_frames, &p);
    add_frames(costs, SIZE_LEADER, costs->links.store_frames, &p);
    p.purge = size_upkeep_purge(costs, p.replica_bytes, in->archive_days > 0, SIZE_FORGET_S);
    p.rebuild_s = p.replica_bytes * size_upkeep_copy_s_per_byte(costs);
    add_resources(in, &node_costs, &p);
    count_visits(in, costs, &p);
    count_machines(in, &p);
    count_reads(in, &p);
    return p;
}

size_plan size_model_plan_without_cold(const size_input *in, const size_costs *costs)
{
    size_input local = *in;
    local.cold_days = 0;
    return size_model_plan(&local, costs);
}
