/* File storage for attachments. Clients upload and download through signed URLs that expire. There are two backends:
 * - Directory (`media.dir`): the URLs point to the edges (edge/http/http_media.h).
 * - S3-compatible bucket (`media.s3_url`): the URLs point to the bucket (mesh/s3/s3_presign.h), and file
 *   contents never pass through parley.
 *
 * edge/media_gc.h deletes unused files from both backends. When a client requests a URL, the edge's core calls the
 * functions below (edge/handler/handle_media.h). These functions do not block or access the disk. */
#ifndef EDGE_MEDIA_H
#define EDGE_MEDIA_H

#include "client.pb-c.h"
#include "edge/media/media_dir.h"
#include "edge/media/media_multipart.h"
#include "edge/media/media_signed_url.h"
#include "mesh/conf/conf.h"
#include "mesh/msg/content_check.h"

typedef struct edge_media edge_media;
typedef struct edge_media_s3_gc edge_media_s3_gc;

/* Opens the configured backend, or sets *media_p to NULL if there is none. Waits for the first request for temporary
 * credentials, whose failure is not an error. Errors, all logged: MESH_MALFORMED, MESH_IO, MESH_NO_SPACE. */
mesh_err edge_media_new(const mesh_conf *conf, edge_media **media_p);
void edge_media_destroy(edge_media **media_p);
void edge_media_configure_dir(const mesh_conf *conf, edge_media_dir *dir); /* copies the settings into dir */
/* Picks up renewed S3 credentials, or a changed media.s3_key_file. Returns the next deadline. media may be NULL. */
mesh_ms edge_media_tick(edge_media *media, mesh_ms now);
const edge_media_dir *edge_media_get_dir(const edge_media *media); /* NULL unless the backend is a directory */
edge_media_s3_gc *edge_media_get_bucket(const edge_media *media);  /* NULL unless the backend is a bucket */
const mesh_s3 *edge_media_get_s3(const edge_media *media);         /* the bucket's address and current credentials */
uint64_t edge_media_part_size(const edge_media *media);            /* of multipart uploads; 0 if there are none */
/* The same bucket with its own connections, for the thread of edge/media_check.h. */
edge_media_s3_gc *edge_media_get_bucket_for_checks(const edge_media *media);
/* Returns true if the edge must record which messages reference the file `id`. Garbage collection uses these records
 * to find unused files. */
bool edge_media_is_tracked(const edge_media *media, const char *id);
/* Sets the bucket's files that are on record as damaged: sorted IDs, each with its NUL. Takes the contents of `ids`. */
void edge_media_set_damaged(edge_media *media, mesh_buf *ids);
bool edge_media_is_damaged(const edge_media *media, const char *id);

/* Validates the type and size of an upload. Returns an error message for the client, or NULL if it is allowed. */
const char *edge_media_validate_upload(const edge_media *media, const char *type, uint64_t size);
/* Fills in the upload limits, unless media is NULL. The strings are borrowed from media. */
void edge_media_put_limits(const edge_media *media, Client__Limits *limits);
/* Returns the key that signs attachment references (edge/media/media_ref.h) and the URLs of the directory backend. */
mesh_slice edge_media_key(const edge_media *media);

/* Returns true if clients must send `If-None-Match: *` with an upload, which stops it from replacing an existing
 * file. */
bool edge_media_is_write_once(const edge_media *media);
/* Returns false while the bucket's temporary credentials are missing or have expired. No URL would work then. */
bool edge_media_can_sign(const edge_media *media, mesh_ms wall);
/* These functions append an upload or download URL to `url`. The result may be relative to the edge's URL. They return
 * the wall-clock time at which the URL or its credentials expire. */
mesh_ms edge_media_put_upload(const edge_media *media, const char *id, const char *user, const char *type,
                              uint64_t size, mesh_ms wall, mesh_buf *url);
mesh_ms edge_media_put_next_part(const edge_media *media, const edge_media_multipart_job *job, mesh_ms wall,
                                 mesh_buf *url);
mesh_ms edge_media_put_download(const edge_media *media, const char *id, const char *user, const char *type,
                                const char *name, mesh_ms wall, mesh_buf *url);

/* Returns true if a browser may display this type inline: images, audio and video, except SVG, which can contain
 * scripts. */
bool edge_media_is_inline(const char *type);
/* Returns the Content-Type to send with a download. The result may point into `out`. Parameters of the type are
 * removed, because a browser would interpret the text after a comma in a parameter as a second content type. */
const char *edge_media_served_type(const char *type, char out[MESH_CONTENT_TYPE_MAX + 1]);
/* Appends the value of the Content-Disposition header. */
void edge_media_put_disposition(const char *type, const char *name, mesh_buf *out);

#endif
