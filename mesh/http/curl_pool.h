/* Runs concurrent libcurl requests on a pool of connections, and replaces the connections if one hangs.
 *
 * libcurl keeps an HTTP/2 connection after a call on it has timed out, and sends the next calls there too. If a load
 * balancer leads that connection to a hung instance, every call then fails, although a new connection would work.
 * libcurl cannot exclude a connection that is in use, so the pool starts a new multi handle, called a generation.
 *
 * An HTTP/2 connection is silent if a call on it has timed out, and no other call on it has got a response in the
 * meantime. New calls then use a new generation. The old one closes its connections when its last call has ended, so a
 * renewal interrupts no call.
 *
 * The pool never blocks. Call mesh_curl_pool_run when its descriptor is readable or its timeout has passed. */
#ifndef MESH_CURL_POOL_H
#define MESH_CURL_POOL_H

#include <curl/curl.h>

#include "mesh/base/clock.h"

#define MESH_CURL_POOL_RENEW_MS 10000 /* minimum time between two renewals */

typedef struct mesh_curl_pool mesh_curl_pool;

typedef struct mesh_curl_call {
    CURL *easy;      /* owned by the caller; the pool sets its CURLOPT_PRIVATE */
    void *owner;     /* for the caller */
    CURLcode result; /* set by mesh_curl_pool_take */
    /* Private to the pool. */
    struct mesh_curl_generation *generation; /* NULL unless the call is running */
    mesh_ms started_at;
} mesh_curl_call;

/* Each generation opens at most `per_host` connections to a host, and keeps at most `idle` unused ones. 0 selects
 * libcurl's default. */
mesh_curl_pool *mesh_curl_pool_new(unsigned per_host, unsigned idle);
void mesh_curl_pool_destroy(mesh_curl_pool **pool_p); /* no call may be running */

/* Starts a call, which is borrowed until it is taken or cancelled. */
void mesh_curl_pool_start(mesh_curl_pool *pool, mesh_curl_call *call);
void mesh_curl_pool_cancel(mesh_curl_pool *pool, mesh_curl_call *call); /* does nothing unless the call is running */
mesh_curl_call *mesh_curl_pool_take(mesh_curl_pool *pool);              /* a call that has ended, or NULL */

int mesh_curl_pool_fd(const mesh_curl_pool *pool);
mesh_ms mesh_curl_pool_timeout(const mesh_curl_pool *pool); /* milliseconds from now, or MESH_NEVER */
void mesh_curl_pool_run(mesh_curl_pool *pool);

#endif
