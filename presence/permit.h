/* Cache of presence visibility: which parts of a user's presence a watcher may see. It avoids querying the stores again
 * when a client scrolls or reconnects.
 *
 * Entries are never removed explicitly. The caller gives each watched user a version, and changes it when that user's
 * visibility rules change. Older entries then no longer match. A grant lasts as long as its version. A denial also
 * expires within PRESENCE_DENIAL_TTL_MS, because the watched user can grant access just by writing to the watcher,
 * which does not change the version.
 *
 * Only a 62-bit keyed hash of each (version, watcher) pair is stored, so a collision would return another pair's
 * result. With a full cache and a million lookups per second, that happens once in 30,000 years. The cache is
 * set-associative, and a full set evicts its least recently used entry. */
#ifndef PRESENCE_PERMIT_H
#define PRESENCE_PERMIT_H

#include "mesh/base/clock.h"
#include "mesh/base/id.h"

#define PRESENCE_DENIAL_TTL_MS 60000

enum { PRESENCE_MAY_ONLINE = 1, PRESENCE_MAY_LAST_SEEN = 2, PRESENCE_MAY_ALL = 3 }; /* same values as Permits.may */

typedef struct presence_permits presence_permits;

/* Creates a cache of `mib` MiB, at least 1. An entry takes 8 bytes, and memory is used on demand. key is borrowed. */
presence_permits *presence_permit_new(const mesh_hash_key *key, size_t mib);
void presence_permit_destroy(presence_permits **permits_p);
void presence_permit_put(presence_permits *permits, uint64_t version, const char *watcher, unsigned may, mesh_ms now);
/* Looks up a cached result. Returns false on a miss; the caller must then query the store. */
bool presence_permit_get(presence_permits *permits, uint64_t version, const char *watcher, mesh_ms now,
                         unsigned *may_p);

#endif
