/* Handles the replies, mentions and forwarding information of new messages, and looks up the message that a reply or
 * change refers to. */
#include "store/apply/chat/messages/reply.h"

#include "mesh/version.h"
#include "store/apply/channel/subscriber.h"
#include "store/apply/chat/members/import_author.h"
#include "store/apply/chat/messages/cold_select.h"
#include "store/apply/chat/messages/reactions.h"
#include "store/apply/chat/settings/group_avatar.h"
#include "store/apply/cold/cold_miss.h"
#include "store/apply/common/entry.h"
#include "store/apply/common/entry_resolve.h"
#include "store/apply/model/permissions.h"
#include "store/apply/retention/retention_rules.h"

static mesh_fault read_visible(store_fsm *fsm, const store_chat *chat, const store_member *by, uint64_t seq,
                               Mesh__Entry **entry_p)
{
    bool may_see = store_chat_is_open(chat) || store_member_received(by, seq);
    if ((seq <= chat->expired_seq && !store_group_avatar_is_retained(chat, seq)) || seq > chat->head_seq || !may_see) {
        return FAULT_NOT_FOUND;
    }
    mesh_err err = store_entry_read_row(fsm, fsm->arena, chat->id, seq, STORE_ON_COLD_FAIL, entry_p);
    if (err == MESH_OK) {
        return FAULT_NONE;
    }
    if (err == MESH_NOT_FOUND) {
        store_entry_log_missing(fsm, chat->id, seq);
    } else {
        fsm->error = MESH_CORRUPT;
    }
    return FAULT_UNAVAILABLE;
}

mesh_fault store_reply_entry(store_fsm *fsm, const store_chat *chat, const store_member *by, uint64_t seq,
                             Mesh__Entry **entry_p)
{
    mesh_fault fault = read_visible(fsm, chat, by, seq, entry_p);
    bool ends_stream = fault == FAULT_NONE && (*entry_p)->ends_stream;
    return ends_stream ? read_visible(fsm, chat, by, (*entry_p)->ref_seq, entry_p) : fault;
}

static mesh_fault find_message(store_fsm *fsm, const store_chat *chat, const store_member *by, uint64_t seq,
                               Mesh__Entry **message_p)
{
    mesh_fault fault = store_reply_entry(fsm, chat, by, seq, message_p);
    bool other = fault == FAULT_NONE && (*message_p)->kind != MESH__ENTRY_KIND__ENTRY_TEXT;
    return other ? FAULT_NOT_FOUND : fault;
}

bool store_reply_closed(const store_chat *chat, uint64_t seq)
{
    for (size_t i = 0; i < chat->n_members && !store_chat_is_open(chat); i++) {
        if (store_member_present(chat->members[i]) && !store_member_received(chat->members[i], seq)) {
            return true;
        }
    }
    return false;
}

void store_reply_mention(store_fsm *fsm, const store_chat *chat, char *const *users, size_t n, Mesh__Entry *entry)
{
    entry->mentions = mesh_arena_alloc(fsm->arena, (n + 1) * sizeof *entry->mentions);
    entry->n_mentions = 0;
    bool keeps_all = store_import_author_lookup(fsm, chat, entry->sender) != NULL;
    for (size_t i = 0; i < n; i++) {
        const store_member *member = store_subscriber_lookup(fsm, fsm->arena, chat, users[i]);
        if (keeps_all || (member != NULL && store_member_present(member))) {
            entry->mentions[entry->n_mentions++] = users[i];
        }
    }
}

static mesh_fault set_reply_target(store_fsm *fsm, const store_chat *chat, const store_member *by, uint64_t seq,
                                   Mesh__Entry *entry)
{
    Mesh__Entry *to;
    mesh_fault fault = find_message(fsm, chat, by, seq, &to);
    if (fault == FAULT_NONE && to->thread != 0 && store_cold_miss_require(fsm, chat->id, to->thread)) {
        return FAULT_UNAVAILABLE; /* store_reply_count changes the thread's first message */
    }
    if (fault == FAULT_NONE) {
        entry->quote = store_entry_resolve_quote(fsm->arena, to, store_reply_closed(chat, to->seq), fsm->level);
        entry->thread = to->thread != 0 ? to->thread : to->seq;
    }
    return fault;
}

mesh_fault store_reply_prepare(store_fsm *fsm, const store_chat *chat, const store_member *by, const Mesh__Send *send,
                               Mesh__Entry *entry)
{
    if (send->mention_all && !store_permissions_may_mention_all(chat, by)) {
        return FAULT_DENIED;
    }
    store_reply_mention(fsm, chat, send->mentions, send->n_mentions, entry);
    entry->mention_all = send->mention_all;
    if (send->forwarded != NULL) {
        entry->forwarded = mesh_arena_alloc(fsm->arena, sizeof *entry->forwarded);
        /* Copy only the original sender and time. The recipients must not learn which chat the message came from. */
        mesh__forwarded__init(entry->forwarded);
        entry->forwarded->sender = send->forwarded->sender;
        entry->forwarded->sender_name = send->forwarded->sender_name;
        entry->forwarded->sender_alias = send->forwarded->sender_alias && fsm->level >= STORE_GROUP_LEVEL_V1_1;
        entry->forwarded->ts_ms = send->forwarded->ts_ms;
        entry->forwarded->origin_id = fsm->level >= STORE_GROUP_LEVEL_V2 ? send->forwarded->origin_id : 0;
        if (fsm->level >= STORE_GROUP_LEVEL_V2_1) {
            entry->forwarded->via = send->forwarded->via;
        }
    }
    return send->reply_to != 0 ? set_reply_target(fsm, chat, by, send->reply_to, entry) : FAULT_NONE;
}

/* Keeps the quoted message local for as long as inboxes hold the reply. */
static void touch_quoted(store_fsm *fsm, const store_chat *chat, uint64_t seq)
{
    Mesh__Entry *quoted;
    if (store_entry_read_row(fsm, fsm->arena, chat->id, seq, STORE_ON_COLD_FAIL, &quoted) == MESH_OK) {
        store_cold_select_touch(fsm, chat, quoted);
    } else {
        fsm->error = MESH_CORRUPT; /* store_reply_prepare has just read it */
    }
}

const Mesh__Entry *store_reply_count(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *entry)
{
    Store__ThreadRow row = STORE__THREAD_ROW__INIT;
    Mesh__Entry *first;
    store_key key;
    store_key_reply(&key, chat->slot, chat->id, entry->thread, entry->seq);
    store_rows_pack(fsm->rows, &key, &row, STORE_ROW_ONLY);
    mesh_err err = store_entry_read_row(fsm, fsm->arena, chat->id, entry->thread, STORE_ON_COLD_FAIL, &first);
    if (err == MESH_OK) {
        store_reactions_reply(fsm, (store_message_ref){ chat, first }, entry->ts_ms);
        store_cold_select_touch(fsm, chat, first);
    } else if (err != MESH_NOT_FOUND) {
        fsm->error = MESH_CORRUPT;
    }
    bool recent = err == MESH_OK && store_cold_select_is_recent(fsm, store_retention_rules_stored_ms(fsm, first));
    if (!recent && entry->quote->seq != entry->thread) {
        touch_quoted(fsm, chat, entry->quote->seq);
    }
    return err == MESH_OK ? first : NULL;
}
