/* Serves tenant_scan. */
#include "store/apply/read/read_tenant.h"

#include <string.h>

#include "mesh/num.h"
#include "store/apply/chat/reports.h"
#include "store/apply/common/entry.h"
#include "store/apply/user/user_ban.h"

typedef struct scan {
    store_fsm *fsm;
    mesh_arena *arena;
    store_scan rows;
    char table;
    mesh_slice tenant; /* the tenant's ID prefix, including the slash */
    size_t limit, steps, bytes;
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

static bool starts_with(mesh_slice key, const store_key *prefix)
{
    return key.size >= prefix->size && memcmp(key.data, prefix->data, prefix->size) == 0;
}

static bool is_full(const scan *s)
{
    return s->page->n_bans + s->page->n_reports == s->limit || s->bytes >= STORE_READ_TENANT_BYTES ||
           s->steps >= STORE_READ_TENANT_STEPS;
}

static mesh_err add_row(scan *s, mesh_slice value)
{
    bool report = s->table == STORE_TABLE_REPORT;
    void *row =
        store_row_unpack(value, report ? &mesh__report_item__descriptor : &mesh__user_ban__descriptor, s->arena);
    if (row == NULL) {
        return MESH_CORRUPT;
    }
    /* Each chat also has a row that only holds its number of reported messages. That row has no `entry`, and is
     * skipped. */
    if (report && ((Mesh__ReportItem *)row)->entry != NULL) {
        s->page->reports[s->page->n_reports++] = (Mesh__ReportItem *)row;
        s->bytes += value.size;
    } else if (!report && store_user_ban_is_current((Mesh__UserBan *)row, s->fsm->read_ms)) {
        s->page->bans[s->page->n_bans++] = (Mesh__UserBan *)row;
        s->bytes += value.size;
    }
    return MESH_OK;
}

/* Adds the tenant's rows in the current slot to the page. Sets page->full if a row did not fit. */
static mesh_err scan_slot(scan *s)
{
    store_key prefix, from;
    mesh_err err = MESH_OK;
    store_key_slot_rows(&prefix, s->table, (mesh_slot)s->page->slot);
    append(&prefix, s->tenant);
    from = prefix;
    append(&from, (mesh_slice){ s->page->after.data, s->page->after.len });
    /* append a NUL, which gives the lowest key above page->after */
    append(&from, (mesh_slice){ (const uint8_t *)"", 1 });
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

/* Skips the slots that have no rows. Stops early at a slot of another shard, because only that shard knows whether the
 * slot has rows. */
static void next_slot(scan *s)
{
    uint32_t with_rows = MESH_SLOTS;
    if (s->rows.valid && s->rows.key.size >= STORE_KEY_SLOT) {
        const uint8_t *key = s->rows.key.data;
        with_rows = (uint32_t)key[1] << 8 | key[2];
    }
    s->page->after.len = 0;
    s->steps++;
    do {
        s->page->slot++;
    } while (s->page->slot < with_rows && s->page->slot < MESH_SLOTS &&
             store_fsm_owns(s->fsm, (mesh_slot)s->page->slot));
}

void store_read_tenant(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__TenantScan *ask = msg->tenant_scan;
    Mesh__TenantPage *page = mesh_arena_alloc(arena, sizeof *page);
    scan s = { .fsm = fsm,
               .arena = arena,
               .table = ask->reports ? STORE_TABLE_REPORT : STORE_TABLE_USER_BAN,
               .tenant = { (const uint8_t *)msg->key, strcspn(msg->key, "/") + 1 },
               .limit = mesh_min(ask->limit == 0 ? STORE_PAGE_ROWS : ask->limit, STORE_PAGE_ROWS),
               .page = page };
    mesh__tenant_page__init(page);
    page->bans = mesh_arena_alloc(arena, s.limit * sizeof *page->bans);
    page->reports = mesh_arena_alloc(arena, s.limit * sizeof *page->reports);
    page->slot = mesh_id_slot(fsm->hash_key, msg->key);
    page->after = ask->after;
    s.rows = store_scan_table(fsm->kv, s.table);
    mesh_err err = MESH_OK;
    while (err == MESH_OK && !page->full && page->slot < MESH_SLOTS && store_fsm_owns(fsm, (mesh_slot)page->slot)) {
        err = scan_slot(&s);
        if (!page->full) {
            next_slot(&s);
            page->full = s.steps >= STORE_READ_TENANT_STEPS;
        }
    }
    if (store_scan_close(&s.rows, err) != MESH_OK ||
        store_reports_fill_quotes(fsm, arena, page->reports, page->n_reports) != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return;
    }
    answer->body_case = MESH__MSG__BODY_TENANT_PAGE;
    answer->tenant_page = page;
}
