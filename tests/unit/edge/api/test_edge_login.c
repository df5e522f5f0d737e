/* Tests account requests in the edge core: requests to the store, and rate limiting of logins. No password is actually
 * hashed. */
#include "edge/api/login.h"
#include "edge/auth/api_keys.h"
#include "edge/auth/jwt.h"
#include "edge/core/api_request.h"
#include "edge/session/core_state.h"
#include "mesh/msg/tenant_table.h"
#include "tests/fixtures/edge/edge.h"

static void call(world *w, uint64_t caller, const char *type, const char *body)
{
    edge_api_request c = { .caller = caller, .name = text(type), .body = text(body) };
    assert_int_equal(edge_api_request_take(w->core, &c, w->now, w->out), MESH_OK);
}

static void log_in(world *w, uint64_t caller, const char *user)
{
    char body[200];
    (void)snprintf(body, sizeof body, "{\"user\":\"%s\",\"password\":\"long enough\",\"device\":\"phone\"}", user);
    call(w, caller, "account.login", body);
}

static char *reply_of(world *w, uint64_t caller, unsigned status)
{
    edge_reply reply;
    assert_true(edge_api_request_next(w->core, w->now, w->out, &reply));
    mesh_buf_put(&reply.body, "", 1);
    assert_int_equal(reply.caller, caller);
    assert_int_equal(reply.status, status);
    return (char *)reply.body.data;
}

static void expect_reply(world *w, uint64_t caller, unsigned status, const char *part)
{
    char *body = reply_of(w, caller, status);
    assert_non_null(strstr(body, part));
    free(body);
}

/* Responds as the store with this password hash. An empty hash means that the account does not exist. */
static void respond_with_account(world *w, const Mesh__Msg *ask, const char *hash)
{
    Mesh__Account account = MESH__ACCOUNT__INIT;
    account.password = (char *)(uintptr_t)hash;
    MESH_MSG(msg, ACCOUNT, account, &account);
    answer(w, ROUTER1, ask->corr, &msg);
}

static edge_password_job *job_for(world *w, const char *hash)
{
    respond_with_account(w, edge_only(w, ROUTER1, MESH__MSG__BODY_ACCOUNT_ASK), hash);
    edge_password_job *job = edge_login_next(w->core);
    assert_non_null(job);
    return job;
}

static void finish_job(world *w, edge_password_job *job, bool good)
{
    job->matches = good;
    edge_login_job_done(w->core, &job, w->now, w->out);
    edge_collect(w);
}

/* Completes the password job with a match. The resulting mesh message stays queued, so that the caller can read it with
 * edge_only. */
static void finish_job_ok(world *w, edge_password_job *job)
{
    job->matches = true;
    strcpy(job->new_hash, "new hash");
    edge_login_job_done(w->core, &job, w->now, w->out);
}

static void enable_accounts(world *w)
{
    assert_int_equal(mesh_conf_set(w->conf, "cluster.accounts", "on"), MESH_OK);
}

EDGE_TEST(unknown_user_gets_the_same_error_as_a_wrong_password)
{
    world *w = *state;
    enable_accounts(w);
    log_in(w, 1, "alice");
    finish_job(w, job_for(w, "a hash"), false);
    char *wrong = reply_of(w, 1, 401);
    log_in(w, 2, "nobody");
    edge_password_job *job = job_for(w, "");
    assert_string_equal(job->hash, EDGE_PASSWORD_DUMMY_HASH);
    assert_string_equal(job->password, "long enough");
    /* An unknown user's password is checked against a dummy hash. The login must fail even if that check succeeds. */
    finish_job(w, job, true);
    char *nobody = reply_of(w, 2, 401);
    assert_string_equal(wrong, nobody);
    free(wrong);
    free(nobody);
    assert_int_equal(edge_core_sessions(w->core), 0);
}

static void guess(world *w, uint64_t caller)
{
    char user[16];
    (void)snprintf(user, sizeof user, "user-%d", (int)caller);
    log_in(w, caller, user);
    finish_job(w, job_for(w, "a hash"), false);
    free(reply_of(w, caller, 401));
}

EDGE_TEST(log_of_wrong_passwords_is_rate_limited)
{
    world *w = *state;
    enable_accounts(w);
    for (uint64_t caller = 1; caller <= EDGE_LOGIN_LOG_BURST + 3; caller++) {
        guess(w, caller);
    }
    assert_int_equal(w->core->logins->unlogged, 3);
    w->now.mono += 1000;
    guess(w, 100);
    assert_int_equal(w->core->logins->unlogged, 0);
}

/* Returns the claims of the token in the caller's response. */
static edge_jwt_claims claims_of(world *w, uint64_t caller)
{
    char *body = reply_of(w, caller, 200);
    char *token = strstr(body, "\"token\":\"") + 9;
    *strchr(token, '"') = '\0';
    edge_jwt_claims claims;
    edge_jwt_reason reason;
    edge_jwt_keys *keys = edge_jwt_keys_of_text(world_key);
    const edge_jwt_rules rules = { .keys = keys, .audience = "parley", .issuer = "", .skew_s = 60 };
    assert_int_equal(edge_jwt_check(&rules, token, w->now.wall, &claims, &reason), MESH_OK);
    edge_jwt_keys_destroy(&keys);
    free(body);
    return claims;
}

EDGE_TEST(login_token_is_bound_to_the_device)
{
    world *w = *state;
    enable_accounts(w);
    log_in(w, 1, "alice");
    finish_job(w, job_for(w, "a hash"), true);
    edge_jwt_claims claims = claims_of(w, 1);
    assert_string_equal(claims.user, "alice");
    assert_string_equal(claims.device, "phone");
    assert_true(claims.issued_ms >= w->now.wall - 1);
}

/* A login as "Alice" looks up two accounts, alice and Alice. Responds to these lookups with the password hashes `lower`
 * and `typed`, and returns the resulting password job. */
static edge_password_job *job_for_both(world *w, const char *lower, const char *typed)
{
    const Mesh__Msg *ask = edge_only(w, ROUTER1, MESH__MSG__BODY_ACCOUNT_ASK);
    assert_string_equal(ask->account_ask->user, "default/alice");
    respond_with_account(w, ask, lower);
    assert_null(edge_login_next(w->core));
    ask = edge_only(w, ROUTER1, MESH__MSG__BODY_ACCOUNT_ASK);
    assert_string_equal(ask->account_ask->user, "default/Alice");
    respond_with_account(w, ask, typed);
    edge_password_job *job = edge_login_next(w->core);
    assert_non_null(job);
    return job;
}

EDGE_TEST(capitalized_user_id_maps_to_the_lowercase_account)
{
    world *w = *state;
    enable_accounts(w);
    log_in(w, 1, "Alice");
    edge_password_job *job = job_for_both(w, "a hash", "");
    assert_string_equal(job->hash, "a hash");
    finish_job(w, job, true);
    assert_string_equal(claims_of(w, 1).user, "alice");

    call(w, 2, "account.create", "{\"user\":\"Alice\",\"password\":\"long enough\"}");
    finish_job_ok(w, job_for_both(w, "", ""));
    const Mesh__Msg *add = edge_only(w, ROUTER1, MESH__MSG__BODY_USER_ADD);
    assert_string_equal(add->user_add->user, "default/alice");
    done(w, add->corr);
    assert_string_equal(claims_of(w, 2).user, "alice");
}

EDGE_TEST(existing_account_with_capitals_keeps_its_id)
{
    world *w = *state;
    enable_accounts(w);
    log_in(w, 1, "Alice");
    edge_password_job *job = job_for_both(w, "another hash", "a hash");
    assert_string_equal(job->hash, "a hash");
    finish_job(w, job, true);
    assert_string_equal(claims_of(w, 1).user, "Alice");
}

/* The store has revoked all tokens issued up to a time that is ahead of the edge's clock. If the edge used its own
 * clock for the new token's issue time, the token would already be revoked. */
EDGE_TEST(new_token_is_issued_after_the_revocation_time)
{
    world *w = *state;
    enable_accounts(w);
    Mesh__Account account = MESH__ACCOUNT__INIT;
    account.password = (char *)(uintptr_t) "a hash";
    account.revoked_ms = (uint64_t)w->now.wall + 700;
    MESH_MSG(msg, ACCOUNT, account, &account);
    log_in(w, 1, "alice");
    answer(w, ROUTER1, edge_only(w, ROUTER1, MESH__MSG__BODY_ACCOUNT_ASK)->corr, &msg);
    finish_job(w, edge_login_next(w->core), true);
    assert_true(claims_of(w, 1).issued_ms > (mesh_ms)account.revoked_ms);
}

EDGE_TEST(concurrent_logins_are_limited)
{
    world *w = *state;
    char name[16];
    enable_accounts(w);
    for (unsigned i = 0; i < EDGE_LOGIN_MAX; i++) {
        (void)snprintf(name, sizeof name, "user%u", i);
        log_in(w, i + 1, name);
    }
    log_in(w, 1000, "late");
    expect_reply(w, 1000, 503, "\"after_ms\"");
    for (unsigned i = 0; i < EDGE_LOGIN_MAX; i++) { /* disconnected callers free their capacity */
        edge_api_request_gone(w->core, i + 1, w->now, w->out);
    }
    edge_collect(w);
    assert_mesh_idle(w);
    log_in(w, 1001, "later");
    finish_job(w, job_for(w, "a hash"), true);
    expect_reply(w, 1001, 200, "\"token\"");
}

EDGE_TEST(login_is_rate_limited_after_failed_attempts)
{
    world *w = *state;
    enable_accounts(w);
    for (unsigned i = 0; i < EDGE_LOGIN_TRIES; i++) {
        log_in(w, i + 1, "alice");
        finish_job(w, job_for(w, "a hash"), false);
        expect_reply(w, i + 1, 401, "unauthorized");
    }
    log_in(w, 100, "alice");
    expect_reply(w, 100, 429, "rate_limited");
    advance_clock(w, EDGE_LOGIN_TRY_S * 1000);
    edge_collect(w);
    assert_mesh_idle(w);
    log_in(w, 101, "alice");
    finish_job(w, job_for(w, "a hash"), true);
    expect_reply(w, 101, 200, "\"token\"");
}

static uint64_t first_bucket(const world *w, const char *qid)
{
    return mesh_id_hash(mesh_conf_hash_key(w->conf), qid) % (EDGE_LOGIN_ROWS / 2);
}

EDGE_TEST(guesses_do_not_lock_out_a_user_who_shares_a_bucket)
{
    world *w = *state;
    char other[32];
    unsigned n = 0;
    do {
        (void)snprintf(other, sizeof other, "default/u%u", n++);
    } while (first_bucket(w, other) != first_bucket(w, "default/alice"));
    enable_accounts(w);
    for (unsigned i = 0; i < 2 * EDGE_LOGIN_TRIES; i++) {
        log_in(w, i + 1, i < EDGE_LOGIN_TRIES ? "alice" : mesh_qid_bare(other));
        finish_job(w, job_for(w, "a hash"), false);
        expect_reply(w, i + 1, 401, "unauthorized");
    }
    log_in(w, 100, mesh_qid_bare(other));
    expect_reply(w, 100, 429, "rate_limited");
}

/* The client disconnects while its password is being verified. */
EDGE_TEST(disconnect_during_login_leaves_no_session)
{
    world *w = *state;
    enable_accounts(w);
    log_in(w, 1, "alice");
    edge_password_job *job = job_for(w, "a hash");
    edge_api_request_gone(w->core, 1, w->now, w->out);
    finish_job(w, job, true);
    assert_int_equal(edge_core_sessions(w->core), 0);
    assert_null(edge_login_next(w->core));
}

EDGE_TEST(login_is_unsupported_if_accounts_are_off)
{
    world *w = *state;
    log_in(w, 1, "alice");
    expect_reply(w, 1, 501, "Accounts are not enabled");
    call(w, 2, "account.logout", "{}");
    expect_reply(w, 2, 401, "no token");
}

/* Sends a request with an API key, and responds as the store to the edge's user lookup. `came` says whether the user is
 * registered. */
static void by_key(world *w, uint64_t caller, const char *type, const char *body, bool came)
{
    edge_api_keys keys = { .n = 1 };
    edge_api_key *key = &keys.all[0];
    *key = (edge_api_key){ .name = "backend", .tenant = "default", .user = "app", .created = "2026-01-31" };
    assert_true(edge_permissions_parse("users,as", &key->rights));
    char secret[EDGE_API_KEY_MAX + 1];
    edge_api_key_generate(key, secret);
    edge_core_set_api_keys(w->core, &keys);
    edge_api_request c = { .caller = caller, .name = text(type), .body = text(body), .token = text(secret) };
    assert_int_equal(edge_api_request_take(w->core, &c, w->now, w->out), MESH_OK);
    Mesh__BlockList list = MESH__BLOCK_LIST__INIT;
    list.registered = came;
    MESH_MSG(msg, BLOCK_LIST, block_list, &list);
    answer(w, ROUTER1, edge_only(w, ROUTER1, MESH__MSG__BODY_BLOCKS)->corr, &msg);
}

EDGE_TEST(api_key_request_needs_no_old_password)
{
    world *w = *state;
    enable_accounts(w);
    by_key(w, 1, "account.password", "{\"as\":\"ann\",\"new_password\":\"long enough\"}", true);
    edge_password_job *job = job_for(w, "a hash");
    assert_null(job->password);
    assert_string_equal(job->new_password, "long enough");
    finish_job_ok(w, job);
    const Mesh__Revoke *revoke = edge_only(w, ROUTER1, MESH__MSG__BODY_REVOKE)->revoke;
    assert_string_equal(revoke->user, "default/ann");
    assert_string_equal(revoke->was, "a hash");
    assert_string_equal(revoke->password, "new hash");

    by_key(w, 2, "account.password", "{\"as\":\"bob\",\"new_password\":\"a first one\"}", true);
    finish_job_ok(w, job_for(w, ""));
    const Mesh__Msg *put = edge_only(w, ROUTER1, MESH__MSG__BODY_USER_PUT);
    assert_string_equal(put->user_put->user, "default/bob");
    assert_string_equal(put->user_put->password, "new hash");
    done(w, put->corr);
    expect_reply(w, 2, 200, "done");

    by_key(w, 3, "account.delete", "{\"as\":\"cyd\"}", true);
    finish_job_ok(w, job_for(w, "a hash"));
    assert_true(edge_only(w, ROUTER1, MESH__MSG__BODY_REVOKE)->revoke->gone);
}

/* A backend that asks users for their old password can have the server verify it. */
EDGE_TEST(password_in_an_api_key_request_is_verified)
{
    world *w = *state;
    enable_accounts(w);
    by_key(w, 1, "account.delete", "{\"as\":\"ann\",\"password\":\"a wrong guess\"}", true);
    edge_password_job *job = job_for(w, "a hash");
    assert_string_equal(job->password, "a wrong guess");
    finish_job(w, job, false);
    expect_reply(w, 1, 403, "The password is incorrect.");
    assert_mesh_idle(w);
}

EDGE_TEST(api_key_request_needs_an_existing_account)
{
    world *w = *state;
    enable_accounts(w);
    by_key(w, 1, "account.password", "{\"new_password\":\"long enough\"}", true); /* `as` is missing */
    expect_reply(w, 1, 400, "as: must name the account's user");
    by_key(w, 2, "account.delete", "{\"as\":\"ann\"}", false); /* a retry after the user was deleted */
    expect_reply(w, 2, 404, "no_such_user");
    by_key(w, 3, "account.delete", "{\"as\":\"bob\"}", true);
    finish_job(w, job_for(w, ""), true);
    expect_reply(w, 3, 404, "no account");
    edge_collect(w);
    assert_mesh_idle(w);
}

static void send_code(world *w, uint64_t caller, const char *code)
{
    char body[1000];
    (void)snprintf(body, sizeof body, "{\"code\":\"%s\",\"client_msg_id\":\"once\"}", code);
    call(w, caller, "account.code", body);
}

/* Responds as the store: accepts the login code, or rejects it with this error. */
static void respond_to_code(world *w, const Mesh__Msg *use, mesh_fault code)
{
    uint64_t corr = use->corr;
    Mesh__Done done = MESH__DONE__INIT;
    MESH_MSG(taken, DONE, done, &done);
    Mesh__Fault fault = MESH__FAULT__INIT;
    fault.code = code;
    MESH_MSG(refused, FAULT, fault, &fault);
    answer(w, ROUTER1, corr, code == FAULT_NONE ? &taken : &refused);
}

/* Login codes work whether or not accounts are enabled. */
EDGE_TEST(login_code_is_exchanged_for_a_token_once)
{
    world *w = *state;
    char *code = edge_jwt_issue(world_key, "alice", NULL, "Alice", w->now.wall, 60, EDGE_JWT_AS_CODE);
    send_code(w, 1, code);
    const Mesh__Msg *use = edge_only(w, ROUTER1, MESH__MSG__BODY_CODE_USE);
    assert_string_equal(use->code_use->user, "default/alice");
    assert_string_equal(use->code_use->by, "once");
    assert_int_equal(strlen(use->code_use->token->jti), 32);
    assert_true(use->code_use->until_ms >= (uint64_t)w->now.wall + 60000 + EDGE_LOGIN_CODE_MS);
    respond_to_code(w, use, FAULT_NONE);
    char *body = reply_of(w, 1, 200);
    assert_non_null(strstr(body, "\"user\":\"alice\""));
    free(body);

    send_code(w, 2, code);
    respond_to_code(w, edge_only(w, ROUTER1, MESH__MSG__BODY_CODE_USE), FAULT_CONFLICT);
    expect_reply(w, 2, 409, "already been used");
    advance_clock(w, 200000);
    edge_collect(w);
    send_code(w, 3, code);
    expect_reply(w, 3, 401, "token_expired");
    assert_int_equal(edge_core_sessions(w->core), 0);
    free(code);
}

EDGE_TEST(login_code_and_token_are_not_interchangeable)
{
    world *w = *state;
    char *code = edge_jwt_issue(world_key, "alice", NULL, NULL, w->now.wall, 60, EDGE_JWT_AS_CODE);
    edge_api_request ping = { .caller = 1, .name = text("ping"), .token = text(code) };
    assert_int_equal(edge_api_request_take(w->core, &ping, w->now, w->out), MESH_OK);
    expect_reply(w, 1, 401, "crit");
    send_code(w, 2, w->token);
    expect_reply(w, 2, 401, "code");
    send_code(w, 3, "");
    expect_reply(w, 3, 401, "code");
    call(w, 4, "account.code", "{}");
    expect_reply(w, 4, 400, "client_msg_id");
    edge_collect(w);
    assert_mesh_idle(w);
    free(code);
}

EDGE_TEST(about_reports_accounts_without_authentication)
{
    world *w = *state;
    edge_api_request about = { .caller = 1, .get = true, .name = text("about") };
    assert_int_equal(edge_api_request_take(w->core, &about, w->now, w->out), MESH_OK);
    expect_reply(w, 1, 200, "{\"type\":\"about\"");
    enable_accounts(w);
    call(w, 2, "about", "");
    expect_reply(w, 2, 200, "\"accounts\":true");
}

EDGE_TEST(sign_up_is_rejected_if_the_backend_creates_accounts)
{
    world *w = *state;
    assert_int_equal(mesh_conf_set(w->conf, "cluster.accounts", "some"), MESH_MALFORMED);
    assert_int_equal(mesh_conf_set(w->conf, "cluster.accounts", "known"), MESH_OK);
    call(w, 1, "about", "");
    expect_reply(w, 1, 200, "\"accounts\":true,\"login_only\":true");
    call(w, 2, "account.create", "{\"user\":\"zeo\",\"password\":\"long enough\"}");
    expect_reply(w, 2, 501, "Sign-up is disabled");
    assert_mesh_idle(w);
    log_in(w, 3, "alice");
    finish_job(w, job_for(w, "a hash"), true);
    expect_reply(w, 3, 200, "\"token\"");
}

static void set_suspended(world *w, Mesh__Switch to)
{
    Mesh__TenantSet set = MESH__TENANT_SET__INIT;
    set.name = (char *)"default";
    set.suspended = to;
    uint32_t bucket;
    assert_int_equal(mesh_tenant_table_set(w->core->tenant_table, &set, &bucket), MESH_OK);
}

EDGE_TEST(suspended_tenant_rejects_sign_ups_and_logins)
{
    world *w = *state;
    const char *ann = "{\"user\":\"ann\",\"password\":\"long enough\"}";
    enable_accounts(w);
    set_suspended(w, MESH__SWITCH__SWITCH_ON);
    call(w, 1, "account.create", ann);
    finish_job(w, job_for(w, ""), true);
    assert_mesh_idle(w); /* no account is created */
    expect_reply(w, 1, 403, "suspended");
    call(w, 2, "account.create", ann); /* for an existing account, a sign-up would act as a login */
    finish_job(w, job_for(w, "a hash"), true);
    expect_reply(w, 2, 403, "suspended");
    log_in(w, 3, "ann");
    finish_job(w, job_for(w, "a hash"), true);
    expect_reply(w, 3, 403, "suspended");

    set_suspended(w, MESH__SWITCH__SWITCH_OFF);
    call(w, 4, "account.create", ann);
    finish_job_ok(w, job_for(w, ""));
    done(w, edge_only(w, ROUTER1, MESH__MSG__BODY_USER_ADD)->corr);
    expect_reply(w, 4, 200, "\"token\"");
}

EDGE_TEST(api_key_resets_a_password_in_a_suspended_tenant)
{
    world *w = *state;
    enable_accounts(w);
    set_suspended(w, MESH__SWITCH__SWITCH_ON);
    by_key(w, 1, "account.password", "{\"as\":\"ann\",\"new_password\":\"long enough\"}", true);
    finish_job_ok(w, job_for(w, "a hash"));
    assert_string_equal(edge_only(w, ROUTER1, MESH__MSG__BODY_REVOKE)->revoke->password, "new hash");
}

/* The edge omits the name instead of truncating it. Truncation could split a UTF-8 character, which would make the
 * token impossible to encode. */
EDGE_TEST(an_overlong_name_from_the_store_is_left_out_of_the_token)
{
    world *w = *state;
    enable_accounts(w);
    char name[302] = "x";
    for (int i = 0; i < 100; i++) {
        strcat(name, "\u20ac");
    }
    log_in(w, 1, "ann");
    Mesh__Account account = MESH__ACCOUNT__INIT;
    account.password = (char *)"hash";
    account.name = name;
    MESH_MSG(msg, ACCOUNT, account, &account);
    answer(w, ROUTER1, edge_only(w, ROUTER1, MESH__MSG__BODY_ACCOUNT_ASK)->corr, &msg);
    finish_job(w, edge_login_next(w->core), true);
    expect_reply(w, 1, 200, "\"token\"");
}
