/* Turns an archive into a backup (store/recovery/backup.h) of one point in time, for `parley restore --archive`.
 *
 *   base    a snapshot of one shard
 *   path    the log objects that follow a base without a gap; each is a step
 *   cut     the time at which the replay of all paths stops; 0 replays everything
 *   plan    a config, a cut, and a base and a path for each shard
 *   round   the execution of one plan. A damaged base or a slot move at the cut causes another round.
 *
 * extract_plan.c makes a plan, extract_shard.c rebuilds one shard, and extract_slots.c checks the cut. extract_config.c
 * and extract_files.c write the other parts of the backup. */
#ifndef CMD_EXTRACT_H
#define CMD_EXTRACT_H

#include "command/archive/extract_state.h"
#include "command/archive/location.h"

/* Checks the options, of which `at` and `jobs` may be NULL. Returns false after printing an error. */
bool cmd_extract_parse(cmd_extract *extract, const cmd_location *location, const char *at, const char *jobs);
/* Returns false after printing an error. If the archive is damaged, that names the latest time that can be restored. */
bool cmd_extract_run(cmd_extract *extract);
/* Moves the list of undone removals to the data directory. Returns false after printing an error. */
bool cmd_extract_save_undone(const cmd_extract *extract);
void cmd_extract_print(const cmd_extract_report *report, const char *data);

#endif
