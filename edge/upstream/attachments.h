/* Finds the uploaded files that an outgoing message references, and queues them to be marked as in use. The message is
 * not sent until they are marked; see edge/handler/handle_media.h. */
#ifndef EDGE_ATTACHMENTS_H
#define EDGE_ATTACHMENTS_H

#include "edge/common/types.h"
#include "edge/media/media_usage.h"
#include "mesh/wire.h"

/* Maximum number of files waiting to be marked. The queue fills if the disk or object storage stalls. While it is full,
 * new files are not marked, so their messages time out and the clients retry. */
#define EDGE_ATTACHMENTS_QUEUE_MAX 4096

/* Queues the files that msg references to be marked as in use. `corr` is the correlation ID of the request that waits
 * for them. Returns the number of files that must be marked. */
unsigned edge_attachments_all(edge_core *core, uint64_t corr, const Mesh__Msg *msg);
/* Like edge_attachments_all, for an explicit list of files that the message will have. */
unsigned edge_attachments_files(edge_core *core, uint64_t corr, const Mesh__Send *send, Mesh__Attachment *const *files,
                                size_t n);
/* If msg forwards a message, returns the location of the original, whose attachments the copy inherits. Returns NULL
 * if msg is not a forward or file storage is disabled. */
const Mesh__Forwarded *edge_attachments_forward_source(const edge_core *core, const Mesh__Msg *msg);

#endif
