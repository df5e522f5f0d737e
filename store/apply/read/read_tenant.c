/* Serves tenant_scan. */
#include "store/apply/read/read_tenant.h"

#include <string.h>

#include "mesh/base/num.h"
#include "store/apply/chat/reports.h"
#include "store/apply/common/entry.h"
#include "store/apply/tenant/tenant_index.h"
#include "store/apply/user/bans/user_ban.h"

typedef struct scan {
    store_fsm *fsm;
    mesh_arena *arena;
    store_scan rows;
    store_tenant_list list;
    size_t steps, bytes;
    Mesh__TenantPage *page; /* the response; its `slot` and `after` hold the scan's current position */
} scan;

bool store_read_tenant_validate(const Mesh__Msg *msg)
{
    return mesh_qid_valid(msg->key) && msg->tenant_scan->after.len <= MESH_QID_MAX;
}

static void append(store_key *key, mesh_slice bytes)
{
    if (bytes.size > 0) {
        memcpy(key->data + key->size, bytes.data, bytes.size);
        key->size += bytes.size;
    }
}

store_tenant_list store_read_tenant_list(const store_fsm *fsm, const Mesh__Msg *msg)
{
    const Mesh__TenantScan *ask = msg->tenant_scan;
    return (store_tenant_list){
        .table = ask->reports ? STORE_TABLE_REPORT : STORE_TABLE_USER_BAN,
        /* A report is in the slot of its chat, whose row outlives a deletion. */
        .index_kind = ask->reports ? STORE_TENANT_INDEX_CHATS : STORE_TENANT_INDEX_USERS,
        .tenant = { (const uint8_t *)msg->key, strcspn(msg->key, "/") + 1 },
        .first_slot = mesh_id_slot(fsm->hash_key, msg->key),
        .after = { ask->after.data, ask->after.len },
        .limit = mesh_min(ask->limit == 0 ? STORE_PAGE_ROWS : ask->limit, STORE_PAGE_ROWS),
    };
}

void store_read_tenant_range(const store_tenant_list *list, uint32_t slot, store_key *prefix, store_key *from)
{
    store_key_slot_rows(prefix, list->table, (mesh_slot)slot);
    append(prefix, list->tenant);
    *from = *prefix;
    if (slot == list->first_slot) {
        append(from, list->after);
    }
    /* append a NUL, which gives the lowest key above the position */
    append(from, (mesh_slice){ (const uint8_t *)"", 1 });
}

mesh_err store_read_tenant_item(const store_fsm *fsm, const store_tenant_list *list, mesh_arena *arena,
                                mesh_slice value, void **item_p)
{
    const bool is_report = list->table == STORE_TABLE_REPORT;
    *item_p = store_row_unpack(value, is_report ? &mesh__report_item__descriptor : &mesh__user_ban__descriptor, arena);
    if (*item_p == NULL) {
        return MESH_CORRUPT;
    }
    /* Each chat also has a row that only holds its number of reported messages. That row has no `entry`. */
    const bool is_listed =
        is_report ? ((Mesh__ReportItem *)*item_p)->entry != NULL : store_user_ban_is_current(*item_p, fsm->read_ms);
    return is_listed ? MESH_OK : MESH_NOT_FOUND;
}

static bool starts_with(mesh_slice key, const store_key *prefix)
{
    return key.size >= prefix->size && memcmp(key.data, prefix->data, prefix->size) == 0;
}

static bool is_full(const scan *s)
{
    return s->page->n_bans + s->page->n_reports == s->list.limit || s->bytes >= STORE_READ_TENANT_BYTES ||
           s->steps >= STORE_READ_TENANT_STEPS;
}

static mesh_err add_row(scan *s, mesh_slice value)
{
    void *item;
    const mesh_err err = store_read_tenant_item(s->fsm, &s->list, s->arena, value, &item);
    if (err != MESH_OK) {
        return err == MESH_NOT_FOUND ? MESH_OK : err;
    }
    if (s->list.table == STORE_TABLE_REPORT) {
        s->page->reports[s->page->n_reports++] = item;
    } else {
        s->page->bans[s->page->n_bans++] = item;
    }
    s->bytes += value.size;
    return MESH_OK;
}

/* Adds the tenant's rows in the current slot to the page. Sets page->full if a row did not fit. */
static mesh_err scan_slot(scan *s)
{
    store_key prefix, from;
    mesh_err err = MESH_OK;
    store_read_tenant_range(&s->list, s->page->slot, &prefix, &from);
    store_scan_from(&s->rows, store_key_slice(&from));
    for (; store_scan_next(&s->rows) && err == MESH_OK && starts_with(s->rows.key, &prefix); s->steps++) {
        if (is_full(s)) {
            s->page->full = true;
            break;
        }
        mesh_slice rest = store_key_rest(s->rows.key, &prefix);
        s->page->after = (ProtobufCBinaryData){ rest.size, mesh_arena_alloc(s->arena, rest.size + 1) };
        memcpy(s->page->after.data, rest.data, rest.size);
        err = add_row(s, s->rows.value);
    }
    return err == MESH_OK ? store_scan_status(&s->rows) : err;
}

/* Moves the position to the tenant's next slot that is at least `lowest`. Returns false at the end, and at a slot of
 * another shard, because only that shard knows whether the slot has rows. */
static bool next_slot(scan *s, store_tenant_slots *slots, uint32_t lowest)
{
    bool is_here;
    do {
        is_here = store_tenant_index_next(slots);
    } while (is_here && slots->slot < lowest);
    if (slots->slot != s->page->slot) {
        s->page->slot = slots->slot;
        s->page->after.len = 0;
    }
    return is_here;
}

static uint32_t slot_of_next_row(const scan *s)
{
    if (!s->rows.valid || s->rows.key.size < STORE_KEY_SLOT) {
        return MESH_SLOTS;
    }
    return (uint32_t)s->rows.key.data[1] << 8 | s->rows.key.data[2];
}

void store_read_tenant(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    Mesh__TenantPage *page = mesh_arena_alloc(arena, sizeof *page);
    scan s = { .fsm = fsm, .arena = arena, .list = store_read_tenant_list(fsm, msg), .page = page };
    mesh__tenant_page__init(page);
    page->bans = mesh_arena_alloc(arena, s.list.limit * sizeof *page->bans);
    page->reports = mesh_arena_alloc(arena, s.list.limit * sizeof *page->reports);
    page->slot = s.list.first_slot;
    page->after = msg->tenant_scan->after;
    s.rows = store_scan_table(fsm->kv, s.list.table);
    store_tenant_slots slots = store_tenant_index_open(fsm, msg->key, s.list.index_kind, s.list.first_slot);
    mesh_err err = MESH_OK;
    for (bool is_here = next_slot(&s, &slots, 0); is_here && err == MESH_OK && !page->full;) {
        err = scan_slot(&s);
        if (!page->full) {
            is_here = next_slot(&s, &slots, slot_of_next_row(&s));
            s.steps++;
            page->full = s.steps >= STORE_READ_TENANT_STEPS;
        }
    }
    err = store_tenant_index_close(&slots, err);
    if (store_scan_close(&s.rows, err) != MESH_OK ||
        store_reports_fill_quotes(fsm, arena, page->reports, page->n_reports) != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return;
    }
    answer->body_case = MESH__MSG__BODY_TENANT_PAGE;
    answer->tenant_page = page;
}
