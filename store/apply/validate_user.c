/* Validates the fields of node messages that are addressed to a user: accounts, devices, state and push settings. */
#include <string.h>

#include "mesh/conf/conf.h"
#include "mesh/msg/chat_list.h"
#include "mesh/msg/content_check.h"
#include "store/apply/user/account.h"
#include "store/apply/validate.h"
#include "store/apply/validate_fields.h"

bool store_validate_room_ask(const Mesh__Msg *msg)
{
    const Mesh__Room *m = msg->room_ask;
    size_t i = 0;
    while (i < m->n_users && mesh_qid_valid(m->users[i]) && same_tenant(m->by, m->users[i])) {
        i++;
    }
    return mesh_qid_valid(m->by) && i == m->n_users && i > 0 && i <= MESH_GROUP_MAX + 1 &&
           strcmp(msg->key, m->users[0]) == 0;
}

static bool check_shown(const Mesh__Shown *m, const char *user)
{
    return m == NULL || (m->n_except <= MESH_EXCEPT_MAX && members_of(m->except, m->n_except, user));
}

static bool check_audience(const Mesh__Audience *m, const char *user)
{
    return m == NULL || (check_shown(m->online, user) && check_shown(m->last_seen, user));
}

static bool check_tags(const Mesh__StateSet *m)
{
    bool valid = m->n_tags <= MESH_CHAT_TAGS_MAX;
    for (size_t i = 0; i < m->n_tags && valid; i++) {
        valid = mesh_id_valid(m->tags[i]);
    }
    return valid || m->op != MESH__STATE_OP__STATE_TAGS;
}

bool store_validate_state_set(const Mesh__Msg *msg)
{
    const Mesh__StateSet *m = msg->state_set;
    return mesh_qid_valid(m->user) && strcmp(msg->key, m->user) == 0 && m->text.len <= 4 * MESH_DRAFT_MAX &&
           (m->chat[0] == '\0' || (mesh_qid_chat_valid(m->chat) && same_tenant(m->user, m->chat))) &&
           (m->person[0] == '\0' || (mesh_qid_valid(m->person) && same_tenant(m->user, m->person))) &&
           short_string(m->name, NAME_MAX_BYTES) && check_audience(m->audience, m->user) && check_tags(m) &&
           (m->status == NULL || short_string(m->status->text, NAME_MAX_BYTES));
}

static bool keyed_user(const char *key, const char *user)
{
    return mesh_qid_valid(user) && strcmp(key, user) == 0;
}

bool store_validate_permit(const Mesh__Msg *msg)
{
    const Mesh__Permit *m = msg->permit;
    return keyed_user(msg->key, m->user) && m->n_watchers <= MESH_PERMIT_WATCHERS &&
           users_of(m->watchers, m->n_watchers, m->user);
}

bool store_validate_push_set(const Mesh__Msg *msg)
{
    const Mesh__PushSet *m = msg->push_set;
    return keyed_user(msg->key, m->user) && mesh_id_valid(m->device) &&
           (m->target == NULL || mesh_wire_size(m->target) <= TARGET_MAX_BYTES);
}

bool store_validate_push_results(const Mesh__Msg *msg)
{
    const Mesh__PushFates *m = msg->push_fates;
    for (size_t i = 0; i < m->n_fates; i++) {
        if (!mesh_id_valid(m->fates[i]->device) || !short_string(m->fates[i]->reason, NAME_MAX_BYTES)) {
            return false;
        }
    }
    return keyed_user(msg->key, m->user) && m->n_fates <= FATES_MAX;
}

bool store_validate_push_awake(const Mesh__Msg *msg)
{
    const Mesh__PushAwake *m = msg->push_awake;
    for (size_t i = 0; i < m->n_users; i++) {
        if (!mesh_qid_valid(m->users[i])) {
            return false;
        }
    }
    return m->n_users <= ITEMS_MAX;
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

/* Validates IDs and sizes. Also checks that a password change, an account deletion or a ban applies to all of the
 * user's tokens, not just to one device or one token. */
bool store_validate_revoke(const Mesh__Msg *msg)
{
    const Mesh__Revoke *m = msg->revoke;
    bool all = m->device[0] == '\0' && m->jti[0] == '\0';
    return keyed_user(msg->key, m->user) && short_string(m->jti, MESH_JTI_MAX) &&
           short_string(m->password, STORE_PASSWORD_MAX) && short_string(m->was, STORE_PASSWORD_MAX) &&
           (all || (m->password[0] == '\0' && !m->gone)) &&
           (m->ban == NULL ||
            (all && m->password[0] == '\0' && !m->gone && short_string(m->ban->reason, REASON_MAX_BYTES))) &&
           (m->ban == NULL || !m->ban->delete_messages || mesh_qid_valid(m->ban->by)) &&
           (m->device[0] == '\0' || (mesh_id_valid(m->device) && m->jti[0] == '\0'));
}

bool store_validate_code_use(const Mesh__Msg *msg)
{
    const Mesh__CodeUse *m = msg->code_use;
    return keyed_user(msg->key, m->user) && m->token != NULL && m->token->jti[0] != '\0' &&
           short_string(m->token->jti, MESH_JTI_MAX) && m->token->device[0] == '\0' && mesh_id_valid(m->by);
}

bool store_validate_blocks(const Mesh__Msg *msg)
{
    const Mesh__Blocks *m = msg->blocks;
    return keyed_user(msg->key, m->user) && check_token(m->token) && (m->after[0] == '\0' || mesh_qid_valid(m->after));
}

bool store_validate_contacts(const Mesh__Msg *msg)
{
    const Mesh__Contacts *m = msg->contacts;
    return keyed_user(msg->key, m->user) && (m->after[0] == '\0' || mesh_qid_valid(m->after));
}

bool store_validate_last_seen(const Mesh__Msg *msg)
{
    return keyed_user(msg->key, msg->last_seen->user);
}

bool store_validate_state_read(const Mesh__Msg *msg)
{
    return keyed_user(msg->key, msg->state_read->user);
}

bool store_validate_push_ask(const Mesh__Msg *msg)
{
    const Mesh__PushAsk *m = msg->push_ask;
    return keyed_user(msg->key, m->user) && !m->test && (m->seq > 0) == mesh_qid_chat_valid(m->chat);
}

bool store_validate_devices_read(const Mesh__Msg *msg)
{
    return keyed_user(msg->key, msg->devices_read->user);
}

bool store_validate_attach(const Mesh__Msg *msg)
{
    const Mesh__Attach *m = msg->attach;
    return keyed_user(msg->key, m->user) && mesh_id_valid(m->device) && short_string(m->user_name, NAME_MAX_BYTES) &&
           check_token(m->token);
}

bool store_validate_user_add(const Mesh__Msg *msg)
{
    const Mesh__UserAdd *m = msg->user_add;
    return keyed_user(msg->key, m->user) && short_string(m->name, NAME_MAX_BYTES) &&
           short_string(m->password, STORE_PASSWORD_MAX) &&
           (m->card == NULL || (check_card(m->card) && m->password[0] == '\0'));
}

bool store_validate_card_set(const Mesh__Msg *msg)
{
    const Mesh__CardSet *m = msg->card_set;
    return keyed_user(msg->key, m->user) && check_card(m->card) && short_string(m->large_avatar, MESH_LARGE_AVATAR_MAX);
}

static bool are_chats(char *const *chats, size_t n, size_t max)
{
    size_t valid = 0;
    while (valid < n && valid < max && mesh_qid_chat_valid(chats[valid])) {
        valid++;
    }
    return valid == n;
}

bool store_validate_card_ask(const Mesh__Msg *msg)
{
    const Mesh__CardAsk *m = msg->card_ask;
    return keyed_user(msg->key, m->user) && m->latest_chats <= MESH_CHAT_LIST_MAX &&
           are_chats(m->in_chats, m->n_in_chats, MESH_CHAT_LIST_MAX);
}

bool store_validate_cards(const Mesh__Msg *msg)
{
    const Mesh__Cards *m = msg->cards;
    return m->n_users > 0 && strcmp(msg->key, m->users[0]) == 0 && users_of(m->users, m->n_users, msg->key);
}

bool store_validate_spend(const Mesh__Msg *msg)
{
    return keyed_user(msg->key, msg->spend->user) && msg->spend->kind != MESH__SPEND_KIND__SPEND_NONE;
}

bool store_validate_account_ask(const Mesh__Msg *msg)
{
    return keyed_user(msg->key, msg->account_ask->user) && short_string(msg->account_ask->device, MESH_ID_MAX);
}

bool store_validate_erase(const Mesh__Msg *msg)
{
    return keyed_user(msg->key, msg->erase->user);
}

bool store_validate_inbox_ack(const Mesh__Msg *msg)
{
    return keyed_user(msg->key, msg->inbox_ack->user) && mesh_id_valid(msg->inbox_ack->device);
}

bool store_validate_profile(const Mesh__Msg *msg)
{
    return keyed_user(msg->key, msg->profile->user) && short_string(msg->profile->name, NAME_MAX_BYTES);
}

bool store_validate_user_chats(const Mesh__Msg *msg)
{
    const Mesh__UserChats *m = msg->user_chats;
    return are_chats(m->selected, m->n_selected, MESH_CHAT_LIST_MAX) && keyed_user(msg->key, m->user) &&
           (m->after[0] == '\0' || mesh_qid_valid(m->after)) &&
           (m->filter == NULL || short_string(m->filter->metadata, MESH_METADATA_MAX));
}

bool store_validate_unread_ask(const Mesh__Msg *msg)
{
    return keyed_user(msg->key, msg->unread_ask->user);
}

static bool check_reader_step(const char *key, const Mesh__DirectoryScan *m)
{
    bool valid =
        keyed_user(key, m->reader) && m->limit <= MESH_CHAT_LIST_MAX && m->n_users == 0 && m->n_chats <= m->limit;
    for (size_t i = 0; i < m->n_chats && valid; i++) {
        valid = m->chats[i]->name_by[0] == '\0' || mesh_qid_valid(m->chats[i]->name_by);
    }
    return valid;
}

bool store_validate_directory_scan(const Mesh__Msg *msg)
{
    const Mesh__DirectoryScan *m = msg->directory_scan;
    if (m->reader[0] != '\0') {
        return check_reader_step(msg->key, m);
    }
    size_t size = strlen(m->tenant);
    return mesh_qid_valid(msg->key) && size == (size_t)(mesh_qid_bare(msg->key) - msg->key) &&
           strncmp(msg->key, m->tenant, size) == 0 && m->slot < MESH_SLOTS &&
           (m->after[0] == '\0' || mesh_id_user_valid(m->after)) && m->limit <= MESH_CHAT_LIST_MAX &&
           m->n_users + m->n_chats < m->limit && short_string(m->prefix, NAME_MAX_BYTES);
}

bool store_validate_presence_query(const Mesh__Msg *msg)
{
    const Mesh__PresenceQuery *m = msg->presence_query;
    bool valid = m->n_users > 0 && m->n_users + m->n_rest + m->n_found <= STORE_PAGE_ROWS &&
                 keyed_user(msg->key, m->users[0]->user);
    for (size_t i = 1; i < m->n_users && valid; i++) {
        valid = mesh_qid_valid(m->users[i]->user);
    }
    return valid;
}

bool store_validate_inbox_read(const Mesh__Msg *msg)
{
    return keyed_user(msg->key, msg->inbox_read->user);
}
