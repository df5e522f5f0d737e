/* Thread names, which `top -H` and `perf` show. docs/operations/monitoring.md lists them. */
#ifndef MESH_THREAD_H
#define MESH_THREAD_H

/* Names the calling thread. Every thread function calls this first. Linux keeps 15 bytes of the name. The main thread
 * must not call it, because its name is the process name that `pgrep` and systemd use. */
void mesh_thread_name(const char *name);
/* Starts libuv's thread pool under this name. Call it before the first uv_queue_work, which would start the pool under
 * the name of its caller. */
void mesh_thread_name_pool(const char *name);

#endif
