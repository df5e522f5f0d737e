/* Tests the share of an overloaded store that is reserved for logins. */
#include "store/core/login_share.h"
#include "tests/fixtures/test.h"

#define START 100000
#define COST_NS 25000000 /* allows 5 logins a second */

/* Offers a login in every millisecond for 10 s, after the saved time has been used up. */
static unsigned admitted_in_10_s(uint64_t cost_ns)
{
    store_login_share share = { .used_until = START };
    unsigned n = 0;
    for (mesh_ms ms = 1; ms <= 10000; ms++) {
        n += store_login_share_take(&share, 1000, cost_ns, START + ms);
    }
    return n;
}

TEST(logins_get_their_share_and_no_more)
{
    assert_int_equal(admitted_in_10_s(COST_NS), 50);
    assert_int_equal(admitted_in_10_s(0), 10000 / STORE_LOGIN_SHARE_MIN_MS);
    assert_int_equal(admitted_in_10_s(UINT64_C(60000000000)), 10000 / STORE_LOGIN_SHARE_MAX_MS);
}

TEST(an_idle_share_saves_a_limited_burst)
{
    store_login_share share = { 0 };
    for (unsigned i = 0; i < 10; i++) {
        assert_int_equal(store_login_share_take(&share, 0, COST_NS, START), i < 5);
    }
}

TEST(an_old_login_precedes_younger_ones_that_retry_more_often)
{
    store_login_share share = { .used_until = START };
    assert_false(store_login_share_take(&share, 5000, COST_NS, START));
    for (mesh_ms ms = 0; ms <= 750; ms++) {
        assert_false(store_login_share_take(&share, 1000, COST_NS, START + ms));
    }
    assert_true(store_login_share_take(&share, 5750, COST_NS, START + 750));
}

TEST(an_old_login_that_never_returns_wastes_none_of_the_share)
{
    store_login_share share = { .used_until = START };
    assert_false(store_login_share_take(&share, UINT64_MAX, COST_NS, START));
    for (unsigned i = 0; i < 5; i++) {
        assert_true(store_login_share_take(&share, 0, COST_NS, START + STORE_LOGIN_SHARE_SAVED_MS));
    }
}
