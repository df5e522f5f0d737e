/* Measures and limits the waiting for a disk or pipe. Zero-initialize both types. They do no locking. */
#ifndef MESH_IO_WAIT_H
#define MESH_IO_WAIT_H

#include <sys/queue.h>

#include "mesh/base/buf.h"
#include "mesh/base/clock.h"

/* ---- a gauge that includes unfinished operations, because a hung disk finishes none ---- */

#define MESH_IO_WAIT_WINDOW_MS 10000 /* a finished operation counts for one to two windows */

typedef struct mesh_io_wait_op { /* must not move between its begin and its end */
    LIST_ENTRY(mesh_io_wait_op) link;
    mesh_ms began;
} mesh_io_wait_op;

typedef struct mesh_io_wait {
    LIST_HEAD(mesh_io_wait_ops, mesh_io_wait_op) running;
    struct mesh_io_wait_window {
        int64_t number;
        mesh_ms longest_ms;
    } windows[2];
} mesh_io_wait;

void mesh_io_wait_begin(mesh_io_wait *wait, mesh_io_wait_op *op, mesh_ms now);
void mesh_io_wait_end(mesh_io_wait *wait, mesh_io_wait_op *op, mesh_ms now);
/* Returns the duration of the longest running or recent operation. */
mesh_ms mesh_io_wait_ms(const mesh_io_wait *wait, mesh_ms now);
/* Prints that duration in seconds. */
void mesh_io_wait_print(const mesh_io_wait *wait, const char *metric, const char *help, const char *node,
                        mesh_buf *out);

/* ---- a budget that limits the share of its time for which a thread waits ---- */

#define MESH_IO_WAIT_SHARE 20 /* the thread waits for at most 1/N of its time */

typedef struct mesh_io_wait_budget {
    uint64_t full_at_us;
} mesh_io_wait_budget;

/* Returns how long the thread may wait now: between half of `burst_us` and all of it, or 0. */
uint64_t mesh_io_wait_allowed_us(const mesh_io_wait_budget *budget, uint64_t burst_us, uint64_t now_us);
void mesh_io_wait_charge(mesh_io_wait_budget *budget, uint64_t began_us, uint64_t waited_us);

#endif
