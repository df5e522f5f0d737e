/* Sizes of invite link hashes, which edges and stores share. */
#ifndef MESH_INVITE_H
#define MESH_INVITE_H

#define MESH_INVITE_HASH 32 /* bytes of the hash of an invite link */
#define MESH_INVITE_ID 8    /* leading bytes of the hash that identify the link when it is listed or revoked */

#endif
