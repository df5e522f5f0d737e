/* Remembers when the unapplied entries were committed. The spans grow with the lag, so that a few cover any lag. */
#include "store/replica/apply_lag.h"

#include <string.h>

#include "mesh/base/num.h"

#define SPAN_MIN_MS 50

mesh_ms store_apply_lag_turn(store_apply_lag *lag, uint64_t committed, uint64_t applied, mesh_ms now)
{
    size_t done = 0;
    while (done < lag->n && lag->spans[done].last <= applied) {
        done++;
    }
    lag->n -= done;
    memmove(lag->spans, lag->spans + done, lag->n * sizeof *lag->spans);
    if (committed <= applied) {
        return 0;
    }
    if (lag->n == 0) {
        lag->spans[lag->n++] = (store_apply_lag_span){ committed, now };
    }
    const mesh_ms age = now - lag->spans[0].since;
    const mesh_ms span_ms = mesh_later(2 * age / STORE_APPLY_LAG_SPANS, SPAN_MIN_MS);
    store_apply_lag_span *newest = &lag->spans[lag->n - 1];
    if (committed > newest->last && lag->n < STORE_APPLY_LAG_SPANS && now - newest->since >= span_ms) {
        lag->spans[lag->n++] = (store_apply_lag_span){ committed, now };
    } else {
        newest->last = committed;
    }
    return age;
}
