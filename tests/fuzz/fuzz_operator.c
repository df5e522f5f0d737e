/* Fuzzes the operator's commands with their arguments and the nodes' responses. The first chunk of the input (see
 * fuzz_chunk) is a command's letter and its arguments, which are separated by "|". The second is the metrics of every
 * node. Each further chunk is the response to the next request. */
#include "command/operator/directory.h"
#include "command/operator/message_why.h"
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
    if (cmd_user_leader_level(u, msg->key) > 0 && fuzz_chunk(&responses, &packed) &&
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

static void run_command(cmd_user *u, mesh_slice line, mesh_arena *arena)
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
    case 'u':
        print_tenant(u);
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
    run_command(&u, line, arena);
    cmd_view_destroy(&u.cluster.view);
    mesh_arena_destroy(&arena);
    return 0;
}
