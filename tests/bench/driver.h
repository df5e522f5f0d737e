/* A load generator with many WebSocket clients in one thread. It shares the CPU with the cluster, so it does as little
 * as possible per message: plain sockets with epoll, hand-written WebSocket framing, and protobuf.
 *
 * The clients follow the protocol: each inbox entry must be cursor + 1, acks are cumulative (every 32 entries or 50
 * ms), and each client pings once per heartbeat interval. */
#ifndef TESTS_BENCH_DRIVER_H
#define TESTS_BENCH_DRIVER_H

#include <stdbool.h>
#include <stdint.h>

#include "client.pb-c.h"
#include "mesh/wire.h"

#define DRIVER_ACK_ENTRIES 32
#define DRIVER_ACK_US 50000
#define DRIVER_CONNECTING 512 /* maximum concurrent handshakes */

typedef struct driver driver;

typedef enum driver_state {
    DRIVER_IDLE,
    DRIVER_CONNECTING_TCP,
    DRIVER_UPGRADING,
    DRIVER_HELLO,
    DRIVER_LIVE
} driver_state;

typedef struct driver_conn {
    int fd;
    driver_state state;
    unsigned index;
    char *token;
    char user[24];
    mesh_buf in, out;
    bool dirty; /* has pending output */
    uint64_t cursor, acked, era, next_id;
    uint64_t waiting_us; /* arrival time of the oldest unacked entry; 0 if none */
    uint64_t read_us;    /* time of the last read receipt */
    struct ssl_st *ssl;  /* NULL without TLS */
} driver_conn;

typedef struct driver_handler { /* every callback may be NULL */
    void (*live)(void *arg, driver_conn *c);
    void (*sent)(void *arg, driver_conn *c, uint64_t id, const Client__Sent *sent);
    void (*done)(void *arg, driver_conn *c);
    void (*message)(void *arg, driver_conn *c, const Client__Message *message, uint64_t now_us);
    /* Called for an error response. If this callback is NULL, errors are printed, and the 21st error ends the run. */
    void (*fault)(void *arg, driver_conn *c, uint64_t id, const Client__Error *error);
    bool (*turn)(void *arg, uint64_t now_us); /* called after each batch of events; false stops the run */
} driver_handler;

typedef struct driver_counts {
    uint64_t messages, sent, acks, errors, live;
} driver_counts;

/* Creates n unconnected clients, named <prefix>0.., for 127.0.0.1:port. `key` signs their tokens. */
driver *driver_new(uint16_t port, mesh_slice key, const char *prefix, unsigned n);
void driver_destroy(driver **d_p);
driver_conn *driver_get(driver *d, unsigned i);
const driver_counts *driver_counted(const driver *d);

void driver_want_state(driver *d); /* call before connecting to request the state feed */
void driver_want_tls(driver *d);   /* call before connecting to use TLS */
/* Connects clients from..to-1 and waits until all are live. Returns the seconds it took; exits after a minute. */
double driver_connect(driver *d, unsigned from, unsigned to);
/* Runs the event loop until the time until_us (on mesh_clock_us) or until handler->turn returns false. If tick_us is
 * not 0, the loop also wakes every tick_us microseconds. */
void driver_run(driver *d, const driver_handler *handler, void *arg, uint64_t until_us, unsigned tick_us);
/* Makes driver_run also wake up when `fd` is readable. handler->turn must read from `fd`. */
void driver_also(driver *d, int fd);
/* Idles for `seconds`, sending only heartbeats. */
void driver_rest(driver *d, double seconds, unsigned heartbeat_ms);

/* Queues a request, which is sent with the next batch. Returns its ID. */
uint64_t driver_request(driver *d, driver_conn *c, Client__Request *request);
uint64_t driver_send(driver *d, driver_conn *c, const char *chat, const char *to, const char *body);
/* Sends a direct message with the given client_msg_id. */
uint64_t driver_send_as(driver *d, driver_conn *c, const char *client_msg_id, const char *to, const char *body);

/* ---- frames, for any transport ---- */

/* Appends the encoded request to `out`, with a length prefix. The request must be smaller than 16 KiB. */
void driver_put_frame(const Client__Request *request, mesh_buf *out);
/* Decodes and consumes the first event in *rest. The result is valid until the arena is reset. Returns NULL if the
 * event is malformed. */
const Client__Event *driver_take_event(mesh_slice *rest, mesh_arena *arena);

#endif
