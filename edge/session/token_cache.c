/* Cache of the HTTP tokens that a store has recently accepted. */
#include "edge/session/token_cache.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "edge/session/core_state.h"
#include "mesh/base/alloc.h"

void edge_token_cache_init(edge_core *core)
{
    core->token_cache = mesh_alloc(EDGE_TOKEN_CACHE_SLOTS * sizeof *core->token_cache);
}

void edge_token_cache_fini(edge_core *core)
{
    for (size_t i = 0; i < EDGE_TOKEN_CACHE_SLOTS; i++) {
        free(core->token_cache[i].name);
    }
    free(core->token_cache);
}

/* Returns the cache slot for the token of s, and stores the token's hash in *token. The slot may currently hold a
 * different token. */
static edge_token_cache_entry *slot_of(const edge_core *core, const edge_session *s, uint64_t *token)
{
    char text[MESH_QID_MAX + MESH_ID_MAX + MESH_JTI_MAX + 32];
    (void)snprintf(text, sizeof text, "%s %" PRId64 " %d %s %s", s->user, s->issued_ms, s->by_key,
                   s->token_device != NULL ? s->token_device : "", s->jti != NULL ? s->jti : "");
    *token = mesh_id_hash(mesh_conf_hash_key(core->conf), text);
    return &core->token_cache[*token % EDGE_TOKEN_CACHE_SLOTS];
}

const edge_token_cache_entry *edge_token_cache_find(const edge_core *core, const edge_session *s, mesh_ms now)
{
    uint64_t token;
    const edge_token_cache_entry *entry = slot_of(core, s, &token);
    return entry->token == token && now < entry->until ? entry : NULL;
}

void edge_token_cache_put(edge_core *core, const edge_session *s, mesh_ms until, char **name_p, bool guest_by_backend)
{
    uint64_t token;
    edge_token_cache_entry *entry = slot_of(core, s, &token);
    free(entry->name);
    *entry = (edge_token_cache_entry){ token, until, *name_p, guest_by_backend };
    *name_p = NULL;
}

void edge_token_cache_rename(edge_core *core, const edge_session *s)
{
    uint64_t token;
    edge_token_cache_entry *entry = slot_of(core, s, &token);
    if (entry->token == token) {
        free(entry->name);
        entry->name = mesh_strdup(s->name);
    }
}
