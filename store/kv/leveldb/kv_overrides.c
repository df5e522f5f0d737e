/* Makes the compactions and reads of a large store cheaper in ways for which LevelDB has no options. Also names
 * LevelDB's thread, and counts the tables that it opens.
 *
 * The linker redirects LevelDB's calls of some functions to the functions below (see LEVELDB_WRAP in the Makefile). */
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>

#include "store/kv/files/kv_crc.h"
#include "store/kv/leveldb/kv_leveldb.h"

#define UPDATE_STATS "__wrap__ZN7leveldb7Version11UpdateStatsERKNS0_8GetStatsE"
#define PICK_LEVEL "__wrap__ZN7leveldb7Version26PickLevelForMemTableOutputERKNS_5SliceES3_"
#define MEMTABLE_USAGE "_ZN7leveldb8MemTable22ApproximateMemoryUsageEv"
#define CRC_EXTEND "__wrap__ZN7leveldb6crc32c6ExtendEjPKcm"
#define THREAD_DETACH "_ZNSt6thread6detachEv"
#define FILTER_READER "_ZN7leveldb17FilterBlockReaderC1EPKNS_12FilterPolicyERKNS_5SliceE"

__attribute__((used)) bool store_kv_overrides_seek_compaction_is_due(void *version,
                                                                     const void *stats) __asm__(UPDATE_STATS);
__attribute__((used)) int store_kv_overrides_level_of_new_table(void *version, const void *smallest_key,
                                                                const void *largest_key) __asm__(PICK_LEVEL);
__attribute__((used)) uint32_t store_kv_overrides_crc(uint32_t before, const char *bytes, size_t n) __asm__(CRC_EXTEND);
__attribute__((used)) size_t store_kv_overrides_memtable_usage(void *memtable) __asm__("__wrap_" MEMTABLE_USAGE);
__attribute__((used)) void store_kv_overrides_detach(pthread_t *thread) __asm__("__wrap_" THREAD_DETACH);
__attribute__((used)) void store_kv_overrides_filter_reader(void *reader, const void *policy,
                                                            const void *block) __asm__("__wrap_" FILTER_READER);
/* LevelDB's original functions. */
void real_filter_reader(void *reader, const void *policy, const void *block) __asm__("__real_" FILTER_READER);
size_t real_memtable_usage(void *memtable) __asm__("__real_" MEMTABLE_USAGE);
void real_detach(pthread_t *thread) __asm__("__real_" THREAD_DETACH);

static _Atomic pthread_t compaction_thread; /* LevelDB has one per process */
static _Atomic uint64_t compacted;
static _Thread_local uint64_t memtable_factor = 1;
static _Thread_local uint64_t tables_opened;

/* Replaces Version::UpdateStats, so that point reads never start a compaction.
 *
 * LevelDB counts the reads that consult more than one SSTable, and compacts an SSTable after about one such read per
 * 16 KiB of its size. A read counts even if the Bloom filter rules the SSTable out. Every new message causes such a
 * read, because it looks up a deduplication key that does not exist. A large store would therefore compact
 * continuously.
 *
 * Compactions that are triggered by a level's size or by long scans still run. */
bool store_kv_overrides_seek_compaction_is_due(void *version, const void *stats)
{
    (void)version;
    (void)stats;
    return false;
}

/* Replaces Version::PickLevelForMemTableOutput, so that every new table starts at level 0. LevelDB collects four
 * tables there and merges them into the deeper levels together.
 *
 * If levels 0 and 1 are empty, LevelDB would put a new table directly at level 1. Level 1 is limited to 10 MiB, which
 * is less than one full write buffer produces. The table would therefore be merged with all of level 2 at once. That
 * leaves levels 0 and 1 empty again, so the same would happen to every later table. */
int store_kv_overrides_level_of_new_table(void *version, const void *smallest_key, const void *largest_key)
{
    (void)version;
    (void)smallest_key;
    (void)largest_key;
    return 0;
}

/* Replaces crc32c::Extend with a function that has the same results. A compaction computes the checksum of every block
 * that it reads or writes, and Debian's LevelDB does that without the processor's CRC instructions.
 *
 * These calls also show that a compaction advances. */
uint32_t store_kv_overrides_crc(uint32_t before, const char *bytes, size_t n)
{
    const bool is_block = before == 0; /* not a record of a log */
    if (is_block && pthread_equal(pthread_self(), compaction_thread) != 0) {
        atomic_fetch_add_explicit(&compacted, 1, memory_order_relaxed);
    }
    return store_kv_crc_of(before, bytes, n);
}

uint64_t store_kv_overrides_compacted(void)
{
    return atomic_load_explicit(&compacted, memory_order_relaxed);
}

void store_kv_overrides_scale_memtable(uint64_t factor)
{
    memtable_factor = factor;
}

/* Replaces MemTable::ApproximateMemoryUsage. Before each write, LevelDB compares the result with its write buffer size
 * to decide whether the memtable is full. That size is fixed while the database is open, so this function scales the
 * usage down instead. */
size_t store_kv_overrides_memtable_usage(void *memtable)
{
    return (size_t)(real_memtable_usage(memtable) / memtable_factor);
}

/* Replaces std::thread::detach, which LevelDB calls once, for its background thread. A std::thread consists of its
 * pthread_t. */
void store_kv_overrides_detach(pthread_t *thread)
{
    (void)pthread_setname_np(*thread, "store-leveldb");
    compaction_thread = *thread;
    real_detach(thread);
}

/* Replaces the constructor of FilterBlockReader, which runs once each time that a table is opened. */
void store_kv_overrides_filter_reader(void *reader, const void *policy, const void *block)
{
    tables_opened++;
    real_filter_reader(reader, policy, block);
}

uint64_t store_kv_overrides_tables_opened(void)
{
    return tables_opened;
}
