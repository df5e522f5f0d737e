/* Measures the share of time for which a thread is ready to run but gets no core. The cause is other work on the host,
 * or a cgroup's CPU limit. The share is 0 on a kernel without scheduler statistics. */
#ifndef MESH_CPU_WAIT_H
#define MESH_CPU_WAIT_H

#include "mesh/base/buf.h"
#include "mesh/base/clock.h"

#define MESH_CPU_WAIT_WINDOW_MS 5000

typedef struct mesh_cpu_wait { /* zero-initialize it */
    mesh_ms sampled_at;
    uint64_t waited_ns;
    double ratio; /* in the last complete window */
} mesh_cpu_wait;

void mesh_cpu_wait_tick(mesh_cpu_wait *wait, mesh_ms now); /* call regularly from the thread itself */
void mesh_cpu_wait_print(const mesh_cpu_wait *wait, const char *node, mesh_buf *out);

#endif
