/* Types for HTTP requests to /v1: the request, its response, and the extra state of an HTTP session. Such a session
 * serves either a single request (edge/core/api_request.h) or a series of long polls (edge/core/long_poll.h). */
#ifndef EDGE_HTTP_TYPES_H
#define EDGE_HTTP_TYPES_H

#include <stdbool.h>

#include "edge/auth/jwt.h"
#include "edge/common/types.h"
#include "mesh/base/buf.h"
#include "mesh/base/clock.h"

#define EDGE_CALL_TOKEN_MAX EDGE_JWT_MAX
#define EDGE_CALL_MS 60000 /* timeout of a single request; longer than the mesh timeout, router.ttl_ms */

typedef struct edge_api_request { /* the slices are borrowed during edge_api_request_take */
    uint64_t caller;              /* ID of this HTTP request; above 0 and unique among open requests */
    /* true for GET, whose fields are in the query; false for POST, which has them in the body */
    bool get;
    mesh_slice name; /* the path after /v1/ */
    mesh_slice query;
    mesh_slice token;
    mesh_slice last_event; /* the Last-Event-ID header */
    uint64_t address;      /* client address; see edge_conn_limit_key */
    edge_codec_kind codec; /* encoding of the body */
    bool gzip;             /* the client accepts a gzip response */
    mesh_slice body;
} edge_api_request;

typedef struct edge_reply {
    uint64_t caller;
    unsigned status;   /* HTTP status */
    uint32_t after_ms; /* delay for Retry-After; 0 omits the header */
    const char *type;  /* Content-Type of the body */
    const char *allow; /* value of the Allow header for status 405; NULL if the allowed method is POST */
    /* One frame, or any number of frames for a long poll. The code that sends the response frees it. */
    mesh_buf body;
    bool gzip; /* the body is compressed */
} edge_reply;

typedef struct edge_poll_cursor { /* the sync position that the client has after receiving one poll response */
    bool has_cursor;
    uint64_t era, inbox_seq, state_seq;
    /* Server-sent events only: seq of the last entry that the client has received from the channel that it watches. */
    uint64_t channel_seq;
} edge_poll_cursor;

/* State of an HTTP session. Fields marked "poll" apply only to long polling. */
typedef struct edge_http_session {
    bool long_poll;    /* true for long polling, where the session serves many requests */
    bool wait_expired; /* the poll has timed out: respond even without events */
    bool gzip;         /* the waiting request accepts a gzip response */
    uint64_t caller;   /* ID of the HTTP request that is waiting for a response; 0: none */
    /* HTTP status of the latest error that is queued for the next response, or 0 if there is none. */
    unsigned status;
    uint32_t after_ms; /* retry delay of the error in `status` */
    /* Long polling: a deadline with two meanings. If a poll is waiting, the poll gets an empty response at this time.
     * If no poll is waiting, the session ends at this time. */
    mesh_ms until;
    uint64_t attempt;     /* poll: `attempt` from the client's last hello, a counter that orders its polls */
    uint64_t n_responses; /* poll: responses sent so far */
    /* Long polling: the client's sync positions after the last two responses. The index of the latest is
     * n_responses & 1. */
    edge_poll_cursor cursors[2];
    mesh_buf last_response; /* poll: a copy of the last response, kept until the next poll acknowledges it */
    bool resend;            /* poll: send last_response again */
    bool sse;               /* poll: responses are server-sent events */
    bool patient;           /* poll: do not respond with only the `welcome` event; wait for another event */
    /* Long polling: the store has not accepted the waiting poll's token yet, so the poll must not receive events. */
    bool unverified;
    /* Long polling: the poll gets a response only when more bytes than this are queued. Set to the size of the queued
     * `welcome` event if the poll must wait for another event. */
    size_t deferred_bytes;
    struct edge_held_request *held;      /* request that waits for its token check: edge/api/revocation_check.h */
    struct edge_api_audit_record *audit; /* audit record of a request with an API key: edge/api/api_audit.h */
    struct edge_login_request *login;    /* state of an account request: edge/api/login.h */
    struct edge_jwt_agent *agent;        /* owned; NULL unless the request has a delegated token */
    bool as_name;                        /* the session's name is from the field `as_name` */
    bool imports;                        /* the request imports a change, for which its author does not pay */
    bool as_other;                       /* an API key acts for a user other than its own */
    bool app_user;                       /* the request may name an API key's user: edge/handler/app_user.h */
    bool as_guest;                       /* a `moderated` request acts for a user who is marked as a guest */
    bool of_family;                      /* the request's API key is that of a tenant family */
    char *erase;                         /* user to erase at erase_at, or NULL: edge/api/api_users.h */
    mesh_ms erase_at;
    /* JSON text that lists the request's unknown fields and is added to the response. Not used for long polling. */
    mesh_buf ignored;
} edge_http_session;

#endif
