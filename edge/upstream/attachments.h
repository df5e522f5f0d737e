/* Finds the uploaded files that an outgoing message references, and queues them to be marked as in use. The message is
 * not sent until they are marked; see edge/handler/handle_media.h. */
#ifndef EDGE_ATTACHMENTS_H
#define EDGE_ATTACHMENTS_H

#include "edge/common/types.h"
#include "edge/media/media_usage.h"
#include "mesh/wire.h"

/* Maximum number of files waiting to be marked as in use. The queue fills if the disk or object storage stalls, and
 * further files are then left unmarked. A message is not sent until its files are marked, so it times out and the
 * client retries. */
#define EDGE_ATTACHMENTS_QUEUE_MAX 4096

/* Queues the files that msg references to be marked as in use. `corr` is the correlation ID of the request that waits
 * for them. Returns the number of files that must be marked. */
unsigned edge_attachments_all(edge_core *core, uint64_t corr, const Mesh__Msg *msg);
/* Queues the n `files` to be marked as in use by the message `send`. The files are a separate argument because a
 * forwarded message inherits them from its original. `corr` and the result are as in edge_attachments_all. */
unsigned edge_attachments_files(edge_core *core, uint64_t corr, const Mesh__Send *send, Mesh__Attachment *const *files,
                                size_t n);
/* If msg forwards a message, returns the location of the original, whose attachments the copy inherits. Returns NULL
 * if msg is not a forward or file storage is disabled. */
const Mesh__Forwarded *edge_attachments_forward_source(const edge_core *core, const Mesh__Msg *msg);

#endif
