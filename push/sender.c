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

mesh_ms push_sender_paused_until(const push_sender *sender, uint64_t user)
{
    return mesh_later(sender->paused_until, user == sender->paused_user ? sender->user_paused_until : 0);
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

static void slow_down(push_sender *sender, uint64_t user, const push_response *response)
{
    if (response->affects_all || (sender->slowed_user != 0 && sender->slowed_user != user)) {
        sender->window = (sender->window + 1) / 2;
    }
    sender->slowed_user = user;
}

static mesh_ms pause_length(const push_response *response, unsigned failures)
{
    if (response->rate_action == PUSH_PAUSE) {
        return PUSH_PAUSE_MS;
    }
    return failures < PUSH_FAILURES_MAX
               ? 0
               : mesh_backoff(PUSH_BACKOFF_MS, PUSH_BACKOFF_MAX_MS, failures - PUSH_FAILURES_MAX);
}

static void record_failure(push_sender *sender, uint64_t user, const push_response *response, mesh_ms now)
{
    if (now < push_sender_paused_until(sender, user)) {
        /* Ignore failures during a pause. They come from requests that were sent before the pause began. */
        return;
    }
    slow_down(sender, user, response);
    sender->failures++;
    bool counts = response->affects_all || mesh_suspects_add(&sender->suspects, user, PUSH_FAILURES_MAX);
    if (counts && ++sender->counted >= PUSH_FAILURES_MAX) {
        pause_for(sender, now, pause_length(response, sender->counted));
    } else if (!counts || response->rate_action == PUSH_PAUSE) {
        sender->paused_user = user;
        sender->user_paused_until = now + pause_length(response, sender->failures);
    }
}

void push_sender_record(push_sender *sender, uint64_t user, const push_response *response, mesh_ms now)
{
    bool web = sender->platform == MESH__PUSH_PLATFORM__PUSH_WEB;
    sender->used_at = now;
    sender->renewed_at = response->flags & PUSH_NEW_CONNECTION ? now : sender->renewed_at;
    if (response->rate_action == PUSH_PAUSE && response->affects_all) {
        pause_for(sender, now, PUSH_PAUSE_MS);
    } else if (response->rate_action == PUSH_SLOWER) {
        slow_down(sender, user, response);
    } else if (response->service_failed || response->rate_action == PUSH_PAUSE) {
        record_failure(sender, user, response, now);
    } else if (response->outcome == PUSH_ACCEPTED) {
        sender->accepted_at = now;
        sender->failures = 0;
        sender->counted = 0;
        sender->suspects = (mesh_suspects){ 0 };
        sender->user_paused_until = 0;
        sender->paused_until = 0;
        sender->down_at = 0;
        sender->window = (unsigned)mesh_min(sender->window + 1, web ? PUSH_WEB_WINDOW_MAX : PUSH_WINDOW_MAX);
    }
}
