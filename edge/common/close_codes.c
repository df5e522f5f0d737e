/* The table of WebSocket close codes, and the mappings from faults to close codes and HTTP status codes. */
#include "edge/common/close_codes.h"

#include <stddef.h>

#include "mesh/wire/fault.h"

static const edge_close_info closes[] = {
    { EDGE_CLOSE_TOO_BIG, "too_big", "message too big" },
    { EDGE_CLOSE_MALFORMED, "malformed", "message does not match the subprotocol" },
    { EDGE_CLOSE_REPLACED, "replaced", "replaced by a newer session of this device" },
    { EDGE_CLOSE_HELLO_TIMEOUT, "hello_timeout", "timed out waiting for hello" },
    { EDGE_CLOSE_SILENT, "silent", "nothing received for 2.5 heartbeat intervals" },
    { EDGE_CLOSE_SLOW, "slow", "client reads too slowly" },
    { EDGE_CLOSE_FLOOD, "flood", "rate limit exceeded repeatedly" },
    { EDGE_CLOSE_UNAVAILABLE, "unavailable", "server is cut off from its cluster" },
    { EDGE_CLOSE_SUSPENDED, "suspended", "tenant is suspended" },
    { EDGE_CLOSE_RIGHTS_CHANGED, "rights_changed", "the user's rights have changed" },
    { EDGE_CLOSE_DRAINING, "draining", "server is shutting down" },
    { EDGE_CLOSE_UNAUTHORIZED, "unauthorized", "token is missing or invalid" },
    { EDGE_CLOSE_TOKEN_EXPIRED, "token_expired", "token has expired" },
};

const edge_close_info *edge_close_get(uint16_t code)
{
    for (size_t i = 0; i < sizeof closes / sizeof *closes; i++) {
        if ((uint16_t)closes[i].code == code) {
            return &closes[i];
        }
    }
    return NULL;
}

edge_close edge_close_of_fault(uint32_t fault)
{
    switch (fault) {
    case FAULT_TOO_BIG:
        return EDGE_CLOSE_TOO_BIG;
    case FAULT_REPLACED:
        return EDGE_CLOSE_REPLACED;
    case FAULT_RATE_LIMITED:
        return EDGE_CLOSE_FLOOD;
    case FAULT_UNAVAILABLE:
        return EDGE_CLOSE_UNAVAILABLE;
    case FAULT_SUSPENDED:
        return EDGE_CLOSE_SUSPENDED;
    case FAULT_UNAUTHORIZED:
        return EDGE_CLOSE_UNAUTHORIZED;
    case FAULT_TOKEN_EXPIRED:
        return EDGE_CLOSE_TOKEN_EXPIRED;
    default:
        return EDGE_CLOSE_MALFORMED;
    }
}

unsigned edge_close_status(uint32_t fault)
{
    static const struct {
        mesh_fault fault;
        unsigned status;
    } rows[] = {
        { FAULT_UNKNOWN_TYPE, 404 }, { FAULT_TOO_BIG, 413 },       { FAULT_TEXT_TOO_LONG, 413 },
        { FAULT_UNAUTHORIZED, 401 }, { FAULT_TOKEN_EXPIRED, 401 }, { FAULT_NOT_FOUND, 404 },
        { FAULT_DENIED, 403 },       { FAULT_REPLACED, 409 },      { FAULT_CONFLICT, 409 },
        { FAULT_NO_SUCH_USER, 404 }, { FAULT_REFUSED, 403 },       { FAULT_BANNED, 403 },
        { FAULT_UNSUPPORTED, 501 },  { FAULT_RATE_LIMITED, 429 },  { FAULT_BUSY, 503 },
        { FAULT_UNAVAILABLE, 503 },  { FAULT_DISK_FULL, 503 },     { FAULT_OUT_OF_ORDER, 409 },
        { FAULT_SUSPENDED, 403 }, /* with 503, a load balancer could count the edge as failing */
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        if ((uint32_t)rows[i].fault == fault) {
            return rows[i].status;
        }
    }
    return 400;
}
