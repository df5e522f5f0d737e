/* Verifies that the old messages to which a backup's shards refer are readable. */
#ifndef CMD_BACKUP_COLD_H
#define CMD_BACKUP_COLD_H

#include "mesh/os/file.h"
#include "store/recovery/backup.h"

typedef struct cmd_backup_cold {
    uint64_t blocks;              /* to which the shards refer */
    char problem[MESH_FILE_PATH]; /* what is unreadable; empty if nothing is */
} cmd_backup_cold;

/* Decrypts every block from dir/cold, up to the first problem. With `in_bucket`, only counts the blocks. Returns false
 * after printing an error if a shard's database cannot be read. */
bool cmd_backup_cold_read(const store_backup *backup, const char *dir, bool in_bucket, cmd_backup_cold *found);
/* Asks the leaders of the cluster in `data` for missing or damaged segments, and sets found->problem if they know any
 * or cannot read the cold store. The shard `skipped` is not asked. */
void cmd_backup_cold_ask(const char *data, int64_t skipped, cmd_backup_cold *found);

#endif
