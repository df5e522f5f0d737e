/* Handles the `change` request, which edits, deletes or pins a message, or adds a reaction. Each change becomes a chat
 * entry, which the outbox delivers to the members. */
#include "store/apply/chat/apply_change.h"

#include <string.h>

#include "mesh/base/num.h"
#include "mesh/msg/dedupe_hash.h"
#include "mesh/msg/metadata_patch.h"
#include "mesh/msg/stream_entry.h"
#include "mesh/version.h"
#include "store/apply/access/bans.h"
#include "store/apply/channel/cleanup.h"
#include "store/apply/channel/notices.h"
#include "store/apply/channel/roster.h"
#include "store/apply/channel/subscriber.h"
#include "store/apply/chat/members/import_author.h"
#include "store/apply/chat/messages/cold_select.h"
#include "store/apply/chat/messages/followers.h"
#include "store/apply/chat/messages/reactions.h"
#include "store/apply/chat/messages/reply.h"
#include "store/apply/chat/settings/epoch.h"
#include "store/apply/chat/settings/group_avatar.h"
#include "store/apply/cold/cold_miss.h"
#include "store/apply/common/annotations.h"
#include "store/apply/common/deleted_index.h"
#include "store/apply/common/entry.h"
#include "store/apply/common/entry_resolve.h"
#include "store/apply/model/fsm_state.h"
#include "store/apply/model/permissions.h"
#include "store/apply/notice/notice.h"
#include "store/apply/retention/due_index.h"
#include "store/apply/search/search_index.h"
#include "store/apply/user/chat_quota.h"
#include "store/apply/user/erasure/forwards.h"
#include "store/apply/user/inbox/inbox_legacy.h"
#include "store/apply/user/state/hidden_messages.h"
#include "store/apply/user/state/votes.h"
#include "store/apply/webhooks/webhook_queue.h"
#include "store/apply/webhooks/webhook_versions.h"

static char empty[] = "";

/* The state of a change while it is being applied. */
typedef struct change {
    const Mesh__Change *request;
    store_chat *chat;
    const store_member *by;
    Mesh__Entry *message; /* the target message, as stored */
    Mesh__Entry *entry;   /* the new entry that announces the change to the members */
    bool enters;          /* the requester is a viewer who joins the channel with this reaction */
    bool by_author;       /* `by` is from store_import_author_lookup */
    bool changed;         /* false if the request had no effect */
    size_t copies;        /* number of old-format inbox rows read to update the message text that they contain */
} change;

/* ---- permissions ---- */

static bool is_author(const change *c)
{
    return strcmp(c->message->sender, c->request->user) == 0;
}

static bool is_in_time(const store_fsm *fsm, const change *c)
{
    return c->request->limit_ms == 0 || fsm->stamp < c->message->ts_ms + c->request->limit_ms;
}

static bool moderates(const change *c)
{
    return c->by->admin || (c->chat->kind == MESH__CHAT_KIND__CHAT_GROUP && store_permissions_manages(c->by));
}

static bool leaves_empty(const change *c)
{
    return c->request->op == MESH__CHANGE_OP__CHANGE_EDIT && !c->request->metadata_only && c->request->body.len == 0 &&
           c->message != NULL && c->message->n_attachments == 0;
}

static bool mentions_all_in_thread(const change *c)
{
    return c->request->mention_all && c->message != NULL && c->message->thread_only;
}

/* Returns true for an edit that leaves the text's own history alone (store/apply/common/annotations.h). */
static bool annotates(const store_fsm *fsm, const change *c)
{
    return c->request->metadata_only && c->request->metadata_patch[0] != '\0' && !fsm->message.imports &&
           fsm->level >= STORE_GROUP_LEVEL_V2;
}

static bool is_outdated_patch(const change *c)
{
    return c->request->if_text_seq != 0 && c->message != NULL &&
           store_annotations_text_seq(c->message) > c->request->if_text_seq;
}

static bool is_user_edit_of_card(const change *c)
{
    return c->request->by_user && c->message != NULL && store_annotations_is_card(c->message);
}

/* A forward or an agent's message cannot be edited, because it is attributed to someone else. An imported system
 * message is the backend's text, even if it names an author. An edit of a poll would change the meaning of its votes.
 */
static mesh_fault check_edit(const store_fsm *fsm, const change *c)
{
    if (c->by->admin && annotates(fsm, c)) {
        return mesh_stream_entry_is_open(c->message) ? FAULT_DENIED : FAULT_NONE;
    }
    bool is_backend_text = c->message->system && c->message->imported && !c->by->admin;
    bool is_attributed = c->message->forwarded != NULL || (c->message->via[0] != '\0' && !annotates(fsm, c));
    if (!is_author(c) || is_backend_text || is_attributed || c->message->poll != NULL || is_user_edit_of_card(c) ||
        mesh_stream_entry_is_open(c->message) || !is_in_time(fsm, c) ||
        !store_permissions_may(c->chat, c->by, STORE_POST) ||
        (c->request->mention_all && !store_permissions_may_mention_all(c->chat, c->by))) {
        return FAULT_DENIED;
    }
    return leaves_empty(c) || mentions_all_in_thread(c) ? FAULT_INVALID : FAULT_NONE;
}

static bool has_ended(const store_fsm *fsm, const Mesh__Poll *poll)
{
    return poll->until_ms != 0 && fsm->stamp >= poll->until_ms;
}

/* Returns the reaction to store, or NULL if the message is a poll without such an option. */
static char *reaction_of(const store_fsm *fsm, const change *c)
{
    const Mesh__Poll *poll = c->message->poll;
    return poll != NULL ? store_reactions_poll_option(fsm, poll, c->request->reaction) : c->request->reaction;
}

static mesh_fault check_vote(const store_fsm *fsm, const change *c)
{
    if (has_ended(fsm, c->message->poll)) {
        return FAULT_DENIED;
    }
    return reaction_of(fsm, c) != NULL ? FAULT_NONE : FAULT_INVALID;
}

static mesh_fault check(const store_fsm *fsm, const change *c)
{
    switch (c->request->op) {
    case MESH__CHANGE_OP__CHANGE_EDIT:
        return check_edit(fsm, c);
    case MESH__CHANGE_OP__CHANGE_DELETE:
        return (is_author(c) && is_in_time(fsm, c)) || moderates(c) ? FAULT_NONE : FAULT_DENIED;
    case MESH__CHANGE_OP__CHANGE_PIN:
        return store_permissions_may(c->chat, c->by, STORE_PIN) ? FAULT_NONE : FAULT_DENIED;
    case MESH__CHANGE_OP__CHANGE_HIDE:
        return c->by->subscriber ? FAULT_DENIED : FAULT_NONE;
    case MESH__CHANGE_OP__CHANGE_REACT:
        if (c->request->reactor[0] != '\0') { /* a moderator must not change the result of a poll */
            return moderates(c) && c->message->poll == NULL ? FAULT_NONE : FAULT_DENIED;
        }
        return c->message->poll != NULL ? check_vote(fsm, c) : FAULT_NONE;
    default:
        return FAULT_NONE;
    }
}

/* ---- operations ---- */

/* Writes the edited or deleted message to its row, which the inboxes on this shard reference. */
static void rewrite_message(store_fsm *fsm, change *c)
{
    const Mesh__Entry now = store_entry_resolve_changed(c->entry);
    fsm->entry.needs_purge = true;
    store_notices_changing(fsm, c->chat, c->message, c->entry);
    store_followers_on_change(fsm, c->chat, c->message, c->entry);
    store_entry_resolve_update_copy(fsm->arena, c->message, &now);
    store_entry_save(fsm, c->chat, c->message);
    if (c->entry->kind != MESH__ENTRY_KIND__ENTRY_EDITED || !c->request->metadata_only) {
        store_search_index_changed(fsm, c->chat, c->message->seq);
    }
    store_entry_resolve_pending(fsm, c->chat, &now);
    if (fsm->level < STORE_GROUP_LEVEL_REFERENCES) {
        c->copies = store_inbox_legacy_changed(fsm, c->chat, c->entry, c->message->shared);
    }
}

/* Copies the target message's position in the chat (`count`) to the new entry. Each member's shard compares it with
 * the member's read position to tell whether the message is unread. */
static void put_ref_count(const store_fsm *fsm, change *c)
{
    if (fsm->level >= STORE_GROUP_LEVEL_REFERENCES && c->message->kind == MESH__ENTRY_KIND__ENTRY_TEXT) {
        c->entry->ref_imported = !mesh_content_is_counted(c->message);
        c->entry->ref_count = c->entry->ref_imported ? 0 : c->message->count;
    }
}

/* Returns the edit with its full content. An edit of the metadata alone repeats the message's body and mentions. */
static const Mesh__Change *complete_edit(store_fsm *fsm, const change *c)
{
    if (!c->request->metadata_only) {
        return c->request;
    }
    Mesh__Change *full = mesh_arena_alloc(fsm->arena, sizeof *full);
    *full = *c->request;
    full->body = c->message->body;
    full->mentions = c->message->mentions;
    full->n_mentions = c->message->n_mentions;
    full->mention_all = c->message->mention_all;
    return full;
}

/* Gives the edit's entry the message's metadata after the edit. */
static mesh_fault edit_metadata(store_fsm *fsm, const change *c)
{
    const Mesh__Change *request = c->request;
    Mesh__Entry *entry = c->entry;
    entry->metadata = c->message->metadata;
    entry->n_patched_keys = c->message->n_patched_keys;
    entry->patched_keys = c->message->patched_keys;
    if (request->metadata[0] != '\0' && request->metadata_patch[0] == '\0') {
        if (!request->by_user) { /* a backend replaces the annotations too */
            entry->n_patched_keys = 0;
        }
        store_annotations_set_metadata(fsm->arena, entry, request->metadata);
    }
    if (!request->metadata_only) {
        store_annotations_remove_translations(fsm, entry);
    }
    if (request->metadata_patch[0] == '\0') {
        return FAULT_NONE;
    }
    return is_outdated_patch(c) ? FAULT_CONFLICT
                                : store_annotations_patch(fsm, entry, request->metadata_patch, request->if_metadata);
}

static mesh_fault edit(store_fsm *fsm, change *c)
{
    const Mesh__Change *request = complete_edit(fsm, c);
    const mesh_fault fault = edit_metadata(fsm, c);
    if (fault != FAULT_NONE) {
        return fault;
    }
    put_ref_count(fsm, c);
    c->entry->kind = MESH__ENTRY_KIND__ENTRY_EDITED;
    c->entry->body = request->body;
    c->entry->content_type = request->epoch != 0 ? c->message->content_type : empty;
    c->entry->mention_all = request->mention_all;
    c->entry->expires_ms = c->message->expires_ms;
    c->entry->stream = c->message->stream;
    /* Other shards keep copies of this message, and apply its edits in the order of edited_ms
     * (store/apply/user/inbox/copy_merge.h). An edit must therefore not get an earlier time than the previous edit,
     * even if the clock was set back. */
    bool ordered =
        fsm->level >= STORE_GROUP_LEVEL_OPERATIONS || mesh_ring_level(fsm->ring) >= STORE_GROUP_LEVEL_OPERATIONS;
    uint64_t edited_ms = fsm->message.imports ? mesh_max(request->past_ms, c->message->ts_ms) : fsm->stamp;
    c->entry->edited_ms = mesh_max(edited_ms, ordered ? c->message->edited_ms : 0);
    c->entry->edited_seq = c->chat->head_seq + 1; /* the seq that this entry will get */
    c->entry->off = store_reply_closed(c->chat, c->message->seq);
    if (annotates(fsm, c)) {
        c->entry->metadata_only = true;
        c->entry->text_edit = store_annotations_text_edit(fsm->arena, c->message);
        c->entry->n_mentions = request->n_mentions;
        c->entry->mentions = request->mentions;
    } else {
        store_reply_mention(fsm, c->chat, request->mentions, request->n_mentions, c->entry);
    }
    rewrite_message(fsm, c);
    return FAULT_NONE;
}

static mesh_fault erase(store_fsm *fsm, change *c)
{
    put_ref_count(fsm, c);
    c->entry->kind = MESH__ENTRY_KIND__ENTRY_DELETED;
    if (mesh_stream_entry_is_open(c->message) && store_webhook_queue_has_versions(fsm, c->chat->id)) {
        store_webhook_versions_note_stream(fsm, c->message);
    }
    if (c->message->expires_ms != 0) {
        store_due_index_remove(fsm, c->chat->id, c->message->seq, c->message->expires_ms);
    }
    if (c->message->noted) {
        store_cleanup_schedule(fsm, c->chat);
    }
    if (c->message->thread != 0 && fsm->level >= STORE_GROUP_LEVEL_V1_2) {
        c->entry->thread = c->message->thread;
        store_reactions_reply_deleted(fsm, c->chat, c->message->thread);
    }
    bool hidden = store_reactions_clear(fsm, (store_message_ref){ c->chat, c->message });
    store_deleted_index_add(fsm, c->chat, c->entry, hidden);
    store_forwards_forget(fsm, c->chat, c->message);
    rewrite_message(fsm, c);
    if (store_chat_has_pin(c->chat, c->message->seq)) {
        store_chat_unpin(c->chat, c->message->seq);
        store_chat_save(c->chat, fsm->rows);
    }
    store_group_avatar_deleted(fsm, c->chat, c->message->seq, c->entry);
    return FAULT_NONE;
}

/* Deletes the message for the requesting user only. The resulting entry still goes to all members, because devices
 * rely on gapless seqs. The edge shows the entry's content only to the requester.
 *
 * A former member no longer receives the chat's entries. If the requester is a former member, no entry is appended,
 * and the requester is sent a notice instead. */
static mesh_fault hide(store_fsm *fsm, change *c)
{
    put_ref_count(fsm, c);
    c->entry->kind = MESH__ENTRY_KIND__ENTRY_DELETED;
    c->entry->users = mesh_arena_alloc(fsm->arena, sizeof *c->entry->users);
    c->entry->users[0] = c->request->user;
    c->entry->n_users = 1;
    mesh_fault fault =
        store_reactions_hide(fsm, (store_message_ref){ c->chat, c->message }, c->request->user, &c->changed);
    if (fault == FAULT_NONE && c->changed && !store_member_present(c->by)) {
        store_hidden_messages_notify(fsm, c->request->chat, c->request->user, c->message->seq);
    }
    c->changed = c->changed && store_member_present(c->by);
    if (fault == FAULT_NONE && c->changed) {
        store_deleted_index_add(fsm, c->chat, c->entry, false);
        store_followers_on_change(fsm, c->chat, c->message, c->entry);
    }
    return fault;
}

/* Clients remove the reaction of the entry's sender, so the entry does not name the moderator. */
static Mesh__Entry *new_reaction_removal(store_fsm *fsm, const store_chat *chat, uint64_t seq, const char *reactor)
{
    Mesh__Entry *entry = store_entry_new(fsm, MESH__ENTRY_KIND__ENTRY_REACTED, reactor, empty, empty);
    entry->chat = chat->id;
    entry->ref_seq = seq;
    entry->off = entry->moderated = true;
    return entry;
}

static mesh_fault react(store_fsm *fsm, change *c)
{
    if (c->request->reactor[0] != '\0') {
        c->entry = new_reaction_removal(fsm, c->chat, c->message->seq, c->request->reactor);
    }
    c->entry->kind = MESH__ENTRY_KIND__ENTRY_REACTED;
    c->entry->reaction = reaction_of(fsm, c);
    c->entry->off = c->request->off;
    return store_reactions_react(fsm, (store_message_ref){ c->chat, c->message }, c->entry->sender, &c->entry->reaction,
                                 c->request->reaction_as_sent, c->request->off, &c->changed);
}

/* Subscribes a viewer along with the first reaction. Erasure and export find a user's data through the user's chats, so
 * they would miss the reaction of a user who never joined. */
static mesh_fault enter_and_react(store_fsm *fsm, change *c)
{
    const char *user = c->request->user;
    mesh_fault fault = store_notice_budget_spent(fsm) ? FAULT_BUSY : store_chat_quota_check_newcomer(fsm, user);
    fault = fault == FAULT_NONE ? react(fsm, c) : fault;
    if (fault == FAULT_NONE) {
        store_roster_add(fsm, c->chat, user, c->request->user_name, user);
        store_chat_save(c->chat, fsm->rows);
    }
    return fault;
}

static mesh_fault react_or_vote(store_fsm *fsm, change *c)
{
    const bool notifies = store_votes_need_notice(fsm, c->chat, c->message);
    if (notifies && store_notice_budget_spent(fsm)) {
        return FAULT_BUSY;
    }
    const mesh_fault fault = c->enters ? enter_and_react(fsm, c) : react(fsm, c);
    if (notifies && fault == FAULT_NONE && c->changed) {
        store_votes_notify(fsm, c->request->chat, c->request->user, c->message->seq);
    }
    return fault;
}

static mesh_fault pin(store_fsm *fsm, change *c)
{
    c->entry->kind = MESH__ENTRY_KIND__ENTRY_PINNED;
    c->entry->off = c->request->off;
    c->changed = store_chat_has_pin(c->chat, c->message->seq) == c->request->off;
    if (c->changed && c->request->off) {
        store_chat_unpin(c->chat, c->message->seq);
    } else if (c->changed && c->chat->n_pinned >= STORE_PINNED_MAX) {
        return FAULT_INVALID;
    } else if (c->changed) {
        store_chat_pin(c->chat, c->message->seq);
    }
    store_chat_save(c->chat, fsm->rows);
    return FAULT_NONE;
}

static mesh_fault perform(store_fsm *fsm, change *c)
{
    switch (c->request->op) {
    case MESH__CHANGE_OP__CHANGE_EDIT:
        return edit(fsm, c);
    case MESH__CHANGE_OP__CHANGE_DELETE:
        return erase(fsm, c);
    case MESH__CHANGE_OP__CHANGE_HIDE:
        return hide(fsm, c);
    case MESH__CHANGE_OP__CHANGE_REACT:
        return react_or_vote(fsm, c);
    case MESH__CHANGE_OP__CHANGE_PIN:
        return pin(fsm, c);
    default:
        return FAULT_INVALID;
    }
}

/* Deletes a message without a client's request, and appends `deletion`. Returns the number of inbox rows read. */
static size_t erase_with(store_fsm *fsm, store_chat *chat, Mesh__Entry *message, Mesh__Entry *deletion)
{
    Mesh__Change request = MESH__CHANGE__INIT;
    change c = { .request = &request, .chat = chat, .message = message, .entry = deletion };
    c.entry->ref_seq = message->seq;
    c.entry->chat = chat->id;
    (void)erase(fsm, &c); /* erase() never returns an error */
    store_entry_append(fsm, chat, c.entry);
    return c.copies;
}

size_t store_apply_change_erase(store_fsm *fsm, store_chat *chat, const char *user, bool erased, Mesh__Entry *message)
{
    Mesh__Entry *deletion = store_entry_new(fsm, MESH__ENTRY_KIND__ENTRY_DELETED, user, empty, empty);
    deletion->erased = erased;
    return erase_with(fsm, chat, message, deletion);
}

void store_apply_change_unreact(store_fsm *fsm, store_chat *chat, const char *user, Mesh__Entry *message,
                                char *reaction)
{
    Mesh__Entry *entry = new_reaction_removal(fsm, chat, message->seq, user);
    bool changed = false;
    entry->reaction = reaction;
    /* A removal fails only with fsm->error. */
    (void)store_reactions_react(fsm, (store_message_ref){ chat, message }, user, &entry->reaction, "", true, &changed);
    if (changed && !chat->channel) {
        store_entry_append(fsm, chat, entry);
    }
    store_cold_select_touch(fsm, chat, message);
}

Mesh__Entry *store_apply_change_disappear(store_fsm *fsm, store_chat *chat, Mesh__Entry *message)
{
    Mesh__Entry *deletion = store_entry_new(fsm, MESH__ENTRY_KIND__ENTRY_DELETED, message->sender, empty, empty);
    deletion->by_admin = message->by_admin;
    deletion->disappeared = !message->discarded;
    (void)erase_with(fsm, chat, message, deletion);
    return deletion;
}

/* ---- the request ---- */

/* Returns true for a non-member's reaction in a channel that anyone may read and join. */
static bool is_viewer_reaction(store_fsm *fsm, const change *c)
{
    return c->request->op == MESH__CHANGE_OP__CHANGE_REACT && fsm->level >= STORE_GROUP_LEVEL_V1 &&
           (c->by == NULL || !store_member_present(c->by)) && c->chat->channel && !c->chat->deleted &&
           store_permissions_admits_outsider(c->chat, STORE_ACCESS_READ, fsm->message.guest) &&
           store_permissions_admits_outsider(c->chat, STORE_ACCESS_JOIN, fsm->message.guest) &&
           store_bans_get(fsm, c->chat, c->request->user, fsm->stamp) != STORE_BAN_BANNED;
}

static mesh_fault find(store_fsm *fsm, change *c)
{
    mesh_err err = store_chats_get(fsm->chats, c->request->chat, &c->chat);
    if (err != MESH_OK && err != MESH_NOT_FOUND) {
        fsm->error = MESH_CORRUPT;
        return FAULT_UNAVAILABLE;
    }
    /* CHANGE_HIDE deletes a message only for the requester, so the requester must really have been in the chat. Use the
     * lookup that does not treat an admin API key as a member. */
    if (err == MESH_OK) {
        c->by = c->request->op == MESH__CHANGE_OP__CHANGE_HIDE
                    ? store_subscriber_lookup(fsm, fsm->arena, c->chat, c->request->user)
                    : store_subscriber_lookup_requester(fsm, fsm->arena, c->chat, c->request->user);
    }
    const store_member *author = err == MESH_OK ? store_import_author_lookup(fsm, c->chat, c->request->user) : NULL;
    if (author != NULL) {
        c->by = author;
        c->by_author = true;
    } else if (err == MESH_OK && is_viewer_reaction(fsm, c)) {
        c->by = store_subscriber_newcomer(fsm->arena, c->request->user);
        c->enters = !c->request->off;
    }
    if (c->by == NULL) {
        return FAULT_NOT_FOUND;
    }
    /* A user who has left, or who has blocked the other member of a direct chat, may still delete messages for
     * themselves. */
    if (!store_member_present(c->by) && c->request->op != MESH__CHANGE_OP__CHANGE_HIDE) {
        return FAULT_DENIED;
    }
    mesh_fault fault = store_reply_entry(fsm, c->chat, c->by, c->request->seq, &c->message);
    if (fault != FAULT_NONE || c->message->kind == MESH__ENTRY_KIND__ENTRY_TEXT) {
        return fault;
    }
    bool picture = c->request->op == MESH__CHANGE_OP__CHANGE_DELETE && store_group_avatar_is_entry(c->message);
    return picture ? FAULT_NONE : FAULT_NOT_FOUND;
}

/* In a channel, editing or deleting a reply needs the author of the quoted post (store_notices_changing). */
static bool misses_quoted(store_fsm *fsm, const change *c)
{
    bool rewrites = c->request->op == MESH__CHANGE_OP__CHANGE_EDIT || c->request->op == MESH__CHANGE_OP__CHANGE_DELETE;
    return rewrites && c->chat->channel && c->message->quote != NULL &&
           store_cold_miss_require(fsm, c->chat->id, c->message->quote->seq);
}

/* Applies the change if the message still exists. Deleting a deleted message succeeds without effect. */
static mesh_fault change_message(store_fsm *fsm, change *c)
{
    bool deletes = c->request->op == MESH__CHANGE_OP__CHANGE_DELETE || c->request->op == MESH__CHANGE_OP__CHANGE_HIDE;
    if (c->message->deleted) {
        return deletes ? FAULT_NONE : FAULT_NOT_FOUND;
    }
    mesh_fault fault = check(fsm, c);
    fault = fault == FAULT_NONE && store_followers_is_busy(fsm, c->message) ? FAULT_BUSY : fault;
    if (fault == FAULT_NONE && c->by_author) {
        const Mesh__Change *full = complete_edit(fsm, c);
        fault = store_import_author_check(fsm, c->chat, full->user, full->mentions, full->n_mentions);
    }
    c->entry->ref_seq = c->message->seq;
    c->changed = true;
    if (fault == FAULT_NONE) {
        fault = misses_quoted(fsm, c) ? FAULT_UNAVAILABLE : perform(fsm, c);
    }
    if (fault == FAULT_NONE) {
        store_cold_select_touch(fsm, c->chat, c->message);
    }
    if (fault == FAULT_NONE && c->by_author) {
        store_import_author_record(fsm, c->chat, c->entry);
    }
    return fault;
}

mesh_fault store_apply_change_patch(store_fsm *fsm, store_chat *chat, const store_member *by, Mesh__Entry *message,
                                    char *patch, Mesh__Entry **edit_p)
{
    Mesh__Change request = MESH__CHANGE__INIT;
    request.op = MESH__CHANGE_OP__CHANGE_EDIT;
    request.user = message->sender;
    request.metadata_only = true;
    request.metadata_patch = patch;
    change c = { .request = &request, .chat = chat, .by = by, .message = message };
    c.entry = store_entry_new(fsm, MESH__ENTRY_KIND__ENTRY_NONE, message->sender, empty, empty);
    c.entry->chat = chat->id;
    mesh_fault fault = change_message(fsm, &c);
    if (fault == FAULT_NONE) {
        store_entry_append(fsm, chat, c.entry);
        *edit_p = c.entry;
    }
    return fault;
}

/* Returns true if the change was denied because the author's time limit has passed, and not because of the role. */
static bool is_late(const store_fsm *fsm, const change *c)
{
    bool ends = c->request->op == MESH__CHANGE_OP__CHANGE_EDIT || c->request->op == MESH__CHANGE_OP__CHANGE_DELETE;
    return ends && c->message != NULL && is_author(c) && !is_in_time(fsm, c);
}

/* Returns the detail of an error that a poll's rule has caused, or NULL for any other error. */
static char *poll_detail_of(const store_fsm *fsm, const change *c, mesh_fault fault)
{
    static char no_edit[] = FAULT_DETAIL_POLL_EDIT, ended[] = FAULT_DETAIL_POLL_ENDED;
    static char no_option[] = FAULT_DETAIL_NO_OPTION, choices[] = FAULT_DETAIL_CHOICES;
    const bool votes = c->request->op == MESH__CHANGE_OP__CHANGE_REACT;
    if (c->message == NULL || c->message->poll == NULL) {
        return NULL;
    }
    if (fault == FAULT_DENIED && c->request->op == MESH__CHANGE_OP__CHANGE_EDIT) {
        return no_edit;
    }
    if (fault == FAULT_DENIED && votes && has_ended(fsm, c->message->poll)) {
        return ended;
    }
    if (fault == FAULT_INVALID && votes) {
        return reaction_of(fsm, c) == NULL ? no_option : choices;
    }
    return NULL;
}

/* Returns a keyword that describes the error more precisely. The edge uses it to choose the error message. */
static char *detail_of(store_fsm *fsm, change *c, mesh_fault fault)
{
    static char late[] = FAULT_DETAIL_LATE, reactions[] = FAULT_DETAIL_REACTIONS, pins[] = FAULT_DETAIL_PINS;
    static char streaming[] = FAULT_DETAIL_STREAMING, no_body[] = FAULT_DETAIL_NO_BODY;
    static char thread_only[] = FAULT_DETAIL_THREAD_ONLY, text_edited[] = FAULT_DETAIL_TEXT_EDITED;
    static char card[] = FAULT_DETAIL_CARD;
    char *poll_detail = poll_detail_of(fsm, c, fault);
    if (poll_detail != NULL) {
        return poll_detail;
    }
    if (fault == FAULT_DENIED && c->request->op == MESH__CHANGE_OP__CHANGE_EDIT && c->message != NULL &&
        mesh_stream_entry_is_open(c->message)) {
        return streaming;
    }
    if (fault == FAULT_DENIED && is_user_edit_of_card(c) && is_author(c)) {
        return card;
    }
    if (fault == FAULT_CONFLICT && is_outdated_patch(c)) {
        return text_edited;
    }
    if (fault == FAULT_INVALID && leaves_empty(c)) {
        return no_body;
    }
    if (fault == FAULT_INVALID && mentions_all_in_thread(c)) {
        return thread_only;
    }
    if (fault == FAULT_INVALID && c->entry->kind == MESH__ENTRY_KIND__ENTRY_REACTED) {
        return reactions;
    }
    if (fault == FAULT_INVALID && c->entry->kind == MESH__ENTRY_KIND__ENTRY_PINNED) {
        return pins;
    }
    if (fault == FAULT_DENIED && is_late(fsm, c)) {
        return late;
    }
    return c->request->metadata_patch[0] != '\0' ? mesh_metadata_patch_detail(fault) : empty;
}

static void apply_change(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__Change *request = msg->change;
    fsm->message.imports = request->past_ms != 0;
    uint64_t hash = mesh_dedupe_hash(fsm->hash_key, msg, &fsm->scratch);
    if (store_entry_dedupe_check(fsm, request->chat, request->user, request->client_msg_id, hash, answer)) {
        return;
    }
    if (request->refused) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_REFUSED);
        return;
    }
    change c = { .request = request };
    c.entry =
        store_entry_new(fsm, MESH__ENTRY_KIND__ENTRY_NONE, request->user, request->user_name, request->client_msg_id);
    c.entry->chat = request->chat;
    c.entry->ts_ms = fsm->message.imports ? mesh_min(request->past_ms, fsm->stamp) : 0;
    mesh_fault fault = find(fsm, &c);
    if (fault == FAULT_NONE && fsm->message.imports &&
        (store_chat_is_live(c.chat) || !mesh_content_is_imported(c.message))) {
        store_entry_respond_detail(fsm->arena, answer, FAULT_DENIED, FAULT_DETAIL_BEGUN);
        return;
    }
    if (fault == FAULT_NONE && request->op == MESH__CHANGE_OP__CHANGE_EDIT &&
        !store_epoch_allow_edit(fsm, c.chat, request, c.message, answer)) {
        return;
    }
    bool writes = request->op == MESH__CHANGE_OP__CHANGE_EDIT || request->op == MESH__CHANGE_OP__CHANGE_REACT;
    if (fault == FAULT_NONE && writes && !c.by_author &&
        !store_bans_allow_write(fsm, fsm->arena, c.chat, request->user, fsm->stamp, answer)) {
        return;
    }
    fault = fault == FAULT_NONE ? change_message(fsm, &c) : fault;
    if (fault != FAULT_NONE) {
        store_entry_respond_fault(fsm->arena, answer, fault);
        answer->fault->detail = detail_of(fsm, &c, fault);
        store_bans_explain(fsm, request->chat, request->user, answer->fault);
        return;
    }
    uint64_t seq = c.chat->head_seq;
    /* Append an entry for the change, unless it is a reaction in a channel. An entry for each reaction would make
     * the channel's log grow with the number of subscribers. */
    if (c.changed && !(c.chat->channel && request->op == MESH__CHANGE_OP__CHANGE_REACT)) {
        store_entry_append(fsm, c.chat, c.entry);
        seq = c.entry->seq;
        store_entry_respond_sent(fsm, c.entry, request->client_msg_id, false, answer);
        answer->sent->members = c.chat->member_count;
        answer->sent->bytes = request->metadata_only ? (uint32_t)c.entry->body.len : 0;
        answer->sent->bytes += request->metadata_patch[0] != '\0' ? (uint32_t)strlen(c.entry->metadata) : 0;
    } else if (c.changed) {
        store_entry_respond_changed(fsm, c.chat, request->client_msg_id, answer);
    } else {
        store_entry_respond_head(fsm, c.chat, request->client_msg_id, answer);
    }
    store_entry_dedupe_save(fsm, request->chat, request->user, request->client_msg_id, hash, seq);
}

void store_apply_change(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    apply_change(fsm, msg, answer);
    if (msg->change->op == MESH__CHANGE_OP__CHANGE_EDIT) {
        store_epoch_purge_rejected(fsm, msg->change->chat, msg->change->epoch, answer);
    }
}
