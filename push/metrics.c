/* Counts delivery results and service responses, and prints them in Prometheus format. */
#include "push/metrics.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "push/core.h"

typedef struct answer {
    Mesh__PushPlatform platform;
    char text[PUSH_REASON_MAX + 1];
    uint64_t n;
} answer;

struct push_metrics {
    uint64_t fates[MESH__PUSH_VERDICT__PUSH_REMOVED + 1];
    size_t n_answers;
    answer answers[PUSH_ANSWERS_MAX];
};

static const char *const platforms[PUSH_PLATFORMS] = { "none", "apns", "fcm", "web" };
static const char *const fates[] = { "none", "sent", "held", "dropped", "removed" };

push_metrics *push_metrics_new(void)
{
    return mesh_alloc(sizeof(push_metrics));
}

void push_metrics_destroy(push_metrics **stat_p)
{
    free(*stat_p);
    *stat_p = NULL;
}

void push_metrics_count_result(push_metrics *stat, Mesh__PushVerdict verdict)
{
    stat->fates[verdict]++;
}

void push_metrics_count_response(push_metrics *stat, Mesh__PushPlatform platform, const char *text)
{
    answer *found = NULL;
    for (size_t i = 0; i < stat->n_answers && !found; i++) {
        answer *a = &stat->answers[i];
        found = a->platform == platform && strcmp(a->text, text) == 0 ? a : NULL;
    }
    if (!found && stat->n_answers == PUSH_ANSWERS_MAX) {
        /* The table is full, so its last entry counts all further reasons as "other". */
        found = &stat->answers[PUSH_ANSWERS_MAX - 1];
        memcpy(found->text, "other", sizeof "other");
    } else if (!found) {
        found = &stat->answers[stat->n_answers++];
        found->platform = platform;
        strncpy(found->text, text, PUSH_REASON_MAX);
    }
    found->n++;
}

static void print_head(const char *name, const char *help, const char *type, mesh_buf *out)
{
    mesh_buf_printf(out, "# HELP %s %s\n# TYPE %s %s\n", name, help, name, type);
}

static void print_platforms(const char *name, const char *help, const char *node, const size_t *values, mesh_buf *out)
{
    print_head(name, help, "gauge", out);
    for (size_t i = 1; i < PUSH_PLATFORMS; i++) {
        mesh_buf_printf(out, "%s{node=\"%s\",platform=\"%s\"} %zu\n", name, node, platforms[i], values[i]);
    }
}

/* Appends text as a Prometheus label value. The text comes from an external service, so quotes and backslashes, which
 * would break the label, are replaced. */
static void print_label(const char *text, mesh_buf *out)
{
    for (; *text != '\0'; text++) {
        mesh_buf_put(out, *text == '"' || *text == '\\' ? "'" : text, 1);
    }
}

void push_metrics_print(const push_metrics *stat, const char *node, size_t jobs, const size_t *in_flight,
                        const size_t *paused, mesh_buf *out)
{
    print_head("parley_push_jobs", "Push jobs in progress.", "gauge", out);
    mesh_buf_printf(out, "parley_push_jobs{node=\"%s\"} %zu\n", node, jobs);
    print_platforms("parley_push_requests", "Requests in flight to push services, by platform.", node, in_flight, out);
    print_platforms("parley_push_paused", "Push services to which sending is paused, by platform.", node, paused, out);
    print_head(
        "parley_push_fates_total",
        "Notifications by delivery result: sent, held, dropped, or removed (the registration is no longer valid).",
        "counter", out);
    for (size_t i = 1; i < sizeof fates / sizeof *fates; i++) {
        mesh_buf_printf(out, "parley_push_fates_total{node=\"%s\",fate=\"%s\"} %" PRIu64 "\n", node, fates[i],
                        stat->fates[i]);
    }
    print_head("parley_push_answers_total", "Responses from push services, by platform, status and reason.", "counter",
               out);
    for (size_t i = 0; i < stat->n_answers; i++) {
        const answer *a = &stat->answers[i];
        mesh_buf_printf(out, "parley_push_answers_total{node=\"%s\",platform=\"%s\",answer=\"", node,
                        platforms[a->platform]);
        print_label(a->text, out);
        mesh_buf_printf(out, "\"} %" PRIu64 "\n", a->n);
    }
}
