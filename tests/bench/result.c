/* Collects benchmark results and writes them to build/bench.json as {name: {value, rounds, unit, command}}. */
#include <assert.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/bench/bench.h"

#define ROUNDS_MAX 64

static json_t *earlier, *results;
static const char *given = "";

void result_command(const char *command)
{
    given = command;
}

void result_load(const char *path)
{
    results = json_object();
    earlier = json_load_file(path, 0, NULL);
}

static int by_value(const void *a, const void *b)
{
    double x = *(const double *)a, y = *(const double *)b;
    return (x > y) - (x < y);
}

static double median_of(const json_t *rounds)
{
    double values[ROUNDS_MAX];
    size_t n = json_array_size(rounds);
    assert(n <= ROUNDS_MAX);
    for (size_t i = 0; i < n; i++) {
        values[i] = json_real_value(json_array_get(rounds, i));
    }
    qsort(values, n, sizeof *values, by_value);
    return (values[(n - 1) / 2] + values[n / 2]) / 2;
}

void result_put(const char *name, double value, const char *unit)
{
    char rounded[32];
    (void)snprintf(rounded, sizeof rounded, value >= 1000 ? "%.0f" : "%.3g", value);
    printf("%-34s %10s %s\n", name, rounded, unit);
    (void)fflush(stdout);
    if (json_object_get(results, name) == NULL) {
        json_object_set_new(results, name, json_pack("{s:[], s:s, s:s}", "rounds", "unit", unit, "command", given));
    }
    json_t *result = json_object_get(results, name), *rounds = json_object_get(result, "rounds");
    json_array_append_new(rounds, json_real(value));
    json_object_set_new(result, "value", json_real(median_of(rounds)));
}

void result_save(const char *path)
{
    json_object_update_missing(results, earlier);
    if (json_dump_file(results, path, JSON_INDENT(2) | JSON_REAL_PRECISION(6) | JSON_SORT_KEYS) != 0) {
        perror(path);
    }
    json_decref(results);
    json_decref(earlier);
}
