/* edge/media/media_s3_presign.h: links to a bucket of S3-compatible storage, which nobody can change. Pure: clients
 * have most of them, and edge/media/media_bucket.c some.
 *
 * Source: "Authenticating Requests: Using Query Parameters (AWS Signature Version 4)" of the Amazon S3 API Reference.
 */
#ifndef EDGE_MEDIA_S3_PRESIGN_H
#define EDGE_MEDIA_S3_PRESIGN_H

#include <stdbool.h>

#include "mesh/buf.h"
#include "mesh/clock.h"
#include "mesh/err.h"

#define EDGE_MEDIA_S3_ID_MAX 128
#define EDGE_MEDIA_S3_SECRET_MAX 128
#define EDGE_MEDIA_S3_REGION_MAX 32

typedef struct edge_media_s3 {
    const char *url; /* of the bucket: https://bucket.s3.example or http://10.0.0.9:8333/bucket */
    char region[EDGE_MEDIA_S3_REGION_MAX + 1];
    char id[EDGE_MEDIA_S3_ID_MAX + 1]; /* of the access key */
    char secret[EDGE_MEDIA_S3_SECRET_MAX + 1];
} edge_media_s3;

typedef struct edge_media_s3_request {
    const char *method;
    const char *name; /* of the object; empty: the bucket */
    mesh_ms wall;     /* the link is good from then on ... */
    unsigned seconds; /* ... for so long, at most 7 days */
    const char *type; /* PUT: the client must send these as Content-Type and Content-Length; GET: NULL */
    uint64_t size;
    bool write_once;     /* PUT with a type: the client must also send `If-None-Match: *` */
    const char *as_type; /* GET: the storage answers with these headers; NULL: as it likes */
    const char *as_disposition;
    const char *list;       /* GET of the bucket: the names that begin so; NULL: this is no list */
    const char *list_after; /* only those after this one */
} edge_media_s3_request;

/* Read "ID SECRET", with blanks or a new line between them, as two lines of a file have it. Errors: MESH_MALFORMED. */
MESH_MUST mesh_err edge_media_s3_read_key(mesh_slice text, edge_media_s3 *s3);
bool edge_media_s3_url_valid(const char *url);
void edge_media_s3_put_url(const edge_media_s3 *s3, const edge_media_s3_request *request, mesh_buf *out);

#endif
