/* Per-IP rate limiter: GCRA buckets in a fixed-size, set-associative table. */
#include "edge/limit/rate_ip.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"

/* One second in microseconds. Milliseconds are too coarse for rates above 1,000 per second. */
#define SECOND 1000000

typedef struct row {
    uint64_t address;                  /* client address key; 0 if the row is unused */
    int64_t until[EDGE_ADDRESS_KINDS]; /* the time at which each bucket will be full again */
} row;

struct edge_rate_ip {
    int64_t per_s[EDGE_ADDRESS_KINDS];
    row rows[EDGE_ADDRESS_ROWS];
};

edge_rate_ip *edge_rate_ip_new(void)
{
    return mesh_alloc(sizeof(edge_rate_ip));
}

void edge_rate_ip_set(edge_rate_ip *rates, const int64_t per_s[EDGE_ADDRESS_KINDS])
{
    memcpy(rates->per_s, per_s, sizeof rates->per_s);
}

void edge_rate_ip_destroy(edge_rate_ip **rates_p)
{
    free(*rates_p);
    *rates_p = NULL;
}

static size_t first_way(uint64_t address)
{
    return address % (EDGE_ADDRESS_ROWS / EDGE_ADDRESS_WAYS) * EDGE_ADDRESS_WAYS;
}

static const row *find(const edge_rate_ip *rates, uint64_t address)
{
    const row *ways = &rates->rows[first_way(address)];
    for (size_t i = 0; i < EDGE_ADDRESS_WAYS; i++) {
        if (ways[i].address == address) {
            return &ways[i];
        }
    }
    return NULL;
}

static int64_t free_at(const row *r)
{
    int64_t last = 0;
    for (size_t i = 0; i < EDGE_ADDRESS_KINDS; i++) {
        last = mesh_later(last, r->until[i]);
    }
    return last;
}

/* Returns the table row of the address. Each address hashes to EDGE_ADDRESS_WAYS candidate rows. If none of them holds
 * the address, reuses the candidate whose rate limits will have fully recovered first. */
static row *take(edge_rate_ip *rates, uint64_t address)
{
    row *ways = &rates->rows[first_way(address)];
    row *soonest = ways;
    for (size_t i = 0; i < EDGE_ADDRESS_WAYS; i++) {
        if (ways[i].address == address) {
            return &ways[i];
        }
        soonest = free_at(&ways[i]) < free_at(soonest) ? &ways[i] : soonest;
    }
    *soonest = (row){ .address = address };
    return soonest;
}

bool edge_rate_ip_allows(const edge_rate_ip *rates, uint64_t address, edge_address_kind kind, unsigned n, mesh_ms now,
                         uint32_t *after_ms)
{
    int64_t per_s = rates->per_s[kind];
    const row *r = address != 0 && per_s > 0 ? find(rates, address) : NULL;
    if (r == NULL) {
        return true;
    }
    int64_t over = r->until[kind] + n * SECOND / per_s - (now * 1000 + EDGE_ADDRESS_BURST_S * (int64_t)SECOND);
    if (over <= 0) {
        return true;
    }
    *after_ms = (uint32_t)(over / 1000 + 1);
    return false;
}

void edge_rate_ip_charge(edge_rate_ip *rates, uint64_t address, edge_address_kind kind, unsigned n, mesh_ms now)
{
    int64_t per_s = rates->per_s[kind];
    if (address != 0 && per_s > 0) {
        int64_t *until = &take(rates, address)->until[kind];
        *until = mesh_later(*until, now * 1000) + n * SECOND / per_s;
    }
}
