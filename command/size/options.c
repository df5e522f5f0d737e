#include "command/size/options.h"

#include <math.h>
#include <stdlib.h>

#include "command/node/args.h"
#include "edge/listener.h"
#include "mesh/conf/conf.h"
#include "mesh/os/system.h"

typedef struct number_option {
    const char *name, *value_name, *help;
    size_t offset; /* in size_input */
    double fallback, min, max;
    bool whole;
} number_option;

#define AT(field) offsetof(size_input, field)
static const number_option numbers[] = {
    { "users", "N", "daily users, such as 20000 or 50e6 (required)", AT(users), 0, 1, 1e10, true },
    { "messages", "N", "messages that a user sends per day (default: 40)", AT(messages), 40, 0, 1e6, false },
    { "visits", "N", "times per day that a user logs in and opens a chat (default: 10)", AT(visits), 10, 0, 1e4,
      false },
    { "new-devices", "PERCENT", "visits from a device without stored chats, which must load them (default: 10)",
      AT(new_devices), 10, 0, 100, false },
    { "peak", "FACTOR", "peak rate as a multiple of the mean rate (default: 5)", AT(peak), 5, 1, 1000, false },
    { "online", "PERCENT", "connections at the peak per 100 users (default: 25)", AT(online), 25, 0, 1000, false },
    { "recipients", "N", "mean number of recipients of a message (default: 1)", AT(recipients), 1, 1, 1000, false },
    { "size", "BYTES", "mean size of a message body (default: 80)", AT(body), 80, 1, 1e6, false },
    { "chat-messages", "N", "mean number of messages in a chat (default: 540)", AT(chat_messages), 540, 1, 1e9, false },
    { "chat-days", "N", "days from the first message of a chat to its last (default: 90)", AT(chat_days), 90, 0.01,
      36500, false },
    { "untimed-ids", "PERCENT", "messages whose client_msg_id is not a current ULID or UUIDv7 (default: 10)",
      AT(untimed_ids), 10, 0, 100, false },
    { "days", "N", "days of history to keep (default: 365)", AT(days), 365, 0, 36500, false },
    { "cold-days", "N", "the setting cold.after_days; 0 plans without cold storage (default: 35)", AT(cold_days), 35, 0,
      36500, true },
    { "archive-days", "N", "the setting backup.keep_days; 0 plans without an archive (default: 14)", AT(archive_days),
      14, 0, 36500, true },
    { "search-bytes", "BYTES", "search index per message; 0 if store.search_index is off (default: the unit cost)",
      AT(search_bytes), -1, 0, 14, false },
    { "rate", "N", "messages per second at the peak (default: calculated)", AT(rate), 0, 1, 1e9, false },
    { "stored", "N", "messages in the history, none of them in cold storage (default: calculated)", AT(stored), 0, 1,
      1e16, true },
    { "replicas", "N", "stores per shard: 1, 3 or 5 (default: 3)", AT(replicas), 3, 1, 5, true },
    { "edges", "N", "number of edges (default: calculated)", AT(edges), 0, 1, 1e6, true },
    { "routers", "N", "number of routers (default: calculated)", AT(routers), 0, 1, 1e6, true },
    { "shards", "N", "number of shards (default: calculated)", AT(shards), 0, 1, 1e6, true },
    { "utilization", "PERCENT", "share of each node and machine that the peak may use (default: 60)", AT(utilization),
      60, 1, 100, false },
    { "edge-sockets", "N", "the setting edge.max_sockets (default: 100000)", AT(edge_sockets), 1e5, 1, 1e8, true },
    { "router-sockets", "N", "the setting router.sessions_max (default: 1000000)", AT(router_sockets), 1e6, 1, 1e9,
      true },
    { "shard-gb", "GB", "largest size of one replica (default: 1000)", AT(shard_gb), 1000, 1, 1e6, false },
    { "machine-cores", "N", "cores of one machine (default: 32)", AT(machine_cores), 32, 1, 4096, true },
    { "machine-memory", "GB", "memory of one machine (default: 128)", AT(machine_memory_gb), 128, 0.1, 1e6, false },
    { "machine-disk", "GB", "disk space of one machine (default: 16000)", AT(machine_disk_gb), 16000, 1, 1e7, false },
    { "machine-iops", "N", "disk IOPS of one machine (default: unlimited)", AT(machine_iops), 0, 1, 1e9, false },
};
#define N_NUMBERS (sizeof numbers / sizeof *numbers)

static bool parse_number(const number_option *n, const char *text, size_input *in)
{
    if (text != NULL && !cmd_args_unambiguous(n->name, text)) {
        return false;
    }
    char *end = NULL;
    double value = text != NULL ? strtod(text, &end) : n->fallback;
    bool in_range = value >= n->min && value <= n->max; /* false for NaN */
    if (text != NULL && (end == text || *end != '\0' || !in_range || (n->whole && value > floor(value)))) {
        cmd_args_fail("--%s is '%s'; use a %snumber from %g to %g", n->name, text, n->whole ? "whole " : "", n->min,
                      n->max);
        return false;
    }
    *(double *)(void *)((char *)in + n->offset) = value;
    return true;
}

bool size_options_parse(size_options *o, int argc, char **argv, int *exit_code)
{
    const char *texts[N_NUMBERS] = { 0 }, *json = NULL, *print_costs = NULL, *tls = NULL, *regions = NULL;
    cmd_option options[N_NUMBERS + 6] = { 0 };
    *o = (size_options){ 0 };
    for (size_t i = 0; i < N_NUMBERS; i++) {
        options[i] = (cmd_option){ numbers[i].name, numbers[i].value_name, numbers[i].help, &texts[i] };
    }
    options[N_NUMBERS] = (cmd_option){ "tls", NULL, "the edges terminate TLS (default: a proxy does)", &tls };
    options[N_NUMBERS + 1] =
        (cmd_option){ "costs", "FILE", "your own unit costs (default: the built-in ones)", &o->costs };
    options[N_NUMBERS + 2] = (cmd_option){ "print-costs", NULL, "print the unit costs as JSON and exit", &print_costs };
    options[N_NUMBERS + 3] = (cmd_option){ "json", NULL, "print the result as JSON", &json };
    options[N_NUMBERS + 4] =
        (cmd_option){ "regions", NULL, "span three regions, and survive the loss of one; --routers is then per region",
                      &regions };
    const cmd_args args = {
        .usage = "parley size --users N [options]",
        .about = "Calculates the nodes, machines, memory, disk and network that a workload needs, from measured unit "
                 "costs.\nIt shows the arithmetic, and names the limits that the cluster passes, the earliest first.",
        .options = options,
    };
    if (cmd_args_parse(&args, argc, argv, exit_code) < 0) {
        return false;
    }
    *exit_code = CMD_EXIT_USAGE;
    o->input.tls = tls != NULL;
    o->input.regions = regions != NULL;
    o->json = json != NULL;
    o->print_costs = print_costs != NULL;
    for (size_t i = 0; i < N_NUMBERS; i++) {
        if (!parse_number(&numbers[i], texts[i], &o->input)) {
            return false;
        }
    }
    if (o->input.users < 1 && !o->print_costs) {
        cmd_args_fail("--users is required (usage: %s)", args.usage);
        return false;
    }
    if (o->input.cold_days > 0 && o->input.cold_days < MESH_COLD_AFTER_DAYS_MIN) {
        cmd_args_fail("--cold-days is %g; use 0, or at least %d", o->input.cold_days, MESH_COLD_AFTER_DAYS_MIN);
        return false;
    }
    const size_t tls_sockets = edge_listener_capacity(MESH_SYSTEM_FILES_MAX, true);
    if (o->input.tls && o->input.edge_sockets > (double)tls_sockets) {
        cmd_args_fail("--edge-sockets is %.0f; with --tls, an edge has file descriptors for at most %zu",
                      o->input.edge_sockets, tls_sockets);
        return false;
    }
    if (o->input.regions && o->input.replicas < 3) {
        cmd_args_fail("--regions needs 3 or 5 replicas");
        return false;
    }
    if ((unsigned)o->input.replicas % 2 == 0) {
        cmd_args_fail("--replicas is %g; use 1, 3 or 5", o->input.replicas);
        return false;
    }
    return true;
}
