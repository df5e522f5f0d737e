/* Handles the BanSet and Bans requests. */
#include "store/apply/admission/apply_ban.h"

#include <string.h>

#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/access/bans.h"
#include "store/apply/access/invite_rows.h"
#include "store/apply/access/link_floor.h"
#include "store/apply/admission/ban_notice.h"
#include "store/apply/admission/moderator.h"
#include "store/apply/channel/roster.h"
#include "store/apply/channel/subscriber.h"
#include "store/apply/chat/apply_chat.h"
#include "store/apply/chat/erase_chat.h"
#include "store/apply/common/entry.h"
#include "store/apply/model/admin.h"
#include "store/apply/notice/notice.h"

static char none[] = "";

/* Returns true if the requester's role is high enough to ban the target. The rule is the same as for removing a
 * member: the owner cannot be banned, and only the owner may ban an admin. */
static bool outranks(const store_chat *chat, const Mesh__BanSet *set)
{
    const store_member *target = store_chat_member(chat, set->ban->user);
    Mesh__Role role = target != NULL ? target->role : MESH__ROLE__ROLE_NONE;
    return role == MESH__ROLE__ROLE_NONE || store_chat_member(chat, set->user)->role < role;
}

/* Returns true if the requester may impose or lift this ban. A request with admin access (store/apply/model/admin.h)
 * may ban any other user, even the owner, and lift any ban. The owner may also lift any ban. Otherwise the requester
 * must outrank the target. For example, a muted admin can lift a member's mute but not their own. An existing ban
 * is also protected by store_apply_ban_allow_change. */
static bool may_set(const store_fsm *fsm, const store_chat *chat, const Mesh__BanSet *set)
{
    if (store_admin_allows(fsm, chat->id, set->user)) {
        return set->off || strcmp(set->ban->user, set->user) != 0;
    }
    return outranks(chat, set) || (set->off && store_chat_member(chat, set->user)->role == MESH__ROLE__ROLE_OWNER);
}

static Mesh__Rank rank_of(const store_member *member)
{
    return member->admin                            ? MESH__RANK__RANK_BACKEND
           : member->role == MESH__ROLE__ROLE_OWNER ? MESH__RANK__RANK_OWNER
           : member->role == MESH__ROLE__ROLE_ADMIN ? MESH__RANK__RANK_ADMIN
                                                    : MESH__RANK__RANK_NONE;
}

/* Infers the rank of a ban that was stored without one. The ban needed admin access if its author never was a member,
 * or is the user of an API key whose role would not allow it. Otherwise the author's current role counts. */
static Mesh__Rank inferred_rank(const store_chat *chat, const Mesh__Ban *ban)
{
    const store_member *author = store_chat_member(chat, ban->by), *target = store_chat_member(chat, ban->user);
    if (author == NULL ||
        (author->app && rank_of(author) <= (target != NULL ? rank_of(target) : MESH__RANK__RANK_NONE))) {
        return MESH__RANK__RANK_BACKEND;
    }
    return rank_of(author);
}

bool store_apply_ban_allow_change(mesh_arena *arena, const store_chat *chat, const store_member *by,
                                  const Mesh__Ban *ban, Mesh__Msg *answer)
{
    static char rank[] = FAULT_DETAIL_RANK;
    if (ban == NULL || rank_of(by) >= (ban->rank != MESH__RANK__RANK_NONE ? ban->rank : inferred_rank(chat, ban))) {
        return true;
    }
    store_entry_respond_fault(arena, answer, FAULT_DENIED);
    if (rank_of(by) != MESH__RANK__RANK_NONE) { /* only moderators may learn that the ban exists */
        answer->fault->detail = rank;
    }
    return false;
}

/* A user has one row for both sanctions, so imposing or lifting a mute would end a ban. */
static bool weakens_ban(store_fsm *fsm, const store_chat *chat, const Mesh__Ban *request)
{
    return fsm->level >= STORE_GROUP_LEVEL_V2 && request->mute &&
           store_bans_get(fsm, chat, request->user, fsm->stamp) == STORE_BAN_BANNED;
}

/* Takes away the user's access. Returns false if that failed, in which case `answer` is the error. */
static bool expel(store_fsm *fsm, store_chat *chat, const Mesh__Msg *request, Mesh__Msg *answer)
{
    const Mesh__BanSet *set = request->ban_set;
    const store_member *target = store_subscriber_lookup(fsm, fsm->arena, chat, set->ban->user);
    if (target == NULL || !store_member_present(target)) {
        if (chat->channel) {
            /* The user is not in the channel, but a public channel can have viewers who have not joined it. Log a
             * removal, so that the edges drop the user from the channel's viewers. */
            store_roster_log_removal(fsm, chat, set->ban->user);
            store_chat_save(chat, fsm->rows);
        }
        return true;
    }
    Mesh__ChatEdit edit = MESH__CHAT_EDIT__INIT;
    MESH_MSG(msg, CHAT_EDIT, chat_edit, &edit);
    edit.user = set->user;
    edit.user_name = set->user_name;
    edit.chat = msg.key = set->chat;
    edit.client_msg_id = set->client_msg_id;
    edit.op = MESH__EDIT_OP__EDIT_REMOVE;
    edit.members = &set->ban->user;
    edit.n_members = 1;
    msg.guests_inherit_last = request->guests_inherit_last;
    store_apply_chat_edit(fsm, &msg, answer);
    return answer->body_case == MESH__MSG__BODY_SENT;
}

static bool impose(store_fsm *fsm, store_chat *chat, const Mesh__Msg *request, bool was_member, Mesh__Msg *answer)
{
    static char full[] = FAULT_DETAIL_BANS;
    const Mesh__BanSet *set = request->ban_set;
    if (!store_bans_reserve(fsm, chat, set->ban->user)) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_INVALID);
        answer->fault->detail = full;
        return false;
    }
    if (!set->ban->mute && !expel(fsm, chat, request, answer)) {
        return false;
    }
    Mesh__Ban ban = MESH__BAN__INIT;
    ban.user = set->ban->user;
    ban.until_ms = set->ban->until_ms;
    ban.mute = set->ban->mute;
    ban.by = set->user;
    ban.was_member = was_member;
    if (fsm->level >= STORE_GROUP_LEVEL_V1) {
        ban.rank = rank_of(store_subscriber_lookup_requester(fsm, fsm->arena, chat, set->user));
    }
    bool deletes = set->delete_messages && store_bans_note_deletion(fsm, chat, &ban);
    store_link_floor_record_ban(fsm, chat, ban.user);
    store_bans_put(fsm, chat, &ban);
    store_invite_rows_prune(fsm, chat);
    if (deletes) {
        store_erase_chat_delete_messages(fsm, chat, ban.user, set->user, chat->head_seq);
    }
    return true;
}

static uint64_t hash_of(store_fsm *fsm, Mesh__BanSet content)
{
    content.expired = false;
    content.user_name = none;
    return store_entry_dedupe_hash(fsm, MESH__MSG__BODY_BAN_SET, &content);
}

/* Deletes what the ban set->ban_id would have deleted with delete_messages. That ban may since have been lifted or
 * replaced, so its dedupe row is the evidence of it, and has the chat's last seq at that time. */
static void delete_for_earlier_ban(store_fsm *fsm, store_chat *chat, const Mesh__BanSet *set, uint64_t hash,
                                   Mesh__Msg *answer)
{
    Mesh__BanSet earlier = *set;
    earlier.client_msg_id = set->ban_id;
    earlier.ban_id = none;
    earlier.delete_messages = false;
    if (!store_entry_dedupe_check(fsm, set->chat, set->user, set->ban_id, hash_of(fsm, earlier), answer)) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_NOT_FOUND);
    }
    if (answer->body_case != MESH__MSG__BODY_SENT) {
        return;
    }
    store_erase_chat_delete_messages(fsm, chat, set->ban->user, set->user, answer->sent->seq);
    store_entry_respond_head(fsm, chat, set->client_msg_id, answer);
    if (answer->body_case == MESH__MSG__BODY_SENT) {
        answer->sent->dup = false;
        store_entry_dedupe_save(fsm, set->chat, set->user, set->client_msg_id, hash, answer->sent->seq);
    }
}

void store_apply_ban(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__BanSet *set = msg->ban_set;
    if (store_notice_budget_spent(fsm)) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_BUSY);
        return;
    }
    store_chat *chat = store_moderator_chat(fsm, fsm->arena, set->chat, set->user, answer);
    uint64_t hash = hash_of(fsm, *set);
    if (chat == NULL || store_entry_dedupe_check(fsm, set->chat, set->user, set->client_msg_id, hash, answer)) {
        return;
    }
    if (set->expired && set->ban_id[0] == '\0') {
        store_entry_respond_fault(fsm->arena, answer, FAULT_INVALID);
        answer->fault->detail = mesh_arena_strdup(fsm->arena, FAULT_DETAIL_PAST);
        return;
    }
    if (!may_set(fsm, chat, set)) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_DENIED);
        return;
    }
    if (set->ban_id[0] != '\0') {
        delete_for_earlier_ban(fsm, chat, set, hash, answer);
        return;
    }
    if (weakens_ban(fsm, chat, set->ban)) {
        store_entry_respond_detail(fsm->arena, answer, FAULT_CONFLICT, FAULT_DETAIL_UNBAN);
        return;
    }
    bool was_member = store_ban_notice_was_member(fsm, chat, set->ban->user);
    if (set->off) {
        store_invite_rows_prune(fsm, chat);
        store_link_floor_record_ban(fsm, chat, set->ban->user);
        store_bans_remove(fsm, chat, set->ban->user);
    } else if (!impose(fsm, chat, msg, was_member, answer)) {
        return;
    }
    store_ban_notice_send(fsm, chat, set, was_member);
    if (answer->body_case != MESH__MSG__BODY_SENT) {
        store_entry_respond_head(fsm, chat, set->client_msg_id, answer);
    }
    answer->sent->dup = false;
    /* Save the dedupe row of this request. If the ban removed the user from the chat, that removal has saved a
     * dedupe row with the same key, and this row replaces it. */
    store_entry_dedupe_save(fsm, set->chat, set->user, set->client_msg_id, hash, answer->sent->seq);
}

void store_apply_ban_list(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__Bans *ask = msg->bans;
    const store_chat *chat = store_moderator_chat(fsm, arena, ask->chat, ask->user, answer);
    if (chat == NULL) {
        return;
    }
    Mesh__BanList *list = mesh_arena_alloc(arena, sizeof *list);
    mesh__ban_list__init(list);
    list->chat = mesh_arena_strdup(arena, chat->id);
    size_t limit = mesh_min(ask->limit == 0 ? STORE_PAGE_ROWS : ask->limit, STORE_PAGE_ROWS);
    if (store_bans_list(fsm, arena, chat, ask->after, limit, list) != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return;
    }
    answer->body_case = MESH__MSG__BODY_BAN_LIST;
    answer->ban_list = list;
}
