/* edge/media/media_usage.h: which messages use a file of `media.dir`, so that it goes when the last of them has gone:
 * deleted for everyone, erased with its author, past its time, or never stored.
 *
 *   <media.dir>/3f/<id>.named   a line for each message that names the file: its chat, its sender and its client_msg_id
 *   <media.dir>/3f/<id>.gone    none of them is stored any more, since this was made
 *
 * A line is on disk before its message leaves the edge (edge/handler/handle_media.h), also when the message sends the
 * file on. So whatever dies, no stored message is without its line. Most lines are of messages that were stored; the
 * chat's store knows which.
 *
 * Each file's messages are looked for once a day (edge/media_gc.h asks the stores), those first that were not looked
 * for the longest. edge/media/media_retention.h has the rules.
 *
 * Lines of earlier releases: the chat and the seq of a stored message; before that "?" when it left, and "-" if it was
 * refused. A "?" alone keeps its file until its age ends. Those releases keep files with lines that are new to them.
 *
 * All calls may block for as long as the disk takes. */
#ifndef EDGE_MEDIA_USAGE_H
#define EDGE_MEDIA_USAGE_H

#include "edge/media/media_dir.h"
#include "edge/media/media_retention.h"

typedef struct edge_media_named { /* what edge/media_gc.c marks for edge/handler/handle_media.c */
    uint64_t corr;                /* of the request that waits for it */
    edge_media_use use;
} edge_media_named;

/* It is on disk afterwards. Errors: MESH_NO_SPACE, MESH_IO. */
MESH_MUST mesh_err edge_media_usage_add(const edge_media_dir *dir, const edge_media_use *use);
/* Delete what has to go from a shelf. Returns the number of files. */
size_t edge_media_usage_sweep(const edge_media_dir *dir, unsigned shelf, mesh_ms wall);
/* What is known of this file. from: 0, or `next` of the last use that is known. */
void edge_media_usage_read(const edge_media_dir *dir, const char *id, uint64_t from, edge_media_facts *file);
/* The first uses of files of this shelf that are to be looked for now, the longest due first, up to max: all of a file
 * that were read, or none. */
size_t edge_media_usage_due(const edge_media_dir *dir, unsigned shelf, mesh_ms wall, edge_media_use *uses, size_t max);
/* The file's uses were looked for. True: there was none for too long, and the file is deleted. */
bool edge_media_usage_settle(const edge_media_dir *dir, const char *id, bool is_used, mesh_ms wall);
/* Nobody knows: look again in a day, and do not keep others waiting. */
void edge_media_usage_postpone(const edge_media_dir *dir, const char *id, mesh_ms wall);

#endif
