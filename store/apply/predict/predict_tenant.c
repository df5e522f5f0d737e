/* Predicts a TenantScan (store/apply/read/read_tenant.c), except for the messages that reports quote.
 *
 * The tables of bans and reports are usually small, or mostly one tenant's. One probe of the table's next rows then
 * covers the page. Otherwise each round probes a growing number of the tenant's slots. */
#include "store/apply/predict/predict_tenant.h"

#include <string.h>

#include "store/apply/read/read_tenant.h"
#include "store/apply/tenant/tenant_index.h"

#define TABLE_ROWS 512            /* more than a page of reports, with the counter of each chat */
#define RANGE_BYTES (512u * 1024) /* less than a warming thread reads for one probe */
#define FIRST_SLOTS 64
#define GROWTH 4

typedef struct walk {
    store_prediction *p;
    store_tenant_list list;
    size_t n_rows, n_items, bytes;
    bool has_more; /* the last count ended before the end of its range */
} walk;

/* The handler reads one row beyond a full page. */
static bool may_continue(const walk *w)
{
    return w->n_items <= w->list.limit && w->bytes < 2 * STORE_READ_TENANT_BYTES &&
           w->n_rows <= STORE_READ_TENANT_STEPS;
}

static bool is_own(const walk *w, mesh_slice key)
{
    const mesh_slice tenant = w->list.tenant;
    return key.size >= STORE_KEY_SLOT + tenant.size && memcmp(key.data + STORE_KEY_SLOT, tenant.data, tenant.size) == 0;
}

/* Counts the tenant's items among up to `rows` warm rows. */
static void count_range(walk *w, const store_key *prefix, const store_key *from, size_t rows)
{
    store_scan scan = store_scan_prefix(w->p->fsm->kv, prefix);
    store_scan_from(&scan, store_key_slice(from));
    for (size_t n = 0, bytes = 0; n < rows && bytes < RANGE_BYTES && may_continue(w) && store_scan_next(&scan); n++) {
        void *item;
        bytes += scan.value.size;
        if (!is_own(w, scan.key)) {
            continue;
        }
        w->n_rows++;
        if (store_read_tenant_item(w->p->fsm, &w->list, w->p->arena, scan.value, &item) == MESH_OK) {
            w->n_items++;
            w->bytes += scan.value.size;
        }
    }
    w->has_more = scan.valid;
    if (store_scan_close(&scan, MESH_OK) != MESH_OK) {
        w->has_more = false; /* the handler reports the error */
    }
}

/* Returns true once it is known that the page extends beyond the table's next rows. Counts in a copy of the walk. */
static bool needs_slots(walk w)
{
    store_key table, from;
    store_read_tenant_range(&w.list, w.list.first_slot, &table, &from);
    table.size = 1;
    if (!store_prediction_await(w.p, store_prediction_range(w.p, &table, &from, TABLE_ROWS))) {
        return false;
    }
    count_range(&w, &table, &from, TABLE_ROWS);
    return w.has_more && may_continue(&w);
}

static void walk_slots(walk *w, const char *tenant)
{
    store_tenant_slots slots = store_tenant_index_open(w->p->fsm, tenant, w->list.index_kind, w->list.first_slot);
    size_t n_warm = 0;
    for (size_t n = 0; n < FIRST_SLOTS + GROWTH * n_warm && may_continue(w) && store_tenant_index_next(&slots); n++) {
        store_key prefix, from;
        store_read_tenant_range(&w->list, slots.slot, &prefix, &from);
        const bool is_warm = store_prediction_range(w->p, &prefix, &from, STORE_PREDICTION_ROWS);
        if (store_prediction_await(w->p, is_warm)) {
            count_range(w, &prefix, &from, STORE_PREDICTION_ROWS);
            n_warm++;
        }
    }
    if (store_tenant_index_close(&slots, MESH_OK) != MESH_OK) {
        w->p->is_incomplete = false; /* the handler reports the error */
    }
}

static bool is_index_warm(const walk *w, const char *tenant)
{
    bool is_warm = true;
    for (uint32_t slot = w->list.first_slot; slot < MESH_SLOTS; slot += STORE_PREDICTION_ROWS - 1) {
        store_key from;
        store_key_tenant_index(&from, tenant, w->list.index_kind, (mesh_slot)slot);
        store_key prefix = from;
        prefix.size -= sizeof(mesh_slot);
        is_warm &= store_prediction_range(w->p, &prefix, &from, STORE_PREDICTION_ROWS);
    }
    return store_prediction_await(w->p, is_warm);
}

void store_predict_tenant_scan(store_prediction *p, const Mesh__Msg *msg)
{
    walk w = { .p = p, .list = store_read_tenant_list(p->fsm, msg) };
    const bool knows_slots = !p->fsm->has_tenant_index || is_index_warm(&w, msg->key);
    if (needs_slots(w) && knows_slots) {
        walk_slots(&w, msg->key);
    }
}
