/* JWT validation and signing: authenticates a token and extracts the user's identity.
 *
 * A token must be signed with one of the server's keys (edge/auth/jwt_keys.h). exp is required; nbf, aud, iss, crit and
 * typ are checked.
 *
 * References: RFC 7519; RFC 7515, 4.1.11 (crit); RFC 8725 (best practices); RFC 9068 (typ at+jwt). */
#ifndef EDGE_JWT_H
#define EDGE_JWT_H

#include <stdbool.h>

#include "edge/auth/jwt_keys.h"
#include "mesh/base/buf.h"
#include "mesh/base/clock.h"
#include "mesh/base/err.h"
#include "mesh/base/id.h"
#include "mesh/msg/content_check.h"

#define EDGE_JWT_MAX 16384 /* maximum token size in bytes */
#define EDGE_JWT_TOO_LONG_FORMAT "token is %zu bytes long; the limit is %d"
#define EDGE_JWT_KEY_MIN EDGE_JWT_KEYS_SECRET_MIN /* minimum bytes in token.key, excluding trailing whitespace */
#define EDGE_NAME_MAX (4 * MESH_USER_NAME_MAX)
/* One-time login codes have this value in their `crit` header. Other JWT verifiers do not know the value, so they
 * reject the codes. */
#define EDGE_JWT_ONCE "once"

#define EDGE_JWT_GUEST_RIGHT "parley-guest" /* the word in the claim `rights` that sets edge_jwt_claims.guest */
#define EDGE_JWT_ACCOUNT "parley-account"   /* the claim with edge_jwt_claims.account, in hex */

/* The `typ` header of a delegated token. A verifier that does not know the token's limits must reject it. */
#define EDGE_JWT_AGENT_TYPE "parley-agent+jwt"
#define EDGE_JWT_AGENT_CHATS 50 /* so that the token fits into the 8 KiB that proxies allow for a header */

typedef struct edge_jwt_agent {   /* the claims of a delegated token (edge/handler/agent.h) */
    char name[EDGE_NAME_MAX + 1]; /* act.sub (RFC 8693, 4.1); empty for any other token */
    size_t n_chats;               /* 0 allows all of the user's chats */
    char chats[EDGE_JWT_AGENT_CHATS][MESH_ID_MAX + 1];
} edge_jwt_agent;

typedef struct edge_jwt_claims {
    char user[MESH_USER_ID_MAX + 1];  /* a valid user ID without the tenant */
    char tenant[MESH_TENANT_MAX + 1]; /* "default" if the claim is absent; the caller checks that the tenant exists */
    char name[EDGE_NAME_MAX + 1];     /* display name; empty if absent or invalid */
    mesh_ms exp_ms;                   /* expiry in Unix milliseconds */
    mesh_ms issued_ms;                /* issue time (iat) in Unix milliseconds; 0 if absent, invalid or in the future */
    char jti[MESH_JTI_MAX + 1];       /* token ID; empty if absent or too long */
    bool unscoped;                    /* signed by an identity provider whose tenants are not configured */
    bool app;                         /* the application signed the token and set its claim `app` to true */
    unsigned rights;                  /* permission bits (edge/auth/permissions.h) */
    bool guest;                       /* the user reaches only the chats that they were added to */
    char device[MESH_ID_MAX + 1];     /* the only device that may use the token; empty for any */
    uint64_t account;                 /* the only account that the token opens (Token.account); 0 for any */
    edge_jwt_agent agent;
} edge_jwt_claims;

typedef struct edge_jwt_rules { /* validation settings; all pointers are borrowed */
    const edge_jwt_keys *keys;
    const char *audience; /* accepted aud values, space separated; "*" accepts any */
    int64_t skew_s;       /* allowed clock skew for exp and nbf, in seconds */
    bool codes;           /* accept one-time login codes instead of tokens */
    /* The fields below apply only to tokens signed with a key from a JWK Set. The application's own tokens always use
     * the claims sub, name and rights. The name and rights claims may be dotted paths. */
    const char *issuer;       /* accepted iss values, space separated; empty or "*" accepts any */
    const char *user_claim;   /* the claim with the user ID */
    const char *name_claim;   /* the claim with the display name */
    const char *rights_claim; /* the claim with the permissions */
} edge_jwt_rules;

typedef enum edge_jwt_reason { /* why a token is rejected; the messages are in edge/auth/jwt.c */
                               EDGE_JWT_GOOD,
                               /* edge_jwt_check never returns EDGE_JWT_ABSENT, EDGE_JWT_TENANT_UNKNOWN or
                                * EDGE_JWT_OTHER_USER. Its caller detects these three cases. */
                               EDGE_JWT_ABSENT,
                               EDGE_JWT_API_KEY, /* an API key was sent instead of a token */
                               EDGE_JWT_MALFORMED,
                               EDGE_JWT_TOO_LONG,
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
                               EDGE_JWT_AGENT,
                               EDGE_JWT_AGENT_RIGHTS,
                               EDGE_JWT_AGENT_CHAT_LIST,
                               EDGE_JWT_AGENT_SESSION, /* set by the caller */
                               /* Set by the caller: the token's user ID is reserved for an API key, and this token may
                                * not act as that user. */
                               EDGE_JWT_APP,
                               /* set when the store that holds the user's data reports that the token is revoked */
                               EDGE_JWT_REVOKED,
                               EDGE_JWT_REASONS
} edge_jwt_reason;

typedef struct edge_jwt_refusal {
    uint32_t fault;
    const char *name;    /* stable identifier for logs */
    const char *message; /* explanation for the client; reveals nothing about the keys */
} edge_jwt_refusal;

const edge_jwt_refusal *edge_jwt_refusal_get(edge_jwt_reason reason); /* reason must not be EDGE_JWT_GOOD */
/* Returns, for the log, the setting or claim that would admit a legitimate token, or NULL if the reason has none. */
const char *edge_jwt_remedy(edge_jwt_reason reason);
/* Returns true if this rejection reason may mean that the token was signed with a key that the server has not loaded
 * yet. */
bool edge_jwt_lacks_key(edge_jwt_reason reason);

/* Validates a token of at most EDGE_JWT_MAX bytes at the Unix time now_ms. If it is rejected, returns MESH_DENIED, sets
 * *reason and leaves *out unchanged. */
MESH_MUST mesh_err edge_jwt_check(const edge_jwt_rules *rules, const char *token, mesh_ms now_ms, edge_jwt_claims *out,
                                  edge_jwt_reason *reason);
/* Like edge_jwt_check, but returns the reason and always writes *out. Of a rejected token, only out->user and
 * out->tenant may be used, and only for the log. The user is empty unless the signature and both claims are valid. */
MESH_MUST edge_jwt_reason edge_jwt_verify(const edge_jwt_rules *rules, const char *token, mesh_ms now_ms,
                                          edge_jwt_claims *out);
/* Returns true if the token might be signed with a key that the server has not loaded. That is the case if the token's
 * key ID (kid) is unknown or absent, and no current key verifies the signature. If the kid is known, returns false
 * without checking the signature. */
bool edge_jwt_needs_new_key(const edge_jwt_rules *rules, const char *token, mesh_ms now_ms);

/* ---- edge/auth/jwt_sign.c ---- */

/* Reads a token.key file and appends its text to `key`, without trailing whitespace.
 * Errors: MESH_IO if the file is unreadable (see errno); MESH_MALFORMED if the text is shorter than EDGE_JWT_KEY_MIN;
 * MESH_UNSUPPORTED if the text is a public key. */
mesh_err edge_jwt_read_key(const char *path, mesh_buf *key);
const char *edge_jwt_key_error(mesh_err err); /* describes an error of edge_jwt_read_key */

/* Signs the claims as an HS256 token, which the caller frees. issued_ms and exp_ms keep millisecond precision. key must
 * not be empty, and claims->user must be a valid ID. */
char *edge_jwt_sign(mesh_slice key, const edge_jwt_claims *claims);
/* Creates an HS256 token for a simulated user, which the caller frees. tenant and name may be NULL. A real user's token
 * needs edge_jwt_issue, because an issue time in whole seconds may precede a revocation that it has followed. */
char *edge_jwt_create(mesh_slice key, const char *user, const char *tenant, const char *name, int64_t now_s,
                      int64_t ttl_s);

enum { EDGE_JWT_AS_CODE = 1 << 0, EDGE_JWT_AS_APP = 1 << 1, EDGE_JWT_AS_GUEST = 1 << 2, EDGE_JWT_AS_READER = 1 << 3 };
/* Creates a token, which the caller frees. tenant and name may be NULL. `flags` is a set of these bits:
 * - EDGE_JWT_AS_APP adds the claim `app`.
 * - EDGE_JWT_AS_GUEST adds the right `parley-guest`.
 * - EDGE_JWT_AS_CODE creates a one-time code for a login link instead of a token. A code cannot authenticate a session,
 *   but an edge exchanges it for a token (edge/api/login.h). */
char *edge_jwt_issue(mesh_slice key, const char *user, const char *tenant, const char *name, mesh_ms now_ms,
                     int64_t ttl_s, unsigned flags);
/* Like edge_jwt_issue, but creates a delegated token. The valid flags are EDGE_JWT_AS_GUEST, and
 * EDGE_JWT_AS_READER, which leaves out the right to send. */
char *edge_jwt_delegate(mesh_slice key, const char *user, const char *tenant, const edge_jwt_agent *agent,
                        mesh_ms now_ms, int64_t ttl_s, unsigned flags);

/* The jti of a delegated token is this prefix, the expiry in Unix seconds, a hyphen and a random ID. The server SDKs
 * use the same form. The jti alone therefore says how long its revocation must be kept. */
#define EDGE_JWT_EXPIRING_JTI "parley-exp-"
/* Returns the time until which an edge accepts the token with this jti and expiry, for Revoke.until_ms. exp_ms may be
 * 0. Returns 0 if the jti states no expiry either. */
uint64_t edge_jwt_accepted_until(const char *jti, uint64_t exp_ms, int64_t skew_s);

#endif
