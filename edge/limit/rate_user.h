/* edge/limit/rate_user.h: what a user's requests cost the others, and how much of that the user may spend.
 *
 * Unit: an ordinary message costs 1,000. A request is paid when it is sent on to the mesh, by its bytes and by the
 * users it names. What only its answer shows is paid then: the rows and bytes of a page, the members a message goes to.
 * So an account may be below zero, but never by more than edge.burst.
 *
 * A user's sessions at this edge share one account, which gains edge.rate a second up to edge.burst. Routers say how
 * many sessions the user has at all edges (SessionHeads); this edge's account gains its part by number. Whatever one
 * session spends, each other one keeps its own part of the rate.
 *
 * The app itself, whose backend comes with an API key, has no account: it tells news to everybody. What bounds it is
 * the rate of its tenant, and what the stores take (edge/limit/load_shed.h). Whom it acts for pays as in a session of
 * their own.
 *
 * Logins have an account of their own, with the same rate and burst: whoever connects, takes what waits and drops the
 * connection, again and again, costs the others as much as messages would. Messages are never refused for it. */
#ifndef EDGE_RATE_USER_H
#define EDGE_RATE_USER_H

#include "edge/session/session.h"

#define EDGE_PRICE_BYTES 4096       /* of a request above the first so many, as much as a message */
#define EDGE_PRICE_USERS 10         /* to make, add or remove so many members, or to look for so many people */
#define EDGE_PRICE_OLD 10           /* to import so many messages in one request */
#define EDGE_PRICE_READ_BYTES 16384 /* of an answer */
#define EDGE_PRICE_ROWS 50          /* of a page; members that a message goes to, above as many */
#define EDGE_PRICE_CHAT_ROWS 5      /* of a listed chat: it, a member and an entry are all in different places */
#define EDGE_PRICE_LOGIN 20         /* as much as so many messages; what waits for the device is paid like a page */

/* Pay for a hello of s, whose user is known. False: there is not enough; nothing was paid, and there will be enough in
 * *after_ms. */
bool edge_rate_user_login(const mesh_turn *turn, edge_core *core, const edge_session *s, uint32_t *after_ms);
/* Pay for what the session is sent first: so many rows. */
void edge_rate_user_backlog(const mesh_turn *turn, edge_core *core, const edge_session *s, uint64_t rows);
/* Pay for msg, which is about to be sent to the mesh. False: there is not enough; nothing was paid, and there will be
 * enough in *after_ms. */
bool edge_rate_user_pay(const mesh_turn *turn, edge_core *core, edge_session *s, const Mesh__Msg *msg,
                        uint32_t *after_ms);
/* Pay for what the answer shows; size: its packed bytes. */
void edge_rate_user_settle(const mesh_turn *turn, edge_core *core, edge_session *s, const Mesh__Msg *answer,
                           size_t size);
void edge_rate_user_leave(edge_core *core, edge_session *s); /* the session ends */

void edge_rate_user_fini(edge_core *core); /* all of them; no session has one */

/* Answer a frame that is over a limit. Too many of them close the session. */
void edge_rate_user_refuse(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, int64_t cost,
                           uint32_t after_ms);

#endif
