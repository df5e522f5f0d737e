/* store/batch.h: writes on their way into the log. An entry of the batch is first open (messages are added to it), then
 * submitted, then committed. For each message it remembers who waits for the answer. */
#ifndef STORE_BATCH_H
#define STORE_BATCH_H

#include "mesh/clock.h"
#include "mesh/conf/conf.h"
#include "mesh/wire.h"

#define STORE_ENTRY_SOFT_MAX (256u * 1024)  /* bytes of a log entry; a larger message is alone in one */
#define STORE_BATCH_MAX (16u * 1024 * 1024) /* bytes not submitted yet; beyond: FAULT_BUSY */

typedef struct store_batch store_batch;

typedef struct store_waiter {
    mesh_peer from; /* MESH_NO_PEER: nobody waits */
    uint64_t corr;  /* of the request */
    mesh_ms until;  /* then its sender has given it up; MESH_NEVER: it never does */
    size_t more;    /* messages that it brings beyond the first: a send_many */
} store_waiter;

typedef struct store_batch_entry {
    mesh_buf payload; /* stamp, then a frame */
    size_t n, cap;
    size_t more;           /* as in store_waiter, of all together */
    store_waiter *waiters; /* by position in the frame */
} store_batch_entry;

store_batch *store_batch_new(void);
void store_batch_destroy(store_batch **batch_p);

/* Add a packed message to the newest open entry, or to a new one when that is full. */
void store_batch_put(store_batch *batch, store_waiter waiter, mesh_slice packed);
size_t store_batch_bytes(const store_batch *batch); /* of messages not submitted yet */
bool store_batch_waits(const store_batch *batch);   /* there is an open entry */
bool store_batch_empty(const store_batch *batch);   /* there is neither an open nor a submitted entry */

/* Take the messages that were given up out of the oldest open entry, and the entry too when it has no others, and so on
 * until an entry has some. Returns how many messages are gone. */
size_t store_batch_expire(store_batch *batch, mesh_ms now);
/* Mark the oldest open entry as submitted. Returns its payload with the stamp, borrowed until it is committed. */
mesh_slice store_batch_submit(store_batch *batch, mesh_ms wall);
/* The entry submitted last was refused: it is the oldest open one again. */
void store_batch_recall(store_batch *batch);
/* Take out the oldest open entry; it is never submitted. Yours until store_batch_done; NULL: there is none. */
store_batch_entry *store_batch_drop(store_batch *batch);
/* Take out the oldest submitted entry, which is committed. Yours until store_batch_done; NULL: there is none. */
store_batch_entry *store_batch_committed(store_batch *batch);
void store_batch_done(store_batch *batch, store_batch_entry *entry);
void store_batch_forget(store_batch *batch, mesh_peer peer); /* the peer waits for no answer any more */

#endif
