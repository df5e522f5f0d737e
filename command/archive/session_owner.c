/* The keeper: claims the archive, checks before each round of writes that it is still this session's, and records the
 * newest objects in the owner object. It also looks after what no restore can do without: the config and the key. */
#include <sodium.h>

#include "command/archive/config_copy.h"
#include "command/archive/session.h"
#include "command/node/account.h"
#include "mesh/base/num.h"
#include "mesh/os/log.h"
#include "mesh/os/thread.h"
#include "mesh/text/utf8.h"

#define RETRY_MS 1000
#define CONFIRM_MS 200 /* of two archivers that claim at once, one reads the other's object after this time */
#define WRITE_GAP_MS 500
#define UNDATED_DAMAGE_MS 1

typedef struct keeper {
    cmd_session_worker *worker;
    cmd_session *session;
    cmd_storage *storage;
    mesh_arena *arena;
    bool has_claimed;
    cmd_config_copy config;
    cmd_mirror *cold;
    mesh_ms check_at, written_at;
    uint64_t written_files_ms;
    char source_why[MESH_FILE_PATH];
    mesh_err source_err; /* of the last check of the config and the key */
} keeper;

static mesh_err write_owner(keeper *k, bool leaves)
{
    cmd_session *s = k->session;
    Store__ArchiveOwner owner = STORE__ARCHIVE_OWNER__INIT;
    Store__ArchiveHead *heads = mesh_arena_alloc(k->arena, s->n_shards * sizeof *heads);
    owner.heads = mesh_arena_alloc(k->arena, s->n_shards * sizeof *owner.heads);
    owner.holder = leaves ? 0 : s->holder;
    owner.last_holder = s->holder;
    owner.process = s->process;
    owner.written_ms = (uint64_t)mesh_clock_now().wall;
    owner.config_ms = k->config.time_ms;
    owner.has_media = s->roots[CMD_MIRROR_MEDIA][0] != '\0';
    owner.has_cold = s->roots[CMD_MIRROR_COLD][0] != '\0';
    pthread_mutex_lock(&s->lock);
    for (size_t i = 0; i < s->n_shards; i++) {
        store__archive_head__init(owner.heads[owner.n_heads++] = &heads[i]);
        heads[i].run = s->shards[i].head.run;
        heads[i].objects = s->shards[i].head.objects;
        heads[i].base_run = s->shards[i].head.base_run;
    }
    owner.files_ms = mesh_min(cmd_session_files_ms(s), owner.written_ms);
    s->heads_changed = false;
    pthread_mutex_unlock(&s->lock);
    const mesh_err err = cmd_storage_put_message(k->storage, CMD_CATALOG_OWNER, &owner, (mesh_slice){ 0 });
    if (err == MESH_OK) {
        k->written_at = mesh_clock_now().mono;
        k->written_files_ms = owner.files_ms;
    }
    return err;
}

/* Errors: MESH_IO; MESH_CONFLICT if the owner object is another one than `process` wrote, or none. */
static mesh_err expect_owner(keeper *k, uint64_t process)
{
    const Store__ArchiveOwner *owner = NULL;
    const mesh_err err = cmd_storage_get_message(k->storage, CMD_CATALOG_OWNER, &store__archive_owner__descriptor,
                                                 k->arena, &owner, NULL);
    const uint64_t found = owner != NULL ? owner->process : 0;
    cmd_session *s = k->session;
    if (err == MESH_IO) {
        return err;
    }
    if (found != process && found != s->process) {
        return MESH_CONFLICT;
    }
    pthread_mutex_lock(&s->lock);
    if (k->has_claimed || s->was_holder) {
        s->unrivalled_until = mesh_clock_now().mono + s->interval_ms + CMD_SESSION_OWNER_RENEW_MS;
    }
    pthread_mutex_unlock(&s->lock);
    return MESH_OK;
}

/* A record that is itself damaged counts as a finding, so that a full review replaces it. */
static mesh_err read_damage(keeper *k)
{
    cmd_session *s = k->session;
    const Store__ArchiveDamage *damage = NULL;
    const mesh_err err = cmd_storage_get_message(k->storage, CMD_CATALOG_DAMAGE, &store__archive_damage__descriptor,
                                                 k->arena, &damage, NULL);
    if (err == MESH_IO) {
        return err;
    }
    uint64_t found_ms = 0;
    if (err != MESH_NOT_FOUND) {
        found_ms = damage != NULL ? damage->found_ms : UNDATED_DAMAGE_MS;
    }
    pthread_mutex_lock(&s->lock);
    if (found_ms != s->damage_ms) {
        cmd_config_copy_distrust(&k->config);
    }
    s->damage_ms = found_ms;
    pthread_mutex_unlock(&s->lock);
    return MESH_OK;
}

/* The session keeps writing with the key in its memory, which may by now be the only copy. Errors: MESH_DENIED. */
static mesh_err check_key(const keeper *k)
{
    cmd_seal_key key;
    const char *path = mesh_conf_str(k->session->conf, "backup.key_file");
    cmd_account_begin_read();
    const mesh_err err = cmd_seal_key_read(path, &key);
    cmd_account_end_read();
    const bool is_same = err == MESH_OK && sodium_memcmp(&key, cmd_storage_key(k->storage), sizeof key) == 0;
    sodium_memzero(&key, sizeof key);
    if (is_same) {
        return MESH_OK;
    }
    return cmd_storage_fail(k->storage, MESH_DENIED, "%s %s; put your copy of the archive's key there", path,
                            err == MESH_OK || err == MESH_MALFORMED ? "has changed" : "cannot be read");
}

/* See cmd_config_copy_source.bases. */
static uint64_t sum_of_bases(cmd_session *s)
{
    uint64_t sum = 0;
    bool has_all = true;
    pthread_mutex_lock(&s->lock);
    for (size_t i = 0; i < s->n_shards; i++) {
        sum += s->shards[i].head.base_run;
        has_all &= s->shards[i].head.base_run != 0;
    }
    pthread_mutex_unlock(&s->lock);
    return has_all ? sum : 0;
}

/* A problem with this host's files does not hold up the log, and goes to k->source_err. */
static mesh_err check_config(keeper *k, mesh_ms now_wall)
{
    cmd_session *s = k->session;
    const cmd_config_copy_source source = { s->conf, s->conf_text, s->data, sum_of_bases(s) };
    const mesh_err err = cmd_config_copy_update(&k->config, k->storage, &source, (uint64_t)now_wall);
    k->source_err = err == MESH_OK ? check_key(k) : err;
    mesh_utf8_format(k->source_why, sizeof k->source_why, "%s", cmd_storage_why(k->storage));
    return err == MESH_IO ? err : MESH_OK;
}

static mesh_err replace_owner(keeper *k, uint64_t process, bool leaves)
{
    const mesh_err err = expect_owner(k, process);
    return err == MESH_OK ? write_owner(k, leaves) : err;
}

static mesh_err check(keeper *k)
{
    cmd_session *s = k->session;
    const mesh_time began = mesh_clock_now();
    mesh_err err = MESH_OK;
    if (!k->has_claimed) {
        err = replace_owner(k, s->previous_process, false);
        k->has_claimed = err == MESH_OK && cmd_session_sleep(s, CONFIRM_MS);
    }
    if (err == MESH_OK) {
        err = expect_owner(k, s->process);
    }
    if (err == MESH_OK) {
        err = read_damage(k);
    }
    if (err == MESH_OK) {
        err = check_config(k, began.wall);
    }
    if (err == MESH_OK) {
        k->check_at = began.mono + s->interval_ms;
        pthread_mutex_lock(&s->lock);
        s->owned_until = mesh_earlier(began.mono, k->written_at + CMD_SESSION_OWNER_RENEW_MS) + s->interval_ms +
                         CMD_SESSION_OWNER_LAPSE_MS - 2 * CMD_SESSION_OWNER_RENEW_MS;
        pthread_cond_broadcast(&s->changed);
        pthread_mutex_unlock(&s->lock);
    }
    return err;
}

/* Admits the objects that have been cut so far. A cold.dir that this host cannot read does not hold up the log. */
static mesh_err admit(keeper *k)
{
    cmd_session *s = k->session;
    const mesh_ms began = mesh_clock_now().wall;
    pthread_mutex_lock(&s->lock);
    const uint64_t tickets = s->tickets;
    pthread_mutex_unlock(&s->lock);
    const mesh_err err = k->cold != NULL ? cmd_mirror_update(k->cold, k->storage, &s->stop) : MESH_OK;
    pthread_mutex_lock(&s->lock);
    if (err != MESH_IO) {
        s->admitted = tickets;
    }
    if (err == MESH_OK && s->mirrored_ms[CMD_MIRROR_COLD] != 0) {
        s->mirrored_ms[CMD_MIRROR_COLD] = (uint64_t)began;
    }
    pthread_cond_broadcast(&s->changed);
    pthread_mutex_unlock(&s->lock);
    return err;
}

/* Needs the lock. The heads wait for the objects of the other shards, so that a round takes only one write. */
static bool must_write(const keeper *k, mesh_ms now)
{
    const cmd_session *s = k->session;
    bool is_uploading = false;
    for (size_t i = 0; i < s->n_shards; i++) {
        is_uploading |= s->shards[i].lanes[STORE_SHIPPER_LOG].object != NULL;
    }
    const bool has_news = s->heads_changed || (k->written_files_ms == 0 && cmd_session_files_ms(s) != 0);
    if (!has_news) {
        return now - k->written_at >= CMD_SESSION_OWNER_RENEW_MS;
    }
    return now - k->written_at >= (is_uploading ? s->interval_ms : WRITE_GAP_MS);
}

typedef struct work { /* what is due in one round */
    bool writes, leaves, checks, admits, is_last_pass;
} work;

static work await_work(const keeper *k)
{
    cmd_session *s = k->session;
    work due;
    pthread_mutex_lock(&s->lock);
    do {
        const mesh_ms now = mesh_clock_now().mono;
        due.leaves = s->phase != CMD_SESSION_RUNNING;
        due.writes = k->has_claimed && (due.leaves || must_write(k, now));
        due.is_last_pass = k->worker->owes_last_pass;
        due.checks = due.is_last_pass || now >= k->check_at;
        due.admits = due.checks || s->admitted != s->tickets;
    } while (!due.leaves && !due.writes && !due.admits && cmd_session_wait(s, WRITE_GAP_MS));
    pthread_mutex_unlock(&s->lock);
    return due;
}

/* Errors: MESH_STALE or MESH_CONFLICT if the session ends; any other is worth another round. */
static mesh_err serve_round(keeper *k)
{
    cmd_session *s = k->session;
    const work due = await_work(k);
    mesh_arena_reset(k->arena);
    mesh_err err = due.writes ? replace_owner(k, s->process, due.leaves) : MESH_OK;
    if (due.leaves || atomic_load(&s->stop)) {
        return MESH_STALE;
    }
    if (err == MESH_OK && due.checks) {
        err = check(k);
    }
    if (err == MESH_OK && due.admits) {
        err = admit(k);
    }
    if (err == MESH_CONFLICT) {
        return err;
    }
    if (err != MESH_OK) {
        cmd_session_note(k->worker, err);
    } else if (due.admits) {
        cmd_session_note(k->worker, cmd_storage_fail(k->storage, k->source_err, "%s", k->source_why));
    }
    if (err != MESH_IO && due.is_last_pass) {
        cmd_session_end_last_pass(k->worker);
    }
    return err;
}

void *cmd_session_run_keeper(void *worker)
{
    mesh_thread_name("archive-owner");
    cmd_session_worker *w = worker;
    cmd_session *s = w->session;
    keeper k = { .worker = w, .session = s, .storage = w->storage, .arena = mesh_arena_new() };
    if (s->roots[CMD_MIRROR_COLD][0] != '\0') {
        const mesh_ms since = s->previous_files_ms != 0 ? (mesh_ms)s->previous_files_ms : mesh_clock_now().wall;
        k.cold = cmd_mirror_new(CMD_MIRROR_COLD, s->roots[CMD_MIRROR_COLD], since);
    }
    mesh_log_node_set("archive");
    mesh_err err;
    do {
        err = serve_round(&k);
    } while (err != MESH_CONFLICT && err != MESH_STALE && (err != MESH_IO || cmd_session_sleep(s, RETRY_MS)));
    pthread_mutex_lock(&s->lock);
    s->phase = CMD_SESSION_ENDED;
    pthread_mutex_unlock(&s->lock);
    cmd_config_copy_fini(&k.config);
    cmd_mirror_destroy(&k.cold);
    mesh_arena_destroy(&k.arena);
    return NULL;
}
