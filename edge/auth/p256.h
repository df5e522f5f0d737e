/* Validates P-256 public keys. The edge checks the key of a Web Push registration, because an invalid key would make
 * every later notification fail.
 *
 * Source: SEC 1, 2.3.4 (point encoding). */
#ifndef EDGE_P256_H
#define EDGE_P256_H

#include <stdbool.h>

#include "mesh/base/buf.h"

#define EDGE_P256_POINT 65 /* bytes of an uncompressed point: 0x04, x, y */

/* Returns true if bytes is a point on the curve, in uncompressed form. Uses no I/O or randomness. */
bool edge_p256_is_point(mesh_slice bytes);

#endif
