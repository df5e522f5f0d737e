/* Tests that a worker thread runs password jobs one at a time while the event loop continues. */
#include <sodium.h>

#include "edge/auth/password_worker.h"
#include "mesh/base/alloc.h"
#include "tests/fixtures/fixture.h"

#define JOBS 3

typedef struct fixture {
    mesh_loop *loop;
    edge_password_worker *run;
    unsigned begun, done, good, turns;
} fixture;

/* Creates a job. Every second job has an incorrect password. */
static edge_password_job *next_job(fixture *d)
{
    edge_password_job *job = mesh_alloc(sizeof *job);
    job->password = mesh_strdup(d->begun++ % 2 == 0 ? "correct horse" : "wrong horse");
    assert_int_equal(crypto_pwhash_str_alg(job->hash, "correct horse", 13, 1, 8192, crypto_pwhash_ALG_ARGON2ID13), 0);
    return job;
}

static void on_worked(void *arg, edge_password_job **job_p)
{
    fixture *d = arg;
    assert_true(edge_password_worker_idle(d->run));
    d->done++;
    d->good += (*job_p)->matches ? 1 : 0;
    edge_password_free(*job_p);
    *job_p = NULL;
}

static mesh_ms turn(void *arg, mesh_time now)
{
    fixture *d = arg;
    d->turns++;
    if (d->done == JOBS) {
        mesh_loop_stop(d->loop);
    } else if (edge_password_worker_idle(d->run)) {
        edge_password_worker_start(d->run, next_job(d));
    }
    return now.mono + 1;
}

static void open_fixture(fixture *d)
{
    *d = (fixture){ .loop = mesh_loop_new(turn, d) };
    d->run = edge_password_worker_new(d->loop, on_worked, d);
}

static void close_fixture(fixture *d)
{
    edge_password_worker_destroy(&d->run);
    assert_null(d->run);
    mesh_loop_destroy(&d->loop);
}

TEST(jobs_run_one_at_a_time)
{
    fixture d;
    open_fixture(&d);
    mesh_loop_run(d.loop);
    assert_int_equal(d.begun, JOBS);
    assert_int_equal(d.good, 2);
    close_fixture(&d);
}

TEST(running_job_is_discarded_on_destroy)
{
    fixture d;
    open_fixture(&d);
    edge_password_worker_start(d.run, next_job(&d));
    assert_false(edge_password_worker_idle(d.run));
    close_fixture(&d);
    assert_int_equal(d.done, 0);
}

TEST(unused_worker_can_be_destroyed)
{
    fixture d;
    open_fixture(&d);
    close_fixture(&d);
}

int main(void)
{
    return sodium_init() < 0 ? 1 : test_run(NULL, NULL);
}

#define NFC "cr\xc3\xa8me K\xc3\xb6ln"
#define NFD "cre\xcc\x80me Ko\xcc\x88ln"
#define MIXED "cr\xc3\xa8me Ko\xcc\x88ln"

/* Verifies `typed` against a cheap hash of the exact bytes of `stored`. */
static bool logs_in(const char *stored, const char *typed)
{
    edge_password_job job = { .password = mesh_strdup(typed) };
    assert_int_equal(crypto_pwhash_str_alg(job.hash, stored, strlen(stored), 1, 8192, crypto_pwhash_ALG_ARGON2ID13), 0);
    edge_password_work(&job);
    edge_password_wipe(&job.password);
    return job.matches;
}

TEST(password_matches_in_every_unicode_form)
{
    assert_true(logs_in(NFC, NFD) && logs_in(NFC, MIXED) && logs_in(NFD, NFC) && logs_in(NFD, NFD));
    assert_true(logs_in(MIXED, MIXED));
    assert_false(logs_in(NFC, "creme Koln"));
}

TEST(new_password_is_hashed_in_nfc)
{
    edge_password_job job = { .new_password = mesh_strdup(MIXED) };
    edge_password_work(&job);
    edge_password_wipe(&job.new_password);
    assert_int_equal(crypto_pwhash_str_verify(job.new_hash, NFC, strlen(NFC)), 0);
}
