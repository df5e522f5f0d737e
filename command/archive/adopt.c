/* Checks that an adoption replaces nothing by mistake, and writes it. */
#include "command/archive/adopt.h"

#include <sodium.h>
#include <stdio.h>

#include "command/archive/config_copy.h"
#include "command/archive/session.h"
#include "command/node/args.h"
#include "mesh/base/rand.h"

#define LEADERS_MS 30000

typedef struct adoption {
    cmd_source source;
    cmd_storage *storage;
    cmd_catalog catalog;
    mesh_ms give_up_at;
} adoption;

static bool lacks_leader(void *arg, mesh_time now, mesh_out *out)
{
    const adoption *a = arg;
    bool lacks = false;
    for (size_t i = 0; i < a->source.n_shards; i++) {
        store_shipper *shipper = a->source.shippers[i];
        store_shipper_report(shipper, MESH__ARCHIVE_PROBLEM__ARCHIVE_STANDBY, 0);
        (void)store_shipper_turn(shipper, now, out);
        lacks |= store_shipper_source(shipper) == NULL;
    }
    return lacks && now.mono < a->give_up_at;
}

static mesh_err await_leaders(adoption *a)
{
    a->give_up_at = mesh_clock_now().mono + LEADERS_MS;
    cmd_source_run(&a->source, lacks_leader, a);
    for (size_t i = 0; i < a->source.n_shards; i++) {
        if (store_shipper_source(a->source.shippers[i]) == NULL) {
            return cmd_storage_fail(a->storage, MESH_IO, "shard %zu has no leader of this release", i);
        }
    }
    return MESH_OK;
}

bool cmd_adopt_is_related(const store_shipper_state *archived, const Mesh__TailSource *leader, bool has_same_key)
{
    const mesh_generation own = mesh_generation_of(leader->generation);
    if (leader->era == archived->era || (own.id != 0 && own.id == archived->generation.id)) {
        return true;
    }
    /* A shard from before level 12 has no ID, or gets a random one after each restore of its older data. */
    return !mesh_generation_is_dated(own.id) && !mesh_generation_is_dated(archived->generation.id) &&
           own.number > MESH_GENERATION_FIRST && has_same_key;
}

/* One related shard is enough, because the operator may have bootstrapped the others. Any run counts, because the
 * cluster may have been restored to a time before another one adopted the archive. */
static mesh_err check_history(adoption *a)
{
    bool has_same_key = false;
    mesh_err err = cmd_config_copy_is_of_cluster(a->storage, a->source.conf, &has_same_key);
    for (size_t i = a->catalog.n_runs; i > 0 && err != MESH_IO; i--) {
        cmd_catalog_run *run = &a->catalog.runs[i - 1];
        if (run->id.shard >= a->source.n_shards) {
            continue;
        }
        err = cmd_catalog_read_marker(&a->catalog, run);
        if (err != MESH_OK) {
            continue;
        }
        const store_shipper_state archived = { .era = run->marker->era,
                                               .generation = { run->marker->generation, run->marker->generation_id } };
        if (cmd_adopt_is_related(&archived, store_shipper_source(a->source.shippers[run->id.shard]), has_same_key)) {
            return MESH_OK;
        }
    }
    if (err == MESH_IO) {
        return err;
    }
    return cmd_storage_fail(a->storage, MESH_CONFLICT,
                            "%s has the history of another cluster. If this server has started empty by mistake, "
                            "restore it with `parley restore --archive`. To replace that history, add --force; it "
                            "then expires after backup.keep_days",
                            cmd_storage_location(a->storage));
}

/* Opens a run for each shard that continues nothing. An archiver then finds its cluster's history at the end of the
 * archive, and the previous owner finds another one. */
static mesh_err write_adoption(const cmd_source *source, const cmd_catalog *catalog, bool force)
{
    for (uint32_t shard = 0; shard < source->n_shards; shard++) {
        size_t n;
        const cmd_catalog_run *runs = cmd_catalog_runs_of(catalog, shard, &n);
        store_archive_object *marker = store_shipper_adopt(source->shippers[shard], n > 0 ? runs[n - 1].id.id : 0);
        const mesh_err err = cmd_storage_put(catalog->storage, marker->name.s, mesh_buf_slice(&marker->bytes));
        store_archive_object_destroy(&marker);
        if (err != MESH_OK) {
            return err;
        }
    }
    Store__ArchiveOwner owner = STORE__ARCHIVE_OWNER__INIT;
    owner.process = mesh_rand_seed();
    owner.last_holder = cmd_session_holder(source->data);
    owner.holder = force ? owner.last_holder : 0; /* a running clone would pass for this cluster at first */
    owner.written_ms = (uint64_t)mesh_clock_now().wall;
    if (catalog->owner != NULL) {
        owner.has_media = catalog->owner->has_media;
        owner.has_cold = catalog->owner->has_cold;
    }
    return cmd_storage_put_message(catalog->storage, CMD_CATALOG_OWNER, &owner, (mesh_slice){ 0 });
}

static mesh_err adopt(adoption *a, bool force)
{
    mesh_err err = cmd_source_open_archive(&a->source, true, a->storage, &a->catalog);
    if (err == MESH_OK && !force && cmd_session_is_held(a->catalog.owner, cmd_session_holder(a->source.data))) {
        return cmd_storage_fail(a->storage, MESH_CONFLICT,
                                "another archiver has written to %s in the last %d s; stop that cluster and wait, or "
                                "add --force",
                                cmd_storage_location(a->storage), CMD_SESSION_OWNER_LAPSE_MS / 1000);
    }
    if (err == MESH_OK) {
        err = await_leaders(a);
    }
    if (err == MESH_OK && !force && a->catalog.n_runs > 0) {
        err = check_history(a);
    }
    if (err == MESH_OK) {
        err = write_adoption(&a->source, &a->catalog, force);
    }
    return err;
}

int cmd_adopt_run(const char *data, bool force)
{
    adoption a = { 0 };
    if (!cmd_source_open(&a.source, data)) {
        return 1;
    }
    a.storage = cmd_storage_new(a.source.conf, NULL);
    cmd_source_start_shippers(&a.source, NULL);
    const mesh_err err = adopt(&a, force);
    if (err == MESH_OK) {
        printf("this cluster now continues the archive %s; its archiver starts with new bases\n",
               cmd_storage_location(a.storage));
    } else {
        cmd_args_fail("%s", cmd_storage_why(a.storage));
    }
    cmd_source_stop_shippers(&a.source);
    cmd_catalog_close(&a.catalog);
    cmd_storage_destroy(&a.storage);
    cmd_source_close(&a.source);
    return err != MESH_OK;
}

/* ---- after a restore ---- */

uint64_t cmd_adopt_fingerprint(const Store__ArchiveOwner *owner, const store_shipper_state *end)
{
    static const Store__ArchiveOwner none = STORE__ARCHIVE_OWNER__INIT;
    const Store__ArchiveOwner *lease = owner != NULL ? owner : &none;
    const uint64_t values[] = { lease->process, lease->written_ms, end->run, end->objects, end->index };
    uint8_t bytes[sizeof values], hash[crypto_generichash_BYTES_MIN];
    for (size_t i = 0; i < sizeof values / sizeof *values; i++) {
        mesh_put_u64be(bytes + i * sizeof *values, values[i]);
    }
    (void)crypto_generichash(hash, sizeof hash, bytes, sizeof bytes, NULL, 0);
    return mesh_get_u64be(hash) | 1;
}

/* An interrupted adoption has written the markers of some shards. It has not written the owner object, which the
 * fingerprint of any other shard proves. */
static mesh_err check_fingerprints(const cmd_source *source, cmd_catalog *catalog)
{
    size_t n_matching = 0, n_adopted = 0;
    for (uint32_t shard = 0; shard < source->n_shards; shard++) {
        const Mesh__TailSource *leader = store_shipper_source(source->shippers[shard]);
        store_shipper_state end;
        const mesh_err err = cmd_catalog_find_end(catalog, shard, &end);
        if (err != MESH_OK) {
            return err;
        }
        if (leader->fingerprint == cmd_adopt_fingerprint(catalog->owner, &end)) {
            n_matching++;
        } else if (leader->fingerprint != 0 && leader->era == end.era && end.objects == 0) {
            n_adopted++;
        }
    }
    if (n_matching == 0 || n_matching + n_adopted < source->n_shards) {
        return cmd_storage_fail(catalog->storage, MESH_CONFLICT, "the archive has changed since the restore");
    }
    return MESH_OK;
}

mesh_err cmd_adopt_after_restore(const cmd_source *source, cmd_storage *storage)
{
    cmd_catalog catalog = { 0 };
    mesh_err err = cmd_source_open_archive(source, false, storage, &catalog);
    if (err == MESH_OK) {
        err = check_fingerprints(source, &catalog);
    }
    /* The lease of the same host name and directory counts too, because a live original in another container can have
     * both. */
    if (err == MESH_OK && cmd_session_is_held(catalog.owner, 0)) {
        err = cmd_storage_fail(storage, MESH_AGAIN, "the lease has not ended");
    }
    if (err == MESH_OK) {
        err = write_adoption(source, &catalog, false);
    }
    cmd_catalog_close(&catalog);
    return err;
}
