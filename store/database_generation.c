/* Keeps the generation file (store/generation_file.h) in step with what the core has learned. */
#include <errno.h>
#include <string.h>

#include "mesh/msg/owner.h"
#include "mesh/os/log.h"
#include "store/database_priv.h"

/* A trial copy keeps no file, so that it can be restored from an older backup again and again. */
static bool keeps_file(const store_database *d)
{
    return mesh_conf_int(d->conf, "cluster.trial") == 0;
}

void store_database_load_generations(store_database *d)
{
    uint32_t cluster = mesh_owner_cluster(mesh_conf_hash_key(d->conf));
    mesh_err err = keeps_file(d) ? store_generation_file_read(d->path, &d->generations) : MESH_NOT_FOUND;
    if (err != MESH_OK && err != MESH_NOT_FOUND) {
        mesh_log(MESH_WARN, "generation_file_failed", "path=%s" STORE_GENERATION_FILE " reason=%s next=%s", d->path,
                 err == MESH_IO ? strerror(errno) : "it is damaged", "the store replaces the file");
    }
    if (d->generations.cluster != cluster) {
        memset(&d->generations, 0, sizeof d->generations);
        d->generations.cluster = cluster;
    }
    d->saved_changes = d->generations.known.changes;
    uint32_t shard = d->node->shard;
    if (keeps_file(d) && d->generations.known.of[shard].number == 0 &&
        store_generation_file_has_claim(d->conf, shard)) {
        /* This only prevents a founding. The claim may be a later copy's, which must not stop the original. */
        mesh_generations_learn(&d->generations.known, shard, (mesh_generation){ MESH_GENERATION_FIRST, 0 });
    }
}

bool store_database_may_bootstrap(const store_database *d)
{
    return (d->generations.lost && !store_kv_is_lost(d->path)) || store_generation_file_may_bootstrap(d->path);
}

void store_database_save_generations(store_database *d, bool retry)
{
    if (d->may_bootstrap && store_core_has_group(d->core)) {
        store_generation_file_end_bootstrap(d->path);
        d->may_bootstrap = false;
    }
    bool lost = d->lost || (d->generations.lost && d->may_bootstrap);
    bool changed = d->saved_changes != d->generations.known.changes || lost != d->generations.lost;
    if (!keeps_file(d) || !(changed || (retry && d->save_failed))) {
        return;
    }
    d->generations.lost = lost;
    d->saved_changes = d->generations.known.changes;
    bool failed = store_generation_file_write(d->path, &d->generations) != MESH_OK;
    if (failed && !d->save_failed) {
        mesh_log(MESH_WARN, "generation_file_failed", "path=%s" STORE_GENERATION_FILE " reason=%s next=%s", d->path,
                 strerror(errno), "without this file, only the other nodes notice if the store's directory is emptied");
    }
    d->save_failed = failed;
}
