/* Handles report and report_done, and serves the list for `parley reports`. */
#include "store/apply/chat/reports.h"

#include <string.h>

#include "mesh/base/num.h"
#include "mesh/msg/report_limits.h"
#include "mesh/version.h"
#include "store/apply/channel/subscriber.h"
#include "store/apply/chat/members/import_author.h"
#include "store/apply/chat/settings/group_avatar.h"
#include "store/apply/cold/cold_miss.h"
#include "store/apply/common/entry.h"
#include "store/apply/common/entry_resolve.h"
#include "store/apply/notice/notice.h"
#include "store/apply/webhooks/webhook_queue.h"

/* A version that does not fit into its report's row gets a row of its own, numbered in the top byte of the seq. */
#define EXTRA_SHIFT 56
#define VERSIONS 2u /* per reporter: the first and the latest */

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
    fsm->entry.reports_changed |= seq == 0;
}

static void drop(store_fsm *fsm, const char *chat, uint64_t seq)
{
    store_key key;
    store_key_report(&key, fsm->slot, chat, seq);
    /* Reads do not see store_rows_delete until the write batch is committed. Therefore also cache an empty value, so
     * that later messages of this log entry treat the row as deleted. */
    store_rows_put(fsm->rows, &key, (mesh_slice){ NULL, 0 }, STORE_ROW_ENTRY);
    store_rows_delete(fsm->rows, &key);
}

/* Adds the user's reason to the report, replacing any earlier reason from the same user. Returns its index, or
 * STORE_REPORTS_MESSAGE if the report has no room for it. */
static size_t add_reason(store_fsm *fsm, Mesh__ReportItem *item, const Mesh__Report *report)
{
    Mesh__Complaint **list = mesh_arena_alloc(fsm->arena, (item->n_complaints + 1) * sizeof *list);
    size_t at = 0;
    while (at < item->n_complaints && strcmp(item->complaints[at]->user, report->user) != 0) {
        at++;
    }
    if (at >= STORE_REPORTS_MESSAGE) {
        return STORE_REPORTS_MESSAGE;
    }
    if (item->n_complaints > 0) {
        memcpy(list, item->complaints, item->n_complaints * sizeof *list);
    }
    if (at == item->n_complaints) {
        list[at] = mesh_arena_alloc(fsm->arena, sizeof **list);
        mesh__complaint__init(list[at]);
    }
    list[at]->user = report->user;
    list[at]->ts_ms = fsm->stamp;
    list[at]->reason = report->reason;
    list[at]->text = report->text;
    item->complaints = list;
    item->n_complaints = mesh_max(item->n_complaints, at + 1);
    return at;
}

static bool may_read(const store_chat *chat, const store_member *member, uint64_t seq)
{
    return member != NULL && seq <= store_member_end(member, chat->head_seq) &&
           (store_chat_is_open(chat) || store_member_received(member, seq));
}

/* Returns true if the user may report the message. That is the case for every reader, such as a
 * removed member for messages from before the removal. Below STORE_GROUP_LEVEL_V1, it takes a membership. */
static bool may_report(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const Mesh__Report *report,
                       uint64_t now_ms)
{
    bool kept = report->seq > chat->expired_seq;
    if (fsm->level < STORE_GROUP_LEVEL_V1) {
        return kept && may_read(chat, store_subscriber_lookup(fsm, arena, chat, report->user), report->seq);
    }
    return !chat->deleted && (kept || (report->seq > 0 && store_group_avatar_is_retained(chat, report->seq))) &&
           may_read(chat, store_subscriber_lookup_reader_at(fsm, arena, chat, report->user, now_ms), report->seq);
}

static void respond_error(mesh_arena *arena, Mesh__Msg *answer, mesh_fault fault, const char *detail)
{
    store_entry_respond_fault(arena, answer, fault);
    answer->fault->detail = mesh_arena_strdup(arena, detail);
}

/* ---- each reporter's share ---- */

/* Returns the fault detail of the limit that keeps the user from reporting another message of this sender, or NULL. */
static const char *limit_of(const Mesh__ReportShares *shares, const char *user, const char *sender)
{
    size_t by_user = 0, of_sender = 0, by_user_of_sender = 0;
    for (size_t i = 0; i < shares->n_used; i++) {
        const bool is_own = strcmp(shares->used[i]->user, user) == 0;
        const bool is_senders = strcmp(shares->used[i]->sender, sender) == 0;
        by_user += is_own ? 1 : 0;
        of_sender += is_senders ? 1 : 0;
        by_user_of_sender += is_own && is_senders ? 1 : 0;
    }
    const size_t share = of_sender < MESH_REPORTS_SENDER / 2 ? MESH_REPORTS_SHARE : 1;
    if (by_user_of_sender >= share || by_user >= MESH_REPORTS_REPORTER) {
        return FAULT_DETAIL_SHARE;
    }
    return of_sender >= MESH_REPORTS_SENDER ? FAULT_DETAIL_REPORTS : NULL;
}

static void use_share(mesh_arena *arena, Mesh__ReportShares *shares, const char *user, const char *sender, uint64_t seq)
{
    Mesh__ReportShare **used = mesh_arena_alloc(arena, (shares->n_used + 1) * sizeof *used);
    for (size_t i = 0; i < shares->n_used; i++) {
        used[i] = shares->used[i];
    }
    Mesh__ReportShare *share = used[shares->n_used++] = mesh_arena_alloc(arena, sizeof *share);
    mesh__report_share__init(share);
    share->user = mesh_arena_strdup(arena, user);
    share->sender = mesh_arena_strdup(arena, sender);
    share->seq = seq;
    shares->used = used;
}

static void release_share(Mesh__ReportShares *shares, uint64_t seq)
{
    for (size_t i = 0; shares != NULL && i < shares->n_used; i++) {
        if (shares->used[i]->seq == seq) {
            shares->used[i] = shares->used[--shares->n_used];
            return;
        }
    }
}

/* Returns NULL if the message has no open report. The result is valid until the next use of fsm->row_arena. */
static const Mesh__ReportItem *peek(store_fsm *fsm, const store_chat *chat, uint64_t seq)
{
    store_key key;
    store_key_report(&key, chat->slot, chat->id, seq);
    mesh_arena_reset(fsm->row_arena);
    return store_row_load(fsm, &key, &mesh__report_item__descriptor, fsm->row_arena);
}

/* Computes the shares from reports that were stored below STORE_GROUP_LEVEL_V1. Reports beyond a user's share stay
 * open, but take no room from other users. */
static Mesh__ReportShares *compute_shares(store_fsm *fsm, mesh_arena *arena, const store_chat *chat)
{
    store_key key;
    Mesh__ReportShares *shares = mesh_arena_alloc(arena, sizeof *shares);
    mesh__report_shares__init(shares);
    store_key_report(&key, chat->slot, chat->id, 1);
    store_scan scan = store_scan_numbered(fsm->kv, &key);
    while (store_scan_next(&scan) && store_key_number(scan.key) >> EXTRA_SHIFT == 0) {
        /* The iterator does not see the writes of the current log entry, so read the row again. */
        const Mesh__ReportItem *item = peek(fsm, chat, store_key_number(scan.key));
        if (item != NULL && item->n_complaints > 0 && limit_of(shares, item->complaints[0]->user, "") == NULL) {
            use_share(arena, shares, item->complaints[0]->user, "", store_key_number(scan.key));
        }
    }
    store_fsm_close_scan(fsm, &scan);
    return shares;
}

/* Completes the shares that were stored below STORE_GROUP_LEVEL_V2. */
static void add_senders(store_fsm *fsm, const store_chat *chat, Mesh__ReportShares *shares)
{
    for (size_t i = 0; i < shares->n_used; i++) {
        const Mesh__ReportItem *item = peek(fsm, chat, shares->used[i]->seq);
        if (item != NULL && item->entry != NULL) {
            shares->used[i]->sender = mesh_arena_strdup(fsm->arena, item->entry->sender);
        }
    }
    shares->has_senders = true;
}

/* Returns NULL, or the fault detail of the limit that leaves no share for the report. */
static const char *take_share(store_fsm *fsm, const store_chat *chat, Mesh__ReportItem *counter,
                              const Mesh__Report *report, const Mesh__Entry *entry)
{
    if (counter->shares == NULL) {
        counter->shares = compute_shares(fsm, fsm->arena, chat);
    }
    if (fsm->level >= STORE_GROUP_LEVEL_V2 && !counter->shares->has_senders) {
        add_senders(fsm, chat, counter->shares);
    }
    if (fsm->level >= STORE_GROUP_LEVEL_V2 && counter->count >= MESH_REPORTS_CHAT) {
        return FAULT_DETAIL_REPORTS;
    }
    const char *sender = counter->shares->has_senders ? entry->sender : "";
    const char *limit = limit_of(counter->shares, report->user, sender);
    if (limit == NULL) {
        use_share(fsm->arena, counter->shares, report->user, sender, report->seq);
    }
    return limit;
}

/* Counts a newly reported message. If a limit forbids that, sets *limit_p to its fault detail instead. */
static mesh_err count(store_fsm *fsm, const store_chat *chat, const Mesh__Report *report, const Mesh__Entry *entry,
                      const char **limit_p)
{
    Mesh__ReportItem *counter;
    mesh_err err = load(fsm, chat->id, 0, &counter);
    if (err != MESH_OK) {
        return err;
    }
    if (fsm->level < STORE_GROUP_LEVEL_V1) {
        *limit_p = counter->count < MESH_REPORTS_SENDER ? NULL : FAULT_DETAIL_REPORTS;
    } else {
        *limit_p = take_share(fsm, chat, counter, report, entry);
    }
    counter->count += *limit_p == NULL ? 1 : 0;
    save(fsm, chat->id, 0, counter);
    return MESH_OK;
}

/* ---- requests ---- */

/* Removes the quoted text from the entry, and keeps only the reference to the quoted message. That message was not
 * reported, so the report must not preserve its text after a deletion. */
static void strip_quote(mesh_arena *arena, Mesh__Entry *entry)
{
    if (entry->quote != NULL) {
        Mesh__Quote *quote = mesh_arena_alloc(arena, sizeof *quote);
        entry->quote = store_entry_resolve_row(entry, quote).quote;
    }
}

static bool is_same_version(const Mesh__Entry *a, const Mesh__Entry *b)
{
    return a->body.len == b->body.len && (a->body.len == 0 || memcmp(a->body.data, b->body.data, a->body.len) == 0) &&
           strcmp(a->metadata, b->metadata) == 0;
}

/* Saves the version as a further report of the same message. item->count is the highest number of such a row. */
static mesh_err keep_extra(store_fsm *fsm, Mesh__ReportItem *item, size_t reporter, const Mesh__Report *report,
                           Mesh__Entry *entry)
{
    Mesh__ReportItem *extra;
    uint64_t number = VERSIONS * reporter + 1;
    mesh_err err = load(fsm, report->chat, report->seq | number << EXTRA_SHIFT, &extra);
    if (err == MESH_OK) {
        number += extra->entry != NULL && !is_same_version(extra->entry, entry) ? 1 : 0;
        extra->entry = entry;
        (void)add_reason(fsm, extra, report);
        save(fsm, report->chat, report->seq | number << EXTRA_SHIFT, extra);
        item->count = (uint32_t)mesh_max(item->count, number);
    }
    return err;
}

/* Keeps the message as this reporter sees it, if it has changed since its first report. */
static mesh_err keep_version(store_fsm *fsm, Mesh__ReportItem *item, size_t reporter, const Mesh__Report *report,
                             Mesh__Entry *entry)
{
    Mesh__Complaint *by = item->complaints[reporter];
    size_t n = by->n_versions;
    if (entry->deleted || is_same_version(item->entry, entry) ||
        (n > 0 && (is_same_version(by->versions[0], entry) || is_same_version(by->versions[n - 1], entry)))) {
        return MESH_OK;
    }
    entry->quote = NULL; /* the first version has it */
    if (mesh_wire_size(item) + mesh_wire_size(entry) > STORE_REPORTS_BYTES) {
        return keep_extra(fsm, item, reporter, report, entry);
    }
    Mesh__Entry **versions = mesh_arena_alloc(fsm->arena, VERSIONS * sizeof *versions);
    versions[0] = n > 0 ? by->versions[0] : entry;
    versions[1] = entry;
    by->versions = versions;
    by->n_versions = mesh_min(n + 1, VERSIONS);
    return MESH_OK;
}

/* Stores the report. If a limit forbids that, sets *limit_p to its fault detail instead. */
static mesh_err keep(store_fsm *fsm, const store_chat *chat, const Mesh__Report *report, Mesh__Entry *entry,
                     const char **limit_p)
{
    Mesh__ReportItem *item;
    mesh_err err = load(fsm, report->chat, report->seq, &item);
    if (err == MESH_OK && item->entry == NULL) {
        if (fsm->level >= STORE_GROUP_LEVEL_OPERATIONS) {
            strip_quote(fsm->arena, entry);
        }
        item->entry = entry;
        err = count(fsm, chat, report, entry, limit_p);
    }
    if (err == MESH_OK && *limit_p == NULL) {
        size_t reporter = add_reason(fsm, item, report);
        if (reporter == STORE_REPORTS_MESSAGE) {
            *limit_p = FAULT_DETAIL_REASONS;
        } else if (fsm->level >= STORE_GROUP_LEVEL_V1_1) {
            err = keep_version(fsm, item, reporter, report, entry);
        }
        save(fsm, report->chat, report->seq, item);
    }
    return err;
}

/* Removes the reporter's version of a text that the server can read itself, because it could only mislead a moderator.
 * A deleted message no longer shows whether it was encrypted. */
static Mesh__Report without_needless_text(const store_chat *chat, const Mesh__Entry *entry, Mesh__Report report)
{
    static char none[] = "";
    bool is_unreadable = entry->deleted ? chat->epoch != 0 : mesh_content_is_ciphertext(entry);
    report.text = is_unreadable ? report.text : none;
    return report;
}

/* Returns true if the user's export would not visit the chat. Anyone may report a post of an open channel. */
static bool is_outsider(store_fsm *fsm, const store_chat *chat, const char *user)
{
    return fsm->level >= STORE_GROUP_LEVEL_V2 && store_subscriber_lookup(fsm, fsm->arena, chat, user) == NULL;
}

void store_apply_report(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__Report *report = msg->report;
    store_chat *chat;
    Mesh__Entry *entry;
    const char *limit = NULL;
    mesh_err err = store_chats_get(fsm->chats, report->chat, &chat);
    if (err == MESH_NOT_FOUND || (err == MESH_OK && !may_report(fsm, fsm->arena, chat, report, fsm->stamp))) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_NOT_FOUND);
        return;
    }
    const bool by_outsider = err == MESH_OK && is_outsider(fsm, chat, report->user);
    if (by_outsider && store_notice_budget_spent(fsm)) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_BUSY);
        return;
    }
    if (err == MESH_OK) {
        err = store_entry_read(fsm, fsm->arena, chat->slot, report->chat, report->seq, STORE_ON_COLD_FAIL, &entry);
        if (store_cold_miss_is_pending(fsm)) {
            store_entry_respond_fault(fsm->arena, answer, FAULT_UNAVAILABLE);
            return;
        }
        if (err == MESH_NOT_FOUND) {
            store_entry_respond_missing(fsm, err, report->chat, report->seq, answer);
            return;
        }
    }
    if (err == MESH_OK) {
        Mesh__Report kept = without_needless_text(chat, entry, *report);
        err = keep(fsm, chat, &kept, entry, &limit);
        if (by_outsider && limit == NULL) {
            store_import_author_notify(fsm, chat, report->user);
        }
        /* Send the event even at a limit, because a backend that uses only the webhook never resolves reports. */
        store_webhook_queue_event(fsm, chat, MESH__HOOK_KIND__HOOK_REPORTED, report->user, report->seq, &kept);
    }
    if (err == MESH_OK && limit != NULL) {
        respond_error(fsm->arena, answer, FAULT_INVALID, limit);
    } else if (err == MESH_OK) {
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
    if (item->entry == NULL || done->seq >> EXTRA_SHIFT != 0) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_NOT_FOUND);
        return;
    }
    for (uint64_t extra = 0; extra <= item->count; extra++) {
        drop(fsm, done->chat, done->seq | extra << EXTRA_SHIFT);
    }
    fsm->entry.needs_purge = true;
    counter->count -= counter->count > 0 ? 1 : 0;
    release_share(counter->shares, done->seq);
    save(fsm, done->chat, 0, counter);
    store_entry_respond_done(fsm->arena, answer);
}

/* ---- listing ---- */

bool store_reports_is_message_key(mesh_slice key)
{
    const uint64_t seq = store_key_number(key);
    return seq != 0 && seq >> EXTRA_SHIFT == 0;
}

static mesh_err read_page(store_scan *scan, mesh_arena *arena, const Mesh__ReportsRead *ask, Mesh__ReportPage *page)
{
    size_t bytes = 0, elements = 0;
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
        elements += 1 + mesh_wire_elements(row);
        page->has_more = page->n_items > 0 && elements > STORE_PAGE_ELEMENTS;
        if (page->has_more) {
            return MESH_OK;
        }
        bytes += value.size;
        page->items[page->n_items++] = row;
        page->last.len = key.size;
        page->last.data = mesh_arena_alloc(arena, key.size);
        memcpy(page->last.data, key.data, key.size);
    }
    return MESH_OK;
}

/* The copies of a message can have a list that only other stores need, and that can exceed the limits of a response. */
static void omit_erased_users(Mesh__ReportItem *item)
{
    if (item->entry != NULL) {
        item->entry->n_erased_users = 0;
    }
    for (size_t i = 0; i < item->n_complaints; i++) {
        for (size_t k = 0; k < item->complaints[i]->n_versions; k++) {
            item->complaints[i]->versions[k]->n_erased_users = 0;
        }
    }
}

mesh_err store_reports_fill_quotes(store_fsm *fsm, mesh_arena *arena, Mesh__ReportItem *const *items, size_t n)
{
    mesh_err err = MESH_OK;
    for (size_t i = 0; i < n && err == MESH_OK; i++) {
        Mesh__Entry *entry = items[i]->entry;
        omit_erased_users(items[i]);
        if (entry != NULL && entry->quote != NULL && !entry->quote->closed) {
            strip_quote(arena, entry);
            err = store_entry_resolve_fill(fsm, arena, STORE_ON_COLD_SKIP, entry);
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
    if (err != MESH_OK || store_reports_fill_quotes(fsm, arena, page->items, page->n_items) != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return;
    }
    answer->body_case = MESH__MSG__BODY_REPORT_PAGE;
    answer->report_page = page;
}
