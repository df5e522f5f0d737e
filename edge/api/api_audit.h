/* Audit log for API keys, written as `event=audit` lines in the edge's log. A request is logged when it ends if:
 * - it is a write, other than a message, typing indicator or custom event;
 * - it is a read marked EDGE_REQUEST_AUDIT_ALWAYS, such as a user export;
 * - it acts as a user other than the key's own, or the key has the `admin` permission; or
 * - it was denied.
 *
 * Lines contain only IDs, the request type and the HTTP status, never message text, display names or secrets. */
#ifndef EDGE_API_AUDIT_H
#define EDGE_API_AUDIT_H

#include "edge/auth/api_keys.h"
#include "edge/codec/json.h"
#include "edge/session/session.h"

/* Starts the audit record for a request with an API key. type is the wire name, such as "chat.create". */
void edge_api_audit_begin(edge_session *s, const edge_api_key *key, const edge_json_as *as, mesh_slice type,
                          const Client__Request *request);
/* Frees the audit record of s, and logs it first unless the request is exempt from auditing. `status` is the HTTP
 * status of the response, or 0 if the session ended without a response and the outcome is unknown. */
void edge_api_audit_end(edge_session *s, unsigned status);

/* Logs each API key that a reload has added, changed or removed. */
void edge_api_audit_keys(const edge_api_keys *before, const edge_api_keys *now);

#endif
