/* Records which log entry and request the state machine of this thread is working on, so that a crash can name them
 * (store/crash_log.h). Nothing else reads the record, and it has no effect on how an entry is applied. */
#ifndef STORE_IN_PROGRESS_H
#define STORE_IN_PROGRESS_H

#include <stdbool.h>
#include <stdint.h>

#include "mesh/wire/wire.h"

typedef struct store_in_progress {
    uint64_t index;           /* the log entry that is being applied, or 0 */
    const Mesh__Msg *request; /* the read, or the entry's latest request that has started; may be NULL */
    bool is_in_request;       /* false during the work that the requests of an entry share */
} store_in_progress;

/* It is volatile because a signal handler reads it. */
extern _Thread_local volatile store_in_progress store_in_progress_now;

#endif
