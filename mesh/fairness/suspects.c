/* Remembers the users whose failures counted toward a circuit breaker. */
#include "mesh/fairness/suspects.h"

#include <assert.h>
#include <string.h>

/* FNV-1a. It needs no secret key, because a collision only lets two users count as one. */
static uint64_t hash_until(const char *text, char end)
{
    uint64_t hash = UINT64_C(0xcbf29ce484222325);
    for (; *text != '\0' && *text != end; text++) {
        hash = (hash ^ (uint8_t)*text) * UINT64_C(0x100000001b3);
    }
    return hash != 0 ? hash : 1;
}

uint64_t mesh_suspects_id(const char *user)
{
    return hash_until(user, '\0');
}

uint64_t mesh_suspects_tenant(const char *qid)
{
    return hash_until(qid, '/');
}

bool mesh_suspects_add(mesh_suspects *suspects, uint64_t user, size_t threshold)
{
    assert(threshold >= 2 && threshold <= MESH_SUSPECTS_MAX + 1);
    for (size_t i = 0; i < threshold - 1; i++) {
        if (suspects->users[i] == user) {
            return false;
        }
    }
    memmove(suspects->users + 1, suspects->users, sizeof suspects->users - sizeof *suspects->users);
    suspects->users[0] = user;
    return true;
}
