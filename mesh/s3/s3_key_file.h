/* Reads the credentials for S3-compatible storage from a file. */
#ifndef MESH_S3_KEY_FILE_H
#define MESH_S3_KEY_FILE_H

#include "mesh/s3/s3_presign.h"

#define MESH_S3_KEY_FILE_MAX (MESH_S3_TOKEN_MAX + 1024)
#define MESH_S3_KEY_FILE_RULE "must have the access key ID, the secret key and optionally a session token, one per line"

/* Replaces the credentials in *s3. On error, *s3 is unchanged. Errors: MESH_MALFORMED, and those of mesh/os/file.h. */
mesh_err mesh_s3_key_file_load(const char *path, mesh_s3 *s3);

#endif
