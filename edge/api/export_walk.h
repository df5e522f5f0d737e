/* The traversal behind a user's data export, shared by `user.export` (edge/api/export.c) and `parley user export`
 * (command/operator/user_export.c). It decides which store read comes next and what each response contributes. The
 * caller sends the reads, and formats the results.
 *
 * The traversal reads the user's state feed, and then the records (store/apply/read/read_records.h) and the history
 * of every chat for which the user has a row, in ID order. It does not use the chat list, which omits the chats of an
 * imported author, is limited in length, and changes its order with every message.
 *
 * A cursor is the whole state of a traversal. Clients see it in these forms, and may pass it to an edge of another
 * release:
 *
 *   s.ERA.SEQ.    in the user's state feed, after change SEQ
 *   c.0.0.CHAT    between chats, after CHAT; before the first chat if CHAT is empty
 *   r.0.SEQ.CHAT  in the records of CHAT, after those of message SEQ
 *   m.0.SEQ.CHAT  in CHAT, after entry SEQ */
#ifndef EDGE_EXPORT_WALK_H
#define EDGE_EXPORT_WALK_H

#include "client.pb-c.h"
#include "mesh/base/arena.h"
#include "mesh/base/id.h"
#include "mesh/wire/wire.h"

typedef enum edge_export_stage {
    EDGE_EXPORT_STATE = 's',
    EDGE_EXPORT_NEXT_CHAT = 'c',
    EDGE_EXPORT_RECORDS = 'r',
    EDGE_EXPORT_HISTORY = 'm',
    EDGE_EXPORT_END = 0
} edge_export_stage;

typedef struct edge_export_cursor {
    edge_export_stage stage;
    uint64_t era, seq;
    char chat[MESH_ID_MAX + 1]; /* without the tenant; empty before the first chat */
} edge_export_cursor;

#define EDGE_EXPORT_START ((edge_export_cursor){ .stage = EDGE_EXPORT_STATE })

/* Parses a cursor. Empty text is the start. Returns false if the text is invalid. */
bool edge_export_walk_parse(const char *text, edge_export_cursor *at);
/* Formats a cursor. The end is empty text. */
char *edge_export_walk_format(mesh_arena *arena, const edge_export_cursor *at);

/* Builds the store read, including its key, that continues the export of `user`, a qualified ID. `at` must not be the
 * end. Returns the type of a successful response. */
Mesh__Msg__BodyCase edge_export_walk_request(mesh_arena *arena, const char *user, const edge_export_cursor *at,
                                             Mesh__Msg *msg);
/* Returns the position at the start of page->chats[i], or the end if there is no such chat. */
edge_export_cursor edge_export_walk_enter(const Mesh__UserChatPage *page, size_t i);
/* Converts the response to the read at `at` into `part`, which may stay empty, and advances the cursor. `part` borrows
 * from `response`, whose entries are redacted in place. Returns false, and leaves the cursor unchanged, if the read
 * failed. The export is complete only when the cursor has reached the end. */
MESH_MUST bool edge_export_walk_advance(mesh_arena *arena, const char *user, const Mesh__Msg *response,
                                        edge_export_cursor *at, Client__Exported *part);

#endif
