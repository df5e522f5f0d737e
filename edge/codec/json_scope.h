/* A *scope field* names the user, tenant, device or chat to which an HTTP request is confined. Without it, the request
 * acts as the API key's own user, or on all devices or chats. A caller that sends one as null or "" has usually failed
 * to look up its value, so that must not count as an absent field. The server SDKs have the same list, because JSON
 * cannot carry `undefined`. */
#ifndef EDGE_JSON_SCOPE_H
#define EDGE_JSON_SCOPE_H

#include <stdbool.h>

struct json_t;

/* Returns the name of a scope field that is null or empty in a request of this type, or NULL. */
const char *edge_json_scope_find_blank(const char *type, const struct json_t *request, bool reads_tenant);

#endif
