/* Dispatches incoming messages after checking the sender. Writes go to the batch (store/core/batch.c), reads to
 * store/core/leader_reads.c, Raft messages to store/consensus/, operator commands to
 * store/core/command.c, and snapshot messages to store/core/snapshot.c. */
#include <stdlib.h>
#include <string.h>

#include "mesh/msg/level.h"
#include "mesh/os/log.h"
#include "mesh/version.h"
#include "store/apply/chat/members/former_member.h"
#include "store/apply/chat/members/group_presence.h"
#include "store/apply/chat/members/post_limits.h"
#include "store/apply/chat/members/succession.h"
#include "store/apply/chat/messages/followers.h"
#include "store/apply/chat/recreate.h"
#include "store/apply/chat/reports.h"
#include "store/apply/chat/settings/encrypted_size.h"
#include "store/apply/common/entry.h"
#include "store/apply/identity.h"
#include "store/apply/message_types.h"
#include "store/apply/model/metrics.h"
#include "store/apply/read/read_push.h"
#include "store/apply/user/account.h"
#include "store/apply/user/push.h"
#include "store/apply/user/state/block_policy.h"
#include "store/apply/user/unread/totals.h"
#include "store/core/core_state.h"
#include "store/core/core_tenants.h"
#include "store/integrity/dry_run.h"

/* Minimum interval between leader announcements to a router that still sends requests for an earlier Raft term. */
#define REANNOUNCE_MS 100

/* Returns true if the shard must first apply a ring with a higher level. A request never raises the level by itself,
 * because only the operator decides when a downgrade becomes impossible. */
static bool awaits_level(const store_core *core, const Mesh__Msg *msg)
{
    const uint32_t level = core->fsm->level;
    return store_message_type_level(msg) > level || store_core_has_old_ring(core) ||
           (level < STORE_GROUP_LEVEL && mesh_level_unmet(msg, level) != NULL);
}

static mesh_fault may_write(store_core *core, const Mesh__Msg *msg, size_t size)
{
    const store_message_type *type = store_message_type_of(msg);
    bool sends = type->uses_outbox != NULL && type->uses_outbox(msg);
    if (awaits_level(core, msg) || store_reconciler_refuses(core, msg) || store_slot_audit_refuses(core, msg)) {
        return FAULT_UNAVAILABLE;
    }
    if (!core->enough_space && !store_low_disk_admit(&core->low_disk, msg, size)) {
        return FAULT_DISK_FULL;
    }
    if (msg->body_case == MESH__MSG__BODY_SLOT_MOVE &&
        store_outbox_items(core->outbox) >= STORE_SLOT_MOVE_BACKLOG_MAX) {
        return FAULT_BUSY;
    }
    if (store_batch_bytes(core->batch) >= STORE_BATCH_MAX || store_kv_full(core->kv) ||
        (sends && store_outbox_items(core->outbox) >= STORE_OUTBOX_BACKLOG_MAX)) {
        return FAULT_BUSY;
    }
    return FAULT_NONE;
}

static void on_other(store_core *core, mesh_peer from, const Mesh__Msg *msg)
{
    if (msg->body_case == MESH__MSG__BODY_DELIVERED) {
        store_outbox_delivered(core->outbox, from, msg->delivered, core->now, core->out);
    } else if (msg->body_case == MESH__MSG__BODY_RING) {
        store_leader_ring(core, msg->ring);
        store_core_tenants_message(core, from, msg);
    } else if (msg->body_case == MESH__MSG__BODY_TENANT_PULL || msg->body_case == MESH__MSG__BODY_TENANT_DIFF) {
        store_core_tenants_message(core, from, msg);
    } else if (msg->body_case == MESH__MSG__BODY_PUSH_AWAKE) {
        store_pusher_inactive(core->pusher, msg->push_awake);
    } else if (msg->body_case == MESH__MSG__BODY_RECOVERY_STATUS || msg->body_case == MESH__MSG__BODY_RECONCILE_STEP) {
        store_reconciler_message(core, from, msg);
    } else if (msg->body_case == MESH__MSG__BODY_SLOTS_QUERY) {
        store_slot_audit_message(core, from, msg);
    } else if (core->leases == NULL) {
        store_core_refuse(core, from, msg, FAULT_NOT_LEADER);
    } else if (store_leases_renew(core->leases, from, msg->lease, core->now) != MESH_OK) {
        mesh_stats_add(core->stats, STORE_M_BAD_MESSAGES, 1);
        store_core_refuse(core, from, msg, FAULT_MALFORMED);
    } else if (msg->corr != 0) {
        store_core_response_ring(core, from, msg->corr);
    }
}

/* Returns true if the slot of msg->key belongs to another shard. This happens if the slot is moving or the router
 * has a different slot map.
 *
 * The store checks again when it applies the request, because an earlier log entry may still move the slot. An inbox
 * append is checked only when it is applied, because its recipients can be in several slots. */
static bool stored_elsewhere(const store_core *core, const Mesh__Msg *msg)
{
    return msg->key[0] != '\0' && msg->body_case != MESH__MSG__BODY_APPEND && !store_fsm_owns_id(core->fsm, msg->key);
}

static void refuse_elsewhere(store_core *core, mesh_peer from, const Mesh__Msg *msg)
{
    Mesh__Msg answer = MESH__MSG__INIT;
    store_entry_respond_elsewhere(core->arena, &answer);
    store_core_response(core, from, msg, msg->corr, &answer);
}

/* Returns true for a slot move to a shard that is not in the config. */
static bool has_unknown_target_shard(const store_core *core, const Mesh__Msg *msg)
{
    return msg->body_case == MESH__MSG__BODY_SLOT_MOVE && msg->slot_move->shard >= mesh_conf_shards(core->conf);
}

/* Only the leader itself checks the cold store. */
static bool is_leaders_own(const Mesh__Msg *msg)
{
    return msg->body_case == MESH__MSG__BODY_OWNER_CHECK && msg->owner_check->store != MESH__OWNER_STORE__OWNER_MEDIA;
}

static void on_read(store_core *core, const store_request *request)
{
    if (request->from != MESH_NO_PEER && store_leader_reads_add(core, request) != MESH_OK) {
        store_core_refuse(core, request->from, request->msg, FAULT_BUSY);
    }
}

/* Returns the request in the form in which it is written to the Raft log. The leader decides here which optional
 * features the request uses, so that every replica applies it in the same way. For example, an attach request becomes
 * its idempotent variant, attach_once. */
static mesh_slice log_form(store_core *core, const Mesh__Msg *msg, mesh_slice packed)
{
    Mesh__Msg form = *msg;
    Mesh__Attach attach;
    Mesh__Read read;
    Mesh__InboxAck ack;
    Mesh__Begin begin;
    form.recreate = store_recreate_is_wanted(core->fsm, msg, store_message_type_of(msg)->posts);
    form.group_presence = store_group_presence_is_wanted(core->fsm, msg);
    form.follow_addressees = store_followers_wants_addressees(core->fsm, msg, store_message_type_of(msg)->posts);
    form.guests_inherit_last = store_succession_wants_guests_last(core->fsm, msg);
    form.encrypted_members = store_encrypted_size_to_log(core->fsm, msg);
    store_block_policy_to_log(core->fsm, core->arena, store_message_type_of(&form)->reaches_users, &form);
    if (msg->body_case == MESH__MSG__BODY_ATTACH) {
        attach = *msg->attach;
        attach.marks = attach.receipts;
        attach.seen = attach.active;
        attach.level = 0;
        form.body_case = MESH__MSG__BODY_ATTACH_ONCE;
        form.attach = &attach;
    } else if (msg->body_case == MESH__MSG__BODY_READ) {
        read = *msg->read;
        read.marks = read.receipts;
        read.seen = read.active;
        form.read = &read;
    } else if (msg->body_case == MESH__MSG__BODY_INBOX_ACK) {
        ack = *msg->inbox_ack;
        ack.marks = ack.receipts;
        ack.seen = ack.active;
        form.inbox_ack = &ack;
    } else if (msg->body_case == MESH__MSG__BODY_UNREAD_ASK) {
        form.body_case = MESH__MSG__BODY_UNREAD_LOAD;
    } else if (msg->begin != NULL && msg->begin->n_apps > 0) {
        begin = *msg->begin;
        begin.apps_known = true;
        form.begin = &begin;
    } else if (form.group_presence == msg->group_presence && form.recreate == msg->recreate &&
               form.follow_addressees == msg->follow_addressees &&
               form.guests_inherit_last == msg->guests_inherit_last &&
               form.encrypted_members == msg->encrypted_members && form.n_blocks_everywhere == 0 &&
               msg->n_blocks_everywhere == 0) {
        return packed;
    }
    mesh_buf_clear(&core->scratch);
    mesh_wire_pack(&form, &core->scratch);
    return mesh_buf_slice(&core->scratch);
}

static void batch_write(store_core *core, store_waiter waiter, const Mesh__Msg *msg, mesh_slice packed)
{
    mesh_peer from = waiter.from;
    if (msg->body_case == MESH__MSG__BODY_INBOX_ACK && store_read_push_ack_is_redundant(core->fsm, msg->inbox_ack)) {
        Mesh__Msg answer = MESH__MSG__INIT;
        store_entry_respond_done(core->arena, &answer);
        store_core_response(core, from, msg, msg->corr, &answer);
        return;
    }
    mesh_fault fault = store_message_type_check_content(msg);
    if (fault == FAULT_NONE && !store_identity_allows_logging(core->fsm, core->arena, msg)) {
        on_read(core, &(store_request){ from, msg, packed, waiter.until });
        return;
    }
    fault = fault == FAULT_NONE ? may_write(core, msg, packed.size) : fault;
    fault = fault == FAULT_NONE && store_former_member_rejects(core->fsm, msg) ? FAULT_NOT_FOUND : fault;
    if (fault == FAULT_NONE && store_account_takes_invited_id(core->fsm, core->arena, msg)) {
        fault = FAULT_CONFLICT;
    }
    if (fault == FAULT_NONE && store_message_type_of(msg)->posts &&
        store_post_limits_rejects(core->fsm, msg, (uint64_t)core->now.wall)) {
        static char posts[] = FAULT_DETAIL_POSTS;
        Mesh__Fault limited = MESH__FAULT__INIT;
        limited.code = FAULT_RATE_LIMITED;
        limited.detail = posts;
        MESH_MSG(response, FAULT, fault, &limited);
        store_core_response(core, from, msg, msg->corr, &response);
        return;
    }
    if (fault == FAULT_NONE) {
        store_dry_run_preload(core->fsm, msg);
        packed = log_form(core, msg, packed);
    }
    if (fault == FAULT_NONE && store_bad_rows_collect(core)) { /* the checks above could not read a row */
        store_bad_rows_refuse(core, from, msg, msg->corr);
    } else if (fault == FAULT_NONE) {
        store_leader_batch(core, waiter, msg, packed);
        store_allowance_reserve(core->allowance, msg, core->now.mono);
    } else {
        mesh_stats_add(core->stats, STORE_M_SPACE_REFUSED, fault == FAULT_DISK_FULL ? 1 : 0);
        store_core_refuse(core, from, msg, fault);
    }
}

/* The checks before a write is logged can load rows, so they are charged too. */
static void start_write(store_core *core, store_waiter waiter, const Mesh__Msg *msg, mesh_slice packed)
{
    if (store_core_check_allowance(core, waiter.from, msg)) {
        uint64_t work = store_fsm_work(core->fsm);
        batch_write(core, waiter, msg, packed);
        /* A router has copied this text into the request. The edge charges for it only if it is stored. */
        if (msg->body_case == MESH__MSG__BODY_SEND_MORE && msg->send_more->forwarded != NULL) {
            store_fsm_expect_work(core->fsm, msg->send_more->body.len / STORE_WORK_FORWARD_BYTES);
        }
        store_allowance_charge(core->allowance, msg, store_fsm_work(core->fsm) - work, core->now.mono);
    }
}

static void on_write(store_core *core, const store_request *request)
{
    const Mesh__Msg *msg = request->msg;
    store_waiter waiter = { request->from, msg->corr, request->until, store_message_type_extra_count(msg) };
    mesh_err err = store_allowance_admit(core->allowance, msg, request->packed, waiter, core->now.mono);
    if (err == MESH_OK) {
        start_write(core, waiter, msg, request->packed);
    } else if (err == MESH_FULL) {
        store_core_refuse(core, request->from, msg, FAULT_BUSY);
    }
}

void store_core_release_writes(store_core *core)
{
    for (store_held_write *held; (held = store_allowance_release(core->allowance)) != NULL; free(held)) {
        ProtobufCMessage *message;
        mesh_slice packed = { held->packed, held->size };
        mesh_arena_reset(core->arena);
        if (held->waiter.until <= core->now.mono) {
            mesh_stats_add(core->stats, STORE_M_GIVEN_UP, 1);
        } else if (mesh_wire_unpack(&mesh__msg__descriptor, packed, core->arena, &message) == MESH_OK) {
            start_write(core, held->waiter, (const Mesh__Msg *)message, packed);
        }
    }
}

/* Returns true if the message's ring version (epoch) is implausibly far ahead of this store's. Once the store accepts
 * an attach request, it rejects requests for that slot that have a lower epoch than the attach. One far too high epoch
 * would therefore lock out every legitimate router. */
static bool has_implausible_epoch(const store_core *core, const Mesh__Msg *msg)
{
    const mesh_ring *ring = core->fsm->ring;
    return (msg->body_case == MESH__MSG__BODY_ATTACH && mesh_ring_is_epoch_jump(ring, msg->epoch)) ||
           (msg->body_case == MESH__MSG__BODY_RING && mesh_ring_is_epoch_jump(ring, msg->ring->epoch)) ||
           (msg->body_case == MESH__MSG__BODY_SLOT_ROWS && mesh_ring_is_epoch_jump(ring, msg->slot_rows->fence));
}

/* Drops a request that a router addressed to an earlier Raft term. The router may not know the current term, so this
 * replica announces its leadership again. The router then resends its pending requests. Announcements are rate limited,
 * because there may be thousands of late requests. */
static void on_late(store_core *core, mesh_peer from)
{
    mesh_stats_add(core->stats, STORE_M_LATE, 1);
    if (core->now.mono >= core->announced_at[from] + REANNOUNCE_MS) {
        core->announced_at[from] = core->now.mono;
        store_core_notify_router(core, from);
    }
}

/* Returns true if a request for a user's unread totals (unread_ask) must go through the Raft log instead of being
 * served as a read. That is the case while the stored totals are incomplete. */
static bool must_load_totals(store_core *core, const Mesh__Msg *msg)
{
    if (msg->body_case != MESH__MSG__BODY_UNREAD_ASK || !core->enough_space) {
        return false;
    }
    bool must = store_totals_need_loading(core->fsm, core->arena, msg->unread_ask->user);
    store_fsm_evict(core->fsm);
    return must;
}

/* Runs a read or a write. Its slot may have moved while it was held. Losing the leadership would have rejected it. */
static void run_request(store_core *core, const store_request *request)
{
    const Mesh__Msg *msg = request->msg;
    mesh_arena_reset(core->arena);
    (void)store_bad_rows_collect(core); /* what a prediction has met is no failure of this request */
    if (store_generation_in_doubt(core)) {
        store_core_refuse(core, request->from, msg, FAULT_UNAVAILABLE);
    } else if (stored_elsewhere(core, msg)) {
        refuse_elsewhere(core, request->from, msg);
    } else if (has_unknown_target_shard(core, msg) || is_leaders_own(msg)) {
        store_core_refuse(core, request->from, msg, FAULT_INVALID);
    } else if (store_message_type_of(msg)->kind == STORE_KIND_READ && !must_load_totals(core, msg)) {
        on_read(core, request);
    } else {
        on_write(core, request);
    }
}

static void on_request(store_core *core, mesh_peer from, const Mesh__Msg *msg, mesh_slice packed)
{
    store_overload *overload = &core->overload;
    const mesh_ms arrived = core->now.mono - overload->link_delay_ms;
    const store_request request = { from, msg, packed, msg->ttl_ms > 0 ? arrived + msg->ttl_ms : MESH_NEVER };
    if (request.until <= core->now.mono) {
        mesh_stats_add(core->stats, STORE_M_GIVEN_UP, 1);
        return;
    }
    if (!store_overload_admit(core, from, msg)) {
        return;
    }
    const bool has_time = store_overload_has_time(overload);
    const uint64_t began_us = store_clock_us(overload->clock);
    mesh_err err = store_held_admit(core->held, &request, run_request);
    if (err == MESH_OK) {
        run_request(core, &request);
    } else if (err == MESH_FULL) {
        store_core_refuse(core, from, msg, FAULT_BUSY);
    }
    if (has_time) {
        store_overload_spend(overload, STORE_COST_REQUEST, began_us, 1);
    }
}

static void on_response(store_core *core, mesh_peer from, const Mesh__Msg *msg)
{
    if (!core->ready) {
        return;
    }
    if (msg->body_case == MESH__MSG__BODY_PUSH_FOUND) {
        store_pusher_found(core->pusher, msg, core->now);
    } else if (msg->body_case == MESH__MSG__BODY_RECOVERY_REPORT) {
        store_reconciler_message(core, from, msg);
    } else if (msg->body_case == MESH__MSG__BODY_SLOTS_REPORT) {
        store_slot_audit_message(core, from, msg);
    } else {
        store_slot_move_answered(core->slot_move, msg, core->now);
    }
}

static void from_router(store_core *core, mesh_peer from, const Mesh__Msg *msg, mesh_slice packed)
{
    store_kind kind = store_message_type_of(msg)->kind;
    if (kind == STORE_KIND_UNKNOWN || packed.size > STORE_MSG_MAX || !store_message_type_check_fields(msg) ||
        has_implausible_epoch(core, msg) || !store_allowance_validate(msg)) {
        mesh_stats_add(core->stats, STORE_M_BAD_MESSAGES, 1);
        store_core_refuse(core, from, msg, FAULT_MALFORMED);
    } else if (kind == STORE_KIND_RESPONSE) {
        on_response(core, from, msg);
    } else if (!core->leads) {
        store_core_refuse(core, from, msg, FAULT_NOT_LEADER);
    } else if (!core->ready || store_generation_in_doubt(core)) {
        store_core_refuse(core, from, msg, FAULT_UNAVAILABLE);
    } else if (msg->term != 0 && msg->term < store_consensus_term(core->cons)) {
        on_late(core, from);
    } else if (kind == STORE_KIND_OTHER) {
        on_other(core, from, msg);
    } else {
        on_request(core, from, msg, packed);
    }
}

static void from_push(store_core *core, mesh_peer from, const Mesh__Msg *msg)
{
    bool hook = msg->body_case == MESH__MSG__BODY_HOOK_ANSWER;
    if ((!hook && msg->body_case != MESH__MSG__BODY_PUSH_FATES) || msg->payer != NULL ||
        !store_message_type_check_fields(msg)) {
        mesh_stats_add(core->stats, STORE_M_BAD_MESSAGES, 1);
    } else if (core->leads && core->ready) {
        /* A push node reports the result of a webhook or push notification job. If this replica is not a ready leader,
         * it can drop the result, because the next leader assigns the job again. */
        hook ? store_core_webhooks_response(core, from, msg) : store_core_push_results(core, from, msg);
    }
}

static mesh_err on_replica(store_core *core, mesh_peer from, const Mesh__Replica *msg)
{
    mesh_err err = store_group_receive(core->group, from, msg);
    if (err == MESH_OK) {
        store_group_check_peer(core->group, core->cons, from, msg, core->out);
    }
    if (err == MESH_OK && store_group_is_stale(core->cons, msg)) {
        mesh_log(MESH_ERROR, "data_is_stale", "shard=%u raft_id=%016llx last_index=%llu said_by=%s", core->fsm->shard,
                 (unsigned long long)store_consensus_id(core->cons),
                 (unsigned long long)store_consensus_last_index(core->cons), mesh_conf_node(core->conf, from)->name);
        core->verdict = STORE_QUARANTINE;
    }
    return err;
}

static void from_replica(store_core *core, mesh_peer from, const Mesh__Msg *msg)
{
    mesh_err err = MESH_OK;
    if (msg->body_case == MESH__MSG__BODY_REPLICA) {
        err = on_replica(core, from, msg->replica);
    } else if (msg->body_case == MESH__MSG__BODY_RAFT) {
        char name[MESH_NODE_NAME_MAX + 1];
        bool its_own =
            strcmp(store_group_node(msg->raft->from_address, name), mesh_conf_node(core->conf, from)->name) == 0;
        err = !its_own             ? MESH_MALFORMED
              : core->cons == NULL ? MESH_STALE
              : !store_group_may_receive(core->group, core->cons, from, msg->raft)
                  ? MESH_STALE
                  : store_consensus_receive(core->cons, msg->raft, core->now);
    } else if (msg->body_case == MESH__MSG__BODY_CHECK_RESULT) {
        err = store_check_receive(core->check, from, msg->check_result);
    } else if (msg->body_case == MESH__MSG__BODY_BAD_ROWS) {
        store_findings_learn(&core->findings, msg->bad_rows);
    } else {
        err = store_snapshot_message(core, from, msg);
    }
    mesh_stats_add(core->stats, STORE_M_BAD_MESSAGES, err == MESH_MALFORMED ? 1 : 0);
    store_leader_check(core);
}

static void on_reports(store_core *core, mesh_peer from, const Mesh__Msg *msg)
{
    Mesh__Msg answer = MESH__MSG__INIT;
    if (!core->leads || !core->ready) {
        store_core_refuse(core, from, msg, FAULT_NOT_LEADER);
        return;
    }
    store_reports_read(core->fsm, core->arena, msg->reports_read, &answer);
    store_core_response(core, from, msg, msg->corr, &answer);
    /* The read may have found a wrong checksum, which makes the database unusable. Check the leader state again. */
    store_leader_check(core);
}

static void on_push_ask(store_core *core, mesh_peer from, const Mesh__Msg *msg)
{
    if (!core->leads || !core->ready) {
        store_core_refuse(core, from, msg, FAULT_NOT_LEADER);
    } else if (!mesh_qid_valid(msg->push_ask->user) || !store_fsm_owns_id(core->fsm, msg->push_ask->user)) {
        store_core_refuse(core, from, msg, FAULT_NOT_FOUND);
    } else if (msg->push_ask->seq > 0 && !mesh_qid_chat_valid(msg->push_ask->chat)) {
        mesh_stats_add(core->stats, STORE_M_BAD_MESSAGES, 1);
        store_core_refuse(core, from, msg, FAULT_MALFORMED);
    } else {
        store_core_push_query(core, from, msg);
    }
    store_leader_check(core);
}

static void on_hooks_read(store_core *core, mesh_peer from, const Mesh__Msg *msg)
{
    if (core->leads && core->ready) {
        store_core_webhooks_read(core, from, msg);
    } else {
        store_core_refuse(core, from, msg, FAULT_NOT_LEADER);
    }
}

static void dispatch(store_core *core, mesh_peer from, const Mesh__Msg *msg, mesh_slice packed)
{
    if (core->leases != NULL) {
        store_leases_tick(core->leases, core->now);
    }
    bool is_replica = store_transfer_is_replica(core->conf, core->self, from);
    if (msg->body_case == MESH__MSG__BODY_GENERATIONS &&
        (is_replica || mesh_conf_node(core->conf, from)->role == MESH_ROUTER)) {
        mesh_stats_add(core->stats, STORE_M_BAD_MESSAGES,
                       store_generation_receive(core, from, msg->generations) != MESH_OK);
    } else if ((is_replica || store_transfer_handles(msg)) && store_generation_refuses(core, from)) {
        if (msg->body_case == MESH__MSG__BODY_STATE_ASK) {
            store_core_refuse(core, from, msg, FAULT_UNAVAILABLE);
        } else if (msg->body_case == MESH__MSG__BODY_FAULT) { /* that refusal, which sends a fetch to the next store */
            (void)!store_snapshot_message(core, from, msg);
        }
    } else if (is_replica) {
        from_replica(core, from, msg);
    } else if (mesh_conf_node(core->conf, from)->role == MESH_ROUTER) {
        from_router(core, from, msg, packed);
    } else if (mesh_conf_node(core->conf, from)->role == MESH_PUSH) {
        from_push(core, from, msg);
    } else if (mesh_conf_node(core->conf, from)->role == MESH_OPERATOR && store_message_type_of(msg)->from_operator) {
        from_router(core, from, msg, packed);
    } else if (mesh_conf_node(core->conf, from)->role == MESH_OPERATOR &&
               msg->body_case == MESH__MSG__BODY_REPORTS_READ) {
        on_reports(core, from, msg);
    } else if (mesh_conf_node(core->conf, from)->role == MESH_OPERATOR &&
               msg->body_case == MESH__MSG__BODY_HOOKS_READ) {
        on_hooks_read(core, from, msg);
    } else if (mesh_conf_node(core->conf, from)->role == MESH_OPERATOR && msg->body_case == MESH__MSG__BODY_PUSH_ASK) {
        on_push_ask(core, from, msg);
    } else if (mesh_conf_node(core->conf, from)->role == MESH_OPERATOR &&
               msg->body_case == MESH__MSG__BODY_COLD_COMMAND) {
        store_core_cold_command(core, from, msg);
    } else if (mesh_conf_node(core->conf, from)->role == MESH_OPERATOR && msg->body_case == MESH__MSG__BODY_OPERATE) {
        store_core_command(core, from, msg);
        store_leader_check(core);
    } else if (mesh_conf_node(core->conf, from)->role == MESH_OPERATOR && msg->body_case == MESH__MSG__BODY_TAIL_ASK) {
        store_archiving_serve(core, from, msg);
    } else if (mesh_conf_node(core->conf, from)->role == MESH_OPERATOR && store_transfer_handles(msg)) {
        store_transfer_set_era(core->transfer, core->fsm->era);
        store_transfer_message(core->transfer, from, msg, core->now, core->out);
    } else {
        mesh_stats_add(core->stats, STORE_M_BAD_MESSAGES, 1);
        store_core_refuse(core, from, msg, FAULT_MALFORMED);
    }
}

void store_core_message(store_core *core, mesh_peer from, const Mesh__Msg *msg, mesh_slice packed, mesh_time now,
                        mesh_out *out)
{
    if (core->verdict != STORE_CONTINUE) {
        return;
    }
    core->now = now;
    core->out = out;
    mesh_arena_reset(core->arena);
    if (store_core_is_halted(core)) {
        store_bad_rows_halted_message(core, from, msg);
    } else if (store_core_error(core) == MESH_OK) {
        dispatch(core, from, msg, packed);
        (void)store_bad_rows_collect(core);
    }
    core->out = NULL;
}

void store_core_prefetch(const store_core *core, const Mesh__Msg *const *messages, size_t n)
{
    mesh_table_batch payers = { 0 }, chats = { 0 }, users = { 0 };
    for (size_t i = 0; i < n; i++) {
        const Mesh__Msg *msg = messages[i];
        if (msg->payer != NULL) {
            mesh_table_batch_add(&payers, mesh_table_str(msg->payer->user));
        }
        if (msg->body_case == MESH__MSG__BODY_SEND || msg->body_case == MESH__MSG__BODY_SEND_MORE ||
            msg->body_case == MESH__MSG__BODY_READ) {
            mesh_table_batch_add(&chats, mesh_table_str(msg->key));
        } else if (msg->body_case == MESH__MSG__BODY_INBOX_ACK) {
            mesh_table_batch_add(&users, mesh_table_str(msg->key));
        }
    }
    store_allowance_prefetch(core->allowance, &payers);
    mesh_table_batch_get(&chats, store_chats_table(core->fsm->chats), sizeof(store_chat));
    mesh_table_batch_get(&users, store_users_table(core->fsm->users), sizeof(store_user));
}
