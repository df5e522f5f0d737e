/* Registers devices for push notifications as an app would: through a session that then disconnects. */
#include "tests/bench/phones.h"

#include <stdio.h>
#include <stdlib.h>

#include "mesh/alloc.h"
#include "mesh/clock.h"
#include "mesh/fault.h"
#include "mesh/num.h"

#define AT_ONCE 5000
#define WINDOW 500 /* maximum registrations in flight */

/* Returns the user ID of phone i. Phones are registered in batches, each with its own driver. Every driver numbers its
 * clients from 0, so the ID also includes the batch number. */
phone_name phones_name(unsigned i)
{
    phone_name name;
    (void)snprintf(name.s, sizeof name.s, "z%u-%u", i / AT_ONCE, i % AT_ONCE);
    return name;
}

typedef struct batch {
    driver *d;
    unsigned number;
    unsigned *left, n; /* clients that still have to send or retry their registration */
    unsigned asking;
    uint64_t pause_us; /* backoff deadline after a busy error */
} batch;

static void ask(batch *b, unsigned i)
{
    char token[24];
    Client__DevicePush push = CLIENT__DEVICE_PUSH__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    (void)snprintf(token, sizeof token, "%08x%08x", b->number, i);
    push.platform = CLIENT__PUSH_PLATFORM__PUSH_PLATFORM_APNS;
    push.token = token;
    request.body_case = CLIENT__REQUEST__BODY_DEVICE_PUSH;
    request.device_push = &push;
    driver_request(b->d, driver_get(b->d, i), &request);
    b->asking++;
}

static void on_done(void *arg, driver_conn *c)
{
    (void)c;
    batch *b = arg;
    b->asking--;
}

static void on_fault(void *arg, driver_conn *c, uint64_t id, const Client__Error *error)
{
    (void)id;
    batch *b = arg;
    if (error->code != FAULT_BUSY) {
        fprintf(stderr, "bench: client %s: error %u %s\n", c->user, error->code, error->message);
        exit(1);
    }
    b->asking--;
    b->left[b->n++] = c->index;
    b->pause_us = mesh_clock_us() + 1000u * error->after_ms;
}

/* Sends more registrations. Returns false when all are done. */
static bool ask_on(void *arg, uint64_t now)
{
    batch *b = arg;
    while (b->n > 0 && b->asking < WINDOW && now >= b->pause_us) {
        ask(b, b->left[--b->n]);
    }
    return b->n + b->asking > 0;
}

static void register_batch(const cluster *c, unsigned number, unsigned n)
{
    static const driver_handler handler = { .done = on_done, .fault = on_fault, .turn = ask_on };
    char prefix[12];
    (void)snprintf(prefix, sizeof prefix, "z%u-", number);
    batch b = { .d = cluster_driver(c, prefix, n), .number = number, .left = mesh_alloc(n * sizeof *b.left) };
    for (; b.n < n; b.n++) {
        b.left[b.n] = b.n;
    }
    driver_connect(b.d, 0, n);
    driver_run(b.d, &handler, &b, mesh_clock_us() + 60u * 1000000, 1000);
    if (b.n + b.asking > 0) {
        fprintf(stderr, "bench: %u of %u phones are not registered after a minute\n", b.n + b.asking, n);
        exit(1);
    }
    driver_destroy(&b.d);
    free(b.left);
}

void phones_register(const cluster *c, unsigned n)
{
    for (unsigned i = 0; i < n; i += AT_ONCE) {
        register_batch(c, i / AT_ONCE, (unsigned)mesh_min(n - i, AT_ONCE));
    }
}
