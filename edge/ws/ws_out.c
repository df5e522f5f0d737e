/* WebSocket output: writes the core's pending data to clients, sends pings, and closes the sockets of closed
 * sessions. */
#include "edge/ws/ws_priv.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/socket.h>

#include "edge/core/compression.h"
#include "mesh/base/num.h"
#include "mesh/base/prefetch.h"

#define CLOSE_REASON_MAX 123 /* a control frame holds 125 bytes, including the 2-byte code */
#define PREFETCH_SOCKETS 16
#define WSI_BYTES 1024      /* roughly the size of libwebsockets' private struct */
#define SHORT_FRAME_MAX 125 /* the longest payload whose frame header has 2 bytes (RFC 6455, 5.2) */
#define HEADER_MAX 4        /* the header of a frame with up to 65,535 bytes */

/* ---- closing ---- */

void edge_ws_leave(edge_ws *ws, edge_ws_socket *s, mesh_time now)
{
    if (s->id != 0) {
        edge_session_id id = s->id;
        mesh_table_remove(ws->sockets, mesh_table_u64(&s->id));
        mesh_table_remove(ws->blocked, mesh_table_u64(&s->id));
        s->waiting = 0;
        s->id = 0;
        edge_ws_reassembly_drop(&ws->partials, &s->partial);
        edge_core_closed(ws->conf.core, id, now, ws->conf.out);
    }
}

/* Adds s to the list of closing sockets, which is sorted by close_at. To keep that order, pass `first` = true if
 * close_at is the current time. s then goes to the front of the list instead of the back. */
static void wait_for_close(edge_ws *ws, edge_ws_socket *s, mesh_ms close_at, bool first)
{
    s->closing = 1;
    s->close_at = close_at;
    if (first) {
        TAILQ_INSERT_HEAD(&ws->closing, s, close);
    } else {
        TAILQ_INSERT_TAIL(&ws->closing, s, close);
    }
}

/* Closes s without a close frame. The close is deferred because this may run inside a libwebsockets callback. */
static void kill_socket(edge_ws *ws, edge_ws_socket *s, mesh_time now)
{
    edge_ws_leave(ws, s, now);
    wait_for_close(ws, s, now.mono, true);
}

/* Starts the closing handshake by writing the close frame directly, after any data that libwebsockets has buffered.
 * The socket is closed when the peer responds or the timeout expires.
 *
 * The usual way to close is to return -1 from the WRITEABLE callback. With Debian's libwebsockets on libuv, that closes
 * the socket twice and loses the close frame. */
static void start_close(edge_ws *ws, edge_ws_socket *s, uint16_t code, const char *reason, mesh_time now)
{
    uint8_t frame[LWS_PRE + 4 + CLOSE_REASON_MAX];
    uint8_t *at = frame + LWS_PRE;
    size_t size = strnlen(reason ? reason : "", CLOSE_REASON_MAX);
    at[0] = 0x88; /* FIN and the close opcode (RFC 6455, 5.5.1) */
    at[1] = (uint8_t)(2 + size);
    at[2] = (uint8_t)(code >> 8);
    at[3] = (uint8_t)code;
    memcpy(at + 4, reason ? reason : "", size);
    edge_ws_leave(ws, s, now);
    mesh_stats_add(ws->stats, EDGE_WS_STAT_CLOSED_BY_US, 1);
    bool sent = lws_write(s->wsi, at, 4 + size, LWS_WRITE_HTTP) >= 0; /* raw write, without framing */
    wait_for_close(ws, s, sent ? now.mono + EDGE_WS_CLOSE_MS : now.mono, !sent);
}

void edge_ws_gone(edge_ws *ws, edge_ws_socket *s, mesh_time now)
{
    edge_ws_leave(ws, s, now);
    if (s->closing) {
        TAILQ_REMOVE(&ws->closing, s, close);
        s->closing = 0;
    }
    edge_ws_reassembly_drop(&ws->partials, &s->partial);
    ws->open--;
    edge_conn_limit *address = s->address;
    s->address = NULL;
    ws->conf.release(ws->conf.release_arg, address);
}

/* ---- output ---- */

/* Checks that a client is alive after it has been silent for a heartbeat interval.
 *
 * The client may only seem silent, because libwebsockets responds to client pings without reporting them. So ask the
 * kernel when data last arrived. Also send a ping: browsers and libraries respond to it even while the application is
 * suspended. */
static void check_liveness(edge_ws *ws, edge_ws_socket *s, mesh_time now)
{
    struct tcp_info info = { 0 };
    socklen_t size = sizeof info;
    if (!edge_core_take_silent(ws->conf.core, s->id)) {
        return;
    }
    if (getsockopt(lws_get_socket_fd(s->wsi), IPPROTO_TCP, TCP_INFO, &info, &size) == 0) {
        now.mono -= info.tcpi_last_data_recv;
        edge_core_pong(ws->conf.core, s->id, now);
    }
    if (!lws_partial_buffered(s->wsi)) {
        uint8_t frame[LWS_PRE + 2] = { 0 };
        frame[LWS_PRE] = 0x89;                                       /* empty ping frame (RFC 6455, 5.5.2) */
        (void)lws_write(s->wsi, frame + LWS_PRE, 2, LWS_WRITE_HTTP); /* raw write; socket errors are detected later */
    }
}

/* Frames the whole message in ws->piece, and offers it to edge_tls_write. Returns false if lws must write it. */
static bool write_with_tls(edge_ws *ws, const edge_ws_socket *s, size_t size, bool text)
{
    if (ws->tls == NULL || s->mid_message || size > EDGE_TLS_WRITE_MAX - HEADER_MAX) {
        return false;
    }
    size_t header = size > SHORT_FRAME_MAX ? HEADER_MAX : 2;
    uint8_t *frame = ws->piece + LWS_PRE - header;
    frame[0] = text ? 0x81 : 0x82; /* FIN and the opcode */
    frame[1] = (uint8_t)mesh_min(size, SHORT_FRAME_MAX + 1);
    if (size > SHORT_FRAME_MAX) {
        frame[2] = (uint8_t)(size >> 8);
        frame[3] = (uint8_t)size;
    }
    return edge_tls_write(ws->tls, lws_get_socket_fd(s->wsi), (mesh_slice){ frame, header + size });
}

/* Writes one fragment. Returns false on a socket error. */
static bool write_piece(edge_ws *ws, edge_ws_socket *s, mesh_slice pending, mesh_time now)
{
    /* Write the start of `pending` as one fragment. The core keeps returning the rest of the same message until all
     * of it is written, so this fragment is the last one if it covers all of `pending`. */
    size_t size = mesh_min(pending.size, EDGE_WS_PIECE);
    bool last = size == pending.size;
    bool text = s->kind == EDGE_JSON && pending.data[0] != 0;
    int how = s->mid_message ? LWS_WRITE_CONTINUATION : text ? LWS_WRITE_TEXT : LWS_WRITE_BINARY;
    if (!last) {
        how |= LWS_WRITE_NO_FIN;
    }
    memcpy(ws->piece + LWS_PRE, pending.data, size);
    if (!write_with_tls(ws, s, size, text) &&
        lws_write(s->wsi, ws->piece + LWS_PRE, size, (enum lws_write_protocol)how) < (int)size) {
        return false;
    }
    s->mid_message = !last;
    mesh_stats_add(ws->stats, EDGE_WS_STAT_BYTES_OUT, size);
    mesh_stats_add(ws->stats, EDGE_WS_STAT_MESSAGES_OUT, last);
    edge_core_wrote(ws->conf.core, s->id, size, now, ws->conf.out);
    return true;
}

static void block(edge_ws *ws, edge_ws_socket *s)
{
    lws_callback_on_writable(s->wsi);
    if (!s->waiting) {
        s->waiting = 1;
        mesh_table_put(ws->blocked, mesh_table_u64(&s->id), s);
    }
}

static void unblock(edge_ws *ws, edge_ws_socket *s)
{
    if (s->waiting) {
        s->waiting = 0;
        mesh_table_remove(ws->blocked, mesh_table_u64(&s->id));
    }
}

void edge_ws_write(edge_ws *ws, edge_ws_socket *s, mesh_time now)
{
    unblock(ws, s);
    check_liveness(ws, s, now);
    for (int i = 0; s->id != 0; i++) {
        bool stuck = lws_partial_buffered(s->wsi) != 0;
        if (stuck || i == EDGE_WS_PIECES_PER_TURN) {
            mesh_stats_add(ws->stats, EDGE_WS_STAT_BLOCKED, stuck);
            block(ws, s);
            return;
        }
        uint16_t code = 0;
        const char *reason = NULL;
        mesh_slice pending = edge_core_pending(ws->conf.core, s->id, &code, &reason);
        if (!s->mid_message && pending.size >= EDGE_COMPRESSION_MIN) {
            edge_compression_message(ws->conf.core, s->id, now);
            pending = edge_core_pending(ws->conf.core, s->id, &code, &reason);
        }
        if (pending.size == 0 && code != 0) {
            start_close(ws, s, code, reason, now);
        } else if (pending.size == 0) {
            /* There is nothing to write. Report 0 bytes, so that the core can mark the session as ready again. */
            edge_core_wrote(ws->conf.core, s->id, 0, now, ws->conf.out);
            return;
        } else if (!write_piece(ws, s, pending, now)) {
            kill_socket(ws, s, now);
        }
    }
}

/* Closes each socket that is waiting to become writable although the core has closed its session. Such a socket might
 * never become writable again. */
static void check_blocked(edge_ws *ws, mesh_time now)
{
    for (edge_ws_socket *s = mesh_table_first(ws->blocked); s; s = mesh_table_next(ws->blocked)) {
        uint16_t code = 0;
        const char *reason = NULL;
        check_liveness(ws, s, now);
        mesh_slice pending = edge_core_pending(ws->conf.core, s->id, &code, &reason);
        if (pending.size == 0 && code != 0) {
            start_close(ws, s, code, reason, now);
        }
    }
}

/* Force-closes sockets whose closing handshake timed out. The edge tracks these deadlines itself because lws searches
 * its timeout list linearly, which would stall the loop for seconds when many sockets close. */
static mesh_ms kill_closing(edge_ws *ws, mesh_ms now)
{
    edge_ws_socket *s = TAILQ_FIRST(&ws->closing);
    for (int i = 0; s && now >= s->close_at && i < EDGE_WS_KILLS_PER_TURN; i++) {
        TAILQ_REMOVE(&ws->closing, s, close);
        s->closing = 0;
        lws_set_timeout(s->wsi, PENDING_TIMEOUT_USER_OK, LWS_TO_KILL_SYNC);
        s = TAILQ_FIRST(&ws->closing);
    }
    return s ? s->close_at : MESH_NEVER;
}

mesh_ms edge_ws_tick(edge_ws *ws, mesh_time now)
{
    mesh_ms next = kill_closing(ws, now.mono);
    if (mesh_table_size(ws->blocked) == 0) {
        ws->check_at = MESH_NEVER;
    } else if (ws->check_at == MESH_NEVER) {
        ws->check_at = now.mono + EDGE_WS_CHECK_MS;
    } else if (now.mono >= ws->check_at) {
        check_blocked(ws, now);
        ws->check_at = now.mono + EDGE_WS_CHECK_MS;
    }
    return mesh_earlier(next, ws->check_at);
}

/* Loads the next sockets that have output into the CPU's cache. */
static void prefetch_ready(const edge_ws *ws)
{
    edge_session_id ids[PREFETCH_SOCKETS];
    mesh_table_batch sockets = { 0 };
    const size_t n = edge_core_peek_ready(ws->conf.core, ids, PREFETCH_SOCKETS);
    for (size_t i = 0; i < n; i++) {
        mesh_table_batch_add(&sockets, mesh_table_u64(&ids[i]));
    }
    mesh_table_batch_get(&sockets, ws->sockets, sizeof(edge_ws_socket));
    for (size_t i = 0; i < n; i++) {
        const edge_ws_socket *s = sockets.items[i];
        if (s != NULL) {
            mesh_prefetch(s->wsi, WSI_BYTES);
        }
    }
}

void edge_ws_flush(edge_ws *ws, mesh_time now)
{
    edge_session_id id;
    ws->turn++;
    for (size_t served = 0; edge_core_next_ready(ws->conf.core, &id); served++) {
        if (served % PREFETCH_SOCKETS == 1) { /* a single socket has no other wait to overlap with */
            prefetch_ready(ws);
        }
        edge_ws_socket *s = mesh_table_get(ws->sockets, mesh_table_u64(&id));
        if (!s) {
            edge_core_closed(ws->conf.core, id, now, ws->conf.out);
            continue;
        }
        /* Stop at the first session that was already served in this loop iteration. Sessions are served round robin, so
         * a repeat means that every ready session has been served once. */
        if (s->turn == ws->turn) {
            break;
        }
        s->turn = ws->turn;
        if (!s->waiting) {
            edge_ws_write(ws, s, now);
        }
    }
}
