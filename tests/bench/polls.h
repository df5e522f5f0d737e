/* Clients that receive messages by long polling (docs/reference/long-polling.md). A client verifies that no inbox entry
 * or poll response is missing or duplicated. After each response, it immediately polls again with its cursor. */
#ifndef TESTS_BENCH_POLLS_H
#define TESTS_BENCH_POLLS_H

#include "client.pb-c.h"
#include "tests/bench/bench.h"

typedef struct polls polls;

typedef void polls_message(void *arg, unsigned i, const Client__Message *message);

/* Creates n clients named <prefix>0.. and waits until all are live. Exits after a minute. */
polls *polls_new(const cluster *c, const char *prefix, unsigned n, polls_message *message, void *arg);
void polls_destroy(polls **p_p);
int polls_fd(const polls *p); /* readable when polls_turn has work to do */
void polls_turn(polls *p);
const char *polls_user(const polls *p, unsigned i);
uint64_t polls_answered(const polls *p); /* number of completed polls */

#endif
