/* Notification queues, one per push service. */
#include "push/service.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"

static bool is_idle(const push_service *service)
{
    return TAILQ_EMPTY(&service->queue) && mesh_tenant_usage_total(service->in_flight) == 0 && !service->fetching;
}

/* Returns the table index for a new push service. Uses the next free index or, if the table is full, the index of the
 * least recently used idle service. Returns `places` if the table is full and no service is idle. */
static size_t find_place(const push_services *services, size_t places)
{
    if (services->n < places) {
        return services->n;
    }
    size_t place = places;
    for (size_t i = 0; i < places; i++) {
        const push_service *service = services->all[i];
        if (is_idle(service) && (place == places || service->sender.used_at < services->all[place]->sender.used_at)) {
            place = i;
        }
    }
    return place;
}

static void destroy(push_service *service)
{
    if (service != NULL) {
        push_sender_fini(&service->sender);
        mesh_fair_queue_destroy(&service->shares);
        mesh_tenant_usage_destroy(&service->in_flight);
        free(service);
    }
}

push_service *push_service_get(push_services *services, const char *name, Mesh__PushPlatform platform, size_t places,
                               mesh_time now)
{
    for (size_t i = 0; i < services->n; i++) {
        if (strcmp(services->all[i]->sender.name, name) == 0) {
            return services->all[i];
        }
    }
    size_t place = find_place(services, places);
    if (place == places) {
        return NULL;
    }
    push_service *service = mesh_alloc(sizeof *service);
    push_sender_init(&service->sender, name, platform, now.mono);
    TAILQ_INIT(&service->queue);
    service->shares = mesh_fair_queue_new(NULL);
    service->in_flight = mesh_tenant_usage_new();
    service->access.service = service;
    destroy(services->all[place]);
    services->all[place] = service;
    services->n += place == services->n;
    return service;
}

void push_service_fini(push_services *services)
{
    for (size_t i = 0; i < services->n; i++) {
        destroy(services->all[i]);
    }
    services->n = 0;
}

void push_service_put(push_service *service, push_notification *notification)
{
    notification->service = service;
    TAILQ_INSERT_TAIL(&service->queue, notification, queued);
    const uint64_t tenant = notification->owner.tenant;
    /* All of a tenant's notifications have one owner, so that they keep their order. */
    mesh_fair_queue_add(service->shares, &notification->share, (mesh_fair_owner){ tenant, tenant }, notification);
    mesh_fair_queue_set(&notification->share, MESH_FAIR_WAITING);
    mesh_fair_queue_note_tenant(service->shares, tenant, notification->queued_at);
}

void push_service_take(push_service *service, push_notification *notification)
{
    TAILQ_REMOVE(&service->queue, notification, queued);
    mesh_fair_queue_remove(service->shares, &notification->share);
}

/* Returns the next notification that is not for `user`, or NULL. */
static push_notification *next_except(const push_service *service, uint64_t user)
{
    push_notification *notification = mesh_fair_queue_next(service->shares);
    while (notification && notification->owner.user == user) {
        notification = mesh_fair_queue_behind(&notification->share);
    }
    return notification;
}

push_notification *push_service_start(push_service *service, mesh_ms now)
{
    push_sender *sender = &service->sender;
    push_notification *notification = NULL;
    const push_notification *next = mesh_fair_queue_next(service->shares);
    if (!next || push_sender_paused(sender, now)) {
        return NULL;
    }
    bool has_spare = sender->platform == MESH__PUSH_PLATFORM__PUSH_WEB &&
                     mesh_tenant_usage_total(service->in_flight) < PUSH_WEB_WINDOW_MAX;
    const size_t window = sender->window + (has_spare && service->spare ? 1 : 0);
    if (mesh_tenant_usage_has_room(service->in_flight, next->owner.tenant, window)) {
        notification = next_except(service, service->spare ? service->spare->owner.user : 0);
        service->last_user = notification ? notification->owner.user : service->last_user;
    } else if (has_spare && !service->spare) {
        service->spare = notification = next_except(service, service->last_user);
    }
    if (notification) {
        TAILQ_REMOVE(&service->queue, notification, queued);
        mesh_fair_queue_set(&notification->share, MESH_FAIR_RUNNING);
        mesh_tenant_usage_add(service->in_flight, notification->owner.tenant, 1);
        sender->used_at = now;
    }
    return notification;
}

void push_service_finish(push_service *service, push_notification *notification)
{
    mesh_fair_queue_remove(service->shares, &notification->share);
    mesh_tenant_usage_remove(service->in_flight, notification->owner.tenant, 1);
    service->spare = service->spare == notification ? NULL : service->spare;
}
