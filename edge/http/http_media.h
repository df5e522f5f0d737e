/* HTTP file uploads and downloads for files stored in `media.dir`. Each connection is handed over by
 * edge/http/http_conn.h, transfers one file and is then closed.
 *
 * The event loop only waits for sockets and advances the state. Blocking I/O runs in at most EDGE_MEDIA_JOBS threads of
 * the libuv pool, in steps of up to EDGE_MEDIA_PIECE bytes (edge/http/http_media_io.h). A large file or a slow disk
 * therefore delays other files but never messages. Files are streamed, not buffered in memory. Tenants and
 * users share the threads fairly (mesh/fairness/fair_queue.h).
 *
 * A transfer that is idle for EDGE_MEDIA_IDLE_MS ends. As in edge/http/http_conn.h, a request gets a response before
 * the edge closes its connection.
 *
 * A client retries a failed upload with the same signed URL, so one URL can have several uploads at once. Their number
 * is limited, because each one reserves disk space for the whole file. A resumable upload (edge/http/http_tus.h)
 * reserves it once for all of its requests, and its next request ends the earlier ones.
 *
 * All functions run on the event loop thread. */
#ifndef EDGE_HTTP_MEDIA_H
#define EDGE_HTTP_MEDIA_H

#include <uv.h>

#include "edge/http/http_media_io.h"
#include "edge/media/media.h"
#include "edge/net/conn_limit.h"
#include "mesh/os/io_wait.h"
#include "mesh/wire/wire.h"

#define EDGE_MEDIA_JOBS 2            /* maximum concurrent I/O jobs; leaves two of libuv's four threads free */
#define EDGE_MEDIA_UPLOADS_PER_URL 4 /* concurrent uploads per signed URL; further ones get FAULT_BUSY */
#define EDGE_MEDIA_IDLE_MS 30000
#define EDGE_MEDIA_LINGER_MS 5000
/* Maximum time that a transfer waits for the store to report whether the user named in the signed URL is banned. After
 * this time the transfer proceeds anyway, so that files stay available while a shard is down. */
#define EDGE_MEDIA_BAN_CHECK_MS 2000
/* Maximum time that a request for an upload's offset waits until the bytes that have already arrived are written. */
#define EDGE_MEDIA_OFFSET_MS 1000
#define EDGE_MEDIA_SCAN_MS 1000 /* interval between timeout checks */
#define EDGE_MEDIA_STUCK_MS 15000

typedef struct edge_media_conns edge_media_conns;

typedef struct edge_media_conns_conf {
    uv_loop_t *uv;                                        /* uv and media must outlive the edge_media_conns */
    const edge_media *media;                              /* must use directory storage */
    void (*release)(void *arg, edge_conn_limit *address); /* called after a socket is closed */
    void *release_arg;
    /* Optional callback that asks the store whether `user`, who requested a signed URL, is banned. `arg` is
     * release_arg. Returns the correlation ID of the query, or 0 if the query cannot be sent. */
    uint64_t (*check_user)(void *arg, const char *user);
    /* Optional callback that returns the maximum concurrent transfers of the tenant of `user`. `arg` is release_arg. */
    size_t (*max_transfers)(void *arg, const char *user);
    /* Optional callback that returns true if the tenant of `user` is suspended. `arg` is release_arg. */
    bool (*is_suspended)(void *arg, const char *user);
    /* Optional callback after a download has created or removed the record of a damaged file. `arg` is release_arg. */
    void (*on_record)(void *arg);
} edge_media_conns_conf;

edge_media_conns *edge_media_conns_new(const edge_media_conns_conf *conf);
/* Closes all remaining connections and waits for running jobs. */
void edge_media_conns_destroy(edge_media_conns **conns_p);

/* Takes ownership of fd, which must be nonblocking. `request` holds the bytes read so far: the HTTP request line, the
 * headers and anything after them. These bytes are copied. */
void edge_media_conns_add(edge_media_conns *conns, int fd, edge_conn_limit *address, mesh_slice request);
/* Returns the number of transfers in progress. Here and in the functions below, conns may be NULL. */
size_t edge_media_conns_count(const edge_media_conns *conns);
/* Handles a store's response to a ban check that the check_user callback sent, and starts or rejects the waiting
 * transfer. Returns false if msg is not such a response. */
bool edge_media_conns_on_response(edge_media_conns *conns, const Mesh__Msg *msg);
/* Returns true if every I/O job has been running for EDGE_MEDIA_STUCK_MS. The caller must then reject further
 * transfers, which would use up the edge's sockets. */
bool edge_media_conns_are_stuck(const edge_media_conns *conns, mesh_ms now);
/* Returns the gauge of `media.dir`, to which other jobs in that directory may add their operations. */
mesh_io_wait *edge_media_conns_dir_wait(edge_media_conns *conns);
mesh_ms edge_media_conns_tick(edge_media_conns *conns, mesh_ms now);
void edge_media_conns_print_stats(edge_media_conns *conns, const char *node, mesh_buf *out);

#endif
