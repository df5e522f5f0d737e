/* Reads a thread's time on the run queue from /proc, which needs no disk. */
#include "mesh/os/cpu_wait.h"

#include <fcntl.h>
#include <math.h>
#include <stdlib.h>
#include <unistd.h>

/* Returns 0 if the time is unknown. */
static uint64_t read_waited_ns(void)
{
    char text[96] = "";
    const int fd = open("/proc/thread-self/schedstat", O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return 0;
    }
    const char *second_field = read(fd, text, sizeof text - 1) > 0 ? strchr(text, ' ') : NULL;
    (void)close(fd);
    return second_field != NULL ? strtoull(second_field, NULL, 10) : 0;
}

void mesh_cpu_wait_tick(mesh_cpu_wait *wait, mesh_ms now)
{
    const mesh_ms elapsed_ms = now - wait->sampled_at;
    if (elapsed_ms < MESH_CPU_WAIT_WINDOW_MS) {
        return;
    }
    const uint64_t waited_ns = read_waited_ns();
    wait->ratio = 0;
    if (wait->waited_ns != 0 && waited_ns > wait->waited_ns) {
        wait->ratio = fmin((double)(waited_ns - wait->waited_ns) / 1e6 / (double)elapsed_ms, 1);
    }
    wait->waited_ns = waited_ns;
    wait->sampled_at = now;
}

void mesh_cpu_wait_print(const mesh_cpu_wait *wait, const char *node, mesh_buf *out)
{
    mesh_buf_printf(out,
                    "# HELP parley_cpu_wait_ratio Share of recent time for which the event loop waited for a core.\n"
                    "# TYPE parley_cpu_wait_ratio gauge\n"
                    "parley_cpu_wait_ratio{node=\"%s\"} %.3f\n",
                    node, wait->ratio);
}
