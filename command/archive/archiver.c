/* The archiver's main thread. It reads where the archive ends, lets the shippers judge whether the cluster continues
 * that history, and then passes their objects to a session (command/archive/session.h). Whenever it cannot write, it
 * tells the stores why, and starts over a little later. */
#include "command/archive/archiver.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

#include "command/archive/session.h"
#include "command/node/args.h"
#include "command/node/data.h"
#include "command/node/mount_point.h"
#include "command/operator/operator.h"
#include "mesh/alloc.h"
#include "mesh/log.h"
#include "mesh/loop.h"
#include "mesh/num.h"
#include "mesh/rand.h"
#include "mesh/text_file.h"
#include "mesh/thread.h"

#define MIB ((size_t)1024 * 1024)
#define IDLE_FLUSH_MS (5 * 60 * 1000)
#define BASE_LOG_BYTES (64 * MIB)
#define CONF_POLL_MS 1000
#define CONF_MAX MIB
#define WATCH_MS 100
#define DRAIN_MS 3000 /* for the last objects after SIGTERM */
#define STOP_S 10     /* after this time, a thread that hangs in the file system no longer delays the exit */
#define ADOPT_MS 30000
#define PROBLEM(name) MESH__ARCHIVE_PROBLEM__ARCHIVE_##name

typedef struct archiver {
    const char *data;
    cmd_operator *op;
    const mesh_conf *conf; /* borrowed from op, which adds nodes to the config of `parley serve` */
    mesh_conf *saved;      /* the config as its file has it */
    mesh_buf text;         /* of that file, which may since have become invalid */
    mesh_file_stamp conf_stamp;
    bool conf_changed;
    bool has_archived; /* with the current config */
    Mesh__ArchiveProblem logged;
    /* The current attempt. */
    store_shipper **shippers;
    size_t n_shards;
    cmd_session *session; /* NULL if the archive cannot be read */
    bool is_held;         /* by another archiver */
    bool is_empty;        /* the archive has no history yet */
    bool is_started;
    mesh_ms retry_at, flush_at, flushed_at, conf_at;
    uint64_t renewed_for_ms; /* the damage for which new bases were requested */
} archiver;

/* ---- shippers ---- */

static store_shipper_conf shipper_conf(const archiver *a, uint32_t shard)
{
    const uint64_t days = mesh_min((size_t)mesh_conf_int(a->conf, "backup.keep_days"), CMD_SESSION_BASE_DAYS);
    return (store_shipper_conf){ .conf = a->conf,
                                 .shard = shard,
                                 .seed = mesh_rand_seed(),
                                 .object_bytes = mesh_min(mesh_max(4 * MIB / a->n_shards, MIB / 2), 2 * MIB),
                                 .base_age_ms = days * CMD_SESSION_DAY_MS,
                                 .base_log_bytes = BASE_LOG_BYTES };
}

/* `ends` is NULL for shippers that only report. */
static void new_shippers(archiver *a, const store_shipper_state *ends)
{
    a->n_shards = mesh_conf_shards(a->conf);
    a->shippers = mesh_alloc(a->n_shards * sizeof *a->shippers);
    for (uint32_t shard = 0; shard < a->n_shards; shard++) {
        const store_shipper_conf conf = shipper_conf(a, shard);
        a->shippers[shard] = store_shipper_new(&conf, ends != NULL ? &ends[shard] : NULL);
    }
}

static void destroy_shippers(archiver *a)
{
    for (size_t i = 0; i < a->n_shards; i++) {
        store_shipper_destroy(&a->shippers[i]);
    }
    free(a->shippers);
}

static void on_message(void *arg, mesh_peer from, const Mesh__Msg *msg, mesh_time now, mesh_out *out)
{
    const archiver *a = arg;
    const mesh_node_conf *node = mesh_conf_node(a->conf, from);
    (void)out;
    if (node->role == MESH_STORE) {
        store_shipper_message(a->shippers[node->shard], from, msg, now);
    }
}

/* ---- one attempt ---- */

/* An empty location may be the mount point of a missing volume, so only `creates` allows one. */
static mesh_err open_archive(const archiver *a, bool creates, cmd_storage *storage, cmd_catalog *catalog)
{
    const char *dir = mesh_conf_str(a->conf, "backup.dir");
    char why[MESH_FILE_PATH];
    if (dir[0] != '\0' && !cmd_mount_point_allows(dir, why)) {
        return cmd_storage_fail(storage, MESH_IO, "%s", why);
    }
    if (dir[0] != '\0' && creates) {
        (void)mkdir(dir, 0700);
    }
    mesh_err err = cmd_storage_read_key(storage);
    err = err == MESH_OK ? cmd_catalog_open(catalog, storage) : err;
    if (err == MESH_OK && catalog->owner == NULL && catalog->n_runs == 0 && !creates) {
        err = cmd_storage_fail(storage, MESH_IO,
                               "%s is empty; mount the archive's volume, or start a new archive with `parley archive "
                               "adopt`",
                               cmd_storage_location(storage));
    }
    return err;
}

static void log_problem(archiver *a, Mesh__ArchiveProblem problem, const char *why)
{
    if (problem == PROBLEM(UNWRITABLE) && a->logged != problem) {
        mesh_log(MESH_ERROR, "archive_failed", "reason=%s next=%s", why, "the archiver tries again");
    } else if (problem == PROBLEM(STANDBY) && a->logged != problem) {
        mesh_log(MESH_WARN, "archive_standby", "next=%s", "another archiver writes to the archive; this one waits");
    } else if (problem == PROBLEM(FOREIGN) && a->logged != problem) {
        mesh_log(MESH_ERROR, "archive_foreign", "reason=%s next=%s",
                 "the archive has the history of another cluster, or of another copy of this one",
                 "nothing is archived; if this cluster replaces that one, run `parley archive adopt`");
    }
    a->logged = problem;
}

static void begin_attempt(archiver *a)
{
    cmd_catalog catalog = { 0 };
    cmd_storage *storage = cmd_storage_new(a->conf, NULL);
    const bool creates = !a->has_archived && strcmp(mesh_conf_str(a->conf, "backup.create"), "on") == 0;
    const size_t n = mesh_conf_shards(a->conf);
    store_shipper_state *ends = mesh_alloc(n * sizeof *ends);
    mesh_err err = open_archive(a, creates, storage, &catalog);
    for (uint32_t shard = 0; shard < n && err == MESH_OK; shard++) {
        err = cmd_catalog_find_end(&catalog, shard, &ends[shard]);
    }
    new_shippers(a, err == MESH_OK ? ends : NULL);
    a->session = err == MESH_OK ? cmd_session_new(a->saved, mesh_buf_slice(&a->text), a->data, catalog.owner) : NULL;
    a->is_held = a->session != NULL && cmd_session_is_held(catalog.owner, a->session->holder);
    a->is_empty = catalog.n_runs == 0;
    a->is_started = false;
    a->renewed_for_ms = 0;
    a->retry_at = MESH_NEVER;
    for (size_t i = 0; a->session != NULL && i < n; i++) {
        a->session->shards[i] = (cmd_session_shard){ .head = ends[i] };
    }
    if (err != MESH_OK) {
        log_problem(a, PROBLEM(UNWRITABLE), cmd_storage_why(storage));
    }
    free(ends);
    cmd_catalog_close(&catalog);
    cmd_storage_destroy(&storage);
}

/* Returns why nothing may be written, or ARCHIVE_FINE. Sets *is_proven_p once the cluster is known to continue the
 * archive. The previous archiver needs one shard to show that. Any other might run on a clone, and needs all. */
static Mesh__ArchiveProblem find_obstacle(const archiver *a, bool *is_proven_p)
{
    const bool is_trusted = a->session != NULL && a->session->was_holder;
    bool is_foreign = false, has_any = false, has_all = true;
    for (size_t i = 0; i < a->n_shards; i++) {
        const store_shipper *shipper = a->shippers[i];
        const store_shipper_verdict verdict = store_shipper_judge(shipper);
        const bool counts = a->is_empty || store_shipper_archived(shipper)->run != 0;
        is_foreign |=
            verdict == STORE_SHIPPER_FOREIGN || (!is_trusted && !a->is_held && store_shipper_is_unproven(shipper));
        has_any |= counts && verdict == STORE_SHIPPER_OWN;
        has_all &= !counts || verdict == STORE_SHIPPER_OWN;
    }
    *is_proven_p = has_any && (has_all || is_trusted || a->is_empty);
    return a->session == NULL ? PROBLEM(UNWRITABLE)
           : is_foreign       ? PROBLEM(FOREIGN)
           : a->is_held       ? PROBLEM(STANDBY)
                              : PROBLEM(FINE);
}

/* All shards report their time together, because a restore needs a time that all of them have reached. */
static void flush(archiver *a, mesh_ms now)
{
    bool any = now - a->flushed_at >= IDLE_FLUSH_MS;
    for (size_t i = 0; i < a->n_shards; i++) {
        any = any || store_shipper_has_entries(a->shippers[i]) || store_shipper_archived(a->shippers[i])->objects == 0;
    }
    for (size_t i = 0; i < a->n_shards && any; i++) {
        store_shipper_flush(a->shippers[i]);
    }
    a->flushed_at = any ? now : a->flushed_at;
    a->flush_at = now + a->session->interval_ms;
}

/* Needs the lock. Returns true if the lane has an object afterwards. */
static bool exchange(cmd_session *s, cmd_session_shard *shard, store_shipper *shipper, store_shipper_lane lane)
{
    cmd_session_upload *upload = &shard->lanes[lane];
    if (upload->is_stored) {
        store_shipper_stored(shipper, lane, &upload->object);
        const store_shipper_state *archived = store_shipper_archived(shipper);
        s->heads_changed = s->heads_changed || lane == STORE_SHIPPER_LOG || archived->base_run != shard->head.base_run;
        shard->head = *archived;
        *upload = (cmd_session_upload){ 0 };
    }
    if (upload->object == NULL && (upload->object = store_shipper_take(shipper, lane)) != NULL) {
        upload->ticket = lane == STORE_SHIPPER_LOG ? ++s->tickets : s->tickets;
        pthread_cond_broadcast(&s->changed);
    }
    return upload->object != NULL;
}

/* Needs the lock. */
static Mesh__ArchiveProblem session_problem(const cmd_session *s)
{
    Mesh__ArchiveProblem problem = s->damage_ms != 0              ? PROBLEM(DAMAGED)
                                   : cmd_session_files_ms(s) == 0 ? PROBLEM(NO_BASE)
                                                                  : PROBLEM(FINE);
    for (size_t i = 0; i < CMD_SESSION_THREADS; i++) {
        const Mesh__ArchiveProblem own = s->workers[i].problem;
        problem = own != PROBLEM(FINE) && problem != PROBLEM(UNWRITABLE) ? own : problem;
    }
    return problem;
}

/* Moves objects and reports between the shippers and the session. Returns true while log objects are on their way. */
static bool serve_session(archiver *a)
{
    cmd_session *s = a->session;
    bool is_uploading = false;
    pthread_mutex_lock(&s->lock);
    const Mesh__ArchiveProblem problem = session_problem(s);
    s->owns[CMD_MIRROR_COLD] = true;
    for (size_t i = 0; i < a->n_shards; i++) {
        store_shipper *shipper = a->shippers[i];
        const Mesh__TailSource *source = store_shipper_source(shipper);
        is_uploading |= exchange(s, &s->shards[i], shipper, STORE_SHIPPER_LOG);
        (void)exchange(s, &s->shards[i], shipper, STORE_SHIPPER_BASE);
        store_shipper_report(shipper, problem, cmd_session_files_ms(s));
        if (s->damage_ms != a->renewed_for_ms) {
            store_shipper_renew_base(shipper, s->damage_ms);
        }
        s->owns[CMD_MIRROR_COLD] &= source != NULL && source->owns_cold;
        s->owns[CMD_MIRROR_MEDIA] = i == 0 ? source != NULL && source->owns_media : s->owns[CMD_MIRROR_MEDIA];
    }
    a->renewed_for_ms = s->damage_ms;
    a->retry_at = s->is_lost ? 0 : a->retry_at;
    pthread_mutex_unlock(&s->lock);
    return is_uploading;
}

static void check_conf(archiver *a, mesh_ms now)
{
    a->conf_at = now + CONF_POLL_MS;
    if (mesh_file_changed(mesh_conf_path(a->conf), &a->conf_stamp)) {
        mesh_conf *conf = cmd_data_conf_of(a->data); /* an invalid config changes nothing */
        a->conf_changed = conf != NULL;
        mesh_conf_destroy(&conf);
    }
}

static bool turn(void *arg, mesh_time now, mesh_out *out)
{
    archiver *a = arg;
    bool is_proven, is_busy = false;
    const Mesh__ArchiveProblem obstacle = find_obstacle(a, &is_proven);
    if (obstacle != PROBLEM(FINE) && a->retry_at == MESH_NEVER) {
        a->retry_at = now.mono + mesh_later(mesh_conf_int(a->conf, "backup.interval_s") * 1000, 2 * CONF_POLL_MS);
    }
    if (obstacle == PROBLEM(FINE) && is_proven && !a->is_started) {
        a->is_started = a->has_archived = true;
        a->flush_at = now.mono + CONF_POLL_MS;
        mesh_log(MESH_INFO, "archive_started", "shards=%zu", a->n_shards);
        cmd_session_start(a->session);
    }
    /* Until a leader has responded, an archiver that would have to wait may yet turn out to be foreign. */
    if (obstacle == PROBLEM(FOREIGN) || is_proven) {
        log_problem(a, obstacle, "");
    }
    if (a->is_started && obstacle == PROBLEM(FINE)) {
        now.mono >= a->flush_at ? flush(a, now.mono) : (void)0;
        (void)serve_session(a);
    }
    for (size_t i = 0; i < a->n_shards; i++) {
        if (obstacle != PROBLEM(FINE) || !a->is_started) {
            store_shipper_report(a->shippers[i], a->logged, 0);
        }
        (void)store_shipper_turn(a->shippers[i], now, out);
        is_busy = is_busy || (a->is_started && store_shipper_is_busy(a->shippers[i]));
    }
    cmd_operator_set_idle(a->op, !is_busy);
    now.mono >= a->conf_at ? check_conf(a, now.mono) : (void)0;
    return now.mono < a->retry_at && !a->conf_changed;
}

/* Stores what has been read, and lets the next archiver start without waiting. */
static void leave(archiver *a)
{
    cmd_session *s = a->session;
    const mesh_ms end = mesh_clock_now().mono + DRAIN_MS;
    for (bool goes_on = true; goes_on && mesh_clock_now().mono < end; (void)cmd_session_sleep(s, 10)) {
        const bool drains = a->logged != PROBLEM(FOREIGN);
        drains ? flush(a, mesh_clock_now().mono) : (void)0;
        const bool is_uploading = drains && serve_session(a);
        pthread_mutex_lock(&s->lock);
        s->is_leaving = s->is_leaving || !is_uploading;
        goes_on = !s->has_left;
        pthread_cond_broadcast(&s->changed);
        pthread_mutex_unlock(&s->lock);
    }
}

static void end_attempt(archiver *a)
{
    if (a->is_started) {
        leave(a);
    }
    if (a->session != NULL) {
        cmd_session_destroy(&a->session);
    }
    destroy_shippers(a);
}

/* ---- commands ---- */

static void print_problem(void *arg, const char *what)
{
    (void)arg;
    cmd_args_fail("%s", what);
}

static void close_links(archiver *a)
{
    cmd_operator_close(&a->op);
    mesh_conf_destroy(&a->saved);
    mesh_buf_fini(&a->text);
}

static bool open_links(archiver *a)
{
    char *path = cmd_data_path(a->data, "cluster.conf");
    (void)mesh_file_changed(path, &a->conf_stamp);
    (void)!mesh_text_file_read(path, CONF_MAX, &a->text); /* loading it reports any error */
    a->saved = cmd_data_conf(path);
    free(path);
    if (a->saved == NULL) {
        close_links(a);
        return false;
    }
    a->has_archived = false;
    if (mesh_conf_int(a->saved, "cluster.trial") != 0) {
        cmd_args_fail("%s is a trial copy, which archives nothing", a->data);
    } else if (!mesh_conf_has_archive(a->saved)) {
        cmd_args_fail("the config of %s has no archive; set one up with `parley archive init`", a->data);
    } else if (mesh_conf_check_archive(a->saved, print_problem, NULL) == 0) {
        a->op = cmd_operator_open(a->data);
    }
    if (a->op == NULL) {
        close_links(a);
        return false;
    }
    a->conf = cmd_operator_conf(a->op);
    a->conf_changed = mesh_conf_shards(a->conf) != mesh_conf_shards(a->saved);
    return true;
}

/* Any thread can hang in the archive, also the main one. */
static void *watch_for_stop(void *arg)
{
    mesh_thread_name("watchdog");
    (void)arg;
    while (!mesh_loop_stopping()) {
        (void)poll(NULL, 0, WATCH_MS);
    }
    (void)alarm(STOP_S);
    return NULL;
}

int cmd_archiver_run(const char *data)
{
    archiver a = { .data = data };
    const int lock = open(data, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (lock >= 0 && flock(lock, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
        cmd_args_fail("another archiver is already running on %s; `parley serve` runs one by itself", data);
        (void)close(lock);
        return 1;
    }
    pthread_t watchdog;
    mesh_loop_signals();
    const bool is_watched = pthread_create(&watchdog, NULL, watch_for_stop, NULL) == 0;
    while (!mesh_loop_stopping() && open_links(&a)) {
        mesh_log_setup("archive", mesh_log_level_of(mesh_conf_str(a.conf, "log.level")));
        while (!mesh_loop_stopping() && !a.conf_changed) {
            begin_attempt(&a);
            cmd_operator_run(a.op, &(cmd_operator_task){ on_message, turn, &a });
            end_attempt(&a);
        }
        close_links(&a);
    }
    const int code = mesh_loop_stopping() ? 0 : 1;
    mesh_loop_stop_all();
    if (is_watched) {
        pthread_join(watchdog, NULL);
    }
    if (lock >= 0) {
        (void)close(lock);
    }
    return code;
}

static bool await_leaders(void *arg, mesh_time now, mesh_out *out)
{
    archiver *a = arg;
    bool waits = false;
    for (size_t i = 0; i < a->n_shards; i++) {
        (void)store_shipper_turn(a->shippers[i], now, out);
        waits = waits || store_shipper_source(a->shippers[i]) == NULL;
    }
    return waits && now.mono < a->retry_at;
}

/* Opens a run for each shard that continues nothing. An archiver then finds its cluster's history at the end of the
 * archive, and the previous owner finds another one. */
static mesh_err write_adoption(const archiver *a, cmd_catalog *catalog, bool force)
{
    mesh_err err = MESH_OK;
    for (uint32_t shard = 0; shard < a->n_shards && err == MESH_OK; shard++) {
        size_t n;
        const cmd_catalog_run *runs = cmd_catalog_runs_of(catalog, shard, &n);
        store_archive_object *marker = store_shipper_adopt(a->shippers[shard], n > 0 ? runs[n - 1].id.id : 0);
        err = cmd_storage_put(catalog->storage, marker->name.s, mesh_buf_slice(&marker->bytes));
        store_archive_object_destroy(&marker);
    }
    Store__ArchiveOwner owner = STORE__ARCHIVE_OWNER__INIT;
    owner.process = mesh_rand_seed();
    owner.last_holder = cmd_session_holder(a->data);
    owner.holder = force ? owner.last_holder : 0; /* a running clone would pass for this cluster at first */
    owner.written_ms = (uint64_t)mesh_clock_now().wall;
    if (catalog->owner != NULL) {
        owner.has_media = catalog->owner->has_media;
        owner.has_cold = catalog->owner->has_cold;
    }
    return err == MESH_OK ? cmd_storage_put_message(catalog->storage, CMD_CATALOG_OWNER, &owner, (mesh_slice){ 0 })
                          : err;
}

static mesh_err adopt(archiver *a, cmd_storage *storage, cmd_catalog *catalog, bool force)
{
    mesh_err err = open_archive(a, true, storage, catalog);
    if (err == MESH_OK && !force && cmd_session_is_held(catalog->owner, cmd_session_holder(a->data))) {
        return cmd_storage_fail(storage, MESH_CONFLICT,
                                "another archiver has written to %s in the last %d s; stop that cluster and wait, or "
                                "add --force",
                                cmd_storage_location(storage), CMD_SESSION_OWNER_LAPSE_MS / 1000);
    }
    a->retry_at = mesh_clock_now().mono + ADOPT_MS;
    if (err == MESH_OK) {
        cmd_operator_run(a->op, &(cmd_operator_task){ on_message, await_leaders, a });
    }
    for (size_t i = 0; i < a->n_shards && err == MESH_OK; i++) {
        if (store_shipper_source(a->shippers[i]) == NULL) {
            err = cmd_storage_fail(storage, MESH_IO, "shard %zu has no leader of this release", i);
        }
    }
    return err == MESH_OK ? write_adoption(a, catalog, force) : err;
}

int cmd_archiver_adopt(const char *data, bool force)
{
    archiver a = { .data = data };
    cmd_catalog catalog = { 0 };
    if (!open_links(&a)) {
        return 1;
    }
    cmd_storage *storage = cmd_storage_new(a.conf, NULL);
    new_shippers(&a, NULL);
    for (size_t i = 0; i < a.n_shards; i++) {
        store_shipper_report(a.shippers[i], PROBLEM(STANDBY), 0);
    }
    const mesh_err err = adopt(&a, storage, &catalog, force);
    if (err == MESH_OK) {
        printf("this cluster now continues the archive %s; its archiver starts with new bases\n",
               cmd_storage_location(storage));
    } else {
        cmd_args_fail("%s", cmd_storage_why(storage));
    }
    destroy_shippers(&a);
    cmd_catalog_close(&catalog);
    cmd_storage_destroy(&storage);
    close_links(&a);
    return err != MESH_OK;
}
