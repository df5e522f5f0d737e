/* Prints what an archive can restore, and what is damaged in it. */
#include "command/archive/inspect.h"
#include "store/recovery/budget.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

#include "command/archive/config_copy.h"
#include "command/archive/damage.h"
#include "command/archive/mirror.h"
#include "command/archive/verify.h"
#include "command/backup/backup_files.h"
#include "command/backup/contents.h"
#include "command/backup/media.h"
#include "command/node/args.h"
#include "command/node/point_in_time.h"
#include "mesh/base/num.h"

#define MIB (1024.0 * 1024)
#define SKEW_MS 60000         /* between the times of files and the archiver's clock */
#define MOVE_MS (3600 * 1000) /* shards that have disagreed for longer are not just moving a slot */

typedef struct inspection {
    const cmd_inspect *options;
    bool checks;
    cmd_storage *storage;
    cmd_catalog catalog;
    cmd_damage damage;
    uint32_t shard;
    size_t windows;           /* of the current shard */
    bool is_superseded;       /* the last of them */
    bool is_incomplete;       /* some shard lacks the base for its newest history */
    char dir[MESH_FILE_PATH]; /* for replays; empty if there is none */
    mesh_conf *archived;
    cmd_rebuild rebuild;
    /* Of each shard's newest window: its store_replay_changes, and the latest start and earliest end. */
    mesh_buf changes[MESH_NODES_MAX];
    cmd_verify_window newest;
    uint64_t from_ms, to_ms;
} inspection;

static void on_damaged(void *arg, const char *what)
{
    cmd_damage_add(&((inspection *)arg)->damage, what);
}

static void note_slots(inspection *in, const cmd_verify_window *w)
{
    size_t n;
    const store_replay_change *changes = store_replay_changes(&in->rebuild.replay, &n);
    if (in->shard < MESH_NODES_MAX) {
        mesh_buf_clear(&in->changes[in->shard]);
        mesh_buf_put(&in->changes[in->shard], changes, n * sizeof *changes);
    }
    in->newest = *w;
}

static void on_window(void *arg, const cmd_verify_window *w)
{
    inspection *in = arg;
    char from[CMD_POINT_IN_TIME_SIZE], to[CMD_POINT_IN_TIME_SIZE];
    printf("shard %" PRIu32 "  %s to %s  bases %" PRIu64 " (%.1f MiB)  log %.1f MiB", in->shard,
           cmd_point_in_time_format(from, (mesh_ms)w->from_ms), cmd_point_in_time_format(to, (mesh_ms)w->to_ms),
           w->bases, (double)w->base_bytes / MIB, (double)w->log_bytes / MIB);
    if (in->checks) {
        printf("  replayed; %" PRIu64 " later bases match", w->compared);
        note_slots(in, w);
    }
    printf("\n");
    (void)fflush(stdout);
    in->windows++;
    in->is_superseded = w->is_superseded;
}

static cmd_rebuild *prepare_replay(void *arg, uint64_t from_ms)
{
    inspection *in = arg;
    const cmd_config_copy_search search = { .at_ms = from_ms, .damaged = on_damaged, .arg = in };
    mesh_buf rows = { 0 };
    mesh_err err = cmd_rebuild_close(&in->rebuild);
    mesh_conf_destroy(&in->archived);
    if (err == MESH_OK) {
        err = cmd_config_copy_find(in->storage, &search, &rows);
    }
    if (err == MESH_NOT_FOUND) {
        on_damaged(in, cmd_storage_why(in->storage));
    }
    in->archived = err == MESH_OK ? cmd_config_copy_extract(mesh_buf_slice(&rows), in->dir, NULL) : NULL;
    mesh_buf_fini(&rows);
    in->rebuild =
        (cmd_rebuild){ .storage = in->storage, .conf = in->archived, .dir = in->dir, .memory = store_budget_share(1) };
    if (err == MESH_OK && in->archived == NULL) {
        (void)cmd_storage_fail(in->storage, MESH_CLOSED, "the log cannot be replayed without the config");
    }
    return in->archived != NULL ? &in->rebuild : NULL;
}

static mesh_err inspect_shards(inspection *in)
{
    const cmd_verify verify = { .catalog = &in->catalog,
                                .one_in = in->checks,
                                .replay = in->checks ? prepare_replay : NULL,
                                .damaged = on_damaged,
                                .window = on_window,
                                .arg = in };
    mesh_err err = MESH_OK;
    for (in->shard = 0; in->shard < cmd_catalog_shards(&in->catalog) && err == MESH_OK; in->shard++) {
        char path[STORE_BACKUP_PATH];
        in->windows = 0;
        err = cmd_verify_shard(&verify, in->shard);
        if (err == MESH_OK && in->windows == 0) {
            printf("shard %" PRIu32 "  has no complete base, and cannot be restored\n", in->shard);
            in->is_incomplete = true;
        } else if (err == MESH_OK && in->is_superseded) {
            printf("shard %" PRIu32 "  has no complete base after its last gap or adoption, so a restore needs --at\n",
                   in->shard);
            in->is_incomplete = true;
        }
        in->from_ms = mesh_max(in->from_ms, in->newest.from_ms);
        in->to_ms = in->shard == 0 ? in->newest.to_ms : mesh_min(in->to_ms, in->newest.to_ms);
        if (err == MESH_OK) {
            err = cmd_rebuild_close(&in->rebuild);
        }
        if (in->checks) {
            (void)cmd_backup_files_remove(store_backup_path(path, in->dir, in->shard));
        }
    }
    return err;
}

static mesh_err check_files(inspection *in, cmd_mirror_kind kind, const char *root)
{
    const Store__ArchiveOwner *owner = in->catalog.owner;
    cmd_mirror_review review = { .kind = kind,
                                 .root = root[0] != '\0' ? root : NULL,
                                 .one_in = 1,
                                 .archived_wall = owner != NULL ? (mesh_ms)owner->files_ms - SKEW_MS : 0,
                                 .settled_wall = owner != NULL && owner->holder != 0
                                                     ? mesh_later((mesh_ms)owner->files_ms,
                                                                  mesh_clock_now().wall - CMD_MIRROR_LAG_MS)
                                                     : MESH_NEVER,
                                 .damaged = on_damaged,
                                 .arg = in };
    const bool is_used = owner == NULL || (kind == CMD_MIRROR_MEDIA ? owner->has_media : owner->has_cold);
    mesh_err err = MESH_OK;
    for (unsigned shelf = 0; is_used && shelf < cmd_mirror_shelves(kind) && err == MESH_OK; shelf++) {
        err = cmd_mirror_review_shelf(&review, in->storage, shelf);
    }
    if (is_used && err == MESH_OK) {
        printf("%s  %" PRIu64 " files (%.1f MiB)\n", cmd_mirror_name(kind), review.files, (double)review.bytes / MIB);
    }
    return err;
}

static mesh_err check_rest(inspection *in)
{
    char fallback[MESH_FILE_PATH];
    const cmd_inspect *o = in->options;
    const Store__ArchiveOwner *owner = in->catalog.owner;
    const cmd_config_copy_search search = {
        .newest_ms = owner != NULL ? owner->config_ms : 0, .reads_all = in->checks, .damaged = on_damaged, .arg = in
    };
    mesh_buf rows = { 0 };
    mesh_err err = cmd_config_copy_find(in->storage, &search, &rows);
    mesh_buf_fini(&rows);
    if (err == MESH_NOT_FOUND) {
        on_damaged(in, cmd_storage_why(in->storage));
    }
    if (in->catalog.owner_damage != NULL) {
        on_damaged(in, in->catalog.owner_damage);
    }
    if (err == MESH_IO || !in->checks) {
        return err == MESH_IO ? err : MESH_OK;
    }
    err = cmd_config_copy_review(&in->catalog, on_damaged, in);
    if (err == MESH_OK) {
        err = check_files(in, CMD_MIRROR_MEDIA, o->data != NULL ? cmd_media_path(o->conf, o->data, fallback) : "");
    }
    return err == MESH_OK ? check_files(in, CMD_MIRROR_COLD, mesh_conf_str(o->conf, "cold.dir")) : err;
}

static mesh_err make_temp(inspection *in)
{
    const char *parent = in->options->temp != NULL ? in->options->temp : getenv("TMPDIR");
    parent = parent != NULL && parent[0] != '\0' ? parent : "/var/tmp";
    if (mkdtemp(cmd_contents_path(in->dir, "%s/parley-check-XXXXXX", parent)) == NULL) {
        in->dir[0] = '\0';
        return cmd_storage_fail(in->storage, MESH_CLOSED, "%s: %s; choose another with --temp", parent,
                                strerror(errno));
    }
    return MESH_OK;
}

/* Returns false, after printing an error, if a restore would find no recent time at which the shards fit together. */
static bool compare_slots(const inspection *in)
{
    char time[CMD_POINT_IN_TIME_SIZE];
    const uint64_t settled_ms = store_replay_last_settled(in->changes, MESH_NODES_MAX);
    if (settled_ms == UINT64_MAX) {
        return true;
    }
    const uint64_t since_ms = mesh_max(settled_ms, in->from_ms);
    cmd_point_in_time_format(time, (mesh_ms)since_ms);
    if (settled_ms >= in->from_ms && settled_ms + MOVE_MS >= in->to_ms) {
        printf("a slot was moving at the end, so a restore goes back to %s\n", time);
        return true;
    }
    cmd_args_fail(
        "the shards have disagreed on their slots since %s, so no later time can be restored; run `parley doctor`",
        time);
    return false;
}

static int conclude(inspection *in, mesh_err err)
{
    for (const char *what = NULL; (what = cmd_damage_next(&in->damage, what)) != NULL;) {
        printf("damaged: %s\n", what);
    }
    (void)fflush(stdout);
    if (err != MESH_OK) {
        cmd_args_fail("%s", cmd_storage_why(in->storage));
        return 1;
    }
    if (in->checks && cmd_damage_record(&in->damage, in->storage, (uint64_t)mesh_clock_now().wall) != MESH_OK) {
        fprintf(stderr, "parley: warning: the archiver will not learn the result: %s\n", cmd_storage_why(in->storage));
    }
    if (in->damage.n > 0) {
        cmd_args_fail("the archive has %zu damaged or missing objects; the times above can be restored", in->damage.n);
    } else if (in->checks && !in->is_incomplete) {
        if (!compare_slots(in)) {
            return 1;
        }
        printf("archive good: %s\n", cmd_storage_location(in->storage));
    }
    return in->damage.n > 0 || in->is_incomplete;
}

static int inspect(const cmd_inspect *options, bool checks)
{
    inspection in = { .options = options, .checks = checks, .storage = cmd_storage_new(options->conf, NULL) };
    in.rebuild.storage = in.storage;
    mesh_err err = cmd_storage_read_key(in.storage);
    if (err == MESH_OK) {
        err = cmd_catalog_open(&in.catalog, in.storage);
    }
    if (err == MESH_OK && in.catalog.n_runs == 0) {
        err = cmd_storage_fail(in.storage, MESH_NOT_FOUND, "%s contains no archive yet",
                               cmd_storage_location(in.storage));
    }
    if (err == MESH_OK && checks) {
        cmd_rebuild_prepare();
        err = make_temp(&in);
    }
    if (err == MESH_OK) {
        err = inspect_shards(&in);
    }
    if (err == MESH_OK) {
        err = check_rest(&in);
    }
    const int code = conclude(&in, err);
    if (cmd_rebuild_close(&in.rebuild) != MESH_OK || in.dir[0] != '\0') {
        (void)cmd_backup_files_remove(in.dir);
    }
    for (size_t i = 0; i < MESH_NODES_MAX; i++) {
        mesh_buf_fini(&in.changes[i]);
    }
    mesh_conf_destroy(&in.archived);
    cmd_damage_fini(&in.damage);
    cmd_catalog_close(&in.catalog);
    cmd_storage_destroy(&in.storage);
    return code;
}

int cmd_inspect_list(const cmd_inspect *options)
{
    return inspect(options, false);
}

int cmd_inspect_check(const cmd_inspect *options)
{
    return inspect(options, true);
}
