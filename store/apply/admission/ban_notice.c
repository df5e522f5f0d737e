/* Carries a change of a mute or ban from the chat's shard to the user's state feed. */
#include "store/apply/admission/ban_notice.h"

#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/access/bans.h"
#include "store/apply/channel/roster.h"
#include "store/apply/channel/subscriber.h"
#include "store/apply/model/permissions.h"
#include "store/apply/notice/notice.h"
#include "store/apply/user/state/state_feed.h"

static bool is_present(store_fsm *fsm, const store_chat *chat, const char *user)
{
    const store_member *member = store_subscriber_lookup(fsm, fsm->arena, chat, user);
    return member != NULL && store_member_present(member);
}

bool store_ban_notice_was_member(store_fsm *fsm, const store_chat *chat, const char *user)
{
    if (fsm->level < STORE_GROUP_LEVEL_V1) {
        return false;
    }
    const Mesh__Ban *replaced = store_bans_current(fsm, chat, user, fsm->stamp);
    return (replaced != NULL && replaced->was_member) || is_present(fsm, chat, user);
}

void store_ban_notice_send(store_fsm *fsm, store_chat *chat, const Mesh__BanSet *set, bool was_member)
{
    if (fsm->level < STORE_GROUP_LEVEL_V1) {
        return;
    }
    if ((set->off || set->ban->mute) && store_permissions_admits_outsider(chat, STORE_ACCESS_READ, false) &&
        !is_present(fsm, chat, set->ban->user)) {
        store_roster_log_recheck(fsm, chat, set->ban->user);
    }
    /* A plain counter would repeat its values after the chat's shard is restored from an older backup. */
    chat->bans_version = mesh_max(chat->bans_version + 1, fsm->stamp);
    store_chat_save(chat, fsm->rows);

    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = set->ban->user;
    marks.chat = set->chat;
    marks.was_member =
        was_member || (fsm->level >= STORE_GROUP_LEVEL_V2 && store_chat_member(chat, set->ban->user) != NULL);
    marks.restriction = store_bans_describe(fsm->arena, set->off ? NULL : set->ban);
    marks.restriction->version = chat->bans_version;
    store_notice_send(fsm, &marks);
}

void store_ban_notice_apply(store_fsm *fsm, const Mesh__Marks *marks)
{
    store_user *user;
    if (store_users_get(fsm->users, marks->to, &user) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return;
    }
    /* A placeholder has no state feed. The user's first device finds the restriction in the chat's summary. */
    store_state_item *item = user->is_placeholder ? NULL : store_state_feed_chat(fsm, user, marks->chat);
    if (item == NULL) {
        return;
    }
    /* Any user can be banned from any chat. That must not let a stranger add rows to the user's feed. */
    const Mesh__Restriction *old = item->row.chat->restriction;
    if (old != NULL ? marks->restriction->version > old->version : marks->was_member) {
        item->row.chat->restriction = mesh_arena_alloc(fsm->arena, sizeof *old);
        *item->row.chat->restriction = *marks->restriction;
        item->changed = true;
    }
}
