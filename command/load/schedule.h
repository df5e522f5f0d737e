/* Decides when messages are due, and which rates --find-max tries.
 *
 * The schedule is open-loop: a message's due time depends only on its position in the schedule, never on responses.
 * Latency is measured from the due time, so a stall adds to the latency of every message due during the stall. */
#ifndef CMD_LOAD_SCHEDULE_H
#define CMD_LOAD_SCHEDULE_H

#include <stdbool.h>
#include <stdint.h>

#define LOAD_RATE_MAX 10000000
#define LOAD_STEPS_MAX 16

typedef struct load_schedule {
    uint64_t start_us, issued, total;
    double rate; /* messages per second */
} load_schedule;

load_schedule load_schedule_make(uint64_t start_us, uint64_t duration_us, double rate);
/* Issues the next message and stores its scheduled time in *due_us. Returns false if no message is due at now_us. */
bool load_schedule_next(load_schedule *s, uint64_t now_us, uint64_t *due_us);

typedef struct load_search { /* zero-initialize */
    double passed, failed;   /* the highest rate that passed and the lowest that failed; 0 if there is none */
    unsigned steps;
} load_search;

/* Records the outcome at `rate` and returns the next rate to try. The rate doubles until a step fails, and is then
 * bisected. Returns 0 once the maximum is known within 5%, or after LOAD_STEPS_MAX steps. */
double load_schedule_search(load_search *s, double rate, bool passed);

#endif
