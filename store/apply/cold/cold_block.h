/* The format of a cold block, which holds consecutive entries of one chat.
 *
 * The plaintext is a version byte and a packed ColdBlock (proto/store.proto). The sealed form is the plaintext,
 * compressed with zlib and encrypted with crypto_secretbox. Each block has its own key, so destroying that key destroys
 * the block, wherever copies of it are. These functions have no state and may run on any thread. */
#ifndef STORE_COLD_BLOCK_H
#define STORE_COLD_BLOCK_H

#include "mesh/wire/wire.h"
#include "store.pb-c.h"

/* Danger: these values affect how log entries are applied. To change one, follow rule 6 in proto/README.md. */
#define STORE_COLD_BLOCK_ENTRIES 128
#define STORE_COLD_BLOCK_BYTES (512u * 1024) /* maximum sum of the sizes of a block's entry rows */
#define STORE_COLD_PLAIN_MAX (STORE_COLD_BLOCK_BYTES + 16 * STORE_COLD_BLOCK_ENTRIES)
#define STORE_COLD_SEALED_MAX (STORE_COLD_PLAIN_MAX + 1024)
#define STORE_COLD_KEY_SIZE 32
#define STORE_COLD_HASH_SIZE 32
#define STORE_COLD_PACK_BASE (UINT64_C(1) << 62) /* higher "seqs" number filters; see store/apply/cold/cold_pack.h */

static inline bool store_cold_block_is_pack(uint64_t first_seq)
{
    return first_seq >= STORE_COLD_PACK_BASE;
}

/* Returns the number of chat entries in a block. A filter pack has none. */
static inline uint32_t store_cold_block_entries(uint64_t first_seq, uint64_t last_seq)
{
    return store_cold_block_is_pack(first_seq) ? 0 : (uint32_t)(last_seq - first_seq + 1);
}

/* Returns the last seq of the longest new block that can contain `seq`. Blocks of the search index end there too. */
static inline uint64_t store_cold_block_end(uint64_t seq)
{
    return (seq + STORE_COLD_BLOCK_ENTRIES - 1) / STORE_COLD_BLOCK_ENTRIES * STORE_COLD_BLOCK_ENTRIES;
}

static inline bool store_cold_block_range_is_valid(uint64_t first_seq, uint64_t last_seq)
{
    return first_seq > 0 && first_seq <= last_seq && last_seq - first_seq < STORE_COLD_BLOCK_ENTRIES;
}

/* Returns the row of the block's i-th entry. */
static inline mesh_slice store_cold_block_entry(const Store__ColdBlock *block, size_t i)
{
    return (mesh_slice){ block->entries[i].data, block->entries[i].len };
}

/* Replaces the contents of `plain` with the block's plaintext. */
void store_cold_block_pack(const Store__ColdBlock *block, mesh_buf *plain);
/* Returns the block, allocated from arena, or NULL if the plaintext is malformed. Does not decode the entries. */
Store__ColdBlock *store_cold_block_unpack(mesh_slice plain, mesh_arena *arena);
void store_cold_block_hash(mesh_slice plain, uint8_t hash[STORE_COLD_HASH_SIZE]);

/* Appends the sealed block to `segment`. Danger: the nonce is constant, so a key must never seal a second block. */
void store_cold_block_seal(mesh_slice plain, const uint8_t key[STORE_COLD_KEY_SIZE], mesh_buf *segment);
/* Replaces the contents of `compressed` with the decrypted block. Returns false if the block is damaged or the key is
 * wrong. */
MESH_MUST bool store_cold_block_decrypt(mesh_slice sealed, const uint8_t key[STORE_COLD_KEY_SIZE],
                                        mesh_buf *compressed);
/* Like store_cold_block_decrypt, and also decompresses the result. */
MESH_MUST bool store_cold_block_open(mesh_slice sealed, const uint8_t key[STORE_COLD_KEY_SIZE], mesh_buf *plain);
/* Opens and unpacks the block that `row` describes. Returns NULL if it is damaged. */
Store__ColdBlock *store_cold_block_decode(const Store__ColdBlockRow *row, mesh_slice sealed, mesh_arena *arena);

#endif
