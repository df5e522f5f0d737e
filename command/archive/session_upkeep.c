/* Runs the expiry after each new run or base. Once a day, also compares the files with their directories, and reads
 * back a sample of all objects. */
#include <dirent.h>
#include <stdlib.h>

#include "command/archive/config_copy.h"
#include "command/archive/expiry.h"
#include "command/archive/session.h"
#include "command/archive/verify.h"
#include "mesh/base/num.h"
#include "mesh/msg/owner.h"
#include "mesh/os/log.h"
#include "mesh/os/thread.h"

#define RETRY_MS 60000
#define SAMPLE_DAYS 30 /* every object is read once in this many days */

typedef struct progress { /* what a pass has seen */
    uint64_t day_ms;      /* when the latest daily pass ran */
    uint64_t runs;        /* changes with every new run or base */
    uint64_t damage_ms;
    bool is_clock_steady;
    bool has_files;               /* their first copy is complete */
    bool owned[CMD_MIRROR_KINDS]; /* in any pass of that day */
} progress;

typedef struct upkeep { /* one pass */
    cmd_session *session;
    cmd_storage *storage;
    uint64_t now_ms;
    progress seen;
    bool owns[CMD_MIRROR_KINDS];
    cmd_expiry expiry;
    cmd_damage damage;
} upkeep;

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
                                 .expire_wall = (mesh_ms)u->expiry.oldest_ms,
                                 .damaged = cmd_damage_add,
                                 .arg = &u->damage };
    /* A file that is marked as gone by a clock that is behind would expire early. */
    const bool trusts_clock = u->seen.is_clock_steady && !u->expiry.has_future_base;
    mesh_err err = MESH_OK;
    for (unsigned shelf = 0; root[0] != '\0' && shelf < cmd_mirror_shelves(kind) && err == MESH_OK; shelf++) {
        review.owns_source = trusts_clock && u->owns[kind] && has_owner_object(root);
        err = cmd_session_await_unrivalled(u->session) ? cmd_mirror_review_shelf(&review, u->storage, shelf) : MESH_IO;
    }
    return err;
}

/* ---- passes ---- */

static bool may_delete(void *session)
{
    return cmd_session_await_unrivalled(session);
}

static mesh_err expire(upkeep *u)
{
    u->expiry = (cmd_expiry){ .storage = u->storage,
                              .n_shards = u->session->n_shards,
                              .keep_days = (uint64_t)mesh_conf_int(u->session->conf, "backup.keep_days"),
                              .now_ms = u->now_ms,
                              .may_delete = may_delete,
                              .arg = u->session,
                              .damage = &u->damage };
    return cmd_expiry_run(&u->expiry);
}

static mesh_err review_shards_and_configs(upkeep *u, unsigned one_in, unsigned phase)
{
    cmd_catalog catalog;
    const cmd_verify verify = {
        .catalog = &catalog, .one_in = one_in, .phase = phase, .damaged = cmd_damage_add, .arg = &u->damage
    };
    mesh_err err = cmd_catalog_open(&catalog, u->storage);
    for (uint32_t shard = 0; shard < cmd_catalog_shards(&catalog) && err == MESH_OK; shard++) {
        err = cmd_verify_shard(&verify, shard);
    }
    if (err == MESH_OK) {
        err = cmd_config_copy_review(&catalog, cmd_damage_add, &u->damage);
    }
    cmd_catalog_close(&catalog);
    return err;
}

/* The keeper checks the remaining objects: the newest config, `owner` and `damage`. */
static mesh_err review(upkeep *u, bool reads_all)
{
    const unsigned one_in = reads_all ? 1 : SAMPLE_DAYS, phase = (unsigned)(u->now_ms / CMD_EXPIRY_DAY_MS % one_in);
    mesh_err err = review_shards_and_configs(u, one_in, phase);
    for (size_t kind = 0; kind < CMD_MIRROR_KINDS && u->seen.has_files && err == MESH_OK; kind++) {
        err = review_files(u, (cmd_mirror_kind)kind, one_in, phase);
    }
    for (const char *what = NULL; (what = cmd_damage_next(&u->damage, what)) != NULL;) {
        mesh_log(MESH_ERROR, "archive_damaged", "what=%s next=%s", what, "run `parley archive check`");
    }
    if (err == MESH_OK && (u->damage.n > 0 || (reads_all && u->seen.has_files))) {
        err = cmd_damage_record(&u->damage, u->storage, u->now_ms);
    }
    if (err == MESH_OK) {
        mesh_log(MESH_INFO, "archive_reviewed", "media=%s cold=%s", u->owns[CMD_MIRROR_MEDIA] ? "owned" : "kept",
                 u->owns[CMD_MIRROR_COLD] ? "owned" : "kept");
    }
    return err;
}

static mesh_err review_and_time(upkeep *u, bool reads_all)
{
    cmd_session *s = u->session;
    pthread_mutex_lock(&s->lock);
    s->review_began_at = mesh_clock_now().mono;
    pthread_mutex_unlock(&s->lock);
    const mesh_err err = review(u, reads_all);
    pthread_mutex_lock(&s->lock);
    s->review_took_ms = mesh_clock_now().mono - s->review_began_at;
    s->review_began_at = 0;
    pthread_mutex_unlock(&s->lock);
    return err;
}

static void look(upkeep *u, const progress *done, cmd_expiry_clock *clock)
{
    cmd_session *s = u->session;
    const mesh_time now = mesh_clock_now();
    const bool is_new_day = (uint64_t)llabs(now.wall - (mesh_ms)done->day_ms) >= CMD_EXPIRY_DAY_MS;
    u->now_ms = (uint64_t)now.wall;
    u->seen.day_ms = is_new_day ? u->now_ms : done->day_ms;
    u->seen.is_clock_steady = cmd_expiry_clock_is_steady(clock, now);
    pthread_mutex_lock(&s->lock);
    for (size_t i = 0; i < s->n_shards; i++) {
        u->seen.runs += s->shards[i].head.run + s->shards[i].head.base_run;
    }
    u->seen.damage_ms = s->damage_ms;
    u->seen.has_files = cmd_session_files_ms(s) != 0;
    for (size_t kind = 0; kind < CMD_MIRROR_KINDS; kind++) {
        u->owns[kind] = s->owns[kind] && u->seen.has_files;
        u->seen.owned[kind] = u->owns[kind] || (done->owned[kind] && !is_new_day);
    }
    pthread_mutex_unlock(&s->lock);
}

/* With a recorded damage, everything is read whenever the damage may be gone: at first, when the files are copied
 * again, and after an expiry. */
static mesh_err run_due_pass(upkeep *u, const progress *done)
{
    const progress *now = &u->seen;
    const bool is_damage_new = now->damage_ms != 0 && now->damage_ms != done->damage_ms;
    const bool reviews = now->day_ms != done->day_ms || is_damage_new || now->has_files != done->has_files ||
                         (now->is_clock_steady && !done->is_clock_steady) ||
                         memcmp(now->owned, done->owned, sizeof now->owned) != 0;
    mesh_err err = MESH_OK;
    if (now->is_clock_steady && (reviews || now->runs != done->runs)) {
        err = expire(u);
    }
    if (err == MESH_OK && (reviews || u->expiry.has_expired || u->damage.n > 0)) {
        err = review_and_time(u, is_damage_new || (now->damage_ms != 0 && u->expiry.has_expired));
    }
    return err;
}

void *cmd_session_run_upkeep(void *worker)
{
    mesh_thread_name("archive-upkeep");
    cmd_session_worker *w = worker;
    cmd_session *s = w->session;
    cmd_expiry_clock clock = { .last = mesh_clock_now() };
    progress done = { 0 };
    mesh_log_node_set("archive");
    while (cmd_session_sleep(s, s->interval_ms) && cmd_session_await_unrivalled(s)) {
        upkeep u = { .session = s, .storage = w->storage };
        look(&u, &done, &clock);
        const mesh_err err = run_due_pass(&u, &done);
        cmd_session_note(w, err);
        cmd_damage_fini(&u.damage);
        if (err == MESH_OK) {
            done = u.seen;
        } else {
            (void)cmd_session_sleep(s, mesh_earlier(5 * s->interval_ms, RETRY_MS));
        }
    }
    return NULL;
}
