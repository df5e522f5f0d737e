/* Holds input whose token matches no key while the edge fetches the JWK Set. The first token that an identity provider
 * signs with a new key is therefore accepted.
 *
 * Input waits only if a fetch is running or the rate limit allows one now. When the fetch ends, or after
 * EDGE_KEY_WAIT_MS, the input is handled in its original order, as if it had just arrived. It never waits twice. Input
 * beyond the limits below is handled at once, so its token is rejected. */
#ifndef EDGE_KEY_WAIT_H
#define EDGE_KEY_WAIT_H

#include "edge/session/http_types.h"
#include "edge/session/session.h"

#define EDGE_KEY_WAIT_MS 5000
#define EDGE_KEY_WAIT_MAX 4096 /* HTTP requests and WebSocket messages */
#define EDGE_KEY_WAIT_BYTES_MAX ((size_t)16 * 1024 * 1024)

typedef enum edge_key_fetch {
    EDGE_KEY_FETCH_NONE, /* there is no JWKS URL, or the rate limit allows no fetch now */
    EDGE_KEY_FETCH_ALLOWED,
    EDGE_KEY_FETCH_RUNNING
} edge_key_fetch;

void edge_key_wait_init(edge_core *core);
void edge_key_wait_fini(edge_core *core);
/* Reports the state of the fetch. Call this in every turn, before edge_key_wait_turn. */
void edge_key_wait_set_fetch(edge_core *core, edge_key_fetch fetch);
/* Returns true if input can wait at this time. */
bool edge_key_wait_is_open(const edge_core *core);

/* Holds a copy of an HTTP request and returns true if its token has to wait. */
bool edge_key_wait_hold_call(const mesh_turn *turn, edge_core *core, const edge_api_request *call, const char *token);
/* Holds a copy of `frames` and returns true if their first request is a `hello` or `refresh` whose token has to wait.
 * Sets s->waits_for_key. */
bool edge_key_wait_hold_first(const mesh_turn *turn, edge_core *core, edge_session *s, const Client__Request *first,
                              mesh_slice frames);
/* Holds a later message of a session that is waiting. Closes the session if a limit is reached. */
void edge_key_wait_hold_more(const mesh_turn *turn, edge_core *core, edge_session *s, mesh_slice frames);
/* Discards the held HTTP request of a closed connection, if there is one. */
void edge_key_wait_forget(edge_core *core, uint64_t caller);

/* Handles one held input. If input->caller is 0, input->body is a message of the WebSocket `session`. */
typedef void edge_key_wait_release(const mesh_turn *turn, edge_core *core, const edge_api_request *input,
                                   edge_session_id session);
/* Releases the held input if the wait is over. Returns the next deadline. */
mesh_ms edge_key_wait_turn(const mesh_turn *turn, edge_core *core, edge_key_wait_release *release);

#endif
