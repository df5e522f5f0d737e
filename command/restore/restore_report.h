/* The output of a finished restore: what the restored config lacks, what was restored, and the next steps. */
#ifndef CMD_RESTORE_REPORT_H
#define CMD_RESTORE_REPORT_H

#include "command/restore/restore_job.h"

void cmd_restore_report(const cmd_restore_job *r, size_t n_shards);

#endif
