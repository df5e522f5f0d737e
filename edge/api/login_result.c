/* The later steps of account requests: handles store responses and password verification results, and issues tokens. */
#include "edge/api/login_priv.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "edge/codec/json.h"
#include "edge/handler/app_user.h"
#include "edge/handler/moderation.h"
#include "edge/limit/suspension.h"
#include "edge/session/core_state.h"
#include "edge/session/user_ban.h"
#include "mesh/base/alloc.h"
#include "mesh/msg/content_check.h"
#include "mesh/os/log.h"
#include "mesh/wire/fault.h"

/* ---- passwords ---- */

static void take_account(struct edge_login_request *in, const Mesh__Account *account)
{
    in->exists = account->password[0] != '\0';
    in->revoked_ms = (mesh_ms)account->revoked_ms;
    in->guest = account->guest;
    in->banned = account->ban != NULL;
    in->banned_until_ms = in->banned ? account->ban->until_ms : 0;
    if (in->exists) {
        free(in->name);
        in->name = mesh_strdup(mesh_content_name(account->name, MESH_USER_NAME_MAX) ? account->name : "");
    }
    const char *hash = in->exists ? account->password : EDGE_PASSWORD_DUMMY_HASH;
    (void)snprintf(in->hash, sizeof in->hash, "%s", hash);
}

static void put_job(edge_core *core, edge_session *s)
{
    struct edge_login_request *in = s->web->login;
    in->job_started = true;
    bool makes = in->kind == CLIENT__REQUEST__BODY_ACCOUNT_CREATE && !in->exists;
    edge_password_job *job = mesh_alloc(sizeof *job);
    job->session = s->id;
    job->password = makes || in->resets ? NULL : mesh_strdup(in->password);
    const char *fresh = makes ? in->password : in->new_password;
    job->new_password = fresh != NULL ? mesh_strdup(fresh) : NULL;
    memcpy(job->hash, in->hash, sizeof job->hash);
    const mesh_fair_owner owner = mesh_fair_queue_owner(s->user, "");
    job->tenant = owner.tenant;
    mesh_fair_queue_add(core->logins->jobs, &job->share, owner, job);
    mesh_fair_queue_set(&job->share, MESH_FAIR_WAITING);
}

/* Handles the result of an account query. The first query uses the lower-case ID. If the client typed capitals, a
 * second query uses the ID as typed, because older accounts may have capitals. The second query is sent even if the
 * first one found an account, so that the response time does not reveal which account exists. */
static void on_account(const edge_ctx *ctx, const Mesh__Account *account)
{
    edge_session *s = ctx->session;
    struct edge_login_request *in = s->web->login;
    if (in->typed_id == NULL) {
        take_account(in, account);
        put_job(ctx->core, s);
    } else if (!in->typed_id_queried) {
        in->typed_id_queried = true;
        take_account(in, account);
        edge_login_read_account(ctx, in->typed_id);
    } else {
        if (account->password[0] != '\0') {
            take_account(in, account);
            free(s->user);
            s->user = in->typed_id;
            in->typed_id = NULL;
        }
        put_job(ctx->core, s);
    }
}

edge_password_job *edge_login_next(edge_core *core)
{
    edge_password_job *job = mesh_fair_queue_next(core->logins->jobs);
    if (job != NULL) {
        mesh_fair_queue_set(&job->share, MESH_FAIR_RUNNING); /* uses the tenant's turn */
        mesh_fair_queue_remove(core->logins->jobs, &job->share);
    }
    return job;
}

/* ---- results ---- */

/* Copies the restrictions of a one-time code into the token that is issued for it. The token gets the code's issue time
 * (iat), so any revocation after the code was issued also applies to the token. The token's ID (jti) is derived from
 * the code's ID. If the code is exchanged again after a logout, the new token therefore has the same, revoked ID. */
static void inherit_from_code(edge_jwt_claims *claims, const edge_jwt_claims *code)
{
    char digest[EDGE_LOGIN_DIGEST];
    edge_login_digest(code->user, code->jti, digest);
    (void)snprintf(claims->jti, sizeof claims->jti, EDGE_SESSION_CODE_JTI "%s", digest);
    claims->issued_ms = code->issued_ms;
    claims->rights = code->rights;
    claims->guest = code->guest;
    claims->app = code->app;
}

/* Returns the Token.account for the password hash that the request has verified or created. */
static uint64_t account_of(const edge_ctx *ctx)
{
    return mesh_id_hash(mesh_conf_hash_key(ctx->core->conf), ctx->session->web->login->hash);
}

static void issue_token(const edge_ctx *ctx, uint64_t bound_to)
{
    edge_session *s = ctx->session;
    const struct edge_login_request *in = s->web->login;
    edge_jwt_claims claims = { .account = bound_to, .guest = in->guest };
    const char *bare = mesh_qid_bare(s->user);
    /* Give the token an issue time after the user's last revocation, even if the store's clock is ahead of this edge's.
     * Otherwise the new token would count as revoked. The margin of 2 ms allows for 1 ms of rounding. */
    claims.issued_ms = ctx->turn->now.wall > in->revoked_ms + 2 ? ctx->turn->now.wall : in->revoked_ms + 2;
    claims.exp_ms = claims.issued_ms + EDGE_LOGIN_TOKEN_MS;
    (void)snprintf(claims.user, sizeof claims.user, "%s", bare);
    (void)snprintf(claims.tenant, sizeof claims.tenant, "%.*s", (int)(bare - s->user - 1), s->user);
    (void)snprintf(claims.name, sizeof claims.name, "%s", in->name != NULL ? in->name : "");
    (void)snprintf(claims.device, sizeof claims.device, "%s", in->device);
    (void)snprintf(claims.jti, sizeof claims.jti, "%016llx%016llx",
                   (unsigned long long)mesh_rand_next(&ctx->core->rand),
                   (unsigned long long)mesh_rand_next(&ctx->core->rand));
    if (in->kind == CLIENT__REQUEST__BODY_ACCOUNT_CODE) {
        inherit_from_code(&claims, &in->code);
    }
    Client__Account account = CLIENT__ACCOUNT__INIT;
    account.user = claims.user;
    account.token = edge_jwt_sign(edge_jwt_keys_own(ctx->core->keys), &claims);
    account.until_ms = (uint64_t)claims.exp_ms;
    Client__Event event = CLIENT__EVENT__INIT;
    event.body_case = CLIENT__EVENT__BODY_ACCOUNT;
    event.account = &account;
    edge_session_put(ctx->turn, ctx->core, s, &event);
    edge_password_wipe(&account.token);
}

static bool is_sign_up_or_login(const struct edge_login_request *in)
{
    return in->kind == CLIENT__REQUEST__BODY_ACCOUNT_CREATE || in->kind == CLIENT__REQUEST__BODY_ACCOUNT_LOGIN;
}

static void refuse(const edge_ctx *ctx)
{
    if (ctx->session->web->login->kind == CLIENT__REQUEST__BODY_ACCOUNT_CODE) {
        edge_ctx_error(ctx, FAULT_CONFLICT, "code: this login link has already been used");
        return;
    }
    if (ctx->session->web->login->resets) {
        edge_ctx_error(ctx, FAULT_CONFLICT, "The password was changed by a concurrent request.");
        return;
    }
    bool makes = ctx->session->web->login->kind == CLIENT__REQUEST__BODY_ACCOUNT_CREATE;
    /* True if the client is already authenticated, which is the case for every request except sign-up and login. */
    bool known = !is_sign_up_or_login(ctx->session->web->login);
    edge_ctx_error(ctx,
                   makes   ? FAULT_CONFLICT
                   : known ? FAULT_DENIED
                           : FAULT_UNAUTHORIZED,
                   makes   ? "This user name is taken."
                   : known ? "The password is incorrect."
                           : "The user name or password is incorrect.");
}

/* An ID without an account is left out, because users sometimes type their password into the wrong field. */
static void log_wrong_password(const edge_ctx *ctx)
{
    edge_logins *logins = ctx->core->logins;
    uint32_t after_ms;
    if (!edge_token_bucket_take(&logins->log_lines, 1, EDGE_LOGIN_LOG_BURST, EDGE_TOKEN_BUCKET_REQUEST,
                                ctx->turn->now.mono, &after_ms)) {
        logins->unlogged++;
        return;
    }
    const bool exists = ctx->session->web->login->exists;
    mesh_log(MESH_WARN, "password_refused", "user=%s reason=%s unlogged=%" PRIu64, exists ? ctx->session->user : "",
             exists ? "wrong_password" : "no_account", logins->unlogged);
    logins->unlogged = 0;
}

static void create_account(const edge_ctx *ctx, char *hash)
{
    struct edge_login_request *in = ctx->session->web->login;
    Mesh__UserAdd add = MESH__USER_ADD__INIT;
    add.user = ctx->session->user;
    add.name = in->name;
    add.password = hash;
    (void)snprintf(in->hash, sizeof in->hash, "%s", hash);
    MESH_MSG(msg, USER_ADD, user_add, &add);
    edge_moderation_submit_profile(ctx, &msg, edge_login_on_response);
}

/* Sets the first password of a user that the backend created. */
static void set_first_password(const edge_ctx *ctx, char *hash)
{
    Mesh__UserAdd add = MESH__USER_ADD__INIT;
    add.user = ctx->session->user;
    add.password = hash;
    MESH_MSG(msg, USER_PUT, user_put, &add);
    edge_login_send(ctx, ctx->session->user, &msg, MESH__MSG__BODY_DONE);
}

static void change_account(const edge_ctx *ctx, char *hash)
{
    Mesh__Revoke revoke = MESH__REVOKE__INIT;
    revoke.user = ctx->session->user;
    revoke.was = ctx->session->web->login->hash;
    revoke.password = hash;
    revoke.gone = ctx->session->web->login->kind == CLIENT__REQUEST__BODY_ACCOUNT_DELETE;
    MESH_MSG(msg, REVOKE, revoke, &revoke);
    edge_login_send(ctx, ctx->session->user, &msg, MESH__MSG__BODY_DONE);
}

void edge_login_job_done(edge_core *core, edge_password_job **job_p, mesh_time now, mesh_out *out)
{
    edge_password_job *job = *job_p;
    const mesh_turn turn = { now, out, core->arena };
    mesh_arena_reset(core->arena);
    edge_session *s = edge_session_find(core, job->session);
    core->logins->job_ms = (3 * core->logins->job_ms + job->took_ms) / 4 + 1;
    if (s != NULL && s->state == EDGE_SINGLE_REQUEST) { /* Continue only if the client is still connected. */
        const edge_ctx ctx = { &turn, core, s, EDGE_JSON_CALL_ID };
        const struct edge_login_request *in = s->web->login;
        if (job->out_of_memory) {
            edge_ctx_error(&ctx, FAULT_BUSY, NULL);
        } else if (in->resets && !in->exists && in->kind == CLIENT__REQUEST__BODY_ACCOUNT_DELETE) {
            edge_ctx_error(&ctx, FAULT_NOT_FOUND, "This user has no account.");
        } else if (in->resets && !in->exists && job->matches) {
            set_first_password(&ctx, job->new_hash);
        } else if (!job->matches || (!in->exists && in->kind != CLIENT__REQUEST__BODY_ACCOUNT_CREATE)) {
            log_wrong_password(&ctx);
            refuse(&ctx);
        } else if (is_sign_up_or_login(in) && edge_suspension_covers(core, s->user)) {
            (void)edge_suspension_rejects(&ctx, s->user);
        } else if (is_sign_up_or_login(in) && in->banned) {
            /* Report the ban only after the password has been verified, so that only the account's owner learns of
             * it. */
            edge_ctx_error(&ctx, FAULT_BANNED, edge_user_ban_message(turn.arena, in->banned_until_ms));
        } else if (is_sign_up_or_login(in) && edge_app_user_needs_claim(core, s->user)) {
            /* Reject the login, because this user ID is reserved for an API key, even if the account was created before
             * the key. */
            refuse(&ctx);
        } else if (in->kind == CLIENT__REQUEST__BODY_ACCOUNT_CREATE && !in->exists &&
                   /* Reject a sign-up with the user ID of an API key, even if the key has not been used yet. */
                   edge_api_keys_have_user(&core->api_keys, s->user, true)) {
            refuse(&ctx);
        } else if (in->kind == CLIENT__REQUEST__BODY_ACCOUNT_CREATE && !in->exists) {
            create_account(&ctx, job->new_hash);
            /* The account already exists and the password is correct, so log the user in. This also covers a
             * repeated sign-up. */
        } else if (is_sign_up_or_login(in)) {
            issue_token(&ctx, account_of(&ctx));
        } else {
            change_account(&ctx, job->new_hash);
        }
    }
    mesh_tenant_usage_remove(core->logins->requests, job->tenant, 1);
    edge_password_free(job);
    *job_p = NULL;
}

bool edge_login_on_response(const edge_ctx *ctx, const Mesh__Msg *answer, mesh_slice saved)
{
    (void)saved;
    const struct edge_login_request *in = ctx->session->web->login;
    bool fault = answer->body_case == MESH__MSG__BODY_FAULT;
    if (in != NULL && fault && answer->fault->code == FAULT_CONFLICT) {
        refuse(ctx);
    } else if (fault) {
        return false;
    } else if (answer->body_case == MESH__MSG__BODY_ACCOUNT) {
        on_account(ctx, answer->account);
    } else if (in != NULL &&
               (in->kind == CLIENT__REQUEST__BODY_ACCOUNT_CREATE || in->kind == CLIENT__REQUEST__BODY_ACCOUNT_CODE)) {
        issue_token(ctx, in->kind == CLIENT__REQUEST__BODY_ACCOUNT_CODE ? answer->done->account : account_of(ctx));
    } else {
        edge_ctx_done(ctx);
    }
    return true;
}
