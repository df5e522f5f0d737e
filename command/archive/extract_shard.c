/* Replays a shard up to the cut. It then replays the rest on a copy, because only applying a request shows whether it
 * has removed anything.
 *
 * The file progress-N lets a later process continue. It has no position in the log, because the database stores its
 * applied index atomically with its rows. */
#include "command/archive/extract_shard.h"

#include <inttypes.h>
#include <unistd.h>

#include "command/archive/undone.h"
#include "command/backup/backup_files.h"
#include "command/backup/contents.h"
#include "mesh/base/num.h"
#include "mesh/os/permission.h"
#include "mesh/text/utf8.h"
#include "mesh/version.h"
#include "store/kv/files/kv_files.h"

typedef enum stage { LOADING, REPLAYING, LISTED } stage;

typedef struct goal { /* work for another goal is discarded */
    char version[32];
    uint8_t base_digest[STORE_BACKUP_DIGEST];
    uint64_t base_run, cut_ms;
} goal;

typedef struct progress {
    cmd_rebuild_loaded loaded;
    goal goal;
    stage stage;
    uint64_t listed_steps; /* with LISTED: the length of the path, which grows while the original runs */
} progress;

typedef struct work {
    progress progress;
    const cmd_extract_shard *shard;
    uint32_t number;
    cmd_rebuild rebuild;
    size_t next;          /* the first step that has not been applied completely */
    size_t changes_saved; /* bytes */
} work;

char *cmd_extract_shard_file(char out[STORE_BACKUP_PATH], const char *dir, const char *kind, size_t shard)
{
    return cmd_contents_path(out, "%s/%s-%zu", dir, kind, shard);
}

static char *file_of(char out[STORE_BACKUP_PATH], const work *w, const char *kind)
{
    return cmd_extract_shard_file(out, w->rebuild.dir, kind, w->number);
}

static mesh_err failed(const work *w, const char *path)
{
    return cmd_storage_fail(w->rebuild.storage, MESH_CLOSED, "%s: %s", path, mesh_permission_strerror(path));
}

/* ---- progress ---- */

static mesh_err save(const work *w, const char *kind, const void *bytes, size_t size)
{
    char path[STORE_BACKUP_PATH];
    if (mesh_file_write(file_of(path, w, kind), 0600, (mesh_slice){ bytes, size }) != MESH_OK) {
        return failed(w, path);
    }
    return MESH_OK;
}

static mesh_err save_progress(void *arg)
{
    const work *w = arg;
    if (w->progress.stage == LOADING) {
        w->shard->result->objects_done = w->progress.loaded.parts;
    }
    return save(w, "progress", &w->progress, sizeof w->progress);
}

static void load_progress(work *w, uint64_t cut_ms)
{
    char path[STORE_BACKUP_PATH];
    const ProtobufCBinaryData digest = w->shard->base->base->digest;
    goal wanted = { .version = MESH_VERSION, .base_run = w->shard->base->id.id, .cut_ms = cut_ms };
    if (digest.len == sizeof wanted.base_digest) {
        memcpy(wanted.base_digest, digest.data, digest.len);
    }
    mesh_buf bytes = { 0 };
    if (mesh_file_read(file_of(path, w, "progress"), sizeof w->progress, &bytes) == MESH_OK &&
        bytes.size == sizeof w->progress) {
        memcpy(&w->progress, bytes.data, bytes.size);
    }
    mesh_buf_fini(&bytes);
    if (memcmp(&w->progress.goal, &wanted, sizeof wanted) != 0) {
        w->progress = (progress){ .goal = wanted };
    }
}

static mesh_err save_changes(work *w)
{
    size_t n;
    const store_replay_change *changes = store_replay_changes(&w->rebuild.replay, &n);
    if (n * sizeof *changes == w->changes_saved) {
        return MESH_OK;
    }
    w->changes_saved = n * sizeof *changes;
    return save(w, CMD_EXTRACT_CHANGES, changes, w->changes_saved);
}

/* ---- up to the cut ---- */

static mesh_err load_base(work *w)
{
    if (w->progress.loaded.parts > 0) {
        printf("shard %" PRIu32 ": continuing after %" PRIu64 " parts of the base\n", w->number,
               w->progress.loaded.parts);
    }
    mesh_err err = save_progress(w); /* before the database of another goal is deleted */
    if (err == MESH_OK) {
        err = cmd_rebuild_resume_load(&w->rebuild, w->shard->base, &w->progress.loaded, save_progress, w);
    }
    w->shard->result->is_base_damaged = cmd_storage_is_damage(err);
    if (err == MESH_OK) {
        err = save_changes(w);
    }
    w->progress.stage = REPLAYING;
    if (err == MESH_OK) {
        err = save_progress(w);
    }
    return err;
}

/* Opens the database of an earlier process. Returns false if it is unusable. */
static bool reopen(work *w)
{
    char path[STORE_BACKUP_PATH];
    mesh_buf *changes = &w->rebuild.replay.changes;
    if (cmd_rebuild_open(&w->rebuild, w->number) != MESH_OK ||
        w->rebuild.replay.fsm->applied < mesh_max(w->shard->base->base->index, 1) ||
        mesh_file_read(file_of(path, w, CMD_EXTRACT_CHANGES), CMD_EXTRACT_CHANGES_MAX, changes) != MESH_OK) {
        return false;
    }
    w->changes_saved = changes->size;
    return true;
}

/* Finds the index at which the intact objects of the path end. Errors: MESH_IO. */
static mesh_err find_last_index(const work *w, uint64_t *index_p)
{
    const cmd_catalog_path *path = &w->shard->path;
    const Store__ArchiveLog *header = NULL;
    mesh_arena *arena = mesh_arena_new();
    mesh_err err = MESH_NOT_FOUND;
    for (size_t i = path->n_steps; i > 0 && cmd_storage_is_damage(err); i--) {
        err = cmd_storage_get_message(w->rebuild.storage, cmd_catalog_step_name(&path->steps[i - 1]).s,
                                      &store__archive_log__descriptor, arena, &header, NULL);
    }
    *index_p = w->shard->base->base->index;
    if (err == MESH_OK && header->last != NULL) {
        *index_p = mesh_max(*index_p, header->last->index);
    }
    mesh_arena_destroy(&arena);
    return err == MESH_IO ? err : MESH_OK;
}

static mesh_err begin(work *w)
{
    uint64_t last_index = 0;
    if (w->progress.stage != LOADING && find_last_index(w, &last_index) != MESH_OK) {
        return MESH_IO;
    }
    /* The database is past the path if the earlier process has read a copy of the archive that is further ahead. */
    if (w->progress.stage != LOADING && (!reopen(w) || w->rebuild.replay.fsm->applied > last_index)) {
        const mesh_err ignored = cmd_rebuild_close(&w->rebuild);
        (void)ignored; /* the database is about to be deleted */
        w->progress = (progress){ .goal = w->progress.goal };
        w->changes_saved = 0;
    }
    if (w->progress.stage == LOADING) {
        return load_base(w);
    }
    const mesh_err err = cmd_rebuild_find_step(&w->rebuild, &w->shard->path, &w->next);
    w->shard->result->objects_done = w->shard->base->base->parts + w->next;
    if (err == MESH_OK) {
        printf("shard %" PRIu32 ": continuing after %zu log objects\n", w->number, w->next);
    }
    return err;
}

/* The times in the entries count only after the last object from before the cut, so that a clock that was once wrong
 * does not end the replay early. */
static mesh_err replay_to_cut(work *w, uint64_t cut_ms)
{
    const cmd_catalog_path *path = &w->shard->path;
    cmd_extract_result *result = w->shard->result;
    size_t whole = path->n_steps;
    while (cut_ms != 0 && whole > 0 && path->steps[whole - 1].through_ms > cut_ms) {
        whole--;
    }
    cmd_read_ahead *ahead = cmd_rebuild_read_ahead(&w->rebuild, path, w->next);
    mesh_err err = MESH_OK, saved = MESH_OK;
    while (err == MESH_OK && saved == MESH_OK && w->next < path->n_steps) {
        w->rebuild.replay.until_ms = w->next >= whole ? cut_ms : 0;
        err = cmd_rebuild_apply_next(&w->rebuild, &path->steps[w->next], ahead);
        saved = save_changes(w);
        if (err == MESH_OK) {
            w->next++;
            result->objects_done++;
        }
    }
    cmd_read_ahead_destroy(&ahead);
    result->good_ms = cmd_catalog_reach(w->shard->base, path, w->next);
    const bool is_past_cut = cmd_storage_is_damage(err) && cut_ms != 0 && result->good_ms >= cut_ms;
    return saved != MESH_OK || err == MESH_AGAIN || is_past_cut ? saved : err;
}

/* ---- after the cut ---- */

/* Sets *is_complete_p unless the log is damaged. */
static mesh_err replay_rest(work *w, cmd_rebuild *later, FILE *out, bool *is_complete_p)
{
    const cmd_catalog_path *path = &w->shard->path;
    cmd_undone undone = { .restored = w->rebuild.replay.fsm, .later = later->replay.fsm, .out = out };
    later->replay.answered = cmd_undone_note;
    later->replay.arg = &undone;
    cmd_read_ahead *ahead = cmd_rebuild_read_ahead(later, path, w->next);
    mesh_err err = MESH_OK;
    for (size_t i = w->next; i < path->n_steps && err == MESH_OK; i++) {
        err = cmd_rebuild_apply_next(later, &path->steps[i], ahead);
        w->shard->result->objects_done++;
    }
    cmd_read_ahead_destroy(&ahead);
    *is_complete_p = err == MESH_OK && path->damage[0] == '\0';
    if (!*is_complete_p && (err == MESH_OK || cmd_storage_is_damage(err))) {
        fprintf(stderr, "parley: warning: %s, so " CMD_UNDONE_FILE " lacks the removals after it\n",
                err != MESH_OK ? cmd_storage_why(later->storage) : path->damage);
        return MESH_OK;
    }
    return err;
}

/* Returns the first error of `err` and of closing the database. */
static mesh_err close_after(cmd_rebuild *rebuild, mesh_err err)
{
    const mesh_err closed = cmd_rebuild_close(rebuild);
    return err != MESH_OK ? err : closed;
}

static mesh_err replay_on_copy(work *w, FILE *out, bool *is_complete_p)
{
    char scratch[STORE_BACKUP_PATH], from[STORE_BACKUP_PATH], to[STORE_BACKUP_PATH];
    cmd_rebuild later = { .storage = w->rebuild.storage,
                          .conf = w->rebuild.conf,
                          .dir = file_of(scratch, w, "later"),
                          .memory = w->rebuild.memory };
    store_backup_path(from, w->rebuild.dir, w->number);
    store_backup_path(to, scratch, w->number);
    if (!cmd_backup_files_remove(scratch) || store_kv_files_clone(from, to) != MESH_OK) {
        return failed(w, scratch);
    }
    mesh_err err = cmd_rebuild_open(&w->rebuild, w->number);
    if (err == MESH_OK) {
        err = cmd_rebuild_open(&later, w->number);
    }
    if (err == MESH_OK) {
        err = replay_rest(w, &later, out, is_complete_p);
    }
    err = close_after(&w->rebuild, close_after(&later, err));
    (void)cmd_backup_files_remove(scratch);
    return err;
}

/* An interrupted list starts again, because its lines are not written atomically with the rows of the copy. */
static mesh_err list_undone(work *w)
{
    char path[STORE_BACKUP_PATH];
    const cmd_catalog_path *log = &w->shard->path;
    if (w->progress.stage == LISTED && w->progress.listed_steps == log->n_steps && log->damage[0] == '\0' &&
        access(file_of(path, w, CMD_EXTRACT_UNDONE), F_OK) == 0) {
        return MESH_OK;
    }
    w->progress.stage = REPLAYING;
    mesh_err err = save_progress(w);
    if (err != MESH_OK) {
        return err;
    }
    FILE *out = fopen(file_of(path, w, CMD_EXTRACT_UNDONE), "we");
    if (out == NULL) {
        return failed(w, path);
    }
    bool is_complete = true;
    if (w->next < log->n_steps || log->damage[0] != '\0') {
        err = replay_on_copy(w, out, &is_complete);
    }
    w->shard->result->is_list_cut = !is_complete;
    const bool is_written = (ferror(out) | fclose(out)) == 0 && mesh_file_sync(path) == MESH_OK;
    if (err == MESH_OK && !is_written) {
        return failed(w, path);
    }
    w->progress.stage = LISTED;
    w->progress.listed_steps = log->n_steps;
    if (err == MESH_OK && is_complete) {
        err = save_progress(w);
    }
    return err;
}

void cmd_extract_shard_run(const cmd_extract_shard *shard, cmd_storage *storage, const mesh_conf *conf, const char *dir,
                           uint64_t cut_ms, uint64_t memory)
{
    char path[STORE_BACKUP_PATH];
    cmd_extract_result *result = shard->result;
    work w = { .shard = shard,
               .number = shard->base->id.shard,
               .rebuild = { .storage = storage, .conf = conf, .dir = dir, .memory = memory } };
    load_progress(&w, cut_ms);
    mesh_err err = begin(&w);
    if (err == MESH_OK) {
        err = replay_to_cut(&w, cut_ms);
    }
    err = close_after(&w.rebuild, err);
    if (err == MESH_OK) {
        err = list_undone(&w);
    }
    mesh_utf8_format(result->why, sizeof result->why, "%s", cmd_storage_why(storage));
    if (err == MESH_OK &&
        store_backup_read(dir, w.number, &result->summary, result->why, sizeof result->why) != MESH_OK) {
        (void)unlink(file_of(path, &w, "progress")); /* the next attempt must not continue with this database */
        err = MESH_CLOSED;
    }
    result->err = err;
}
