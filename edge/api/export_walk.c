/* The order of the store reads of a user's data export, and their conversion to client frames. */
#include "edge/api/export_walk.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "edge/api/export_entry.h"
#include "edge/api/export_records.h"
#include "edge/session/client_event.h"
#include "edge/session/user_ban.h"
#include "mesh/wire/fault.h"

#define ALL_FEATURES UINT_MAX
#define CURSOR_SIZE (2 + 21 + 21 + MESH_ID_MAX + 1)

/* ---- cursors ---- */

bool edge_export_walk_parse(const char *text, edge_export_cursor *at)
{
    char stage, era[21], seq[21], more;
    *at = EDGE_EXPORT_START;
    if (text[0] == '\0') {
        return true;
    }
    int n = sscanf(text, "%c.%20[0-9].%20[0-9].%64s%c", &stage, era, seq, at->chat, &more);
    if ((n != 3 && n != 4) || strchr("scrm", stage) == NULL) {
        return false;
    }
    at->stage = (edge_export_stage)stage;
    at->era = strtoull(era, NULL, 10);
    at->seq = strtoull(seq, NULL, 10);
    const bool needs_chat = at->stage == EDGE_EXPORT_RECORDS || at->stage == EDGE_EXPORT_HISTORY;
    return at->chat[0] == '\0' ? !needs_chat : mesh_id_valid(at->chat);
}

char *edge_export_walk_format(mesh_arena *arena, const edge_export_cursor *at)
{
    char *text = mesh_arena_alloc(arena, CURSOR_SIZE);
    if (at->stage != EDGE_EXPORT_END) {
        (void)snprintf(text, CURSOR_SIZE, "%c.%" PRIu64 ".%" PRIu64 ".%s", (char)at->stage, at->era, at->seq, at->chat);
    }
    return text;
}

/* ---- requests ---- */

/* Returns the cursor's chat with the tenant of `user`, or empty text if the cursor has no chat. */
static char *qualified_chat(mesh_arena *arena, const char *user, const edge_export_cursor *at)
{
    char *chat = mesh_arena_alloc(arena, MESH_QID_MAX + 1);
    if (at->chat[0] != '\0') {
        (void)snprintf(chat, MESH_QID_MAX + 1, "%.*s%s", (int)(mesh_qid_bare(user) - user), user, at->chat);
    }
    return chat;
}

static Mesh__Msg state_request(mesh_arena *arena, const char *user, const edge_export_cursor *at)
{
    Mesh__StateRead *read = mesh_arena_alloc(arena, sizeof *read);
    mesh__state_read__init(read);
    MESH_MSG(msg, STATE_READ, state_read, read);
    msg.key = read->user = mesh_arena_strdup(arena, user);
    read->era = at->era;
    read->after = at->seq;
    read->for_export = true;
    return msg;
}

static Mesh__Msg next_chat_request(mesh_arena *arena, const char *user, const edge_export_cursor *at)
{
    Mesh__UserChats *chats = mesh_arena_alloc(arena, sizeof *chats);
    mesh__user_chats__init(chats);
    MESH_MSG(msg, USER_CHATS, user_chats, chats);
    msg.key = chats->user = mesh_arena_strdup(arena, user);
    chats->by_id = true;
    chats->after = qualified_chat(arena, user, at);
    return msg;
}

static Mesh__Msg records_request(mesh_arena *arena, const char *user, const edge_export_cursor *at)
{
    Mesh__RecordsRead *read = mesh_arena_alloc(arena, sizeof *read);
    mesh__records_read__init(read);
    MESH_MSG(msg, RECORDS_READ, records_read, read);
    msg.key = read->chat = qualified_chat(arena, user, at);
    read->user = mesh_arena_strdup(arena, user);
    read->after = at->seq;
    return msg;
}

static Mesh__Msg history_request(mesh_arena *arena, const char *user, const edge_export_cursor *at)
{
    Mesh__History *history = mesh_arena_alloc(arena, sizeof *history);
    mesh__history__init(history);
    MESH_MSG(msg, HISTORY, history, history);
    msg.key = history->chat = qualified_chat(arena, user, at);
    history->user = mesh_arena_strdup(arena, user);
    history->after = at->seq;
    history->from_start = true;
    /* The store recognizes an export by this special limit; see store/apply/read/read_history.c. */
    history->limit = UINT32_MAX;
    return msg;
}

static Mesh__Msg__BodyCase response_type(edge_export_stage stage)
{
    return stage == EDGE_EXPORT_STATE       ? MESH__MSG__BODY_STATE_PAGE
           : stage == EDGE_EXPORT_NEXT_CHAT ? MESH__MSG__BODY_USER_CHAT_PAGE
           : stage == EDGE_EXPORT_RECORDS   ? MESH__MSG__BODY_CHAT_RECORDS
                                            : MESH__MSG__BODY_PAGE;
}

Mesh__Msg__BodyCase edge_export_walk_request(mesh_arena *arena, const char *user, const edge_export_cursor *at,
                                             Mesh__Msg *msg)
{
    *msg = at->stage == EDGE_EXPORT_STATE       ? state_request(arena, user, at)
           : at->stage == EDGE_EXPORT_NEXT_CHAT ? next_chat_request(arena, user, at)
           : at->stage == EDGE_EXPORT_RECORDS   ? records_request(arena, user, at)
                                                : history_request(arena, user, at);
    return response_type(at->stage);
}

/* ---- responses ---- */

static void take_state(mesh_arena *arena, const Mesh__StatePage *page, edge_export_cursor *at, Client__Exported *part)
{
    Client__StateChanges *state = mesh_arena_alloc(arena, sizeof *state);
    client__state_changes__init(state);
    edge_client_event_state(arena, ALL_FEATURES, page->items, page->n_items, 0, state);
    state->era = page->era;
    state->state_seq = page->n_items > 0 ? page->items[page->n_items - 1]->state_seq : page->head;
    part->state = state;
    part->ban = edge_user_ban_event(arena, page->ban);
    if (page->n_threads > 0) { /* in an object, because a client may iterate over a page's first array */
        part->threads = mesh_arena_alloc(arena, sizeof *part->threads);
        client__thread_list__init(part->threads);
        part->threads->n_threads = page->n_threads;
        part->threads->threads = edge_client_event_threads(arena, page->threads, page->n_threads);
    }
    if (page->account != NULL) {
        part->account = edge_export_records_of_account(arena, page->account);
    }
    if (page->profile != NULL) {
        part->profile = mesh_arena_alloc(arena, sizeof *part->profile);
        *part->profile = edge_client_event_card(page->profile);
    }
    *at = page->has_more ? (edge_export_cursor){ EDGE_EXPORT_STATE, state->era, state->state_seq, "" }
                         : (edge_export_cursor){ .stage = EDGE_EXPORT_NEXT_CHAT };
}

edge_export_cursor edge_export_walk_enter(const Mesh__UserChatPage *page, size_t i)
{
    edge_export_cursor at = { .stage = EDGE_EXPORT_END };
    if (i < page->n_chats) {
        at.stage = EDGE_EXPORT_RECORDS;
        (void)snprintf(at.chat, sizeof at.chat, "%s", edge_client_event_bare(page->chats[i]->chat));
    }
    return at;
}

static void take_records(mesh_arena *arena, const Mesh__ChatRecords *records, edge_export_cursor *at,
                         Client__Exported *part)
{
    part->records = edge_export_records_of_chat(arena, at->chat, records);
    at->stage = records->next != 0 ? EDGE_EXPORT_RECORDS : EDGE_EXPORT_HISTORY;
    at->seq = records->next;
}

static void end_chat(edge_export_cursor *at)
{
    at->stage = EDGE_EXPORT_NEXT_CHAT;
    at->seq = 0;
}

static void take_history(mesh_arena *arena, const char *user, const Mesh__Page *page, edge_export_cursor *at,
                         Client__Exported *part)
{
    part->messages = mesh_arena_alloc(arena, page->n_entries * sizeof *part->messages + 1);
    for (size_t i = 0; i < page->n_entries; i++) {
        Mesh__Entry *entry = page->entries[i];
        at->seq = entry->seq;
        if (edge_export_entry(mesh_qid_bare(user), entry)) {
            Client__Message *message = mesh_arena_alloc(arena, sizeof *message);
            entry->chat = page->chat;
            edge_client_event_message(arena, entry, EDGE_FORM_THREADS, message);
            part->messages[part->n_messages++] = message;
        }
    }
    if (!page->has_more || page->n_entries == 0) {
        end_chat(at);
    }
}

bool edge_export_walk_advance(mesh_arena *arena, const char *user, const Mesh__Msg *response, edge_export_cursor *at,
                              Client__Exported *part)
{
    client__exported__init(part);
    /* A chat of the user can be missing after its shard was restored from an older backup. */
    if (at->stage == EDGE_EXPORT_HISTORY && response->body_case == MESH__MSG__BODY_FAULT &&
        response->fault->code == FAULT_NOT_FOUND) {
        end_chat(at);
    } else if (response->body_case != response_type(at->stage)) {
        return false;
    } else if (at->stage == EDGE_EXPORT_STATE) {
        take_state(arena, response->state_page, at, part);
    } else if (at->stage == EDGE_EXPORT_NEXT_CHAT) {
        *at = edge_export_walk_enter(response->user_chat_page, 0);
    } else if (at->stage == EDGE_EXPORT_RECORDS) {
        take_records(arena, response->chat_records, at, part);
    } else {
        take_history(arena, user, response->page, at, part);
    }
    return true;
}
