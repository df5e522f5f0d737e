/* Writes the result of a load test as JSON, and reads it back for `parley load merge`. */
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "command/load/result.h"

#define FORMAT 1
#define NUMBER_MAX 9e15

static json_t *plan_to_json(const load_plan *p)
{
    return json_pack("{sI sI sI sI sI sI sf sf sb ss sI}", "users", (json_int_t)p->users, "devices",
                     (json_int_t)p->devices, "group_size", (json_int_t)p->group_size, "body_bytes",
                     (json_int_t)p->body_bytes, "subscribers", (json_int_t)p->subscribers, "posters",
                     (json_int_t)p->posters, "rate", p->rate, "duration_s", (double)p->duration_us / 1e6, "receipts",
                     p->receipts, "protocol", p->json ? "json" : "protobuf", "in_flight", (json_int_t)p->in_flight);
}

static json_t *latency_to_json(const load_result *r, load_latency latency)
{
    const load_histogram *h = &r->latencies[latency];
    json_t *object = json_pack("{sI}", "count", (json_int_t)h->count), *buckets = json_array();
    for (unsigned i = 0; i < LOAD_PERCENTILES; i++) {
        json_object_set_new(object, load_percentiles[i].key,
                            json_real(load_result_ms(r, latency, load_percentiles[i].share)));
    }
    json_object_set_new(object, "max_ms", json_real(load_result_ms(r, latency, 1)));
    for (size_t i = 0; i < LOAD_HISTOGRAM_BUCKETS; i++) {
        if (h->buckets[i] > 0) {
            uint64_t top = load_histogram_top(i) < h->max_us ? load_histogram_top(i) : h->max_us;
            json_array_append_new(buckets, json_pack("[II]", (json_int_t)top, (json_int_t)h->buckets[i]));
        }
    }
    json_object_set_new(object, "buckets_us", buckets);
    return object;
}

static void add_measurements(json_t *root, const load_result *r)
{
    json_t *counts = json_object(), *latencies = json_object(), *timeline = json_object();
    for (unsigned i = 0; i < LOAD_COUNTS; i++) {
        json_object_set_new(counts, load_count_names[i], json_integer((json_int_t)r->counts[i]));
    }
    for (load_latency i = 0; i < LOAD_LATENCIES; i++) {
        json_object_set_new(latencies, load_latency_names[i], latency_to_json(r, i));
    }
    for (unsigned s = 0; s < LOAD_SERIES; s++) {
        json_t *values = json_array();
        for (size_t i = 0; i < r->n_points; i++) {
            json_array_append_new(values, json_real(r->points[i].values[s]));
        }
        json_object_set_new(timeline, load_series_names[s], values);
    }
    json_object_set_new(root, "counts", counts);
    json_object_set_new(root, "latency", latencies);
    json_object_set_new(root, "timeline", timeline);
}

static void add_lists(json_t *root, const load_result *r, mesh_slice failures)
{
    json_t *reasons = json_array(), *problems = json_array();
    for (size_t at = 0, from = 0; at < failures.size; at++) {
        if (failures.data[at] == '\n') {
            json_array_append_new(reasons, json_stringn((const char *)failures.data + from, at - from));
            from = at + 1;
        }
    }
    for (const load_problem *p = r->problems; p < r->problems + r->n_problems; p++) {
        json_array_append_new(problems, json_pack("{ss ss sI sb}", "name", p->name, "message", p->message, "count",
                                                  (json_int_t)p->count, "limit", load_result_is_limit(p)));
    }
    json_object_set_new(root, "failures", reasons);
    json_object_set_new(root, "problems", problems);
    if (r->n_steps > 0) {
        json_t *steps = json_array();
        for (const load_step *s = r->steps; s < r->steps + r->n_steps; s++) {
            json_array_append_new(steps,
                                  json_pack("{sf sf sf sb sb}", "rate", s->rate, "achieved", s->achieved, "p99_ms",
                                            s->p99_ms, "passed", s->passed, "generator_bound", s->generator_bound));
        }
        json_object_set_new(root, "search", json_pack("{sf so}", "max_rate", r->max_rate, "steps", steps));
    }
}

void load_json_write(const load_result *r, mesh_slice failures, mesh_buf *out)
{
    json_t *root =
        json_pack("{si ss sb sb so sI sI sf sf sf sf sf s{sf sb}}", "format", FORMAT, "scenario",
                  r->plan.scenario->name, "passed", failures.size == 0, "interrupted", r->interrupted, "plan",
                  plan_to_json(&r->plan), "processes", (json_int_t)r->processes, "started_ms",
                  (json_int_t)r->started_ms, "seconds", r->seconds, "connect_s", r->connect_s, "setup_s", r->setup_s,
                  "messages_per_s", load_result_rate(r, LOAD_ACKNOWLEDGED), "deliveries_per_s",
                  load_result_rate(r, LOAD_DELIVERED), "generator", "cpu", r->cpu, "bottleneck", r->generator_bound);
    add_lists(root, r, failures);
    add_measurements(root, r);
    char *text = json_dumps(root, JSON_COMPACT | JSON_REAL_PRECISION(10));
    mesh_buf_puts(out, text);
    mesh_buf_puts(out, "\n");
    free(text);
    json_decref(root);
}

/* Returns the value if it is a number from 0 to max. Otherwise sets *ok to false. */
static double number(const json_t *value, double max, bool *ok)
{
    double n = json_number_value(value);
    *ok = *ok && json_is_number(value) && n >= 0 && n <= max;
    return *ok ? n : 0;
}

static unsigned small_field(const json_t *object, const char *key, bool *ok)
{
    return (unsigned)number(json_object_get(object, key), 1e9, ok);
}

static double field(const json_t *object, const char *key, bool *ok)
{
    return number(json_object_get(object, key), NUMBER_MAX, ok);
}

static const char *text_field(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL ? text : "";
}

static void read_plan(const json_t *plan, load_plan *p, bool *ok)
{
    p->users = small_field(plan, "users", ok);
    p->devices = small_field(plan, "devices", ok);
    p->group_size = small_field(plan, "group_size", ok);
    p->body_bytes = small_field(plan, "body_bytes", ok);
    p->subscribers = small_field(plan, "subscribers", ok);
    p->posters = small_field(plan, "posters", ok);
    p->in_flight = small_field(plan, "in_flight", ok);
    p->rate = field(plan, "rate", ok);
    p->duration_us = (uint64_t)(number(json_object_get(plan, "duration_s"), 1e9, ok) * 1e6);
    p->receipts = json_is_true(json_object_get(plan, "receipts"));
    p->json = strcmp(text_field(plan, "protocol"), "json") == 0;
}

static void read_measurements(const json_t *root, load_result *r, bool *ok)
{
    for (unsigned i = 0; i < LOAD_COUNTS; i++) {
        r->counts[i] = (uint64_t)field(json_object_get(root, "counts"), load_count_names[i], ok);
    }
    for (unsigned l = 0; l < LOAD_LATENCIES; l++) {
        const json_t *latency = json_object_get(json_object_get(root, "latency"), load_latency_names[l]);
        const json_t *buckets = json_object_get(latency, "buckets_us");
        *ok = *ok && json_is_array(buckets);
        for (size_t i = 0; i < json_array_size(buckets); i++) {
            const json_t *pair = json_array_get(buckets, i);
            uint64_t us = (uint64_t)number(json_array_get(pair, 0), NUMBER_MAX, ok);
            load_histogram_add(&r->latencies[l], us, (uint64_t)number(json_array_get(pair, 1), NUMBER_MAX, ok));
        }
    }
    for (unsigned s = 0; s < LOAD_SERIES; s++) {
        const json_t *values = json_object_get(json_object_get(root, "timeline"), load_series_names[s]);
        for (size_t i = 0; i < json_array_size(values) && i < LOAD_POINTS_MAX; i++) {
            load_result_point(r, i)->values[s] = number(json_array_get(values, i), NUMBER_MAX, ok);
        }
    }
}

load_result *load_json_read(mesh_slice text)
{
    json_t *root = json_loadb((const char *)text.data, text.size, 0, NULL);
    load_plan plan = { .scenario = load_plan_scenario(text_field(root, "scenario")) };
    bool ok = plan.scenario != NULL && json_integer_value(json_object_get(root, "format")) == FORMAT;
    read_plan(json_object_get(root, "plan"), &plan, &ok);
    load_result *r = load_result_new(&plan);
    const json_t *generator = json_object_get(root, "generator"), *problems = json_object_get(root, "problems");
    r->processes = small_field(root, "processes", &ok);
    r->started_ms = (int64_t)field(root, "started_ms", &ok);
    r->seconds = field(root, "seconds", &ok);
    r->connect_s = field(root, "connect_s", &ok);
    r->setup_s = field(root, "setup_s", &ok);
    r->cpu = field(generator, "cpu", &ok);
    r->generator_bound = json_is_true(json_object_get(generator, "bottleneck"));
    r->interrupted = json_is_true(json_object_get(root, "interrupted"));
    read_measurements(root, r, &ok);
    for (size_t i = 0; i < json_array_size(problems); i++) {
        const json_t *p = json_array_get(problems, i);
        load_result_problem(r, text_field(p, "name"), text_field(p, "message"), (uint64_t)field(p, "count", &ok));
    }
    json_decref(root);
    if (!ok) {
        load_result_destroy(&r);
    }
    return r;
}
