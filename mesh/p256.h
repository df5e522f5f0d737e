/* Validates P-256 public keys. The edge checks the key of a Web Push registration, because an invalid key would make
 * every later notification fail.
 *
 * Sources: SEC 1, 2.3.4 (point encoding); FIPS 186-4, D.1.2.3 (the curve). */
#ifndef MESH_P256_H
#define MESH_P256_H

#include <stdbool.h>

#include "mesh/buf.h"

#define MESH_P256_POINT 65 /* bytes of an uncompressed point: 0x04, x, y */

bool mesh_p256_is_point(mesh_slice bytes);

#endif
