/* The edge core: all client-facing logic, without I/O or durable state.
 *
 * The core knows a connection only by its session ID. The I/O layer (edge/serve.c, edge/ws/) owns the sockets,
 * passes their messages in, and writes what edge_core_pending returns. edge/session/session.h describes the session
 * states.
 *
 * At login, a session subscribes to its user's inbox at a router. That request is called an attach
 * (edge/inbox/attach.h). The router then pushes inbox entries. The edge forwards an entry to the client only if it
 * is the next one in sequence, and drops duplicates. If an entry skips ahead, some entries were lost, and the edge
 * attaches again to get them.
 *
 * Invalid input causes one documented error (mesh/wire/fault.h) or close code, increments one metric, and changes
 * nothing else. */
#ifndef EDGE_CORE_H
#define EDGE_CORE_H

#include "edge/auth/api_keys.h"
#include "edge/auth/jwt_keys.h"
#include "edge/common/types.h"
#include "mesh/base/clock.h"
#include "mesh/base/table.h"
#include "mesh/conf/conf.h"
#include "mesh/msg/distances.h"
#include "mesh/msg/out.h"
#include "mesh/msg/ring.h"
#include "mesh/os/stats.h"

typedef struct edge_core_conf {
    const mesh_conf *conf; /* must outlive the core */
    mesh_peer self;
    uint64_t seed;                   /* for session IDs and jitter */
    edge_jwt_keys *keys;             /* token verification keys; the core takes ownership */
    const mesh_table *zones;         /* valid time zone names; must outlive the core. NULL accepts any name. */
    const mesh_distances *distances; /* borrowed; may be NULL */
} edge_core_conf;

edge_core *edge_core_new(const edge_core_conf *conf, mesh_time now);
void edge_core_destroy(edge_core **core_p);
/* Lowers the session limit at startup, if the process has too few file descriptors for edge.max_sockets. */
void edge_core_set_sockets(edge_core *core, size_t max);
/* Applies the reloadable limits (docs/guides/rate-limits.md). `limits` must stay valid until the next call. */
void edge_core_set_limits(edge_core *core, const mesh_conf *limits);
/* Replaces the token verification keys and takes ownership of them. Open sessions continue until their tokens
 * expire. */
void edge_core_set_keys(edge_core *core, edge_jwt_keys **keys_p);
/* Returns true if a token has matched none of the verification keys. The identity provider may have published a new
 * key, so the caller should fetch the keys again. The result stays true until edge_core_clear_key_missing is called. */
bool edge_core_key_missing(const edge_core *core);
void edge_core_clear_key_missing(edge_core *core);
/* replaces the API keys with a copy of `keys` */
void edge_core_set_api_keys(edge_core *core, const edge_api_keys *keys);

/* ---- client connections ---- */
/* Creates the session for a new WebSocket. `token` is the token that the client sent as its second
 * Sec-WebSocket-Protocol entry, or NULL. Returns MESH_FULL if the edge is full, draining or cut off. */
mesh_err edge_core_open(edge_core *core, edge_codec_kind codec, const char *token, mesh_time now,
                        edge_session_id *session_p);
/* Sets the session's client address. `address` is the hash that edge_conn_limit_key returns. */
void edge_core_set_address(edge_core *core, edge_session_id session, uint64_t address);
/* Returns the session's current message size limit: EDGE_HELLO_FRAME_MAX before hello, EDGE_FRAME_MAX after it. */
size_t edge_core_input_max(const edge_core *core, edge_session_id session);
/* Handles one complete WebSocket message. The I/O layer rejects messages larger than edge_core_input_max. */
void edge_core_input(edge_core *core, edge_session_id session, mesh_slice bytes, mesh_time now, mesh_out *out);
/* Called when the I/O layer has rejected input, with FAULT_TOO_BIG or FAULT_MALFORMED. Sends the error and closes the
 * session. */
void edge_core_refuse(edge_core *core, edge_session_id session, uint32_t fault, mesh_time now);
void edge_core_closed(edge_core *core, edge_session_id session, mesh_time now, mesh_out *out);
/* Records that the client was alive at time `at`, which may be in the past. Any received byte counts. */
void edge_core_pong(edge_core *core, edge_session_id session, mesh_time at);
/* Returns true if the client has sent nothing for a heartbeat interval, so that a liveness check is due. The I/O
 * layer should then look for recent traffic on the socket or ping the client. Each due check is reported only once.
 * Call this for each session that edge_core_next_ready returns. */
bool edge_core_take_silent(edge_core *core, edge_session_id session);

/* Selects the next session that has data to write or must be closed, in round-robin order. Returns false if there is
 * none. After the caller reports a write with edge_core_wrote, that session is selected again as soon as it has more to
 * write. */
bool edge_core_next_ready(edge_core *core, edge_session_id *session_p);
/* Returns the session's next outgoing WebSocket message, which is valid until the next call on core. The I/O layer
 * must report the bytes that it writes with edge_core_wrote. If *close_code is not 0, the I/O layer must close the
 * connection with that code after writing the message. */
mesh_slice edge_core_pending(edge_core *core, edge_session_id session, uint16_t *close_code, const char **close_reason);
void edge_core_wrote(edge_core *core, edge_session_id session, size_t bytes, mesh_time now, mesh_out *out);

/* ---- the mesh ---- */
void edge_core_message(edge_core *core, mesh_peer from, const Mesh__Msg *msg, mesh_slice packed, mesh_time now,
                       mesh_out *out);
void edge_core_up(edge_core *core, mesh_peer peer, uint64_t boot, mesh_time now, mesh_out *out);
void edge_core_down(edge_core *core, mesh_peer peer, mesh_time now, mesh_out *out);
/* Call after nodes were added to the config (mesh_conf_grow). */
void edge_core_nodes_added(edge_core *core, mesh_time now, mesh_out *out);
mesh_ms edge_core_turn(edge_core *core, mesh_time now, mesh_out *out);
/* Starts a graceful shutdown: accepts no new sessions, and sends `reconnect` to one session every EDGE_DRAIN_EACH_MS,
 * or faster if needed to finish within edge.drain_ms. */
void edge_core_drain(edge_core *core, mesh_time now);
bool edge_core_connected(const edge_core *core); /* whether any router in the ring is up */
bool edge_core_healthy(const edge_core *core);   /* connected, and not cut off (edge/core/health.h) */
size_t edge_core_sessions(const edge_core *core);
mesh_stats *edge_core_stats(edge_core *core);
const mesh_ring *edge_core_ring(const edge_core *core); /* for tests */

/* Loads the state that these messages will need into the CPU's cache. It only reads, and accepts any message. */
void edge_core_prefetch(const edge_core *core, const Mesh__Msg *const *messages, size_t n);

/* Fills `ids` with the next sessions that edge_core_next_ready will return, and prefetches them. Returns their number.
 * `max` is at most MESH_TABLE_MANY. */
size_t edge_core_peek_ready(const edge_core *core, edge_session_id *ids, size_t max);

#endif
