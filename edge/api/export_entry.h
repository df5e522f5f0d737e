/* Decides which parts of a chat entry belong in a user's data export.
 *
 * Entries that the user wrote are exported in full, including copies that others forwarded. An entry by another user is
 * that author's data. It is exported only if it refers to the user, for example in a mention, and is then reduced to
 * its author, its time and that reference. */
#ifndef EDGE_EXPORT_ENTRY_H
#define EDGE_EXPORT_ENTRY_H

#include <stdbool.h>

#include "mesh/wire/wire.h"

/* Redacts `entry` in place for the export of `user`, an ID without the tenant. Returns true if the entry belongs in
 * the export: the user wrote it, or it refers to the user. The entry must come from an export read
 * (store/apply/read/read_history.c). */
bool edge_export_entry(const char *user, Mesh__Entry *entry);

#endif
