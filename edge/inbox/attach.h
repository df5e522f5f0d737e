/* edge/inbox/attach.h: how a session gets its inbox, and gets it again.
 *
 * An attach that is refused or not answered is tried again, paced, for as long as the socket lives; only REPLACED ends
 * the session. The first attach is `fresh` until one has succeeded. If an answer was lost, the device's generation was
 * raised more than once, which harms nobody. */
#ifndef EDGE_ATTACH_H
#define EDGE_ATTACH_H

#include "edge/session/session.h"

#define EDGE_ATTACH_RETRY_MS 100 /* first pause after a refused attach, doubled up to EDGE_ATTACH_MS */
#define EDGE_ROUTER_WAIT_MS 500  /* look again for a router when there is none */
#define EDGE_CREDIT 256          /* as ROUTER_CREDIT: sent in welcome, and a session without credit is not stuck */

void edge_attach_again(edge_core *core, edge_session *s); /* soon; nothing if an attach is queued or on its way */
void edge_attach_send(const mesh_turn *turn, edge_core *core, edge_session *s);
void edge_attach_done(const mesh_turn *turn, edge_core *core, edge_session *s, const Mesh__Attached *attached);
/* The router refused, gave the session up (fault), or did not answer (FAULT_NONE). */
void edge_attach_failed(const mesh_turn *turn, edge_core *core, edge_session *s, uint32_t fault);
void edge_attach_starve(edge_core *core, edge_session *s); /* the queue is full: attach again when it is half empty */
/* Send `live` if the client has got everything up to the head of the attach. */
void edge_attach_check_live(const mesh_turn *turn, edge_core *core, edge_session *s);

/* For all sessions: */
void edge_attach_ring(const mesh_turn *turn, edge_core *core); /* the ring changed */
void edge_attach_up(edge_core *core, mesh_peer router);
void edge_attach_down(const mesh_turn *turn, edge_core *core, mesh_peer router);
void edge_attach_turn(const mesh_turn *turn, edge_core *core); /* send what is queued */

/* The one place where attach_state changes. Ends what belongs to the state before: a place in the queue, a request. */
void edge_attach_move(edge_core *core, edge_session *s, edge_attach_state to);
/* If s has a new token, attaches again so that the store checks it. An attach in progress does that when it ends. */
void edge_attach_check_token(edge_core *core, edge_session *s);
/* The user's store says that the token was revoked: tell the client, and close s. */
void edge_attach_revoked(const mesh_turn *turn, edge_core *core, edge_session *s);

#endif
