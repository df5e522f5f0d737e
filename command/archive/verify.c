/* Walks through each stretch of a shard's log, from its first intact base to its end or its first damage. */
#include "command/archive/verify.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "command/archive/mirror.h"
#include "mesh/base/num.h"
#include "store/kv/scan.h"

typedef struct walk {
    const cmd_verify *v;
    cmd_catalog *catalog;
    cmd_catalog_run *first, *end; /* the run of the window's first base, and the end of the shard's runs */
    cmd_catalog_run *next;        /* the first run whose base has not been looked at */
    cmd_catalog_path path;
    cmd_rebuild *rebuild; /* NULL if nothing is replayed */
    cmd_verify_window window;
    bool is_cut_short; /* damage has kept some log objects from being looked at */
} walk;

static mesh_err report(const walk *w, mesh_err err)
{
    if (cmd_storage_is_damage(err)) {
        w->v->damaged(w->v->arg, cmd_storage_why(w->catalog->storage));
    }
    return err;
}

static mesh_err check_base(walk *w, cmd_catalog_run *run, unsigned one_in)
{
    mesh_err err = cmd_catalog_read_base(w->catalog, run);
    if (err == MESH_OK) {
        err = cmd_rebuild_check_base(w->catalog->storage, run, one_in, w->v->phase, &w->window.base_bytes);
    }
    w->window.bases += err == MESH_OK;
    return report(w, err);
}

/* Moves on to the next run, up to `last`, that has an intact base. Sets *run_p to NULL if there is none. */
static mesh_err next_base(walk *w, const cmd_catalog_run *last, cmd_catalog_run **run_p)
{
    mesh_err err = MESH_OK;
    for (*run_p = NULL; *run_p == NULL && w->next <= last && err != MESH_IO; w->next++) {
        /* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): w->next points into the runs of the catalog */
        err = w->next->has_base ? check_base(w, w->next, w->v->one_in) : MESH_NOT_FOUND;
        *run_p = err == MESH_OK ? w->next : NULL;
    }
    return err == MESH_IO ? err : MESH_OK;
}

/* Applies a log object. *due_p is the base at whose index the replay pauses to compare the rows. */
static mesh_err replay_step(walk *w, const cmd_catalog_step *step, cmd_catalog_run **due_p)
{
    mesh_err err = MESH_AGAIN;
    while (err == MESH_AGAIN) {
        if (*due_p == NULL && next_base(w, step->run, due_p) != MESH_OK) {
            return MESH_IO;
        }
        w->rebuild->replay.until_index = *due_p != NULL ? (*due_p)->base->index : 0;
        err = cmd_rebuild_apply(w->rebuild, step);
        const bool is_there = *due_p != NULL && w->rebuild->replay.fsm->applied >= (*due_p)->base->index;
        if (err == MESH_AGAIN || (err == MESH_OK && is_there)) {
            const mesh_err compared = report(w, cmd_rebuild_compare(w->rebuild, *due_p));
            w->window.compared += compared == MESH_OK;
            if (compared == MESH_CLOSED) {
                err = compared;
            }
            *due_p = NULL;
        }
    }
    return err;
}

static mesh_err check_segments(const walk *w)
{
    char last[STORE_COLD_NAME_MAX + 1] = "";
    mesh_arena *arena = mesh_arena_new();
    store_scan scan = store_scan_table(w->rebuild->kv, STORE_TABLE_COLD_BLOCK);
    cmd_mirror_index *archived = NULL;
    mesh_err err = MESH_OK;
    while (err != MESH_IO && store_scan_next(&scan)) {
        const Store__ColdBlockRow *row = store_row_unpack(scan.value, &store__cold_block_row__descriptor, arena);
        if (row != NULL && strcmp(row->segment, last) != 0) {
            snprintf(last, sizeof last, "%s", row->segment);
            err = report(w, cmd_mirror_find_segment(&archived, w->catalog->storage, last));
        }
        mesh_arena_reset(arena);
    }
    cmd_mirror_index_destroy(&archived);
    mesh_arena_destroy(&arena);
    return store_scan_close(&scan, MESH_OK) != MESH_OK || err == MESH_IO ? MESH_IO : MESH_OK;
}

/* Reads or replays the path, and returns in *n_p how many of its steps are intact. */
static mesh_err walk_path(walk *w, size_t *n_p)
{
    cmd_catalog_run *due = NULL;
    mesh_err err = MESH_OK;
    for (*n_p = 0; *n_p < w->path.n_steps; ++*n_p) {
        const cmd_catalog_step *step = &w->path.steps[*n_p];
        mesh_slice plain;
        if (w->rebuild != NULL) {
            err = replay_step(w, step, &due);
        } else if (w->v->one_in != 0 && step->number % w->v->one_in == w->v->phase) {
            err = cmd_storage_get(w->catalog->storage, cmd_catalog_step_name(step).s, &plain);
        }
        if (report(w, err) != MESH_OK) {
            w->is_cut_short = true;
            w->path.last = step->run;
            w->path.damage[0] = '\0'; /* a later base finds it again */
            return cmd_storage_is_damage(err) ? MESH_OK : err;
        }
        w->window.log_bytes += step->size;
    }
    return MESH_OK;
}

static mesh_err walk_window(walk *w)
{
    size_t n = 0;
    mesh_err err = cmd_catalog_follow(w->catalog, w->first, &w->path);
    if (err == MESH_OK && w->v->replay != NULL) {
        w->rebuild = w->v->replay(w->v->arg, w->first->base->time_ms);
        err = w->rebuild != NULL ? report(w, cmd_rebuild_load(w->rebuild, w->first)) : MESH_CLOSED;
    }
    if (err == MESH_OK) {
        err = walk_path(w, &n);
    }
    if (err == MESH_OK && w->path.damage[0] != '\0') {
        w->is_cut_short = true;
        w->v->damaged(w->v->arg, w->path.damage);
    }
    w->window.from_ms = w->first->base->time_ms;
    w->window.to_ms = cmd_catalog_reach(w->first, &w->path, n);
    w->window.is_superseded = w->path.is_superseded && n == w->path.n_steps && w->path.damage[0] == '\0';
    for (cmd_catalog_run *run = w->first; err == MESH_OK && run != NULL;) {
        err = next_base(w, w->path.last, &run);
    }
    const Store__ArchiveOwner *owner = w->catalog->owner;
    if (err == MESH_OK && w->rebuild != NULL && owner != NULL && owner->has_cold) {
        err = check_segments(w);
    }
    if (err == MESH_OK && w->v->window != NULL) {
        w->v->window(w->v->arg, &w->window);
    }
    free(w->path.steps);
    return cmd_storage_is_damage(err) ? MESH_OK : err;
}

static mesh_err check_markers(walk *w, cmd_catalog_run *runs)
{
    mesh_err err = MESH_OK;
    for (cmd_catalog_run *run = runs; run < w->end && err != MESH_IO; run++) {
        err = report(w, cmd_catalog_read_marker(w->catalog, run));
    }
    return err == MESH_IO ? err : MESH_OK;
}

/* Looks at the log objects that no path has reached: those after a damaged one, and copies under another name. */
static mesh_err check_remaining(const walk *w, const cmd_catalog_run *run)
{
    const store_archive_name dir = store_archive_object_logs(run->id);
    cmd_storage *storage = w->catalog->storage;
    cmd_storage_listing listing;
    mesh_err err = cmd_storage_list(storage, dir.s, &listing);
    uint64_t previous = 0, number, through_ms;
    for (size_t i = 0; i < listing.n && err != MESH_IO; i++) {
        mesh_slice plain;
        if (!store_archive_object_parse(listing.objects[i].name, &number, &through_ms)) {
            continue;
        }
        if (w->is_cut_short && number > previous + 1) {
            (void)report(
                w, cmd_storage_fail(storage, MESH_NOT_FOUND, "%s%08" PRIu64 "-* is missing", dir.s, previous + 1));
        }
        if (i > 0 && number == previous) {
            (void)report(w, cmd_storage_get(storage, listing.objects[i - 1].name, &plain));
        }
        if (number == previous || w->is_cut_short) {
            err = report(w, cmd_storage_get(storage, listing.objects[i].name, &plain));
        }
        previous = number;
    }
    free(listing.objects);
    return err == MESH_IO ? err : MESH_OK;
}

mesh_err cmd_verify_shard(const cmd_verify *verify, uint32_t shard)
{
    size_t n;
    cmd_catalog_run *runs = cmd_catalog_runs_of(verify->catalog, shard, &n);
    if (n == 0) {
        return MESH_OK;
    }
    walk w = { .v = verify, .catalog = verify->catalog, .end = runs + n, .next = runs };
    mesh_err err = check_markers(&w, runs);
    while (err == MESH_OK && w.next < w.end) {
        w.window = (cmd_verify_window){ 0 };
        err = next_base(&w, w.end - 1, &w.first);
        if (err == MESH_OK && w.first != NULL) {
            err = walk_window(&w);
        }
    }
    for (size_t i = 0; i < n && err == MESH_OK && verify->one_in == 1; i++) {
        err = check_remaining(&w, &runs[i]);
    }
    return err;
}
