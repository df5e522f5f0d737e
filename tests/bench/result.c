/* Collects benchmark results and writes them to build/bench.json as {name: {value, unit, command}}. */
#include <assert.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/bench/bench.h"

static json_t *results;
static const char *given = "";

void result_command(const char *command)
{
    given = command;
}

void result_load(const char *path)
{
    results = json_load_file(path, 0, NULL);
    if (!json_is_object(results)) {
        json_decref(results);
        results = json_object();
    }
}

void result_put(const char *name, double value, const char *unit)
{
    char rounded[32];
    (void)snprintf(rounded, sizeof rounded, value >= 1000 ? "%.0f" : "%.3g", value);
    printf("%-34s %10s %s\n", name, rounded, unit);
    (void)fflush(stdout);
    json_t *one = json_pack("{s:f, s:s, s:s}", "value", value, "unit", unit, "command", given);
    json_object_set_new(results, name, one);
}

static int by_value(const void *a, const void *b)
{
    double x = *(const double *)a, y = *(const double *)b;
    return (x > y) - (x < y);
}

double result_median(const double *values, size_t n)
{
    double sorted[16];
    assert(n > 0 && n <= sizeof sorted / sizeof *sorted);
    memcpy(sorted, values, n * sizeof *values);
    qsort(sorted, n, sizeof *sorted, by_value);
    return (sorted[(n - 1) / 2] + sorted[n / 2]) / 2;
}

void result_save(const char *path)
{
    if (json_dump_file(results, path, JSON_INDENT(2) | JSON_REAL_PRECISION(6) | JSON_SORT_KEYS) != 0) {
        perror(path);
    }
    json_decref(results);
}
