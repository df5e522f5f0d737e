/* Builds the HTTP responses for file uploads and downloads, including range requests. Does no I/O.
 *
 * Uploaded files are untrusted, but are served from the same origin as the web app. The headers therefore disable MIME
 * sniffing and block scripts (Content-Security-Policy: sandbox). A browser may display only images, audio and video.
 * All other types are served as downloads. */
#ifndef EDGE_HTTP_MEDIA_RESPONSE_H
#define EDGE_HTTP_MEDIA_RESPONSE_H

#include "edge/http/http_head.h"
#include "edge/media/media_signed_url.h"

typedef struct edge_media_span { /* a byte range of a file */
    uint64_t from, to;           /* `to` is exclusive */
} edge_media_span;

typedef enum edge_media_part_of {
    EDGE_MEDIA_ALL,
    EDGE_MEDIA_SOME,
    EDGE_MEDIA_NOTHING,
    EDGE_MEDIA_CACHED
} edge_media_part_of;

/* Sets *span to the byte range to send, and returns:
 * - EDGE_MEDIA_CACHED, with an empty range, if If-None-Match matches.
 * - EDGE_MEDIA_ALL for a missing or invalid range, multiple ranges or an If-Range mismatch (RFC 9110, 14.2).
 * - EDGE_MEDIA_NOTHING if the range starts after the end of the file.
 * - EDGE_MEDIA_SOME otherwise. */
edge_media_part_of edge_http_media_response_span(const edge_http_head *head, const char *id, uint64_t size,
                                                 edge_media_span *span);

/* Appends the response head of a download. `origin` is the request's Origin header, with NULL data if absent. */
void edge_http_media_response_put_file(const edge_media_signed_url *link, edge_media_part_of part, edge_media_span span,
                                       uint64_t size, mesh_slice origin, mesh_buf *out);
/* Appends the complete response to a successful upload. */
void edge_http_media_response_put_done(mesh_slice origin, mesh_buf *out);
/* Appends a complete error response for a code from mesh/wire/fault.h. A status of 0 selects the code's default status.
 * `size` is that of the file, for status 416. */
void edge_http_media_response_put_error(uint32_t fault, unsigned status, const char *detail, const edge_http_head *head,
                                        uint64_t size, mesh_buf *out);

#endif
