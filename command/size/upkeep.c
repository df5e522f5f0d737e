#include "command/size/upkeep.h"

#include <math.h>

#define FORGET_BYTES_S (64 * 1048576.0) /* the default of store.forget_mib_s */
#define ROUNDS_MAX 3                    /* a purge must finish in a third of store.forget_s */
#define ROUNDS_MIN 1.7                  /* of a store that has time to pause between its purges */
/* At half of the size that the purge allows, its pauses leave an archive base half of store.forget_s. */
#define BASE_PERIODS 2.0

double size_upkeep_purge_s_per_byte(void)
{
    return ROUNDS_MAX * SIZE_PURGE_WRITES / FORGET_BYTES_S;
}

double size_upkeep_copy_s_per_byte(const size_costs *costs)
{
    return costs->storage.row_factor / SIZE_COPY_BYTES_S;
}

double size_upkeep_base_s_per_byte(const size_costs *costs)
{
    return BASE_PERIODS * fmax(size_upkeep_purge_s_per_byte(), size_upkeep_copy_s_per_byte(costs));
}

size_purge size_upkeep_purge(const size_costs *costs, double replica_bytes, bool has_archive, double least_s)
{
    const double s_per_byte = has_archive ? size_upkeep_base_s_per_byte(costs) : size_upkeep_purge_s_per_byte();
    const double written_bytes = SIZE_PURGE_WRITES * replica_bytes;
    size_purge purge = { .period_s = fmax(least_s, ceil(replica_bytes * s_per_byte)) };
    /* The next purge starts while the period still has time for two at full speed (store/core/purge.c). */
    const double cycle_s = purge.period_s - 2 * written_bytes / FORGET_BYTES_S;
    purge.rounds = fmax(ROUNDS_MIN, purge.period_s / cycle_s);
    purge.cores = purge.rounds * written_bytes * costs->storage.purge_byte_seconds / purge.period_s;
    return purge;
}
