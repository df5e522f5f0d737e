/* Merges the metrics of several nodes into one page, because Prometheus rejects a page that describes a metric
 * twice. */
#include <string.h>

#include "mesh/admin/admin.h"

#define HELP "# HELP "

static mesh_slice slice(const uint8_t *from, const uint8_t *to)
{
    return (mesh_slice){ .data = from, .size = (size_t)(to - from) };
}

/* Moves the next metric (its comment lines and samples) from *rest to *metric. Returns false if *rest is empty. */
static bool next_metric(mesh_slice *rest, mesh_slice *metric)
{
    if (rest->size == 0) {
        return false;
    }
    const uint8_t *end = rest->data + rest->size;
    const uint8_t *next = memmem(rest->data + 1, rest->size - 1, "\n" HELP, strlen(HELP) + 1);
    next = next != NULL ? next + 1 : end;
    *metric = slice(rest->data, next);
    *rest = slice(next, end);
    return true;
}

/* Returns the metric's prefix "# HELP name ". */
static mesh_slice title(mesh_slice metric)
{
    size_t prefix = metric.size < strlen(HELP) ? metric.size : strlen(HELP);
    const uint8_t *space = memchr(metric.data + prefix, ' ', metric.size - prefix);
    return space != NULL ? slice(metric.data, space + 1) : metric;
}

static bool find(const mesh_buf *page, mesh_slice wanted, mesh_slice *metric)
{
    mesh_slice rest = mesh_buf_slice(page);
    while (next_metric(&rest, metric)) {
        if (metric->size >= wanted.size && memcmp(metric->data, wanted.data, wanted.size) == 0) {
            return true;
        }
    }
    return false;
}

static void put_rows(mesh_slice metric, mesh_buf *out)
{
    const uint8_t *end = metric.data + metric.size;
    while (metric.size > 0 && metric.data[0] == '#') {
        const uint8_t *newline = memchr(metric.data, '\n', metric.size);
        metric = slice(newline != NULL ? newline + 1 : end, end);
    }
    mesh_buf_put(out, metric.data, metric.size);
}

static bool shown_before(const mesh_buf *pages, size_t n, mesh_slice wanted)
{
    mesh_slice metric;
    for (size_t i = 0; i < n; i++) {
        if (find(&pages[i], wanted, &metric)) {
            return true;
        }
    }
    return false;
}

void mesh_admin_merge(const mesh_buf *pages, size_t n, mesh_buf *out)
{
    for (size_t i = 0; i < n; i++) {
        mesh_slice rest = mesh_buf_slice(&pages[i]);
        mesh_slice metric;
        while (next_metric(&rest, &metric)) {
            mesh_slice wanted = title(metric);
            mesh_slice other;
            if (shown_before(pages, i, wanted)) {
                continue;
            }
            mesh_buf_put(out, metric.data, metric.size);
            for (size_t k = i + 1; k < n; k++) {
                if (find(&pages[k], wanted, &other)) {
                    put_rows(other, out);
                }
            }
        }
    }
}
