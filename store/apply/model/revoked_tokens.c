/* Maintains a user's list of revoked tokens, which is checked at every attach and stored in the user's row. */
#include "store/apply/model/revoked_tokens.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"

static bool is_same(const store_revoked *r, const char *device, const char *jti)
{
    return strcmp(r->device, device) == 0 && strcmp(r->jti, jti) == 0;
}

bool store_revoked_tokens_contains(const store_user *user, const char *device, const Mesh__Token *token)
{
    uint64_t issued_ms = token != NULL ? token->issued_ms : 0;
    const char *jti = token != NULL ? token->jti : "";
    uint64_t until_ms = user->revoked_ms;
    device = device == NULL && token != NULL && token->device[0] != '\0' ? token->device : device;
    for (size_t i = 0; i < user->n_revoked; i++) {
        const store_revoked *r = &user->revoked[i];
        if (r->jti[0] != '\0' && strcmp(r->jti, jti) == 0) {
            return true;
        }
        if (r->jti[0] == '\0' && device != NULL && strcmp(r->device, device) == 0) {
            until_ms = mesh_max(until_ms, r->ms);
        }
    }
    return until_ms > 0 && issued_ms <= until_ms;
}

uint64_t store_revoked_tokens_until(const store_user *user, const char *device)
{
    uint64_t until_ms = user->revoked_ms;
    for (size_t i = 0; i < user->n_revoked; i++) {
        const store_revoked *r = &user->revoked[i];
        until_ms = r->jti[0] == '\0' && strcmp(r->device, device) == 0 ? mesh_max(until_ms, r->ms) : until_ms;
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
                                                        .until_ms = row->until_ms };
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
        if (r->until_ms > 0 && r->until_ms < now_ms) {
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

void store_revoked_tokens_add(store_user *user, const Mesh__Revoke *revoke, uint64_t now_ms)
{
    if (revoke->device[0] == '\0' && revoke->jti[0] == '\0') {
        store_revoked_tokens_free(user);
        user->revoked_ms = now_ms;
        return;
    }
    for (size_t i = 0; i < user->n_revoked; i++) {
        if (is_same(&user->revoked[i], revoke->device, revoke->jti)) {
            user->revoked[i].ms = now_ms;
            user->revoked[i].by[0] = '\0';
            return;
        }
    }
    Store__RevokedRow row = STORE__REVOKED_ROW__INIT;
    row.device = revoke->device;
    row.jti = revoke->jti;
    row.ms = now_ms;
    row.until_ms = revoke->until_ms;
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
    for (size_t i = 0; i < row->n_revoked; i++) {
        add(user, row->revoked[i]);
    }
}

void store_revoked_tokens_put(const store_user *user, Store__UserRow *row, Store__RevokedRow *rows,
                              Store__RevokedRow **list)
{
    row->revoked_ms = user->revoked_ms;
    row->n_revoked = mesh_min(user->n_revoked, STORE_REVOKED_TOKENS_MAX);
    row->revoked = list;
    for (size_t i = 0; i < row->n_revoked; i++) {
        store__revoked_row__init(&rows[i]);
        rows[i].device = user->revoked[i].device;
        rows[i].jti = user->revoked[i].jti;
        rows[i].ms = user->revoked[i].ms;
        rows[i].by = user->revoked[i].by;
        rows[i].until_ms = user->revoked[i].until_ms;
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
