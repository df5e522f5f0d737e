/* Builds a user's chat list in steps (scatter-gather).
 *
 * Step 1: the user's store returns the user's chats (ROUTER_CHATS_ROWS).
 *
 * Step 2: the stores of those chats return each chat's name, last entry and unread count. The router sends one request
 * per shard in parallel (ROUTER_CHATS_HEADS). A parent request (ROUTER_CHATS_LIST), which is never sent, collects the
 * responses and holds the deadline. Each per-shard request identifies the parent in its from_corr field. If a shard
 * misses the deadline, its chats are listed with the data from step 1 and marked unavailable.
 *
 * Step 3, only for a resync: for each direct chat whose other user is on another shard, the router fetches that user's
 * avatar (router/handler/chat_avatars.h). An avatar that misses the parent's deadline is omitted. If the list is not
 * for a resync, the edge fetches the avatars. */
#include "router/handler/chats.h"

#include <assert.h>

#include "mesh/base/alloc.h"
#include "mesh/msg/chat_list.h"
#include "mesh/msg/page_token.h"
#include "router/handler/chat_avatars.h"
#include "router/inbox/session.h"
#include "router/upstream/upstream.h"

#define CHATS_RESYNC 50

static const void *unpack_own(mesh_arena *arena, const ProtobufCMessageDescriptor *type, const uint8_t *bytes,
                              size_t size)
{
    ProtobufCMessage *message = NULL;
    mesh_err err = mesh_wire_unpack(type, (mesh_slice){ bytes, size }, arena, &message);
    assert(err == MESH_OK);
    return message;
}

/* Requests the user's chats from the user's store, which is the first step in building a chat list. `msg` is a
 * UserChats message with the correlation ID, trace ID and timeout of the original request. */
static router_request *request_rows(const mesh_turn *turn, router_core *core, Mesh__Msg *msg, mesh_peer from)
{
    msg->key = msg->user_chats->user;
    router_request *req = router_upstream_store(turn, core, ROUTER_CHATS_ROWS, msg, from);
    if (req) {
        req->context_size = strlen(msg->key) + 1;
        req->context = mesh_memdup(msg->key, req->context_size);
    }
    return req;
}

void router_chats_handle(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__Msg *msg)
{
    const Mesh__Chats *chats = msg->chats;
    if (strcmp(chats->user, msg->key) != 0) {
        mesh_stats_add(core->stats, ROUTER_STAT_MALFORMED, 1);
        router_upstream_fault(turn, core, from, msg->corr, msg->trace, FAULT_MALFORMED);
        return;
    }
    Mesh__UserChats rows = MESH__USER_CHATS__INIT;
    rows.user = chats->user;
    rows.before = chats->before;
    rows.page_token = chats->page_token;
    rows.limit = chats->limit;
    rows.filter = chats->filter;
    rows.walk = chats->walk;
    MESH_MSG(ask, USER_CHATS, user_chats, &rows);
    ask.payer = msg->payer;
    ask.follow_up = msg->follow_up;
    ask.corr = msg->corr;
    ask.trace = msg->trace;
    ask.ttl_ms = msg->ttl_ms;
    (void)request_rows(turn, core, &ask, from);
}

void router_chats_for_session(const mesh_turn *turn, router_core *core, router_session *s, const router_request *attach)
{
    Mesh__UserChats rows = MESH__USER_CHATS__INIT;
    rows.user = s->user->qid;
    rows.limit = CHATS_RESYNC;
    MESH_MSG(ask, USER_CHATS, user_chats, &rows);
    const Mesh__Msg *origin = unpack_own(turn->arena, &mesh__msg__descriptor, attach->packed, attach->packed_size);
    ask.payer = origin->payer;
    ask.follow_up = origin->payer == NULL; /* exempts it from load shedding, as a payer's `login` does */
    ask.corr = attach->from_corr;
    ask.trace = attach->trace;
    router_request *req = request_rows(turn, core, &ask, attach->from);
    if (!req) {
        /* the request failed and the session's edge got an error, so the edge will attach again */
        router_session_release(core, s);
        return;
    }
    req->session = s->id;
    s->attach_corr = req->corr;
}

static void done(const mesh_turn *turn, router_core *core, router_request *req, Mesh__ChatList *list)
{
    list->has_more = req->has_more;
    list->next = req->next_page;
    if (req->session) {
        router_session_synced(turn, core, req, list);
        return;
    }
    MESH_MSG(msg, CHAT_LIST, chat_list, list);
    router_upstream_respond(turn, core, req, &msg);
}

static void failed(const mesh_turn *turn, router_core *core, router_request *req, const Mesh__Msg *response)
{
    router_upstream_respond(turn, core, req, response);
    if (req->session) {
        router_session_not_synced(core, req);
    }
}

/* Returns how long to wait for the chat summaries from all shards: ROUTER_LIST_WAIT_MS, but at most half of the
 * requester's remaining time. */
static mesh_ms list_wait(const router_core *core, const router_request *req, mesh_time now)
{
    mesh_ms half = (req->session ? core->ttl_ms : req->deadline - now.mono) / 2;
    return mesh_earlier(half, ROUTER_LIST_WAIT_MS);
}

/* Saves the progress in list->context: `open` has the chats still pending, and `got` has the summaries received.
 * Format: size of the packed `open` (4 bytes), packed `open`, packed `got`. */
static void save_progress(router_request *list, const Mesh__Heads *open, const Mesh__ChatList *got)
{
    mesh_buf held = { 0 };
    uint32_t size = (uint32_t)mesh_wire_size(open);
    mesh_buf_put(&held, &size, sizeof size);
    mesh_wire_pack(open, &held);
    mesh_wire_pack(got, &held);
    free(list->context);
    list->context = held.data;
    list->context_size = held.size;
}

/* Unpacks the progress saved by save_progress() into the arena. */
static void load_progress(mesh_arena *arena, const router_request *list, const Mesh__Heads **open,
                          const Mesh__ChatList **got)
{
    uint32_t size;
    memcpy(&size, list->context, sizeof size);
    const uint8_t *first = list->context + sizeof size;
    *open = unpack_own(arena, &mesh__heads__descriptor, first, size);
    *got = unpack_own(arena, &mesh__chat_list__descriptor, first + size, list->context_size - sizeof size - size);
}

static bool has(Mesh__HeadAsk *const *chats, size_t n, const char *chat)
{
    for (size_t i = 0; i < n; i++) {
        if (strcmp(chats[i]->chat, chat) == 0) {
            return true;
        }
    }
    return false;
}

static Mesh__Heads without(mesh_arena *arena, const Mesh__Heads *heads, Mesh__HeadAsk *const *chats, size_t n)
{
    Mesh__Heads rest = *heads;
    rest.n_chats = 0;
    rest.chats = mesh_arena_alloc(arena, (heads->n_chats + 1) * sizeof *rest.chats);
    for (size_t i = 0; i < heads->n_chats; i++) {
        if (!has(chats, n, heads->chats[i]->chat)) {
            rest.chats[rest.n_chats++] = heads->chats[i];
        }
    }
    return rest;
}

static Mesh__ChatList unavailable(const mesh_turn *turn, router_core *core, const Mesh__Heads *heads)
{
    Mesh__ChatList list = MESH__CHAT_LIST__INIT;
    list.chats = mesh_arena_alloc(turn->arena, (heads->n_chats + 1) * sizeof *list.chats);
    for (size_t i = 0; i < heads->n_chats; i++) {
        Mesh__Summary *s = list.chats[list.n_chats++] = mesh_arena_alloc(turn->arena, sizeof *s);
        mesh_chat_list_set_unavailable(s, heads->chats[i]->chat, heads->chats[i]->inbox_seq);
    }
    mesh_stats_add(core->stats, ROUTER_STAT_UNAVAILABLE, list.n_chats);
    return list;
}

static int compare_newest(const void *a, const void *b)
{
    uint64_t x = (*(Mesh__Summary *const *)a)->inbox_seq;
    uint64_t y = (*(Mesh__Summary *const *)b)->inbox_seq;
    return (x < y) - (x > y);
}

/* Merges the summaries of `other` into `list`, newest first, which is the order that a single store uses. The
 * result has the page token of `other`. */
static void join(const mesh_turn *turn, router_core *core, const Mesh__ChatList *other, Mesh__ChatList *list)
{
    Mesh__Summary **all = mesh_arena_alloc(turn->arena, (list->n_chats + other->n_chats + 1) * sizeof *all);
    size_t n = 0;
    for (size_t i = 0; i < other->n_chats; i++) {
        all[n++] = other->chats[i];
    }
    for (size_t i = 0; i < list->n_chats; i++) {
        all[n++] = list->chats[i];
    }
    qsort(all, n, sizeof *all, compare_newest);
    list->chats = all;
    list->n_chats = n;
    list->next_page_token = other->next_page_token;
    list->incomplete = other->incomplete;
    /* Trim the merged list to the message size limits. Each shard's response fits into one message, but the merged
     * list may not. */
    mesh_stats_add(core->stats, ROUTER_STAT_MALFORMED, mesh_chat_list_fit(list));
}

/* Adds one shard's `summaries` to the chat list being built, and marks `chats` as no longer pending. Once no chats or
 * avatars are pending, sends the list to the requester and frees `list`. */
static void add_summaries(const mesh_turn *turn, router_core *core, router_request *list, const Mesh__Heads *chats,
                          Mesh__ChatList summaries)
{
    const Mesh__Heads *open;
    const Mesh__ChatList *got;
    load_progress(turn->arena, list, &open, &got);
    Mesh__Heads rest = without(turn->arena, open, chats->chats, chats->n_chats);
    join(turn, core, got, &summaries);
    if (rest.n_chats > 0 || (list->session && router_chat_avatars_request(turn, core, list, &summaries))) {
        save_progress(list, &rest, &summaries);
        return;
    }
    done(turn, core, list, &summaries);
    router_requests_remove(core->requests, list);
}

/* Requests the summaries of one shard's chats. `origin` is the request of the previous step. */
static void request_shard_heads(const mesh_turn *turn, router_core *core, router_request *list, Mesh__Heads *part,
                                const Mesh__Msg *origin)
{
    MESH_MSG(msg, HEADS, heads, part);
    /* readable_only is set if the client asked for specific chats by ID. The stores then need the request's API key,
     * because an admin key may read chats in which its user is not a member. A user's own chat list never needs that
     * access. */
    msg.api_key = part->readable_only ? origin->api_key : NULL;
    msg.guest = origin->guest;
    msg.payer = origin->payer;
    msg.follow_up = true;
    msg.corr = list->corr;
    msg.trace = list->trace;
    msg.ttl_ms = (uint32_t)mesh_later(list->deadline - turn->now.mono, 1);
    msg.key = part->chats[0]->chat;
    if (!router_upstream_store(turn, core, ROUTER_CHATS_HEADS, &msg, MESH_NO_PEER)) {
        add_summaries(turn, core, list, part, unavailable(turn, core, part));
    }
}

/* Requests the summaries of the chats in `heads`, with one request per shard. `list` is the parent request, which
 * collects the responses and is freed once no chat is pending. Inside the loop, that can happen only if the last
 * shard's request fails immediately. This is safe, because the loop does not use `list` after the last request. */
static void request_heads(const mesh_turn *turn, router_core *core, router_request *list, const Mesh__Heads *heads,
                          const Mesh__Msg *origin)
{
    bool *asked = mesh_arena_alloc(turn->arena, heads->n_chats * sizeof *asked + 1);
    for (size_t i = 0; i < heads->n_chats; i++) {
        uint32_t shard = mesh_ring_shard_of(core->ring, heads->chats[i]->chat);
        Mesh__Heads part = *heads;
        part.n_chats = 0;
        part.chats = mesh_arena_alloc(turn->arena, heads->n_chats * sizeof *part.chats);
        for (size_t j = i; j < heads->n_chats; j++) {
            if (!asked[j] && mesh_ring_shard_of(core->ring, heads->chats[j]->chat) == shard) {
                asked[j] = true;
                part.chats[part.n_chats++] = heads->chats[j];
            }
        }
        if (part.n_chats > 0) {
            request_shard_heads(turn, core, list, &part, origin);
        }
    }
}

static void begin_list(const mesh_turn *turn, router_core *core, const router_request *req, Mesh__Heads *heads,
                       const Mesh__ChatList *empty)
{
    router_session *s = req->session ? router_registry_find(core->registry, req->session) : NULL;
    router_request *list = router_requests_add(core->requests, ROUTER_CHATS_LIST, req->shard,
                                               turn->now.mono + list_wait(core, req, turn->now), 0);
    if (!list) {
        mesh_stats_add(core->stats, ROUTER_STAT_BUSY, 1);
        router_upstream_fault(turn, core, req->from, req->from_corr, req->trace, FAULT_BUSY);
        router_session_not_synced(core, req);
        return;
    }
    /* `list` is a parent request that only collects responses and must never be sent. Setting `bound` pins it to its
     * shard, so that a ring change does not reroute it to a store. */
    list->bound = true;
    list->from = req->from;
    list->from_corr = req->from_corr;
    list->trace = req->trace;
    list->session = req->session;
    list->next_page = req->next_page;
    list->has_more = req->has_more;
    router_requests_move(core->requests, list, ROUTER_UNSENT, MESH_NEVER);
    if (s && s->attach_corr == req->corr) {
        s->attach_corr = list->corr;
    }
    save_progress(list, heads, empty);
    const Mesh__Msg *origin = unpack_own(turn->arena, &mesh__msg__descriptor, req->packed, req->packed_size);
    if (origin->user_chats->filter != NULL) {
        heads->metadata = origin->user_chats->filter->metadata;
    }
    request_heads(turn, core, list, heads, origin);
}

/* Returns the valid chats from a page of the user's chats: at most MESH_CHAT_LIST_MAX, without duplicates. Each skipped
 * chat is counted in the metric for malformed messages. */
static Mesh__Heads rows_of(const mesh_turn *turn, router_core *core, const Mesh__UserChatPage *page)
{
    Mesh__Heads heads = MESH__HEADS__INIT;
    heads.chats = mesh_arena_alloc(turn->arena, MESH_CHAT_LIST_MAX * sizeof *heads.chats);
    for (size_t i = 0; i < page->n_chats; i++) {
        char *chat = page->chats[i]->chat;
        if (heads.n_chats < MESH_CHAT_LIST_MAX && mesh_qid_chat_valid(chat) && !has(heads.chats, heads.n_chats, chat)) {
            heads.chats[heads.n_chats++] = page->chats[i];
        } else {
            mesh_stats_add(core->stats, ROUTER_STAT_MALFORMED, 1);
        }
    }
    return heads;
}

void router_chats_rows(const mesh_turn *turn, router_core *core, router_request *req, const Mesh__Msg *response)
{
    if (response->body_case != MESH__MSG__BODY_USER_CHAT_PAGE) {
        failed(turn, core, req, response);
        return;
    }
    const Mesh__UserChatPage *page = response->user_chat_page;
    Mesh__ChatList none = MESH__CHAT_LIST__INIT;
    Mesh__Heads heads = rows_of(turn, core, page);
    mesh_page_token token;
    if (mesh_page_token_parse(page->next_page_token, &token)) {
        none.next_page_token = page->next_page_token;
    }
    req->next_page = page->next;
    none.incomplete = page->incomplete;
    if (heads.n_chats == 0) {
        req->has_more = page->next != 0;
        done(turn, core, req, &none);
        return;
    }
    req->has_more = page->has_more;
    heads.user = (char *)req->context;
    heads.readable_only = page->selected;
    begin_list(turn, core, req, &heads, &none);
}

void router_chats_selected(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__Msg *msg)
{
    Mesh__UserChatPage page = MESH__USER_CHAT_PAGE__INIT;
    page.n_chats = msg->heads->n_chats;
    page.chats = msg->heads->chats;
    Mesh__Heads heads = rows_of(turn, core, &page);
    if (heads.n_chats == 0 || strcmp(msg->heads->user, msg->key) != 0) {
        mesh_stats_add(core->stats, ROUTER_STAT_MALFORMED, 1);
        router_upstream_fault(turn, core, from, msg->corr, msg->trace, FAULT_MALFORMED);
        return;
    }
    Mesh__UserChats rows = MESH__USER_CHATS__INIT;
    rows.user = msg->heads->user;
    rows.selected = mesh_arena_alloc(turn->arena, heads.n_chats * sizeof *rows.selected);
    for (; rows.n_selected < heads.n_chats; rows.n_selected++) {
        rows.selected[rows.n_selected] = heads.chats[rows.n_selected]->chat;
    }
    MESH_MSG(ask, USER_CHATS, user_chats, &rows);
    ask.api_key = msg->api_key;
    ask.guest = msg->guest;
    ask.payer = msg->payer;
    ask.follow_up = msg->follow_up;
    ask.corr = msg->corr;
    ask.trace = msg->trace;
    ask.ttl_ms = msg->ttl_ms;
    (void)request_rows(turn, core, &ask, from);
}

/* Filters a store's response, keeping one summary for each requested chat. Each dropped summary is counted in the
 * metric for malformed messages. */
static Mesh__ChatList filter_requested(const mesh_turn *turn, router_core *core, const Mesh__Heads *asked,
                                       const Mesh__ChatList *got)
{
    Mesh__ChatList list = MESH__CHAT_LIST__INIT;
    list.restriction = got->restriction;
    bool *seen = mesh_arena_alloc(turn->arena, asked->n_chats * sizeof *seen + 1);
    list.chats = mesh_arena_alloc(turn->arena, (asked->n_chats + 1) * sizeof *list.chats);
    for (size_t i = 0; i < got->n_chats; i++) {
        size_t at = 0;
        while (at < asked->n_chats && (seen[at] || strcmp(asked->chats[at]->chat, got->chats[i]->chat) != 0)) {
            at++;
        }
        if (at < asked->n_chats) {
            seen[at] = true;
            list.chats[list.n_chats++] = got->chats[i];
        } else {
            mesh_stats_add(core->stats, ROUTER_STAT_MALFORMED, 1);
        }
    }
    return list;
}

void router_chats_heads(const mesh_turn *turn, router_core *core, const router_request *req, const Mesh__Msg *response)
{
    router_request *list = router_requests_find(core->requests, req->from_corr);
    if (!list) {
        return; /* the chat list has already timed out and was sent without this response */
    }
    if (response->body_case == MESH__MSG__BODY_FAULT && response->fault->code == FAULT_RATE_LIMITED) {
        failed(turn, core, list, response);
        router_requests_remove(core->requests, list);
        return;
    }
    const Mesh__Msg *asked = unpack_own(turn->arena, &mesh__msg__descriptor, req->packed, req->packed_size);
    if (response->body_case != MESH__MSG__BODY_CHAT_LIST) {
        add_summaries(turn, core, list, asked->heads, unavailable(turn, core, asked->heads));
        return;
    }
    const Mesh__ChatList *got = response->chat_list;
    Mesh__Heads answered = without(turn->arena, asked->heads, got->elsewhere, got->n_elsewhere);
    /* The chats that the store listed in `elsewhere` have moved to another shard, so request them again. */
    Mesh__Heads again = without(turn->arena, asked->heads, answered.chats, answered.n_chats);
    add_summaries(turn, core, list, &answered, filter_requested(turn, core, &answered, got));
    if (again.n_chats > 0) {
        request_heads(turn, core, list, &again, asked);
    }
}

void router_chats_avatars(const mesh_turn *turn, router_core *core, const router_request *req,
                          const Mesh__Msg *response)
{
    router_request *list = router_requests_find(core->requests, req->from_corr);
    if (!list) {
        return; /* the chat list has already timed out */
    }
    const Mesh__Msg *asked = unpack_own(turn->arena, &mesh__msg__descriptor, req->packed, req->packed_size);
    const Mesh__Heads *open;
    const Mesh__ChatList *got;
    load_progress(turn->arena, list, &open, &got);
    Mesh__ChatList all = *got;
    if (router_chat_avatars_fill(&all, asked->cards, response)) {
        save_progress(list, open, &all);
        return;
    }
    done(turn, core, list, &all);
    router_requests_remove(core->requests, list);
}

void router_chats_timeout(const mesh_turn *turn, router_core *core, router_request *list)
{
    const Mesh__Heads *open;
    const Mesh__ChatList *got;
    load_progress(turn->arena, list, &open, &got);
    Mesh__ChatList all = unavailable(turn, core, open);
    join(turn, core, got, &all);
    done(turn, core, list, &all);
}
