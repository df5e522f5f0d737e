/* One attempt to archive a cluster. It lasts until the config changes, the archiver stops, or the archive has to be
 * read again. archiver.c defines the terms. */
#ifndef CMD_ATTEMPT_H
#define CMD_ATTEMPT_H

#include "command/archive/source.h"

typedef enum cmd_attempt_stop {
    CMD_ATTEMPT_CONTINUE,
    CMD_ATTEMPT_FINISH, /* archive all that the cluster has now, and exit */
    CMD_ATTEMPT_ABANDON /* the stores are gone; store what has been read, and exit */
} cmd_attempt_stop;

typedef struct cmd_attempt_context { /* outlasts the attempts; all zeros at first */
    /* Another thread sets these two. */
    _Atomic cmd_attempt_stop stop;
    atomic_bool is_overdue; /* the time for stopping has run out */

    bool has_archived; /* with the current config */
    Mesh__ArchiveProblem logged;
    bool is_superseded; /* if that is ARCHIVE_FOREIGN: see ArchiveReport */
} cmd_attempt_context;

typedef enum cmd_attempt_next {
    CMD_ATTEMPT_RETRY,
    CMD_ATTEMPT_RELOAD, /* the config has changed */
    CMD_ATTEMPT_EXIT
} cmd_attempt_next;

cmd_attempt_next cmd_attempt_run(cmd_source *source, cmd_attempt_context *context);

#endif
