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

push_notification *push_service_take(push_service *service)
{
    push_notification *notification = service->first;
    service->first = notification->next;
    if (!service->first) {
        service->last = &service->first;
    }
    return notification;
}
