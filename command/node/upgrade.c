/* The texts about an upgrade that is not finalized, for each cluster level that this release supports. */
#include "command/node/upgrade.h"

#include "mesh/version.h"

#define RELEASES_AT_9 "0.1.0, 1.0.0, 1.1.0 or 1.2.0"
#define RELEASES_AT_10 "1.0.0, 1.1.0 or 1.2.0"
#define RELEASES_AT_11 "1.1.0 or 1.2.0"
#define RELEASES_AT_12 "1.2.0"
#define PENDING(releases, examples)                                                                                    \
    "upgraded, not finalized: a downgrade to " releases " is still possible. "                                         \
    "Waiting for `parley cluster finalize`: " examples                                                                 \
    " features and fixes that change stored data (see the changelog)."

const char *cmd_upgrade_releases(uint64_t level)
{
    if (level < STORE_GROUP_LEVEL_V1) {
        return RELEASES_AT_9;
    }
    if (level < STORE_GROUP_LEVEL_V1_1) {
        return RELEASES_AT_10;
    }
    return level < STORE_GROUP_LEVEL_V1_2 ? RELEASES_AT_11 : RELEASES_AT_12;
}

const char *cmd_upgrade_pending(uint64_t level)
{
    if (level < STORE_GROUP_LEVEL_V1) {
        return PENDING(RELEASES_AT_9, "cold storage, disappearing messages, end-to-end encryption, streamed messages, "
                                      "and the other");
    }
    if (level < STORE_GROUP_LEVEL_V1_1) {
        return PENDING(RELEASES_AT_10, "the deletion of unused files and cold segments, and the other");
    }
    if (level < STORE_GROUP_LEVEL_V1_2) {
        return PENDING(RELEASES_AT_11, "thread-only replies, the search index, resumable uploads, and the other");
    }
    return PENDING(RELEASES_AT_12, "the new");
}
