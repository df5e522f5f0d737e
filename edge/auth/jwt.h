/* edge/auth/jwt.h: decides whether a token lets somebody in, and as whom.
 *
 * A token is a JWT that one of the server's keys has signed (edge/auth/jwt_keys.h). exp is required; nbf, aud, iss,
 * crit and typ are checked. Sources: RFC 7519; RFC 7515, 4.1.11 (crit); RFC 8725 (what goes wrong); RFC 9068 (typ
 * at+jwt). */
#ifndef EDGE_JWT_H
#define EDGE_JWT_H

#include <stdbool.h>

#include "edge/auth/jwt_keys.h"
#include "mesh/buf.h"
#include "mesh/clock.h"
#include "mesh/err.h"
#include "mesh/id.h"
#include "mesh/msg/content_check.h"

#define EDGE_JWT_MAX 4096                         /* bytes of a token */
#define EDGE_JWT_KEY_MIN EDGE_JWT_KEYS_SECRET_MIN /* bytes of a token.key, without white space at its end */
#define EDGE_NAME_MAX (4 * MESH_USER_NAME_MAX)
#define EDGE_JWT_ONCE "once" /* what crit says of one-time codes: whoever does not know it must refuse them */

typedef struct edge_jwt_claims {
    char user[MESH_ID_MAX + 1];       /* a valid bare id */
    char tenant[MESH_TENANT_MAX + 1]; /* "default" when the token names none; the caller checks whether it exists */
    char name[EDGE_NAME_MAX + 1];     /* display name; empty when absent or not a valid one */
    mesh_ms exp_ms;                   /* unix milliseconds */
    mesh_ms issued_ms;                /* iat; 0: absent, or no past time */
    char jti[MESH_JTI_MAX + 1];       /* the token's own name; empty: none, or a longer one */
    bool ours;                        /* signed by the application itself, not with a key of a set */
    bool app;                         /* the claim app is true; only in tokens that the application signed */
    unsigned rights;                  /* edge_right bits (edge/auth/permissions.h) */
    char device[MESH_ID_MAX + 1];     /* the only one that may use it; empty: any */
} edge_jwt_claims;

typedef struct edge_jwt_rules { /* borrowed for the call */
    const edge_jwt_keys *keys;
    const char *audience; /* names parley may have in aud, separated by spaces; "*": any */
    int64_t skew_s;       /* of grace at both ends of a token's time */
    bool codes;           /* take the one-time codes of links instead of tokens */
    /* Only of tokens that a key of a set has signed, because these come from elsewhere. The others have sub, name and
     * rights. */
    const char *issuer;       /* iss must be one of these, separated by spaces; empty: iss is not looked at */
    const char *user_claim;   /* the claim with the user's id */
    const char *name_claim;   /* the claim with the display name */
    const char *rights_claim; /* the claim with words for rights */
} edge_jwt_rules;

typedef enum edge_jwt_reason { /* why a token is refused; the table of texts is in edge/auth/jwt.c */
                               EDGE_JWT_GOOD,
                               EDGE_JWT_ABSENT,  /* the caller's to say, as EDGE_JWT_TENANT_UNKNOWN and
                                                      EDGE_JWT_OTHER_USER */
                               EDGE_JWT_API_KEY, /* it is none, but a key for HTTP requests */
                               EDGE_JWT_MALFORMED,
                               EDGE_JWT_TYPE,
                               EDGE_JWT_ALGORITHM,
                               EDGE_JWT_KID,
                               EDGE_JWT_SIGNATURE,
                               EDGE_JWT_CRITICAL,
                               EDGE_JWT_SUB,
                               EDGE_JWT_RIGHTS,
                               EDGE_JWT_TENANT,
                               EDGE_JWT_TENANT_UNKNOWN,
                               EDGE_JWT_TENANT_DENIED,
                               EDGE_JWT_ISSUER,
                               EDGE_JWT_AUDIENCE,
                               EDGE_JWT_NO_AUDIENCE,
                               EDGE_JWT_NO_EXP,
                               EDGE_JWT_EXP,
                               EDGE_JWT_NBF,
                               EDGE_JWT_TOO_EARLY,
                               EDGE_JWT_EXPIRED,
                               EDGE_JWT_OTHER_USER,
                               EDGE_JWT_OTHER_DEVICE,
                               EDGE_JWT_APP,     /* the caller's to say: of the user of an API key */
                               EDGE_JWT_REVOKED, /* says the user's store */
                               EDGE_JWT_REASONS
} edge_jwt_reason;

typedef struct edge_jwt_refusal {
    uint32_t fault;
    const char *name;    /* for the log: one word, stable */
    const char *message; /* for the client; says what would be right, and nothing of the key */
} edge_jwt_refusal;

const edge_jwt_refusal *edge_jwt_refusal_get(edge_jwt_reason reason); /* not of EDGE_JWT_GOOD */

/* Check token (at most EDGE_JWT_MAX bytes) at now_ms, unix time.
 * Errors: MESH_DENIED, *reason says why; out untouched. */
MESH_MUST mesh_err edge_jwt_check(const edge_jwt_rules *rules, const char *token, mesh_ms now_ms, edge_jwt_claims *out,
                                  edge_jwt_reason *reason);

/* ---- edge/auth/jwt_sign.c ---- */

/* Append the text of a token.key without its line end. Errors: MESH_IO it cannot be read, errno says why;
 * MESH_MALFORMED it is shorter than EDGE_JWT_KEY_MIN; MESH_UNSUPPORTED it is a public key. */
MESH_MUST mesh_err edge_jwt_read_key(const char *path, mesh_buf *key);
const char *edge_jwt_key_error(mesh_err err); /* in words; of edge_jwt_read_key */

/* A new HS256 token, yours (free). tenant and name may be NULL. key must not be empty and user must be a valid id. */
/* The same for these claims. issued_ms and exp_ms are kept to the millisecond. */
char *edge_jwt_sign(mesh_slice key, const edge_jwt_claims *claims);
/* A one-time code, for a link: it lets nobody in, but edges exchange it for a token (edge/api/login.h). */
char *edge_jwt_create_code(mesh_slice key, const char *user, const char *tenant, const char *name, mesh_ms now_ms,
                           int64_t ttl_s);
char *edge_jwt_create(mesh_slice key, const char *user, const char *tenant, const char *name, int64_t now_s,
                      int64_t ttl_s);

enum { EDGE_JWT_AS_CODE = 1 << 0, EDGE_JWT_AS_APP = 1 << 1 };
/* A new token or one-time code, yours (free). `flags` is a set of EDGE_TOKEN_AS_* bits; APP adds the claim app. */
char *edge_jwt_issue(mesh_slice key, const char *user, const char *tenant, const char *name, mesh_ms now_ms,
                     int64_t ttl_s, unsigned flags);

#endif
