/* Tests token revocation: which tokens the store rejects when a device attaches, also after a restart, and how many
 * revocations it keeps. */
#include "mesh/version.h"
#include "store/apply/model/revoked_tokens.h"
#include "store/core/core_state.h"
#include "tests/fixtures/store/store.h"

static Mesh__Msg *hello(harness *r, const char *device, uint64_t issued_ms, const char *jti)
{
    Mesh__Token token = MESH__TOKEN__INIT;
    token.issued_ms = issued_ms;
    token.jti = (char *)(uintptr_t)jti;
    Mesh__Attach attach = MESH__ATTACH__INIT;
    attach.session = ++r->corr;
    attach.fresh = true;
    attach.token = &token;
    return fixture_attach(r, &attach, "bob", device);
}

static Mesh__Msg *revoke(harness *r, const char *device, const char *jti)
{
    Mesh__Revoke body = MESH__REVOKE__INIT;
    body.user = fixture_qualify(r, "bob");
    body.device = (char *)(uintptr_t)device;
    body.jti = (char *)(uintptr_t)jti;
    MESH_MSG(msg, REVOKE, revoke, &body);
    msg.key = body.user;
    return fixture_call(r, &msg);
}

static Mesh__Msg *ask_http(harness *r, uint64_t issued_ms, const char *jti)
{
    Mesh__Token token = MESH__TOKEN__INIT;
    token.issued_ms = issued_ms;
    token.jti = (char *)(uintptr_t)jti;
    Mesh__Blocks body = MESH__BLOCKS__INIT;
    body.user = fixture_qualify(r, "bob");
    body.limit = 1;
    body.token = &token;
    MESH_MSG(msg, BLOCKS, blocks, &body);
    msg.key = body.user;
    return fixture_call(r, &msg);
}

TEST(all_tokens_of_a_user_can_be_revoked)
{
    harness *r = fixture_ready();
    ASSERT_KIND(hello(r, "phone", 0, ""), ATTACHED);
    ASSERT_KIND(revoke(r, "", ""), DONE);
    uint64_t now = r->core->fsm->stamp;
    for (int i = 0; i < 2; i++) {
        ASSERT_FAULT(hello(r, "phone", now, ""), FAULT_UNAUTHORIZED);
        ASSERT_FAULT(hello(r, "new", 0, ""), FAULT_UNAUTHORIZED);
        ASSERT_FAULT(ask_http(r, now, "x"), FAULT_UNAUTHORIZED);
        ASSERT_KIND(hello(r, "phone", now + 1, ""), ATTACHED);
        ASSERT_KIND(ask_http(r, now + 1, ""), BLOCK_LIST);
        fixture_close(r); /* the revocation is persisted */
        fixture_open(r);
        fixture_with_router(r);
        fixture_sleep(r, 100);
    }
    fixture_destroy(r);
}

TEST(single_device_or_token_can_be_revoked)
{
    harness *r = fixture_ready();
    ASSERT_KIND(revoke(r, "phone", ""), DONE);
    uint64_t now = r->core->fsm->stamp;
    ASSERT_KIND(revoke(r, "", "t-1"), DONE);
    for (int i = 0; i < 2; i++) {
        ASSERT_FAULT(hello(r, "phone", now, ""), FAULT_UNAUTHORIZED);
        ASSERT_KIND(hello(r, "phone", now + 1, ""), ATTACHED);
        ASSERT_KIND(hello(r, "tab", 0, ""), ATTACHED);
        ASSERT_FAULT(hello(r, "tab", now + 1000000, "t-1"), FAULT_UNAUTHORIZED);
        ASSERT_KIND(hello(r, "tab", 0, "t-2"), ATTACHED);
        ASSERT_FAULT(ask_http(r, now + 1000000, "t-1"), FAULT_UNAUTHORIZED);
        ASSERT_KIND(ask_http(r, 0, ""), BLOCK_LIST);
        fixture_close(r);
        fixture_open(r);
        fixture_with_router(r);
        fixture_sleep(r, 100);
    }
    fixture_destroy(r);
}

/* Revokes more devices than the store has records for. The store replaces the oldest records with one cutoff time for
 * all of the user's tokens. Every revoked device must stay revoked, and another device's token from after the cutoff
 * must stay valid. */
TEST(revocations_beyond_the_row_limit_still_apply)
{
    enum { MORE = STORE_REVOKED_TOKENS_MAX + 8 };
    harness *r = fixture_ready();
    char device[16];
    uint64_t out[MORE];
    for (int i = 0; i < MORE; i++) {
        (void)snprintf(device, sizeof device, "d-%d", i);
        ASSERT_KIND(revoke(r, device, ""), DONE);
        out[i] = r->core->fsm->stamp;
        fixture_sleep(r, 1000);
    }
    for (int turn = 0; turn < 2; turn++) {
        for (int i = 0; i < MORE; i++) {
            (void)snprintf(device, sizeof device, "d-%d", i);
            ASSERT_FAULT(hello(r, device, out[i], ""), FAULT_UNAUTHORIZED);
        }
        ASSERT_FAULT(hello(r, "tab", out[0], ""), FAULT_UNAUTHORIZED);
        ASSERT_KIND(hello(r, "tab", out[10], ""), ATTACHED);
        fixture_close(r);
        fixture_open(r);
        fixture_with_router(r);
        fixture_sleep(r, 100);
    }
    ASSERT_KIND(revoke(r, "", ""), DONE); /* supersedes the per-device revocations */
    ASSERT_FAULT(hello(r, "tab", r->core->fsm->stamp, ""), FAULT_UNAUTHORIZED);
    fixture_destroy(r);
}

static Mesh__Msg *log_out_all(harness *r)
{
    Mesh__Revoke body = MESH__REVOKE__INIT;
    body.user = fixture_qualify(r, "bob");
    body.logout = true;
    MESH_MSG(msg, REVOKE, revoke, &body);
    msg.key = body.user;
    return fixture_call(r, &msg);
}

static void repeat_logout(harness *r, uint64_t logged_out_ms)
{
    Mesh__Revoke body = MESH__REVOKE__INIT;
    body.user = fixture_qualify(r, "bob");
    body.logged_out_ms = logged_out_ms;
    MESH_MSG(msg, REVOKE, revoke, &body);
    msg.key = body.user;
    ASSERT_KIND(fixture_call(r, &msg), DONE);
}

TEST(a_repeated_logout_only_revokes_the_tokens_that_were_issued_after_it)
{
    fixture_at_level(STORE_GROUP_LEVEL_V1_5);
    harness *r = fixture_ready();
    repeat_logout(r, 1000);
    assert_string_equal(ask_http(r, 1000, "t-1")->fault->detail, "");

    fixture_raise_level(r, STORE_GROUP_LEVEL_V2);
    repeat_logout(r, 1000);
    repeat_logout(r, 500);
    assert_string_equal(ask_http(r, 1000, "t-1")->fault->detail, FAULT_DETAIL_LOGGED_OUT);
    assert_string_equal(ask_http(r, 1001, "t-2")->fault->detail, "");

    repeat_logout(r, UINT64_MAX);
    const uint64_t later = r->core->fsm->stamp + 1;
    fixture_sleep(r, 100);
    ASSERT_KIND(revoke(r, "", ""), DONE);
    assert_string_equal(ask_http(r, later, "t-3")->fault->detail, "");
    fixture_destroy(r);
}

TEST(logins_and_logouts_are_recorded_only_after_finalize)
{
    fixture_at_level(STORE_GROUP_LEVEL_V1_5);
    harness *r = fixture_ready();
    ASSERT_KIND(hello(r, "phone", 1, "t-1"), ATTACHED);
    assert_false(revoke(r, "phone", "")->done->has_login);
    ASSERT_KIND(hello(r, "tab", 1, "t-1"), ATTACHED);
    ASSERT_KIND(log_out_all(r), DONE);
    assert_string_equal(ask_http(r, 1, "t-1")->fault->detail, "");

    fixture_raise_level(r, STORE_GROUP_LEVEL_V2);
    assert_false(revoke(r, "tab", "")->done->has_login);
    const uint64_t later = r->core->fsm->stamp + 1;
    ASSERT_KIND(hello(r, "phone", later, "t-2"), ATTACHED);
    fixture_close(r);
    fixture_open(r);
    fixture_with_router(r);
    fixture_sleep(r, 100);
    assert_true(revoke(r, "phone", "")->done->has_login);
    ASSERT_FAULT(hello(r, "other", later, "t-2"), FAULT_UNAUTHORIZED);
    ASSERT_KIND(log_out_all(r), DONE);
    assert_string_equal(ask_http(r, later, "t-3")->fault->detail, FAULT_DETAIL_LOGGED_OUT);
    fixture_destroy(r);
}

/* The device's token must not take a second record, which would halve the number of logouts that the row holds. */
TEST(device_and_its_token_share_one_record)
{
    harness *r = fixture_ready();
    char id[16];
    for (int i = 0; i < STORE_REVOKED_TOKENS_MAX; i++) {
        (void)snprintf(id, sizeof id, "d-%d", i);
        ASSERT_KIND(hello(r, id, 1, id), ATTACHED);
        assert_true(revoke(r, id, "")->done->has_login);
    }
    ASSERT_KIND(hello(r, "tab", 1, "other"), ATTACHED);
    ASSERT_FAULT(hello(r, "tab", 1, "d-0"), FAULT_UNAUTHORIZED);
    fixture_destroy(r);
}

TEST(repeated_logouts_of_one_device_do_not_fill_the_list)
{
    harness *r = fixture_ready();
    char jti[16];
    for (int i = 0; i < 2 * STORE_REVOKED_TOKENS_MAX; i++) {
        (void)snprintf(jti, sizeof jti, "t-%d", i);
        Mesh__Token token = MESH__TOKEN__INIT;
        token.jti = i % 3 == 0 ? (char *)"" : jti;
        token.issued_ms = r->core->fsm->stamp + 1;
        token.until_ms = token.issued_ms + 5000;
        Mesh__Attach attach = MESH__ATTACH__INIT;
        attach.session = ++r->corr;
        attach.fresh = true;
        attach.token = &token;
        ASSERT_KIND(fixture_attach(r, &attach, "bob", "phone"), ATTACHED);
        fixture_sleep(r, 1000);
        ASSERT_KIND(revoke(r, "phone", ""), DONE);
    }
    ASSERT_KIND(hello(r, "laptop", 1, "old"), ATTACHED);
    ASSERT_FAULT(hello(r, "phone", 1, "old"), FAULT_UNAUTHORIZED);
    ASSERT_FAULT(hello(r, "other", 1, ""), FAULT_UNAUTHORIZED);
    ASSERT_FAULT(hello(r, "other", 1, "t-62"), FAULT_UNAUTHORIZED);
    fixture_destroy(r);
}

static void revoke_until(harness *r, const char *jti, uint64_t until_ms)
{
    Mesh__Revoke body = MESH__REVOKE__INIT;
    body.user = fixture_qualify(r, "bob");
    body.jti = (char *)(uintptr_t)jti;
    body.until_ms = until_ms;
    MESH_MSG(msg, REVOKE, revoke, &body);
    msg.key = body.user;
    ASSERT_KIND(fixture_call(r, &msg), DONE);
}

TEST(repeated_revocation_keeps_the_later_expiry_after_finalize)
{
    fixture_at_level(STORE_GROUP_LEVEL_V2);
    harness *r = fixture_ready();
    revoke_until(r, "early", 1);
    revoke_until(r, "early", 0);
    revoke_until(r, "t-1", 1); /* a new record drops the expired ones */
    ASSERT_KIND(ask_http(r, 1, "early"), BLOCK_LIST);

    fixture_raise_level(r, STORE_GROUP_LEVEL_V2_1);
    revoke_until(r, "t-1", 0);
    revoke_until(r, "t-2", 1);
    revoke_until(r, "t-2", UINT64_MAX);
    const uint64_t revoked_ms = r->core->fsm->stamp;
    revoke_until(r, "t-3", 1);
    ASSERT_FAULT(ask_http(r, 1, "t-1"), FAULT_UNAUTHORIZED);
    assert_int_equal(ask_http(r, 1, "t-2")->fault->revoked_ms, revoked_ms);
    fixture_destroy(r);
}

static Mesh__Msg *list_devices(harness *r, char *user)
{
    Mesh__DevicesRead body = MESH__DEVICES_READ__INIT;
    body.user = user;
    MESH_MSG(msg, DEVICES_READ, devices_read, &body);
    msg.key = fixture_qualify(r, "bob");
    return fixture_call(r, &msg);
}

TEST(logout_takes_a_device_off_the_list_only_after_finalize)
{
    fixture_at_level(STORE_GROUP_LEVEL_V2);
    harness *r = fixture_ready();
    ASSERT_KIND(hello(r, "phone", 1, "t-1"), ATTACHED);
    ASSERT_KIND(log_out_all(r), DONE);
    fixture_raise_level(r, STORE_GROUP_LEVEL_V2_1);
    assert_int_equal(list_devices(r, "default/bob")->device_list->n_devices, 1);

    const uint64_t before_laptop = r->core->fsm->stamp;
    fixture_sleep(r, 100);
    ASSERT_KIND(hello(r, "laptop", before_laptop + 1, "t-2"), ATTACHED);
    repeat_logout(r, before_laptop);
    const Mesh__DeviceList *list = list_devices(r, "default/bob")->device_list;
    assert_int_equal(list->n_devices, 1);
    assert_string_equal(list->devices[0]->device, "laptop");
    ASSERT_FAULT(list_devices(r, "default/eve"), FAULT_MALFORMED);
    fixture_destroy(r);
}

/* The leader checks the token before it logs the attach, and does not see the mark that precedes it in the log. */
TEST(password_login_that_races_with_the_guest_mark_is_refused)
{
    harness *r = fixture_ready();
    Mesh__UserAdd add = MESH__USER_ADD__INIT;
    MESH_MSG(msg, USER_ADD, user_add, &add);
    msg.key = add.user = fixture_qualify(r, "bob");
    add.guest = MESH__SWITCH__SWITCH_ON;
    (void)fixture_post(r, FIXTURE_R1, &msg);

    Mesh__Token token = MESH__TOKEN__INIT;
    token.by_password = true;
    Mesh__Attach attach = MESH__ATTACH__INIT;
    attach.session = ++r->corr;
    attach.fresh = true;
    attach.token = &token;
    ASSERT_FAULT(fixture_attach(r, &attach, "bob", "phone"), FAULT_UNAUTHORIZED);
    fixture_destroy(r);
}

TEST(invalid_revocations_are_rejected)
{
    harness *r = fixture_ready();
    char jti[MESH_JTI_MAX + 2];
    memset(jti, 'j', sizeof jti - 1);
    jti[sizeof jti - 1] = '\0';
    ASSERT_FAULT(revoke(r, "", jti), FAULT_MALFORMED);
    ASSERT_KIND(revoke(r, "", jti + 1), DONE);
    ASSERT_FAULT(revoke(r, "no device", ""), FAULT_MALFORMED);
    ASSERT_FAULT(revoke(r, "phone", "t-1"), FAULT_MALFORMED);
    ASSERT_FAULT(hello(r, "phone", 0, jti), FAULT_MALFORMED);
    ASSERT_KIND(hello(r, "phone", 0, ""), ATTACHED);
    fixture_destroy(r);
}
