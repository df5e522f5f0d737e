/* edge/api/api_audit.h: what the app's backend does with its API keys, as lines `event=audit` in the edge's log. A
 * request has a line when it was answered:
 *   - if it changes something, but for messages that the app sends as itself
 *   - if it reads as somebody else, or exports a user
 *   - if the key may not do it
 * No line has a text, a name or a key: only ids, the request's type and the HTTP status. */
#ifndef EDGE_API_AUDIT_H
#define EDGE_API_AUDIT_H

#include "edge/auth/api_keys.h"
#include "edge/codec/json.h"
#include "edge/session/session.h"

/* s has brought this request with a key. type: "chat.create" and the like. */
void edge_api_audit_begin(edge_session *s, const edge_api_key *key, const edge_json_as *as, mesh_slice type,
                          const Client__Request *request);
/* The request was answered; 0: its session ends without an answer, so nobody knows what became of it. */
void edge_api_audit_end(edge_session *s, unsigned status);

/* The edge has read its keys again: a line for each that is new or other than before, and for each that is gone. */
void edge_api_audit_keys(const edge_api_keys *before, const edge_api_keys *now);

#endif
