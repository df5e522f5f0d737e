/* An index has one key per block, which separates the block from the next. That key is short if the block ends between
 * two owners. A key's owner is its table, slot and first ID: one chat's entries, or one user's inbox.
 *
 * The linker redirects LevelDB's calls to the functions below (see LEVELDB_WRAP in the Makefile). A leveldb::Slice has
 * the layout of a mesh_slice, and a leveldb_options_t consists of its leveldb::Options. */
#include "store/kv/files/kv_table_blocks.h"

#include <leveldb/c.h>
#include <stdatomic.h>
#include <string.h>

#include "mesh/base/num.h"
#include "store/kv/key.h"

#define BLOCK_MIN 8192u         /* a block ends between two owners after this size, or anywhere at twice this size */
#define DEDUPE_BLOCK_MIN 16384u /* usually, only retries read these blocks */
#define INDEX_RESTART_KEYS 16   /* consecutive index keys that share their prefixes */
#define FILTER_SHIFT 5          /* one filter covers 64 KiB of the file instead of 2 KiB */

#define BLOCK_NEW "_ZN7leveldb12BlockBuilderC1EPKNS_7OptionsE"
#define BLOCK_SIZE "_ZNK7leveldb12BlockBuilder19CurrentSizeEstimateEv"
#define TABLE_ADD "_ZN7leveldb12TableBuilder3AddERKNS_5SliceES3_"
#define TABLE_FLUSH "_ZN7leveldb12TableBuilder5FlushEv"
#define FILTERS_NEXT "_ZN7leveldb18FilterBlockBuilder10StartBlockEm"
#define FILTERS_FINISH "_ZN7leveldb18FilterBlockBuilder6FinishEv"

__attribute__((used)) void store_kv_table_blocks_new(void *block,
                                                     leveldb_options_t *options) __asm__("__wrap_" BLOCK_NEW);
__attribute__((used)) size_t store_kv_table_blocks_size(void *block) __asm__("__wrap_" BLOCK_SIZE);
__attribute__((used)) void store_kv_table_blocks_add(void *table, const mesh_slice *key,
                                                     const mesh_slice *value) __asm__("__wrap_" TABLE_ADD);
__attribute__((used)) void store_kv_table_blocks_next(void *filters, uint64_t offset) __asm__("__wrap_" FILTERS_NEXT);
__attribute__((used)) mesh_slice store_kv_table_blocks_finish(void *filters) __asm__("__wrap_" FILTERS_FINISH);
/* LevelDB's original functions. */
void real_block_new(void *block, leveldb_options_t *options) __asm__("__real_" BLOCK_NEW);
size_t real_block_size(void *block) __asm__("__real_" BLOCK_SIZE);
void real_filters_next(void *filters, uint64_t offset) __asm__("__real_" FILTERS_NEXT);
mesh_slice real_filters_finish(void *filters) __asm__("__real_" FILTERS_FINISH);
void real_table_add(void *table, const mesh_slice *key, const mesh_slice *value) __asm__("__real_" TABLE_ADD);
void real_table_flush(void *table) __asm__(TABLE_FLUSH); /* ends the block, unless it is empty */

static atomic_uint users;

/* The flush of a memtable can interrupt a compaction on the same thread. That only misplaces the end of one block. */
static _Thread_local leveldb_options_t *newest_options;
static _Thread_local size_t block_size, block_min;
static _Thread_local store_key last_owner; /* valid once the block has reached block_min */

void store_kv_table_blocks_start(void)
{
    users++;
}

void store_kv_table_blocks_stop(void)
{
    users--;
}

/* ---- data blocks ---- */

static void remember_owner(mesh_slice key)
{
    size_t size = mesh_min(key.size, STORE_KEY_MAX);
    if (size > STORE_KEY_SLOT) {
        size = STORE_KEY_SLOT + strnlen((const char *)key.data + STORE_KEY_SLOT, size - STORE_KEY_SLOT);
    }
    memcpy(last_owner.data, key.data, size);
    last_owner.size = size;
}

/* LevelDB shortens a separator only if another value fits between the first two bytes that differ. */
static bool has_short_separator(mesh_slice key)
{
    for (size_t i = 0; i < last_owner.size && i < key.size; i++) {
        if (key.data[i] != last_owner.data[i]) {
            return key.data[i] > last_owner.data[i] + 1;
        }
    }
    return false;
}

/* Replaces TableBuilder::Add. The key ends with LevelDB's sequence number, so it is never empty. */
void store_kv_table_blocks_add(void *table, const mesh_slice *key, const mesh_slice *value)
{
    if (users == 0) {
        block_min = 0;
        real_table_add(table, key, value);
        return;
    }
    block_min = key->data[0] == STORE_TABLE_DEDUPE ? DEDUPE_BLOCK_MIN : BLOCK_MIN;
    if (block_size >= block_min && has_short_separator(*key)) {
        real_table_flush(table);
    }
    real_table_add(table, key, value);
    if (block_size >= block_min) {
        remember_owner(*key);
    }
}

/* Replaces BlockBuilder::CurrentSizeEstimate. TableBuilder::Add ends the block if the result is 4 KiB or more. */
size_t store_kv_table_blocks_size(void *block)
{
    block_size = real_block_size(block);
    return block_size < 2 * block_min ? 0 : block_size;
}

/* ---- the index and the filters ---- */

/* Replaces the constructor of BlockBuilder. */
void store_kv_table_blocks_new(void *block, leveldb_options_t *options)
{
    newest_options = options;
    real_block_new(block, options);
}

/* Replaces FilterBlockBuilder::StartBlock. Only the constructor of TableBuilder passes offset 0, right after it has
 * created the builder of the index with a private copy of the options.
 *
 * Danger: all filters of a file must cover the same number of bytes, so the shift must not depend on `users`. */
void store_kv_table_blocks_next(void *filters, uint64_t offset)
{
    if (offset == 0 && newest_options != NULL && users > 0) {
        leveldb_options_set_block_restart_interval(newest_options, INDEX_RESTART_KEYS);
    }
    newest_options = NULL;
    real_filters_next(filters, offset >> FILTER_SHIFT);
}

/* Replaces FilterBlockBuilder::Finish. The last byte is the binary logarithm of the bytes that one filter covers. */
mesh_slice store_kv_table_blocks_finish(void *filters)
{
    const mesh_slice block = real_filters_finish(filters);
    uint8_t *last = (uint8_t *)block.data + block.size - 1;
    *last += FILTER_SHIFT;
    return block;
}
