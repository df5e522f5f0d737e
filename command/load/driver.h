/* Many WebSocket clients in one thread, for `parley load` and the benchmarks. The driver may share the CPU with the
 * cluster, so it does as little as possible per message: plain sockets with epoll, and its own WebSocket framing.
 *
 * The clients follow the protocol, and ack as the SDKs do (docs/reference/protocol.md). By default the driver is in
 * strict mode: the process exits if a connection is lost or an inbox entry arrives out of sequence.
 * driver_want_reconnect turns strict mode off. */
#ifndef CMD_LOAD_DRIVER_H
#define CMD_LOAD_DRIVER_H

#include <stdbool.h>
#include <stdint.h>

#include "client.pb-c.h"
#include "client/url.h"
#include "command/load/watchdog.h"
#include "mesh/wire/wire.h"

#define DRIVER_ACK_ENTRIES 32
#define DRIVER_ACK_US 50000
#define DRIVER_ACK_OWN_US 5000000 /* for the user's own messages */
#define DRIVER_CONNECTING 512     /* maximum concurrent handshakes */
#define DRIVER_TARGETS 64         /* maximum server addresses */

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
    char user[48];
    mesh_buf in, out, fragments;
    bool dirty; /* has pending output */
    uint64_t cursor, acked, era, next_id;
    uint64_t ack_due_us; /* when to ack if no request has carried the ack by then; 0: nothing to ack */
    uint64_t acked_us;   /* time of the last ack */
    struct ssl_st *ssl;  /* NULL without TLS */
    /* The remaining fields are used only with driver_want_reconnect. */
    bool resumes;      /* the client has a cursor to resume from */
    unsigned failures; /* failed attempts since the client was last live */
    unsigned dials;    /* attempts so far; each uses the next address */
    uint32_t heartbeat_ms;
    uint64_t state_seq;
    uint64_t due_us; /* when to connect (in DRIVER_IDLE) or to close the connection (in other states); 0 for never */
    /* when the client last lost a live connection or driver_redial was called; login latency is measured from here */
    uint64_t wanted_us;
    uint64_t dialed_us, heard_us, pinged_us;
    uint64_t answered_id; /* the highest request ID with a response on this connection */
    load_watchdog watchdog;
} driver_conn;

typedef struct driver_handler { /* every callback may be NULL */
    void (*live)(void *arg, driver_conn *c);
    void (*sent)(void *arg, driver_conn *c, uint64_t id, const Client__Sent *sent);
    void (*done)(void *arg, driver_conn *c);
    void (*message)(void *arg, driver_conn *c, const Client__Message *message, uint64_t now_us);
    /* Called for an error response. If this callback is NULL, errors are printed, and the 21st error ends the run. */
    void (*fault)(void *arg, driver_conn *c, uint64_t id, const Client__Error *error);
    bool (*turn)(void *arg, uint64_t now_us); /* called after each batch of events; false stops the run */
    void (*event)(void *arg, driver_conn *c, const Client__Event *event, uint64_t now_us); /* every event, first */
    /* A connection or a connection attempt has failed. The callback must not queue requests. */
    void (*closed)(void *arg, driver_conn *c, const char *why);
} driver_handler;

typedef struct driver_conf { /* all pointers are borrowed during driver_open only */
    const client_url *urls;  /* the clients are spread over all addresses of these URLs */
    unsigned n_urls;
    mesh_slice key;     /* signs the tokens */
    const char *tenant; /* NULL for the default tenant */
    const char *prefix; /* users are named <prefix>0, <prefix>1 ... */
    unsigned users;
    unsigned devices; /* per user; client i is a device of user i / devices */
    int64_t token_ttl_s;
} driver_conf;

typedef struct driver_counts {
    uint64_t messages, sent, errors, live;
} driver_counts;

/* Creates n unconnected clients, named <prefix>0.., for 127.0.0.1:port. `key` signs their tokens. */
driver *driver_new(uint16_t port, mesh_slice key, const char *prefix, unsigned n);
/* Creates unconnected clients for any server. Certificates of wss:// URLs are verified. Returns NULL after printing an
 * error if a host name cannot be resolved. */
driver *driver_open(const driver_conf *conf);
void driver_destroy(driver **d_p);
driver_conn *driver_get(driver *d, unsigned i);
const driver_counts *driver_counted(const driver *d);

/* Call these before connecting. */
void driver_want_state(driver *d);    /* declares the feature "state" */
void driver_want_channels(driver *d); /* declares the feature "channels" */
void driver_want_json(driver *d);     /* uses the JSON subprotocol instead of protobuf */
void driver_want_tls(driver *d);      /* uses TLS without verifying the certificate */
/* Makes the clients send heartbeats, detect dead connections, reconnect with backoff and resume from their cursors. The
 * handler gets every inbox entry, even one that is out of order. Requests of a disconnected client are dropped, so
 * resend them in handler->live. */
void driver_want_reconnect(driver *d);
/* Closes the client's connection, if any, and connects again during driver_run. Requires driver_want_reconnect. Call it
 * only outside driver_run or from handler->turn. */
void driver_redial(driver *d, driver_conn *c);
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

/* Appends the encoded request to `out`, with a length prefix. */
void driver_put_frame(const Client__Request *request, mesh_buf *out);
/* Decodes and consumes the first event in *rest. The result is valid until the arena is reset. Returns NULL if the
 * event is malformed. */
const Client__Event *driver_take_event(mesh_slice *rest, mesh_arena *arena);

#endif
