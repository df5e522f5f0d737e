/* Per-IP rate limits on hellos, rejected tokens and password attempts. */
#include "edge/limit/auth_throttle.h"

#include <stdlib.h>

#include "edge/codec/json.h"
#include "edge/common/metrics.h"
#include "edge/limit/rate_ip.h"
#include "edge/session/core_state.h"
#include "mesh/base/alloc.h"
#include "mesh/wire/fault.h"

void edge_auth_throttle_set_limits(edge_core *core)
{
    const int64_t per_s[EDGE_ADDRESS_KINDS] = {
        [EDGE_ADDRESS_HELLO] = mesh_conf_int(core->limits, "edge.address_hellos"),
        [EDGE_ADDRESS_REFUSED] = mesh_conf_int(core->limits, "edge.address_refused"),
        [EDGE_ADDRESS_PASSWORD] = mesh_conf_int(core->limits, "edge.address_passwords"),
    };
    edge_rate_ip_set(core->address_rates, per_s);
}

void edge_auth_throttle_init(edge_core *core)
{
    core->address_rates = edge_rate_ip_new();
    core->known_tokens = mesh_alloc(EDGE_AUTH_THROTTLE_KNOWN * sizeof *core->known_tokens);
}

void edge_auth_throttle_fini(edge_core *core)
{
    edge_rate_ip_destroy(&core->address_rates);
    free(core->known_tokens);
}

/* Responds with rate_limited and returns false if the address is over the limit. */
static bool allow(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, edge_address_kind kind,
                  unsigned n)
{
    static const edge_metrics stats[EDGE_ADDRESS_KINDS] = { [EDGE_ADDRESS_HELLO] = EDGE_METRIC_ADDRESS_HELLOS,
                                                            [EDGE_ADDRESS_REFUSED] = EDGE_METRIC_ADDRESS_TOKENS,
                                                            [EDGE_ADDRESS_PASSWORD] = EDGE_METRIC_ADDRESS_PASSWORDS };
    uint32_t after_ms;
    if (edge_rate_ip_allows(core->address_rates, s->address, kind, n, turn->now.mono, &after_ms)) {
        return true;
    }
    after_ms += 1000 + (uint32_t)mesh_rand_below(&core->rand, EDGE_AUTH_THROTTLE_JITTER_MS);
    mesh_stats_add(core->stats, stats[kind], 1);
    edge_session_error_after(turn, core, s, id, FAULT_RATE_LIMITED, after_ms);
    return false;
}

bool edge_auth_throttle_hello(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id)
{
    if (!allow(turn, core, s, id, EDGE_ADDRESS_HELLO, 1)) {
        return false;
    }
    edge_rate_ip_charge(core->address_rates, s->address, EDGE_ADDRESS_HELLO, 1, turn->now.mono);
    return true;
}

static uint64_t *row_of(const edge_core *core, const char *token, uint64_t *hash)
{
    *hash = mesh_id_hash(mesh_conf_hash_key(core->conf), token);
    return &core->known_tokens[*hash % EDGE_AUTH_THROTTLE_KNOWN];
}

static bool was_accepted(const edge_core *core, const char *token)
{
    uint64_t hash;
    return token != NULL && *row_of(core, token, &hash) == hash;
}

bool edge_auth_throttle_token(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, const char *token)
{
    return s->user != NULL || was_accepted(core, token) || allow(turn, core, s, id, EDGE_ADDRESS_REFUSED, 1);
}

bool edge_auth_throttle_allows(const edge_core *core, uint64_t address, const char *token, mesh_time now)
{
    uint32_t ignored;
    return was_accepted(core, token) ||
           edge_rate_ip_allows(core->address_rates, address, EDGE_ADDRESS_REFUSED, 1, now.mono, &ignored);
}

void edge_auth_throttle_record(edge_core *core, uint64_t address, const char *token, bool good, mesh_time now)
{
    uint64_t hash = 0;
    uint64_t *row = token != NULL && address != 0 ? row_of(core, token, &hash) : NULL;
    if (row != NULL && good) {
        *row = hash;
    } else if (row != NULL && *row == hash) {
        *row = 0; /* a previously accepted token was rejected, so remove it from the cache */
    }
    if (!good) {
        edge_rate_ip_charge(core->address_rates, address, EDGE_ADDRESS_REFUSED, 1, now.mono);
    }
}

bool edge_auth_throttle_password(const mesh_turn *turn, edge_core *core, edge_session *s, bool signs_up)
{
    unsigned n = signs_up ? EDGE_AUTH_THROTTLE_SIGNUP : 1;
    if (!allow(turn, core, s, EDGE_JSON_CALL_ID, EDGE_ADDRESS_PASSWORD, n)) {
        return false;
    }
    edge_rate_ip_charge(core->address_rates, s->address, EDGE_ADDRESS_PASSWORD, n, turn->now.mono);
    return true;
}
