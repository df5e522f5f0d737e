/* Starts and stops the threads of a session, and implements the two simple kinds. */
#include "command/archive/session.h"

#include <limits.h>
#include <sodium.h>
#include <stdlib.h>
#include <unistd.h>

#include "command/backup/contents.h"
#include "command/backup/media.h"
#include "mesh/base/alloc.h"
#include "mesh/base/backoff.h"
#include "mesh/base/rand.h"
#include "mesh/os/log.h"
#include "mesh/os/thread.h"
#include "mesh/text/utf8.h"

#define RETRY_MS 250
#define RETRY_MAX_MS 5000
#define FILES_POLL_MS 1000
#define LOG_AGAIN_MS (10 * 60 * 1000)
#define BASE_UPLOADERS (CMD_SESSION_UPLOADERS / 2) /* the others stay free for the log */
#define PROBLEM(name) MESH__ARCHIVE_PROBLEM__ARCHIVE_##name

/* ---- shared state ---- */

uint64_t cmd_session_holder(const char *data)
{
    char host[HOST_NAME_MAX + 1] = "", real[PATH_MAX], text[MESH_FILE_PATH];
    uint8_t hash[crypto_generichash_BYTES_MIN];
    (void)gethostname(host, sizeof host - 1);
    mesh_utf8_format(text, sizeof text, "%s:%s", host, realpath(data, real) != NULL ? real : data);
    (void)crypto_generichash(hash, sizeof hash, (const uint8_t *)text, strlen(text), NULL, 0);
    return mesh_get_u64be(hash) | 1;
}

bool cmd_session_is_held(const Store__ArchiveOwner *owner, uint64_t holder)
{
    return owner != NULL && owner->holder != 0 && owner->holder != holder &&
           llabs(mesh_clock_now().wall - (mesh_ms)owner->written_ms) < CMD_SESSION_OWNER_LAPSE_MS;
}

uint64_t cmd_session_files_ms(const cmd_session *s)
{
    uint64_t files_ms = UINT64_MAX;
    for (size_t kind = 0; kind < CMD_MIRROR_KINDS; kind++) {
        if (s->roots[kind][0] != '\0') {
            files_ms = mesh_min(files_ms, s->mirrored_ms[kind]);
        }
    }
    return files_ms;
}

Mesh__ArchiveProblem cmd_session_problem(const cmd_session *s)
{
    Mesh__ArchiveProblem problem = PROBLEM(FINE);
    if (s->damage_ms != 0) {
        problem = PROBLEM(DAMAGED);
    } else if (cmd_session_files_ms(s) == 0) {
        problem = PROBLEM(NO_BASE);
    }
    for (size_t i = 0; i < CMD_SESSION_THREADS && problem != PROBLEM(UNWRITABLE); i++) {
        if (s->workers[i].problem != PROBLEM(FINE)) {
            problem = s->workers[i].problem;
        }
    }
    return problem;
}

bool cmd_session_wait(cmd_session *s, mesh_ms ms)
{
    const mesh_ms end = mesh_clock_now().mono + ms;
    const struct timespec until = { end / 1000, end % 1000 * 1000000 };
    if (!atomic_load(&s->stop)) {
        (void)pthread_cond_timedwait(&s->changed, &s->lock, &until);
    }
    return !atomic_load(&s->stop);
}

bool cmd_session_sleep(cmd_session *s, mesh_ms ms)
{
    const mesh_ms end = mesh_clock_now().mono + ms;
    pthread_mutex_lock(&s->lock);
    for (mesh_ms left = ms; left > 0 && cmd_session_wait(s, left);) {
        left = end - mesh_clock_now().mono;
    }
    pthread_mutex_unlock(&s->lock);
    return !atomic_load(&s->stop);
}

static bool await_lease(cmd_session *s, const mesh_ms *until)
{
    pthread_mutex_lock(&s->lock);
    while ((s->phase == CMD_SESSION_ENDED || mesh_clock_now().mono >= *until) && cmd_session_wait(s, RETRY_MAX_MS)) {
    }
    pthread_mutex_unlock(&s->lock);
    return !atomic_load(&s->stop);
}

bool cmd_session_await_owner(cmd_session *s)
{
    return await_lease(s, &s->owned_until);
}

bool cmd_session_await_unrivalled(cmd_session *s)
{
    return await_lease(s, &s->unrivalled_until);
}

void cmd_session_note(cmd_session_worker *w, mesh_err err)
{
    const char *why = cmd_storage_why(w->storage);
    const mesh_ms now = mesh_clock_now().mono;
    if (atomic_load(&w->session->stop)) {
        return;
    }
    if (err != MESH_OK && (strncmp(w->logged, why, sizeof w->logged - 1) != 0 || now - w->logged_at >= LOG_AGAIN_MS)) {
        mesh_log(MESH_ERROR, "archive_failed", "reason=%s next=%s", why, "the archiver tries again");
        w->logged_at = now;
    }
    mesh_utf8_format(w->logged, sizeof w->logged, "%s", err != MESH_OK ? why : "");
    pthread_mutex_lock(&w->session->lock);
    if (err == MESH_OK) {
        w->problem = PROBLEM(FINE);
    } else {
        w->problem = err == MESH_CLOSED ? PROBLEM(SOURCE) : PROBLEM(UNWRITABLE);
    }
    pthread_mutex_unlock(&w->session->lock);
}

/* ---- the last pass ---- */

void cmd_session_begin_last_pass(cmd_session *s)
{
    pthread_mutex_lock(&s->lock);
    s->workers[CMD_SESSION_KEEPER].owes_last_pass = s->workers[CMD_SESSION_FILES].owes_last_pass = true;
    pthread_cond_broadcast(&s->changed);
    pthread_mutex_unlock(&s->lock);
}

void cmd_session_end_last_pass(cmd_session_worker *w)
{
    pthread_mutex_lock(&w->session->lock);
    w->owes_last_pass = false;
    pthread_mutex_unlock(&w->session->lock);
}

mesh_err cmd_session_last_pass(cmd_session *s)
{
    const cmd_session_worker *keeper = &s->workers[CMD_SESSION_KEEPER], *files = &s->workers[CMD_SESSION_FILES];
    mesh_err err = MESH_OK;
    pthread_mutex_lock(&s->lock);
    if (keeper->owes_last_pass || files->owes_last_pass) {
        err = MESH_AGAIN;
    } else if (keeper->problem == PROBLEM(SOURCE) || files->problem == PROBLEM(SOURCE)) {
        err = MESH_CLOSED;
    }
    pthread_mutex_unlock(&s->lock);
    return err;
}

/* ---- uploaders ---- */

/* Returns the oldest admitted object of the log lanes, or else of the base lanes. */
static cmd_session_upload *next_upload(cmd_session *s, bool takes_bases)
{
    cmd_session_upload *next = NULL;
    for (size_t lane = 0; lane < (takes_bases ? STORE_SHIPPER_LANES : 1) && next == NULL; lane++) {
        for (size_t i = 0; i < s->n_shards; i++) {
            cmd_session_upload *u = &s->shards[i].lanes[lane];
            if (u->object != NULL && !u->is_taken && u->ticket <= s->admitted &&
                (next == NULL || u->ticket < next->ticket)) {
                next = u;
            }
        }
    }
    return next;
}

static bool store(cmd_session_worker *w, const store_archive_object *object)
{
    for (size_t failures = 0; cmd_session_await_owner(w->session); failures++) {
        const mesh_err err = cmd_storage_put(w->storage, object->name.s, mesh_buf_slice(&object->bytes));
        cmd_session_note(w, err);
        if (err == MESH_OK) {
            return true;
        }
        (void)cmd_session_sleep(w->session, mesh_backoff(RETRY_MS, RETRY_MAX_MS, failures));
    }
    return false;
}

static void *run_uploader(void *arg)
{
    mesh_thread_name("archive-upload");
    cmd_session_worker *w = arg;
    cmd_session *s = w->session;
    const bool takes_bases = w - &s->workers[CMD_SESSION_UPLOADER] < BASE_UPLOADERS;
    mesh_log_node_set("archive");
    pthread_mutex_lock(&s->lock);
    while (!atomic_load(&s->stop)) {
        cmd_session_upload *upload = next_upload(s, takes_bases);
        if (upload == NULL) {
            (void)cmd_session_wait(s, RETRY_MAX_MS);
            continue;
        }
        upload->is_taken = true;
        pthread_mutex_unlock(&s->lock);
        const bool is_stored = store(w, upload->object);
        pthread_mutex_lock(&s->lock);
        upload->is_stored = is_stored;
    }
    pthread_mutex_unlock(&s->lock);
    return NULL;
}

/* ---- files ---- */

static mesh_err update(cmd_session_worker *w, cmd_mirror *mirror, cmd_mirror_kind kind)
{
    cmd_session *s = w->session;
    const mesh_ms began = mesh_clock_now().wall;
    const mesh_err err = cmd_mirror_update(mirror, w->storage, &s->stop);
    if (err == MESH_OK) {
        pthread_mutex_lock(&s->lock);
        s->mirrored_ms[kind] = (uint64_t)began;
        pthread_mutex_unlock(&s->lock);
    }
    return err;
}

/* Either mirror may be NULL. That of cold.dir is destroyed once its first copy is complete. */
static mesh_err update_both(cmd_session_worker *w, cmd_mirror *media, cmd_mirror **cold_p)
{
    const mesh_err media_err = media != NULL ? update(w, media, CMD_MIRROR_MEDIA) : MESH_OK;
    if (media_err == MESH_IO || *cold_p == NULL) {
        return media_err;
    }
    const mesh_err cold_err = update(w, *cold_p, CMD_MIRROR_COLD);
    if (cold_err != MESH_OK) {
        return cold_err;
    }
    cmd_mirror_destroy(cold_p);
    return media_err;
}

/* Waits until the next pass is due. Returns true if that is the last one. */
static bool await_pass(const cmd_session_worker *w)
{
    cmd_session *s = w->session;
    const mesh_ms end = mesh_clock_now().mono + FILES_POLL_MS;
    pthread_mutex_lock(&s->lock);
    for (mesh_ms left = FILES_POLL_MS; left > 0 && !w->owes_last_pass && cmd_session_wait(s, left);) {
        left = end - mesh_clock_now().mono;
    }
    const bool is_last = w->owes_last_pass;
    pthread_mutex_unlock(&s->lock);
    return is_last;
}

/* Also makes the first copy of cold.dir, which would keep the keeper from admitting the log for too long. */
static void *run_files(void *arg)
{
    mesh_thread_name("archive-files");
    cmd_session_worker *w = arg;
    cmd_session *s = w->session;
    const mesh_ms since = (mesh_ms)s->previous_files_ms;
    const char *media_dir = s->roots[CMD_MIRROR_MEDIA], *cold_dir = s->roots[CMD_MIRROR_COLD];
    cmd_mirror *media = media_dir[0] != '\0' ? cmd_mirror_new(CMD_MIRROR_MEDIA, media_dir, since) : NULL;
    cmd_mirror *cold = cold_dir[0] != '\0' && since == 0 ? cmd_mirror_new(CMD_MIRROR_COLD, cold_dir, 0) : NULL;
    mesh_log_node_set("archive");
    for (bool is_last = false; cmd_session_await_owner(s); is_last = await_pass(w)) {
        const mesh_err err = update_both(w, media, &cold);
        cmd_session_note(w, err);
        if (err == MESH_IO) {
            (void)cmd_session_sleep(s, RETRY_MS);
        } else if (is_last) {
            cmd_session_end_last_pass(w);
        }
    }
    cmd_mirror_destroy(&media);
    cmd_mirror_destroy(&cold);
    return NULL;
}

/* ---- lifecycle ---- */

cmd_session *cmd_session_new(const mesh_conf *conf, mesh_slice conf_text, const char *data,
                             const Store__ArchiveOwner *owner, const store_shipper_state *ends)
{
    char fallback[MESH_FILE_PATH];
    cmd_session *s = mesh_alloc(sizeof *s);
    s->conf = conf;
    s->conf_text = conf_text;
    s->data = data;
    s->n_shards = mesh_conf_shards(conf);
    s->shards = mesh_alloc(s->n_shards * sizeof *s->shards);
    for (size_t i = 0; i < s->n_shards; i++) {
        s->shards[i].head = ends[i];
    }
    s->interval_ms = mesh_conf_int(conf, "backup.interval_s") * 1000;
    cmd_contents_path(s->roots[CMD_MIRROR_MEDIA], "%s", cmd_media_path(conf, data, fallback));
    cmd_contents_path(s->roots[CMD_MIRROR_COLD], "%s", mesh_conf_str(conf, "cold.dir"));
    s->holder = cmd_session_holder(data);
    s->process = mesh_rand_seed();
    s->was_holder = owner != NULL && owner->last_holder == s->holder;
    s->previous_process = owner != NULL ? owner->process : 0;
    const bool has_same_dirs = owner != NULL && owner->has_media == (s->roots[CMD_MIRROR_MEDIA][0] != '\0') &&
                               owner->has_cold == (s->roots[CMD_MIRROR_COLD][0] != '\0');
    s->previous_files_ms = has_same_dirs ? owner->files_ms : 0;
    s->mirrored_ms[CMD_MIRROR_MEDIA] = s->mirrored_ms[CMD_MIRROR_COLD] = s->previous_files_ms;
    pthread_condattr_t monotonic;
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_cond_init(&s->changed, &monotonic);
    pthread_condattr_destroy(&monotonic);
    pthread_mutex_init(&s->lock, NULL);
    return s;
}

void cmd_session_start(cmd_session *s)
{
    static void *(*const runs[])(void *) = { [CMD_SESSION_KEEPER] = cmd_session_run_keeper,
                                             [CMD_SESSION_FILES] = run_files,
                                             [CMD_SESSION_UPKEEP] = cmd_session_run_upkeep,
                                             [CMD_SESSION_UPLOADER] = run_uploader };
    const cmd_backup_space space = cmd_backup_space_find(s->conf, s->data);
    bool ok = true;
    s->phase = CMD_SESSION_RUNNING;
    for (size_t i = 0; i < CMD_SESSION_THREADS && ok; i++) {
        cmd_session_worker *w = &s->workers[i];
        *w = (cmd_session_worker){ .session = s, .storage = cmd_storage_new(s->conf, &s->stop) };
        cmd_storage_protect(w->storage, space);
        ok = cmd_storage_read_key(w->storage) == MESH_OK &&
             pthread_create(&w->thread, NULL, runs[mesh_min(i, CMD_SESSION_UPLOADER)], w) == 0;
        s->n_threads += ok;
    }
    if (!ok) {
        pthread_mutex_lock(&s->lock);
        s->phase = CMD_SESSION_ENDED;
        pthread_mutex_unlock(&s->lock);
    }
}

void cmd_session_leave(cmd_session *s)
{
    pthread_mutex_lock(&s->lock);
    s->phase = s->phase == CMD_SESSION_RUNNING ? CMD_SESSION_LEAVING : CMD_SESSION_ENDED;
    pthread_cond_broadcast(&s->changed);
    pthread_mutex_unlock(&s->lock);
}

bool cmd_session_has_ended(cmd_session *s)
{
    pthread_mutex_lock(&s->lock);
    const bool has_ended = s->phase == CMD_SESSION_ENDED;
    pthread_mutex_unlock(&s->lock);
    return has_ended;
}

void cmd_session_destroy(cmd_session **session_p)
{
    cmd_session *s = *session_p;
    pthread_mutex_lock(&s->lock);
    atomic_store(&s->stop, true);
    pthread_cond_broadcast(&s->changed);
    pthread_mutex_unlock(&s->lock);
    for (size_t i = 0; i < CMD_SESSION_THREADS; i++) {
        if (i < s->n_threads) {
            pthread_join(s->workers[i].thread, NULL);
        }
        cmd_storage_destroy(&s->workers[i].storage);
    }
    for (size_t i = 0; i < s->n_shards * STORE_SHIPPER_LANES; i++) {
        store_archive_object_destroy(&s->shards[i / STORE_SHIPPER_LANES].lanes[i % STORE_SHIPPER_LANES].object);
    }
    pthread_cond_destroy(&s->changed);
    pthread_mutex_destroy(&s->lock);
    free(s->shards);
    free(s);
    *session_p = NULL;
}
