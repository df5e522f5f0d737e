/* Schedules push notifications: queues them per service, retries with backoff, and reports delivery results to the
 * stores. */
#include "push/core.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/backoff.h"
#include "mesh/base/num.h"
#include "mesh/base/rand.h"
#include "mesh/os/log.h"
#include "mesh/text/utf8.h"
#include "push/metrics.h"
#include "push/service.h"
#include "push/target.h"

#define FCM MESH__PUSH_PLATFORM__PUSH_FCM
#define SENT MESH__PUSH_VERDICT__PUSH_SENT
#define HELD MESH__PUSH_VERDICT__PUSH_HELD
#define DROPPED MESH__PUSH_VERDICT__PUSH_DROPPED
#define REMOVED MESH__PUSH_VERDICT__PUSH_REMOVED

struct push_core {
    push_core_conf conf;
    push_zones *zones;
    mesh_arena *arena; /* scratch memory for one call */
    mesh_rand rand;
    push_metrics *stat;
    bool stopping;
    push_job *jobs;
    mesh_tenant_usage *usage; /* counts the jobs */
    push_services services;
    size_t turn; /* round-robin index of the push service that sends next */
};

push_core *push_core_new(const push_core_conf *conf)
{
    push_core *core = mesh_alloc(sizeof *core);
    core->conf = *conf;
    core->zones = push_zones_new(conf->zone_dir);
    core->arena = mesh_arena_new();
    core->rand.state = conf->seed;
    core->stat = push_metrics_new();
    core->usage = mesh_tenant_usage_new();
    return core;
}

void push_core_destroy(push_core **core_p)
{
    push_core *core = *core_p;
    if (!core) {
        return;
    }
    while (core->jobs) {
        push_job *job = core->jobs;
        push_job_destroy(&job);
    }
    push_service_fini(&core->services);
    mesh_tenant_usage_destroy(&core->usage);
    push_zones_destroy(&core->zones);
    mesh_arena_destroy(&core->arena);
    push_metrics_destroy(&core->stat);
    free(core);
    *core_p = NULL;
}

/* ---- delivery results ---- */

static void close_job(push_core *core, push_job *job, mesh_time now, mesh_out *out)
{
    mesh_arena_reset(core->arena);
    push_job_respond(job, core->arena, now, out);
    mesh_tenant_usage_remove(core->usage, job->tenant, 1);
    push_job_destroy(&job);
}

/* Records a device's delivery result, and responds to the store once all devices of the job have one. If the
 * notification is deferred (PUSH_HELD), `until` is the wall-clock time of the retry. */
static void settle(push_core *core, push_notification *notification, Mesh__PushVerdict verdict, const char *reason,
                   mesh_ms until, mesh_time now, mesh_out *out)
{
    notification->result.verdict = verdict;
    notification->result.until_ms = verdict == HELD ? (uint64_t)until : 0;
    mesh_utf8_format(notification->reason, sizeof notification->reason, "%s", reason);
    push_metrics_count_result(core->stat, verdict);
    if (--notification->job->open == 0) {
        close_job(core, notification->job, now, out);
    }
}

static mesh_ms jitter(push_core *core, mesh_ms most)
{
    return (mesh_ms)mesh_rand_below(&core->rand, (uint64_t)mesh_later(most, 0) + 1);
}

/* Returns the retry time for a notification whose push service is paused: the end of the pause plus random jitter. The
 * jitter grows as the outage lasts longer. With a fixed jitter, the stores would resubmit every device's notification
 * every few minutes throughout a long outage. */
static mesh_ms after_pause(push_core *core, const push_notification *notification, mesh_time now)
{
    const push_service *service = notification->service;
    mesh_ms until = push_sender_paused_until(&service->sender, notification->owner);
    mesh_ms down = service->sender.down_at > 0 ? now.mono - service->sender.down_at : 0;
    mesh_ms spread = mesh_earlier(mesh_later(down / 4, PUSH_JITTER_MS), PUSH_JITTER_MAX_MS);
    return now.wall + mesh_later(until - now.mono, 0) + jitter(core, spread);
}

/* ---- jobs ---- */

/* Queues a notification for its push service. Returns NULL on success. Otherwise returns the reason and sets *until to
 * the retry time, or to 0 for no retry. */
static const char *queue(push_core *core, push_notification *notification, const Mesh__PushDevice *device,
                         mesh_time now, mesh_ms *until)
{
    char name[PUSH_SENDER_NAME_MAX + 1];
    const char *wrong = push_target_sender(device->target, core->conf.apns_apps ? core->conf.apns_apps : "", name);
    *until = 0;
    if (wrong) {
        return wrong;
    }
    if (!core->conf.has[device->target->platform]) {
        *until = now.wall + PUSH_PAUSE_MS + jitter(core, PUSH_JITTER_MAX_MS);
        return "no key for this platform";
    }
    const bool is_exempt = mesh_tenant_usage_is_exempt(core->usage, notification->owner.tenant, PUSH_JOBS_MAX);
    const size_t places = PUSH_SENDERS_MAX + (is_exempt ? PUSH_SENDERS_RESERVED : 0);
    push_service *service = push_service_get(&core->services, name, device->target->platform, places, now);
    if (!service) {
        *until = now.wall + PUSH_BUSY_MS;
        return "busy";
    }
    if (now.mono < push_sender_paused_until(&service->sender, notification->owner)) {
        notification->service = service;
        *until = after_pause(core, notification, now);
        return service->why;
    }
    push_service_put(service, notification);
    return NULL;
}

static bool can_afford(const push_notification *notification, uint32_t messages)
{
    return push_policy_affordable_at(notification->refilled_at, messages) <= notification->decided_at;
}

/* An FCM notification message is collapsible even without a key, so a round of them must fit into the budget. It also
 * leaves one message for each round that can follow before the backoff. Returns false if the round must wait. */
static bool plan_round(const push_core *core, push_notification *notification, const Mesh__PushJob *message,
                       const Mesh__PushDevice *device)
{
    mesh_ms wall = notification->decided_at;
    if (!device->target || device->target->platform == MESH__PUSH_PLATFORM__PUSH_APNS) {
        return true;
    }
    notification->refilled_at = push_policy_refilled_at(device, wall);
    if (device->target->platform != FCM || core->conf.fcm_data_only || !push_policy_is_per_chat(message)) {
        return true;
    }
    uint32_t chats = 0;
    const Mesh__PushChat *chat;
    for (uint64_t at = device->notified_upto; (chat = push_policy_next_chat(message, at, core->conf.ttl, wall).last);
         chats++) {
        at = chat->inbox_seq;
    }
    notification->combined = chats > 1 && !can_afford(notification, chats + PUSH_IGNORED);
    return can_afford(notification, 1);
}

static void begin(push_core *core, push_notification *notification, const Mesh__PushJob *message,
                  const Mesh__PushDevice *device, mesh_time now, mesh_out *out)
{
    push_count count = push_policy_count(message, now.wall);
    const push_zone *zone = push_zones_get(core->zones, message->wishes ? message->wishes->zone : "");
    push_verdict verdict = push_policy_device(message, &count, device, zone, core->conf.ttl, now.wall);
    if (verdict.verdict != SENT) {
        settle(core, notification, verdict.verdict, verdict.reason, verdict.until, now, out);
        return;
    }
    notification->owner = mesh_fair_queue_owner(message->user, message->user);
    notification->queued_at = now.mono;
    notification->decided_at = now.wall;
    notification->sent_upto = device->notified_upto;
    notification->expires_at = count.newest + core->conf.ttl;
    notification->failures = device->failures;
    notification->context.registered_ms = device->registered_ms;
    notification->context.refusals = device->refusals;
    notification->context.refused_since_ms = device->refused_since_ms;
    if (!plan_round(core, notification, message, device)) {
        settle(core, notification, HELD, "FCM budget", push_policy_affordable_at(notification->refilled_at, 1), now,
               out);
        return;
    }
    mesh_ms until;
    const char *why = queue(core, notification, device, now, &until);
    if (why) {
        settle(core, notification, until > 0 ? HELD : DROPPED, why, until, now, out);
    }
}

void push_core_job(push_core *core, mesh_peer from, const Mesh__Msg *msg, mesh_slice packed, mesh_time now,
                   mesh_out *out)
{
    const Mesh__PushJob *message = msg->push_job;
    if (message->n_devices > PUSH_DEVICES_MAX) {
        mesh_log(MESH_WARN, "push_job_malformed", "devices=%zu", message->n_devices);
        return;
    }
    const uint64_t tenant = mesh_suspects_tenant(message->user);
    const bool is_full = !mesh_tenant_usage_has_room(core->usage, tenant, PUSH_JOBS_MAX);
    const char *closed = core->stopping ? "node stops" : is_full ? "busy" : NULL;
    push_job *job = push_job_new(&core->jobs, from, packed, message->n_devices);
    job->tenant = tenant;
    mesh_tenant_usage_add(core->usage, tenant, 1);
    job->open++; /* Count one extra pending result. Otherwise settle could free the job before this loop ends. */
    for (size_t i = 0; i < job->n; i++) {
        if (closed) {
            settle(core, &job->notifications[i], HELD, closed, now.wall + PUSH_BUSY_MS, now, out);
        } else {
            begin(core, &job->notifications[i], message, message->devices[i], now, out);
        }
    }
    if (--job->open == 0) {
        close_job(core, job, now, out);
    }
}

void push_core_down(push_core *core, mesh_peer store)
{
    for (push_job *job = core->jobs; job; job = job->next) {
        job->from = job->from == store ? MESH_NO_PEER : job->from;
    }
}

/* ---- requests ---- */

/* Returns true if an FCM access token must be fetched now, and fills in `task` with the token request. All
 * notifications queued for the service share one token. */
static bool next_access_task(push_service *service, mesh_time now, push_task *task)
{
    if (service->sender.platform != FCM || service->fetching || TAILQ_EMPTY(&service->queue) ||
        now.mono < service->fetch_at) {
        return false;
    }
    service->fetching = true;
    *task =
        (push_task){ &service->access, FCM, service->sender.name, service->sender.renewed_at, NULL, { .badge = 0 } };
    return true;
}

/* Selects the messages for the device's next request. Chats go oldest first, so that the newest ends up on top. */
static push_count take_messages(const push_core *core, push_notification *notification, const Mesh__PushJob *message)
{
    mesh_ms ttl = core->conf.ttl, wall = notification->decided_at;
    if (!push_policy_is_per_chat(message)) {
        return push_policy_count(message, wall);
    }
    push_count count = push_policy_next_chat(message, notification->sent_upto, ttl, wall);
    notification->sent_upto = count.last->inbox_seq;
    notification->more_chats = push_policy_next_chat(message, notification->sent_upto, ttl, wall).last != NULL;
    return count;
}

static bool next_notification_task(push_core *core, push_service *service, mesh_time now, push_task *task)
{
    bool access = service->sender.platform != FCM || now.mono < service->access_ends_at;
    push_notification *notification = access ? push_service_start(service, now.mono) : NULL;
    if (!notification) {
        return false;
    }
    mesh_arena_reset(core->arena);
    Mesh__PushJob *message = push_job_read(notification->job, core->arena)->push_job;
    message->per_chat = message->per_chat && !notification->combined;
    const Mesh__PushDevice *device = message->devices[notification - notification->job->notifications];
    push_count count = take_messages(core, notification, message);
    *task =
        (push_task){ notification,  service->sender.platform, service->sender.name, service->sender.renewed_at, device,
                     { .badge = 0 } };
    push_payload_build(message, &count, device, core->conf.styles, core->conf.previews, core->conf.ttl,
                       notification->decided_at, &task->payload);
    if (core->conf.cluster != NULL && mesh_conf_in_family(core->conf.cluster, message->user)) {
        memcpy(task->payload.tenant, message->user, strcspn(message->user, "/"));
    }
    task->payload.over_budget = !can_afford(notification, 1);
    return true;
}

bool push_core_next(push_core *core, mesh_time now, push_task *task)
{
    for (size_t tried = 0; tried < core->services.n; tried++) {
        push_service *service = core->services.all[core->turn % core->services.n];
        if (next_access_task(service, now, task) || next_notification_task(core, service, now, task)) {
            return true;
        }
        core->turn++;
    }
    return false;
}

/* ---- responses ---- */

static bool is_paused(const push_service *service, uint64_t tenant, mesh_time now)
{
    return push_sender_paused(&service->sender, now.mono) ||
           now.mono < mesh_breaker_paused_until(service->sender.breaker, tenant);
}

/* Returns the queued notifications of a paused tenant to their stores. */
static void defer_tenant(push_core *core, push_service *service, uint64_t tenant, mesh_time now, mesh_out *out)
{
    for (push_notification *queued; (queued = mesh_fair_queue_next_of(service->shares, tenant)) != NULL;) {
        push_service_take(service, queued);
        settle(core, queued, HELD, service->why, after_pause(core, queued, now), now, out);
    }
}

static void log_service_error(const push_service *service, uint64_t tenant, const push_response *response,
                              mesh_time now)
{
    if (response->rate_action == PUSH_PAUSE && (response->affects_all || is_paused(service, tenant, now))) {
        mesh_log(MESH_ERROR, "push_paused", "sender=%s reason=%s", service->sender.name, response->reason);
    } else if (response->flags & (PUSH_OUR_FAULT | PUSH_CONFIG_FAULT)) {
        mesh_log(MESH_WARN, "push_refused", "sender=%s reason=%s", service->sender.name, response->reason);
    }
}

/* Returns the retry delay, with jitter. The delay grows exponentially with the number of consecutive failures of the
 * push service. */
static mesh_ms retry_delay(push_core *core, const push_service *service, const push_response *response)
{
    mesh_ms middle = response->wait_min + (response->wait_max - response->wait_min) / 2;
    mesh_ms least = mesh_backoff(response->wait_min, middle, mesh_min(service->sender.failures, 4));
    return least + jitter(core, mesh_earlier(response->wait_max - least, mesh_later(least / 2, 1000)));
}

/* Reports a failure that the device may have caused, and returns its earliest retry time. The store counts these
 * failures, because the sender's count ends with the success of any other device. */
static mesh_ms back_off_device(push_core *core, push_notification *notification, const push_response *response,
                               mesh_time now)
{
    if (response->affects_all) {
        return 0;
    }
    notification->result.failed = true;
    notification->result.until_new_message = !response->throttled;
    if (notification->failures == 0) {
        return 0;
    }
    const mesh_ms first = mesh_later(response->wait_min, PUSH_BUSY_MS);
    return now.wall + mesh_backoff(first + jitter(core, first / 2), PUSH_RETRY_MAX_MS, notification->failures);
}

/* Each app has its own sender, but all of them share the connections to APNs. */
static void renew_apns_connections(push_core *core, mesh_ms now)
{
    for (size_t i = 0; i < core->services.n; i++) {
        push_sender *sender = &core->services.all[i]->sender;
        if (sender->platform == MESH__PUSH_PLATFORM__PUSH_APNS) {
            sender->renewed_at = now;
        }
    }
}

static void settle_answered(push_core *core, push_notification *notification, const push_response *response,
                            mesh_time now, mesh_out *out)
{
    Mesh__PushVerdict verdict = HELD;
    mesh_ms until = 0;
    if (response->outcome == PUSH_ACCEPTED && notification->refilled_at != 0 && can_afford(notification, 1)) {
        notification->refilled_at += PUSH_REFILL_MS;
        notification->result.refilled_ms = (uint64_t)notification->refilled_at;
    }
    if (response->outcome == PUSH_ACCEPTED && notification->more_chats) {
        notification->queued_at = now.mono;
        push_service_put(notification->service, notification);
        return;
    }
    if (response->outcome == PUSH_ACCEPTED) {
        verdict = SENT;
    } else if (response->outcome == PUSH_RETRY) {
        until = now.wall + retry_delay(core, notification->service, response);
    } else if (response->outcome == PUSH_AFTER_PAUSE) {
        until = after_pause(core, notification, now);
    } else {
        verdict = response->remove_registration ? REMOVED : DROPPED;
    }
    if (verdict == HELD) {
        until = mesh_later(until, back_off_device(core, notification, response, now));
    }
    notification->result.refused = response->refused;
    settle(core, notification, verdict, response->reason, until, now, out);
}

/* Handles the response to an FCM access token request. `lifetime` is the token's lifetime in milliseconds. If it is 0,
 * the lifetime is unknown and the token is used until FCM rejects it. */
static void handle_access_response(push_core *core, push_service *service, const push_response *response,
                                   mesh_ms lifetime, mesh_time now)
{
    service->fetching = false;
    if (response->outcome == PUSH_ACCEPTED) {
        service->access_ends_at = lifetime > 0 ? now.mono + lifetime : MESH_NEVER;
        service->fetch_at =
            lifetime > 0 ? now.mono + mesh_later(lifetime - PUSH_ACCESS_EARLY_MS, lifetime / 2) : MESH_NEVER;
        service->access_received_at = now.mono;
        service->sender.failures = 0;
        return;
    }
    service->fetch_at =
        now.mono + (response->outcome == PUSH_RETRY ? retry_delay(core, service, response) : PUSH_PAUSE_MS);
    service->sender.failures++;
    /* The token request failed. Pause the service until the next attempt only if the current access token has
     * expired. Otherwise notifications can still be sent with the current token. */
    if (now.mono >= service->access_ends_at) {
        service->sender.paused_until = service->fetch_at;
    }
}

bool push_core_is_access(const void *ticket)
{
    return ((const push_notification *)ticket)->job == NULL;
}

static void classify_response(push_core *core, push_notification *notification, const mesh_http_reply *reply,
                              mesh_time now, push_response *response)
{
    push_service *service = notification->service;
    push_response_context *context = &notification->context;
    context->platform = service->sender.platform;
    context->credentials = notification->job == NULL;
    context->accepted_lately = push_sender_accepted_lately(&service->sender, now.mono);
    context->token_age = now.mono - reply->token_at;
    context->ttl = notification->expires_at - now.wall;
    context->wall = now.wall;
    push_response_read(reply, context, response);
    push_metrics_count_response(core->stat, service->sender.platform, response->reason);
    if (response->outcome != PUSH_ACCEPTED) {
        memcpy(service->why, response->reason, sizeof service->why);
    }
}

unsigned push_core_answered(push_core *core, void *ticket, const mesh_http_reply *reply, mesh_ms lifetime,
                            mesh_time now, mesh_out *out)
{
    push_notification *notification = ticket;
    push_service *service = notification->service;
    push_response response;
    classify_response(core, notification, reply, now, &response);
    if (!notification->job) {
        handle_access_response(core, service, &response, lifetime, now);
        log_service_error(service, MESH_BREAKER_ALL, &response, now);
        return 0;
    }
    push_service_finish(service, notification);
    const mesh_fair_owner owner = notification->owner;
    push_sender_record(&service->sender, owner, mesh_fair_queue_has_tenants(service->shares, now.mono), &response,
                       now.mono);
    if ((response.flags & PUSH_NEW_CONNECTION) && service->sender.platform == MESH__PUSH_PLATFORM__PUSH_APNS) {
        renew_apns_connections(core, now.mono);
    }
    log_service_error(service, owner.tenant, &response, now);
    if ((response.flags & PUSH_NEW_TOKEN) && reply->token_at >= service->access_received_at) {
        /* The rejected access token is still the current one, so discard it and fetch a new one immediately. */
        service->access_ends_at = 0;
        service->fetch_at = 0;
    }
    settle_answered(core, notification, &response, now, out);
    if (is_paused(service, owner.tenant, now)) {
        defer_tenant(core, service, owner.tenant, now, out);
    }
    return response.flags;
}

void push_core_request_failed(push_core *core, void *ticket, const char *why, mesh_time now, mesh_out *out)
{
    push_notification *notification = ticket;
    push_service *service = notification->service;
    if (!notification->job) {
        const push_response response = { .outcome = PUSH_AFTER_PAUSE };
        mesh_utf8_format(service->why, sizeof service->why, "%s", why);
        handle_access_response(core, service, &response, 0, now);
        return;
    }
    push_service_finish(service, notification);
    settle(core, notification, DROPPED, why, 0, now, out);
}

/* ---- timers ---- */

static bool is_stale(const push_core *core, const push_notification *notification, mesh_time now)
{
    return core->stopping || notification->job->from == MESH_NO_PEER ||
           notification->queued_at + PUSH_STALE_MS <= now.mono;
}

mesh_ms push_core_turn(push_core *core, mesh_time now, mesh_out *out)
{
    mesh_ms next = MESH_NEVER;
    for (size_t i = 0; i < core->services.n; i++) {
        push_service *service = core->services.all[i];
        bool paused = push_sender_paused(&service->sender, now.mono);
        push_notification *first;
        while ((first = TAILQ_FIRST(&service->queue)) != NULL && (paused || is_stale(core, first, now))) {
            mesh_ms until = paused ? after_pause(core, first, now) : now.wall;
            push_service_take(service, first);
            settle(core, first, HELD, paused ? service->why : "waited", until, now, out);
        }
        if (first) {
            next = mesh_earlier(next, first->queued_at + PUSH_STALE_MS);
        }
    }
    return next;
}

void push_core_stop(push_core *core)
{
    core->stopping = true;
}

bool push_core_is_idle(const push_core *core)
{
    return core->jobs == NULL;
}

void push_core_print_stats(const push_core *core, const char *node, mesh_buf *out)
{
    size_t in_flight[PUSH_PLATFORMS] = { 0 }, paused[PUSH_PLATFORMS] = { 0 };
    for (size_t i = 0; i < core->services.n; i++) {
        const push_sender *sender = &core->services.all[i]->sender;
        in_flight[sender->platform] += mesh_tenant_usage_total(core->services.all[i]->in_flight);
        paused[sender->platform] += sender->paused_until > 0 || sender->down_at > 0;
    }
    push_metrics_print(core->stat, node, mesh_tenant_usage_total(core->usage), in_flight, paused, out);
}
