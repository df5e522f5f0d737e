/* Divides slots for concurrent work, and the room in a bounded queue, among tenants and then among a tenant's users.
 *
 * Nothing is reserved, so a user who is alone can use everything. Fairness comes from two choices:
 *   - A free slot goes to the tenant with the fewest running items, and within it to the user with the fewest. Equal
 *     ones take turns. A user's items start in the order in which they began to wait.
 *   - In a full queue, a new item displaces one of the tenant or user that has the most.
 *
 * A running item is never interrupted, so one user's slow items make every other user wait for a slot. A caller avoids
 * that by limiting a user's running items while mesh_fair_queue_is_shared is true, and a tenant's with
 * mesh_fair_queue_has_slot.
 *
 * The caller enforces the number of slots and of items. It embeds a mesh_fair_item in each of its own items. */
#ifndef MESH_FAIR_QUEUE_H
#define MESH_FAIR_QUEUE_H

#include <stdbool.h>
#include <sys/queue.h>

#include "mesh/base/clock.h"
#include "mesh/base/id.h"

#define MESH_FAIR_SHARED_MS 60000
#define MESH_FAIR_TENANTS_MS (3600 * 1000) /* how long a tenant counts as active */

typedef struct mesh_fair_queue mesh_fair_queue;

typedef struct mesh_fair_owner {
    uint64_t tenant, user; /* hashes; never 0 */
} mesh_fair_owner;

typedef enum mesh_fair_state {
    MESH_FAIR_IDLE,    /* takes room in the queue, but needs no slot now */
    MESH_FAIR_WAITING, /* waits for a slot */
    MESH_FAIR_RUNNING  /* has a slot */
} mesh_fair_state;

typedef struct mesh_fair_item { /* zero-initialize it; must not move while it is in a queue */
    mesh_fair_state state;
    /* private */
    void *data;
    struct mesh_fair_account *user;
    TAILQ_ENTRY(mesh_fair_item) all, waiting;
} mesh_fair_item;

/* Returns the owner for `user` in the tenant of the qualified ID `qid`. Work without a known user has the user "". */
mesh_fair_owner mesh_fair_queue_owner(const char *qid, const char *user);

mesh_fair_queue *mesh_fair_queue_new(const mesh_hash_key *key); /* key is as in mesh_table_new */
void mesh_fair_queue_destroy(mesh_fair_queue **queue_p);        /* does not access the remaining items */

/* Adds an idle item. `data` is what the functions below return for it. */
void mesh_fair_queue_add(mesh_fair_queue *queue, mesh_fair_item *item, mesh_fair_owner owner, void *data);
void mesh_fair_queue_remove(mesh_fair_queue *queue, mesh_fair_item *item); /* no effect if it is in no queue */
void mesh_fair_queue_set(mesh_fair_item *item, mesh_fair_state state);

/* Returns the waiting item that should get the next slot, or NULL. Takes time in proportion to the running items. */
void *mesh_fair_queue_next(const mesh_fair_queue *queue);
/* The same among the tenants for which `accepts` is true. It gets the number of the tenant's running items. */
typedef bool mesh_fair_filter(void *arg, uint64_t tenant, size_t running);
void *mesh_fair_queue_next_if(const mesh_fair_queue *queue, mesh_fair_filter *accepts, void *arg);
void *mesh_fair_queue_next_of(const mesh_fair_queue *queue, uint64_t tenant); /* the same within one tenant */
void *mesh_fair_queue_behind(const mesh_fair_item *item); /* the user's item that waits behind this one, or NULL */
/* Returns true if the tenant may have one of the queue's `slots`. While several tenants are active, the last quarter
 * is for those that have fewer slots than are free, so that the slow items of a few do not make the others wait. */
bool mesh_fair_queue_has_slot(const mesh_fair_queue *queue, uint64_t tenant, size_t slots, mesh_ms now);
/* Returns the item that should make room for one of `owner`, or NULL if the owner has its share. That is the newest
 * item that `can_drop` accepts, of a tenant or user that has at least two more than the owner. */
void *mesh_fair_queue_excess(const mesh_fair_queue *queue, mesh_fair_owner owner, bool (*can_drop)(const void *data));

/* Records that a user (mesh_fair_owner.user) is active. */
void mesh_fair_queue_note_user(mesh_fair_queue *queue, uint64_t user, mesh_ms now);
/* Returns true if at least two users were active in the last MESH_FAIR_SHARED_MS. */
bool mesh_fair_queue_is_shared(const mesh_fair_queue *queue, mesh_ms now);
/* The same two for tenants, and MESH_FAIR_TENANTS_MS. */
void mesh_fair_queue_note_tenant(mesh_fair_queue *queue, uint64_t tenant, mesh_ms now);
bool mesh_fair_queue_has_tenants(const mesh_fair_queue *queue, mesh_ms now);

/* These count the items of the user who owns `item`, which must be in a queue. */
size_t mesh_fair_queue_user_running(const mesh_fair_item *item);
size_t mesh_fair_queue_user_items(const mesh_fair_item *item);
size_t mesh_fair_queue_tenant_running(const mesh_fair_item *item); /* of the user's whole tenant */

size_t mesh_fair_queue_running(const mesh_fair_queue *queue);
size_t mesh_fair_queue_users(const mesh_fair_queue *queue);                               /* those that have items */
size_t mesh_fair_queue_tenant_items(const mesh_fair_queue *queue, mesh_fair_owner owner); /* in any state */

#endif
