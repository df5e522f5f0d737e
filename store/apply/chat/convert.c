/* Handles chat_convert, which converts a group to a channel or back. Also converts a full group whose `grow` rule is
 * enabled. */
#include "store/apply/chat/convert.h"

#include "mesh/version.h"
#include "store/apply/channel/notices.h"
#include "store/apply/channel/roster.h"
#include "store/apply/channel/subscriber.h"
#include "store/apply/chat/former_notices.h"
#include "store/apply/chat/receipts_chat.h"
#include "store/apply/common/entry.h"
#include "store/apply/model/permissions.h"
#include "store/apply/notice/notice.h"

static bool is_staff(const store_member *member)
{
    return store_member_present(member) && (store_permissions_manages(member) || member->app);
}

uint32_t store_convert_staff(const store_chat *chat)
{
    uint32_t n = 0;
    for (size_t i = 0; i < chat->n_members; i++) {
        n += is_staff(chat->members[i]) ? 1 : 0;
    }
    return n;
}

bool store_convert_may_grow(const store_chat *chat)
{
    return !chat->channel && chat->grow == MESH__SWITCH__SWITCH_ON && store_convert_staff(chat) <= STORE_STAFF_MAX;
}

static void append_rules(store_fsm *fsm, store_chat *chat, Mesh__Entry *entry)
{
    entry->name = mesh_arena_strdup(fsm->arena, chat->name);
    entry->rules = store_permissions_list(chat, fsm->arena);
    store_entry_append(fsm, chat, entry);
}

void store_convert_to_channel(store_fsm *fsm, store_chat *chat, Mesh__Entry *entry)
{
    store_receipts_change receipts;
    /* List the staff (owner, admins and bots) in the entry. All other members become subscribers. If a new subscriber's
     * client does not support channels, the edge presents the entry to that client as a removal from the chat. */
    entry->users = mesh_arena_alloc(fsm->arena, (chat->member_count + 1) * sizeof *entry->users);
    for (size_t i = 0; i < chat->n_members; i++) {
        if (is_staff(chat->members[i])) {
            entry->users[entry->n_users++] = mesh_arena_strdup(fsm->arena, chat->members[i]->user);
        }
    }
    chat->channel = true;
    store_notices_converting(fsm, chat);
    append_rules(fsm, chat, entry);
    /* Tell the edges to check the access of all viewers again, which is what an empty user means here. If this group
     * was a channel before, an edge may still have viewers from that time. Some of them may have been removed since
     * without the edge knowing, because only channels record removals. */
    store_roster_log_removal(fsm, chat, "");
    store_receipts_chat_begin(fsm, chat, NULL, &receipts);
    for (size_t i = 0; i < chat->n_members; i++) {
        store_member *member = chat->members[i];
        if (store_member_present(member) && !is_staff(member)) {
            store_roster_demote(fsm, chat, member, entry->seq);
        }
    }
    store_receipts_chat_end(fsm, chat, &receipts);
    store_chat_save(chat, fsm->rows);
    store_former_notices_converted(fsm, chat);
}

/* Lists all subscribers of a small channel. The list comes from LevelDB, which lacks the writes of the Raft log entry
 * that is being applied. Returns false if that log entry has added a subscriber, because the list is then
 * incomplete. */
static bool list_subscribers(store_fsm *fsm, const store_chat *chat, char **users)
{
    size_t n = store_subscriber_list(fsm, fsm->arena, chat, "", users, chat->subscribers);
    for (size_t i = 0; i < n; i++) {
        if (store_subscriber_get(fsm, fsm->arena, chat, users[i]) == NULL) {
            return false;
        }
    }
    return n == chat->subscribers;
}

static mesh_fault to_group(store_fsm *fsm, store_chat *chat, Mesh__Entry *entry)
{
    store_receipts_change receipts;
    size_t n = chat->subscribers;
    if (store_chat_size(chat) > MESH_GROUP_MAX) {
        return FAULT_TOO_MANY_MEMBERS;
    }
    char **users = mesh_arena_alloc(fsm->arena, (n + 1) * sizeof *users);
    if (!list_subscribers(fsm, chat, users)) {
        return FAULT_BUSY;
    }
    if (!store_roster_may_promote(fsm, chat, users, n)) {
        return FAULT_TOO_MANY_MEMBERS;
    }
    store_receipts_chat_begin(fsm, chat, NULL, &receipts);
    for (size_t i = 0; i < n; i++) {
        store_roster_promote(fsm, chat, users[i], MESH__ROLE__ROLE_MEMBER, chat->head_seq + 1);
    }
    /* List the former subscribers in the entry. If a former subscriber's client does not support channels, the edge
     * presents the entry to that client as an addition to the chat. */
    entry->users = users;
    entry->n_users = n;
    chat->channel = false;
    chat->was_channel = fsm->level >= STORE_GROUP_LEVEL_V2_1;
    chat->read_access = MESH__ACCESS__ACCESS_NONE;
    append_rules(fsm, chat, entry);
    store_receipts_chat_members_changed(fsm, chat, &receipts, users, n);
    store_chat_save(chat, fsm->rows);
    store_former_notices_converted(fsm, chat);
    return FAULT_NONE;
}

static mesh_fault to_channel(store_fsm *fsm, store_chat *chat, Mesh__Entry *entry)
{
    /* Reject a group that hides earlier messages from new members. Subscribers can read the whole history, so the
     * conversion would reveal those messages. */
    if (!store_chat_is_open(chat)) {
        return FAULT_INVALID;
    }
    if (store_convert_staff(chat) > STORE_STAFF_MAX) {
        return FAULT_TOO_MANY_MEMBERS;
    }
    store_convert_to_channel(fsm, chat, entry);
    return FAULT_NONE;
}

static mesh_fault find_as_owner(store_fsm *fsm, const Mesh__ChatConvert *request, store_chat **chat_p)
{
    mesh_err err = store_chats_get(fsm->chats, request->chat, chat_p);
    if (err != MESH_OK && err != MESH_NOT_FOUND) {
        fsm->error = MESH_CORRUPT;
        return FAULT_UNAVAILABLE;
    }
    const store_member *by =
        err == MESH_OK ? store_subscriber_lookup_requester(fsm, fsm->arena, *chat_p, request->user) : NULL;
    if (by == NULL) {
        return FAULT_NOT_FOUND;
    }
    return by->role == MESH__ROLE__ROLE_OWNER && (*chat_p)->kind != MESH__CHAT_KIND__CHAT_DIRECT ? FAULT_NONE
                                                                                                 : FAULT_DENIED;
}

static void reject(store_fsm *fsm, const Mesh__ChatConvert *request, mesh_fault fault, Mesh__Msg *answer)
{
    static char history[] = FAULT_DETAIL_HISTORY, staff[] = FAULT_DETAIL_STAFF;
    store_entry_respond_fault(fsm->arena, answer, fault);
    if (fault == FAULT_INVALID) {
        answer->fault->detail = history;
    } else if (fault == FAULT_TOO_MANY_MEMBERS && request->channel) {
        answer->fault->detail = staff;
    }
}

void store_apply_chat_convert(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    static char empty[] = "";
    const Mesh__ChatConvert *request = msg->chat_convert;
    Mesh__ChatConvert content = *request;
    content.user_name = empty;
    uint64_t hash = store_entry_dedupe_hash(fsm, msg->body_case, &content);
    if (store_entry_dedupe_check(fsm, request->chat, request->user, request->client_msg_id, hash, answer)) {
        return;
    }
    store_chat *chat = NULL;
    Mesh__Entry *entry =
        store_entry_new(fsm, MESH__ENTRY_KIND__ENTRY_RULES, request->user, request->user_name, request->client_msg_id);
    mesh_fault fault = store_notice_budget_spent(fsm) ? FAULT_BUSY : find_as_owner(fsm, request, &chat);
    if (fault == FAULT_NONE && chat->channel != request->channel) {
        fault = request->channel ? to_channel(fsm, chat, entry) : to_group(fsm, chat, entry);
    }
    if (fault != FAULT_NONE) {
        reject(fsm, request, fault, answer);
        return;
    }
    store_entry_dedupe_save(fsm, request->chat, request->user, request->client_msg_id, hash, chat->head_seq);
    if (entry->seq == 0) {
        store_entry_respond_head(fsm, chat, request->client_msg_id, answer);
        return;
    }
    store_entry_respond_sent(fsm, entry, request->client_msg_id, false, answer);
    answer->sent->members = chat->member_count;
}
