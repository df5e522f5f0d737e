/* Converts feature names to edge_feature bits and back. The names appear in `hello` and `welcome`. */
#include "edge/common/features.h"

#include <string.h>

#include "mesh/version.h"

/* Name i corresponds to bit i. The last name has no bit, because only the server announces it. */
static char *const words[] = { "state",   "edits",    "requests", "channels", "events",
                               "streams", "previews", "backlog",  "deflate",  "pipelining" };
#define WORDS (sizeof words / sizeof *words)

unsigned edge_features_read(const Client__Hello *hello)
{
    unsigned features = hello->n_features > 0 ? EDGE_FEATURE_NAMED : 0;
    for (size_t i = 0; i < hello->n_features; i++) {
        for (size_t word = 0; word < WORDS - 1; word++) {
            features |= strcmp(hello->features[i], words[word]) == 0 ? 1u << word : 0;
        }
    }
    return (features & (EDGE_FEATURE_CHANNELS | EDGE_FEATURE_STREAMS)) != 0 ? features | EDGE_FEATURE_EDITS : features;
}

void edge_features_put(unsigned features, uint32_t level, Client__Welcome *welcome)
{
    if ((features & EDGE_FEATURE_NAMED) != 0) {
        welcome->features = (char **)(uintptr_t)words;
        welcome->n_features = level >= STORE_GROUP_LEVEL_V1_1 ? WORDS : WORDS - 1;
    }
}
