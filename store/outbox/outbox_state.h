/* store/outbox/outbox_state.h: what the outbox keeps in memory, for store/outbox/ only. An item is one entry of a chat,
 * its id is its row's log index << STORE_OUTBOX_ROW_SHIFT | its position in the row. A delivery is an item on its way
 * by one route. */
#ifndef STORE_OUTBOX_STATE_H
#define STORE_OUTBOX_STATE_H

#include "mesh/table.h"
#include "store/outbox/outbox.h"
#include "store/outbox/split.h"

#define STORE_OUTBOX_ROW_SHIFT 16

/* A row of which something is owed. It is deleted when left is 0. */
typedef struct store_outbox_row {
    uint64_t index;
    uint64_t ts_ms;    /* of its first entry */
    size_t left;       /* items that some route still has to deliver; one more while the row is being read */
    uint32_t routes[]; /* by item: how many have to */
} store_outbox_row;

typedef struct store_delivery store_delivery;
struct store_delivery {
    struct {
        uint64_t item, number;
    } key; /* the number is unique: an answer to an older delivery fits none */
    store_outbox_row *row;
    store_delivery *before, *after; /* of the route, in the order they were sent */
    size_t route;
    uint64_t seq, trace; /* seq 0: marks */
    size_t flight;       /* bytes sent and not answered */
    mesh_ms due;         /* when it is sent again */
    mesh_ms timeout;     /* how long to wait for an answer */
    mesh_ms retry;       /* the last wait after an answer that was not a yes; 0: none */
    uint64_t reached;    /* its users had all up to here at the last gap, + 1; 0: there was no gap */
    bool gap;            /* the last answer was a gap */
    bool filled;         /* the last try followed what fills it */
    char chat[];
};

/* One router and one destination shard. Ids that wait are ascending; first and n say which part of the array is left.
 */
typedef struct store_outbox_route {
    store_delivery *oldest, *newest; /* sent and not confirmed */
    size_t n_open;
    size_t limit;  /* of those; STORE_OUTBOX_PROBES after the route has confirmed nothing for too long */
    mesh_ms since; /* the last progress while something is open */
    size_t n_gaps; /* deliveries with gap set */
    uint64_t *waiting;
    size_t first, n, cap;
} store_outbox_route;

typedef struct store_outbox_router {
    bool up;
    size_t flight; /* bytes sent and not answered, over all routes */
} store_outbox_router;

struct store_outbox {
    store_fsm *fsm;
    bool started;
    mesh_table *rows;       /* store_outbox_row by index */
    mesh_table *deliveries; /* by item and number */
    size_t n_routers;
    store_outbox_router *routers; /* by peer */
    size_t n_routes;
    store_outbox_route *routes;
    size_t *slot_route; /* by slot, as the routes know them */
    size_t next_route;  /* whose turn it is to read what waits */
    size_t n_waiting;   /* in all routes */
    size_t n_open;
    uint64_t backlog;       /* items owed, whether their rows were read or not */
    uint64_t unread;        /* rows that no route knows of yet */
    uint64_t next_row;      /* the first of them is not below this index */
    store_outbox_row *part; /* the row that is read in part; the next of its items */
    size_t next_item;
    uint32_t last_number;
    mesh_ms next_due, next_look;
    uint64_t *done; /* indexes of rows to be deleted */
    size_t n_done, cap_done;
    store_split *split;
    mesh_buf value;
    mesh_arena *arena;     /* of entries read back */
    mesh_arena *row_arena; /* of the row last read back */
    uint64_t read_index;
    const Store__OutboxRow *read_row; /* NULL: none */
};

/* ---- outbox_row.c: rows, and what is read back ---- */

store_outbox_row *store_outbox_row_new(store_outbox *ob, uint64_t index, size_t n);
store_outbox_row *store_outbox_row_of(store_outbox *ob, uint64_t id);
void store_outbox_row_read(store_outbox *ob, store_outbox_row *row); /* all of its items were given to their routes */
void store_outbox_hold(store_outbox_row *row, uint64_t id);          /* one more route has to deliver the item */
void store_outbox_release(store_outbox *ob, store_outbox_row *row, uint64_t id);

/* Errors: MESH_CORRUPT. It borrows from the arena of rows. */
MESH_MUST mesh_err store_outbox_unpack(store_outbox *ob, uint64_t index, mesh_slice value,
                                       const Store__OutboxRow **row_p);
/* What the id stands for, until another row is read. NULL: rows are broken, and fsm->error says so. */
const Store__OutboxItem *store_outbox_item(store_outbox *ob, uint64_t id);
/* The entry, in the arena. NULL: rows are broken, and fsm->error says so; or it is not there. */
Mesh__Entry *store_outbox_entry(store_outbox *ob, const char *chat, uint64_t seq);
/* Who gets the entry, by route or of one route only. inbox_seqs: NULL, or by position in the chat's members. */
store_share *store_outbox_share(store_outbox *ob, const char *chat, uint64_t seq, size_t only,
                                const uint64_t *inbox_seqs, size_t *n_p);
/* The share of one route of an entry that was there before: without those whose inbox has a later entry of the chat,
 * whose delivery says all that this one could. NULL: it is nobody's, or rows are broken. */
store_share *store_outbox_share_again(store_outbox *ob, const char *chat, uint64_t seq, size_t route);

/* ---- outbox_notices.c: items that have marks for users and chats of other shards (store/apply/common/notice.h) ----
 */

/* In the arena. NULL: the row is broken, and fsm->error says so. */
Mesh__Entry *store_outbox_notices(store_outbox *ob, const Store__OutboxItem *item);
/* The addressees by route, one for each mark. */
store_share *store_outbox_share_marks(store_outbox *ob, const Mesh__Entry *entry, size_t only, size_t *n_p);
/* The entry as one route gets it: with the marks of its addressees. One without marks stays as it is. */
Mesh__Entry *store_outbox_notices_of(store_outbox *ob, Mesh__Entry *entry, size_t route);
/* What the route still has to deliver of an item that was there before, with its entry. NULL: nothing, or rows are
 * broken. */
const store_share *store_outbox_again(store_outbox *ob, const Store__OutboxItem *item, size_t route,
                                      Mesh__Entry **entry_p);

/* ---- outbox_route.c: cursors ---- */

mesh_peer store_outbox_router_of(const store_outbox *ob, size_t route); /* MESH_NO_PEER: none */
void store_outbox_route_make(store_outbox *ob, size_t route); /* so that it can be used; others may move in memory */
bool store_outbox_reachable(const store_outbox *ob, size_t route);
bool store_outbox_may_send(const store_outbox *ob, size_t route);
void store_outbox_wait(store_outbox *ob, size_t route, uint64_t id); /* the id is above all that wait, and held */
/* All but the oldest `kept` open deliveries go back to where they wait. */
void store_outbox_go_back(store_outbox *ob, size_t route, size_t kept);
void store_outbox_progress(store_outbox *ob, size_t route, mesh_time now);
void store_outbox_look(store_outbox *ob, mesh_time now); /* for routes that confirm nothing */
/* Send what waits and has room. True: there is more. */
bool store_outbox_advance(store_outbox *ob, mesh_time now, mesh_out *out);
void store_outbox_routes_start(store_outbox *ob);             /* the ring is as it is */
void store_outbox_routes_ring(store_outbox *ob);              /* it has changed */
uint64_t store_outbox_oldest(store_outbox *ob, bool waiting); /* ts_ms of what waits, or is open; 0: nothing */

/* ---- outbox_send.c: deliveries ---- */

/* The row holds the item for this delivery. */
void store_outbox_send(store_outbox *ob, const store_share *share, store_outbox_row *row, uint64_t id,
                       Mesh__Entry *entry, uint64_t trace, mesh_time now, mesh_out *out);
void store_outbox_send_again(store_outbox *ob, store_delivery *d, mesh_time now, mesh_out *out);
void store_outbox_send_due(store_outbox *ob, mesh_time now, mesh_out *out);
void store_outbox_hurry(store_outbox *ob, mesh_time now);       /* whatever was refused is due */
void store_outbox_forget(store_outbox *ob, store_delivery *d);  /* its item is still held */
void store_outbox_confirm(store_outbox *ob, store_delivery *d); /* it is not */
/* Send it with these users now. */
void store_outbox_put(store_outbox *ob, store_delivery *d, const store_share *share, Mesh__Entry *entry, mesh_time now,
                      mesh_out *out);

/* ---- outbox_gap.c ---- */

/* Send what is missing before the delivery, oldest first, as far as it is sent at once; and if that is all, and again
 * is true, the delivery itself. */
void store_outbox_fill(store_outbox *ob, store_delivery *d, const Mesh__Delivered *delivered, bool again, mesh_time now,
                       mesh_out *out);

#endif
