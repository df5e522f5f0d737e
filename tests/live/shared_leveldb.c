/* Lets the command run with the shared LevelDB library, whose calls the linker cannot replace. That build reads table
 * files independently of our changes to LevelDB, and always writes format 1. */
#include <stdlib.h>

#include "store/kv/leveldb/kv_leveldb.h"

/* ---- LevelDB's internals, which the shared library does not export ---- */

static void ignore_limit(int tables)
{
    (void)tables;
}

#define IGNORED(name, symbol) void name(int tables) __asm__(symbol) __attribute__((alias("ignore_limit")))
IGNORED(set_map_limit, "_ZN7leveldb18EnvPosixTestHelper20SetReadOnlyMMapLimitEi");
IGNORED(set_file_limit, "_ZN7leveldb18EnvPosixTestHelper18SetReadOnlyFDLimitEi");

/* Only our replacements call the functions below, and the library calls no replacement. */
static void unreachable_call(void)
{
    abort();
}

#define UNUSED(name, symbol) void name(void) __asm__(symbol) __attribute__((alias("unreachable_call")))
UNUSED(memtable_usage, "_ZN7leveldb8MemTable22ApproximateMemoryUsageEv");
UNUSED(filter_reader, "_ZN7leveldb17FilterBlockReaderC1EPKNS_12FilterPolicyERKNS_5SliceE");
UNUSED(block_new, "_ZN7leveldb12BlockBuilderC1EPKNS_7OptionsE");
UNUSED(block_size, "_ZNK7leveldb12BlockBuilder19CurrentSizeEstimateEv");
UNUSED(filters_next, "_ZN7leveldb18FilterBlockBuilder10StartBlockEm");
UNUSED(filters_finish, "_ZN7leveldb18FilterBlockBuilder6FinishEv");

/* ---- replacements that keep a database in format 1 ---- */

__attribute__((used)) void ignore_format_file(kv_database *base,
                                              const char *path) __asm__("__wrap_store_kv_format_open");
__attribute__((used)) mesh_err keep_format(kv_database *base,
                                           const char *path) __asm__("__wrap_store_kv_format_choose");
__attribute__((used)) void rewrite_nothing(store_kv *kv, uint64_t spare_bytes,
                                           mesh_ms now) __asm__("__wrap_store_kv_format_tick");

void ignore_format_file(kv_database *base, const char *path)
{
    (void)base;
    (void)path;
}

mesh_err keep_format(kv_database *base, const char *path)
{
    (void)base;
    (void)path;
    return MESH_OK;
}

void rewrite_nothing(store_kv *kv, uint64_t spare_bytes, mesh_ms now)
{
    (void)kv;
    (void)spare_bytes;
    (void)now;
}
