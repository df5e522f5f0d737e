/* Stores registered users, accounts, profiles and daily quotas. Handles user_add, user_put, card_set and spend, and the
 * related reads. */
#include "store/apply/user/account.h"

#include <string.h>

#include "mesh/base/num.h"
#include "mesh/msg/content_check.h"
#include "mesh/version.h"
#include "store/apply/common/entry.h"
#include "store/apply/model/revoked_tokens.h"
#include "store/apply/user/bans/user_ban.h"
#include "store/apply/user/blocks.h"
#include "store/apply/user/deleted_mark.h"
#include "store/apply/user/guest_mark.h"
#include "store/apply/user/large_avatar.h"
#include "store/apply/user/next_owner.h"

/* Loads the user's account row. If the row does not exist, all fields are empty. Errors: MESH_CORRUPT. */
static mesh_err load(store_fsm *fsm, mesh_arena *arena, const store_user *user, Store__PersonRow *row)
{
    store_key key;
    store__person_row__init(row);
    store_key_person(&key, user->slot, user->id);
    return store_rows_fill(fsm->rows, &key, false, arena, &row->base);
}

static void save(store_fsm *fsm, const store_user *user, const Store__PersonRow *row)
{
    store_key key;
    store_key_person(&key, user->slot, user->id);
    if (user->is_new) {
        store_rows_index(fsm->rows, &key);
    }
    store_rows_pack(fsm->rows, &key, row, STORE_ROW_ENTRY);
}

/* Sets *used_p if any of the user's devices was used after `ms`. Errors: MESH_CORRUPT. */
static mesh_err used_since(store_fsm *fsm, store_user *user, uint64_t ms, bool *used_p)
{
    mesh_err err = store_users_load_devices(fsm->users, user);
    *used_p = false;
    for (size_t i = 0; err == MESH_OK && i < user->n_devices; i++) {
        *used_p = *used_p || user->devices[i].used_ms > ms;
    }
    return err;
}

static mesh_err is_registered(store_fsm *fsm, store_user *user, const Store__PersonRow *row, bool *registered_p)
{
    *registered_p = row->added;
    return row->added ? MESH_OK : used_since(fsm, user, row->gone_ms, registered_p);
}

mesh_err store_account_is_registered(store_fsm *fsm, mesh_arena *arena, store_user *user, bool *registered_p)
{
    Store__PersonRow row;
    *registered_p = false;
    mesh_err err = load(fsm, arena, user, &row);
    return err == MESH_OK ? is_registered(fsm, user, &row, registered_p) : err;
}

mesh_err store_account_is_deleted(store_fsm *fsm, mesh_arena *arena, store_user *user, bool *deleted_p)
{
    Store__PersonRow row;
    bool registered = false;
    mesh_err err = load(fsm, arena, user, &row);
    /* An erasure sets gone_ms too, but its ID counts as a new one. */
    const bool was_deleted = err == MESH_OK && row.gone_ms > (user->erasing != NULL ? user->erasing->number : 0);
    if (was_deleted && !store_deleted_mark_is_set(user->deleted_version)) { /* reactivated, or from below level 16 */
        err = is_registered(fsm, user, &row, &registered);
    }
    *deleted_p = was_deleted && !registered;
    return err;
}

bool store_account_lacks_deleted_mark(store_fsm *fsm, mesh_arena *arena, const char *id)
{
    if (fsm->level < STORE_GROUP_LEVEL_V2_1) {
        return false;
    }
    store_user *user;
    bool is_deleted = false;
    if (store_users_get(fsm->users, id, &user) != MESH_OK ||
        (user->deleted_version == 0 && store_account_is_deleted(fsm, arena, user, &is_deleted) != MESH_OK)) {
        fsm->error = MESH_CORRUPT;
        return false;
    }
    return is_deleted;
}

/* ---- users without a device ---- */

/* Returns true if the user's rows show any activity by the user. Even an unregistered user can have such activity, from
 * imported messages or from HTTP requests made while accounts were disabled. Received messages do not count. Token
 * revocations do not count either, because an operator may have entered this user ID by mistake. */
static bool has_activity(store_fsm *fsm, const store_user *user)
{
    store_key key;
    /* Other users cannot create this user's account row. If the row exists, the ID is therefore really in use, and has
     * not merely received messages. */
    mesh_slice row;
    store_key_person(&key, user->slot, user->id);
    return store_rows_get(fsm->rows, &key, false, &row) != MESH_NOT_FOUND || user->answered_chats > 0 ||
           user->name[0] != '\0' || user->blocked_ever > 0 || user->contacts_ever > 0;
}

static bool has_acted(store_fsm *fsm, const store_user *user)
{
    return has_activity(fsm, user) || user->revoked_ms > 0 || user->n_revoked > 0;
}

mesh_err store_account_is_unused(store_fsm *fsm, mesh_arena *arena, store_user *user, bool *never_p)
{
    bool registered;
    mesh_err err = store_account_is_registered(fsm, arena, user, &registered);
    *never_p = err == MESH_OK && !registered && !has_activity(fsm, user);
    return err;
}

/* Checks whether the user can sign up with this password, and stores the result in *may. Sign-up is allowed if the ID
 * was never used, or if this request is a retry of the one that created the account. */
static mesh_err may_create(store_fsm *fsm, store_user *user, const Store__PersonRow *row, const char *password,
                           bool *may)
{
    bool registered;
    mesh_err err = is_registered(fsm, user, row, &registered);
    *may = strcmp(row->password, password) == 0 || (!registered && !has_acted(fsm, user));
    return err;
}

bool store_account_takes_invited_id(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg)
{
    if (msg->body_case != MESH__MSG__BODY_USER_ADD || msg->user_add->password[0] == '\0') {
        return false;
    }
    Store__PersonRow row;
    store_user *user;
    const bool is_invited = store_users_get(fsm->users, msg->user_add->user, &user) == MESH_OK && user->chats > 0 &&
                            load(fsm, arena, user, &row) == MESH_OK && row.password[0] == '\0';
    store_fsm_evict(fsm);
    return is_invited;
}

/* A change of the avatar removes its large version, which would still show the old picture. */
static void set_avatar(store_fsm *fsm, const store_user *user, Store__PersonRow *row, char *avatar)
{
    if (row->avatar[0] != '\0' && strcmp(row->avatar, avatar) != 0) {
        store_large_avatar_set(fsm, user, "");
    }
    row->avatar = avatar;
}

static void set_card(store_fsm *fsm, const store_user *user, Store__PersonRow *row, const Mesh__Card *card)
{
    set_avatar(fsm, user, row, card->avatar[0] != '\0' ? card->avatar : row->avatar);
    row->locale = card->locale[0] != '\0' ? card->locale : row->locale;
    row->zone = card->zone[0] != '\0' ? card->zone : row->zone;
    row->metadata = mesh_content_metadata_after(row->metadata, card->metadata);
}

static void clear_card(store_fsm *fsm, const store_user *user, Store__PersonRow *row, const Mesh__UserAdd *put)
{
    set_avatar(fsm, user, row, put->no_avatar ? (char *)"" : row->avatar);
    row->locale = put->no_locale ? (char *)"" : row->locale;
    row->zone = put->no_zone ? (char *)"" : row->zone;
}

void store_apply_user_add(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__UserAdd *add = msg->user_add; /* user_put has the same body */
    bool put = msg->body_case == MESH__MSG__BODY_USER_PUT;
    Store__PersonRow row;
    store_user *user;
    bool may = true;
    mesh_err err = store_users_get(fsm->users, add->user, &user);
    if (err == MESH_OK) {
        err = load(fsm, fsm->arena, user, &row);
    }
    if (err == MESH_OK && add->password[0] != '\0') {
        err = put ? MESH_OK : may_create(fsm, user, &row, add->password, &may);
        may = put ? row.password[0] == '\0' || strcmp(row.password, add->password) == 0 : may;
    }
    if (err != MESH_OK) {
        store_entry_respond_corrupt(fsm, fsm->arena, answer);
        return;
    }
    if (!may) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_CONFLICT);
        return;
    }
    if (add->only_waits) {
        if (store_next_owner_act_as(fsm, user, answer)) {
            store_entry_respond_done(fsm->arena, answer);
        }
        return;
    }
    if (add->logs_in && !store_next_owner_log_in(fsm, user, answer)) {
        return;
    }
    store_next_owner_register(fsm, user);
    bool fresh = !row.added || (put && add->password[0] != '\0');
    if (fresh) {
        row.added = true;
        row.password = add->password;
        store_deleted_mark_set(fsm, user, false);
    }
    if (add->card != NULL) {
        set_card(fsm, user, &row, add->card);
    }
    if (put) {
        clear_card(fsm, user, &row, add);
    }
    if (fresh || add->card != NULL) {
        save(fsm, user, &row);
    }
    if (add->guest != MESH__SWITCH__SWITCH_NONE && add->card != NULL) {
        store_guest_mark_set_by_backend(fsm, user, add->guest == MESH__SWITCH__SWITCH_ON);
    } else if (add->guest != MESH__SWITCH__SWITCH_NONE) { /* a guest's first HTTP request */
        store_guest_mark_set(fsm, user, add->guest == MESH__SWITCH__SWITCH_ON);
    }
    if (add->card == NULL) {
        store_blocks_set_token_name(fsm, user, add->name);
    } else if (add->name[0] != '\0') {
        store_blocks_set_profile_name(fsm, user, add->name);
    }
    store_entry_respond_done(fsm->arena, answer);
}

/* ---- accounts ---- */

mesh_err store_account_identity(store_fsm *fsm, mesh_arena *arena, const char *id, uint64_t *account_p)
{
    Store__PersonRow row;
    store_user *user;
    mesh_err err = store_users_get(fsm->users, id, &user);
    err = err == MESH_OK ? load(fsm, arena, user, &row) : err;
    *account_p = err == MESH_OK && row.password[0] != '\0' ? mesh_id_hash(fsm->hash_key, row.password) : 0;
    return err;
}

void store_account_refuse_token(mesh_arena *arena, const store_user *user, const char *device, const Mesh__Token *token,
                                Mesh__Msg *answer)
{
    const bool logged_out = store_revoked_tokens_logged_out(user, device, token);
    store_entry_respond_detail(arena, answer, FAULT_UNAUTHORIZED, logged_out ? FAULT_DETAIL_LOGGED_OUT : "");
    answer->fault->revoked_ms = store_revoked_tokens_time(user, device, token);
}

void store_account_read(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__AccountAsk *ask = msg->account_ask;
    Store__PersonRow row;
    store_user *user;
    Mesh__Account *account = mesh_arena_alloc(arena, sizeof *account);
    mesh__account__init(account);
    if (store_users_get(fsm->users, ask->user, &user) != MESH_OK || load(fsm, arena, user, &row) != MESH_OK ||
        store_user_ban_get(fsm, arena, user, fsm->read_ms, &account->ban) != MESH_OK ||
        (ask->push_secret != 0 && store_users_load_devices(fsm->users, user) != MESH_OK)) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return;
    }
    const store_device *device = ask->push_secret != 0 ? store_user_device(user, ask->device) : NULL;
    account->has_push_secret = device != NULL && device->push_secret == ask->push_secret;
    account->password = row.password;
    account->name = mesh_arena_strdup(arena, user->name);
    account->guest = store_guest_mark_is_set(user->guest_version);
    account->revoked_ms = mesh_max(store_revoked_tokens_until(user, ask->device), user->marked_ms);
    answer->body_case = MESH__MSG__BODY_ACCOUNT;
    answer->account = account;
}

mesh_fault store_account_change(store_fsm *fsm, store_user *user, const Mesh__Revoke *revoke)
{
    Store__PersonRow row;
    if (revoke->password[0] == '\0' && !revoke->gone) {
        return FAULT_NONE;
    }
    if (load(fsm, fsm->arena, user, &row) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return FAULT_UNAVAILABLE;
    }
    bool again = revoke->gone ? row.gone_ms > 0 && !row.added : strcmp(row.password, revoke->password) == 0;
    if (!again && row.password[0] == '\0') {
        return FAULT_NOT_FOUND;
    }
    if (!again && strcmp(row.password, revoke->was) != 0) {
        return FAULT_CONFLICT;
    }
    if (!again) {
        row.added = !revoke->gone;
        row.gone_ms = revoke->gone ? fsm->stamp : row.gone_ms;
        row.password = revoke->password;
        set_avatar(fsm, user, &row, revoke->gone ? (char *)"" : row.avatar);
        row.locale = revoke->gone ? (char *)"" : row.locale;
        row.zone = revoke->gone ? (char *)"" : row.zone;
        row.metadata = revoke->gone ? (char *)"" : row.metadata;
        save(fsm, user, &row);
        store_deleted_mark_set(fsm, user, revoke->gone);
    }
    return FAULT_NONE;
}

void store_account_erase(store_fsm *fsm, const store_user *user)
{
    Store__PersonRow row = STORE__PERSON_ROW__INIT;
    row.gone_ms = fsm->stamp;
    save(fsm, user, &row);
    store_large_avatar_set(fsm, user, "");
}

/* ---- profiles ---- */

void store_apply_card_set(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__Card *card = msg->card_set->card;
    const Mesh__ChangedFields *changed = msg->card_set->changed;
    Store__PersonRow row;
    store_user *user;
    mesh_err err = store_users_get(fsm->users, msg->card_set->user, &user);
    if (err == MESH_OK) {
        err = load(fsm, fsm->arena, user, &row);
    }
    if (err != MESH_OK) {
        store_entry_respond_corrupt(fsm, fsm->arena, answer);
        return;
    }
    if (changed == NULL || changed->avatar) {
        set_avatar(fsm, user, &row, card->avatar);
        if (card->avatar[0] != '\0' && msg->card_set->large_avatar[0] != '\0') {
            store_large_avatar_set(fsm, user, msg->card_set->large_avatar);
        }
    }
    if (changed == NULL || changed->locale) {
        row.locale = card->locale;
    }
    if (changed == NULL || changed->zone) {
        row.zone = card->zone;
    }
    save(fsm, user, &row);
    store_entry_respond_done(fsm->arena, answer);
}

mesh_err store_account_read_card(store_fsm *fsm, mesh_arena *arena, const char *id, bool known, Mesh__Card **card_p)
{
    Store__PersonRow row;
    store_user *user;
    bool registered = true;
    *card_p = NULL;
    mesh_err err = store_users_get(fsm->users, id, &user);
    if (err == MESH_OK) {
        err = load(fsm, arena, user, &row);
    }
    if (err == MESH_OK && known) {
        err = is_registered(fsm, user, &row, &registered);
    }
    if (err == MESH_OK && registered) {
        Mesh__Card *card = *card_p = mesh_arena_alloc(arena, sizeof *card);
        mesh__card__init(card);
        card->user = mesh_arena_strdup(arena, user->id);
        card->name = mesh_arena_strdup(arena, user->name);
        card->avatar = row.avatar;
        card->locale = row.locale;
        card->zone = row.zone;
        card->metadata = row.metadata;
        card->guest = store_guest_mark_is_set(user->guest_version);
    }
    return err;
}

bool store_account_local_profile(store_fsm *fsm, mesh_arena *arena, const char *user, char **avatar_p,
                                 char **metadata_p)
{
    store_key key;
    mesh_slot slot = mesh_id_slot(fsm->hash_key, user);
    if (!store_fsm_owns(fsm, slot)) {
        return false;
    }
    store_key_person(&key, slot, user);
    const Store__PersonRow *row = store_row_load(fsm, &key, &store__person_row__descriptor, arena);
    if (row != NULL) {
        *avatar_p = row->avatar;
        *metadata_p = row->metadata;
    }
    return true;
}

/* Adds the profiles of the requested users who are on this shard. Users whose slot has moved away are returned in
 * `rest`, to be queried again. The first user (msg->key) is always on this shard, so every response makes progress.
 * The response borrows from the request's lists, which outlive it. */
void store_account_read_profiles(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__Cards *ask = msg->cards;
    Mesh__Cards *response = mesh_arena_alloc(arena, sizeof *response);
    mesh__cards__init(response);
    response->rest = mesh_arena_alloc(arena, (ask->n_rest + ask->n_users) * sizeof *response->rest);
    response->found = mesh_arena_alloc(arena, (ask->n_found + ask->n_users) * sizeof *response->found);
    for (size_t i = 0; i < ask->n_rest; i++) {
        response->rest[response->n_rest++] = ask->rest[i];
    }
    for (size_t i = 0; i < ask->n_found; i++) {
        response->found[response->n_found++] = ask->found[i];
    }
    for (size_t i = 0; i < ask->n_users; i++) {
        Mesh__Card *card = NULL;
        if (!store_fsm_owns_id(fsm, ask->users[i])) {
            response->rest[response->n_rest++] = ask->users[i];
        } else if (store_account_read_card(fsm, arena, ask->users[i], !ask->unregistered, &card) != MESH_OK) {
            store_entry_respond_corrupt(fsm, arena, answer);
            return;
        } else if (card != NULL) {
            response->found[response->n_found++] = card;
        }
    }
    answer->body_case = MESH__MSG__BODY_CARDS;
    answer->cards = response;
}

/* ---- daily quotas ---- */

/* Returns the user's usage of this quota, starting a new period if the last one has ended. */
static Store__SpentRow *spent(store_fsm *fsm, Store__PersonRow *row, Mesh__SpendKind kind)
{
    size_t n = mesh_max(row->n_spent, (size_t)kind);
    Store__SpentRow **list = mesh_arena_alloc(fsm->arena, n * sizeof *list);
    for (size_t i = 0; i < n; i++) {
        list[i] = i < row->n_spent ? row->spent[i] : mesh_arena_alloc(fsm->arena, sizeof **list);
        if (i >= row->n_spent) {
            store__spent_row__init(list[i]);
        }
    }
    row->spent = list;
    row->n_spent = n;
    Store__SpentRow *of = list[kind - 1];
    if (fsm->stamp >= of->since_ms + STORE_QUOTA_PERIOD_MS) {
        of->since_ms = fsm->stamp;
        of->amount = 0;
        of->n_requests = 0;
    }
    return of;
}

static bool is_counted(const Store__SpentRow *of, uint64_t request)
{
    size_t i = 0;
    while (i < of->n_requests && of->requests[i] != request) {
        i++;
    }
    return i < of->n_requests;
}

static void remember(store_fsm *fsm, Store__SpentRow *of, uint64_t request)
{
    size_t kept = mesh_min(of->n_requests, STORE_QUOTA_REQUESTS - 1);
    uint64_t *requests = mesh_arena_alloc(fsm->arena, (kept + 1) * sizeof *requests);
    for (size_t i = 0; i < kept; i++) {
        requests[i] = of->requests[of->n_requests - kept + i];
    }
    requests[kept] = request;
    of->requests = requests;
    of->n_requests = kept + 1;
}

static mesh_fault reject_over_quota(store_fsm *fsm, const Store__SpentRow *of, Mesh__SpendKind kind)
{
    Mesh__Fault *over = mesh_arena_alloc(fsm->arena, sizeof *over);
    mesh__fault__init(over);
    over->code = FAULT_RATE_LIMITED;
    over->after_ms = (uint32_t)(of->since_ms + STORE_QUOTA_PERIOD_MS - fsm->stamp);
    over->day = kind;
    fsm->message.quota_fault = over;
    return FAULT_RATE_LIMITED;
}

static mesh_fault charge(store_fsm *fsm, const Mesh__Spend *spend)
{
    Store__PersonRow row;
    store_user *user;
    if (store_users_get(fsm->users, spend->user, &user) != MESH_OK || load(fsm, fsm->arena, user, &row) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return FAULT_UNAVAILABLE;
    }
    Store__SpentRow *of = spent(fsm, &row, spend->kind);
    if (spend->request != 0 && is_counted(of, spend->request)) {
        return FAULT_NONE;
    }
    if (of->amount > spend->limit || spend->amount > spend->limit - of->amount) {
        return reject_over_quota(fsm, of, spend->kind);
    }
    of->amount += spend->amount;
    if (spend->request != 0) {
        remember(fsm, of, spend->request);
    }
    save(fsm, user, &row);
    return FAULT_NONE;
}

mesh_fault store_account_charge_quota(store_fsm *fsm, const char *id, Mesh__SpendKind kind, uint64_t amount,
                                      uint64_t limit)
{
    Mesh__Spend spend = MESH__SPEND__INIT;
    spend.user = (char *)(uintptr_t)id;
    spend.kind = kind;
    spend.amount = amount;
    spend.limit = limit;
    return charge(fsm, &spend);
}

void store_apply_spend(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    mesh_fault fault = charge(fsm, msg->spend);
    if (fault == FAULT_NONE) {
        store_entry_respond_done(fsm->arena, answer);
    } else {
        store_entry_respond_fault(fsm->arena, answer, fault);
    }
}
