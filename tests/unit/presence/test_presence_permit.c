/* Tests expiry and eviction in the cache of presence permissions. */
#include <stdio.h>

#include "presence/permit.h"
#include "tests/fixtures/fixture.h"

#define ENTRIES (1024 * 1024 / 8) /* capacity of a cache of 1 MiB */

static const mesh_hash_key hash_key = { "0123456789abcde" };

static unsigned known(presence_permits *permits, uint64_t version, const char *watcher, mesh_ms now)
{
    unsigned may;
    return presence_permit_get(permits, version, watcher, now, &may) ? may : UINT32_MAX;
}

TEST(grant_is_cached_until_the_version_changes)
{
    presence_permits *permits = presence_permit_new(&hash_key, 1);
    assert_int_equal(known(permits, 1, "default/ann", 0), UINT32_MAX);
    presence_permit_put(permits, 1, "default/ann", PRESENCE_MAY_ONLINE, 0);
    presence_permit_put(permits, 1, "default/bob", PRESENCE_MAY_ALL, 0);
    assert_int_equal(known(permits, 1, "default/ann", 1000 * PRESENCE_DENIAL_TTL_MS), PRESENCE_MAY_ONLINE);
    assert_int_equal(known(permits, 1, "default/bob", 1000 * PRESENCE_DENIAL_TTL_MS), PRESENCE_MAY_ALL);
    /* The version identifies the watched user's visibility settings. A permission cached for version 1 is not used for
     * version 2. */
    assert_int_equal(known(permits, 2, "default/ann", 0), UINT32_MAX);
    presence_permit_destroy(&permits);
}

TEST(denial_expires_after_a_minute)
{
    presence_permits *permits = presence_permit_new(&hash_key, 1);
    for (mesh_ms at = 0; at < 2 * PRESENCE_DENIAL_TTL_MS; at += PRESENCE_DENIAL_TTL_MS / 4) {
        presence_permit_put(permits, 1, "default/ann", 0, at);
        assert_int_equal(known(permits, 1, "default/ann", at), 0);
        assert_int_equal(known(permits, 1, "default/ann", at + PRESENCE_DENIAL_TTL_MS), UINT32_MAX);
    }
    presence_permit_destroy(&permits);
}

/* Inserts twice the cache's capacity while one entry stays in use. */
TEST(least_recently_used_entries_are_evicted)
{
    presence_permits *permits = presence_permit_new(&hash_key, 1);
    presence_permit_put(permits, 1, "default/old", PRESENCE_MAY_ALL, 0);
    presence_permit_put(permits, 1, "default/used", PRESENCE_MAY_ALL, 0);
    for (uint64_t i = 2; i < 2 * (uint64_t)ENTRIES; i++) {
        presence_permit_put(permits, i, "default/ann", PRESENCE_MAY_ALL, 0);
        if (i % (ENTRIES / 128) == 0) {
            assert_int_equal(known(permits, 1, "default/used", 0), PRESENCE_MAY_ALL);
        }
    }
    assert_int_equal(known(permits, 1, "default/old", 0), UINT32_MAX);
    presence_permit_destroy(&permits);
}
