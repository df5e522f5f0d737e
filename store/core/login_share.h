/* Reserves a share of an overloaded leader's time for the logins that have waited longest.
 *
 * The logins wait at their edges, and each edge retries its oldest ones (edge/limit/login_share.h). The leader
 * remembers only the highest age that it has recently rejected. A login must be nearly that old while the share is in
 * full use. The required age falls as unused time accumulates, so a login that never returns blocks no other. */
#ifndef STORE_LOGIN_SHARE_H
#define STORE_LOGIN_SHARE_H

#include <stdbool.h>
#include <stdint.h>

#include "mesh/base/clock.h"

#define STORE_LOGIN_SHARE 8             /* logins get 1/N of the time */
#define STORE_LOGIN_SHARE_SAVED_MS 1000 /* the most unused time that accumulates; longer than an edge's retry delay */
/* Bounds of the mean time between two logins, because their cost is only an estimate. */
#define STORE_LOGIN_SHARE_MIN_MS 2
#define STORE_LOGIN_SHARE_MAX_MS 500

typedef struct store_login_share { /* initially zero */
    mesh_ms used_until;            /* the share of the time before this has been spent */
    mesh_ms oldest_age, oldest_expires;
} store_login_share;

/* Returns true if a login that has waited for age_ms may run, and then charges cost_ns to the share. */
bool store_login_share_take(store_login_share *share, uint64_t age_ms, uint64_t cost_ns, mesh_ms now);

#endif
