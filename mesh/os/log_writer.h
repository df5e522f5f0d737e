/* Writes log lines to stderr, so that an unread pipe or a hung disk stops no node. Any thread may call these functions.
 *
 * A line that cannot be written without blocking goes to a queue, which a thread writes in order. The caller waits for
 * that within a budget (mesh/os/io_wait.h). A healthy log therefore has the line before the caller continues, and no
 * crash can lose it. */
#ifndef MESH_LOG_WRITER_H
#define MESH_LOG_WRITER_H

#include <stdbool.h>

#include "mesh/base/buf.h"

#define MESH_LOG_WRITER_WAIT_MS 100
#define MESH_LOG_WRITER_EXIT_MS 2000 /* how long exit() waits for the queue; for audit records, it has no limit */

/* What happens as the queue grows. */
#define MESH_LOG_WRITER_DROP_BYTES (1u << 20)   /* lines are dropped, except audit records */
#define MESH_LOG_WRITER_REJECT_BYTES (8u << 20) /* see mesh_log_writer_is_congested */
#define MESH_LOG_WRITER_MAX_BYTES (32u << 20)   /* an audit record blocks its caller */

/* Each kind has its own budget, so that routine lines cannot use up that of the error before a crash. */
typedef enum mesh_log_kind { MESH_LOG_ROUTINE, MESH_LOG_ERROR, MESH_LOG_AUDIT, MESH_LOG_KINDS } mesh_log_kind;

/* Starts the thread. Call it once, before other threads log. Without it, every write blocks, as suits a command. */
void mesh_log_writer_start(void);
/* `line` ends with its only newline, and has at most PIPE_BUF bytes. Returns false if it is already lost. */
bool mesh_log_writer_put(mesh_slice line, mesh_log_kind kind);
/* Returns true if so many audit records are waiting that the node must reject requests that would add more. */
bool mesh_log_writer_is_congested(void);
uint64_t mesh_log_writer_lost(void); /* lines that were dropped, or whose write failed */
void mesh_log_writer_print_stats(const char *node, mesh_buf *out);

#endif
