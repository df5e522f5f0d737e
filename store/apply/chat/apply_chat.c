/* Handles chat_edit, which changes a chat's members, name, avatar and rules. Each change becomes a chat entry, which
 * the outbox delivers to the members. Adding and removing a channel's subscribers creates no entry. */
#include "store/apply/chat/apply_chat.h"

#include <string.h>

#include "mesh/msg/metadata_patch.h"
#include "mesh/version.h"
#include "store/apply/access/bans.h"
#include "store/apply/access/invite_rows.h"
#include "store/apply/access/link_floor.h"
#include "store/apply/access/rejoin.h"
#include "store/apply/channel/notices.h"
#include "store/apply/channel/roster.h"
#include "store/apply/channel/subscriber.h"
#include "store/apply/chat/apply_clear.h"
#include "store/apply/chat/apply_rules.h"
#include "store/apply/chat/convert.h"
#include "store/apply/chat/direct_chat.h"
#include "store/apply/chat/members/app_members.h"
#include "store/apply/chat/members/succession.h"
#include "store/apply/chat/messages/followers.h"
#include "store/apply/chat/receipts_chat.h"
#include "store/apply/chat/settings/authors.h"
#include "store/apply/chat/settings/encrypted_size.h"
#include "store/apply/chat/settings/epoch.h"
#include "store/apply/chat/settings/group_avatar.h"
#include "store/apply/chat/settings/listing.h"
#include "store/apply/common/entry.h"
#include "store/apply/model/fsm_state.h"
#include "store/apply/model/permissions.h"
#include "store/apply/notice/notice.h"
#include "store/apply/user/chat_quota.h"

static char empty[] = "";

/* The state of an edit, filled in by check_edit. Nothing is changed until the check has passed. */
typedef struct edit {
    const Mesh__ChatEdit *request;
    bool forced;            /* see apply_edit */
    bool guests_last;       /* Msg.guests_inherit_last */
    uint32_t encrypted_max; /* members of an encrypted group */
    store_chat *chat;
    store_member *by; /* the requesting member */
    char **users;     /* users to add or remove, without duplicates */
    size_t n_users;
    char **subscribers; /* like `users`, for the subscribers of a channel */
    size_t n_subscribers;
    char *metadata; /* the chat's new metadata, after any patch; empty if it stays */
    bool grows;     /* the group is full, and becomes a channel before the users are added */
    bool changes;   /* false if the request has no effect */
} edit;

static bool leaves(const Mesh__ChatEdit *request)
{
    return request->op == MESH__EDIT_OP__EDIT_LEAVE || request->op == MESH__EDIT_OP__EDIT_DECLINE;
}

static bool patches(const Mesh__ChatEdit *request)
{
    return request->metadata_patch[0] != '\0';
}

static bool changes_only_metadata(const Mesh__ChatEdit *request)
{
    return request->op == MESH__EDIT_OP__EDIT_RENAME && request->name[0] == '\0' &&
           (request->metadata[0] != '\0' || patches(request));
}

static bool renames(const Mesh__ChatEdit *request)
{
    return request->op == MESH__EDIT_OP__EDIT_RENAME && !changes_only_metadata(request);
}

static void edit_users_alloc(store_fsm *fsm, edit *e)
{
    e->users = mesh_arena_alloc(fsm->arena, (e->request->n_members + 1) * sizeof *e->users);
    e->subscribers = mesh_arena_alloc(fsm->arena, (e->request->n_members + 1) * sizeof *e->subscribers);
}

/* Checks that e->users can be added without exceeding a limit: on current members, on current plus former members, or
 * on how often one user may join the chat. */
static mesh_fault check_room(const store_fsm *fsm, const edit *e, uint32_t members, uint32_t members_max)
{
    size_t fresh = 0;
    for (size_t i = 0; i < e->n_users; i++) {
        const store_member *member = store_chat_member(e->chat, e->users[i]);
        if (members + i >= members_max) {
            return FAULT_TOO_MANY_MEMBERS;
        }
        if (!store_rejoin_is_allowed(fsm, e->chat, e->users[i])) {
            return FAULT_INVALID;
        }
        fresh += member == NULL ? 1 : 0;
    }
    return e->chat->n_members + fresh > STORE_MEMBER_ROWS_MAX ? FAULT_TOO_MANY_MEMBERS : FAULT_NONE;
}

/* Checks a request to add users, and collects those who are not in the chat yet. In a channel, the users become
 * subscribers. Only bots become members, because bots need every entry in their inboxes. */
static mesh_fault check_add(store_fsm *fsm, edit *e)
{
    char **added = mesh_arena_alloc(fsm->arena, (e->request->n_members + 1) * sizeof *added);
    size_t n = 0;
    for (size_t i = 0; i < e->request->n_members; i++) {
        char *user = e->request->members[i];
        const store_member *member = store_subscriber_lookup(fsm, fsm->arena, e->chat, user);
        if (member == NULL || !store_member_present(member)) {
            added[n++] = user;
        }
    }
    e->grows = e->chat->member_count + n > MESH_GROUP_MAX && store_convert_may_grow(e->chat);
    bool channel = e->chat->channel || e->grows;
    edit_users_alloc(fsm, e);
    for (size_t i = 0; i < n; i++) {
        if (channel && !store_chat_quota_is_app(fsm, added[i])) {
            e->subscribers[e->n_subscribers++] = added[i];
        } else {
            e->users[e->n_users++] = added[i];
        }
    }
    if (e->grows && e->n_users > 0 && fsm->entry.n_pending >= fsm->at + STORE_ENTRY_EXTRA_ITEMS) {
        /* The group must become a channel to fit the new users, and some of them are bots (e->users). That takes two
         * chat entries: one for the conversion and one that adds the bots. This Raft log entry has reached its limit on
         * such extra chat entries. */
        return FAULT_BUSY;
    }
    uint32_t members_max = e->chat->epoch != 0 ? e->encrypted_max : MESH_GROUP_MAX;
    mesh_fault fault = channel ? check_room(fsm, e, store_convert_staff(e->chat), STORE_STAFF_MAX)
                               : check_room(fsm, e, e->chat->member_count, members_max);
    return fault != FAULT_NONE ? fault
                               : store_chat_quota_check(fsm, e->request->user, (const char *const *)added, n, true);
}

/* Checks a removal, and collects the requested users who are in the chat. */
static mesh_fault check_remove(store_fsm *fsm, edit *e)
{
    edit_users_alloc(fsm, e);
    for (size_t i = 0; i < e->request->n_members; i++) {
        char *user = e->request->members[i];
        const store_member *member = store_subscriber_lookup(fsm, fsm->arena, e->chat, user);
        if (member == NULL || !store_member_present(member)) {
            continue;
        }
        if (member->subscriber) {
            e->subscribers[e->n_subscribers++] = user;
            continue;
        }
        if ((member->role == MESH__ROLE__ROLE_OWNER && !e->by->admin) ||
            (member->role == MESH__ROLE__ROLE_ADMIN && e->by->role != MESH__ROLE__ROLE_OWNER)) {
            return FAULT_DENIED;
        }
        e->users[e->n_users++] = user;
    }
    return FAULT_NONE;
}

/* Checks a request to leave. While a channel has subscribers, the last of its owner, admins and bots may not leave.
 * Ownership never passes to a subscriber, so the channel would have no owner. */
static mesh_fault check_leave(store_fsm *fsm, edit *e)
{
    edit_users_alloc(fsm, e);
    if (e->by->subscriber) {
        e->subscribers[e->n_subscribers++] = e->request->user;
        return FAULT_NONE;
    }
    e->users[e->n_users++] = e->request->user;
    return e->chat->subscribers > 0 && e->chat->member_count == 1 && !e->forced ? FAULT_DENIED : FAULT_NONE;
}

static bool may_edit(const edit *e)
{
    switch (e->request->op) {
    case MESH__EDIT_OP__EDIT_ADD:
        return store_permissions_may(e->chat, e->by, STORE_ADD);
    case MESH__EDIT_OP__EDIT_RENAME:
    case MESH__EDIT_OP__EDIT_PICTURE:
        return store_permissions_may(e->chat, e->by, STORE_RENAME);
    case MESH__EDIT_OP__EDIT_LEAVE:
    case MESH__EDIT_OP__EDIT_DECLINE:
    case MESH__EDIT_OP__EDIT_ROLE: /* apply_rules.c checks role and rule changes */
    case MESH__EDIT_OP__EDIT_RULES:
        return true;
    default:
        return store_permissions_manages(e->by);
    }
}

static mesh_fault check_rename(store_fsm *fsm, edit *e)
{
    e->changes = true;
    if (!patches(e->request)) {
        e->metadata = e->request->metadata;
        return FAULT_NONE;
    }
    e->metadata = store_chat_metadata(e->chat, fsm->arena);
    return mesh_metadata_patch_apply(fsm->arena, &e->metadata, e->request->metadata_patch, e->request->if_metadata,
                                     MESH_METADATA_MAX);
}

static mesh_fault check_edit(store_fsm *fsm, edit *e)
{
    bool direct = e->chat->kind == MESH__CHAT_KIND__CHAT_DIRECT;
    /* Either user may change the metadata of a direct chat, because it has no roles. */
    if (direct && changes_only_metadata(e->request)) {
        return check_rename(fsm, e);
    }
    if ((direct && e->request->op != MESH__EDIT_OP__EDIT_RULES) || !may_edit(e)) {
        return FAULT_DENIED;
    }
    switch (e->request->op) {
    case MESH__EDIT_OP__EDIT_ADD:
        return check_add(fsm, e);
    case MESH__EDIT_OP__EDIT_REMOVE:
        return check_remove(fsm, e);
    case MESH__EDIT_OP__EDIT_LEAVE:
    case MESH__EDIT_OP__EDIT_DECLINE:
        return check_leave(fsm, e);
    case MESH__EDIT_OP__EDIT_RENAME:
        return check_rename(fsm, e);
    case MESH__EDIT_OP__EDIT_PICTURE:
        e->changes = e->request->picture != NULL || e->chat->picture_seq > 0;
        return FAULT_NONE;
    case MESH__EDIT_OP__EDIT_ROLE:
    case MESH__EDIT_OP__EDIT_RULES:
        return store_apply_rules_check(fsm, e->chat, e->by, e->request, e->encrypted_max, &e->changes);
    default:
        return FAULT_INVALID;
    }
}

static Mesh__EntryKind kind_of(Mesh__EditOp op)
{
    switch (op) {
    case MESH__EDIT_OP__EDIT_ADD:
        return MESH__ENTRY_KIND__ENTRY_ADDED;
    case MESH__EDIT_OP__EDIT_REMOVE:
        return MESH__ENTRY_KIND__ENTRY_REMOVED;
    case MESH__EDIT_OP__EDIT_LEAVE:
    case MESH__EDIT_OP__EDIT_DECLINE:
        return MESH__ENTRY_KIND__ENTRY_LEFT;
    case MESH__EDIT_OP__EDIT_ROLE:
        return MESH__ENTRY_KIND__ENTRY_ROLE;
    case MESH__EDIT_OP__EDIT_RULES:
        return MESH__ENTRY_KIND__ENTRY_RULES;
    default:
        return MESH__ENTRY_KIND__ENTRY_RENAMED;
    }
}

/* Returns the new owner, or NULL if no member is left. */
static store_member *pass_ownership(store_fsm *fsm, store_chat *chat, bool guests_last)
{
    store_member *successor = store_succession_choose(chat, guests_last);
    if (successor != NULL) {
        store_invite_rows_prune(fsm, chat);
        successor->role = MESH__ROLE__ROLE_OWNER;
        store_chat_save_member(chat, successor, fsm->rows);
    }
    return successor;
}

/* Appends a chat entry that announces the new owner. The requester appears as its sender. */
static void announce_owner(store_fsm *fsm, const edit *e, store_member *successor)
{
    Mesh__Entry *entry =
        store_entry_new(fsm, MESH__ENTRY_KIND__ENTRY_ROLE, e->request->user, e->request->user_name, empty);
    entry->users = mesh_arena_alloc(fsm->arena, sizeof *entry->users);
    entry->users[0] = mesh_arena_strdup(fsm->arena, successor->user);
    entry->n_users = 1;
    entry->role = MESH__ROLE__ROLE_OWNER;
    entry->name = mesh_arena_strdup(fsm->arena, e->chat->name);
    store_entry_append(fsm, e->chat, entry);
}

/* Applies the changes to members, name and avatar. Users join or leave at the entry's seq. This cannot fail after
 * check_edit has passed. */
static void change_members(store_fsm *fsm, const edit *e, const Mesh__Entry *entry)
{
    bool add = e->request->op == MESH__EDIT_OP__EDIT_ADD;
    store_receipts_change marks;
    if (e->n_users > 0) {
        store_receipts_chat_begin(fsm, e->chat, NULL, &marks);
        store_epoch_advance(fsm, e->chat);
    }
    bool owner_leaves = false;
    for (size_t i = 0; i < e->n_users; i++) {
        store_member *member = store_chat_member(e->chat, e->users[i]);
        if (add) {
            if (store_rejoin_add(fsm, e->chat, e->users[i], MESH__ROLE__ROLE_MEMBER, entry->seq, &member) != MESH_OK) {
                continue;
            }
            if (member->read_count < entry->count) {
                member->read_count = entry->count; /* earlier messages are not unread for a new member */
            }
            store_chat_set_app(e->chat, member, store_chat_quota_is_app(fsm, member->user));
        } else {
            owner_leaves = owner_leaves || member->role == MESH__ROLE__ROLE_OWNER;
            store_chat_part(e->chat, member, entry->seq);
            store_roster_log_removal(fsm, e->chat, member->user);
            store_followers_on_leave(fsm, e->chat, member->user);
        }
        store_chat_save_member(e->chat, member, fsm->rows);
    }
    if (e->n_users > 0 && fsm->level >= STORE_GROUP_LEVEL_CONVERSATION) {
        store_receipts_chat_members_changed(fsm, e->chat, &marks, e->users, e->n_users);
    }
    store_member *successor = owner_leaves ? pass_ownership(fsm, e->chat, e->guests_last) : NULL;
    if (successor != NULL && fsm->level >= STORE_GROUP_LEVEL_CONVERSATION &&
        fsm->entry.n_pending <= fsm->at + STORE_ENTRY_EXTRA_ITEMS) {
        announce_owner(fsm, e, successor);
    }
    if (e->metadata[0] != '\0') {
        store_chat_set_metadata(e->chat, mesh_content_metadata_after(empty, e->metadata));
        e->chat->metadata_seq = entry->metadata_only ? entry->seq : 0;
        store_authors_set(fsm, e->chat, STORE_CHAT_METADATA, entry->sender);
    }
    if (renames(e->request) && strcmp(e->request->name, e->chat->name) != 0) {
        store_chat_rename(e->chat, e->request->name);
        store_authors_set(fsm, e->chat, STORE_CHAT_NAME, entry->sender);
    }
    if (e->request->op == MESH__EDIT_OP__EDIT_PICTURE) {
        const Mesh__Attachment *picture = e->request->picture;
        store_group_avatar_set(fsm, e->chat, picture != NULL ? entry->seq : 0, picture != NULL ? picture->ref : NULL);
        store_authors_set(fsm, e->chat, STORE_CHAT_PICTURE, entry->sender);
    }
    store_chat_save(e->chat, fsm->rows);
}

/* Handles the two requests to leave that create no chat entry. One is leaving a direct chat. The other is a redundant
 * EDIT_DECLINE from a user who is no longer in the group. Both are idempotent. Returns true if it handled the
 * request. */
static bool leaves_silently(store_fsm *fsm, const edit *e)
{
    if (e->by == NULL || !leaves(e->request) || fsm->level < STORE_GROUP_LEVEL_CONVERSATION) {
        return false;
    }
    if (e->chat->kind == MESH__CHAT_KIND__CHAT_DIRECT) {
        store_direct_chat_leave(fsm, e->chat, e->request->user);
        store_apply_clear_on_leave(fsm, e->chat, store_chat_record(e->chat, e->request->user));
        return true;
    }
    return e->request->op == MESH__EDIT_OP__EDIT_DECLINE && !store_member_present(e->by);
}

/* Attaches the avatar to the entry, so that any user who may read the entry may download the file. */
static void put_picture(store_fsm *fsm, const Mesh__ChatEdit *request, Mesh__Entry *entry)
{
    entry->off = request->picture == NULL;
    entry->n_attachments = request->picture != NULL ? 1 : 0;
    entry->attachments = mesh_arena_alloc(fsm->arena, sizeof *entry->attachments);
    entry->attachments[0] = request->picture;
}

/* Applies the part of the edit that the members see, and returns the entry that announces it. */
static const Mesh__Entry *append_entry(store_fsm *fsm, const edit *e)
{
    const Mesh__ChatEdit *request = e->request;
    Mesh__Entry *entry =
        store_entry_new(fsm, kind_of(request->op), request->user, request->user_name, request->client_msg_id);
    entry->users = e->users;
    entry->n_users = e->n_users;
    /* Record the chat's current name in the entry. For a new member, this may be the only visible entry that contains
     * the name. A removed member keeps seeing the name recorded here, because they must not learn of later renames. */
    entry->name = renames(request) ? request->name : mesh_arena_strdup(fsm->arena, e->chat->name);
    store_authors_stamp(e->chat, entry, fsm->arena);
    entry->metadata = request->op == MESH__EDIT_OP__EDIT_ADD ? store_chat_metadata(e->chat, fsm->arena) : e->metadata;
    entry->metadata_only =
        fsm->level >= STORE_GROUP_LEVEL_V1 && e->metadata[0] != '\0' && strcmp(entry->name, e->chat->name) == 0;
    if (request->op == MESH__EDIT_OP__EDIT_ROLE || request->op == MESH__EDIT_OP__EDIT_RULES) {
        store_invite_rows_prune(fsm, e->chat);
        store_apply_rules_change(fsm, e->chat, request, entry);
    }
    if (request->op == MESH__EDIT_OP__EDIT_PICTURE) {
        put_picture(fsm, request, entry);
    }
    store_app_members_list(fsm, e->chat, entry);
    store_entry_append(fsm, e->chat, entry);
    store_apply_rules_appended(fsm, e->chat, entry);
    change_members(fsm, e, entry);
    if (entry->n_users > 0) {
        store_succession_schedule(fsm, e->chat);
    }
    bool describes = entry->kind == MESH__ENTRY_KIND__ENTRY_RENAMED || entry->kind == MESH__ENTRY_KIND__ENTRY_RULES;
    if (describes && !(request->silent && entry->metadata_only)) {
        store_notices_described(fsm, e->chat);
    }
    return entry;
}

/* Converts a full group to a channel, so that more users can be added. The conversion sends a notice to each new
 * subscriber's shard, and one Raft log entry may send only a limited number of notices. Returns false if that limit is
 * now reached. The request then fails with FAULT_BUSY, but the chat remains a channel, and the retry adds the users. */
static bool grow(store_fsm *fsm, const edit *e)
{
    Mesh__Entry *entry =
        store_entry_new(fsm, MESH__ENTRY_KIND__ENTRY_RULES, e->request->user, e->request->user_name, empty);
    store_convert_to_channel(fsm, e->chat, entry);
    return !store_notice_budget_spent(fsm);
}

static void change_subscribers(store_fsm *fsm, const edit *e)
{
    const Mesh__ChatEdit *request = e->request;
    for (size_t i = 0; i < e->n_subscribers; i++) {
        if (request->op == MESH__EDIT_OP__EDIT_ADD) {
            bool own = strcmp(e->subscribers[i], request->user) == 0;
            store_roster_add(fsm, e->chat, e->subscribers[i], own ? request->user_name : empty, request->user);
        } else {
            store_roster_remove(fsm, e->chat, e->subscribers[i]);
            store_followers_on_leave(fsm, e->chat, e->subscribers[i]);
        }
    }
    if (e->n_subscribers > 0) {
        store_chat_save(e->chat, fsm->rows);
    }
}

/* Returns a keyword that describes the error more precisely. The edge uses it to choose the error message. */
static char *detail_of(const edit *e, mesh_fault fault)
{
    static char joins[] = FAULT_DETAIL_JOINS, staff[] = FAULT_DETAIL_STAFF, owner[] = FAULT_DETAIL_OWNER,
                rules[] = FAULT_DETAIL_RULES, history[] = FAULT_DETAIL_ENCRYPT_HISTORY,
                size[] = FAULT_DETAIL_ENCRYPTED_SIZE, listed[] = FAULT_DETAIL_LISTED, shorter[] = FAULT_DETAIL_SHORTER;
    const Mesh__ChatEdit *request = e->request;
    bool encrypts = request->rules != NULL && request->rules->encrypted;
    if (patches(request)) {
        return mesh_metadata_patch_detail(fault);
    }
    /* A former member must not learn the current period. */
    if (fault == FAULT_DENIED && e->by != NULL && store_member_present(e->by) &&
        store_apply_rules_shortens_without_right(e->chat, request)) {
        return shorter;
    }
    if (fault == FAULT_INVALID && request->op == MESH__EDIT_OP__EDIT_ADD) {
        return joins;
    }
    if (fault == FAULT_INVALID && request->rules != NULL && !store_listing_is_valid(e->chat, request->rules)) {
        return listed;
    }
    if (fault == FAULT_INVALID && request->rules != NULL) {
        return encrypts ? history : rules;
    }
    if (fault == FAULT_TOO_MANY_MEMBERS && (encrypts || e->chat->epoch != 0)) {
        return size;
    }
    if (fault == FAULT_TOO_MANY_MEMBERS && (e->chat->channel || e->grows)) {
        return staff;
    }
    return fault == FAULT_DENIED && leaves(request) && e->n_users > 0 ? owner : empty;
}

/* Applies a chat_edit. If `forced` is set, the requester joins or leaves without a permission check. The store sets
 * `forced` for a join that it has already authorized, and when it removes an erased user from the chat. */
static void apply_edit(store_fsm *fsm, const Mesh__Msg *msg, bool forced, Mesh__Msg *answer)
{
    const Mesh__ChatEdit *request = msg->chat_edit;
    /* Reject the request as busy if this log entry has reached its limit on notices to other shards. An edit may
     * need such notices: removing a member can trigger receipts. */
    if (store_notice_budget_spent(fsm)) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_BUSY);
        return;
    }
    Mesh__ChatEdit content = *request;
    content.expired = false;
    content.no_shorter_period = false; /* a policy can change between a request and its retry */
    content.user_name = empty;
    uint64_t hash = store_entry_dedupe_hash(fsm, msg->body_case, &content);
    /* Skip the duplicate check for a request to decline a group. It has no client_msg_id, and repeating it is
     * harmless. */
    bool declines = request->op == MESH__EDIT_OP__EDIT_DECLINE;
    if (!declines &&
        store_entry_dedupe_check(fsm, request->chat, request->user, request->client_msg_id, hash, answer)) {
        return;
    }
    if (request->expired) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_INVALID);
        answer->fault->detail = mesh_arena_strdup(fsm->arena, FAULT_DETAIL_OLD_REF);
        return;
    }
    edit e = { .request = request, .forced = forced, .guests_last = msg->guests_inherit_last, .metadata = empty };
    e.encrypted_max = store_encrypted_size_limit(fsm, msg);
    mesh_err err = store_chats_get(fsm->chats, request->chat, &e.chat);
    if (err != MESH_OK && err != MESH_NOT_FOUND) {
        store_entry_respond_corrupt(fsm, fsm->arena, answer);
        return;
    }
    /* An admin API key normally counts as a member of the chat. That does not apply to leaving, because only a user who
     * is really in the chat can leave it. */
    if (err == MESH_OK) {
        e.by = leaves(request) ? store_subscriber_lookup(fsm, fsm->arena, e.chat, request->user)
                               : store_subscriber_lookup_requester(fsm, fsm->arena, e.chat, request->user);
    }
    if (leaves_silently(fsm, &e)) {
        store_entry_dedupe_save(fsm, request->chat, request->user, request->client_msg_id, hash, e.chat->head_seq);
        store_entry_respond_head(fsm, e.chat, request->client_msg_id, answer);
        return;
    }
    bool may_add = e.by != NULL && request->op == MESH__EDIT_OP__EDIT_ADD && may_edit(&e);
    if (may_add && !store_bans_allow_add(fsm, e.chat, request->members, request->n_members, answer)) {
        return;
    }
    mesh_fault fault = forced && !leaves(request)    ? check_add(fsm, &e)
                       : e.by == NULL                ? FAULT_NOT_FOUND
                       : !store_member_present(e.by) ? FAULT_DENIED
                                                     : check_edit(fsm, &e);
    fault = fault == FAULT_NONE && e.grows && !grow(fsm, &e) ? FAULT_BUSY : fault;
    if (fault != FAULT_NONE) {
        store_entry_respond_fault(fsm->arena, answer, fault);
        answer->fault->detail = detail_of(&e, fault);
        return;
    }
    if (request->op == MESH__EDIT_OP__EDIT_REMOVE) {
        store_link_floor_raise(fsm, e.chat, e.users, e.n_users);
        store_link_floor_raise(fsm, e.chat, e.subscribers, e.n_subscribers);
    }
    change_subscribers(fsm, &e);
    const Mesh__Entry *entry = e.n_users > 0 || e.changes ? append_entry(fsm, &e) : NULL;
    store_entry_dedupe_save(fsm, request->chat, request->user, request->client_msg_id, hash,
                            entry != NULL ? entry->seq : e.chat->head_seq);
    if (entry != NULL) {
        store_entry_respond_sent(fsm, entry, request->client_msg_id, false, answer);
        answer->sent->members = e.chat->member_count;
        answer->sent->bytes = patches(request) ? (uint32_t)strlen(e.metadata) : 0;
    } else if (e.n_subscribers > 0) {
        store_entry_respond_changed(fsm, e.chat, request->client_msg_id, answer);
    } else {
        store_entry_respond_head(fsm, e.chat, request->client_msg_id, answer);
    }
}

void store_apply_chat_edit(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    apply_edit(fsm, msg, false, answer);
}

void store_apply_chat_dismiss(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    apply_edit(fsm, msg, true, answer);
}

void store_apply_chat_unlist(store_fsm *fsm, store_chat *chat, char *by)
{
    Mesh__Rules rules = MESH__RULES__INIT;
    Mesh__ChatEdit request = MESH__CHAT_EDIT__INIT;
    rules.listed = MESH__SWITCH__SWITCH_OFF;
    request.user = by;
    request.op = MESH__EDIT_OP__EDIT_RULES;
    request.rules = &rules;
    (void)append_entry(fsm, &(edit){ .request = &request, .chat = chat, .metadata = empty });
}

void store_apply_chat_succeed(store_fsm *fsm, const Mesh__Marks *step)
{
    store_chat *chat;
    const mesh_err err = store_chats_get(fsm->chats, step->to, &chat);
    if (err != MESH_OK && err != MESH_NOT_FOUND) {
        fsm->error = MESH_CORRUPT;
    }
    const store_member *owner = err == MESH_OK ? store_succession_deleted_owner(chat) : NULL;
    if (owner == NULL) {
        return;
    }
    if (fsm->entry.n_pending >= fsm->at + STORE_ENTRY_EXTRA_ITEMS) {
        store_succession_schedule(fsm, chat); /* one message can carry more steps than a log entry has room for */
        return;
    }
    Mesh__ChatEdit request = MESH__CHAT_EDIT__INIT;
    request.op = MESH__EDIT_OP__EDIT_ROLE;
    request.role = MESH__ROLE__ROLE_OWNER;
    request.user = mesh_arena_strdup(fsm->arena, owner->user);
    request.user_name = mesh_arena_strdup(fsm->arena, owner->name != NULL ? owner->name : "");
    request.members = mesh_arena_alloc(fsm->arena, sizeof *request.members);
    request.members[request.n_members++] = mesh_arena_strdup(fsm->arena, store_succession_choose(chat, true)->user);
    fsm->slot = chat->slot;
    (void)append_entry(fsm, &(edit){ .request = &request, .chat = chat, .metadata = empty });
}

void store_apply_chat_admit(store_fsm *fsm, const Mesh__Msg *request, Mesh__Msg *answer)
{
    const Mesh__ChatJoin *join = request->chat_join;
    Mesh__ChatEdit add = MESH__CHAT_EDIT__INIT;
    MESH_MSG(msg, CHAT_EDIT, chat_edit, &add);
    add.user = join->user;
    add.user_name = join->user_name;
    add.chat = msg.key = join->chat;
    add.client_msg_id = join->client_msg_id;
    add.op = MESH__EDIT_OP__EDIT_ADD;
    add.members = &add.user;
    add.n_members = 1;
    msg.encrypted_members = request->encrypted_members;
    apply_edit(fsm, &msg, true, answer);
}
