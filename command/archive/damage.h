/* Collects the damage that a verification has found, and records it in the archive, where the archiver sees it. */
#ifndef CMD_DAMAGE_H
#define CMD_DAMAGE_H

#include "command/archive/storage.h"

#define CMD_DAMAGE_LISTED 1000 /* further findings are only counted */

typedef struct cmd_damage { /* all zeros at first */
    size_t n;
    mesh_buf texts; /* each with a NUL */
} cmd_damage;

void cmd_damage_fini(cmd_damage *damage);
void cmd_damage_add(void *damage, const char *what); /* ignores a repetition */
/* Returns the finding after `previous`, the first for NULL, and NULL at the end. */
const char *cmd_damage_next(const cmd_damage *damage, const char *previous);
/* Writes the record, unless it has the same findings. Deletes it if there are none. Errors: MESH_IO. */
mesh_err cmd_damage_record(const cmd_damage *damage, cmd_storage *storage, uint64_t now_ms);

#endif
