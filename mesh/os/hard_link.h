/* Hard links in place of copies of files that never change. */
#ifndef MESH_HARD_LINK_H
#define MESH_HARD_LINK_H

#include <stdbool.h>

/* Links the regular file `from` as `to`. Returns false if the caller must copy it instead: the link has failed, or a
 * copy would have another owner. */
bool mesh_hard_link(const char *from, const char *to);

#endif
