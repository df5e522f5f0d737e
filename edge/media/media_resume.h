/* Resumable uploads to `media.dir`. All functions block.
 *
 * The bytes so far are in <id>.part-resumable, and the size of that file is the upload's offset. Backups and the
 * archive skip the file. It is deleted when its reference can no longer be attached (edge_media_id_is_settled).
 *
 * Several requests can write at once, also through different edges, because a dead connection stays open for a while.
 * No request owns the upload. Each locks the file for one write, and appends only the bytes that the file lacks. A
 * stored byte therefore never changes, and neither does a complete file.
 *
 * Only a complete file is synced. A power failure can leave zeros in an unfinished one, so an upload that was last
 * written before this host started begins again at offset 0.
 *
 * A request reserves space for the whole file, so that concurrent uploads cannot fill the disk with halves. The space
 * stays reserved between requests, until edge/media/media_reservations.h or the sweep releases it. A write that finds
 * it released reserves it again. A request that is refused with MESH_NO_SPACE releases it too.
 *
 * Errors of all functions: MESH_AGAIN if another request keeps the file locked; MESH_NOT_FOUND if bytes that this
 * request relies on have been discarded; MESH_NO_SPACE; MESH_IO. */
#ifndef EDGE_MEDIA_RESUME_H
#define EDGE_MEDIA_RESUME_H

#include "edge/media/media_dir.h"

/* Sets *offset to the number of bytes that have arrived of a file of `size` bytes. If all have, completes the file
 * first, so an offset of `size` means that it is durable. */
mesh_err edge_media_resume_offset(const edge_media_dir *dir, const char *id, uint64_t size, uint64_t *offset);
/* Opens or creates the unfinished upload of a file of `size` bytes, and reserves its space. Close `part` with
 * edge_media_dir_drop, which keeps the file and the space. */
mesh_err edge_media_resume_open(const edge_media_dir *dir, const char *id, uint64_t size, edge_media_part *part);
/* Stores the bytes that belong at offset `at`. They must not extend beyond the file's size. */
mesh_err edge_media_resume_write(const edge_media_dir *dir, const edge_media_part *part, uint64_t at, mesh_slice bytes);
/* Releases the space for the missing bytes of an upload, unless it has grown beyond `offset` or is locked. */
void edge_media_resume_release(const edge_media_dir *dir, const char *id, uint64_t offset);

#endif
