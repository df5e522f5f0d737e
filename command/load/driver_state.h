/* Internal declarations shared by the driver*.c files. */
#ifndef CMD_LOAD_DRIVER_STATE_H
#define CMD_LOAD_DRIVER_STATE_H

#include <netinet/in.h>

#include "command/load/driver.h"
#include "mesh/base/rand.h"

typedef struct driver_target {
    client_url url;
    struct sockaddr_storage address;
    socklen_t size;
} driver_target;

struct driver {
    driver_target targets[DRIVER_TARGETS];
    unsigned n_targets;
    int epoll, timer;
    driver_conn *conns;
    unsigned n, devices, handshakes;
    driver_conn **dirty;
    size_t n_dirty;
    mesh_arena *arena;
    mesh_buf frame;
    const driver_handler *handler;
    void *arg;
    driver_counts counts;
    uint64_t swept_us;
    mesh_rand rand;
    bool wants_state, wants_channels, json, reconnects, insecure;
    struct ssl_ctx_st *tls; /* NULL until a client uses TLS */
};

/* ---- driver_dial.c ---- */

bool driver_resolve(driver *d, const client_url *url); /* adds targets; returns false after printing an error */
const driver_target *driver_target_of(const driver *d, const driver_conn *c);
void driver_dial(driver *d, driver_conn *c);
void driver_upgrade(driver *d, driver_conn *c); /* starts the WebSocket handshake once the TCP connect has finished */
void driver_watch(driver *d, driver_conn *c, int op, uint32_t events);
/* Handles a failed connection. Without driver_want_reconnect, exits the process. Otherwise closes the connection, sets
 * the client to DRIVER_IDLE, and schedules the next attempt. */
void driver_fail(driver *d, driver_conn *c, const char *why);
void driver_tend(driver *d, driver_conn *c, uint64_t now); /* runs the client's reconnect and heartbeat timers */

/* ---- driver_out.c ---- */

void driver_mark(driver *d, driver_conn *c); /* schedules a write of the client's pending output */
void driver_hello(driver *d, driver_conn *c);
void driver_ack(driver *d, driver_conn *c);
void driver_ping(driver *d, driver_conn *c);
void driver_pong(driver *d, driver_conn *c, mesh_slice payload); /* responds to a WebSocket ping */

/* ---- driver_in.c ---- */

/* Consumes the upgrade response and all complete WebSocket frames in the input buffer. */
void driver_read(driver *d, driver_conn *c, uint64_t now);

/* ---- driver_tls.c ---- */

bool driver_tls_open(driver *d, driver_conn *c);    /* c->fd must be connected */
const char *driver_tls_error(const driver_conn *c); /* describes the TLS failure after a call set errno to EPROTO */
void driver_tls_close(driver_conn *c);
void driver_tls_end(driver *d);
ssize_t driver_tls_send(driver_conn *c); /* TLS equivalents of send(c->out) and recv */
ssize_t driver_tls_recv(driver_conn *c, void *to, size_t size);
/* true if output is waiting for socket buffer space rather than for the handshake */
bool driver_tls_is_full(const driver_conn *c);

#endif
