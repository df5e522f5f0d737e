/* edge/api/login.h: accounts with a password (cluster.accounts): to sign up, log in, change the password, log out and
 * delete the account. Each is an HTTP request of its own, POST /v1/account.login and so on.
 *
 *   the request -> the user's store tells the password's hash -> a job for the thread that compares
 * (edge/auth/password.h)
 *   -> a new token, or one more message to the store -> the answer
 *
 * With `cluster.accounts = known` nobody signs up.
 * An account's id is in lower case, whatever was typed. Accounts of before may have capitals, and are found by them.
 * The app's backend needs no old password, and may give a first one: it comes with an API key that has the right to.
 *
 * The one-time code of a link is exchanged for a token here, too, with accounts or without: POST /v1/account.code. It
 * is signed like a token, so any edge can read it, and the user's store remembers that it was used.
 *
 * What somebody without a token can ask never tells whether a user exists: of who does not, the password is compared,
 * too, and wrong. Only who signs up learns that an id is taken: there is no other way to choose one. */
#ifndef EDGE_LOGIN_H
#define EDGE_LOGIN_H

#include "edge/auth/password.h"
#include "edge/common/token_bucket.h"
#include "edge/session/ctx.h"
#include "mesh/buf.h"

#define EDGE_LOGIN_MAX 64    /* requests with a password at a time; beyond: FAULT_BUSY */
#define EDGE_LOGIN_TRIES 10  /* passwords for one user at once ... */
#define EDGE_LOGIN_TRY_S 10  /* ... and then one in so many seconds; beyond: FAULT_RATE_LIMITED */
#define EDGE_LOGIN_ROWS 4096 /* buckets of tries; users whose ids fall together share one */
#define EDGE_LOGIN_TOKEN_MS (INT64_C(30) * 86400000) /* how long a token lasts */

typedef struct edge_signins { /* the core's */
    TAILQ_HEAD(, edge_password_job) jobs;
    size_t n;         /* requests with a password */
    uint32_t each_ms; /* what a job took lately */
    edge_token_bucket tries[EDGE_LOGIN_ROWS];
} edge_signins;

void edge_login_init(edge_core *core, mesh_time now);
void edge_login_fini(edge_core *core);

#define EDGE_LOGIN_CODE_MS 3600000 /* a store remembers a used code for so long after its end: clocks differ */

void edge_login_drop(edge_core *core, edge_session *s); /* the session ends */

/* ---- for the shell ---- */
edge_password_job *edge_login_next(edge_core *core); /* yours; NULL: there is nothing to do */
/* It is done; takes the job. */
void edge_login_worked(edge_core *core, edge_password_job **job_p, mesh_time now, mesh_out *out);

#endif
