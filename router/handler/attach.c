/* Attaches client sessions to this router. The router registers the session, then forwards the attach to the user's
 * store. The store writes the attach to its log and responds with the inbox position to resume from. If an inbox entry
 * arrives before the response, the router only records the entry's position as the session's `head` (the newest known
 * inbox position). router/inbox/session.c sends the entries after the response has arrived.
 *
 * Of two sessions of one device, the one with the higher Hello.attempt wins. A pending attach is cancelled when its
 * session closes or a later `hello` arrives.
 *
 * Each long poll carries a higher `Hello.attempt`. A poll that resumes a session sends no `Attach`, so only the edge
 * learns the new value. The router may therefore let an older, delayed poll replace the session. On receiving
 * `REPLACED`, the edge reattaches the session with the newest value. The client sees `replaced` only if that attach is
 * rejected too.
 *
 * If the device sends no counter, the younger connection wins. The edge measures a connection's age when it sends the
 * `Attach`, so a delay in transit makes the connection seem younger. If the ages are close, the router therefore makes
 * both sessions attach again, and uses the less delayed measurement of each. */
#include "router/handler/attach.h"

#include "mesh/base/alloc.h"
#include "router/handler/chats.h"
#include "router/inbox/ack.h"
#include "router/inbox/session.h"
#include "router/presence/presence.h"
#include "router/upstream/upstream.h"

static void replace(const mesh_turn *turn, router_core *core, router_session *s)
{
    mesh_stats_add(core->stats, ROUTER_STAT_REPLACED, 1);
    router_session_close(turn, core, s, FAULT_REPLACED);
}

/* Counts the user's sessions whose `verified` flag equals the argument. A session is verified once a store has
 * accepted its token. Sets *oldest_p to the counted session with the oldest socket. */
static unsigned count_sessions(const router_user *user, bool verified, router_session **oldest_p)
{
    unsigned n = 0;
    *oldest_p = NULL;
    for (router_session *s = user ? user->sessions : NULL; s; s = s->sibling) {
        if (s->verified == verified) {
            *oldest_p = !*oldest_p || s->opened_at < (*oldest_p)->opened_at ? s : *oldest_p;
            n++;
        }
    }
    return n;
}

/* Marks s as verified, after a store has accepted its token. If the user is at the session limit, s replaces the oldest
 * session. */
static void set_verified(const mesh_turn *turn, router_core *core, router_session *s)
{
    router_session *oldest;
    if (s->verified) {
        return;
    }
    if (count_sessions(s->user, true, &oldest) >= ROUTER_USER_SESSIONS_MAX) {
        replace(turn, core, oldest);
    }
    s->verified = true;
    router_presence_changed(core, s->user->qid);
}

static bool is_user(const router_session *s, const char *user_qid)
{
    return strcmp(s->user->qid, user_qid) == 0;
}

/* Returns the session with this ID, and registers it if it is new. Returns NULL if the registry is full, the user has
 * too many unverified sessions, or the ID belongs to another device. */
static router_session *session_for(router_core *core, mesh_peer from, const Mesh__Attach *attach)
{
    router_session *s = router_registry_find(core->registry, attach->session);
    if (!s) {
        router_session *oldest;
        const router_user *user = router_registry_user(core->registry, attach->user);
        if (attach->fresh && count_sessions(user, false, &oldest) >= ROUTER_USER_SESSIONS_MAX) {
            return NULL;
        }
        return router_registry_claim(core->registry, attach->session, attach->user, attach->device, from);
    }
    if (!is_user(s, attach->user) || strcmp(s->device, attach->device) != 0) {
        return NULL;
    }
    router_session_drop_attach(core, s);
    s->edge = from;
    s->state = ROUTER_ATTACHING;
    /* The session attaches again, so ignore the response to any pending inbox read. That read used the previous
     * inbox position. */
    s->pull_corr = 0;
    return s;
}

/* ---- ordering two connections of the same device ----
 *
 * A device may have only one session, so the router must decide which of two connections is newer. A client numbers its
 * hello requests (`attempt`), and the connection with the higher number is newer. If a hello has no number, the router
 * compares the socket ages that the edges report.
 *
 * Socket ages are imprecise. A delayed attach request makes its socket appear younger than it is, and both requests may
 * have been queued while this router was stalled. The router therefore trusts the ages in only two cases:
 * - The attaching session's socket appears younger than the other by more than ROUTER_AGE_ERROR_MS, which is the margin
 *   allowed for delay.
 * - The age of each socket has been reported twice. The router then uses the less delayed report.
 * Otherwise the router makes both sessions attach again, which their clients do not notice. */

/* Estimates when the session's client socket was opened, from the socket age that the edge reports. Network delay
 * always makes an estimate too late, so an earlier estimate is more accurate. If core->ages has an estimate from a
 * previous attach of this session, returns the earlier of the two. */
static mesh_ms opened_at(const router_core *core, const Mesh__Attach *attach, mesh_time now)
{
    const router_age *known = &core->ages[attach->session % ROUTER_AGES];
    mesh_ms at = now.mono - (mesh_ms)mesh_min(attach->age_ms, INT32_MAX);
    return known->session == attach->session ? mesh_earlier(known->opened_at, at) : at;
}

static bool age_reported_twice(const router_core *core, uint64_t session)
{
    return core->ages[session % ROUTER_AGES].session == session;
}

static void remember_age(router_core *core, uint64_t session, mesh_ms at)
{
    core->ages[session % ROUTER_AGES] = (router_age){ session, at };
}

static bool are_numbered(const router_session *s, const Mesh__Attach *attach)
{
    return s->attempt > 0 && attach->attempt > 0 && s->attempt != attach->attempt;
}

/* Returns true if session `s` is newer than the session in `attach`, meaning that the client sent its hello later. `at`
 * is the time at which the attaching session's socket was opened. */
static bool is_later(const router_session *s, const Mesh__Attach *attach, mesh_ms at)
{
    return are_numbered(s, attach) ? s->attempt > attach->attempt : s->opened_at > at;
}

static bool is_certain(const router_core *core, const router_session *s, const Mesh__Attach *attach, mesh_ms at)
{
    return are_numbered(s, attach) || s->opened_at + ROUTER_AGE_ERROR_MS < at ||
           (age_reported_twice(core, s->id) && age_reported_twice(core, attach->session));
}

/* Handles a device with two sessions when the router cannot tell which one is newer. Closes the existing session with
 * FAULT_BUSY, so that its edge repeats the attach request. That request reports the socket's age again, and opened_at
 * keeps the less delayed of the two reports. Returns true if any session was closed. */
static bool release_uncertain(const mesh_turn *turn, router_core *core, const Mesh__Attach *attach, mesh_ms at)
{
    const router_user *user = router_registry_user(core->registry, attach->user);
    bool found = false;
    router_session *next;
    for (router_session *s = user ? user->sessions : NULL; s; s = next) {
        next = s->sibling;
        if (s->id != attach->session && strcmp(s->device, attach->device) == 0 && !is_certain(core, s, attach, at)) {
            remember_age(core, s->id, s->opened_at);
            router_session_close(turn, core, s, FAULT_BUSY);
            found = true;
        }
    }
    if (found) {
        remember_age(core, attach->session, at);
    }
    return found;
}

/* Decides whether a session may attach, given the other sessions of its device. The session that the client started
 * last wins, even if an older session's attach request is delayed and arrives after it. The store orders a device's
 * sessions by a counter, the generation, so this function also raises *generation above that of every older session.
 *
 * Returns MESH_OK if the session may attach. Otherwise returns:
 * - MESH_STALE if the device has a newer session with a verified token.
 * - MESH_AGAIN if the device has a newer session, but no store has verified its token yet.
 * - MESH_AGAIN if this session has been attached before, and an older session is still attaching. */
static mesh_err check_others(const router_core *core, const Mesh__Attach *attach, mesh_ms at, uint64_t *generation)
{
    const router_user *user = router_registry_user(core->registry, attach->user);
    for (const router_session *s = user ? user->sessions : NULL; s; s = s->sibling) {
        if (s->id == attach->session || strcmp(s->device, attach->device) != 0) {
            continue;
        }
        if (is_later(s, attach, at)) {
            return s->verified ? MESH_STALE : MESH_AGAIN;
        }
        if (s->state == ROUTER_ATTACHING && !attach->fresh) {
            return MESH_AGAIN;
        }
        *generation = *generation > s->generation ? *generation : s->generation + 1;
    }
    return MESH_OK;
}

/* Enforces one live session per device by closing the device's sessions other than `id`. check_others has already found
 * them to be older. The router calls this function twice for each new session:
 * - Before it forwards the attach request to the store, with `attaching` true. This closes only the sessions that are
 *   still attaching, with FAULT_BUSY so that their edges retry. Such a retry succeeds only if the store rejects the
 *   new session, for example because its token was revoked.
 * - After the store has accepted the request, with `attaching` false. This closes the remaining sessions as
 *   replaced. */
static void replace_others(const mesh_turn *turn, router_core *core, const char *user_qid, const char *device,
                           uint64_t id, bool attaching)
{
    const router_user *user = router_registry_user(core->registry, user_qid);
    router_session *next;
    for (router_session *s = user ? user->sessions : NULL; s; s = next) {
        next = s->sibling;
        if (s->id != id && (s->state == ROUTER_ATTACHING) == attaching && strcmp(s->device, device) == 0) {
            attaching ? router_session_close(turn, core, s, FAULT_BUSY) : replace(turn, core, s);
        }
    }
}

/* Rejects the attach with an error, and removes the session if it was registered. */
static void reject(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__Msg *msg, mesh_fault code)
{
    router_session *s = router_registry_find(core->registry, msg->attach->session);
    if (s && is_user(s, msg->attach->user)) {
        router_session_remove(core, s);
    }
    router_upstream_fault(turn, core, from, msg->corr, msg->trace, code);
}

/* Handles an edge's retry of an attach request that is still pending at the store. The router does not forward the
 * retry, but answers it with the store's response to the original. Forwarding would only add load to a slow store and
 * waste that response. Returns true if the request was such a retry, which the caller must then not forward. */
static bool merge_retry(router_core *core, mesh_peer from, const Mesh__Msg *msg)
{
    router_session *s = router_registry_find(core->registry, msg->attach->session);
    if (!s || s->state == ROUTER_LIVE || s->edge != from || !is_user(s, msg->attach->user) ||
        s->resume_after != msg->attach->after) {
        return false;
    }
    router_request *req = router_requests_find(core->requests, s->attach_corr);
    if (req) {
        req->from_corr = msg->corr;
        s->active = msg->attach->active; /* `active` may have changed since the original attach */
        router_presence_attached(core, s, msg->attach);
    }
    return req != NULL;
}

static bool owns(const router_core *core, const char *user_qid)
{
    return !core->leaving && mesh_ring_boot(core->ring, core->self) == core->boot &&
           mesh_ring_router_of(core->ring, user_qid) == core->self;
}

static void send_to_store(const mesh_turn *turn, router_core *core, router_session *s, const Mesh__Msg *msg,
                          mesh_peer from)
{
    router_request *req = router_upstream_store(turn, core, ROUTER_ATTACH, msg, from);
    if (!req) {
        router_session_release(core, s);
        return;
    }
    req->session = s->id;
    s->attach_corr = req->corr;
}

/* Handles a valid attach for a user that this router owns. */
static void attach_session(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__Msg *msg)
{
    const Mesh__Attach *attach = msg->attach;
    mesh_ms at = opened_at(core, attach, turn->now);
    Mesh__Attach claim = *attach;
    Mesh__Msg forward = *msg;
    forward.attach = &claim;
    mesh_err err =
        release_uncertain(turn, core, attach, at) ? MESH_AGAIN : check_others(core, attach, at, &claim.generation);
    if (err) {
        mesh_stats_add(core->stats, err == MESH_STALE ? ROUTER_STAT_REPLACED : ROUTER_STAT_BUSY, 1);
        reject(turn, core, from, msg, err == MESH_STALE ? FAULT_REPLACED : FAULT_BUSY);
        return;
    }
    replace_others(turn, core, attach->user, attach->device, attach->session, true);
    router_session *s = session_for(core, from, attach);
    if (!s) {
        mesh_stats_add(core->stats, ROUTER_STAT_BUSY, 1);
        router_upstream_fault(turn, core, from, msg->corr, msg->trace, FAULT_BUSY);
        return;
    }
    s->acked = attach->fresh ? attach->after : mesh_min(attach->acked, attach->after);
    s->opened_at = at;
    s->attempt = attach->attempt;
    s->resume_after = attach->after;
    s->receipts = attach->receipts;
    s->active = attach->active;
    s->wants_state = attach->state;
    s->wants_backlog = attach->backlog;
    s->guest = msg->guest;
    router_presence_attached(core, s, attach);
    if (!attach->fresh) {
        set_verified(turn, core, s); /* This is a reattach, so a store has already accepted the session's token. */
    }
    /* Treat the session's state feed (drafts, settings and so on) as up to date. The router need not report updates
     * that were lost before now, because the edge detects them from the attach response. */
    s->state_synced_at = turn->now.mono;
    send_to_store(turn, core, s, &forward, from);
}

void router_attach_handle(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__Msg *msg)
{
    const Mesh__Attach *attach = msg->attach;
    if (!mesh_id_valid(attach->device) || strcmp(attach->user, msg->key) != 0 || attach->session == 0) {
        mesh_stats_add(core->stats, ROUTER_STAT_MALFORMED, 1);
        router_upstream_fault(turn, core, from, msg->corr, msg->trace, FAULT_MALFORMED);
    } else if (!owns(core, attach->user)) {
        mesh_stats_add(core->stats, ROUTER_STAT_NOT_OWNER, 1);
        router_upstream_fault(turn, core, from, msg->corr, msg->trace, FAULT_NOT_OWNER);
    } else if (!merge_retry(core, from, msg)) {
        attach_session(turn, core, from, msg);
    }
}

static void set_position(router_session *s, const Mesh__Attached *attached)
{
    s->generation = attached->generation;
    s->era = attached->era;
    if (attached->head > s->head) {
        s->head = attached->head;
    }
    s->state_head = mesh_max(s->state_head, attached->state_head);
    s->next = (attached->resync ? attached->head : attached->after) + 1;
    if (attached->resync) {
        s->acked = attached->head;
    }
    s->ack_sent = s->acked;
    s->seen_sent = 0;
    router_unread_reset(&s->unread, s->next - 1);
}

/* A guest's login marks the user, which ends the tokens of password logins with full rights. The user's other sessions
 * therefore attach again, and the store checks their tokens. */
static void recheck_full_rights(const mesh_turn *turn, router_core *core, const router_user *user)
{
    router_session *next;
    for (router_session *s = user->sessions; s; s = next) {
        next = s->sibling;
        if (!s->guest) {
            router_session_close(turn, core, s, FAULT_BUSY);
        }
    }
}

void router_attach_done(const mesh_turn *turn, router_core *core, router_request *req, const Mesh__Msg *response)
{
    router_session *s = router_registry_find(core->registry, req->session);
    if (!s || s->attach_corr != req->corr) {
        return; /* the session is gone, or a newer attach is pending and gets its own response */
    }
    if (response->body_case != MESH__MSG__BODY_ATTACHED) {
        router_session_release(core, s);
        router_upstream_respond(turn, core, req, response);
        return;
    }
    mesh_stats_add(core->stats, ROUTER_STAT_ATTACHES, 1);
    set_position(s, response->attached);
    replace_others(turn, core, s->user->qid, s->device, s->id, false);
    if (s->guest && !s->verified) {
        recheck_full_rights(turn, core, s->user);
    }
    set_verified(turn, core, s);
    if (response->attached->resync) {
        s->state = ROUTER_SYNCING;
        free(s->name);
        s->name = mesh_strdup(response->attached->name);
        s->hides_last_seen = response->attached->hides_last_seen;
        s->guest_by_backend = response->attached->guest_by_backend;
        router_chats_for_session(turn, core, s, req);
        return;
    }
    router_session_start(turn, core, s, req, response);
}

void router_attach_detach(const mesh_turn *turn, router_core *core, const Mesh__Detach *detach)
{
    router_session *s = router_registry_find(core->registry, detach->session);
    if (s && is_user(s, detach->user)) {
        router_ack_last(turn, core, s);
        router_session_remove(core, s);
    }
}

void router_attach_revoke(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__Msg *msg)
{
    const char *user = msg->body_case == MESH__MSG__BODY_REVOKE ? msg->revoke->user : msg->user_add->user;
    if (!mesh_qid_valid(user) || strcmp(user, msg->key) != 0) {
        mesh_stats_add(core->stats, ROUTER_STAT_MALFORMED, 1);
        router_upstream_fault(turn, core, from, msg->corr, msg->trace, FAULT_MALFORMED);
    } else if (!owns(core, user)) {
        router_upstream_fault(turn, core, from, msg->corr, msg->trace, FAULT_NOT_OWNER);
    } else {
        router_request *req = router_upstream_store(turn, core, ROUTER_REVOKE, msg, from);
        if (req) {
            req->context = (uint8_t *)mesh_strdup(user);
        }
    }
}

void router_attach_revoked(const mesh_turn *turn, router_core *core, const router_request *req,
                           const Mesh__Msg *response)
{
    const router_user *user = router_registry_user(core->registry, (const char *)req->context);
    bool done = response->body_case == MESH__MSG__BODY_DONE;
    router_session *next;
    for (router_session *s = done && user ? user->sessions : NULL; s; s = next) {
        next = s->sibling;
        router_session_close(turn, core, s, FAULT_BUSY);
    }
    router_upstream_respond(turn, core, req, response);
}
