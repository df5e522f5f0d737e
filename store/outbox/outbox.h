/* store/outbox/outbox.h: what committed entries still have to cause: each member's inbox must get them.
 *
 * One row per log entry lists its items (chat, seq); the row is deleted by OutboxDone in the log when every item is
 * delivered. Whoever gets an item is served by a route: the router that owns their slot and the shard that stores their
 * inbox. Each route delivers what it has in the order of the log: an item that was just committed goes out at once, one
 * that has to wait is an id in memory and is read from its row when its turn comes. Order and exactly-once do not rest
 * on the outbox: the inbox compares `prev`. So a delivery may go out again, late or twice.
 *
 * What waits, and for how long: the router is down -> all of the route; one router has STORE_OUTBOX_FLIGHT_MAX bytes
 * unanswered -> what comes after them; the route has confirmed nothing for STORE_OUTBOX_SICK_MS -> all but
 * STORE_OUTBOX_PROBES deliveries, which are tried later and later. Other routes do not wait for it. When it confirms
 * again, it has its full speed back after a few round trips.
 *
 * What goes wrong: no answer -> the delivery is sent again, after twice the time; the router is busy -> again, later
 * and later; a gap -> an older open delivery of the chat closes it, else the missing entries go first, then the
 * delivery again; the router died, or users moved -> their new route delivers what the old one still had to; this store
 * dies -> the next leader reads all rows again. Who is stored here and has a later entry of the chat is left out then,
 * because the delivery of the later one says all; who is stored elsewhere and has the entry answers DUP. */
#ifndef STORE_OUTBOX_H
#define STORE_OUTBOX_H

#include "mesh/clock.h"
#include "mesh/msg/out.h"
#include "store/apply/model/fsm_state.h"

#define STORE_OUTBOX_BACKLOG_MAX                                                                                       \
    1000000 /* items owed: beyond, sends are answered FAULT_BUSY; ids that wait in memory */
#define STORE_OUTBOX_FLIGHT_MAX (8u * 1024 * 1024) /* bytes of deliveries that one router has not answered */
#define STORE_OUTBOX_OPEN_MAX 16384                /* deliveries of one route that are not confirmed */
#define STORE_OUTBOX_START 256 /* the same when the router's link has just come up; each one confirmed adds one */
#define STORE_OUTBOX_PROBES 4  /* the same when the route has confirmed nothing for so long: */
#define STORE_OUTBOX_SICK_MS 1500
#define STORE_OUTBOX_SICK_FULL_MS 500 /* while other routes wait for the room it takes at its router */
#define STORE_RESEND_MS 1000          /* a delivery without answer is sent again; doubles up to 8 times this */

typedef struct store_outbox store_outbox;

store_outbox *store_outbox_new(store_fsm *fsm); /* borrowed; nothing is sent before start */
void store_outbox_destroy(store_outbox **ob_p);

/* Count what is owed and begin. Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_outbox_start(store_outbox *ob);
/* The entry of log index was applied: fsm->owed is what it owes. Before start nothing happens. */
void store_outbox_owe(store_outbox *ob, uint64_t index, mesh_time now, mesh_out *out);
/* Answers to deliveries that are not open are ignored. */
void store_outbox_delivered(store_outbox *ob, mesh_peer from, const Mesh__Delivered *delivered, mesh_time now,
                            mesh_out *out);
void store_outbox_up(store_outbox *ob, mesh_peer router, mesh_time now, mesh_out *out);
void store_outbox_down(store_outbox *ob, mesh_peer router);
/* A slot left: what is owed of its chats goes with it. What waits of them is dropped when its turn comes. */
void store_outbox_slots(store_outbox *ob);
void store_outbox_ring(store_outbox *ob, mesh_time now, mesh_out *out); /* fsm->ring changed */
/* Read rows, send what waits and what is due again. Returns the next deadline. */
mesh_ms store_outbox_turn(store_outbox *ob, mesh_time now, mesh_out *out);

/* Rows that are done since the last call: at most max log indexes. */
size_t store_outbox_take_done(store_outbox *ob, uint64_t *indexes, size_t max);
size_t store_outbox_done(const store_outbox *ob);
uint64_t store_outbox_items(const store_outbox *ob); /* owed to anybody */

#endif
