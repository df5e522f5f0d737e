/* Lists the runs of an archive, and links them into paths. */
#include "command/archive/catalog.h"

#include <inttypes.h>
#include <stdlib.h>

#include "mesh/base/array.h"
#include "mesh/base/num.h"
#include "mesh/text/utf8.h"

#define OWNER_LATE_MS (10 * 60 * 1000)

/* ---- runs ---- */

static int by_id(const void *a, const void *b)
{
    const store_archive_run_id x = ((const cmd_catalog_run *)a)->id, y = ((const cmd_catalog_run *)b)->id;
    return x.shard != y.shard ? (x.shard > y.shard) - (x.shard < y.shard) : (x.id > y.id) - (x.id < y.id);
}

static void add_run(cmd_catalog *c, size_t *capacity, uint64_t shard, uint64_t id, bool has_base)
{
    if (shard < MESH_NODES_MAX && id != 0) {
        MESH_ARRAY_GROW(c->runs, c->n_runs, *capacity, 64);
        c->runs[c->n_runs++] = (cmd_catalog_run){ .id = { (uint32_t)shard, id }, .has_base = has_base };
    }
}

static mesh_err add_listed(cmd_catalog *c, size_t *capacity, const char *dir, bool has_base)
{
    cmd_storage_listing listing;
    const mesh_err err = cmd_storage_list(c->storage, dir, &listing);
    for (size_t i = 0; i < listing.n; i++) {
        uint64_t shard, id;
        if (store_archive_object_parse(listing.objects[i].name, &shard, &id)) {
            add_run(c, capacity, shard, id, has_base);
        }
    }
    free(listing.objects);
    return err;
}

static void merge_runs(cmd_catalog *c)
{
    size_t n = 0;
    if (c->n_runs > 1) {
        qsort(c->runs, c->n_runs, sizeof *c->runs, by_id);
    }
    for (size_t i = 0; i < c->n_runs; i++) {
        if (n > 0 && by_id(&c->runs[n - 1], &c->runs[i]) == 0) {
            c->runs[n - 1].has_base |= c->runs[i].has_base;
        } else {
            c->runs[n++] = c->runs[i];
        }
    }
    c->n_runs = n;
}

/* One object with another key may merely be damaged, so the key is wrong only if no marker has it either. */
static mesh_err check_key(cmd_catalog *c, mesh_err owner_err)
{
    mesh_err err = owner_err;
    bool denied = err == MESH_DENIED;
    for (size_t i = c->n_runs; i > 0 && cmd_storage_is_damage(err); i--) {
        err = cmd_catalog_read_marker(c, &c->runs[i - 1]);
        denied = denied || err == MESH_DENIED;
    }
    if (cmd_storage_is_damage(err) && denied) {
        return cmd_storage_fail(c->storage, MESH_DENIED, "the archive %s was encrypted with another key",
                                cmd_storage_location(c->storage));
    }
    return err == MESH_IO ? err : MESH_OK;
}

/* Marks a run that must have a manifest, unless it has expired. */
static void expect_base(const cmd_catalog *c, uint32_t shard, uint64_t id)
{
    const cmd_catalog_run wanted = { .id = { shard, id } };
    cmd_catalog_run *run = c->n_runs > 0 ? bsearch(&wanted, c->runs, c->n_runs, sizeof *c->runs, by_id) : NULL;
    if (run != NULL) {
        run->has_base = true;
    }
}

/* An archiver writes the owner object before its first run, soon after each later one, and when it stops. */
static bool is_owner_outdated(const cmd_catalog *c)
{
    const Store__ArchiveOwner *owner = c->owner;
    for (const cmd_catalog_run *run = c->runs; run < c->runs + c->n_runs; run++) {
        if (run->id.shard < owner->n_heads && run->id.id > owner->heads[run->id.shard]->run &&
            run->id.id > owner->written_ms + (owner->holder != 0 ? OWNER_LATE_MS : 0)) {
            return true;
        }
    }
    return false;
}

mesh_err cmd_catalog_open(cmd_catalog *c, cmd_storage *storage)
{
    size_t capacity = 0;
    *c = (cmd_catalog){ .storage = storage, .arena = mesh_arena_new() };
    /* The owner object is read first, so that all objects that it names are in the later listings. */
    const mesh_err owner_err = cmd_storage_get_message(storage, CMD_CATALOG_OWNER, &store__archive_owner__descriptor,
                                                       c->arena, &c->owner, NULL);
    mesh_err err = owner_err == MESH_IO ? MESH_IO : add_listed(c, &capacity, STORE_ARCHIVE_BASES, true);
    err = err == MESH_OK ? add_listed(c, &capacity, STORE_ARCHIVE_RUNS, false) : err;
    for (size_t i = 0; c->owner != NULL && i < c->owner->n_heads; i++) {
        add_run(c, &capacity, i, c->owner->heads[i]->run, false);
    }
    merge_runs(c);
    for (uint32_t shard = 0; c->owner != NULL && shard < c->owner->n_heads; shard++) {
        expect_base(c, shard, c->owner->heads[shard]->base_run);
    }
    c->owner_damage = c->owner == NULL       ? CMD_CATALOG_OWNER " is missing or damaged"
                      : is_owner_outdated(c) ? CMD_CATALOG_OWNER " was replaced by an earlier version"
                                             : NULL;
    return err == MESH_OK ? check_key(c, owner_err) : err;
}

void cmd_catalog_close(cmd_catalog *c)
{
    mesh_arena_destroy(&c->arena);
    free(c->runs);
    *c = (cmd_catalog){ 0 };
}

size_t cmd_catalog_shards(const cmd_catalog *c)
{
    return c->n_runs > 0 ? c->runs[c->n_runs - 1].id.shard + 1 : 0;
}

cmd_catalog_run *cmd_catalog_runs_of(const cmd_catalog *c, uint32_t shard, size_t *n_p)
{
    size_t first = 0, end;
    while (first < c->n_runs && c->runs[first].id.shard < shard) {
        first++;
    }
    for (end = first; end < c->n_runs && c->runs[end].id.shard == shard;) {
        end++;
    }
    *n_p = end - first;
    return end > first ? &c->runs[first] : NULL;
}

mesh_err cmd_catalog_read_marker(cmd_catalog *c, cmd_catalog_run *run)
{
    if (run->marker != NULL) {
        return MESH_OK;
    }
    const mesh_err err = cmd_storage_get_message(c->storage, store_archive_object_run(run->id).s,
                                                 &store__archive_run__descriptor, c->arena, &run->marker, NULL);
    if (err == MESH_OK) {
        expect_base(c, run->id.shard, run->marker->base_run);
    }
    return err;
}

mesh_err cmd_catalog_read_base(cmd_catalog *c, cmd_catalog_run *run)
{
    return run->base != NULL ? MESH_OK
                             : cmd_storage_get_message(c->storage, store_archive_object_base(run->id).s,
                                                       &store__archive_base__descriptor, c->arena, &run->base, NULL);
}

/* ---- paths ---- */

store_archive_name cmd_catalog_step_name(const cmd_catalog_step *step)
{
    return store_archive_object_log(step->run->id, step->number, step->through_ms);
}

uint64_t cmd_catalog_reach(const cmd_catalog_run *first, const cmd_catalog_path *path, size_t n)
{
    return mesh_max(first->base->time_ms, n > 0 ? path->steps[n - 1].through_ms : 0);
}

/* If a copy of an object was put under another name with the same number, only one of the two is valid. */
static bool is_impostor(cmd_catalog *c, const cmd_storage_listing *listing, size_t i, uint64_t number)
{
    uint64_t next, through_ms;
    mesh_slice plain;
    return i + 1 < listing->n && store_archive_object_parse(listing->objects[i + 1].name, &next, &through_ms) &&
           next == number && cmd_storage_is_damage(cmd_storage_get(c->storage, listing->objects[i].name, &plain));
}

/* Appends a run's log objects. There must be at least `least`, and those after the first `most` are ignored. */
static mesh_err add_steps(cmd_catalog *c, cmd_catalog_run *run, uint64_t least, uint64_t most, cmd_catalog_path *path)
{
    cmd_storage_listing listing;
    const store_archive_name dir = store_archive_object_logs(run->id);
    const mesh_err err = cmd_storage_list(c->storage, dir.s, &listing);
    uint64_t n = 0;
    for (size_t i = 0; i < listing.n && n < most; i++) {
        cmd_catalog_step step = { .run = run, .size = listing.objects[i].size };
        if (!store_archive_object_parse(listing.objects[i].name, &step.number, &step.through_ms)) {
            continue;
        }
        least = mesh_max(least, mesh_min(step.number, most));
        if (step.number == n + 1 && !is_impostor(c, &listing, i, step.number)) {
            MESH_ARRAY_GROW(path->steps, path->n_steps, path->capacity, 256);
            path->steps[path->n_steps++] = step;
            n++;
        }
    }
    if (err == MESH_OK && n < least) {
        mesh_utf8_format(path->damage, sizeof path->damage, "%s%08" PRIu64 "-* is missing", dir.s, n + 1);
    }
    free(listing.objects);
    return err;
}

static uint64_t recorded_objects(const cmd_catalog *c, const cmd_catalog_run *run)
{
    const Store__ArchiveHead *head =
        c->owner != NULL && run->id.shard < c->owner->n_heads ? c->owner->heads[run->id.shard] : NULL;
    return head != NULL && head->run == run->id.id ? head->objects : 0;
}

/* Finds the newest run that continues `run`. A process that was killed can have left an older one. If there is none,
 * `damage` names a marker that may have been the one. */
static mesh_err find_successor(cmd_catalog *c, cmd_catalog_run *run, cmd_catalog_run **next_p, char *damage)
{
    *next_p = NULL;
    for (cmd_catalog_run *later = run + 1; later < c->runs + c->n_runs && later->id.shard == run->id.shard; later++) {
        const mesh_err err = cmd_catalog_read_marker(c, later);
        if (err == MESH_IO) {
            return err;
        }
        if (err == MESH_OK && later->marker->previous == run->id.id) {
            *next_p = later;
        } else if (later == run + 1 && err != MESH_OK) {
            mesh_utf8_format(damage, CMD_CATALOG_WHY, "%s", cmd_storage_why(c->storage));
        } else if (later == run + 1 && later->marker->previous > run->id.id) {
            const store_archive_run_id lost = { run->id.shard, later->marker->previous };
            mesh_utf8_format(damage, CMD_CATALOG_WHY, "%s is missing", store_archive_object_run(lost).s);
        }
    }
    return MESH_OK;
}

mesh_err cmd_catalog_follow(cmd_catalog *c, cmd_catalog_run *first, cmd_catalog_path *path)
{
    mesh_err err = MESH_OK;
    *path = (cmd_catalog_path){ .last = first };
    for (cmd_catalog_run *run = first, *next; run != NULL && err == MESH_OK && path->damage[0] == '\0'; run = next) {
        char damage[CMD_CATALOG_WHY] = "";
        path->last = run;
        err = find_successor(c, run, &next, damage);
        const uint64_t least = next != NULL ? next->marker->previous_objects : recorded_objects(c, run);
        err = err == MESH_OK ? add_steps(c, run, least, next != NULL ? least : UINT64_MAX, path) : err;
        if (next == NULL && path->damage[0] == '\0') {
            memcpy(path->damage, damage, sizeof damage);
        }
    }
    const cmd_catalog_run *later = path->last + 1;
    /* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): the caller passes a run */
    path->is_superseded = later < c->runs + c->n_runs && later->id.shard == first->id.shard;
    return err;
}

/* ---- the end of a shard's archive ---- */

static void take_position(store_shipper_state *state, const Store__ArchivePosition *position, uint64_t log_bytes)
{
    state->index = position != NULL ? position->index : 0;
    state->hash = position != NULL ? position->hash : 0;
    state->log_bytes = log_bytes;
}

/* Takes the position from the last object of `path`, which ends in the shard's newest run. */
static mesh_err read_position(cmd_catalog *c, const cmd_catalog_path *path, store_shipper_state *state)
{
    const cmd_catalog_step *step = path->n_steps > 0 ? &path->steps[path->n_steps - 1] : NULL;
    const Store__ArchiveLog *header;
    state->through_ms = step != NULL ? step->through_ms : 0;
    if (step == NULL || step->run != path->last) {
        take_position(state, path->last->marker->after, path->last->marker->log_bytes);
        return MESH_OK;
    }
    state->objects = step->number;
    const mesh_err err = cmd_storage_get_message(c->storage, cmd_catalog_step_name(step).s,
                                                 &store__archive_log__descriptor, c->arena, &header, NULL);
    if (err == MESH_OK) {
        take_position(state, header->last, header->log_bytes);
    }
    return err;
}

/* Finds the newest base from which the log leads to `newest`. */
static mesh_err find_base(cmd_catalog *c, cmd_catalog_run *runs, cmd_catalog_run *newest, store_shipper_state *state)
{
    uint64_t wanted = newest->id.id;
    for (size_t i = (size_t)(newest - runs) + 1; i > 0 && wanted != 0; i--) {
        cmd_catalog_run *run = &runs[i - 1];
        if (run->id.id != wanted) {
            continue;
        }
        const mesh_err err = run->has_base ? cmd_catalog_read_base(c, run) : cmd_catalog_read_marker(c, run);
        if (err == MESH_OK && run->has_base) {
            state->base_ms = run->base->time_ms;
            state->base_bytes = run->base->bytes;
        }
        if (err != MESH_OK || run->has_base) {
            return err;
        }
        wanted = run->marker->previous;
    }
    return MESH_OK;
}

mesh_err cmd_catalog_find_end(cmd_catalog *c, uint32_t shard, store_shipper_state *state)
{
    size_t n;
    cmd_catalog_run *runs = cmd_catalog_runs_of(c, shard, &n), *run = NULL;
    mesh_err err = n > 0 ? MESH_CORRUPT : MESH_OK;
    *state = (store_shipper_state){ .run = n > 0 ? runs[n - 1].id.id : 0 };
    for (size_t i = n; i > 0 && cmd_storage_is_damage(err); i--) {
        err = cmd_catalog_read_marker(c, run = &runs[i - 1]);
    }
    if (err != MESH_OK || run == NULL) {
        return err == MESH_IO ? err : MESH_OK;
    }
    state->era = run->marker->era;
    state->generation = (mesh_generation){ run->marker->generation, run->marker->generation_id };
    state->gap_ms = run->marker->gap_ms;
    for (size_t i = 0; i < n; i++) {
        state->base_run = runs[i].has_base ? runs[i].id.id : state->base_run;
    }
    cmd_catalog_path path = { 0 };
    err = run == &runs[n - 1] ? cmd_catalog_follow(c, run, &path) : MESH_CORRUPT;
    err = err == MESH_OK && path.damage[0] != '\0' ? MESH_CORRUPT : err;
    err = err == MESH_OK ? read_position(c, &path, state) : err;
    err = err == MESH_OK ? find_base(c, runs, run, state) : err;
    free(path.steps);
    return err == MESH_IO ? err : MESH_OK;
}
