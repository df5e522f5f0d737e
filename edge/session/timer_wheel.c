/* Timer wheel for session deadlines. */
#include "edge/session/timer_wheel.h"

#include "mesh/base/num.h"

#define LOOK_AHEAD 50 /* how many ticks edge_timer_wheel_next searches ahead */

void edge_timer_wheel_init(edge_timer_wheel *wheel, mesh_ms now)
{
    wheel->tick = now / EDGE_TICK_MS;
    for (size_t i = 0; i < EDGE_TIMER_WHEEL; i++) {
        TAILQ_INIT(&wheel->buckets[i]);
    }
}

void edge_timer_wheel_put(edge_timer_wheel *wheel, edge_session *s, mesh_ms at)
{
    /* Round the deadline up to a tick, and never choose the current tick. edge/core/session_timeout.c may be emptying
     * the current tick's bucket, and would visit s again at once. */
    int64_t tick = at / EDGE_TICK_MS + (at % EDGE_TICK_MS != 0);
    tick = mesh_later(tick, wheel->tick + 1);
    tick = mesh_earlier(tick, wheel->tick + EDGE_TIMER_WHEEL - 1);
    s->bucket = (uint16_t)(tick % EDGE_TIMER_WHEEL);
    TAILQ_INSERT_TAIL(&wheel->buckets[s->bucket], s, wheel);
}

void edge_timer_wheel_remove(edge_timer_wheel *wheel, edge_session *s)
{
    TAILQ_REMOVE(&wheel->buckets[s->bucket], s, wheel);
}

edge_session *edge_timer_wheel_first(edge_timer_wheel *wheel, mesh_ms now)
{
    int64_t last = now / EDGE_TICK_MS;
    /* After a long stall, advance the wheel until it is at most one revolution behind `now`, so that each bucket is
     * visited only once. */
    wheel->tick = mesh_later(wheel->tick, last - EDGE_TIMER_WHEEL);
    while (wheel->tick < last && TAILQ_EMPTY(&wheel->buckets[wheel->tick % EDGE_TIMER_WHEEL])) {
        wheel->tick++;
    }
    return TAILQ_FIRST(&wheel->buckets[wheel->tick % EDGE_TIMER_WHEEL]);
}

mesh_ms edge_timer_wheel_next(const edge_timer_wheel *wheel)
{
    int64_t tick = wheel->tick + 1;
    while (tick < wheel->tick + LOOK_AHEAD && TAILQ_EMPTY(&wheel->buckets[tick % EDGE_TIMER_WHEEL])) {
        tick++;
    }
    return tick * EDGE_TICK_MS;
}
