/* Runs `parley archive` as a child of `parley serve` while the config has an archive. A separate process can neither
 * crash the server nor keep it from stopping.
 *
 * The child's standard input is a pipe. One byte asks it to archive all that the store has, and then to exit. An end of
 * file without that byte means that the store is gone. */
#ifndef CMD_ARCHIVE_CHILD_H
#define CMD_ARCHIVE_CHILD_H

#include <sys/types.h>

#include "mesh/base/clock.h"
#include "mesh/os/file.h"

#define CMD_ARCHIVE_CHILD_STOP_MS 10000 /* the longest that an archiver takes to stop */
#define CMD_ARCHIVE_CHILD_ADVICE "keep the data directory; the archiver catches up after the next start"

typedef struct cmd_archive_child { /* set the first two fields, and zero the rest */
    const char *data, *conf_path;  /* borrowed */
    mesh_file_stamp stamp;         /* of the config */
    bool is_wanted;
    pid_t pid;   /* 0 if none runs */
    int pipe[2]; /* open while one runs */
    mesh_ms started_at, start_at, backoff_ms;
} cmd_archive_child;

/* Starts or restarts the archiver, also after an archive was added to the config. Call it on the main thread, because
 * the child ends with the calling thread. Returns the next deadline. */
mesh_ms cmd_archive_child_turn(cmd_archive_child *child, mesh_time now);
/* Waits until the archiver has ended. With `finishes`, the store is still running and acknowledges nothing more, and
 * the archiver first stores the rest. It is started for that if necessary. */
void cmd_archive_child_stop(cmd_archive_child *child, bool finishes);

#endif
