/* edge/core/core.h: one edge, as a pure step. Sockets are numbers here: the shell owns them (edge/serve.c,
 * edge/ws/ws.c), passes their messages in, and writes what edge_core_pending returns (edge/ws/ws_out.c). Keeps nothing
 * durable.
 *
 * A session: HELLO (socket open, nothing proven) -> ATTACHING (token good, attach on its way) -> REPLAYING (welcome
 * sent, inbox flowing) -> LIVE (head reached) -> DRAINING (`reconnect` sent) -> CLOSED. Of the inbox entries that
 * routers push, the edge forwards entry forwarded+1, drops lower ones, and attaches again at a higher one: a gap is
 * healed by the same request as a login.
 *
 * Bad input: one documented error (mesh/fault.h) or close code, one metric, and nothing else changes. */
#ifndef EDGE_CORE_H
#define EDGE_CORE_H

#include "edge/auth/api_keys.h"
#include "edge/auth/jwt_keys.h"
#include "edge/common/types.h"
#include "mesh/clock.h"
#include "mesh/conf/conf.h"
#include "mesh/msg/out.h"
#include "mesh/msg/ring.h"
#include "mesh/stats.h"
#include "mesh/table.h"

typedef struct edge_core_conf {
    const mesh_conf *conf; /* borrowed for the core's life */
    mesh_peer self;
    uint64_t seed;           /* session ids, jitter */
    edge_jwt_keys *keys;     /* of tokens; taken */
    const mesh_table *zones; /* names of all time zones, borrowed for the core's life; NULL: any name will do */
} edge_core_conf;

edge_core *edge_core_new(const edge_core_conf *conf, mesh_time now);
void edge_core_destroy(edge_core **core_p);
/* At the start: the process has descriptors for so many sockets only, and not for edge.max_sockets. */
void edge_core_set_sockets(edge_core *core, size_t max);
/* From now on these are the limits that may change while an edge runs (docs/limits.md). Borrowed until the next ones.
 */
void edge_core_set_limits(edge_core *core, const mesh_conf *limits);
/* From now on tokens are checked with these keys, which are taken. Sessions go on until their tokens end. */
void edge_core_set_keys(edge_core *core, edge_jwt_keys **keys_p);
void edge_core_set_api_keys(edge_core *core, const edge_api_keys *keys); /* instead of those before; copied */

/* ---- the sockets' side ---- */
/* A WebSocket was opened. token: from the second subprotocol entry, NULL if none. Errors: MESH_FULL. */
MESH_MUST mesh_err edge_core_open(edge_core *core, edge_codec_kind codec, const char *token, mesh_time now,
                                  edge_session_id *session_p);
/* It comes from this address (edge_conn_limit_key). */
void edge_core_set_address(edge_core *core, edge_session_id session, uint64_t address);
/* The largest message session may send now: EDGE_FRAME_MAX, before hello EDGE_HELLO_FRAME_MAX. */
size_t edge_core_input_max(const edge_core *core, edge_session_id session);
/* One whole WebSocket message, at most edge_core_input_max (the shell cuts earlier). */
void edge_core_input(edge_core *core, edge_session_id session, mesh_slice bytes, mesh_time now, mesh_out *out);
/* The shell refused input itself: send the error and close with its code. fault: FAULT_TOO_BIG or FAULT_MALFORMED. */
void edge_core_refuse(edge_core *core, edge_session_id session, uint32_t fault, mesh_time now);
void edge_core_closed(edge_core *core, edge_session_id session, mesh_time now, mesh_out *out);
/* The client gave a sign of life, now or at an earlier time: any byte counts. */
void edge_core_pong(edge_core *core, edge_session_id session, mesh_time at);
/* True, once: a session that edge_core_next_ready returned gave no sign of life for a heartbeat. Find one, or ask the
 * client for it. */
bool edge_core_take_silent(edge_core *core, edge_session_id session);

/* The next session that has something to write or is to be closed; false: none. Round robin. A session is returned
 * again after edge_core_wrote, as soon as there is more to write. */
bool edge_core_next_ready(edge_core *core, edge_session_id *session_p);
/* What waits for this session: the shell writes it as one WebSocket message and passes the number of written bytes to
 * edge_core_wrote. Borrowed until the next call on core. close_code: if not 0, close with it after these bytes. */
mesh_slice edge_core_pending(edge_core *core, edge_session_id session, uint16_t *close_code, const char **close_reason);
void edge_core_wrote(edge_core *core, edge_session_id session, size_t bytes, mesh_time now, mesh_out *out);

/* ---- the mesh's side ---- */
void edge_core_message(edge_core *core, mesh_peer from, const Mesh__Msg *msg, mesh_slice packed, mesh_time now,
                       mesh_out *out);
void edge_core_up(edge_core *core, mesh_peer peer, uint64_t boot, mesh_time now, mesh_out *out);
void edge_core_down(edge_core *core, mesh_peer peer, mesh_time now, mesh_out *out);
mesh_ms edge_core_turn(edge_core *core, mesh_time now, mesh_out *out);
/* No new sockets; `reconnect` to all: every EDGE_DRAIN_EACH_MS to one, or faster so that edge.drain_ms is enough. */
void edge_core_drain(edge_core *core, mesh_time now);
bool edge_core_connected(const edge_core *core); /* a router of the ring is up */
size_t edge_core_sessions(const edge_core *core);
mesh_stats *edge_core_stats(edge_core *core);
const mesh_ring *edge_core_ring(const edge_core *core); /* for tests */

#endif
