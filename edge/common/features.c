/* Converts feature names to edge_feature bits and back. The names appear in `hello` and `welcome`. */
#include "edge/common/features.h"

#include <string.h>

#include "mesh/version.h"

/* In the order in which `welcome` lists them. */
static const struct feature {
    char *name;
    unsigned bits;  /* what a client enables by listing the name; 0 if only the server announces it */
    uint32_t level; /* the cluster level from which `welcome` lists the name */
} table[] = {
    /* clang-format off */
    { "state", EDGE_FEATURE_STATE, 0 },
    { "edits", EDGE_FEATURE_EDITS, 0 },
    { "requests", EDGE_FEATURE_REQUESTS, 0 },
    { "channels", EDGE_FEATURE_CHANNELS | EDGE_FEATURE_EDITS, 0 },
    { "events", EDGE_FEATURE_EVENTS, 0 },
    { "streams", EDGE_FEATURE_STREAMS | EDGE_FEATURE_EDITS, 0 },
    { "previews", EDGE_FEATURE_PREVIEWS, 0 },
    { "backlog", EDGE_FEATURE_BACKLOG, 0 },
    { "deflate", EDGE_FEATURE_DEFLATE, 0 },
    { "pipelining", 0, STORE_GROUP_LEVEL_V1_1 },
    { "push_secret", 0, STORE_GROUP_LEVEL_V1_2 },
    { "threads", EDGE_FEATURE_THREADS | EDGE_FEATURE_EDITS, STORE_GROUP_LEVEL_V1_2 },
    { "search_filters", 0, STORE_GROUP_LEVEL_V1_3 },
    { "active_threads", 0, STORE_GROUP_LEVEL_V1_3 },
    { "unread_seq", 0, STORE_GROUP_LEVEL_V1_3 },
    { "polls", 0, STORE_GROUP_LEVEL_V1_4 },
    { "browse", 0, STORE_GROUP_LEVEL_V1_4 },
    { "clear", 0, STORE_GROUP_LEVEL_V1_4 },
    { "remove_reactions", 0, STORE_GROUP_LEVEL_V1_5 },
    /* clang-format on */
};
#define FEATURES (sizeof table / sizeof *table)

unsigned edge_features_read(const Client__Hello *hello)
{
    unsigned features = hello->n_features > 0 ? EDGE_FEATURE_NAMED : 0;
    for (size_t i = 0; i < hello->n_features; i++) {
        for (const struct feature *f = table; f < table + FEATURES; f++) {
            features |= strcmp(hello->features[i], f->name) == 0 ? f->bits : 0;
        }
    }
    return features;
}

void edge_features_put(mesh_arena *arena, uint32_t level, Client__Welcome *welcome)
{
    welcome->features = mesh_arena_alloc(arena, FEATURES * sizeof *welcome->features);
    welcome->n_features = 0;
    for (const struct feature *f = table; f < table + FEATURES; f++) {
        if (level >= f->level) {
            welcome->features[welcome->n_features++] = f->name;
        }
    }
}
