/* The table of a leader's background jobs, and the timing of the jobs that this replica runs. */
#include "store/core/jobs.h"

#include "mesh/base/num.h"
#include "mesh/os/job.h"
#include "store/apply/model/metrics.h"
#include "store/apply/reconcile/reconciliation.h"
#include "store/apply/user/inbox/inbox_sweep.h"
#include "store/core/core_state.h"

/* How long the deletion of a delivered outbox row waits for other writes with which it can share a log entry. If none
 * arrive in time, the pending deletions get an entry of their own. */
#define DONE_WAIT_MS 200

/* A message that has been applied, or refused because of a bad row. */
typedef struct outcome {
    Mesh__Msg__BodyCase kind;
    const Mesh__Msg *msg;
    Mesh__Msg *answer;
} outcome;

/* Only `turn` is required. */
typedef struct job {
    mesh_ms (*turn)(store_core *core); /* does the work that is due, and returns the next deadline */
    void (*reset)(store_core *core);   /* creates or replaces the job's state */
    void (*start)(store_core *core);   /* the leader has become ready: finds the work that an earlier one has left */
    /* Runs for every message. If the job has logged this one, it stops waiting for it. */
    void (*resume)(store_core *core, outcome o);
    void (*after_entry)(store_core *core); /* finds new work in core->fsm->entry */
} job;

static void log_held(store_core *core, const store_request *request)
{
    store_leader_batch(core, (store_waiter){ MESH_NO_PEER, 0, MESH_NEVER, 0 }, request->msg, request->packed);
}

/* Like store_leader_log, but waits until the message's rows are warm. Its order among other messages must not matter.
 */
static void log_when_warm(store_core *core, const Mesh__Msg *msg)
{
    mesh_buf packed = { 0 };
    mesh_wire_pack(msg, &packed);
    const store_request request = { MESH_NO_PEER, msg, mesh_buf_slice(&packed), MESH_NEVER };
    if (store_held_admit(core->held, &request, log_held) != MESH_AGAIN) {
        log_held(core, &request);
    }
    mesh_buf_fini(&packed);
}

/* Returns true if the entry has brought or repaired rows, in which work may be waiting. */
static bool needs_scan(const store_core *core)
{
    return core->fsm->entry.slots_changed || core->fsm->entry.repaired != NULL;
}

/* ---- the outbox ---- */

static mesh_ms deliver(store_core *core)
{
    return store_outbox_turn(core->outbox, core->now, core->out);
}

/* Deletes fully delivered outbox rows by adding an OutboxDone message to the Raft log. The message waits up to
 * DONE_WAIT_MS for other writes with which it can share a log entry. */
static mesh_ms log_done(store_core *core)
{
    uint64_t indexes[STORE_ENTRY_OPS];
    if (store_outbox_done(core->outbox) == 0) {
        return MESH_NEVER;
    }
    if (core->done_since == MESH_NEVER) {
        core->done_since = core->now.mono;
    }
    if (!store_batch_waits(core->batch) && core->now.mono < core->done_since + DONE_WAIT_MS) {
        return core->done_since + DONE_WAIT_MS;
    }
    Mesh__OutboxDone done = MESH__OUTBOX_DONE__INIT;
    done.n_items = store_outbox_take_done(core->outbox, indexes, STORE_ENTRY_OPS);
    done.items = indexes;
    MESH_MSG(msg, OUTBOX_DONE, outbox_done, &done);
    store_leader_log(core, &msg);
    core->done_since = store_outbox_done(core->outbox) > 0 ? core->now.mono : MESH_NEVER;
    return core->done_since != MESH_NEVER ? core->done_since + DONE_WAIT_MS : MESH_NEVER;
}

static void reset_outbox(store_core *core)
{
    store_outbox_destroy(&core->outbox);
    core->outbox = store_outbox_new(core->fsm);
    core->done_since = MESH_NEVER;
}

/* Loads the pending deliveries from their rows. */
static void start_outbox(store_core *core)
{
    core->error = store_outbox_start(core->outbox);
    for (size_t i = 0; i < mesh_conf_nodes(core->conf); i++) {
        if (core->up[i] != 0 && mesh_conf_node(core->conf, (mesh_peer)i)->role == MESH_ROUTER && core->out != NULL) {
            store_outbox_up(core->outbox, (mesh_peer)i, core->now, core->out);
        }
    }
}

static void update_outbox(store_core *core)
{
    if (core->fsm->entry.slots_changed) {
        store_outbox_slots(core->outbox);
    }
    if (core->fsm->entry.repaired != NULL) { /* deliveries may have waited for the message */
        reset_outbox(core);
        start_outbox(core);
    }
}

/* ---- the ring and router leases ---- */

static void reset_ring(store_core *core)
{
    core->ring_pending = false;
    core->ring_logged = 0;
    if (core->fsm->shard == 0) {
        store_leases_destroy(&core->leases);
        core->leases = store_leases_new(core->conf, core->fsm->ring, core->peers);
    }
}

static void start_ring(store_core *core)
{
    if (core->leases != NULL) {
        store_leases_start(core->leases, core->now);
    }
}

static void resume_ring(store_core *core, outcome o)
{
    if (o.kind == MESH__MSG__BODY_RING_SET || o.kind == MESH__MSG__BODY_RING) {
        core->ring_pending = false;
    }
}

/* ---- slot moves ---- */

static mesh_ms log_move(store_core *core)
{
    Mesh__Msg msg;
    mesh_arena_reset(core->arena);
    const bool may_freeze =
        store_outbox_items(core->outbox) < STORE_SLOT_MOVE_BACKLOG_MAX && !store_reconciliation_blocks_moves(core->fsm);
    if (store_slot_move_next(core->slot_move, may_freeze, core->arena, &msg)) {
        store_leader_log(core, &msg);
    }
    return store_slot_move_turn(core->slot_move, core->up, core->now, core->out);
}

static void reset_move(store_core *core)
{
    store_slot_move_destroy(&core->slot_move);
    core->slot_move = store_slot_move_new(core->fsm, core->move_seed);
}

static void start_move(store_core *core)
{
    store_slot_move_applied(core->slot_move);
}

static void resume_move(store_core *core, outcome o)
{
    if (o.kind == MESH__MSG__BODY_SLOT_GONE || o.kind == MESH__MSG__BODY_SLOT_OWED ||
        o.kind == MESH__MSG__BODY_SLOT_MOVE) {
        store_slot_move_applied(core->slot_move);
    }
}

static void update_move(store_core *core)
{
    if (core->fsm->entry.slots_changed || core->fsm->entry.adopted_outbox_row) {
        store_slot_move_applied(core->slot_move);
    }
}

static void reset_slot_audit(store_core *core)
{
    core->slot_audit = (store_slot_audit){ 0 };
}

static void resume_slot_audit(store_core *core, outcome o)
{
    store_slot_audit_applied(core, o.msg);
}

/* ---- reconciliation ---- */

static void reset_reconciler(store_core *core)
{
    core->reconciler = (store_reconciler){ 0 };
}

static void resume_reconciler(store_core *core, outcome o)
{
    if (o.kind == MESH__MSG__BODY_RECONCILE_STEP) {
        store_reconciler_applied(core, o.msg->reconcile_step);
    }
}

/* ---- push notifications ---- */

static void reset_push(store_core *core)
{
    store_pusher_destroy(&core->pusher);
    core->pusher = store_pusher_new(core->fsm, core->job_seed);
}

static void start_push(store_core *core)
{
    store_pusher_scan(core->pusher);
}

static void resume_push(store_core *core, outcome o)
{
    if (o.kind == MESH__MSG__BODY_PUSH_FATES) {
        store_pusher_applied(core->pusher, o.msg->push_fates, core->now);
    }
}

static void update_push(store_core *core)
{
    store_pusher_noted(core->pusher, core->now);
    if (needs_scan(core)) {
        store_pusher_scan(core->pusher);
    }
}

/* ---- webhooks ---- */

static void reset_webhooks(store_core *core)
{
    core->hooks_logged = false;
    store_webhooks_destroy(&core->hooks);
    core->hooks = store_webhooks_new(core->fsm, ~core->job_seed);
}

static void start_webhooks(store_core *core)
{
    store_webhooks_scan(core->hooks);
}

static void resume_webhooks(store_core *core, outcome o)
{
    if (o.kind == MESH__MSG__BODY_HOOK_DONE) {
        store_webhooks_applied(core->hooks, o.msg->hook_done);
    }
}

static void update_webhooks(store_core *core)
{
    store_webhooks_noted(core->hooks);
    if (needs_scan(core)) {
        store_webhooks_scan(core->hooks);
    }
}

/* ---- retention ---- */

/* Continues the scan for expired messages. */
static mesh_ms log_expired(store_core *core)
{
    Mesh__Msg msg;
    if (store_kv_full(core->kv)) {
        return MESH_NEVER;
    }
    mesh_arena_reset(core->arena);
    mesh_ms next = store_retention_scan_turn(core->expiry, core->now, core->arena, &msg);
    if (msg.body_case != MESH__MSG__BODY__NOT_SET) {
        store_leader_log(core, &msg);
    }
    return next;
}

static void reset_expiry(store_core *core)
{
    store_retention_scan_destroy(&core->expiry);
    core->expiry = store_retention_scan_new(core->fsm, core->now);
}

static void resume_expiry(store_core *core, outcome o)
{
    if (o.kind == MESH__MSG__BODY_EXPIRE || o.kind == MESH__MSG__BODY_TICK ||
        (o.kind == MESH__MSG__BODY_RETENTION_SET && !o.msg->retention_set->is_first)) {
        store_retention_scan_applied(core->expiry);
    }
    if (o.kind == MESH__MSG__BODY_RETENTION_SET || o.kind == MESH__MSG__BODY_RETENTION_APPLY) {
        store_retention_scan_period_changed(core->expiry);
    }
}

/* ---- inboxes ---- */

/* Appends no-op entries to the Raft log while background work on inboxes remains
 * (store/apply/user/inbox/inbox_sweep.h). That work advances only when a Raft log entry is applied, so it would
 * otherwise never finish on an idle shard. Returns the next deadline. */
static mesh_ms log_sweep(store_core *core)
{
    if (!store_inbox_sweep_pending(core->fsm) || store_kv_full(core->kv)) {
        core->sweep_due = 0;
        return MESH_NEVER;
    }
    if (core->now.mono >= core->sweep_due) {
        if (core->sweep_due != 0 && store_batch_empty(core->batch)) {
            store_leader_log_noop(core);
        }
        core->sweep_due = core->now.mono + STORE_INBOX_SWEEP_MS + 1;
    }
    return core->sweep_due;
}

/* ---- timers ---- */

/* Logs the chat entries whose time has come. Each causes a delivery, so leave half of the outbox to requests. */
static mesh_ms log_due(store_core *core)
{
    Mesh__Due due[STORE_DUE_STEP_ROWS];
    if (store_kv_full(core->kv) || store_outbox_items(core->outbox) >= STORE_OUTBOX_BACKLOG_MAX / 2 ||
        store_reconciliation_is_paused(core->fsm)) {
        return MESH_NEVER;
    }
    mesh_arena_reset(core->arena);
    size_t n = store_due_schedule_turn(&core->due, core->fsm, core->now, core->arena, due);
    for (size_t i = 0; i < n; i++) {
        MESH_MSG(msg, DUE, due, &due[i]);
        msg.key = due[i].chat;
        log_when_warm(core, &msg);
    }
    return store_due_schedule_deadline(&core->due, core->now);
}

static void reset_due(store_core *core)
{
    core->due = (store_due_schedule){ 0 };
}

static void resume_due(store_core *core, outcome o)
{
    if (o.kind == MESH__MSG__BODY_DUE) {
        store_due_schedule_applied(&core->due);
    }
}

static void update_due(store_core *core)
{
    store_due_schedule_update(&core->due, &core->fsm->entry);
}

/* ---- channel notices ---- */

static mesh_ms log_passes(store_core *core)
{
    Mesh__ChannelPass steps[STORE_PASS_STEP_USERS];
    if (store_kv_full(core->kv)) {
        return MESH_NEVER;
    }
    mesh_arena_reset(core->arena);
    uint64_t backlog = store_outbox_items(core->outbox);
    size_t n = store_channel_passes_turn(&core->passes, core->fsm, core->now, backlog, core->arena, steps);
    for (size_t i = 0; i < n; i++) {
        MESH_MSG(msg, CHANNEL_PASS, channel_pass, &steps[i]);
        msg.key = steps[i].chat;
        log_when_warm(core, &msg);
    }
    return store_channel_passes_deadline(&core->passes);
}

static void reset_passes(store_core *core)
{
    core->passes = (store_channel_passes){ 0 };
    mesh_stats_set(core->stats, STORE_M_PASSES_DUE, 0);
}

static void resume_passes(store_core *core, outcome o)
{
    if (o.kind == MESH__MSG__BODY_CHANNEL_PASS) {
        store_channel_passes_applied(&core->passes);
    }
}

static void update_passes(store_core *core)
{
    if (core->fsm->entry.pass_scheduled || core->fsm->entry.slots_changed || core->fsm->entry.ring_changed) {
        store_channel_passes_wake(&core->passes);
    }
}

/* ---- search filters ---- */

static mesh_ms log_search_filters(store_core *core)
{
    return store_kv_full(core->kv) || !core->enough_space ? MESH_NEVER
                                                          : store_search_indexer_turn(core->indexer, core->now);
}

static void resume_search(store_core *core, outcome o)
{
    if (o.kind == MESH__MSG__BODY_SEARCH_FILTER) {
        store_search_indexer_applied(core->indexer);
    }
}

static void update_search(store_core *core)
{
    store_search_indexer_after_entry(core->indexer, core->now);
}

/* ---- the index of tenants ---- */

static mesh_ms log_tenant_index(store_core *core)
{
    Mesh__TenantIndexFill fill;
    if (core->fsm->has_tenant_index || store_kv_full(core->kv) || !core->enough_space) {
        return MESH_NEVER;
    }
    mesh_arena_reset(core->arena);
    if (store_tenant_indexer_turn(&core->tenant_indexer, core->fsm, core->now, core->arena, &fill)) {
        MESH_MSG(msg, TENANT_INDEX_FILL, tenant_index_fill, &fill);
        store_leader_log(core, &msg);
    }
    return store_tenant_indexer_deadline(&core->tenant_indexer, core->fsm);
}

static void reset_tenant_index(store_core *core)
{
    core->tenant_indexer = (store_tenant_indexer){ 0 };
}

static void resume_tenant_index(store_core *core, outcome o)
{
    if (o.kind == MESH__MSG__BODY_TENANT_INDEX_FILL) {
        store_tenant_indexer_applied(&core->tenant_indexer);
    }
}

/* ---- the count of open reports ---- */

static mesh_ms count_reports(store_core *core)
{
    return store_report_count_turn(&core->report_count, core->fsm, core->now);
}

static void reset_reports(store_core *core)
{
    core->report_count = (store_report_count){ 0 };
    mesh_stats_set(core->stats, STORE_M_OPEN_REPORTS, 0);
}

static void update_reports(store_core *core)
{
    store_report_count_after_entry(&core->report_count, &core->fsm->entry);
}

/* ---- cold storage ---- */

static mesh_ms log_cold(store_core *core)
{
    return store_cold_turn(core->cold, core->now, core->enough_space);
}

static void resume_cold(store_core *core, outcome o)
{
    store_cold_after_write(core->cold, core->now, o.msg, o.answer);
}

static void update_cold(store_core *core)
{
    store_cold_after_entry(core->cold);
}

/* ---- bad rows ---- */

static void reset_bad_rows(store_core *core)
{
    mesh_buf_clear(&core->bad_rows.refused);
    core->bad_rows.suspect_index = 0;
}

/* ---- the table ---- */

static const job jobs[] = {
    /* turn, reset, start, resume, after_entry */
    { deliver, reset_outbox, start_outbox, NULL, update_outbox },
    { store_leader_ring_turn, reset_ring, start_ring, resume_ring, NULL },
    { store_slot_audit_turn, reset_slot_audit, NULL, resume_slot_audit, store_slot_audit_after_entry },
    { log_move, reset_move, start_move, resume_move, update_move },
    { store_reconciler_turn, reset_reconciler, NULL, resume_reconciler, NULL },
    { log_done, NULL, NULL, NULL, NULL }, /* reset_outbox resets it */
    { store_core_push_turn, reset_push, start_push, resume_push, update_push },
    { store_core_webhooks_turn, reset_webhooks, start_webhooks, resume_webhooks, update_webhooks },
    { log_expired, reset_expiry, NULL, resume_expiry, NULL },
    { log_sweep, NULL, NULL, NULL, NULL },
    { log_due, reset_due, NULL, resume_due, update_due },
    { log_passes, reset_passes, NULL, resume_passes, update_passes },
    { log_search_filters, NULL, NULL, resume_search, update_search }, /* store_core_cold_reset resets it */
    { log_tenant_index, reset_tenant_index, NULL, resume_tenant_index, NULL },
    { count_reports, reset_reports, NULL, NULL, update_reports },
    { log_cold, store_core_cold_reset, NULL, resume_cold, update_cold },
    { store_bad_rows_turn, reset_bad_rows, NULL, NULL, NULL },
};

#define JOBS (sizeof jobs / sizeof *jobs)

void store_jobs_reset(store_core *core)
{
    core->move_seed = mesh_rand_next(&core->rand);
    core->job_seed = mesh_rand_next(&core->rand);
    for (size_t i = 0; i < JOBS; i++) {
        if (jobs[i].reset != NULL) {
            jobs[i].reset(core);
        }
    }
}

void store_jobs_start(store_core *core)
{
    for (size_t i = 0; i < JOBS; i++) {
        if (jobs[i].start != NULL) {
            jobs[i].start(core);
        }
    }
}

mesh_ms store_jobs_turn(store_core *core)
{
    mesh_ms next = MESH_NEVER;
    for (size_t i = 0; i < JOBS; i++) {
        (void)store_bad_rows_collect(core); /* a bad row must not stop the next job too */
        next = mesh_earlier(next, jobs[i].turn(core));
    }
    (void)store_bad_rows_collect(core);
    return next;
}

void store_jobs_resume(store_core *core, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    for (size_t i = 0; i < JOBS; i++) {
        if (jobs[i].resume != NULL) {
            jobs[i].resume(core, (outcome){ msg->body_case, msg, answer });
        }
    }
}

void store_jobs_after_entry(store_core *core)
{
    for (size_t i = 0; i < JOBS; i++) {
        if (jobs[i].after_entry != NULL) {
            jobs[i].after_entry(core);
        }
    }
}

void store_jobs_print(const store_core *core, mesh_buf *out)
{
    mesh_job_timing timings[MESH_JOBS] = { 0 };
    timings[MESH_JOB_PURGE] = (mesh_job_timing){ mesh_job_round_ms(&core->purge.rounds), core->forget_ms };
    timings[MESH_JOB_ROW_CHECK] = store_check_timing(core->check, core->now);
    if (core->archiving.reported) {
        timings[MESH_JOB_ARCHIVE_BASE] =
            (mesh_job_timing){ store_transfer_base_ms(core->transfer, core->now.mono), MESH_JOB_DAY_MS };
        timings[MESH_JOB_ARCHIVE_REVIEW] = (mesh_job_timing){ core->archiving.review_ms, MESH_JOB_DAY_MS };
    }
    if (core->leads) {
        timings[MESH_JOB_RETENTION_SCAN] = store_retention_scan_timing(core->expiry);
        store_cold_time_jobs(core->cold, timings);
    }
    mesh_job_print(timings, core->name, out);
}
