/* Finds the request ID in a frame that the decoder rejected as a whole. The error response needs the ID, because the
 * client would otherwise wait for a response forever. Both functions return 0 if they find no valid ID. */
#ifndef EDGE_FRAME_ID_H
#define EDGE_FRAME_ID_H

#include "mesh/base/buf.h"

uint64_t edge_frame_id_of_json(mesh_slice line);
/* Looks only at the first field. Encoders write fields in the order of their numbers, and `id` has the number 1. */
uint64_t edge_frame_id_of_protobuf(mesh_slice frame);

#endif
