/* `parley reports`: lists the messages that users have reported, fetched from each shard's leader, or marks a report as
 * resolved. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "command/node/args.h"
#include "command/node/data.h"
#include "command/operator/operator.h"
#include "command/operator/view.h"
#include "mesh/fault.h"
#include "mesh/id.h"
#include "mesh/loop.h"
#include "mesh/wire.h"

#define TIMEOUT_MS 3000 /* timeout for the leader's response */

typedef struct reports_query {
    mesh_peer leader;
    uint32_t shard;
    const Mesh__ReportDone *resolve; /* report to resolve; NULL to list reports */
    mesh_buf after;                  /* pagination cursor: the last key printed */
    uint64_t corr;                   /* correlation ID of the pending request; 0 if none */
    mesh_ms until;
    size_t listed;
    bool over, failed;
    uint32_t fault;
} reports_query;

/* ---- output ---- */

static void print_time(uint64_t ms)
{
    char text[32];
    time_t seconds = (time_t)(ms / 1000);
    struct tm utc;
    gmtime_r(&seconds, &utc);
    strftime(text, sizeof text, "%Y-%m-%d %H:%M:%SZ", &utc);
    fputs(text, stdout);
}

/* Prints text in quotes. Control characters, quotes and backslashes are escaped as \xNN to keep the terminal safe. */
static void print_text(const uint8_t *text, size_t n)
{
    putchar('"');
    for (size_t i = 0; i < n; i++) {
        if (text[i] < 0x20 || text[i] == 0x7f || text[i] == '"' || text[i] == '\\') {
            printf("\\x%02x", text[i]);
        } else {
            putchar(text[i]);
        }
    }
    putchar('"');
}

static void print_item(const Mesh__ReportItem *item)
{
    const Mesh__Entry *entry = item->entry;
    if (entry == NULL) {
        return;
    }
    printf("%s %" PRIu64 "  ", entry->chat, entry->seq);
    print_time(entry->ts_ms);
    printf("  %s  ", entry->sender);
    print_text(entry->body.data, entry->body.len);
    putchar('\n');
    for (size_t i = 0; i < item->n_complaints; i++) {
        const Mesh__Complaint *complaint = item->complaints[i];
        fputs("    ", stdout);
        print_time(complaint->ts_ms);
        printf("  %s  ", complaint->user);
        print_text((const uint8_t *)complaint->reason, strlen(complaint->reason));
        putchar('\n');
    }
}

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
    if (msg->body_case != MESH__MSG__BODY_REPORT_PAGE) {
        a->failed = msg->body_case != MESH__MSG__BODY_DONE;
        a->fault = msg->body_case == MESH__MSG__BODY_FAULT ? msg->fault->code : 0;
        return;
    }
    const Mesh__ReportPage *page = msg->report_page;
    for (size_t i = 0; i < page->n_items; i++) {
        print_item(page->items[i]);
    }
    a->listed += page->n_items;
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

/* ---- command ---- */

static int ask_shard(cmd_operator *op, const cmd_view *view, uint32_t shard, const Mesh__ReportDone *resolve,
                     size_t *listed)
{
    reports_query a = { .leader = cmd_view_shard(view, shard)->leader, .shard = shard, .resolve = resolve };
    if (a.leader == MESH_NO_PEER) {
        cmd_args_fail("shard %u has no leader; try again", shard);
        return 1;
    }
    const cmd_operator_task task = { on_message, turn, &a };
    cmd_operator_run(op, &task);
    mesh_buf_fini(&a.after);
    *listed += a.listed;
    if (a.failed && a.fault == FAULT_NOT_FOUND) {
        cmd_args_fail("report not found");
    } else if (a.failed) {
        cmd_args_fail("shard %u did not respond; try again", shard);
    }
    return a.failed ? 1 : 0;
}

static int list(cmd_operator *op, const cmd_view *view)
{
    int status = 0;
    size_t listed = 0;
    for (uint32_t shard = 0; shard < cmd_view_shards(view); shard++) {
        status |= ask_shard(op, view, shard, NULL, &listed);
    }
    if (status == 0 && listed == 0) {
        puts("no reports");
    }
    return status;
}

static int resolve(cmd_operator *op, const cmd_view *view, const char *chat, int64_t seq)
{
    size_t listed = 0;
    Mesh__ReportDone done = MESH__REPORT_DONE__INIT;
    done.chat = (char *)(uintptr_t)chat;
    done.seq = (uint64_t)seq;
    uint32_t shard = cmd_view_shard_of(view, mesh_id_slot(mesh_conf_hash_key(cmd_operator_conf(op)), chat));
    if (shard == CMD_VIEW_NO_SHARD) {
        cmd_args_fail("shard 0 has no leader; try again");
        return 1;
    }
    return ask_shard(op, view, shard, &done, &listed);
}

int cmd_reports_run(int argc, char **argv)
{
    const char *dir = "data";
    const char *done = NULL;
    const char *words[2];
    const cmd_option options[] = {
        { "data", "DIR", "cluster data directory (default: data)", &dir },
        { "done", NULL, "mark the report for CHAT SEQ (as shown in the list) as resolved and remove it", &done },
        { 0 },
    };
    const cmd_args args = {
        .usage = "parley reports [options] [CHAT SEQ]",
        .about = "Lists reported messages as they were when reported, with each reporting user and their reason.",
        .options = options,
        .words = words,
        .words_max = 2
    };
    int status;
    int64_t seq = 0;
    int n = cmd_args_parse(&args, argc, argv, &status);
    if (n < 0) {
        return status;
    }
    if ((done != NULL) != (n == 2)) {
        return cmd_args_fail("--done and the arguments CHAT SEQ must be used together");
    }
    if (n == 2 && !mesh_qid_chat_valid(words[0])) {
        return cmd_args_fail("invalid chat '%s': expected TENANT/ID, as shown in the list", words[0]);
    }
    if (n == 2 && !cmd_args_number("SEQ", words[1], 1, INT64_MAX, &seq)) {
        return CMD_EXIT_USAGE;
    }
    mesh_loop_signals();
    cmd_operator *op = cmd_operator_open(dir);
    if (op == NULL) {
        return 1;
    }
    cmd_view *view = cmd_view_new(cmd_operator_conf(op), cmd_operator_poll(op));
    status = n == 2 ? resolve(op, view, words[0], seq) : list(op, view);
    cmd_view_destroy(&view);
    cmd_operator_close(&op);
    return status;
}
