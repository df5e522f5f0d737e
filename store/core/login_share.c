/* A token bucket of time, whose level also sets the age that a login must have. */
#include "store/core/login_share.h"

#include "mesh/base/num.h"

static mesh_ms interval_of(uint64_t cost_ns)
{
    const uint64_t ms = cost_ns * STORE_LOGIN_SHARE / 1000000;
    return (mesh_ms)mesh_min(mesh_max(ms, STORE_LOGIN_SHARE_MIN_MS), STORE_LOGIN_SHARE_MAX_MS);
}

bool store_login_share_take(store_login_share *share, uint64_t age_ms, uint64_t cost_ns, mesh_ms now)
{
    if (now >= share->oldest_expires) {
        share->oldest_age = 0;
    }
    const mesh_ms age = (mesh_ms)mesh_min(age_ms, INT32_MAX);
    const mesh_ms interval = interval_of(cost_ns);
    const mesh_ms unused = mesh_earlier(now - share->used_until, STORE_LOGIN_SHARE_SAVED_MS);
    const mesh_ms required_age =
        share->oldest_age * (STORE_LOGIN_SHARE_SAVED_MS - unused) / (STORE_LOGIN_SHARE_SAVED_MS - interval);
    if (unused >= interval && age >= required_age) {
        share->used_until = now - unused + interval;
        return true;
    }
    if (age >= share->oldest_age) {
        share->oldest_age = age;
        share->oldest_expires = now + STORE_LOGIN_SHARE_SAVED_MS;
    }
    return false;
}
