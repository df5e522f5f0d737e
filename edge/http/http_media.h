/* edge/http/http_media.h: sockets by which files come and go, when they are kept in `media.dir`. edge/http/http_conn.h
 * hands each one over with its request; it carries one file, and is closed.
 *
 * The edge's loop only waits for sockets and decides. What may take long is done a piece at a time, of EDGE_MEDIA_PIECE
 * bytes at most, by EDGE_MEDIA_JOBS threads of libuv's pool (edge/http/http_media_io.h). So a large file or a slow disk
 * delays other files, and no message. A file is never in memory as a whole.
 *
 * Who sends or takes nothing for EDGE_MEDIA_IDLE_MS is hung up. A client whose connection broke sends its file again by
 * the same link. For each upload the disk keeps room for the whole file, so only a few by one link may be under way.
 * One loop thread. */
#ifndef EDGE_HTTP_MEDIA_H
#define EDGE_HTTP_MEDIA_H

#include <uv.h>

#include "edge/http/http_media_io.h"
#include "edge/media/media.h"
#include "edge/net/conn_limit.h"

#define EDGE_MEDIA_JOBS 2 /* libuv has 4 threads: the others are for what else an edge has to wait for */
#define EDGE_MEDIA_SAME 4 /* uploads by one link at a time; beyond: FAULT_BUSY */
#define EDGE_MEDIA_IDLE_MS 30000
#define EDGE_MEDIA_LINGER_MS 5000
#define EDGE_MEDIA_SCAN_MS 1000 /* deadlines are checked this often */

typedef struct edge_media_conns edge_media_conns;

typedef struct edge_media_conns_conf {
    uv_loop_t *uv;           /* borrowed for the life of the edge_media_conns, as the next one */
    const edge_media *media; /* in a directory */
    void (*release)(void *arg, edge_conn_limit *address); /* a socket is closed */
    void *release_arg;
} edge_media_conns_conf;

edge_media_conns *edge_media_conns_new(const edge_media_conns_conf *conf);
/* Hangs up all that are left. Waits for the threads. */
void edge_media_conns_destroy(edge_media_conns **conns_p);

/* Takes fd, nonblocking. request: its head, and what came after that; borrowed for the call. */
void edge_media_conns_add(edge_media_conns *conns, int fd, edge_conn_limit *address, mesh_slice request);
size_t edge_media_conns_count(const edge_media_conns *conns); /* conns may be NULL, also below */
mesh_ms edge_media_conns_tick(edge_media_conns *conns, mesh_ms now);
void edge_media_conns_print_stats(edge_media_conns *conns, const char *node, mesh_buf *out);

#endif
