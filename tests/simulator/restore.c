/* Simulates `parley backup` and `parley restore`. Shards are copied while the cluster is idle, and sim_backup_again
 * copies one of them later. */
#include "tests/simulator/impl.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/num.h"
#include "store/kv/kv_batch.h"
#include "store/kv/kv_rows.h"
#include "store/recovery/restore_rows.h"
#include "store/replica/transfer.h"

#define READ_BYTES (256u * 1024)

struct sim_backup {
    mesh_ms at;
    sim_disk **disks; /* the backup copy of each shard */
};

static char *path_of(const sim *s, uint32_t shard, char out[64])
{
    snprintf(out, 64, "sim-backup-%p-%u", (const void *)s, shard);
    return out;
}

void sim_backup_fini(sim *s)
{
    for (uint32_t shard = 0; s->backup && shard < s->conf.shards; shard++) {
        sim_disk_destroy(&s->backup->disks[shard]);
    }
    if (s->backup) {
        free(s->backup->disks);
        free(s->backup);
    }
    s->backup = NULL;
}

static store_kv *open_disk(sim *s, const char *path)
{
    store_kv_options options = { .write_buffer = 1u << 20 };
    store_kv *kv = NULL;
    char why[256] = "";
    if (store_kv_open(path, &options, &kv, why, sizeof why)) {
        sim_violation(s, "cannot open a new disk: %s", why);
    }
    return kv;
}

/* Adds the rows that a snapshot would contain to the batch. Returns MESH_CORRUPT if a row is unreadable. */
static mesh_err take_rows(store_kv *kv, store_kv_batch *batch)
{
    store_kv_view *view = store_kv_view_new(kv);
    mesh_buf rows = { 0 }, last = { 0 };
    mesh_err err = MESH_OK;
    for (bool end = false; !end && !err;) {
        mesh_buf_clear(&rows);
        err = store_kv_view_read(view, mesh_buf_slice(&last), READ_BYTES, &rows, &end);
        mesh_slice rest = mesh_buf_slice(&rows), key = { NULL, 0 }, value;
        while (!err && store_kv_rows_next(&rest, &key, &value) == MESH_OK) {
            if (store_transfer_includes(key)) {
                store_kv_batch_put(batch, key, value);
            }
        }
        mesh_buf_clear(&last);
        mesh_buf_put(&last, key.data, key.size);
    }
    store_kv_view_destroy(&view);
    mesh_buf_fini(&rows);
    mesh_buf_fini(&last);
    return err;
}

static void write_out(sim *s, store_kv *kv, store_kv_batch **batch_p)
{
    if (store_kv_wait(kv, store_kv_write(kv, *batch_p, true))) {
        sim_violation(s, "cannot write to a new disk");
    }
    store_kv_batch_destroy(batch_p);
    store_kv_close(&kv);
}

static restore open_backup(sim *s, store_restore_counts *counts, char *why, size_t why_size)
{
    char path[64];
    restore r = { .conf = s->mesh, .dir = "the backup", .n = s->conf.shards, .counts = counts };
    r.why = why;
    r.why_size = why_size;
    r.shards = mesh_alloc(r.n * sizeof *r.shards);
    r.ring = mesh_ring_new(s->mesh);
    r.arena = mesh_arena_new();
    r.rand.state = mesh_rand_next(&s->rand);
    r.wall = sim_time(s).wall;
    for (size_t i = 0; i < s->n_nodes; i++) {
        uint64_t recorded = s->nodes[i].away ? 0 : mesh_generations_highest(&s->nodes[i].generations);
        r.above_generation = mesh_max(r.above_generation, recorded);
    }
    for (uint32_t shard = 0; shard < r.n; shard++) {
        r.shards[shard].kv = open_disk(s, path_of(s, shard, path));
    }
    return r;
}

static void close_backup(restore *r)
{
    for (size_t shard = 0; shard < r->n; shard++) {
        store_kv_batch_destroy(&r->shards[shard].extra);
        store_kv_close(&r->shards[shard].kv);
    }
    mesh_arena_destroy(&r->arena);
    mesh_ring_destroy(&r->ring);
    free(r->shards);
}

bool sim_backup_fits(sim *s)
{
    store_restore_counts counts = { 0 };
    char why[256] = "";
    uint64_t epoch = 0;
    restore r = open_backup(s, &counts, why, sizeof why);
    mesh_err err = restore_rows_check(&r, &epoch);
    if (err && err != MESH_CONFLICT) {
        sim_violation(s, "invalid backup: %s, %s", mesh_err_name(err), why);
    }
    close_backup(&r);
    return err == MESH_OK;
}

static bool copy_shard(sim *s, uint32_t shard)
{
    char path[64];
    s->backup->disks[shard] = sim_disk_new(path_of(s, shard, path), 1);
    store_kv *to = open_disk(s, path);
    store_kv_batch *batch = store_kv_batch_new();
    const char *leader = sim_leader(s, shard);
    bool whole = leader && !take_rows(sim_node_find(s, leader)->kv, batch);
    write_out(s, to, &batch);
    return whole;
}

bool sim_backup_again(sim *s, uint32_t shard)
{
    sim_disk_destroy(&s->backup->disks[shard]);
    return copy_shard(s, shard);
}

bool sim_backup_make(sim *s)
{
    bool whole = true;
    sim_settle(s);
    sim_trace(s, "a backup");
    sim_backup_fini(s);
    s->settling = false;
    s->backup = mesh_alloc(sizeof *s->backup);
    s->backup->disks = mesh_alloc(s->conf.shards * sizeof *s->backup->disks);
    s->backup->at = sim_now(s);
    for (uint32_t shard = 0; shard < s->conf.shards; shard++) {
        whole = copy_shard(s, shard) && whole;
    }
    for (sim_client *c = s->clients; c; c = c->next) {
        if (strcmp(c->device, SIM_READER) == 0) {
            sim_reader_show(c);
        }
    }
    if (!whole || !sim_backup_fits(s)) {
        sim_backup_fini(s);
    }
    return s->backup != NULL;
}

/* ---- restore ---- */

/* Gives every store that is not away a new disk, and writes the backup to the first store of each shard. */
static void fill_disks(sim *s, const restore *r)
{
    for (size_t i = 0; i < s->n_nodes; i++) {
        sim_node *n = &s->nodes[i];
        if (n->role != MESH_STORE) {
            continue;
        }
        n->stranger = n->away;
        if (n->away) {
            continue;
        }
        n->disk_old = n->disk_full = n->disk_broken = n->disk_held = false;
        sim_disk_wipe_at(s, n->name);
        if (strcmp(restore_first_store(s->mesh, n->shard), n->name) == 0) {
            store_kv_batch *batch = store_kv_batch_new();
            store_kv_row row;
            size_t at = 0;
            mesh_err err = take_rows(r->shards[n->shard].kv, batch);
            assert(!err);
            while (store_kv_batch_next(&r->shards[n->shard].extra->rows, &at, &row)) {
                if (row.deleted) {
                    store_kv_batch_delete(batch, row.key);
                } else {
                    store_kv_batch_put(batch, row.key, row.value);
                }
            }
            write_out(s, open_disk(s, n->disk_path), &batch);
        }
    }
}

static void restore_all(sim *s)
{
    store_restore_counts counts = { 0 };
    char why[256] = "";
    uint64_t epoch = 0;
    restore r = open_backup(s, &counts, why, sizeof why);
    mesh_err err = restore_rows_check(&r, &epoch);
    err = err ? err : restore_rows_make(&r, epoch);
    if (err) {
        sim_violation(s, "the backup cannot be restored: %s, %s", mesh_err_name(err), why);
    } else {
        fill_disks(s, &r);
    }
    close_backup(&r);
}

bool sim_restore(sim *s)
{
    for (uint32_t shard = 0; shard < s->conf.shards; shard++) {
        if (!s->backup || sim_operation_pending(s, shard)) {
            return false;
        }
    }
    sim_trace(s, "restoring the cluster from the backup");
    for (size_t i = 0; i < s->n_nodes; i++) {
        sim_node_die(&s->nodes[i]);
    }
    sim_invariants_reset(s);
    restore_all(s);
    s->restored = sim_now(s);
    for (uint32_t shard = 0; shard < s->conf.shards; shard++) {
        s->replaced[shard] = s->restored;
    }
    for (sim_op *op = s->ops; op; op = op->next_all) {
        op->undone |= op->state == OP_DONE && op->answered >= s->backup->at;
    }
    for (size_t i = 0; i < s->n_nodes; i++) {
        s->nodes[i].draining = false;
        if (!s->nodes[i].away) {
            sim_node_boot(&s->nodes[i]);
        }
    }
    for (sim_client *c = s->clients; c; c = c->next) {
        if (strcmp(c->device, SIM_READER) == 0) {
            sim_reader_show(c);
        }
    }
    return true;
}
