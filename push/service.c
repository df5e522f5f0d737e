/* Notification queues, one per push service. */
#include "push/service.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/alloc.h"

static bool is_idle(const push_service *service)
{
    return !service->first && service->sender.in_flight == 0 && !service->fetching;
}

/* Returns the table index for a new push service. Uses the next free index or, if the table is full, the index of the
 * least recently used idle service. Returns PUSH_SENDERS_MAX if the table is full and no service is idle. */
static size_t find_place(const push_services *services)
{
    size_t place = services->n;
    for (size_t i = 0; services->n == PUSH_SENDERS_MAX && i < services->n; i++) {
        const push_service *service = services->all[i];
        if (is_idle(service) &&
            (place == services->n || service->sender.used_at < services->all[place]->sender.used_at)) {
            place = i;
        }
    }
    return place;
}

push_service *push_service_get(push_services *services, const char *name, Mesh__PushPlatform platform, mesh_time now)
{
    for (size_t i = 0; i < services->n; i++) {
        if (strcmp(services->all[i]->sender.name, name) == 0) {
            return services->all[i];
        }
    }
    size_t place = find_place(services);
    if (place == PUSH_SENDERS_MAX) {
        return NULL;
    }
    push_service *service = mesh_alloc(sizeof *service);
    push_sender_init(&service->sender, name, platform, now.mono);
    service->last = &service->first;
    service->access.service = service;
    free(services->all[place]);
    services->all[place] = service;
    services->n += place == services->n;
    return service;
}

void push_service_fini(push_services *services)
{
    for (size_t i = 0; i < services->n; i++) {
        free(services->all[i]);
    }
    services->n = 0;
}

void push_service_put(push_service *service, push_notification *notification)
{
    notification->service = service;
    notification->next = NULL;
    *service->last = notification;
    service->last = &notification->next;
}

/* Removes the first notification that is not for `user`. Returns NULL if there is none. */
static push_notification *take_except(push_service *service, uint64_t user)
{
    push_notification **link = &service->first;
    while (*link && (*link)->user == user) {
        link = &(*link)->next;
    }
    push_notification *notification = *link;
    if (notification) {
        *link = notification->next;
        service->last = *link ? service->last : link;
    }
    return notification;
}

push_notification *push_service_take(push_service *service)
{
    return take_except(service, 0);
}

push_notification *push_service_start(push_service *service, mesh_ms now)
{
    push_sender *sender = &service->sender;
    push_notification *notification = NULL;
    if (push_sender_paused(sender, now)) {
        return NULL;
    }
    bool has_spare = sender->platform == MESH__PUSH_PLATFORM__PUSH_WEB && sender->in_flight < PUSH_WEB_WINDOW_MAX;
    if (sender->in_flight < sender->window + (has_spare && service->spare ? 1 : 0)) {
        notification = take_except(service, service->spare ? service->spare->user : 0);
        service->last_user = notification ? notification->user : service->last_user;
    } else if (has_spare && !service->spare) {
        service->spare = notification = take_except(service, service->last_user);
    }
    if (notification) {
        sender->in_flight++;
        sender->used_at = now;
    }
    return notification;
}

void push_service_finish(push_service *service, const push_notification *notification)
{
    service->sender.in_flight--;
    service->spare = service->spare == notification ? NULL : service->spare;
}
