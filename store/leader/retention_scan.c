/* The retention scan. It finds expired entries in a shard and returns the Expire messages that store/core/jobs.c
 * appends to the log. */
#include "store/leader/retention_scan.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "store/apply/channel/cleanup.h"
#include "store/apply/channel/notices.h"
#include "store/apply/chat/message_retention.h"
#include "store/apply/chat/messages/redelivery.h"
#include "store/apply/cold/cold_index.h"
#include "store/apply/retention/retention_clock.h"
#include "store/apply/retention/retention_rules.h"
#include "store/apply/retention_period.h"
#include "store/apply/user/account.h"
#include "store/apply/user/inbox/inbox_retention.h"
#include "store/apply/user/next_owner.h"

/* The scan skips a row after this many consecutive Expire messages for it have deleted nothing. One attempt is not
 * enough. For example, an Expire deletes nothing if the same Raft log entry also contains a reply or an edit in that
 * chat. */
#define TRIES 3

/* The tables to scan, in Mesh__ExpireWhat order. */
static const char tables[] = { STORE_TABLE_CHAT, STORE_TABLE_USER, STORE_TABLE_LEGACY_COPY, '\0' };

struct store_retention_scan {
    store_fsm *fsm;
    mesh_ms period_ms;            /* the setting store.retention_scan_s */
    uint32_t configured_days;     /* the setting store.keep_days */
    Mesh__RetentionPeriod period; /* the shard's period; valid if has_period is set */
    bool has_period, is_unreadable;
    uint32_t scanned_days;  /* the period in effect when the last scan started */
    uint32_t level;         /* likewise, the shard's feature level */
    uint64_t cold_expiries; /* likewise, the number of cold blocks that had been recalled for expiry */
    size_t table;           /* index into `tables` of the table being scanned; past the end between scans */
    /* when the next scan starts; uses the wall clock, which keeps running while the host is suspended */
    mesh_ms due;
    mesh_ms look;     /* time of the next scan step */
    mesh_ms ticked;   /* when the last Tick message was built, or else when this leadership began */
    mesh_ms tick_due; /* wall time of the next Tick message, which advances the clock that is used for expiry */
    store_key cursor; /* where the scan resumes */
    bool again;       /* check the same row again, because one Expire may not delete all of its expired data */
    bool logging;     /* a message of this scan is in the Raft log but is not applied yet */
    /* Sequence number of the oldest entry of the current chat or inbox when the last Expire message was added to the
     * Raft log. If that entry is still the oldest, the Expire deleted nothing. */
    uint64_t first;
    unsigned tries; /* consecutive attempts without effect */
    mesh_ms began;  /* time of the current scan's first step, or MESH_NEVER */
    mesh_job_rounds rounds;
};

static void begin_table(store_retention_scan *e, size_t table)
{
    e->level = table == 0 ? e->fsm->level : e->level;
    e->cold_expiries = table == 0 ? e->fsm->cold_expiries : e->cold_expiries;
    e->scanned_days = table == 0 ? e->period.days : e->scanned_days;
    e->table = table;
    e->cursor.size = 0;
    e->again = false;
    e->tries = 0;
}

store_retention_scan *store_retention_scan_new(store_fsm *fsm, mesh_time now)
{
    store_retention_scan *e = mesh_alloc(sizeof *e);
    e->fsm = fsm;
    e->configured_days = (uint32_t)mesh_conf_int(fsm->conf, "store.keep_days");
    e->period_ms = mesh_conf_int(fsm->conf, "store.retention_scan_s") * 1000;
    e->began = MESH_NEVER;
    e->look = now.mono + STORE_RETENTION_SCAN_FIRST_MS;
    e->ticked = now.mono;
    begin_table(e, 0);
    return e;
}

void store_retention_scan_destroy(store_retention_scan **e_p)
{
    free(*e_p);
    *e_p = NULL;
}

void store_retention_scan_applied(store_retention_scan *e)
{
    e->logging = false;
}

void store_retention_scan_period_changed(store_retention_scan *e)
{
    e->has_period = false;
}

mesh_job_timing store_retention_scan_timing(const store_retention_scan *e)
{
    return (mesh_job_timing){ mesh_job_round_ms(&e->rounds), e->period_ms };
}

/* ---- expiry checks ---- */

typedef struct found {
    const store_retention_scan *e;
    mesh_arena *arena;
    uint64_t now_ms;
    char id[MESH_QID_MAX + 1];
    uint64_t first; /* sequence number of the oldest entry of this chat or inbox */
    bool read;      /* the check had to load a chat or inbox entry */
} found;

static void *unpack(const found *f, const ProtobufCMessageDescriptor *desc, mesh_slice value)
{
    void *row = store_row_unpack(value, desc, f->arena);
    if (row == NULL) {
        store_row_note_undecodable(store_kv_work(f->e->fsm->kv)); /* the next read of the scan would hide it */
    }
    return row;
}

/* Returns true if the first chat or inbox entry at or after the key `from` has expired, which means that it is older
 * than the time `before`. `from` must end in a sequence number. Expiry never deletes the last entry of a chat or inbox,
 * but only removes its content. Returns false for a last entry that is already empty. */
static bool is_expired(found *f, const store_key *from, uint64_t before)
{
    bool old = false;
    store_scan scan = store_scan_numbered(f->e->fsm->kv, from);
    f->read = true;
    if (store_scan_next(&scan)) {
        const Mesh__Entry *entry = unpack(f, &mesh__entry__descriptor, scan.value);
        f->first = store_key_number(scan.key);
        old = entry != NULL && store_retention_rules_stored_ms(f->e->fsm, entry) < before;
        bool has_content = old && store_retention_rules_has_content(entry);
        if (old && !has_content) {
            old = store_scan_next(&scan);
        }
    }
    store_fsm_close_scan(f->e->fsm, &scan);
    return old;
}

/* Returns true if the chat's oldest cold block starts with an expired entry. */
static bool block_is_expired(found *f, mesh_slot slot, const Store__ChatRow *chat, uint64_t before)
{
    Store__ColdBlockRow *block;
    if (chat->cold_seq <= chat->expired_seq) {
        return false;
    }
    mesh_err err = store_cold_index_seek(f->e->fsm->kv, f->arena, slot, f->id, chat->expired_seq + 1, true, &block);
    f->e->fsm->error = err == MESH_OK || err == MESH_NOT_FOUND ? f->e->fsm->error : MESH_CORRUPT;
    return err == MESH_OK && block->stored_ms < before;
}

static bool chat_has_expired(found *f, mesh_slot slot, mesh_slice value)
{
    store_key key;
    const Store__ChatRow *row = unpack(f, &store__chat_row__descriptor, value);
    if (row == NULL) {
        return false;
    }
    if (!row->redelivered && store_redelivery_is_enabled(f->e->fsm)) {
        /* This chat predates the current rules for sending edits, deletions and expiries to other shards, so it must
         * resend them once (store/apply/chat/messages/redelivery.h). Return true so that the scan issues an Expire
         * message, which runs one step of that work. */
        f->first = row->redelivery_seq;
        return true;
    }
    if (row->subscribers > 0 && !row->deleted && store_notices_need_repair(f->e->fsm, f->arena, slot, f->id)) {
        return true;
    }
    uint32_t days = store_retention_rules_period(row->keep_days, row->previous_keep_days, row->keep_from_ms, f->now_ms);
    uint64_t before = store_retention_rules_cutoff(f->now_ms, f->e->period.days, days);
    store_key_entry(&key, slot, f->id, row->expired_seq + 1);
    if (before > 0 && (is_expired(f, &key, before) || block_is_expired(f, slot, row, before))) {
        return true;
    }
    /* No chat entry has expired. But an Expire message also runs the chat's next cleanup step, so return true if a step
     * is due. should_log() gives up on a chat whose f->first stops changing, so use the number of cleanup steps as that
     * value. */
    f->first = row->cleanup_steps;
    return store_cleanup_is_due(row, f->now_ms);
}

/* A deletion revokes all tokens, so the account rows of other users need no read. */
static bool lacks_deleted_mark(found *f, const Store__UserRow *row)
{
    if (row->revoked_ms == 0 || row->deleted_version != 0) {
        return false;
    }
    f->read = true;
    const bool is_missing = store_account_lacks_deleted_mark(f->e->fsm, f->arena, f->id);
    store_fsm_evict(f->e->fsm);
    return is_missing;
}

static bool inbox_has_expired(found *f, mesh_slot slot, mesh_slice value)
{
    store_key key;
    const Store__UserRow *row = unpack(f, &store__user_row__descriptor, value);
    if (row == NULL) {
        return false;
    }
    /* The Expire message also starts or resumes the handover of an erased user's ID, and marks a deleted account. */
    if (store_next_owner_needs_handover(f->e->fsm, row->erasing) || lacks_deleted_mark(f, row)) {
        return true;
    }
    const store_inbox_retention rules = { row->n_rule_days, row->rule_days, row->rule_until_ms, row->rule_from_ms };
    uint64_t before = store_inbox_retention_cutoff(f->now_ms, f->e->period.days, rules);
    if (before == 0) {
        return false;
    }
    store_key_inbox(&key, slot, f->id, row->trimmed + 1);
    return is_expired(f, &key, before);
}

static bool copy_is_expired(found *f, mesh_slice value)
{
    const Mesh__Entry *entry = unpack(f, &mesh__entry__descriptor, value);
    f->read = true;
    return entry != NULL && store_retention_rules_copy_expired(f->e->fsm, entry, f->e->period.days);
}

/* Returns true if this row of the table has expired data. */
static bool check_row(found *f, char table, mesh_slice key, mesh_slice value)
{
    mesh_slot slot = (mesh_slot)(key.data[1] << 8 | key.data[2]);
    size_t size =
        table == STORE_TABLE_LEGACY_COPY ? key.size - STORE_KEY_SLOT - 1 - sizeof(uint64_t) : key.size - STORE_KEY_SLOT;
    size = mesh_min(size, MESH_QID_MAX);
    memcpy(f->id, key.data + STORE_KEY_SLOT, size);
    f->id[size] = '\0';
    f->read = false;
    f->first = store_key_number(key);
    if (table == STORE_TABLE_LEGACY_COPY) {
        return copy_is_expired(f, value);
    }
    return store_fsm_owns(f->e->fsm, slot) &&
           (table == STORE_TABLE_CHAT ? chat_has_expired : inbox_has_expired)(f, slot, value);
}

/* ---- the scan ---- */

/* Returns true if an Expire message for the data in f should be added to the Raft log. Returns false if the last TRIES
 * such messages had no effect. */
static bool should_log(store_retention_scan *e, const found *f)
{
    e->tries = e->again && e->first == f->first ? e->tries + 1 : 0;
    e->first = f->first;
    return e->tries < TRIES;
}

/* Runs one step of the scan. Returns true if it found expired data, and describes the data in f. Otherwise sets *end
 * if it reached the end of the table, as opposed to the row limit for one step. */
static bool scan_step(store_retention_scan *e, found *f, store_pace *pace, bool *end)
{
    size_t looks = 0;
    bool due = false;
    const char table = tables[e->table];
    store_scan scan = store_scan_resume(e->fsm->kv, table, &e->cursor, STORE_RETENTION_SCAN_ROWS);
    /* Stop on a row that is due, so that the next step starts with it. */
    while (!due && store_scan_next(&scan) && looks < STORE_RETENTION_SCAN_LOOKS && store_pace_allows(pace)) {
        mesh_arena_reset(f->arena);
        due = check_row(f, table, scan.key, scan.value) && should_log(e, f);
        looks += f->read ? 1 : 0;
        e->again = due;
    }
    e->again = due;
    *end = store_fsm_close_scan(e->fsm, &scan);
    return due;
}

static void build_expire(const store_retention_scan *e, const found *f, Mesh__Msg *msg)
{
    msg->body_case = MESH__MSG__BODY_EXPIRE;
    msg->expire = mesh_arena_alloc(f->arena, sizeof *msg->expire);
    mesh__expire__init(msg->expire);
    msg->expire->what = (Mesh__ExpireWhat)e->table;
    msg->expire->id = msg->key = mesh_arena_strdup(f->arena, f->id);
    msg->expire->keep_days = e->period.days;
    msg->expire->from = f->first;
}

/* Builds a Tick message in msg. The tick advances the retention clock (store/apply/retention/retention_clock.h) by the
 * time since this leader's previous tick or, for its first tick, since its leadership began. */
static void tick(store_retention_scan *e, mesh_time now, mesh_arena *arena, Mesh__Msg *msg)
{
    msg->body_case = MESH__MSG__BODY_TICK;
    msg->tick = mesh_arena_alloc(arena, sizeof *msg->tick);
    mesh__tick__init(msg->tick);
    msg->tick->ran_ms = (uint64_t)(now.mono - e->ticked);
    e->ticked = now.mono;
    e->tick_due = now.wall + STORE_RETENTION_SCAN_EVERY_MS;
}

static void build_proposal(const store_retention_scan *e, mesh_arena *arena, Mesh__Msg *msg)
{
    msg->body_case = MESH__MSG__BODY_RETENTION_SET;
    msg->retention_set = mesh_arena_alloc(arena, sizeof *msg->retention_set);
    mesh__retention_set__init(msg->retention_set);
    msg->retention_set->days = e->configured_days;
}

/* Reads the shard's period if it may have changed. Returns true if the leader must propose its setting. An unreadable
 * row counts as unlimited, and gets no proposal, which no replica could apply. */
static bool needs_proposal(store_retention_scan *e, mesh_arena *arena)
{
    if (!e->has_period) {
        e->period = store_retention_period_of_messages(e->fsm, arena);
        e->has_period = true;
        e->is_unreadable = e->fsm->error != MESH_OK;
    }
    return !e->is_unreadable && store_retention_period_is_outdated(e->fsm, &e->period, e->configured_days);
}

/* A new level may have chats to repair, and a recalled block or a new period may have entries to delete. */
static bool needs_new_scan(const store_retention_scan *e)
{
    return e->level != e->fsm->level || e->cold_expiries != e->fsm->cold_expiries || e->scanned_days != e->period.days;
}

/* Returns the time of the next scan step or tick. */
static mesh_ms next_deadline(store_retention_scan *e, mesh_time now)
{
    /* Cap the deadlines at one interval from now, because the wall clock may have been set back. */
    e->tick_due = mesh_earlier(e->tick_due, now.wall + STORE_RETENTION_SCAN_EVERY_MS);
    if (tables[e->table] != '\0' || needs_new_scan(e)) {
        return e->look;
    }
    e->due = mesh_earlier(e->due, now.wall + e->period_ms);
    mesh_ms due = mesh_earlier(e->due, e->tick_due);
    return due > now.wall ? now.mono + due - now.wall : now.mono;
}

/* Call after each step. The period counts from the start of a scan, so a long scan is followed by the next at once. */
static void time_scan(store_retention_scan *e, mesh_time now)
{
    e->began = mesh_earlier(e->began, now.mono);
    const mesh_ms age = now.mono - e->began;
    mesh_job_note_age(&e->rounds, age);
    if (tables[e->table] == '\0') {
        e->due = now.wall - age + e->period_ms;
        e->began = MESH_NEVER;
        mesh_job_note_age(&e->rounds, 0);
    }
}

mesh_ms store_retention_scan_turn(store_retention_scan *e, mesh_time now, mesh_arena *arena, Mesh__Msg *msg)
{
    found f = { .e = e, .arena = arena, .now_ms = store_retention_clock_now(e->fsm) };
    bool end;
    mesh__msg__init(msg);
    if (e->logging) {
        return MESH_NEVER; /* no timer is needed: the scan resumes when its last message is applied */
    }
    if (needs_proposal(e, arena)) {
        build_proposal(e, arena, msg);
        e->logging = true;
        return MESH_NEVER;
    }
    mesh_ms next = next_deadline(e, now);
    if (now.mono < next) {
        return next;
    }
    /* The periodic Tick message advances the clock that is used for expiry. Issue it even during a scan, because a scan
     * may take hours. */
    if (e->tick_due <= now.wall) {
        tick(e, now, arena, msg);
        e->logging = true;
        return MESH_NEVER;
    }
    if (tables[e->table] == '\0' || e->began == MESH_NEVER) {
        begin_table(e, 0);
    }
    store_pace pace = store_pace_begin(&e->fsm->pacing);
    if (scan_step(e, &f, &pace, &end)) {
        build_expire(e, &f, msg);
        e->logging = true;
    } else if (end) {
        begin_table(e, e->table + 1);
    }
    time_scan(e, now);
    mesh_ms usual_ms = e->period.days > 0 || e->again ? STORE_RETENTION_SCAN_STEP_MS : STORE_RETENTION_SCAN_SLOW_MS;
    e->look = now.mono + store_pace_pause_ms(&pace, usual_ms);
    return next_deadline(e, now);
}
