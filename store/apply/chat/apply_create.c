/* Creates direct chats, groups and channels. */
#include "store/apply/chat/apply_create.h"
#include "store/apply/chat/delete_chat.h"
#include "store/apply/chat/settings/authors.h"

#include <string.h>

#include "store/apply/channel/roster.h"
#include "store/apply/chat/direct_chat.h"
#include "store/apply/chat/members/app_members.h"
#include "store/apply/chat/messages/redelivery.h"
#include "store/apply/chat/recreate.h"
#include "store/apply/chat/settings/encrypted_size.h"
#include "store/apply/chat/settings/epoch.h"
#include "store/apply/common/entry.h"
#include "store/apply/model/admin.h"
#include "store/apply/model/permissions.h"
#include "store/apply/notice/notice.h"
#include "store/apply/tenant/tenant_index.h"
#include "store/apply/user/chat_quota.h"

static char empty[] = "";

/* Returns a chat without members. If the ID belongs to a deleted chat, the caller has loaded that chat. */
static store_chat *open_chat(store_fsm *fsm, const Mesh__ChatCreate *create)
{
    store_chat *chat = store_chats_cached(fsm->chats, create->chat);
    if (chat != NULL) {
        store_recreate_open(fsm, chat, create);
        return chat;
    }
    const char *name = create->kind == MESH__CHAT_KIND__CHAT_DIRECT ? "" : create->name;
    store_tenant_index_add_chat(fsm, create->chat);
    return store_chats_add(fsm->chats, create->chat, create->kind, create->history, name, create->user, fsm->stamp);
}

/* Stores a new chat and its first entry. `users` are the initial members, starting with the creator. */
static void create_chat(store_fsm *fsm, const Mesh__ChatCreate *create, uint64_t hash, char **users, size_t n,
                        Mesh__Msg *answer)
{
    if (store_recreate_would_overwrite(fsm, create->chat)) {
        store_entry_respond_detail(fsm->arena, answer, FAULT_UNAVAILABLE, FAULT_DETAIL_BAD_ROW);
        return;
    }
    bool direct = create->kind == MESH__CHAT_KIND__CHAT_DIRECT;
    const char *const *ids = (const char *const *)users;
    uint32_t blocks[2] = { 0 };
    mesh_fault fault = direct ? store_direct_chat_prepare(fsm, create->chat, ids, n, blocks) : FAULT_NONE;
    fault = fault == FAULT_NONE ? store_chat_quota_check(fsm, create->user, ids, blocks[1] % 2 == 1 ? 1 : n, !direct)
                                : fault;
    if (fault != FAULT_NONE) {
        store_entry_respond_fault(fsm->arena, answer, fault);
        return;
    }
    store_chat *chat = open_chat(fsm, create);
    store_redelivery_chat_created(fsm, chat);
    size_t n_members = create->channel ? 1 : n;
    for (size_t i = 0; i < n_members; i++) {
        Mesh__Role role = i == 0 && !direct ? MESH__ROLE__ROLE_OWNER : MESH__ROLE__ROLE_MEMBER;
        store_direct_chat_add_member(fsm, chat, users[i], role, direct ? blocks[i] : 0);
    }
    chat->channel = create->channel;
    chat->locks = create->locks;
    chat->disappear_s = create->disappear_s;
    if (create->encrypted) {
        store_epoch_start(fsm, chat);
    }
    if (create->grow && !direct && store_chat_is_open(chat)) {
        chat->grow = MESH__SWITCH__SWITCH_ON;
    }
    chat->required_role[STORE_POST] = create->channel ? MESH__ROLE__ROLE_ADMIN : MESH__ROLE__ROLE_NONE;
    Mesh__Entry *entry =
        store_entry_new(fsm, MESH__ENTRY_KIND__ENTRY_CREATED, create->user, create->user_name, create->client_msg_id);
    entry->name = chat->name;
    entry->metadata = mesh_content_metadata_after(empty, create->metadata);
    store_chat_set_metadata(chat, entry->metadata);
    store_authors_set(fsm, chat, STORE_CHAT_NAME, create->user);
    store_authors_set(fsm, chat, STORE_CHAT_METADATA, chat->metadata != NULL ? create->user : empty);
    entry->rules = chat->locks != 0 || chat->disappear_s != 0 ? store_permissions_list(chat, fsm->arena) : NULL;
    entry->users = users;
    entry->n_users = n_members;
    entry->chat_kind = create->kind;
    store_app_members_list(fsm, chat, entry);
    store_entry_append(fsm, chat, entry);
    for (size_t i = n_members; i < n; i++) {
        store_roster_add(fsm, chat, users[i], empty, create->user);
    }
    store_chat_save(chat, fsm->rows);
    entry->name = mesh_arena_strdup(fsm->arena, chat->name);
    if (create->client_msg_id[0] != '\0') {
        store_entry_dedupe_save(fsm, create->chat, create->user, create->client_msg_id, hash, entry->seq);
    }
    store_entry_respond_sent(fsm, entry, create->client_msg_id, false, answer);
    answer->sent->members = chat->member_count;
}

/* Returns true if the request asks for a timer or a lock that is not in effect. `first` is the chat's first entry, or
 * NULL. The request that created the chat stays valid if the rules change. */
static bool lacks_rules(const store_chat *chat, const Mesh__ChatCreate *create, const Mesh__Entry *first)
{
    bool is_retry = first != NULL && first->rules != NULL && first->rules->disappear_s == create->disappear_s &&
                    first->rules->locks == create->locks && strcmp(first->client_msg_id, create->client_msg_id) == 0 &&
                    strcmp(first->sender, create->user) == 0;
    bool lacks_timer = create->disappear_s != 0 && create->disappear_s != chat->disappear_s;
    return (lacks_timer || (create->locks & ~chat->locks) != 0) && !is_retry;
}

/* `first` is the chat's first entry, or NULL. A conversion below level 17 did not set was_channel. Only channels count
 * removals, but a recreation raises that counter too. */
static bool has_been_channel(const store_chat *chat, const Mesh__Entry *first)
{
    return chat->channel || chat->was_channel || (first != NULL && first->channel) ||
           (chat->removals > 0 && chat->deleted_seq == 0);
}

/* Membership in a deleted chat with the same ID does not count. */
static bool has_been_member(const store_chat *chat, const char *user)
{
    const store_member *member = store_chat_member(chat, user);
    return member != NULL && store_member_next(member, chat->deleted_seq) != 0;
}

/* The creator is a requested member too, unless it is an API key's own user: several keys may share a chat's ID. */
static bool has_had_members(const store_fsm *fsm, const store_chat *chat, const Mesh__ChatCreate *create)
{
    for (size_t i = 0; i < create->n_members; i++) {
        if (!has_been_member(chat, create->members[i])) {
            return false;
        }
    }
    return store_admin_is_key_user(fsm, create->user) || has_been_member(chat, create->user);
}

/* Returns the detail of the conflict if the existing group or channel cannot be the requested one, and otherwise NULL.
 * No change of a chat causes such a conflict, so the request that created the chat can always be repeated. */
static const char *mismatch(const store_fsm *fsm, const store_chat *chat, const Mesh__ChatCreate *create,
                            const Mesh__Entry *first)
{
    /* A recreated encrypted chat keeps its history rule, whatever the request says. */
    const bool inherits_history = chat->epoch != 0 && chat->deleted_seq != 0;
    if (create->history != chat->history && !inherits_history) {
        return FAULT_DETAIL_OTHER_KIND;
    }
    if (has_been_channel(chat, first)) {
        return NULL; /* a former subscriber leaves no record, so the members cannot be compared */
    }
    if (create->channel) {
        return FAULT_DETAIL_OTHER_KIND;
    }
    return has_had_members(fsm, chat, create) ? NULL : FAULT_DETAIL_OTHER_MEMBERS;
}

/* Responds to a request to create a chat that already exists. The ack describes the chat's first entry, or its last
 * entry if the first has expired. The request fails if the chat was deleted, cannot be the requested one, or lacks
 * the requested encryption, timer or locks. */
static void respond_exists(store_fsm *fsm, const store_chat *chat, const Mesh__ChatCreate *create, Mesh__Msg *answer)
{
    Mesh__Entry *first = NULL;
    if (chat->deleted) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_CONFLICT);
        answer->fault->detail = store_delete_chat_detail(chat);
        return;
    }
    if (create->encrypted && chat->epoch == 0) {
        static char unencrypted[] = FAULT_DETAIL_UNENCRYPTED;
        store_entry_respond_fault(fsm->arena, answer, FAULT_CONFLICT);
        answer->fault->detail = unencrypted;
        return;
    }
    uint64_t seq = chat->deleted_seq + 1;
    mesh_err err = seq <= chat->expired_seq
                       ? MESH_OK
                       : store_entry_read(fsm, fsm->arena, chat->slot, create->chat, seq, STORE_ON_COLD_FAIL, &first);
    if (err != MESH_OK) {
        store_entry_respond_missing(fsm, err, create->chat, seq, answer);
        return;
    }
    const char *detail = chat->kind == MESH__CHAT_KIND__CHAT_DIRECT ? NULL : mismatch(fsm, chat, create, first);
    if (detail != NULL) {
        store_entry_respond_detail(fsm->arena, answer, FAULT_CONFLICT, detail);
    } else if (lacks_rules(chat, create, first)) {
        store_entry_respond_detail(fsm->arena, answer, FAULT_CONFLICT, FAULT_DETAIL_EXISTS);
    } else if (first != NULL) {
        store_entry_respond_sent(fsm, first, create->client_msg_id, true, answer);
    } else {
        store_entry_respond_head(fsm, chat, create->client_msg_id, answer);
    }
}

static void create_direct(store_fsm *fsm, const Mesh__ChatCreate *create, uint64_t hash, bool recreates,
                          Mesh__Msg *answer)
{
    mesh_qid direct;
    if (create->n_members != 1) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_INVALID);
        return;
    }
    mesh_id_direct(create->user, create->members[0], &direct);
    if (strcmp(direct.s, create->chat) != 0) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_INVALID);
        return;
    }
    store_chat *chat;
    mesh_err err = store_chats_get(fsm->chats, create->chat, &chat);
    if (err == MESH_OK && !(chat->deleted && recreates)) {
        store_direct_chat_admit_next_owners(fsm, chat, create->user);
        respond_exists(fsm, chat, create, answer);
    } else if (err != MESH_OK && err != MESH_NOT_FOUND) {
        store_entry_respond_corrupt(fsm, fsm->arena, answer);
    } else if (err == MESH_NOT_FOUND || store_recreate_check(fsm, chat, create, answer)) {
        bool notes = strcmp(create->user, create->members[0]) == 0;
        char **users = mesh_arena_alloc(fsm->arena, 2 * sizeof *users);
        users[0] = create->user;
        users[1] = create->members[0];
        create_chat(fsm, create, hash, users, notes ? 1 : 2, answer);
    }
}

/* Returns the creator followed by the other members in ID order, without duplicates. The request's member list is
 * already sorted, which store/apply/validate.c has checked. */
static char **distinct_members(store_fsm *fsm, const Mesh__ChatCreate *create, size_t *n_p)
{
    char **users = mesh_arena_alloc(fsm->arena, (create->n_members + 1) * sizeof *users);
    size_t n = 1;
    users[0] = create->user;
    for (size_t i = 0; i < create->n_members; i++) {
        if (strcmp(create->members[i], create->user) != 0) {
            users[n++] = create->members[i];
        }
    }
    *n_p = n;
    return users;
}

static void start_group(store_fsm *fsm, const Mesh__Msg *msg, uint64_t hash, bool encrypted, Mesh__Msg *answer)
{
    const Mesh__ChatCreate *create = msg->chat_create;
    size_t n;
    char **users = distinct_members(fsm, create, &n);
    if (n > (encrypted ? store_encrypted_size_limit(fsm, msg) : MESH_GROUP_MAX) && !create->channel) {
        static char size[] = FAULT_DETAIL_ENCRYPTED_SIZE;
        store_entry_respond_fault(fsm->arena, answer, FAULT_TOO_MANY_MEMBERS);
        answer->fault->detail = encrypted ? size : empty;
        return;
    }
    create_chat(fsm, create, hash, users, n, answer);
}

static void create_group(store_fsm *fsm, const Mesh__Msg *msg, uint64_t hash, Mesh__Msg *answer)
{
    const Mesh__ChatCreate *create = msg->chat_create;
    const bool recreates = store_recreate_is_allowed(fsm, msg);
    store_chat *chat;
    mesh_err err = store_chats_get(fsm->chats, create->chat, &chat);
    if (err == MESH_OK && chat->deleted && recreates && chat->kind == create->kind) {
        if (store_recreate_check(fsm, chat, create, answer)) {
            start_group(fsm, msg, hash, create->encrypted || chat->epoch != 0, answer);
        }
        return;
    }
    if (err == MESH_OK && (create->chosen_id || chat->deleted || (create->encrypted && chat->epoch == 0))) {
        respond_exists(fsm, chat, create, answer);
        return;
    }
    if (err == MESH_OK && chat->expired_seq > 0 && strcmp(chat->creator, create->user) == 0) {
        /* The creator has used the client_msg_id before, and retention has deleted the record of that request. */
        const char *detail = mismatch(fsm, chat, create, NULL);
        if (detail != NULL) {
            store_entry_respond_detail(fsm->arena, answer, FAULT_CONFLICT, detail);
        } else {
            store_entry_respond_head(fsm, chat, create->client_msg_id, answer);
        }
        return;
    }
    if (err == MESH_OK) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_CONFLICT);
        return;
    }
    if (err != MESH_NOT_FOUND) {
        store_entry_respond_corrupt(fsm, fsm->arena, answer);
        return;
    }
    if (mesh_id_is_direct(create->chat)) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_INVALID);
        return;
    }
    start_group(fsm, msg, hash, create->encrypted, answer);
}

void store_apply_chat_create(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__ChatCreate *create = msg->chat_create;
    Mesh__ChatCreate content = *create;
    content.user_name = empty;
    /* Leave the `grow` option out of the hash that identifies retries. The option comes from the edge's settings, and a
     * retry may pass through an edge with different settings. */
    content.grow = false;
    uint64_t hash = store_entry_dedupe_hash(fsm, msg->body_case, &content);
    if (!create->chosen_id &&
        store_entry_dedupe_check(fsm, create->chat, create->user, create->client_msg_id, hash, answer)) {
        return;
    }
    if (create->channel &&
        (create->kind != MESH__CHAT_KIND__CHAT_GROUP || create->history != MESH__HISTORY_RULE__HISTORY_ALL)) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_INVALID);
    } else if (create->channel && store_notice_budget_spent(fsm)) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_BUSY);
    } else if (create->kind == MESH__CHAT_KIND__CHAT_DIRECT) {
        create_direct(fsm, create, hash, store_recreate_is_allowed(fsm, msg), answer);
    } else {
        create_group(fsm, msg, hash, answer);
    }
}

bool store_apply_create_for_send(store_fsm *fsm, const Mesh__Send *send, Mesh__Msg *answer)
{
    store_chat *chat;
    if (store_chats_get(fsm->chats, send->chat, &chat) != MESH_OK || !chat->deleted ||
        store_direct_chat_may_write(chat, send->user) == FAULT_NOT_FOUND) {
        return true;
    }
    if (send->peer[0] == '\0' || send->reply_to != 0 ||
        send->epoch != 0) { /* the message belongs to the deleted chat */
        store_entry_respond_detail(fsm->arena, answer, FAULT_NOT_FOUND, FAULT_DETAIL_DELETED);
        return false;
    }
    if (!store_epoch_allow_send(fsm, chat, send, answer)) {
        return false;
    }
    if (fsm->entry.n_pending >= fsm->at + STORE_ENTRY_EXTRA_ITEMS) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_BUSY);
        return false;
    }
    if (fsm->message.quotas != NULL && fsm->message.quotas->existing_only) {
        store_entry_respond_detail(fsm->arena, answer, FAULT_DENIED, FAULT_DETAIL_CREATE);
        return false;
    }
    char *peer = send->peer;
    Mesh__ChatCreate create = MESH__CHAT_CREATE__INIT;
    create.user = send->user;
    create.user_name = send->user_name;
    create.chat = send->chat;
    create.kind = MESH__CHAT_KIND__CHAT_DIRECT;
    create.members = &peer;
    create.n_members = 1;
    create_direct(fsm, &create, 0, true, answer);
    return answer->body_case == MESH__MSG__BODY_SENT;
}
