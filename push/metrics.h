/* push/stat.h: the metrics of a push node. Part of push/core.c. */
#ifndef PUSH_STAT_H
#define PUSH_STAT_H

#include "mesh.pb-c.h"
#include "mesh/buf.h"

typedef struct push_stat push_stat;

push_stat *push_stat_new(void);
void push_stat_destroy(push_stat **stat_p);
void push_stat_fate(push_stat *stat, Mesh__PushVerdict verdict);
/* Answers are counted by what they say; the first PUSH_ANSWERS_MAX different ones are told apart. */
void push_stat_answer(push_stat *stat, Mesh__PushPlatform platform, const char *answer);
/* jobs: that are open. flying, paused: requests under way and paused senders, by platform. */
void push_stat_print(const push_stat *stat, const char *node, size_t jobs, const size_t *flying, const size_t *paused,
                     mesh_buf *out);

#endif
