/* Reads a sequence of objects in order, while threads already request and decrypt the following ones. Errors are those
 * of command/archive/storage.h. */
#ifndef CMD_READ_AHEAD_H
#define CMD_READ_AHEAD_H

#include "command/archive/storage.h"

#define CMD_READ_AHEAD_MAX 32 /* threads; each holds one object */

typedef struct cmd_read_ahead cmd_read_ahead;
/* Returns the name of the object with this index. Called on the threads. */
typedef store_archive_name cmd_read_ahead_name(const void *arg, size_t index);

/* Starts reading the objects from `first` to before `end`. The smaller their mean size in the archive, the more are
 * read at once, up to readers_max. `storage` and `arg` are borrowed. */
cmd_read_ahead *cmd_read_ahead_new(cmd_storage *storage, cmd_read_ahead_name *name, const void *arg, size_t first,
                                   size_t end, uint64_t mean_size, size_t readers_max);
void cmd_read_ahead_destroy(cmd_read_ahead **ahead_p); /* aborts the requests that are running */
/* Like cmd_storage_get, for the next object. *plain_p is valid until the next call. */
mesh_err cmd_read_ahead_next(cmd_read_ahead *ahead, mesh_slice *plain_p);

#endif
