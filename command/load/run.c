/* The phases of a load test, and the dispatch of the driver's events. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#include "command/load/run_state.h"
#include "command/load/text.h"
#include "mesh/base/alloc.h"
#include "mesh/os/loop.h"

#define SECOND_US 1000000u
#define TICK_US 500             /* the resolution of the schedule */
#define TEND_US 20000           /* the resolution of retries */
#define UNREACHABLE_US 3000000  /* a test ends after this long if no connection attempt has succeeded */
#define INTERRUPTED_US 3000000  /* after a signal, the longest wait for outstanding deliveries */
#define OUTSTANDING_MAX 1000000 /* messages */
#define OUTSTANDING_BITS_MAX (1u << 31)

load_run *load_run_new(const load_plan *plan, driver **d_p, const char *prefix, bool quiet)
{
    load_run *run = mesh_alloc(sizeof *run);
    run->plan = *plan;
    run->driver = *d_p;
    *d_p = NULL;
    run->prefix = prefix;
    run->quiet = quiet;
    run->n_clients = plan->users * plan->devices;
    run->clients = mesh_alloc(run->n_clients * sizeof *run->clients);
    unsigned chats = load_plan_chats(plan),
             widest = chats > 0 ? load_plan_chat(plan, chats - 1).members * plan->devices : 1;
    run->chat_ids = mesh_alloc((chats + 1) * sizeof *run->chat_ids);
    run->rand.state = 1;
    run->result = load_result_new(plan);
    load_text_generate(&run->corpus);
    load_verify_init(
        &run->verify,
        (uint32_t)(OUTSTANDING_BITS_MAX / widest < OUTSTANDING_MAX ? OUTSTANDING_BITS_MAX / widest : OUTSTANDING_MAX),
        widest);
    driver_want_reconnect(run->driver);
    if (plan->json) {
        driver_want_json(run->driver);
    }
    if (plan->receipts) {
        driver_want_state(run->driver);
    }
    if (plan->scenario->channel) {
        driver_want_channels(run->driver);
    }
    return run;
}

void load_run_destroy(load_run **run_p)
{
    load_run *run = *run_p;
    driver_destroy(&run->driver);
    load_verify_fini(&run->verify);
    load_result_destroy(&run->result);
    mesh_buf_fini(&run->corpus);
    mesh_buf_fini(&run->body);
    free(run->chat_ids);
    free(run->clients);
    free(run);
    *run_p = NULL;
}

/* ---- events ---- */

static void on_live(void *arg, driver_conn *c)
{
    load_run *run = arg;
    load_client *client = &run->clients[c->index];
    uint64_t now = mesh_clock_us();
    if (run->phase >= LOAD_SENDING || (run->plan.scenario->logins && !run->plan.scenario->storm)) {
        load_run_sample(run, LOAD_LOGIN, c->wanted_us, now);
    }
    client->history_request = 0;
    run->viewing -= client->viewing;
    client->viewing = false;
    if (run->phase == LOAD_CREATING) {
        load_run_setup_live(run, c);
    } else if (run->phase > LOAD_CREATING) {
        load_run_focus(run, c);
        load_run_resend(run, c, now);
    }
}

static void on_closed(void *arg, driver_conn *c, const char *why)
{
    load_run *run = arg;
    run->result->counts[LOAD_DISCONNECTS] += c->state == DRIVER_LIVE ? 1 : 0;
    load_result_problem(run->result, "disconnect", why, 1);
}

/* Returns the text to report for an error. The server does not say which short-term rate limit applied, so this
 * lists the candidates. Other errors, including daily quotas, keep the server's message. */
static const char *name_of_limit(const driver_conn *c, const Client__Error *error)
{
    if (strcmp(error->name, "rate_limited") != 0 || error->after_ms > 60000) {
        return error->message;
    }
    return c->state == DRIVER_LIVE
               ? "the request rate limit per user (edge.rate, edge.burst) or per tenant (edge.tenant_rate)"
               : "the login rate limit per IP address (edge.address_hellos), user (edge.rate) or tenant "
                 "(edge.tenant_share)";
}

static void on_fault(void *arg, driver_conn *c, uint64_t id, const Client__Error *error)
{
    load_run *run = arg;
    load_client *client = &run->clients[c->index];
    run->result->counts[LOAD_ERRORS]++;
    run->failed = run->failed || error->retry == CLIENT__RETRY__RETRY_REAUTH;
    client->history_request = client->history_request == id ? 0 : client->history_request;
    load_result_problem(run->result, error->name, name_of_limit(c, error), 1);
}

static void on_welcome(load_run *run, const Client__Welcome *welcome)
{
    bool supported = !run->plan.scenario->channel;
    for (size_t i = 0; i < welcome->n_features; i++) {
        supported = supported || strcmp(welcome->features[i], "channels") == 0;
    }
    if (!supported) {
        load_result_problem(run->result, "unsupported", "the server does not support channels", 1);
        run->failed = true;
    }
}

static void on_page(load_run *run, driver_conn *c, const Client__Event *event, uint64_t now)
{
    load_client *client = &run->clients[c->index];
    if (client->history_request != 0 && client->history_request == event->id) {
        client->history_request = 0;
        load_run_sample(run, LOAD_HISTORY, client->history_us, now);
        if (run->plan.scenario->channel) {
            load_run_page(run, c, event->page, now);
        }
    }
}

static void on_event(void *arg, driver_conn *c, const Client__Event *event, uint64_t now)
{
    load_run *run = arg;
    bool creating = run->phase == LOAD_CREATING, channel = run->plan.scenario->channel;
    switch (event->body_case) {
    case CLIENT__EVENT__BODY_WELCOME:
        on_welcome(run, event->welcome);
        break;
    case CLIENT__EVENT__BODY_ACK:
        creating ? load_run_setup_done(run, c, event) : load_run_acked(run, c, event, now);
        break;
    case CLIENT__EVENT__BODY_ERROR:
        creating ? load_run_setup_error(run, c, event, now) : load_run_send_error(run, c, event, now);
        break;
    case CLIENT__EVENT__BODY_MESSAGE:
        if (!channel) {
            load_run_delivered(run, c, event->message, now);
        }
        break;
    case CLIENT__EVENT__BODY_POSTS:
        if (channel) {
            load_run_posts(run, c, event->posts, now);
        }
        break;
    case CLIENT__EVENT__BODY_PAGE:
        on_page(run, c, event, now);
        break;
    case CLIENT__EVENT__BODY_RESYNC:
        if (c->resumes) {
            load_result_problem(run->result, "resync", "the server could not resume from a client's cursor", 1);
        }
        break;
    default:
        run->result->counts[LOAD_TYPING_EVENTS] += event->body_case == CLIENT__EVENT__BODY_TYPING ? 1 : 0;
        run->result->counts[LOAD_PRESENCE_EVENTS] += event->body_case == CLIENT__EVENT__BODY_PRESENCE ? 1 : 0;
        break;
    }
}

/* ---- phases ---- */

static uint64_t offline(const load_run *run)
{
    return run->n_clients - driver_counted(run->driver)->live;
}

static void redial_all(load_run *run)
{
    for (unsigned i = 0; i < run->n_clients; i++) {
        driver_conn *c = driver_get(run->driver, i);
        if (c->state == DRIVER_LIVE || c->wanted_us == 0) {
            driver_redial(run->driver, c);
        }
    }
}

static void run_timers(load_run *run, uint64_t now)
{
    if (now - run->tended_us >= TEND_US) {
        run->tended_us = now;
        for (unsigned i = 0; i < run->n_clients && run->verify.awaiting_ack > 0; i++) {
            if (run->clients[i].paused_us != 0) {
                load_run_pump(run, driver_get(run->driver, i), now);
            }
        }
    }
    if (now - run->ticked_us >= SECOND_US) {
        run->ticked_us = now;
        for (unsigned i = 0; i < run->n_clients && run->plan.scenario->channel && run->phase > LOAD_CREATING; i++) {
            load_run_tend_viewer(run, driver_get(run->driver, i), now);
        }
        if (run->phase == LOAD_CONNECTING) {
            load_run_progress(run, "connecting: %llu of %u clients\n",
                              (unsigned long long)driver_counted(run->driver)->live, run->n_clients);
        } else if (run->phase == LOAD_CREATING) {
            load_run_progress(run, "creating chats: %u of %u requests\n", run->tasks_done, load_run_setup_total(run));
        }
    }
    while (run->phase >= LOAD_SENDING && now >= run->schedule.start_us + (run->second + 1) * SECOND_US) {
        load_run_record_second(run);
    }
}

static bool is_complete(const load_run *run)
{
    switch (run->phase) {
    case LOAD_CONNECTING:
        return offline(run) == 0;
    case LOAD_CREATING:
        return run->tasks_done == load_run_setup_total(run);
    case LOAD_FOCUSING:
        return !run->plan.scenario->channel || run->viewing == run->n_clients - run->plan.posters * run->plan.devices;
    case LOAD_FLUSHING:
        return run->verify.awaiting_ack == 0 && run->schedule.issued == run->schedule.total;
    case LOAD_SETTLING:
        /* After a signal, also wait for outstanding acks, because the LOAD_FLUSHING phase was skipped. */
        return run->verify.awaiting_devices == 0 && offline(run) == 0 &&
               (run->verify.awaiting_ack == 0 || !mesh_loop_stopping());
    default:
        return false;
    }
}

static bool turn(void *arg, uint64_t now)
{
    load_run *run = arg;
    run_timers(run, now);
    if (run->phase == LOAD_CONNECTING && now > run->phase_us + UNREACHABLE_US && offline(run) == run->n_clients &&
        run->result->n_problems > 0 && run->result->counts[LOAD_ERRORS] == 0) {
        run->failed = true;
    } else if (run->phase == LOAD_CREATING) {
        load_run_setup_turn(run, now);
    } else if (run->phase == LOAD_SENDING || run->phase == LOAD_FLUSHING) {
        load_run_issue(run, now);
    }
    if (run->phase == LOAD_SENDING && run->plan.scenario->storm && now >= run->storm_us) {
        run->storm_us += run->plan.storm_every_us;
        redial_all(run);
    }
    bool stopped = mesh_loop_stopping() && (run->phase < LOAD_SETTLING || now > run->phase_us + INTERRUPTED_US);
    return !is_complete(run) && !stopped && !(run->failed && run->phase < LOAD_WAITING);
}

/* Returns true if the phase completed within limit_us. */
static bool run_phase(load_run *run, load_phase phase, uint64_t limit_us)
{
    static const driver_handler handler = {
        .live = on_live, .fault = on_fault, .turn = turn, .event = on_event, .closed = on_closed
    };
    run->phase = phase;
    run->phase_us = mesh_clock_us();
    run->ticked_us = run->phase_us;
    if (!is_complete(run)) {
        driver_run(run->driver, &handler, run, run->phase_us + limit_us,
                   phase == LOAD_SENDING && run->plan.rate > 0 ? TICK_US : 0);
    }
    return is_complete(run);
}

static double phase_seconds(const load_run *run)
{
    return (double)(mesh_clock_us() - run->phase_us) / 1e6;
}

static bool fail(const load_run *run, const char *what, uint64_t done, unsigned total)
{
    fprintf(stderr, "parley: only %llu of %u %s%s\n", (unsigned long long)done, total, what,
            run->failed || mesh_loop_stopping() ? "" : " in time; see --timeout");
    for (const load_problem *p = run->result->problems; p < run->result->problems + run->result->n_problems; p++) {
        fprintf(stderr, "  %llu x %s: %s\n", (unsigned long long)p->count, p->name, p->message);
    }
    return false;
}

bool load_run_prepare(load_run *run)
{
    const load_plan *p = &run->plan;
    redial_all(run);
    if (!run_phase(run, LOAD_CONNECTING, p->timeout_us) || run->failed) {
        return fail(run, "clients connected", run->failed ? 0 : driver_counted(run->driver)->live, run->n_clients);
    }
    run->result->connect_s = phase_seconds(run);
    if (!run_phase(run, LOAD_CREATING, p->timeout_us)) {
        return fail(run, "requests to create the chats succeeded", run->tasks_done, load_run_setup_total(run));
    }
    run->result->setup_s = phase_seconds(run);
    for (unsigned i = 0; i < run->n_clients; i++) {
        run->clients[i].have = run->channel_head;
        if (driver_get(run->driver, i)->state == DRIVER_LIVE) {
            load_run_focus(run, driver_get(run->driver, i));
        }
    }
    return run_phase(run, LOAD_FOCUSING, p->timeout_us) ||
           fail(run, "viewers opened the channel", run->viewing, run->n_clients - p->posters * p->devices);
}

void load_run_wait(load_run *run, int64_t start_ms)
{
    int64_t ms = start_ms - mesh_clock_now().wall;
    if (ms < 0) {
        fprintf(stderr, "parley: the preparation ended %.1f s after --start-at, so this process starts late\n",
                (double)-ms / 1000);
        return;
    }
    load_run_progress(run, "waiting %.0f s for the start\n", (double)ms / 1000);
    run_phase(run, LOAD_WAITING, (uint64_t)ms * 1000);
}

static double cpu_seconds(void)
{
    struct rusage use;
    getrusage(RUSAGE_SELF, &use);
    return (double)(use.ru_utime.tv_sec + use.ru_stime.tv_sec) +
           (double)(use.ru_utime.tv_usec + use.ru_stime.tv_usec) / 1e6;
}

/* Completes the current result and returns it. Later events count toward a new one. */
static load_result *finish(load_run *run)
{
    load_result *r = run->result;
    load_verify_counts counts = load_verify_close(&run->verify);
    uint64_t never_issued = run->schedule.total - run->schedule.issued;
    r->counts[LOAD_SCHEDULED] += never_issued;
    r->counts[LOAD_UNACKNOWLEDGED] += counts.unacknowledged + never_issued;
    r->counts[LOAD_LOST] = counts.lost;
    r->counts[LOAD_DUPLICATED] = counts.duplicated;
    r->counts[LOAD_REORDERED] = counts.reordered;
    r->counts[LOAD_OFFLINE] = offline(run);
    r->generator_bound = load_result_is_generator_bound(r);
    r->interrupted = mesh_loop_stopping();
    for (unsigned i = 0; i < run->n_clients; i++) {
        run->clients[i].first = NULL;
        run->clients[i].paused_us = 0;
    }
    run->result = load_result_new(&run->plan);
    run->result->connect_s = r->connect_s;
    run->result->setup_s = r->setup_s;
    return r;
}

load_result *load_run_measure(load_run *run, double rate)
{
    load_result *r = run->result;
    const load_plan *p = &run->plan;
    double cpu = cpu_seconds();
    uint64_t start = mesh_clock_us();
    r->plan.rate = rate;
    r->started_ms = mesh_clock_now().wall;
    run->schedule = load_schedule_make(start, p->duration_us, rate);
    run->storm_us = start + (p->storm_every_us < p->duration_us ? p->storm_every_us : p->duration_us) / 2;
    run->second = 0;
    memcpy(run->counted, r->counts, sizeof run->counted);
    run_phase(run, LOAD_SENDING, p->duration_us);
    uint64_t end = mesh_clock_us();
    r->cpu = (cpu_seconds() - cpu) * 1e6 / (double)(end - start + 1);
    if (mesh_loop_stopping()) {
        run->schedule.total = run->schedule.issued;
    } else {
        run_phase(run, LOAD_FLUSHING, p->timeout_us);
    }
    run_phase(run, LOAD_SETTLING, p->timeout_us);
    r->seconds = (double)((run->last_ack_us > end ? run->last_ack_us : end) - start) / 1e6;
    /* Record the last partial second, unless it is so short that it would look like a drop in throughput. */
    if (run->second == 0 || mesh_clock_us() > start + run->second * SECOND_US + SECOND_US / 2) {
        load_run_record_second(run);
    }
    memset(&run->recent, 0, sizeof run->recent);
    return finish(run);
}
