/* Handler for `user.presence`. The edge queries the listed users in batches, one after another. The users of a batch
 * have the same router and the same shard. */
#include "edge/session/client_event.h"
#include "edge/session/core_state.h"
#include "edge/session/handlers.h"
#include "edge/upstream/pending.h"
#include "edge/upstream/upstream.h"

static edge_on_response on_step;

static void send_step(const edge_ctx *ctx, const Mesh__PresenceQuery *all)
{
    const mesh_ring *ring = ctx->core->ring;
    const char *first = all->rest[0];
    Mesh__PresenceQuery part = MESH__PRESENCE_QUERY__INIT;
    part.users = mesh_arena_alloc(ctx->turn->arena, all->n_rest * sizeof *part.users);
    part.rest = mesh_arena_alloc(ctx->turn->arena, all->n_rest * sizeof *part.rest);
    part.found = all->found;
    part.n_found = all->n_found;
    for (size_t i = 0; i < all->n_rest; i++) {
        char *user = all->rest[i];
        if (mesh_ring_shard_of(ring, user) == mesh_ring_shard_of(ring, first) &&
            mesh_ring_router_of(ring, user) == mesh_ring_router_of(ring, first)) {
            Mesh__PersonNow *now = part.users[part.n_users++] = mesh_arena_alloc(ctx->turn->arena, sizeof *now);
            mesh__person_now__init(now);
            now->user = user;
        } else {
            part.rest[part.n_rest++] = user;
        }
    }
    MESH_MSG(msg, PRESENCE_QUERY, presence_query, &part);
    msg.follow_up = all->n_found > 0;
    edge_request *r =
        (all->n_found == 0 ? edge_upstream : edge_upstream_send)(ctx, &msg, first, MESH__MSG__BODY_PRESENCE_QUERY);
    if (r != NULL) {
        r->on_response = on_step;
    }
}

static bool on_step(const edge_ctx *ctx, const Mesh__Msg *response, mesh_slice saved)
{
    (void)saved;
    if (response->body_case == MESH__MSG__BODY_FAULT) {
        return false;
    }
    const Mesh__PresenceQuery *query = response->presence_query;
    if (query->n_rest > 0) {
        send_step(ctx, query);
        return true;
    }
    Client__Presence presence = CLIENT__PRESENCE__INIT;
    presence.users = mesh_arena_alloc(ctx->turn->arena, (query->n_found + 1) * sizeof *presence.users);
    for (; presence.n_users < query->n_found; presence.n_users++) {
        const Mesh__PersonNow *from = query->found[presence.n_users];
        Client__PersonNow *now = presence.users[presence.n_users] = mesh_arena_alloc(ctx->turn->arena, sizeof *now);
        client__person_now__init(now);
        now->user = edge_client_event_bare(from->user);
        now->state = (Client__PresenceState)from->state;
        now->since_ms = from->since_ms;
        now->last_seen_ms = from->last_seen_ms;
        now->text = from->text;
        now->until_ms = from->until_ms;
    }
    Client__Event event = CLIENT__EVENT__INIT;
    event.body_case = CLIENT__EVENT__BODY_PRESENCE;
    event.presence = &presence;
    edge_ctx_reply(ctx, &event);
    return true;
}

void edge_presence_query_handle(const edge_ctx *ctx, const Client__UserPresence *ask)
{
    const char *error = ask->n_users == 0
                            ? "users: must not be empty"
                            : edge_field_check_users(ctx, "users", ask->users, ask->n_users, EDGE_PAGE_MAX);
    if (mesh_conf_int(ctx->core->conf, "cluster.presence") == 0) {
        edge_ctx_error(ctx, FAULT_UNSUPPORTED, "Presence queries require the setting cluster.presence = on.");
    } else if (error != NULL) {
        edge_upstream_invalid(ctx, error);
    } else {
        Mesh__PresenceQuery all = MESH__PRESENCE_QUERY__INIT;
        all.rest = mesh_arena_alloc(ctx->turn->arena, ask->n_users * sizeof *all.rest);
        for (; all.n_rest < ask->n_users; all.n_rest++) {
            all.rest[all.n_rest] = edge_upstream_qualify_user(ctx, ask->users[all.n_rest]);
        }
        send_step(ctx, &all);
    }
}
