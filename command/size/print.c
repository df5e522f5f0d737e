#include "command/size/print.h"

#include <math.h>
#include <stdio.h>

#include "command/size/ceilings.h"
#include "mesh/base/id.h"
#include "mesh/conf/conf.h"

#define AMOUNT_MAX 32
#define CORES_SHOWN 0.1 /* the links and the purge get no line if they need less */
#define WEEK_S (7 * SIZE_DAY_S)

/* Formats `value` with three significant digits and an SI prefix, such as "1.23 GB". Returns `text`. */
static const char *scaled(char text[AMOUNT_MAX], double value, const char *unit)
{
    static const char *const prefixes[] = { "", "k", "M", "G", "T", "P", "E" };
    size_t i = 0;
    for (; value >= 999.5 && i + 1 < sizeof prefixes / sizeof *prefixes; i++) {
        value /= 1000;
    }
    (void)snprintf(text, AMOUNT_MAX, "%.3g%s%s%s", value, unit[0] != '\0' ? " " : "", prefixes[i], unit);
    return text;
}

#define AMOUNT(value, unit) scaled((char[AMOUNT_MAX]){ 0 }, value, unit)
#define COUNT(value) AMOUNT(value, "")
#define BYTES(value) AMOUNT(value, "B")

static void put_workload(const size_input *in, const size_plan *p, mesh_buf *out)
{
    mesh_buf_printf(out, "mean rate  %s users x %g messages / 86400 s = %s messages/s\n", COUNT(in->users),
                    in->messages, COUNT(p->mean_rate));
    if (in->rate > 0) {
        mesh_buf_printf(out, "peak rate  %s messages/s (--rate)", COUNT(p->peak_rate));
    } else {
        mesh_buf_printf(out, "peak rate  %s x %g = %s messages/s", COUNT(p->mean_rate), in->peak, COUNT(p->peak_rate));
    }
    mesh_buf_printf(out, "; x %g recipients = %s deliveries/s\n", in->recipients, COUNT(p->delivery_rate));
    mesh_buf_printf(out, "sockets    %s users x %g%% = %s\n", COUNT(in->users), in->online, COUNT(p->sockets));
    if (in->stored > 0) {
        mesh_buf_printf(out, "history    %s messages (--stored)\n", COUNT(p->history.stored));
    } else {
        mesh_buf_printf(out, "history    %s messages a day x %g days = %s messages\n", COUNT(in->users * in->messages),
                        in->days, COUNT(p->history.stored));
    }
    mesh_buf_printf(out, "chats      %s messages / %g = %s chats\n", COUNT(p->history.stored), in->chat_messages,
                    COUNT(p->history.chats));
}

static void put_term(double count, const char *what, double unit_bytes, mesh_buf *out)
{
    if (count > 0) {
        mesh_buf_printf(out, " + %s %s x %s", COUNT(count), what, BYTES(unit_bytes));
    }
}

static void put_disk(const size_input *in, const size_costs *costs, const size_plan *p, mesh_buf *out)
{
    const size_history *h = &p->history;
    mesh_buf_printf(out, "disk       %s messages x %s", COUNT(h->local), BYTES(h->message_bytes));
    put_term(h->hashes, "hashes", costs->storage.hash_bytes, out);
    put_term(h->blocks, "blocks", costs->storage.block_bytes, out);
    put_term(h->indexed, "indexed", h->search_bytes, out);
    mesh_buf_puts(out, "\n          ");
    put_term(h->chats, "chats", costs->storage.chat_bytes, out);
    put_term(in->users, "users", costs->disk_user_bytes, out);
    mesh_buf_printf(out, " = %s;\n           x %g replicas = %s\n", BYTES(h->copy_bytes), in->replicas,
                    BYTES(p->disk_bytes));
    mesh_buf_printf(out, "indexes    %s x %.3g%% = %s of memory for open tables\n", BYTES(p->disk_bytes),
                    100 * costs->storage.index_share, BYTES(p->index_bytes));
}

static void put_archive(const size_input *in, const size_costs *costs, const size_plan *p, mesh_buf *out)
{
    mesh_buf_printf(out, "archive    %.0f bases x %s + %.3g days x %s messages x %s = %s\n", p->archive.bases,
                    BYTES(p->history.copy_bytes), p->archive.log_days, COUNT(in->users * in->messages),
                    BYTES(costs->storage.archive_bytes), BYTES(p->archive.bytes));
}

static void put_visit(const size_input *in, double returning, double new_device, double mean, mesh_buf *out)
{
    mesh_buf_printf(out, "%g%% returning devices x %g + %g%% new devices x %g = %.1f reads", 100 - in->new_devices,
                    returning, in->new_devices, new_device, mean);
}

static void put_reads(const size_input *in, const size_costs *costs, const size_plan *p, mesh_buf *out)
{
    const size_storage_costs *c = &costs->storage;
    const size_tier *leaders = &p->tiers[SIZE_LEADER], *followers = &p->tiers[SIZE_FOLLOWER];
    mesh_buf_puts(out, "per visit  leader: ");
    put_visit(in, c->returning_device.leader, c->new_device.leader, p->visit_reads.leader, out);
    if (followers->nodes > 0) {
        mesh_buf_puts(out, "\n           follower: ");
        put_visit(in, c->returning_device.follower, c->new_device.follower, p->visit_reads.follower, out);
    }
    mesh_buf_printf(
        out, "\ndisk reads %s visits/s x (%.1f + %g x %.1f) reads x %.0f%% uncached = %s/s, or %s/s per machine\n",
        COUNT(p->visit_rate), p->visit_reads.leader, in->replicas - 1, p->visit_reads.follower, 100 * p->uncached,
        COUNT(p->total.disk_reads), COUNT(p->total.disk_reads / fmin(p->machines, leaders->nodes + followers->nodes)));
    if (followers->disk_reads > 0) {
        mesh_buf_printf(out, "           %s/s per leader, and %s/s per follower\n",
                        COUNT(leaders->disk_reads / leaders->nodes), COUNT(followers->disk_reads / followers->nodes));
    }
}

static bool needs_local_ssds(const size_plan *p)
{
    return p->machine_iops > SIZE_VOLUME_IOPS;
}

static void put_ssds(const size_plan *p, mesh_buf *out)
{
    if (needs_local_ssds(p)) {
        mesh_buf_printf(out, "ssd        The busiest machine needs %s IOPS. Above %s, use local SSDs.\n",
                        COUNT(p->machine_iops), COUNT(SIZE_VOLUME_IOPS));
    }
}

static void put_purge(const size_input *in, const size_costs *costs, const size_plan *p, mesh_buf *out)
{
    if (p->total.purge_cores < CORES_SHOWN) {
        return;
    }
    mesh_buf_printf(out, "purge      %s x %.3g rewrites x %.3g s/GB / %.0f s (store.forget_s) = %.1f cores",
                    BYTES(p->disk_bytes), p->purge.rounds * SIZE_PURGE_WRITES, 1e9 * costs->storage.purge_byte_seconds,
                    p->purge.period_s, p->total.purge_cores);
    if (p->purge.period_s < WEEK_S) {
        const size_purge weekly = size_upkeep_purge(costs, p->replica_bytes, in->archive_days > 0, WEEK_S);
        mesh_buf_printf(out, ", or %.1f at a week", weekly.cores * p->tiers[SIZE_LEADER].nodes * in->replicas);
    }
    mesh_buf_puts(out, "\n");
}

static void put_duration(double seconds, mesh_buf *out)
{
    if (seconds < 3600) {
        mesh_buf_printf(out, "%.0f min", ceil(seconds / 60));
    } else {
        mesh_buf_printf(out, "%.1f h", seconds / 3600);
    }
}

static void put_replacement(const size_input *in, const size_costs *costs, const size_plan *p, mesh_buf *out)
{
    if (in->replicas < 2) {
        mesh_buf_puts(out, "replace    With one replica, a lost machine must be restored from a backup.\n");
        return;
    }
    mesh_buf_printf(out, "replace    %s of rows / %s = ", BYTES(p->replica_bytes * costs->storage.row_factor),
                    AMOUNT(SIZE_COPY_BYTES_S, "B/s"));
    put_duration(p->rebuild_s, out);
    mesh_buf_puts(out, " per machine");
    if (p->machine_stores > 1) {
        mesh_buf_printf(out, ", with %.0f stores at once (%s)", p->machine_stores,
                        AMOUNT(8 * p->machine_stores * SIZE_COPY_BYTES_S, "bit/s"));
    }
    mesh_buf_puts(out, "\n");
}

static void put_links(const size_costs *costs, const size_plan *p, mesh_buf *out)
{
    if (p->total.frame_cores < CORES_SHOWN) {
        return;
    }
    mesh_buf_printf(
        out, "links      %s more frames/s x 2 ends x %g us = %.1f cores (a model, checked only with simulated cores)\n",
        COUNT(p->extra_frames), 1e6 * costs->links.frame_seconds, p->total.frame_cores);
    if (p->tiers[SIZE_LEADER].nodes > 1) {
        mesh_buf_printf(out, "           Set cluster.turn_us to %d, or the nodes need more cores than this plan.\n",
                        SIZE_TURN_US);
    }
}

static void put_cold(const size_input *in, const size_costs *costs, const size_plan *p, mesh_buf *out)
{
    const size_plan local = size_model_plan_without_cold(in, costs);
    const size_history *h = &p->history;
    mesh_buf_printf(out, "cold       %s messages older than %g days x %s", COUNT(h->cold), in->cold_days,
                    BYTES(h->cold_message_bytes));
    put_term(h->packed, "indexed", h->search_bytes, out);
    mesh_buf_printf(out, " = %s in cold storage\n", BYTES(h->cold_bytes));
    mesh_buf_printf(out, "           %s old messages stay in the stores, because their chats are short or slow\n",
                    COUNT(h->waiting));
    mesh_buf_printf(out,
                    "           saves %.0f of %.0f nodes, %.0f of %.0f machines and %s of disk (see --cold-days 0)\n",
                    local.total.nodes - p->total.nodes, local.total.nodes, local.machines - p->machines, local.machines,
                    BYTES(local.disk_bytes - p->disk_bytes));
}

static void put_tls(const size_tls_costs *tls, mesh_buf *out)
{
    mesh_buf_printf(
        out, "tls        edge CPU x %g per message and x %g per socket; + %s per socket, + %s per message\n",
        tls->message_cpu_factor, tls->socket_cpu_factor, BYTES(tls->socket_bytes), BYTES(tls->network_bytes));
}

static void put_counts(const size_input *in, const size_plan *p, mesh_buf *out)
{
    const char *const names[] = { "edges", "routers", "shards" };
    const double fixed[] = { in->edges, in->routers, in->shards }, sockets[] = { in->edge_sockets, in->router_sockets };
    mesh_buf_puts(out, "\n");
    for (size_role r = SIZE_EDGE; r <= SIZE_LEADER; r++) {
        const size_tier *t = &p->tiers[r];
        mesh_buf_printf(out, "%-10s %.0f%s: %.0f for CPU at %g%% of a core each, %.0f for ", names[r], t->nodes,
                        fixed[r] > 0 ? " (fixed)" : "", t->for_cpu, in->utilization, t->for_capacity);
        if (r == SIZE_LEADER) {
            mesh_buf_printf(out, "data at %s each\n", BYTES(in->shard_gb * 1e9));
        } else {
            mesh_buf_printf(out, "sockets at %g%% of %s each\n", in->utilization, COUNT(sockets[r]));
        }
    }
    if (in->regions) {
        mesh_buf_printf(out,
                        "regions    %d: each has %.0f of the %.0f routers and the machines to be the home; any %d have "
                        "enough edges\n",
                        SIZE_REGIONS, p->tiers[SIZE_ROUTER].nodes, p->tiers[SIZE_ROUTER].nodes + p->standbys.nodes,
                        SIZE_REGIONS - 1);
    }
    mesh_buf_printf(out, "machines   %.0f: %.0f for CPU, %.0f for memory, %.0f for disk, %g to separate the replicas",
                    p->machines, p->for_cores, p->for_memory, p->for_disk, in->replicas);
    if (in->machine_iops > 0) {
        mesh_buf_printf(out, ", %.0f for %s IOPS each", p->for_iops, COUNT(in->machine_iops));
    }
    mesh_buf_printf(out, "\n           each uses at most %g%% of %g cores, %s of memory and %s of disk\n",
                    in->utilization, in->machine_cores, BYTES(in->machine_memory_gb * 1e9),
                    BYTES(in->machine_disk_gb * 1e9));
    mesh_buf_printf(out, "           on %.0f %s, each needs %s of memory (see --machine-memory)\n", p->fewest_machines,
                    p->fewest_machines > 1 ? "machines" : "machine", BYTES(p->machine_memory_bytes));
}

static void put_tier(const char *name, const size_tier *t, mesh_buf *out)
{
    mesh_buf_printf(out, "%-10s %7.0f %9.1f %10s %17s\n", name, t->nodes, t->cores, BYTES(t->memory_bytes),
                    AMOUNT(t->network_bytes_s * 8, "bit/s"));
}

static void put_warnings(const size_input *in, const size_plan *p, mesh_buf *out)
{
    const double usable_bytes = in->machine_disk_gb * 1e9 * in->utilization / 100;
    if (p->replica_bytes > usable_bytes) {
        mesh_buf_printf(out, "warning    A replica needs %s of disk, but may use %s of a machine; %s.\n",
                        BYTES(p->replica_bytes), BYTES(usable_bytes),
                        in->shards > 0 ? "raise --shards" : "lower --shard-gb");
    }
    const double store_bytes = p->tiers[SIZE_LEADER].memory_bytes / p->tiers[SIZE_LEADER].nodes;
    const double usable_memory_bytes = in->machine_memory_gb * 1e9 * in->utilization / 100;
    if (store_bytes > usable_memory_bytes) {
        mesh_buf_printf(out, "warning    A store needs %s of memory, but may use %s of a machine; %s.\n",
                        BYTES(store_bytes), BYTES(usable_memory_bytes),
                        in->shards > 0 ? "raise --shards" : "lower --shard-gb");
    }
    if (in->machine_iops > 0 && p->machine_iops > in->machine_iops) {
        mesh_buf_printf(out, "warning    A store needs %s IOPS, but a machine has %s; raise --shards.\n",
                        COUNT(p->machine_iops), COUNT(in->machine_iops));
    }
    if (p->total.nodes > MESH_NODES_MAX) {
        mesh_buf_printf(out, "warning    The plan has %.0f nodes, but a cluster can have at most %d.\n", p->total.nodes,
                        MESH_NODES_MAX);
    }
    if (p->tiers[SIZE_LEADER].nodes > MESH_SLOTS) {
        mesh_buf_printf(out, "warning    The plan has more shards than the %d slots; raise --shard-gb.\n", MESH_SLOTS);
    }
    for (size_role r = SIZE_EDGE; r <= SIZE_LEADER; r++) {
        const size_tier *t = &p->tiers[r];
        const double cores = t->cores - t->purge_cores;
        if (t->nodes < t->for_cpu || t->nodes < t->for_capacity) {
            mesh_buf_printf(out, "warning    The fixed number of %ss is too small for this workload.\n",
                            r == SIZE_LEADER ? "shard" : size_costs_roles[r]);
        } else if (fmax(cores - t->frame_cores, t->frame_cores) > t->nodes) {
            mesh_buf_printf(out, "warning    With its links to other nodes, each %s needs %.1f cores.\n",
                            size_costs_roles[r], cores / t->nodes);
        }
    }
}

static void put_ceilings(const size_input *in, const size_costs *costs, const size_plan *p, mesh_buf *out)
{
    const size_ceilings list = size_ceilings_of(in, costs, p);
    for (const size_ceiling *c = list.passed; c < list.passed + list.n; c++) {
        mesh_buf_printf(out, "ceiling    %s", c == list.passed ? "First" : "Then");
        if (c->day > 0) {
            mesh_buf_printf(out, ", on day %.0f", c->day);
        }
        if (c->replica_bytes > 0) {
            mesh_buf_printf(out, ", at %s per replica", BYTES(c->replica_bytes));
        }
        mesh_buf_printf(out, ": %s.\n           %s\n", c->effect, c->remedy);
    }
}

void size_print_text(const size_input *in, const size_costs *costs, const size_plan *p, mesh_buf *out)
{
    put_workload(in, p, out);
    put_disk(in, costs, p, out);
    if (p->history.cold + p->history.waiting > 0) {
        put_cold(in, costs, p, out);
    }
    if (in->archive_days > 0) {
        put_archive(in, costs, p, out);
    }
    if (in->tls) {
        put_tls(&costs->tls, out);
    }
    put_counts(in, p, out);
    put_reads(in, costs, p, out);
    put_ssds(p, out);
    put_links(costs, p, out);
    put_purge(in, costs, p, out);
    put_replacement(in, costs, p, out);
    mesh_buf_printf(out, "\n%-10s %7s %9s %10s %17s\n", "at peak", "nodes", "cores", "memory", "network in+out");
    for (size_role r = 0; r < SIZE_ROLES; r++) {
        put_tier(size_costs_roles[r], &p->tiers[r], out);
    }
    if (in->regions) {
        put_tier("standby", &p->standbys, out);
    }
    put_tier("total", &p->total, out);
    mesh_buf_printf(out, "\ncosts      %s\n", costs->source);
    put_warnings(in, p, out);
    put_ceilings(in, costs, p, out);
}

static void put_json_tier(const char *name, const size_tier *t, mesh_buf *out)
{
    mesh_buf_printf(out, ",\"%s\":{\"nodes\":%.0f,\"cores\":%.6g,\"memory_bytes\":%.0f,\"network_bytes_per_s\":%.0f",
                    name, t->nodes, t->cores, t->memory_bytes, t->network_bytes_s);
    mesh_buf_printf(out, ",\"disk_reads_per_s\":%.0f}", t->disk_reads);
}

static void put_json_ceilings(const size_ceilings *list, mesh_buf *out)
{
    mesh_buf_puts(out, ",\"ceilings\":[");
    for (const size_ceiling *c = list->passed; c < list->passed + list->n; c++) {
        mesh_buf_printf(out, "%s{\"name\":\"%s\",\"day\":%.0f,\"replica_bytes\":%.0f}", c == list->passed ? "" : ",",
                        c->name, c->day, c->replica_bytes);
    }
    mesh_buf_puts(out, "]");
}

void size_print_json(const size_input *in, const size_costs *costs, const size_plan *p, mesh_buf *out)
{
    mesh_buf_printf(out, "{\"peak_messages_per_s\":%.6g,\"sockets\":%.0f,\"disk_bytes\":%.0f,\"machines\":%.0f",
                    p->peak_rate, p->sockets, p->disk_bytes, p->machines);
    const size_plan local = size_model_plan_without_cold(in, costs);
    mesh_buf_printf(out, ",\"cold_bytes\":%.0f,\"without_cold\":{\"nodes\":%.0f,\"disk_bytes\":%.0f,\"machines\":%.0f}",
                    p->history.cold_bytes, local.total.nodes, local.disk_bytes, local.machines);
    mesh_buf_printf(out, ",\"exceeds_node_limit\":%s", p->total.nodes > MESH_NODES_MAX ? "true" : "false");
    for (size_role r = 0; r < SIZE_ROLES; r++) {
        put_json_tier(size_costs_roles[r], &p->tiers[r], out);
    }
    if (in->regions) {
        put_json_tier("standby", &p->standbys, out);
    }
    put_json_tier("total", &p->total, out);
    mesh_buf_printf(out, ",\"machines_for\":{\"cpu\":%.0f,\"memory\":%.0f,\"disk\":%.0f", p->for_cores, p->for_memory,
                    p->for_disk);
    if (in->machine_iops > 0) {
        mesh_buf_printf(out, ",\"iops\":%.0f", p->for_iops);
    }
    mesh_buf_puts(out, "}");
    mesh_buf_printf(out, ",\"fewest_machines\":{\"count\":%.0f,\"memory_bytes_each\":%.0f}", p->fewest_machines,
                    p->machine_memory_bytes);
    mesh_buf_printf(out, ",\"disk_reads_per_s\":%.0f,\"archive_bytes\":%.0f", p->total.disk_reads, p->archive.bytes);
    mesh_buf_printf(out, ",\"frame_cores\":%.6g", p->total.frame_cores);
    mesh_buf_printf(out, ",\"purge_cores\":%.6g,\"purge_period_s\":%.0f", p->total.purge_cores, p->purge.period_s);
    mesh_buf_printf(out, ",\"iops_per_machine\":%.0f,\"needs_local_ssds\":%s", p->machine_iops,
                    needs_local_ssds(p) ? "true" : "false");
    if (in->replicas > 1) {
        mesh_buf_printf(out, ",\"replace_machine_s\":%.0f", p->rebuild_s);
    }
    const size_ceilings ceilings = size_ceilings_of(in, costs, p);
    put_json_ceilings(&ceilings, out);
    mesh_buf_puts(out, "}\n");
}
