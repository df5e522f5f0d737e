/* client/ask.h: the head of an HTTP request that carries a poll, as a pure step. client/http_response.h reads what
 * comes back.
 */
#ifndef CLIENT_ASK_H
#define CLIENT_ASK_H

#include "client/url.h"
#include "mesh/buf.h"

#define CLIENT_ASK_TOKEN_MAX 4096 /* bytes of a request's token: no edge takes a longer one */

/* What `Authorization` may say: the token, or "" if no edge would take it. Then the server answers that it is missing,
 * and nothing in it can end the header's line. */
const char *client_ask_token(const char *token);
/* Append the head of a POST to url->path with a body of so many bytes. */
void client_ask_head(const client_url *url, const char *token, size_t body, mesh_buf *out);

#endif
