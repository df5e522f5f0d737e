/* edge/api/export.h: `user.export`: what a user has written, what others did that names them, and the user's state,
 * in pages, for the app's backend. What of an entry is given: edge/api/export_entry.h.
 *
 * A page is what one store has to say, so no store is held up, and nothing is kept between the pages: `after` has the
 * place where the next one begins.
 *
 *   s.ERA.SEQ.    in the user's state, after this change
 *   c.0.0.CHAT    in the list of the user's chats, after this one, by id; empty: at its beginning
 *   m.0.SEQ.CHAT  in this chat, after this entry
 *
 * Most chats are short, and most entries of a group are of others and about others. So a page takes in one chat after
 * the other, until it has EDGE_EXPORT_MESSAGES or EDGE_EXPORT_BYTES, for EDGE_EXPORT_MS at most. */
#ifndef EDGE_EXPORT_H
#define EDGE_EXPORT_H

#include "edge/session/ctx.h"

#define EDGE_EXPORT_MS 3000
#define EDGE_EXPORT_MESSAGES 200       /* with so many a page is full; it may have those of one more question */
#define EDGE_EXPORT_BYTES (64u * 1024) /* the same */

void edge_export_drop(edge_session *s); /* the page that is being made, if there is one */

#endif
