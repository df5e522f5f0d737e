/* When polls take the place of WebSockets, and when not. */
#include "client/fallback.h"
#include "tests/fixtures/fixture.h"

TEST(two_that_brought_nothing_are_enough)
{
    client_fallback f = { 0 };
    client_fallback_over(&f, false, 10);
    client_fallback_over(&f, true, 10); /* it begins anew */
    client_fallback_over(&f, false, 10);
    assert_false(client_fallback_polls(&f));
    client_fallback_over(&f, false, 10);
    assert_true(client_fallback_polls(&f));
    client_fallback_over(&f, true, 10); /* a poll did bring something */
    assert_true(client_fallback_polls(&f));
}

TEST(one_that_hangs_is_enough)
{
    client_fallback f = { 0 };
    client_fallback_over(&f, false, CLIENT_FALLBACK_SLOW_MS);
    assert_true(client_fallback_polls(&f));
}

TEST(both_take_turns_when_nothing_gets_through)
{
    client_fallback f = { 0 };
    client_fallback_over(&f, false, 10);
    for (int i = 0; i < 5; i++) {
        client_fallback_over(&f, false, 10);
        assert_true(client_fallback_polls(&f));
        client_fallback_over(&f, false, 10);
        assert_false(client_fallback_polls(&f));
    }
}

TEST(tries_become_rare)
{
    client_fallback f = { 0 };
    mesh_ms now = 1000, pause = CLIENT_FALLBACK_AGAIN_MS;
    client_fallback_begin(&f, now);
    for (int i = 0; i < 20; i++) {
        assert_int_equal(f.try_at, now + pause);
        client_fallback_begin(&f, now + 1); /* polls that break and begin again change nothing */
        assert_int_equal(f.try_at, now + pause);
        now = f.try_at;
        client_fallback_failed(&f, now);
        pause = 2 * pause < CLIENT_FALLBACK_AGAIN_MAX_MS ? 2 * pause : CLIENT_FALLBACK_AGAIN_MAX_MS;
    }
    client_fallback_back(&f);
    assert_false(client_fallback_polls(&f));
    client_fallback_begin(&f, now);
    assert_int_equal(f.try_at, now + CLIENT_FALLBACK_AGAIN_MS);
}
