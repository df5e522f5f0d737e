/* The leader's checks of who owns the cold store (mesh/msg/owner.h). One runs after the election, before each pass, and
 * every STORE_OWNERSHIP_RENEW_MS. It leaves its result in cx->ownership.
 *
 * A trial cluster notices an outage, but never owns or disputes the store. */
#ifndef STORE_COLD_OWNER_H
#define STORE_COLD_OWNER_H

#include "store/cold/context.h"

#define STORE_COLD_OWNER_RETRY_MS 10000 /* interval between checks while the cold store fails */
#define STORE_COLD_OWNER_SEARCHES 32    /* segments that are looked for before the first claim */

typedef struct store_cold_owner_wish { /* what an operator's command adds to a check */
    bool test;                         /* put, get and delete a test object */
    bool adopt, force, fence;          /* adopt the cold store, and on shard 0 the file store */
} store_cold_owner_wish;

typedef struct store_cold_owner store_cold_owner;

store_cold_owner *store_cold_owner_new(store_cold_context *cx); /* cx is borrowed; release the result with free() */
/* Asks for a check that starts after this call. */
void store_cold_owner_request(store_cold_owner *owner, store_cold_owner_wish wish);
bool store_cold_owner_is_busy(const store_cold_owner *owner); /* a requested check has not finished */
/* Returns why the last check found an outage or could not grant its wish, or "". */
const char *store_cold_owner_error(const store_cold_owner *owner);
void store_cold_owner_verdict(store_cold_owner *owner, const Mesh__OwnerVerdict *verdict);
/* Call both in each turn, and read the result of a check between them, because the second may start the next check. It
 * returns the next deadline. */
void store_cold_owner_receive(store_cold_owner *owner);
mesh_ms store_cold_owner_turn(store_cold_owner *owner);

#endif
