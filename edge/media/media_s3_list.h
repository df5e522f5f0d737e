/* Encodes file metadata in S3 object names. Does no I/O.
 *
 * S3 objects cannot be appended to, so metadata is stored in the names of empty marker objects. They share the file's
 * ID as a prefix, so one listing returns them together:
 *
 *   <id>                                           the file
 *   <id>.bytes.<size>                              an edge has seen the file, with this size
 *   <id>.named.0.<chat>~<sender>~<client_msg_id>   a message with the file was sent, but may not have been stored
 *   <id>.gone.<second>                             no message has referenced the file since this time
 *
 * A chat and a sender are written as <tenant>~<id>, with the sender's ID percent-encoded (edge_media_escaping).
 * A name of more than 255 bytes is split into path segments with "~/~".
 * Earlier releases wrote these markers:
 *
 *   <id>.named.<seq>.<chat>   this message references the file
 *   <id>.sent.<random>        a message that references the file is in flight
 *   <id>.refused.<random>     such a message was rejected */
#ifndef EDGE_MEDIA_S3_LIST_H
#define EDGE_MEDIA_S3_LIST_H

#include "edge/media/media_retention.h"
#include "mesh/s3/s3_list.h"

#define EDGE_MEDIA_S3_LIST_BYTES ".bytes." /* sorts before the references, of which only the first are read */

void edge_media_s3_list_put_size(const char *id, uint64_t size, char name[MESH_S3_NAME_SIZE]);
void edge_media_s3_list_put_use(const edge_media_use *use, char name[MESH_S3_NAME_SIZE]);
void edge_media_s3_list_put_gone(const char *id, mesh_ms wall, char name[MESH_S3_NAME_SIZE]);

/* Decodes `name`, one object name from a bucket listing, and updates *file with the metadata that it encodes. Records
 * at most EDGE_MEDIA_USES messages that reference the file. Returns false, and changes nothing, if the object does not
 * belong to this file. */
bool edge_media_s3_list_add(edge_media_metadata *file, const char *name);
/* The same, but also sets file->size if the object is the file itself. */
bool edge_media_s3_list_add_sized(edge_media_metadata *file, const char *name, uint64_t size);

#endif
