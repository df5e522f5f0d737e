/* Audit log for requests with an API key and for changes to the keys. */
#include "edge/api/api_audit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "edge/auth/request_types.h"
#include "edge/session/http_types.h"
#include "mesh/base/alloc.h"
#include "mesh/os/log.h"

struct edge_api_audit_record {
    char key[EDGE_API_KEY_NAME_MAX + 1];
    char user[MESH_QID_MAX + 1]; /* the user that the request acts as; truncated if too long */
    char action[32];
    char on[MESH_USER_ID_MAX + 1]; /* target chat or user; empty if there is none */
    bool routine;                  /* if true, the request is logged only when it is denied (status 403) */
};

void edge_api_audit_begin(edge_session *s, const edge_api_key *key, const edge_json_as *as, mesh_slice type,
                          const Client__Request *request)
{
    struct edge_api_audit_record *d = mesh_alloc(sizeof *d);
    const char *user = as->user != NULL ? as->user : key->user;
    bool itself = strcmp(user, key->user) == 0;
    const edge_request_type *row = edge_request_types_get(request->body_case);
    bool routine = row->request_class == EDGE_REQUEST_READ ? (row->flags & EDGE_REQUEST_AUDIT_ALWAYS) == 0
                                                           : (row->flags & EDGE_REQUEST_AUDIT_AS_READ) != 0;
    d->routine = itself && routine && (key->rights & EDGE_RIGHT_ADMIN) == 0;
    memcpy(d->key, key->name, sizeof d->key);
    (void)snprintf(d->user, sizeof d->user, "%s/%s", as->tenant != NULL ? as->tenant : key->tenant, user);
    (void)snprintf(d->action, sizeof d->action, "%.*s", (int)type.size, (const char *)type.data);
    (void)snprintf(d->on, sizeof d->on, "%s", edge_json_target_id(request));
    s->web->audit = d;
}

void edge_api_audit_end(edge_session *s, unsigned status)
{
    struct edge_api_audit_record *d = s->web->audit;
    if (d == NULL) {
        return;
    }
    if (!d->routine || status == 403) {
        (void)mesh_log_audit(STDERR_FILENO, "by=key:%s as=%s action=%s on=%s result=%u", d->key, d->user, d->action,
                             d->on, status);
    }
    free(d);
    s->web->audit = NULL;
}

/* ---- key changes ---- */

static void write_key(const edge_api_key *key, const char *action)
{
    mesh_buf rights = { 0 };
    edge_permissions_print(key->rights, &rights);
    (void)mesh_log_audit(STDERR_FILENO, "by=file action=%s on=key:%s as=%s/%s rights=%.*s", action, key->name,
                         key->tenant, key->user, (int)rights.size, (const char *)rights.data);
    mesh_buf_fini(&rights);
}

static bool is_same(const edge_api_key *a, const edge_api_key *b)
{
    return a->rights == b->rights && strcmp(a->tenant, b->tenant) == 0 && strcmp(a->user, b->user) == 0 &&
           memcmp(a->hash, b->hash, sizeof a->hash) == 0;
}

void edge_api_audit_keys(const edge_api_keys *before, const edge_api_keys *now)
{
    for (size_t i = 0; i < now->n; i++) {
        const edge_api_key *old = edge_api_keys_named(before, now->all[i].name);
        if (old == NULL || !is_same(old, &now->all[i])) {
            write_key(&now->all[i], "key-accepted");
        }
    }
    for (size_t i = 0; i < before->n; i++) {
        if (edge_api_keys_named(now, before->all[i].name) == NULL) {
            write_key(&before->all[i], "key-gone");
        }
    }
}
