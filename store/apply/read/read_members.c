/* Serves the `members` request: a page of a chat's members, sorted by user ID. A channel stores its subscribers
 * separately from its owner, admins and bots, so the page merges the two lists. */
#include <string.h>

#include "mesh/base/num.h"
#include "store/apply/access/bans.h"
#include "store/apply/channel/privacy.h"
#include "store/apply/channel/subscriber.h"
#include "store/apply/chat/direct_chat.h"
#include "store/apply/chat/messages/read_count.h"
#include "store/apply/common/entry.h"
#include "store/apply/common/names.h"
#include "store/apply/read/read.h"
#include "store/apply/user/account.h"
#include "store/apply/user/guest_mark.h"

/* A position in the chat's sorted member list, and in a sorted page of its subscribers. */
typedef struct cursor {
    size_t member, subscriber;
    size_t n_subscribers;
    char *subscribers[STORE_PAGE_ROWS + 1]; /* one extra, to detect has_more */
} cursor;

/* Returns the next member or subscriber, or NULL at the end. */
static const store_member *next(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, cursor *at)
{
    while (at->member < chat->n_members && !store_direct_chat_is_listed(chat, chat->members[at->member])) {
        at->member++;
    }
    const store_member *member = at->member < chat->n_members ? chat->members[at->member] : NULL;
    if (at->subscriber < at->n_subscribers &&
        (member == NULL || strcmp(at->subscribers[at->subscriber], member->user) < 0)) {
        return store_subscriber_lookup(fsm, arena, chat, at->subscribers[at->subscriber++]);
    }
    at->member++;
    return member;
}

static void fill_list(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const Mesh__Members *ask,
                      Mesh__MemberList *list)
{
    size_t limit = ask->limit == 0 ? STORE_PAGE_ROWS : mesh_min(ask->limit, STORE_PAGE_ROWS);
    cursor at = { .member = store_chat_index_after(chat, ask->after) };
    if (list->subscribers_hidden) {
        at.subscribers[0] = ask->user;
        at.n_subscribers = strcmp(ask->user, ask->after) > 0 ? 1 : 0;
    } else if (chat->channel) {
        at.n_subscribers = store_subscriber_list(fsm, arena, chat, ask->after, at.subscribers, limit + 1);
    }
    list->members = mesh_arena_alloc(arena, limit * sizeof *list->members);
    for (const store_member *member; (member = next(fsm, arena, chat, &at)) != NULL;) {
        if (list->n_members == limit) {
            list->has_more = true;
            break;
        }
        Mesh__Member *m = mesh_arena_alloc(arena, sizeof *m);
        mesh__member__init(m);
        m->user = mesh_arena_strdup(arena, member->user);
        m->role = chat->kind == MESH__CHAT_KIND__CHAT_DIRECT ? MESH__ROLE__ROLE_MEMBER : member->role;
        m->read_seq = store_member_visible_read_seq(member, ask->user);
        m->app = member->app;
        m->guest = store_guest_mark_of_member(fsm, arena, member);
        m->name = store_names_listed(fsm, arena, member, &m->alias);
        m->profile_elsewhere =
            ask->profiles && !store_account_local_profile(fsm, arena, m->user, &m->avatar, &m->metadata);
        list->members[list->n_members++] = m;
    }
}

void store_read_members(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__Members *ask = msg->members;
    store_chat *chat;
    mesh_err err = store_chats_get(fsm->chats, ask->chat, &chat);
    const store_member *by = err == MESH_OK ? store_subscriber_lookup_requester(fsm, arena, chat, ask->user) : NULL;
    if ((err != MESH_OK && err != MESH_NOT_FOUND) || fsm->error != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return;
    }
    if (by == NULL || !store_member_present(by)) {
        store_entry_respond_fault(arena, answer, by == NULL ? FAULT_NOT_FOUND : FAULT_DENIED);
        return;
    }
    Mesh__MemberList *list = mesh_arena_alloc(arena, sizeof *list);
    mesh__member_list__init(list);
    list->chat = mesh_arena_strdup(arena, chat->id);
    list->subscribers_hidden = store_privacy_hides_subscribers(fsm, chat, by);
    list->read_only = !store_bans_may_post(fsm, chat, by, fsm->read_ms);
    fill_list(fsm, arena, chat, ask, list);
    if (fsm->error != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return;
    }
    list->member_count = store_chat_size(chat);
    list->read_by = chat->channel ? NULL : store_read_count(chat, arena);
    list->silent = by->request % 2 == 1 || by->subscriber;
    list->channel = chat->channel;
    list->epoch = chat->epoch;
    answer->body_case = MESH__MSG__BODY_MEMBER_LIST;
    answer->member_list = list;
}
