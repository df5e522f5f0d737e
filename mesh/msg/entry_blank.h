/* Removes the content of a chat entry in place, for a message that is deleted or has disappeared. */
#ifndef MESH_ENTRY_BLANK_H
#define MESH_ENTRY_BLANK_H

#include <stdbool.h>

#include "mesh.pb-c.h"

/* Turns a message, or an edit of it, into a deleted one. Danger: log entry handlers call this function. To change it,
 * follow rule 6 in proto/README.md. */
void mesh_entry_blank(Mesh__Entry *entry);
/* Removes the user from the entry's mentions. Returns true if the entry changed. */
bool mesh_entry_blank_mention(Mesh__Entry *entry, const char *user);
/* Blanks a message, edit or quote whose timer has ended. Readers cannot rely on the deletion, because the chat's shard
 * may have just started, be down or behind, or have lost the message in a salvage. The result depends on the reader's
 * clock, so log entry handlers must not call this function. */
void mesh_entry_blank_if_overdue(Mesh__Entry *entry, uint64_t now_ms);
void mesh_entry_blank_quote_if_overdue(Mesh__Quote *quote, uint64_t now_ms); /* the same for a quote alone */
/* Returns the now_ms to use for an entry whose timer was started by another host's clock. It is 30 s earlier, the
 * largest skew that `parley doctor` accepts, so that a fast clock does not blank messages before their time. */
uint64_t mesh_entry_blank_allow_skew(uint64_t now_ms);

#endif
