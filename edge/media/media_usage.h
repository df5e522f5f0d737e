/* Tracks which messages reference each file in `media.dir`. A file is deleted once all of those messages are missing.
 * A message is missing if it was deleted for everyone, was erased with its author, has expired or was never stored.
 *
 *   <media.dir>/3f/<id>.named   one line per referencing message: chat, sender and client_msg_id
 *   <media.dir>/3f/<id>.gone    marker; its mtime is when all those messages were found missing
 *
 * A message's line is synced to disk before the message leaves the edge (edge/handler/handle_media.h), even if the
 * message forwards an existing file. Every stored message therefore has its line, even after a crash. A line may also
 * refer to a message that was never stored. Only the chat's store knows whether a message exists.
 *
 * Once a day, edge/media_gc.h asks the stores whether each file's messages still exist. The least recently checked
 * files go first. The retention rules are in edge/media/media_retention.h.
 *
 * Earlier releases used another format. They wrote "?" when a message was sent. They then added the message's chat and
 * seq if it was stored, or "-" if it was rejected. A file with only a "?" is kept until its retention period ends.
 * A downgrade loses no files, because those releases keep a file if they cannot parse one of its lines.
 *
 * All functions block on disk I/O. */
#ifndef EDGE_MEDIA_USAGE_H
#define EDGE_MEDIA_USAGE_H

#include "edge/media/media_dir.h"
#include "edge/media/media_retention.h"

/* Records that a message uses a file, and syncs the record to disk. Errors: MESH_NO_SPACE, MESH_IO. */
mesh_err edge_media_usage_add(const edge_media_dir *dir, const edge_media_use *use);
/* Deletes expired and unreferenced files from one subdirectory. Returns the number of deleted files. */
size_t edge_media_usage_sweep(const edge_media_dir *dir, unsigned subdir, mesh_ms wall);
/* Reads a file's metadata and one batch of the messages that reference it. Pass `from` = 0 for the first batch. For the
 * next batch, pass the `next` field of the last reference. */
void edge_media_usage_read(const edge_media_dir *dir, const char *id, uint64_t from, edge_media_metadata *file);
/* Finds the files in subdirectory `subdir` that are due for a check, most overdue first. Fills `uses` with the first
 * batch of references to each file, and skips a file whose batch does not fit. Returns the number of references, at
 * most `max`. */
size_t edge_media_usage_due(const edge_media_dir *dir, unsigned subdir, mesh_ms wall, edge_media_use *uses, size_t max);
/* Records whether any message still uses a file. If the file has been unused for dir->trash_ms, deletes it and
 * returns true. */
bool edge_media_usage_settle(const edge_media_dir *dir, const char *id, bool is_used, mesh_ms wall);
bool edge_media_usage_is_needed(const edge_media_dir *dir, const char *id, mesh_ms wall); /* see media_retention.h */
/* Defers the next check of a file by a day, so that an inconclusive check does not delay other files. */
void edge_media_usage_postpone(const edge_media_dir *dir, const char *id, mesh_ms wall);

#endif
