/* Serializes signed JWTs (RFC 7515, 7.1). The caller computes the signature. Does no I/O. */
#ifndef MESH_JWT_H
#define MESH_JWT_H

#include "mesh/base/buf.h"
#include "mesh/text/json.h"

/* Writes the text to sign into the empty buffer `token`. */
void mesh_jwt_begin(const json_t *header, const json_t *claims, mesh_buf *token);
/* Returns that text with its signature, and releases the buffer. The caller frees the result. */
char *mesh_jwt_finish(mesh_buf *token, mesh_slice signature);

#endif
