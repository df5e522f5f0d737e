/* push/metrics.h: the metrics of a push node. Part of push/core.c. */
#ifndef PUSH_METRICS_H
#define PUSH_METRICS_H

#include "mesh.pb-c.h"
#include "mesh/buf.h"

typedef struct push_metrics push_metrics;

push_metrics *push_metrics_new(void);
void push_metrics_destroy(push_metrics **stat_p);
void push_metrics_fate(push_metrics *stat, Mesh__PushVerdict verdict);
/* Answers are counted by what they say; the first PUSH_ANSWERS_MAX different ones are told apart. */
void push_metrics_answer(push_metrics *stat, Mesh__PushPlatform platform, const char *answer);
/* jobs: that are open. flying, paused: requests under way and paused senders, by platform. */
void push_metrics_print(const push_metrics *stat, const char *node, size_t jobs, const size_t *flying,
                        const size_t *paused, mesh_buf *out);

#endif
