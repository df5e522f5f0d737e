/* Serves channel_read, with which an edge reads a channel once for all of its viewers. A response lists new entries and
 * the users who were removed from the channel, both as of the same moment. If the edge applies the removals first, it
 * never shows a removed user an entry from after the removal.
 *
 * The store finds the users who have lost access in the removal log ('R'). This log keeps the channel's last 1,000
 * removals, numbered consecutively. The response omits a removed user who has regained access, for example by
 * rejoining. A removed user who may still read only because anyone may is listed in `removed_guests`, which affects
 * only the sessions of guests.
 *
 * Sometimes the store cannot list the users who have lost access. It then sets `recheck` in the response, and the edge
 * checks the permissions of all viewers, at most 500 per request. This happens in two cases:
 * - The edge has missed a removal that the log no longer has.
 * - The removal log has a new row with an empty user ID, which means that any viewer may have lost access. The store
 *   writes such a row when the rule `read` changes from `anyone` to `members`, and when a group becomes a channel.
 *
 * A `channel_read` can also ask for the member count and for the reaction counts of the newest 20 posts. The store
 * searches only the last 100 entries for those posts, so it may find fewer. */
#include <string.h>

#include "mesh/base/num.h"
#include "store/apply/access/bans.h"
#include "store/apply/channel/roster.h"
#include "store/apply/channel/subscriber.h"
#include "store/apply/chat/messages/reactions.h"
#include "store/apply/cold/cold_index.h"
#include "store/apply/common/entry.h"
#include "store/apply/read/read.h"

#define COUNTED_POSTS 20 /* a response has reaction totals for this number of the newest posts */

/* Returns NULL if the user may not read the channel. */
static const store_member *reader_of(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const char *user)
{
    const store_member *reader = store_subscriber_lookup_reader(fsm, arena, chat, user);
    return reader != NULL && store_member_present(reader) ? reader : NULL;
}

static mesh_err fill_removals(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, uint64_t after,
                              Mesh__ChannelPage *page)
{
    /* A channel numbers its removals of users and remembers the last STORE_REMOVALS_MAX. The edge knows those up to
     * number `after`. If the later ones cannot be listed, the edge must check every viewer's access again. This happens
     * if the edge is too far behind, or is ahead because the shard was restored from a backup. */
    page->recheck = after > chat->removals || chat->removals - after > STORE_REMOVALS_MAX;
    if (page->recheck) {
        return MESH_OK;
    }
    page->removed = mesh_arena_alloc(arena, (chat->removals - after + 1) * sizeof *page->removed);
    page->removed_guests = mesh_arena_alloc(arena, (chat->removals - after + 1) * sizeof *page->removed_guests);
    for (uint64_t number = after + 1; number <= chat->removals; number++) {
        store_key key;
        Store__RemovalRow *row = NULL;
        store_key_removal(&key, chat->slot, chat->id, number);
        mesh_err err = store_rows_read(fsm->rows, &key, &store__removal_row__descriptor, arena, &row);
        if (err != MESH_OK && err != MESH_NOT_FOUND) {
            return MESH_CORRUPT;
        }
        char *user = err == MESH_OK ? row->user : NULL;
        if (user == NULL || user[0] == '\0') {
            page->recheck = true;
            continue;
        }
        const store_member *reader = row->request ? NULL : reader_of(fsm, arena, chat, user);
        if (reader == NULL) {
            /* Report a removed user only if the user still cannot read the channel. The user may have rejoined since
             * the removal, or the channel may be readable by anyone. */
            page->removed[page->n_removed++] = user;
        } else if (reader->role == MESH__ROLE__ROLE_NONE) {
            page->removed_guests[page->n_removed_guests++] = user;
        }
    }
    return MESH_OK;
}

static mesh_err fill_entries(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, uint64_t after,
                             Mesh__ChannelPage *page)
{
    Mesh__Page entries = MESH__PAGE__INIT;
    mesh_err err = store_read_entries_after(fsm, arena, chat, after, &entries);
    page->entries = entries.entries;
    page->n_entries = entries.n_entries;
    for (size_t i = 0; i < page->n_entries; i++) {
        page->entries[i]->chat = page->chat;
    }
    return err;
}

static mesh_err fill_reactions(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, Mesh__ChannelPage *page)
{
    uint64_t above = mesh_max(chat->expired_seq, chat->head_seq - mesh_min(chat->head_seq, STORE_CHANNEL_COUNTED_ROWS));
    page->reactions = mesh_arena_alloc(arena, COUNTED_POSTS * sizeof *page->reactions);
    for (uint64_t seq = chat->head_seq; seq > above && page->n_reactions < COUNTED_POSTS; seq--) {
        Mesh__Entry *entry;
        const Store__ColdBlockRow *block = store_cold_index_find(fsm, chat->id, seq);
        if (block != NULL) {
            seq = block->first_seq; /* a new reaction would have recalled the block */
            continue;
        }
        mesh_arena_reset(fsm->row_arena);
        mesh_err err = store_entry_read_row(fsm, fsm->row_arena, chat->id, seq, STORE_ON_COLD_FAIL, &entry);
        if (err == MESH_NOT_FOUND || (err == MESH_OK && entry->kind != MESH__ENTRY_KIND__ENTRY_TEXT)) {
            continue;
        }
        if (err != MESH_OK || store_reactions_fill(fsm, arena, chat->slot, "", entry) != MESH_OK) {
            return MESH_CORRUPT;
        }
        Mesh__PostReactions *post = page->reactions[page->n_reactions++] = mesh_arena_alloc(arena, sizeof *post);
        mesh__post_reactions__init(post);
        post->seq = seq;
        post->reactions = entry->reactions;
        post->n_reactions = entry->n_reactions;
    }
    return MESH_OK;
}

/* The response names users, not sessions, so a user who has both kinds of session in one read counts as a guest. */
static bool is_guest(const Mesh__ChannelRead *ask, const char *user)
{
    size_t i = 0;
    while (i < ask->n_guests && strcmp(ask->guests[i], user) != 0) {
        i++;
    }
    return i < ask->n_guests;
}

static void fill_checks(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const Mesh__ChannelRead *ask,
                        Mesh__ChannelPage *page)
{
    page->restrictions = mesh_arena_alloc(arena, (ask->n_check + 1) * sizeof *page->restrictions);
    page->denied = mesh_arena_alloc(arena, (ask->n_check + 1) * sizeof *page->denied);
    page->silent = mesh_arena_alloc(arena, (ask->n_check + 1) * sizeof *page->silent);
    for (size_t i = 0; i < ask->n_check; i++) {
        fsm->message.guest = is_guest(ask, ask->check[i]);
        const store_member *reader = reader_of(fsm, arena, chat, ask->check[i]);
        if (reader == NULL) {
            page->denied[page->n_denied++] = mesh_arena_strdup(arena, ask->check[i]);
        } else if (reader->request % 2 == 1) {
            page->silent[page->n_silent++] = mesh_arena_strdup(arena, ask->check[i]);
        }
        Mesh__Restriction *restriction =
            store_bans_restriction(fsm, arena, chat, ask->check[i], reader != NULL, fsm->read_ms);
        if (restriction != NULL) {
            restriction->user = mesh_arena_strdup(arena, ask->check[i]);
            page->restrictions[page->n_restrictions++] = restriction;
        }
    }
    fsm->message.guest = false;
}

static mesh_err fill_page(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const Mesh__ChannelRead *ask,
                          Mesh__ChannelPage *page)
{
    mesh_err err = MESH_OK;
    page->channel = true;
    page->last_seq = chat->head_seq;
    page->removals = chat->removals;
    fill_checks(fsm, arena, chat, ask, page);
    if (ask->entries) {
        err = fill_removals(fsm, arena, chat, ask->removals_after, page);
        err = err == MESH_OK ? fill_entries(fsm, arena, chat, ask->after, page) : err;
    }
    if (ask->counts && err == MESH_OK) {
        page->member_count = store_chat_displayed_size(chat);
        err = fill_reactions(fsm, arena, chat, page);
    }
    return err != MESH_OK ? err : fsm->error;
}

void store_read_channel(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    store_chat *chat;
    Mesh__ChannelPage *page = mesh_arena_alloc(arena, sizeof *page);
    mesh__channel_page__init(page);
    page->chat = mesh_arena_strdup(arena, msg->channel_read->chat);
    page->era = store_fsm_era(fsm, fsm->slot);
    mesh_err err = store_chats_get(fsm->chats, page->chat, &chat);
    if (err == MESH_OK && chat->channel) {
        err = fill_page(fsm, arena, chat, msg->channel_read, page);
    }
    if (err != MESH_OK && err != MESH_NOT_FOUND) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return;
    }
    answer->body_case = MESH__MSG__BODY_CHANNEL_PAGE;
    answer->channel_page = page;
}
