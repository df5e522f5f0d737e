/* `chat.import`: imports a batch of messages from another system, in order. The batch is one request to the chat's
 * store and one log entry, so no other message is interleaved and one disk sync covers the whole batch.
 *
 * The import stops at the first rejected message. The earlier messages are stored, and the client gets an error with
 * the rejected message's index. It is safe to fix that message and resend the whole batch: messages that are already
 * stored are acknowledged as duplicates (`dup`). */
#ifndef EDGE_IMPORT_H
#define EDGE_IMPORT_H

#include "edge/session/ctx.h"

#define EDGE_IMPORT_BYTES (900u * 1024) /* maximum total size of a batch; a larger batch gets FAULT_TOO_BIG */

#endif
