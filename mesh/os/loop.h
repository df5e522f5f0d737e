/* Event loop: each role runs one libuv loop in its own thread. One iteration of the loop is called a turn.
 *
 * In each turn, libuv polls and runs the callbacks for timers and file descriptors. It then calls the role's `turn`
 * callback, which reads the links, runs the role's logic and sends all output. The next poll times out at the
 * deadline that `turn` returned.
 *
 * `turn` is the last callback before the poll. All output that other callbacks produced is therefore sent before the
 * loop blocks.
 *
 * `turn` must always call the links' receive functions, because ZMQ_FD is edge-triggered and one event can cover many
 * frames. */
#ifndef MESH_LOOP_H
#define MESH_LOOP_H

#include <stdbool.h>
#include <uv.h>

#include "mesh/base/clock.h"

typedef struct mesh_loop mesh_loop;
/* Called once per loop iteration (turn). Returns the monotonic deadline for the next call, or MESH_NEVER to wait for
 * an event. If the deadline has already passed, the next iteration starts immediately. */
typedef mesh_ms mesh_loop_turn(void *arg, mesh_time now);

mesh_loop *mesh_loop_new(mesh_loop_turn *turn, void *arg);
void mesh_loop_destroy(mesh_loop **loop_p);
uv_loop_t *mesh_loop_uv(mesh_loop *loop);           /* for libwebsockets; borrowed */
void mesh_loop_watch_fd(mesh_loop *loop, int fd);   /* wakes the loop when fd is readable */
void mesh_loop_unwatch_fd(mesh_loop *loop, int fd); /* call before closing fd */
/* Like mesh_loop_watch_fd, but also sets *flag before each turn in which fd may be readable. The caller clears the
 * flag, and must keep it valid until mesh_loop_unwatch_fd. */
void mesh_loop_watch_flag(mesh_loop *loop, int fd, bool *flag);
/* if an iteration starts at least this long after the previous one, every watched descriptor is marked as readable */
#define MESH_LOOP_PAUSE_MS 50
/* Called at the end of each iteration, before the loop blocks. Returns true if there is work that no file descriptor
 * will signal; the next iteration then starts immediately. A loop has at most MESH_LOOP_READY such callbacks,
 * identified by `arg`. */
typedef bool mesh_loop_ready(void *arg);
#define MESH_LOOP_READY 4
void mesh_loop_watch_ready(mesh_loop *loop, mesh_loop_ready *ready, void *arg);
void mesh_loop_unwatch_ready(mesh_loop *loop, void *arg);
/* Limits the loop to one wakeup per `turn_us` on average, so that it handles several frames in each; 0 for no limit.
 * After a quiet time, MESH_LOOP_BURST wakeups may follow each other at once. A loop with work left never pauses. */
#define MESH_LOOP_BURST 16
void mesh_loop_pace(mesh_loop *loop, uint64_t turn_us);
/* Returns the time since mesh_loop_new in which the loop neither waited for events nor paused for its pace. Unlike CPU
 * time, it includes a turn's waits for the disk or for a core. Call from the loop's own thread. */
double mesh_loop_busy_seconds(mesh_loop *loop);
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
/* For custom SIGHUP handlers. SIGHUP means either "reload" or "the terminal has closed". If the terminal has closed,
 * this stops all loops and returns true. */
bool mesh_loop_hangup(void);
void mesh_loop_request_reload(void); /* Requests a reload, as SIGHUP does unless the process's terminal has closed. */
bool mesh_loop_take_reload(void);    /* returns true once after a reload was requested */

#endif
