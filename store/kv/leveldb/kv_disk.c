/* Derives the disk reads of a thread from the kernel's accounting, and the state of the tables from LevelDB's. */
#include "store/kv/leveldb/kv_disk.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>

#include "mesh/base/num.h"
#include "store/kv/files/kv_read.h"
#include "store/kv/leveldb/kv_leveldb.h"

#define WINDOW_MS 3000 /* long enough for a sick disk to complete STORE_KV_DISK_BOUND_READS reads */
#define RECENT_MS 2000
#define READS_AVERAGED 64
#define PAGE_SECTORS 8
#define LEVELS 7
#define MEMORY_SHARE 4
/* A table without a descriptor keeps its index and filter in memory, but each read opens its file. */
#define TABLES_WITHOUT_FILE 1000
#define TABLES_MIN 256
#define TABLES_MAX 50000 /* LevelDB's limit */

kv_disk_use store_kv_disk_measure(kv_disk_meter *meter)
{
    struct rusage usage = { 0 };
    (void)getrusage(RUSAGE_THREAD, &usage);
    const kv_disk_meter now = { .sectors = (uint64_t)usage.ru_inblock,
                                .waits = store_kv_read_slow_count(),
                                .tables_opened = store_kv_overrides_tables_opened() };
    /* A thread also waits for the processor, but only a disk read fetches a page. */
    const uint64_t reads = mesh_min((now.sectors - meter->sectors) / PAGE_SECTORS, now.waits - meter->waits);
    const kv_disk_use use = { .reads = reads, .tables_opened = now.tables_opened - meter->tables_opened };
    *meter = now;
    return use;
}

void store_kv_disk_count_job(store_kv *kv, const store_kv_job *job)
{
    kv_disk *disk = &kv->disk;
    disk->warming_reads += job->disk_reads;
    disk->tables_opened += job->tables_opened;
    if (job->disk_reads > 0) {
        disk->read_us = mesh_average(disk->read_us, job->us / job->disk_reads, READS_AVERAGED);
        disk->recent_read_us = mesh_min(disk->read_us, job->us / job->disk_reads);
        disk->queued_read_us = store_kv_job_queued_read_us(job);
        disk->recent_until = disk->sampled_at + RECENT_MS;
    }
}

void store_kv_disk_sample(store_kv *kv, mesh_ms now)
{
    kv_disk *disk = &kv->disk;
    if (now == disk->sampled_at) {
        return;
    }
    const kv_disk_use use = store_kv_disk_measure(&disk->meter);
    disk->sampled_at = now;
    disk->loop_reads += use.reads;
    disk->tables_opened += use.tables_opened;
    const uint64_t reads = disk->loop_reads + disk->warming_reads;
    const bool is_reading = reads - disk->reads_before_window >= STORE_KV_DISK_BOUND_READS;
    if (is_reading) {
        store_kv_warm_start(kv);
        disk->bound_until = now + STORE_KV_DISK_BOUND_MS;
    }
    if (is_reading || now >= disk->window_end) {
        disk->window_end = now + WINDOW_MS;
        disk->reads_before_window = reads;
    }
    disk->is_bound = now < disk->bound_until;
}

/* ---- tables ---- */

static uint64_t count_tables(const kv_database *base)
{
    uint64_t tables = 0;
    for (unsigned level = 0; level < LEVELS; level++) {
        char name[64];
        (void)snprintf(name, sizeof name, "leveldb.num-files-at-level%u", level);
        char *value = leveldb_property_value(base->db, name);
        tables += value != NULL ? strtoull(value, NULL, 10) : 0;
        leveldb_free(value);
    }
    return tables;
}

void store_kv_disk_open(store_kv *kv)
{
    (void)store_kv_disk_measure(&kv->disk.meter);
    kv->disk.tables_at_open = count_tables(&kv->base);
}

store_kv_disk_counts store_kv_disk_counted(store_kv *kv)
{
    const kv_disk *disk = &kv->disk;
    const kv_database *base = &kv->base;
    store_kv_disk_counts counts = { .loop_reads = disk->loop_reads,
                                    .warming_reads = disk->warming_reads,
                                    .read_us = disk->read_us,
                                    .tables = count_tables(base),
                                    .tables_max = base->tables_max };
    /* LevelDB's thread opens each table that it writes, so a reader is the first to open only the older ones. */
    counts.reopens = disk->tables_opened - mesh_min(disk->tables_opened, disk->tables_at_open);
    const uint64_t bytes = store_kv_size(kv, 0, KV_LAST_PREFIX);
    const uint64_t open_bytes = counts.tables > counts.tables_max ? bytes / counts.tables * counts.tables_max : bytes;
    const uint64_t memtable = base->write_buffer * store_kv_memtable_factor(base, bytes, store_kv_free_bytes(kv));
    counts.memory_needed = base->block_cache + 2 * memtable + store_kv_format_memory(base, open_bytes);
    return counts;
}

int store_kv_disk_tables_max(uint64_t memory, uint64_t table_memory, uint64_t files)
{
    const uint64_t by_memory = memory / MEMORY_SHARE / table_memory;
    const uint64_t by_files = TABLES_WITHOUT_FILE + files / STORE_KV_READ_FILES_SHARE;
    return (int)mesh_min(mesh_max(mesh_min(by_memory, by_files), TABLES_MIN), TABLES_MAX);
}
