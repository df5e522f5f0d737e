/* Checks the access keys of a restored cluster's buckets, because they may have been revoked since they were saved. */
#ifndef CMD_RESTORE_ACCESS_H
#define CMD_RESTORE_ACCESS_H

#include "command/restore/restore_job.h"

/* Call once the config and its files are in place. Replaces each key that its bucket rejects with the key of
 * --s3-key-file if the bucket accepts that, and otherwise prints a warning. Writes to no bucket, and never fails. */
void cmd_restore_access_check(cmd_restore_job *r);

#endif
