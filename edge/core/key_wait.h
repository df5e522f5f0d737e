/* Holds client input whose token matches no known key, while the edge fetches the identity provider's keys (the JWK
 * Set). This lets the edge accept even the first token that the provider signs with a new key.
 *
 * Input is held only if a fetch is running, or if the rate limit on fetches allows one now. When the fetch ends, or
 * after EDGE_KEY_WAIT_MS, the edge handles the input in its original order, as if it had just arrived. The same input
 * is never held twice. If the queue is full (see the limits below), new input is handled at once, and its token is
 * rejected because the key is still unknown. */
#ifndef EDGE_KEY_WAIT_H
#define EDGE_KEY_WAIT_H

#include "edge/session/http_types.h"
#include "edge/session/session.h"

#define EDGE_KEY_WAIT_MS 5000
#define EDGE_KEY_WAIT_MAX 4096 /* maximum HTTP requests and WebSocket messages that are held */
#define EDGE_KEY_WAIT_BYTES_MAX ((size_t)16 * 1024 * 1024)

typedef enum edge_key_fetch {
    EDGE_KEY_FETCH_NONE, /* there is no JWKS URL, or the rate limit allows no fetch now */
    EDGE_KEY_FETCH_ALLOWED,
    EDGE_KEY_FETCH_RUNNING
} edge_key_fetch;

void edge_key_wait_init(edge_core *core);
void edge_key_wait_fini(edge_core *core);
/* Sets the current state of the key fetch. Call this in every event loop iteration, before edge_key_wait_turn. */
void edge_key_wait_set_fetch(edge_core *core, edge_key_fetch fetch);
/* Returns true if client input whose token has an unknown signing key may wait for a key fetch now. A fetch must be
 * running, or the rate limit must allow a new one. */
bool edge_key_wait_is_open(const edge_core *core);

/* If the signing key of `token` has to be fetched, holds a copy of the HTTP request and returns true. */
bool edge_key_wait_hold_call(const mesh_turn *turn, edge_core *core, const edge_api_request *call, const char *token);
/* `first` is the first request in `frames`. If it is a `hello` or `refresh` whose token needs a key fetch, this
 * function holds a copy of `frames`, sets s->waits_for_key and returns true. */
bool edge_key_wait_hold_first(const mesh_turn *turn, edge_core *core, edge_session *s, const Client__Request *first,
                              mesh_slice frames);
/* Holds a further message from a session that is already waiting for a key, to preserve the order of its messages.
 * Closes the session if the queue is full. */
void edge_key_wait_hold_more(const mesh_turn *turn, edge_core *core, edge_session *s, mesh_slice frames);
/* Discards the held HTTP request of a closed connection, if there is one. */
void edge_key_wait_forget(edge_core *core, uint64_t caller);

/* Handles one held input. If input->caller is 0, input->body is a message of the WebSocket `session`. */
typedef void edge_key_wait_release(const mesh_turn *turn, edge_core *core, const edge_api_request *input,
                                   edge_session_id session);
/* Releases the held input if the wait is over. Returns the next deadline. */
mesh_ms edge_key_wait_turn(const mesh_turn *turn, edge_core *core, edge_key_wait_release *release);

#endif
