/* The in-memory state of the outbox. Private to store/outbox/.
 *
 * A Raft log entry writes one outbox row, which lists items: the chat entries to deliver. An item's ID is (Raft log
 * index << STORE_OUTBOX_ROW_SHIFT) | position in the row. A route is a pair of a router and a destination shard. A
 * delivery is an item being sent on one route. It is open from when it is first sent until it is acknowledged. */
#ifndef STORE_OUTBOX_STATE_H
#define STORE_OUTBOX_STATE_H

#include "mesh/base/table.h"
#include "mesh/fairness/fair_queue.h"
#include "store/outbox/outbox.h"
#include "store/outbox/split.h"

#define STORE_OUTBOX_ROW_SHIFT 16

/* Tracks the undelivered items of one outbox row. The row is deleted when `left` reaches 0. */
typedef struct store_outbox_row {
    uint64_t index;
    uint64_t ts_ms; /* time since which the row's items have been waiting */
    /* Number of items that are not fully delivered. While the row is loading, an extra 1 keeps it from being freed. */
    size_t left;
    uint32_t routes[]; /* for each item, the number of router and shard pairs that have yet to acknowledge it */
} store_outbox_row;

/* A stored item can hold more notices, or more erased users, than one message between nodes. It is then sent in parts,
 * each after the previous one is confirmed. The numbers index that list, and do not depend on the route. */
typedef struct store_outbox_part {
    size_t first;
    size_t next; /* where the following part starts; 0 if this is the last */
} store_outbox_part;

typedef struct store_delivery store_delivery;
struct store_delivery {
    struct {
        uint64_t item, number;
    } key; /* `number` is unique per delivery, so a late response to an older delivery of the item never matches */
    store_outbox_row *row;
    store_delivery *before, *after; /* neighbors in the route's list of open deliveries, in send order */
    size_t route;
    mesh_ms opened_at;
    size_t position;      /* the route's number of open deliveries at that time, including this one */
    mesh_fair_item share; /* valid while the route has lanes */
    uint64_t seq, trace;  /* the chat entry's seq (0 for notices), and its trace ID */
    size_t flight;        /* bytes in flight */
    mesh_ms due;          /* time of the next retry */
    mesh_ms timeout;      /* current response timeout */
    mesh_ms repeat;       /* current delay between two rounds for a skipped recipient */
    mesh_ms retry;        /* current retry delay after a rejection; 0 if none */
    /* Rises while lagging inboxes catch up, which shows that retries are making progress. It is the seq of the oldest
     * chat entry that any recipient lacked at the last gap report, or 0 if no gap was reported. */
    uint64_t reached;
    bool gap;         /* the last response reported that an inbox is missing earlier entries */
    bool is_blocked;  /* the last response reported a bad row or a lasting gap, which may need an operator */
    bool has_skipped; /* a recipient was skipped in this round of pages and parts, so another round must follow */
    bool filled;      /* the entries that the inboxes were missing have already been sent */
    /* The next two fields page through a long recipient list, in user ID order. Paging is needed because a delivery
     * that includes former members can have more recipients than one append request allows. */
    mesh_qid page_after;    /* the last recipient of the last confirmed page; empty at first */
    mesh_qid page_end;      /* the last recipient of the page in flight; empty if no page follows */
    store_outbox_part part; /* the part in flight; each part goes to all pages */
    char chat[];
};

typedef struct store_outbox_lanes store_outbox_lanes;

/* A route: one router and one destination shard. Its queue is the n item IDs that start at waiting[first], in ascending
 * order. */
typedef struct store_outbox_route {
    store_delivery *oldest, *newest; /* ends of the list of open deliveries */
    size_t n_open;
    size_t limit;     /* maximum for n_open; STORE_OUTBOX_PROBES while the route is stalled */
    mesh_ms since;    /* when the route last made progress; meaningful only while deliveries are open */
    size_t n_gaps;    /* number of open deliveries whose last response reported missing entries */
    size_t n_blocked; /* open deliveries that are blocked; they neither fill the window nor stall the route */
    uint64_t *waiting;
    size_t first, n, cap;
    store_outbox_lanes *lanes; /* older items of the busiest tenants; NULL unless tenants share a lagging route */
} store_outbox_route;

typedef struct store_outbox_router {
    bool up;
    size_t flight; /* bytes in flight across all of its routes */
} store_outbox_router;

struct store_outbox {
    store_fsm *fsm;
    bool started;
    mesh_table *rows;             /* the loaded outbox rows (store_outbox_row), by index */
    mesh_table *deliveries;       /* open deliveries, by item ID and delivery number */
    store_outbox_router *routers; /* indexed by peer */
    size_t n_routes;
    store_outbox_route *routes;
    size_t *slot_route; /* For each slot, an index into `routes`. Updated when the outbox handles a ring change. */
    size_t next_route;  /* round-robin position for sending queued items */
    size_t n_waiting;   /* total number of items in all send queues and lanes */
    size_t n_open;
    uint64_t backlog;       /* pending items, including those in rows that are not loaded */
    uint64_t unread;        /* number of stored rows that are not loaded yet */
    uint64_t next_row;      /* key (a Raft log index) of the next outbox row to load */
    store_outbox_row *part; /* the partly loaded row; loading continues at position next_item */
    size_t next_item;
    uint32_t last_number;
    mesh_ms next_due, next_stall_check;
    uint64_t *done; /* indexes of the fully delivered outbox rows, which are to be deleted */
    size_t n_done, cap_done;
    mesh_fair_queue *activity; /* has no items, and only notes the active tenants */
    store_split *split;
    mesh_buf value;
    mesh_arena *arena;     /* memory for chat entries read from the database */
    mesh_arena *row_arena; /* memory for read_row */
    uint64_t read_index;
    const Store__OutboxRow *read_row; /* the most recently read row, or NULL */
};

/* ---- outbox_row.c: reference counts and database reads ---- */

store_outbox_row *store_outbox_row_new(store_outbox *ob, uint64_t index, size_t n);
store_outbox_row *store_outbox_row_of(store_outbox *ob, uint64_t id);
/* Call once all items of a newly loaded or written outbox row are queued or sent. */
void store_outbox_row_read(store_outbox *ob, store_outbox_row *row);
/* Adds a reference to item `id` of the row. Take one for each router and shard pair that must receive the item. */
void store_outbox_hold(store_outbox_row *row, uint64_t id);
void store_outbox_release(store_outbox *ob, store_outbox_row *row, uint64_t id);
/* Call after reading an item's rows. If one could not be decoded, takes a reference that is never released, and clears
 * fsm->error. The item then stays in its row until the outbox is started again, and other items continue. */
void store_outbox_keep_if_bad(store_outbox *ob, store_outbox_row *row, uint64_t id);

/* Decodes a stored outbox row into row_arena. Errors: MESH_CORRUPT. */
mesh_err store_outbox_unpack(store_outbox *ob, uint64_t index, mesh_slice value, const Store__OutboxRow **row_p);
/* Returns the item with this ID, valid until another row is read. On corruption, returns NULL and sets fsm->error. */
const Store__OutboxItem *store_outbox_item(store_outbox *ob, uint64_t id);
/* Omits the text from *entry if it was edited after a recipient left the chat, because a former member must not see
 * later edits. The stored entry does not change. *entry may point into `arena` afterward. Errors: MESH_NOT_FOUND,
 * MESH_CORRUPT. */
mesh_err store_outbox_withhold(store_outbox *ob, mesh_arena *arena, Mesh__Entry *entry);
/* Reads a chat entry into ob->arena. Returns NULL if the entry does not exist. On corruption, returns NULL and sets
 * fsm->error. */
Mesh__Entry *store_outbox_entry(store_outbox *ob, const char *chat, uint64_t seq);
/* Narrows the entry's notices or erased users to the part that starts at part->first, and sets part->next. */
void store_outbox_narrow(Mesh__Entry *entry, store_outbox_part *part);
bool store_outbox_has_parts(const Mesh__Entry *entry); /* true if it has more than one */
/* Returns the recipients of chat entry `seq`, grouped by route (router and destination shard). For an edit or deletion,
 * they include former members whose shard may have a copy of the message (Recipient.update_only).
 *
 * `only` restricts the result to one route, or is STORE_SPLIT_ALL. `inbox_seqs` holds the entry's position in each chat
 * member's inbox, or is NULL. */
store_share *store_outbox_share(store_outbox *ob, const char *chat, uint64_t seq, size_t only,
                                const uint64_t *inbox_seqs, size_t *n_p);
/* Returns the recipients on `route` for a delayed or repeated delivery of chat entry `seq`. Omits users whose inbox is
 * on this shard and already has a later entry of the chat. Such an inbox has entry `seq` too, and the later entry has
 * its own delivery. Returns NULL if no recipient is left, or on corruption. */
store_share *store_outbox_share_again(store_outbox *ob, const char *chat, uint64_t seq, size_t route);
/* Returns true if each recipient that was skipped or has a gap is due a later entry of the chat. After the repair, that
 * entry's delivery finds the gap and fills it, so d need not stay open. */
bool store_outbox_is_superseded(store_outbox *ob, const store_delivery *d, const Mesh__Delivered *delivered);

/* ---- outbox_notices.c: items with notices for users and chats of other shards (store/apply/notice/notice.h) ---- */

/* Decodes the notices (updates for other shards, such as read receipts) of an outbox item into the arena. On
 * corruption, returns NULL and sets fsm->error. */
Mesh__Entry *store_outbox_notices(store_outbox *ob, const Store__OutboxItem *item);
/* Returns the addressee of each notice in entry->marks, grouped by router and destination shard. An addressee with
 * several notices appears once for each. */
store_share *store_outbox_share_notices(store_outbox *ob, const Mesh__Entry *entry, size_t only, size_t *n_p);
/* Notices, such as read receipts, travel in entry->marks. Returns a copy of `entry` with only the notices whose
 * addressees are on `route`, or `entry` itself if it has no notices. */
Mesh__Entry *store_outbox_notices_of(store_outbox *ob, Mesh__Entry *entry, size_t route);
/* Prepares a delayed or repeated delivery of a stored outbox item. Returns the recipients on `route` who still need it,
 * and sets *entry_p to the chat entry or notices to send. Starts at part->first, and skips the parts that have nothing
 * for this route. Returns NULL if no recipient is left, or on corruption. */
const store_share *store_outbox_again(store_outbox *ob, const Store__OutboxItem *item, size_t route,
                                      store_outbox_part *part, Mesh__Entry **entry_p);

/* ---- outbox_route.c: queues and flow control ---- */

mesh_peer store_outbox_router_of(const store_outbox *ob, size_t route); /* MESH_NO_PEER if none */
/* creates the route if needed; may reallocate ob->routes */
void store_outbox_route_make(store_outbox *ob, size_t route);
bool store_outbox_reachable(const store_outbox *ob, size_t route);
bool store_outbox_may_send(const store_outbox *ob, size_t route);
/* Appends the item to the route's queue. The caller must have called store_outbox_hold for it, and id must be the
 * highest so far. */
void store_outbox_wait(store_outbox *ob, size_t route, uint64_t id);
/* Moves the route's newest unacknowledged deliveries back to its queue, until at most `kept` remain in flight. */
void store_outbox_rewind(store_outbox *ob, size_t route, size_t kept);
void store_outbox_merge_lanes(store_outbox *ob, size_t route); /* moves their items back to the route's queue */
void store_outbox_progress(store_outbox *ob, size_t route, mesh_time now);
void store_outbox_detect_stalls(store_outbox *ob, mesh_time now);
/* Sends queued items, within the limits on unacknowledged deliveries. Returns true if it stopped at the limit for one
 * event loop iteration, so more items may be ready. */
bool store_outbox_advance(store_outbox *ob, mesh_time now, mesh_out *out);
void store_outbox_routes_start(store_outbox *ob); /* builds the routes from the current ring */
void store_outbox_routes_ring(store_outbox *ob);  /* updates the routes after a ring change */
/* Returns a timestamp for the metrics. If `waiting` is true, it is that of the oldest item that has not been sent yet.
 * Otherwise it is that of the oldest unacknowledged delivery. Returns 0 if there is none. */
uint64_t store_outbox_oldest(store_outbox *ob, bool waiting);

/* ---- outbox_tenants.c: lanes. These functions also accept a route that has none. ---- */

void store_outbox_tenants_turn(store_outbox *ob, mesh_time now); /* decides which routes have lanes */
void store_outbox_tenants_opened(store_outbox_route *r, store_delivery *d);
void store_outbox_tenants_acknowledged(store_outbox_route *r, const store_delivery *d, mesh_ms now);
void store_outbox_tenants_closed(store_outbox_route *r, store_delivery *d);
/* Call with an item that has left the route's queue. Returns true if it now waits in its tenant's lane. */
bool store_outbox_tenants_defer(store_outbox *ob, store_outbox_route *r, uint64_t id);
/* Removes an item from a lane. Returns false if none may be sent now, or if the route's queue goes first. */
bool store_outbox_tenants_take(store_outbox *ob, store_outbox_route *r, uint64_t *id_p);
/* Returns the lowest ID in the route's queue and lanes, or UINT64_MAX. */
uint64_t store_outbox_tenants_first(const store_outbox_route *r);
/* Frees the lanes, and returns the unsorted IDs of their items. The caller frees the array. */
uint64_t *store_outbox_tenants_stop(store_outbox *ob, store_outbox_route *r, size_t *n_p);

/* ---- outbox_send.c: deliveries ---- */

/* Sends a part of item `id` to the recipients in `share`, and tracks the delivery until it is acknowledged. The caller
 * must have taken a reference to the item with store_outbox_hold. */
void store_outbox_send(store_outbox *ob, const store_share *share, store_outbox_row *row, uint64_t id,
                       store_outbox_part part, Mesh__Entry *entry, uint64_t trace, mesh_time now, mesh_out *out);
void store_outbox_send_again(store_outbox *ob, store_delivery *d, mesh_time now, mesh_out *out);
void store_outbox_send_due(store_outbox *ob, mesh_time now, mesh_out *out);
/* retries all rejected deliveries without further backoff */
void store_outbox_retry_now(store_outbox *ob, mesh_time now);
/* Frees delivery `d`, but leaves the outbox item that it carried pending. */
void store_outbox_close_delivery(store_outbox *ob, store_delivery *d);
/* Frees delivery `d`, and records that the outbox item that it carried is no longer pending on d->route. */
void store_outbox_confirm(store_outbox *ob, store_delivery *d);
/* Sends delivery d, which carries `entry`, to the recipients in `share`. */
void store_outbox_put(store_outbox *ob, store_delivery *d, const store_share *share, Mesh__Entry *entry, mesh_time now,
                      mesh_out *out);

/* ---- outbox_gap.c ---- */

/* Sends the chat entries that the recipients of delivery d are missing, oldest first and up to a batch limit. If that
 * fills the gap and `again` is set, also resends d. */
void store_outbox_fill(store_outbox *ob, store_delivery *d, const Mesh__Delivered *delivered, bool again, mesh_time now,
                       mesh_out *out);

#endif
