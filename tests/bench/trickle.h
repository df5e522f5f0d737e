/* Clients that retry correctly while nodes fail. Client 2i sends to client 2i + 1, one message at a time. It retries
 * with the same client_msg_id after a retryable error, or after TRICKLE_ANSWER_MS without a response. The run aborts
 * unless every message is acked and arrives once and in order. */
#ifndef TESTS_BENCH_TRICKLE_H
#define TESTS_BENCH_TRICKLE_H

#include "tests/bench/bench.h"

#define TRICKLE_ANSWER_MS 6000

typedef struct trickle trickle;

/* Each sender waits pause_ms between an ack and its next message. The driver is borrowed, and its clients must be
 * live. */
trickle *trickle_new(driver *d, unsigned pairs, unsigned pause_ms);
void trickle_destroy(trickle **t_p);
void trickle_run(trickle *t, double seconds);

/* Marks the current time. The trickle_until_* functions consider only messages first sent after it. */
void trickle_mark(trickle *t);
/* trickle_until_acked runs until any message sent after trickle_mark is acked. trickle_until_all runs until such a
 * message has been acked and delivered for every sender. Both return the time of that event (on mesh_clock_us), or exit
 * the process after 30 s. */
uint64_t trickle_until_acked(trickle *t);
uint64_t trickle_until_all(trickle *t);
/* Starts recording each message's latency from its first attempt to its delivery. */
void trickle_take_latency(trickle *t);
double trickle_latency(trickle *t, unsigned percent); /* percentile in ms; exits if there are no samples */
/* Stops sending and waits until all messages are acked and delivered, or exits on timeout. Returns the number of
 * messages and stores the number of retries in *retries_p. */
uint64_t trickle_settle(trickle *t, uint64_t *retries_p);

#endif
