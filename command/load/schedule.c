#include "command/load/schedule.h"

#include <math.h>

load_schedule load_schedule_make(uint64_t start_us, uint64_t duration_us, double rate)
{
    return (
        load_schedule){ .start_us = start_us, .rate = rate, .total = (uint64_t)ceil((double)duration_us * rate / 1e6) };
}

bool load_schedule_next(load_schedule *s, uint64_t now_us, uint64_t *due_us)
{
    if (s->issued == s->total) {
        return false;
    }
    *due_us = s->start_us + (uint64_t)((double)s->issued * 1e6 / s->rate);
    s->issued += *due_us <= now_us ? 1 : 0;
    return *due_us <= now_us;
}

double load_schedule_search(load_search *s, double rate, bool passed)
{
    *(passed ? &s->passed : &s->failed) = rate;
    double next = s->failed == 0 ? fmin(2 * rate, LOAD_RATE_MAX) : floor((s->passed + s->failed) / 2);
    bool known = next <= s->passed || (s->failed > 0 && s->failed <= s->passed * 1.05);
    return ++s->steps == LOAD_STEPS_MAX || known ? 0 : next;
}
