/* Serves two read requests: `state_read` returns a page of a user's state feed, and `who` returns a page of a message's
 * per-member delivery and read receipts. */
#include <string.h>

#include "mesh/base/num.h"
#include "store/apply/channel/subscriber.h"
#include "store/apply/common/entry.h"
#include "store/apply/common/names.h"
#include "store/apply/read/read.h"
#include "store/apply/read/read_records.h"
#include "store/apply/user/account.h"
#include "store/apply/user/bans/user_ban.h"
#include "store/apply/user/followed.h"
#include "store/apply/user/large_avatar.h"
#include "store/apply/user/state/state_feed.h"

/* Returns false after responding with an error, so that a mistyped ID does not give an empty export. */
static bool may_export(store_fsm *fsm, mesh_arena *arena, const store_user *user, Mesh__Msg *answer)
{
    bool exists;
    if (store_read_records_exist(fsm, user, &exists) != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return false;
    }
    if (!exists) {
        store_entry_respond_fault(arena, answer, FAULT_NO_SUCH_USER);
    }
    return exists;
}

void store_read_state(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__StateRead *ask = msg->state_read;
    store_user *user;
    Mesh__StatePage *page = mesh_arena_alloc(arena, sizeof *page);
    mesh__state_page__init(page);
    if (store_users_get(fsm->users, ask->user, &user) != MESH_OK ||
        store_state_feed_head(fsm, user, &page->head) != MESH_OK ||
        (ask->for_export && (store_user_ban_get(fsm, arena, user, fsm->read_ms, &page->ban) != MESH_OK ||
                             store_account_read_card(fsm, arena, ask->user, false, &page->profile) != MESH_OK ||
                             store_large_avatar_read(fsm, arena, page->profile) != MESH_OK))) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return;
    }
    if (ask->for_export && !may_export(fsm, arena, user, answer)) {
        return;
    }
    page->era = store_fsm_era(fsm, user->slot);
    bool goes_on = ask->era == page->era && ask->after <= page->head;
    store_followed_list followed = { 0 };
    if (store_state_feed_page(fsm, arena, user, goes_on ? ask->after : 0, page) != MESH_OK ||
        (ask->for_export && !page->has_more &&
         (store_followed_load(fsm, arena, ask->user, "", &followed) != MESH_OK ||
          store_read_records_of_account(fsm, arena, user, &page->account) != MESH_OK))) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return;
    }
    page->threads = followed.threads;
    page->n_threads = followed.n;
    answer->body_case = MESH__MSG__BODY_STATE_PAGE;
    answer->state_page = page;
}

static Mesh__WhoHas *who_has(store_fsm *fsm, mesh_arena *arena, const store_member *member, const Mesh__Who *ask)
{
    Mesh__WhoHas *has = mesh_arena_alloc(arena, sizeof *has);
    mesh__who_has__init(has);
    has->user = mesh_arena_strdup(arena, member->user);
    has->name = store_names_listed(fsm, arena, member, &has->alias);
    uint64_t read_seq = store_member_present(member) ? member->read_seq : member->frozen_read_seq;
    bool received = store_member_entitled(member, ask->seq); /* false if it was sent during a block */
    has->delivered = received && member->request % 2 == 0 && mesh_max(member->delivered_seq, read_seq) >= ask->seq;
    has->read = received && store_member_visible_read_seq(member, ask->user) >= ask->seq;
    return has;
}

/* Lists the current members who may see the message. Omits its author. In a group, also omits bots (the users that API
 * keys act as). */
static void list_who(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const char *author,
                     const Mesh__Who *ask, Mesh__WhoList *list)
{
    size_t limit = mesh_min(ask->limit == 0 ? STORE_PAGE_ROWS : ask->limit, STORE_PAGE_ROWS);
    list->users = mesh_arena_alloc(arena, limit * sizeof *list->users);
    for (size_t i = store_chat_index_after(chat, ask->after); i < chat->n_members; i++) {
        const store_member *member = chat->members[i];
        bool shown = chat->kind == MESH__CHAT_KIND__CHAT_DIRECT ||
                     (store_member_present(member) && store_member_entitled(member, ask->seq));
        if (!shown || !store_chat_counts_member(chat, member) || strcmp(member->user, author) == 0) {
            continue;
        }
        if (list->n_users == limit) {
            list->has_more = true;
            return;
        }
        list->users[list->n_users++] = who_has(fsm, arena, member, ask);
    }
}

void store_read_who(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__Who *ask = msg->who;
    store_chat *chat;
    Mesh__Entry *entry;
    mesh_err err = store_chats_get(fsm->chats, ask->chat, &chat);
    const store_member *by = err == MESH_OK ? store_subscriber_lookup_requester(fsm, arena, chat, ask->user) : NULL;
    if (err != MESH_OK && err != MESH_NOT_FOUND) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return;
    }
    if (by == NULL || !store_member_present(by) || by->subscriber) {
        store_entry_respond_fault(arena, answer, by == NULL ? FAULT_NOT_FOUND : FAULT_DENIED);
        return;
    }
    if (ask->seq == 0 || ask->seq > chat->head_seq || !store_member_received(by, ask->seq)) {
        store_entry_respond_fault(arena, answer, FAULT_INVALID);
        return;
    }
    err = store_entry_read_unresolved(fsm, arena, chat->slot, chat->id, ask->seq, STORE_ON_COLD_FAIL, &entry);
    if (err != MESH_OK) {
        store_entry_respond_missing(fsm, err, chat->id, ask->seq, answer);
        return;
    }
    Mesh__WhoList *list = mesh_arena_alloc(arena, sizeof *list);
    mesh__who_list__init(list);
    list->chat = mesh_arena_strdup(arena, chat->id);
    list->seq = ask->seq;
    list_who(fsm, arena, chat, entry->sender, ask, list);
    answer->body_case = MESH__MSG__BODY_WHO_LIST;
    answer->who_list = list;
}
