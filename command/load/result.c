#include "command/load/result.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/array.h"

#define BOUND_CPU 0.9
#define BOUND_LAG_MS 5.0

const char *const load_count_names[LOAD_COUNTS] = {
    "scheduled",     "acknowledged",    "unacknowledged", "delivered",   "lost",    "duplicated",
    "reordered",     "corrupted",       "errors",         "disconnects", "offline", "receipts",
    "typing_events", "presence_events", "body_bytes",     "skipped",
};
const char *const load_latency_names[LOAD_LATENCIES] = { "ack", "delivery", "login", "history", "lag" };
const char *const load_series_names[LOAD_SERIES] = { "scheduled", "acknowledged", "delivered", "errors",
                                                     "connected", "p50_ms",       "p99_ms" };
const load_percentile load_percentiles[LOAD_PERCENTILES] = {
    { "p50", "p50_ms", 0.5 },
    { "p99", "p99_ms", 0.99 },
    { "p99.9", "p999_ms", 0.999 },
};

load_result *load_result_new(const load_plan *plan)
{
    load_result *r = mesh_alloc(sizeof *r);
    r->plan = *plan;
    r->processes = 1;
    return r;
}

void load_result_destroy(load_result **r_p)
{
    if (*r_p != NULL) {
        free((*r_p)->points);
        free(*r_p);
        *r_p = NULL;
    }
}

static void copy_printable(char *to, size_t size, const char *from)
{
    size_t n = 0;
    for (; n + 1 < size && from[n] != '\0'; n++) {
        to[n] = (char)(from[n] >= ' ' && from[n] <= '~' ? from[n] : '?');
    }
    to[n] = '\0';
}

/* Compares two problems, ignoring the digits in their messages. Disconnects are compared exactly, because their
 * digits are close codes and HTTP statuses that identify the cause. */
static bool is_same_problem(const load_problem *a, const load_problem *b)
{
    if (strcmp(a->name, b->name) != 0) {
        return false;
    }
    const char *x = a->message, *y = b->message, *ignored = strcmp(a->name, "disconnect") == 0 ? "" : "0123456789";
    for (;; x++, y++) {
        x += strspn(x, ignored);
        y += strspn(y, ignored);
        if (*x != *y || *x == '\0') {
            return *x == *y;
        }
    }
}

void load_result_problem(load_result *r, const char *name, const char *message, uint64_t count)
{
    load_problem problem = { .count = count };
    copy_printable(problem.name, sizeof problem.name, name);
    copy_printable(problem.message, sizeof problem.message, message);
    for (unsigned i = 0; i < r->n_problems; i++) {
        if (is_same_problem(&r->problems[i], &problem)) {
            r->problems[i].count += count;
            return;
        }
    }
    /* The last 6 entries are reserved for rate limit and quota errors, so that other errors cannot crowd them out. */
    if (r->n_problems < LOAD_PROBLEMS_MAX - (load_result_is_limit(&problem) ? 0u : 6u)) {
        r->problems[r->n_problems++] = problem;
    }
}

bool load_result_is_limit(const load_problem *problem)
{
    return strcmp(problem->name, "rate_limited") == 0 || strncmp(problem->name, "too_many_", 9) == 0;
}

load_point *load_result_point(load_result *r, size_t second)
{
    if (second >= LOAD_POINTS_MAX) {
        return NULL;
    }
    while (r->n_points <= second) {
        MESH_ARRAY_GROW(r->points, r->n_points, r->cap_points, 64);
        r->points[r->n_points++] = (load_point){ { 0 } };
    }
    return &r->points[second];
}

load_latency load_result_main_latency(const load_result *r)
{
    return r->plan.scenario->logins ? LOAD_LOGIN : LOAD_DELIVERY;
}

double load_result_ms(const load_result *r, load_latency latency, double share)
{
    return (double)load_histogram_quantile(&r->latencies[latency], share) / 1000;
}

double load_result_rate(const load_result *r, load_count count)
{
    return r->seconds > 0 ? (double)r->counts[count] / r->seconds : 0;
}

bool load_result_is_generator_bound(const load_result *r)
{
    double lag = load_result_ms(r, LOAD_LAG, 0.99);
    return r->cpu > BOUND_CPU || (lag > BOUND_LAG_MS && lag > load_result_ms(r, LOAD_ACK, 0.99) / 4);
}

bool load_result_is_intact(const load_result *r)
{
    const uint64_t *n = r->counts;
    return (n[LOAD_LOST] | n[LOAD_DUPLICATED] | n[LOAD_REORDERED] | n[LOAD_CORRUPTED]) == 0;
}

/* Adds one process's timeline to the merged result. Counts are summed. Percentiles cannot be summed, so each second
 * keeps the highest value of any process. */
static void add_points(load_result *into, const load_point *points, size_t n, int64_t started_ms)
{
    size_t offset = (size_t)((started_ms - into->started_ms + 500) / 1000);
    for (size_t i = 0; i < n; i++) {
        load_point *to = load_result_point(into, offset + i);
        for (unsigned s = 0; to != NULL && s < LOAD_SERIES; s++) {
            double value = points[i].values[s];
            to->values[s] = s >= LOAD_SERIES_P50_MS ? fmax(to->values[s], value) : to->values[s] + value;
        }
    }
}

static double ended_ms(const load_result *r)
{
    return (double)r->started_ms + r->seconds * 1000;
}

static void merge_timeline(load_result *into, const load_result *from)
{
    load_point *own = into->points;
    size_t n_own = into->n_points;
    int64_t own_start = into->started_ms;
    double end = fmax(ended_ms(into), ended_ms(from));
    into->started_ms = from->started_ms < own_start ? from->started_ms : own_start;
    into->seconds = (end - (double)into->started_ms) / 1000;
    into->points = NULL;
    into->n_points = 0;
    into->cap_points = 0;
    add_points(into, own, n_own, own_start);
    add_points(into, from->points, from->n_points, from->started_ms);
    free(own);
}

bool load_result_merge(load_result *into, const load_result *from)
{
    if (into->plan.scenario != from->plan.scenario || (double)from->started_ms > ended_ms(into) ||
        (double)into->started_ms > ended_ms(from)) {
        return false;
    }
    merge_timeline(into, from);
    into->plan.users += from->plan.users;
    into->plan.subscribers += from->plan.subscribers;
    into->plan.posters += from->plan.posters;
    into->plan.rate += from->plan.rate;
    into->plan.in_flight += from->plan.in_flight;
    into->processes += from->processes;
    into->connect_s = fmax(into->connect_s, from->connect_s);
    into->setup_s = fmax(into->setup_s, from->setup_s);
    into->cpu = fmax(into->cpu, from->cpu);
    into->generator_bound = into->generator_bound || from->generator_bound;
    into->interrupted = into->interrupted || from->interrupted;
    for (unsigned i = 0; i < LOAD_COUNTS; i++) {
        into->counts[i] += from->counts[i];
    }
    for (unsigned i = 0; i < LOAD_LATENCIES; i++) {
        load_histogram_merge(&into->latencies[i], &from->latencies[i]);
    }
    for (unsigned i = 0; i < from->n_problems; i++) {
        load_result_problem(into, from->problems[i].name, from->problems[i].message, from->problems[i].count);
    }
    return true;
}

static void judge_latency(const load_result *r, const load_thresholds *thresholds, mesh_buf *failures)
{
    load_latency latency = load_result_main_latency(r);
    for (unsigned i = 0; i < LOAD_PERCENTILES; i++) {
        const char *name = load_latency_names[latency], *label = load_percentiles[i].label;
        double ms = load_result_ms(r, latency, load_percentiles[i].share);
        double most = (double)thresholds->latency_us[i] / 1000;
        if (most > 0 && r->latencies[latency].count == 0) {
            mesh_buf_printf(failures, "%s %s has a threshold but no samples\n", name, label);
        } else if (most > 0 && ms > most) {
            mesh_buf_printf(failures, "%s %s is %.1f ms; the threshold is %g ms\n", name, label, ms, most);
        }
    }
}

bool load_result_judge(const load_result *r, const load_thresholds *thresholds, mesh_buf *failures)
{
    static const struct {
        load_count count;
        const char *what;
    } never[] = {
        { LOAD_LOST, "lost deliveries" },
        { LOAD_DUPLICATED, "duplicated deliveries" },
        { LOAD_REORDERED, "reordered deliveries" },
        { LOAD_CORRUPTED, "corrupted deliveries" },
        { LOAD_UNACKNOWLEDGED, "unacknowledged messages" },
        { LOAD_OFFLINE, "clients that did not reconnect" },
    };
    size_t before = failures->size;
    for (size_t i = 0; i < sizeof never / sizeof *never; i++) {
        if (r->counts[never[i].count] > 0) {
            mesh_buf_printf(failures, "%s: %llu\n", never[i].what, (unsigned long long)r->counts[never[i].count]);
        }
    }
    judge_latency(r, thresholds, failures);
    uint64_t errors = r->counts[LOAD_ERRORS] + r->counts[LOAD_DISCONNECTS];
    if (errors > thresholds->errors) {
        mesh_buf_printf(failures, "errors and disconnects: %llu; the threshold is %llu\n", (unsigned long long)errors,
                        (unsigned long long)thresholds->errors);
    }
    if (r->interrupted) {
        mesh_buf_puts(failures, "the test was interrupted\n");
    }
    return failures->size == before;
}
