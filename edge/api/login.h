/* Password accounts (the setting cluster.accounts): sign-up, login, password change, logout and account deletion. Each
 * is a single HTTP request, such as POST /v1/account.login.
 *
 * The edge reads the password hash from the user's store, and a worker thread verifies the password
 * (edge/auth/password.h). The edge then issues a token or sends the change to the store.
 *
 * With `cluster.accounts = known`, sign-up is disabled. An API key with the required permission can set a user's
 * password without knowing the old one, even if the user has no password yet.
 *
 * Account IDs are converted to lower case. Older accounts whose IDs contain capitals are still found by their exact ID.
 *
 * POST /v1/account.code exchanges the one-time code of a login link for a token, even if accounts are disabled. The
 * code is signed like a token, so any edge can verify it. The user's store records that the code was used.
 *
 * To prevent user enumeration, a login for an unknown user also runs a password check, and fails in the same way as a
 * login with a wrong password. Only sign-up reveals that an ID is taken, which is unavoidable. */
#ifndef EDGE_LOGIN_H
#define EDGE_LOGIN_H

#include "edge/auth/password.h"
#include "edge/common/token_bucket.h"
#include "edge/session/ctx.h"
#include "mesh/base/buf.h"
#include "mesh/fairness/tenant_usage.h"

#define EDGE_LOGIN_MAX 64    /* maximum password requests in progress; further requests get FAULT_BUSY */
#define EDGE_LOGIN_TRIES 10  /* password attempts allowed per user before rate limiting starts */
#define EDGE_LOGIN_TRY_S 10  /* seconds between further attempts; faster attempts get FAULT_RATE_LIMITED */
#define EDGE_LOGIN_ROWS 4096 /* number of rate limit buckets; a hash of a user's ID selects two */
#define EDGE_LOGIN_TOKEN_MS (INT64_C(30) * 86400000) /* lifetime of an issued token */

#define EDGE_LOGIN_LOG_BURST 20 /* log lines about wrong passwords; after these, one per second */

typedef struct edge_logins {     /* state of all account requests; one instance per edge core */
    mesh_fair_queue *jobs;       /* tenants take turns */
    mesh_tenant_usage *requests; /* password requests in progress */
    uint32_t job_ms;             /* moving average of the duration of a password job */
    edge_token_bucket attempts[EDGE_LOGIN_ROWS];
    edge_token_bucket log_lines; /* for wrong passwords */
    uint64_t unlogged;           /* wrong passwords since the last log line */
} edge_logins;

void edge_login_init(edge_core *core, mesh_time now);
void edge_login_fini(edge_core *core);

/* How long a store remembers a used one-time code after the code has expired, to allow for clock skew. */
#define EDGE_LOGIN_CODE_MS 3600000

void edge_login_drop(edge_core *core, edge_session *s); /* frees the account request of s, if any */

/* ---- for the I/O layer ---- */
edge_password_job *edge_login_next(edge_core *core); /* the next job to run, which the caller then owns, or NULL */
/* Continues the account request that was waiting for this finished password job, and frees the job. */
void edge_login_job_done(edge_core *core, edge_password_job **job_p, mesh_time now, mesh_out *out);

#endif
