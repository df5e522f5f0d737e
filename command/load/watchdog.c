/* The timeouts match those of web/client/watchdog.js. */
#include "command/load/watchdog.h"

#include "mesh/base/num.h"

#define SILENCE_US 1000000 /* minimum wait before the ping */
#define PONG_US 3000000    /* minimum wait after the ping */
#define CALM_US 60000000   /* each timeout doubles the next one, until none has occurred for this long */
#define US_PER_BYTE 250    /* for the requests that are ahead of the ping on a slow link */
#define DOUBLINGS_MAX 5    /* beyond that, the heartbeat's timeout comes first */

static void stop(load_watchdog *w)
{
    w->due_us = 0;
    w->bytes = 0;
    w->has_pinged = false;
}

void load_watchdog_start(load_watchdog *w, uint64_t round_trip_us)
{
    w->round_trip_us = round_trip_us;
    stop(w);
}

void load_watchdog_expect(load_watchdog *w, size_t bytes, uint64_t now_us)
{
    w->bytes += bytes;
    if (w->due_us == 0) {
        w->since_us = now_us;
        w->due_us = now_us + mesh_max(SILENCE_US, 2 * w->round_trip_us);
    }
}

void load_watchdog_received(load_watchdog *w, uint64_t now_us)
{
    if (w->due_us != 0 && now_us > w->since_us) {
        const uint64_t sample = now_us - w->since_us; /* the estimate rises at once, and falls gradually */
        w->round_trip_us = mesh_max(sample, (3 * w->round_trip_us + sample) / 4);
    }
    stop(w);
}

load_watchdog_action load_watchdog_turn(load_watchdog *w, uint64_t now_us)
{
    if (w->due_us == 0 || now_us < w->due_us) {
        return LOAD_WATCHDOG_WAIT;
    }
    if (w->has_pinged) {
        w->timeouts++;
        w->calm_us = now_us + CALM_US;
        stop(w);
        return LOAD_WATCHDOG_CLOSE;
    }
    if (now_us >= w->calm_us) {
        w->timeouts = 0;
    }
    const uint64_t wait_us = mesh_max(PONG_US, 4 * w->round_trip_us) + w->bytes * US_PER_BYTE;
    w->has_pinged = true;
    w->since_us = now_us;
    w->due_us = now_us + (wait_us << mesh_min(w->timeouts, DOUBLINGS_MAX));
    return LOAD_WATCHDOG_PING;
}
