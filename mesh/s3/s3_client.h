/* Blocking HTTP client for a node's own requests to S3-compatible storage. Wraps libcurl. Requests are authenticated
 * by presigned URLs (mesh/s3/s3_presign.h).
 *
 * It never follows redirects, uses a proxy or accepts an invalid certificate. Transient failures are retried with
 * exponential backoff and jitter. Each call has its own retries and timeout, so no call delays another. Calls make
 * progress only during mesh_s3_client_wait, which blocks, so never use the client on an event loop. */
#ifndef MESH_S3_CLIENT_H
#define MESH_S3_CLIENT_H

#include <stdatomic.h>

#include "mesh/s3/s3_call.h"

#define MESH_S3_CLIENT_CONNECT_MS 5000
#define MESH_S3_CLIENT_ANSWER_MS 10000
#define MESH_S3_CLIENT_MAX (2u * 1024 * 1024) /* a response that exceeds both this and its range fails */

typedef struct mesh_s3_client mesh_s3_client; /* keeps a connection pool; use it from one thread at a time */

/* Creates a client with the ca_file (borrowed) and is_trial of s3. Setting *give_up to true aborts its requests. */
mesh_s3_client *mesh_s3_client_new(const mesh_s3 *s3, const atomic_bool *give_up);
void mesh_s3_client_destroy(mesh_s3_client **http_p); /* every call must have been taken */

/* Starts a signed call, which is borrowed until mesh_s3_client_take returns it. The caller limits their number. */
void mesh_s3_client_start(mesh_s3_client *http, mesh_s3_call *call);
/* Returns when a call is over, none is running, or mesh_s3_client_wake was called. */
void mesh_s3_client_wait(mesh_s3_client *http);
void mesh_s3_client_wake(mesh_s3_client *http);          /* ends the current or next wait; safe on any thread */
mesh_s3_call *mesh_s3_client_take(mesh_s3_client *http); /* a call that is over, or NULL */
/* Starts, awaits and takes one call, on a client that is used in no other way. */
void mesh_s3_client_run(mesh_s3_client *http, mesh_s3_call *call);

#endif
