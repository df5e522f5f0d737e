/* Predicts one step of a DirectoryScan (store/apply/read/read_directory.c).
 *
 * A page can end in the first slot of a large tenant, or take hundreds of slots of a small one. The first round
 * therefore probes a few slots, and each later one estimates the rest from the items in the slots that are warm. */
#include "store/apply/predict/predict_directory.h"

#include <string.h>

#include "mesh/base/num.h"
#include "store/apply/predict/predict_member.h"
#include "store/apply/predict/predict_user.h"
#include "store/apply/read/read_directory.h"
#include "store/apply/read/read_tenant_names.h"
#include "store/apply/tenant/tenant_index.h"
#include "store/kv/omap.h"

#define FIRST_SLOTS 2
#define RANGE_BYTES (512u * 1024) /* less than a warming thread reads for one probe */
#define ROUND_ROWS 32768          /* bounds a round's time on the loop if users have thousands of chats each */

typedef struct walk {
    store_prediction *p;
    store_directory_step step;
    store_omap *ids; /* those seen so far */
    size_t n_ids, n_items, n_rows;
} walk;

static void predict_user(const walk *w, uint32_t slot, const char *id)
{
    store_key key;
    if (w->step.request->usage != NULL) {
        /* The scanned ranges have all that a count reads, unless the user was erased. */
        store_key_user(&key, (mesh_slot)slot, id);
        const Store__UserRow *row = store_prediction_load(w->p, &key, &store__user_row__descriptor);
        if (row == NULL || row->erasing == NULL) {
            return;
        }
    }
    store_key_person(&key, (mesh_slot)slot, id);
    store_prediction_row(w->p, &key);
    const store_user *user = store_prediction_user(w->p, id);
    if (w->step.request->known || (user != NULL && user->erasing != NULL)) {
        store_predict_user_devices(w->p, id);
    }
}

static void predict_room(walk *w, uint32_t slot, const char *id)
{
    store_key key;
    store_key_chat(&key, (mesh_slot)slot, id);
    const Store__ChatRow *row = store_prediction_load(w->p, &key, &store__chat_row__descriptor);
    if (row != NULL && store_read_directory_shows(&w->step, row)) {
        store_prediction_chat(w->p, id);
    }
}

/* Returns true if the ID is an item of the step. */
static bool visit_id(walk *w, uint32_t slot, const char *id, mesh_slice value)
{
    bool is_new;
    (void)store_omap_put(w->ids, mesh_table_str(mesh_arena_strdup(w->p->arena, id)), &is_new);
    const bool is_item = store_read_directory_selects(&w->step, w->p->arena, value) == MESH_OK;
    if (is_new) {
        w->n_ids++;
    }
    if (is_new && is_item) {
        w->n_items++;
        if (w->step.index_kind == STORE_TENANT_INDEX_USERS) {
            predict_user(w, slot, id);
        } else if (w->step.index_kind == STORE_TENANT_INDEX_LISTED) {
            predict_room(w, slot, id);
        }
    }
    return is_item;
}

static bool may_continue(const walk *w)
{
    return w->n_ids < STORE_READ_DIRECTORY_VISITS && w->n_rows < ROUND_ROWS;
}

/* Covers the tenant's first `wanted` items in one table and slot. Returns true if their rows are warm. */
static bool walk_range(walk *w, char table, uint32_t slot, size_t wanted)
{
    const Mesh__DirectoryScan *request = w->step.request;
    const char *after = slot == request->slot ? request->after : "";
    mesh_qid last = { "" };
    store_key range;
    store_read_directory_range(&range, table, slot, request->tenant);
    for (bool has_more = true; has_more && wanted > 0 && may_continue(w);) {
        store_key from = range;
        store_read_directory_skip(&from, after);
        if (!store_prediction_await(w->p, store_prediction_range(w->p, &range, &from, STORE_PREDICTION_ROWS))) {
            return false;
        }
        store_scan scan = store_scan_prefix(w->p->fsm->kv, &range);
        store_scan_from(&scan, store_key_slice(&from));
        size_t rows = 0, bytes = 0;
        for (; wanted > 0 && rows < STORE_PREDICTION_ROWS && bytes < RANGE_BYTES && store_scan_next(&scan); rows++) {
            const mesh_qid id = store_read_directory_id(scan.key);
            if (strcmp(id.s, last.s) != 0 && visit_id(w, slot, id.s, scan.value)) {
                wanted--;
            }
            last = id;
            bytes += scan.value.size;
        }
        w->n_rows += rows;
        after = last.s + strlen(request->tenant);
        has_more = store_scan_close(&scan, MESH_OK) == MESH_OK && scan.valid;
    }
    return true;
}

/* Estimates the slots of the whole step from its first n_warm slots. It errs on the high side, to save a round. */
static size_t estimate_slots(const walk *w, size_t n_warm)
{
    if (n_warm == 0) {
        return FIRST_SLOTS;
    }
    const size_t by_items = w->n_items > 0 ? n_warm * w->step.items_max / w->n_items : MESH_SLOTS;
    const size_t by_visits = n_warm * STORE_READ_DIRECTORY_VISITS / (w->n_ids + n_warm);
    return mesh_min(by_items, by_visits) * 3 / 2 + FIRST_SLOTS;
}

static void walk_slots(walk *w)
{
    const Mesh__DirectoryScan *request = w->step.request;
    store_tenant_slots slots =
        store_tenant_index_open(w->p->fsm, request->tenant, w->step.index_kind, (mesh_slot)request->slot);
    size_t end = w->step.slots_max;
    bool was_warm = true;
    for (size_t n = 0; n < end && w->n_items < w->step.items_max && store_tenant_index_next(&slots); n++) {
        const size_t wanted = w->step.items_max - w->n_items;
        bool is_warm = true;
        for (const char *table = w->step.tables; *table != '\0'; table++) {
            is_warm &= walk_range(w, *table, slots.slot, wanted);
        }
        if (was_warm && !is_warm) {
            end = mesh_min(end, estimate_slots(w, n));
            was_warm = false;
        }
    }
    if (store_tenant_index_close(&slots, MESH_OK) != MESH_OK) {
        w->p->is_incomplete = false; /* the handler reports the error */
    }
}

static bool is_index_warm(const walk *w)
{
    store_key from;
    store_key_tenant_index(&from, w->step.request->tenant, w->step.index_kind, (mesh_slot)w->step.request->slot);
    store_key prefix = from;
    prefix.size -= sizeof(mesh_slot);
    return store_prediction_await(w->p, store_prediction_range(w->p, &prefix, &from, w->step.slots_max + 1));
}

static void reader_blocks(store_prediction *p, const Mesh__DirectoryScan *scan)
{
    const store_user *user = store_prediction_user(p, scan->reader);
    for (size_t i = 0; user != NULL && i < scan->n_chats; i++) {
        p->author = scan->chats[i]->name_by;
        store_predict_member_block(p, user);
    }
}

void store_predict_directory_scan(store_prediction *p, const Mesh__Msg *msg)
{
    if (msg->directory_scan->reader[0] != '\0') {
        reader_blocks(p, msg->directory_scan);
        return;
    }
    walk w = { .p = p, .ids = store_omap_new(p->fsm->applied) };
    store_read_directory_init(&w.step, p->fsm, msg->directory_scan);
    if (w.step.can_match && (!p->fsm->has_tenant_index || is_index_warm(&w))) {
        walk_slots(&w);
    }
    store_read_directory_fini(&w.step);
    store_omap_destroy(&w.ids);
}

void store_predict_directory_tenants(store_prediction *p, const Mesh__Msg *msg)
{
    store_key prefix, from;
    store_read_tenant_names_range(msg->tenant_names, &prefix, &from);
    store_prediction_range(p, &prefix, &from, STORE_READ_TENANT_NAMES_ROWS);
}
