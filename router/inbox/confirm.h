/* Confirms deliveries to the stores. A store keeps each delivery in its outbox until the router confirms the delivery.
 * No client waits for a confirmation, so the router delays it briefly and tries to send it together with another
 * message to the same store. This saves a network frame and a wake-up of the store. */
#ifndef ROUTER_CONFIRM_H
#define ROUTER_CONFIRM_H

#include "router/state/state.h"

#define ROUTER_CONFIRM_DELAY_MS 10 /* maximum time for which a confirmation waits */
/* The router sends a store's waiting confirmations immediately once there are ROUTER_CONFIRM_MAX of them, or once
 * their deliveries total ROUTER_CONFIRM_BYTES. Both values are far below the store's limits on unconfirmed
 * deliveries. */
#define ROUTER_CONFIRM_MAX 64
#define ROUTER_CONFIRM_BYTES (256u * 1024)

struct router_confirmations *router_confirm_new(const mesh_conf *conf); /* release with free */
/* Queues the Delivered response that tells `store` that its delivery succeeded. `size` is the packed size of
 * `deliver`. */
void router_confirm_put(const mesh_turn *turn, router_core *core, mesh_peer store, const Mesh__Deliver *deliver,
                        size_t size);
/* Drops the confirmations for a store whose link went down. The store repeats those deliveries. */
void router_confirm_down(router_core *core, mesh_peer store);
/* Sends the confirmations that are due. Also sends a store's confirmations early if another message to that store is
 * being sent anyway. Call this function last in an event loop iteration. Returns the next deadline. */
mesh_ms router_confirm_turn(const mesh_turn *turn, router_core *core);

#endif
