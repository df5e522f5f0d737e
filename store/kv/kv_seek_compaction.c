/* Turns off the compactions that LevelDB starts after point reads (seek compactions).
 *
 * LevelDB counts the reads that consult more than one SSTable, and compacts a table after about one such read per
 * 16 KiB of its size. It counts a read even if the Bloom filter rules the table out. Every new message looks up a
 * deduplication key that does not exist, so a large store would compact continuously.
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
