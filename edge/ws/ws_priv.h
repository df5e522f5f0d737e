/* WebSocket state shared by ws.c (input, lifecycle) and ws_out.c (output, closing). */
#ifndef EDGE_WS_PRIV_H
#define EDGE_WS_PRIV_H

#include <libwebsockets.h>
#include <sys/queue.h>

#include "edge/ws/ws.h"
#include "edge/ws/ws_reassembly.h"
#include "mesh/base/table.h"
#include "mesh/net/lws.h"

typedef enum edge_ws_stat {
    EDGE_WS_STAT_OPEN,
    EDGE_WS_STAT_MESSAGES_IN,
    EDGE_WS_STAT_MESSAGES_OUT,
    EDGE_WS_STAT_BYTES_IN,
    EDGE_WS_STAT_BYTES_OUT,
    EDGE_WS_STAT_PARTIAL,
    EDGE_WS_STAT_PARTIAL_FULL,
    EDGE_WS_STAT_TOO_BIG,
    EDGE_WS_STAT_WRONG_OPCODE,
    EDGE_WS_STAT_CLOSED_BY_US,
    EDGE_WS_STAT_BLOCKED,
    EDGE_WS_STAT_PAUSED,
    EDGE_WS_STAT_ADOPT_FAILED,
    EDGE_WS_STATS
} edge_ws_stat;

typedef struct edge_ws_socket { /* per-connection data, allocated by libwebsockets; keep it small */
    edge_session_id id;         /* 0 after the session has ended */
    struct lws *wsi;
    edge_conn_limit *address;
    edge_ws_reassembly partial; /* the partially received message */
    uint32_t turn;              /* number of the last event loop iteration that wrote to this socket */
    uint8_t kind;
    uint8_t mid_message; /* part of the outgoing message has been written */
    uint8_t skipping;    /* the incoming message was rejected; discard the rest */
    uint8_t waiting;     /* waiting for the WRITEABLE callback */
    uint8_t paused;
    uint8_t closing; /* in the `closing` list */
    mesh_ms close_at;
    TAILQ_ENTRY(edge_ws_socket) close;
} edge_ws_socket;

TAILQ_HEAD(edge_ws_list, edge_ws_socket);

struct edge_ws {
    edge_ws_conf conf;
    edge_tls *tls; /* NULL if TLS is disabled */
    mesh_lws lws;
    struct lws_protocols protocols[3];
    lws_retry_bo_t no_validity_timers;
    mesh_table *sockets; /* session ID -> edge_ws_socket */
    mesh_table *blocked; /* the subset of `sockets` that has pending output and waits for WRITEABLE */
    mesh_ms check_at;
    struct edge_ws_list closing; /* sorted by close_at */
    size_t open;
    edge_ws_reassembly_pool partials;
    mesh_buf paused; /* IDs of the sessions whose reading is paused */
    uint32_t turn;
    /* Arguments for established(). libwebsockets calls that function while adopting a socket, but cannot pass user
     * data to it. */
    struct {
        bool pending;
        edge_session_id session;
        edge_codec_kind kind;
        edge_conn_limit *address;
    } adopting;
    uint8_t piece[LWS_PRE + EDGE_WS_PIECE];
    mesh_stats *stats;
};

/* ---- ws_out.c ---- */
/* Ends the session in the core immediately. The socket may close later. */
void edge_ws_leave(edge_ws *ws, edge_ws_socket *s, mesh_time now);
void edge_ws_gone(edge_ws *ws, edge_ws_socket *s, mesh_time now); /* cleans up after lws has closed s */
/* Writes the core's pending output for s until none is left or the socket blocks. */
void edge_ws_write(edge_ws *ws, edge_ws_socket *s, mesh_time now);

#endif
