/* edge/api/api_key_request.h: HTTP requests with an API key, of the app's backend. They are calls like those with a
 * user's token (edge/core/api_request.h), and act for the user that the field `as` names, or for the app's own user. */
#ifndef EDGE_API_KEY_REQUEST_H
#define EDGE_API_KEY_REQUEST_H

#include "edge/auth/api_keys.h"
#include "edge/codec/json.h"
#include "edge/session/session.h"

/* The key that s, in EDGE_HELLO, comes with. NULL: none that is known; it was answered. */
const edge_api_key *edge_api_key_request_key(const mesh_turn *turn, edge_core *core, edge_session *s);
/* s becomes the session of whom the request names, and goes to EDGE_ASKING. False: it may not; it was answered. */
bool edge_api_key_request_enter(const mesh_turn *turn, edge_core *core, edge_session *s, const edge_api_key *key,
                                const edge_json_as *as);

#endif
