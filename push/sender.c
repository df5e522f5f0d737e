/* Adjusts the concurrency window of a push service, and pauses the service after failures. */
#include "push/sender.h"

#include <stdio.h>

#include "mesh/base/backoff.h"
#include "mesh/base/num.h"

void push_sender_init(push_sender *sender, const char *name, Mesh__PushPlatform platform, mesh_ms now)
{
    *sender = (push_sender){ .platform = platform, .window = 1, .accepted_at = MESH_NEVER, .used_at = now };
    snprintf(sender->name, sizeof sender->name, "%s", name);
    sender->breaker = mesh_breaker_new(PUSH_FAILURES_MAX);
}

void push_sender_fini(push_sender *sender)
{
    mesh_breaker_destroy(&sender->breaker);
}

bool push_sender_paused(const push_sender *sender, mesh_ms now)
{
    return now < sender->paused_until || now < mesh_breaker_paused_until(sender->breaker, MESH_BREAKER_ALL);
}

mesh_ms push_sender_paused_until(const push_sender *sender, mesh_fair_owner owner)
{
    const mesh_ms until = mesh_later(sender->paused_until, mesh_breaker_paused_until(sender->breaker, owner.tenant));
    return mesh_later(until, owner.user == sender->paused_user ? sender->user_paused_until : 0);
}

bool push_sender_accepted_lately(const push_sender *sender, mesh_ms now)
{
    return sender->accepted_at != MESH_NEVER && now - sender->accepted_at < PUSH_ACCEPTED_MS;
}

static void mark_down(push_sender *sender, mesh_ms now)
{
    sender->window = 1;
    if (sender->down_at == 0) {
        sender->down_at = now;
    }
}

static void slow_down(push_sender *sender, mesh_fair_owner owner, bool is_shared, const push_response *response)
{
    const bool is_another = is_shared ? sender->slowed.tenant != owner.tenant : sender->slowed.user != owner.user;
    if (response->affects_all || (sender->slowed.user != 0 && is_another)) {
        sender->window = (sender->window + 1) / 2;
    }
    sender->slowed = owner;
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

static void record_failure(push_sender *sender, mesh_fair_owner owner, bool is_shared, const push_response *response,
                           mesh_ms now)
{
    if (now < push_sender_paused_until(sender, owner)) {
        /* Ignore failures during a pause. They come from requests that were sent before the pause began. */
        return;
    }
    slow_down(sender, owner, is_shared, response);
    sender->failures++;
    const mesh_ms pause = pause_length(response, PUSH_FAILURES_MAX);
    const mesh_breaker_failure failure = { owner, response->affects_all ? MESH_BREAKER_SERVICE : MESH_BREAKER_USER,
                                           pause, mesh_later(pause, PUSH_BACKOFF_MAX_MS) };
    const mesh_breaker_effect effect = mesh_breaker_fail(sender->breaker, &failure, now);
    if (effect >= MESH_BREAKER_PAUSED) {
        if (!is_shared || push_sender_paused(sender, now)) {
            mark_down(sender, now);
        }
    } else if (effect == MESH_BREAKER_IGNORED || response->rate_action == PUSH_PAUSE) {
        sender->paused_user = owner.user;
        sender->user_paused_until = now + pause_length(response, sender->failures);
    }
}

void push_sender_record(push_sender *sender, mesh_fair_owner owner, bool is_shared, const push_response *response,
                        mesh_ms now)
{
    bool web = sender->platform == MESH__PUSH_PLATFORM__PUSH_WEB;
    sender->used_at = now;
    sender->renewed_at = response->flags & PUSH_NEW_CONNECTION ? now : sender->renewed_at;
    if (response->rate_action == PUSH_PAUSE && response->affects_all) {
        mark_down(sender, now);
        sender->paused_until = mesh_later(sender->paused_until, now + PUSH_PAUSE_MS);
    } else if (response->rate_action == PUSH_SLOWER) {
        slow_down(sender, owner, is_shared, response);
    } else if (response->service_failed || response->rate_action == PUSH_PAUSE) {
        record_failure(sender, owner, is_shared, response, now);
    } else if (response->outcome == PUSH_ACCEPTED) {
        sender->accepted_at = now;
        sender->failures = 0;
        mesh_breaker_succeed(sender->breaker, owner.tenant, now);
        sender->user_paused_until = 0;
        sender->paused_until = 0;
        sender->down_at = 0;
        sender->window = (unsigned)mesh_min(sender->window + 1, web ? PUSH_WEB_WINDOW_MAX : PUSH_WINDOW_MAX);
    }
}
