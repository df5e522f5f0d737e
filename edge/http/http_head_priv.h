/* Text helpers shared by http_head.c and http_head_route.c. */
#ifndef EDGE_HTTP_HEAD_PRIV_H
#define EDGE_HTTP_HEAD_PRIV_H

#include "edge/http/http_head.h"

bool edge_http_head_starts(mesh_slice s, const char *text); /* case-insensitive prefix match */

/* Removes the next element from a separated list and trims it. Returns false at the end of the list. */
bool edge_http_head_next_piece(mesh_slice *list, uint8_t separator, mesh_slice *piece);

#endif
