/* edge/upstream/pending.h: the messages to routers that wait for an answer, and which session each is for. */
#ifndef EDGE_PENDING_H
#define EDGE_PENDING_H

#include "edge/session/ctx.h"
#include "mesh/fault.h"

#define EDGE_ATTACH_MS 2000 /* an attach without an answer is sent again */

/* Called with the response to a pending request, which is a fault or has the expected type. saved is the `saved` field
 * of the request, valid during the call. Returns false to have the response converted to a client event as usual.
 *
 * It is not called if the request times out or its router goes down; the client then gets FAULT_UNAVAILABLE. */
typedef bool edge_on_response(const edge_ctx *ctx, const Mesh__Msg *response, mesh_slice saved);

struct edge_request {
    uint64_t corr; /* key of the core's table */
    edge_session *session;
    uint64_t client_id;
    uint64_t trace;
    Mesh__Msg__BodyCase answer; /* the kind it must have, if it is not a fault */
    mesh_peer peer;
    uint32_t shard; /* of the key, when it was asked */
    mesh_ms asked, deadline;
    edge_on_response *on_response; /* NULL: the response is converted to a client event */
    mesh_buf saved;                /* data for on_response */
    mesh_buf kept;                 /* of a read, or while it is unsent: its packed message; else empty */
    unsigned named; /* edge/handler/handle_media.h: files that a message names, and that are not marked yet; and 1 for
                       asking which it has */
    bool unsent;    /* its files, or those of an earlier request, are marked first */
    bool postponed; /* a read that waits for its client (edge/upstream/backpressure.h): in no list but the session's */
    bool again;     /* a read that was postponed, and is sent now */
    bool uncharged; /* the response does not count towards the user's rate limit */
    TAILQ_ENTRY(edge_request) age;
    TAILQ_ENTRY(edge_request) of_session;
};

/* Send msg to the router that owns key and remember who asked; an attach has no client_id. NULL: nothing was sent, and
 * *refused_p says why: FAULT_UNAVAILABLE no such router is up, FAULT_BUSY the key's shard has too much to do
 * (edge/limit/load_shed.h); an attach is never refused for that. A read may have to wait
 * (edge/upstream/backpressure.h). So may a message that names files, until they are marked
 * (edge/handler/handle_media.h), and all but reads that come after it. */
edge_request *edge_pending_ask(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t client_id,
                               Mesh__Msg *msg, const char *key, Mesh__Msg__BodyCase answer, mesh_fault *refused_p);
Mesh__Msg *edge_pending_unpack(const mesh_turn *turn, const edge_request *r); /* r->kept */
/* Send those requests of s whose files are marked, up to the first with one that is not. */
void edge_pending_release(const mesh_turn *turn, edge_core *core, edge_session *s);
void edge_pending_postpone(edge_core *core, edge_request *r); /* a read: drop its answer, and send it again later */
/* Send a postponed read. False: no router is up, nothing was sent. */
bool edge_pending_again(const mesh_turn *turn, edge_core *core, edge_request *r);
edge_request *edge_pending_find(const edge_core *core, uint64_t corr);
bool edge_pending_is_attach(const edge_request *r);
void edge_pending_served(const mesh_turn *turn, edge_core *core, const edge_request *r); /* not only refused */
void edge_pending_log(const edge_request *r, const char *kind, uint32_t fault);          /* the end of r's trace */
void edge_pending_remove(edge_core *core, edge_request *r);                              /* and free it */
void edge_pending_forget(edge_core *core, edge_session *s);                              /* all of the client's */
edge_request *edge_pending_expired(const edge_core *core, mesh_ms now);                  /* NULL: none */
mesh_ms edge_pending_next(const edge_core *core);                                        /* the earliest deadline */

/* The router of key if it is in the ring and up, else MESH_NO_PEER. */
mesh_peer edge_pending_router(const edge_core *core, const char *key);
uint64_t edge_pending_corr(edge_core *core); /* a new one */
/* Fill in what every message carries; corr and ttl stay as they are. */
void edge_pending_stamp(edge_core *core, Mesh__Msg *msg, const char *key);

/* ---- for edge/upstream/backpressure.h ---- */
bool edge_pending_is_read(Mesh__Msg__BodyCase answer); /* does a read have this kind of answer? */
bool edge_pending_must_wait(const edge_session *s);    /* must a read of s wait now? */

#endif
