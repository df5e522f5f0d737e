/* The table of pending mesh requests. edge/core/response.c removes a request when its response arrives, it times out,
 * or its router goes down. */
#include "edge/upstream/pending.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "edge/common/metrics.h"
#include "edge/limit/load_shed.h"
#include "edge/limit/rate_user.h"
#include "edge/session/core_state.h"
#include "edge/session/http_types.h"
#include "edge/session/request_log.h"
#include "edge/session/stall.h"
#include "edge/upstream/attachments.h"
#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/fairness/suspects.h"
#include "mesh/msg/forward_source.h"
#include "mesh/msg/level.h"
#include "mesh/os/log.h"
#include "mesh/version.h"

bool edge_pending_is_read(Mesh__Msg__BodyCase answer)
{
    return answer == MESH__MSG__BODY_PAGE || answer == MESH__MSG__BODY_CHAT_LIST ||
           answer == MESH__MSG__BODY_MEMBER_LIST || answer == MESH__MSG__BODY_WHO_LIST ||
           answer == MESH__MSG__BODY_BLOCK_LIST || answer == MESH__MSG__BODY_CONTACT_LIST ||
           answer == MESH__MSG__BODY_UNREAD_TOTALS || answer == MESH__MSG__BODY_DIRECTORY_SCAN ||
           answer == MESH__MSG__BODY_PRESENCE_QUERY || answer == MESH__MSG__BODY_PUSH_TOLD ||
           answer == MESH__MSG__BODY_CARDS || answer == MESH__MSG__BODY_STATE_PAGE ||
           answer == MESH__MSG__BODY_BAN_LIST || answer == MESH__MSG__BODY_KEYS_PAGE ||
           answer == MESH__MSG__BODY_THREAD_LIST || answer == MESH__MSG__BODY_CHAT_RECORDS ||
           answer == MESH__MSG__BODY_DEVICE_LIST;
}

bool edge_pending_must_wait(const edge_session *s)
{
    return edge_sendq_size(&s->queue) > EDGE_SENDQ_MAX || s->n_postponed > 0;
}

mesh_peer edge_pending_router(const edge_core *core, const char *key)
{
    mesh_peer peer = mesh_ring_router_of(core->ring, key);
    return peer != MESH_NO_PEER && core->up[peer] ? peer : MESH_NO_PEER;
}

uint64_t edge_pending_corr(edge_core *core)
{
    core->last_corr += core->last_corr == UINT64_MAX ? 2 : 1; /* skips 0 when the counter wraps */
    return core->last_corr;
}

void edge_pending_stamp(edge_core *core, Mesh__Msg *msg, const char *key)
{
    msg->key = (char *)(uintptr_t)key;
    msg->epoch = mesh_ring_epoch(core->ring);
    msg->trace = mesh_rand_next(&core->rand);
}

bool edge_pending_is_attach(const edge_request *r)
{
    return r->response_type == MESH__MSG__BODY_ATTACHED;
}

static void count_waiting(edge_core *core, bool more)
{
    uint64_t n = mesh_stats_get(core->stats, EDGE_METRIC_WAITING);
    mesh_stats_set(core->stats, EDGE_METRIC_WAITING, more ? n + 1 : n - 1);
}

static mesh_ms ttl_of(const edge_core *core, const edge_request *r)
{
    return edge_pending_is_attach(r) ? EDGE_ATTACH_MS : core->ttl_ms;
}

/* Assigns r a new correlation ID and starts its timeout. */
static void start_waiting(const mesh_turn *turn, edge_core *core, edge_request *r)
{
    r->corr = edge_pending_corr(core);
    r->sent_at = turn->now.mono;
    r->deadline = turn->now.mono + ttl_of(core, r);
    mesh_table_put(core->requests, mesh_table_u64(&r->corr), r);
    if (edge_pending_is_attach(r)) {
        TAILQ_INSERT_TAIL(&core->attaching, r, age);
    } else {
        TAILQ_INSERT_TAIL(&core->waiting, r, age);
        count_waiting(core, true);
        mesh_stats_add(core->stats, EDGE_METRIC_REQUESTS, 1);
    }
}

/* Builds the description of the session's API key that is sent to the store with each request. Returns NULL if the
 * session has a user token. */
static Mesh__ApiKey *api_key_of(const mesh_turn *turn, const edge_session *s, const Mesh__Msg *msg)
{
    if (s->key_user == NULL) {
        return NULL;
    }
    Mesh__ApiKey *key = mesh_arena_alloc(turn->arena, sizeof *key);
    mesh__api_key__init(key);
    key->user = s->key_user;
    key->admin = (s->rights & EDGE_RIGHT_ADMIN) != 0;
    key->as_name = s->web->as_name || msg->body_case == MESH__MSG__BODY_SEND_MANY;
    return key;
}

static void put_credential(const mesh_turn *turn, const edge_session *s, Mesh__Msg *msg)
{
    msg->api_key = api_key_of(turn, s, msg);
    msg->guest = s->guest;
}

const char *edge_pending_level_error(const mesh_turn *turn, const edge_core *core, const edge_session *s,
                                     const Mesh__Msg *msg)
{
    const uint32_t level = mesh_ring_level(core->ring);
    if (level >= STORE_GROUP_LEVEL || mesh_ring_epoch(core->ring) == 0) {
        return NULL;
    }
    Mesh__Msg whole = *msg;
    put_credential(turn, s, &whole);
    const mesh_level_rule *rule = mesh_level_unmet(&whole, level);
    if (rule == NULL) {
        return NULL;
    }
    char error[200];
    (void)snprintf(error, sizeof error, MESH_LEVEL_ERROR, rule->feature);
    return mesh_arena_strdup(turn->arena, error);
}

static void stamp_for(const mesh_turn *turn, edge_core *core, const edge_session *s, Mesh__Msg *msg, const char *key)
{
    put_credential(turn, s, msg);
    edge_pending_stamp(core, msg, key);
    msg->payer = edge_rate_user_payer(turn, core, s, msg);
}

void edge_pending_prefetch(const mesh_turn *turn, edge_core *core, const edge_session *s, Mesh__Msg *msg,
                           const char *key)
{
    const mesh_peer peer = edge_pending_router(core, key);
    if (peer != MESH_NO_PEER && edge_pending_level_error(turn, core, s, msg) == NULL) {
        msg->ttl_ms = (uint32_t)core->ttl_ms;
        stamp_for(turn, core, s, msg, key);
        mesh_out_put(turn->out, peer, msg);
    }
}

static void put(const mesh_turn *turn, edge_core *core, edge_request *r, Mesh__Msg *msg, const char *key)
{
    msg->corr = r->corr;
    msg->ttl_ms = (uint32_t)ttl_of(core, r);
    stamp_for(turn, core, r->session, msg, key);
    r->trace = msg->trace;
    edge_request_log_wait(r->session, r->client_id, EDGE_WAIT_CLUSTER, turn->now.mono);
    mesh_log(MESH_DEBUG, "request", "trace=%016" PRIx64 " type=%s session=%016" PRIx64 " user=%s key=%s to=%s",
             r->trace, mesh_msg_kind_name(msg), r->session->id, r->session->user, key,
             mesh_conf_node(core->conf, r->peer)->name);
    mesh_out_put(turn->out, r->peer, msg);
}

Mesh__Msg *edge_pending_unpack(const mesh_turn *turn, const edge_request *r)
{
    ProtobufCMessage *message = NULL;
    mesh_err err = mesh_wire_unpack(&mesh__msg__descriptor, mesh_buf_slice(&r->packed), turn->arena, &message);
    assert(err == MESH_OK);
    return (Mesh__Msg *)message;
}

void edge_pending_release(const mesh_turn *turn, edge_core *core, edge_session *s)
{
    for (edge_request *r = TAILQ_FIRST(&s->requests); r != NULL && s->n_unsent > 0; r = TAILQ_NEXT(r, of_session)) {
        if (!r->unsent) {
            continue;
        }
        /* Stop if r still waits for attachments to be marked. Also stop if r timed out while the edge was stalled,
         * because edge_response_expire is about to fail it. */
        if (r->n_unmarked > 0 || (r->deadline <= turn->now.mono && edge_stall_is_recent(core, turn->now.mono))) {
            return;
        }
        Mesh__Msg *msg = edge_pending_unpack(turn, r);
        r->unsent = false;
        s->n_unsent--;
        edge_load_shed_add(core->load_shed, r->shard, r->tenant, turn->now.mono);
        mesh_buf_fini(&r->packed);
        r->sent_at = turn->now.mono; /* restart the timeout */
        r->deadline = turn->now.mono + core->ttl_ms;
        TAILQ_REMOVE(&core->waiting, r, age);
        TAILQ_INSERT_TAIL(&core->waiting, r, age);
        put(turn, core, r, msg, msg->key);
    }
}

/* Stops counting r as in flight to its shard. */
static void release_load(edge_core *core, edge_request *r)
{
    if (r->has_place) {
        r->has_place = false;
        edge_login_share_release(core, r->session, r->shard, r->login_step);
    } else {
        edge_load_shed_close(core->load_shed, r->shard, r->tenant);
    }
}

/* A request that waits for the file storage is no load on its shard. If it counted as such, a slow bucket would make
 * the edge shed the requests of all users. */
static void set_unsent(edge_core *core, edge_request *r)
{
    r->unsent = true;
    r->session->n_unsent++;
    release_load(core, r);
}

static void set_postponed(edge_core *core, edge_request *r)
{
    r->postponed = true;
    r->session->n_postponed++;
    mesh_stats_add(core->stats, EDGE_METRIC_POSTPONED, 1);
}

/* The request r forwards a message. This fetches the original from the store to find its attachments. r itself is sent
 * later, once those files are marked as in use. */
static void read_forward_source(const mesh_turn *turn, edge_core *core, edge_request *r, const Mesh__Send *send)
{
    Mesh__History history = mesh_forward_source_query(send);
    MESH_MSG(msg, HISTORY, history, &history);
    put(turn, core, r, &msg, history.chat);
}

/* Inbox subscriptions (attaches) do not count toward the limit. That of a running session is never rejected, because
 * the session can do nothing without one. */
static bool admit_attach(const mesh_turn *turn, edge_core *core, const edge_request *r, Mesh__Msg *msg)
{
    const bool is_shed =
        msg->attach->fresh && !edge_load_shed_admits_login(core->load_shed, r->shard, r->tenant, turn->now.mono);
    if (is_shed) {
        edge_login_share_join(core, r->session, turn->now.mono);
    }
    const bool has_place = edge_login_share_has_place(r->session);
    msg->follow_up = has_place; /* lets it use the store's share */
    return has_place || !is_shed;
}

/* Returns false if load shedding rejects the request. */
static bool admit(const mesh_turn *turn, edge_core *core, edge_request *r, Mesh__Msg *msg)
{
    if (edge_pending_is_attach(r)) {
        return admit_attach(turn, core, r, msg);
    }
    const bool is_list = msg->body_case == MESH__MSG__BODY_CHATS && !msg->follow_up;
    const bool is_shed = !edge_load_shed_open(core->load_shed, r->shard, r->tenant, is_list, turn->now.mono);
    r->has_place = edge_login_share_take(core, r->session, r->shard, r->login_step, is_shed);
    if (!r->has_place) {
        return !is_shed;
    }
    if (!is_shed) {
        edge_load_shed_close(core->load_shed, r->shard, r->tenant); /* a place is outside the limit */
    }
    if (is_list) {
        msg->follow_up = true; /* the store has admitted the login, and must not reject its list */
    }
    return true;
}

edge_request *edge_pending_send(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t client_id,
                                Mesh__Msg *msg, const char *key, Mesh__Msg__BodyCase answer, mesh_fault *refused_p)
{
    if (edge_pending_level_error(turn, core, s, msg) != NULL) {
        *refused_p = FAULT_UNSUPPORTED;
        return NULL;
    }
    mesh_peer peer = edge_pending_router(core, key);
    bool is_read = edge_pending_is_read(answer);
    bool waits = is_read && edge_pending_must_wait(s);
    bool is_write = !is_read && answer != MESH__MSG__BODY_ATTACHED;
    if (is_write && edge_stall_is_recent(core, turn->now.mono)) {
        *refused_p = FAULT_UNAVAILABLE;
        return NULL;
    }
    /* Writes must be sent in order, so a write waits if an earlier write of this session has not been sent yet. */
    bool is_behind = is_write && s->n_unsent > 0;
    const Mesh__Forwarded *copied = edge_attachments_forward_source(core, msg);
    if (copied != NULL) {
        peer = peer != MESH_NO_PEER ? edge_pending_router(core, copied->chat) : peer;
    }
    if (peer == MESH_NO_PEER) {
        *refused_p = FAULT_UNAVAILABLE;
        return NULL;
    }
    edge_request *r = mesh_alloc(sizeof *r);
    r->session = s;
    r->client_id = client_id;
    r->read_seq = msg->body_case == MESH__MSG__BODY_READ ? msg->read->seq : 0;
    r->response_type = answer;
    r->peer = peer;
    r->shard = mesh_ring_shard_of(core->ring, key);
    /* Bans and erasures count apart from their tenant, so that the backend can stop the tenant's flood. */
    r->tenant = mesh_suspects_tenant(key) + (s->cuts_off ? 1 : 0);
    r->login_step = edge_login_share_step(s, msg);
    if (!waits && !admit(turn, core, r, msg)) {
        free(r);
        *refused_p = FAULT_BUSY;
        return NULL;
    }
    if (!edge_pending_is_attach(r)) {
        TAILQ_INSERT_TAIL(&s->requests, r, of_session);
        s->n_requests++;
    }
    if (!waits) {
        start_waiting(turn, core, r);
        r->n_unmarked = copied != NULL;
        if (!edge_attachments_all(core, (edge_attachments_waiter){ s, r->corr, &r->n_unmarked }, msg)) {
            edge_pending_remove(core, r);
            *refused_p = FAULT_UNAVAILABLE;
            return NULL;
        }
        if (r->n_unmarked > 0 || is_behind) {
            set_unsent(core, r);
            edge_request_log_wait(s, client_id, EDGE_WAIT_OTHER, turn->now.mono);
        }
    }
    if (is_read || r->unsent) {
        msg->key = (char *)(uintptr_t)key;
        mesh_wire_pack(msg, &r->packed);
    }
    if (waits) {
        set_postponed(core, r);
    } else if (copied != NULL) {
        read_forward_source(turn, core, r, msg->send_more);
    } else if (!r->unsent) {
        put(turn, core, r, msg, key);
    }
    return r;
}

/* Removes r from the tables and lists of requests in flight. */
static void stop_waiting(edge_core *core, edge_request *r)
{
    mesh_table_remove(core->requests, mesh_table_u64(&r->corr));
    if (edge_pending_is_attach(r)) {
        TAILQ_REMOVE(&core->attaching, r, age);
        return;
    }
    TAILQ_REMOVE(&core->waiting, r, age);
    count_waiting(core, false);
    if (!r->unsent) {
        release_load(core, r);
    }
    if (r->resumed) {
        r->resumed = r->session->read_resumed = false;
    }
}

void edge_pending_postpone(edge_core *core, edge_request *r)
{
    stop_waiting(core, r);
    set_postponed(core, r);
}

bool edge_pending_resume(const mesh_turn *turn, edge_core *core, edge_request *r)
{
    Mesh__Msg *msg = edge_pending_unpack(turn, r);
    r->peer = edge_pending_router(core, msg->key);
    if (r->peer == MESH_NO_PEER) {
        return false;
    }
    r->shard = mesh_ring_shard_of(core->ring, msg->key);
    edge_load_shed_add(core->load_shed, r->shard, r->tenant, turn->now.mono);
    r->postponed = false;
    r->session->n_postponed--;
    r->resumed = r->session->read_resumed = true;
    start_waiting(turn, core, r);
    put(turn, core, r, msg, msg->key);
    return true;
}

void edge_pending_served(const mesh_turn *turn, edge_core *core, const edge_request *r, const Mesh__Msg *response)
{
    const uint64_t behind_ms = mesh_min(response->distance_ms, 2 * MESH_DISTANCE_MAX_MS);
    edge_load_shed_set_distance(core->load_shed, r->shard,
                                (mesh_ms)(mesh_distances_to(core->distances, r->peer) + behind_ms));
    if (edge_pending_is_attach(r)) {
        return;
    }
    /* A login's read can be fast while writes queue for the disk, and must not lift the limit on those. */
    if (!r->has_place) {
        edge_load_shed_served(core->load_shed, r->shard, r->sent_at, turn->now.mono);
    }
    edge_login_share_served(r->session, r->login_step, response);
    edge_metrics_record_response(core->stats, turn->now.mono - r->sent_at);
}

void edge_pending_log(const edge_request *r, const char *kind, uint32_t fault)
{
    mesh_log(MESH_DEBUG, "answer", "trace=%016" PRIx64 " type=%s fault=%s session=%016" PRIx64, r->trace, kind,
             fault == FAULT_NONE ? "none" : mesh_fault_get(fault)->name, r->session->id);
}

edge_request *edge_pending_find(const edge_core *core, uint64_t corr)
{
    return mesh_table_get(core->requests, mesh_table_u64(&corr));
}

void edge_pending_remove(edge_core *core, edge_request *r)
{
    if (r->postponed) {
        r->session->n_postponed--;
    } else {
        stop_waiting(core, r);
    }
    r->session->n_unsent -= r->unsent;
    if (!edge_pending_is_attach(r)) {
        TAILQ_REMOVE(&r->session->requests, r, of_session);
        r->session->n_requests--;
    }
    mesh_buf_fini(&r->packed);
    mesh_buf_fini(&r->saved);
    if (r->series != NULL) {
        r->release_series(&r->series);
    }
    free(r);
}

void edge_pending_cancel_all(edge_core *core, edge_session *s)
{
    edge_request *r;
    while ((r = TAILQ_FIRST(&s->requests)) != NULL) {
        edge_pending_remove(core, r);
    }
}

edge_request *edge_pending_expired(const edge_core *core, mesh_ms now)
{
    edge_request *r = TAILQ_FIRST(&core->waiting);
    if (r == NULL || r->deadline > now) {
        r = TAILQ_FIRST(&core->attaching);
    }
    return r != NULL && r->deadline <= now ? r : NULL;
}

mesh_ms edge_pending_next(const edge_core *core)
{
    const edge_request *client = TAILQ_FIRST(&core->waiting);
    const edge_request *attach = TAILQ_FIRST(&core->attaching);
    return mesh_earlier(client == NULL ? MESH_NEVER : client->deadline, attach == NULL ? MESH_NEVER : attach->deadline);
}
