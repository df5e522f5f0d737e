/* Converts feature names to edge_feature bits and back. The names appear in `hello` and `welcome`. */
#include "edge/common/features.h"

#include <string.h>

#include "mesh/msg/level.h"

/* In the order in which `welcome` lists them. */
static const struct feature {
    char *name;
    unsigned bits; /* what a client enables by listing the name; 0 if only the server announces it */
} table[] = {
    /* clang-format off */
    { "state", EDGE_FEATURE_STATE },
    { "edits", EDGE_FEATURE_EDITS },
    { "requests", EDGE_FEATURE_REQUESTS },
    { "channels", EDGE_FEATURE_CHANNELS | EDGE_FEATURE_EDITS },
    { "events", EDGE_FEATURE_EVENTS },
    { "streams", EDGE_FEATURE_STREAMS | EDGE_FEATURE_EDITS },
    { "previews", EDGE_FEATURE_PREVIEWS },
    { "backlog", EDGE_FEATURE_BACKLOG },
    { "deflate", EDGE_FEATURE_DEFLATE },
    { "pipelining", 0 },
    { "push_secret", 0 },
    { "threads", EDGE_FEATURE_THREADS | EDGE_FEATURE_EDITS },
    { "search_filters", 0 },
    { "active_threads", 0 },
    { "unread_seq", 0 },
    { "polls", 0 },
    { "browse", 0 },
    { "clear", 0 },
    { "remove_reactions", 0 },
    { "forget", 0 },
    { "devices", 0 },
    { "ban_id", 0 },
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
        if (mesh_level_allows(f->name, level)) {
            welcome->features[welcome->n_features++] = f->name;
        }
    }
}
