/* Event loop: one libuv loop per role and thread, arranged so that every turn ends with one flush.
 *
 * In each turn, libuv polls, callbacks feed the core, and then `turn` is called. There the role reads its links, steps
 * its core and sends the core's output. The next poll times out at the deadline that `turn` returned.
 *
 * `turn` runs last before the poll. So all output caused by a timer or an fd, in any library on the same loop, is sent
 * before the loop blocks.
 *
 * Every turn must read its links even if no fd fired, because ZMQ_FD is edge-triggered and one event can cover many
 * frames. */
#ifndef MESH_LOOP_H
#define MESH_LOOP_H

#include <stdbool.h>
#include <uv.h>

#include "mesh/clock.h"

typedef struct mesh_loop mesh_loop;
/* Runs one turn. Returns the monotonic deadline for the next turn, or MESH_NEVER to wait for an event. If the deadline
 * is not in the future, the next turn starts immediately. */
typedef mesh_ms mesh_loop_turn(void *arg, mesh_time now);

mesh_loop *mesh_loop_new(mesh_loop_turn *turn, void *arg);
void mesh_loop_destroy(mesh_loop **loop_p);
uv_loop_t *mesh_loop_uv(mesh_loop *loop);           /* for libwebsockets; borrowed */
void mesh_loop_watch_fd(mesh_loop *loop, int fd);   /* starts a turn when fd is readable */
void mesh_loop_unwatch_fd(mesh_loop *loop, int fd); /* call before closing fd */
/* Called after a turn, before the loop blocks. Returns true if there is work that no fd will signal, which starts the
 * next turn immediately. A loop has at most MESH_LOOP_READY such callbacks, identified by arg. */
typedef bool mesh_loop_ready(void *arg);
#define MESH_LOOP_READY 4
void mesh_loop_watch_ready(mesh_loop *loop, mesh_loop_ready *ready, void *arg);
void mesh_loop_unwatch_ready(mesh_loop *loop, void *arg);
void mesh_loop_run(mesh_loop *loop);  /* until mesh_loop_stop */
void mesh_loop_stop(mesh_loop *loop); /* from the loop's own thread */
void mesh_loop_wake(mesh_loop *loop); /* from any thread */
/* Called in the loop's thread after mesh_loop_wake, even if the loop is busy. A loop has one such callback; NULL
 * removes it. */
typedef void mesh_loop_woken(void *arg);
void mesh_loop_watch_wake(mesh_loop *loop, mesh_loop_woken *woken, void *arg);

/* Installs the signal handlers. SIGTERM and SIGINT set the stop flag and wake every loop. SIGPIPE is ignored. SIGHUP
 * stops the process only if the terminal on which it was started has closed. Call once, before starting threads. */
void mesh_loop_signals(void);
bool mesh_loop_stopping(void);
void mesh_loop_stop_all(void); /* same effect as SIGTERM */
/* For custom SIGHUP handlers: if the terminal has closed, stops all loops and returns true. */
bool mesh_loop_hangup(void);

#endif
