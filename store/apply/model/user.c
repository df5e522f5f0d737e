/* Loads users and their devices from the rows, caches them, and writes them back. */
#include "store/apply/model/user.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/base/table.h"
#include "mesh/wire/wire.h"
#include "store.pb-c.h"
#include "store/apply/model/placeholder_user.h"
#include "store/apply/model/revoked_tokens.h"

struct store_users {
    store_kv *kv;
    const mesh_hash_key *hash_key;
    mesh_table *table; /* least recently used first */
    size_t capacity;
    store_recents *recents;
    mesh_arena *arena;
    mesh_buf value;
    LIST_HEAD(user_list, store_user) slots[MESH_SLOTS]; /* so that a slot move need not walk a large cache */
};

store_users *store_users_new(store_kv *kv, const mesh_hash_key *hash_key, size_t capacity)
{
    store_users *users = mesh_alloc(sizeof *users);
    users->capacity = capacity;
    users->kv = kv;
    users->hash_key = hash_key;
    users->table = mesh_table_new(hash_key);
    users->recents = store_recents_new();
    users->arena = mesh_arena_new();
    return users;
}

void store_users_set_limit(store_users *users, size_t capacity)
{
    users->capacity = capacity;
}

static store_login *login_new(const char *jti, const char *bound_jti)
{
    const size_t jti_size = strlen(jti) + 1, bound_size = strlen(bound_jti) + 1;
    store_login *login = mesh_alloc(sizeof *login + jti_size + bound_size);
    login->jti = memcpy(login + 1, jti, jti_size);
    login->bound_jti = memcpy(login->jti + jti_size, bound_jti, bound_size);
    return login;
}

static void free_devices(store_user *user)
{
    for (size_t i = 0; i < user->n_devices; i++) {
        free(user->devices[i].push);
        free(user->devices[i].login);
    }
    free(user->devices);
    user->devices = NULL;
    user->n_devices = 0;
}

static void user_free(store_user *user)
{
    store_recent_drop(&user->recent);
    free_devices(user);
    store_revoked_tokens_free(user);
    free(user->tail);
    free(user->erasing);
    free(user->queued_steps);
    free(user->name);
    free(user->id);
    free(user);
}

static void evict_oldest(store_users *users)
{
    store_user *user = mesh_table_take(users->table);
    LIST_REMOVE(user, of_slot);
    user_free(user);
}

void store_users_destroy(store_users **users_p)
{
    store_users *users = *users_p;
    if (users == NULL) {
        return;
    }
    while (mesh_table_size(users->table) > 0) {
        evict_oldest(users);
    }
    mesh_table_destroy(&users->table);
    store_recents_destroy(&users->recents);
    mesh_arena_destroy(&users->arena);
    mesh_buf_fini(&users->value);
    free(users);
    *users_p = NULL;
}

store_recents *store_users_recents(store_users *users)
{
    return users->recents;
}

const mesh_table *store_users_table(const store_users *users)
{
    return users->table;
}

void store_users_evict(store_users *users)
{
    while (mesh_table_size(users->table) > users->capacity) {
        evict_oldest(users);
    }
}

void store_users_wake(store_users *users, mesh_slot slot, store_rows *rows)
{
    for (store_user *user = LIST_FIRST(&users->slots[slot]); user != NULL; user = LIST_NEXT(user, of_slot)) {
        store_placeholder_user_wake(user, rows);
    }
}

void store_users_evict_slot(store_users *users, mesh_slot slot)
{
    for (store_user *user = LIST_FIRST(&users->slots[slot]), *next; user != NULL; user = next) {
        next = LIST_NEXT(user, of_slot);
        user_free(mesh_table_remove(users->table, mesh_table_str(user->id)));
    }
    LIST_INIT(&users->slots[slot]);
}

static void load_erasing(store_user *user, const Store__UserRow *row)
{
    const Store__ErasingRow *of = row->erasing;
    if (of != NULL) {
        user->erasing = mesh_alloc(sizeof *user->erasing);
        *user->erasing = (store_erasing){ .number = of->number,
                                          .guests_inherit_last = of->guests_inherit_last,
                                          .phase = (store_erase_phase)of->phase,
                                          .handed_over = of->handed_over,
                                          .was_reused = of->was_reused,
                                          .has_owner = of->has_owner,
                                          .batch_ms = of->batch_ms,
                                          .recoveries = of->recoveries,
                                          .chats = of->chats,
                                          .unfinished_chats = of->left };
        snprintf(user->erasing->after, sizeof user->erasing->after, "%s", of->after);
    }
}

/* Sets *known_p to whether the user has a user row. */
static mesh_err load_row(store_users *users, store_user *user, bool *known_p)
{
    store_key key;
    store_key_user(&key, user->slot, user->id);
    const Store__UserRow *row;
    mesh_err err = store_row_get(users->kv, &key, &store__user_row__descriptor, users->arena, &users->value, &row);
    *known_p = err != MESH_NOT_FOUND;
    if (err == MESH_NOT_FOUND) {
        user->name = mesh_strdup("");
        return MESH_OK;
    }
    if (err != MESH_OK) {
        return MESH_CORRUPT;
    }
    user->name = mesh_strdup(row->name);
    user->trimmed = row->trimmed;
    user->chats = row->chats;
    user->answered_chats = row->answered;
    user->unanswered_chats = row->asked;
    user->assigned_requests = row->assigned_requests;
    user->name_version = row->name_version;
    user->guest_version = row->guest_version;
    user->deleted_version = row->deleted_version;
    user->marked_ms = row->marked_ms;
    user->guest_by_backend = row->guest_by_backend;
    user->blocked_ever = row->blocked_ever;
    user->n_push_devices = row->n_push_devices;
    user->seen = row->seen;
    user->name_from_token = row->name_from_token;
    user->contacts = row->contacts;
    user->contacts_ever = row->contacts_ever;
    user->seen_ms = row->seen_ms;
    user->hidden_from_ms = row->hidden_from_ms;
    user->hidden_until_ms = row->hidden_until_ms;
    user->scan_steps = row->scan_steps;
    user->n_queued_steps = row->n_queued_steps;
    if (row->n_queued_steps > 0) {
        user->queued_steps = mesh_memdup(row->queued_steps, row->n_queued_steps * sizeof *row->queued_steps);
    }
    user->n_rules = row->n_rule_days;
    if (row->n_rule_days > STORE_USER_RULES || row->n_rule_until_ms != row->n_rule_days ||
        (row->n_rule_from_ms != 0 && row->n_rule_from_ms != row->n_rule_days)) {
        return MESH_CORRUPT;
    }
    for (size_t i = 0; i < user->n_rules; i++) {
        user->rule_days[i] = row->rule_days[i];
        user->rule_until_ms[i] = row->rule_until_ms[i];
        /* Rows from older builds have no rule_from_ms. */
        user->rule_from_ms[i] = row->n_rule_from_ms != 0 ? row->rule_from_ms[i] : 0;
    }
    store_revoked_tokens_load(user, row);
    load_erasing(user, row);
    return MESH_OK;
}

/* Sets user->head from the last inbox row. Seeking to the end of an empty inbox is slow, because LevelDB steps backward
 * over all deleted rows of the preceding inboxes. A user without a user row (`known` is false) usually has an empty
 * inbox. For such a user, a forward seek first checks whether the inbox has any rows. */
static mesh_err load_head(store_users *users, store_user *user, bool known)
{
    store_key prefix;
    store_key_inboxes(&prefix, user->slot, user->id);
    bool has_rows = known;
    mesh_err err = known ? MESH_OK : store_scan_any(users->kv, &prefix, &has_rows);
    return err == MESH_OK && has_rows ? store_scan_last_number(users->kv, &prefix, &user->head) : err;
}

store_user *store_users_cached(const store_users *users, const char *id)
{
    return mesh_table_get(users->table, mesh_table_str(id));
}

mesh_err store_users_get(store_users *users, const char *id, store_user **user_p)
{
    store_user *user = mesh_table_touch(users->table, mesh_table_str(id));
    if (user != NULL) {
        *user_p = user;
        return MESH_OK;
    }
    mesh_arena_reset(users->arena);
    user = mesh_alloc(sizeof *user);
    user->id = mesh_strdup(id);
    user->slot = mesh_id_slot(users->hash_key, id);
    bool known;
    mesh_err err = load_row(users, user, &known);
    if (err == MESH_OK) {
        err = load_head(users, user, known);
    }
    if (err == MESH_OK && !known && user->head == 0) {
        err = store_placeholder_user_load(users->kv, users->arena, user);
    }
    if (err != MESH_OK) {
        user_free(user);
        return err;
    }
    mesh_table_put(users->table, mesh_table_str(user->id), user);
    LIST_INSERT_HEAD(&users->slots[user->slot], user, of_slot);
    *user_p = user;
    return MESH_OK;
}

/* Grows the device array by doubling. Allocating STORE_DEVICES_MAX elements up front would dominate the cache's memory
 * use. */
static void grow_devices(store_user *user)
{
    size_t n = user->n_devices;
    if ((n & (n - 1)) == 0) {
        user->devices = mesh_realloc(user->devices, (n == 0 ? 1 : 2 * n) * sizeof *user->devices);
    }
}

static mesh_err load_device(store_users *users, store_user *user, mesh_slice id, mesh_slice value)
{
    const Store__DeviceRow *row = store_row_unpack(value, &store__device_row__descriptor, users->arena);
    if (row == NULL || id.size > MESH_ID_MAX || user->n_devices > STORE_DEVICES_MAX) {
        return MESH_CORRUPT;
    }
    grow_devices(user);
    store_device *device = &user->devices[user->n_devices++];
    *device = (store_device){ .cursor = row->cursor,
                              .generation = row->generation,
                              .used_ms = row->used_ms,
                              .attempt = row->attempt,
                              .session = row->session,
                              .seen_ms = row->seen_ms,
                              .push_secret = row->push_secret,
                              .spent_push_secret = row->spent_push_secret,
                              .logged_out = row->logged_out,
                              .seen = row->seen };
    if (row->push != NULL) {
        device->push = mesh_alloc(sizeof *device->push);
        *device->push = (store_push){ .number = row->push->number,
                                      .first = row->push->first,
                                      .notified_upto = row->push->notified_upto,
                                      .notified_ms = row->push->notified_ms,
                                      .held_until_ms = row->push->held_until_ms,
                                      .held_upto = row->push->held_upto,
                                      .failures = row->push->failures,
                                      .unseen = row->push->unseen,
                                      .refusals = row->push->refusals,
                                      .refused_since_ms = row->push->refused_since_ms,
                                      .refilled_ms = row->push->refilled_ms,
                                      .cleared_ms = row->push->cleared_ms };
    }
    if (row->login != NULL) {
        device->login = login_new(row->login->jti, row->login->bound_jti);
        device->login->unbound = row->login->unbound;
        device->login->issued_ms = row->login->issued_ms;
        device->login->until_ms = row->login->until_ms;
    }
    memcpy(device->id, id.data, id.size);
    return MESH_OK;
}

mesh_err store_users_load_devices(store_users *users, store_user *user)
{
    if (user->devices_loaded) {
        return MESH_OK;
    }
    mesh_arena_reset(users->arena);
    free_devices(user);
    store_key prefix;
    store_key_devices(&prefix, user->slot, user->id);
    store_scan scan = store_scan_prefix(users->kv, &prefix);
    mesh_err err = MESH_OK;
    while (store_scan_next(&scan) && err == MESH_OK) {
        err = load_device(users, user, store_key_rest(scan.key, &prefix), scan.value);
    }
    err = store_scan_close(&scan, err);
    user->devices_loaded = err == MESH_OK;
    return err;
}

void store_user_index(store_user *user, store_rows *rows)
{
    if (user->is_new) {
        store_key key;
        store_key_user(&key, user->slot, user->id);
        store_rows_index(rows, &key);
        user->is_new = false;
    }
}

void store_user_rename(store_user *user, const char *name)
{
    free(user->name);
    user->name = mesh_strdup(name);
}

static void put_erasing(const store_user *user, Store__UserRow *row, Store__ErasingRow *erasing)
{
    if (user->erasing != NULL) {
        store__erasing_row__init(erasing);
        erasing->number = user->erasing->number;
        erasing->phase = user->erasing->phase;
        erasing->chats = user->erasing->chats;
        erasing->left = user->erasing->unfinished_chats;
        erasing->after = user->erasing->after;
        erasing->guests_inherit_last = user->erasing->guests_inherit_last;
        erasing->handed_over = user->erasing->handed_over;
        erasing->was_reused = user->erasing->was_reused;
        erasing->has_owner = user->erasing->has_owner;
        erasing->batch_ms = user->erasing->batch_ms;
        erasing->recoveries = user->erasing->recoveries;
        row->erasing = erasing;
    }
}

void store_user_save(store_user *user, store_rows *rows)
{
    Store__UserRow row = STORE__USER_ROW__INIT;
    row.name = user->name;
    row.trimmed = user->trimmed;
    row.chats = user->chats;
    row.answered = user->answered_chats;
    row.asked = user->unanswered_chats;
    row.assigned_requests = user->assigned_requests;
    row.name_version = user->name_version;
    row.guest_version = user->guest_version;
    row.deleted_version = user->deleted_version;
    row.marked_ms = user->marked_ms;
    row.guest_by_backend = user->guest_by_backend;
    row.blocked_ever = user->blocked_ever;
    row.n_push_devices = user->n_push_devices;
    row.seen = user->seen;
    row.name_from_token = user->name_from_token;
    row.contacts = user->contacts;
    row.contacts_ever = user->contacts_ever;
    row.seen_ms = user->seen_ms;
    row.hidden_from_ms = user->hidden_from_ms;
    row.hidden_until_ms = user->hidden_until_ms;
    row.scan_steps = user->scan_steps;
    row.queued_steps = user->queued_steps;
    row.n_queued_steps = user->n_queued_steps;
    row.n_rule_days = row.n_rule_until_ms = row.n_rule_from_ms = user->n_rules;
    row.rule_days = (uint32_t *)(uintptr_t)user->rule_days;
    row.rule_until_ms = (uint64_t *)(uintptr_t)user->rule_until_ms;
    row.rule_from_ms = (uint64_t *)(uintptr_t)user->rule_from_ms;
    Store__RevokedRow revoked[STORE_REVOKED_TOKENS_MAX], *list[STORE_REVOKED_TOKENS_MAX];
    Store__ErasingRow erasing;
    store_revoked_tokens_put(user, &row, revoked, list);
    put_erasing(user, &row, &erasing);
    store_key key;
    store_user_index(user, rows);
    store_key_user(&key, user->slot, user->id);
    store_rows_pack(rows, &key, &row, STORE_ROW_ONLY);
}

void store_user_save_device(store_user *user, const store_device *device, store_rows *rows)
{
    Store__DeviceRow row = STORE__DEVICE_ROW__INIT;
    row.cursor = device->cursor;
    row.generation = device->generation;
    row.used_ms = device->used_ms;
    row.attempt = device->attempt;
    row.session = device->session;
    row.seen_ms = device->seen_ms;
    row.seen = device->seen;
    row.push_secret = device->push_secret;
    row.spent_push_secret = device->spent_push_secret;
    row.logged_out = device->logged_out;
    Store__PushRow push = STORE__PUSH_ROW__INIT;
    if (device->push != NULL) {
        push.number = device->push->number;
        push.first = device->push->first;
        push.notified_upto = device->push->notified_upto;
        push.notified_ms = device->push->notified_ms;
        push.held_until_ms = device->push->held_until_ms;
        push.held_upto = device->push->held_upto;
        push.failures = device->push->failures;
        push.unseen = device->push->unseen;
        push.refusals = device->push->refusals;
        push.refused_since_ms = device->push->refused_since_ms;
        push.cleared_ms = device->push->cleared_ms;
        push.refilled_ms = device->push->refilled_ms;
        row.push = &push;
    }
    Store__LoginRow login = STORE__LOGIN_ROW__INIT;
    if (device->login != NULL) {
        login.unbound = device->login->unbound;
        login.jti = device->login->jti;
        login.issued_ms = device->login->issued_ms;
        login.until_ms = device->login->until_ms;
        login.bound_jti = device->login->bound_jti;
        row.login = &login;
    }
    store_key key;
    store_user_index(user, rows);
    store_key_device(&key, user->slot, user->id, device->id);
    store_rows_pack(rows, &key, &row, STORE_ROW_ONLY);
}

store_device *store_user_device(store_user *user, const char *id)
{
    assert(user->devices_loaded);
    for (size_t i = 0; i < user->n_devices; i++) {
        if (strcmp(user->devices[i].id, id) == 0) {
            return &user->devices[i];
        }
    }
    return NULL;
}

uint64_t store_user_highest_cursor(const store_user *user)
{
    uint64_t cursor = 0;
    for (size_t i = 0; i < user->n_devices; i++) {
        cursor = mesh_max(cursor, user->devices[i].cursor);
    }
    return cursor;
}

void store_user_record_login(store_device *device, const Mesh__Token *token)
{
    store_login *old = device->login != NULL ? device->login : login_new("", "");
    if (token->device[0] != '\0') {
        device->login = login_new(old->jti, token->jti);
        device->login->unbound = old->unbound;
        device->login->issued_ms = old->issued_ms;
        device->login->until_ms = old->until_ms;
    } else {
        device->login = login_new(token->jti, old->bound_jti);
        device->login->unbound = true;
        device->login->issued_ms = token->issued_ms;
        device->login->until_ms = token->until_ms;
    }
    free(old);
}

void store_user_unregister(store_user *user, store_device *device, store_rows *rows)
{
    store_key key;
    if (device->push != NULL) {
        free(device->push);
        device->push = NULL;
        user->n_push_devices--;
        store_key_target(&key, user->slot, user->id, device->id);
        store_rows_delete(rows, &key);
    }
}

static void drop_device(store_user *user, size_t i, store_rows *rows)
{
    store_key key;
    if (user->devices[i].seen_ms > user->seen_ms) { /* preserve the last seen time when the row is deleted */
        user->seen_ms = user->devices[i].seen_ms;
        store_user_save(user, rows);
    }
    if (user->n_push_devices > 0) {
        user->seen = user->devices[i].seen > user->seen ? user->devices[i].seen : user->seen;
        store_user_unregister(user, &user->devices[i], rows);
        store_user_save(user, rows);
    }
    store_key_device(&key, user->slot, user->id, user->devices[i].id);
    store_rows_delete(rows, &key);
    free(user->devices[i].login);
    user->n_devices--;
    memmove(user->devices + i, user->devices + i + 1, (user->n_devices - i) * sizeof *user->devices);
}

void store_user_drop_devices(store_user *user, store_rows *rows)
{
    assert(user->devices_loaded);
    while (user->n_devices > 0) {
        drop_device(user, user->n_devices - 1, rows);
    }
}

store_device *store_user_add_device(store_user *user, const char *id, store_rows *rows)
{
    assert(user->devices_loaded);
    if (user->n_devices >= STORE_DEVICES_MAX) {
        size_t oldest = 0;
        for (size_t i = 1; i < user->n_devices; i++) {
            if (user->devices[i].used_ms < user->devices[oldest].used_ms) {
                oldest = i;
            }
        }
        drop_device(user, oldest, rows);
    }
    grow_devices(user);
    size_t at = 0;
    while (at < user->n_devices && strcmp(user->devices[at].id, id) < 0) {
        at++;
    }
    memmove(user->devices + at + 1, user->devices + at, (user->n_devices - at) * sizeof *user->devices);
    user->n_devices++;
    user->devices[at] = (store_device){ 0 };
    assert(strlen(id) <= MESH_ID_MAX);
    memcpy(user->devices[at].id, id, strlen(id));
    return &user->devices[at];
}
