/* An application backend that receives webhooks during a benchmark (docs/guides/webhooks.md). It runs in its own thread
 * and only counts events. */
#ifndef TESTS_BENCH_BACKEND_H
#define TESTS_BENCH_BACKEND_H

#include <stdatomic.h>
#include <stdint.h>

typedef struct backend {
    uint16_t port; /* on 127.0.0.1 */
    struct MHD_Daemon *daemon;
    atomic_uint_fast64_t events, calls;
} backend;

void backend_start(backend *b); /* exits on failure */
void backend_stop(backend *b);

#endif
