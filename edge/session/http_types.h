/* edge/session/http_types.h: an HTTP request to /v1 and its answer, and what a session has whose socket is such
 * requests: a call (edge/core/api_request.h) or a poll (edge/core/long_poll.h). */
#ifndef EDGE_HTTP_TYPES_H
#define EDGE_HTTP_TYPES_H

#include <stdbool.h>

#include "edge/common/types.h"
#include "mesh/buf.h"
#include "mesh/clock.h"

#define EDGE_CALL_TOKEN_MAX 4096
#define EDGE_CALL_MS 60000 /* an answer takes so long at most; the mesh's own deadline, router.ttl_ms, is shorter */

typedef struct edge_api_request { /* borrowed for the call of edge_api_request_take */
    uint64_t caller;              /* above 0; no other open request has it */
    bool get;                     /* the fields stand in the query; else the body has them */
    mesh_slice name;              /* what follows /v1/ */
    mesh_slice query;
    mesh_slice token;
    mesh_slice last_event; /* of the header Last-Event-ID */
    uint64_t address;      /* where the request comes from, see edge_conn_limit_key */
    edge_codec_kind codec; /* of the body */
    mesh_slice body;
} edge_api_request;

typedef struct edge_reply {
    uint64_t caller;
    unsigned status;   /* of HTTP */
    uint32_t after_ms; /* when to try again; 0: nothing is said */
    const char *type;  /* Content-Type of the body */
    mesh_buf body;     /* yours; a call's is one frame, a poll's any number */
} edge_reply;

typedef struct edge_had { /* a cursor */
    bool there;
    uint64_t era, inbox_seq, state_seq;
} edge_had;

typedef struct edge_web {  /* of a session whose socket is HTTP requests */
    bool polls;            /* goes on after the answer */
    bool over;             /* the wait is over: answer even if there is nothing to tell */
    uint64_t caller;       /* who waits for an answer; 0: nobody */
    unsigned status;       /* of the last error since the last answer; 0: none */
    uint32_t after_ms;     /* of that error */
    mesh_ms until;         /* polls: the wait is over then, or, without a caller, the session */
    uint64_t attempt;      /* polls: the number of the last hello */
    uint64_t answers;      /* polls: so many were given */
    edge_had had[2];       /* polls: what the client has with the last of them (answers & 1), and with the one before */
    mesh_buf kept;         /* polls: the last answer, until a poll names it */
    bool again;            /* polls: give it again */
    bool events;           /* polls: its answers are server-sent events */
    bool patient;          /* polls: `welcome` waits until there is more to tell */
    bool unverified;       /* polls: the store has not accepted the token of the waiting poll, so it gets no events */
    size_t greeting;       /* polls: bytes of the queue that wait so; 0: whatever is there is told */
    mesh_ms token_ends_ms; /* calls: of the token, wall time */
    struct edge_held_request *held; /* a call that waits: edge/api/revocation_check.h */
    struct edge_api_deed *deed;     /* of an API key, for the audit log: edge/api/api_audit.h */
    struct edge_signin *signin;     /* a request with a password: edge/api/login.h */
    bool as_other;                  /* an API key acts for somebody else than its own user */
    char *erase;                    /* whom to erase at erase_at (edge/api/api_users.h); NULL: nobody */
    mesh_ms erase_at;
} edge_web;

#endif
