/* Lists and resolves reported messages, for `parley reports` and the console. */
#include "command/operator/reports.h"

#include <inttypes.h>
#include <string.h>

#include "mesh/fault.h"
#include "mesh/wire.h"

#define TIMEOUT_MS 3000 /* timeout for the leader's response */

typedef struct reports_query {
    mesh_peer leader;
    uint32_t shard;
    const Mesh__ReportDone *resolve; /* report to resolve; NULL to list reports */
    mesh_buf after;                  /* pagination cursor: the last key received */
    uint64_t corr;                   /* correlation ID of the pending request; 0 if none */
    mesh_ms until;
    cmd_reports_visitor *visit;
    void *arg;
    bool over, failed;
    uint32_t fault;
} reports_query;

/* ---- querying one shard leader ---- */

static void ask(reports_query *a, mesh_time now, mesh_out *out)
{
    Mesh__ReportsRead read = MESH__REPORTS_READ__INIT;
    read.after = (ProtobufCBinaryData){ a->after.size, a->after.data };
    MESH_MSG(msg, REPORTS_READ, reports_read, &read);
    if (a->resolve != NULL) {
        msg.body_case = MESH__MSG__BODY_REPORT_DONE;
        msg.report_done = (Mesh__ReportDone *)(uintptr_t)a->resolve;
        msg.key = a->resolve->chat;
    }
    msg.corr = a->corr = (uint64_t)now.wall << 8 | (a->shard & 0xff);
    a->until = now.mono + TIMEOUT_MS;
    mesh_out_put(out, a->leader, &msg);
}

static void on_message(void *arg, mesh_peer from, const Mesh__Msg *msg, mesh_time now, mesh_out *out)
{
    reports_query *a = arg;
    if (from != a->leader || a->corr == 0 || msg->corr != a->corr) {
        return;
    }
    a->over = true;
    if (msg->body_case != MESH__MSG__BODY_REPORT_PAGE || a->visit == NULL) {
        a->failed = msg->body_case != MESH__MSG__BODY_DONE;
        a->fault = msg->body_case == MESH__MSG__BODY_FAULT ? msg->fault->code : 0;
        return;
    }
    const Mesh__ReportPage *page = msg->report_page;
    for (size_t i = 0; i < page->n_items; i++) {
        if (page->items[i]->entry != NULL && !a->visit(a->arg, page->items[i])) {
            return;
        }
    }
    if (page->has_more) {
        mesh_buf_clear(&a->after);
        mesh_buf_put(&a->after, page->last.data, page->last.len);
        a->over = false;
        ask(a, now, out);
    }
}

static bool turn(void *arg, mesh_time now, mesh_out *out)
{
    reports_query *a = arg;
    if (a->corr == 0) {
        ask(a, now, out);
    }
    a->failed = a->failed || (!a->over && now.mono >= a->until);
    return !a->over && !a->failed;
}

static cmd_reports_result run(cmd_operator *op, const cmd_view *view, reports_query *a)
{
    a->leader = cmd_view_shard(view, a->shard)->leader;
    if (a->leader == MESH_NO_PEER) {
        return CMD_REPORTS_NO_LEADER;
    }
    const cmd_operator_task task = { on_message, turn, a };
    cmd_operator_run(op, &task);
    mesh_buf_fini(&a->after);
    return !a->failed ? CMD_REPORTS_OK : a->fault == FAULT_NOT_FOUND ? CMD_REPORTS_NOT_FOUND : CMD_REPORTS_FAILED;
}

cmd_reports_result cmd_reports_list(cmd_operator *op, const cmd_view *view, uint32_t shard, cmd_reports_visitor *visit,
                                    void *arg)
{
    reports_query a = { .shard = shard, .visit = visit, .arg = arg };
    return run(op, view, &a);
}

cmd_reports_result cmd_reports_resolve(cmd_operator *op, const cmd_view *view, uint32_t shard,
                                       const Mesh__ReportDone *report)
{
    reports_query a = { .shard = shard, .resolve = report };
    return run(op, view, &a);
}

/* ---- JSON ---- */

typedef struct json_list {
    mesh_buf *out;
    size_t count;
    bool more;
} json_list;

/* Appends `before`, then the bytes as a JSON string. Invalid UTF-8 is passed through; the program that reads the JSON
 * replaces it. */
static void put_bytes(mesh_buf *out, const char *before, const uint8_t *text, size_t size)
{
    mesh_buf_printf(out, "%s\"", before);
    for (size_t i = 0; i < size; i++) {
        if (text[i] < 0x20 || text[i] == '"' || text[i] == '\\') {
            mesh_buf_printf(out, "\\u%04x", text[i]);
        } else {
            mesh_buf_put(out, &text[i], 1);
        }
    }
    mesh_buf_puts(out, "\"");
}

static void put_string(mesh_buf *out, const char *before, const char *text)
{
    put_bytes(out, before, (const uint8_t *)text, strlen(text));
}

static bool put_item(void *arg, const Mesh__ReportItem *item)
{
    json_list *list = arg;
    mesh_buf *out = list->out;
    const Mesh__Entry *entry = item->entry;
    if (list->count == CMD_REPORTS_JSON_MAX) {
        list->more = true;
        return false;
    }
    put_string(out, list->count++ > 0 ? ",{\"chat\":" : "{\"chat\":", entry->chat);
    mesh_buf_printf(out, ",\"seq\":%" PRIu64 ",\"ts_ms\":%" PRIu64, entry->seq, entry->ts_ms);
    put_string(out, ",\"sender\":", entry->sender);
    put_bytes(out, ",\"body\":", entry->body.data, entry->body.len);
    mesh_buf_puts(out, ",\"files\":[");
    for (size_t i = 0; i < entry->n_attachments; i++) {
        put_string(out, i > 0 ? "," : "", entry->attachments[i]->name);
    }
    mesh_buf_puts(out, "],\"reporters\":[");
    for (size_t i = 0; i < item->n_complaints; i++) {
        put_string(out, i > 0 ? ",{\"user\":" : "{\"user\":", item->complaints[i]->user);
        put_string(out, ",\"reason\":", item->complaints[i]->reason);
        mesh_buf_printf(out, ",\"ts_ms\":%" PRIu64 "}", item->complaints[i]->ts_ms);
    }
    mesh_buf_puts(out, "]}");
    return true;
}

void cmd_reports_json(cmd_operator *op, const cmd_view *view, mesh_buf *out)
{
    json_list list = { .out = out };
    mesh_buf unavailable = { 0 };
    mesh_buf_puts(out, "{\"reports\":[");
    for (uint32_t shard = 0; shard < cmd_view_shards(view) && !list.more; shard++) {
        if (cmd_reports_list(op, view, shard, put_item, &list) != CMD_REPORTS_OK) {
            mesh_buf_printf(&unavailable, "%s%u", unavailable.size > 0 ? "," : "", shard);
        }
    }
    mesh_buf_printf(out, "],\"more\":%s,\"unavailable\":[", list.more ? "true" : "false");
    mesh_buf_put(out, unavailable.data, unavailable.size);
    mesh_buf_puts(out, "]}\n");
    mesh_buf_fini(&unavailable);
}
