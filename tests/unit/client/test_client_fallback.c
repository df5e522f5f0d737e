/* Tests when the client falls back from WebSocket to long polling. */
#include "client/fallback.h"
#include "tests/fixtures/fixture.h"

TEST(falls_back_to_polling_after_two_failed_websockets)
{
    client_fallback f = { 0 };
    client_fallback_ended(&f, false, 10);
    client_fallback_ended(&f, true, 10); /* a successful connection resets the failure count */
    client_fallback_ended(&f, false, 10);
    assert_false(client_fallback_polls(&f));
    client_fallback_ended(&f, false, 10);
    assert_true(client_fallback_polls(&f));
    client_fallback_ended(&f, true, 10); /* a successful poll */
    assert_true(client_fallback_polls(&f));
}

TEST(falls_back_to_polling_after_one_hung_websocket)
{
    client_fallback f = { 0 };
    client_fallback_ended(&f, false, CLIENT_FALLBACK_SLOW_MS);
    assert_true(client_fallback_polls(&f));
}

TEST(transports_alternate_while_both_fail)
{
    client_fallback f = { 0 };
    client_fallback_ended(&f, false, 10);
    for (int i = 0; i < 5; i++) {
        client_fallback_ended(&f, false, 10);
        assert_true(client_fallback_polls(&f));
        client_fallback_ended(&f, false, 10);
        assert_false(client_fallback_polls(&f));
    }
}

TEST(websocket_retries_back_off_exponentially)
{
    client_fallback f = { 0 };
    mesh_ms now = 1000, pause = CLIENT_FALLBACK_AGAIN_MS;
    client_fallback_begin(&f, now);
    for (int i = 0; i < 20; i++) {
        assert_int_equal(f.try_at, now + pause);
        client_fallback_begin(&f, now + 1); /* restarting long polling does not move the next WebSocket attempt */
        assert_int_equal(f.try_at, now + pause);
        now = f.try_at;
        client_fallback_failed(&f, now);
        pause = 2 * pause < CLIENT_FALLBACK_AGAIN_MAX_MS ? 2 * pause : CLIENT_FALLBACK_AGAIN_MAX_MS;
    }
    client_fallback_recovered(&f);
    assert_false(client_fallback_polls(&f));
    client_fallback_begin(&f, now);
    assert_int_equal(f.try_at, now + CLIENT_FALLBACK_AGAIN_MS);
}
