/* Tracks the messages that must be redelivered after a restart, because a request made while handling them is still
 * pending.
 *
 * The saved inbox position stays before the first such message, and later inbox entries are not acknowledged. The
 * server stops sending after 256 unacknowledged entries, so one chat that is unavailable for hours could block all
 * others. To prevent that, a message that has been pending for LIBPARLEY_LATE_MS is copied into the state file, and
 * the position moves past it.
 *
 * The state file has the position (libparley/cursor.h) followed by one record per line. `+NUMBER HEX` saves a
 * message as a packed client.Event, and `-NUMBER` marks its requests as complete. `tenant NAME` precedes the first
 * message. Unknown records are skipped. */
#ifndef LIBPARLEY_PENDING_H
#define LIBPARLEY_PENDING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "libparley/cursor.h"

/* A late message (see LIBPARLEY_LATE_MS) is copied to the state file only once this many inbox entries are
 * unacknowledged. The server stops sending at 256. */
#define LIBPARLEY_UNACKED_MAX 128
#define LIBPARLEY_LATE_MS 30000        /* a message counts as late after being pending this long */
#define LIBPARLEY_LATE_MAX (16u << 20) /* state file size limit; at the limit, no more late messages are saved */

struct parley;
struct libparley_item;

typedef struct libparley_pending {
    struct libparley_pending *next;
    uint64_t first, last; /* ID range of the requests made while handling the event */
    uint64_t since;       /* when the event became pending, in loop time (ms) */
    uint64_t number;      /* its record number in the state file; 0 if none */
    /* Inbox position to save once this event's requests are complete. If the next events cause no requests, the
     * position moves past them too. */
    libparley_cursor place;
    struct libparley_item *item; /* the message; NULL for other events, or once it is in the file */
} libparley_pending;

typedef struct libparley_list {
    libparley_pending *first, *last;
} libparley_list;

/* Loads the saved messages from the state file. Returns false and sets errno on failure. */
bool libparley_pending_load(struct parley *p);
/* Queues the saved messages for redelivery. Only the first call has an effect. Call it after the welcome, when the
 * user's ID is known. */
void libparley_pending_redeliver(struct parley *p);
/* Advances the saved inbox position (p->committed) past the events whose requests are complete. Call it when the
 * program has handled the current event, and when p->late_timer fires. Returns the delay in ms for that timer, or 0 if
 * it is not needed. */
uint64_t libparley_pending_settle(struct parley *p);
void libparley_pending_fini(struct parley *p);

#endif
