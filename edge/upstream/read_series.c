/* The state of a read series, and the queue of its unclaimed reads. */
#include "edge/upstream/read_series.h"

#include <stdlib.h>
#include <string.h>

#include "edge/limit/load_shed.h"
#include "edge/limit/rate_user.h"
#include "edge/session/core_state.h"
#include "mesh/base/alloc.h"
#include "mesh/base/num.h"

#define DEPTH_PER_CHAT 4 /* each finished chat allows reading this many ahead */

typedef struct unclaimed_read {
    uint64_t corr;
    const char *key;
    Mesh__Msg__BodyCase response_type;
    mesh_buf response; /* encoded; empty until it arrives */
    mesh_ms arrived_at;
} unclaimed_read;

struct edge_read_series {
    const edge_read_series_type *type;
    unsigned references;
    mesh_arena *arena;
    void *state;
    unclaimed_read unclaimed[EDGE_READ_AHEAD_MAX]; /* a circular queue */
    size_t first, n_unclaimed;
    size_t stored_bytes; /* of their responses */
    mesh_buf claimed;    /* a stored response that the handler gets next */
};

static unclaimed_read *unclaimed_at(edge_read_series *series, size_t i)
{
    return &series->unclaimed[(series->first + i) % EDGE_READ_AHEAD_MAX];
}

edge_read_series *edge_read_series_new(const edge_read_series_type *type)
{
    edge_read_series *series = mesh_alloc(sizeof *series);
    series->type = type;
    series->references = 1;
    series->arena = mesh_arena_new();
    series->state = mesh_arena_alloc(series->arena, type->state_size);
    return series;
}

void edge_read_series_release(edge_read_series **series_p)
{
    edge_read_series *series = *series_p;
    *series_p = NULL;
    if (series == NULL || --series->references > 0) {
        return;
    }
    for (size_t i = 0; i < series->n_unclaimed; i++) {
        mesh_buf_fini(&unclaimed_at(series, i)->response);
    }
    mesh_arena_destroy(&series->arena);
    free(series);
}

void *edge_read_series_state(const edge_read_series *series)
{
    return series->state;
}

mesh_arena *edge_read_series_arena(const edge_read_series *series)
{
    return series->arena;
}

/* Decodes `packed` into the arena, and frees it. Returns NULL if it exceeds the codec's limits. */
static void *decode(const ProtobufCMessageDescriptor *descriptor, mesh_buf *packed, mesh_arena *arena)
{
    ProtobufCMessage *message;
    const mesh_err err = mesh_wire_unpack(descriptor, mesh_buf_slice(packed), arena, &message);
    mesh_buf_fini(packed);
    return err == MESH_OK ? message : NULL;
}

void *edge_read_series_copy(const edge_read_series *series, const void *message)
{
    mesh_buf packed = { 0 };
    mesh_wire_pack(message, &packed);
    return decode(((const ProtobufCMessage *)message)->descriptor, &packed, series->arena);
}

void edge_read_series_await(edge_read_series *series, edge_request *r)
{
    series->references++;
    r->series = series;
    r->release_series = edge_read_series_release;
    r->uncharged = series->type->charge != NULL;
}

bool edge_read_series_claim(const edge_ctx *ctx, edge_read_series *series, const char *key, Mesh__Msg__BodyCase answer)
{
    const unclaimed_read read = *unclaimed_at(series, 0);
    if (series->n_unclaimed == 0 || read.response_type != answer || strcmp(read.key, key) != 0) {
        return false;
    }
    series->first++;
    series->n_unclaimed--;
    series->stored_bytes -= read.response.size;
    series->claimed = read.response;
    if (ctx->turn->now.mono - read.arrived_at > EDGE_READ_AHEAD_MS) {
        mesh_buf_fini(&series->claimed);
    }
    edge_request *r = edge_pending_find(ctx->core, read.corr);
    if (r != NULL) {
        r->unclaimed = false;
    }
    return r != NULL || series->claimed.size > 0;
}

/* Half of the session's requests remain for its client. A read ahead is never postponed. */
static bool has_room(const edge_read_series *series, const edge_session *s)
{
    return series->n_unclaimed < EDGE_READ_AHEAD_MAX && s->n_requests + s->n_held < EDGE_REQUESTS_MAX / 2 &&
           !edge_pending_must_wait(s);
}

bool edge_read_series_send_ahead(const edge_ctx *ctx, edge_read_series *series, Mesh__Msg *msg, const char *key,
                                 Mesh__Msg__BodyCase answer)
{
    const uint32_t shard = mesh_ring_shard_of(ctx->core->ring, key);
    if (edge_load_shed_is_slow(ctx->core->load_shed, shard, ctx->turn->now.mono)) {
        return false; /* its few places are for requests that are certainly needed */
    }
    if (!has_room(series, ctx->session) || !edge_rate_user_deposit(ctx->turn, ctx->core, ctx->session)) {
        return false;
    }
    mesh_fault refused;
    edge_request *r = edge_pending_send(ctx->turn, ctx->core, ctx->session, ctx->id, msg, key, answer, &refused);
    if (r == NULL) {
        edge_rate_user_refund(ctx->turn, ctx->core, ctx->session);
        return false;
    }
    edge_read_series_await(series, r);
    r->unclaimed = r->has_deposit = true;
    *unclaimed_at(series, series->n_unclaimed++) =
        (unclaimed_read){ .corr = r->corr, .key = mesh_arena_strdup(series->arena, key), .response_type = answer };
    return true;
}

size_t edge_read_series_depth(size_t chats, size_t used, size_t limit)
{
    const size_t left = limit - mesh_min(used, limit);
    return mesh_min(chats * left / mesh_max(used, 1), chats * DEPTH_PER_CHAT);
}

static void store_response(edge_read_series *series, uint64_t corr, const Mesh__Msg *response, mesh_ms now)
{
    const size_t size = mesh_wire_size(response);
    if (series->stored_bytes + size > EDGE_READ_AHEAD_BYTES) {
        return;
    }
    for (size_t i = 0; i < series->n_unclaimed; i++) {
        unclaimed_read *read = unclaimed_at(series, i);
        if (read->corr == corr) {
            mesh_wire_pack(response, &read->response);
            read->arrived_at = now;
            series->stored_bytes += size;
            return;
        }
    }
}

const Mesh__Msg *edge_read_series_take(const edge_ctx *ctx, const edge_request *r, const Mesh__Msg *response)
{
    edge_read_series *series = r->series;
    if (r->has_deposit) {
        edge_rate_user_refund(ctx->turn, ctx->core, ctx->session);
    }
    if (series->type->charge != NULL) {
        series->type->charge(ctx, series->state, response);
    }
    if (r->unclaimed) {
        store_response(series, r->corr, response, ctx->turn->now.mono);
        return NULL;
    }
    while (series->type->on_response(ctx, series->state, response)) {
        if (series->claimed.size == 0) {
            return NULL;
        }
        response = decode(&mesh__msg__descriptor, &series->claimed, ctx->turn->arena);
        if (response == NULL) {
            edge_ctx_error(ctx, FAULT_UNAVAILABLE, NULL);
            return NULL;
        }
    }
    return response;
}
