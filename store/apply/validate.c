/* store/apply/validate.c: the kind of each message, and what its fields may hold. store/core_message.c calls it for
 * every message of a router, and store/apply/fsm.c for every message of the log. */
#include "store/apply/validate.h"

#include <string.h>

#include "mesh/conf/conf.h"
#include "mesh/id.h"
#include "mesh/msg/content_check.h"
#include "store/apply/slot.h"
#include "store/apply/user/account.h"
#include "store/kv/key.h"
#include "store/kv/kv_rows.h"

/* Danger: these bounds decide which log entries have an effect. They are wider than those of mesh/msg/content_check.h,
 * because logs have entries from before the store checked those. */
#define NAME_MAX_BYTES 1024 /* 128 code points of a name are at most 512 */
#define TYPE_MAX_BYTES 256
#define REF_MAX_BYTES 4096
#define ATTACHMENTS_MAX 64
#define REASON_MAX_BYTES 2000 /* 500 code points */
#define ITEMS_MAX 8192
#define FATES_MAX 64
#define TARGET_MAX_BYTES 8192 /* of a registration for push notifications, all together */

store_kind store_validate_kind(const Mesh__Msg *msg)
{
    switch (msg->body_case) {
    case MESH__MSG__BODY_SEND:
    case MESH__MSG__BODY_CHAT_CREATE:
    case MESH__MSG__BODY_CHAT_EDIT:
    case MESH__MSG__BODY_SEND_MORE:
    case MESH__MSG__BODY_SEND_PAST:
    case MESH__MSG__BODY_SEND_MANY:
    case MESH__MSG__BODY_SEND_JUDGED:
    case MESH__MSG__BODY_CHAT_EDIT_MORE:
    case MESH__MSG__BODY_CHANGE:
    case MESH__MSG__BODY_CHANGE_JUDGED:
    case MESH__MSG__BODY_READ:
    case MESH__MSG__BODY_ATTACH:
    case MESH__MSG__BODY_INBOX_ACK:
    case MESH__MSG__BODY_APPEND:
    case MESH__MSG__BODY_PROFILE:
    case MESH__MSG__BODY_REPORT:
    case MESH__MSG__BODY_REPORT_DONE:
    case MESH__MSG__BODY_REVOKE:
    case MESH__MSG__BODY_ERASE:
    case MESH__MSG__BODY_USER_ADD:
    case MESH__MSG__BODY_USER_PUT:
    case MESH__MSG__BODY_CARD_SET:
    case MESH__MSG__BODY_SPEND:
    case MESH__MSG__BODY_CODE_USE:
    case MESH__MSG__BODY_STATE_SET:
    case MESH__MSG__BODY_LAST_SEEN:
    case MESH__MSG__BODY_PUSH_SET:
    case MESH__MSG__BODY_SLOT_MOVE:
    case MESH__MSG__BODY_SLOT_ROWS:
    case MESH__MSG__BODY_MAP_SET:
        return STORE_KIND_WRITE;
    case MESH__MSG__BODY_HISTORY:
    case MESH__MSG__BODY_MEMBERS:
    case MESH__MSG__BODY_HEADS:
    case MESH__MSG__BODY_USER_CHATS:
    case MESH__MSG__BODY_INBOX_READ:
    case MESH__MSG__BODY_STATE_READ:
    case MESH__MSG__BODY_WHO:
    case MESH__MSG__BODY_BLOCKS:
    case MESH__MSG__BODY_CONTACTS:
    case MESH__MSG__BODY_PERMIT:
    case MESH__MSG__BODY_ROOM_ASK:
    case MESH__MSG__BODY_ACCOUNT_ASK:
    case MESH__MSG__BODY_CARD_ASK:
    case MESH__MSG__BODY_CARDS:
    case MESH__MSG__BODY_FILE_ASK:
    case MESH__MSG__BODY_FILE_ASK_SENT:
    case MESH__MSG__BODY_PUSH_ASK:
        return STORE_KIND_READ;
    case MESH__MSG__BODY_LEASE:
    case MESH__MSG__BODY_DELIVERED:
    case MESH__MSG__BODY_RING:
    case MESH__MSG__BODY_PUSH_AWAKE:
        return STORE_KIND_OTHER;
    case MESH__MSG__BODY_SLOT_TAKEN:
    case MESH__MSG__BODY_DONE:
    case MESH__MSG__BODY_FAULT:
        return STORE_KIND_ANSWER;
    default:
        return STORE_KIND_UNKNOWN;
    }
}

static bool same_tenant(const char *a, const char *b)
{
    size_t n = strcspn(a, "/") + 1;
    return strncmp(a, b, n) == 0;
}

static bool short_string(const char *s, size_t max)
{
    return strnlen(s, max + 1) <= max;
}

static bool user_and_chat(const char *key, const char *user, const char *chat)
{
    return mesh_qid_valid(user) && mesh_qid_valid(chat) && same_tenant(user, chat) && strcmp(key, chat) == 0;
}

static bool request_id(const char *id)
{
    return mesh_id_valid(id);
}

static bool users_of(char *const *users, size_t n, const char *like)
{
    for (size_t i = 0; i < n; i++) {
        if (!mesh_qid_valid(users[i]) || !same_tenant(like, users[i])) {
            return false;
        }
    }
    return n <= MESH_GROUP_MAX + 1;
}

/* The edge sends members in ascending order, each once. This is checked here, so that the handlers need not. */
static bool members_of(char *const *users, size_t n, const char *like)
{
    for (size_t i = 1; i < n; i++) {
        if (strcmp(users[i - 1], users[i]) >= 0) {
            return false;
        }
    }
    return users_of(users, n, like);
}

static bool attachments(Mesh__Attachment *const *list, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (!short_string(list[i]->ref, REF_MAX_BYTES) || !short_string(list[i]->name, REF_MAX_BYTES) ||
            !short_string(list[i]->content_type, TYPE_MAX_BYTES)) {
            return false;
        }
    }
    return n <= ATTACHMENTS_MAX;
}

static bool mentions(char *const *users, size_t n, const char *like)
{
    return n <= MESH_MENTIONS_MAX && members_of(users, n, like);
}

static bool check_forwarded(const Mesh__Forwarded *m, const char *user)
{
    return m == NULL || ((m->sender[0] == '\0' || (mesh_qid_valid(m->sender) && same_tenant(user, m->sender))) &&
                         mesh_qid_valid(m->chat) && short_string(m->sender_name, NAME_MAX_BYTES));
}

static bool check_change(const char *key, const Mesh__Change *m)
{
    return user_and_chat(key, m->user, m->chat) && request_id(m->client_msg_id) &&
           short_string(m->user_name, NAME_MAX_BYTES) && short_string(m->reaction, MESH_REACTION_MAX) &&
           mentions(m->mentions, m->n_mentions, m->user);
}

static bool check_send(const char *key, const Mesh__Send *m)
{
    bool peer = m->peer[0] == '\0' || (mesh_qid_valid(m->peer) && same_tenant(m->user, m->peer));
    return mentions(m->mentions, m->n_mentions, m->user) && check_forwarded(m->forwarded, m->user) &&
           user_and_chat(key, m->user, m->chat) && peer && request_id(m->client_msg_id) &&
           short_string(m->content_type, TYPE_MAX_BYTES) && short_string(m->user_name, NAME_MAX_BYTES) &&
           attachments(m->attachments, m->n_attachments);
}

/* No peer: none of them may begin the chat. */
static bool check_many(const char *key, const Mesh__SendMany *m)
{
    size_t i = 0;
    while (i < m->n_sends && check_send(key, m->sends[i]) && m->sends[i]->peer[0] == '\0') {
        i++;
    }
    return i == m->n_sends && i > 0 && i <= STORE_SEND_MANY;
}

static bool check_create(const char *key, const Mesh__ChatCreate *m)
{
    return user_and_chat(key, m->user, m->chat) && request_id(m->client_msg_id) &&
           short_string(m->name, NAME_MAX_BYTES) && short_string(m->user_name, NAME_MAX_BYTES) &&
           members_of(m->members, m->n_members, m->user);
}

static bool check_edit(const char *key, const Mesh__ChatEdit *m)
{
    return user_and_chat(key, m->user, m->chat) && request_id(m->client_msg_id) &&
           short_string(m->name, NAME_MAX_BYTES) && short_string(m->user_name, NAME_MAX_BYTES) &&
           members_of(m->members, m->n_members, m->user) && (m->picture == NULL || attachments(&m->picture, 1));
}

static bool check_entry(const Mesh__Entry *m)
{
    return m != NULL && mesh_qid_valid(m->chat) && mesh_qid_valid(m->sender) && m->seq > 0 &&
           short_string(m->sender_name, NAME_MAX_BYTES) && short_string(m->name, NAME_MAX_BYTES) &&
           short_string(m->client_msg_id, MESH_ID_MAX) && short_string(m->content_type, TYPE_MAX_BYTES) &&
           attachments(m->attachments, m->n_attachments) && users_of(m->users, m->n_users, m->chat);
}

static bool check_claim(const Mesh__Marks *m, const char *to)
{
    return m->user[0] == '\0' && m->sweep == NULL && strcmp(m->to, to) == 0 && mesh_qid_valid(to) &&
           (m->claim->user[0] == '\0' || mesh_qid_valid(m->claim->user)) && mesh_id_valid(m->claim->device);
}

/* Who is addressed is what `user` decides: a chat is told of a user, and a user of a chat or of nothing. */
static bool check_erasing(const Mesh__Marks *m, const char *to)
{
    return strcmp(m->to, to) == 0 && mesh_qid_valid(to) && m->sweep == NULL &&
           (m->user[0] == '\0' || mesh_qid_valid(m->user)) && (m->chat[0] == '\0' || mesh_qid_valid(m->chat));
}

/* A chat gets marks of a user, a user marks of a chat or a person, or the rest of a sweep. */
static bool check_mark(const Mesh__Marks *m, const char *to)
{
    /* These two can become part of a key even in kinds of marks that do not normally use them. */
    if (!short_string(m->chat, MESH_QID_MAX) || !short_string(m->person, MESH_QID_MAX)) {
        return false;
    }
    if (m->claim != NULL) {
        return check_claim(m, to);
    }
    if (m->erasing != NULL) {
        return check_erasing(m, to);
    }
    bool of_user = m->user[0] != '\0' && mesh_qid_valid(m->user) && m->sweep == NULL;
    bool of_chat = m->user[0] == '\0' && m->sweep == NULL && mesh_qid_valid(m->person[0] ? m->person : m->chat);
    bool rest =
        m->user[0] == '\0' && m->sweep != NULL && (m->sweep->after[0] == '\0' || mesh_qid_valid(m->sweep->after));
    return (of_user || of_chat || rest) && short_string(m->name, NAME_MAX_BYTES) && strcmp(m->to, to) == 0 &&
           mesh_qid_valid(to);
}

static bool check_marks(const Mesh__Append *m)
{
    size_t i = 0;
    while (i < m->n_users && i < m->entry->n_marks && check_mark(m->entry->marks[i], m->users[i]->user)) {
        i++;
    }
    return m->n_users == m->entry->n_marks && i == m->n_users;
}

static bool check_append(const Mesh__Append *m)
{
    if (m->entry != NULL && m->entry->n_marks > 0) {
        return check_marks(m);
    }
    if (!check_entry(m->entry) || m->n_users == 0 || m->n_users > MESH_GROUP_MAX + 1) {
        return false;
    }
    for (size_t i = 0; i < m->n_users; i++) {
        if (!mesh_qid_valid(m->users[i]->user) || m->users[i]->prev >= m->entry->seq) {
            return false;
        }
    }
    return true;
}

static bool check_room(const char *key, const Mesh__Room *m)
{
    size_t i = 0;
    while (i < m->n_users && mesh_qid_valid(m->users[i]) && same_tenant(m->by, m->users[i])) {
        i++;
    }
    return mesh_qid_valid(m->by) && i == m->n_users && i > 0 && i <= MESH_GROUP_MAX + 1 &&
           strcmp(key, m->users[0]) == 0;
}

static bool check_shown(const Mesh__Shown *m, const char *user)
{
    return m == NULL || (m->n_except <= MESH_EXCEPT_MAX && members_of(m->except, m->n_except, user));
}

static bool check_audience(const Mesh__Audience *m, const char *user)
{
    return m == NULL || (check_shown(m->online, user) && check_shown(m->last_seen, user));
}

static bool check_state(const char *key, const Mesh__StateSet *m)
{
    return mesh_qid_valid(m->user) && strcmp(key, m->user) == 0 && m->text.len <= 4 * MESH_DRAFT_MAX &&
           (m->chat[0] == '\0' || (mesh_qid_valid(m->chat) && same_tenant(m->user, m->chat))) &&
           (m->person[0] == '\0' || (mesh_qid_valid(m->person) && same_tenant(m->user, m->person))) &&
           short_string(m->name, NAME_MAX_BYTES) && check_audience(m->audience, m->user) &&
           (m->status == NULL || short_string(m->status->text, NAME_MAX_BYTES));
}

static bool keyed_user(const char *key, const char *user)
{
    return mesh_qid_valid(user) && strcmp(key, user) == 0;
}

static bool check_permit(const char *key, const Mesh__Permit *m)
{
    return keyed_user(key, m->user) && m->n_watchers <= MESH_PERMIT_WATCHERS &&
           users_of(m->watchers, m->n_watchers, m->user);
}

static bool check_push_set(const char *key, const Mesh__PushSet *m)
{
    return keyed_user(key, m->user) && mesh_id_valid(m->device) &&
           (m->target == NULL || mesh_wire_size(m->target) <= TARGET_MAX_BYTES);
}

static bool check_fates(const char *key, const Mesh__PushFates *m)
{
    for (size_t i = 0; i < m->n_fates; i++) {
        if (!mesh_id_valid(m->fates[i]->device) || !short_string(m->fates[i]->reason, NAME_MAX_BYTES)) {
            return false;
        }
    }
    return keyed_user(key, m->user) && m->n_fates <= FATES_MAX;
}

static bool check_awake(const Mesh__PushAwake *m)
{
    for (size_t i = 0; i < m->n_users; i++) {
        if (!mesh_qid_valid(m->users[i])) {
            return false;
        }
    }
    return m->n_users <= ITEMS_MAX;
}

static bool check_heads(const Mesh__Heads *m)
{
    for (size_t i = 0; i < m->n_chats; i++) {
        if (!mesh_qid_valid(m->chats[i]->chat)) {
            return false;
        }
    }
    return mesh_qid_valid(m->user) && m->n_chats <= STORE_PAGE_ROWS;
}

static bool check_delivered(const Mesh__Delivered *m)
{
    for (size_t i = 0; i < m->n_gaps; i++) {
        if (!mesh_qid_valid(m->gaps[i]->user)) {
            return false;
        }
    }
    return m->n_gaps <= ITEMS_MAX;
}

static bool check_slot(uint32_t slot, uint32_t shard)
{
    return slot < MESH_SLOTS && shard < MESH_NODES_MAX;
}

static bool check_rows(const Mesh__SlotRows *m)
{
    mesh_slice rows = { m->rows.data, m->rows.len };
    mesh_slice key, value;
    if (!check_slot(m->slot, m->shard) || m->move == 0 || m->after.len > STORE_KEY_MAX ||
        store_kv_rows_check(rows, (mesh_slice){ m->after.data, m->after.len }, NULL) != MESH_OK) {
        return false;
    }
    while (store_kv_rows_next(&rows, &key, &value) == MESH_OK) {
        if (!store_slot_has((mesh_slot)m->slot, key)) {
            return false;
        }
    }
    return true;
}

static bool check_taken(const Mesh__SlotTaken *m)
{
    return m->slot < MESH_SLOTS && m->after.len <= STORE_KEY_MAX;
}

static bool check_token(const Mesh__Token *token)
{
    return token == NULL || (short_string(token->jti, MESH_JTI_MAX) && short_string(token->device, MESH_ID_MAX));
}

static bool check_card(const Mesh__Card *m)
{
    return m != NULL && short_string(m->avatar, REF_MAX_BYTES) && short_string(m->locale, NAME_MAX_BYTES) &&
           short_string(m->zone, NAME_MAX_BYTES);
}

/* A new password and the end of the account concern all tokens. */
static bool check_revoke(const char *key, const Mesh__Revoke *m)
{
    bool all = m->device[0] == '\0' && m->jti[0] == '\0';
    return keyed_user(key, m->user) && short_string(m->jti, MESH_JTI_MAX) &&
           short_string(m->password, STORE_PASSWORD_MAX) && short_string(m->was, STORE_PASSWORD_MAX) &&
           (all || (m->password[0] == '\0' && !m->gone)) &&
           (m->device[0] == '\0' || (mesh_id_valid(m->device) && m->jti[0] == '\0'));
}

static bool check_code_use(const char *key, const Mesh__CodeUse *m)
{
    return keyed_user(key, m->user) && m->token != NULL && m->token->jti[0] != '\0' &&
           short_string(m->token->jti, MESH_JTI_MAX) && m->token->device[0] == '\0' && mesh_id_valid(m->by);
}

static bool check_hooks(const Mesh__Hooks *m)
{
    for (size_t i = 0; i < m->n_hooks; i++) {
        if (m->hooks[i]->name[0] == '\0' || !short_string(m->hooks[i]->name, MESH_NODE_NAME_MAX) ||
            !short_string(m->hooks[i]->tenant, MESH_TENANT_MAX)) {
            return false;
        }
    }
    return m->n_hooks <= MESH_HOOKS_MAX;
}

static bool check_hook_done(const char *key, const Mesh__HookDone *m)
{
    for (size_t i = 0; i < m->n_news; i++) {
        if (!mesh_qid_valid(m->news[i]->user)) {
            return false;
        }
    }
    return mesh_qid_valid(m->chat) && strcmp(key, m->chat) == 0 && short_string(m->hook, MESH_NODE_NAME_MAX);
}

bool store_validate_fields(const Mesh__Msg *msg)
{
    const char *key = msg->key;
    switch (msg->body_case) {
    case MESH__MSG__BODY_SEND:
    case MESH__MSG__BODY_SEND_MORE:
    case MESH__MSG__BODY_SEND_PAST:
    case MESH__MSG__BODY_SEND_JUDGED:
        return check_send(key, msg->send);
    case MESH__MSG__BODY_SEND_MANY:
        return check_many(key, msg->send_many);
    case MESH__MSG__BODY_CHANGE:
    case MESH__MSG__BODY_CHANGE_JUDGED:
        return check_change(key, msg->change);
    case MESH__MSG__BODY_CHAT_CREATE:
        return check_create(key, msg->chat_create);
    case MESH__MSG__BODY_CHAT_EDIT:
    case MESH__MSG__BODY_CHAT_EDIT_MORE:
        return check_edit(key, msg->chat_edit);
    case MESH__MSG__BODY_READ:
        return user_and_chat(key, msg->read->user, msg->read->chat);
    case MESH__MSG__BODY_HISTORY:
        return user_and_chat(key, msg->history->user, msg->history->chat);
    case MESH__MSG__BODY_FILE_ASK:
        return strcmp(key, msg->file_ask->chat) == 0 && mesh_qid_valid(key);
    case MESH__MSG__BODY_FILE_ASK_SENT:
        return user_and_chat(key, msg->file_ask->sender, msg->file_ask->chat) &&
               mesh_id_valid(msg->file_ask->client_msg_id);
    case MESH__MSG__BODY_MEMBERS:
        return user_and_chat(key, msg->members->user, msg->members->chat) &&
               (msg->members->after[0] == '\0' || mesh_qid_valid(msg->members->after));
    case MESH__MSG__BODY_WHO:
        return user_and_chat(key, msg->who->user, msg->who->chat) &&
               (msg->who->after[0] == '\0' || mesh_qid_valid(msg->who->after));
    case MESH__MSG__BODY_BLOCKS:
        return keyed_user(key, msg->blocks->user) && check_token(msg->blocks->token) &&
               (msg->blocks->after[0] == '\0' || mesh_qid_valid(msg->blocks->after));
    case MESH__MSG__BODY_CONTACTS:
        return keyed_user(key, msg->contacts->user) &&
               (msg->contacts->after[0] == '\0' || mesh_qid_valid(msg->contacts->after));
    case MESH__MSG__BODY_PERMIT:
        return check_permit(key, msg->permit);
    case MESH__MSG__BODY_ROOM_ASK:
        return check_room(key, msg->room_ask);
    case MESH__MSG__BODY_LAST_SEEN:
        return keyed_user(key, msg->last_seen->user);
    case MESH__MSG__BODY_STATE_READ:
        return keyed_user(key, msg->state_read->user);
    case MESH__MSG__BODY_STATE_SET:
        return check_state(key, msg->state_set);
    case MESH__MSG__BODY_PUSH_SET:
        return check_push_set(key, msg->push_set);
    case MESH__MSG__BODY_PUSH_ASK:
        return keyed_user(key, msg->push_ask->user) && !msg->push_ask->test &&
               (msg->push_ask->seq > 0) == mesh_qid_valid(msg->push_ask->chat);
    case MESH__MSG__BODY_PUSH_FATES:
        return check_fates(key, msg->push_fates);
    case MESH__MSG__BODY_PUSH_AWAKE:
        return check_awake(msg->push_awake);
    case MESH__MSG__BODY_HOOKS:
        return check_hooks(msg->hooks);
    case MESH__MSG__BODY_HOOK_DONE:
        return check_hook_done(key, msg->hook_done);
    case MESH__MSG__BODY_HOOK_MISSED:
        return mesh_qid_valid(msg->hook_missed->chat) && strcmp(key, msg->hook_missed->chat) == 0;
    case MESH__MSG__BODY_HOOK_ANSWER:
        return short_string(msg->hook_answer->reason, NAME_MAX_BYTES);
    case MESH__MSG__BODY_ATTACH:
        return keyed_user(key, msg->attach->user) && mesh_id_valid(msg->attach->device) &&
               short_string(msg->attach->user_name, NAME_MAX_BYTES) && check_token(msg->attach->token);
    case MESH__MSG__BODY_ATTACH_ONCE:
        return keyed_user(key, msg->attach_once->user) && mesh_id_valid(msg->attach_once->device) &&
               short_string(msg->attach_once->user_name, NAME_MAX_BYTES) && check_token(msg->attach_once->token);
    case MESH__MSG__BODY_USER_ADD:
    case MESH__MSG__BODY_USER_PUT:
        return keyed_user(key, msg->user_add->user) && short_string(msg->user_add->name, NAME_MAX_BYTES) &&
               short_string(msg->user_add->password, STORE_PASSWORD_MAX) &&
               (msg->user_add->card == NULL || (check_card(msg->user_add->card) && msg->user_add->password[0] == '\0'));
    case MESH__MSG__BODY_CODE_USE:
        return check_code_use(key, msg->code_use);
    case MESH__MSG__BODY_CARD_SET:
        return keyed_user(key, msg->card_set->user) && check_card(msg->card_set->card);
    case MESH__MSG__BODY_CARD_ASK:
        return keyed_user(key, msg->card_ask->user);
    case MESH__MSG__BODY_CARDS:
        return msg->cards->n_users > 0 && strcmp(key, msg->cards->users[0]) == 0 &&
               users_of(msg->cards->users, msg->cards->n_users, key);
    case MESH__MSG__BODY_SPEND:
        return keyed_user(key, msg->spend->user) && msg->spend->kind != MESH__SPEND_KIND__SPEND_NONE;
    case MESH__MSG__BODY_ACCOUNT_ASK:
        return keyed_user(key, msg->account_ask->user) && short_string(msg->account_ask->device, MESH_ID_MAX);
    case MESH__MSG__BODY_REVOKE:
        return check_revoke(key, msg->revoke);
    case MESH__MSG__BODY_ERASE:
        return keyed_user(key, msg->erase->user);
    case MESH__MSG__BODY_EXPIRE:
        return mesh_qid_valid(msg->expire->id);
    case MESH__MSG__BODY_TICK:
        return true;
    case MESH__MSG__BODY_INBOX_ACK:
        return keyed_user(key, msg->inbox_ack->user) && mesh_id_valid(msg->inbox_ack->device);
    case MESH__MSG__BODY_PROFILE:
        return keyed_user(key, msg->profile->user) && short_string(msg->profile->name, NAME_MAX_BYTES);
    case MESH__MSG__BODY_REPORT:
        return user_and_chat(key, msg->report->user, msg->report->chat) &&
               short_string(msg->report->reason, REASON_MAX_BYTES);
    case MESH__MSG__BODY_REPORT_DONE:
        return mesh_qid_valid(msg->report_done->chat) && strcmp(key, msg->report_done->chat) == 0 &&
               msg->report_done->seq > 0;
    case MESH__MSG__BODY_USER_CHATS:
        return keyed_user(key, msg->user_chats->user) &&
               (msg->user_chats->after[0] == '\0' || mesh_qid_valid(msg->user_chats->after));
    case MESH__MSG__BODY_INBOX_READ:
        return keyed_user(key, msg->inbox_read->user);
    case MESH__MSG__BODY_APPEND:
        return check_append(msg->append);
    case MESH__MSG__BODY_HEADS:
        return check_heads(msg->heads);
    case MESH__MSG__BODY_LEASE:
        return short_string(msg->lease->router, MESH_NODE_NAME_MAX);
    case MESH__MSG__BODY_DELIVERED:
        return check_delivered(msg->delivered);
    case MESH__MSG__BODY_RING:
    case MESH__MSG__BODY_RING_SET:
        return true; /* mesh_ring_set checks it when it is applied */
    case MESH__MSG__BODY_SLOT_MOVE:
        return check_slot(msg->slot_move->slot, msg->slot_move->shard);
    case MESH__MSG__BODY_SLOT_ROWS:
        return check_rows(msg->slot_rows);
    case MESH__MSG__BODY_MAP_SET:
        return check_slot(msg->map_set->slot, msg->map_set->shard) && msg->map_set->move > 0;
    case MESH__MSG__BODY_SLOT_GONE:
        return msg->slot_gone->slot < MESH_SLOTS;
    case MESH__MSG__BODY_SLOT_OWED:
        return msg->slot_owed->slot < MESH_SLOTS;
    case MESH__MSG__BODY_SLOT_TAKEN:
        return check_taken(msg->slot_taken);
    case MESH__MSG__BODY_GENESIS:
    case MESH__MSG__BODY_OUTBOX_DONE:
    case MESH__MSG__BODY_DONE:
    case MESH__MSG__BODY_FAULT:
        return true;
    default:
        return false;
    }
}
