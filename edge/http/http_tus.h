/* The core of the tus protocol 1.0 (https://tus.io/protocols/resumable-upload) on a signed upload URL: HEAD returns the
 * offset, and PATCH appends there. The `upload` request takes the place of the creation extension. Does no I/O. */
#ifndef EDGE_HTTP_TUS_H
#define EDGE_HTTP_TUS_H

#include "edge/http/http_head.h"

#define EDGE_TUS_VERSION "1.0.0"
#define EDGE_TUS_REQUEST_HEADERS "Tus-Resumable, Upload-Offset, X-HTTP-Method-Override, X-Request-ID"
/* The header lines of every response. */
#define EDGE_TUS_HEADERS                                                                                               \
    "Tus-Resumable: " EDGE_TUS_VERSION "\r\nTus-Version: " EDGE_TUS_VERSION "\r\n"                                     \
    "Access-Control-Expose-Headers: Tus-Resumable, Tus-Version, Upload-Offset, Upload-Length\r\n"

/* Returns true for a request of this protocol. A HEAD without Tus-Resumable belongs to a download. */
bool edge_http_tus_is_request(const edge_http_head *head);
/* Validates such a request for a file of `size` bytes, and sets *offset to the Upload-Offset of a PATCH. Returns 0, or
 * else the status of the error response and sets *why. */
unsigned edge_http_tus_validate(const edge_http_head *head, uint64_t size, uint64_t *offset, const char **why);
/* Appends the response to a successful request. */
void edge_http_tus_put_offset(const edge_http_head *head, uint64_t offset, uint64_t size, mesh_buf *out);

#endif
