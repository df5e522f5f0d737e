/* Cache of the HTTP tokens that a store has recently accepted, with the display name of each token's user.
 *
 * The cache is direct-mapped: a new token evicts the one in its slot. edge/api/revocation_check.h fills it. */
#ifndef EDGE_TOKEN_CACHE_H
#define EDGE_TOKEN_CACHE_H

#include "edge/session/session.h"

#define EDGE_TOKEN_CACHE_SLOTS 4096

typedef struct edge_token_cache_entry {
    uint64_t token; /* hash of the user and the token's claims */
    mesh_ms until;  /* expiry of this entry, monotonic */
    char *name;     /* display name; NULL if the store has none */
    bool guest_by_backend;
} edge_token_cache_entry;

void edge_token_cache_init(edge_core *core);
void edge_token_cache_fini(edge_core *core);

/* Returns the entry for the token of s, or NULL if there is none or it has expired. */
const edge_token_cache_entry *edge_token_cache_find(const edge_core *core, const edge_session *s, mesh_ms now);
/* Caches the token of s. Takes ownership of *name_p, which may be NULL. */
void edge_token_cache_put(edge_core *core, const edge_session *s, mesh_ms until, char **name_p, bool guest_by_backend);
/* Updates the cached display name after the session s has changed its user's name. */
void edge_token_cache_rename(edge_core *core, const edge_session *s);

#endif
