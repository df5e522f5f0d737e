/* Adjusts the concurrency window of a push service, and pauses the service after failures. */
#include "push/sender.h"

#include <stdio.h>

#include "mesh/backoff.h"
#include "mesh/num.h"

void push_sender_init(push_sender *sender, const char *name, Mesh__PushPlatform platform, mesh_ms now)
{
    *sender = (push_sender){ .platform = platform, .window = 1, .accepted_at = MESH_NEVER, .used_at = now };
    snprintf(sender->name, sizeof sender->name, "%s", name);
}

bool push_sender_paused(const push_sender *sender, mesh_ms now)
{
    return now < sender->paused_until;
}

bool push_sender_may_send(const push_sender *sender, mesh_ms now)
{
    return sender->in_flight < sender->window && !push_sender_paused(sender, now);
}

bool push_sender_accepted_lately(const push_sender *sender, mesh_ms now)
{
    return sender->accepted_at != MESH_NEVER && now - sender->accepted_at < PUSH_ACCEPTED_MS;
}

static void pause_for(push_sender *sender, mesh_ms now, mesh_ms length)
{
    sender->window = 1;
    sender->down_at = sender->down_at > 0 ? sender->down_at : now;
    sender->paused_until = mesh_later(sender->paused_until, now + length);
}

static void record_failure(push_sender *sender, mesh_ms now)
{
    if (push_sender_paused(sender, now)) {
        /* Ignore failures during a pause. They come from requests that were sent before the pause began. */
        return;
    }
    sender->window = (sender->window + 1) / 2;
    sender->failures++;
    if (sender->failures >= PUSH_FAILURES_MAX) {
        pause_for(sender, now,
                  mesh_backoff(PUSH_BACKOFF_MS, PUSH_BACKOFF_MAX_MS, sender->failures - PUSH_FAILURES_MAX));
    }
}

void push_sender_record(push_sender *sender, const push_response *response, mesh_ms now)
{
    bool web = sender->platform == MESH__PUSH_PLATFORM__PUSH_WEB;
    sender->in_flight--;
    sender->used_at = now;
    sender->renewed_at = response->flags & PUSH_NEW_CONNECTION ? now : sender->renewed_at;
    if (response->rate_action == PUSH_PAUSE) {
        pause_for(sender, now, PUSH_PAUSE_MS);
    } else if (response->rate_action == PUSH_SLOWER) {
        sender->window = (sender->window + 1) / 2;
    } else if (response->service_failed) {
        record_failure(sender, now);
    } else if (response->outcome == PUSH_ACCEPTED) {
        sender->accepted_at = now;
        sender->failures = 0;
        sender->paused_until = 0;
        sender->down_at = 0;
        sender->window = (unsigned)mesh_min(sender->window + 1, web ? PUSH_WEB_WINDOW_MAX : PUSH_WINDOW_MAX);
    }
}
