/* Handlers for attach, revoke, code_use, inbox_ack and profile. They maintain a user's devices and their inbox cursors.
 * Responses go to the user's router. */
#include "store/apply/user/devices/apply_device.h"

#include <string.h>

#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/common/entry.h"
#include "store/apply/model/metrics.h"
#include "store/apply/model/placeholder_user.h"
#include "store/apply/model/revoked_tokens.h"
#include "store/apply/notice/notice.h"
#include "store/apply/retention/retention_clock.h"
#include "store/apply/user/account.h"
#include "store/apply/user/apply_inbox.h"
#include "store/apply/user/bans/ban_cleanup.h"
#include "store/apply/user/bans/user_ban.h"
#include "store/apply/user/blocks.h"
#include "store/apply/user/deleted_mark.h"
#include "store/apply/user/devices/key_directory.h"
#include "store/apply/user/guest_mark.h"
#include "store/apply/user/inbox/inbox_row.h"
#include "store/apply/user/next_owner.h"
#include "store/apply/user/presence/presence.h"
#include "store/apply/user/push.h"
#include "store/apply/user/receipts_user.h"
#include "store/apply/user/state/early_state.h"
#include "store/apply/user/state/state_feed.h"

/* A device numbers its connections (Hello.attempt). The store rejects an attach request as outdated if its number is
 * lower than that of the device's current session. This check applies only for this long after the device was last
 * used. The value matches how long an edge keeps an idle socket. Danger: this value affects how log entries are
 * applied. To change it, follow rule 6 in proto/README.md. */
#define ATTEMPT_MS 60000

/* Loads the user, and the user's devices if `devices` is set. If a row is unreadable, fills in `answer` and returns
 * NULL. */
static store_user *find_user(store_fsm *fsm, const char *id, bool devices, Mesh__Msg *answer)
{
    store_user *user;
    mesh_err err = store_users_get(fsm->users, id, &user);
    if (err == MESH_OK && devices) {
        err = store_users_load_devices(fsm->users, user);
    }
    if (err != MESH_OK) {
        store_entry_respond_corrupt(fsm, fsm->arena, answer);
        return NULL;
    }
    return user;
}

/* Returns true if the device has been absent for so long that the inbox no longer keeps rows for it. Such a device is
 * typically a closed browser tab. If it returns after the rows were trimmed, it must resync. */
static bool is_absent(const store_fsm *fsm, const store_user *user, const store_device *device)
{
    return fsm->level >= STORE_GROUP_LEVEL_OPERATIONS && device->cursor + STORE_INBOX_ABSENT_ROWS < user->head &&
           device->used_ms + (uint64_t)STORE_INBOX_ABSENT_MS < store_retention_clock_now(fsm);
}

/* Returns the lowest inbox cursor among the user's devices, ignoring those that have been absent for too long. */
static uint64_t acked_by_all(const store_fsm *fsm, const store_user *user)
{
    uint64_t acked = UINT64_MAX;
    for (size_t i = 0; i < user->n_devices; i++) {
        if (!is_absent(fsm, user, &user->devices[i])) {
            acked = mesh_min(acked, user->devices[i].cursor);
        }
    }
    return acked;
}

/* ---- attach ---- */

static bool raise_fence(store_fsm *fsm, mesh_slot slot, uint64_t epoch, Mesh__Msg *answer)
{
    if (fsm->fences[slot] > epoch) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_NOT_OWNER);
        answer->fault->expected = fsm->fences[slot];
        return false;
    }
    if (fsm->fences[slot] < epoch) {
        uint8_t value[8];
        store_key key;
        fsm->fences[slot] = epoch;
        fsm->fence_max = epoch > fsm->fence_max ? epoch : fsm->fence_max;
        mesh_put_u64be(value, epoch);
        store_key_fence(&key, slot);
        store_rows_put(fsm->rows, &key, (mesh_slice){ value, sizeof value }, STORE_ROW_ONLY);
    }
    return true;
}

/* Returns true if the attach request comes from an older connection than the device's current session. The device
 * numbers its connections with a counter. Danger: the device initializes that counter from its clock. If it loses the
 * counter and its clock is set back, it sends lower numbers from then on. To avoid locking such a device out forever,
 * the check applies only within ATTEMPT_MS of the time when the device was last used. */
static bool is_outdated(const store_fsm *fsm, const store_device *device, const Mesh__Attach *attach)
{
    bool recent = fsm->stamp < device->used_ms + ATTEMPT_MS && device->used_ms < fsm->stamp + ATTEMPT_MS;
    return recent && attach->attempt > 0 && attach->attempt < device->attempt;
}

/* Assigns the device to this session and updates the device's generation, a counter that orders its sessions. Returns
 * NULL if a newer session holds the device. A new session's first attach increments the generation. If `once` is set, a
 * retry of that attach does not increment it again. */
static store_device *claim_device(store_fsm *fsm, store_user *user, const Mesh__Attach *attach, bool once)
{
    store_device *device = store_user_device(user, attach->device);
    if (device == NULL) {
        device = store_user_add_device(user, attach->device, fsm->rows);
    }
    if (is_outdated(fsm, device, attach)) {
        return NULL;
    }
    if (attach->fresh) {
        bool again = once && attach->session != 0 && attach->session == device->session;
        device->generation += again ? 0 : 1;
    } else if (attach->attempt > device->attempt && device->attempt > 0) {
        /* The device's newest session is reattaching. An older session replaced it in the device row, because that
         * session's hello arrived late through another router. Make the newest session the current one again. */
        device->generation = attach->generation > device->generation ? attach->generation : device->generation + 1;
    } else if (attach->generation < device->generation) {
        return NULL;
    } else {
        device->generation = attach->generation;
    }
    device->attempt = attach->attempt;
    device->session = once ? attach->session : 0;
    return device;
}

/* Sends delivery receipts when a device attaches. `has` is this device's inbox cursor. `had` is the highest cursor that
 * any of the user's devices had before. `resync` means that the device could not resume from
 * its cursor. It then loads the chat list instead of inbox entries, and its cursor is the head. */
static void send_delivery_receipts(store_fsm *fsm, store_user *user, uint64_t had, uint64_t has, bool resync)
{
    if (!resync) {
        store_receipts_user_delivered(fsm, user, had, has);
    } else if (has > had) {
        store_receipts_scan_resync(fsm, user, had);
    }
}

static void apply_attach(store_fsm *fsm, const Mesh__Attach *attach, uint64_t epoch, bool once, Mesh__Msg *answer)
{
    store_user *user = find_user(fsm, attach->user, true, answer);
    if (user == NULL || !raise_fence(fsm, user->slot, epoch, answer)) {
        return;
    }
    if (!store_user_ban_admits(fsm, fsm->arena, user, fsm->stamp, answer)) {
        /* The request was written to the Raft log before this check, and it contains the user's name. An erased user's
         * name must not stay on disk, so ask for a purge. */
        fsm->entry.needs_purge = fsm->entry.needs_purge || user->erasing != NULL;
        return;
    }
    const bool checks_logins = fsm->level >= STORE_GROUP_LEVEL_V2 && attach->token != NULL;
    if (store_revoked_tokens_contains(user, attach->device, attach->token) ||
        (checks_logins && store_guest_mark_ends_token(user, attach->token, fsm->message.guest))) {
        /* The request was written to the Raft log before this check, and it contains the user's name. An erased user's
         * name must not stay on disk, so ask for a purge. */
        fsm->entry.needs_purge = fsm->entry.needs_purge || user->erasing != NULL;
        store_account_refuse_token(fsm->arena, user, attach->device, attach->token, answer);
        return;
    }
    if (!store_next_owner_log_in(fsm, user, answer)) {
        return;
    }
    bool first = user->n_devices == 0;
    store_device *device = claim_device(fsm, user, attach, once);
    if (device == NULL) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_REPLACED);
        return;
    }
    store_early_state_repair(fsm, user);
    store_placeholder_user_wake(user, fsm->rows);
    /* Ignore the request's newer fields until all voters support them, because all replicas must write the same rows
     * and an older release ignores those fields. The fields can reach the Raft log before then, because a leader on an
     * older release logs a newer router's request unchanged. */
    bool all_know = fsm->level >= STORE_GROUP_LEVEL_CONVERSATION;
    if (all_know) {
        store_blocks_set_token_name(fsm, user, attach->user_name);
    }
    if (checks_logins) {
        store_user_record_login(device, attach->token);
    }
    /* A session that attaches again may be older than the latest login, and a password login only repeats the mark. */
    if (attach->fresh && !user->guest_by_backend && !(checks_logins && attach->token->by_password)) {
        store_guest_mark_set(fsm, user, fsm->message.guest);
    }
    store_deleted_mark_set(fsm, user, false);
    uint64_t had = store_user_highest_cursor(user), state_head;
    bool hides;
    bool resync = !store_inbox_resumes(fsm, user, attach) || store_inbox_row_is_offloaded(fsm, user, attach->after + 1);
    /* Determine the inbox position that the device has stored. A new session reports it in `after`. For a running
     * session that reattaches, `after` is the last entry sent, which the device may not have stored yet, so use
     * `acked` instead. */
    uint64_t kept = attach->fresh || attach->acked > attach->after ? attach->after : attach->acked;
    uint64_t cursor = resync ? user->head : kept;
    device->cursor = cursor > device->cursor ? cursor : device->cursor;
    device->used_ms = fsm->stamp;
    device->logged_out = false;
    if (attach->seen) {
        store_push_seen(user, device, cursor);
    }
    if (all_know && attach->activity == MESH__ACTIVITY_STATE__ACTIVITY_ACTIVE &&
        store_presence_visible(user, fsm->stamp)) {
        device->seen_ms = fsm->stamp;
    }
    store_user_save_device(user, device, fsm->rows);
    if (attach->marks) {
        send_delivery_receipts(fsm, user, had, cursor, resync);
    } else if (first && all_know) {
        /* This is the user's first device, so the user had no state feed until now. Scan the user's chats to copy each
         * chat's unread mentions into the new feed. A scan can also send updates to the chats. None are needed here, so
         * the struct that lists them is left empty. */
        Mesh__Sweep mentions = MESH__SWEEP__INIT;
        store_receipts_scan(fsm, user, &mentions);
    }
    if (store_state_feed_head(fsm, user, &state_head) != MESH_OK ||
        store_presence_hides(fsm, user, &hides) != MESH_OK) {
        store_entry_respond_corrupt(fsm, fsm->arena, answer);
        return;
    }

    Mesh__Attached *attached = mesh_arena_alloc(fsm->arena, sizeof *attached);
    mesh__attached__init(attached);
    attached->session = attach->session;
    attached->era = store_fsm_era(fsm, user->slot);
    attached->head = user->head;
    attached->resync = resync;
    attached->generation = device->generation;
    attached->name = mesh_arena_strdup(fsm->arena, user->name);
    attached->after = resync ? user->head : attach->after;
    attached->state_head = state_head;
    attached->hides_last_seen = hides;
    attached->guest_by_backend = user->guest_by_backend;
    attached->has_blocks = user->blocked_ever > 0;
    answer->body_case = MESH__MSG__BODY_ATTACHED;
    answer->attached = attached;
    mesh_stats_add(fsm->stats, STORE_M_ATTACHES, 1);
}

/* The older form of attach, which does not record the session in the device row. It occurs in existing logs, and
 * leaders still write it while any voter does not support attach_once. */
void store_apply_attach(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    apply_attach(fsm, msg->attach, msg->epoch, false, answer);
}

void store_apply_attach_once(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    apply_attach(fsm, msg->attach_once, msg->epoch, true, answer);
}

/* ---- revoke ---- */

/* Sets or lifts the user's ban. A ban also removes all of the user's push registrations, because push notifications
 * contain message text. */
static void apply_ban(store_fsm *fsm, store_user *user, const Mesh__UserBan *ban)
{
    store_user_ban_set(fsm, user, ban);
    if (ban->delete_messages) {
        store_ban_cleanup_start(fsm, user, ban);
    }
    if (!ban->off && user->n_push_devices > 0) {
        store_push_unregister(fsm, user, "");
        store_user_save(user, fsm->rows);
    }
}

/* Returns true if `login` records the token with this jti or, if jti is empty, the bare token with this issue time. */
static bool has_used(const store_login *login, const char *jti, uint64_t issued_ms)
{
    if (jti[0] != '\0') {
        return strcmp(login->jti, jti) == 0 || strcmp(login->bound_jti, jti) == 0;
    }
    return login->unbound && login->jti[0] == '\0' && login->issued_ms == issued_ms;
}

static void end_pushes_of_token(store_fsm *fsm, store_user *user, const char *jti, uint64_t issued_ms)
{
    for (size_t i = 0; i < user->n_devices; i++) {
        const store_device *device = &user->devices[i];
        if (device->login != NULL && has_used(device->login, jti, issued_ms)) {
            store_push_unregister(fsm, user, device->id);
        }
    }
}

/* Returns true if the revocation concerns the logins that the user's devices have recorded. */
static bool needs_logins(const store_fsm *fsm, const Mesh__Revoke *revoke)
{
    return fsm->level >= STORE_GROUP_LEVEL_V2 && (revoke->device[0] != '\0' || revoke->jti[0] != '\0');
}

uint64_t store_apply_logged_out_ms(const store_fsm *fsm, const Mesh__Revoke *revoke)
{
    if (fsm->level < STORE_GROUP_LEVEL_V2) {
        return 0;
    }
    return revoke->logout || revoke->gone ? fsm->stamp : mesh_min(revoke->logged_out_ms, fsm->stamp);
}

static bool names_device(const Mesh__Revoke *revoke, const store_device *device)
{
    if (revoke->jti[0] != '\0') {
        return device->login != NULL && has_used(device->login, revoke->jti, 0);
    }
    return revoke->device[0] == '\0' || strcmp(revoke->device, device->id) == 0;
}

/* Takes the devices of a logout off the user's list. Their rows stay, because they also show that the user exists. A
 * logout that is repeated after a restore spares the devices that were used after it. */
static void mark_logged_out(store_fsm *fsm, store_user *user, const Mesh__Revoke *revoke, uint64_t logged_out_ms)
{
    if (store_users_load_devices(fsm->users, user) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return;
    }
    for (size_t i = 0; i < user->n_devices; i++) {
        store_device *device = &user->devices[i];
        const bool was_used_later = logged_out_ms < fsm->stamp && device->used_ms > logged_out_ms;
        if (!device->logged_out && !was_used_later && names_device(revoke, device)) {
            device->logged_out = true;
            store_user_save_device(user, device, fsm->rows);
        }
    }
}

/* A revocation of all tokens, as by a password reset, says nothing about any device. The devices therefore keep their
 * secrets, which may include the only copy of the recovery key. */
static void remove_key_devices(store_fsm *fsm, store_user *user, const char *device, bool is_logout)
{
    if (fsm->level >= STORE_GROUP_LEVEL_V2_1 && device[0] == '\0' && !is_logout) {
        store_key_directory_evict_all(fsm, user);
    } else {
        store_key_directory_revoke(fsm, user, device);
    }
}

/* Returns true if the revocation names a device that has a recorded login. */
static bool revoke_tokens(store_fsm *fsm, store_user *user, const Mesh__Revoke *revoke)
{
    const store_device *device = needs_logins(fsm, revoke) ? store_user_device(user, revoke->device) : NULL;
    const store_login *login = device != NULL ? device->login : NULL;
    const uint64_t logged_out_ms = store_apply_logged_out_ms(fsm, revoke);
    store_revoked_tokens_add(user, revoke, login, logged_out_ms, fsm->stamp, fsm->level);
    if (fsm->level >= STORE_GROUP_LEVEL_V2_1 && logged_out_ms > 0) {
        mark_logged_out(fsm, user, revoke, logged_out_ms);
    }
    /* A device keeps its encryption keys if only its token ends, because it may return with a new one. */
    if (revoke->jti[0] == '\0') {
        store_push_unregister(fsm, user, revoke->device);
        remove_key_devices(fsm, user, revoke->device, logged_out_ms > 0);
    } else if (needs_logins(fsm, revoke)) {
        end_pushes_of_token(fsm, user, revoke->jti, 0);
    }
    if (login != NULL && login->unbound) {
        end_pushes_of_token(fsm, user, login->jti, login->issued_ms);
    }
    return login != NULL;
}

/* Revokes tokens, or sets or lifts a ban. Afterwards, the router that sent the request must close the user's
 * sessions. Only the router that currently owns the user can do that, so a request from an outdated router is
 * rejected. */
void store_apply_revoke(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    store_user *user = find_user(fsm, msg->revoke->user, needs_logins(fsm, msg->revoke), answer);
    if (user == NULL) {
        return;
    }
    if (fsm->fences[user->slot] > msg->epoch) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_NOT_OWNER);
        return;
    }
    bool never;
    if (store_account_is_unused(fsm, fsm->arena, user, &never) != MESH_OK) {
        store_entry_respond_corrupt(fsm, fsm->arena, answer);
        return;
    }
    if (msg->revoke->ban != NULL && msg->revoke->ban->delete_messages && store_notice_budget_spent(fsm)) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_BUSY);
        return;
    }
    if (msg->revoke->ban != NULL) {
        apply_ban(fsm, user, msg->revoke->ban);
        store_entry_respond_done(fsm->arena, answer);
        answer->done->never_came = never;
        return;
    }
    mesh_fault fault = store_account_change(fsm, user, msg->revoke);
    if (fault != FAULT_NONE) {
        store_entry_respond_fault(fsm->arena, answer, fault);
        return;
    }
    const bool has_login = revoke_tokens(fsm, user, msg->revoke);
    store_placeholder_user_wake(user, fsm->rows);
    store_user_save(user, fsm->rows);
    store_entry_respond_done(fsm->arena, answer);
    answer->done->never_came = never;
    answer->done->has_login = has_login;
}

void store_apply_code_use(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    store_user *user = find_user(fsm, msg->code_use->user, false, answer);
    if (user == NULL || !store_user_ban_admits(fsm, fsm->arena, user, fsm->stamp, answer)) {
        return;
    }
    mesh_fault fault = store_revoked_tokens_use(user, msg->code_use, fsm->stamp);
    if (fault != FAULT_NONE) {
        store_entry_respond_fault(fsm->arena, answer, fault);
        return;
    }
    store_early_state_begin(fsm, user);
    store_user_save(user, fsm->rows);
    store_entry_respond_done(fsm->arena, answer);
    if (store_account_identity(fsm, fsm->arena, user->id, &answer->done->account) != MESH_OK) {
        store_entry_respond_corrupt(fsm, fsm->arena, answer);
    }
}

/* ---- inbox_ack ---- */

void store_apply_inbox_ack(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__InboxAck *ack = msg->inbox_ack;
    store_user *user = find_user(fsm, ack->user, true, answer);
    if (user == NULL) {
        return;
    }
    store_device *device = store_user_device(user, ack->device);
    if (ack->inbox_seq > user->head) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_ACK_BEYOND);
        return;
    }
    if (device == NULL) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_NOT_FOUND);
        return;
    }
    if (ack->marks && store_notice_budget_spent(fsm)) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_BUSY);
        return;
    }
    bool looks = ack->seen && user->n_push_devices > 0 && ack->inbox_seq > device->seen;
    if (looks) {
        store_push_seen(user, device, ack->inbox_seq);
    }
    if (ack->inbox_seq > device->cursor) {
        uint64_t before = device->cursor;
        if (ack->marks) {
            store_receipts_user_delivered(fsm, user, store_user_highest_cursor(user), ack->inbox_seq);
        }
        device->cursor = ack->inbox_seq;
        device->used_ms = fsm->stamp;
        if (ack->online && fsm->level >= STORE_GROUP_LEVEL_CONVERSATION && store_presence_visible(user, fsm->stamp)) {
            device->seen_ms = fsm->stamp;
        }
        if (fsm->level < STORE_GROUP_LEVEL_ATTACH_ONCE) {
            /* At this feature level, some replicas may run a release that does not know device->session and writes the
             * row without it. Clear the field, so that all replicas write the same row. The field can be set here if
             * the slot came from a shard at a higher feature level. */
            device->session = 0;
        }
        store_user_save_device(user, device, fsm->rows);
        mesh_stats_add(fsm->stats, STORE_M_ACKS, 1);
        store_inbox_acked(fsm, user, before, ack->inbox_seq,
                          mesh_min(acked_by_all(fsm, user), store_push_needs(fsm, user)));
    } else if (looks) {
        store_user_save_device(user, device, fsm->rows);
    }
    store_entry_respond_done(fsm->arena, answer);
}

void store_apply_profile(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__Profile *profile = msg->profile;
    store_user *user = find_user(fsm, profile->user, false, answer);
    if (user == NULL) {
        return;
    }
    store_blocks_set_profile_name(fsm, user, profile->name);
    store_entry_respond_done(fsm->arena, answer);
}
