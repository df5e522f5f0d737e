/* Applies muting, expiry, quiet hours and the per-device rate limit to push jobs. */
#include "push/policy.h"

#include "mesh/base/num.h"

#define MINUTE 60000

/* Returns how many messages of a chat trigger a notification: all of them, or while the chat is muted only mentions
 * and replies in followed threads. */
static uint32_t notifiable_messages(const Mesh__PushChat *chat, mesh_ms wall)
{
    return chat->muted_until_ms > (uint64_t)wall ? chat->mentions + chat->replies : chat->messages;
}

static mesh_ms sent_at(const Mesh__PushJob *job, const Mesh__PushChat *chat)
{
    return (mesh_ms)(chat->last && chat->last->ts_ms > 0 ? chat->last->ts_ms : job->oldest_ms);
}

push_count push_policy_count(const Mesh__PushJob *job, mesh_ms wall)
{
    push_count count = { 0 };
    for (size_t i = 0; i < job->n_chats; i++) {
        const Mesh__PushChat *chat = job->chats[i];
        uint32_t messages = notifiable_messages(chat, wall);
        if (messages == 0) {
            continue;
        }
        count.messages += messages;
        count.mentions += chat->mentions;
        count.chats++;
        if (!count.last || sent_at(job, chat) > count.newest) {
            count.last = chat;
            count.newest = sent_at(job, chat);
        }
    }
    if (job->test || job->clear) {
        count.newest = wall;
    }
    return count;
}

bool push_policy_is_per_chat(const Mesh__PushJob *job)
{
    return job->per_chat && !job->test && !job->clear;
}

push_count push_policy_next_chat(const Mesh__PushJob *job, uint64_t after, mesh_ms ttl, mesh_ms wall)
{
    push_count next = { 0 };
    for (size_t i = 0; i < job->n_chats; i++) {
        const Mesh__PushChat *chat = job->chats[i];
        uint32_t messages = notifiable_messages(chat, wall);
        if (messages > 0 && sent_at(job, chat) > wall - ttl && chat->inbox_seq > after &&
            (!next.last || chat->inbox_seq < next.last->inbox_seq)) {
            next = (push_count){ messages, 1, chat->mentions, chat, sent_at(job, chat) };
        }
    }
    return next;
}

/* Returns the minutes since Monday 00:00 in the user's time zone. */
static uint32_t minute_of_week(const push_zone *zone, mesh_ms wall)
{
    int64_t local = wall / MINUTE + push_zone_offset(zone, wall / 1000) / 60;
    return (uint32_t)((local + 3 * 24 * 60) % PUSH_WEEK_MIN); /* 1970 began on a Thursday */
}

/* Returns the minutes left in the period of quiet hours that contains `minute` (of the week), or 0 if there is none. */
static uint32_t quiet_minutes(const Mesh__PushWishes *wishes, uint32_t minute)
{
    uint32_t longest = 0;
    for (size_t i = 0; i < wishes->n_quiet; i++) {
        uint32_t from = wishes->quiet[i]->from % PUSH_WEEK_MIN;
        uint32_t length = (wishes->quiet[i]->to % PUSH_WEEK_MIN + PUSH_WEEK_MIN - from) % PUSH_WEEK_MIN;
        uint32_t since = (minute + PUSH_WEEK_MIN - from) % PUSH_WEEK_MIN;
        if (since < length && length - since > longest) {
            longest = length - since;
        }
    }
    return longest;
}

mesh_ms push_policy_quiet_until(const Mesh__PushWishes *wishes, const push_zone *zone, mesh_ms wall)
{
    mesh_ms at = wall;
    uint32_t minutes;
    /* Advance `at` to the end of the quiet period that contains it. Repeat, because one period may begin where another
     * ends. Limit the iterations, because the loop would never end if the periods cover the whole week. */
    for (size_t i = 0; i <= wishes->n_quiet && (minutes = quiet_minutes(wishes, minute_of_week(zone, at))) > 0; i++) {
        mesh_ms next = at - at % MINUTE + (mesh_ms)minutes * MINUTE;
        int32_t before = push_zone_offset(zone, at / 1000);
        /* The UTC offset may change between `at` and `next` (daylight saving time). Correct `next` by the difference,
         * so that the quiet period still ends at its configured local time. */
        next += (mesh_ms)(before - push_zone_offset(zone, next / 1000)) * 1000;
        at = mesh_later(next, at + MINUTE);
    }
    return at == wall ? 0 : at;
}

/* Returns the earliest time at which the rate limit allows another notification to the device. The interval is
 * longer if the user has ignored PUSH_IGNORED notifications in a row. */
static mesh_ms next_allowed_at(const Mesh__PushDevice *device)
{
    return (mesh_ms)device->rang_ms + (device->unseen >= PUSH_IGNORED ? PUSH_IGNORED_MS : PUSH_INTERVAL_MS);
}

mesh_ms push_policy_refilled_at(const Mesh__PushDevice *device, mesh_ms wall)
{
    bool wrong_clock = device->refilled_ms > (uint64_t)(wall + (PUSH_BURST + 1) * PUSH_REFILL_MS);
    return wrong_clock ? wall : mesh_later((mesh_ms)device->refilled_ms, wall);
}

mesh_ms push_policy_affordable_at(mesh_ms refilled_at, uint32_t messages)
{
    return refilled_at + ((mesh_ms)messages - PUSH_BURST) * PUSH_REFILL_MS;
}

push_verdict push_policy_device(const Mesh__PushJob *job, const push_count *count, const Mesh__PushDevice *device,
                                const push_zone *zone, mesh_ms ttl, mesh_ms wall)
{
    /* Two kinds of job are always sent at once. A `test` job is not deferred because an operator is waiting for it.
     * A `clear` job is not deferred because it only tells the app, silently, that the messages were read. */
    if (job->test || job->clear) {
        return (push_verdict){ MESH__PUSH_VERDICT__PUSH_SENT, "", 0 };
    }
    if (!count->last) {
        return (push_verdict){ MESH__PUSH_VERDICT__PUSH_DROPPED, job->n_chats > 0 ? "muted" : "nothing new", 0 };
    }
    if (count->newest + ttl <= wall) {
        return (push_verdict){ MESH__PUSH_VERDICT__PUSH_DROPPED, "too old", 0 };
    }
    if (job->per_chat && !push_policy_next_chat(job, device->notified_upto, ttl, wall).last) {
        return (push_verdict){ MESH__PUSH_VERDICT__PUSH_DROPPED, "nothing new", 0 };
    }
    mesh_ms quiet = job->wishes ? push_policy_quiet_until(job->wishes, zone, wall) : 0;
    if (quiet > 0) {
        return (push_verdict){ MESH__PUSH_VERDICT__PUSH_HELD, "quiet hours", quiet };
    }
    /* Defer the notification if the device was notified too recently. `rang_ms` is the time of the last notification. A
     * value in the future came from an incorrect clock, and is ignored so that it does not silence the device. */
    if (device->rang_ms > 0 && (mesh_ms)device->rang_ms <= wall && next_allowed_at(device) > wall) {
        return (push_verdict){ MESH__PUSH_VERDICT__PUSH_HELD, "rang a moment ago", next_allowed_at(device) };
    }
    return (push_verdict){ MESH__PUSH_VERDICT__PUSH_SENT, "", 0 };
}
