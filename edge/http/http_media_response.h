/* edge/http/http_media_response.h: what the edge answers when a file is sent or fetched by a link. Pure.
 *
 * Files are strangers' work, and come from the host of the web page. So a browser is told to show only pictures, sound
 * and video, to guess no type, and to run nothing (Content-Security-Policy: sandbox). All else is saved. */
#ifndef EDGE_HTTP_MEDIA_RESPONSE_H
#define EDGE_HTTP_MEDIA_RESPONSE_H

#include "edge/http/http_head.h"
#include "edge/media/media_signed_url.h"

typedef struct edge_media_span { /* bytes of a file */
    uint64_t from, to;           /* without the one at `to` */
} edge_media_span;

typedef enum edge_media_part_of { EDGE_MEDIA_ALL, EDGE_MEDIA_SOME, EDGE_MEDIA_NOTHING } edge_media_part_of;

/* Which part does the request want? A range that makes no sense, several ranges, and one for another version of the
 * file (If-Range) mean all of it (RFC 9110, 14.2). NOTHING: it begins after the end. */
edge_media_part_of edge_http_media_response_span(const edge_http_head *head, const char *id, uint64_t size,
                                                 edge_media_span *span);

/* The head before the bytes. origin: of the page that asks; absent: none does. */
void edge_http_media_response_put_file(const edge_media_signed_url *link, edge_media_part_of part, edge_media_span span,
                                       uint64_t size, mesh_slice origin, mesh_buf *out);
/* The whole answer to an upload that is on disk. */
void edge_http_media_response_put_done(mesh_slice origin, mesh_buf *out);
/* The whole answer with an error of mesh/fault.h. status 0: the fault's own. */
void edge_http_media_response_put_error(uint32_t fault, unsigned status, const char *detail, mesh_slice origin,
                                        mesh_buf *out);

#endif
