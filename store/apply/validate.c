/* Validates the fields of node messages: IDs, tenants and the sizes of strings and lists. Runs on every message from a
 * router, and again on every message in the log. Messages to a user are validated in validate_user.c, and notices in
 * notice_types.c. */
#include "store/apply/validate.h"

#include <string.h>

#include "mesh/base/id.h"
#include "mesh/conf/conf.h"
#include "mesh/msg/content_check.h"
#include "mesh/msg/invite.h"
#include "mesh/msg/keys_request.h"
#include "store/apply/channel/notices.h"
#include "store/apply/notice_types.h"
#include "store/apply/slot_journal.h"
#include "store/apply/slot_rows.h"
#include "store/apply/validate_fields.h"
#include "store/kv/key.h"
#include "store/kv/kv_rows.h"

static bool user_and_chat(const char *key, const char *user, const char *chat)
{
    return mesh_qid_valid(user) && mesh_qid_chat_valid(chat) && same_tenant(user, chat) && strcmp(key, chat) == 0;
}

static bool request_id(const char *id)
{
    return mesh_id_valid(id);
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
                         mesh_qid_chat_valid(m->chat) && short_string(m->sender_name, NAME_MAX_BYTES) &&
                         short_string(m->via, NAME_MAX_BYTES));
}

bool store_validate_change(const Mesh__Msg *msg)
{
    const Mesh__Change *m = msg->change;
    return user_and_chat(msg->key, m->user, m->chat) && request_id(m->client_msg_id) &&
           short_string(m->user_name, NAME_MAX_BYTES) && short_string(m->reaction, 4 * MESH_REACTION_MAX) &&
           (m->reactor[0] == '\0' ||
            (m->op == MESH__CHANGE_OP__CHANGE_REACT && m->off && m->past_ms == 0 && mesh_qid_valid(m->reactor))) &&
           mentions(m->mentions, m->n_mentions, m->user);
}

static bool check_send(const char *key, const Mesh__Send *m)
{
    bool peer = m->peer[0] == '\0' || (mesh_qid_valid(m->peer) && same_tenant(m->user, m->peer));
    return mentions(m->mentions, m->n_mentions, m->user) && check_forwarded(m->forwarded, m->user) &&
           user_and_chat(key, m->user, m->chat) && peer && request_id(m->client_msg_id) &&
           short_string(m->content_type, TYPE_MAX_BYTES) && short_string(m->user_name, NAME_MAX_BYTES) &&
           (m->predecessor[0] == '\0' || request_id(m->predecessor)) && attachments(m->attachments, m->n_attachments) &&
           (!m->thread_only || (m->reply_to != 0 && !m->mention_all));
}

/* A send_many request imports a batch of messages into a chat that must already exist. No message may set `peer`,
 * because that field creates a direct chat. */
bool store_validate_send_many(const Mesh__Msg *msg)
{
    const Mesh__SendMany *m = msg->send_many;
    size_t i = 0;
    while (i < m->n_sends && check_send(msg->key, m->sends[i]) && m->sends[i]->peer[0] == '\0') {
        i++;
    }
    return i == m->n_sends && i > 0 && i <= STORE_SEND_MANY;
}

bool store_validate_chat_create(const Mesh__Msg *msg)
{
    const Mesh__ChatCreate *m = msg->chat_create;
    return user_and_chat(msg->key, m->user, m->chat) && request_id(m->client_msg_id) &&
           short_string(m->name, NAME_MAX_BYTES) && short_string(m->user_name, NAME_MAX_BYTES) &&
           members_of(m->members, m->n_members, m->user);
}

bool store_validate_chat_edit(const Mesh__Msg *msg)
{
    const Mesh__ChatEdit *m = msg->chat_edit;
    return user_and_chat(msg->key, m->user, m->chat) && request_id(m->client_msg_id) &&
           short_string(m->name, NAME_MAX_BYTES) && short_string(m->user_name, NAME_MAX_BYTES) &&
           members_of(m->members, m->n_members, m->user) && (m->picture == NULL || attachments(&m->picture, 1));
}

bool store_validate_chat_delete(const Mesh__Msg *msg)
{
    const Mesh__ChatDelete *m = msg->chat_delete;
    return user_and_chat(msg->key, m->user, m->chat) && request_id(m->client_msg_id) &&
           short_string(m->user_name, NAME_MAX_BYTES);
}

bool store_validate_chat_convert(const Mesh__Msg *msg)
{
    const Mesh__ChatConvert *m = msg->chat_convert;
    return user_and_chat(msg->key, m->user, m->chat) && request_id(m->client_msg_id) &&
           short_string(m->user_name, NAME_MAX_BYTES);
}

bool store_validate_channel_read(const Mesh__Msg *msg)
{
    const Mesh__ChannelRead *m = msg->channel_read;
    return mesh_qid_chat_valid(m->chat) && strcmp(msg->key, m->chat) == 0 && m->n_check <= CHECKED_VIEWERS_MAX &&
           users_of(m->check, m->n_check, m->chat) && m->n_guests <= m->n_check;
}

bool store_validate_chat_peek(const Mesh__Msg *msg)
{
    const Mesh__ChatJoin *m = msg->chat_peek;
    return user_and_chat(msg->key, m->user, m->chat) &&
           (m->invite_hash.len == 0 || m->invite_hash.len == MESH_INVITE_HASH);
}

bool store_validate_chat_join(const Mesh__Msg *msg)
{
    const Mesh__ChatJoin *m = msg->chat_join;
    return store_validate_chat_peek(msg) && request_id(m->client_msg_id) && short_string(m->user_name, NAME_MAX_BYTES);
}

bool store_validate_invite_set(const Mesh__Msg *msg)
{
    const Mesh__InviteSet *m = msg->invite_set;
    return user_and_chat(msg->key, m->user, m->chat) && m->invite != NULL &&
           m->invite->hash.len == (m->off ? MESH_INVITE_ID : MESH_INVITE_HASH);
}

bool store_validate_invites(const Mesh__Msg *msg)
{
    return user_and_chat(msg->key, msg->invites->user, msg->invites->chat);
}

bool store_validate_ban_set(const Mesh__Msg *msg)
{
    const Mesh__BanSet *m = msg->ban_set;
    return user_and_chat(msg->key, m->user, m->chat) && request_id(m->client_msg_id) &&
           short_string(m->user_name, NAME_MAX_BYTES) && m->ban != NULL && users_of(&m->ban->user, 1, m->user) &&
           (m->ban_id[0] == '\0' || (request_id(m->ban_id) && m->delete_messages && !m->off));
}

bool store_validate_bans(const Mesh__Msg *msg)
{
    const Mesh__Bans *m = msg->bans;
    return user_and_chat(msg->key, m->user, m->chat) && short_string(m->after, MESH_QID_MAX);
}

static bool check_entry(const Mesh__Entry *m)
{
    return m != NULL && mesh_qid_chat_valid(m->chat) && mesh_qid_valid(m->sender) && m->seq > 0 &&
           short_string(m->sender_name, NAME_MAX_BYTES) && short_string(m->name, NAME_MAX_BYTES) &&
           short_string(m->client_msg_id, MESH_ID_MAX) && short_string(m->content_type, TYPE_MAX_BYTES) &&
           attachments(m->attachments, m->n_attachments) && users_of(m->users, m->n_users, m->chat);
}

static bool check_notices(const Mesh__Append *m)
{
    bool valid = m->n_users == m->entry->n_marks;
    for (size_t i = 0; valid && i < m->n_users; i++) {
        valid = store_notice_type_check(m->entry->marks[i], m->users[i]->user);
    }
    return valid;
}

static bool check_position(const Mesh__Recipient *to, const Mesh__Entry *entry)
{
    return (to->update_only ? to->span_end : to->prev) < entry->seq;
}

bool store_validate_append(const Mesh__Msg *msg)
{
    const Mesh__Append *m = msg->append;
    if (m->from_shard >= MESH_NODES_MAX) {
        return false;
    }
    if (m->entry != NULL && m->entry->n_marks > 0) {
        return check_notices(m);
    }
    if (!check_entry(m->entry) || m->n_users == 0 || m->n_users > MESH_GROUP_MAX + 1) {
        return false;
    }
    for (size_t i = 0; i < m->n_users; i++) {
        /* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): check_entry rejects NULL */
        if (!mesh_qid_valid(m->users[i]->user) || !check_position(m->users[i], m->entry)) {
            return false;
        }
    }
    return true;
}

bool store_validate_heads(const Mesh__Msg *msg)
{
    const Mesh__Heads *m = msg->heads;
    for (size_t i = 0; i < m->n_chats; i++) {
        if (!mesh_qid_chat_valid(m->chats[i]->chat)) {
            return false;
        }
    }
    return mesh_qid_valid(m->user) && m->n_chats <= STORE_PAGE_ROWS && short_string(m->metadata, MESH_METADATA_MAX);
}

bool store_validate_delivered(const Mesh__Msg *msg)
{
    const Mesh__Delivered *m = msg->delivered;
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

bool store_validate_slot_rows(const Mesh__Msg *msg)
{
    const Mesh__SlotRows *m = msg->slot_rows;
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
    return store_slot_journal_is_valid(m);
}

bool store_validate_slot_taken(const Mesh__Msg *msg)
{
    const Mesh__SlotTaken *m = msg->slot_taken;
    return m->slot < MESH_SLOTS && m->after.len <= STORE_KEY_MAX;
}

bool store_validate_hooks(const Mesh__Msg *msg)
{
    const Mesh__Hooks *m = msg->hooks;
    for (size_t i = 0; i < m->n_hooks; i++) {
        if (m->hooks[i]->name[0] == '\0' || !short_string(m->hooks[i]->name, MESH_NODE_NAME_MAX) ||
            !short_string(m->hooks[i]->tenant, MESH_TENANT_MAX)) {
            return false;
        }
    }
    return m->n_hooks <= MESH_HOOKS_MAX;
}

bool store_validate_hook_done(const Mesh__Msg *msg)
{
    const Mesh__HookDone *m = msg->hook_done;
    for (size_t i = 0; i < m->n_news; i++) {
        if (!mesh_qid_valid(m->news[i]->user)) {
            return false;
        }
    }
    return mesh_qid_chat_valid(m->chat) && strcmp(msg->key, m->chat) == 0 && short_string(m->hook, MESH_NODE_NAME_MAX);
}

bool store_validate_send(const Mesh__Msg *msg)
{
    return check_send(msg->key, msg->send);
}

bool store_validate_read(const Mesh__Msg *msg)
{
    return user_and_chat(msg->key, msg->read->user, msg->read->chat);
}

bool store_validate_chat_clear(const Mesh__Msg *msg)
{
    return user_and_chat(msg->key, msg->chat_clear->user, msg->chat_clear->chat);
}

bool store_validate_chat_notify(const Mesh__Msg *msg)
{
    const Mesh__ChatNotify *m = msg->chat_notify;
    return user_and_chat(msg->key, m->user, m->chat) && (uint32_t)m->notify <= MESH__NOTIFY__NOTIFY_MENTIONS;
}

bool store_validate_thread_request(const Mesh__Msg *msg)
{
    const Mesh__ThreadRequest *m = msg->thread_request;
    return user_and_chat(msg->key, m->user, m->chat) && m->thread != 0;
}

bool store_validate_threads(const Mesh__Msg *msg)
{
    const Mesh__Threads *m = msg->threads;
    return mesh_qid_valid(m->user) && strcmp(msg->key, m->user) == 0 &&
           (m->chat[0] == '\0' || mesh_qid_chat_valid(m->chat));
}

bool store_validate_chat_threads(const Mesh__Msg *msg)
{
    return user_and_chat(msg->key, msg->chat_threads->user, msg->chat_threads->chat);
}

bool store_validate_channel_pass(const Mesh__Msg *msg)
{
    const Mesh__ChannelPass *m = msg->channel_pass;
    return mesh_qid_chat_valid(m->chat) && strcmp(msg->key, m->chat) == 0 && m->limit > 0 &&
           m->limit <= STORE_NOTICES_STEP_MAX;
}

bool store_validate_stream_write(const Mesh__Msg *msg)
{
    const Mesh__StreamWrite *m = msg->stream_write;
    return user_and_chat(msg->key, m->user, m->chat) && m->state != MESH__STREAM_STATE__STREAM_NONE &&
           mesh_content_metadata(m->metadata_patch, MESH_MESSAGE_METADATA_MAX);
}

bool store_validate_chat_event(const Mesh__Msg *msg)
{
    return user_and_chat(msg->key, msg->chat_event->user, msg->chat_event->chat);
}

bool store_validate_history(const Mesh__Msg *msg)
{
    return user_and_chat(msg->key, msg->history->user, msg->history->chat);
}

bool store_validate_records_read(const Mesh__Msg *msg)
{
    return user_and_chat(msg->key, msg->records_read->user, msg->records_read->chat);
}

bool store_validate_file_ask(const Mesh__Msg *msg)
{
    return strcmp(msg->key, msg->file_ask->chat) == 0 && mesh_qid_chat_valid(msg->key);
}

bool store_validate_file_ask_sent(const Mesh__Msg *msg)
{
    const Mesh__FileAsk *m = msg->file_ask;
    return user_and_chat(msg->key, m->sender, m->chat) && mesh_id_valid(m->client_msg_id);
}

bool store_validate_keys_members(const Mesh__Msg *msg)
{
    const Mesh__KeysMembers *ask = msg->keys_members;
    return mesh_qid_chat_valid(ask->chat) && strcmp(msg->key, ask->chat) == 0 && users_of(&ask->user, 1, ask->chat) &&
           ask->n_users <= MESH_KEYS_USERS && users_of(ask->users, ask->n_users, ask->chat);
}

bool store_validate_members(const Mesh__Msg *msg)
{
    const Mesh__Members *m = msg->members;
    return user_and_chat(msg->key, m->user, m->chat) && (m->after[0] == '\0' || mesh_qid_valid(m->after));
}

bool store_validate_who(const Mesh__Msg *msg)
{
    const Mesh__Who *m = msg->who;
    return user_and_chat(msg->key, m->user, m->chat) && (m->after[0] == '\0' || mesh_qid_valid(m->after));
}

bool store_validate_hook_missed(const Mesh__Msg *msg)
{
    return mesh_qid_chat_valid(msg->hook_missed->chat) && strcmp(msg->key, msg->hook_missed->chat) == 0;
}

bool store_validate_hook_answer(const Mesh__Msg *msg)
{
    return short_string(msg->hook_answer->reason, NAME_MAX_BYTES);
}

bool store_validate_expire(const Mesh__Msg *msg)
{
    return mesh_qid_valid(msg->expire->id);
}

bool store_validate_report(const Mesh__Msg *msg)
{
    const Mesh__Report *m = msg->report;
    return user_and_chat(msg->key, m->user, m->chat) && short_string(m->reason, REASON_MAX_BYTES) &&
           short_string(m->text, 4 * (size_t)MESH_REPORT_TEXT_MAX);
}

bool store_validate_report_done(const Mesh__Msg *msg)
{
    const Mesh__ReportDone *m = msg->report_done;
    return mesh_qid_chat_valid(m->chat) && strcmp(msg->key, m->chat) == 0 && m->seq > 0;
}

bool store_validate_lease(const Mesh__Msg *msg)
{
    return short_string(msg->lease->router, MESH_NODE_NAME_MAX);
}

bool store_validate_slot_move(const Mesh__Msg *msg)
{
    return check_slot(msg->slot_move->slot, msg->slot_move->shard);
}

bool store_validate_map_set(const Mesh__Msg *msg)
{
    const Mesh__MapSet *m = msg->map_set;
    return check_slot(m->slot, m->shard) && m->move > 0;
}

bool store_validate_slot_gone(const Mesh__Msg *msg)
{
    return msg->slot_gone->slot < MESH_SLOTS;
}

bool store_validate_slot_owed(const Mesh__Msg *msg)
{
    return msg->slot_owed->slot < MESH_SLOTS;
}
