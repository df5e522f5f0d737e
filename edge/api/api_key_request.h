/* Authenticates HTTP requests that the backend sends with an API key. The edge handles them like single HTTP requests
 * with a user token (edge/core/api_request.h). A request acts as the user named in its `as` field. If it has no `as`
 * field, it acts as the key's own user. The field `tenant` selects one of the key's tenants, and the key of a
 * tenant family requires it. */
#ifndef EDGE_API_KEY_REQUEST_H
#define EDGE_API_KEY_REQUEST_H

#include "edge/auth/api_keys.h"
#include "edge/codec/json.h"
#include "edge/session/session.h"

/* Returns the API key that s has presented; s must be in state EDGE_HELLO. If the key is unknown, responds with an
 * error and returns NULL. */
const edge_api_key *edge_api_key_request_key(const mesh_turn *turn, edge_core *core, edge_session *s);
/* Binds s to the user that the request acts as, and moves s to state EDGE_SINGLE_REQUEST. If the key may not act as
 * that user or in that tenant, responds with an error and returns false. */
bool edge_api_key_request_enter(const mesh_turn *turn, edge_core *core, edge_session *s, const edge_api_key *key,
                                const edge_json_as *as, const Client__Request *request);

#endif
