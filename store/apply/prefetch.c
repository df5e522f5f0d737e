/* Prefetches for the frequent messages: send, read, append and inbox_ack. Each loop follows one pointer of all items,
 * so that the memory has arrived when the next loop follows the next one. */
#include "store/apply/prefetch.h"

#include "mesh/base/prefetch.h"

#define MEMBERS_MAX 32 /* the members of a larger chat would displace what was prefetched before them */

typedef struct need {
    const char *user;
    const char *chat; /* the user's position in this chat is needed too; may be NULL */
    bool state;       /* so is the chat's item in the user's state feed */
} need;

typedef struct needs {
    const store_fsm *fsm;
    size_t n;
    need items[MESH_TABLE_MANY];
} needs;

static void prefetch_rows(const needs *list, void *const *users, bool state)
{
    store_key keys[MESH_TABLE_MANY];
    mesh_slice slices[MESH_TABLE_MANY] = { 0 };
    size_t n = 0;
    for (size_t i = 0; i < list->n; i++) {
        const store_user *user = users[i];
        if (user != NULL && list->items[i].chat != NULL && (!state || list->items[i].state)) {
            (state ? store_key_state : store_key_user_chat)(&keys[n], user->slot, user->id, list->items[i].chat);
            slices[n] = store_key_slice(&keys[n]);
            n++;
        }
    }
    if (state) {
        store_kv_prefetch(list->fsm->kv, slices, n);
    } else {
        store_rows_prefetch(list->fsm->rows, slices, n);
    }
}

static void prefetch_users(needs *list)
{
    mesh_slice ids[MESH_TABLE_MANY] = { 0 };
    void *users[MESH_TABLE_MANY];
    for (size_t i = 0; i < list->n; i++) {
        ids[i] = mesh_table_str(list->items[i].user);
    }
    mesh_table_get_many(store_users_table(list->fsm->users), ids, list->n, sizeof(store_user), users);
    for (size_t i = 0; i < list->n; i++) {
        const store_user *user = users[i];
        if (user != NULL) {
            mesh_prefetch(&list->fsm->slots[user->slot], MESH_CACHE_LINE);
            mesh_prefetch(user->tail, 2 * MESH_CACHE_LINE);
            mesh_prefetch(user->name, 1);
            mesh_prefetch(user->devices, sizeof *user->devices);
        }
    }
    prefetch_rows(list, users, false);
    prefetch_rows(list, users, true);
    list->n = 0;
}

static void add(needs *list, need item)
{
    list->items[list->n++] = item;
    if (list->n == MESH_TABLE_MANY) {
        prefetch_users(list);
    }
}

static size_t members_of(const store_chat *chat)
{
    return chat != NULL && chat->n_members <= MEMBERS_MAX ? chat->n_members : 0;
}

static void prefetch_members(const store_fsm *fsm, void *const *chats, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        const store_chat *chat = chats[i];
        if (chat != NULL) {
            mesh_prefetch(&fsm->slots[chat->slot], MESH_CACHE_LINE);
            mesh_prefetch(chat->members, members_of(chat) * sizeof *chat->members);
        }
    }
    for (size_t i = 0; i < n; i++) {
        const store_chat *chat = chats[i];
        for (size_t m = 0; chat != NULL && m < members_of(chat); m++) {
            mesh_prefetch(chat->members[m], sizeof(store_member) + MESH_CACHE_LINE); /* the user ID follows */
        }
    }
}

static void add_members(needs *list, const store_chat *chat, const Mesh__Msg *msg)
{
    bool is_read = msg->body_case == MESH__MSG__BODY_READ;
    for (size_t m = 0; m < members_of(chat); m++) {
        const store_member *member = chat->members[m];
        mesh_prefetch(member->spans, sizeof *member->spans);
        if (!is_read || member == chat->last_by) {
            add(list, (need){ member->user, chat->id, is_read });
        }
    }
    if (is_read && chat != NULL) {
        add(list, (need){ msg->read->user, chat->id, true });
    }
}

static void add_recipients(needs *list, const Mesh__Append *append)
{
    const char *chat = append->entry != NULL && mesh_qid_chat_valid(append->entry->chat) ? append->entry->chat : NULL;
    for (size_t i = 0; i < append->n_users && i < MEMBERS_MAX; i++) {
        add(list, (need){ append->users[i]->user, chat, false });
    }
}

void store_prefetch(const store_fsm *fsm, Mesh__Msg *const *messages, size_t n)
{
    if (mesh_table_size(store_users_table(fsm->users)) < STORE_PREFETCH_USERS) {
        return;
    }
    needs list = { .fsm = fsm };
    const Mesh__Msg *in_chat[MESH_TABLE_MANY];
    mesh_slice ids[MESH_TABLE_MANY] = { 0 };
    void *chats[MESH_TABLE_MANY];
    size_t n_chats = 0;
    for (size_t i = 0; i < n; i++) {
        const Mesh__Msg *msg = messages[i];
        if (msg->body_case == MESH__MSG__BODY_INBOX_ACK) {
            add(&list, (need){ msg->key, NULL, false });
        } else if (msg->body_case == MESH__MSG__BODY_APPEND) {
            add_recipients(&list, msg->append);
        } else if (msg->body_case == MESH__MSG__BODY_SEND || msg->body_case == MESH__MSG__BODY_SEND_MORE ||
                   msg->body_case == MESH__MSG__BODY_READ) {
            in_chat[n_chats] = msg;
            ids[n_chats++] = mesh_table_str(msg->key);
        }
    }
    mesh_table_get_many(store_chats_table(fsm->chats), ids, n_chats, sizeof(store_chat), chats);
    prefetch_members(fsm, chats, n_chats);
    for (size_t i = 0; i < n_chats; i++) {
        add_members(&list, chats[i], in_chat[i]);
    }
    prefetch_users(&list);
}
