/* Tests the per-address rate limiter: burst, sustained rate, and accuracy with millions of addresses. */
#include "edge/limit/rate_ip.h"
#include "tests/fixtures/fixture.h"

#define HELLOS 200
#define START 1000000

static edge_rate_ip *make(void)
{
    static const int64_t per_s[EDGE_ADDRESS_KINDS] = { [EDGE_ADDRESS_HELLO] = HELLOS, [EDGE_ADDRESS_REFUSED] = 50 };
    edge_rate_ip *rates = edge_rate_ip_new();
    edge_rate_ip_set(rates, per_s);
    return rates;
}

/* Returns how many operations the address can perform in one burst. */
static unsigned spend(edge_rate_ip *rates, uint64_t address, edge_address_kind kind, mesh_ms now)
{
    uint32_t after_ms;
    unsigned n = 0;
    while (n < 100000 && edge_rate_ip_allows(rates, address, kind, 1, now, &after_ms)) {
        edge_rate_ip_charge(rates, address, kind, 1, now);
        n++;
    }
    return n;
}

TEST(address_gets_a_burst_and_then_the_rate)
{
    edge_rate_ip *rates = make();
    uint32_t after_ms = 0;
    assert_int_equal(spend(rates, 7, EDGE_ADDRESS_HELLO, START), HELLOS * EDGE_ADDRESS_BURST_S);
    assert_false(edge_rate_ip_allows(rates, 7, EDGE_ADDRESS_HELLO, 1, START, &after_ms));
    assert_in_range(after_ms, 1, 1000 / HELLOS + 1);
    assert_true(edge_rate_ip_allows(rates, 7, EDGE_ADDRESS_HELLO, 1, START + after_ms, &after_ms));
    assert_int_equal(spend(rates, 7, EDGE_ADDRESS_HELLO, START + 1000), HELLOS);
    /* each address has its own limit */
    assert_int_equal(spend(rates, 8, EDGE_ADDRESS_HELLO, START), HELLOS * EDGE_ADDRESS_BURST_S);
    /* each kind of operation has its own limit */
    assert_int_equal(spend(rates, 7, EDGE_ADDRESS_REFUSED, START), 50 * EDGE_ADDRESS_BURST_S);
    edge_rate_ip_destroy(&rates);
}

TEST(address_zero_and_rate_zero_are_unlimited)
{
    edge_rate_ip *rates = make();
    assert_int_equal(spend(rates, 0, EDGE_ADDRESS_HELLO, START), 100000);
    /* a rate of 0 means no limit for this kind */
    assert_int_equal(spend(rates, 7, EDGE_ADDRESS_PASSWORD, START), 100000);
    edge_rate_ip_destroy(&rates);
}

TEST(ten_million_addresses_do_not_evict_a_limited_one)
{
    edge_rate_ip *rates = make();
    const uint64_t loud = UINT64_C(0x123456789abcdef);
    (void)spend(rates, loud, EDGE_ADDRESS_REFUSED, START);
    uint64_t address = 1;
    for (int i = 0; i < 10000000; i++) {
        address = address * UINT64_C(6364136223846793005) + 1442695040888963407u; /* pseudorandom */
        edge_rate_ip_charge(rates, address, EDGE_ADDRESS_REFUSED, 1, START + i / 10000);
    }
    uint32_t after_ms;
    assert_false(edge_rate_ip_allows(rates, loud, EDGE_ADDRESS_REFUSED, 100, START + 1000, &after_ms));
    edge_rate_ip_destroy(&rates);
}
