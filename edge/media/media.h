/* edge/media/media.h: where files that messages name are kept, and how clients get there: by links that end.
 *
 *   a directory   `media.dir`: the links lead to the edges (edge/http/http_media.h)
 *   storage       `media.s3_url`: the links lead there (edge/media/media_s3_presign.h), and no byte of a file comes to
 * parley
 *
 * Either is cleaned by edge/media_gc.h.
 *
 * A client asks for a link with a frame (edge/handler/handle_media.h), which the core answers with the functions below:
 * they neither wait nor read a disk. */
#ifndef EDGE_MEDIA_H
#define EDGE_MEDIA_H

#include "client.pb-c.h"
#include "edge/media/media_dir.h"
#include "edge/media/media_signed_url.h"
#include "mesh/conf/conf.h"

typedef struct edge_media edge_media;
typedef struct edge_media_bucket edge_media_bucket;

/* *media_p: NULL if the config names no place. Errors: MESH_MALFORMED, MESH_IO, MESH_NO_SPACE; with a log line. */
MESH_MUST mesh_err edge_media_new(const mesh_conf *conf, edge_media **media_p);
void edge_media_destroy(edge_media **media_p);
const edge_media_dir *edge_media_get_dir(const edge_media *media); /* NULL: the files are elsewhere */
edge_media_bucket *edge_media_get_bucket(const edge_media *media); /* the same */
bool edge_media_is_cleaned(const edge_media *media);               /* it is a bucket, and `media.s3_clean` is set */
/* Has to be noted which messages name this file? */
bool edge_media_is_noted(const edge_media *media, const char *id);

/* NULL: such a file may be uploaded. Otherwise why not, for the client. */
const char *edge_media_wrong_file(const edge_media *media, const char *type, uint64_t size);
/* What clients may upload; nothing, if media is NULL. Borrows from media. */
void edge_media_put_limits(const edge_media *media, Client__Limits *limits);
/* Signs references, and links to the directory. */
mesh_slice edge_media_key(const edge_media *media);

/* Whether clients must send `If-None-Match: *` to an upload URL. */
bool edge_media_is_write_once(const edge_media *media);
/* Append the URL; it may be relative to that of the edge. Returns the wall time at which the link ends. */
mesh_ms edge_media_put_upload(const edge_media *media, const char *id, const char *type, uint64_t size, mesh_ms wall,
                              mesh_buf *url);
mesh_ms edge_media_put_download(const edge_media *media, const char *id, const char *type, const char *name,
                                mesh_ms wall, mesh_buf *url);

/* May a browser show files of this type by itself? Only pictures, sound and video, and no SVG, which may have scripts.
 */
bool edge_media_is_shown(const char *type);
/* The value of Content-Disposition. */
void edge_media_put_disposition(const char *type, const char *name, mesh_buf *out);

#endif
