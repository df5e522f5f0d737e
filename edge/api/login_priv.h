/* edge/api/login_priv.h: what the files of accounts share. Private to edge/signin*.c.
 *
 *   login.c       the requests, until the user's store is asked
 *   login_result.c  its answers, passwords that were compared, and new tokens */
#ifndef EDGE_LOGIN_PRIV_H
#define EDGE_LOGIN_PRIV_H

#include "edge/api/login.h"
#include "edge/auth/jwt.h"
#include "edge/session/ctx.h"

#define EDGE_SIGNIN_CODE_JTI "code-" /* prefix of the jti of a token that was issued for a one-time code */

struct edge_signin { /* of a request with a password */
    Client__Request__BodyCase kind;
    char *password, *fresh; /* given; fresh: the new one */
    char *device, *name;    /* device: for which the token will be; empty: for any */
    char *typed;            /* the user's id as it was typed; NULL: it has no capitals */
    bool asked;             /* the store was asked about `typed`, too */
    char hash[EDGE_PASSWORD_HASH];
    bool exists; /* there is an account */
    bool resets; /* the app's backend asks, and names no password of before */
    bool worked; /* its job counts for it in core->signins->n, or has */
    mesh_ms voided_ms;
    edge_jwt_claims code; /* of the one-time code that is being exchanged */
};

#define EDGE_LOGIN_DIGEST 33
/* Writes a hash of two strings as 32 hex digits. All edges compute the same value. */
void edge_login_digest(const char *first, const char *second, char out[EDGE_LOGIN_DIGEST]);

/* Continues a request with the response of the user's store. An edge_on_response. */
bool edge_login_answered(const edge_ctx *ctx, const Mesh__Msg *answer, mesh_slice saved);
/* Send msg to the user's store. */
void edge_login_tell(const edge_ctx *ctx, const char *user, Mesh__Msg *msg, Mesh__Msg__BodyCase answer);
/* Ask that store about the user's account. */
void edge_login_ask(const edge_ctx *ctx, char *user);

#endif
