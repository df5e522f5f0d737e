/* Passes pending outbox items to their routes (store/outbox/outbox_route.c). A route is one router together with one
 * destination shard. The items come from each applied log entry or, on a new leader, from the stored outbox rows. */
#include "store/outbox/outbox.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "store/apply/chat/message_retention.h"
#include "store/apply/common/entry.h"
#include "store/apply/model/metrics.h"
#include "store/apply/retention/retention_rules.h"
#include "store/outbox/outbox_state.h"

#define LOAD_ITEMS 1024 /* maximum number of outbox items to load from the database per event loop iteration */

/* ---- items of a newly applied entry ---- */

/* Subtracts an item that has no recipients from the count of pending items (the backlog). */
static void skip_if_no_recipients(store_outbox *ob, store_outbox_row *row, size_t position)
{
    store_outbox_keep_if_bad(ob, row, row->index << STORE_OUTBOX_ROW_SHIFT | position);
    ob->backlog -= row->routes[position] == 0 ? 1 : 0;
}

/* Dispatches a new outbox item on each route (a router and a destination shard) that has recipients for it. The item is
 * sent immediately if the route's queue is empty and the route is below its limit of unacknowledged deliveries.
 * Otherwise, or if it must be sent in parts, it is queued. */
static void dispatch(store_outbox *ob, store_outbox_row *row, size_t position, const store_pending_entry *pending,
                     mesh_time now, mesh_out *out)
{
    size_t n;
    uint64_t id = row->index << STORE_OUTBOX_ROW_SHIFT | position;
    /* A delivery that moved here from another shard may be old. If its message was edited after a recipient left the
     * chat, omit the text, because a former member must not see later edits. */
    if (store_outbox_withhold(ob, ob->fsm->arena, pending->entry) == MESH_CORRUPT) {
        ob->fsm->error = MESH_CORRUPT;
        return;
    }
    const store_share *shares = pending->entry->n_marks > 0
                                    ? store_outbox_share_notices(ob, pending->entry, STORE_SPLIT_ALL, &n)
                                    : store_outbox_share(ob, pending->entry->chat, pending->entry->seq, STORE_SPLIT_ALL,
                                                         pending->inbox_seqs, &n);
    const bool has_parts = store_outbox_has_parts(pending->entry);
    for (size_t i = 0; i < n; i++) {
        store_outbox_hold(row, id);
        const store_outbox_route *r = &ob->routes[shares[i].route];
        if (!has_parts && r->n == 0 && r->lanes == NULL && store_outbox_may_send(ob, shares[i].route)) {
            mesh_arena_reset(ob->arena);
            Mesh__Entry *entry = store_outbox_notices_of(ob, pending->entry, shares[i].route);
            store_outbox_send(ob, &shares[i], row, id, (store_outbox_part){ 0 }, entry, pending->trace, now, out);
        } else {
            store_outbox_wait(ob, shares[i].route, id);
        }
    }
}

void store_outbox_enqueue(store_outbox *ob, uint64_t index, mesh_time now, mesh_out *out)
{
    const store_fsm *fsm = ob->fsm;
    if (!ob->started || fsm->entry.n_pending == 0) {
        return;
    }
    ob->backlog += fsm->entry.n_pending;
    if (ob->unread > 0) {
        ob->unread++;
        return;
    }
    store_outbox_row *row = store_outbox_row_new(ob, index, fsm->entry.n_pending);
    /* Record when the row's items started waiting. Normally that is the timestamp of this Raft log entry. A delivery
     * that moved here from another shard has been waiting since its message was stored. */
    row->ts_ms = fsm->entry.adopted_outbox_row ? store_retention_rules_id_ms(fsm->pending[0].entry) : fsm->stamp;
    for (size_t i = 0; i < fsm->entry.n_pending && fsm->error == MESH_OK; i++) {
        if (fsm->pending[i].entry->n_marks > 0 || store_fsm_owns_id(fsm, fsm->pending[i].entry->chat)) {
            dispatch(ob, row, i, &fsm->pending[i], now, out);
        }
        skip_if_no_recipients(ob, row, i);
    }
    store_outbox_row_read(ob, row);
    ob->next_row = index + 1;
}

/* ---- rows ---- */

mesh_err store_outbox_start(store_outbox *ob)
{
    store_scan scan = store_scan_table(ob->fsm->kv, STORE_TABLE_OUTBOX);
    while (store_scan_next(&scan)) {
        const Store__OutboxRow *row;
        /* A row that cannot be decoded stays as it is. */
        if (store_outbox_unpack(ob, store_key_number(scan.key), scan.value, &row) == MESH_OK) {
            ob->backlog += row->n_items;
            ob->unread++;
        }
    }
    const mesh_err err = store_scan_close(&scan, MESH_OK);
    store_outbox_routes_start(ob);
    ob->started = err == MESH_OK;
    return err;
}

/* Returns the item's timestamp, or 0 if unknown. */
static uint64_t time_of(store_outbox *ob, const Store__OutboxItem *item)
{
    Mesh__Entry *entry;
    mesh_arena_reset(ob->arena);
    if (item->marks.len > 0) {
        entry = store_outbox_notices(ob, item);
        return entry != NULL ? store_retention_rules_id_ms(entry) : 0;
    }
    mesh_slot slot = mesh_ring_slot(ob->fsm->ring, item->chat);
    return store_entry_read(ob->fsm, ob->arena, slot, item->chat, item->seq, STORE_ON_COLD_SKIP, &entry) == MESH_OK
               ? store_retention_rules_id_ms(entry)
               : 0;
}

/* Queues a stored outbox item for sending. The item joins the queue of each route (a router and a destination shard)
 * that has recipients for it. */
static void queue(store_outbox *ob, store_outbox_row *row, size_t position, const Store__OutboxItem *item)
{
    size_t n = 0;
    uint64_t id = row->index << STORE_OUTBOX_ROW_SHIFT | position;
    const store_share *shares = NULL;
    mesh_arena_reset(ob->arena);
    const Mesh__Entry *marks = item->marks.len > 0 ? store_outbox_notices(ob, item) : NULL;
    if (marks != NULL) {
        shares = store_outbox_share_notices(ob, marks, STORE_SPLIT_ALL, &n);
    } else if (store_fsm_owns_id(ob->fsm, item->chat)) {
        /* A chat entry is delivered only by the shard that now stores the chat. */
        shares = store_outbox_share(ob, item->chat, item->seq, STORE_SPLIT_ALL, NULL, &n);
    }
    for (size_t i = 0; i < n; i++) {
        store_outbox_hold(row, id);
        store_outbox_wait(ob, shares[i].route, id);
    }
    skip_if_no_recipients(ob, row, position);
}

/* Continues loading the items of a stored outbox row. *left is the number of items that may still be loaded in this
 * event loop iteration. Returns true if the row is fully loaded. */
static bool load_row(store_outbox *ob, uint64_t index, const Store__OutboxRow *stored, size_t *left)
{
    if (ob->part == NULL) {
        ob->part = store_outbox_row_new(ob, index, stored->n_items);
        ob->part->ts_ms = stored->n_items > 0 ? time_of(ob, stored->items[0]) : 0;
        ob->next_item = 0;
    }
    for (; ob->next_item<stored->n_items && * left> 0 && ob->fsm->error == MESH_OK; ob->next_item++, --*left) {
        queue(ob, ob->part, ob->next_item, stored->items[ob->next_item]);
    }
    if (ob->next_item < stored->n_items) {
        return false;
    }
    store_outbox_row_read(ob, ob->part);
    ob->part = NULL;
    return true;
}

/* Loads the next outbox rows from the database, oldest first. Returns true if more rows remain to be loaded. */
static bool load(store_outbox *ob)
{
    store_key key;
    size_t left = LOAD_ITEMS;
    store_key_outbox(&key, ob->next_row);
    store_scan scan = store_scan_numbered(ob->fsm->kv, &key);
    store_scan_next(&scan);
    while (ob->unread > 0 && left > 0 && scan.valid && ob->fsm->error == MESH_OK) {
        const Store__OutboxRow *stored;
        uint64_t index = store_key_number(scan.key);
        if (store_outbox_unpack(ob, index, scan.value, &stored) != MESH_OK) {
            store_scan_next(&scan); /* store_outbox_start has not counted it */
            continue;
        }
        ob->next_row = index;
        if (load_row(ob, index, stored, &left)) {
            ob->next_row = index + 1;
            ob->unread--;
            store_scan_next(&scan);
        }
    }
    store_fsm_close_scan(ob->fsm, &scan);
    store_chats_evict(ob->fsm->chats);
    return left == 0 && ob->unread > 0;
}

/* ---- links, slots, the ring ---- */

void store_outbox_up(store_outbox *ob, mesh_peer router, mesh_time now, mesh_out *out)
{
    ob->routers[router].up = true;
    for (size_t i = 0; i < ob->n_routes; i++) {
        if (store_outbox_router_of(ob, i) == router) {
            ob->routes[i].limit = STORE_OUTBOX_START;
        }
    }
    (void)store_outbox_advance(ob, now, out);
}

void store_outbox_down(store_outbox *ob, mesh_peer router)
{
    for (size_t i = 0; i < ob->n_routes; i++) {
        if (store_outbox_router_of(ob, i) == router) {
            store_outbox_rewind(ob, i, 0);
        }
    }
    ob->routers[router].up = false;
}

void store_outbox_slots(store_outbox *ob)
{
    for (size_t i = 0; i < ob->n_routes; i++) {
        store_delivery *next;
        for (store_delivery *d = ob->routes[i].oldest; d != NULL; d = next) {
            next = d->after;
            /* Drop the deliveries of chats that have moved to another shard. Keep deliveries with seq 0: they carry
             * notices, such as read receipts, which this shard still delivers. */
            if (d->seq != 0 && !store_fsm_owns_id(ob->fsm, d->chat)) {
                store_outbox_confirm(ob, d);
            }
        }
    }
}

void store_outbox_ring(store_outbox *ob, mesh_time now, mesh_out *out)
{
    if (ob->started) {
        store_outbox_routes_ring(ob);
        /* Retry rejected deliveries at once. A router may have rejected them only because this store's previous ring
         * was outdated. */
        store_outbox_retry_now(ob, now);
        store_outbox_send_due(ob, now, out);
        (void)store_outbox_advance(ob, now, out);
    }
}

/* ---- work done in each event loop iteration ---- */

static uint64_t age(uint64_t ts_ms, mesh_time now)
{
    uint64_t wall = now.wall > 0 ? (uint64_t)now.wall : 0;
    return ts_ms != 0 && wall > ts_ms ? wall - ts_ms : 0;
}

static void count(store_outbox *ob, mesh_time now)
{
    mesh_stats *stats = ob->fsm->stats;
    mesh_stats_set(stats, STORE_M_OUTBOX_ITEMS, ob->backlog);
    mesh_stats_set(stats, STORE_M_OUTBOX_WINDOW, ob->n_open);
    mesh_stats_set(stats, STORE_M_OUTBOX_AGE_MS, ob->n_open > 0 ? age(store_outbox_oldest(ob, false), now) : 0);
    mesh_stats_set(stats, STORE_M_OUTBOX_ASIDE, ob->n_waiting);
    mesh_stats_set(stats, STORE_M_OUTBOX_ASIDE_AGE_MS, ob->n_waiting > 0 ? age(store_outbox_oldest(ob, true), now) : 0);
}

mesh_ms store_outbox_turn(store_outbox *ob, mesh_time now, mesh_out *out)
{
    if (!ob->started) {
        return MESH_NEVER;
    }
    bool more = false;
    store_outbox_detect_stalls(ob, now);
    store_outbox_tenants_turn(ob, now);
    if (ob->unread > 0 && ob->n_waiting < STORE_OUTBOX_BACKLOG_MAX && ob->fsm->error == MESH_OK) {
        more = load(ob);
    }
    store_outbox_send_due(ob, now, out);
    more = store_outbox_advance(ob, now, out) || more;
    count(ob, now);
    return more ? now.mono + 1 : mesh_earlier(ob->next_due, ob->next_stall_check);
}

size_t store_outbox_take_done(store_outbox *ob, uint64_t *indexes, size_t max)
{
    size_t n = mesh_min(ob->n_done, max);
    if (n > 0) {
        memcpy(indexes, ob->done, n * sizeof *indexes);
        ob->n_done -= n;
        memmove(ob->done, ob->done + n, ob->n_done * sizeof *ob->done);
    }
    return n;
}

size_t store_outbox_done(const store_outbox *ob)
{
    return ob->n_done;
}

uint64_t store_outbox_items(const store_outbox *ob)
{
    return ob->backlog;
}

store_outbox *store_outbox_new(store_fsm *fsm)
{
    store_outbox *ob = mesh_alloc(sizeof *ob);
    ob->fsm = fsm;
    ob->rows = mesh_table_new(fsm->hash_key);
    ob->deliveries = mesh_table_new(fsm->hash_key);
    ob->routers = mesh_alloc(mesh_conf_capacity(fsm->conf) * sizeof *ob->routers);
    ob->slot_route = mesh_alloc(MESH_SLOTS * sizeof *ob->slot_route);
    ob->split = store_split_new(fsm->ring, fsm->eras);
    ob->activity = mesh_fair_queue_new(fsm->hash_key);
    ob->next_due = MESH_NEVER;
    ob->next_stall_check = MESH_NEVER;
    /* A late response to an earlier leader's delivery must not match one of this leader's delivery numbers. The Raft
     * log index grows from one leader to the next, so it gives each leader a different starting number. */
    ob->last_number = (uint32_t)(fsm->applied << 12);
    ob->arena = mesh_arena_new();
    count(ob, (mesh_time){ 0 }); /* a former leader must not keep reporting its last backlog */
    ob->row_arena = mesh_arena_new();
    return ob;
}

static void free_all(mesh_table *table)
{
    for (void *item; (item = mesh_table_take(table)) != NULL;) {
        free(item);
    }
}

void store_outbox_destroy(store_outbox **ob_p)
{
    store_outbox *ob = *ob_p;
    if (ob == NULL) {
        return;
    }
    free_all(ob->deliveries);
    free_all(ob->rows);
    mesh_table_destroy(&ob->deliveries);
    mesh_table_destroy(&ob->rows);
    for (size_t i = 0; i < ob->n_routes; i++) {
        size_t n;
        free(store_outbox_tenants_stop(ob, &ob->routes[i], &n));
        free(ob->routes[i].waiting);
    }
    mesh_fair_queue_destroy(&ob->activity);
    free(ob->routes);
    free(ob->slot_route);
    store_split_destroy(&ob->split);
    mesh_buf_fini(&ob->value);
    mesh_arena_destroy(&ob->arena);
    mesh_arena_destroy(&ob->row_arena);
    free(ob->routers);
    free(ob->done);
    free(ob);
    *ob_p = NULL;
}
