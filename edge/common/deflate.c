/* The edge's wrapper of zlib. */
#include "edge/common/deflate.h"

#include <zlib.h>

mesh_buf edge_deflate(mesh_slice bytes, int level, bool gzip)
{
    mesh_buf out = { 0 };
    z_stream z = { .next_in = (Bytef *)(uintptr_t)bytes.data, .avail_in = (uInt)bytes.size };
    if (deflateInit2(&z, level, Z_DEFLATED, gzip ? MAX_WBITS + 16 : -MAX_WBITS, 8, Z_DEFAULT_STRATEGY) != Z_OK) {
        return out;
    }
    z.avail_out = (uInt)(bytes.size * 9 / 10);
    z.next_out = mesh_buf_grow(&out, z.avail_out);
    out.size = deflate(&z, Z_FINISH) == Z_STREAM_END ? z.total_out : 0;
    (void)deflateEnd(&z);
    if (out.size == 0) {
        mesh_buf_fini(&out);
    }
    return out;
}
