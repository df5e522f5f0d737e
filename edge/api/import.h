/* `chat.import`: imports a batch of messages from another system, in order. The batch is one request to the chat's
 * store and one log entry, so no other message is interleaved and one disk sync covers it.
 *
 * The import stops at the first rejected message. The client gets the error with that message's index, and the messages
 * before it are stored. It is safe to fix the message and resend the whole batch: messages that are already stored are
 * acknowledged with `dup`. */
#ifndef EDGE_IMPORT_H
#define EDGE_IMPORT_H

#include "edge/session/ctx.h"

#define EDGE_IMPORT_BYTES (900u * 1024) /* maximum total size of a batch; a larger batch gets FAULT_TOO_BIG */

#endif
