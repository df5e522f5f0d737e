/* Converts protocol frames into the flat events of parley.h. A frame that contains a list yields one event per
 * element. */
#ifndef LIBPARLEY_EVENT_H
#define LIBPARLEY_EVENT_H

#include "client/frame.h"
#include "libparley/parley.h"

/* Returns the number of events that the frame yields, which is at least 1. */
size_t libparley_event_count(const Client__Event *frame);
/* Fills *e with event number i of the frame. The strings in *e point into the frame and the arena. `me` is the local
 * user's ID. A nonzero `type` overrides the event type; the library uses this for events that it generates itself. */
void libparley_event_fill(parley_event *e, const Client__Event *frame, size_t i, parley_type type, const char *me,
                          mesh_arena *arena);

#endif
