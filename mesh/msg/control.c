/* Classifies messages and frames as control traffic, which has priority on links. */
#include "mesh/msg/control.h"

bool mesh_control_is(unsigned kind)
{
    switch (kind) {
    case MESH__MSG__BODY_NODE_HELLO:
    case MESH__MSG__BODY_NODE_PING:
    case MESH__MSG__BODY_NODE_PONG:
    case MESH__MSG__BODY_RING:
    case MESH__MSG__BODY_LEASE:
    case MESH__MSG__BODY_RAFT:
    case MESH__MSG__BODY_REPLICA:
    case MESH__MSG__BODY_GENERATIONS:
        return true;
    default:
        return false;
    }
}

bool mesh_control_frame(mesh_slice frame)
{
    mesh_frame_reader reader;
    unsigned kind;
    return mesh_frame_open(&reader, frame) == MESH_OK && mesh_frame_next_kind(&reader, &kind) == MESH_OK &&
           mesh_control_is(kind);
}
