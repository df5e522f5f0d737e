/* Password login throughput, and its effect on message latency. Each login computes an argon2id hash, which
 * deliberately takes a whole core and 64 MiB. */
#include <stdio.h>
#include <stdlib.h>

#include "edge/api/login.h"
#include "mesh/base/clock.h"
#include "tests/bench/load.h"
#include "tests/bench/web.h"

#define PAIRS 100
#define PER_S 300       /* messages per second while latency is measured */
#define PER_S_QUICK 100 /* PER_S for quick runs; low enough for a busy machine */
#define AT_ONCE 16      /* concurrent logins */
/* Accounts to create per second of run time. The logins are spread over them, so that no account reaches the login rate
 * limit (EDGE_LOGIN_TRIES). */
#define PEOPLE_PER_S 2.0

typedef struct logins {
    web *w;
    unsigned people, made, next, waiting;
    bool open;
    uint64_t entered, refused;
} logins;

static void send_login(logins *d, unsigned i)
{
    char body[160];
    bool is_new = d->made < d->people;
    int n = snprintf(body, sizeof body, "{\"user\":\"a%u\",\"password\":\"correct horse %u\",\"device\":\"bench\"}",
                     is_new ? d->made : d->next % d->people, is_new ? d->made : d->next % d->people);
    d->made += is_new ? 1 : 0;
    d->next += is_new ? 0 : 1;
    d->waiting++;
    web_post(d->w, i, is_new ? "/v1/account.create" : "/v1/account.login", NULL, "application/json",
             (mesh_slice){ (const uint8_t *)body, (size_t)n });
}

static void on_answer(void *arg, unsigned i, unsigned status, mesh_slice body)
{
    logins *d = arg;
    d->waiting--;
    if (status != 200) {
        fprintf(stderr, "bench: a login failed with %u %.*s\n", status, (int)body.size, (const char *)body.data);
        exit(1);
    }
    d->entered++;
    if (d->open || d->made < d->people) {
        send_login(d, i);
    }
}

/* Serves the logins' HTTP connections during the load. It is installed as the load's `done` callback, but never ends
 * the run. */
static bool serve_logins(void *arg)
{
    logins *d = arg;
    web_turn(d->w);
    return false;
}

static bool not_all_answered(void *arg, uint64_t now)
{
    (void)now;
    logins *d = arg;
    web_turn(d->w);
    return d->waiting > 0;
}

/* Waits until all accounts exist and no request is in flight. */
static void wait_for_answers(logins *d, driver *people, double seconds)
{
    static const driver_handler handler = { .turn = not_all_answered };
    driver_run(people, &handler, d, mesh_clock_us() + (uint64_t)(seconds * 1e6), 1000);
    if (d->waiting > 0) {
        fprintf(stderr, "bench: %u logins got no response\n", d->waiting);
        exit(1);
    }
}

static void start_logins(logins *d)
{
    d->open = true;
    for (unsigned i = 0; i < AT_ONCE; i++) {
        send_login(d, i);
    }
}

/* Returns the p99 delivery latency between online users, in ms. */
static double measure(load *l, double seconds)
{
    load_run(l, 1);
    load_take_latency(l, (size_t)(seconds * l->per_s * 1.2));
    load_run(l, seconds);
    double p99 = load_latency(l, 99);
    return p99;
}

void figure_logins(const bench_options *options)
{
    cluster c;
    load l;
    double seconds = options->quick ? 8 : 30;
    setenv("PARLEY_CLUSTER_ACCOUNTS", "on", 1);
    cluster_start(&c, options);
    unsetenv("PARLEY_CLUSTER_ACCOUNTS");
    driver *d = cluster_driver(&c, "p", 2 * PAIRS);
    driver_connect(d, 0, 2 * PAIRS);
    logins at = { .people = (unsigned)(BENCH_ROUNDS * seconds * PEOPLE_PER_S) };
    at.w = web_new(c.port, AT_ONCE, on_answer, &at);
    driver_also(d, web_fd(at.w));
    start_logins(&at);
    at.open = false; /* only create the accounts */
    wait_for_answers(&at, d, 120);
    load_init(&l, d, PAIRS, 0);
    load_warm_up(&l, 1);
    l.per_s = options->quick ? PER_S_QUICK : PER_S;
    l.done = serve_logins;
    l.done_arg = &at;
    for (int i = 0; i < BENCH_ROUNDS; i++) {
        double alone = measure(&l, seconds);
        load_settle(&l);
        uint64_t entered = at.entered, begin = mesh_clock_us();
        start_logins(&at);
        double busy = measure(&l, seconds);
        double rate = (double)(at.entered - entered) / ((double)(mesh_clock_us() - begin) / 1e6);
        at.open = false;
        load_settle(&l);
        wait_for_answers(&at, d, 30);
        result_put("logins", rate, "password logins/s");
        result_put("logins_p99", busy, "ms delivery latency during logins");
        result_put("logins_p99_of_without", busy / alone, "of the p99 without logins");
    }
    load_fini(&l);
    web_destroy(&at.w);
    driver_destroy(&d);
    cluster_stop(&c);
}
