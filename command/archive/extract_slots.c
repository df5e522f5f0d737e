/* Finds the last time at which all shards had the same slot map. Only then can they be restored together. */
#include <stdlib.h>

#include "command/archive/extract_job.h"
#include "command/node/point_in_time.h"
#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/os/file.h"

/* Steps back through the shards' changes until all have the same slot map. Returns the last time at which they did,
 * UINT64_MAX if they do at the end, or 0 if they never did after their bases. */
static uint64_t last_settled(const mesh_buf *changes, size_t *n, size_t n_shards)
{
    for (uint64_t time_ms = UINT64_MAX;;) {
        store_replay_change first = { 0 }, latest = { 0 };
        size_t latest_shard = 0, seen = 0;
        bool agree = true;
        for (size_t i = 0; i < n_shards; i++) {
            store_replay_change change;
            if (n[i] == 0) {
                continue;
            }
            memcpy(&change, changes[i].data + (n[i] - 1) * sizeof change, sizeof change);
            if (seen++ == 0) {
                first = change;
            }
            agree = agree && change.map != 0 && change.map == first.map;
            if (change.time_ms > latest.time_ms) {
                latest_shard = i;
                latest = change;
            }
        }
        if (agree && latest.time_ms <= time_ms) {
            return time_ms;
        }
        if (latest.time_ms == 0) {
            return 0;
        }
        time_ms = mesh_min(time_ms, latest.time_ms - 1);
        n[latest_shard]--;
    }
}

bool cmd_extract_slots_are_settled(cmd_extract_job *j)
{
    char path[STORE_BACKUP_PATH], time[CMD_POINT_IN_TIME_SIZE];
    mesh_buf *changes = mesh_alloc(j->n_shards * sizeof *changes);
    size_t *n = mesh_alloc(j->n_shards * sizeof *n);
    uint64_t base_ms = 0;
    for (size_t i = 0; i < j->n_shards; i++) {
        cmd_extract_shard_file(path, j->e->dir, CMD_EXTRACT_CHANGES, i);
        if (j->shards[i].base != NULL && mesh_file_read(path, CMD_EXTRACT_CHANGES_MAX, &changes[i]) == MESH_OK) {
            n[i] = changes[i].size / sizeof(store_replay_change);
            base_ms = mesh_max(base_ms, j->shards[i].base->base->time_ms);
        }
    }
    const uint64_t settled_ms = last_settled(changes, n, j->n_shards);
    for (size_t i = 0; i < j->n_shards; i++) {
        mesh_buf_fini(&changes[i]);
    }
    free(changes);
    free(n);
    if (settled_ms == UINT64_MAX) {
        return true;
    }
    /* What happened before the latest base shows only in the log of an earlier one. */
    j->cut_ms = mesh_min(mesh_max(settled_ms, base_ms - 1), j->e->report.reached_ms - 1);
    printf("slots were moving between shards at that time; going back to %s\n",
           cmd_point_in_time_format(time, (mesh_ms)j->cut_ms));
    return false;
}
