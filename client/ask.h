/* Builds the request line and headers of a long-polling HTTP request. Does no I/O. client/answer.h parses the
 * response. */
#ifndef CLIENT_ASK_H
#define CLIENT_ASK_H

#include "client/url.h"
#include "mesh/base/buf.h"

#define CLIENT_ASK_TOKEN_MAX 16384 /* longest token that an edge accepts, in bytes */

/* Returns the token for the `Authorization` header. To prevent header injection, returns "" if the token is too long or
 * contains invalid characters. The server then reports a missing token. */
const char *client_ask_token(const char *token);
/* Appends the request line and headers of a POST to url->path. `body` is the size of the request body in bytes. */
void client_ask_head(const client_url *url, const char *token, size_t body, mesh_buf *out);

#endif
