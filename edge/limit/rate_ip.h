/* edge/limit/rate_ip.h: how fast the clients of one address may do what costs an edge much, whoever they are.
 *
 * Each kind has a rate. An address may do EDGE_ADDRESS_BURST_S seconds' worth at once, because behind one may be a
 * whole office: after a restart of the edge, or at nine o'clock, all of it comes at the same time.
 *
 * The table has EDGE_ADDRESS_ROWS rows and never grows. When there is no room for a further address, the one that would
 * be free again the soonest is forgotten: so millions of addresses that do a little each do not hide the one that does
 * much. Source: the generic cell rate algorithm of ITU-T I.371, which needs one number for each bucket. */
#ifndef EDGE_RATE_IP_H
#define EDGE_RATE_IP_H

#include <stdbool.h>
#include <stddef.h>

#include "mesh/clock.h"

#define EDGE_ADDRESS_BURST_S 100
#define EDGE_ADDRESS_ROWS 65536 /* of 32 bytes */
#define EDGE_ADDRESS_WAYS 8     /* rows in which an address may be */

typedef enum edge_address_kind {
    EDGE_ADDRESS_HELLO,    /* edge.address_hellos: logins with a token, good or bad */
    EDGE_ADDRESS_REFUSED,  /* edge.address_refused: tokens and API keys that were refused */
    EDGE_ADDRESS_PASSWORD, /* edge.address_passwords */
    EDGE_ADDRESS_KINDS
} edge_address_kind;

typedef struct edge_address_rates edge_address_rates;

edge_address_rates *edge_address_rates_new(void); /* without limits */
void edge_address_rates_destroy(edge_address_rates **rates_p);
/* per_s: of each kind; 0: no limit. */
void edge_address_rates_set(edge_address_rates *rates, const int64_t per_s[EDGE_ADDRESS_KINDS]);

/* May address (see edge_conn_limit_key; 0: has no limit) do so much more of kind? False: in *after_ms it may. */
bool edge_address_rates_has(const edge_address_rates *rates, uint64_t address, edge_address_kind kind, unsigned n,
                            mesh_ms now, uint32_t *after_ms);
void edge_address_rates_pay(edge_address_rates *rates, uint64_t address, edge_address_kind kind, unsigned n,
                            mesh_ms now);

#endif
