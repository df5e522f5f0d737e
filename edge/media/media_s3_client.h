/* Blocking HTTP client for the edge's own requests to S3-compatible storage. Wraps libcurl. Requests are authenticated
 * by presigned URLs (edge/media/media_s3_presign.h).
 *
 * It never follows redirects, uses a proxy or accepts an invalid certificate. A call waits for all responses, so run it
 * on the libuv thread pool. */
#ifndef EDGE_MEDIA_S3_CLIENT_H
#define EDGE_MEDIA_S3_CLIENT_H

#include <stdatomic.h>

#include "mesh/buf.h"

#define EDGE_MEDIA_S3_CLIENT_AT_ONCE 16
#define EDGE_MEDIA_S3_CLIENT_CONNECT_MS 5000
#define EDGE_MEDIA_S3_CLIENT_ANSWER_MS 10000
#define EDGE_MEDIA_S3_CLIENT_MAX (2u * 1024 * 1024) /* maximum response size; a longer response fails the request */

typedef struct edge_media_call {
    const char *method; /* GET, PUT or DELETE */
    const char *body;   /* request body of a PUT, otherwise NULL */
    mesh_buf url;       /* NUL-terminated */
    long status;        /* HTTP status; 0 if no complete response arrived */
    mesh_buf response;
} edge_media_call;
void edge_media_call_fini(edge_media_call *call);

typedef struct edge_media_s3_client
    edge_media_s3_client; /* keeps a connection pool; use it from one thread at a time */

/* Creates a client. Setting *give_up to true aborts its requests. */
edge_media_s3_client *edge_media_s3_client_new(const atomic_bool *give_up);
void edge_media_s3_client_destroy(edge_media_s3_client **http_p);
void edge_media_s3_client_run(edge_media_s3_client *http, edge_media_call *calls, size_t n);

#endif
