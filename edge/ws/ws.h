/* WebSocket server: wraps libwebsockets (lws) and moves messages between client sockets and the edge core.
 *
 * Input: lws delivers chunks of any size. They are reassembled (edge/ws/ws_reassembly.h) and passed to edge_core_input
 * as one message. A message is rejected if its actual or declared size exceeds edge_core_input_max. It is also rejected
 * if all partially received messages together use too much memory. In both cases edge_core_refuse is called and the
 * rest of the message is discarded.
 *
 * Output: the data from edge_core_pending is sent as one WebSocket message, in fragments of EDGE_WS_PIECE bytes. A
 * fragment is written only after lws has flushed the previous one. For a slow client, lws therefore buffers at most one
 * fragment. The rest waits in the core's bounded queue. With TLS, a message that fits in one record bypasses lws and
 * the relay thread whenever edge_tls_write accepts it.
 *
 * Known limitations of lws 4.1.6:
 * - Unmasked client frames are accepted, because lws does not report them.
 * - Pings over 125 bytes are dropped, as is a ping that arrives before the previous pong was sent. */
#ifndef EDGE_WS_H
#define EDGE_WS_H

#include <uv.h>

#include "edge/core/core.h"
#include "edge/net/conn_limit.h"
#include "edge/net/tls.h"

#define EDGE_WS_PIECE (64u * 1024) /* maximum fragment size; fits in one lws send, including the frame header */
#define EDGE_WS_PIECES_PER_TURN 8  /* maximum fragments per session in one event loop iteration */
#define EDGE_WS_CLOSE_MS 5000      /* timeout for the closing handshake */
#define EDGE_WS_CHECK_MS 1000      /* how often blocked sockets are checked */
#define EDGE_WS_KILLS_PER_TURN 256
/* Backpressure threshold. While more than this many bytes are queued for other nodes, the edge stops reading from
 * clients for the rest of the event loop iteration. */
#define EDGE_WS_OUT_HIGH (8u * 1024 * 1024)

typedef struct edge_ws edge_ws;

typedef struct edge_ws_conf {
    uv_loop_t *uv; /* this and all pointers below must outlive the edge_ws */
    edge_core *core;
    mesh_out *out; /* outgoing mesh messages of the core */
    /* called after closing a socket that was passed to edge_ws_adopt */
    void (*release)(void *arg, edge_conn_limit *address);
    void *release_arg;
} edge_ws_conf;

/* Returns MESH_IO, and logs it, if libwebsockets or its libuv plugin fails to start. */
mesh_err edge_ws_new(const edge_ws_conf *conf, edge_ws **ws_p);
/* Closes all sockets and their sessions, and runs the loop until libwebsockets has released its handles. Must not be
 * called from a loop callback. */
void edge_ws_destroy(edge_ws **ws_p);
/* Declares that all sockets come from edge_tls_accept of `tls`, which is borrowed and may be NULL. */
void edge_ws_set_tls(edge_ws *ws, edge_tls *tls);

/* Attaches the socket fd to the session, or closes the session if that fails. Takes ownership of fd and address; see
 * edge_http_conn_handler. */
void edge_ws_adopt(edge_ws *ws, edge_session_id session, edge_codec_kind kind, int fd, edge_conn_limit *address,
                   mesh_slice request);
void edge_ws_flush(edge_ws *ws, mesh_time now); /* writes pending output; call once per loop iteration */
/* Resumes reading from paused clients. Call this once per loop iteration, after sending the queued messages to other
 * nodes. */
void edge_ws_resume(edge_ws *ws);
mesh_ms edge_ws_tick(edge_ws *ws, mesh_time now); /* checks blocked sockets; returns the next deadline */
size_t edge_ws_sockets(const edge_ws *ws);        /* open sockets, including closing ones */
void edge_ws_print_stats(edge_ws *ws, const char *node, mesh_buf *out);

#endif
