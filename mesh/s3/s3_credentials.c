/* Caches and renews temporary credentials. A thread exists only while a renewal runs. */
#include "mesh/s3/s3_credentials.h"

#include <inttypes.h>
#include <pthread.h>
#include <signal.h>
#include <sodium.h>
#include <stdlib.h>
#include <unistd.h>

#include "mesh/base/backoff.h"
#include "mesh/base/rand.h"
#include "mesh/os/log.h"
#include "mesh/os/thread.h"

#define RETRY_MS 1000 /* also the shortest interval between successful renewals */
#define RETRY_MAX_MS 10000
#define EXPIRING_MS 5000 /* credentials with less time left may expire during a request */
#define POLL_US 5000

typedef struct cache {
    mesh_s3 latest; /* only its credentials are set */
    mesh_ms renew_at;
    unsigned failures;
    char why[MESH_S3_PROVIDER_WHY]; /* of the last failure */
    bool is_renewing, has_thread;   /* has_thread: the thread has not been joined */
    pthread_t thread;
    /* These do not change while is_renewing is set. */
    mesh_s3_provider provider;
    char node[MESH_NODE_NAME_MAX + 1];
} cache;

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects the caches; never held during a request */
static cache caches[MESH_S3_SOURCE_INVALID + 1];
static atomic_bool is_exiting;

/* ---- renewal ---- */

static void *renew(void *arg)
{
    mesh_thread_name("s3-credentials");
    cache *c = arg;
    mesh_s3 fetched = { 0 };
    char why[MESH_S3_PROVIDER_WHY] = "";
    const bool ok = mesh_s3_provider_fetch(&c->provider, &is_exiting, &fetched, why);
    const mesh_time now = mesh_clock_now();
    mesh_log_node_set(c->node);
    if (!ok && !atomic_load(&is_exiting)) {
        mesh_log(MESH_WARN, "s3_credentials_failed", "valid_s=%" PRId64 " error=%s",
                 mesh_later(c->latest.expires_wall - now.wall, 0) / 1000, why);
    }
    pthread_mutex_lock(&lock);
    if (ok) {
        c->latest = fetched;
        c->failures = 0;
        /* Credentials last an hour by default. A renewal after 20 minutes lets every file URL have its 30 minutes. */
        c->renew_at = now.mono + mesh_later((fetched.expires_wall - now.wall) / 3, RETRY_MS);
    } else {
        const mesh_ms pause = mesh_backoff(RETRY_MS, RETRY_MAX_MS, c->failures++);
        c->renew_at = now.mono + pause - (mesh_ms)(mesh_rand_seed() % (uint64_t)(pause / 2));
        memcpy(c->why, why, sizeof c->why);
    }
    c->is_renewing = false;
    pthread_mutex_unlock(&lock);
    sodium_memzero(&fetched, sizeof fetched);
    return NULL;
}

static void join(cache *c)
{
    if (c->has_thread) {
        pthread_join(c->thread, NULL);
        c->has_thread = false;
    }
}

/* Needs the lock. */
static void renew_if_due(cache *c, const mesh_s3 *s3)
{
    const mesh_time now = mesh_clock_now();
    /* The monotonic clock does not advance while a host is suspended. */
    const bool is_due = now.mono >= c->renew_at || (c->failures == 0 && now.wall >= c->latest.expires_wall);
    if (!is_due || c->is_renewing || atomic_load(&is_exiting) ||
        !mesh_s3_provider_init(&c->provider, s3->source, s3->region, c->why)) {
        return;
    }
    join(c);
    snprintf(c->node, sizeof c->node, "%s", mesh_log_node());
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    c->is_renewing = c->has_thread = pthread_create(&c->thread, NULL, renew, c) == 0;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (!c->is_renewing) {
        snprintf(c->why, sizeof c->why, "the process cannot start another thread");
    }
}

/* Needs the lock, and releases it meanwhile. A condition variable would not survive a fork. */
static void pause_unlocked(void)
{
    pthread_mutex_unlock(&lock);
    usleep(POLL_US);
    pthread_mutex_lock(&lock);
}

/* ---- fork and exit ---- */

/* Takes the lock at a moment without threads. A child process would inherit the locks that a thread holds in libcurl,
 * and an exit would free the TLS library's memory under it. */
static void lock_idle(void)
{
    pthread_mutex_lock(&lock);
    while (caches[MESH_S3_WEB_IDENTITY].is_renewing || caches[MESH_S3_CONTAINER].is_renewing) {
        pause_unlocked();
    }
    join(&caches[MESH_S3_WEB_IDENTITY]);
    join(&caches[MESH_S3_CONTAINER]);
}

static void unlock(void)
{
    pthread_mutex_unlock(&lock);
}

static void stop(void)
{
    atomic_store(&is_exiting, true);
    lock_idle();
    unlock();
}

static void setup(void)
{
    mesh_s3_provider_setup(); /* first, because exit handlers run in reverse order */
    (void)atexit(stop);
    (void)pthread_atfork(lock_idle, unlock, unlock);
}

/* ---- access ---- */

static void get(mesh_s3 *s3, mesh_ms wait_ms, char why[MESH_S3_PROVIDER_WHY])
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    cache *c = &caches[s3->source];
    const mesh_time now = mesh_clock_now();
    pthread_once(&once, setup);
    pthread_mutex_lock(&lock);
    renew_if_due(c, s3);
    while (c->is_renewing && c->latest.expires_wall < now.wall + EXPIRING_MS &&
           mesh_clock_now().mono < now.mono + wait_ms) {
        pause_unlocked();
    }
    memcpy(s3->id, c->latest.id, sizeof s3->id);
    memcpy(s3->secret, c->latest.secret, sizeof s3->secret);
    memcpy(s3->token, c->latest.token, sizeof s3->token);
    s3->expires_wall = c->latest.expires_wall;
    snprintf(why, MESH_S3_PROVIDER_WHY, "%s", c->is_renewing ? "the request for credentials timed out" : c->why);
    pthread_mutex_unlock(&lock);
}

void mesh_s3_credentials_poll(mesh_s3 *s3)
{
    char why[MESH_S3_PROVIDER_WHY];
    if (s3->source != MESH_S3_KEY_FILE) {
        get(s3, 0, why);
    }
}

bool mesh_s3_credentials_await(mesh_s3 *s3, char why[MESH_S3_PROVIDER_WHY])
{
    if (s3->source != MESH_S3_KEY_FILE) {
        get(s3, MESH_S3_PROVIDER_MS, why);
    }
    return !mesh_s3_is_expired(s3, mesh_clock_now().wall);
}
