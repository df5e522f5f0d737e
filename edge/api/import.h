/* edge/api/import.h: `chat.import`: many messages of an older system in one request, in their order, for the app's
 * backend. They are one message to the chat's store and one log entry, so nothing can come between them, and one sync
 * is enough for all.
 *
 * The first one that is refused ends it. The client gets its error and its number; what came before it is stored. Who
 * mends it and sends all again has it as it should be: what is stored already is answered with `dup`. */
#ifndef EDGE_IMPORT_H
#define EDGE_IMPORT_H

#include "edge/session/session.h"

#define EDGE_IMPORT_BYTES (900u * 1024) /* of all together; beyond: FAULT_TOO_BIG */

void edge_import_take(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                      const Client__ChatImport *import);
void edge_import_done(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, const Mesh__SentMany *sent);

#endif
