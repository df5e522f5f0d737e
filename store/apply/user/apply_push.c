/* Handles push registrations (push_set) and delivery results (push_fates), and tracks which device owns each push
 * token. */
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/common/entry.h"
#include "store/apply/model/metrics.h"
#include "store/apply/notice/notice.h"
#include "store/apply/user/push.h"

/* ---- users who may need a push notification ---- */

static void add_candidate(store_fsm *fsm, store_user *user, bool only_if_in_flight)
{
    store_push_candidate *ring = mesh_arena_alloc(fsm->arena, sizeof *ring);
    ring->user = user;
    ring->id = mesh_arena_strdup(fsm->arena, user->id);
    ring->only_if_in_flight = only_if_in_flight;
    ring->released = false;
    ring->next = fsm->entry.push_candidates;
    fsm->entry.push_candidates = ring;
}

void store_push_schedule(store_fsm *fsm, store_user *user)
{
    if (!user->push_scheduled) {
        user->push_scheduled = true;
        add_candidate(fsm, user, false);
    }
}

void store_push_read(store_fsm *fsm, store_user *user)
{
    if (user->n_push_devices == 0) {
        return;
    }
    if (store_users_load_devices(fsm->users, user) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return;
    }
    for (size_t i = 0; i < user->n_devices; i++) {
        const store_push *push = user->devices[i].push;
        if (push != NULL && push->unseen > 0 && push->cleared_ms + STORE_PUSH_CLEAR_MS <= fsm->stamp) {
            store_push_schedule(fsm, user);
        }
    }
    /* A phone may already show a notification whose result is not in the rows yet. Only the leader knows of it. */
    const store_push_candidate *last = fsm->entry.push_candidates;
    if (!user->push_scheduled && (last == NULL || last->user != user)) {
        add_candidate(fsm, user, true);
    }
}

void store_push_settle(store_fsm *fsm)
{
    for (store_push_candidate *ring = fsm->entry.push_candidates; ring != NULL; ring = ring->next) {
        ring->user->push_scheduled = false;
        ring->user = NULL;
    }
}

void store_push_seen(store_user *user, store_device *device, uint64_t upto)
{
    if (user->n_push_devices > 0) {
        device->seen = mesh_max(device->seen, upto);
    }
}

uint64_t store_push_seen_upto(const store_user *user)
{
    uint64_t seen = user->seen;
    for (size_t i = 0; i < user->n_devices; i++) {
        seen = mesh_max(seen, user->devices[i].seen);
    }
    return seen;
}

uint64_t store_push_needs(const store_fsm *fsm, const store_user *user)
{
    uint64_t needs = UINT64_MAX;
    for (size_t i = 0; i < user->n_devices && user->n_push_devices > 0; i++) {
        if (user->devices[i].push != NULL) {
            needs = mesh_min(needs, user->devices[i].push->notified_upto);
        }
    }
    if (fsm->level < STORE_GROUP_LEVEL_V1_5 && user->head > STORE_PUSH_ENTRIES) {
        needs = mesh_max(needs, user->head - STORE_PUSH_ENTRIES);
    }
    return mesh_max(needs, store_push_seen_upto(user));
}

bool store_push_is_held(const store_push *push, uint64_t inbox_seq, uint64_t now_ms)
{
    return push->held_until_ms > now_ms && (push->held_upto == 0 || inbox_seq <= push->held_upto);
}

static void end_retries(store_push *push)
{
    push->held_until_ms = 0;
    push->held_upto = 0;
    push->failures = 0;
}

void store_push_release(store_fsm *fsm, store_user *user)
{
    if (user->n_push_devices == 0) {
        return;
    }
    if (store_users_load_devices(fsm->users, user) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return;
    }
    for (size_t i = 0; i < user->n_devices; i++) {
        if (user->devices[i].push != NULL && user->devices[i].push->held_until_ms > 0) {
            user->devices[i].push->held_until_ms = 0;
            store_user_save_device(user, &user->devices[i], fsm->rows);
        }
    }
    add_candidate(fsm, user, false);
    fsm->entry.push_candidates->released = true;
}

/* ---- notification log ---- */

static mesh_err load_log_head(store_fsm *fsm, store_user *user)
{
    if (user->push_log_loaded) {
        return MESH_OK;
    }
    store_key prefix;
    store_key_push_results(&prefix, user->slot, user->id);
    mesh_err err = store_scan_last_number(fsm->kv, &prefix, &user->push_log_head);
    user->push_log_loaded = err == MESH_OK;
    return err;
}

static void write_line(store_fsm *fsm, store_user *user, const Mesh__PushLine *line)
{
    store_key key;
    if (load_log_head(fsm, user) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return;
    }
    store_key_push_result(&key, user->slot, user->id, ++user->push_log_head);
    store_rows_pack(fsm->rows, &key, line, STORE_ROW_ONLY);
    if (user->push_log_head > STORE_PUSH_LOG_MAX) {
        store_key_push_result(&key, user->slot, user->id, user->push_log_head - STORE_PUSH_LOG_MAX);
        store_rows_delete(fsm->rows, &key);
    }
}

/* ---- token ownership ---- */

static void send_claim(store_fsm *fsm, const store_user *user, const store_device *device,
                       const Mesh__PushTarget *target, bool off)
{
    mesh_qid token;
    Mesh__Marks marks = MESH__MARKS__INIT;
    Mesh__PushClaim claim = MESH__PUSH_CLAIM__INIT;
    bool web = target->platform == MESH__PUSH_PLATFORM__PUSH_WEB;
    mesh_id_token(user->id, web ? "" : target->app, web ? target->endpoint : target->token, &token);
    claim.user = user->id;
    claim.device = (char *)(uintptr_t)device->id;
    claim.number = device->push->number;
    claim.off = off;
    marks.to = token.s;
    marks.claim = &claim;
    store_notice_send(fsm, &marks);
}

/* Notifies a device that it has lost its push token to a newer registration by another device. */
static void notify_displaced(store_fsm *fsm, char *user, char *device, uint64_t number)
{
    Mesh__Marks marks = MESH__MARKS__INIT;
    Mesh__PushClaim claim = MESH__PUSH_CLAIM__INIT;
    claim.device = device;
    claim.number = number;
    claim.off = true;
    marks.to = user;
    marks.claim = &claim;
    store_notice_send(fsm, &marks);
}

static void claim_token(store_fsm *fsm, const char *token, const Mesh__PushClaim *claim)
{
    store_key key;
    Store__TokenRow row = STORE__TOKEN_ROW__INIT;
    store_key_token(&key, mesh_id_slot(fsm->hash_key, token), token);
    if (store_rows_fill(fsm->rows, &key, false, fsm->arena, &row.base) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return;
    }
    bool same = strcmp(row.user, claim->user) == 0 && strcmp(row.device, claim->device) == 0;
    if (claim->off) {
        if (same && row.number <= claim->number) {
            /* The deleted row stays readable until the end of this Raft log entry, so a later registration of the token
             * may still find it. That is harmless: the registration is compared with the row as if it had arrived just
             * before this deletion. */
            store_rows_delete(fsm->rows, &key);
        }
    } else if (claim->number < row.number) {
        if (!same) {
            /* This registration arrived late. Another device has since registered the same token, and keeps it. */
            notify_displaced(fsm, claim->user, claim->device, claim->number);
        }
    } else {
        if (!same && row.user[0] != '\0') {
            notify_displaced(fsm, row.user, row.device, row.number);
        }
        row.user = claim->user;
        row.device = claim->device;
        row.number = claim->number;
        store_rows_pack(fsm->rows, &key, &row, STORE_ROW_ENTRY);
    }
}

static void lose_token(store_fsm *fsm, const char *id, const Mesh__PushClaim *claim)
{
    store_user *user;
    if (store_users_get(fsm->users, id, &user) != MESH_OK || store_users_load_devices(fsm->users, user) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return;
    }
    store_device *device = store_user_device(user, claim->device);
    if (device == NULL || device->push == NULL || device->push->number != claim->number) {
        return; /* the device has a different registration by now */
    }
    Mesh__PushLine line = MESH__PUSH_LINE__INIT;
    line.at_ms = fsm->stamp;
    line.device = device->id;
    line.verdict = MESH__PUSH_VERDICT__PUSH_REMOVED;
    line.reason = (char *)(uintptr_t) "registered_elsewhere";
    write_line(fsm, user, &line);
    store_user_unregister(user, device, fsm->rows);
    store_user_save_device(user, device, fsm->rows);
    store_user_save(user, fsm->rows);
}

void store_push_apply_claim(store_fsm *fsm, const Mesh__Marks *marks)
{
    if (marks->claim->user[0] != '\0') {
        claim_token(fsm, marks->to, marks->claim);
    } else {
        lose_token(fsm, marks->to, marks->claim);
    }
}

/* ---- push_set ---- */

/* Loads the device's push target. Errors: MESH_CORRUPT. */
static mesh_err load_target(store_fsm *fsm, const store_user *user, const store_device *device,
                            const Mesh__PushTarget **target_p)
{
    store_key key;
    store_key_target(&key, user->slot, user->id, device->id);
    return store_rows_read(fsm->rows, &key, &mesh__push_target__descriptor, fsm->arena, target_p) == MESH_OK
               ? MESH_OK
               : MESH_CORRUPT;
}

/* Removes the device's registration and releases its token for other devices. */
static void unregister(store_fsm *fsm, store_user *user, store_device *device)
{
    const Mesh__PushTarget *target;
    if (device->push == NULL) {
        return;
    }
    if (load_target(fsm, user, device, &target) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return;
    }
    send_claim(fsm, user, device, target, true);
    store_user_unregister(user, device, fsm->rows);
}

void store_push_unregister(store_fsm *fsm, store_user *user, const char *device)
{
    if (user->n_push_devices == 0) {
        return;
    }
    if (store_users_load_devices(fsm->users, user) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return;
    }
    for (size_t i = 0; i < user->n_devices && fsm->error == MESH_OK; i++) {
        bool meant = device[0] == '\0' || strcmp(user->devices[i].id, device) == 0;
        if (meant && user->devices[i].push != NULL) {
            unregister(fsm, user, &user->devices[i]);
            store_user_save_device(user, &user->devices[i], fsm->rows);
        }
    }
}

void store_push_drop(store_fsm *fsm, store_user *user)
{
    for (size_t i = 0; i < user->n_devices && fsm->error == MESH_OK; i++) {
        unregister(fsm, user, &user->devices[i]);
    }
    if (load_log_head(fsm, user) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return;
    }
    for (uint64_t n = 0; n < STORE_PUSH_LOG_MAX && user->push_log_head > 0; n++, user->push_log_head--) {
        store_key key;
        store_key_push_result(&key, user->slot, user->id, user->push_log_head);
        store_rows_delete(fsm->rows, &key);
    }
    user->push_log_head = 0;
}

/* Returns true if the target is unchanged. Apps register at every start, usually with the same target. */
static bool is_same(store_fsm *fsm, const store_user *user, const store_device *device, const Mesh__PushTarget *target)
{
    const Mesh__PushTarget *old;
    mesh_buf a = { 0 }, b = { 0 };
    if (load_target(fsm, user, device, &old) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return false;
    }
    mesh_wire_pack(old, &a);
    mesh_wire_pack(target, &b);
    bool same = a.size == b.size && memcmp(a.data, b.data, a.size) == 0;
    mesh_buf_fini(&a);
    mesh_buf_fini(&b);
    return same;
}

static void register_device(store_fsm *fsm, store_user *user, store_device *device, const Mesh__PushTarget *target)
{
    store_key key;
    uint64_t before = device->push != NULL ? device->push->number : 0;
    bool same = device->push != NULL && is_same(fsm, user, device, target);
    if (device->push == NULL) {
        device->push = mesh_alloc(sizeof *device->push);
        device->push->notified_upto = user->head; /* do not notify for earlier messages */
        user->n_push_devices++;
    }
    if (!same && device->push->failures > 0) {
        /* The failures concerned another token. */
        end_retries(device->push);
        store_push_schedule(fsm, user);
    }
    device->push->number = mesh_max(fsm->stamp, before + 1);
    device->push->first = same ? device->push->first : device->push->number;
    device->push->refusals = 0;
    device->push->refused_since_ms = 0;
    store_key_target(&key, user->slot, user->id, device->id);
    store_rows_pack(fsm->rows, &key, target, STORE_ROW_ENTRY);
    send_claim(fsm, user, device, target, false);
}

void store_apply_push_set(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__PushSet *set = msg->push_set;
    store_user *user;
    if (store_users_get(fsm->users, set->user, &user) != MESH_OK ||
        store_users_load_devices(fsm->users, user) != MESH_OK) {
        store_entry_respond_corrupt(fsm, fsm->arena, answer);
        return;
    }
    store_device *device = store_user_device(user, set->device);
    const bool removes_by_secret = set->target == NULL && set->secret != 0;
    if (removes_by_secret && (device == NULL || device->push_secret != set->secret)) {
        store_entry_respond_done(fsm->arena, answer);
        return;
    }
    if (device != NULL && set->secret != 0 && set->secret == device->spent_push_secret) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_CONFLICT);
        return;
    }
    if (device == NULL || store_notice_budget_spent(fsm)) {
        store_entry_respond_fault(fsm->arena, answer, device == NULL ? FAULT_NOT_FOUND : FAULT_BUSY);
        return;
    }
    uint32_t n_before = user->n_push_devices;
    if (set->target != NULL) {
        register_device(fsm, user, device, set->target);
        device->push_secret = set->secret;
    } else {
        unregister(fsm, user, device);
    }
    if (removes_by_secret) {
        device->spent_push_secret = set->secret;
        device->push_secret = 0;
    }
    store_user_save_device(user, device, fsm->rows);
    if (user->n_push_devices != n_before) {
        store_user_save(user, fsm->rows);
    }
    store_entry_respond_done(fsm->arena, answer);
}

/* ---- push_fates ---- */

/* Returns true if this result of a push belongs to an earlier registration of the device, and must not be applied to
 * the current one. A SENT or DROPPED result still applies if the device registered again with the same push target. A
 * REMOVED result applies only to the registration for which the push was sent. */
static bool is_outdated(const store_push *push, const Mesh__PushFate *result)
{
    switch (result->verdict) {
    case MESH__PUSH_VERDICT__PUSH_SENT:
    case MESH__PUSH_VERDICT__PUSH_DROPPED:
        return result->number < push->first;
    case MESH__PUSH_VERDICT__PUSH_REMOVED:
        return result->number != push->number;
    default:
        return false;
    }
}

/* Records a silent push that clears a device's notification. It is never retried, even if it did not reach the
 * device. */
static void apply_clear(store_push *push, const Mesh__PushFates *fates)
{
    push->unseen = 0;
    push->cleared_ms = mesh_max(push->cleared_ms, fates->at_ms);
}

static void apply_hold(const store_fsm *fsm, store_push *push, const Mesh__PushFate *result, uint64_t upto)
{
    push->held_until_ms = result->until_ms;
    if (fsm->level >= STORE_GROUP_LEVEL_V2) {
        push->held_upto = result->until_new_message ? upto : 0;
        push->failures += result->failed && result->number >= push->first ? 1 : 0;
    }
}

/* Applies one delivery result. Returns true if it belongs in the notification log. */
static bool apply_result(store_fsm *fsm, store_user *user, store_device *device, const Mesh__PushFates *fates,
                         const Mesh__PushFate *result)
{
    store_push *push = device->push;
    uint64_t upto = fates->era == store_fsm_era(fsm, user->slot) ? mesh_min(fates->upto, user->head) : 0;
    if (result->refilled_ms != 0 && fsm->level >= STORE_GROUP_LEVEL_V1_1) {
        push->refilled_ms = result->refilled_ms;
    }
    if (fates->clear && result->verdict != MESH__PUSH_VERDICT__PUSH_REMOVED) {
        apply_clear(push, fates);
        return false;
    }
    if (is_outdated(push, result)) {
        /* the notification went to a push token that has since been replaced, so send it again */
        store_push_schedule(fsm, user);
        return result->verdict == MESH__PUSH_VERDICT__PUSH_SENT;
    }
    if (push->number == result->number && result->refused) {
        push->refused_since_ms = push->refusals++ == 0 ? fates->at_ms : push->refused_since_ms;
    }
    switch (result->verdict) {
    /* nothing was sent; the result only advances notified_upto (see store_read_push_idle) */
    case MESH__PUSH_VERDICT__PUSH_VERDICT_NONE:
        push->notified_upto = mesh_max(push->notified_upto, upto);
        return false;
    case MESH__PUSH_VERDICT__PUSH_SENT:
        push->notified_ms = mesh_max(push->notified_ms, fates->at_ms);
        push->unseen = fates->looked ? 1 : push->unseen + 1;
        push->notified_upto = mesh_max(push->notified_upto, upto);
        end_retries(push);
        push->refusals = 0;
        push->refused_since_ms = 0;
        mesh_stats_add(fsm->stats, STORE_M_PUSH_SENT, 1);
        return true;
    case MESH__PUSH_VERDICT__PUSH_DROPPED:
        push->notified_upto = mesh_max(push->notified_upto, upto);
        end_retries(push);
        mesh_stats_add(fsm->stats, STORE_M_PUSH_DROPPED, 1);
        return true;
    case MESH__PUSH_VERDICT__PUSH_HELD:
        apply_hold(fsm, push, result, upto);
        mesh_stats_add(fsm->stats, STORE_M_PUSH_HELD, 1);
        return true;
    case MESH__PUSH_VERDICT__PUSH_REMOVED:
        unregister(fsm, user, device);
        store_user_save(user, fsm->rows);
        mesh_stats_add(fsm->stats, STORE_M_PUSH_REMOVED, 1);
        return true;
    default:
        return false;
    }
}

void store_apply_push_results(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__PushFates *fates = msg->push_fates;
    store_user *user;
    if (store_users_get(fsm->users, fates->user, &user) != MESH_OK ||
        store_users_load_devices(fsm->users, user) != MESH_OK) {
        store_entry_respond_corrupt(fsm, fsm->arena, answer);
        return;
    }
    for (size_t i = 0; i < fates->n_fates && fsm->error == MESH_OK; i++) {
        const Mesh__PushFate *result = fates->fates[i];
        store_device *device = store_user_device(user, result->device);
        if (device == NULL || device->push == NULL) {
            continue;
        }
        if (apply_result(fsm, user, device, fates, result)) {
            Mesh__PushLine line = MESH__PUSH_LINE__INIT;
            line.at_ms = fates->at_ms;
            line.device = result->device;
            line.verdict = result->verdict;
            line.reason = result->reason;
            line.until_ms = result->until_ms;
            line.upto = fates->upto;
            write_line(fsm, user, &line);
        }
        store_user_save_device(user, device, fsm->rows);
    }
    store_entry_respond_done(fsm->arena, answer);
}
