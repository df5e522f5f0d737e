/* Compresses a buffer with zlib. No state is kept between calls. */
#ifndef EDGE_DEFLATE_H
#define EDGE_DEFLATE_H

#include <stdbool.h>

#include "mesh/base/buf.h"

#define EDGE_DEFLATE_FAST 1
#define EDGE_DEFLATE_BEST 9

/* Returns `bytes` in the gzip format, or else as raw deflate. The caller owns the result. It is empty if compression
 * saves less than 10%, as with images. */
mesh_buf edge_deflate(mesh_slice bytes, int level, bool gzip);

#endif
