/* Checks and applies changes to member roles, to the roles required for each action, and to a chat's retention
 * period and message timer. */
#include "store/apply/chat/apply_rules.h"

#include <string.h>

#include "mesh/msg/content_check.h"
#include "mesh/version.h"
#include "store/apply/channel/roster.h"
#include "store/apply/channel/subscriber.h"
#include "store/apply/chat/message_retention.h"
#include "store/apply/chat/receipts_chat.h"
#include "store/apply/chat/settings/epoch.h"
#include "store/apply/chat/settings/listing.h"
#include "store/apply/model/permissions.h"

#define SLOW_S_MAX 86400

static mesh_fault find_member(store_fsm *fsm, const store_chat *chat, const Mesh__ChatEdit *edit,
                              store_member **member_p)
{
    *member_p = edit->n_members == 1 ? store_subscriber_lookup(fsm, fsm->arena, chat, edit->members[0]) : NULL;
    return *member_p != NULL && store_member_present(*member_p) ? FAULT_NONE : FAULT_NOT_FOUND;
}

static bool has_room_in_staff(const store_fsm *fsm, const store_chat *chat, const Mesh__ChatEdit *edit)
{
    return chat->member_count < STORE_STAFF_MAX && store_roster_may_promote(fsm, chat, edit->members, 1);
}

/* Only the owner assigns roles, but an admin may step down to member. The owner can transfer ownership, but cannot
 * simply give it up. */
static mesh_fault check_role(store_fsm *fsm, const store_chat *chat, const store_member *by, const Mesh__ChatEdit *edit,
                             bool *changes)
{
    store_member *member;
    mesh_fault fault = find_member(fsm, chat, edit, &member);
    bool resigns = fault == FAULT_NONE && member == by && edit->role == MESH__ROLE__ROLE_MEMBER;
    if (by->subscriber) {
        return FAULT_DENIED; /* the error must not reveal whether the other user subscribes */
    }
    if (fault != FAULT_NONE) {
        return fault;
    }
    *changes = member->role != edit->role;
    if (edit->role == MESH__ROLE__ROLE_NONE) {
        return FAULT_INVALID;
    }
    if (by->role == MESH__ROLE__ROLE_OWNER && member->subscriber) {
        return !*changes || has_room_in_staff(fsm, chat, edit) ? FAULT_NONE : FAULT_TOO_MANY_MEMBERS;
    }
    if (by->role == MESH__ROLE__ROLE_OWNER) {
        return member->role == MESH__ROLE__ROLE_OWNER && *changes ? FAULT_DENIED : FAULT_NONE;
    }
    return resigns ? FAULT_NONE : FAULT_DENIED;
}

static Mesh__Role wanted(const Mesh__Rules *rules, store_action action)
{
    const Mesh__Role roles[STORE_ACTIONS] = {
        [STORE_ADD] = rules->add,   [STORE_RENAME] = rules->rename,           [STORE_PIN] = rules->pin,
        [STORE_POST] = rules->post, [STORE_MENTION_ALL] = rules->mention_all,
    };
    return roles[action];
}

/* Returns the chat's retention period after the request, in days. 0 means that the server's period applies. */
static uint32_t wanted_days(const store_chat *chat, const Mesh__Rules *rules)
{
    uint32_t days = rules->keep_days;
    return days == 0 ? chat->keep_days : days >= STORE_KEEP_DAYS_MAX ? 0 : days;
}

bool store_apply_rules_shortens_without_right(const store_chat *chat, const Mesh__ChatEdit *edit)
{
    if (!edit->no_shorter_period || edit->rules == NULL) {
        return false;
    }
    const uint32_t days = wanted_days(chat, edit->rules);
    return days != 0 && (chat->keep_days == 0 || days < chat->keep_days);
}

static uint32_t wanted_slow_s(const store_chat *chat, const Mesh__Rules *rules)
{
    return rules->no_slow ? 0 : rules->slow_s != 0 ? rules->slow_s : chat->slow_s;
}

static uint32_t wanted_disappear_s(const store_chat *chat, const Mesh__Rules *rules)
{
    return rules->no_disappear ? 0 : rules->disappear_s != 0 ? rules->disappear_s : chat->disappear_s;
}

static bool changes_timer(const store_chat *chat, const Mesh__Rules *rules)
{
    return wanted_disappear_s(chat, rules) != chat->disappear_s;
}

static bool changes_locks(const store_chat *chat, const Mesh__Rules *rules)
{
    return rules->set_locks && rules->locks != chat->locks;
}

static bool encrypts(const store_chat *chat, const Mesh__Rules *rules)
{
    return rules->encrypted && chat->epoch == 0;
}

/* Returns true if the request changes who can find the chat, get into it, or see its subscribers. */
static bool changes_access(const store_chat *chat, const Mesh__Rules *rules)
{
    return (rules->join != MESH__ACCESS__ACCESS_NONE && rules->join != chat->join_access) ||
           (rules->read != MESH__ACCESS__ACCESS_NONE && rules->read != chat->read_access) ||
           (rules->grow != MESH__SWITCH__SWITCH_NONE && rules->grow != chat->grow) ||
           (rules->list_subscribers != MESH__SWITCH__SWITCH_NONE &&
            rules->list_subscribers != chat->list_subscribers) ||
           store_listing_after(chat, rules) != chat->listed;
}

static bool changes_pace(const store_chat *chat, const Mesh__Rules *rules)
{
    return wanted_slow_s(chat, rules) != chat->slow_s ||
           (rules->notify != MESH__NOTIFY__NOTIFY_NONE && rules->notify != chat->notify);
}

/* Returns true if the requested rules are valid for this chat. `read` can be set to `anyone` only in a channel. `grow`
 * converts a full group to a channel, and can be enabled only if new members see the whole history. Encryption
 * requires the opposite, so an encrypted group never becomes a channel. */
static bool are_valid(const store_chat *chat, const Mesh__Rules *rules)
{
    return rules->slow_s <= SLOW_S_MAX && store_listing_is_valid(chat, rules) &&
           (chat->channel || rules->read != MESH__ACCESS__ACCESS_ANYONE) &&
           (store_chat_is_open(chat) ? !rules->encrypted : rules->grow != MESH__SWITCH__SWITCH_ON);
}

static void change_access_and_pace(store_fsm *fsm, store_chat *chat, const Mesh__Rules *rules)
{
    if (chat->read_access == MESH__ACCESS__ACCESS_ANYONE && rules->read == MESH__ACCESS__ACCESS_MEMBERS) {
        store_roster_log_removal(fsm, chat, "");
    }
    store_listing_set(fsm, chat, store_listing_after(chat, rules));
    chat->join_access = rules->join != MESH__ACCESS__ACCESS_NONE ? rules->join : chat->join_access;
    chat->read_access = rules->read != MESH__ACCESS__ACCESS_NONE ? rules->read : chat->read_access;
    chat->grow = rules->grow != MESH__SWITCH__SWITCH_NONE ? rules->grow : chat->grow;
    chat->list_subscribers =
        rules->list_subscribers != MESH__SWITCH__SWITCH_NONE ? rules->list_subscribers : chat->list_subscribers;
    chat->notify = rules->notify != MESH__NOTIFY__NOTIFY_NONE ? rules->notify : chat->notify;
    chat->slow_s = wanted_slow_s(chat, rules);
}

/* Checks a rule change in a direct chat. Either user may set only the retention period, the timer and encryption. */
static mesh_fault check_direct(const store_chat *chat, const Mesh__ChatEdit *edit, bool *changes)
{
    if (edit->rules == NULL) {
        return FAULT_INVALID;
    }
    for (store_action a = 0; a < STORE_ACTIONS; a++) {
        if (wanted(edit->rules, a) != MESH__ROLE__ROLE_NONE) {
            return FAULT_DENIED;
        }
    }
    if (changes_access(chat, edit->rules) || changes_pace(chat, edit->rules) ||
        !store_listing_is_valid(chat, edit->rules)) {
        return FAULT_DENIED;
    }
    *changes = wanted_days(chat, edit->rules) != chat->keep_days || changes_timer(chat, edit->rules) ||
               encrypts(chat, edit->rules) || changes_locks(chat, edit->rules);
    return FAULT_NONE;
}

/* Checks a rule change in a group. The owner may change any rule. An admin may not change the retention period or
 * the rules `join`, `read`, `grow`, `encrypted`, `listed` and `list_subscribers`, nor change a rule to or from "owner
 * only". */
static mesh_fault check_rules(const store_chat *chat, const store_member *by, const Mesh__ChatEdit *edit,
                              uint32_t encrypted_max, bool *changes)
{
    if (!store_permissions_manages(by)) {
        return FAULT_DENIED;
    }
    if (edit->rules == NULL || !are_valid(chat, edit->rules)) {
        return FAULT_INVALID;
    }
    if (encrypts(chat, edit->rules) && chat->member_count > encrypted_max) {
        return FAULT_TOO_MANY_MEMBERS;
    }
    *changes = changes_pace(chat, edit->rules) || changes_timer(chat, edit->rules) || changes_locks(chat, edit->rules);
    for (store_action a = 0; a < STORE_ACTIONS; a++) {
        Mesh__Role now = store_permissions_role(chat, a);
        Mesh__Role next = wanted(edit->rules, a);
        /* Setting mention_all to its default role is a change too, because it extends the mention to subscribers. */
        if (next == MESH__ROLE__ROLE_NONE || next == (a == STORE_MENTION_ALL ? chat->required_role[a] : now)) {
            continue;
        }
        if (by->role != MESH__ROLE__ROLE_OWNER && (now == MESH__ROLE__ROLE_OWNER || next == MESH__ROLE__ROLE_OWNER)) {
            return FAULT_DENIED;
        }
        *changes = true;
    }
    if (wanted_days(chat, edit->rules) != chat->keep_days || changes_access(chat, edit->rules) ||
        encrypts(chat, edit->rules)) {
        *changes = true;
        return by->role == MESH__ROLE__ROLE_OWNER ? FAULT_NONE : FAULT_DENIED;
    }
    return FAULT_NONE;
}

mesh_fault store_apply_rules_check(store_fsm *fsm, const store_chat *chat, const store_member *by,
                                   const Mesh__ChatEdit *edit, uint32_t encrypted_max, bool *changes)
{
    *changes = false;
    if (edit->rules != NULL && !mesh_content_timer_valid(edit->rules->disappear_s)) {
        return FAULT_INVALID;
    }
    if (edit->rules != NULL && edit->rules->set_locks && fsm->message.api_key == NULL) {
        return FAULT_DENIED;
    }
    if (store_apply_rules_shortens_without_right(chat, edit)) {
        return FAULT_DENIED;
    }
    if (chat->kind == MESH__CHAT_KIND__CHAT_DIRECT) {
        return edit->op == MESH__EDIT_OP__EDIT_RULES ? check_direct(chat, edit, changes) : FAULT_DENIED;
    }
    return edit->op == MESH__EDIT_OP__EDIT_ROLE ? check_role(fsm, chat, by, edit, changes)
                                                : check_rules(chat, by, edit, encrypted_max, changes);
}

static void change_role(store_fsm *fsm, store_chat *chat, const Mesh__ChatEdit *edit)
{
    if (store_subscriber_get(fsm, fsm->arena, chat, edit->members[0]) != NULL) {
        store_receipts_change receipts;
        store_receipts_chat_begin(fsm, chat, NULL, &receipts);
        store_roster_promote(fsm, chat, edit->members[0], edit->role, chat->head_seq + 1);
        store_receipts_chat_members_changed(fsm, chat, &receipts, edit->members, 1);
    }
    store_member *member = store_chat_member(chat, edit->members[0]);
    if (member == NULL) {
        return; /* the promotion failed because the subscriber's row is unreadable; fsm->error is set */
    }
    member->role = edit->role;
    store_chat_save_member(chat, member, fsm->rows);
    for (size_t i = 0; i < chat->n_members && edit->role == MESH__ROLE__ROLE_OWNER; i++) {
        store_member *previous = chat->members[i];
        if (previous != member && previous->role == MESH__ROLE__ROLE_OWNER) {
            previous->role = MESH__ROLE__ROLE_ADMIN;
            store_chat_save_member(chat, previous, fsm->rows);
        }
    }
}

void store_apply_rules_change(store_fsm *fsm, store_chat *chat, const Mesh__ChatEdit *edit, Mesh__Entry *entry)
{
    if (edit->op == MESH__EDIT_OP__EDIT_ROLE) {
        change_role(fsm, chat, edit);
        entry->users = edit->members;
        entry->n_users = 1;
        entry->role = edit->role;
        return;
    }
    if (fsm->level >= STORE_GROUP_LEVEL_V1) {
        entry->previous_rules = store_permissions_list(chat, fsm->arena);
    }
    for (store_action a = 0; a < STORE_ACTIONS; a++) {
        Mesh__Role next = wanted(edit->rules, a);
        chat->required_role[a] = next != MESH__ROLE__ROLE_NONE ? next : chat->required_role[a];
    }
    change_access_and_pace(fsm, chat, edit->rules);
    chat->locks = edit->rules->set_locks ? edit->rules->locks : chat->locks;
    if (edit->rules->encrypted) {
        store_epoch_start(fsm, chat);
    }
    entry->off = edit->rules->no_disappear && chat->disappear_s > 0;
    chat->disappear_s = wanted_disappear_s(chat, edit->rules);
    if (wanted_days(chat, edit->rules) != chat->keep_days) {
        store_message_retention_set_rule(fsm, chat, wanted_days(chat, edit->rules));
    }
    if (chat->kind == MESH__CHAT_KIND__CHAT_DIRECT) {
        store_message_retention_hold_rule(fsm, chat);
    }
    store_chat_save(chat, fsm->rows);
    entry->rules = store_permissions_list(chat, fsm->arena);
}

void store_apply_rules_appended(store_fsm *fsm, store_chat *chat, const Mesh__Entry *entry)
{
    if (!chat->channel || entry->kind != MESH__ENTRY_KIND__ENTRY_ROLE || entry->role != MESH__ROLE__ROLE_MEMBER) {
        return;
    }
    store_member *member = store_chat_member(chat, entry->users[0]);
    if (!member->app) {
        store_receipts_change receipts;
        store_receipts_chat_begin(fsm, chat, NULL, &receipts);
        store_roster_demote(fsm, chat, member, entry->seq);
        store_receipts_chat_end(fsm, chat, &receipts);
    }
}
