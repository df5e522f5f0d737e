/* Records the non-members that imported history names, on the chat's shard and on their own. */
#include "store/apply/chat/members/import_author.h"

#include <string.h>

#include "store/apply/channel/subscriber.h"
#include "store/apply/common/entry.h"
#include "store/apply/model/admin.h"
#include "store/apply/notice/notice.h"
#include "store/apply/user/blocks.h"

const store_member *store_import_author_lookup(store_fsm *fsm, const store_chat *chat, const char *user)
{
    const Mesh__ApiKey *key = fsm->message.api_key;
    if (!fsm->message.imports || key == NULL || chat->kind == MESH__CHAT_KIND__CHAT_DIRECT || chat->deleted ||
        chat->epoch != 0) {
        return NULL;
    }
    /* A key that may act for others can reach any chat through a member. Its own user has only its own access. */
    if (strcmp(key->user, user) == 0) {
        return store_admin_member(fsm, fsm->arena, chat, user);
    }
    store_member *author = store_subscriber_newcomer(fsm->arena, user);
    author->subscriber = false;
    author->role = MESH__ROLE__ROLE_OWNER;
    return author;
}

static bool needs_record(store_fsm *fsm, const store_chat *chat, const char *user)
{
    if (store_chat_imported_author(chat, user) != NULL) {
        return false;
    }
    const store_member *member = store_subscriber_lookup_requester(fsm, fsm->arena, chat, user);
    return member == NULL || !store_member_present(member);
}

mesh_fault store_import_author_check(store_fsm *fsm, const store_chat *chat, const char *author, char *const *mentions,
                                     size_t n_mentions)
{
    size_t n = needs_record(fsm, chat, author) ? 1 : 0;
    for (size_t i = 0; i < n_mentions; i++) {
        n += needs_record(fsm, chat, mentions[i]) ? 1 : 0;
    }
    return n == 0                                        ? FAULT_NONE
           : chat->n_members + n > STORE_MEMBER_ROWS_MAX ? FAULT_TOO_MANY_MEMBERS
           : store_notice_budget_spent(fsm)              ? FAULT_BUSY
                                                         : FAULT_NONE;
}

static void record(store_fsm *fsm, store_chat *chat, char *user)
{
    if (!needs_record(fsm, chat, user)) {
        return;
    }
    store_member *member = store_chat_ensure_member(chat, user);
    member->imported = true;
    store_chat_save_member(chat, member, fsm->rows);
    store_import_author_notify(fsm, chat, user);
}

void store_import_author_notify(store_fsm *fsm, const store_chat *chat, char *user)
{
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = user;
    marks.chat = chat->id;
    marks.authored = true;
    store_notice_enqueue(fsm, &marks);
}

void store_import_author_record(store_fsm *fsm, store_chat *chat, const Mesh__Entry *entry)
{
    record(fsm, chat, entry->sender);
    for (size_t i = 0; i < entry->n_mentions; i++) {
        record(fsm, chat, entry->mentions[i]);
    }
}

void store_import_author_apply_notice(store_fsm *fsm, const Mesh__Marks *marks)
{
    store_user *user;
    Store__UserChatRow row;
    store_key key;
    store_key_user_chat(&key, mesh_id_slot(fsm->hash_key, marks->to), marks->to, marks->chat);
    if (store_users_get(fsm->users, marks->to, &user) != MESH_OK ||
        store_entry_user_chat(fsm, fsm->arena, &key, true, &row) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return;
    }
    row.authored = true;
    store_rows_pack(fsm->rows, &key, &row, STORE_ROW_HOT);
    store_blocks_send_name(fsm, user, marks->chat);
}
