#include "command/size/ceilings.h"

#include <assert.h>
#include <math.h>
#include <stdio.h>

#include "mesh/conf/conf.h"

#define VERIFY_DAYS 30                             /* the default of cold.verify_days */
#define VERIFY_DAILY_BYTES (256 * 1024 * SIZE_MIB) /* per shard */

/* How the daily pass of cold storage counts its work (store/cold/). */
#define PASS_RATE 6000.0    /* the default of cold.pass_rate */
#define PASS_SCAN_ROWS 7    /* adjacent rows of chats or blocks that count as one */
#define PASS_ALL_DAYS 7     /* it reads the waiting messages of all chats once in this many days */
#define PASS_ROW_BYTES 4096 /* verifying this much counts as one row */

#define RETENTION_SCAN_S 3600      /* the default of store.retention_scan_s */
#define RETENTION_SCAN_RATE 4000.0 /* chats and users per second (store/leader/retention_scan.h) */

/* The limit that a store derives from store.max_open_files = 0, for tables of format 2 (store/kv/leveldb/kv_disk.h). */
#define TABLE_BYTES (32 * SIZE_MIB)
#define TABLE_BYTES_PER_MEMORY_BYTE (64.0 / 4)
#define TABLES_MIN 256
#define TABLES_MAX 50000

static size_ceiling open_tables(const size_input *in, const size_plan *p)
{
    const double stores = ceil(p->tiers[SIZE_LEADER].nodes * in->replicas / p->machines);
    const double derived = floor(in->machine_memory_gb * 1e9 / stores * TABLE_BYTES_PER_MEMORY_BYTE / TABLE_BYTES);
    const double needed = ceil(p->replica_bytes / TABLE_BYTES);
    size_ceiling c = { .name = "open_tables",
                       .effect = "reads must reopen table files",
                       .replica_bytes = fmin(fmax(derived, TABLES_MIN), TABLES_MAX) * TABLE_BYTES };
    if (needed > TABLES_MAX) {
        (void)snprintf(c.remedy, sizeof c.remedy, "A store keeps at most %d of its %.0f tables open; use more shards.",
                       TABLES_MAX, needed);
    } else {
        (void)snprintf(c.remedy, sizeof c.remedy, "Set store.max_open_files to at least %.0f.", needed);
    }
    return c;
}

/* Returns the ceiling of a job that needs `s_per_byte` of store.forget_s for each byte of a replica. */
static size_ceiling purge_period(const char *name, const char *effect, double s_per_byte, const size_plan *p)
{
    size_ceiling c = { .name = name, .effect = effect, .replica_bytes = SIZE_FORGET_S / s_per_byte };
    (void)snprintf(c.remedy, sizeof c.remedy, "Set store.forget_s to at least %.0f.",
                   ceil(p->replica_bytes * s_per_byte));
    return c;
}

typedef double measure(const size_input *in, const size_history *h); /* something that grows with the history */

static double copy_bytes(const size_input *in, const size_history *h)
{
    (void)in;
    return h->copy_bytes;
}

static double cold_bytes(const size_input *in, const size_history *h)
{
    (void)in;
    return h->cold_bytes;
}

/* Returns the rows that the daily passes of all shards count on the last day. */
static double pass_rows(const size_input *in, const size_history *h)
{
    if (h->cold == 0) {
        return 0;
    }
    const double scans = (h->chats + h->blocks) / PASS_SCAN_ROWS, weekly = (2 * h->chats + h->waiting) / PASS_ALL_DAYS;
    const double offloads = 2 * in->users * in->messages; /* a message is read, and later committed */
    return scans + weekly + offloads + (h->blocks + h->cold_bytes / PASS_ROW_BYTES) / VERIFY_DAYS;
}

static double chats_and_users(const size_input *in, const size_history *h)
{
    return h->chats + in->users;
}

/* Returns the first day on which the measure exceeds the limit. That must be so on the last day. */
static double first_day_above(const size_input *in, const size_costs *costs, measure *measured, double limit)
{
    size_input then = *in;
    double below = -1, above = ceil(in->days);
    while (above - below > 1) {
        then.days = floor((below + above) / 2);
        const size_history h = size_history_of(&then, costs);
        if (measured(&then, &h) > limit) {
            above = then.days;
        } else {
            below = then.days;
        }
    }
    return above;
}

/* Returns the size of a replica when the measure exceeds `limit` per shard, or INFINITY if it never does. */
static double replica_bytes_at(const size_input *in, const size_costs *costs, const size_plan *p, measure *measured,
                               double limit)
{
    const double shards = p->tiers[SIZE_LEADER].nodes;
    if (measured(in, &p->history) <= shards * limit) {
        return INFINITY;
    }
    size_input then = *in;
    /* The middle of that day, so that its end is the first one beyond the ceiling. */
    then.days = fmax(0, first_day_above(in, costs, measured, shards * limit) - 0.5);
    return size_history_of(&then, costs).copy_bytes / shards;
}

static size_ceiling cold_verification(const size_input *in, const size_costs *costs, const size_plan *p)
{
    size_ceiling c = { .name = "cold_verification",
                       .effect = "the verification of cold storage is late",
                       .replica_bytes = replica_bytes_at(in, costs, p, cold_bytes, VERIFY_DAYS * VERIFY_DAILY_BYTES) };
    (void)snprintf(c.remedy, sizeof c.remedy, "Set cold.verify_days to at least %.0f.",
                   ceil(p->history.cold_bytes / p->tiers[SIZE_LEADER].nodes / VERIFY_DAILY_BYTES));
    return c;
}

static size_ceiling cold_pass(const size_input *in, const size_costs *costs, const size_plan *p)
{
    size_ceiling c = { .name = "cold_pass",
                       .effect = "the daily pass of cold storage takes over a day",
                       .replica_bytes = replica_bytes_at(in, costs, p, pass_rows, PASS_RATE * SIZE_DAY_S) };
    (void)snprintf(c.remedy, sizeof c.remedy, "Set cold.pass_rate to at least %.0f.",
                   ceil(pass_rows(in, &p->history) / p->tiers[SIZE_LEADER].nodes / SIZE_DAY_S));
    return c;
}

static size_ceiling retention_scan(const size_input *in, const size_costs *costs, const size_plan *p)
{
    const double rows = RETENTION_SCAN_RATE * RETENTION_SCAN_S;
    size_ceiling c = { .name = "retention_scan",
                       .effect = "messages expire late",
                       .replica_bytes = replica_bytes_at(in, costs, p, chats_and_users, rows) };
    (void)snprintf(c.remedy, sizeof c.remedy, "Set store.retention_scan_s to at least %.0f.",
                   ceil(chats_and_users(in, &p->history) / p->tiers[SIZE_LEADER].nodes / RETENTION_SCAN_RATE));
    return c;
}

static void add_if_passed(size_ceilings *list, const size_plan *p, size_ceiling c)
{
    if (p->replica_bytes <= c.replica_bytes) {
        return;
    }
    assert(list->n < SIZE_CEILINGS_MAX);
    size_t at = list->n++;
    for (; at > 0 && list->passed[at - 1].replica_bytes > c.replica_bytes; at--) {
        list->passed[at] = list->passed[at - 1];
    }
    list->passed[at] = c;
}

size_ceilings size_ceilings_of(const size_input *in, const size_costs *costs, const size_plan *p)
{
    const double purge_s_per_byte = size_upkeep_purge_s_per_byte();
    size_ceilings list = { 0 };
    if (p->total.nodes > MESH_NODES_MAX) {
        add_if_passed(&list, p,
                      (size_ceiling){ .name = "nodes",
                                      .effect = "the cluster has too many nodes",
                                      .remedy = "Use fewer and larger nodes, or several clusters." });
    }
    add_if_passed(&list, p, open_tables(in, p));
    add_if_passed(&list, p, purge_period("purge", "deleted text can stay on disk too long", purge_s_per_byte, p));
    add_if_passed(&list, p, retention_scan(in, costs, p));
    add_if_passed(&list, p, cold_pass(in, costs, p));
    add_if_passed(&list, p, cold_verification(in, costs, p));
    if (in->archive_days > 0) {
        const double s_per_byte = size_upkeep_base_s_per_byte(costs);
        add_if_passed(&list, p, purge_period("archive_base", "a purge can abort an archive base", s_per_byte, p));
    }
    for (size_ceiling *c = list.passed; c < list.passed + list.n; c++) {
        c->day = first_day_above(in, costs, copy_bytes, c->replica_bytes * p->tiers[SIZE_LEADER].nodes);
    }
    return list;
}
