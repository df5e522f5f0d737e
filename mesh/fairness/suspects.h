/* Decides which failures count toward a circuit breaker that users share.
 *
 * An error status, a timeout or a lost connection can result from one user's content or push endpoint. Such failures
 * show an outage only if they affect several users, so each user counts once. */
#ifndef MESH_SUSPECTS_H
#define MESH_SUSPECTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define MESH_SUSPECTS_MAX 4

typedef struct mesh_suspects {         /* zero-initialize it, also after each successful request */
    uint64_t users[MESH_SUSPECTS_MAX]; /* the users whose failures counted last, newest first */
} mesh_suspects;

uint64_t mesh_suspects_id(const char *user);    /* returns a hash of a user ID; never 0 */
uint64_t mesh_suspects_tenant(const char *qid); /* the same for the tenant of a qualified ID */
/* Records a failure, and returns true if it counts toward a breaker that opens after `threshold` failures. Any
 * `threshold` consecutive failures that count belong to different users. threshold is 2 to MESH_SUSPECTS_MAX + 1. */
bool mesh_suspects_add(mesh_suspects *suspects, uint64_t user, size_t threshold);

#endif
