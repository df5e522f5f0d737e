/* Checksums and row rules that the senders and receivers of snapshots share. */
#include "store/replica/transfer_format.h"

#include <sodium.h>
#include <string.h>

#include "mesh/base/num.h"
#include "store.pb-c.h"

void store_transfer_sum(const Mesh__StateChunk *chunk, uint8_t sum[STORE_TRANSFER_SUM])
{
    uint8_t head[25];
    crypto_generichash_state state;
    mesh_put_u64be(head, chunk->session);
    mesh_put_u64be(head + 8, chunk->chunk);
    mesh_put_u64be(head + 16, chunk->index);
    head[24] = chunk->last != 0;
    (void)crypto_generichash_init(&state, NULL, 0, STORE_TRANSFER_SUM);
    (void)crypto_generichash_update(&state, head, sizeof head);
    (void)crypto_generichash_update(&state, chunk->rows.data, chunk->rows.len);
    (void)crypto_generichash_final(&state, sum, STORE_TRANSFER_SUM);
}

void store_transfer_chain(uint8_t digest[STORE_TRANSFER_SUM], const uint8_t sum[STORE_TRANSFER_SUM])
{
    uint8_t both[2 * STORE_TRANSFER_SUM];
    memcpy(both, digest, STORE_TRANSFER_SUM);
    memcpy(both + STORE_TRANSFER_SUM, sum, STORE_TRANSFER_SUM);
    (void)crypto_generichash(digest, STORE_TRANSFER_SUM, both, sizeof both, NULL, 0);
}

bool store_transfer_includes(mesh_slice key)
{
    return key.size > 0 && (key.data[0] != 0 || (key.size == 2 && key.data[1] == 'A'));
}

mesh_err store_transfer_applied(mesh_slice value, uint64_t *index_p)
{
    mesh_arena *arena = mesh_arena_new();
    ProtobufCMessage *row;
    mesh_err err = mesh_wire_unpack(&store__applied_row__descriptor, value, arena, &row);
    if (err == MESH_OK) {
        *index_p = ((const Store__AppliedRow *)row)->index;
    }
    mesh_arena_destroy(&arena);
    return err;
}
