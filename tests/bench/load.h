/* Load in 1:1 chats: client 2i sends to client 2i + 1. The sender either keeps a fixed number of messages in flight
 * (the window), sends at a fixed rate, or sends one message at a time with retries. Each body holds a sequence number
 * and the send time. The run aborts unless every message arrives once and in order. */
#ifndef TESTS_BENCH_LOAD_H
#define TESTS_BENCH_LOAD_H

#include "mesh/base/rand.h"
#include "tests/bench/bench.h"

#define LOAD_BODY 64        /* default text size in bytes */
#define LOAD_BODY_MAX 15000 /* the driver's requests must be below 16 KiB */

typedef struct pair {
    uint64_t sent, arrived, answered;
    bool marked;
    uint64_t again_us; /* when to retry a rejected message; 0 if there is none */
    uint64_t due_us;   /* with retries: the time of the next attempt or message */
    uint64_t first_id; /* with retries: the request ID of the current message's first attempt */
    uint64_t first_us; /* with retries: the time of that attempt */
} pair;

/* Latency samples, unsorted. */
typedef struct load_times {
    uint32_t *us;
    size_t n, max;
} load_times;

typedef struct load {
    driver *d;
    unsigned n, window; /* window: messages in flight per pair, or 0 to send at a fixed rate */
    unsigned body;      /* text size in bytes */
    pair *pairs;
    unsigned *marked, n_marked;
    unsigned refused; /* number of pairs waiting to retry */
    /* if true, a message stops counting as in flight when it is acked; otherwise when it is delivered */
    bool by_answer;
    uint64_t arrived;
    mesh_rand rand;
    /* state for sending at a fixed rate */
    uint64_t begin_us, paced;
    double per_s;
    /* state for sending with retries */
    bool retrying;
    uint64_t pause_us, retries;
    load_times arrivals;
    /* Optional callback. The run ends when it returns true. */
    bool (*done)(void *arg);
    void *done_arg;
} load;

void load_init(load *l, driver *d, unsigned pairs, unsigned window); /* the driver is borrowed */
/* A light load that survives node failures. Each sender waits pause_ms between an ack and its next message. It retries
 * with the same client_msg_id after a retryable error or a timeout. Latency counts from the first attempt. */
void load_init_retrying(load *l, driver *d, unsigned pairs, unsigned pause_ms);
void load_fini(load *l);
/* returns a driver with all clients connected */
driver *load_driver(const cluster *c, const char *prefix, unsigned pairs);
void load_run(load *l, double seconds);
double load_rate(load *l, double seconds); /* runs the load and returns deliveries per second */
void load_settle(load *l);                 /* waits for all acks and deliveries; exits on timeout */
/* Sends messages before the measurement, so that all direct chats already exist. */
void load_warm_up(load *l, double seconds);

void load_take_latency(load *l, size_t most);   /* samples the latency of the next `most` messages */
double load_latency(load *l, unsigned percent); /* percentile of the delivery latency, ms */

#endif
