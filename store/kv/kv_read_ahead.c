/* Keeps a list of the mapped tables, and follows each thread's runs of adjacent blocks. */
#include "store/kv/kv_read_ahead.h"

#include <pthread.h>
#include <stdint.h>
#include <sys/mman.h>
#include <unistd.h>

#include "mesh/num.h"

#define KIB ((size_t)1024)
#define TABLES_MAX 1024    /* LevelDB's limit applies to the whole process */
#define RUNS 32            /* a compaction merges up to 13 inputs, and checksums its output in between */
#define RUN_GAP (16 * KIB) /* a run skips the blocks that are in LevelDB's block cache */
#define RUN_MIN (24 * KIB) /* a shorter run, such as a page of history, gets no read-ahead */
#define WINDOW_MAX (2048 * KIB)
#define LARGE_BLOCK (12 * KIB) /* an index, a filter or a long message, which should not be read page by page */
#define ADVICE_MAX (128 * KIB) /* the kernel may ignore the part of one request beyond the disk's read-ahead size */

typedef struct span {
    uintptr_t from, to;
} span;

typedef struct run {
    uintptr_t origin; /* the first block */
    span last;        /* the latest block */
    span requested;
    uint64_t used; /* orders the runs by their latest block */
} run;

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static span tables[TABLES_MAX];
static size_t n_tables;

static _Thread_local run runs[RUNS];
static _Thread_local uint64_t blocks;

void store_kv_read_ahead_mapped(const void *table, size_t size)
{
    pthread_mutex_lock(&lock);
    if (n_tables < TABLES_MAX && madvise((void *)(uintptr_t)table, size, MADV_RANDOM) == 0) {
        tables[n_tables++] = (span){ (uintptr_t)table, (uintptr_t)table + size };
    }
    pthread_mutex_unlock(&lock);
}

void store_kv_read_ahead_unmapped(const void *address)
{
    pthread_mutex_lock(&lock);
    for (size_t i = 0; i < n_tables; i++) {
        if (tables[i].from == (uintptr_t)address) {
            tables[i] = tables[--n_tables];
            break;
        }
    }
    pthread_mutex_unlock(&lock);
}

/* Returns an empty span if the address is in no table. */
static span table_at(uintptr_t address)
{
    span found = { 0, 0 };
    pthread_mutex_lock(&lock);
    for (size_t i = 0; i < n_tables && found.to == 0; i++) {
        if (tables[i].from <= address && address < tables[i].to) {
            found = tables[i];
        }
    }
    pthread_mutex_unlock(&lock);
    return found;
}

/* Starts to read the part of `wanted` that is in the same table as `block`. Does not wait for the disk. */
static void request(uintptr_t block, span wanted)
{
    const span table = table_at(block);
    const uintptr_t to = mesh_min(wanted.to, table.to);
    uintptr_t at = mesh_max(wanted.from, table.from);
    for (at -= at % (uintptr_t)getpagesize(); at < to; at += ADVICE_MAX) {
        (void)madvise((void *)at, mesh_min(to - at, ADVICE_MAX), MADV_WILLNEED);
    }
}

/* Returns the run that the block continues, or else replaces the least recently used run with a new one. */
static run *run_of(span block)
{
    run *oldest = runs;
    for (run *r = runs; r < runs + RUNS; r++) {
        if (block.from <= r->last.to + RUN_GAP && r->last.from <= block.to + RUN_GAP) {
            return r;
        }
        if (r->used < oldest->used) {
            oldest = r;
        }
    }
    *oldest = (run){ .origin = block.from, .requested = block };
    return oldest;
}

/* The window grows with the run, so a run that ends has wasted at most as many bytes as it has used. The next request
 * starts when half of the window is left, so that the disk works while the thread does. A compaction reads its
 * inputs to their ends, so it gets the whole window at once. */
static void continue_run(run *r, span block, bool is_compaction)
{
    const bool forward = block.from >= r->origin;
    const size_t length = forward ? block.from - r->origin : r->origin - block.from;
    const size_t window = is_compaction ? WINDOW_MAX : mesh_min(length, WINDOW_MAX);
    if (window < RUN_MIN) {
        return;
    }
    if (forward && r->requested.to < block.to + window / 2) {
        request(block.from, (span){ mesh_max(r->requested.to, block.from), block.to + window });
        r->requested.to = block.to + window;
    } else if (!forward && r->requested.from > block.from - window / 2) {
        request(block.from, (span){ block.from - window, mesh_min(r->requested.from, block.to) });
        r->requested.from = block.from - window;
    }
}

void store_kv_read_ahead_block(const void *bytes, size_t size, bool is_compaction)
{
    const span block = { (uintptr_t)bytes, (uintptr_t)bytes + size };
    if (size >= LARGE_BLOCK) {
        request(block.from, block);
    }
    run *r = run_of(block);
    r->last = block;
    r->used = ++blocks;
    continue_run(r, block, is_compaction);
}
