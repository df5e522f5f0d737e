/* edge/api/export_entry.h: what of a chat's entry belongs to an exported user. edge/api/export.c asks for
 * `user.export`, and command/operator/user_export.c for `parley user export`.
 *
 * What the user has written is theirs, also where others have forwarded it: it is given whole. What others have written
 * is not, and may say more of them than of the user. So of an entry that only names the user, all is taken out but who
 * did it, when, and where the user stands in it. */
#ifndef EDGE_EXPORT_ENTRY_H
#define EDGE_EXPORT_ENTRY_H

#include <stdbool.h>

#include "mesh/wire.h"

/* False: the entry neither is by the user nor names them. user: without the tenant. entry: of a page with the highest
 * limit (store/apply/read/read_history.c); changed. */
bool edge_export_entry(const char *user, Mesh__Entry *entry);

#endif
