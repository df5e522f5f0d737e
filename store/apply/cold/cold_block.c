/* Packs, compresses and encrypts cold blocks. */
#include "store/apply/cold/cold_block.h"

#include <sodium.h>
#include <stdlib.h>
#include <zlib.h>

#include "mesh/base/alloc.h"
#include "store/kv/row.h"

#define VERSION 1

_Static_assert(STORE_COLD_KEY_SIZE == crypto_secretbox_KEYBYTES, "secretbox key");

static const uint8_t nonce[crypto_secretbox_NONCEBYTES] = { 0 };

void store_cold_block_pack(const Store__ColdBlock *block, mesh_buf *plain)
{
    mesh_buf_clear(plain);
    *mesh_buf_grow(plain, 1) = VERSION;
    mesh_wire_pack(block, plain);
}

Store__ColdBlock *store_cold_block_unpack(mesh_slice plain, mesh_arena *arena)
{
    if (plain.size == 0 || plain.size > STORE_COLD_PLAIN_MAX || plain.data[0] != VERSION) {
        return NULL;
    }
    const mesh_slice packed = { plain.data + 1, plain.size - 1 };
    Store__ColdBlock *block = store_row_unpack(packed, &store__cold_block__descriptor, arena);
    size_t n = block != NULL ? block->n_entries : 0;
    return n > 0 && n <= STORE_COLD_BLOCK_ENTRIES && block->n_hashes == n ? block : NULL;
}

void store_cold_block_hash(mesh_slice plain, uint8_t hash[STORE_COLD_HASH_SIZE])
{
    crypto_generichash(hash, STORE_COLD_HASH_SIZE, plain.data, plain.size, NULL, 0);
}

/* Running out of memory is fatal, as in mesh_alloc. Treating it as a damaged block would make replicas diverge. */
static bool zlib_ok(int result)
{
    if (result == Z_MEM_ERROR) {
        abort();
    }
    return result == Z_OK;
}

void store_cold_block_seal(mesh_slice plain, const uint8_t key[STORE_COLD_KEY_SIZE], mesh_buf *segment)
{
    uLongf size = compressBound(plain.size);
    uint8_t *compressed = mesh_alloc(size);
    (void)zlib_ok(compress(compressed, &size, plain.data, plain.size));
    crypto_secretbox_easy(mesh_buf_grow(segment, crypto_secretbox_MACBYTES + size), compressed, size, nonce, key);
    free(compressed);
}

bool store_cold_block_decrypt(mesh_slice sealed, const uint8_t key[STORE_COLD_KEY_SIZE], mesh_buf *compressed)
{
    mesh_buf_clear(compressed);
    if (sealed.size <= crypto_secretbox_MACBYTES || sealed.size > STORE_COLD_SEALED_MAX) {
        return false;
    }
    uint8_t *to = mesh_buf_grow(compressed, sealed.size - crypto_secretbox_MACBYTES);
    return crypto_secretbox_open_easy(to, sealed.data, sealed.size, nonce, key) == 0;
}

bool store_cold_block_open(mesh_slice sealed, const uint8_t key[STORE_COLD_KEY_SIZE], mesh_buf *plain)
{
    mesh_buf compressed = { 0 };
    uLongf size = STORE_COLD_PLAIN_MAX;
    mesh_buf_clear(plain);
    mesh_buf_reserve(plain, size);
    bool ok = store_cold_block_decrypt(sealed, key, &compressed) &&
              zlib_ok(uncompress(plain->data, &size, compressed.data, compressed.size));
    mesh_buf_fini(&compressed);
    plain->size = ok ? size : 0;
    return ok;
}

Store__ColdBlock *store_cold_block_decode(const Store__ColdBlockRow *row, mesh_slice sealed, mesh_arena *arena)
{
    mesh_buf plain = { 0 };
    bool opened = store_cold_block_open(sealed, row->key.data, &plain);
    Store__ColdBlock *block = opened ? store_cold_block_unpack(mesh_buf_slice(&plain), arena) : NULL;
    mesh_buf_fini(&plain);
    return block != NULL && block->n_entries == row->last_seq - row->first_seq + 1 ? block : NULL;
}
