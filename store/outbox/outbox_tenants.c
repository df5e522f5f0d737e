/* The lanes of a shared route. In its fair queue, the open deliveries run and the lanes wait. */
#include "store/outbox/outbox_tenants.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/array.h"
#include "mesh/base/num.h"
#include "store/outbox/outbox_state.h"

typedef struct store_outbox_lane { /* exists while it has items */
    mesh_fair_item share;
    TAILQ_ENTRY(store_outbox_lane) link;
    uint64_t *ids; /* those from `first` to `end` wait, in ascending order */
    size_t first, end, cap;
} lane;

struct store_outbox_lanes {
    mesh_fair_queue *shares;
    TAILQ_HEAD(lane_list, store_outbox_lane) all;
    size_t n_items;
    size_t window;
    lane *current; /* continues while its items are in one row, because only the last row read is cached */
};

void store_outbox_tenants_note(store_outbox *ob, uint64_t tenant, mesh_ms now)
{
    mesh_fair_queue_note_tenant(ob->activity, tenant, now);
}

bool store_outbox_tenants_are_several(const store_outbox *ob, mesh_ms now)
{
    return mesh_fair_queue_has_tenants(ob->activity, now);
}

bool store_outbox_tenants_is_full(const store_outbox *ob, uint64_t tenant, size_t limit)
{
    size_t n = 0;
    for (size_t i = 0; ob->backlog >= limit && i < ob->n_routes; i++) {
        const store_outbox_lanes *lanes = ob->routes[i].lanes;
        const lane *l = lanes != NULL ? mesh_fair_queue_next_of(lanes->shares, tenant) : NULL;
        n += l != NULL ? l->end - l->first : 0;
    }
    return n >= limit;
}

/* ---- open deliveries ---- */

static mesh_fair_owner owner_of(const char *chat, uint64_t seq)
{
    return mesh_fair_queue_owner(seq != 0 ? chat : "", "");
}

void store_outbox_tenants_opened(store_outbox_route *r, store_delivery *d)
{
    if (r->lanes != NULL) {
        mesh_fair_queue_add(r->lanes->shares, &d->share, owner_of(d->chat, d->seq), d);
        mesh_fair_queue_set(&d->share, MESH_FAIR_RUNNING);
    }
}

void store_outbox_tenants_closed(store_outbox_route *r, store_delivery *d)
{
    if (r->lanes != NULL) {
        mesh_fair_queue_remove(r->lanes->shares, &d->share);
    }
}

/* The window at most doubles in a round trip. */
void store_outbox_tenants_acknowledged(store_outbox_route *r, const store_delivery *d, mesh_ms now)
{
    if (r->lanes != NULL) {
        const mesh_ms took_ms = mesh_later(now - d->opened_at, STORE_OUTBOX_LAG_MS / 2);
        r->lanes->window = d->position * STORE_OUTBOX_LAG_MS / (size_t)took_ms;
    }
}

/* ---- lanes ---- */

bool store_outbox_tenants_defer(store_outbox *ob, store_outbox_route *r, uint64_t id)
{
    store_outbox_lanes *lanes = r->lanes;
    const Store__OutboxItem *item = lanes != NULL ? store_outbox_item(ob, id) : NULL;
    if (item == NULL) {
        return false;
    }
    const mesh_fair_owner owner = owner_of(item->chat, item->seq);
    lane *l = mesh_fair_queue_next_of(lanes->shares, owner.tenant);
    if (l == NULL) {
        if (mesh_fair_queue_tenant_items(lanes->shares, owner) < STORE_OUTBOX_TENANT_OPEN) {
            return false;
        }
        l = mesh_alloc(sizeof *l);
        TAILQ_INSERT_HEAD(&lanes->all, l, link);
        mesh_fair_queue_add(lanes->shares, &l->share, owner, l);
        mesh_fair_queue_set(&l->share, MESH_FAIR_WAITING);
    } else if (l->first > l->end / 2) {
        l->end -= l->first;
        memmove(l->ids, l->ids + l->first, l->end * sizeof *l->ids);
        l->first = 0;
    }
    MESH_ARRAY_GROW(l->ids, l->end, l->cap, 64);
    l->ids[l->end++] = id;
    lanes->n_items++;
    ob->n_waiting++;
    return true;
}

static uint64_t take_first(store_outbox *ob, store_outbox_lanes *lanes, lane *l)
{
    const uint64_t id = l->ids[l->first++];
    lanes->n_items--;
    ob->n_waiting--;
    lanes->current = NULL;
    if (l->first == l->end) {
        mesh_fair_queue_remove(lanes->shares, &l->share);
        TAILQ_REMOVE(&lanes->all, l, link);
        free(l->ids);
        free(l);
    } else if (l->ids[l->first] >> STORE_OUTBOX_ROW_SHIFT == id >> STORE_OUTBOX_ROW_SHIFT) {
        lanes->current = l;
    }
    return id;
}

static bool may_send(const store_outbox_route *r, const lane *l)
{
    return l != NULL && (mesh_fair_queue_tenant_running(&l->share) < STORE_OUTBOX_TENANT_OPEN ||
                         (r->n == 0 && r->n_open < r->lanes->window));
}

bool store_outbox_tenants_take(store_outbox *ob, store_outbox_route *r, uint64_t *id_p)
{
    if (r->lanes == NULL) {
        return false;
    }
    lane *l = may_send(r, r->lanes->current) ? r->lanes->current : mesh_fair_queue_next(r->lanes->shares);
    if (!may_send(r, l)) {
        return false;
    }
    *id_p = take_first(ob, r->lanes, l);
    return true;
}

uint64_t store_outbox_tenants_first(const store_outbox_route *r)
{
    uint64_t id = r->n > 0 ? r->waiting[r->first] : UINT64_MAX;
    for (const lane *l = r->lanes != NULL ? TAILQ_FIRST(&r->lanes->all) : NULL; l != NULL; l = TAILQ_NEXT(l, link)) {
        id = mesh_min(id, l->ids[l->first]);
    }
    return id;
}

/* ---- start and end ---- */

uint64_t *store_outbox_tenants_stop(store_outbox *ob, store_outbox_route *r, size_t *n_p)
{
    *n_p = 0;
    if (r->lanes == NULL) {
        return NULL;
    }
    uint64_t *ids = mesh_alloc((r->lanes->n_items + 1) * sizeof *ids);
    for (lane *l = TAILQ_FIRST(&r->lanes->all), *next; l != NULL; l = next) {
        next = TAILQ_NEXT(l, link);
        memcpy(ids + *n_p, l->ids + l->first, (l->end - l->first) * sizeof *ids);
        *n_p += l->end - l->first;
        free(l->ids);
        free(l);
    }
    ob->n_waiting -= *n_p;
    mesh_fair_queue_destroy(&r->lanes->shares);
    free(r->lanes);
    r->lanes = NULL;
    return ids;
}

static void start(const store_outbox *ob, store_outbox_route *r)
{
    r->lanes = mesh_alloc(sizeof *r->lanes);
    r->lanes->shares = mesh_fair_queue_new(ob->fsm->hash_key);
    r->lanes->window = r->n_open;
    TAILQ_INIT(&r->lanes->all);
    for (store_delivery *d = r->oldest; d != NULL; d = d->after) {
        d->share = (mesh_fair_item){ 0 };
        store_outbox_tenants_opened(r, d);
    }
}

static bool lags(const store_outbox_route *r, mesh_time now)
{
    return r->n_open >= STORE_OUTBOX_TENANT_OPEN && now.wall - (mesh_ms)r->oldest->row->ts_ms > STORE_OUTBOX_LAG_MS;
}

void store_outbox_tenants_turn(store_outbox *ob, mesh_time now)
{
    const bool are_several = store_outbox_tenants_are_several(ob, now.mono);
    for (size_t i = 0; i < ob->n_routes; i++) {
        store_outbox_route *r = &ob->routes[i];
        if (r->lanes == NULL) {
            if (are_several && lags(r, now)) {
                start(ob, r);
            }
        } else if (!are_several || (r->n + r->lanes->n_items == 0 && !lags(r, now))) {
            store_outbox_merge_lanes(ob, i);
        }
    }
}
