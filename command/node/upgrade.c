/* The texts about an upgrade that is not finalized, for each cluster level that this release supports. */
#include "command/node/upgrade.h"

#include <stddef.h>

#include "mesh/version.h"

#define TEXTS(releases, examples)                                                                                      \
    releases, "upgraded, not finalized: a downgrade to " releases " is still possible. "                               \
              "Waiting for `parley cluster finalize`: " examples                                                       \
              " features and fixes that change stored data (see the changelog)."

/* In ascending order of the level. */
static const struct texts {
    uint64_t level;
    const char *releases, *pending;
} table[] = {
    { STORE_GROUP_LEVEL_MIN,
      TEXTS("0.1.0, 1.0.0, 1.1.0, 1.2.0, 1.3.0 or 1.4.0",
            "cold storage, disappearing messages, end-to-end encryption, streamed messages, and the other") },
    { STORE_GROUP_LEVEL_V1,
      TEXTS("1.0.0, 1.1.0, 1.2.0, 1.3.0 or 1.4.0", "the deletion of unused files and cold segments, and the other") },
    { STORE_GROUP_LEVEL_V1_1, TEXTS("1.1.0, 1.2.0, 1.3.0 or 1.4.0",
                                    "thread-only replies, the search index, resumable uploads, and the other") },
    { STORE_GROUP_LEVEL_V1_2,
      TEXTS("1.2.0, 1.3.0 or 1.4.0", "families of tenants, guests, search filters, and the other") },
    { STORE_GROUP_LEVEL_V1_3, TEXTS("1.3.0 or 1.4.0", "polls, the room directory, tenant plans, and the other") },
    { STORE_GROUP_LEVEL_V1_4, TEXTS("1.4.0", "the new") },
};

static const struct texts *texts_at(uint64_t level)
{
    size_t i = sizeof table / sizeof *table - 1;
    while (i > 0 && table[i].level > level) {
        i--;
    }
    return &table[i];
}

const char *cmd_upgrade_releases(uint64_t level)
{
    return texts_at(level)->releases;
}

const char *cmd_upgrade_pending(uint64_t level)
{
    return texts_at(level)->pending;
}
