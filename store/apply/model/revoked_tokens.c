/* Maintains a user's list of revoked tokens, which is checked at every attach and stored in the user's row. */
#include "store/apply/model/revoked_tokens.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/version.h"

static bool is_same(const store_revoked *r, const char *device, const char *jti)
{
    return strcmp(r->device, device) == 0 && strcmp(r->jti, jti) == 0;
}

static const Mesh__Token unknown_token = MESH__TOKEN__INIT;

static bool names_token(const store_revoked *r, const Mesh__Token *token)
{
    return r->jti[0] != '\0' && strcmp(r->jti, token->jti) == 0;
}

static bool names_device(const store_revoked *r, const char *device)
{
    return r->device[0] != '\0' && strcmp(r->device, device) == 0;
}

static bool is_issued_by(const Mesh__Token *token, uint64_t ms)
{
    return ms > 0 && token->issued_ms <= ms;
}

uint64_t store_revoked_tokens_time(const store_user *user, const char *device, const Mesh__Token *token)
{
    token = token != NULL ? token : &unknown_token;
    const bool is_bare = token->jti[0] == '\0' && token->device[0] == '\0';
    const uint64_t until_ms = store_revoked_tokens_until(user, device != NULL ? device : token->device);
    uint64_t ms = is_issued_by(token, until_ms) ? until_ms : 0;
    for (size_t i = 0; i < user->n_revoked; i++) {
        const store_revoked *r = &user->revoked[i];
        if (names_token(r, token) || (is_bare && token->issued_ms < r->bare_before_ms)) {
            ms = mesh_max(ms, mesh_max(r->ms, 1)); /* a record applies whatever its time is */
        }
    }
    return ms;
}

bool store_revoked_tokens_contains(const store_user *user, const char *device, const Mesh__Token *token)
{
    return store_revoked_tokens_time(user, device, token) > 0;
}

bool store_revoked_tokens_logged_out(const store_user *user, const char *device, const Mesh__Token *token)
{
    token = token != NULL ? token : &unknown_token;
    device = device != NULL ? device : token->device;
    for (size_t i = 0; i < user->n_revoked; i++) {
        const store_revoked *r = &user->revoked[i];
        const bool is_named = r->device[0] != '\0' ? names_device(r, device) : names_token(r, token);
        if (is_named && is_issued_by(token, r->logged_out_ms)) {
            return true;
        }
    }
    return is_issued_by(token, user->logged_out_ms);
}

uint64_t store_revoked_tokens_until(const store_user *user, const char *device)
{
    uint64_t until_ms = user->revoked_ms;
    for (size_t i = 0; i < user->n_revoked; i++) {
        if (names_device(&user->revoked[i], device)) {
            until_ms = mesh_max(until_ms, user->revoked[i].ms);
        }
    }
    return until_ms;
}

static void add(store_user *user, const Store__RevokedRow *row)
{
    user->revoked = mesh_realloc(user->revoked, (user->n_revoked + 1) * sizeof *user->revoked);
    user->revoked[user->n_revoked++] = (store_revoked){ .device = mesh_strdup(row->device),
                                                        .jti = mesh_strdup(row->jti),
                                                        .ms = row->ms,
                                                        .by = mesh_strdup(row->by),
                                                        .until_ms = row->until_ms,
                                                        .bare_before_ms = row->bare_before_ms,
                                                        .logged_out_ms = row->logged_out_ms };
}

static void free_row(store_revoked *r)
{
    free(r->device);
    free(r->jti);
    free(r->by);
}

/* Removes the oldest revocation record to make space in the list. The record's tokens must stay revoked, so this
 * function revokes all of the user's tokens issued up to the record's time. Records of used one-time codes are skipped
 * unless `codes` is set. Returns false if there is no record to remove. */
static bool merge_oldest(store_user *user, bool codes)
{
    store_revoked *oldest = NULL;
    for (size_t i = 0; i < user->n_revoked; i++) {
        store_revoked *r = &user->revoked[i];
        if ((codes || r->by[0] == '\0') && (oldest == NULL || r->ms < oldest->ms)) {
            oldest = r;
        }
    }
    if (oldest == NULL) {
        return false;
    }
    user->revoked_ms = mesh_max(user->revoked_ms, oldest->ms);
    free_row(oldest);
    user->n_revoked--;
    memmove(oldest, oldest + 1, (size_t)(user->revoked + user->n_revoked - oldest) * sizeof *oldest);
    return true;
}

/* Drops expired records and adds the new one. Returns false if the list is full. */
static bool add_new(store_user *user, const Store__RevokedRow *row, uint64_t now_ms)
{
    size_t n = 0;
    for (size_t i = 0; i < user->n_revoked; i++) {
        store_revoked *r = &user->revoked[i];
        if (r->until_ms > 0 && r->until_ms < now_ms && r->device[0] == '\0') {
            free_row(r);
        } else {
            user->revoked[n++] = *r;
        }
    }
    user->n_revoked = n;
    if (n >= STORE_REVOKED_TOKENS_MAX && !merge_oldest(user, false) &&
        (row->by[0] != '\0' || !merge_oldest(user, true))) {
        return false;
    }
    add(user, row);
    return true;
}

/* Keeps the records of earlier logouts, because a device that was offline has not learned of its logout yet. */
static void revoke_all(store_user *user, uint64_t logged_out_ms, uint64_t now_ms)
{
    size_t n = 0;
    for (size_t i = 0; i < user->n_revoked; i++) {
        if (logged_out_ms == now_ms || user->revoked[i].logged_out_ms <= logged_out_ms) {
            free_row(&user->revoked[i]);
        } else {
            user->revoked[n++] = user->revoked[i];
        }
    }
    user->n_revoked = n;
    user->revoked_ms = now_ms;
    user->logged_out_ms = mesh_max(user->logged_out_ms, logged_out_ms);
}

/* Lets `row` take over from the device's earlier record, which then covers only its jti and can expire. Otherwise the
 * repeated logouts of one device would fill the list. */
static void supersede(store_user *user, Store__RevokedRow *row, uint64_t now_ms, uint32_t level)
{
    for (size_t i = 0; i < user->n_revoked; i++) {
        store_revoked *r = &user->revoked[i];
        if (!names_device(r, row->device)) {
            continue;
        }
        row->bare_before_ms = mesh_max(row->bare_before_ms, r->bare_before_ms);
        row->logged_out_ms = mesh_max(row->logged_out_ms, r->logged_out_ms);
        r->device[0] = '\0';
        if (level >= STORE_GROUP_LEVEL_V2_1) {
            r->logged_out_ms = 0; /* without its device, the record would log out every device that shares the token */
        }
        if (r->jti[0] == '\0') {
            r->until_ms = now_ms - 1; /* nothing is left */
        }
    }
}

/* 0 stands for a record that never expires. */
static uint64_t later_expiry(uint64_t a_ms, uint64_t b_ms)
{
    return a_ms == 0 || b_ms == 0 ? 0 : mesh_max(a_ms, b_ms);
}

void store_revoked_tokens_add(store_user *user, const Mesh__Revoke *revoke, const store_login *login,
                              uint64_t logged_out_ms, uint64_t now_ms, uint32_t level)
{
    if (revoke->device[0] == '\0' && revoke->jti[0] == '\0') {
        revoke_all(user, logged_out_ms, now_ms);
        return;
    }
    Store__RevokedRow row = STORE__REVOKED_ROW__INIT;
    row.device = revoke->device;
    row.jti = revoke->jti;
    row.ms = now_ms;
    row.until_ms = revoke->until_ms;
    row.logged_out_ms = logged_out_ms;
    if (login != NULL && login->unbound) {
        row.jti = login->jti;
        row.until_ms = login->until_ms;
        row.bare_before_ms = login->jti[0] == '\0' ? login->issued_ms + 1 : 0;
    }
    for (size_t i = 0; i < user->n_revoked; i++) {
        store_revoked *r = &user->revoked[i];
        if (is_same(r, row.device, row.jti)) {
            r->ms = now_ms;
            r->by[0] = '\0';
            r->bare_before_ms = mesh_max(r->bare_before_ms, row.bare_before_ms);
            r->logged_out_ms = mesh_max(r->logged_out_ms, row.logged_out_ms);
            if (level >= STORE_GROUP_LEVEL_V2_1) {
                r->until_ms = later_expiry(r->until_ms, row.until_ms);
            }
            return;
        }
    }
    supersede(user, &row, now_ms, level);
    (void)add_new(user, &row, now_ms); /* cannot fail: add_new always makes room for a revocation */
}

mesh_fault store_revoked_tokens_use(store_user *user, const Mesh__CodeUse *use, uint64_t now_ms)
{
    for (size_t i = 0; i < user->n_revoked; i++) {
        const store_revoked *r = &user->revoked[i];
        if (r->by[0] != '\0' && strcmp(r->jti, use->token->jti) == 0) {
            return strcmp(r->by, use->by) == 0 ? FAULT_NONE : FAULT_CONFLICT;
        }
    }
    if (store_revoked_tokens_contains(user, NULL, use->token)) {
        return FAULT_UNAUTHORIZED;
    }
    Store__RevokedRow row = STORE__REVOKED_ROW__INIT;
    row.jti = use->token->jti;
    row.ms = now_ms;
    row.by = use->by;
    row.until_ms = use->until_ms;
    return add_new(user, &row, now_ms) ? FAULT_NONE : FAULT_RATE_LIMITED;
}

void store_revoked_tokens_load(store_user *user, const Store__UserRow *row)
{
    user->revoked_ms = row->revoked_ms;
    user->logged_out_ms = row->logged_out_ms;
    for (size_t i = 0; i < row->n_revoked; i++) {
        add(user, row->revoked[i]);
    }
}

void store_revoked_tokens_put(const store_user *user, Store__UserRow *row, Store__RevokedRow *rows,
                              Store__RevokedRow **list)
{
    row->revoked_ms = user->revoked_ms;
    row->logged_out_ms = user->logged_out_ms;
    row->n_revoked = mesh_min(user->n_revoked, STORE_REVOKED_TOKENS_MAX);
    row->revoked = list;
    for (size_t i = 0; i < row->n_revoked; i++) {
        store__revoked_row__init(&rows[i]);
        rows[i].device = user->revoked[i].device;
        rows[i].jti = user->revoked[i].jti;
        rows[i].ms = user->revoked[i].ms;
        rows[i].by = user->revoked[i].by;
        rows[i].until_ms = user->revoked[i].until_ms;
        rows[i].bare_before_ms = user->revoked[i].bare_before_ms;
        rows[i].logged_out_ms = user->revoked[i].logged_out_ms;
        list[i] = &rows[i];
    }
}

void store_revoked_tokens_free(store_user *user)
{
    for (size_t i = 0; i < user->n_revoked; i++) {
        free_row(&user->revoked[i]);
    }
    free(user->revoked);
    user->revoked = NULL;
    user->n_revoked = 0;
}
