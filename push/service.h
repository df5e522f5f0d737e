/* The state of each push service: its notification queue and its flow control. Internal to push/core.c. */
#ifndef PUSH_SERVICE_H
#define PUSH_SERVICE_H

#include "mesh/fairness/tenant_usage.h"
#include "push/job.h"
#include "push/sender.h"

typedef struct push_service {
    push_sender sender;
    TAILQ_HEAD(, push_notification) queue; /* oldest first */
    mesh_fair_queue *shares;               /* the queued notifications and those in flight */
    mesh_tenant_usage *in_flight;
    char why[PUSH_REASON_MAX + 1];  /* the last error; reported as the reason while the service is paused */
    uint64_t last_user;             /* recipient of the last request within the window */
    const push_notification *spare; /* the request in flight beyond the window, or NULL */
    /* FCM only: access token state. Times are monotonic. */
    /* A dummy notification that is never sent. A pointer to it identifies the access token request, as
     * push_task.ticket. */
    push_notification access;
    bool fetching;
    mesh_ms access_received_at, access_ends_at, fetch_at;
} push_service;

typedef struct push_services {
    push_service *all[PUSH_SENDERS_MAX + PUSH_SENDERS_RESERVED];
    size_t n;
} push_services;

/* Finds or creates the state of a push service. If the table is full, evicts the least recently used idle service.
 * Returns NULL if the first `places` services are all busy. */
push_service *push_service_get(push_services *services, const char *name, Mesh__PushPlatform platform, size_t places,
                               mesh_time now);
void push_service_fini(push_services *services);
void push_service_put(push_service *service, push_notification *notification);  /* appends to the queue */
void push_service_take(push_service *service, push_notification *notification); /* removes it from the queue */
/* Removes and returns the next notification that may be sent now, or returns NULL. One user's stalled Web Push
 * endpoints could fill the window, so one request for another user may exceed it. Tenants take turns, and the
 * requests of the largest one do not count against much smaller ones (mesh/fairness/tenant_usage.h). */
push_notification *push_service_start(push_service *service, mesh_ms now);
void push_service_finish(push_service *service, push_notification *notification); /* its request has ended */

#endif
