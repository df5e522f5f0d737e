/* File attachments. `upload` and `download` respond with a signed URL (edge/media/media.h).
 *
 * `upload` first checks membership with the chat's store, so that a client does not upload a large file in vain. The
 * check is skipped if the request names a recipient (`to`) instead of a chat, because their direct chat may not exist
 * yet. If `media.user_mib` sets a daily quota, the user's store then charges the file size to that quota. A request
 * that continues an earlier upload names its ref, and is not charged again.
 *
 * In `send`, each attachment has a ref (a file reference). If this server issued the ref, the attachment must match the
 * `upload` request that created it. The edge marks the file as used by the message (edge/media/media_usage.h), and
 * sends the message only once that mark is durable. Garbage collection therefore never deletes a file that a stored
 * message uses, even after a crash. To forward a message, the edge first reads the original to find its attachments.
 *
 * `download` reads the message from the chat's store. A user gets a URL only if they can read the message and it still
 * references the file. That excludes deleted messages, and messages sent after the user was removed from the group. */
#ifndef EDGE_HANDLE_MEDIA_H
#define EDGE_HANDLE_MEDIA_H

#include "edge/media/media_multipart.h"
#include "edge/media/media_owner.h"
#include "edge/session/ctx.h"
#include "edge/upstream/attachments.h"
#include "edge/upstream/pending.h"

/* Checks that `user` may attach the files of `send` in `chat`. Both IDs have the tenant prefix. Returns NULL on
 * success, or the error message for the client. For an expired ref, sets *expired instead if the stores support
 * that, because the request may be a retry. */
const char *edge_handle_media_validate(const mesh_turn *turn, const edge_core *core, const char *user, const char *chat,
                                       const Client__Send *send, int *expired);
/* Before the edge sends r, a request to forward a message, it reads the original message. This function handles the
 * store's response, msg, and queues the original's attachments to be marked as in use. It sets r->peer to the router
 * for r, or to MESH_NO_PEER if that router is down or the queue is full. Returns false if the read failed, in which
 * case r fails too. */
bool edge_handle_media_on_forward_source(const mesh_turn *turn, edge_core *core, edge_request *r, const Mesh__Msg *msg);

/* ---- for the I/O layer ---- */
/* Sets the file storage, which must outlive the core. NULL, the default, disables attachments. */
void edge_handle_media_open(edge_core *core, const edge_media *media);

/* Sets the queue for the jobs of multipart uploads and probes. NULL, the default, disables them. */
void edge_handle_media_set_multipart(edge_core *core, edge_media_multipart *queue);
/* Continues the `upload` request of a job that has its result. This can add another job. */
void edge_handle_media_on_multipart(edge_core *core, const edge_media_multipart_job *job, mesh_time now, mesh_out *out);

/* Sets the clock for file timestamps, which replaces the edge's own clock (edge/media/media_clock.h). */
void edge_handle_media_set_clock(edge_core *core, mesh_time calendar);

/* Gets the next file to mark as in use. Returns false if there is none. The caller must report every result with
 * edge_response_marked or edge_response_not_marked. */
bool edge_handle_media_next(edge_core *core, edge_media_use *use);
bool edge_handle_media_has_next(const edge_core *core); /* false if edge_handle_media_next would find nothing */

typedef struct edge_media_use_result { /* result of a file usage query */
    uint64_t corr;
    bool is_used;
    uint64_t seq;    /* 0 if the stores do not know the client_msg_id */
    bool has_failed; /* the response was a fault, so is_used and seq mean nothing */
    bool is_shed;    /* that fault was `busy` */
} edge_media_use_result;

/* Asks the chat's store whether a message still references a file. Returns a correlation ID, or 0 if the router is
 * down. edge_handle_media_next_use_result later reports the result with that ID, unless the query or its response is
 * lost. */
uint64_t edge_handle_media_use(edge_core *core, const edge_media_use *use, mesh_out *out);
void edge_handle_media_on_use_result(edge_core *core, const Mesh__Msg *msg);
/* Returns true if msg is a fault in response to one of the latest queries, and makes it that query's result. */
bool edge_handle_media_on_use_fault(edge_core *core, const Mesh__Msg *msg);
/* Gets the next result of a file usage query. Returns false if there is none. */
bool edge_handle_media_next_use_result(edge_core *core, edge_media_use_result *told);

/* These three send an ownership check (mesh/msg/owner.h) to shard 0 and report its verdict, in the same way as for a
 * file usage query. */
uint64_t edge_handle_media_check_owner(edge_core *core, Mesh__OwnerCheck *check, mesh_out *out);
void edge_handle_media_on_verdict(edge_core *core, const Mesh__Msg *msg);
bool edge_handle_media_next_verdict(edge_core *core, edge_media_verdict *verdict);

#endif
