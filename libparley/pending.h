/* libparley/pending.h: which messages must come again after a restart, because a request that was made for one of them
 * has no answer yet. Used by libparley/parley.c.
 *
 * The place in the state file stands before the first such message, and the server is told of nothing behind it. It
 * sends 256 entries more and then waits. So that a chat that cannot be written to for hours keeps no other chat
 * waiting, a message that has been owed for LIBPARLEY_LATE_MS goes into the state file itself, and the place goes on.
 *
 * The file: the place (libparley/cursor.h), then lines. `+NUMBER HEX`: a message, as a packed client.Event; `-NUMBER`:
 * its requests have their answers. Versions that know only the place read and write no further than that. */
#ifndef LIBPARLEY_PENDING_H
#define LIBPARLEY_PENDING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "libparley/cursor.h"

#define LIBPARLEY_HELD 128      /* entries that may come before a late message is looked for: half of 256 */
#define LIBPARLEY_LATE_MS 30000 /* without an answer */
#define LIBPARLEY_LATE_MAX                                                                                             \
    (16u << 20) /* bytes of the file; then the place stops after all, until there are answers                          \
                 */

struct parley;
struct libparley_item;

typedef struct libparley_pending {
    struct libparley_pending *next;
    uint64_t first, last;        /* the requests that were made for it */
    uint64_t since;              /* ms of the loop */
    uint64_t number;             /* of its line in the file; 0: it has none */
    libparley_cursor place;      /* behind it, and behind those after it that no request was made for */
    struct libparley_item *item; /* the message; NULL: it was another event, or the message is in the file */
} libparley_pending;

typedef struct libparley_list {
    libparley_pending *first, *last;
} libparley_list;

/* Read the messages of the file. False: errno says why. */
bool libparley_pending_load(struct parley *p);
/* Who the user is, is known now: put the messages of the file into the queue, once. */
void libparley_pending_bring(struct parley *p);
/* The program is done with the current event, or time has passed: move `kept` as far as it may go. Returns after how
 * many ms to do that again, if no event comes; 0: never. */
uint64_t libparley_pending_settle(struct parley *p);
void libparley_pending_fini(struct parley *p);

#endif
