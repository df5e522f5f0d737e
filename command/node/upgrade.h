/* What commands say about an installation whose upgrade is not finalized. */
#ifndef CMD_UPGRADE_H
#define CMD_UPGRADE_H

#include "mesh/version.h"

#define CMD_UPGRADE_PENDING                                                                                            \
    "upgraded, not finalized: a downgrade to " MESH_PREVIOUS_VERSION " is still possible. "                            \
    "Waiting for `parley cluster finalize`: the new features and fixes that change stored data (see the changelog)."

/* For nodes of the previous release whose cluster is below STORE_GROUP_LEVEL_MIN. */
#define CMD_UPGRADE_UNFINISHED                                                                                         \
    "the upgrade to " MESH_PREVIOUS_VERSION " is not finalized; run `parley cluster finalize` before the next upgrade"

#endif
