/* Pending requests: messages that were sent to a router and await a response, each with the session that it serves. */
#ifndef EDGE_PENDING_H
#define EDGE_PENDING_H

#include "edge/limit/login_share.h"
#include "edge/session/ctx.h"
#include "mesh/wire/fault.h"

#define EDGE_ATTACH_MS 2000 /* timeout of an inbox subscription request (attach), which is then retried */

/* Callback for the response to a pending request. The response is either an error (a fault) or of the expected type.
 * `saved` holds the data that the sender stored in edge_request.saved, and is valid only during the call. If the
 * callback returns false, the response is converted to a client event as usual. If the request times out or its router
 * goes down, the callback is not called and the client gets FAULT_UNAVAILABLE. */
typedef bool edge_on_response(const edge_ctx *ctx, const Mesh__Msg *response, mesh_slice saved);

typedef struct edge_read_series edge_read_series; /* edge/upstream/read_series.h */

struct edge_request {
    uint64_t corr; /* correlation ID; key in core->requests */
    edge_session *session;
    uint64_t client_id;
    uint64_t trace;
    uint64_t read_seq;                 /* the seq of a `read` request; 0 for other requests */
    Mesh__Msg__BodyCase response_type; /* expected type of a successful response */
    mesh_peer peer;
    uint32_t shard;  /* the shard that the request was sent to, for load shedding */
    uint64_t tenant; /* the account that load shedding charges */
    edge_login_step login_step;
    bool has_place; /* it uses a place that is reserved for that step */
    mesh_ms sent_at, deadline;
    edge_on_response *on_response; /* NULL: the response is converted to a client event */
    mesh_buf saved;                /* data for on_response */
    /* A copy of the encoded request, for sending it later. It is kept for a read, which may have to be repeated, and
     * for a request that is not sent yet. Otherwise it is empty. */
    mesh_buf packed;
    /* Number of steps that must finish before the request is sent: one for each attachment that is not yet marked as
     * in use, and one while the original of a forwarded message is being read. See edge/handler/handle_media.h. */
    unsigned n_unmarked;
    /* Not sent yet, because the attachments of this request or of an earlier one are still being marked as in use. */
    bool unsent;
    /* This read waits for the client's send queue to drain. While it waits, it is in the session's list of requests,
     * but not in the core's tables of requests in flight. */
    bool postponed;
    bool resumed;   /* a postponed read that is now in flight */
    bool uncharged; /* the response does not count towards the user's rate limit */
    /* If not NULL, the series gets the response in place of on_response. The request holds a reference to it. */
    edge_read_series *series;
    void (*release_series)(edge_read_series **series_p);
    bool unclaimed;   /* a read ahead that its series does not await yet; the client never learns of its failure */
    bool has_deposit; /* it was sent as a read ahead */
    TAILQ_ENTRY(edge_request) age;
    TAILQ_ENTRY(edge_request) of_session;
};

/* Sends msg to the router that owns key, and records the request. client_id is the ID of the client's request. It is 0
 * for the edge's own requests, which subscribe the session to its inbox or read the user's state.
 *
 * Returns NULL if the request is rejected, and sets *refused_p to the reason:
 * - FAULT_UNAVAILABLE: the router is down, msg is a write and the edge has just stalled (edge/session/stall.h), or too
 *   many attachments wait to be marked as in use (edge/media/media_marks.h).
 * - FAULT_UNSUPPORTED: msg needs a higher feature level than the cluster has (edge_pending_level_error).
 * - FAULT_BUSY: the shard is overloaded (edge/limit/load_shed.h). A running session's attach is exempt. Logins have
 *   a reserved share (edge/limit/login_share.h).
 *
 * Sending can be deferred. A read may be postponed (edge/upstream/backpressure.h). A message with attachments waits
 * until they are marked as in use (edge/handler/handle_media.h), and the session's later writes wait behind it. */
edge_request *edge_pending_send(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t client_id,
                                Mesh__Msg *msg, const char *key, Mesh__Msg__BodyCase answer, mesh_fault *refused_p);
/* Returns an error message if the session's msg needs a higher level than the ring has (mesh/msg/level.h). Otherwise,
 * or before the first ring, returns NULL. The text is in the turn's arena. */
const char *edge_pending_level_error(const mesh_turn *turn, const edge_core *core, const edge_session *s,
                                     const Mesh__Msg *msg);
/* Sends a read for its effect on the store's caches. The user pays for it, but it gets no response and may be lost. */
void edge_pending_prefetch(const mesh_turn *turn, edge_core *core, const edge_session *s, Mesh__Msg *msg,
                           const char *key);
Mesh__Msg *edge_pending_unpack(const mesh_turn *turn, const edge_request *r); /* decodes r->packed */
/* Sends the session's deferred requests in order. Stops at the first message whose attachments are not yet marked as in
 * use. */
void edge_pending_release(const mesh_turn *turn, edge_core *core, edge_session *s);
/* Postpones the read r, which was already sent, because the client's send queue is full. The response is dropped, and
 * the read is sent again later. */
void edge_pending_postpone(edge_core *core, edge_request *r);
/* Sends a postponed read. Returns false if its router is down. */
bool edge_pending_resume(const mesh_turn *turn, edge_core *core, edge_request *r);
edge_request *edge_pending_find(const edge_core *core, uint64_t corr);
bool edge_pending_is_attach(const edge_request *r);
/* Records the response time of r. Not called if the request was rejected as busy or unavailable. */
void edge_pending_served(const mesh_turn *turn, edge_core *core, const edge_request *r, const Mesh__Msg *response);
void edge_pending_log(const edge_request *r, const char *kind, uint32_t fault); /* logs the end of r's trace */
void edge_pending_remove(edge_core *core, edge_request *r);                     /* also frees r */
/* Removes all client requests of s. */
void edge_pending_cancel_all(edge_core *core, edge_session *s);
/* Returns a pending request that has timed out, or NULL if there is none. */
edge_request *edge_pending_expired(const edge_core *core, mesh_ms now);
mesh_ms edge_pending_next(const edge_core *core); /* the earliest deadline */

/* Returns the router that owns key, or MESH_NO_PEER if there is none or it is down. */
mesh_peer edge_pending_router(const edge_core *core, const char *key);
uint64_t edge_pending_corr(edge_core *core); /* returns a new correlation ID */
/* Sets the routing key, the hash ring version (epoch) and the trace ID of msg. Leaves its corr and ttl_ms unchanged. */
void edge_pending_stamp(edge_core *core, Mesh__Msg *msg, const char *key);

/* ---- for edge/upstream/backpressure.h ---- */
bool edge_pending_is_read(Mesh__Msg__BodyCase answer); /* whether this is the response type of a read */
bool edge_pending_must_wait(const edge_session *s);    /* whether a new read of s must be postponed */

#endif
