/* Handles report and report_done, and serves the list for `parley reports`. */
#include "store/apply/chat/reports.h"

#include <string.h>

#include "mesh/num.h"
#include "mesh/version.h"
#include "store/apply/channel/subscriber.h"
#include "store/apply/common/entry.h"
#include "store/apply/common/entry_resolve.h"
#include "store/apply/common/webhook_queue.h"

/* Loads the report row for message seq, or returns an empty item if there is none. The row with seq 0 is special: it
 * holds the number of reported messages in the chat. */
static mesh_err load(store_fsm *fsm, const char *chat, uint64_t seq, Mesh__ReportItem **item_p)
{
    store_key key;
    store_key_report(&key, fsm->slot, chat, seq);
    *item_p = mesh_arena_alloc(fsm->arena, sizeof **item_p);
    mesh__report_item__init(*item_p);
    return store_rows_fill(fsm->rows, &key, false, fsm->arena, &(*item_p)->base);
}

static void save(store_fsm *fsm, const char *chat, uint64_t seq, const Mesh__ReportItem *item)
{
    store_key key;
    store_key_report(&key, fsm->slot, chat, seq);
    store_rows_pack(fsm->rows, &key, item, STORE_ROW_ENTRY);
}

/* Adds the user's reason to the report, replacing any earlier reason from the same user. */
static void add_reason(store_fsm *fsm, Mesh__ReportItem *item, const Mesh__Report *report)
{
    Mesh__Complaint **list = mesh_arena_alloc(fsm->arena, (item->n_complaints + 1) * sizeof *list);
    size_t at = 0;
    while (at < item->n_complaints && strcmp(item->complaints[at]->user, report->user) != 0) {
        at++;
    }
    if (at >= STORE_REPORTS_MESSAGE) {
        return;
    }
    if (item->n_complaints > 0) {
        memcpy(list, item->complaints, item->n_complaints * sizeof *list);
    }
    list[at] = mesh_arena_alloc(fsm->arena, sizeof **list);
    mesh__complaint__init(list[at]);
    list[at]->user = report->user;
    list[at]->ts_ms = fsm->stamp;
    list[at]->reason = report->reason;
    item->complaints = list;
    item->n_complaints = mesh_max(item->n_complaints, at + 1);
}

/* Returns true if the user may read the message. A removed member may report messages from before the removal. */
static bool may_report(store_fsm *fsm, const store_chat *chat, const Mesh__Report *report)
{
    const store_member *member = store_subscriber_lookup(fsm, fsm->arena, chat, report->user);
    return member != NULL && report->seq > chat->expired_seq &&
           report->seq <= store_member_end(member, chat->head_seq) &&
           (store_chat_is_open(chat) || store_member_entitled(member, report->seq));
}

/* Increments the chat's count of reported messages, unless it has reached STORE_REPORTS_CHAT. Sets *below_limit_p to
 * whether it was incremented. */
static mesh_err count(store_fsm *fsm, const char *chat, bool *below_limit_p)
{
    Mesh__ReportItem *counter;
    mesh_err err = load(fsm, chat, 0, &counter);
    if (err == MESH_OK) {
        *below_limit_p = counter->count < STORE_REPORTS_CHAT;
        counter->count += *below_limit_p ? 1 : 0;
        save(fsm, chat, 0, counter);
    }
    return err;
}

/* Removes the quoted text from the entry, and keeps only the reference to the quoted message. That message was not
 * reported, so the report must not preserve its text after a deletion. */
static void strip_quote(mesh_arena *arena, Mesh__Entry *entry)
{
    if (entry->quote != NULL) {
        Mesh__Quote *quote = mesh_arena_alloc(arena, sizeof *quote);
        entry->quote = store_entry_resolve_row(entry, quote).quote;
    }
}

static mesh_err keep(store_fsm *fsm, const Mesh__Report *report, Mesh__Entry *entry)
{
    Mesh__ReportItem *item;
    bool below_limit = true;
    mesh_err err = load(fsm, report->chat, report->seq, &item);
    if (err == MESH_OK && item->entry == NULL) {
        if (fsm->level >= STORE_GROUP_LEVEL_OPERATIONS) {
            strip_quote(fsm->arena, entry);
        }
        item->entry = entry;
        err = count(fsm, report->chat, &below_limit);
    }
    if (err == MESH_OK && below_limit) {
        add_reason(fsm, item, report);
        save(fsm, report->chat, report->seq, item);
    }
    return err;
}

void store_apply_report(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__Report *report = msg->report;
    store_chat *chat;
    Mesh__Entry *entry;
    mesh_err err = store_chats_get(fsm->chats, report->chat, &chat);
    if (err == MESH_NOT_FOUND || (err == MESH_OK && !may_report(fsm, chat, report))) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_NOT_FOUND);
        return;
    }
    if (err == MESH_OK) {
        err = store_entry_read(fsm, fsm->arena, chat->slot, report->chat, report->seq, &entry);
        if (err == MESH_NOT_FOUND) {
            store_entry_respond_missing(fsm, err, report->chat, report->seq, answer);
            return;
        }
    }
    if (err == MESH_OK) {
        err = keep(fsm, report, entry);
        store_webhook_queue_event(fsm, chat, MESH__HOOK_KIND__HOOK_REPORTED, report->user, report->seq, report->reason);
    }
    if (err == MESH_OK) {
        store_entry_respond_done(fsm->arena, answer);
    } else {
        store_entry_respond_corrupt(fsm, fsm->arena, answer);
    }
}

void store_apply_report_done(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__ReportDone *done = msg->report_done;
    Mesh__ReportItem *item;
    Mesh__ReportItem *counter;
    if (load(fsm, done->chat, done->seq, &item) != MESH_OK || load(fsm, done->chat, 0, &counter) != MESH_OK) {
        store_entry_respond_corrupt(fsm, fsm->arena, answer);
        return;
    }
    if (item->entry == NULL) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_NOT_FOUND);
        return;
    }
    store_key key;
    store_key_report(&key, fsm->slot, done->chat, done->seq);
    /* Reads do not see store_rows_delete until the write batch is committed. Therefore also cache an empty value, so
     * that later messages of this log entry treat the row as deleted. */
    store_rows_put(fsm->rows, &key, (mesh_slice){ NULL, 0 }, STORE_ROW_ENTRY);
    store_rows_delete(fsm->rows, &key);
    fsm->entry.needs_purge = true;
    counter->count -= counter->count > 0 ? 1 : 0;
    save(fsm, done->chat, 0, counter);
    store_entry_respond_done(fsm->arena, answer);
}

/* ---- listing ---- */

static mesh_err read_page(store_scan *scan, mesh_arena *arena, const Mesh__ReportsRead *ask, Mesh__ReportPage *page)
{
    size_t bytes = 0;
    size_t limit = mesh_min(ask->limit == 0 ? STORE_PAGE_ROWS : ask->limit, STORE_PAGE_ROWS);
    page->items = mesh_arena_alloc(arena, limit * sizeof *page->items);
    while (store_scan_next(scan)) {
        mesh_slice key = scan->key;
        mesh_slice value = scan->value;
        if (store_key_number(key) == 0) {
            continue;
        }
        page->has_more = page->n_items == limit || (page->n_items > 0 && bytes + value.size > STORE_PAGE_BYTES);
        if (page->has_more) {
            return MESH_OK;
        }
        Mesh__ReportItem *row = store_row_unpack(value, &mesh__report_item__descriptor, arena);
        if (row == NULL) {
            return MESH_CORRUPT;
        }
        bytes += value.size;
        page->items[page->n_items++] = row;
        page->last.len = key.size;
        page->last.data = mesh_arena_alloc(arena, key.size);
        memcpy(page->last.data, key.data, key.size);
    }
    return MESH_OK;
}

/* For each reported message that is a reply, fills in its quote from the current version of the quoted message. */
static mesh_err fill_quotes(store_fsm *fsm, mesh_arena *arena, const Mesh__ReportPage *page)
{
    mesh_err err = MESH_OK;
    for (size_t i = 0; i < page->n_items && err == MESH_OK; i++) {
        Mesh__Entry *entry = page->items[i]->entry;
        if (entry != NULL && entry->quote != NULL && !entry->quote->closed) {
            strip_quote(arena, entry);
            err = store_entry_resolve_fill(fsm, arena, entry);
        }
    }
    return err;
}

void store_reports_read(store_fsm *fsm, mesh_arena *arena, const Mesh__ReportsRead *ask, Mesh__Msg *answer)
{
    store_scan scan = store_scan_table(fsm->kv, STORE_TABLE_REPORT);
    store_scan_after(&scan, (mesh_slice){ ask->after.data, ask->after.len });
    Mesh__ReportPage *page = mesh_arena_alloc(arena, sizeof *page);
    mesh__report_page__init(page);
    mesh_err err = store_scan_close(&scan, read_page(&scan, arena, ask, page));
    if (err != MESH_OK || fill_quotes(fsm, arena, page) != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return;
    }
    answer->body_case = MESH__MSG__BODY_REPORT_PAGE;
    answer->report_page = page;
}
