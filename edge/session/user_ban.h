/* The error messages and events with which clients learn of a tenant-wide user ban (store/apply/user/bans/user_ban.h),
 * or of a restriction: a mute or ban in one chat (store/apply/access/bans.h). */
#ifndef EDGE_USER_BAN_H
#define EDGE_USER_BAN_H

#include "client.pb-c.h"
#include "mesh/wire/wire.h"

/* Returns the message of the error `banned`, allocated from arena. until_ms is 0 for a permanent ban. */
const char *edge_user_ban_message(mesh_arena *arena, uint64_t until_ms);
/* Converts the store's ban record to its client form. The result points into the arena and into `ban`. Returns NULL
 * if `ban` is NULL. */
Client__TenantBan *edge_user_ban_event(mesh_arena *arena, const Mesh__UserBan *ban);

/* The same two functions for a restriction. */
const char *edge_user_ban_restriction_message(mesh_arena *arena, const Mesh__Restriction *restriction);
Client__Restriction *edge_user_ban_restriction(mesh_arena *arena, const Mesh__Restriction *restriction);

#endif
