/* Prometheus metrics of a push node. Internal to push/core.c. */
#ifndef PUSH_METRICS_H
#define PUSH_METRICS_H

#include "mesh.pb-c.h"
#include "mesh/base/buf.h"

typedef struct push_metrics push_metrics;

push_metrics *push_metrics_new(void);
void push_metrics_destroy(push_metrics **stat_p);
void push_metrics_count_result(push_metrics *stat, Mesh__PushVerdict verdict);
/* Counts a response by its reason. Only the first PUSH_ANSWERS_MAX distinct reasons get their own label. */
void push_metrics_count_response(push_metrics *stat, Mesh__PushPlatform platform, const char *answer);
/* Appends the metrics to `out`. `jobs` is the number of open jobs. `in_flight` and `paused` are arrays, indexed by
 * platform, that count requests in flight and paused push services. */
void push_metrics_print(const push_metrics *stat, const char *node, size_t jobs, const size_t *in_flight,
                        const size_t *paused, mesh_buf *out);

#endif
