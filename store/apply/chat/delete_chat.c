/* Handles chat_delete, and deletes the chat's rows in bounded steps. */
#include "store/apply/chat/delete_chat.h"

#include <string.h>

#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/access/bans.h"
#include "store/apply/channel/subscriber.h"
#include "store/apply/chat/former_notices.h"
#include "store/apply/chat/messages/followers.h"
#include "store/apply/chat/settings/listing.h"
#include "store/apply/chat/stream.h"
#include "store/apply/common/chain.h"
#include "store/apply/common/entry.h"
#include "store/apply/model/admin.h"
#include "store/apply/notice/notice.h"
#include "store/apply/tenant/tenant_rows.h"
#include "store/apply/user/inbox/erase_names.h"
#include "store/apply/webhooks/webhook_versions.h"

#define ROW_WORK 10 /* units of work per deleted row; STORE_NOTICE_WORK limits the total per log entry */
/* The most that the owner pays. A chat is deleted only once, and its members have paid for creating its rows. */
#define CHARGE_MAX (1000 * STORE_WORK_TOKEN)

static char empty[] = "";

/* Schedules the next step of the deletion, which starts at the key `at`. The step is triggered by an internal message
 * (a notice) that is addressed to the chat and delivered through the outbox. */
static void queue_step(store_fsm *fsm, const store_chat *chat, mesh_slice at)
{
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = chat->id;
    marks.purge_step = chat->purge_steps + 1;
    marks.purge_at = (ProtobufCBinaryData){ at.size, (uint8_t *)(uintptr_t)at.data };
    store_chain_queue(fsm, &marks);
}

static store_key prefix_of(const store_chat *chat, char table)
{
    store_key key;
    store_key_entries(&key, chat->slot, chat->id);
    key.data[0] = (uint8_t)table;
    return key;
}

/* Queues the first step instead of running it now. A step finds rows with an iterator, which does not see the rows
 * written by the current log entry. */
static void queue_first_step(store_fsm *fsm, const store_chat *chat)
{
    bool has_threads = fsm->level >= STORE_GROUP_LEVEL_V1_2;
    store_key first = prefix_of(chat, has_threads ? STORE_TABLE_THREAD_MEMBER : STORE_TABLE_SUBSCRIBER);
    queue_step(fsm, chat, store_key_slice(&first));
}

/* ---- the request ---- */

/* Records the request, so that a late retry cannot delete a new chat with the same ID. */
static void remember(store_fsm *fsm, const store_chat *chat, const Mesh__ChatDelete *request)
{
    if (chat->deleted_seq != 0) {
        store_entry_dedupe_save(fsm, chat->id, request->user, request->client_msg_id, 0, chat->deleted_seq);
    }
}

/* Responds and returns true if the request's client_msg_id dates from before the chat was recreated. */
static bool respond_retry(store_fsm *fsm, const store_chat *chat, const Mesh__ChatDelete *request, Mesh__Msg *answer)
{
    Mesh__Entry deletion = MESH__ENTRY__INIT;
    deletion.chat = request->chat;
    deletion.seq = store_entry_dedupe_deleted(fsm, chat->id, request->user, request->client_msg_id);
    if (deletion.seq == 0) {
        return false;
    }
    if (deletion.seq == chat->deleted_seq) {
        store_entry_respond_sent(fsm, &deletion, request->client_msg_id, true, answer);
    } else {
        store_entry_respond_detail(fsm->arena, answer, FAULT_CONFLICT, FAULT_DETAIL_OLD_ID);
    }
    return true;
}

static Mesh__Entry *remove_members(store_fsm *fsm, store_chat *chat, const Mesh__ChatDelete *request)
{
    Mesh__Entry *entry = store_entry_new(fsm, MESH__ENTRY_KIND__ENTRY_REMOVED, request->user, request->user_name,
                                         request->client_msg_id);
    entry->chat_deleted = true;
    entry->users = mesh_arena_alloc(fsm->arena, (chat->n_members + 1) * sizeof *entry->users);
    for (size_t i = 0; i < chat->n_members; i++) {
        if (store_member_present(chat->members[i])) {
            entry->users[entry->n_users++] = mesh_arena_strdup(fsm->arena, chat->members[i]->user);
        }
    }
    store_entry_append(fsm, chat, entry);
    for (size_t i = 0; i < chat->n_members; i++) {
        store_member *member = chat->members[i];
        if (store_member_present(member)) {
            store_chat_part(chat, member, entry->seq);
            store_chat_save_member(chat, member, fsm->rows);
        }
    }
    return entry;
}

/* Marks the chat as deleted and clears its details. The chat's row is kept so that its seqs are never reused.
 * Clearing the `channel` flag ends the access of any subscribers and viewers. */
static void close_chat(store_fsm *fsm, store_chat *chat)
{
    store_key key;
    chat->deleted = true;
    chat->deleted_timed_ms = chat->cold_timed_ms;
    chat->expired_seq = chat->head_seq - 1;
    chat->expired_count = chat->head_count;
    chat->channel = false;
    chat->join_access = chat->read_access = MESH__ACCESS__ACCESS_NONE;
    store_listing_set(fsm, chat, false);
    chat->subscribers = chat->n_bans = 0;
    chat->n_pinned = 0;
    chat->removals = chat->cleanup_ms = 0;
    mesh_buf_clear(&chat->cleanup_at);
    store_chat_rename(chat, empty);
    store_chat_set_metadata(chat, empty);
    store_chat_set_avatar(chat, 0, NULL);
    for (store_chat_detail detail = 0; detail < STORE_CHAT_DETAILS; detail++) {
        store_chat_set_author(chat, detail, empty);
    }
    store_chat_save(chat, fsm->rows);
    store_key_invites(&key, chat->slot, chat->id);
    store_rows_remove(fsm->rows, &key);
    store_key_pass(&key, chat->slot, chat->id);
    store_rows_remove(fsm->rows, &key);
    fsm->entry.needs_purge = true;
}

static void erase_webhook_copies(store_fsm *fsm, const store_chat *chat, const Mesh__ChatDelete *request)
{
    if (request->erase || store_tenant_rows_is_erasing(fsm, chat->id)) {
        (void)store_webhook_versions_erase(fsm, chat, NULL, false);
    }
}

/* Responds to a request to delete a chat that is already deleted. The request succeeds only if it comes from the user
 * who deleted the chat or from an admin API key. */
static void respond_deleted(store_fsm *fsm, store_chat *chat, const Mesh__ChatDelete *request, Mesh__Msg *answer)
{
    Mesh__Entry *last;
    mesh_err err = store_entry_read_row(fsm, fsm->arena, chat->id, chat->head_seq, STORE_ON_COLD_FAIL, &last);
    if (err != MESH_OK) {
        store_entry_respond_missing(fsm, err, chat->id, chat->head_seq, answer);
    } else if (strcmp(last->sender, request->user) == 0 || store_admin_allows(fsm, chat->id, request->user)) {
        remember(fsm, chat, request);
        erase_webhook_copies(fsm, chat, request);
        if (request->forget) {
            store_former_notices_deleted(fsm, chat, true);
        }
        store_entry_respond_head(fsm, chat, request->client_msg_id, answer);
    } else {
        store_entry_respond_fault(fsm->arena, answer, FAULT_NOT_FOUND);
    }
}

void store_delete_chat_apply(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__ChatDelete *request = msg->chat_delete;
    store_chat *chat;
    mesh_err err = store_chats_get(fsm->chats, request->chat, &chat);
    if (err != MESH_OK && err != MESH_NOT_FOUND) {
        store_entry_respond_corrupt(fsm, fsm->arena, answer);
        return;
    }
    if (err == MESH_OK && chat->deleted) {
        respond_deleted(fsm, chat, request, answer);
        return;
    }
    if (err == MESH_OK && respond_retry(fsm, chat, request, answer)) {
        return;
    }
    const store_member *by =
        err == MESH_OK ? store_subscriber_lookup_requester(fsm, fsm->arena, chat, request->user) : NULL;
    mesh_fault fault = by == NULL                           ? FAULT_NOT_FOUND
                       : by->role != MESH__ROLE__ROLE_OWNER ? FAULT_DENIED
                       : store_notice_budget_spent(fsm)     ? FAULT_BUSY
                                                            : FAULT_NONE;
    if (fault != FAULT_NONE) {
        store_entry_respond_fault(fsm->arena, answer, fault);
        return;
    }
    uint64_t work = (uint64_t)chat->subscribers * STORE_WORK_NOTICE +
                    (chat->head_seq - chat->expired_seq + chat->n_members + chat->n_bans) * STORE_WORK_WRITE;
    store_fsm_expect_work(fsm, mesh_min(work, CHARGE_MAX));
    store_stream_note_chat_deletion(fsm, chat);
    const Mesh__Entry *entry = remove_members(fsm, chat, request);
    if ((msg->recreate && fsm->level >= STORE_GROUP_LEVEL_V1) || chat->deleted_seq != 0) {
        chat->deleted_seq = entry->seq;
    }
    remember(fsm, chat, request);
    close_chat(fsm, chat);
    erase_webhook_copies(fsm, chat, request);
    store_erase_names_schedule_chat(fsm, chat->id, entry->seq);
    queue_first_step(fsm, chat);
    store_former_notices_deleted(fsm, chat, request->forget);
    store_entry_respond_sent(fsm, entry, request->client_msg_id, false, answer);
    answer->sent->members = (uint32_t)entry->n_users;
}

/* ---- steps ---- */

typedef struct step {
    store_fsm *fsm;
    store_chat *chat;
    size_t rows, bytes; /* visited so far */
} step;

static void notify_subscriber(const step *s, mesh_slice user)
{
    Mesh__ChannelNotice notice = MESH__CHANNEL_NOTICE__INIT;
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = mesh_arena_alloc(s->fsm->arena, user.size + 1);
    memcpy(marks.to, user.data, user.size);
    marks.chat = s->chat->id;
    marks.channel_notice = &notice;
    marks.read_seq = notice.last_seq = s->chat->head_seq;
    marks.read_count = notice.count = s->chat->head_count;
    notice.reason = MESH__NOTICE_REASON__NOTICE_ROSTER;
    notice.roster_version = UINT64_MAX; /* the highest version, because this is the channel's last notice */
    notice.chat_deleted = true;
    store_notice_enqueue(s->fsm, &marks);
}

/* Removes a ban or mute from the user's state feed, where it would otherwise apply to a recreated chat. */
static void notify_banned(const step *s, mesh_slice user)
{
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = mesh_arena_alloc(s->fsm->arena, user.size + 1);
    memcpy(marks.to, user.data, user.size);
    marks.chat = s->chat->id;
    marks.restriction = store_bans_describe(s->fsm->arena, NULL);
    marks.restriction->version = ++s->chat->bans_version;
    store_notice_enqueue(s->fsm, &marks);
}

static void notify_follower(const step *s, mesh_slice user)
{
    char *id = mesh_arena_alloc(s->fsm->arena, user.size + 1);
    memcpy(id, user.data, user.size);
    store_followers_on_leave(s->fsm, s->chat, id);
}

/* Deletes the rows of one table, starting at the key `from`. Returns true if it reached the end of the table. Otherwise
 * queues the next step. */
static bool delete_rows(step *s, const store_key *prefix, mesh_slice from)
{
    store_fsm *fsm = s->fsm;
    store_scan scan = store_scan_prefix(fsm->kv, prefix);
    store_scan_from(&scan, from);
    while (store_scan_next(&scan) && s->rows < STORE_DELETE_CHAT_ROWS && s->bytes < STORE_DELETE_CHAT_BYTES &&
           !store_notice_budget_spent(fsm)) {
        store_key key;
        store_key_from(&key, scan.key);
        if (key.data[0] == STORE_TABLE_ENTRY && store_key_number(store_key_slice(&key)) == s->chat->head_seq) {
            continue;
        }
        if (key.data[0] == STORE_TABLE_THREAD_MEMBER) {
            notify_follower(s, store_key_rest(store_key_slice(&key), prefix));
        }
        if (key.data[0] == STORE_TABLE_SUBSCRIBER) {
            notify_subscriber(s, store_key_rest(store_key_slice(&key), prefix));
        }
        if (key.data[0] == STORE_TABLE_BAN && fsm->level >= STORE_GROUP_LEVEL_V1) {
            notify_banned(s, store_key_rest(store_key_slice(&key), prefix));
        }
        if (key.data[0] == STORE_TABLE_COLD_BLOCK || key.data[0] == STORE_TABLE_SEARCH_FILTER) {
            fsm->entry.needs_purge = true; /* the row holds a block's key, or traces of its words */
        }
        size_t size = key.size + scan.value.size;
        store_rows_remove(fsm->rows, &key);
        store_kv_deleted(fsm->kv, store_key_slice(&key), size);
        fsm->entry.notice_work += ROW_WORK;
        s->rows++;
        s->bytes += size;
    }
    if (scan.valid) {
        queue_step(fsm, s->chat, scan.key);
    }
    return store_fsm_close_scan(fsm, &scan);
}

void store_delete_chat_step(store_fsm *fsm, const Mesh__Marks *marks)
{
    store_chat *chat;
    mesh_err err = store_chats_get(fsm->chats, marks->to, &chat);
    fsm->error = err == MESH_OK || err == MESH_NOT_FOUND ? fsm->error : MESH_CORRUPT;
    if (err != MESH_OK || !chat->deleted || marks->purge_step <= chat->purge_steps) {
        return; /* a restart has cancelled the step, or it is a repeat from below level 13 */
    }
    chat->purge_steps = marks->purge_step;
    /* This shard may hold copies of the chat's entries, so schedule the job that removes their content. Repeat this in
     * every deletion step: the chat may have moved here since the last step, and the job does not move with it. */
    store_erase_names_schedule_chat(fsm, chat->id, chat->head_seq);
    step s = { .fsm = fsm, .chat = chat };
    const mesh_slice at = { marks->purge_at.data, marks->purge_at.len };
    const store_tables tables = store_tables_list(STORE_TABLES_CHAT_DELETED);
    const char *first = strchr(tables.letters, at.data[0]);
    bool complete = true;
    for (const char *table = first; table != NULL && *table != '\0' && complete; table++) {
        store_key prefix = prefix_of(chat, *table);
        bool stays = chat->deleted_seq != 0 && (*table == STORE_TABLE_DEDUPE || *table == STORE_TABLE_COLD_IDS);
        complete = stays || delete_rows(&s, &prefix, table == first ? at : store_key_slice(&prefix));
    }
    chat->purged = complete && fsm->level >= STORE_GROUP_LEVEL_V1;
    store_chat_save(chat, fsm->rows);
}

void store_delete_chat_restart(store_fsm *fsm, store_chat *chat)
{
    chat->purge_steps++; /* cancels a step that is still in the outbox */
    store_chat_save(chat, fsm->rows);
    queue_first_step(fsm, chat);
}

char *store_delete_chat_detail(const store_chat *chat)
{
    static char direct[] = FAULT_DETAIL_DELETED_DIRECT, other[] = FAULT_DETAIL_DELETED;
    return chat->kind == MESH__CHAT_KIND__CHAT_DIRECT ? direct : other;
}
