/* Declarations shared by login.c and login_result.c. */
#ifndef EDGE_LOGIN_PRIV_H
#define EDGE_LOGIN_PRIV_H

#include "edge/api/login.h"
#include "edge/auth/jwt.h"
#include "edge/session/ctx.h"

struct edge_login_request { /* state of one account request */
    Client__Request__BodyCase kind;
    char *password, *new_password; /* plaintext passwords, as sent by the client */
    /* `device` is the only device that may use the new token, or empty for any device. `name` is the display name. */
    char *device, *name;
    /* The user ID as the client typed it, before conversion to lower case. NULL if it had no capitals. */
    char *typed_id;
    bool typed_id_queried; /* the second account query, which uses typed_id, has been sent */
    char hash[EDGE_PASSWORD_HASH];
    bool exists; /* the account exists */
    bool resets; /* the backend is resetting the password without the old one */
    /* True once the job that verifies the password has started. It decides which code removes the request from
     * core->logins->requests: edge_login_job_done if true, and edge_login_drop if false. */
    bool job_started;
    mesh_ms revoked_ms;
    bool guest; /* the user has the guest mark */
    bool banned;
    uint64_t banned_until_ms; /* 0 for a permanent ban */
    edge_jwt_claims code;     /* claims of the one-time code being exchanged */
};

#define EDGE_LOGIN_DIGEST 33
/* Writes a hash of two strings as 32 hex digits. All edges compute the same value. */
void edge_login_digest(const char *first, const char *second, char out[EDGE_LOGIN_DIGEST]);

/* The edge_on_response callback that continues an account request when the user's store responds. */
bool edge_login_on_response(const edge_ctx *ctx, const Mesh__Msg *answer, mesh_slice saved);
/* Sends msg to the user's store. edge_login_on_response gets the response. */
void edge_login_send(const edge_ctx *ctx, const char *user, Mesh__Msg *msg, Mesh__Msg__BodyCase answer);
/* Queries the user's store for the account. */
void edge_login_read_account(const edge_ctx *ctx, char *user);

#endif
