/* Monotonic and wall-clock time. Only mesh/base/clock.c reads a clock. The logic of each node (edge, router, store or
 * push) receives the time as an argument, so that tests can control the time. */
#ifndef MESH_CLOCK_H
#define MESH_CLOCK_H

#include <stdint.h>

typedef int64_t mesh_ms; /* milliseconds; monotonic unless the name contains "wall" */
#define MESH_NEVER INT64_MAX

typedef struct mesh_time {
    mesh_ms mono; /* CLOCK_MONOTONIC: never goes back within a process; for deadlines */
    mesh_ms wall; /* Unix time, may jump: for timestamps shown to users, never for ordering */
} mesh_time;

mesh_time mesh_clock_now(void);
uint64_t mesh_clock_us(void); /* CLOCK_MONOTONIC microseconds, for measuring only */

#endif
