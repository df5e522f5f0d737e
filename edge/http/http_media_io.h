/* Blocking I/O steps of a file transfer between a socket and `media.dir`. The steps run on the libuv thread pool. Only
 * one thread at a time accesses an edge_http_media_io.
 *
 * Stages:
 * - LOCATE: find the offset of a resumable upload.
 * - OPEN: reserve disk space for an upload, or open the file of a download.
 * - RECEIVE: receive the upload.
 * - FINISH: sync the upload and give it its final name.
 * - VERIFY: verify the first block of a download, or the whole file if it is recorded as damaged.
 * - RESPOND: write the response head, or the whole response if there is no file to send.
 * - SEND: send the file, and verify each block first, unless a recent download has. At a damaged block, the connection
 *   is closed.
 * - LINGER: wait for the peer to close, as in edge/http/http_conn.h.
 * - CLOSE: close the files and delete an incomplete upload unless it is resumable. */
#ifndef EDGE_HTTP_MEDIA_IO_H
#define EDGE_HTTP_MEDIA_IO_H

#include "edge/http/http_body.h"
#include "edge/http/http_media_response.h"
#include "edge/media/media_signed_url.h"
#include "edge/media/media_verified.h"

#define EDGE_MEDIA_PIECE (1024u * 1024) /* maximum bytes per step */

typedef enum edge_media_stage {
    EDGE_MEDIA_LOCATE,
    EDGE_MEDIA_OPEN,
    EDGE_MEDIA_RECEIVE,
    EDGE_MEDIA_FINISH,
    EDGE_MEDIA_VERIFY,
    EDGE_MEDIA_RESPOND,
    EDGE_MEDIA_SEND,
    EDGE_MEDIA_LINGER,
    EDGE_MEDIA_CLOSE
} edge_media_stage;

typedef enum edge_media_end {                      /* result of one step */
                              EDGE_MEDIA_DONE,     /* the stage is complete */
                              EDGE_MEDIA_MORE,     /* run another step immediately */
                              EDGE_MEDIA_WAIT,     /* the socket is not ready */
                              EDGE_MEDIA_LOST,     /* the connection is lost */
                              EDGE_MEDIA_BAD_BODY, /* a chunked upload is malformed or has the wrong size */
                              EDGE_MEDIA_FAILED    /* disk error or damaged file; see `err` */
} edge_media_end;

typedef struct edge_http_media_io {
    const edge_media_dir *dir;
    edge_media_verified *recent; /* shared by all transfers */
    int fd;                      /* the socket, nonblocking */
    edge_media_stage stage;
    edge_media_signed_url link;
    /* The first bytes of the upload, which arrived together with the request head. Borrowed until they are written. */
    mesh_slice early;
    edge_media_part part;   /* temporary file of an upload; its fd is -1 if there is none */
    edge_media_reader file; /* the file being downloaded; its fd is -1 if there is none */
    uint64_t verified;      /* the bytes of `span` before this offset match their checksums */
    bool is_recorded;       /* the file was recorded as damaged when it was opened */
    bool record_changed;    /* a step has created or removed that record */
    edge_media_span span;   /* bytes still to transfer */
    bool is_resumable;      /* a request of edge/http/http_tus.h */
    uint64_t offset;        /* the bytes of a resumable upload that LOCATE has found */
    bool chunked;           /* the upload uses chunked encoding, and `chunks` is open */
    edge_http_body chunks;
    uint64_t received; /* bytes of a chunked upload so far, including its framing */
    mesh_buf reply;
    size_t sent; /* bytes of `reply` already written */
    mesh_err err;
} edge_http_media_io;

/* Runs one step of m->stage. */
edge_media_end edge_http_media_io_work(edge_http_media_io *m);

#endif
