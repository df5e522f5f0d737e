/* `parley hooks`: queries each shard's leader for webhook delivery status and prints one line per webhook. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "command/node/args.h"
#include "command/operator/metrics.h"
#include "command/operator/operator.h"
#include "command/operator/view.h"
#include "mesh/base/id.h"
#include "mesh/base/num.h"
#include "mesh/os/loop.h"
#include "mesh/text/utf8.h"
#include "mesh/wire/wire.h"

#define TIMEOUT_MS 3000 /* timeout for the leader's response */
#define WHY_MAX 100

typedef struct hook_line { /* status of one webhook, aggregated over all shards or all edges */
    uint64_t ok_ms, chats, failing_ms, next_ms, error_ms, answer_ms;
    /* `refused` is the number of chats whose events the backend rejects. `refused_ms` is the time at which the
     * longest-waiting of those chats began to wait. */
    uint64_t refused, refused_ms;
    bool known, more;
    char error[WHY_MAX + 1], refused_chat[MESH_QID_MAX + 1];
} hook_line;

typedef struct hooks_query {
    const mesh_conf *conf;
    const char *retry;               /* name of the webhook to retry immediately; "" for none */
    hook_line lines[MESH_HOOKS_MAX]; /* status of each webhook, in config order */
    mesh_peer leader;
    uint64_t corr; /* correlation ID of the pending request; 0 if none */
    mesh_ms until, wall;
    bool over, failed;
} hooks_query;

/* Returns true if `ms` is set, and `than` is later or unset. A time of 0 means unset. */
static bool is_earlier(uint64_t ms, uint64_t than)
{
    return ms != 0 && (than == 0 || ms < than);
}

static void add_error(hook_line *line, uint64_t error_ms, const char *error)
{
    if (error_ms > line->error_ms) {
        line->error_ms = error_ms;
        mesh_utf8_format(line->error, sizeof line->error, "%s", error);
    }
}

static void add(hook_line *line, const Mesh__HookState *state)
{
    line->known = true;
    line->more = line->more || state->more;
    line->chats += state->chats;
    line->ok_ms = mesh_max(line->ok_ms, state->ok_ms);
    line->next_ms = mesh_max(line->next_ms, state->next_ms);
    line->answer_ms = mesh_max(line->answer_ms, state->answer_ms);
    line->refused += state->refused;
    if (is_earlier(state->failing_ms, line->failing_ms)) {
        line->failing_ms = state->failing_ms;
    }
    if (is_earlier(state->refused_ms, line->refused_ms)) {
        line->refused_ms = state->refused_ms;
        (void)snprintf(line->refused_chat, sizeof line->refused_chat, "%s", mesh_qid_bare(state->refused_chat));
    }
    add_error(line, state->error_ms, state->error);
}

static void on_message(void *arg, mesh_peer from, const Mesh__Msg *msg, mesh_time now, mesh_out *out)
{
    hooks_query *a = arg;
    (void)now;
    (void)out;
    if (from != a->leader || a->corr == 0 || msg->corr != a->corr) {
        return;
    }
    a->over = true;
    a->failed = msg->body_case != MESH__MSG__BODY_HOOK_LIST;
    for (size_t i = 0; !a->failed && i < msg->hook_list->n_hooks; i++) {
        for (size_t j = 0; j < mesh_conf_webhooks(a->conf); j++) {
            if (strcmp(mesh_conf_hook(a->conf, j)->name, msg->hook_list->hooks[i]->name) == 0) {
                add(&a->lines[j], msg->hook_list->hooks[i]);
            }
        }
    }
}

static bool turn(void *arg, mesh_time now, mesh_out *out)
{
    hooks_query *a = arg;
    a->wall = now.wall;
    if (a->corr == 0) {
        Mesh__HooksRead read = MESH__HOOKS_READ__INIT;
        read.retry = (char *)(uintptr_t)a->retry;
        MESH_MSG(msg, HOOKS_READ, hooks_read, &read);
        msg.corr = a->corr = (uint64_t)now.wall | 1;
        a->until = now.mono + TIMEOUT_MS;
        mesh_out_put(out, a->leader, &msg);
    }
    a->failed = a->failed || (!a->over && now.mono >= a->until);
    return !a->over && !a->failed;
}

/* ---- output ---- */

static const char *print_time(uint64_t ms, char text[32])
{
    time_t seconds = (time_t)(ms / 1000);
    struct tm utc;
    gmtime_r(&seconds, &utc);
    strftime(text, 32, "%Y-%m-%d %H:%M:%SZ", &utc);
    return ms == 0 ? "never" : text;
}

static const char *print_span(int64_t ms, char text[32])
{
    static const struct {
        int64_t ms;
        const char *name;
    } units[] = { { 86400000, "d" }, { 3600000, "h" }, { 60000, "min" }, { 1000, "s" } };
    size_t i = 0;
    while (i < 3 && ms < 2 * units[i].ms) {
        i++;
    }
    (void)snprintf(text, 32, "%" PRId64 " %s", ms > 0 ? ms / units[i].ms : 0, units[i].name);
    return text;
}

/* Prints the columns of a webhook's row, up to but not including the STATE column. */
static void print_columns(const char *name, const hook_line *line, const char *backlog)
{
    char ok[32], answer[32] = "-";
    if (line->ok_ms != 0 && line->answer_ms < 2000) {
        (void)snprintf(answer, sizeof answer, "%" PRIu64 " ms", line->answer_ms);
    } else if (line->ok_ms != 0) {
        (void)print_span((int64_t)line->answer_ms, answer);
    }
    printf("%-20s  %-20s  %8s  %10s  ", name, print_time(line->ok_ms, ok), backlog, answer);
}

static void print_error(const hooks_query *a, const hook_line *line)
{
    char span[32];
    if (line->error_ms != 0) {
        printf("; last error %s ago: %s", print_span(a->wall - (int64_t)line->error_ms, span), line->error);
    }
    putchar('\n');
}

/* Adds one edge's metrics for the moderation webhook to `line`. Returns true if the edge considers the webhook to be
 * failing and has stopped waiting for its responses. */
static bool add_edge(hook_line *line, const char *text)
{
    const char *errors = text;
    cmd_sample error;
    char why[WHY_MAX + 1];
    bool fails = cmd_metrics_sum(text, "parley_edge_before_failing", NULL) > 0;
    uint64_t from = 1000 * cmd_metrics_sum(text, "parley_edge_before_fails_from_time_seconds", NULL);
    line->ok_ms = mesh_max(line->ok_ms, 1000 * cmd_metrics_sum(text, "parley_edge_before_answer_time_seconds", NULL));
    line->answer_ms = mesh_max(line->answer_ms, cmd_metrics_sum(text, "parley_edge_before_answer_ms", NULL));
    if (fails && is_earlier(from, line->failing_ms)) {
        line->failing_ms = from;
    }
    if (cmd_metrics_next(&errors, "parley_edge_before_error_time_seconds", &error)) {
        add_error(line, 1000 * error.value, cmd_metrics_label(&error, "reason", why, sizeof why));
    }
    return fails;
}

/* Prints the line of the moderation webhook. Edges call this webhook, so its status comes from their metrics. */
static void print_moderation(const hooks_query *a, const mesh_hook_conf *hook, const char *const *texts)
{
    hook_line line = { .known = true };
    char span[32];
    unsigned edges = 0, failing = 0;
    for (mesh_peer peer = 0; peer < mesh_conf_nodes(a->conf); peer++) {
        if (mesh_conf_node(a->conf, peer)->role == MESH_EDGE && texts[peer] != NULL) {
            edges++;
            failing += add_edge(&line, texts[peer]) ? 1 : 0;
        }
    }
    print_columns(hook->name, &line, "-");
    fputs("moderation webhook; ", stdout);
    if (failing > 0) {
        printf("failing for %s: %u of %u edges %s", print_span(a->wall - (int64_t)line.failing_ms, span), failing,
               edges, hook->before_default == MESH_MODERATION_ALLOW ? "allow messages" : "reject messages");
    } else {
        fputs(edges == 0 ? "no edge is reporting" : line.ok_ms == 0 ? "no response yet" : "ok", stdout);
    }
    print_error(a, &line);
}

static void print_line(const hooks_query *a, size_t i)
{
    const hook_line *line = &a->lines[i];
    char span[32], backlog[32];
    (void)snprintf(backlog, sizeof backlog, "%" PRIu64 "%s", line->chats, line->more ? "+" : "");
    print_columns(mesh_conf_hook(a->conf, i)->name, line, backlog);
    if (!line->known) {
        puts("not started: the stores have not loaded this config yet");
        return;
    }
    if (line->failing_ms != 0) {
        printf("failing for %s", print_span(a->wall - (int64_t)line->failing_ms, span));
        if ((int64_t)line->next_ms > a->wall) {
            printf(", next retry in %s", print_span((int64_t)line->next_ms - a->wall, span));
        }
    } else if (line->refused > 0) {
        printf("rejecting %s for %s", line->refused_chat, print_span(a->wall - (int64_t)line->refused_ms, span));
        if (line->refused > 1) {
            printf(", and %" PRIu64 " more", line->refused - 1);
        }
    } else {
        fputs("ok", stdout);
    }
    print_error(a, line);
}

static int query_shards(cmd_operator *op, const cmd_view *view, const char *const *texts, const char *retry)
{
    hooks_query a = { .conf = cmd_operator_conf(op), .retry = retry };
    const cmd_operator_task task = { on_message, turn, &a };
    for (uint32_t shard = 0; shard < cmd_view_shards(view); shard++) {
        a.leader = cmd_view_shard(view, shard)->leader;
        a.corr = 0;
        a.over = a.failed = false;
        if (a.leader != MESH_NO_PEER) {
            cmd_operator_run(op, &task);
        }
        if (a.leader == MESH_NO_PEER || a.failed) {
            cmd_args_fail("shard %u did not respond; try again", shard);
            return 1;
        }
    }
    printf("%-20s  %-20s  %8s  %10s  %s\n", "HOOK", "LAST SUCCESS", "CHATS", "ANSWERS IN", "STATE");
    for (size_t i = 0; i < mesh_conf_webhooks(a.conf); i++) {
        const mesh_hook_conf *hook = mesh_conf_hook(a.conf, i);
        if (hook->before_default != MESH_MODERATION_NONE) {
            print_moderation(&a, hook, texts);
        } else {
            print_line(&a, i);
        }
    }
    return 0;
}

/* Returns true if `name` is empty or names an event webhook. The moderation webhook is not accepted, because it has no
 * backlog of events to retry. */
static bool may_retry(const mesh_conf *conf, const char *name)
{
    size_t i = 0;
    while (i < mesh_conf_webhooks(conf) && (strcmp(mesh_conf_hook(conf, i)->name, name) != 0 ||
                                            mesh_conf_hook(conf, i)->before_default != MESH_MODERATION_NONE)) {
        i++;
    }
    return name[0] == '\0' || i < mesh_conf_webhooks(conf);
}

int cmd_hooks_run(int argc, char **argv)
{
    const char *dir = "data", *retry = "";
    const cmd_option options[] = { { "data", "DIR", "cluster data directory (default: data)", &dir },
                                   { "retry", "NAME", "retry the pending events of this webhook immediately", &retry },
                                   { 0 } };
    const cmd_args args = {
        .usage = "parley hooks [options]",
        .about = "Shows the status of each configured webhook: the last successful delivery, the number of chats with "
                 "pending events, the response time, and any current failure with its duration.",
        .options = options
    };
    int status;
    if (cmd_args_parse(&args, argc, argv, &status) < 0) {
        return status;
    }
    mesh_loop_signals();
    cmd_operator *op = cmd_operator_open(dir);
    if (op == NULL) {
        return 1;
    }
    if (mesh_conf_webhooks(cmd_operator_conf(op)) == 0) {
        puts("no webhooks are configured");
        status = 0;
    } else if (!may_retry(cmd_operator_conf(op), retry)) {
        cmd_args_fail("--retry: the config has no event webhook named %s", retry);
        status = 1;
    } else {
        const char *const *texts = cmd_operator_poll(op);
        cmd_view *view = cmd_view_new(cmd_operator_conf(op), texts);
        status = query_shards(op, view, texts, retry);
        cmd_view_destroy(&view);
    }
    cmd_operator_close(&op);
    return status;
}
