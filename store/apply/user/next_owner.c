/* Delays the logins of an erased ID until its handover, and tells its chats when it is in use again. */
#include "store/apply/user/next_owner.h"

#include "mesh/version.h"
#include "store/apply/common/chain.h"
#include "store/apply/common/entry.h"
#include "store/apply/user/account.h"
#include "store/apply/user/receipts_user.h"
#include "store/apply/user/state/state_feed.h"

void store_next_owner_queue_step(store_fsm *fsm, const store_user *user)
{
    Mesh__Marks marks = MESH__MARKS__INIT;
    Mesh__Erasing erasing = MESH__ERASING__INIT;
    erasing.number = user->erasing->number;
    marks.to = user->id;
    marks.erasing = &erasing;
    store_chain_queue(fsm, &marks);
}

static bool is_registered(store_fsm *fsm, store_user *user)
{
    bool registered;
    if (store_account_is_registered(fsm, fsm->arena, user, &registered) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
    }
    return registered;
}

/* ---- handovers that are missing or have stalled ---- */

bool store_next_owner_needs_handover(const store_fsm *fsm, const Store__ErasingRow *erasing)
{
    return fsm->level >= STORE_GROUP_LEVEL_V2_1 && erasing != NULL && !erasing->handed_over &&
           (erasing->phase == STORE_ERASE_DONE || erasing->phase == STORE_ERASE_IN_HANDOVER);
}

/* A user who has used only HTTP may not be registered. The erasure has reset each of the other values. */
static bool shows_use(store_fsm *fsm, store_user *user)
{
    return is_registered(fsm, user) || user->n_devices > 0 || user->answered_chats > 0 || user->contacts > 0 ||
           user->name[0] != '\0';
}

void store_next_owner_resume_handover(store_fsm *fsm, store_user *user)
{
    store_erasing *erasing = user->erasing;
    if (fsm->level < STORE_GROUP_LEVEL_V2_1 || erasing == NULL || erasing->handed_over) {
        return;
    }
    const bool has_stalled = erasing->phase == STORE_ERASE_IN_HANDOVER && erasing->unfinished_chats > 0 &&
                             fsm->stamp >= erasing->batch_ms + STORE_NEXT_OWNER_RESUME_MS;
    if (erasing->phase == STORE_ERASE_DONE) {
        erasing->was_reused = shows_use(fsm, user);
        erasing->phase = STORE_ERASE_IN_HANDOVER;
    } else if (!has_stalled) {
        return;
    }
    erasing->unfinished_chats = 0; /* so that a late report queues no second step */
    store_next_owner_queue_step(fsm, user);
    store_user_save(user, fsm->rows);
}

/* ---- the ID is in use again ---- */

bool store_next_owner_is_awaited(const store_fsm *fsm, const store_user *user)
{
    return fsm->level >= STORE_GROUP_LEVEL_V2_1 && user->erasing != NULL && !user->erasing->has_owner;
}

static bool is_vacant(const store_user *user)
{
    const store_erasing *erasing = user->erasing;
    return erasing != NULL && erasing->phase == STORE_ERASE_DONE && erasing->handed_over && !erasing->has_owner;
}

typedef void sweeper(store_fsm *fsm, store_user *user, const Mesh__Sweep *sweep);

static void sweep_later(store_fsm *fsm, store_user *user, const Mesh__Sweep *sweep)
{
    Mesh__Sweep copy = *sweep;
    Mesh__Marks step = MESH__MARKS__INIT;
    step.to = user->id;
    step.sweep = &copy;
    store_chain_queue(fsm, &step);
}

static void claim(store_fsm *fsm, store_user *user, sweeper *sweep)
{
    user->erasing->has_owner = true;
    store_user_save(user, fsm->rows);

    Mesh__Handover handover = MESH__HANDOVER__INIT;
    handover.erasure = user->erasing->number;
    handover.has_owner = true;
    Mesh__Sweep arrival = MESH__SWEEP__INIT;
    arrival.handover = &handover;
    sweep(fsm, user, &arrival);

    const store_state_item *settings = store_state_feed_settings(fsm, user);
    if (settings != NULL && settings->row.settings->hide != 0) { /* see store_handover_reset_settings */
        Mesh__Sweep receipts = MESH__SWEEP__INIT;
        receipts.hide = settings->row.settings->hide;
        sweep(fsm, user, &receipts);
    }
}

void store_next_owner_register(store_fsm *fsm, store_user *user)
{
    store_next_owner_resume_handover(fsm, user);
    if (is_vacant(user)) {
        claim(fsm, user, store_receipts_scan);
    }
}

bool store_next_owner_is_erasing(const store_fsm *fsm, const store_user *user)
{
    return store_next_owner_is_awaited(fsm, user) && !is_vacant(user);
}

bool store_next_owner_act_as(store_fsm *fsm, store_user *user, Mesh__Msg *answer)
{
    if (!store_next_owner_is_erasing(fsm, user)) {
        return true;
    }
    if (store_users_load_devices(fsm->users, user) != MESH_OK) {
        store_entry_respond_corrupt(fsm, fsm->arena, answer);
        return false;
    }
    store_next_owner_resume_handover(fsm, user);
    if (user->n_devices > 0) {
        return true;
    }
    store_entry_respond_fault(fsm->arena, answer, FAULT_UNAVAILABLE);
    answer->fault->after_ms = STORE_NEXT_OWNER_RETRY_MS;
    return false;
}

bool store_next_owner_log_in(store_fsm *fsm, store_user *user, Mesh__Msg *answer)
{
    if (is_vacant(user)) {
        claim(fsm, user, store_receipts_scan);
    }
    return store_next_owner_act_as(fsm, user, answer);
}

void store_next_owner_on_message(store_fsm *fsm, store_user *user, const Mesh__Entry *message)
{
    if (is_vacant(user) && !message->imported && message->ts_ms > user->erasing->number) {
        claim(fsm, user, sweep_later); /* the message's chat must not change while it is being delivered */
    }
}

void store_next_owner_on_erased(store_fsm *fsm, store_user *user)
{
    if (is_vacant(user) && (user->erasing->was_reused || is_registered(fsm, user))) {
        claim(fsm, user, store_receipts_scan);
    }
}
