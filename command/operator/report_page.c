/* Selects, groups and sorts reports while they arrive from the shards. */
#include "command/operator/report_page.h"

#include <stdlib.h>
#include <string.h>

#include "command/operator/reports.h"
#include "mesh/base/alloc.h"
#include "mesh/base/id.h"
#include "mesh/base/num.h"
#include "mesh/text/text_fold.h"

typedef struct ranked {
    uint64_t latest_ms;
    json_t *report;
} ranked;

typedef struct selection {
    const cmd_report_filter *filter;
    mesh_buf wanted, folded, scratch; /* the first two are folded texts that end with a NUL */
    json_t *by_sender;                /* each sender's `of_sender` */
    size_t total, senders;
    ranked *newest; /* the items up to the end of the page, newest first */
    size_t n, capacity;
} selection;

static const char *fold(selection *s, const char *text, mesh_buf *to)
{
    mesh_buf_clear(to);
    mesh_text_fold_put((mesh_slice){ (const uint8_t *)text, strlen(text) }, &s->scratch, to);
    mesh_buf_put(to, "", 1);
    return (const char *)to->data;
}

static bool has_reason(selection *s, const Mesh__ReportItem *item)
{
    bool found = s->filter->reason[0] == '\0';
    for (size_t i = 0; i < item->n_complaints && !found; i++) {
        found = strstr(fold(s, item->complaints[i]->reason, &s->folded), (const char *)s->wanted.data) != NULL;
    }
    return found;
}

static bool is_selected(const cmd_report_filter *filter, const Mesh__Entry *entry)
{
    return (filter->scope[0] == '\0' || mesh_tenant_matches(filter->scope, entry->chat)) &&
           (filter->tenant[0] == '\0' || mesh_tenant_matches(filter->tenant, entry->chat)) &&
           (filter->sender[0] == '\0' || strcmp(filter->sender, entry->sender) == 0);
}

static json_int_t increment(json_t *counts, const char *name)
{
    json_t *count = json_object_get(counts, name);
    json_integer_set(count, json_integer_value(count) + 1);
    return json_integer_value(count);
}

static json_t *count_open(selection *s, const Mesh__ReportItem *item)
{
    json_t *counts = json_object_get(s->by_sender, item->entry->sender);
    if (counts == NULL) {
        counts = json_pack("{si si si}", "open", 0, "matching", 0, "latest_ms", 0);
        json_object_set_new(s->by_sender, item->entry->sender, counts);
    }
    json_t *latest = json_object_get(counts, "latest_ms");
    json_integer_set(latest, (json_int_t)mesh_max((uint64_t)json_integer_value(latest), cmd_reports_latest_ms(item)));
    (void)increment(counts, "open");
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
    if (!is_selected(s->filter, item->entry)) {
        return true;
    }
    json_t *counts = count_open(s, item);
    if (has_reason(s, item)) {
        s->total++;
        s->senders += increment(counts, "matching") == 1 ? 1 : 0;
        rank(s, item, counts);
    }
    return true;
}

json_t *cmd_report_page_read(cmd_user *u, const cmd_report_filter *filter)
{
    selection s = { .filter = filter, .by_sender = json_object() };
    s.capacity = (filter->page + 1) * CMD_REPORT_PAGE_ITEMS;
    s.newest = mesh_alloc(s.capacity * sizeof *s.newest);
    (void)fold(&s, filter->reason, &s.wanted);
    json_t *reports = json_array(), *unavailable = json_array();
    for (uint32_t shard = 0; shard < cmd_view_shards(u->cluster.view); shard++) {
        if (cmd_reports_list(u->cluster.op, u->cluster.view, shard, on_report, &s) != CMD_REPORTS_OK) {
            json_array_append_new(unavailable, json_integer(shard));
        }
    }
    const size_t page = s.n > 0 ? (s.n - 1) / CMD_REPORT_PAGE_ITEMS : 0;
    const size_t items = filter->groups ? s.senders : s.total;
    const size_t pages = mesh_min((items + CMD_REPORT_PAGE_ITEMS - 1) / CMD_REPORT_PAGE_ITEMS, CMD_REPORT_PAGE_MAX);
    for (size_t i = 0; i < s.n; i++) {
        if (i >= page * CMD_REPORT_PAGE_ITEMS) {
            json_array_append(reports, s.newest[i].report);
        }
        json_decref(s.newest[i].report);
    }
    free(s.newest);
    json_decref(s.by_sender);
    mesh_buf_fini(&s.wanted);
    mesh_buf_fini(&s.folded);
    mesh_buf_fini(&s.scratch);
    return json_pack("{so sI sI sI sI so}", "reports", reports, "total", (json_int_t)s.total, "senders",
                     (json_int_t)s.senders, "page", (json_int_t)page, "pages", (json_int_t)pages, "unavailable",
                     unavailable);
}
