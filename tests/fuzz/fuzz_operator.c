/* Fuzzes the operator's commands with their arguments and the nodes' responses. The first chunk of the input (see
 * fuzz_chunk) is a command's letter and its arguments, which are separated by "|". The second is the metrics and the
 * facts of every node. Each further chunk is the response to the next request. */
#include "command/operator/directory.h"
#include "command/operator/doctor/diagnosis.h"
#include "command/operator/message_why.h"
#include "command/operator/moderation.h"
#include "command/operator/report_page.h"
#include "command/operator/reports.h"
#include "command/operator/tenant_row.h"
#include "tests/fuzz/fuzz.h"

#define ARGUMENTS 5

static mesh_slice responses;

/* ---- replacements for the clock and the network (see fuzz.mk) ---- */

mesh_time mesh_clock_now(void)
{
    return (mesh_time){ 1000, 1800000000000 };
}

uint64_t mesh_clock_us(void)
{
    return 1000000;
}

mesh_fault respond(cmd_user *u, Mesh__Msg *msg, cmd_user_callback *take, void *arg) __asm__("__wrap_cmd_user_request");
mesh_fault respond(cmd_user *u, Mesh__Msg *msg, cmd_user_callback *take, void *arg)
{
    mesh_arena *arena = mesh_arena_new();
    mesh_fault fault = FAULT_UNAVAILABLE;
    mesh_slice packed;
    ProtobufCMessage *response;
    if (cmd_user_has_leader(u, msg->key) && fuzz_chunk(&responses, &packed) &&
        mesh_wire_unpack(&mesh__msg__descriptor, packed, arena, &response) == MESH_OK) {
        take(arg, (const Mesh__Msg *)response);
        fault = FAULT_NONE;
    }
    mesh_arena_destroy(&arena);
    return fault;
}

void sessions(cmd_operator *op, const cmd_view *view, const char *user, mesh_buf *out) __asm__("__wrap_cmd_sessions");
void sessions(cmd_operator *op, const cmd_view *view, const char *user, mesh_buf *out)
{
    (void)op;
    (void)view;
    (void)user;
    mesh_slice json;
    if (fuzz_chunk(&responses, &json)) {
        mesh_buf_put(out, json.data, json.size);
    }
}

cmd_reports_result list_reports(cmd_operator *op, const cmd_view *view, uint32_t shard, cmd_reports_visitor *visit,
                                void *arg) __asm__("__wrap_cmd_reports_list");
cmd_reports_result list_reports(cmd_operator *op, const cmd_view *view, uint32_t shard, cmd_reports_visitor *visit,
                                void *arg)
{
    (void)op;
    (void)view;
    (void)shard;
    mesh_arena *arena = mesh_arena_new();
    ProtobufCMessage *item;
    for (mesh_slice packed; fuzz_chunk(&responses, &packed) &&
                            mesh_wire_unpack(&mesh__report_item__descriptor, packed, arena, &item) == MESH_OK;) {
        if (((const Mesh__ReportItem *)item)->entry != NULL) {
            (void)visit(arg, (const Mesh__ReportItem *)item);
        }
    }
    mesh_arena_destroy(&arena);
    return CMD_REPORTS_OK;
}

void skip_poll(cmd_cluster *cluster) __asm__("__wrap_cmd_cluster_poll");
void skip_poll(cmd_cluster *cluster)
{
    (void)cluster;
}

void skip_sleep(cmd_operator *op, mesh_ms ms) __asm__("__wrap_cmd_operator_sleep");
void skip_sleep(cmd_operator *op, mesh_ms ms)
{
    (void)op;
    (void)ms;
}

/* ---- commands ---- */

static void print_status(const cmd_view *view)
{
    mesh_buf text = { 0 };
    cmd_view_text(view, &text);
    cmd_view_json(view, &text);
    mesh_buf_fini(&text);
}

static void explain_message(cmd_user *u, const char *const args[ARGUMENTS])
{
    const cmd_message_options options = { args[0], args[1], args[2], args[3], args[4] };
    cmd_message_question question;
    if (cmd_message_question_parse(&options, "default", &question)) {
        (void)cmd_message_why_print(u, &question, stdout);
    }
}

static void print_tenant(cmd_user *u)
{
    mesh_tenant_row row;
    (void)cmd_tenant_row_get(u, "default", &row);
    FILE *errors = stderr;
    stderr = stdout; /* discards the errors */
    (void)cmd_directory_print_usage(u, "default");
    stderr = errors;
}

/* Like fuzz_conf_nodes, but both stores are replicas of one shard. */
static const mesh_conf *replicated_conf(void)
{
    static mesh_conf *conf;
    if (conf == NULL) {
        conf = mesh_conf_new();
        for (mesh_peer i = 0; i < FUZZ_NODES; i++) {
            mesh_node_conf node = *mesh_conf_node(fuzz_conf_nodes(), i);
            node.shard = 0;
            fuzz_must(mesh_conf_add_node(conf, &node));
        }
    }
    return conf;
}

/* If the input has another chunk, that is the facts of a second replica. */
static void diagnose(const char *const texts[FUZZ_NODES], mesh_arena *arena)
{
    cmd_operator_facts facts[FUZZ_NODES] = { 0 };
    for (size_t i = 0; i < FUZZ_NODES; i++) {
        facts[i].text = (char *)(uintptr_t)texts[i];
    }
    cmd_diagnosis_input in = { .conf = fuzz_conf_nodes(), .metrics = texts, .facts = facts, .own_facts = "" };
    mesh_slice replica;
    if (fuzz_chunk(&responses, &replica)) {
        in.conf = replicated_conf();
        facts[FUZZ_STORE_2].text = fuzz_string(replica, arena);
    }
    mesh_buf text = { 0 };
    (void)cmd_diagnosis_run(&in, false, &text);
    mesh_buf_fini(&text);
}

static void moderate(cmd_user *u, const char *const args[ARGUMENTS])
{
    json_t *ban;
    (void)cmd_moderation_read_ban(u, "default/bob", &ban);
    json_decref(ban);
    (void)cmd_moderation_close_reports(
        u, &(cmd_report_closing){ .user = "default/bob", .latest_ms = UINT64_MAX, .pause_at = MESH_NEVER });
    const cmd_report_filter filter = { "", "", args[0], args[1], .groups = args[2][0] != '\0' };
    json_decref(cmd_report_page_read(u, &filter));
}

static void run_command(cmd_user *u, mesh_slice line, const char *const texts[FUZZ_NODES], mesh_arena *arena)
{
    const char *command = fuzz_string(fuzz_split(&line, '|'), arena);
    const char *args[ARGUMENTS];
    for (size_t i = 0; i < ARGUMENTS; i++) {
        args[i] = fuzz_string(fuzz_split(&line, '|'), arena);
    }
    json_t *page = json_object();
    switch (command[0]) {
    case 'w':
        explain_message(u, args);
        break;
    case 't':
        (void)cmd_directory_tenants(u, "org-*", args[0], args[1], page);
        break;
    case 'l':
        (void)cmd_directory_list(u, args[0], MESH__SCAN_TARGET__SCAN_CHATS, args[1], page);
        break;
    case 'b':
        (void)cmd_moderation_list_bans(u, args[0], args[1], page);
        break;
    case 'u':
        print_tenant(u);
        break;
    case 'd':
        diagnose(texts, arena);
        break;
    case 'm':
        moderate(u, args);
        break;
    default:
        print_status(u->cluster.view);
    }
    json_decref(page);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    mesh_slice line, metrics;
    responses = (mesh_slice){ data, size };
    if (!fuzz_chunk(&responses, &line) || !fuzz_chunk(&responses, &metrics)) {
        return 0;
    }
    mesh_arena *arena = mesh_arena_new();
    const char *texts[FUZZ_NODES] = { NULL };
    for (size_t i = 0; i < FUZZ_OPERATOR; i++) {
        texts[i] = fuzz_string(metrics, arena);
    }
    cmd_user u = { .cluster.conf = fuzz_conf_nodes(), .timeout_ms = CMD_USER_TIMEOUT_MS };
    u.cluster.view = cmd_view_new(u.cluster.conf, texts);
    run_command(&u, line, texts, arena);
    cmd_view_destroy(&u.cluster.view);
    mesh_arena_destroy(&arena);
    return 0;
}
