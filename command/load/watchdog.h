/* Detects a dead connection sooner than the heartbeat does, by the SDKs' rule (docs/reference/protocol.md): a request
 * that is followed by silence causes a ping, and a ping that is followed by silence ends the connection. The edge
 * answers pings itself, so a slow shard causes no reconnect. Does no I/O. Times are in microseconds. */
#ifndef CMD_LOAD_WATCHDOG_H
#define CMD_LOAD_WATCHDOG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

typedef struct load_watchdog { /* starts as all zero */
    uint64_t due_us;           /* when to ping, or to give up after the ping; 0 if no response is expected */
    uint64_t since_us, round_trip_us;
    uint64_t calm_us; /* when the earlier timeouts stop counting */
    size_t bytes;     /* of the requests since the server's last data */
    unsigned timeouts;
    bool has_pinged;
} load_watchdog;

typedef enum load_watchdog_action { LOAD_WATCHDOG_WAIT, LOAD_WATCHDOG_PING, LOAD_WATCHDOG_CLOSE } load_watchdog_action;

/* Starts a new connection from the time that its login took. */
void load_watchdog_start(load_watchdog *w, uint64_t round_trip_us);
/* Records that a response is outstanding. `bytes` is the size of a new request, or 0. */
void load_watchdog_expect(load_watchdog *w, size_t bytes, uint64_t now_us);
void load_watchdog_received(load_watchdog *w, uint64_t now_us); /* for any data from the server */
/* Returns what the caller must do now, and assumes that it does. */
load_watchdog_action load_watchdog_turn(load_watchdog *w, uint64_t now_us);

#endif
