/* A minimal HTTP/1.1 client with keep-alive connections: plain sockets with epoll, fixed headers, and responses with a
 * Content-Length. Each connection has one request in flight. If the edge closes an idle connection, it is reopened for
 * the next request. Any other failure ends the process, because it would invalidate the measurement. */
#ifndef TESTS_BENCH_WEB_H
#define TESTS_BENCH_WEB_H

#include <stdbool.h>
#include <stdint.h>

#include "mesh/base/buf.h"

typedef struct web web;

/* Called with the response on connection i, which is then free again. `body` is valid only during the call. */
typedef void web_answered(void *arg, unsigned i, unsigned status, mesh_slice body);

web *web_new(uint16_t port, unsigned n, web_answered *answered, void *arg); /* opens n connections to 127.0.0.1 */
void web_destroy(web **w_p);
int web_fd(const web *w); /* readable when web_turn has work to do */

/* Sends a POST on connection i. `type` is the content type; `token` is the bearer token, or NULL. */
void web_post(web *w, unsigned i, const char *path, const char *token, const char *type, mesh_slice body);
void web_turn(web *w); /* reads the available responses without blocking */

#endif
