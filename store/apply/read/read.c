/* Serves the read requests `heads` (chat list summaries) and `inbox_read` on the leader. An `inbox_read` response is
 * one page of the inbox, limited in rows, in bytes and in protobuf elements (mesh/wire/wire.h). */
#include "store/apply/read/read.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/base/num.h"
#include "mesh/msg/chat_list.h"
#include "mesh/msg/content_check.h"
#include "mesh/msg/entry_blank.h"
#include "mesh/version.h"
#include "store/apply/access/bans.h"
#include "store/apply/channel/notices.h"
#include "store/apply/channel/privacy.h"
#include "store/apply/channel/subscriber.h"
#include "store/apply/chat/messages/reactions.h"
#include "store/apply/chat/messages/visibility.h"
#include "store/apply/chat/settings/authors.h"
#include "store/apply/common/deleted_index.h"
#include "store/apply/common/entry.h"
#include "store/apply/common/entry_resolve.h"
#include "store/apply/common/names.h"
#include "store/apply/model/admin.h"
#include "store/apply/model/permissions.h"
#include "store/apply/read/metadata_filter.h"
#include "store/apply/retention/retention_rules.h"
#include "store/apply/user/account.h"
#include "store/apply/user/inbox/inbox_row.h"
#include "store/apply/user/unread/unread.h"

static size_t clamp(uint32_t limit, size_t fallback, size_t max)
{
    return mesh_min(limit == 0 ? fallback : limit, max);
}

void store_read_sanitize(Mesh__Entry *entry, mesh_arena *arena, uint64_t now_ms)
{
    mesh_entry_blank_if_overdue(entry, now_ms);
    mesh_content_repair(entry, arena);
    entry->n_erased_users = 0;
}

size_t store_read_elements(const Mesh__Entry *entry)
{
    /* Each protobuf submessage counts as one element. Add two: the entry itself, and the inbox item that contains
     * it. */
    return 2 + mesh_wire_elements(entry);
}

/* ---- heads ---- */

static void summary_peer(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const char *user,
                         Mesh__Summary *summary)
{
    for (size_t i = 0; i < chat->n_members; i++) {
        if (strcmp(chat->members[i]->user, user) != 0 || chat->n_members == 1) {
            summary->peer = mesh_arena_strdup(arena, chat->members[i]->user);
            summary->peer_name = store_names_listed(fsm, arena, chat->members[i], &summary->peer_alias);
        }
    }
}

static void summary_avatar(store_fsm *fsm, mesh_arena *arena, Mesh__Summary *summary)
{
    char *metadata;
    if (fsm->level >= STORE_GROUP_LEVEL_CHANNELS && summary->peer[0] != '\0') {
        summary->profile_elsewhere =
            !store_account_local_profile(fsm, arena, summary->peer, &summary->peer_avatar, &metadata);
    }
}

/* Turns a stored entry into the form that this member sees. */
static mesh_err present(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const store_member *member,
                        Mesh__Entry *entry)
{
    mesh_err err = store_reactions_fill(fsm, arena, chat->slot, member->user, entry);
    if (err == MESH_OK && !store_member_present(member)) {
        store_entry_resolve_former(arena, entry, store_member_end(member, chat->head_seq));
    } else if (err == MESH_OK) {
        store_names_fill_sender(arena, chat, entry);
    }
    return err;
}

/* Finds the entry that the chat list previews for this member: the last entry other than a thread-only reply, an
 * edit, a reaction or a similar change. If that entry has expired, the preview shows a deleted message. Sets *reply_p
 * to the seq of the last thread-only reply after it, or 0. */
static mesh_err last_entry(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const store_member *member,
                           Mesh__Entry **last_p, uint64_t *reply_p)
{
    uint64_t end = store_member_end(member, chat->head_seq);
    mesh_err err = store_entry_read(fsm, arena, chat->slot, chat->id, end, STORE_ON_COLD_FAIL, last_p);
    uint64_t shown = err == MESH_OK ? store_chat_timeline_seq(*last_p, end) : 0;
    *reply_p = err != MESH_OK || (*last_p)->timeline_seq == 0 ? 0 : (*last_p)->plain != 0 ? (*last_p)->plain : end;
    if (shown != 0 && shown != end && shown <= chat->expired_seq) {
        store_retention_rules_tombstone(*last_p);
        (*last_p)->seq = *reply_p == end ? shown : end; /* the reply itself is not deleted */
    } else if (shown != 0 && shown != end) {
        end = shown;
        err = store_entry_read(fsm, arena, chat->slot, chat->id, end, STORE_ON_COLD_FAIL, last_p);
    }
    if (err == MESH_NOT_FOUND) {
        store_entry_log_missing(fsm, chat->id, end);
    }
    return err == MESH_OK ? present(fsm, arena, chat, member, *last_p) : err;
}

static mesh_err put_metadata_entry(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, Mesh__Summary *summary)
{
    if (chat->metadata_seq <= mesh_max(summary->last->seq, chat->expired_seq)) {
        return MESH_OK;
    }
    mesh_err err =
        store_entry_read_row(fsm, arena, chat->id, chat->metadata_seq, STORE_ON_COLD_FAIL, &summary->metadata_entry);
    if (err == MESH_OK) {
        store_read_sanitize(summary->metadata_entry, arena, fsm->read_ms);
    }
    return err == MESH_NOT_FOUND ? MESH_OK : err;
}

static Mesh__Picture *picture_of(const store_chat *chat, mesh_arena *arena)
{
    Mesh__Picture *picture = mesh_arena_alloc(arena, sizeof *picture);
    mesh__picture__init(picture);
    picture->seq = chat->picture_seq;
    picture->ref = mesh_arena_strdup(arena, chat->picture);
    return picture;
}

/* Replaces *last_p with a truncated copy in `arena`. */
static mesh_err keep_preview(store_fsm *fsm, mesh_arena *arena, Mesh__Entry **last_p)
{
    mesh_chat_list_cut(*last_p);
    mesh_buf_clear(&fsm->scratch);
    mesh_wire_pack(*last_p, &fsm->scratch);
    *last_p = store_row_unpack(mesh_buf_slice(&fsm->scratch), &mesh__entry__descriptor, arena);
    return *last_p != NULL ? MESH_OK : MESH_CORRUPT;
}

/* Adds the thread-only reply `seq`, which clients without the feature "threads" expect as `last`. */
static mesh_err put_last_reply(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const store_member *member,
                               uint64_t seq, bool full, Mesh__Summary *summary)
{
    Mesh__Entry *reply;
    if (seq <= mesh_max(summary->last->seq, chat->expired_seq)) {
        return MESH_OK;
    }
    mesh_arena_reset(fsm->row_arena);
    mesh_arena *uncut = full ? fsm->row_arena : arena;
    mesh_err err = store_entry_read(fsm, uncut, chat->slot, chat->id, seq, STORE_ON_COLD_FAIL, &reply);
    err = err == MESH_OK ? present(fsm, uncut, chat, member, reply) : err;
    err = err == MESH_OK && full ? keep_preview(fsm, arena, &reply) : err;
    if (err == MESH_OK) {
        store_read_sanitize(reply, arena, fsm->read_ms);
        summary->last_reply = reply;
    }
    return err == MESH_NOT_FOUND ? MESH_OK : err;
}

/* Builds one item of a user's chat list. If the list is `full`, the item keeps only the start of the last message, so
 * that long messages share one buffer. Errors: MESH_NOT_FOUND if the last entry is missing; MESH_CORRUPT. */
static mesh_err summarize(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const store_member *member,
                          const Mesh__HeadAsk *ask, bool full, Mesh__Summary *summary)
{
    mesh__summary__init(summary);
    summary->chat = mesh_arena_strdup(arena, chat->id);
    summary->kind = chat->kind;
    summary->name = mesh_arena_strdup(arena, chat->name);
    if (chat->kind == MESH__CHAT_KIND__CHAT_DIRECT && !member->admin) {
        summary_peer(fsm, arena, chat, member->user, summary);
        summary_avatar(fsm, arena, summary);
    }
    mesh_arena_reset(fsm->row_arena);
    uint64_t reply_seq;
    mesh_err err = last_entry(fsm, full ? fsm->row_arena : arena, chat, member, &summary->last, &reply_seq);
    if (err != MESH_OK) {
        return err;
    }
    if (store_privacy_hides_subscribers(fsm, chat, member)) {
        store_privacy_redact(chat, member->user, summary->last);
    }
    uint64_t seen = member->read_count > ask->own_count ? member->read_count : ask->own_count;
    seen = mesh_max(seen, chat->expired_count); /* expired messages are not unread */
    /* Nothing is unread if the user has left the chat, or wrote the chat's last message. Check this here, because
     * ask->own_count comes from the user's shard, which learns of either event later. */
    bool cleared = !store_member_present(member) || store_unread_is_cleared_by(summary->last, member->user);
    if ((full && keep_preview(fsm, arena, &summary->last) != MESH_OK) ||
        put_last_reply(fsm, arena, chat, member, reply_seq, full, summary) != MESH_OK) {
        return MESH_CORRUPT;
    }
    store_read_sanitize(summary->last, arena, fsm->read_ms);
    /* Do not count deleted messages as unread. Only the chat's shard can subtract them, because the shards of a
     * channel's subscribers do not receive deletions. */
    if (!cleared && summary->last->count > seen) {
        uint64_t position = mesh_max(mesh_max(member->read_count, ask->position), chat->expired_count);
        seen = mesh_max(seen, position + store_deleted_index_after(fsm, arena, chat, member->user, position));
    }
    summary->unread = !cleared && summary->last->count > seen ? summary->last->count - seen : 0;
    summary->read_seq = member->read_seq;
    if (store_member_present(member)) {
        bool direct = chat->kind == MESH__CHAT_KIND__CHAT_DIRECT;
        summary->metadata = store_chat_metadata(chat, arena);
        summary->member_count = direct ? (uint32_t)chat->n_members : store_chat_displayed_size(chat);
        summary->n_pinned = chat->n_pinned;
        summary->pinned = mesh_arena_alloc(arena, (chat->n_pinned + 1) * sizeof *summary->pinned);
        for (size_t i = 0; i < chat->n_pinned; i++) {
            summary->pinned[i] = chat->pinned[i];
        }
        bool has_rules =
            !direct || chat->keep_days > 0 || chat->disappear_s > 0 || chat->locks != 0 || chat->epoch != 0;
        summary->rules = has_rules ? store_permissions_list(chat, arena) : NULL;
        summary->picture = chat->picture_seq > 0 ? picture_of(chat, arena) : NULL;
    } else { /* a former member must not see a later name or the member count */
        summary->name = summary->last->name;
    }
    const Store__SubscriberRow *row = member->subscriber ? store_subscriber_get(fsm, arena, chat, member->user) : NULL;
    summary->notify = row != NULL ? store_notices_setting(chat, row) : MESH__NOTIFY__NOTIFY_NONE;
    const char *request_by = store_member_present(member) ? ask->request_by : "";
    summary->authors = store_authors_describe(chat, summary, request_by, arena);
    summary->channel = chat->channel;
    summary->encrypted = chat->epoch != 0;
    summary->role = member->admin ? MESH__ROLE__ROLE_NONE : member->role;
    summary->restriction = store_bans_restriction(fsm, arena, chat, member->user, true, fsm->read_ms);
    summary->inbox_seq = ask->inbox_seq;
    summary->imported_ms = ask->imported_ms;
    summary->request = ask->request;
    /* ask->mentions comes from the user's shard, which may not know yet that the chat was read. */
    summary->mentions = summary->unread > 0 ? ask->mentions : 0;
    err = store_member_present(member) ? put_metadata_entry(fsm, arena, chat, summary) : MESH_OK;
    if (err == MESH_OK) {
        store_visibility_filter_summary(chat, member, summary);
    }
    return err;
}

/* Returns the user's member record, or NULL if the response must omit the chat. Normally the response includes every
 * chat that the user is or was in. If the client chose the chats (`readable_only`), channels follow another rule: a
 * channel is included if the user may read it now, even without a subscription. */
static const store_member *head_reader(store_fsm *fsm, mesh_arena *arena, const store_chat *chat,
                                       const Mesh__Heads *heads)
{
    if (chat->deleted) {
        return store_subscriber_lookup_last(chat, heads->user);
    }
    /* An API key with admin access needs no membership, so it normally gets a temporary member record. If the key's
     * user is a member, use that user's own record, so that the response shows the actual role and unread count. */
    if (store_admin_allows(fsm, chat->id, heads->user)) {
        const store_member *own = store_subscriber_lookup(fsm, arena, chat, heads->user);
        return own != NULL && store_member_present(own) ? own : store_admin_member(fsm, arena, chat, heads->user);
    }
    if (!heads->readable_only || !chat->channel) {
        return store_subscriber_lookup(fsm, arena, chat, heads->user);
    }
    const store_member *member = store_subscriber_lookup_reader(fsm, arena, chat, heads->user);
    return member != NULL && store_member_present(member) ? member : NULL;
}

void store_read_heads(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__Heads *heads = msg->heads;
    Mesh__ChatList *list = mesh_arena_alloc(arena, sizeof *list);
    mesh__chat_list__init(list);
    list->chats = mesh_arena_alloc(arena, (heads->n_chats + 1) * sizeof *list->chats);
    list->elsewhere = mesh_arena_alloc(arena, (heads->n_chats + 1) * sizeof *list->elsewhere);
    for (size_t i = 0, bytes = 0; i < heads->n_chats; i++) {
        store_chat *chat;
        if (!store_fsm_owns_id(fsm, heads->chats[i]->chat)) {
            /* The chat is on another shard, so list it in `elsewhere` for the router. The response can borrow the item
             * from the request, which outlives the response. */
            list->elsewhere[list->n_elsewhere++] = heads->chats[i];
            continue;
        }
        mesh_err err = store_chats_get(fsm->chats, heads->chats[i]->chat, &chat);
        const store_member *member = err == MESH_OK ? head_reader(fsm, arena, chat, heads) : NULL;
        if (err != MESH_OK && err != MESH_NOT_FOUND) {
            store_entry_respond_corrupt(fsm, arena, answer);
            return;
        }
        if (member == NULL && err == MESH_OK && heads->readable_only && heads->n_chats == 1) {
            list->restriction = store_bans_restriction(fsm, arena, chat, heads->user, false, fsm->read_ms);
        }
        if (member == NULL || store_member_end(member, chat->head_seq) == 0 ||
            !store_metadata_filter_matches(fsm, chat, member, heads->metadata)) {
            continue;
        }
        Mesh__Summary *summary = mesh_arena_alloc(arena, sizeof *summary);
        uint64_t work = store_fsm_work(fsm);
        err = summarize(fsm, arena, chat, member, heads->chats[i], bytes > MESH_CHAT_LIST_BYTES, summary);
        summary->tokens = (uint32_t)((store_fsm_work(fsm) - work) / STORE_WORK_TOKEN);
        if (err == MESH_NOT_FOUND) {
            continue;
        }
        if (err != MESH_OK) {
            store_entry_respond_corrupt(fsm, arena, answer);
            return;
        }
        list->chats[list->n_chats++] = summary;
        bytes += summary->last->body.len + strlen(summary->last->metadata);
        bytes += summary->last_reply != NULL ? mesh_wire_size(summary->last_reply) : 0;
    }
    if (fsm->error != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return;
    }
    mesh_chat_list_fit(list);
    answer->body_case = MESH__MSG__BODY_CHAT_LIST;
    answer->chat_list = list;
}

/* ---- inbox_read ---- */

static mesh_err read_rows(store_fsm *fsm, mesh_arena *arena, const Mesh__InboxRead *ask, size_t limit,
                          Mesh__InboxPage *page)
{
    store_key key;
    size_t bytes = 0;
    size_t elements = 0;
    mesh_err err = MESH_OK;
    store_key_inbox(&key, fsm->slot, ask->user, ask->after + 1);
    store_scan scan = store_scan_numbered(fsm->kv, &key);
    while (store_scan_next(&scan) && page->n_entries < limit) {
        Mesh__Entry *entry = store_scan_unpack(&scan, &mesh__entry__descriptor, arena);
        err = entry != NULL ? store_inbox_row_read(fsm, arena, ask->user, STORE_ON_COLD_FAIL, &entry) : MESH_CORRUPT;
        if (err != MESH_OK) {
            break;
        }
        if (entry->offloaded) {
            /* Deliver the earlier rows first. The device's next attach then starts at this row, and resyncs. */
            page->trimmed = page->n_entries == 0;
            break;
        }
        const bool has_foreign_clock = !store_fsm_owns_id(fsm, entry->chat);
        store_read_sanitize(entry, arena, has_foreign_clock ? mesh_entry_blank_allow_skew(fsm->read_ms) : fsm->read_ms);
        bytes += mesh_wire_size(entry);
        elements += store_read_elements(entry);
        if (page->n_entries > 0 && (bytes > STORE_PAGE_BYTES || elements > STORE_PAGE_ELEMENTS)) {
            break;
        }
        Mesh__InboxEntry *row = mesh_arena_alloc(arena, sizeof *row);
        mesh__inbox_entry__init(row);
        row->inbox_seq = store_key_number(scan.key);
        row->entry = entry;
        page->entries[page->n_entries++] = row;
    }
    return store_scan_close(&scan, err);
}

void store_read_inbox(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__InboxRead *ask = msg->inbox_read;
    store_user *user;
    if (store_users_get(fsm->users, ask->user, &user) != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return;
    }
    size_t limit = clamp(ask->limit, STORE_PAGE_ROWS, STORE_PAGE_ROWS);
    Mesh__InboxPage *page = mesh_arena_alloc(arena, sizeof *page);
    mesh__inbox_page__init(page);
    page->head = user->head;
    page->era = store_fsm_era(fsm, user->slot);
    page->trimmed = ask->after < user->trimmed;
    page->entries = mesh_arena_alloc(arena, limit * sizeof *page->entries);
    if (!page->trimmed && ask->after < user->head && read_rows(fsm, arena, ask, limit, page) != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return;
    }
    answer->body_case = MESH__MSG__BODY_INBOX_PAGE;
    answer->inbox_page = page;
}
