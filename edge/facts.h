/* The facts that an edge reports to `parley doctor`, in addition to those in mesh/conf/facts.h:
 *
 *   token_key        the fingerprint of the token.key that the edge has loaded, if any
 *   sockets_limit    the number of client sockets that the edge accepts, given its limit on open files
 *   sockets_needed   the number that it should accept
 *   media_marker     the marker that it writes into media.dir (edge/media/media_sharing.h)
 *   media_sees       the markers that it found there; absent until a test has completed
 *   media_error      the reason why it cannot write there */
#ifndef EDGE_FACTS_H
#define EDGE_FACTS_H

#include "edge/core/core.h"
#include "edge/media/media.h"

/* `media` is NULL if file storage is disabled. Does not include the facts that start with media_. */
void edge_facts_print(const edge_core *core, const edge_media *media, size_t max_sockets, mesh_buf *out);

#endif
