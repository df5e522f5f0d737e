/* Reads a reported photo from the file storage, for the console. The console's host needs the same access to media.dir
 * or to the bucket as an edge. */
#ifndef CMD_REPORT_PHOTO_H
#define CMD_REPORT_PHOTO_H

#include "edge/media/media_ref.h"
#include "mesh.pb-c.h"
#include "mesh/base/buf.h"
#include "mesh/conf/conf.h"

#define CMD_REPORT_PHOTO_MAX ((size_t)32 * 1024 * 1024) /* bytes */

/* Returns true, and sets `id` to its file, if this attachment is an uploaded image that a browser may display. */
bool cmd_report_photo_id(const Mesh__Entry *entry, size_t index, char id[EDGE_MEDIA_ID + 1]);
/* Appends the file. Blocks. Returns false if it is missing, unreadable or too large. `data` is the data directory. */
bool cmd_report_photo_read(const mesh_conf *conf, const char *data, const char *id, mesh_buf *out);

#endif
