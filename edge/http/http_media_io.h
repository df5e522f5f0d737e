/* edge/http/http_media_io.h: a file on its way between a socket and `media.dir`, a piece at a time. A piece may take as
 * long as the disk does, so edge/http/http_media.c has threads of libuv's pool do it; whoever has the
 * edge_http_media_io then is the only one who touches it.
 *
 * OPEN     an upload gets its place on the disk; of a download, the file is looked for
 * TAKE     bytes of an upload come
 * FINISH   all came: they are synced and get their name
 * TELL     the head of the answer is written, or all of it
 * GIVE     bytes of a download go
 * LINGER   waiting for the peer's end, as edge/http/http_conn.h does
 * CLOSE    files are closed; what came of half an upload is deleted */
#ifndef EDGE_HTTP_MEDIA_IO_H
#define EDGE_HTTP_MEDIA_IO_H

#include "edge/http/http_media_response.h"
#include "edge/media/media_dir.h"
#include "edge/media/media_signed_url.h"

#define EDGE_MEDIA_PIECE (1024u * 1024) /* bytes in one go */

typedef enum edge_media_stage {
    EDGE_MEDIA_OPEN,
    EDGE_MEDIA_TAKE,
    EDGE_MEDIA_FINISH,
    EDGE_MEDIA_TELL,
    EDGE_MEDIA_GIVE,
    EDGE_MEDIA_LINGER,
    EDGE_MEDIA_CLOSE
} edge_media_stage;

typedef enum edge_media_end {                   /* of a piece of work */
                              EDGE_MEDIA_DONE,  /* the stage is over */
                              EDGE_MEDIA_MORE,  /* it goes on at once */
                              EDGE_MEDIA_WAIT,  /* the socket is not ready */
                              EDGE_MEDIA_LOST,  /* the socket is gone */
                              EDGE_MEDIA_FAILED /* `err` says why the disk refused */
} edge_media_end;

typedef struct edge_http_media_io {
    const edge_media_dir *dir;
    int fd; /* the socket, nonblocking */
    edge_media_stage stage;
    edge_media_signed_url link;
    mesh_slice early;     /* bytes of an upload that came with its head; borrowed until they are written */
    edge_media_part part; /* of an upload; fd -1: none */
    int file;             /* of a download; -1: none */
    uint64_t size;        /* of that file */
    edge_media_span span; /* what has still to come or go */
    mesh_buf reply;
    size_t sent; /* of reply */
    mesh_err err;
} edge_http_media_io;

/* Do a piece of m->stage. */
edge_media_end edge_http_media_io_work(edge_http_media_io *m);

#endif
