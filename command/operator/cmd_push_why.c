/* `parley push why` fetches the delivery results of a user's push notifications from the leader of the user's shard.
 * `parley push test` makes that leader send a test notification. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "command/node/args.h"
#include "command/node/cmd_push.h"
#include "command/node/push_format.h"
#include "command/operator/operator.h"
#include "command/operator/push_why.h"
#include "command/operator/view.h"
#include "mesh/base/id.h"
#include "mesh/os/loop.h"
#include "mesh/wire/fault.h"
#include "mesh/wire/wire.h"

#define TIMEOUT_MS 3000 /* timeout for the leader's response */
#define POLL_MS 500     /* poll interval for the results of a test notification */
#define TEST_MS 20000   /* timeout for the results of a test notification */
#define SUMMARY_LINES 5

typedef struct push_query {
    FILE *to; /* output stream */
    mesh_peer leader;
    Mesh__PushAsk ask;
    uint64_t corr; /* correlation ID of the pending request; 0 if none */
    mesh_ms until; /* the response deadline while a request is pending; otherwise, when to send the next request */
    bool over;
    uint32_t fault; /* error code of the response; 0 if none */
    bool tests;     /* true for `push test`, which prints only results newer than since_ms */
    uint64_t since_ms;
    mesh_ms test_ends;   /* deadline for the test's results; 0 until the test is sent */
    const char *problem; /* error message; NULL on success */
} push_query;

/* ---- output ---- */

static const char *time_text(uint64_t ms, char text[32])
{
    time_t seconds = (time_t)(ms / 1000);
    struct tm utc;
    gmtime_r(&seconds, &utc);
    strftime(text, 32, "%Y-%m-%d %H:%M:%SZ", &utc);
    return text;
}

static void print_line(FILE *to, const Mesh__PushLine *line)
{
    char at[32], until[32];
    fprintf(to, "%s  %-12s %s", time_text(line->at_ms, at), line->device, cmd_push_format_result(line->verdict));
    if (line->verdict == MESH__PUSH_VERDICT__PUSH_HELD) {
        fprintf(to, " until %s", time_text(line->until_ms, until));
    }
    fprintf(to, "%s%s\n", line->reason[0] != '\0' ? ": " : "", line->reason);
}

static void print_devices(FILE *to, const Mesh__PushTold *report)
{
    char at[32];
    for (size_t i = 0; i < report->n_devices; i++) {
        const Mesh__PushDevice *device = report->devices[i];
        fprintf(to, "%-12s %s%s%s%s, registered %s", device->device, cmd_push_format_platform(device->target->platform),
                device->target->app[0] != '\0' ? " " : "", device->target->app,
                device->target->sandbox ? " sandbox" : "", time_text(device->registered_ms, at));
        fprintf(to, device->rang_ms > 0 ? ", last notified %s" : ", never notified%s",
                device->rang_ms > 0 ? time_text(device->rang_ms, at) : "");
        if (device->refusals > 0) {
            fprintf(to, ", rejected %u times since %s", device->refusals, time_text(device->refused_since_ms, at));
        }
        fputc('\n', to);
    }
}

static void print_report(FILE *to, const Mesh__PushTold *report, bool devices)
{
    char until[32];
    if (strcmp(report->why, "lines") != 0) {
        fprintf(to, "%s", cmd_push_format_reason(report->why));
        fprintf(to, report->until_ms > 0 ? " until %s\n" : "%s\n",
                report->until_ms > 0 ? time_text(report->until_ms, until) : "");
    } else if (report->n_lines == 0) {
        fputs("no notifications were sent to this user in the last 7 days\n", to);
    }
    for (size_t i = 0; i < report->n_lines; i++) {
        print_line(to, report->lines[i]);
    }
    if (devices) {
        print_devices(to, report);
    }
}

void cmd_push_why_summarize(const Mesh__PushTold *report, const char *prefix, FILE *to)
{
    if (report->n_lines == 0) {
        fputs(prefix, to);
        print_report(to, report, false);
    }
    for (size_t i = 0; i < report->n_lines && i < SUMMARY_LINES; i++) {
        fputs(prefix, to);
        print_line(to, report->lines[report->n_lines - 1 - i]);
    }
    if (report->n_lines > SUMMARY_LINES) {
        fprintf(to, "%s`parley push why` shows the later results\n", prefix);
    }
}

/* ---- test notification ---- */

/* If every device has a result for the test notification, prints the results and returns true. */
static bool print_test_results(const push_query *q, const Mesh__PushTold *report)
{
    size_t n = 0;
    while (n < report->n_lines && report->lines[n]->at_ms > q->since_ms) {
        n++;
    }
    if (n < report->n_devices || n == 0) {
        return false;
    }
    for (size_t i = 0; i < n; i++) {
        print_line(q->to, report->lines[i]);
    }
    return true;
}

static void on_test(push_query *q, const Mesh__PushTold *report, mesh_time now)
{
    if (q->test_ends != 0) {
        q->over = print_test_results(q, report);
    } else if (strcmp(report->why, "test") == 0) {
        printf("sent to %zu %s\n", report->n_devices, report->n_devices == 1 ? "device" : "devices");
        q->ask.test = false;
        q->since_ms = report->n_lines > 0 ? report->lines[0]->at_ms : 0;
        q->test_ends = now.mono + TEST_MS;
    } else {
        q->problem = cmd_push_format_reason(report->why);
        q->over = true;
    }
    q->until = now.mono + POLL_MS;
}

/* ---- request and response ---- */

static void on_message(void *arg, mesh_peer from, const Mesh__Msg *msg, mesh_time now, mesh_out *out)
{
    push_query *q = arg;
    (void)out;
    if (from != q->leader || q->corr == 0 || msg->corr != q->corr) {
        return;
    }
    q->corr = 0;
    if (msg->body_case != MESH__MSG__BODY_PUSH_TOLD) {
        q->fault = msg->body_case == MESH__MSG__BODY_FAULT ? msg->fault->code : 0;
        q->problem = q->fault == FAULT_NOT_FOUND ? "user not found" : "the user's store did not respond; try again";
        q->over = true;
    } else if (q->tests) {
        on_test(q, msg->push_told, now);
    } else {
        print_report(q->to, msg->push_told, q->ask.seq == 0);
        q->over = true;
    }
}

static bool turn(void *arg, mesh_time now, mesh_out *out)
{
    push_query *q = arg;
    if (q->over) {
        return false;
    }
    if (q->corr != 0 && now.mono >= q->until) {
        q->problem = "the user's store did not respond; try again";
        return false;
    }
    if (q->test_ends != 0 && now.mono >= q->test_ends) {
        q->problem = "timed out waiting for a push node to report the result";
        return false;
    }
    if (q->corr == 0 && now.mono >= q->until) {
        MESH_MSG(msg, PUSH_ASK, push_ask, &q->ask);
        msg.key = q->ask.user;
        msg.corr = q->corr = (uint64_t)now.wall;
        q->until = now.mono + TIMEOUT_MS;
        mesh_out_put(out, q->leader, &msg);
    }
    return true;
}

static void ask(cmd_operator *op, push_query *q)
{
    cmd_view *view = cmd_view_new(cmd_operator_conf(op), cmd_operator_poll(op));
    uint32_t shard = cmd_view_shard_of(view, mesh_id_slot(mesh_conf_hash_key(cmd_operator_conf(op)), q->ask.user));
    q->leader = shard != CMD_VIEW_NO_SHARD ? cmd_view_shard(view, shard)->leader : MESH_NO_PEER;
    if (q->leader != MESH_NO_PEER) {
        const cmd_operator_task task = { on_message, turn, q };
        cmd_operator_run(op, &task);
    } else {
        q->problem = "the user's shard has no leader; try again";
    }
    cmd_view_destroy(&view);
}

const char *cmd_push_why(cmd_operator *op, const char *user, FILE *to)
{
    push_query q = { .to = to, .ask = MESH__PUSH_ASK__INIT };
    q.ask.user = (char *)(uintptr_t)user;
    ask(op, &q);
    return q.problem;
}

static int open_and_ask(const char *dir, push_query *q)
{
    mesh_loop_signals();
    cmd_operator *op = cmd_operator_open(dir);
    if (op == NULL) {
        return 1;
    }
    q->to = stdout;
    ask(op, q);
    if (q->problem != NULL) {
        cmd_args_fail("%s", q->problem);
    }
    cmd_operator_close(&op);
    return q->problem != NULL ? 1 : 0;
}

/* ---- commands ---- */

/* Parses ID or TENANT/ID. An ID without a tenant belongs to the default tenant. Returns false after printing an
 * error. */
static bool qualify(const char *what, const char *id, mesh_qid *out)
{
    if (id != NULL && mesh_qid_valid(id)) {
        snprintf(out->s, sizeof out->s, "%s", id);
        return true;
    }
    if (id != NULL && mesh_qid_make("default", id, out) == MESH_OK) {
        return true;
    }
    cmd_args_fail("--%s requires a valid ID or TENANT/ID", what);
    return false;
}

static int why(int argc, char **argv)
{
    const char *dir = "data", *user = NULL, *chat = NULL, *seq = NULL;
    const cmd_option options[] = {
        { "data", "DIR", "cluster data directory (default: data)", &dir },
        { "user", "USER", "user whose notifications to show, as ID or TENANT/ID (required)", &user },
        { "chat", "CHAT", "show only notifications for one message in this chat; requires --seq", &chat },
        { "seq", "N", "sequence number of the message in the chat; requires --chat", &seq },
        { 0 },
    };
    const cmd_args args = { .usage = "parley push why --user USER [--chat CHAT --seq N]",
                            .about = "Shows the delivery results of a user's push notifications from the last 7 days. "
                                     "For a single message, also explains why no notification was sent.",
                            .options = options };
    int status;
    int64_t number = 0;
    mesh_qid of, in;
    push_query q = { .ask = MESH__PUSH_ASK__INIT };
    if (cmd_args_parse(&args, argc, argv, &status) < 0) {
        return status;
    }
    if ((chat == NULL) != (seq == NULL)) {
        return cmd_args_fail("--chat and --seq must be used together");
    }
    if (!qualify("user", user, &of) || (chat != NULL && !qualify("chat", chat, &in)) ||
        (seq != NULL && !cmd_args_number("--seq", seq, 1, INT64_MAX, &number))) {
        return CMD_EXIT_USAGE;
    }
    q.ask.user = of.s;
    q.ask.chat = chat != NULL ? in.s : q.ask.chat;
    q.ask.seq = (uint64_t)number;
    return open_and_ask(dir, &q);
}

static int test(int argc, char **argv)
{
    const char *dir = "data", *user = NULL;
    const cmd_option options[] = {
        { "data", "DIR", "cluster data directory (default: data)", &dir },
        { "user", "USER", "user whose devices to notify, as ID or TENANT/ID (required)", &user },
        { 0 },
    };
    const cmd_args args = {
        .usage = "parley push test --user USER",
        .about = "Sends a test notification to all of a user's registered devices and prints the results.",
        .options = options
    };
    int status;
    mesh_qid of;
    push_query q = { .ask = MESH__PUSH_ASK__INIT, .tests = true };
    if (cmd_args_parse(&args, argc, argv, &status) < 0) {
        return status;
    }
    if (!qualify("user", user, &of)) {
        return CMD_EXIT_USAGE;
    }
    q.ask.user = of.s;
    q.ask.test = true;
    return open_and_ask(dir, &q);
}

int cmd_push_run(int argc, char **argv)
{
    if (argc > 1 && strcmp(argv[1], "why") == 0) {
        return why(argc - 1, argv + 1);
    }
    if (argc > 1 && strcmp(argv[1], "test") == 0) {
        return test(argc - 1, argv + 1);
    }
    return cmd_node_push(argc, argv);
}
