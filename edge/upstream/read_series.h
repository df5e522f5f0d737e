/* A read series is a client request that needs many consecutive store reads, such as a search of all chats.
 *
 * The handler awaits one read at a time, and keeps its state in the series' arena. To save round trips, it can also
 * *read ahead*: it sends reads that it expects to need, and later *claims* them in the same order. The handler sees a
 * response only after claiming it, so its results do not depend on the order in which responses arrive. The failure of
 * an unclaimed read never reaches the client.
 *
 * Each read ahead costs a deposit (edge_rate_user_deposit), which is refunded when its response arrives and can be
 * charged. A series is freed with the last of its pending reads. */
#ifndef EDGE_READ_SERIES_H
#define EDGE_READ_SERIES_H

#include "edge/upstream/pending.h"

#define EDGE_READ_AHEAD_MAX 40              /* unclaimed reads of a series */
#define EDGE_READ_AHEAD_BYTES (128u * 1024) /* their stored responses; a further one is dropped, and read again */
#define EDGE_READ_AHEAD_MS 500 /* an older one is read again, because its messages may have been edited or deleted */

typedef struct edge_read_series_type {
    /* Handles the awaited response, like an edge_on_response. It then awaits or claims one read, or responds. */
    bool (*on_response)(const edge_ctx *ctx, void *state, const Mesh__Msg *response);
    /* Charges for a response when it arrives, even if it is never claimed. NULL for the usual charge. */
    void (*charge)(const edge_ctx *ctx, const void *state, const Mesh__Msg *response);
    size_t state_size;
} edge_read_series_type;

/* The caller releases the result when it has sent the first read, or has failed to. */
edge_read_series *edge_read_series_new(const edge_read_series_type *type);
void edge_read_series_release(edge_read_series **series_p);   /* *series_p may be NULL */
void *edge_read_series_state(const edge_read_series *series); /* zeroed at first */
mesh_arena *edge_read_series_arena(const edge_read_series *series);
/* Returns a deep copy of a protobuf message in that arena, or NULL if it exceeds the limits of mesh/wire/wire.h. */
void *edge_read_series_copy(const edge_read_series *series, const void *message);

/* Awaits r, a read that the handler has just sent. */
void edge_read_series_await(edge_read_series *series, edge_request *r);
/* Awaits the oldest unclaimed read, if it has this key and response type. Returns false if it has not, or if it was
 * lost or is too old. The handler must then send the read itself. */
bool edge_read_series_claim(const edge_ctx *ctx, edge_read_series *series, const char *key, Mesh__Msg__BodyCase answer);
/* Sends a read ahead. Returns false if a limit of the series, the session, the user or the shard prevents it. */
bool edge_read_series_send_ahead(const edge_ctx *ctx, edge_read_series *series, Mesh__Msg *msg, const char *key,
                                 Mesh__Msg__BodyCase answer);
/* Returns the number of chats to read ahead, if `chats` finished ones have used `used` of a page's `limit`. It is how
 * many more are likely to fit, but grows only gradually, so that few reads are wasted when the page ends. */
size_t edge_read_series_depth(size_t chats, size_t used, size_t limit);

/* Handles the response to r, which is no longer pending. Returns a response that the handler has declined, or NULL. */
const Mesh__Msg *edge_read_series_take(const edge_ctx *ctx, const edge_request *r, const Mesh__Msg *response);

#endif
