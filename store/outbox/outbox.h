/* The transactional outbox: delivers each committed chat entry to the inbox of every member (fan-out).
 *
 * Each Raft log entry writes one outbox row that lists the items to deliver, as (chat, seq) pairs. Once all of them are
 * delivered, an OutboxDone message in the log deletes the row.
 *
 * Recipients are grouped by route. A route is a pair: the recipient's router, and the shard that stores the recipient's
 * inbox. A route delivers each tenant's items in log order. A new item is sent immediately if possible. Otherwise only
 * its ID is kept in memory, and the item is read from its row later. A delivery is "open" from when it is sent until it
 * is acknowledged.
 *
 * The outbox may safely retry, delay or duplicate a delivery. The inbox itself ensures that each entry is appended once
 * and in order, by checking the delivery's `prev`, the seq of the entry that must precede it.
 *
 * Flow control. A blocked route does not delay the others:
 *   - While a router is down, all deliveries on its routes wait.
 *   - While a router has STORE_OUTBOX_FLIGHT_MAX bytes in flight, further deliveries to it wait.
 *   - A route without an acknowledgement for STORE_OUTBOX_STALL_MS is stalled. It keeps only STORE_OUTBOX_PROBES
 *     deliveries open and retries them with backoff. Once it recovers, it regains full speed in a few round trips.
 *
 * Failure handling:
 *   - No response, or the router is busy: retry with exponential backoff.
 *   - The inbox reports a gap: if an older delivery of the chat is still open, it will fill the gap. Otherwise, send
 *     the missing entries and then repeat the delivery.
 *   - The inbox's shard skips a recipient because of a bad row: repeat the delivery until the row is repaired, or until
 *     a later entry of the chat is due to that recipient.
 *   - A router crashes or users move: the users' new route takes over the old route's pending deliveries.
 *   - This store crashes: the next leader reloads all rows. It skips an item for a user whose inbox is in this shard
 *     and already has a later entry of the chat, because the delivery of that later entry is enough. An inbox in
 *     another shard that already has the entry reports a duplicate (APPEND_DUP). */
#ifndef STORE_OUTBOX_H
#define STORE_OUTBOX_H

#include "mesh/base/clock.h"
#include "mesh/msg/out.h"
#include "store/apply/model/fsm_state.h"

/* Once this many items are pending, requests to send a message fail with FAULT_BUSY. This also bounds the number of
 * item IDs queued in memory. */
#define STORE_OUTBOX_BACKLOG_MAX 1000000
#define STORE_OUTBOX_FLIGHT_MAX (8u * 1024 * 1024) /* delivery bytes in flight per router */
#define STORE_OUTBOX_OPEN_MAX 16384                /* maximum unacknowledged deliveries per route (the window) */
/* Initial limit of unacknowledged deliveries to one shard through a router that has just connected. Each
 * acknowledgement raises the limit by one. */
#define STORE_OUTBOX_START 256
/* Maximum unacknowledged deliveries on a stalled route. A route is stalled after STORE_OUTBOX_STALL_MS without an
 * acknowledgement. */
#define STORE_OUTBOX_PROBES 4
#define STORE_OUTBOX_STALL_MS 1500
/* A shorter stall timeout, used when unacknowledged deliveries to one shard may be blocking deliveries to other shards.
 * That is the case when their common router has STORE_OUTBOX_FLIGHT_MAX bytes in flight, and items for the other shards
 * are waiting to be sent. */
#define STORE_OUTBOX_STALL_FULL_MS 500
/* Initial response timeout of a delivery. It doubles with each retry, up to 8 times this value. */
#define STORE_RESEND_MS 1000

typedef struct store_outbox store_outbox;

store_outbox *store_outbox_new(store_fsm *fsm); /* fsm is borrowed; sends nothing until started */
void store_outbox_destroy(store_outbox **ob_p);

/* Counts the pending items in the stored rows and starts delivering. Errors: MESH_CORRUPT. */
mesh_err store_outbox_start(store_outbox *ob);
/* Queues the items in fsm->pending, which the log entry at `index` has just produced. Does nothing before
 * store_outbox_start. */
void store_outbox_enqueue(store_outbox *ob, uint64_t index, mesh_time now, mesh_out *out);
/* Handles a router's response to a delivery. Ignores the response if the outbox is no longer waiting for it. */
void store_outbox_delivered(store_outbox *ob, mesh_peer from, const Mesh__Delivered *delivered, mesh_time now,
                            mesh_out *out);
void store_outbox_up(store_outbox *ob, mesh_peer router, mesh_time now, mesh_out *out);
void store_outbox_down(store_outbox *ob, mesh_peer router);
/* Call after a slot moves to another shard, which takes over the slot's pending deliveries. Deliveries that were sent
 * but not acknowledged are dropped immediately. Unsent deliveries are dropped when they reach the front of their
 * queue. */
void store_outbox_slots(store_outbox *ob);
void store_outbox_ring(store_outbox *ob, mesh_time now, mesh_out *out); /* fsm->ring changed */
/* Loads rows, sends queued deliveries and retries those that are due. Returns the next deadline. */
mesh_ms store_outbox_turn(store_outbox *ob, mesh_time now, mesh_out *out);

/* Removes up to max rows from the list of fully delivered outbox rows, and writes their log indexes to `indexes`.
 * Returns the number written. */
size_t store_outbox_take_done(store_outbox *ob, uint64_t *indexes, size_t max);
size_t store_outbox_done(const store_outbox *ob);
uint64_t store_outbox_items(const store_outbox *ob); /* number of pending items */
/* Returns true if `shard` has confirmed all notices for it from the log entries up to `index`, except those that wait
 * for the repair of a bad row. */
bool store_outbox_has_sent_notices(const store_outbox *ob, uint32_t shard, uint64_t index);

#endif
