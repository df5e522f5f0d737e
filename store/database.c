/* Creates the manager of a store's database, and forwards link events to the core. store/database_lifecycle.c opens and
 * closes the database. */
#include "store/database.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/os/file.h"
#include "mesh/os/log.h"
#include "mesh/wire/fault.h"
#include "store/apply/message_types.h"
#include "store/apply/model/metrics.h"
#include "store/database_priv.h"
#include "store/kv/leveldb/kv_disk.h"
#include "store/kv/leveldb/kv_format.h"
#include "store/kv/leveldb/kv_warm.h"

/* Bytes that the path buffer must have left after the database path, for the suffixes that store/kv/ appends to it. */
#define BESIDE_MAX 64

#define DISK_READS_HELP "Reads that waited for the disk. Those on the event loop delay all requests."

static const mesh_stat_info stat_infos[STATS] = {
    [STAT_FREE] = { "parley_store_free_bytes", "Free space on the database's disk.", MESH_GAUGE, NULL },
    [STAT_USED] = { "parley_store_disk_used_bytes",
                    "Used space on the disk that holds the database, counting all files on that disk.", MESH_GAUGE,
                    NULL },
    [STAT_LOW] = { "parley_store_space_low", "1 if writes are rejected due to low disk space.", MESH_GAUGE, NULL },
    [STAT_OPEN] = { "parley_store_open", "1 if the database is open.", MESH_GAUGE, NULL },
    [STAT_FULLS] = { "parley_store_disk_fulls_total", "Writes that failed because the disk was full.", MESH_COUNTER,
                     NULL },
    [STAT_ANSWERED_FULL] = { "parley_store_refused_closed_total", "Requests rejected while the database was closed.",
                             MESH_COUNTER, NULL },
    [STAT_QUARANTINES] = { "parley_store_quarantines_total", "Times this replica's data was quarantined.", MESH_COUNTER,
                           NULL },
    [STAT_LOST] = { "parley_store_lost",
                    "1 if the data was quarantined and the replica has not rejoined its group yet.", MESH_GAUGE, NULL },
    [STAT_DISK_BOUND] = { "parley_store_disk_bound", "1 if reads have waited for the disk in the last minute.",
                          MESH_GAUGE, NULL },
    [STAT_LOOP_READS] = { "parley_store_disk_reads_total", DISK_READS_HELP, MESH_COUNTER, "thread=\"loop\"" },
    [STAT_WARMING_READS] = { "parley_store_disk_reads_total", DISK_READS_HELP, MESH_COUNTER, "thread=\"warming\"" },
    [STAT_READ_US] = { "parley_store_disk_read_seconds", "Time of a warming thread's disk read, as a moving average.",
                       MESH_GAUGE_US, NULL },
    [STAT_TABLES] = { "parley_store_table_files", "Table files of the database.", MESH_GAUGE, NULL },
    [STAT_TABLES_MAX] = { "parley_store_table_files_limit", "Table files that may be open.", MESH_GAUGE, NULL },
    [STAT_OLD_FORMAT] = { "parley_store_table_old_format_bytes",
                          "Size of the table files that remain to be rewritten in the current format.", MESH_GAUGE,
                          NULL },
    [STAT_REOPENS] = { "parley_store_table_reopens_total",
                       "Times that a closed table file was opened again, as a lower bound.", MESH_COUNTER, NULL },
    [STAT_MEMORY] = { "parley_store_memory_bytes", "This store's share of the memory.", MESH_GAUGE, NULL },
    [STAT_MEMORY_NEEDED] = { "parley_store_memory_needed_bytes", "Memory for LevelDB's buffers and open tables.",
                             MESH_GAUGE, NULL },
};

/* ---- link events ---- */

static void refuse(store_database *d, mesh_peer to, const Mesh__Msg *msg)
{
    store_kind kind = store_message_type_of(msg)->kind;
    if (msg->corr == 0 || (kind != STORE_KIND_READ && kind != STORE_KIND_WRITE)) {
        return;
    }
    Mesh__Fault fault = MESH__FAULT__INIT;
    fault.code = d->alone ? FAULT_DISK_FULL : FAULT_NOT_LEADER;
    fault.after_ms = mesh_fault_get(fault.code)->after_ms;
    fault.detail = d->disk_full ? FAULT_DETAIL_DISK_FULL : "";
    MESH_MSG(answer, FAULT, fault, &fault);
    answer.corr = msg->corr;
    answer.trace = msg->trace;
    mesh_out_put(d->out, to, &answer);
    mesh_stats_add(d->stats, STAT_ANSWERED_FULL, 1);
}

void store_database_message(store_database *d, mesh_peer from, const Mesh__Msg *msg, mesh_slice packed, mesh_time now)
{
    if (d->core != NULL) {
        store_core_message(d->core, from, msg, packed, now, d->out);
    } else {
        refuse(d, from, msg);
    }
}

void store_database_up(store_database *d, mesh_peer peer, uint64_t boot, mesh_time now)
{
    d->boots[peer] = boot;
    if (d->core != NULL) {
        store_core_up(d->core, peer, boot, now, d->out);
    }
}

void store_database_nodes_added(store_database *d, mesh_time now)
{
    mesh_peer stores[MESH_REPLICAS_MAX];
    d->alone = mesh_conf_stores(d->conf, d->node->shard, stores) == 1;
    if (d->core != NULL) {
        store_core_nodes_added(d->core, now, d->out);
    }
}

void store_database_down(store_database *d, mesh_peer peer, mesh_time now)
{
    d->boots[peer] = 0;
    if (d->core != NULL) {
        store_core_down(d->core, peer, now, d->out);
    }
}

static void count_disk(const store_database *d)
{
    const store_kv_disk_counts counts = store_kv_disk_counted(d->kv);
    mesh_stats_set(d->stats, STAT_DISK_BOUND, store_kv_is_disk_bound(d->kv));
    mesh_stats_set(d->stats, STAT_LOOP_READS, counts.loop_reads);
    mesh_stats_set(d->stats, STAT_WARMING_READS, counts.warming_reads);
    mesh_stats_set(d->stats, STAT_READ_US, counts.read_us);
    mesh_stats_set(d->stats, STAT_TABLES, counts.tables);
    mesh_stats_set(d->stats, STAT_TABLES_MAX, counts.tables_max);
    mesh_stats_set(d->stats, STAT_OLD_FORMAT, store_kv_format_old_bytes(d->kv));
    mesh_stats_set(d->stats, STAT_REOPENS, counts.reopens);
    mesh_stats_set(d->stats, STAT_MEMORY_NEEDED, counts.memory_needed);
}

void store_database_print_stats(const store_database *d, mesh_buf *out)
{
    if (d->core != NULL) {
        count_disk(d);
        mesh_stats_print(store_core_stats(d->core), d->node->name, out);
        store_core_print_group(d->core, out);
    }
    mesh_stats_print(d->stats, d->node->name, out);
    store_cold_workers_print_stats(d->cold, d->node->name, out);
}

void store_database_print_facts(const store_database *d, mesh_buf *out)
{
    const size_t quarantines = mesh_min(store_kv_quarantines(d->path), STORE_QUARANTINES_MAX);
    const uint64_t free_bytes = store_kv_free_bytes(d->kv);
    const uint64_t kept_free = (uint64_t)mesh_conf_int(d->conf, "store.free_min_mib") << 20;
    mesh_buf_printf(out, "quarantines_left=%zu\ntable_bytes=%" PRIu64 "\nusable_bytes=%" PRIu64 "\n",
                    STORE_QUARANTINES_MAX - quarantines, store_kv_table_bytes(d->kv),
                    free_bytes - mesh_min(free_bytes, kept_free));
}

int store_database_status(const store_database *d)
{
    return d->status;
}

uint64_t store_database_elections(const store_database *d)
{
    return mesh_stats_get(d->core_stats, STORE_M_ELECTIONS);
}

store_core *store_database_core(const store_database *d)
{
    return d->core;
}

mesh_out *store_database_out(const store_database *d)
{
    return d->out;
}

const char *store_database_path(const store_database *d)
{
    return d->path;
}

bool store_database_lacks_space(const store_database *d)
{
    return d->disk_full || d->space_low;
}

/* ---- creation and destruction ---- */

static bool find_path(store_database *d)
{
    const char *dir = mesh_conf_str(d->conf, "store.path");
    int n = snprintf(d->path, sizeof d->path, "%s/%s", dir, d->node->name);
    const char *reason = NULL;
    if (dir[0] == '\0') {
        reason = "the path is empty";
    } else if (n <= 0 || (size_t)n + BESIDE_MAX >= sizeof d->path) {
        reason = "the path is too long";
    } else if (mesh_file_make_dirs(dir) != MESH_OK) {
        reason = strerror(errno);
    }
    if (reason != NULL) {
        mesh_log(MESH_ERROR, "store_path_refused", "store.path=%s reason=%s", dir, reason);
    }
    return reason == NULL;
}

mesh_err store_database_new(const mesh_conf *conf, mesh_peer self, mesh_loop *loop, const mesh_peer_levels *peers,
                            const mesh_distances *distances, store_database **database_p)
{
    mesh_peer stores[MESH_REPLICAS_MAX];
    store_database *d = mesh_alloc(sizeof *d);
    d->conf = conf;
    d->self = self;
    d->node = mesh_conf_node(conf, self);
    d->loop = loop;
    d->peers = peers;
    d->distances = distances;
    d->alone = mesh_conf_stores(conf, d->node->shard, stores) == 1;
    d->boots = mesh_alloc(mesh_conf_peers(conf) * sizeof *d->boots);
    d->out = mesh_out_new(mesh_conf_peers(conf));
    d->stats = mesh_stats_new(stat_infos, STATS);
    d->core_stats = store_metrics_new();
    if (!find_path(d) || store_cold_workers_new(conf, loop, &d->cold) != MESH_OK) {
        store_database_destroy(&d);
        return MESH_IO;
    }
    store_database_load_generations(d);
    *database_p = d;
    return MESH_OK;
}

void store_database_destroy(store_database **database_p)
{
    store_database *d = *database_p;
    if (d == NULL) {
        return;
    }
    store_database_stop(d);
    store_cold_workers_destroy(&d->cold);
    mesh_out_destroy(&d->out);
    mesh_stats_destroy(&d->stats);
    mesh_stats_destroy(&d->core_stats);
    free(d->boots);
    free(d);
    *database_p = NULL;
}
