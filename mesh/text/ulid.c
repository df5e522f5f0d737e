/* Generates ULIDs. */
#include "mesh/text/ulid.h"

#include "mesh/base/rand.h"

#define TIME_MASK ((UINT64_C(1) << 48) - 1)

static void put_digits(uint64_t value, unsigned n, char *out)
{
    static const char digits[] = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
    for (unsigned i = 0; i < n; i++) {
        out[i] = digits[(value >> (5 * (n - 1 - i))) & 31];
    }
}

void mesh_ulid_format(uint64_t wall_ms, uint64_t high, uint64_t low, char out[MESH_ULID_SIZE])
{
    put_digits(wall_ms & TIME_MASK, 10, out);
    put_digits(high, 8, out + 10);
    put_digits(low, 8, out + 18);
    out[MESH_ULID_SIZE - 1] = '\0';
}

void mesh_ulid_new(uint64_t wall_ms, char out[MESH_ULID_SIZE])
{
    mesh_ulid_format(wall_ms, mesh_rand_seed(), mesh_rand_seed(), out);
}
