/* Keeps a list of open requests per session, and matches responses to them by ID. */
#include "edge/session/request_log.h"

#include <inttypes.h>
#include <stdlib.h>

#include "edge/auth/request_types.h"
#include "edge/common/metrics.h"
#include "edge/session/core_state.h"
#include "edge/session/log_limit.h"
#include "mesh/base/alloc.h"
#include "mesh/os/log.h"
#include "mesh/wire/fault.h"

enum { CHAT, TO, CLIENT_MSG_ID, FIELDS };

typedef struct edge_timed_request {
    TAILQ_ENTRY(edge_timed_request) link;
    uint64_t id;
    const char *type; /* edge_request_type.name; NULL for unparsed input */
    bool is_send;
    edge_wait wait;
    mesh_ms arrived_at, wait_from, waited[EDGE_WAITS];
    const char *fields[FIELDS]; /* those of a send, in `text`; otherwise NULL */
    char text[];
} edge_timed_request;

/* A single HTTP request has no ID, and its first event is its response. */
static bool is_single(const edge_session *s)
{
    return s->web != NULL && !s->web->long_poll;
}

static void drop(edge_session *s, edge_timed_request *r)
{
    TAILQ_REMOVE(&s->timed, r, link);
    s->n_timed--;
    free(r);
}

void edge_request_log_forget(edge_session *s)
{
    for (edge_timed_request *r = TAILQ_FIRST(&s->timed), *next; r != NULL; r = next) {
        next = TAILQ_NEXT(r, link);
        drop(s, r);
    }
}

/* ---- arrival ---- */

static void add(edge_session *s, edge_timed_request *r, uint64_t id, mesh_ms now)
{
    r->id = id;
    r->arrived_at = r->wait_from = now;
    TAILQ_INSERT_TAIL(&s->timed, r, link);
    if (++s->n_timed > EDGE_REQUEST_LOG_MAX) {
        drop(s, TAILQ_FIRST(&s->timed));
    }
}

/* The fields are not validated yet, so each is cut off once it is too long for an ID. */
static edge_timed_request *new_send(const Client__Send *send)
{
    const char *fields[FIELDS] = { [CHAT] = send->chat, [TO] = send->to, [CLIENT_MSG_ID] = send->client_msg_id };
    size_t sizes[FIELDS], total = 0;
    for (size_t i = 0; i < FIELDS; i++) {
        sizes[i] = strnlen(fields[i], MESH_USER_ID_MAX + 1);
        total += sizes[i] + 1;
    }
    edge_timed_request *r = mesh_alloc(sizeof *r + total);
    r->is_send = true;
    char *at = r->text;
    for (size_t i = 0; i < FIELDS; i++) {
        r->fields[i] = memcpy(at, fields[i], sizes[i]);
        at += sizes[i] + 1;
    }
    return r;
}

void edge_request_log_begin(edge_session *s, const Client__Request *request, mesh_ms now)
{
    const edge_request_type *type = edge_request_types_get(request->body_case);
    const bool is_send = request->body_case == CLIENT__REQUEST__BODY_SEND;
    if ((request->id == 0 && !is_send) || type->request_class == EDGE_REQUEST_CONNECTION ||
        (type->flags & (EDGE_REQUEST_PUBLIC | EDGE_REQUEST_UNTIMED)) != 0) {
        return;
    }
    if (is_single(s) && s->n_timed > 0) {
        if (TAILQ_FIRST(&s->timed)->type != NULL) {
            return;
        }
        edge_request_log_forget(s);
    }
    edge_timed_request *r = is_send ? new_send(request->send) : mesh_alloc(sizeof *r);
    r->type = type->name;
    add(s, r, request->id, now);
}

void edge_request_log_begin_unparsed(edge_session *s, uint64_t id, mesh_ms now)
{
    edge_timed_request *r = mesh_alloc(sizeof *r);
    r->is_send = true;
    add(s, r, id, now);
}

/* ---- waiting ---- */

static void set_wait(edge_timed_request *r, edge_wait wait, mesh_ms now)
{
    r->waited[r->wait] += now - r->wait_from;
    r->wait = wait;
    r->wait_from = now;
}

void edge_request_log_wait(edge_session *s, uint64_t id, edge_wait wait, mesh_ms now)
{
    edge_timed_request *r = TAILQ_LAST(&s->timed, edge_timed_list); /* usually the request has just arrived */
    while (r != NULL && r->id != id && !is_single(s)) {
        r = TAILQ_PREV(r, edge_timed_list, link);
    }
    if (r != NULL) {
        set_wait(r, wait, now);
    }
}

/* ---- response ---- */

/* An invalid ID is omitted, because it may be text that a client has put in the wrong field. */
static const char *id_of(const edge_timed_request *r, size_t field)
{
    const char *id = r->fields[field];
    return id == NULL || mesh_id_user_valid(id) ? id : "";
}

static void log_rejected(edge_core *core, const edge_session *s, const edge_timed_request *r,
                         const Client__Error *error, mesh_ms now)
{
    if (!edge_log_limit_take(core->log_limit, s->user, error->name, now)) {
        return;
    }
    /* The moderation webhook's reason may quote the message. */
    const char *reason = error->code == FAULT_REFUSED ? mesh_fault_get(FAULT_REFUSED)->message : error->message;
    mesh_log(MESH_INFO, "send_rejected",
             "user=%s device=%s chat=%s to=%s client_msg_id=%s error=%s reason=%s session=%016" PRIx64, s->user,
             s->device, id_of(r, CHAT), id_of(r, TO), id_of(r, CLIENT_MSG_ID), error->name, reason, s->id);
}

static void log_slow(edge_core *core, const edge_session *s, edge_timed_request *r, const char *result, mesh_ms now)
{
    /* A user's slow reads must not hide a slow send. */
    if (!edge_log_limit_take(core->log_limit, s->user, r->is_send ? "slow_send" : "slow", now)) {
        return;
    }
    set_wait(r, EDGE_WAIT_OTHER, now);
    mesh_log(MESH_INFO, "request_slow",
             "user=%s device=%s chat=%s to=%s client_msg_id=%s type=%s result=%s ms=%" PRId64 " moderation_ms=%" PRId64
             " cluster_ms=%" PRId64 " session=%016" PRIx64,
             s->user, s->device, id_of(r, CHAT), id_of(r, TO), id_of(r, CLIENT_MSG_ID), r->type, result,
             now - r->arrived_at, r->waited[EDGE_WAIT_MODERATION], r->waited[EDGE_WAIT_CLUSTER], s->id);
}

/* A request that was not served counts only if it was slow. Otherwise, fast rejections would hide an overload. */
static void record(edge_core *core, const edge_session *s, edge_timed_request *r, const char *result, bool is_served,
                   mesh_ms now)
{
    const mesh_ms took = now > r->arrived_at ? now - r->arrived_at : 0;
    const bool is_slow = took > EDGE_REQUEST_LOG_SLOW_MS;
    if (s->user == NULL || r->type == NULL) {
        return;
    }
    if (is_served || is_slow) {
        edge_metrics_record_duration(core->stats, took);
    }
    if (is_slow) {
        log_slow(core, s, r, result, now);
    }
}

static bool is_temporary(uint32_t fault)
{
    return fault == FAULT_BUSY || fault == FAULT_UNAVAILABLE || fault == FAULT_RATE_LIMITED;
}

void edge_request_log_end(edge_core *core, edge_session *s, const Client__Event *event, mesh_ms now)
{
    const Client__Error *error = event->body_case == CLIENT__EVENT__BODY_ERROR ? event->error : NULL;
    if (event->id == 0 && error == NULL && !is_single(s)) {
        return;
    }
    edge_timed_request *r = TAILQ_FIRST(&s->timed);
    while (r != NULL && r->id != event->id && !is_single(s)) {
        r = TAILQ_NEXT(r, link);
    }
    if (r == NULL) {
        return;
    }
    if (error == NULL) {
        record(core, s, r, "ok", true, now);
    } else {
        if (r->is_send && s->user != NULL) {
            log_rejected(core, s, r, error, now);
        }
        record(core, s, r, error->name, !is_temporary(error->code), now);
    }
    drop(s, r);
}

void edge_request_log_abandon(edge_core *core, edge_session *s, mesh_ms now)
{
    for (edge_timed_request *r = TAILQ_FIRST(&s->timed); r != NULL; r = TAILQ_NEXT(r, link)) {
        record(core, s, r, "abandoned", false, now);
    }
    edge_request_log_forget(s);
}
