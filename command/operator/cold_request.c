/* Repeats a ColdCommand until it is done. The stores of a shard are tried in turn until one responds as the leader. */
#include "command/operator/cold_request.h"

#include <stdlib.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/wire/fault.h"
#include "mesh/wire/wire.h"

#define REPEAT_MS 50

typedef struct shard_state {
    size_t store;  /* the store to ask, counted around the shard */
    bool reported; /* a report has arrived since the last request */
    bool over;
    mesh_ms heard_at;
    mesh_fault fault; /* the last one, other than not_leader */
} shard_state;

typedef struct request {
    const mesh_conf *conf;
    Mesh__Msg *msg;
    shard_state *shards;
    mesh_ms repeat_at, silence_ms;
    cmd_cold_result result;
} request;

static void add_report(cmd_cold_result *result, const Mesh__ColdReport *report)
{
    Mesh__ColdReport *total = &result->total;
    total->blocks += report->blocks;
    total->entries += report->entries;
    total->bytes += report->bytes;
    total->slots_adopted += report->slots_adopted;
    total->cold_entries += report->cold_entries;
    total->segments += report->segments;
    total->live_bytes += report->live_bytes;
    total->dead_bytes += report->dead_bytes;
    total->trash_bytes += report->trash_bytes;
    total->foreign_bytes += report->foreign_bytes;
    total->missing_segments += report->missing_segments;
    total->waiting_jobs += report->waiting_jobs;
    total->slots_to_adopt += report->slots_to_adopt;
    total->lost_entries += report->lost_entries;
    mesh_buf_puts(&result->lost, report->lost);
    total->verify_age_ms = mesh_max(total->verify_age_ms, report->verify_age_ms);
    total->cold_owner = (Mesh__OwnerState)mesh_max(total->cold_owner, report->cold_owner);
    total->media_owner = (Mesh__OwnerState)mesh_max(total->media_owner, report->media_owner);
    total->enabled = total->enabled || report->enabled;
    total->down = total->down || report->down;
    total->pass_age_ms = mesh_max(total->pass_age_ms, report->pass_age_ms);
    for (size_t i = 0; i < report->n_damaged; i++) {
        mesh_buf_put(&result->damaged, report->damaged[i], strlen(report->damaged[i]) + 1);
    }
}

/* `error` is empty on success. */
static void finish(request *r, uint32_t shard, const char *error)
{
    r->shards[shard].over = true;
    if (error[0] != '\0') {
        mesh_buf_printf(&r->result.errors, "shard %u: %s", shard, error);
        mesh_buf_put(&r->result.errors, "", 1);
    }
}

static void on_message(void *arg, mesh_peer from, const Mesh__Msg *msg, mesh_time now, mesh_out *out)
{
    request *r = arg;
    const mesh_node_conf *node = mesh_conf_node(r->conf, from);
    (void)out;
    if (node->role != MESH_STORE || msg->corr != r->msg->corr || r->shards[node->shard].over) {
        return;
    }
    shard_state *s = &r->shards[node->shard];
    if (msg->body_case == MESH__MSG__BODY_COLD_REPORT) {
        s->reported = true;
        s->heard_at = now.mono;
        s->fault = FAULT_NONE;
        if (msg->cold_report->done || r->msg->cold_command->run == 0) {
            add_report(&r->result, msg->cold_report);
            finish(r, node->shard, msg->cold_report->error);
        }
    } else if (msg->body_case == MESH__MSG__BODY_FAULT && msg->fault->code != FAULT_NOT_LEADER) {
        s->fault = (mesh_fault)msg->fault->code;
        if (s->fault == FAULT_INVALID) {
            finish(r, node->shard, msg->fault->detail[0] != '\0' ? msg->fault->detail : "invalid request");
        }
    }
}

static void repeat(request *r, uint32_t shard, mesh_time now, mesh_out *out)
{
    shard_state *s = &r->shards[shard];
    mesh_peer stores[MESH_REPLICAS_MAX];
    size_t n = mesh_conf_stores(r->conf, shard, stores);
    if (n == 0 || now.mono - s->heard_at > r->silence_ms) {
        finish(r, shard,
               s->fault == FAULT_BUSY ? "another `parley cold` command is running; try again later"
                                      : "no leader responds; see `parley cluster status`");
        return;
    }
    s->store += !s->reported;
    s->reported = false;
    mesh_out_put(out, stores[s->store % n], r->msg);
}

static bool turn(void *arg, mesh_time now, mesh_out *out)
{
    request *r = arg;
    bool due = now.mono >= r->repeat_at, running = false;
    r->repeat_at = due ? now.mono + REPEAT_MS : r->repeat_at;
    for (uint32_t shard = 0; shard < mesh_conf_shards(r->conf); shard++) {
        if (due && !r->shards[shard].over) {
            repeat(r, shard, now, out);
        }
        running = running || !r->shards[shard].over;
    }
    return running;
}

cmd_cold_result cmd_cold_request(cmd_operator *op, Mesh__ColdCommand *command)
{
    return cmd_cold_request_except(op, command, -1);
}

cmd_cold_result cmd_cold_request_except(cmd_operator *op, Mesh__ColdCommand *command, int64_t skipped)
{
    const mesh_time now = mesh_clock_now();
    MESH_MSG(msg, COLD_COMMAND, cold_command, command);
    msg.corr = (uint64_t)now.wall;
    request r = { .conf = cmd_operator_conf(op), .msg = &msg };
    r.silence_ms = command->run != 0 ? CMD_COLD_SILENCE_MS : CMD_OPERATOR_POLL_TIMEOUT_MS;
    const size_t n = mesh_conf_shards(r.conf);
    r.shards = mesh_alloc(n * sizeof *r.shards);
    for (size_t shard = 0; shard < n; shard++) {
        r.shards[shard] = (shard_state){ .heard_at = now.mono, .over = (int64_t)shard == skipped };
    }
    cmd_operator_run(op, &(cmd_operator_task){ on_message, turn, &r });
    for (uint32_t shard = 0; shard < n; shard++) {
        finish(&r, shard, r.shards[shard].over ? "" : "interrupted; the leader may still finish the command");
    }
    free(r.shards);
    return r.result;
}

void cmd_cold_result_fini(cmd_cold_result *result)
{
    mesh_buf_fini(&result->damaged);
    mesh_buf_fini(&result->errors);
    mesh_buf_fini(&result->lost);
}
