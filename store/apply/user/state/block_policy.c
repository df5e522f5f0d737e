/* Records the policy `blocks_everywhere` in the log, and looks up blocks under it. */
#include "store/apply/user/state/block_policy.h"

#include <string.h>

#include "mesh/version.h"
#include "store/apply/notice/notice_kind.h"
#include "store/apply/user/state/state_feed.h"

static bool lists_tenant_of(store_policy_tenants list, const char *qid)
{
    const size_t size = strcspn(qid, "/");
    for (size_t i = 0; i < list.n; i++) {
        if (strncmp(list.names[i], qid, size) == 0 && list.names[i][size] == '\0') {
            return true;
        }
    }
    return false;
}

static store_policy_tenants list_of(const Mesh__Msg *msg)
{
    return (store_policy_tenants){ .names = msg->blocks_everywhere, .n = msg->n_blocks_everywhere };
}

/* `room` is the most tenants that the message can have. */
static void add_tenant_of(mesh_arena *arena, const char *qid, size_t room, Mesh__Msg *form)
{
    if (lists_tenant_of(list_of(form), qid)) {
        return;
    }
    if (form->n_blocks_everywhere == 0) {
        form->blocks_everywhere = mesh_arena_alloc(arena, room * sizeof *form->blocks_everywhere);
    }
    char *tenant = mesh_arena_strdup(arena, qid);
    tenant[strcspn(tenant, "/")] = '\0';
    form->blocks_everywhere[form->n_blocks_everywhere++] = tenant;
}

/* Returns the chat to which the request may add a member or a mention, or NULL. A blocked user's direct messages are
 * never delivered, so only an API key's matter. That keeps the policy out of most log entries. */
static const char *chat_of(const Mesh__Msg *msg)
{
    if (msg->body_case == MESH__MSG__BODY_APPEND) {
        const Mesh__Entry *entry = msg->append->entry;
        return !mesh_id_is_direct(entry->chat) || entry->by_app ? entry->chat : NULL;
    }
    return !mesh_id_is_direct(msg->key) || msg->api_key != NULL ? msg->key : NULL;
}

void store_block_policy_to_log(const store_fsm *fsm, mesh_arena *arena, bool reaches_users, Mesh__Msg *form)
{
    form->n_blocks_everywhere = 0;
    if (fsm->level < STORE_GROUP_LEVEL_V1_5 || !reaches_users) {
        return;
    }
    const size_t n_notices = form->body_case == MESH__MSG__BODY_APPEND ? form->append->entry->n_marks : 0;
    for (size_t i = 0; i < n_notices; i++) {
        const Mesh__Marks *marks = form->append->entry->marks[i];
        if (marks->author[0] != '\0' || store_notice_kind_of(marks) == STORE_NOTICE_CHANNEL) {
            add_tenant_of(arena, marks->to, n_notices, form);
        }
    }
    const char *chat = n_notices == 0 ? chat_of(form) : NULL;
    if (chat != NULL) {
        add_tenant_of(arena, chat, 1, form);
    }
}

bool store_block_policy_applies(const store_fsm *fsm, const char *user)
{
    return lists_tenant_of(fsm->message.blocks_everywhere, user);
}

bool store_block_policy_defers(const store_fsm *fsm, const store_user *user, const Mesh__Entry *entry)
{
    return fsm->level >= STORE_GROUP_LEVEL_V1_5 && !fsm->message.blocks_everywhere.is_known &&
           (entry->by_app || (user->blocked_ever > 0 && !mesh_id_is_direct(entry->chat)));
}

bool store_block_policy_silences(store_fsm *fsm, store_user *user, const char *author)
{
    if (user->blocked_ever == 0 || author[0] == '\0' || !store_block_policy_applies(fsm, user->id)) {
        return false;
    }
    const store_state_item *item = store_state_feed_block(fsm, user, author);
    return item != NULL && item->row.person->blocked;
}

mesh_err store_block_policy_read(store_fsm *fsm, mesh_arena *arena, const store_user *user, const char *author,
                                 bool *blocked_p)
{
    *blocked_p = false;
    if (user->blocked_ever == 0 || fsm->level < STORE_GROUP_LEVEL_V1_5) {
        return MESH_OK;
    }
    store_key key;
    const Mesh__StateItem *item;
    store_state_feed_user_key(&key, user->slot, user->id, STORE_STATE_PERSON, author);
    const mesh_err err = store_rows_read(fsm->rows, &key, &mesh__state_item__descriptor, arena, &item);
    *blocked_p = err == MESH_OK && item->person != NULL && item->person->blocked;
    return err == MESH_OK || err == MESH_NOT_FOUND ? MESH_OK : MESH_CORRUPT;
}
