/* Attach: subscribes a session to its user's inbox at the router, at login and again after any interruption.
 *
 * An attach that fails or times out is retried with backoff for as long as the connection is open. Only FAULT_REPLACED,
 * a revoked token and a banned user end the session.
 *
 * Until the session's first attach succeeds, every attach has the flag `fresh`, which marks a new session. The store
 * then increments the device's generation number, which identifies the device's newest session. If a response is lost,
 * the retry increments that number again, which is harmless. */
#ifndef EDGE_ATTACH_H
#define EDGE_ATTACH_H

#include "edge/session/session.h"

#define EDGE_ATTACH_RETRY_MS 100 /* first retry delay; doubles up to EDGE_ATTACH_MS */
#define EDGE_ROUTER_WAIT_MS 500  /* retry delay while no router is up */
/* Maximum unacknowledged inbox entries per session. The value equals ROUTER_CREDIT and is sent to the client in
 * `welcome`. The router pauses delivery at this limit. The edge must know the limit, or it would mistake that pause for
 * lost entries. */
#define EDGE_CREDIT 256

/* Queues a new inbox subscription request (attach) for s, unless one is already queued or in flight. */
void edge_attach_again(edge_core *core, edge_session *s);
void edge_attach_send(const mesh_turn *turn, edge_core *core, edge_session *s);
void edge_attach_done(const mesh_turn *turn, edge_core *core, edge_session *s, const Mesh__Attached *attached);
/* Called when a router rejects an attach, or drops a session that was already attached. A `fault` of FAULT_NONE
 * means that the attach timed out. */
void edge_attach_failed(const mesh_turn *turn, edge_core *core, edge_session *s, uint32_t fault);
void edge_attach_pause(edge_core *core, edge_session *s); /* pauses delivery until the send queue is half empty */
/* Sends `live` if the client has received every entry that its inbox held when the session attached. */
void edge_attach_check_live(const mesh_turn *turn, edge_core *core, edge_session *s);

/* The following functions act on all sessions of the edge. */
void edge_attach_ring(const mesh_turn *turn, edge_core *core); /* the ring changed */
void edge_attach_up(edge_core *core, mesh_peer router);
void edge_attach_down(const mesh_turn *turn, edge_core *core, mesh_peer router);
void edge_attach_turn(const mesh_turn *turn, edge_core *core); /* sends the queued attaches */

/* Sets s->attach_state, which no other code may assign. Also removes s from the attach queue or cancels its pending
 * attach request, depending on the previous state. */
void edge_attach_move(edge_core *core, edge_session *s, edge_attach_state to);
/* Makes the store check whether the token of s is revoked, if the store has not done so yet. The store checks tokens
 * during an attach, so this function starts a new attach. If an attach is already in progress, the new attach starts
 * after it. */
void edge_attach_check_token(edge_core *core, edge_session *s);
/* Called when the user's store reports that the token was revoked. Sends the error and closes s. revoked_ms is the
 * time of the revocation, or 0 if it is unknown. */
void edge_attach_revoked(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t revoked_ms);
/* Like edge_attach_revoked, for a token that a logout has ended. */
void edge_attach_logged_out(const mesh_turn *turn, edge_core *core, edge_session *s);
/* Like edge_attach_revoked, for a user who is banned until until_ms, or permanently if that is 0. */
void edge_attach_banned(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t until_ms);

#endif
