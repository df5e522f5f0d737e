/* Sends the bucket requests of multipart uploads (edge/media/media_multipart.h), and passes each job's result to the
 * core. The requests run concurrently. One job on the libuv thread pool waits for them, and returns to the event loop
 * whenever a request ends or a new one is due. With a directory, all jobs are probes, which run one at a time. */
#ifndef EDGE_MULTIPART_CLIENT_H
#define EDGE_MULTIPART_CLIENT_H

#include <uv.h>

#include "edge/core/core.h"
#include "edge/media/media.h"

typedef struct edge_multipart_client edge_multipart_client;

/* All arguments must outlive the result. Returns NULL if media is NULL or needs no jobs. The functions below accept
 * NULL. */
edge_multipart_client *edge_multipart_client_new(uv_loop_t *uv, const edge_media *media, edge_core *core,
                                                 mesh_out *out);
void edge_multipart_client_destroy(edge_multipart_client **client_p); /* aborts the requests */
void edge_multipart_client_turn(edge_multipart_client *client);       /* call this once per event loop iteration */

#endif
