/* A mock push service on loopback: nghttpd, which accepts every notification. The APNs and FCM URLs of the benchmark's
 * nodes all point to this mock. */
#ifndef TESTS_BENCH_GATEWAY_H
#define TESTS_BENCH_GATEWAY_H

#include <stdint.h>
#include <sys/types.h>

typedef struct gateway {
    char dir[32]; /* holds its certificate and the APNs signing key */
    uint16_t port;
    pid_t pid;
} gateway;

/* Generates keys, starts the service and sets PARLEY_PUSH_... for this process and its children. `streams` is the
 * maximum number of concurrent requests per connection. Exits on failure. */
void gateway_start(gateway *g, unsigned streams);
void gateway_stop(gateway *g);

#endif
