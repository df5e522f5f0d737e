/* edge/upstream/attachments.h: the files of ours that a message names, which are marked before it leaves
 * (edge/handler/handle_media.h). */
#ifndef EDGE_ATTACHMENTS_H
#define EDGE_ATTACHMENTS_H

#include "edge/common/types.h"
#include "edge/media/media_usage.h"
#include "mesh/wire.h"

/* Files that wait to be marked. What is above that is not marked, while the disk or the storage hangs: its messages are
 * not sent, so their clients send them again. */
#define EDGE_MEDIA_ASK_NAMED 4096

/* Have the files marked that msg names, for the request corr. Returns how many. */
unsigned edge_attachments_all(edge_core *core, uint64_t corr, const Mesh__Msg *msg);
/* The same for files that this message is going to have. */
unsigned edge_attachments_files(edge_core *core, uint64_t corr, const Mesh__Send *send, Mesh__Attachment *const *files,
                                size_t n);
/* The message that msg sends on, and whose files it is going to have; NULL: it is no such message, or no files are kept
 * here. */
const Mesh__Forwarded *edge_attachments_copied(const edge_core *core, const Mesh__Msg *msg);

#endif
