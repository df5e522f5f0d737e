/* Structured logging to stderr in logfmt: time, level, node and event, then key=value pairs. Values are escaped so that
 * clients cannot forge lines. Never log a secret.
 *
 * Each thread writes at most 200 lines per second for one event. The event's next line reports the number of suppressed
 * lines as left_out. Debug lines are not rate limited. */
#ifndef MESH_LOG_H
#define MESH_LOG_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

typedef enum mesh_level { MESH_DEBUG, MESH_INFO, MESH_WARN, MESH_ERROR } mesh_level;

/* Sets the node name for this thread and the log level for the whole process. */
void mesh_log_setup(const char *node, mesh_level level);
void mesh_log_level(mesh_level level);
mesh_level mesh_log_level_of(const char *name); /* debug, info, warn, error; anything else is info */
/* Get and set the node name in this thread's log lines. A node's helper threads must set it too. */
const char *mesh_log_node(void);
void mesh_log_node_set(const char *node);

extern atomic_int mesh_log_threshold;
static inline bool mesh_log_wants(mesh_level level)
{
    return (int)level >= atomic_load_explicit(&mesh_log_threshold, memory_order_relaxed);
}

/* mesh_log(level, event, format, ...): format is "key=%s other=%d". Strings are quoted and escaped where necessary.
 * When the level is off, the arguments are not evaluated. */
#define mesh_log(level, ...)                                                                                           \
    do {                                                                                                               \
        if (mesh_log_wants(level)) {                                                                                   \
            mesh_log_write((level), __VA_ARGS__);                                                                      \
        }                                                                                                              \
    } while (0)
void mesh_log_write(mesh_level level, const char *event, const char *format, ...) __attribute__((format(printf, 3, 4)));

/* Writes an `event=audit` line with the actor, action, target and result, regardless of log level and rate limit. fd is
 * STDERR_FILENO or a file. Returns false, with errno set, if the line was not written completely. */
bool mesh_log_audit(int fd, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Returns the number of lines that this process failed to write to stderr. */
uint64_t mesh_log_lost(void);

#endif
