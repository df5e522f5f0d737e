/* Selects, groups and sorts reports while they arrive from the shards. */
#include "command/operator/report_page.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "command/operator/report_names.h"
#include "command/operator/report_search.h"
#include "command/operator/reports.h"
#include "mesh/base/alloc.h"
#include "mesh/base/id.h"
#include "mesh/base/num.h"
#include "mesh/msg/report_limits.h"

typedef struct ranked {
    uint64_t latest_ms;
    json_t *report;
} ranked;

typedef struct chat_count {
    mesh_qid id;
    uint64_t last_seq;
    size_t open;
} chat_count;

typedef struct selection {
    const cmd_report_filter *filter;
    cmd_report_search *search;
    const json_t *named; /* its keys are senders whose current name matches */
    json_t *by_sender;   /* each sender's `of_sender` */
    json_t *full_chats, *unavailable;
    chat_count chat; /* of the latest report */
    json_t *in_chat; /* the number of that chat's reports about each sender */
    size_t total, senders;
    ranked *newest; /* the items up to the end of the page, newest first */
    size_t n, capacity;
} selection;

static bool is_selected(const cmd_report_filter *filter, const Mesh__Entry *entry)
{
    return (filter->tenant[0] == '\0' || mesh_tenant_matches(filter->tenant, entry->chat)) &&
           (filter->sender[0] == '\0' || strcmp(filter->sender, entry->sender) == 0);
}

/* A chat's reports arrive together, in the order of seq. Further versions of the same messages follow them. */
static void count_in_chat(selection *s, const Mesh__Entry *entry)
{
    if (strcmp(s->chat.id.s, entry->chat) != 0) {
        s->chat = (chat_count){ 0 };
        json_object_clear(s->in_chat);
        (void)snprintf(s->chat.id.s, sizeof s->chat.id.s, "%s", entry->chat);
    }
    if (entry->seq <= s->chat.last_seq) {
        return;
    }
    s->chat.last_seq = entry->seq;
    if (++s->chat.open == MESH_REPORTS_CHAT) {
        json_array_append_new(s->full_chats, json_pack("{ss sI}", "id", entry->chat, "open", (json_int_t)s->chat.open));
    }
    const json_int_t of_sender = json_integer_value(json_object_get(s->in_chat, entry->sender)) + 1;
    json_object_set_new(s->in_chat, entry->sender, json_integer(of_sender));
    if (of_sender == MESH_REPORTS_SENDER) {
        json_array_append_new(s->full_chats,
                              json_pack("{ss sI ss}", "id", entry->chat, "open", of_sender, "sender", entry->sender));
    }
}

static json_int_t increment(json_t *counts, const char *name)
{
    json_t *count = json_object_get(counts, name);
    json_integer_set(count, json_integer_value(count) + 1);
    return json_integer_value(count);
}

static void count_reason(selection *s, json_t *counts, const char *reason)
{
    json_t *reasons = json_object_get(counts, "reasons");
    const char *key = cmd_report_search_fold(s->search, reason);
    if (json_object_get(reasons, key) != NULL) {
        (void)increment(json_object_get(reasons, key), "count");
    } else if (json_object_size(reasons) < CMD_REPORT_PAGE_REASONS) {
        json_object_set_new(reasons, key, json_pack("{ss si}", "text", reason, "count", 1));
    } else {
        json_object_set_new(counts, "more_reasons", json_true());
    }
}

static json_t *count_open(selection *s, const Mesh__ReportItem *item)
{
    json_t *counts = json_object_get(s->by_sender, item->entry->sender);
    if (counts == NULL) {
        counts = json_pack("{si si si s{}}", "open", 0, "matching", 0, "latest_ms", 0, "reasons");
        json_object_set_new(s->by_sender, item->entry->sender, counts);
    }
    json_t *latest = json_object_get(counts, "latest_ms");
    json_integer_set(latest, (json_int_t)mesh_max((uint64_t)json_integer_value(latest), cmd_reports_latest_ms(item)));
    (void)increment(counts, "open");
    for (size_t i = 0; i < item->n_complaints; i++) {
        if (item->complaints[i]->reason[0] != '\0') {
            count_reason(s, counts, item->complaints[i]->reason);
        }
    }
    return counts;
}

/* Returns the index that a new item would overwrite: the sender's earlier item, a free one, or the oldest. */
static size_t displaced(const selection *s, const json_t *counts)
{
    for (size_t i = 0; s->filter->groups && i < s->n; i++) {
        if (json_object_get(s->newest[i].report, "of_sender") == counts) {
            return i;
        }
    }
    return mesh_min(s->n, s->capacity - 1);
}

/* Items with the same time stay in the order of their arrival, which is the same for each page. */
static void rank(selection *s, const Mesh__ReportItem *item, json_t *counts)
{
    const uint64_t latest_ms = cmd_reports_latest_ms(item);
    size_t at = displaced(s, counts);
    if (at == s->n) {
        s->n++;
    } else if (s->newest[at].latest_ms < latest_ms) {
        json_decref(s->newest[at].report);
    } else {
        return;
    }
    for (; at > 0 && s->newest[at - 1].latest_ms < latest_ms; at--) {
        s->newest[at] = s->newest[at - 1];
    }
    s->newest[at] = (ranked){ latest_ms, cmd_reports_item(item) };
    json_object_set(s->newest[at].report, "of_sender", counts);
}

static bool on_report(void *arg, const Mesh__ReportItem *item)
{
    selection *s = arg;
    if (s->filter->scope[0] != '\0' && !mesh_tenant_matches(s->filter->scope, item->entry->chat)) {
        return true;
    }
    count_in_chat(s, item->entry);
    if (!is_selected(s->filter, item->entry)) {
        return true;
    }
    json_t *counts = count_open(s, item);
    if (json_object_get(s->named, item->entry->sender) != NULL || cmd_report_search_matches(s->search, item)) {
        s->total++;
        s->senders += increment(counts, "matching") == 1 ? 1 : 0;
        rank(s, item, counts);
    }
    return true;
}

static selection select_reports(cmd_user *u, const cmd_report_filter *filter, cmd_report_search *search,
                                const json_t *named)
{
    selection s = { .filter = filter, .search = search, .named = named };
    s.by_sender = json_object();
    s.in_chat = json_object();
    s.full_chats = json_array();
    s.unavailable = json_array();
    s.capacity = (filter->page + 1) * CMD_REPORT_PAGE_ITEMS;
    s.newest = mesh_alloc(s.capacity * sizeof *s.newest);
    for (uint32_t shard = 0; shard < cmd_view_shards(u->cluster.view); shard++) {
        s.chat = (chat_count){ 0 };
        if (cmd_reports_list(u->cluster.op, u->cluster.view, shard, on_report, &s) != CMD_REPORTS_OK) {
            json_array_append_new(s.unavailable, json_integer(shard));
        }
    }
    return s;
}

static void release(selection *s)
{
    for (size_t i = 0; i < s->n; i++) {
        json_decref(s->newest[i].report);
    }
    free(s->newest);
    json_decref(s->by_sender);
    json_decref(s->in_chat);
    json_decref(s->full_chats);
    json_decref(s->unavailable);
}

/* The list shows a sender's current name, but a report has the name at the time of the message. Adds the senders to
 * `named` whose current name finds further reports. Returns false if a name could not be read in time. */
static bool search_current_names(cmd_user *u, const selection *s, json_t *named)
{
    const mesh_ms until = mesh_clock_now().mono + CMD_REPORT_NAMES_MS;
    bool is_complete = true;
    const char *sender;
    json_t *counts;
    json_object_foreach(s->by_sender, sender, counts)
    {
        if (json_equal(json_object_get(counts, "open"), json_object_get(counts, "matching")) ||
            !mesh_qid_valid(sender)) {
            continue;
        }
        json_t *name = mesh_clock_now().mono < until ? cmd_report_names_of_user(u, sender) : NULL;
        if (name == NULL) {
            is_complete = false;
        } else if (cmd_report_search_is_in(s->search, json_string_value(name))) {
            json_object_set_new(named, sender, json_true());
        }
        json_decref(name);
    }
    return is_complete;
}

static json_t *page_json(const selection *s, bool has_unsearched_names)
{
    const size_t page = s->n > 0 ? (s->n - 1) / CMD_REPORT_PAGE_ITEMS : 0;
    const size_t items = s->filter->groups ? s->senders : s->total;
    const size_t pages = mesh_min((items + CMD_REPORT_PAGE_ITEMS - 1) / CMD_REPORT_PAGE_ITEMS, CMD_REPORT_PAGE_MAX);
    json_t *reports = json_array();
    for (size_t i = page * CMD_REPORT_PAGE_ITEMS; i < s->n; i++) {
        json_array_append(reports, s->newest[i].report);
    }
    return json_pack("{so sI sI sI sI sO sb sO}", "reports", reports, "total", (json_int_t)s->total, "senders",
                     (json_int_t)s->senders, "page", (json_int_t)page, "pages", (json_int_t)pages, "full_chats",
                     s->full_chats, "has_unsearched_names", has_unsearched_names, "unavailable", s->unavailable);
}

json_t *cmd_report_page_read(cmd_user *u, const cmd_report_filter *filter)
{
    cmd_report_search search;
    cmd_report_search_init(&search, filter->text);
    json_t *named = json_object();
    selection s = select_reports(u, filter, &search, named);
    const bool has_all_names = search_current_names(u, &s, named);
    if (json_object_size(named) > 0) {
        release(&s);
        s = select_reports(u, filter, &search, named);
    }
    json_t *root = page_json(&s, !has_all_names);
    release(&s);
    json_decref(named);
    cmd_report_search_fini(&search);
    return root;
}
