/* Counts failed WebSocket connections, and schedules the attempts to switch from long polling back to WebSocket. */
#include "client/fallback.h"

#include "mesh/base/backoff.h"

bool client_fallback_polls(const client_fallback *f)
{
    return f->silent >= CLIENT_FALLBACK_TRIES;
}

void client_fallback_ended(client_fallback *f, bool heard, mesh_ms ms)
{
    if (client_fallback_polls(f)) {
        f->silent = heard ? f->silent : CLIENT_FALLBACK_TRIES - 1;
    } else if (heard) {
        client_fallback_recovered(f);
    } else {
        f->silent += ms >= CLIENT_FALLBACK_SLOW_MS ? CLIENT_FALLBACK_TRIES : 1;
    }
}

static void schedule_trial(client_fallback *f, mesh_ms now)
{
    f->pause = mesh_backoff_next(CLIENT_FALLBACK_AGAIN_MS, CLIENT_FALLBACK_AGAIN_MAX_MS, f->pause);
    f->try_at = now + f->pause;
}

void client_fallback_begin(client_fallback *f, mesh_ms now)
{
    if (f->pause == 0) {
        schedule_trial(f, now);
    }
}

void client_fallback_failed(client_fallback *f, mesh_ms now)
{
    schedule_trial(f, now);
}

void client_fallback_recovered(client_fallback *f)
{
    *f = (client_fallback){ 0 };
}
