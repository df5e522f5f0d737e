/* The result of a load test: how results merge, whether one passes, and its output formats. */
#ifndef CMD_LOAD_RESULT_H
#define CMD_LOAD_RESULT_H

#include "command/load/histogram.h"
#include "command/load/plan.h"
#include "command/load/schedule.h"
#include "mesh/base/buf.h"

#define LOAD_PROBLEMS_MAX 24
#define LOAD_POINTS_MAX 100000
#define LOAD_PERCENTILES 3

typedef enum load_count {
    LOAD_SCHEDULED,
    LOAD_ACKNOWLEDGED,
    LOAD_UNACKNOWLEDGED, /* rejected, timed out or never sent */
    LOAD_DELIVERED,
    LOAD_LOST,
    LOAD_DUPLICATED,
    LOAD_REORDERED,
    LOAD_CORRUPTED,
    LOAD_ERRORS,
    LOAD_DISCONNECTS,
    LOAD_OFFLINE, /* clients that were not connected at the end */
    LOAD_RECEIPTS,
    LOAD_TYPING_EVENTS,
    LOAD_PRESENCE_EVENTS,
    LOAD_BODY_BYTES,
    LOAD_SKIPPED, /* because of plan.in_flight; not counted as scheduled */
    LOAD_COUNTS
} load_count;

typedef enum load_latency { LOAD_ACK, LOAD_DELIVERY, LOAD_LOGIN, LOAD_HISTORY, LOAD_LAG, LOAD_LATENCIES } load_latency;

/* The values that the timeline records for each second. The percentiles refer to load_result_main_latency. */
typedef enum load_series {
    LOAD_SERIES_SCHEDULED,
    LOAD_SERIES_ACKNOWLEDGED,
    LOAD_SERIES_DELIVERED,
    LOAD_SERIES_ERRORS,
    LOAD_SERIES_CONNECTED,
    LOAD_SERIES_P50_MS,
    LOAD_SERIES_P99_MS,
    LOAD_SERIES
} load_series;

typedef struct load_point {
    double values[LOAD_SERIES];
} load_point;

typedef struct load_percentile {
    const char *label, *key;
    double share;
} load_percentile;

extern const char *const load_count_names[LOAD_COUNTS];
extern const char *const load_latency_names[LOAD_LATENCIES];
extern const char *const load_series_names[LOAD_SERIES];
extern const load_percentile load_percentiles[LOAD_PERCENTILES];

typedef struct load_problem { /* An error response or a lost connection. Both strings contain only printable ASCII. */
    char name[32], message[256];
    uint64_t count;
} load_problem;

typedef struct load_step { /* one rate that --find-max tried */
    double rate, achieved, p99_ms;
    bool passed, generator_bound;
} load_step;

typedef struct load_result {
    load_plan plan; /* after a merge, users, subscribers, rate and in_flight are sums */
    unsigned processes;
    int64_t started_ms; /* Unix time */
    /* The time from the start of the test until the schedule ended or the last ack arrived, whichever was later. */
    double seconds;
    double connect_s, setup_s;
    double cpu; /* the share of one core that the generator used; after a merge, the highest share */
    bool generator_bound, interrupted;
    uint64_t counts[LOAD_COUNTS];
    load_histogram latencies[LOAD_LATENCIES];
    load_problem problems[LOAD_PROBLEMS_MAX];
    unsigned n_problems;
    load_point *points;
    size_t n_points, cap_points;
    load_step steps[LOAD_STEPS_MAX];
    unsigned n_steps;
    double max_rate; /* the highest step that passed, or 0 */
} load_result;

typedef struct load_thresholds {
    uint64_t latency_us[LOAD_PERCENTILES]; /* 0 for no threshold */
    uint64_t errors;                       /* UINT64_MAX for no threshold */
} load_thresholds;

load_result *load_result_new(const load_plan *plan);
void load_result_destroy(load_result **r_p);
/* Counts a problem. Problems whose messages differ only in their digits are counted together, except for
 * disconnects. */
void load_result_problem(load_result *r, const char *name, const char *message, uint64_t count);
bool load_result_is_limit(const load_problem *problem); /* a rate limit or quota */
/* Returns the timeline's point for `second`, adding points as needed. Returns NULL if second >= LOAD_POINTS_MAX. */
load_point *load_result_point(load_result *r, size_t second);
load_latency load_result_main_latency(const load_result *r); /* the latency that the thresholds apply to */
double load_result_ms(const load_result *r, load_latency latency, double share);
double load_result_rate(const load_result *r, load_count count); /* per second */
/* Returns true if the load generator, not the cluster, limited the test: the generator used too much CPU or fell too
 * far behind its schedule. */
bool load_result_is_generator_bound(const load_result *r);
bool load_result_is_intact(const load_result *r); /* nothing was lost, duplicated, reordered or corrupted */
/* Adds the result of another process. Returns false and changes nothing if it ran another scenario, or if the two runs
 * did not overlap in time. */
bool load_result_merge(load_result *into, const load_result *from);
/* Returns true if the test passed. Otherwise appends one line per reason to `failures`. */
bool load_result_judge(const load_result *r, const load_thresholds *thresholds, mesh_buf *failures);

/* The output formats. `failures` comes from load_result_judge. */
void load_summary_write(const load_result *r, mesh_slice failures, mesh_buf *out); /* summary.c */
void load_report_write(const load_result *r, mesh_slice failures, mesh_buf *out);  /* report.c: an HTML page */
void load_json_write(const load_result *r, mesh_slice failures, mesh_buf *out);    /* json.c */
load_result *load_json_read(mesh_slice text); /* NULL unless the text is the output of load_json_write */

#endif
