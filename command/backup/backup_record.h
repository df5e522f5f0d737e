/* Records a complete backup in the cluster (store/apply/last_backup.h). */
#ifndef CMD_BACKUP_RECORD_H
#define CMD_BACKUP_RECORD_H

#include "mesh/base/clock.h"
#include "store/recovery/backup.h"

/* Reports the backup to the leader of each shard that it has. `started` is a monotonic time. A failure only causes a
 * warning, because the backup is good. Does nothing for a shard below feature level 12. */
void cmd_backup_record(const char *data, const store_backup *backup, mesh_ms started);

#endif
