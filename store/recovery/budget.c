/* Divides the memory among processes, and that of a process among its buffers. */
#include "store/recovery/budget.h"

#include "mesh/base/num.h"
#include "mesh/os/system.h"

#define MIB (UINT64_C(1) << 20)
#define BUFFERS 16 /* in a share; a database has two write buffers and a cache, and a restore opens two at once */

size_t store_budget_workers(size_t wanted, unsigned mib)
{
    return (size_t)mesh_max(mesh_min(wanted, store_budget_share(1) / (mib * MIB)), 1);
}

uint64_t store_budget_share(size_t workers)
{
    return mesh_system_memory() / 2 / mesh_max(workers, 1);
}

uint64_t store_budget_buffer(uint64_t share, uint64_t wanted)
{
    uint64_t bytes = MIB;
    while (2 * bytes <= share / BUFFERS) {
        bytes *= 2;
    }
    return mesh_min(wanted, bytes);
}

store_kv_options store_budget_options(uint64_t share, store_kv_options wanted)
{
    wanted.write_buffer = store_budget_buffer(share, wanted.write_buffer);
    wanted.block_cache = store_budget_buffer(share, wanted.block_cache);
    wanted.cache_bytes_max = store_budget_buffer(share, UINT64_MAX);
    return wanted;
}
