/* edge/media/media_s3_client.h: the edge's own requests to S3-compatible storage, for edge/media/media_bucket.c. They
 * are signed by their URL (edge/media/media_s3_presign.h). One of the doors to libcurl.
 *
 * Never: redirects, proxies, a certificate that does not fit. Whoever calls waits for all answers, so it is done in
 * threads of libuv's pool. */
#ifndef EDGE_MEDIA_S3_CLIENT_H
#define EDGE_MEDIA_S3_CLIENT_H

#include <stdatomic.h>

#include "mesh/buf.h"

#define EDGE_MEDIA_S3_CLIENT_AT_ONCE 16
#define EDGE_MEDIA_S3_CLIENT_CONNECT_MS 5000
#define EDGE_MEDIA_S3_CLIENT_ANSWER_MS 10000
#define EDGE_MEDIA_S3_CLIENT_MAX (2u * 1024 * 1024) /* bytes; a longer answer is none */

typedef struct edge_media_call {
    const char *method; /* GET, PUT or DELETE */
    const char *body;   /* of a PUT */
    mesh_buf url;       /* with a NUL */
    long status;        /* 0: no whole answer came */
    mesh_buf answer;
} edge_media_call;
void edge_media_call_fini(edge_media_call *call);

typedef struct edge_media_s3_client
    edge_media_s3_client; /* with its connections, which are kept; one thread at a time uses it */

/* Once *give_up is true, what is under way ends without an answer. */
edge_media_s3_client *edge_media_s3_client_new(const atomic_bool *give_up);
void edge_media_s3_client_destroy(edge_media_s3_client **http_p);
void edge_media_s3_client_run(edge_media_s3_client *http, edge_media_call *calls, size_t n);

#endif
