/* Makes the leader's background scans yield to requests. A scan runs in steps on the event loop, and each row of a step
 * may wait for the disk:
 *
 *     store_pace pace = store_pace_begin(&fsm->pacing);
 *     while (has_work(job) && store_pace_allows(&pace)) {
 *         visit_next_row(job);
 *     }
 *     job->next_step = now + store_pace_pause_ms(&pace, USUAL_PAUSE_MS);
 *
 * Danger: the results depend on time, so they must never affect how a log entry is applied. */
#ifndef STORE_PACE_H
#define STORE_PACE_H

#include <stdbool.h>
#include <stddef.h>

#include "mesh/base/clock.h"

#define STORE_PACE_STEP_US 2000 /* a limited step starts no further row after this time */
#define STORE_PACE_IDLE_SHARE 2 /* a limited scan gets 1/N of the loop's time */
#define STORE_PACE_CONTENDED_SHARE 20

typedef struct store_clock { /* measures how long work takes; without a function, work takes no time */
    uint64_t (*now_us)(void *arg);
    void *arg;
} store_clock;

static inline uint64_t store_clock_us(store_clock clock)
{
    return clock.now_us != NULL ? clock.now_us(clock.arg) : 0;
}

typedef struct store_pacing { /* kept up to date by store/core/overload.h */
    store_clock clock;
    bool is_limited;   /* the store is disk-bound or overloaded */
    bool is_contended; /* requests are waiting for the disk or for the loop */
} store_pacing;

typedef struct store_pace { /* one step */
    const store_pacing *pacing;
    uint64_t began_us;
    bool has_begun, was_cut;
} store_pace;

store_pace store_pace_begin(const store_pacing *pacing);
bool store_pace_allows(store_pace *pace); /* always true the first time */
/* Returns the time until the next step. `usual_ms` applies if the scan need not yield. */
mesh_ms store_pace_pause_ms(const store_pace *pace, mesh_ms usual_ms);

#endif
