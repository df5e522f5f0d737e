/* Applies committed Raft log entries to the rows, and dispatches read requests. Every replica applies entries, but only
 * the leader sends the responses.
 *
 * A log entry contains a frame of node messages. store_fsm_apply passes each message to its handler. Handlers read
 * through the row, chat and user caches, and write to one batch. The outbox row and the `applied` row, which records
 * the entry's index, are added last. The batch is then queued without waiting for the disk. If a crash loses the batch,
 * the rows are as they were before the entry. The log was synced first, so the entry is replayed from there. */
#include "store/apply/fsm.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/msg/content_check.h"
#include "mesh/os/log.h"
#include "mesh/version.h"
#include "store/apply/admission/restrictions.h"
#include "store/apply/apply_cold.h"
#include "store/apply/chat/erase_chat.h"
#include "store/apply/chat/members/former_member.h"
#include "store/apply/chat/members/group_presence.h"
#include "store/apply/chat/message_retention.h"
#include "store/apply/cold/cold_miss.h"
#include "store/apply/common/entry.h"
#include "store/apply/identity.h"
#include "store/apply/in_progress.h"
#include "store/apply/message_types.h"
#include "store/apply/model/admin.h"
#include "store/apply/model/metrics.h"
#include "store/apply/notice_dispatch.h"
#include "store/apply/prefetch.h"
#include "store/apply/retention/trusted_time.h"
#include "store/apply/row_repair.h"
#include "store/apply/search/search_journal.h"
#include "store/apply/slot_journal.h"
#include "store/apply/slot_rows.h"
#include "store/apply/user/apply_inbox.h"
#include "store/apply/user/inbox/inbox_sweep.h"
#include "store/apply/user/push.h"
#include "store/apply/user/state/state_feed.h"

/* ---- rows written for each log entry ---- */

static void pack_notices(store_fsm *fsm, const Mesh__Entry *entry, Store__OutboxItem *item)
{
    mesh_buf_clear(&fsm->scratch);
    mesh_wire_pack(entry, &fsm->scratch);
    item->marks.len = fsm->scratch.size;
    item->marks.data = mesh_arena_alloc_uninit(fsm->arena, fsm->scratch.size);
    memcpy(item->marks.data, fsm->scratch.data, fsm->scratch.size);
}

static void write_outbox_row(store_fsm *fsm, uint64_t index)
{
    if (fsm->entry.n_pending == 0) {
        return;
    }
    Store__OutboxItem *items = mesh_arena_alloc(fsm->arena, fsm->entry.n_pending * sizeof *items);
    Store__OutboxItem **list = mesh_arena_alloc(fsm->arena, fsm->entry.n_pending * sizeof *list);
    for (size_t i = 0; i < fsm->entry.n_pending; i++) {
        store__outbox_item__init(&items[i]);
        if (fsm->pending[i].entry->n_marks > 0) {
            pack_notices(fsm, fsm->pending[i].entry, &items[i]);
        } else {
            items[i].chat = fsm->pending[i].entry->chat;
            items[i].seq = fsm->pending[i].entry->seq;
        }
        list[i] = &items[i];
    }
    Store__OutboxRow row = STORE__OUTBOX_ROW__INIT;
    row.n_items = fsm->entry.n_pending;
    row.items = list;
    store_key key;
    store_key_outbox(&key, index);
    mesh_buf_clear(&fsm->scratch);
    mesh_wire_pack(&row, &fsm->scratch);
    store_rows_add(fsm->rows, &key, mesh_buf_slice(&fsm->scratch), STORE_ROW_ONLY);
}

static void write_applied_row(store_fsm *fsm)
{
    Store__AppliedRow row = STORE__APPLIED_ROW__INIT;
    row.index = fsm->applied;
    row.term = fsm->term;
    row.last_id = fsm->last_id;
    row.level = fsm->level;
    row.retention_clock_ms = fsm->retention_clock.ms;
    row.untrusted_since_ms = fsm->retention_clock.untrusted_since_ms;
    store_trusted_time_save(&fsm->trusted_time, &row);
    row.purge_index = fsm->purge_index;
    store_key key;
    store_key_applied(&key);
    store_rows_pack(fsm->rows, &key, &row, STORE_ROW_ONLY);
}

/* Reports a pending cold miss, and adds the leader's fetch or recall to the cost of the request. */
static void report_cold_miss(store_fsm *fsm, mesh_arena *arena, Mesh__Msg *answer)
{
    if (fsm->cold_miss.first_seq != 0) {
        store_fsm_expect_work(fsm, STORE_WORK_COLD_MISS);
    }
    if (store_cold_miss_is_pending(fsm) && fsm->error == MESH_OK) {
        store_entry_respond_fault(arena, answer, FAULT_COLD);
    }
}

/* Applies one message and fills in its response. A leader never logs a message with invalid fields. If the log contains
 * one anyway, the message is skipped. Treating it as corruption would take down every replica, because they all have
 * the same log. */
static void apply_message(store_fsm *fsm, const Mesh__Msg *msg, const store_message_type *type, Mesh__Msg *answer)
{
    fsm->slot = mesh_id_slot(fsm->hash_key, msg->key);
    fsm->entry.notices_via_outbox = fsm->entry.notices_via_outbox || msg->notices_via_outbox;
    fsm->entry.appends_via_outbox = fsm->entry.appends_via_outbox || msg->appends_via_outbox;
    if (!store_message_type_check_fields(msg)) {
        mesh_stats_add(fsm->stats, STORE_M_BAD_MESSAGES, 1);
        store_entry_respond_fault(fsm->arena, answer, FAULT_MALFORMED);
    } else if (type->keyed && !store_fsm_owns(fsm, fsm->slot)) {
        store_entry_respond_elsewhere(fsm->arena, answer);
    } else {
        fsm->message = (store_fsm_message){
            .trace = msg->trace,
            .api_key = store_admin_key(msg),
            .guest = msg->guest,
            .quota_check = msg->room,
            .registered_only = msg->known && fsm->level >= STORE_GROUP_LEVEL_CONVERSATION,
            .quotas = fsm->level >= STORE_GROUP_LEVEL_CONVERSATION ? msg->begin : NULL,
        };
        if (fsm->level >= STORE_GROUP_LEVEL_V1_5) { /* an older leader logs the sender's value */
            fsm->message.blocks_everywhere = (store_policy_tenants){
                .names = msg->blocks_everywhere,
                .n = msg->n_blocks_everywhere,
                .is_known = type->uses_outbox != NULL,
            };
        }
        size_t first_pending = fsm->entry.n_pending;
        if (fsm->level < STORE_GROUP_LEVEL_V1 || store_restrictions_allow(fsm, fsm->arena, msg, fsm->stamp, answer)) {
            type->apply(fsm, msg, answer);
        }
        if (answer->body_case == MESH__MSG__BODY_SENT) {
            store_fsm_expect_work(fsm, (uint64_t)answer->sent->members * STORE_WORK_RECIPIENT);
        }
        if (msg->body_case == MESH__MSG__BODY_APPEND) {
            store_slot_journal_note_entry(fsm, msg->append->entry);
        }
        store_group_presence_update(fsm, msg, first_pending);
        store_former_member_limit_ack(fsm, msg, answer);
        if (answer->body_case == MESH__MSG__BODY_FAULT && answer->fault->code == FAULT_ASK_ROOM) {
            answer->fault->users = fsm->message.fault_users;
            answer->fault->n_users = fsm->message.n_fault_users;
        } else if (answer->body_case == MESH__MSG__BODY_FAULT && fsm->message.quota_fault != NULL) {
            *answer->fault = *fsm->message.quota_fault;
        }
        fsm->message = (store_fsm_message){ .trace = msg->trace };
    }
}

typedef struct read_ahead { /* decodes a frame in groups of messages, and prefetches for each group */
    mesh_frame_reader reader;
    mesh_err err; /* why no more messages can be decoded; MESH_AGAIN at the end of the frame */
    size_t at, n;
    Mesh__Msg *messages[STORE_PREFETCH_MESSAGES];
} read_ahead;

/* Returns NULL after the last message that can be decoded. */
static const Mesh__Msg *next_message(store_fsm *fsm, read_ahead *r)
{
    if (r->at == r->n && r->err == MESH_OK) {
        r->at = r->n = 0;
        while (r->n < STORE_PREFETCH_MESSAGES && r->err == MESH_OK) {
            r->err = mesh_frame_next(&r->reader, fsm->arena, &r->messages[r->n], NULL);
            r->n += r->err == MESH_OK ? 1 : 0;
        }
        store_prefetch(fsm, r->messages, r->n);
    }
    return r->at < r->n ? r->messages[r->at++] : NULL;
}

/* Passes each message of the frame to its handler. */
static mesh_err apply_frame(store_fsm *fsm, mesh_slice frame, store_fsm_on_response *answered, void *arg)
{
    read_ahead ahead = { 0 };
    const Mesh__Msg *msg;
    size_t more = 0;
    ahead.err = mesh_frame_open(&ahead.reader, frame);
    for (size_t at = 0; (msg = next_message(fsm, &ahead)) != NULL; at++) {
        const store_message_type *type = store_message_type_of(msg);
        Mesh__Msg answer = MESH__MSG__INIT;
        store_in_progress_now.request = msg;
        store_in_progress_now.is_in_request = true;
        if (at + more + store_message_type_extra_count(msg) >= STORE_ENTRY_OPS) {
            return MESH_CORRUPT;
        }
        /* Stop at an unknown message type. Replicas running a newer version apply it, so skipping it here would make
         * the rows diverge. */
        if (type->apply == NULL) {
            mesh_log(MESH_ERROR, "entry_unknown", "kind=%d reason=%s next=%s", (int)msg->body_case,
                     "an entry of the log is of a kind this version does not know; a later version wrote it",
                     "downgrade is not possible: run that version, or restore a backup");
            return MESH_UNSUPPORTED;
        }
        uint32_t level = store_message_type_level(msg);
        if (level > fsm->level) {
            fsm->entry.opening_raised_level |= msg->body_case == MESH__MSG__BODY_OUTBOX_DONE && fsm->era != 0;
            fsm->level = level;
        }
        fsm->at = at + more;
        more += store_message_type_extra_count(msg);
        uint64_t work = store_fsm_work(fsm);
        apply_message(fsm, msg, type, &answer);
        if (answer.body_case == MESH__MSG__BODY_FAULT) {
            report_cold_miss(fsm, fsm->arena, &answer);
        } else {
            store_cold_miss_expect_none(fsm);
        }
        fsm->entry.message_work = store_fsm_work(fsm) - work;
        if (fsm->error != MESH_OK) {
            return fsm->error;
        }
        mesh_stats_add(fsm->stats, STORE_M_OPS, 1);
        answered(arg, at, msg, &answer);
        store_cold_miss_clear(fsm);
        store_in_progress_now.is_in_request = false;
    }
    return ahead.err == MESH_AGAIN ? MESH_OK : MESH_CORRUPT;
}

/* Runs the work that the messages of a log entry have deferred. */
static void settle(store_fsm *fsm)
{
    store_erase_chat_settle(fsm);
    store_apply_inboxes(fsm);
    store_notice_dispatch_settle(fsm);
    store_message_retention_settle(fsm); /* may queue notices, so notices are dispatched again below */
    store_notice_dispatch_settle(fsm);
    store_state_feed_save(fsm);
    store_push_settle(fsm);
    store_cold_miss_expect_none(fsm);
    if (fsm->entry.cold_ops != NULL) {
        store_apply_cold_settle(fsm);
        store_notice_dispatch_settle(fsm); /* a recall resumes erasures */
    }
}

static mesh_err apply_entry(store_fsm *fsm, uint64_t index, uint64_t term, mesh_slice payload,
                            store_fsm_on_response *answered, void *arg)
{
    if (fsm->error != MESH_OK) {
        return fsm->error;
    }
    mesh_arena_reset(fsm->arena);
    fsm->entry = (store_fsm_entry){ .totals_budget = store_fsm_totals_limits.load_chats };
    if (index <= fsm->applied) {
        return MESH_OK;
    }
    if (payload.size <= STORE_STAMP_SIZE) {
        return fsm->error = MESH_CORRUPT;
    }
    fsm->stamp = store_fsm_stamp_of(payload.data);
    mesh_slice frame = { payload.data + STORE_STAMP_SIZE, payload.size - STORE_STAMP_SIZE };
    uint64_t work = store_kv_work(fsm->kv)->done;
    store_cold_miss_clear(fsm);
    store_inbox_sweep_step(fsm);
    mesh_err err = fsm->error == MESH_OK ? apply_frame(fsm, frame, answered, arg) : fsm->error;
    if (err == MESH_OK) {
        settle(fsm);
        err = fsm->error;
    }
    for (size_t i = 0; i < fsm->entry.n_pending; i++) {
        /* Sanitize the entries that go to recipients. The chat's rows keep the original content. */
        mesh_content_repair(fsm->pending[i].entry, fsm->arena);
    }
    if (err != MESH_OK) {
        return fsm->error = err;
    }
    fsm->applied = index;
    fsm->term = term;
    write_outbox_row(fsm, index);
    store_slot_settle(fsm);
    store_slot_journal_settle(fsm);
    store_inbox_sweep_settle(fsm);
    store_search_journal_settle(fsm);
    if (fsm->error != MESH_OK) {
        return fsm->error;
    }
    if (fsm->entry.needs_purge) {
        /* write_applied_row stores purge_index, and every replica must write an identical row. Older versions do not
         * write the field, so it stays 0 until every voter supports it. */
        fsm->purge_index = fsm->level >= STORE_GROUP_LEVEL_APPS ? index : 0;
        store_rows_needs_purge(fsm->rows);
    }
    write_applied_row(fsm);
    fsm->ticket = store_rows_commit(fsm->rows);
    store_slot_evict(fsm);
    store_row_repair_evict(fsm);
    store_fsm_evict(fsm);
    mesh_stats_add(fsm->stats, STORE_M_ENTRIES, 1);
    mesh_stats_add(fsm->stats, STORE_M_WORK, store_kv_work(fsm->kv)->done - work);
    return MESH_OK;
}

mesh_err store_fsm_apply(store_fsm *fsm, uint64_t index, uint64_t term, mesh_slice payload,
                         store_fsm_on_response *answered, void *arg)
{
    store_in_progress_now.index = index;
    const mesh_err err = apply_entry(fsm, index, term, payload, answered, arg);
    store_in_progress_now = (store_in_progress){ 0 };
    return err;
}

void store_fsm_read(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, uint64_t now_ms, Mesh__Msg *answer)
{
    store_in_progress_now = (store_in_progress){ .request = msg, .is_in_request = true };
    fsm->slot = mesh_id_slot(fsm->hash_key, msg->key);
    fsm->read_ms = now_ms;
    store_cold_miss_clear(fsm);
    if (store_fsm_owns(fsm, fsm->slot) || store_message_type_of(msg)->shard_wide) {
        uint64_t work = store_kv_work(fsm->kv)->done;
        fsm->message =
            (store_fsm_message){ .api_key = store_admin_key(msg), .guest = msg->guest, .cold_readable = true };
        store_fsm_reader *read = store_message_type_of(msg)->read;
        if (store_identity_check(fsm, arena, msg, answer)) {
            /* Without a reader, this is a write that did not match when it arrived. Its retry will. */
            read != NULL ? read(fsm, arena, msg, answer) : store_entry_respond_fault(arena, answer, FAULT_UNAVAILABLE);
        }
        fsm->message = (store_fsm_message){ 0 };
        report_cold_miss(fsm, arena, answer);
        mesh_stats_add(fsm->stats, STORE_M_WORK, store_kv_work(fsm->kv)->done - work);
    } else {
        store_entry_respond_elsewhere(arena, answer);
    }
    store_in_progress_now = (store_in_progress){ 0 };
}
