/* What commands say about an installation whose upgrade is not finalized. */
#ifndef CMD_UPGRADE_H
#define CMD_UPGRADE_H

#include <stdint.h>

/* Returns the releases that a cluster at `level` can go back to until it is finalized, as a phrase. */
const char *cmd_upgrade_releases(uint64_t level);
/* Returns sentences that name those releases, and what waits for `finalize`. */
const char *cmd_upgrade_pending(uint64_t level);

#endif
