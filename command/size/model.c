#include "command/size/model.h"

#include <math.h>

#define NODES_SEARCHED 1000000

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

/* Returns the cores that one of `nodes` nodes uses for its share of the messages and connections. */
static double node_cores(const size_role_costs *costs, const size_plan *p, double nodes)
{
    return size_model_cores(costs, p->delivery_rate / nodes) + costs->socket_cores * p->sockets / nodes;
}

/* Returns the smallest node count at which each node uses at most `share` of one core. A node runs a single event loop,
 * so it cannot use more than one core. */
static double nodes_for_cpu(const size_role_costs *costs, const size_plan *p, double share)
{
    unsigned nodes = 1;
    while (nodes < NODES_SEARCHED && node_cores(costs, p, nodes) > share) {
        nodes++;
    }
    return nodes;
}

static void count_nodes(const size_input *in, const size_costs *costs, size_plan *p)
{
    const double share = in->utilization / 100;
    /* A replicated cluster needs a second edge and router to survive the loss of one. */
    const double spare = in->replicas > 1 ? 2 : 1;
    const struct {
        double fixed, least, capacity;
    } rules[] = {
        [SIZE_EDGE] = { in->edges, spare, p->sockets / (in->edge_sockets * share) },
        [SIZE_ROUTER] = { in->routers, spare, p->sockets / (in->router_sockets * share) },
        [SIZE_LEADER] = { in->shards, 1, p->copy_bytes / (in->shard_gb * 1e9) },
    };
    for (size_role r = SIZE_EDGE; r <= SIZE_LEADER; r++) {
        size_tier *t = &p->tiers[r];
        t->for_cpu = nodes_for_cpu(&costs->roles[r], p, share);
        t->for_capacity = ceil(rules[r].capacity);
        t->nodes = rules[r].fixed > 0 ? rules[r].fixed : fmax(rules[r].least, fmax(t->for_cpu, t->for_capacity));
    }
    p->tiers[SIZE_FOLLOWER].nodes = p->tiers[SIZE_LEADER].nodes * (in->replicas - 1);
}

static void add_resources(const size_input *in, const size_costs *costs, size_plan *p)
{
    const double edges = p->tiers[SIZE_EDGE].nodes, routers = p->tiers[SIZE_ROUTER].nodes,
                 shards = p->tiers[SIZE_LEADER].nodes;
    const double links[SIZE_ROLES] = { routers, edges + shards * in->replicas, routers + in->replicas - 1,
                                       routers + in->replicas - 1 };
    for (size_role r = 0; r < SIZE_ROLES; r++) {
        const size_role_costs *c = &costs->roles[r];
        size_tier *t = &p->tiers[r];
        /* Divide the load among the nodes of this role. For followers, divide it among the shards instead, because
         * each follower handles all of its shard's load. */
        const double parts = r == SIZE_FOLLOWER ? shards : t->nodes;
        t->cores = t->nodes * (node_cores(c, p, parts) + c->link_cores * links[r]);
        t->memory_bytes = t->nodes * (c->base_bytes + c->socket_bytes * p->sockets / parts +
                                      fmin(c->buffer_bytes, c->message_bytes * p->stored / parts));
        t->network_bytes_s = t->nodes * c->network_bytes * p->delivery_rate / parts;
        p->total.nodes += t->nodes;
        p->total.cores += t->cores;
        p->total.memory_bytes += t->memory_bytes;
        p->total.network_bytes_s += t->network_bytes_s;
    }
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

size_plan size_model_plan(const size_input *in, const size_costs *costs)
{
    size_plan p = { .mean_rate = in->users * in->messages / SIZE_DAY_S, .sockets = in->users * in->online / 100 };
    p.peak_rate = in->rate > 0 ? in->rate : p.mean_rate * in->peak;
    p.delivery_rate = p.peak_rate * in->recipients;
    p.stored = in->stored > 0 ? in->stored : in->users * in->messages * in->days;
    p.message_bytes = costs->disk_message_bytes + fmax(0, in->body - costs->body_bytes);
    if (in->cold_days > 0 && in->stored < 1) { /* --stored says nothing about the age of the messages */
        p.cold_stored = in->users * in->messages * fmax(0, in->days - in->cold_days);
    }
    p.cold_message_bytes = SIZE_COLD_MESSAGE_BYTES + fmax(0, in->body - SIZE_COLD_BODY_BYTES);
    p.cold_bytes = p.cold_stored * p.cold_message_bytes;
    p.copy_bytes = (p.stored - p.cold_stored) * p.message_bytes + p.cold_stored * SIZE_COLD_INDEX_BYTES +
                   p.stored * in->search_bytes + in->users * costs->disk_user_bytes;
    p.disk_bytes = p.copy_bytes * in->replicas;
    const size_costs node_costs = in->tls ? with_tls(costs) : *costs;
    count_nodes(in, &node_costs, &p);
    add_resources(in, &node_costs, &p);
    const double share = in->utilization / 100;
    p.for_cores = ceil(p.total.cores / (in->machine_cores * share));
    p.for_memory = ceil(p.total.memory_bytes / (in->machine_memory_gb * 1e9 * share));
    p.for_disk = ceil(p.disk_bytes / (in->machine_disk_gb * 1e9 * share));
    p.machines = fmax(fmax(p.for_cores, p.for_memory), fmax(p.for_disk, in->replicas));
    return p;
}

size_plan size_model_plan_without_cold(const size_input *in, const size_costs *costs)
{
    size_input local = *in;
    local.cold_days = 0;
    return size_model_plan(&local, costs);
}
