/* Handler for `user.export`. Builds each page from a series of store reads. */
#include "edge/api/export.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "edge/api/export_entry.h"
#include "edge/session/client_event.h"
#include "edge/session/core_state.h"
#include "edge/session/handlers.h"
#include "edge/session/user_ban.h"
#include "edge/upstream/multi_step.h"
#include "edge/upstream/upstream.h"
#include "mesh/alloc.h"
#include "mesh/fault.h"

#define ALL_FEATURES UINT_MAX
#define PLACE_MAX (2 + 21 + 21 + MESH_ID_MAX + 1)

typedef struct place { /* a parsed cursor; see edge/api/export.h */
    char kind;
    unsigned long long era, seq;
    char chat[MESH_ID_MAX + 1]; /* the chat that the cursor refers to; empty if there is none */
} place;

static bool read_place(const char *text, place *at)
{
    char era[21], seq[21], more;
    *at = (place){ .kind = 's' };
    if (text[0] == '\0') {
        return true;
    }
    int n = sscanf(text, "%c.%20[0-9].%20[0-9].%64s%c", &at->kind, era, seq, at->chat, &more);
    if ((n != 3 && n != 4) || strchr("scm", at->kind) == NULL) {
        return false;
    }
    at->era = strtoull(era, NULL, 10);
    at->seq = strtoull(seq, NULL, 10);
    return at->chat[0] == '\0' ? at->kind != 'm' : mesh_id_valid(at->chat);
}

/* ---- the page ---- */

struct edge_export_page {
    uint64_t id; /* ID of the client's request */
    mesh_arena *arena;
    Client__Exported page;
    size_t capacity; /* capacity of page.messages */
    size_t bytes;
};

void edge_export_drop(edge_session *s)
{
    if (s->export_page != NULL) {
        mesh_arena_destroy(&s->export_page->arena);
        free(s->export_page);
        s->export_page = NULL;
    }
}

static struct edge_export_page *page_of(edge_session *s, uint64_t id)
{
    if (s->export_page != NULL && s->export_page->id != id) {
        edge_export_drop(s);
    }
    if (s->export_page == NULL) {
        s->export_page = mesh_alloc(sizeof *s->export_page);
        *s->export_page = (struct edge_export_page){ .id = id, .arena = mesh_arena_new() };
        client__exported__init(&s->export_page->page);
    }
    return s->export_page;
}

/* Appends a deep copy of part to the page, which outlives the store's response. Returns false if part is too large to
 * copy. */
static bool add(struct edge_export_page *to, const Client__Exported *part)
{
    mesh_buf packed = { 0 };
    ProtobufCMessage *copy;
    mesh_wire_pack(part, &packed);
    mesh_err err = mesh_wire_unpack(&client__exported__descriptor, mesh_buf_slice(&packed), to->arena, &copy);
    to->bytes += packed.size;
    mesh_buf_fini(&packed);
    if (err != MESH_OK) {
        return false;
    }
    const Client__Exported *from = (const Client__Exported *)copy;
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
    return true;
}

static bool is_full(const struct edge_export_page *e, const place *next)
{
    return next->kind == '\0' || next->kind == 's' || e->page.n_messages >= EDGE_EXPORT_MESSAGES ||
           e->bytes >= EDGE_EXPORT_BYTES;
}

/* ---- store reads ---- */

static edge_on_response on_response;

/* Sends the store read for the export position `at`. `first` is true for the first read of a page. A later read of the
 * page is not sent if the router is down or the shard is overloaded; the function then returns false. */
static bool ask(const edge_ctx *ctx, Client__UserExport *export, const place *at, bool first)
{
    static char none[] = "";
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_USER_EXPORT;
    request.user_export = export;
    char *user = edge_upstream_qualify_user(ctx, export->user);
    char *chat = at->chat[0] != '\0' ? edge_upstream_qualify(ctx, at->chat) : none;
    Mesh__StateRead state = MESH__STATE_READ__INIT;
    Mesh__UserChats chats = MESH__USER_CHATS__INIT;
    Mesh__History history = MESH__HISTORY__INIT;
    Mesh__Msg msg = MESH__MSG__INIT;
    Mesh__Msg__BodyCase answer = MESH__MSG__BODY_PAGE;
    if (at->kind == 's') {
        state.user = user;
        state.era = at->era;
        state.after = at->seq;
        state.for_export = true;
        msg.body_case = MESH__MSG__BODY_STATE_READ;
        msg.state_read = &state;
        answer = MESH__MSG__BODY_STATE_PAGE;
    } else if (at->kind == 'c') {
        chats.user = user;
        chats.by_id = true;
        chats.after = chat;
        msg.body_case = MESH__MSG__BODY_USER_CHATS;
        msg.user_chats = &chats;
        answer = MESH__MSG__BODY_USER_CHAT_PAGE;
    } else {
        history.user = user;
        history.chat = chat;
        history.after = at->seq;
        history.from_start = true;
        /* The store recognizes an export by this special limit; see store/apply/read/read_history.c. */
        history.limit = UINT32_MAX;
        msg.body_case = MESH__MSG__BODY_HISTORY;
        msg.history = &history;
    }
    const char *key = at->kind == 'm' ? chat : user;
    if (first) {
        edge_multi_step_start(ctx, &request, &msg, key, answer, on_response);
        return true;
    }
    return edge_multi_step_continue(ctx, &request, &msg, key, answer, on_response);
}

void edge_export_take(const edge_ctx *ctx, const Client__UserExport *request)
{
    place at;
    Client__UserExport export = *request;
    bool valid = mesh_id_user_valid(request->user);
    if (!valid || !read_place(request->after, &at)) {
        edge_upstream_invalid(ctx, valid ? "after: must be the `next` value of a previous page"
                                         : edge_field_check_user(ctx, "user", request->user));
        return;
    }
    (void)ask(ctx, &export, &at, true);
}

/* ---- responses ---- */

static void take_state(const mesh_turn *turn, const Mesh__StatePage *from, Client__Exported *page, place *next)
{
    Client__StateChanges *state = mesh_arena_alloc(turn->arena, sizeof *state);
    client__state_changes__init(state);
    edge_client_event_state(turn->arena, ALL_FEATURES, from->items, from->n_items, 0, state);
    state->era = from->era;
    state->state_seq = from->n_items > 0 ? from->items[from->n_items - 1]->state_seq : from->head;
    page->state = state;
    page->ban = edge_user_ban_event(turn->arena, from->ban);
    if (from->profile != NULL) {
        page->profile = mesh_arena_alloc(turn->arena, sizeof *page->profile);
        *page->profile = edge_client_event_card(from->profile);
    }
    *next = from->has_more ? (place){ 's', state->era, state->state_seq, "" } : (place){ .kind = 'c' };
}

static void take_messages(const mesh_turn *turn, const char *user, const Mesh__Page *from, Client__Exported *page,
                          place *next)
{
    page->messages = mesh_arena_alloc(turn->arena, from->n_entries * sizeof *page->messages + 1);
    for (size_t i = 0; i < from->n_entries; i++) {
        next->seq = from->entries[i]->seq;
        if (edge_export_entry(user, from->entries[i])) {
            Client__Message *message = mesh_arena_alloc(turn->arena, sizeof *message);
            from->entries[i]->chat = from->chat;
            edge_client_event_message(turn->arena, from->entries[i], EDGE_FORM_FULL, message);
            page->messages[page->n_messages++] = message;
        }
    }
    next->kind = from->has_more && from->n_entries > 0 ? 'm' : 'c';
}

/* Converts a store response into `page`, and advances the export cursor *next. Returns false if the response is an
 * error that ends the export. */
static bool take(const mesh_turn *turn, const Mesh__Msg *answer, Client__Exported *page, place *next)
{
    switch (answer->body_case) {
    case MESH__MSG__BODY_STATE_PAGE:
        take_state(turn, answer->state_page, page, next);
        return true;
    case MESH__MSG__BODY_USER_CHAT_PAGE:
        *next = (place){ 0 };
        if (answer->user_chat_page->n_chats > 0) {
            next->kind = 'm';
            (void)snprintf(next->chat, sizeof next->chat, "%s",
                           edge_client_event_bare(answer->user_chat_page->chats[0]->chat));
        }
        return true;
    case MESH__MSG__BODY_PAGE:
        take_messages(turn, page->user, answer->page, page, next);
        return true;
    /* The store returned an error. If the chat was not found, continue with the next chat. A chat can be missing after
     * its shard was restored from an older backup. Any other error ends the export. */
    default:
        next->kind = 'c';
        return next->chat[0] != '\0' && answer->fault->code == FAULT_NOT_FOUND;
    }
}

static bool is_empty(const Client__Exported *page)
{
    return page->state == NULL && page->n_messages == 0;
}

static void put(const edge_ctx *ctx, Client__Exported *page, char *user, char *next)
{
    Client__Event event = CLIENT__EVENT__INIT;
    page->user = user;
    page->next = next;
    event.body_case = CLIENT__EVENT__BODY_USER_EXPORT;
    event.user_export = page;
    edge_ctx_reply(ctx, &event);
    edge_export_drop(ctx->session);
}

static bool on_response(const edge_ctx *ctx, const Mesh__Msg *answer, mesh_slice saved)
{
    const Client__UserExport *request = edge_multi_step_request(ctx, saved)->user_export;
    char text[PLACE_MAX] = "";
    place next;
    Client__Exported part = CLIENT__EXPORTED__INIT;
    part.user = request->user;
    struct edge_export_page *whole = page_of(ctx->session, ctx->id);
    bool good = read_place(request->after, &next) && take(ctx->turn, answer, &part, &next);
    if (good && next.kind != '\0') {
        (void)snprintf(text, sizeof text, "%c.%llu.%llu.%s", next.kind, next.era, next.kind == 'c' ? 0 : next.seq,
                       next.chat);
    }
    if (good && (is_empty(&part) || add(whole, &part))) {
        Client__UserExport on = *request;
        on.after = text;
        if (is_full(whole, &next) || ctx->turn->now.mono >= ctx->session->opened_at + EDGE_EXPORT_MS ||
            !ask(ctx, &on, &next, false)) {
            put(ctx, &whole->page, request->user, text);
        }
        return true;
    }
    /* This read failed, or its result did not fit in the page. If the page already has results from earlier reads,
     * respond with that page. Its cursor makes the next page repeat this read. */
    if (!is_empty(&whole->page)) {
        put(ctx, &whole->page, request->user, request->after);
        return true;
    }
    if (good) {
        put(ctx, &part, request->user, text);
    } else {
        edge_export_drop(ctx->session);
    }
    return good;
}
