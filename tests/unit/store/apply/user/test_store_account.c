/* Tests accounts: registration, password changes, one-time codes, profiles, deletion and daily quotas. */
#include "store/apply/model/revoked_tokens.h"
#include "store/apply/user/account.h"
#include "tests/fixtures/store/blocks.h"

static Mesh__Msg *register_user(harness *r, const char *user, const char *hash)
{
    Mesh__UserAdd add = MESH__USER_ADD__INIT;
    add.user = fixture_qualify(r, user);
    add.password = (char *)(uintptr_t)hash;
    MESH_MSG(msg, USER_ADD, user_add, &add);
    msg.key = add.user;
    return fixture_call(r, &msg);
}

static const Mesh__Account *account(harness *r, const char *user, const char *device)
{
    Mesh__AccountAsk ask = MESH__ACCOUNT_ASK__INIT;
    ask.user = fixture_qualify(r, user);
    ask.device = (char *)(uintptr_t)device;
    MESH_MSG(msg, ACCOUNT_ASK, account_ask, &ask);
    msg.key = ask.user;
    const Mesh__Msg *answer = fixture_call(r, &msg);
    ASSERT_KIND(answer, ACCOUNT);
    return answer->account;
}

static Mesh__Msg *revoke(harness *r, const char *user, Mesh__Revoke with)
{
    with.user = fixture_qualify(r, user);
    MESH_MSG(msg, REVOKE, revoke, &with);
    msg.key = with.user;
    msg.epoch = 9;
    return fixture_call(r, &msg);
}

static Mesh__Revoke change(const char *was, const char *password)
{
    Mesh__Revoke with = MESH__REVOKE__INIT;
    with.was = (char *)(uintptr_t)was;
    with.password = (char *)(uintptr_t)password;
    with.gone = password[0] == '\0';
    return with;
}

static void restart(harness *r)
{
    fixture_close(r);
    fixture_open(r);
    fixture_run(r);
}

TEST(user_id_can_be_registered_once)
{
    harness *r = fixture_with_users("ann", NULL);
    /* ann already exists, because she has logged in with a token */
    ASSERT_FAULT(register_user(r, "ann", "hash"), FAULT_CONFLICT);
    ASSERT_KIND(register_user(r, "bob", "hash"), DONE);
    ASSERT_KIND(register_user(r, "bob", "hash"), DONE); /* retry */
    ASSERT_FAULT(register_user(r, "bob", "other"), FAULT_CONFLICT);
    restart(r);
    assert_string_equal(account(r, "bob", "")->password, "hash");
    assert_string_equal(account(r, "ann", "")->password, "");
    assert_string_equal(account(r, "zeo", "")->password, "");
    fixture_destroy(r);
}

TEST(password_change_revokes_all_tokens)
{
    harness *r = fixture_with_users("ann", NULL);
    ASSERT_KIND(register_user(r, "bob", "one"), DONE);
    ASSERT_FAULT(revoke(r, "ann", change("", "two")), FAULT_NOT_FOUND);
    ASSERT_FAULT(revoke(r, "bob", change("else", "two")), FAULT_CONFLICT);
    assert_int_equal(account(r, "bob", "phone")->revoked_ms, 0);
    ASSERT_KIND(revoke(r, "bob", change("one", "two")), DONE);
    ASSERT_KIND(revoke(r, "bob", change("one", "two")), DONE); /* retry */
    restart(r);
    assert_string_equal(account(r, "bob", "")->password, "two");
    uint64_t voided = account(r, "bob", "phone")->revoked_ms;
    assert_true(voided >= FIXTURE_WALL);
    fixture_sleep(r, 1000);
    Mesh__Revoke phone = MESH__REVOKE__INIT;
    phone.device = mesh_arena_strdup(r->arena, "phone");
    ASSERT_KIND(revoke(r, "bob", phone), DONE);
    assert_true(account(r, "bob", "phone")->revoked_ms > voided);
    assert_int_equal(account(r, "bob", "laptop")->revoked_ms, voided);
    fixture_destroy(r);
}

/* Revoking the tokens of an unknown user still takes effect, because a token can be stolen before its first use. */
TEST(revocation_reports_an_unknown_user)
{
    const Mesh__Revoke all = MESH__REVOKE__INIT;
    harness *r = fixture_with_users("ann", NULL);
    ASSERT_KIND(register_user(r, "bob", "one"), DONE);
    assert_true(revoke(r, "zeo", all)->done->never_came);
    assert_true(revoke(r, "zeo", all)->done->never_came); /* retry */
    assert_true(account(r, "zeo", "")->revoked_ms > 0);
    assert_false(revoke(r, "ann", all)->done->never_came);
    assert_false(revoke(r, "bob", all)->done->never_came);
    fixture_destroy(r);
}

static Mesh__Msg *put(harness *r, const char *user, const char *hash)
{
    Mesh__UserAdd add = MESH__USER_ADD__INIT;
    add.user = fixture_qualify(r, user);
    add.password = (char *)(uintptr_t)hash;
    MESH_MSG(msg, USER_PUT, user_put, &add);
    msg.key = add.user;
    return fixture_call(r, &msg);
}

/* Registration rejects a user ID that is already in use. The backend is trusted to identify users, so it may set a
 * password for a user who logs in with tokens, or for a deleted account. */
TEST(backend_can_set_the_first_password)
{
    harness *r = fixture_with_users("ann", NULL);
    ASSERT_FAULT(register_user(r, "ann", "own"), FAULT_CONFLICT);
    ASSERT_KIND(put(r, "ann", "first"), DONE);
    ASSERT_KIND(put(r, "ann", "first"), DONE); /* retry */
    ASSERT_FAULT(put(r, "ann", "second"), FAULT_CONFLICT);
    restart(r);
    assert_string_equal(account(r, "ann", "")->password, "first");
    ASSERT_KIND(revoke(r, "ann", change("first", "")), DONE);
    ASSERT_KIND(put(r, "ann", "second"), DONE);
    assert_string_equal(account(r, "ann", "")->password, "second");
    fixture_destroy(r);
}

TEST(id_of_a_deleted_account_cannot_be_registered)
{
    harness *r = fixture_with_users("ann", NULL);
    ASSERT_KIND(register_user(r, "bob", "one"), DONE);
    ASSERT_KIND(revoke(r, "bob", change("one", "")), DONE);
    ASSERT_KIND(revoke(r, "bob", change("one", "")), DONE);
    restart(r);
    assert_string_equal(account(r, "bob", "")->password, "");
    ASSERT_FAULT(register_user(r, "bob", "two"), FAULT_CONFLICT);
    fixture_destroy(r);
}

static Mesh__Msg *write_to(harness *r, const char *user, const char *peer)
{
    Mesh__Send send = fixture_send_body(r, user, fixture_direct(r, user, peer), peer, fixture_id(r), "hi");
    MESH_MSG(msg, SEND, send, &send);
    msg.key = send.chat;
    return fixture_call(r, &msg);
}

/* An ID can be in use without ever attaching a device: apps with an API key and users of the HTTP API have none. */
TEST(id_used_without_a_device_cannot_be_registered)
{
    harness *r = fixture_with_users("ann", NULL);
    ASSERT_KIND(write_to(r, "app", "ann"), SENT);
    ASSERT_KIND(write_to(r, "ann", "bob"), SENT);
    Mesh__Revoke phone = MESH__REVOKE__INIT;
    phone.device = mesh_arena_strdup(r->arena, "phone");
    ASSERT_KIND(revoke(r, "cyd", phone), DONE);
    fixture_run(r);
    restart(r);
    ASSERT_FAULT(register_user(r, "app", "hash"), FAULT_CONFLICT);
    ASSERT_FAULT(register_user(r, "cyd", "hash"), FAULT_CONFLICT);
    ASSERT_FAULT(register_user(r, "bob", "hash"), FAULT_CONFLICT); /* the messages to this ID are for its owner */
    ASSERT_KIND(register_user(r, "dan", "hash"), DONE);
    ASSERT_KIND(write_to(r, "ann", "dan"), SENT);
    ASSERT_KIND(register_user(r, "dan", "hash"), DONE); /* a retry */
    fixture_destroy(r);
}

/* Redeems bob's one-time code with the token ID `jti`. `issued` is the code's issue time, in ms since the start of the
 * test. `by` identifies the request. */
static Mesh__Msg *use_code(harness *r, const char *jti, uint64_t issued, const char *by)
{
    Mesh__Token token = MESH__TOKEN__INIT;
    token.issued_ms = FIXTURE_WALL + issued;
    token.jti = (char *)(uintptr_t)jti;
    Mesh__CodeUse code = MESH__CODE_USE__INIT;
    code.user = fixture_qualify(r, "bob");
    code.token = &token;
    code.by = (char *)(uintptr_t)by;
    code.until_ms = token.issued_ms + 100000;
    MESH_MSG(msg, CODE_USE, code_use, &code);
    msg.key = code.user;
    return fixture_call(r, &msg);
}

TEST(code_can_be_used_once)
{
    harness *r = fixture_with_users("ann", NULL);
    ASSERT_KIND(use_code(r, "one", 0, "first"), DONE);
    ASSERT_KIND(use_code(r, "one", 0, "first"), DONE); /* retry */
    ASSERT_FAULT(use_code(r, "one", 0, "second"), FAULT_CONFLICT);
    restart(r);
    ASSERT_FAULT(use_code(r, "one", 0, "second"), FAULT_CONFLICT);
    ASSERT_KIND(use_code(r, "one", 0, "first"), DONE);
    ASSERT_KIND(use_code(r, "two", 0, "second"), DONE);
    fixture_sleep(r, 1000);
    ASSERT_KIND(revoke(r, "bob", (Mesh__Revoke)MESH__REVOKE__INIT), DONE); /* revokes all of bob's tokens */
    ASSERT_FAULT(use_code(r, "one", 0, "first"), FAULT_UNAUTHORIZED);
    ASSERT_FAULT(use_code(r, "three", 0, "third"), FAULT_UNAUTHORIZED);
    ASSERT_KIND(use_code(r, "four", 5000, "third"), DONE);
    ASSERT_FAULT(use_code(r, "", 5000, "third"), FAULT_MALFORMED);
    ASSERT_FAULT(use_code(r, "five", 5000, ""), FAULT_MALFORMED);
    fixture_destroy(r);
}

/* Expired codes are purged, so they do not count towards the limit. */
TEST(expired_codes_do_not_count_towards_the_limit)
{
    char jti[16];
    harness *r = fixture_with_users("ann", NULL);
    for (unsigned i = 0; i < STORE_REVOKED_TOKENS_MAX; i++) {
        (void)snprintf(jti, sizeof jti, "code%u", i);
        ASSERT_KIND(use_code(r, jti, 0, "ann"), DONE);
    }
    ASSERT_FAULT(use_code(r, "more", 0, "ann"), FAULT_RATE_LIMITED);
    Mesh__Revoke phone = MESH__REVOKE__INIT;
    phone.device = mesh_arena_strdup(r->arena, "phone");
    ASSERT_KIND(revoke(r, "bob", phone), DONE); /* a revocation works even at the limit */
    fixture_sleep(r, 200000);
    ASSERT_KIND(use_code(r, "more", 200000, "ann"), DONE);
    ASSERT_FAULT(use_code(r, "more", 200000, "bob"), FAULT_CONFLICT);
    fixture_destroy(r);
}

static Mesh__Msg *card(harness *r, const char *user, bool known)
{
    Mesh__CardAsk ask = MESH__CARD_ASK__INIT;
    ask.user = fixture_qualify(r, user);
    ask.known = known;
    MESH_MSG(msg, CARD_ASK, card_ask, &ask);
    msg.key = ask.user;
    return fixture_call(r, &msg);
}

TEST(profile_is_kept_until_the_account_is_deleted)
{
    harness *r = fixture_with_users("ann", NULL);
    Mesh__Card fields = MESH__CARD__INIT;
    fields.avatar = mesh_arena_strdup(r->arena, "avatars/bob");
    Mesh__CardSet set = MESH__CARD_SET__INIT;
    set.user = fixture_qualify(r, "bob");
    set.card = &fields;
    MESH_MSG(msg, CARD_SET, card_set, &set);
    msg.key = set.user;
    ASSERT_KIND(register_user(r, "bob", "one"), DONE);
    ASSERT_KIND(fixture_call(r, &msg), DONE);
    ASSERT_KIND(fixture_rename(r, "bob", "Bob"), DONE);
    restart(r);
    const Mesh__Msg *bob = card(r, "bob", true);
    ASSERT_KIND(bob, CARD);
    assert_string_equal(bob->card->name, "Bob");
    assert_string_equal(bob->card->avatar, "avatars/bob");
    /* The password shares a row with the profile, and survives the profile changes. */
    assert_string_equal(account(r, "bob", "")->password, "one");
    ASSERT_KIND(revoke(r, "bob", change("one", "")), DONE);
    assert_string_equal(card(r, "bob", false)->card->avatar, "");
    ASSERT_FAULT(card(r, "bob", true), FAULT_NO_SUCH_USER);
    ASSERT_FAULT(card(r, "zeo", true), FAULT_NO_SUCH_USER);
    ASSERT_KIND(card(r, "zeo", false), CARD);
    fixture_destroy(r);
}

static void set(harness *r, const char *user, const char *name, const char *avatar)
{
    Mesh__Card fields = MESH__CARD__INIT;
    fields.avatar = (char *)(uintptr_t)avatar;
    Mesh__UserAdd add = MESH__USER_ADD__INIT;
    add.user = fixture_qualify(r, user);
    add.name = (char *)(uintptr_t)name;
    add.card = &fields;
    MESH_MSG(msg, USER_ADD, user_add, &add);
    msg.key = add.user;
    ASSERT_KIND(fixture_call(r, &msg), DONE);
}

static Mesh__Msg *set_avatars(harness *r, const char *avatar, const char *large)
{
    Mesh__Card fields = MESH__CARD__INIT;
    fields.avatar = (char *)(uintptr_t)avatar;
    Mesh__CardSet request = MESH__CARD_SET__INIT;
    request.user = fixture_qualify(r, "bob");
    request.card = &fields;
    request.large_avatar = (char *)(uintptr_t)large;
    MESH_MSG(msg, CARD_SET, card_set, &request);
    msg.key = request.user;
    return fixture_call(r, &msg);
}

static const char *large_avatar(harness *r)
{
    Mesh__CardAsk ask = MESH__CARD_ASK__INIT;
    ask.user = fixture_qualify(r, "bob");
    ask.large = true;
    MESH_MSG(msg, CARD_ASK, card_ask, &ask);
    msg.key = ask.user;
    return fixture_call(r, &msg)->card->large_avatar;
}

TEST(large_avatar_survives_a_restart_but_not_the_account)
{
    harness *r = fixture_with_users("ann", NULL);
    ASSERT_KIND(register_user(r, "bob", "one"), DONE);
    ASSERT_KIND(set_avatars(r, "a", "large a"), DONE);
    ASSERT_KIND(set_avatars(r, "b", "large b"), DONE);
    restart(r);
    assert_string_equal(large_avatar(r), "large b");
    ASSERT_KIND(revoke(r, "bob", change("one", "")), DONE);
    assert_string_equal(large_avatar(r), "");
    fixture_destroy(r);
}

TEST(large_avatar_is_not_stored_before_finalize)
{
    fixture_at_level(9);
    harness *r = fixture_with_users("ann", NULL);
    (void)set_avatars(r, "a", "large a");
    assert_string_equal(large_avatar(r), "");
    fixture_destroy(r);
}

TEST(old_device_does_not_revive_a_deleted_account)
{
    harness *r = fixture_with_users("ann", NULL);
    ASSERT_KIND(register_user(r, "bob", "one"), DONE);
    fixture_hello(r, "bob", "phone", 0, UINT64_MAX);
    fixture_sleep(r, 1000);
    ASSERT_KIND(revoke(r, "bob", change("one", "")), DONE);
    ASSERT_FAULT(card(r, "bob", true), FAULT_NO_SUCH_USER);
    fixture_destroy(r);
}

TEST(backend_can_remove_an_avatar)
{
    harness *r = fixture_with_users("ann", NULL);
    Mesh__Card fields = MESH__CARD__INIT;
    fields.locale = mesh_arena_strdup(r->arena, "de");
    Mesh__UserAdd to = MESH__USER_ADD__INIT;
    to.user = fixture_qualify(r, "bob");
    to.card = &fields;
    to.no_avatar = true;
    MESH_MSG(msg, USER_PUT, user_put, &to);
    msg.key = to.user;
    set(r, "bob", "Bob", "a/1");
    ASSERT_KIND(fixture_call(r, &msg), DONE);
    restart(r);
    assert_string_equal(card(r, "bob", true)->card->avatar, "");
    assert_string_equal(card(r, "bob", true)->card->locale, "de");
    assert_string_equal(card(r, "bob", true)->card->name, "Bob");
    fixture_destroy(r);
}

TEST(backend_can_set_a_profile)
{
    harness *r = fixture_with_users("ann", NULL);
    set(r, "bob", "Bob", "a/1");
    set(r, "bob", "", "a/2");
    restart(r);
    assert_string_equal(card(r, "bob", true)->card->name, "Bob");
    assert_string_equal(card(r, "bob", true)->card->avatar, "a/2");
    set(r, "bob", "Robert", "");
    assert_string_equal(card(r, "bob", true)->card->name, "Robert");
    assert_string_equal(card(r, "bob", true)->card->avatar, "a/2");
    Mesh__Cards ask = MESH__CARDS__INIT;
    char *users[] = { fixture_qualify(r, "zeo"), fixture_qualify(r, "bob"), fixture_qualify(r, "ann") };
    ask.users = users;
    ask.n_users = 3;
    MESH_MSG(msg, CARDS, cards, &ask);
    msg.key = users[0];
    const Mesh__Msg *answer = fixture_call(r, &msg);
    ASSERT_KIND(answer, CARDS);
    assert_int_equal(answer->cards->n_found, 2);
    assert_int_equal(answer->cards->n_rest, 0);
    assert_string_equal(answer->cards->found[0]->name, "Robert");
    fixture_destroy(r);
}

static Mesh__Msg *spend_once(harness *r, Mesh__SpendKind kind, uint64_t amount, uint64_t request)
{
    Mesh__Spend spend = MESH__SPEND__INIT;
    spend.user = fixture_qualify(r, "ann");
    spend.kind = kind;
    spend.amount = amount;
    spend.limit = 100;
    spend.request = request;
    MESH_MSG(msg, SPEND, spend, &spend);
    msg.key = spend.user;
    return fixture_call(r, &msg);
}

static Mesh__Msg *spend(harness *r, Mesh__SpendKind kind, uint64_t amount)
{
    return spend_once(r, kind, amount, 0);
}

TEST(retried_request_counts_once_towards_the_quota)
{
    harness *r = fixture_with_users("ann", NULL);
    ASSERT_KIND(spend_once(r, MESH__SPEND_KIND__SPEND_PEOPLE, 60, 7), DONE);
    restart(r);
    ASSERT_KIND(spend_once(r, MESH__SPEND_KIND__SPEND_PEOPLE, 60, 7), DONE);
    ASSERT_FAULT(spend_once(r, MESH__SPEND_KIND__SPEND_PEOPLE, 60, 8), FAULT_RATE_LIMITED);
    ASSERT_KIND(spend_once(r, MESH__SPEND_KIND__SPEND_PEOPLE, 40, 9), DONE);
    /* A retry succeeds, because request 7 was counted before the quota ran out. */
    ASSERT_KIND(spend_once(r, MESH__SPEND_KIND__SPEND_PEOPLE, 60, 7), DONE);
    fixture_sleep(r, STORE_QUOTA_PERIOD_MS);
    ASSERT_KIND(spend_once(r, MESH__SPEND_KIND__SPEND_PEOPLE, 60, 7), DONE); /* counts again on the next day */
    ASSERT_FAULT(spend_once(r, MESH__SPEND_KIND__SPEND_PEOPLE, 41, 9), FAULT_RATE_LIMITED);
    fixture_destroy(r);
}

TEST(quota_deduplicates_only_recent_requests)
{
    harness *r = fixture_with_users("ann", NULL);
    for (uint64_t i = 1; i <= STORE_QUOTA_REQUESTS + 1; i++) {
        ASSERT_KIND(spend_once(r, MESH__SPEND_KIND__SPEND_CHATS, 0, i), DONE);
    }
    ASSERT_KIND(spend_once(r, MESH__SPEND_KIND__SPEND_CHATS, 101, STORE_QUOTA_REQUESTS + 1), DONE);
    ASSERT_KIND(spend_once(r, MESH__SPEND_KIND__SPEND_CHATS, 101, 2), DONE);
    ASSERT_FAULT(spend_once(r, MESH__SPEND_KIND__SPEND_CHATS, 101, 1), FAULT_RATE_LIMITED);
    fixture_destroy(r);
}

TEST(daily_quotas_are_enforced_per_kind)
{
    harness *r = fixture_with_users("ann", NULL);
    ASSERT_KIND(spend(r, MESH__SPEND_KIND__SPEND_LOOKUPS, 60), DONE);
    fixture_sleep(r, 3600000);
    restart(r);
    ASSERT_KIND(spend(r, MESH__SPEND_KIND__SPEND_UPLOADS, 100), DONE);
    const Mesh__Msg *late = spend(r, MESH__SPEND_KIND__SPEND_LOOKUPS, 41);
    ASSERT_FAULT(late, FAULT_RATE_LIMITED);
    assert_in_range(late->fault->after_ms, STORE_QUOTA_PERIOD_MS - 3700000, STORE_QUOTA_PERIOD_MS - 3600000);
    assert_int_equal(late->fault->day, MESH__SPEND_KIND__SPEND_LOOKUPS);
    ASSERT_KIND(spend(r, MESH__SPEND_KIND__SPEND_LOOKUPS, 40), DONE);
    ASSERT_FAULT(spend(r, MESH__SPEND_KIND__SPEND_LOOKUPS, UINT64_MAX), FAULT_RATE_LIMITED);
    fixture_sleep(r, STORE_QUOTA_PERIOD_MS - 3600000);
    ASSERT_KIND(spend(r, MESH__SPEND_KIND__SPEND_LOOKUPS, 100), DONE);
    /* The upload quota is still exhausted, because its window started later. */
    ASSERT_FAULT(spend(r, MESH__SPEND_KIND__SPEND_UPLOADS, 1), FAULT_RATE_LIMITED);
    ASSERT_FAULT(spend(r, MESH__SPEND_KIND__SPEND_NONE, 1), FAULT_MALFORMED);
    fixture_destroy(r);
}

TEST(invalid_account_fields_are_rejected)
{
    static char hash[200];
    harness *r = fixture_with_users("ann", NULL);
    memset(hash, 'h', sizeof hash - 1);
    ASSERT_FAULT(register_user(r, "bob", hash), FAULT_MALFORMED);
    Mesh__Revoke one_device = change("a", "b");
    one_device.device = mesh_arena_strdup(r->arena, "phone");
    ASSERT_FAULT(revoke(r, "bob", one_device), FAULT_MALFORMED);
    fixture_destroy(r);
}
