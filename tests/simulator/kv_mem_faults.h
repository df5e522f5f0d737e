/* Disk fault injection (errors, corrupt rows, stale images, quarantine) and disk inspection. Included only by
 * kv_mem.c. */
#ifndef TESTS_KV_MEM_FAULTS_H
#define TESTS_KV_MEM_FAULTS_H

void sim_disk_fail(sim_disk *disk, mesh_err err)
{
    disk->fail = err;
}

void sim_disk_flip_row(sim_disk *disk, mesh_slice key)
{
    mesh_buf_clear(&disk->flipped);
    mesh_buf_put(&disk->flipped, key.data, key.size);
    disk->flipped_at_open = false;
}

bool sim_disk_flip(sim_disk *disk, mesh_rand *rand, bool at_open)
{
    size_t n = store_omap_count(disk->rows);
    if (n == 0) {
        return false;
    }
    const store_omap_node *node = store_omap_first(disk->rows);
    for (uint64_t i = mesh_rand_below(rand, n); i > 0; i--) {
        node = store_omap_next(node);
    }
    for (const queued *q = disk->oldest; q != NULL; q = q->next) {
        for (size_t i = 0; i < q->count; i++) {
            if (q->undos[i].now != NULL && store_omap_compare(row_key(q->undos[i].now), node->key) == 0) {
                return false; /* the row has not reached the disk yet, so it cannot be corrupted */
            }
        }
    }
    sim_disk_flip_row(disk, node->key);
    disk->flipped_at_open = at_open;
    return true;
}

bool sim_disk_is_flipped(const sim_disk *disk)
{
    return disk->flipped.size > 0;
}

/* Returns a copy of all rows, including those that are not durable yet. */
static store_omap *current_rows(const sim_disk *disk)
{
    store_omap *rows = store_omap_new(1);
    for (const store_omap_node *n = store_omap_first(disk->rows); n != NULL; n = store_omap_next(n)) {
        row *r = row_copy(row_of(n));
        free(map_set(rows, row_key(r), r));
    }
    return rows;
}

/* Returns true if this is a Raft log batch that is durable although older batches are not. */
static bool is_logged(const sim_disk *disk, const queued *q)
{
    return q->log && disk->open != NULL && q->ticket <= disk->open->logged;
}

/* Returns a copy of the rows as of the last sync, by undoing the queued batches in the copy, newest first. */
static store_omap *durable_rows(const sim_disk *disk)
{
    store_omap *rows = current_rows(disk);
    for (const queued *q = disk->newest; q != NULL; q = q->prev) {
        for (size_t i = is_logged(disk, q) ? 0 : q->count; i-- > 0;) {
            const row *some = q->undos[i].old != NULL ? q->undos[i].old : q->undos[i].now;
            if (some != NULL) {
                free(map_set(rows, row_key(some), row_copy(q->undos[i].old)));
            }
        }
    }
    return rows;
}

void sim_disk_keep(sim_disk *disk)
{
    map_destroy(&disk->kept);
    if (disk->there) {
        disk->kept = durable_rows(disk);
    }
}

bool sim_disk_put_back(sim_disk *disk)
{
    assert(disk->open == NULL && disk->oldest == NULL);
    if (disk->kept == NULL) {
        return false;
    }
    map_destroy(&disk->rows);
    map_destroy(&disk->old);
    drop_incoming(disk);
    mesh_buf_clear(&disk->flipped);
    disk->rows = disk->kept;
    disk->kept = NULL;
    disk->there = true;
    sum_up(disk);
    return true;
}

void sim_disk_copy(sim_disk *to, sim_disk *from)
{
    to->kept = durable_rows(from);
    sim_disk_put_back(to);
}

unsigned sim_disk_quarantines(const sim_disk *disk)
{
    return disk->quarantines;
}

mesh_err store_kv_quarantine(const char *path, const char *stamp, char *kept, size_t kept_size)
{
    sim_disk *disk = find_disk(path);
    assert(disk != NULL && disk->open == NULL && disk->oldest == NULL);
    drop_incoming(disk);
    map_destroy(&disk->old);
    map_destroy(&disk->rows);
    mesh_buf_clear(&disk->flipped);
    disk->rows = store_omap_new(disk->rand.state);
    disk->digest = 0;
    disk->there = false;
    disk->lost = true;
    disk->quarantines++;
    snprintf(kept, kept_size, "%s.quarantine-%s", path, stamp);
    return MESH_OK;
}

bool store_kv_is_lost(const char *path)
{
    const sim_disk *disk = find_disk(path);
    return disk != NULL && disk->lost;
}

mesh_err store_kv_clear_lost(const char *path)
{
    sim_disk *disk = find_disk(path);
    assert(disk != NULL);
    disk->lost = false;
    return MESH_OK;
}

void sim_disk_refuse(sim_disk *disk, mesh_err err)
{
    disk->refuse = err;
}

void sim_disk_set_free(sim_disk *disk, uint64_t bytes)
{
    disk->free_bytes = bytes;
}

bool sim_disk_is_open(const sim_disk *disk)
{
    return disk->open != NULL;
}

unsigned sim_disk_views(const sim_disk *disk)
{
    return disk->open != NULL ? (unsigned)disk->open->views : 0;
}

void sim_disk_require_purge(sim_disk *disk)
{
    disk->needs_purge = true;
}

void sim_disk_purge_for_ever(sim_disk *disk)
{
    disk->needs_purge = disk->is_large = true;
}

void sim_disk_set_purge_ms(sim_disk *disk, uint64_t ms, uint64_t all_ms)
{
    disk->purge_ms = ms;
    disk->purge_all_ms = all_ms;
}

unsigned sim_disk_paused_polls(const sim_disk *disk)
{
    return disk->paused_polls;
}

unsigned sim_disk_purges(const sim_disk *disk)
{
    return disk->purges;
}

unsigned sim_disk_reads(const sim_disk *disk)
{
    return disk->reads;
}

size_t sim_disk_rows(const sim_disk *disk)
{
    return store_omap_count(disk->rows);
}

uint64_t sim_disk_hash(const sim_disk *disk)
{
    uint64_t h = 0xcbf29ce484222325u; /* FNV-1a over sizes and bytes */
    for (const store_omap_node *n = store_omap_first(disk->rows); n != NULL; n = store_omap_next(n)) {
        const row *r = row_of(n);
        h = (h ^ r->key_size) * 0x100000001b3u;
        for (size_t i = 0; i < r->key_size + r->value_size; i++) {
            h = (h ^ r->bytes[i]) * 0x100000001b3u;
        }
    }
    return h;
}

uint8_t sim_disk_undeclared_table(const sim_disk *disk)
{
    return disk->stray;
}

uint64_t sim_disk_digest(const sim_disk *disk)
{
    return disk->digest;
}

uint64_t sim_disk_row_hash(const sim_disk *disk, mesh_slice key)
{
    const store_omap_node *node = store_omap_get(disk->rows, key);
    return node != NULL ? row_of(node)->hash : 0;
}

void sim_disk_watch(sim_disk *disk, mesh_slice key, sim_disk_wrote *fn, void *arg)
{
    mesh_buf_clear(&disk->watched);
    mesh_buf_put(&disk->watched, key.data, key.size);
    disk->wrote = fn;
    disk->wrote_arg = arg;
}

#endif
