/* Sends a request to the leader of its shard and retries it until the shard responds.
 *
 * A request is retried, with its remaining TTL, when
 * - the store rejects it with NOT_LEADER (retried after the shard's backoff, see router/state/leaders.h) or with
 *   UNAVAILABLE (retried after the delay that the store specifies);
 * - the store is fetching a cold block for it (for at most ROUTER_COLD_WAIT_MS);
 * - the link to the store goes down;
 * - another store becomes leader;
 * - the same store becomes leader again in a later term, which means that it has lost its pending requests;
 * - the store sends no response of any kind for ROUTER_TRY_MS.
 * A store that is merely slow gets no duplicates, which would only add to its load. Retries end only at the request's
 * deadline.
 *
 * All requests are idempotent at the store, so retries are safe. Each try has its own correlation ID, and only the
 * response to the latest try counts, because a store may reject an earlier try and accept a later one.
 *
 * A try can be delayed in a link while its store loses and regains leadership. Meanwhile another leader may have
 * executed a retry of the request, and newer requests after it, so the delayed try must not run. Each try therefore
 * carries the Raft term that it is meant for, and a leader in a later term rejects it. */
#include "router/upstream/retry.h"

#include <inttypes.h>

#include "mesh/os/log.h"

/* Gives the request a new correlation ID for its next try. If a session refers to the request by its old ID, updates
 * that reference too. */
static void rename_request(router_core *core, router_request *req)
{
    router_session *s = router_registry_find(core->registry, req->session);
    uint64_t old = req->corr;
    router_requests_new_corr(core->requests, req);
    if (s && s->attach_corr == old) {
        s->attach_corr = req->corr;
    }
    if (s && s->pull_corr == old) {
        s->pull_corr = req->corr;
    }
}

static void send_now(const mesh_turn *turn, router_core *core, router_request *req, mesh_peer store)
{
    mesh_ms left = mesh_later(req->deadline - turn->now.mono, 1);
    if (req->to != MESH_NO_PEER) {
        mesh_stats_add(core->stats, ROUTER_STAT_RESENT, 1);
        rename_request(core, req);
        if (req->trace != 0) {
            mesh_log(MESH_DEBUG, "resent", "trace=%016" PRIx64 " to=%s left_ms=%" PRId64, req->trace,
                     mesh_conf_node(core->conf, store)->name, left);
        }
    }
    req->to = store;
    mesh_out_put_kept(turn->out, store, req->corr, (uint32_t)left, router_leaders_term(core->leaders, req->shard),
                      (mesh_slice){ req->packed, req->packed_size });
    router_requests_move(core->requests, req, ROUTER_TRIED, turn->now.mono + ROUTER_TRY_MS);
}

static uint32_t shard_now(const router_core *core, const router_request *req)
{
    return req->bound ? req->shard : mesh_ring_shard(core->ring, req->slot);
}

void router_retry_send(const mesh_turn *turn, router_core *core, router_request *req)
{
    req->shard = shard_now(core, req); /* the slot may have moved since the last try */
    mesh_peer store = router_leaders_target(core->leaders, req->shard);
    mesh_ms ready_at = router_leaders_ready_at(core->leaders, req->shard);
    if (store == MESH_NO_PEER) {
        router_requests_move(core->requests, req, ROUTER_PARKED, MESH_NEVER);
    } else if (ready_at > turn->now.mono) {
        router_requests_move(core->requests, req, ROUTER_PAUSED, ready_at);
    } else {
        send_now(turn, core, req, store);
    }
}

/* ---- selecting the requests that an event affects ---- */

typedef bool match(const router_core *core, const router_request *req, mesh_peer store);

static bool is_asked_of(const router_core *core, const router_request *req, mesh_peer store)
{
    (void)core;
    return req->to == store;
}

static bool is_of_shard(const router_core *core, const router_request *req, mesh_peer store)
{
    return req->shard == mesh_conf_node(core->conf, store)->shard;
}

static bool is_asked_of_another(const router_core *core, const router_request *req, mesh_peer store)
{
    return is_of_shard(core, req, store) && !is_asked_of(core, req, store);
}

static bool has_moved(const router_core *core, const router_request *req, mesh_peer store)
{
    (void)store;
    return shard_now(core, req) != req->shard;
}

/* Sends, in list order, each request in `list` for which `matches` returns true. The requests are collected first,
 * because sending a request moves it to another list. */
static void send_all(const mesh_turn *turn, router_core *core, router_request_list list, match *matches,
                     mesh_peer store)
{
    size_t n = 0;
    router_request **picked =
        mesh_arena_alloc_uninit(turn->arena, (router_requests_count(core->requests) + 1) * sizeof(router_request *));
    for (router_request *req = router_requests_first(core->requests, list); req; req = req->next) {
        if (matches(core, req, store)) {
            picked[n++] = req;
        }
    }
    for (size_t i = 0; i < n; i++) {
        router_retry_send(turn, core, picked[i]);
    }
}

/* ---- events ---- */

void router_retry_refused(const mesh_turn *turn, router_core *core, mesh_peer store, router_request *req,
                          const Mesh__Fault *fault)
{
    if (fault->code == FAULT_NOT_LEADER) {
        router_leaders_refused(core->leaders, store, mesh_conf_find(core->conf, fault->leader), turn->now);
    }
    if (!req || req->list != ROUTER_TRIED || req->to != store) {
        return; /* Nothing to retry: the request has completed, or this rejection is for an earlier try. */
    }
    if (fault->code == FAULT_NOT_LEADER) {
        router_retry_send(turn, core, req);
        return;
    }
    mesh_ms after = mesh_later(mesh_earlier(fault->after_ms, ROUTER_TRY_MS), ROUTER_BACKOFF_MIN_MS);
    router_requests_move(core->requests, req, ROUTER_PAUSED, turn->now.mono + after);
}

bool router_retry_cold(const mesh_turn *turn, router_core *core, router_request *req, const Mesh__Fault *fault)
{
    mesh_ms now = turn->now.mono;
    req->cold_until = req->cold_until != 0 ? req->cold_until : now + ROUTER_COLD_WAIT_MS;
    /* The delay doubles, because a directory responds much sooner than a remote bucket. */
    mesh_ms waited = now + ROUTER_COLD_WAIT_MS - req->cold_until;
    mesh_ms due = now + mesh_later(mesh_earlier(waited, ROUTER_COLD_RETRY_MAX_MS), ROUTER_COLD_RETRY_MIN_MS);
    if (due > req->cold_until || strcmp(fault->detail, FAULT_DETAIL_COLD) == 0) {
        return false;
    }
    router_requests_move(core->requests, req, ROUTER_PAUSED, due);
    return true;
}

void router_retry_ring(const mesh_turn *turn, router_core *core)
{
    for (int list = 0; list < ROUTER_REQUEST_LISTS; list++) {
        send_all(turn, core, (router_request_list)list, has_moved, MESH_NO_PEER);
    }
}

void router_retry_up(const mesh_turn *turn, router_core *core, mesh_peer store)
{
    router_leaders_up(core->leaders, store);
    send_all(turn, core, ROUTER_PARKED, is_of_shard, store);
}

void router_retry_down(const mesh_turn *turn, router_core *core, mesh_peer store)
{
    router_leaders_down(core->leaders, store, turn->now);
    send_all(turn, core, ROUTER_TRIED, is_asked_of, store);
}

mesh_err router_retry_leading(const mesh_turn *turn, router_core *core, mesh_peer store, uint64_t term)
{
    bool later_term = term > router_leaders_term(core->leaders, mesh_conf_node(core->conf, store)->shard);
    mesh_err err = router_leaders_leading(core->leaders, store, term);
    if (err == MESH_OK) {
        send_all(turn, core, ROUTER_TRIED, later_term ? is_of_shard : is_asked_of_another, store);
        send_all(turn, core, ROUTER_PAUSED, is_of_shard, store);
    }
    return err;
}

/* ---- timers ---- */

/* Handles a request that has had no response for ROUTER_TRY_MS. If the store responded to other requests meanwhile, it
 * is only slow, and the router keeps waiting. */
static void check_silence(const mesh_turn *turn, router_core *core, router_request *req)
{
    if (core->last_reply_at[req->to] <= req->due - ROUTER_TRY_MS) {
        router_leaders_unresponsive(core->leaders, req->to, turn->now);
    }
    if (router_leaders_target(core->leaders, req->shard) == req->to) {
        router_requests_move(core->requests, req, ROUTER_TRIED, turn->now.mono + ROUTER_TRY_MS);
    } else {
        router_retry_send(turn, core, req);
    }
}

static router_request *first_due(const router_core *core, router_request_list list, mesh_ms now)
{
    router_request *req = router_requests_first(core->requests, list);
    return req && req->due <= now ? req : NULL;
}

static mesh_ms next_due(const router_core *core, router_request_list list)
{
    const router_request *req = router_requests_first(core->requests, list);
    return req ? req->due : MESH_NEVER;
}

mesh_ms router_retry_turn(const mesh_turn *turn, router_core *core)
{
    router_request *req;
    while ((req = first_due(core, ROUTER_TRIED, turn->now.mono))) {
        check_silence(turn, core, req);
    }
    while ((req = first_due(core, ROUTER_PAUSED, turn->now.mono))) {
        router_retry_send(turn, core, req);
    }
    return mesh_earlier(next_due(core, ROUTER_TRIED), next_due(core, ROUTER_PAUSED));
}
