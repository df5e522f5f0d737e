/* Offline users whose phones are registered for push notifications. */
#ifndef TESTS_BENCH_PHONES_H
#define TESTS_BENCH_PHONES_H

#include "tests/bench/bench.h"

typedef struct phone_name { /* the user ID of a phone's owner */
    char s[24];
} phone_name;

phone_name phones_name(unsigned i);
/* Registers phones 0..n-1 for the push service configured in PARLEY_PUSH_... Exits on failure. */
void phones_register(const cluster *c, unsigned n);

#endif
