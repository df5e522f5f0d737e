/* Handles chat_join and chat_peek. A user who may not join gets FAULT_NOT_FOUND, as if the chat did not exist. */
#include "store/apply/admission/join.h"

#include "store/apply/access/bans.h"
#include "store/apply/access/link_floor.h"
#include "store/apply/admission/invites.h"
#include "store/apply/channel/subscriber.h"
#include "store/apply/chat/apply_chat.h"
#include "store/apply/common/entry.h"
#include "store/apply/model/permissions.h"
#include "store/apply/read/read.h"

/* Returns the group or channel. If there is none, sets `answer` to the error and returns NULL. */
static store_chat *find_chat(store_fsm *fsm, mesh_arena *arena, const char *id, Mesh__Msg *answer)
{
    store_chat *chat;
    mesh_err err = mesh_id_is_direct(id) ? MESH_NOT_FOUND : store_chats_get(fsm->chats, id, &chat);
    err = err == MESH_OK && chat->deleted ? MESH_NOT_FOUND : err;
    if (err == MESH_OK) {
        return chat;
    }
    if (err == MESH_NOT_FOUND) {
        store_entry_respond_fault(arena, answer, FAULT_NOT_FOUND);
    } else {
        store_entry_respond_corrupt(fsm, arena, answer);
    }
    return NULL;
}

static Mesh__Role role_of(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const char *user)
{
    const store_member *member = store_subscriber_lookup(fsm, arena, chat, user);
    return member != NULL ? member->role : MESH__ROLE__ROLE_NONE;
}

/* Responds with what a user may know about the chat before joining it. */
static void respond_preview(mesh_arena *arena, const store_chat *chat, Mesh__Role role, Mesh__Msg *answer)
{
    Mesh__ChatList *list = mesh_arena_alloc(arena, sizeof *list);
    Mesh__Summary *summary = mesh_arena_alloc(arena, sizeof *summary);
    mesh__chat_list__init(list);
    mesh__summary__init(summary);
    summary->chat = mesh_arena_strdup(arena, chat->id);
    summary->kind = chat->kind;
    summary->name = mesh_arena_strdup(arena, chat->name);
    summary->member_count = store_chat_displayed_size(chat);
    summary->channel = chat->channel;
    summary->encrypted = chat->epoch != 0;
    summary->role = role;
    summary->rules = store_permissions_list(chat, arena);
    list->chats = mesh_arena_alloc(arena, sizeof *list->chats);
    list->chats[list->n_chats++] = summary;
    answer->body_case = MESH__MSG__BODY_CHAT_LIST;
    answer->chat_list = list;
}

/* Responds with the chat as it appears in the chat list. The user must be allowed to read it. */
static void respond_summary(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const Mesh__ChatJoin *join,
                            Mesh__Msg *answer)
{
    Mesh__HeadAsk ask = MESH__HEAD_ASK__INIT;
    Mesh__HeadAsk *asks = &ask;
    Mesh__Heads heads = MESH__HEADS__INIT;
    ask.chat = join->chat;
    heads.user = join->user;
    heads.chats = &asks;
    heads.n_chats = 1;
    heads.readable_only = true;
    MESH_MSG(msg, HEADS, heads, &heads);
    store_read_heads(fsm, arena, &msg, answer);
    if (answer->body_case == MESH__MSG__BODY_CHAT_LIST && answer->chat_list->n_chats == 0) {
        /* store_read_heads skips a chat whose last entry is missing from the database. Fall back to the basic details
         * that a user sees before joining, such as the name and member count. */
        respond_preview(arena, chat, role_of(fsm, arena, chat, join->user), answer);
    }
}

/* Returns true if a user who is not in the chat may join it with this request. Otherwise sets `answer` to the error.
 * `open` means that no invite link is needed. */
static bool admits(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const Mesh__ChatJoin *join, bool open,
                   uint64_t now_ms, Mesh__Msg *answer)
{
    static char banned[] = FAULT_DETAIL_BANNED;
    const bool has_link = join->invite_hash.len > 0;
    const Mesh__Invite *invite = has_link ? store_invites_find(fsm, arena, chat, join->invite_hash, now_ms) : NULL;
    if (has_link ? invite == NULL : !open) {
        store_entry_respond_fault(arena, answer, FAULT_NOT_FOUND);
        return false;
    }
    if (fsm->message.guest) {
        store_entry_respond_detail(arena, answer, FAULT_DENIED, FAULT_DETAIL_GUEST);
        return false;
    }
    if (store_bans_get(fsm, chat, join->user, now_ms) == STORE_BAN_BANNED) {
        store_entry_respond_fault(arena, answer, FAULT_DENIED);
        answer->fault->detail = banned;
        answer->fault->restriction = store_bans_restriction(fsm, arena, chat, join->user, true, now_ms);
        return false;
    }
    if (!open && !store_link_floor_admits(fsm, arena, chat, join->user, invite)) {
        store_entry_respond_detail(arena, answer, FAULT_NOT_FOUND, FAULT_DETAIL_OLD_LINK);
        return false;
    }
    return true;
}

void store_join_apply(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__ChatJoin *join = msg->chat_join;
    store_chat *chat = find_chat(fsm, fsm->arena, join->chat, answer);
    if (chat == NULL) {
        return;
    }
    if (role_of(fsm, fsm->arena, chat, join->user) == MESH__ROLE__ROLE_NONE) {
        bool open = store_permissions_admits_outsider(chat, STORE_ACCESS_JOIN, fsm->message.guest);
        if (!admits(fsm, fsm->arena, chat, join, open, fsm->stamp, answer)) {
            return;
        }
        store_apply_chat_admit(fsm, msg, answer);
        if (answer->body_case != MESH__MSG__BODY_SENT) {
            return;
        }
        if (role_of(fsm, fsm->arena, chat, join->user) == MESH__ROLE__ROLE_NONE) {
            /* The join was acknowledged, yet the user is not a member. So the request was a retry of an earlier join
             * and was not applied again, and the user has since left or been removed. */
            store_entry_respond_fault(fsm->arena, answer, FAULT_CONFLICT);
            return;
        }
        if (join->invite_hash.len > 0) {
            store_invites_use(fsm, chat, join->invite_hash);
        }
    }
    respond_summary(fsm, fsm->arena, chat, join, answer);
}

void store_join_peek(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__ChatJoin *peek = msg->chat_peek;
    const store_chat *chat = find_chat(fsm, arena, peek->chat, answer);
    if (chat == NULL) {
        return;
    }
    Mesh__Role role = role_of(fsm, arena, chat, peek->user);
    bool readable = chat->channel && store_permissions_admits_outsider(chat, STORE_ACCESS_READ, fsm->message.guest);
    bool open = readable || store_permissions_admits_outsider(chat, STORE_ACCESS_JOIN, fsm->message.guest);
    if (role != MESH__ROLE__ROLE_NONE ||
        (store_invites_allow_creator(fsm, arena, chat, peek->invite_hash, fsm->read_ms, answer) &&
         admits(fsm, arena, chat, peek, open, fsm->read_ms, answer))) {
        if (readable || role != MESH__ROLE__ROLE_NONE) {
            respond_summary(fsm, arena, chat, peek, answer);
        } else {
            respond_preview(arena, chat, role, answer);
        }
    }
    if (fsm->error != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, answer);
    }
}
