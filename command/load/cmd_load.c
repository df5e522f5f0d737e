/* `parley load`: runs a load test (run.c), searches for the highest rate, or merges results, and prints the outcome. */
#include <errno.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "command/load/options.h"
#include "command/load/run.h"
#include "command/node/account.h"
#include "command/node/args.h"
#include "command/node/data.h"
#include "edge/auth/jwt.h"
#include "mesh/base/alloc.h"
#include "mesh/os/file.h"
#include "mesh/os/loop.h"
#include "mesh/os/permission.h"
#include "mesh/os/system.h"
#include "mesh/os/text_file.h"

#define RESULT_BYTES_MAX (64u * 1024 * 1024)
#define SPARE_FILES 32

static bool read_key(const load_options *o, mesh_buf *key)
{
    char *path = o->key != NULL ? mesh_strdup(o->key) : cmd_data_token_key(o->data);
    mesh_err err = edge_jwt_read_key(path, key);
    if (err != MESH_OK) {
        cmd_args_fail("%s: %s (--key names the cluster's token key)", path,
                      err == MESH_IO ? mesh_permission_strerror(path) : edge_jwt_key_error(err));
    }
    free(path);
    return err == MESH_OK;
}

static bool check_file_limit(unsigned clients)
{
    const uint64_t files = mesh_system_file_limit();
    if (files < (uint64_t)clients + SPARE_FILES) {
        cmd_args_fail("the test needs %u connections, but the limit on open files is %llu; raise it, or use --part",
                      clients, (unsigned long long)files);
        return false;
    }
    return true;
}

/* Checks that the report's directory is writable. This runs before the test, so that a mistyped path does not lose
 * the report of a long run. path may be NULL. */
static bool check_report_path(const char *path)
{
    if (path == NULL) {
        return true;
    }
    char *copy = mesh_strdup(path);
    bool ok = access(dirname(copy), W_OK | X_OK) == 0;
    if (!ok) {
        cmd_args_fail("cannot write %s: %s", path, strerror(errno));
    }
    free(copy);
    return ok;
}

/* Returns the longest time that the test can take. */
static uint64_t time_bound_s(const load_options *o)
{
    const load_plan *p = &o->plan;
    int64_t wait_ms = o->start_ms - mesh_clock_now().wall;
    uint64_t us = 3 * p->timeout_us + (o->find_max ? LOAD_STEPS_MAX : 1) * (p->duration_us + 2 * p->timeout_us);
    return us / 1000000 + 1 + (wait_ms > 0 ? (uint64_t)wait_ms / 1000 : 0);
}

static void announce(const load_options *o, const char *prefix)
{
    fprintf(stderr, "Testing");
    for (const client_url *u = o->urls; u < o->urls + o->n_urls; u++) {
        fprintf(stderr, "%s %s://%s:%d%s", u > o->urls ? "," : "", u->tls ? "wss" : "ws", client_url_host(u).s, u->port,
                u->path);
    }
    fprintf(stderr,
            " as the users %s* of the tenant %s, for at most %llu s.\n"
            "The cluster stores this test's users and messages, and the messages trigger webhooks.\n",
            prefix, o->tenant != NULL ? o->tenant : "default", (unsigned long long)time_bound_s(o));
}

/* Runs --find-max, which measures one rate per step. Returns the result of the fastest step that passed. Returns the
 * last step's result instead if no step passed, if a step failed verification, or if the run was interrupted. */
static load_result *find_max(load_run *run, const load_options *o)
{
    load_search search = { 0 };
    load_step steps[LOAD_STEPS_MAX];
    load_result *best = NULL, *limits = load_result_new(&o->plan);
    double rate = o->plan.rate;
    do {
        mesh_buf failures = { 0 };
        load_result *r = load_run_measure(run, rate);
        bool passed = load_result_judge(r, &o->thresholds, &failures),
             ends = !load_result_is_intact(r) || r->interrupted;
        steps[search.steps] = (load_step){ rate, load_result_rate(r, LOAD_ACKNOWLEDGED),
                                           load_result_ms(r, LOAD_DELIVERY, 0.99), passed, r->generator_bound };
        if (!o->quiet) {
            fprintf(stderr, "%.0f messages/s: %s%.*s", rate, passed ? "passed\n" : "failed: ", (int)failures.size,
                    passed ? "" : (const char *)failures.data);
        }
        mesh_buf_fini(&failures);
        for (unsigned i = 0; i < r->n_problems; i++) {
            load_result_problem(limits, r->problems[i].name, r->problems[i].message, r->problems[i].count);
        }
        if (best == NULL || passed || ends || search.passed == 0) {
            load_result_destroy(&best);
            best = r;
        } else {
            load_result_destroy(&r);
        }
        rate = load_schedule_search(&search, rate, passed);
        rate = ends ? 0 : rate;
    } while (rate > 0);
    /* Report the problems of all steps, not only of the best one. A rate limit or quota that a failed step hit may
     * explain why the rate could not go higher. */
    memcpy(best->problems, limits->problems, sizeof best->problems);
    best->n_problems = limits->n_problems;
    memcpy(best->steps, steps, search.steps * sizeof *steps);
    best->n_steps = search.steps;
    best->max_rate = search.passed;
    load_result_destroy(&limits);
    return best;
}

/* Returns NULL after printing an error. */
static load_result *run_test(const load_options *o, mesh_slice key)
{
    char prefix[24];
    (void)snprintf(prefix, sizeof prefix, "load-%010llx-", (unsigned long long)(mesh_rand_seed() >> 24));
    const driver_conf conf = { .urls = o->urls,
                               .n_urls = o->n_urls,
                               .key = key,
                               .tenant = o->tenant,
                               .prefix = prefix,
                               .users = o->plan.users,
                               .devices = o->plan.devices,
                               .token_ttl_s = (int64_t)time_bound_s(o) + 600 };
    announce(o, prefix);
    driver *d = driver_open(&conf);
    if (d == NULL) {
        return NULL;
    }
    mesh_loop_signals();
    load_result *result = NULL;
    load_run *run = load_run_new(&o->plan, &d, prefix, o->quiet);
    if (load_run_prepare(run)) {
        if (o->start_ms != 0) {
            load_run_wait(run, o->start_ms);
        }
        result = o->find_max ? find_max(run, o) : load_run_measure(run, o->plan.rate);
    }
    load_run_destroy(&run);
    return result;
}

/* Sets *digest to a hash of the file's content. */
static load_result *read_result(const char *path, uint64_t *digest)
{
    mesh_buf text = { 0 };
    mesh_err err = mesh_text_file_read(path, RESULT_BYTES_MAX, &text);
    load_result *r = err == MESH_OK ? load_json_read(mesh_buf_slice(&text)) : NULL;
    if (r == NULL) {
        cmd_args_fail("%s: %s", path,
                      err == MESH_OK || err == MESH_TOO_BIG ? "not a result of `parley load --json`" : strerror(errno));
    }
    *digest = 0xcbf29ce484222325u; /* FNV-1a */
    for (size_t i = 0; i < text.size; i++) {
        *digest = (*digest ^ text.data[i]) * 0x100000001b3u;
    }
    mesh_buf_fini(&text);
    return r;
}

/* Returns false after printing an error if file i has the same content as an earlier file. */
static bool check_distinct(const load_options *o, const uint64_t *digests, int i)
{
    for (int earlier = 1; earlier < i; earlier++) {
        if (digests[earlier] == digests[i]) {
            cmd_args_fail("%s and %s contain the same result; list each part of the test once", o->words[earlier],
                          o->words[i]);
            return false;
        }
    }
    return true;
}

static load_result *merge_files(const load_options *o)
{
    uint64_t *digests = mesh_alloc((size_t)o->n_words * sizeof *digests);
    load_result *sum = read_result(o->words[1], &digests[1]);
    for (int i = 2; i < o->n_words && sum != NULL; i++) {
        load_result *r = read_result(o->words[i], &digests[i]);
        if (r == NULL || !check_distinct(o, digests, i)) {
            load_result_destroy(&sum);
        } else if (!load_result_merge(sum, r)) {
            cmd_args_fail(
                "%s and %s are not parts of one test: their scenarios differ, or they did not run at the same time",
                o->words[1], o->words[i]);
            load_result_destroy(&sum);
        }
        load_result_destroy(&r);
    }
    free(digests);
    return sum;
}

static int print_result(const load_options *o, const load_result *r)
{
    mesh_buf failures = { 0 }, out = { 0 };
    bool ok = load_result_judge(r, &o->thresholds, &failures);
    (o->json ? load_json_write : load_summary_write)(r, mesh_buf_slice(&failures), &out);
    ok = fwrite(out.data, 1, out.size, stdout) == out.size && fflush(stdout) == 0 && ok;
    if (o->report != NULL) {
        mesh_buf_clear(&out);
        load_report_write(r, mesh_buf_slice(&failures), &out);
        cmd_account_share(o->report);
        if (mesh_file_write(o->report, 0644, mesh_buf_slice(&out)) != MESH_OK) {
            cmd_args_fail("cannot write %s: %s", o->report, strerror(errno));
            ok = false;
        }
    }
    mesh_buf_fini(&out);
    mesh_buf_fini(&failures);
    return ok ? 0 : 1;
}

int cmd_load_run(int argc, char **argv)
{
    load_options o;
    int code;
    if (!load_options_parse(&o, argc, argv, &code)) {
        return code;
    }
    mesh_buf key = { 0 };
    load_result *result = NULL;
    code = CMD_EXIT_USAGE;
    if (o.plan.scenario == NULL) {
        result = merge_files(&o);
    } else if (check_report_path(o.report) && read_key(&o, &key) && check_file_limit(o.plan.users * o.plan.devices)) {
        result = run_test(&o, mesh_buf_slice(&key));
        code = 1;
    }
    code = result != NULL ? print_result(&o, result) : code;
    load_result_destroy(&result);
    mesh_buf_fini(&key);
    return code;
}
