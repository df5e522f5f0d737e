/* Turns off the compactions that LevelDB starts after point reads (seek compactions).
 *
 * LevelDB counts the reads that consult more than one SSTable, and compacts an SSTable after about one such read per
 * 16 KiB of its size. A read counts even if the Bloom filter rules the SSTable out. Every new message causes such a
 * read, because it looks up a deduplication key that does not exist. A large store would therefore compact
 * continuously.
 *
 * LevelDB has no option for this, so the linker redirects the calls of leveldb::Version::UpdateStats to the function
 * below (see the Makefile). Compactions that are triggered by a level's size or by long scans still run. */
#include <stdbool.h>

#define UPDATE_STATS "__wrap__ZN7leveldb7Version11UpdateStatsERKNS0_8GetStatsE"

__attribute__((used)) bool store_kv_seek_compaction_is_due(void *version, const void *stats) __asm__(UPDATE_STATS);

bool store_kv_seek_compaction_is_due(void *version, const void *stats)
{
    (void)version;
    (void)stats;
    return false;
}
