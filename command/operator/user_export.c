/* `parley user export`: writes a user's data to a file: the user's messages, chats, contacts, settings, profile and
 * ban, and other users' entries that refer to the user. Each line is a client protocol frame. Reads are paginated so
 * that they do not block a store. */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "command/node/args.h"
#include "command/operator/user.h"
#include "edge/api/export_entry.h"
#include "edge/codec/json.h"
#include "edge/session/client_event.h"
#include "edge/session/user_ban.h"
#include "mesh/alloc.h"
#include "mesh/fault.h"
#include "mesh/loop.h"

#define ALL_FEATURES UINT_MAX

typedef struct export
{
    cmd_user *u;
    char *user;
    FILE *to;
    mesh_arena *arena; /* reset for each page */
    mesh_buf line;
    unsigned long long messages;
    bool more; /* the last response has a next page */
    /* pagination cursors */
    uint64_t era, state_seq, before, seq;
    char *page_token;
    /* chat IDs, in the order of the user's chat list */
    char **chats;
    size_t n_chats;
}
export;

static void put(export *e, Client__Event *event)
{
    mesh_buf_clear(&e->line);
    edge_json_print(&event->base, &e->line);
    mesh_buf_puts(&e->line, "\n");
    (void)fwrite(e->line.data, 1, e->line.size, e->to); /* Write errors are detected at fclose. */
}

/* ---- pages ---- */

/* Writes the user's profile and ban, if the page has them. */
static void put_account(export *e, const Mesh__StatePage *page)
{
    Client__Event event = CLIENT__EVENT__INIT;
    if (page->profile != NULL) {
        Client__CardShown card = edge_client_event_card(page->profile);
        event.body_case = CLIENT__EVENT__BODY_CARD;
        event.card = &card;
        put(e, &event);
    }
    if (page->ban != NULL) {
        Client__TenantBan *ban = edge_user_ban_event(e->arena, page->ban);
        Client__TenantBanList list = CLIENT__TENANT_BAN_LIST__INIT;
        list.n_bans = 1;
        list.bans = &ban;
        event.body_case = CLIENT__EVENT__BODY_USER_BANS;
        event.user_bans = &list;
        put(e, &event);
    }
}

static void take_state(void *arg, const Mesh__Msg *answer)
{
    export *e = arg;
    const Mesh__StatePage *page = answer->state_page;
    Client__StateChanges changes = CLIENT__STATE_CHANGES__INIT;
    Client__Event event = CLIENT__EVENT__INIT;
    edge_client_event_state(e->arena, ALL_FEATURES, page->items, page->n_items, 0, &changes);
    changes.era = e->era = page->era;
    changes.state_seq = e->state_seq = page->n_items > 0 ? page->items[page->n_items - 1]->state_seq : page->head;
    event.body_case = CLIENT__EVENT__BODY_STATE;
    event.state = &changes;
    put(e, &event);
    e->more = page->has_more;
    if (!e->more) { /* Every page repeats the profile and the ban, so write them once. */
        put_account(e, page);
    }
}

static void take_chats(void *arg, const Mesh__Msg *answer)
{
    export *e = arg;
    const Mesh__UserChatPage *page = answer->user_chat_page;
    e->chats = mesh_realloc(e->chats, (e->n_chats + page->n_chats + 1) * sizeof *e->chats);
    for (size_t i = 0; i < page->n_chats; i++) {
        e->chats[e->n_chats++] = mesh_strdup(page->chats[i]->chat);
        e->before = page->chats[i]->inbox_seq;
    }
    free(e->page_token);
    e->page_token = mesh_strdup(page->next_page_token);
    e->more = page->has_more;
}

static void take_history(void *arg, const Mesh__Msg *answer)
{
    export *e = arg;
    const Mesh__Page *page = answer->page;
    for (size_t i = 0; i < page->n_entries; i++) {
        Client__Message message = CLIENT__MESSAGE__INIT;
        Client__Event event = CLIENT__EVENT__INIT;
        e->seq = page->entries[i]->seq;
        if (!edge_export_entry(edge_client_event_bare(e->user), page->entries[i])) {
            continue;
        }
        page->entries[i]->chat = page->chat;
        edge_client_event_message(e->arena, page->entries[i], EDGE_FORM_FULL, &message);
        event.body_case = CLIENT__EVENT__BODY_MESSAGE;
        event.message = &message;
        put(e, &event);
        e->messages++;
    }
    e->more = page->has_more && page->n_entries > 0;
}

/* ---- requests ---- */

static mesh_fault ask(export *e, Mesh__Msg *msg, cmd_user_callback *take)
{
    mesh_arena_reset(e->arena);
    e->more = false;
    return cmd_user_request(e->u, msg, take, e);
}

static mesh_fault ask_state(export *e)
{
    Mesh__StateRead read = MESH__STATE_READ__INIT;
    MESH_MSG(msg, STATE_READ, state_read, &read);
    msg.key = read.user = e->user;
    read.era = e->era;
    read.after = e->state_seq;
    read.for_export = true;
    return ask(e, &msg, take_state);
}

static mesh_fault ask_chats(export *e)
{
    Mesh__UserChats chats = MESH__USER_CHATS__INIT;
    MESH_MSG(msg, USER_CHATS, user_chats, &chats);
    msg.key = chats.user = e->user;
    chats.before = e->before;
    chats.page_token = e->page_token != NULL ? e->page_token : chats.page_token;
    return ask(e, &msg, take_chats);
}

static mesh_fault ask_history(export *e, char *chat)
{
    Mesh__History history = MESH__HISTORY__INIT;
    MESH_MSG(msg, HISTORY, history, &history);
    msg.key = history.chat = chat;
    history.user = e->user;
    history.after = e->seq;
    history.from_start = true;
    /* The special limit UINT32_MAX tells the store that this read is an export (see
     * store/apply/read/read_history.c). */
    history.limit = UINT32_MAX;
    return ask(e, &msg, take_history);
}

static mesh_fault write_all(export *e)
{
    mesh_fault fault;
    do {
        fault = ask_state(e);
    } while (fault == FAULT_NONE && e->more);
    do {
        fault = fault == FAULT_NONE ? ask_chats(e) : fault;
    } while (fault == FAULT_NONE && e->more);
    for (size_t i = 0; i < e->n_chats && fault == FAULT_NONE; i++) {
        e->seq = 0;
        do {
            fault = ask_history(e, e->chats[i]);
        } while (fault == FAULT_NONE && e->more);
        /* Skip a chat that is in the user's chat list but does not exist. That can happen after the chat's shard was
         * restored from a backup. */
        fault = fault == FAULT_NOT_FOUND ? FAULT_NONE : fault;
    }
    return fault;
}

int cmd_user_export(cmd_user *u, char *user, const char *file)
{
    export e = { .u = u, .user = user, .to = fopen(file, "wx") };
    if (e.to == NULL) {
        cmd_args_fail("%s: %s", file, strerror(errno));
        return 1;
    }
    e.arena = mesh_arena_new();
    mesh_fault fault = write_all(&e);
    bool written = fclose(e.to) == 0;
    if (fault != FAULT_NONE || !written) {
        cmd_args_fail("%s is incomplete: %s", file, written ? mesh_fault_get(fault)->name : strerror(errno));
    } else {
        printf("exported %llu entries from %zu chats\n", e.messages, e.n_chats);
    }
    for (size_t i = 0; i < e.n_chats; i++) {
        free(e.chats[i]);
    }
    free(e.chats);
    free(e.page_token);
    mesh_buf_fini(&e.line);
    mesh_arena_destroy(&e.arena);
    return fault == FAULT_NONE && written ? 0 : 1;
}
