/* An application backend that receives webhooks during a benchmark (docs/guides/webhooks.md). It runs in its own thread
 * and only counts events. */
#ifndef TESTS_BENCH_BACKEND_H
#define TESTS_BENCH_BACKEND_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

typedef struct backend {
    uint16_t port; /* on 127.0.0.1 */
    int fd;
    struct MHD_Daemon *daemon; /* NULL for an unresponsive backend */
    atomic_uint_fast64_t events, calls;
} backend;

/* Starts the backend, or exits on failure. If `dead` is set, the backend accepts connections but never responds, which
 * is the worst case for a webhook sender. */
void backend_start(backend *b, bool dead);
void backend_stop(backend *b);

#endif
