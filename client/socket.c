/* Drives sessions on a libuv loop. When a connection has work to do, a callback adds it to the `marked` list. Once
 * per loop iteration (uv_prepare), the driver services each marked connection: the session decides whether to connect,
 * close or write, and the transport performs that action.
 *
 * Because this work is deferred until all callbacks have run, a session is never re-entered, and the output of one
 * iteration is batched into one write per socket. */
#include "client/socket.h"

#include <assert.h>
#include <stdlib.h>

#include "client/transport.h"
#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/text/ulid.h"

struct client_conn {
    client_socket *cs;
    client_session *session;
    client_transport *transport;
    client_conn *next; /* next connection in the driver's `marked` or `parked` list */
    bool listed;       /* true while the connection is in one of the driver's lists */
    bool handshaking;  /* handshake in progress; counted in cs->handshaking */
    bool dead;         /* closed by the application; freed once libuv has closed its timer */
    mesh_ms armed;     /* when the timer fires; MESH_NEVER if stopped */
    uv_timer_t timer;
};

typedef struct conn_list {
    client_conn *head;
    client_conn *tail;
} conn_list;

struct client_socket {
    uv_loop_t *loop;
    client_wires *wires;
    uv_prepare_t prepare;
    /* An idle handle that keeps the loop from blocking. It is active while any connection is in `marked`. */
    uv_idle_t idle;
    conn_list marked;
    conn_list batch;  /* the connections that are being serviced in this loop iteration */
    conn_list parked; /* connections that wait because too many handshakes are in progress */
    unsigned handshaking;
    unsigned conns;
    mesh_arena *arena;
    mesh_buf tx;
};

static mesh_ms now_ms(void)
{
    return mesh_clock_now().mono;
}

/* ---- lists ---- */

static void list_put(conn_list *list, client_conn *conn)
{
    conn->next = NULL;
    if (list->tail) {
        list->tail->next = conn;
    } else {
        list->head = conn;
    }
    list->tail = conn;
    conn->listed = true;
}

static client_conn *list_take(conn_list *list)
{
    client_conn *conn = list->head;
    if (conn) {
        list->head = conn->next;
        if (!list->head) {
            list->tail = NULL;
        }
        conn->listed = false;
    }
    return conn;
}

static void list_remove(conn_list *list, client_conn *conn)
{
    conn_list kept = { NULL, NULL };
    client_conn *other;
    while ((other = list_take(list)) != NULL) {
        if (other != conn) {
            list_put(&kept, other);
        }
    }
    *list = kept;
}

static void on_idle(uv_idle_t *idle)
{
    (void)idle;
}

static void mark(client_conn *conn)
{
    if (!conn->listed && !conn->dead) {
        list_put(&conn->cs->marked, conn);
        uv_idle_start(&conn->cs->idle, on_idle);
    }
}

static void on_work(void *arg)
{
    mark(arg);
}

/* ---- turns ---- */

/* Records whether this connection has a handshake in progress, and updates the total. When a handshake ends, the
 * next connection that waits in `parked` may connect. */
static void count(client_conn *conn, bool handshaking)
{
    client_socket *cs = conn->cs;
    if (handshaking && !conn->handshaking) {
        cs->handshaking++;
    } else if (!handshaking && conn->handshaking) {
        cs->handshaking--;
        client_conn *next = list_take(&cs->parked);
        if (next) {
            mark(next);
        }
    }
    conn->handshaking = handshaking;
}

static void on_timer(uv_timer_t *timer)
{
    client_conn *conn = timer->data;
    conn->armed = MESH_NEVER;
    mark(conn);
}

/* Sets the connection's timer to `next`, unless the timer is already set to an earlier time. A timer that fires early
 * is harmless: service() finds nothing to do and sets the timer again. */
static void arm(client_conn *conn, mesh_ms next, mesh_ms now)
{
    if (next < conn->armed) {
        conn->armed = next;
        uv_timer_start(&conn->timer, on_timer, (uint64_t)(mesh_later(next, now) - now), 0);
    }
}

static void service(client_conn *conn, mesh_ms now)
{
    count(conn, client_transport_is_connecting(conn->transport));
    mesh_ms next = client_session_turn(conn->session, now);
    switch (client_session_want(conn->session, now)) {
    case CLIENT_WANT_CONNECT:
        if (conn->cs->handshaking >= CLIENT_SOCKET_CONNECTING) {
            list_put(&conn->cs->parked, conn);
            return;
        }
        client_transport_connect(conn->transport, now);
        count(conn, client_transport_is_connecting(conn->transport));
        mark(conn);
        return;
    case CLIENT_WANT_CLOSE:
        client_transport_close(conn->transport, now);
        return;
    default:
        break;
    }
    arm(conn, mesh_earlier(next, client_transport_turn(conn->transport, now)), now);
}

static void on_prepare(uv_prepare_t *prepare)
{
    client_socket *cs = prepare->data;
    cs->batch = cs->marked;
    cs->marked = (conn_list){ NULL, NULL };
    if (cs->batch.head) {
        uv_update_time(cs->loop);
    }
    mesh_ms now = now_ms();
    for (client_conn *conn; (conn = list_take(&cs->batch)) != NULL;) {
        service(conn, now);
    }
    if (!cs->marked.head) {
        uv_idle_stop(&cs->idle);
    }
}

/* ---- driver ---- */

mesh_err client_socket_new(uv_loop_t *loop, unsigned files, client_socket **cs_p)
{
    client_socket *cs = mesh_alloc(sizeof *cs);
    mesh_err err = client_wires_new(loop, files, client_transport_handler(), &cs->wires);
    if (err != MESH_OK) {
        free(cs);
        return err;
    }
    cs->loop = loop;
    cs->arena = mesh_arena_new();
    uv_prepare_init(loop, &cs->prepare);
    cs->prepare.data = cs;
    uv_prepare_start(&cs->prepare, on_prepare);
    uv_idle_init(loop, &cs->idle);
    *cs_p = cs;
    return MESH_OK;
}

void client_socket_destroy(client_socket **cs_p)
{
    client_socket *cs = *cs_p;
    if (!cs) {
        return;
    }
    assert(cs->conns == 0);
    client_wires_destroy(&cs->wires);
    uv_close((uv_handle_t *)&cs->prepare, NULL);
    uv_close((uv_handle_t *)&cs->idle, NULL);
    uv_run(cs->loop, UV_RUN_NOWAIT);
    mesh_arena_destroy(&cs->arena);
    mesh_buf_fini(&cs->tx);
    free(cs);
    *cs_p = NULL;
}

client_conn *client_socket_open(client_socket *cs, const client_url *url, const char *local,
                                const client_session_conf *conf, const client_handler *handler, void *arg)
{
    client_conn *conn = mesh_alloc(sizeof *conn);
    conn->cs = cs;
    conn->armed = MESH_NEVER;
    client_session_conf with_system = *conf;
    with_system.clock = mesh_clock_now;
    with_system.new_ulid = mesh_ulid_new;
    conn->session = client_session_new(&with_system, handler, arg, now_ms());
    client_session_on_work(conn->session, on_work, conn);
    const client_transport_conf how = { .wires = cs->wires,
                                        .session = conn->session,
                                        .arena = cs->arena,
                                        .tx = &cs->tx,
                                        .url = url,
                                        .local = local,
                                        .changed = on_work,
                                        .arg = conn };
    conn->transport = client_transport_new(&how);
    uv_timer_init(cs->loop, &conn->timer);
    conn->timer.data = conn;
    cs->conns++;
    mark(conn);
    return conn;
}

client_session *client_conn_session(client_conn *conn)
{
    return conn->session;
}

static void on_timer_closed(uv_handle_t *handle)
{
    free(handle->data);
}

void client_conn_close(client_conn **conn_p)
{
    client_conn *conn = *conn_p;
    if (!conn) {
        return;
    }
    client_transport_destroy(&conn->transport);
    count(conn, false);
    if (conn->listed) {
        list_remove(&conn->cs->marked, conn);
        list_remove(&conn->cs->batch, conn);
        list_remove(&conn->cs->parked, conn);
    }
    conn->dead = true;
    conn->cs->conns--;
    client_session_destroy(&conn->session);
    uv_close((uv_handle_t *)&conn->timer, on_timer_closed);
    *conn_p = NULL;
}

void client_conn_cut(client_conn *conn)
{
    client_state state = client_session_state(conn->session);
    if (state == CLIENT_CONNECTING || state == CLIENT_HELLO || state == CLIENT_READY) {
        client_transport_close(conn->transport, now_ms());
    }
}
