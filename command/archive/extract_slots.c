/* Finds the last time at which all shards had the same slot map. Only then can they be restored together. */
#include <stdlib.h>

#include "command/archive/extract_job.h"
#include "command/node/point_in_time.h"
#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/os/file.h"

bool cmd_extract_slots_are_settled(cmd_extract_job *j)
{
    char path[STORE_BACKUP_PATH], time[CMD_POINT_IN_TIME_SIZE];
    mesh_buf *changes = mesh_alloc(j->n_shards * sizeof *changes);
    uint64_t base_ms = 0;
    for (size_t i = 0; i < j->n_shards; i++) {
        cmd_extract_shard_file(path, j->e->dir, CMD_EXTRACT_CHANGES, i);
        if (j->shards[i].base != NULL && mesh_file_read(path, CMD_EXTRACT_CHANGES_MAX, &changes[i]) == MESH_OK) {
            base_ms = mesh_max(base_ms, j->shards[i].base->base->time_ms);
        } else {
            mesh_buf_clear(&changes[i]);
        }
    }
    const uint64_t settled_ms = store_replay_last_settled(changes, j->n_shards);
    for (size_t i = 0; i < j->n_shards; i++) {
        mesh_buf_fini(&changes[i]);
    }
    free(changes);
    if (settled_ms == UINT64_MAX) {
        return true;
    }
    /* What happened before the latest base shows only in the log of an earlier one. */
    j->cut_ms = mesh_min(mesh_max(settled_ms, base_ms - 1), j->e->report.reached_ms - 1);
    printf("slots were moving between shards at that time; going back to %s\n",
           cmd_point_in_time_format(time, (mesh_ms)j->cut_ms));
    return false;
}
