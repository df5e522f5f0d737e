/* edge/media/media_signed_url.h: links to files in `media.dir`, which lead to this edge or another one that shares the
 * directory. Pure.
 *
 *   PUT  /v1/media/<id>?until=<ms>&size=<bytes>&sig=<hmac>
 *   GET  /v1/media/<id>?until=<ms>&type=<type>&name=<name>&sig=<hmac>
 *
 * The signature covers the method and all before it. Whoever has the link needs no token until it ends. */
#ifndef EDGE_MEDIA_SIGNED_URL_H
#define EDGE_MEDIA_SIGNED_URL_H

#include "edge/media/media_ref.h"
#include "mesh/msg/content_check.h"

/* A link is good for one to two of these. Within one, the link to a file stays the same, so browsers cache the file. */
#define EDGE_MEDIA_SIGNED_URL_MS (15 * 60 * 1000)
#define EDGE_MEDIA_PATH "/v1/media/"

typedef struct edge_media_signed_url {
    bool upload;
    mesh_ms until; /* wall time */
    char id[EDGE_MEDIA_ID + 1];
    uint64_t size;                        /* of an upload */
    char type[MESH_CONTENT_TYPE_MAX + 1]; /* of a download, as the next one */
    char name[MESH_ATTACHMENT_NAME + 1];
} edge_media_signed_url;

mesh_ms
edge_media_signed_url_begin(mesh_ms wall); /* links made now are good for 2 * EDGE_MEDIA_SIGNED_URL_MS from then on */
void edge_media_signed_url_put(mesh_slice key, const edge_media_signed_url *link, mesh_buf *out);
/* Read path and query of a request. NULL: it is a link of ours. Otherwise why not, for the client. */
const char *edge_media_signed_url_read(mesh_slice key, bool upload, mesh_slice path, mesh_slice query, mesh_ms wall,
                                       edge_media_signed_url *link);

#endif
