/* What is remembered of who may know whom: how long, and of whom when there are too many. */
#include <stdio.h>

#include "presence/permit.h"
#include "tests/fixtures/fixture.h"

static const mesh_hash_key hash_key = { "0123456789abcdef" };

static unsigned known(presence_permits *permits, uint64_t version, const char *watcher, mesh_ms now)
{
    unsigned may;
    return presence_permit_get(permits, version, watcher, now, &may) ? may : UINT32_MAX;
}

TEST(a_yes_lasts_until_something_changes)
{
    presence_permits *permits = presence_permit_new(&hash_key);
    assert_int_equal(known(permits, 1, "default/ann", 0), UINT32_MAX);
    presence_permit_put(permits, 1, "default/ann", PRESENCE_MAY_ONLINE, 0);
    presence_permit_put(permits, 1, "default/bob", PRESENCE_MAY_ALL, 0);
    assert_int_equal(known(permits, 1, "default/ann", 1000 * PRESENCE_NO_MS), PRESENCE_MAY_ONLINE);
    assert_int_equal(known(permits, 1, "default/bob", 1000 * PRESENCE_NO_MS), PRESENCE_MAY_ALL);
    assert_int_equal(known(permits, 2, "default/ann", 0), UINT32_MAX); /* another version: it has changed */
    presence_permit_destroy(&permits);
}

TEST(a_no_is_asked_again_after_a_minute)
{
    presence_permits *permits = presence_permit_new(&hash_key);
    for (mesh_ms at = 0; at < 2 * PRESENCE_NO_MS; at += PRESENCE_NO_MS / 4) {
        presence_permit_put(permits, 1, "default/ann", 0, at);
        assert_int_equal(known(permits, 1, "default/ann", at), 0);
        assert_int_equal(known(permits, 1, "default/ann", at + PRESENCE_NO_MS), UINT32_MAX);
    }
    presence_permit_destroy(&permits);
}

/* Twice as many answers as there is room for. One of them is needed all the time. */
TEST(what_was_not_used_lately_is_forgotten)
{
    presence_permits *permits = presence_permit_new(&hash_key);
    presence_permit_put(permits, 1, "default/old", PRESENCE_MAY_ALL, 0);
    presence_permit_put(permits, 1, "default/used", PRESENCE_MAY_ALL, 0);
    for (uint64_t i = 2; i < 2 * (uint64_t)PRESENCE_PERMITS; i++) {
        presence_permit_put(permits, i, "default/ann", PRESENCE_MAY_ALL, 0);
        if (i % 65536 == 0) {
            assert_int_equal(known(permits, 1, "default/used", 0), PRESENCE_MAY_ALL);
        }
    }
    assert_int_equal(known(permits, 1, "default/old", 0), UINT32_MAX);
    presence_permit_destroy(&permits);
}
