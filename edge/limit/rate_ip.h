/* Per-IP rate limits for expensive operations, independent of the user.
 *
 * Each kind of operation has its own rate. An address may use EDGE_ADDRESS_BURST_S seconds' worth of that rate in one
 * burst. The burst is needed because a whole office can share one address and reconnect together, for example after an
 * edge restart. The limiter is the generic cell rate algorithm (GCRA, ITU-T I.371), which needs one number per bucket.
 *
 * The table has a fixed size of EDGE_ADDRESS_ROWS rows. A new address evicts the address that has used the least of its
 * burst. Millions of addresses with little traffic therefore cannot evict one address with heavy traffic. */
#ifndef EDGE_RATE_IP_H
#define EDGE_RATE_IP_H

#include <stdbool.h>
#include <stddef.h>

#include "mesh/base/clock.h"

#define EDGE_ADDRESS_BURST_S 100
#define EDGE_ADDRESS_ROWS 65536 /* number of addresses tracked, at 32 bytes each */
#define EDGE_ADDRESS_WAYS 8     /* number of table rows in which a given address can be stored */

typedef enum edge_address_kind {
    EDGE_ADDRESS_HELLO,    /* edge.address_hellos: hellos, with a valid token or not */
    EDGE_ADDRESS_REFUSED,  /* edge.address_refused: rejected tokens and API keys */
    EDGE_ADDRESS_PASSWORD, /* edge.address_passwords: password attempts */
    EDGE_ADDRESS_KINDS
} edge_address_kind;

typedef struct edge_rate_ip edge_rate_ip;

edge_rate_ip *edge_rate_ip_new(void); /* initially without limits */
void edge_rate_ip_destroy(edge_rate_ip **rates_p);
/* Sets the rate per second of each kind; 0 means unlimited. */
void edge_rate_ip_set(edge_rate_ip *rates, const int64_t per_s[EDGE_ADDRESS_KINDS]);

/* Returns true if the address (a hash from edge_conn_limit_key) may do n more operations of this kind. Otherwise sets
 * *after_ms to the time that it must wait. Address 0 has no limit. */
bool edge_rate_ip_allows(const edge_rate_ip *rates, uint64_t address, edge_address_kind kind, unsigned n, mesh_ms now,
                         uint32_t *after_ms);
void edge_rate_ip_charge(edge_rate_ip *rates, uint64_t address, edge_address_kind kind, unsigned n, mesh_ms now);

#endif
