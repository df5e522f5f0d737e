/* Shares a lagging route among tenants.
 *
 * Deliveries wait in the log of their destination shard, in front of every tenant's requests. While several tenants are
 * active, a route that lags by STORE_OUTBOX_LAG_MS therefore keeps only as many deliveries open as it completes in that
 * time. Each tenant may have STORE_OUTBOX_TENANT_OPEN regardless. Its further items wait in a lane of its own, in log
 * order, and the items of other tenants pass them. Notices count as one tenant, because an item mixes them. */
#ifndef STORE_OUTBOX_TENANTS_H
#define STORE_OUTBOX_TENANTS_H

#include "store/outbox/outbox.h"

#define STORE_OUTBOX_LAG_MS 750 /* below STORE_RESEND_MS, so that the wait causes no retries */
#define STORE_OUTBOX_TENANT_OPEN 16
#define STORE_OUTBOX_TENANT_MAX (STORE_OUTBOX_BACKLOG_MAX / 4) /* items in a tenant's lanes */

/* Records that a tenant (mesh_suspects_tenant) is active on this shard. */
void store_outbox_tenants_note(store_outbox *ob, uint64_t tenant, mesh_ms now);
bool store_outbox_tenants_are_several(const store_outbox *ob, mesh_ms now);
/* Returns true if both the outbox and the tenant's lanes have at least `limit` items. */
bool store_outbox_tenants_is_full(const store_outbox *ob, uint64_t tenant, size_t limit);

#endif
