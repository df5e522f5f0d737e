/* Finds the uploaded files that an outgoing message references, and queues them to be marked as in use. The message is
 * not sent until they are marked; see edge/handler/handle_media.h. */
#ifndef EDGE_ATTACHMENTS_H
#define EDGE_ATTACHMENTS_H

#include "edge/session/session.h"
#include "mesh/wire/wire.h"

typedef struct edge_attachments_waiter { /* the request that waits for the marks */
    const edge_session *session;
    uint64_t corr;
    unsigned *n_unmarked; /* incremented for each queued file */
} edge_attachments_waiter;

/* Queues the files that msg references to be marked as in use. Returns false if the queue is full
 * (edge/media/media_marks.h). The caller must then fail the request. */
bool edge_attachments_all(edge_core *core, edge_attachments_waiter waiter, const Mesh__Msg *msg);
/* Queues the n `files` to be marked as in use by the message `send`. The files are a separate argument because a
 * forwarded message inherits them from its original. Otherwise like edge_attachments_all. */
bool edge_attachments_files(edge_core *core, edge_attachments_waiter waiter, const Mesh__Send *send,
                            Mesh__Attachment *const *files, size_t n);
/* If msg forwards a message, returns the location of the original, whose attachments the copy inherits. Returns NULL
 * if msg is not a forward, if file storage is disabled, or if moderation has already put the attachments into msg. */
const Mesh__Forwarded *edge_attachments_forward_source(const edge_core *core, const Mesh__Msg *msg);

#endif
