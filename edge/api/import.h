/* edge/api/import.h: `chat.import`: many messages of an older system in one request, in their order, for the app's
 * backend. They are one message to the chat's store and one log entry, so nothing can come between them, and one sync
 * is enough for all.
 *
 * The first one that is refused ends it. The client gets its error and its number; what came before it is stored. Who
 * mends it and sends all again has it as it should be: what is stored already is answered with `dup`. */
#ifndef EDGE_IMPORT_H
#define EDGE_IMPORT_H

#include "edge/session/ctx.h"

#define EDGE_IMPORT_BYTES (900u * 1024) /* of all together; beyond: FAULT_TOO_BIG */

#endif
