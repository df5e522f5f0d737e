/* What commands say about an installation whose upgrade is not finalized. */
#ifndef CMD_UPGRADE_H
#define CMD_UPGRADE_H

#include "mesh/version.h"

#define CMD_UPGRADE_PENDING                                                                                            \
    "upgraded, not finalized: a downgrade to " MESH_VERSION_PREVIOUS " is still possible. "                            \
    "Features and fixes that change stored data are waiting for `parley cluster finalize`; the changelog lists them."

#endif
