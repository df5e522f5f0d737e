/* Opens the file store from this host, to check it for damage (edge/media/media_scan.h). */
#ifndef CMD_MEDIA_H
#define CMD_MEDIA_H

#include "edge/media/media.h"
#include "edge/media/media_scan.h"
#include "mesh/os/file.h"

typedef struct cmd_media {    /* must not be copied */
    edge_media_dir dir;       /* its fd is -1 for a bucket */
    edge_media *remote;       /* NULL for a directory */
    edge_media_s3_gc *bucket; /* borrowed from `remote` */
    edge_media_scan scan;     /* thorough and without a deadline; prints each damaged file */
    size_t n_damaged;         /* files that `scan` has found */
    char why[MESH_FILE_PATH]; /* why cmd_media_open has failed */
} cmd_media;

/* Returns the directory of the uploaded files, or "" if there is none. The result may point into `fallback`. */
const char *cmd_media_path(const mesh_conf *conf, const char *data, char fallback[MESH_FILE_PATH]);
/* Creates nothing. Returns false if this host cannot check the store. Call cmd_media_close in either case. */
bool cmd_media_open(cmd_media *media, const mesh_conf *conf, const char *data);
void cmd_media_close(cmd_media *media);
/* Checks all files, and removes the outdated records. Returns false if the store could not be listed. */
bool cmd_media_scan(cmd_media *media);

#endif
