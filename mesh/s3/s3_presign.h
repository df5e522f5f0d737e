/* Creates presigned URLs for S3-compatible storage, both for clients and for a node's own requests. Does no I/O.
 *
 * Reference: "Authenticating Requests: Using Query Parameters (AWS Signature Version 4)" in the Amazon S3 API
 * Reference. */
#ifndef MESH_S3_PRESIGN_H
#define MESH_S3_PRESIGN_H

#include <stdbool.h>

#include "mesh/base/buf.h"
#include "mesh/base/clock.h"
#include "mesh/base/err.h"
#include "mesh/conf/s3_source.h"

#define MESH_S3_ID_MAX 128
#define MESH_S3_SECRET_MAX 128
#define MESH_S3_TOKEN_MAX 8192

typedef struct mesh_s3 {
    const char *url;                     /* bucket URL: https://bucket.s3.example or http://10.0.0.9:8333/bucket */
    const char *ca_file;                 /* NULL or empty selects the system's CA certificates */
    bool is_trial;                       /* cluster.trial: the node's own requests may only read */
    char prefix[MESH_S3_PREFIX_MAX + 2]; /* precedes every name in a request; empty, or ends with a slash */
    char region[MESH_S3_REGION_MAX + 1];
    char id[MESH_S3_ID_MAX + 1]; /* access key ID */
    char secret[MESH_S3_SECRET_MAX + 1];
    char token[MESH_S3_TOKEN_MAX + 1]; /* session token of temporary credentials; otherwise empty */
    mesh_s3_source source;
    mesh_ms expires_wall; /* of the credentials; 0 if there are none yet, and unknown for a key file */
} mesh_s3;

typedef struct mesh_s3_request {
    const char *method;
    const char *name; /* object name; empty for the bucket itself */
    mesh_ms wall;     /* time from which the URL is valid */
    unsigned seconds; /* lifetime of the URL, at most 7 days */
    /* For a PUT, the Content-Type that the client must send. The client must also send `size` as Content-Length. `type`
     * is NULL for a GET. */
    const char *type;
    uint64_t size;
    bool write_once;     /* for a PUT with `type` set: the client must also send `If-None-Match: *` */
    const char *md5;     /* for a PUT without `type`: the Content-MD5 header, or NULL */
    const char *as_type; /* GET: overrides Content-Type in the response; NULL for the default */
    const char *as_disposition;
    const char *list;       /* GET on the bucket: prefix to list; NULL for other requests */
    const char *list_after; /* list only the names after this one */
    const char *list_token; /* continuation token, which replaces list_after; NULL or empty for none */
    bool creates_upload;    /* POST: starts a multipart upload */
    const char *upload_id;  /* the multipart upload that the request concerns; NULL for none */
    unsigned part;          /* with upload_id: the number of the part to PUT, which has `size` bytes */
    unsigned parts_after;   /* with upload_id: GET lists only the parts after this number */
} mesh_s3_request;

/* Parses an access key ID, a secret key and an optional session token, separated by spaces or a newline. Errors:
 * MESH_MALFORMED. */
mesh_err mesh_s3_read_key(mesh_slice text, mesh_s3 *s3);
/* Returns true if temporary credentials are missing or have expired. */
bool mesh_s3_is_expired(const mesh_s3 *s3, mesh_ms wall);
void mesh_s3_set_prefix(mesh_s3 *s3, const char *setting); /* adds the final slash if the setting lacks it */
/* Removes a prefix from a listed name. Returns false if the name does not start with it. */
bool mesh_s3_strip_prefix(const char *prefix, char *name);
void mesh_s3_put_url(const mesh_s3 *s3, const mesh_s3_request *request, mesh_buf *out);

#endif
