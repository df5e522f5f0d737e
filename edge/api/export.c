/* Handler for `user.export`. Builds each page from a series of store reads. */
#include "edge/api/export.h"

#include <string.h>

#include "edge/api/export_walk.h"
#include "edge/handler/app_user.h"
#include "edge/session/client_event.h"
#include "edge/session/core_state.h"
#include "edge/session/handlers.h"
#include "edge/upstream/read_series.h"
#include "edge/upstream/upstream.h"
#include "mesh/base/num.h"

#define LIST_CHATS 40    /* chats per read of the user's chats */
#define READS_PER_CHAT 2 /* each chat starts with a read of its records, and one of its history */

/* ---- the page ---- */

/* The progress of one request. Everything that it points to is in the arena of its series. */
typedef struct export_page {
    edge_read_series *series;
    mesh_arena *arena;
    char *user;            /* with the tenant */
    edge_export_cursor at; /* the position of the awaited read */

    Mesh__UserChatPage chats; /* the listed chats that follow at.chat */
    size_t requested_reads;   /* how many of their first reads have been sent ahead */
    size_t started_chats;

    Client__Exported page;
    size_t capacity;         /* capacity of page.messages */
    size_t records_capacity; /* capacity of page.records->chats */
    size_t bytes;
    size_t elements; /* of page.records */
} export_page;

static void add_records(export_page *to, Client__ChatRecordList *from)
{
    Client__ChatRecordList *list = to->page.records;
    if (list == NULL) {
        to->page.records = from;
        to->records_capacity = from->n_chats;
        return;
    }
    const size_t n = list->n_chats + from->n_chats;
    if (n > to->records_capacity) {
        Client__ChatRecords **all = mesh_arena_alloc(to->arena, 2 * n * sizeof *all);
        list->chats = memcpy(all, list->chats, list->n_chats * sizeof *all);
        to->records_capacity = 2 * n;
    }
    for (size_t i = 0; i < from->n_chats; i++) {
        list->chats[list->n_chats++] = from->chats[i];
    }
}

/* Appends a deep copy of part to the page, which outlives the store's response. Returns false if part is too large to
 * copy. */
static bool add(export_page *to, const Client__Exported *part)
{
    const Client__Exported *from = edge_read_series_copy(to->series, part);
    if (from == NULL) {
        return false;
    }
    to->bytes += mesh_wire_size(from);
    size_t n = to->page.n_messages + from->n_messages;
    if (n > to->capacity) {
        Client__Message **all = mesh_arena_alloc(to->arena, 2 * n * sizeof *all);
        for (size_t i = 0; i < to->page.n_messages; i++) {
            all[i] = to->page.messages[i];
        }
        to->page.messages = all;
        to->capacity = 2 * n;
    }
    for (size_t i = 0; i < from->n_messages; i++) {
        to->page.messages[to->page.n_messages++] = from->messages[i];
    }
    to->page.state = from->state != NULL ? from->state : to->page.state;
    to->page.ban = from->ban != NULL ? from->ban : to->page.ban;
    to->page.profile = from->profile != NULL ? from->profile : to->page.profile;
    to->page.threads = from->threads != NULL ? from->threads : to->page.threads;
    to->page.account = from->account != NULL ? from->account : to->page.account;
    if (from->records != NULL) {
        to->elements += mesh_wire_elements(from->records);
        add_records(to, from->records);
    }
    return true;
}

static bool is_full(const export_page *e)
{
    return e->at.stage == EDGE_EXPORT_END || e->at.stage == EDGE_EXPORT_STATE ||
           e->page.n_messages >= EDGE_EXPORT_MESSAGES || e->bytes >= EDGE_EXPORT_BYTES ||
           e->elements >= EDGE_EXPORT_RECORDS_MAX;
}

static bool is_empty(const Client__Exported *page)
{
    return page->state == NULL && page->records == NULL && page->n_messages == 0;
}

static void respond(const edge_ctx *ctx, const export_page *e, Client__Exported *page)
{
    Client__Event event = CLIENT__EVENT__INIT;
    page->user = edge_client_event_bare(e->user);
    page->next = edge_export_walk_format(ctx->turn->arena, &e->at);
    event.body_case = CLIENT__EVENT__BODY_USER_EXPORT;
    event.user_export = page;
    edge_ctx_reply(ctx, &event);
}

/* ---- store reads ---- */

static Mesh__Msg__BodyCase build_read(const edge_ctx *ctx, const export_page *e, const edge_export_cursor *at,
                                      Mesh__Msg *msg)
{
    const Mesh__Msg__BodyCase answer = edge_export_walk_request(ctx->turn->arena, e->user, at, msg);
    if (at->stage == EDGE_EXPORT_NEXT_CHAT) {
        msg->user_chats->limit = LIST_CHATS;
    }
    return answer;
}

static void read_ahead(const edge_ctx *ctx, export_page *e)
{
    const size_t finished = e->started_chats - mesh_min(e->started_chats, 1);
    size_t depth = edge_read_series_depth(finished, e->page.n_messages, EDGE_EXPORT_MESSAGES);
    depth = mesh_min(depth, edge_read_series_depth(finished, e->bytes, EDGE_EXPORT_BYTES));
    depth = mesh_min(depth, edge_read_series_depth(finished, e->elements, EDGE_EXPORT_RECORDS_MAX));
    const size_t per_chat = READS_PER_CHAT;
    for (; e->requested_reads < mesh_min(depth, e->chats.n_chats) * per_chat; e->requested_reads++) {
        edge_export_cursor at = edge_export_walk_enter(&e->chats, e->requested_reads / per_chat);
        if (e->requested_reads % per_chat == 1) {
            at.stage = EDGE_EXPORT_HISTORY;
        }
        Mesh__Msg msg;
        const Mesh__Msg__BodyCase answer = build_read(ctx, e, &at, &msg);
        msg.follow_up = true;
        if (!edge_read_series_send_ahead(ctx, e->series, &msg, msg.key, answer)) {
            return;
        }
    }
}

/* Moves the cursor into the first listed chat. */
static void enter_chat(export_page *e)
{
    e->at = edge_export_walk_enter(&e->chats, 0);
    e->chats.chats++;
    e->chats.n_chats--;
    e->requested_reads -= mesh_min(e->requested_reads, READS_PER_CHAT);
    e->started_chats++;
}

/* Awaits the read at the cursor, which may have been sent already. Returns false if the router is down or the shard is
 * overloaded. */
static bool read_next(const edge_ctx *ctx, export_page *e)
{
    if (e->at.stage == EDGE_EXPORT_NEXT_CHAT && e->chats.n_chats > 0) {
        enter_chat(e);
    }
    Mesh__Msg msg;
    const Mesh__Msg__BodyCase answer = build_read(ctx, e, &e->at, &msg);
    msg.follow_up = true;
    if (!edge_read_series_claim(ctx, e->series, msg.key, answer)) {
        mesh_fault refused;
        edge_request *r =
            edge_pending_send(ctx->turn, ctx->core, ctx->session, ctx->id, &msg, msg.key, answer, &refused);
        if (r == NULL) {
            return false;
        }
        edge_read_series_await(e->series, r);
    }
    read_ahead(ctx, e);
    return true;
}

/* ---- responses ---- */

static void read_or_respond(const edge_ctx *ctx, export_page *e)
{
    if (is_full(e) || ctx->turn->now.mono >= ctx->session->opened_at + EDGE_EXPORT_MS || !read_next(ctx, e)) {
        respond(ctx, e, &e->page);
    }
}

/* Keeps a list of chats and enters the first. Returns false for any other response. */
static bool take_chats(export_page *e, const Mesh__Msg *response)
{
    if (response->body_case != MESH__MSG__BODY_USER_CHAT_PAGE || response->user_chat_page->n_chats == 0) {
        return false;
    }
    const Mesh__UserChatPage *chats = edge_read_series_copy(e->series, response->user_chat_page);
    if (chats == NULL) {
        return false;
    }
    e->chats = *chats;
    enter_chat(e);
    return true;
}

static bool on_response(const edge_ctx *ctx, void *arg, const Mesh__Msg *response)
{
    export_page *e = arg;
    if (take_chats(e, response)) {
        read_or_respond(ctx, e);
        return true;
    }
    edge_export_cursor next = e->at;
    Client__Exported part;
    const bool good = edge_export_walk_advance(ctx->turn->arena, e->user, response, &next, &part);
    if (good && (is_empty(&part) || add(e, &part))) {
        e->at = next;
        read_or_respond(ctx, e);
        return true;
    }
    /* This read failed, or its result did not fit in the page. If the page already has results from earlier reads,
     * respond with that page. Its cursor makes the next page repeat this read. */
    if (!is_empty(&e->page)) {
        respond(ctx, e, &e->page);
        return true;
    }
    if (good) {
        e->at = next;
        respond(ctx, e, &part);
    }
    return good;
}

void edge_export_take(const edge_ctx *ctx, const Client__UserExport *request)
{
    static const edge_read_series_type type = { .on_response = on_response, .state_size = sizeof(export_page) };
    edge_export_cursor at;
    bool valid = mesh_id_user_valid(request->user);
    if (!valid || !edge_export_walk_parse(request->after, &at)) {
        edge_upstream_invalid(ctx, valid ? "after: must be the `next` value of a previous page"
                                         : edge_field_check_user(ctx, "user", request->user));
        return;
    }
    const char *user = edge_upstream_qualify_user(ctx, request->user);
    if (edge_app_user_rejects(ctx, "user", user)) {
        return;
    }
    edge_read_series *series = edge_read_series_new(&type);
    export_page *e = edge_read_series_state(series);
    *e = (export_page){ .series = series, .arena = edge_read_series_arena(series), .at = at };
    e->user = mesh_arena_strdup(e->arena, user);
    client__exported__init(&e->page);
    Mesh__Msg msg;
    const Mesh__Msg__BodyCase answer = build_read(ctx, e, &at, &msg);
    edge_request *r = edge_upstream(ctx, &msg, msg.key, answer);
    if (r != NULL) {
        edge_read_series_await(series, r);
    }
    edge_read_series_release(&series);
}
