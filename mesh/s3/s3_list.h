/* Parses the object listings and errors of S3-compatible storage. Does no I/O. */
#ifndef MESH_S3_LIST_H
#define MESH_S3_LIST_H

#include <stdbool.h>

#include "mesh/base/buf.h"

#define MESH_S3_NAME_SIZE 1025       /* buffer size for an object name, including the NUL */
#define MESH_S3_LIST_ERROR_SIZE 64   /* buffer size for an error code */
#define MESH_S3_LIST_TOKEN_SIZE 4096 /* buffer size for a continuation token */

/* Consumes the next object name from a ListObjectsV2 response. Returns false at the end. */
bool mesh_s3_list_next(mesh_slice *xml, char name[MESH_S3_NAME_SIZE]);
/* The same, but also reads the object's size in bytes. A missing name is empty, and a missing size is 0. */
bool mesh_s3_list_next_sized(mesh_slice *xml, char name[MESH_S3_NAME_SIZE], uint64_t *size);
bool mesh_s3_list_is_truncated(mesh_slice xml); /* true if more pages follow */
/* Reads the continuation token for the next page, or an empty string if the response has none. */
void mesh_s3_list_token(mesh_slice xml, char token[MESH_S3_LIST_TOKEN_SIZE]);
/* Returns true if the response is a complete page of a listing. S3 can send status 200 with an error or with incomplete
 * XML. */
bool mesh_s3_list_is_complete(mesh_slice xml);
/* The same for a response that creates or completes a multipart upload, or lists its parts. */
bool mesh_s3_list_is_multipart_result(mesh_slice xml);
/* Consumes the next part from a ListParts response, and sets *part to its elements. Returns false at the end. */
bool mesh_s3_list_next_part(mesh_slice *xml, mesh_slice *part);
/* Reads the code of an error response, such as AccessDenied, or an empty string if there is none. Returns `code`. */
const char *mesh_s3_list_error(mesh_slice xml, char code[MESH_S3_LIST_ERROR_SIZE]);
/* Reads the text of the first element with this name, or an empty string. The last 4 bytes of `text` may stay unused.
 */
void mesh_s3_list_element(mesh_slice xml, const char *name, char *text, size_t size);

#endif
