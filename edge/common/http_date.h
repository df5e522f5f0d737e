/* The Date header of HTTP responses (RFC 9110, 6.6.1). */
#ifndef EDGE_HTTP_DATE_H
#define EDGE_HTTP_DATE_H

#include "mesh/base/buf.h"
#include "mesh/base/clock.h"

/* Appends the header line for the Unix time `wall`, including its CRLF. */
void edge_http_date_put(mesh_ms wall, mesh_buf *out);

#endif
