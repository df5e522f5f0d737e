/* Internal declarations shared by the driver*.c files. */
#ifndef TESTS_BENCH_DRIVER_STATE_H
#define TESTS_BENCH_DRIVER_STATE_H

#include "tests/bench/driver.h"

struct driver {
    uint16_t port;
    int epoll, timer;
    driver_conn *conns;
    unsigned n, handshakes;
    driver_conn **dirty;
    size_t n_dirty;
    mesh_arena *arena;
    mesh_buf frame;
    const driver_handler *handler;
    void *arg;
    driver_counts counts;
    uint64_t swept_us;
    bool wants_state;
    struct ssl_ctx_st *tls; /* NULL without TLS */
};

void driver_fail(const driver_conn *c, const char *what); /* prints the error and exits */

/* ---- driver_out.c ---- */

void driver_mark(driver *d, driver_conn *c); /* schedules a write of the client's pending output */
void driver_hello(driver *d, driver_conn *c);
void driver_ack(driver *d, driver_conn *c);
void driver_ping(driver *d, driver_conn *c);

/* ---- driver_in.c ---- */

/* Handles all complete WebSocket messages in the input buffer. Returns the number of bytes consumed. */
size_t driver_read(driver *d, driver_conn *c, uint64_t now);

/* ---- driver_tls.c ---- */

void driver_tls_open(const driver *d, driver_conn *c); /* c->fd must be connected */
void driver_tls_close(driver_conn *c);
void driver_tls_end(driver *d);
ssize_t driver_tls_send(driver_conn *c); /* TLS equivalents of send(c->out) and recv */
ssize_t driver_tls_recv(driver_conn *c, void *to, size_t size);
bool driver_tls_is_full(const driver_conn *c); /* true if output is blocked by a full socket, not the handshake */

#endif
