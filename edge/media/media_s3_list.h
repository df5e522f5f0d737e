/* edge/media/media_s3_list.h: what the names in a bucket say. Pure. S3 has nothing that one could append to, so what is
 * noted with a file is in the names of empty objects beside it, which one list brings together:
 *
 *   <id>                              the file
 *   <id>.named.0.<chat>~<sender>~<client_msg_id>
 *                                     this message names it, if it was stored (edge/media/media_retention.h)
 *   <id>.gone.<second>                since then none of them does any more
 *
 * A chat and a sender are <tenant>~<id>. Earlier releases noted these:
 *
 *   <id>.named.<seq>.<chat>           this message names it
 *   <id>.sent.<random>                a message that names it is on its way
 *   <id>.refused.<random>             such a message was refused
 */
#ifndef EDGE_MEDIA_S3_LIST_H
#define EDGE_MEDIA_S3_LIST_H

#include "edge/media/media_retention.h"

#define EDGE_MEDIA_OBJECT_SIZE 1025 /* of a name in a bucket, with the NUL */

/* Take the next name out of an answer to ListObjectsV2. False: there is none any more. */
bool edge_media_s3_list_next(mesh_slice *xml, char name[EDGE_MEDIA_OBJECT_SIZE]);
bool edge_media_s3_list_goes_on(mesh_slice xml); /* there are more names in the bucket */

void edge_media_s3_list_put_use(const edge_media_use *use, char name[EDGE_MEDIA_OBJECT_SIZE]);
void edge_media_s3_list_put_gone(const char *id, mesh_ms wall, char name[EDGE_MEDIA_OBJECT_SIZE]);

/* Read one more name; uses only up to EDGE_MEDIA_USES. False: it belongs to another file, or to none; nothing changed.
 */
bool edge_media_s3_list_add(edge_media_facts *file, const char *name);
#endif
