/* The gauge and the budget for waiting on I/O. */
#include "mesh/os/io_wait.h"

#include "mesh/base/num.h"

void mesh_io_wait_begin(mesh_io_wait *wait, mesh_io_wait_op *op, mesh_ms now)
{
    op->began = now;
    LIST_INSERT_HEAD(&wait->running, op, link);
}

void mesh_io_wait_end(mesh_io_wait *wait, mesh_io_wait_op *op, mesh_ms now)
{
    const int64_t number = now / MESH_IO_WAIT_WINDOW_MS;
    struct mesh_io_wait_window *window = &wait->windows[number % 2];
    if (window->number != number) {
        *window = (struct mesh_io_wait_window){ .number = number };
    }
    window->longest_ms = mesh_later(window->longest_ms, now - op->began);
    LIST_REMOVE(op, link);
}

mesh_ms mesh_io_wait_ms(const mesh_io_wait *wait, mesh_ms now)
{
    mesh_ms longest = 0;
    for (const mesh_io_wait_op *op = LIST_FIRST(&wait->running); op != NULL; op = LIST_NEXT(op, link)) {
        longest = mesh_later(longest, now - op->began);
    }
    for (size_t i = 0; i < 2; i++) {
        if (wait->windows[i].number + 1 >= now / MESH_IO_WAIT_WINDOW_MS) {
            longest = mesh_later(longest, wait->windows[i].longest_ms);
        }
    }
    return longest;
}

void mesh_io_wait_print(const mesh_io_wait *wait, const char *metric, const char *help, const char *node, mesh_buf *out)
{
    const double seconds = (double)mesh_io_wait_ms(wait, mesh_clock_now().mono) / 1000;
    mesh_buf_printf(out, "# HELP %s %s\n", metric, help);
    mesh_buf_printf(out, "# TYPE %s gauge\n%s{node=\"%s\"} %.3f\n", metric, metric, node, seconds);
}

/* A shorter wait would probably fail, and keep the budget empty. */
uint64_t mesh_io_wait_allowed_us(const mesh_io_wait_budget *budget, uint64_t burst_us, uint64_t now_us)
{
    const uint64_t used_us = (mesh_max(budget->full_at_us, now_us) - now_us) / MESH_IO_WAIT_SHARE;
    return used_us <= burst_us / 2 ? burst_us - used_us : 0;
}

void mesh_io_wait_charge(mesh_io_wait_budget *budget, uint64_t began_us, uint64_t waited_us)
{
    budget->full_at_us = mesh_max(budget->full_at_us, began_us) + waited_us * MESH_IO_WAIT_SHARE;
}
