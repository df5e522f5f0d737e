/* Deletes what has left the archive's window, and the parts of failed bases. Once a day, also compares the files with
 * their directories, and reads back a sample of all objects. */
#include <dirent.h>
#include <inttypes.h>
#include <stdlib.h>

#include "command/archive/config_copy.h"
#include "command/archive/damage.h"
#include "command/archive/session.h"
#include "command/archive/verify.h"
#include "mesh/log.h"
#include "mesh/num.h"
#include "mesh/owner.h"
#include "mesh/thread.h"

#define RETRY_MS 60000
#define SAMPLE_DAYS 30 /* every object is read once in this many days */

typedef struct upkeep {
    cmd_session *session;
    cmd_storage *storage;
    cmd_catalog catalog;
    uint64_t now_ms;
    uint64_t horizon_ms; /* the window starts here */
    uint64_t oldest_ms;  /* no time before this can be restored any more */
    bool owns[CMD_MIRROR_KINDS];
    bool has_files; /* their first copy is complete */
    bool has_expired;
    cmd_damage damage;
} upkeep;

/* ---- bases and the log ---- */

/* The marker goes last, so that an interrupted deletion is continued. */
static mesh_err delete_run(const upkeep *u, const cmd_catalog_run *run)
{
    if (!cmd_session_await_unrivalled(u->session)) {
        return MESH_IO;
    }
    mesh_err err = cmd_storage_delete(u->storage, store_archive_object_base(run->id).s);
    err = err == MESH_OK ? cmd_storage_delete_dir(u->storage, store_archive_object_parts(run->id).s) : err;
    err = err == MESH_OK ? cmd_storage_delete_dir(u->storage, store_archive_object_logs(run->id).s) : err;
    mesh_log(MESH_INFO, "archive_expired", "run=%s", store_archive_object_run(run->id).s);
    return err == MESH_OK ? cmd_storage_delete(u->storage, store_archive_object_run(run->id).s) : err;
}

/* Returns in *n_p how many of a shard's first runs the window does not need. They are followed by a base from before
 * the window that has just been read completely, or no base leads to them. */
static mesh_err count_expired(upkeep *u, cmd_catalog_run *runs, size_t n, size_t *n_p)
{
    /* A restore to an earlier time can leave a cluster with fewer shards. No run lasts longer than a base. */
    const uint64_t run_ms = (CMD_SESSION_BASE_DAYS + 1) * CMD_SESSION_DAY_MS;
    if (runs->id.shard >= u->session->n_shards && runs[n - 1].id.id + run_ms < u->horizon_ms) {
        *n_p = n;
        return MESH_OK;
    }
    for (*n_p = 0; *n_p + 1 < n && !runs[*n_p].has_base && runs[*n_p + 1].id.id < u->horizon_ms;) {
        ++*n_p;
    }
    /* A clock that jumps ahead moves the window at once, but adds only one base. */
    const size_t days = (size_t)mesh_conf_int(u->session->conf, "backup.keep_days");
    size_t newer = 0;
    for (size_t i = n - 1; i > *n_p; newer += runs[i--].has_base) {
        uint64_t bytes = 0;
        mesh_err err = runs[i].has_base ? cmd_catalog_read_base(&u->catalog, &runs[i]) : MESH_NOT_FOUND;
        if (err == MESH_OK && runs[i].base->time_ms <= u->horizon_ms &&
            newer >= mesh_max(days / CMD_SESSION_BASE_DAYS, 1)) {
            err = cmd_rebuild_check_base(u->storage, &runs[i], 1, 0, &bytes);
            *n_p = err == MESH_OK ? i : *n_p;
            cmd_storage_is_damage(err) ? cmd_damage_add(&u->damage, cmd_storage_why(u->storage)) : (void)0;
        }
        if (err == MESH_IO) {
            return err;
        }
    }
    return MESH_OK;
}

/* Only the newest run can have a base in progress. Another one may have been completed since the listing. */
static mesh_err delete_failed_base(const upkeep *u, const cmd_catalog_run *run)
{
    const mesh_err err = cmd_storage_probe(u->storage, store_archive_object_base(run->id).s);
    return err == MESH_NOT_FOUND ? cmd_storage_delete_dir(u->storage, store_archive_object_parts(run->id).s) : err;
}

static mesh_err expire_shard(upkeep *u, uint32_t shard)
{
    size_t n, expired = 0;
    cmd_catalog_run *runs = cmd_catalog_runs_of(&u->catalog, shard, &n);
    for (size_t i = 0; i < n; i++) { /* the markers tell a lost manifest from a failed base */
        if (cmd_catalog_read_marker(&u->catalog, &runs[i]) == MESH_IO) {
            return MESH_IO;
        }
    }
    mesh_err err = n > 0 ? count_expired(u, runs, n, &expired) : MESH_OK;
    for (size_t i = 0; i < n && err == MESH_OK; i++) {
        err = i < expired                      ? delete_run(u, &runs[i])
              : !runs[i].has_base && i + 1 < n ? delete_failed_base(u, &runs[i])
                                               : MESH_OK;
    }
    u->oldest_ms = expired < n ? mesh_min(u->oldest_ms, runs[expired].id.id) : u->oldest_ms;
    u->has_expired = u->has_expired || expired > 0;
    return err;
}

/* ---- files ---- */

/* The cluster may own a directory that is not mounted on this host. */
static bool has_owner_object(const char *root)
{
    DIR *dir = opendir(root);
    bool found = false;
    for (const struct dirent *entry; dir != NULL && !found && (entry = readdir(dir)) != NULL;) {
        found = strncmp(entry->d_name, MESH_OWNER_NAME, strlen(MESH_OWNER_NAME)) == 0;
    }
    if (dir != NULL) {
        (void)closedir(dir);
    }
    return found;
}

static mesh_err review_files(upkeep *u, cmd_mirror_kind kind, unsigned one_in, unsigned phase)
{
    const char *root = u->session->roots[kind];
    cmd_mirror_review review = { .kind = kind,
                                 .root = root,
                                 .one_in = one_in,
                                 .phase = phase,
                                 .repairs = true,
                                 .now_wall = (mesh_ms)u->now_ms,
                                 .expire_wall = (mesh_ms)u->oldest_ms,
                                 .damaged = cmd_damage_add,
                                 .arg = &u->damage };
    mesh_err err = MESH_OK;
    for (unsigned shelf = 0; root[0] != '\0' && shelf < cmd_mirror_shelves(kind) && err == MESH_OK; shelf++) {
        review.owns_source = u->owns[kind] && has_owner_object(root);
        err = cmd_session_await_unrivalled(u->session) ? cmd_mirror_review_shelf(&review, u->storage, shelf) : MESH_IO;
    }
    return err;
}

/* ---- passes ---- */

static mesh_err expire(upkeep *u)
{
    mesh_err err = cmd_catalog_open(&u->catalog, u->storage);
    for (uint32_t shard = 0; shard < cmd_catalog_shards(&u->catalog) && err == MESH_OK; shard++) {
        err = expire_shard(u, shard);
    }
    cmd_catalog_close(&u->catalog);
    return err == MESH_OK ? cmd_config_copy_expire(u->storage, u->oldest_ms) : err;
}

static mesh_err review(upkeep *u, bool reads_all)
{
    const unsigned one_in = reads_all ? 1 : SAMPLE_DAYS, phase = (unsigned)(u->now_ms / CMD_SESSION_DAY_MS % one_in);
    const cmd_verify verify = {
        .catalog = &u->catalog, .one_in = one_in, .phase = phase, .damaged = cmd_damage_add, .arg = &u->damage
    };
    mesh_err err = cmd_catalog_open(&u->catalog, u->storage);
    for (uint32_t shard = 0; shard < cmd_catalog_shards(&u->catalog) && err == MESH_OK; shard++) {
        err = cmd_verify_shard(&verify, shard);
    }
    cmd_catalog_close(&u->catalog);
    for (size_t kind = 0; kind < CMD_MIRROR_KINDS && u->has_files && err == MESH_OK; kind++) {
        err = review_files(u, (cmd_mirror_kind)kind, one_in, phase);
    }
    for (const char *what = NULL; (what = cmd_damage_next(&u->damage, what)) != NULL;) {
        mesh_log(MESH_ERROR, "archive_damaged", "what=%s next=%s", what, "run `parley archive check`");
    }
    if (err == MESH_OK && (u->damage.n > 0 || (reads_all && u->has_files))) {
        err = cmd_damage_record(&u->damage, u->storage, u->now_ms);
    }
    if (err == MESH_OK) {
        mesh_log(MESH_INFO, "archive_reviewed", "media=%s cold=%s", u->owns[CMD_MIRROR_MEDIA] ? "owned" : "kept",
                 u->owns[CMD_MIRROR_COLD] ? "owned" : "kept");
    }
    return err;
}

typedef struct progress { /* what a pass has seen */
    uint64_t day_ms;      /* when the latest daily pass ran */
    uint64_t runs;        /* changes with every new run or base */
    uint64_t damage_ms;
    bool has_files;
    bool owned[CMD_MIRROR_KINDS]; /* in any pass of that day */
} progress;

static progress look(upkeep *u, const progress *done)
{
    cmd_session *s = u->session;
    const bool is_new_day = (uint64_t)llabs((mesh_ms)(u->now_ms - done->day_ms)) >= CMD_SESSION_DAY_MS;
    progress now = { .day_ms = is_new_day ? u->now_ms : done->day_ms };
    pthread_mutex_lock(&s->lock);
    for (size_t i = 0; i < s->n_shards; i++) {
        now.runs += s->shards[i].head.run + s->shards[i].head.base_run;
    }
    now.damage_ms = s->damage_ms;
    now.has_files = u->has_files = cmd_session_files_ms(s) != 0;
    for (size_t kind = 0; kind < CMD_MIRROR_KINDS; kind++) {
        u->owns[kind] = s->owns[kind] && u->has_files;
        now.owned[kind] = u->owns[kind] || (done->owned[kind] && !is_new_day);
    }
    pthread_mutex_unlock(&s->lock);
    return now;
}

/* With a recorded damage, everything is read whenever the damage may be gone: at first, when the files are copied
 * again, and after an expiry. */
static mesh_err run_due_pass(upkeep *u, const progress *done, const progress *now)
{
    const bool is_damage_new = now->damage_ms != 0 && now->damage_ms != done->damage_ms;
    const bool reviews = now->day_ms != done->day_ms || is_damage_new || now->has_files != done->has_files ||
                         memcmp(now->owned, done->owned, sizeof now->owned) != 0;
    const mesh_err err = reviews || now->runs != done->runs ? expire(u) : MESH_OK;
    return err == MESH_OK && (reviews || u->has_expired || u->damage.n > 0)
               ? review(u, is_damage_new || (now->damage_ms != 0 && u->has_expired))
               : err;
}

void *cmd_session_run_upkeep(void *worker)
{
    mesh_thread_name("archive-upkeep");
    cmd_session_worker *w = worker;
    cmd_session *s = w->session;
    const uint64_t keep_ms = (uint64_t)mesh_conf_int(s->conf, "backup.keep_days") * CMD_SESSION_DAY_MS;
    progress done = { 0 };
    mesh_log_node_set("archive");
    while (cmd_session_sleep(s, s->interval_ms) && cmd_session_await_unrivalled(s)) {
        upkeep u = { .session = s, .storage = w->storage, .now_ms = (uint64_t)mesh_clock_now().wall };
        u.horizon_ms = u.oldest_ms = u.now_ms - mesh_min(keep_ms, u.now_ms);
        const progress now = look(&u, &done);
        const mesh_err err = run_due_pass(&u, &done, &now);
        cmd_session_note(w, err);
        cmd_damage_fini(&u.damage);
        if (err == MESH_OK) {
            done = now;
        } else {
            (void)cmd_session_sleep(s, mesh_earlier(5 * s->interval_ms, RETRY_MS));
        }
    }
    return NULL;
}
