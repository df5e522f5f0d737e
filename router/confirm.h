/* Confirms deliveries to the stores. No client waits for a confirmation; it only lets the store delete an outbox row.
 * It therefore waits briefly for another message to the same store, which saves a frame and a wake-up. */
#ifndef ROUTER_CONFIRM_H
#define ROUTER_CONFIRM_H

#include "router/state.h"

#define ROUTER_CONFIRM_DELAY_MS 10 /* maximum time for which a confirmation waits */
/* The confirmations for one store leave once they reach this number, or once their deliveries reach this size. Both
 * are far below the store's limits on unconfirmed deliveries. */
#define ROUTER_CONFIRM_MAX 64
#define ROUTER_CONFIRM_BYTES (256u * 1024)

struct router_confirmations *router_confirm_new(const mesh_conf *conf); /* release with free */
/* Queues the confirmation of a successful delivery, whose packed size is `size`. */
void router_confirm_put(const mesh_turn *turn, router_core *core, mesh_peer store, const Mesh__Deliver *deliver,
                        size_t size);
/* Drops the confirmations for a store whose link went down. The store repeats those deliveries. */
void router_confirm_down(router_core *core, mesh_peer store);
/* Sends the confirmations that are due or can join a frame. Call last in a turn. Returns the next deadline. */
mesh_ms router_confirm_turn(const mesh_turn *turn, router_core *core);

#endif
