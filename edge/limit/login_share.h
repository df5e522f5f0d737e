/* Reserves a share of an overloaded shard for logins, so that they may wait but never starve.
 *
 * A login that the edge or the store has shed joins its shard's queue. The oldest logins hold the shard's reserved
 * places (edge_load_shed_reserved). They pass the edge's limit, and may use the store's share
 * (store/core/login_share.h). The others keep retrying for spare capacity. A user has at most one login in the queue,
 * and so cannot crowd out other users.
 *
 * Each of a login's other steps has the same number of places, for requests that would be shed or have been. */
#ifndef EDGE_LOGIN_SHARE_H
#define EDGE_LOGIN_SHARE_H

#include "edge/session/session.h"

/* The SDKs abandon a connection that has had no `welcome` for EDGE_LOGIN_ABANDONED_MS. A long queue would give all of
 * its places to logins that are about to be abandoned. One whose turn comes between these ages therefore moves to the
 * end of the queue, once. */
#define EDGE_LOGIN_LATE_MS 7000
#define EDGE_LOGIN_ABANDONED_MS 10500

typedef enum edge_login_step {
    EDGE_LOGIN_STEP_NONE,    /* an ordinary request */
    EDGE_LOGIN_STEP_ACCOUNT, /* part of a sign-up, or of a login with a password or a code */
    EDGE_LOGIN_STEP_STATE,   /* a session's first page of the state feed */
    EDGE_LOGIN_STEP_LIST,    /* a session's first chat list */
    EDGE_LOGIN_STEPS
} edge_login_step;

void edge_login_share_init(edge_core *core);
void edge_login_share_fini(edge_core *core); /* every session must have left */

/* ---- a session's first attach ---- */

/* Queues the login of s, unless its user has one in the queue. It gets a place at once if no older login needs it. */
void edge_login_share_join(edge_core *core, edge_session *s, mesh_ms now);
void edge_login_share_leave(edge_core *core, edge_session *s); /* no effect if s is not in the queue */
bool edge_login_share_has_place(const edge_session *s);
/* Gives the free places to the oldest logins, calls on_place for each of those, and updates the metrics. */
void edge_login_share_turn(edge_core *core, mesh_ms now, void (*on_place)(edge_core *core, edge_session *s));

/* ---- the other steps ---- */

edge_login_step edge_login_share_step(const edge_session *s, const Mesh__Msg *msg);
/* Returns true if the request gets a place, which edge_login_share_release must free. is_shed says whether the edge's
 * limit rejects the request. */
bool edge_login_share_take(edge_core *core, edge_session *s, uint32_t shard, edge_login_step step, bool is_shed);
void edge_login_share_release(edge_core *core, edge_session *s, uint32_t shard, edge_login_step step);
/* Makes further such reads ordinary requests, unless the response lists unavailable chats: the client asks again. */
void edge_login_share_served(edge_session *s, edge_login_step step, const Mesh__Msg *response);

#endif
