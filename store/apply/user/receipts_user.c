/* Handles receipts on the user's shard: updates unread badges and mentions in the state feed, unarchives chats on new
 * messages, and sends delivery receipts to the chats. */
#include "store/apply/user/receipts_user.h"

#include <string.h>

#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/common/entry.h"
#include "store/apply/model/placeholder_user.h"
#include "store/apply/notice/notice.h"
#include "store/apply/user/blocks.h"
#include "store/apply/user/inbox/inbox_tail.h"
#include "store/apply/user/presence/presence.h"
#include "store/apply/user/push.h"
#include "store/apply/user/state/block_policy.h"
#include "store/apply/user/state/early_state.h"
#include "store/apply/user/state/ended_chats.h"
#include "store/apply/user/state/hidden_messages.h"
#include "store/apply/user/state/state_feed.h"
#include "store/apply/user/state/votes.h"
#include "store/apply/user/unread/mentions.h"
#include "store/apply/user/unread/unread.h"

/* ---- per-chat state ---- */

static void raise_to(uint64_t *value, uint64_t to, bool *changed)
{
    if (to > *value) {
        *value = to;
        *changed = true;
    }
}

static void drop_seqs(uint64_t **list_p, size_t *n_p, uint64_t upto)
{
    for (; *n_p > 0 && **list_p <= upto; (*n_p)--) {
        (*list_p)++;
    }
}

/* Drops the mentions up to seq, which are now read. */
static void drop_mentions(Store__UserChatRow *position, uint64_t seq)
{
    drop_seqs(&position->mentions, &position->n_mentions, seq);
    drop_seqs(&position->all_mentions, &position->n_all_mentions, seq);
    drop_seqs(&position->reply_mentions, &position->n_reply_mentions, seq);
    drop_seqs(&position->announcements, &position->n_announcements, seq);
    drop_seqs(&position->withdrawn, &position->n_withdrawn, seq);
}

/* Adds seq to a sorted list of at most STORE_MENTIONS_MAX seqs, or removes it. */
static void set_seq(store_fsm *fsm, uint64_t **list_p, size_t *n_p, uint64_t seq, bool on)
{
    size_t n = 0, old = *n_p;
    const uint64_t *list = *list_p;
    uint64_t *seqs = mesh_arena_alloc(fsm->arena, (old + 1) * sizeof *seqs);
    for (size_t i = 0; i < old && list[i] < seq; i++) {
        seqs[n++] = list[i];
    }
    size_t rest = n < old && list[n] == seq ? n + 1 : n;
    if (on && (rest > n || old < STORE_MENTIONS_MAX)) {
        seqs[n++] = seq;
    }
    for (size_t i = rest; i < old; i++) {
        seqs[n++] = list[i];
    }
    *list_p = seqs;
    *n_p = n;
}

/* How a message mentions the user. */
typedef enum mention { NO_MENTION, BY_NAME, BY_MENTION_ALL, BY_REPLY } mention;

static void set_mention(store_fsm *fsm, Store__UserChatRow *position, uint64_t seq, mention how)
{
    set_seq(fsm, &position->mentions, &position->n_mentions, seq, how != NO_MENTION);
    if (fsm->level >= STORE_GROUP_LEVEL_V1) {
        bool counted = store_mentions_has_seq(position->mentions, position->n_mentions, seq);
        set_seq(fsm, &position->all_mentions, &position->n_all_mentions, seq, counted && how == BY_MENTION_ALL);
        set_seq(fsm, &position->reply_mentions, &position->n_reply_mentions, seq, counted && how == BY_REPLY);
    }
}

/* Drops the mentions that do not count for a subscriber, or those that do not count for a member. */
static void restrict_mentions(store_fsm *fsm, Store__UserChatRow *position, bool subscriber)
{
    const uint64_t *dropped = subscriber ? position->all_mentions : position->reply_mentions;
    size_t *n_dropped = subscriber ? &position->n_all_mentions : &position->n_reply_mentions;
    position->n_announcements = subscriber ? position->n_announcements : 0;
    if (*n_dropped == 0) {
        return;
    }
    uint64_t *kept = mesh_arena_alloc(fsm->arena, (position->n_mentions + 1) * sizeof *kept);
    size_t n = 0;
    for (size_t i = 0; i < position->n_mentions; i++) {
        if (!store_mentions_has_seq(dropped, *n_dropped, position->mentions[i])) {
            kept[n++] = position->mentions[i];
        }
    }
    position->mentions = kept;
    position->n_mentions = n;
    *n_dropped = 0;
}

static void set_mentions(store_state_item *item, const Store__UserChatRow *position)
{
    uint32_t mentions = store_mentions_count(position);
    item->changed = item->changed || item->row.chat->mentions != mentions;
    item->row.chat->mentions = mentions;
    bool subscriber = mentions > 0 && store_entry_user_is_subscriber(position);
    item->changed = item->changed || (bool)item->row.chat->subscriber_mentions != subscriber;
    item->row.chat->subscriber_mentions = subscriber;
}

void store_receipts_user_mentions(store_fsm *fsm, store_user *user, const char *chat,
                                  const Store__UserChatRow *position)
{
    store_state_item *item = store_state_feed_chat(fsm, user, chat);
    if (item != NULL) {
        set_mentions(item, position);
    }
}

void store_receipts_user_apply_role(store_fsm *fsm, store_user *user, const char *chat, Store__UserChatRow *position)
{
    if (position->roster_version == 0 || store_mentions_count(position) == 0 || fsm->level < STORE_GROUP_LEVEL_V1) {
        return;
    }
    restrict_mentions(fsm, position, store_entry_user_is_subscriber(position));
    if (!user->is_placeholder) {
        store_receipts_user_mentions(fsm, user, chat, position);
    }
}

static size_t listed_seqs(const Store__UserChatRow *position)
{
    return position->n_mentions + position->n_announcements + position->n_withdrawn;
}

/* Applies a read position to the user's row for the chat, and returns that row in *position. `state` is the chat's item
 * in the state feed. It is NULL if the user has never attached a device, because such a user has no feed. Returns false
 * on failure (see fsm->error). */
static bool read_in_row(store_fsm *fsm, const store_user *user, const Mesh__Marks *marks, const Mesh__ChatState *state,
                        Store__UserChatRow *position)
{
    store_key key;
    store_key_user_chat(&key, user->slot, user->id, marks->chat);
    if (store_entry_user_chat(fsm, fsm->arena, &key, true, position) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return false;
    }
    size_t before = listed_seqs(position);
    uint64_t cleared = fsm->level >= STORE_GROUP_LEVEL_REFERENCES ? marks->cleared_seq : 0;
    drop_mentions(position, mesh_max(state != NULL ? state->read_seq : marks->read_seq, cleared));
    bool holds_position = position->deleted_unread > 0 || (state == NULL && store_entry_user_has_chat(position));
    bool moved = holds_position && store_unread_read(fsm, user, marks->chat, position, marks->read_count);
    bool learned = fsm->level >= STORE_GROUP_LEVEL_CHANNELS && !position->has_position && position->last_seq > 0 &&
                   marks->read_count >= position->count;
    position->has_position = position->has_position || learned;
    if (moved || learned || listed_seqs(position) < before) {
        store_rows_pack(fsm->rows, &key, position, STORE_ROW_HOT);
    }
    return true;
}

static void apply_read_position(store_fsm *fsm, const store_user *user, const Mesh__Marks *marks,
                                store_state_item *item)
{
    Mesh__ChatState *chat = item->row.chat;
    Store__UserChatRow position;
    raise_to(&chat->read_seq, marks->read_seq, &item->changed);
    raise_to(&chat->read_count, marks->read_count, &item->changed);
    /* Clear "marked as unread" only if the user read the chat after setting that flag. */
    if (chat->marked_unread && marks->read_ms >= chat->marked_ms) {
        chat->marked_unread = false;
        chat->marked_ms = chat->unread_seq = 0;
        item->changed = true;
    }
    if (!read_in_row(fsm, user, marks, chat, &position)) {
        return;
    }
    if (position.deleted_unread > 0) {
        raise_to(&chat->read_count, store_unread_seen(&position, chat), &item->changed);
    }
    set_mentions(item, &position);
}

/* Removes an unread mention after the channel post that mentioned this user was edited or deleted. The channel's report
 * of the original mention may still arrive later. The post's seq is recorded in `withdrawn`, so that such a report is
 * ignored. */
static void withdraw_mention(store_fsm *fsm, Store__UserChatRow *position, uint64_t seq)
{
    if (position->n_withdrawn == STORE_MENTIONS_MAX) {
        position->withdrawn++;
        position->n_withdrawn--;
    }
    set_seq(fsm, &position->withdrawn, &position->n_withdrawn, seq, true);
    set_mention(fsm, position, seq, NO_MENTION);
}

/* Applies a correction of the unread counts from the chat's shard. It either gives the number of deleted unread
 * messages, or withdraws a mention. `item` is the chat's item in the state feed, or NULL if the user has no feed
 * yet. */
static void apply_correction(store_fsm *fsm, const store_user *user, const Mesh__Marks *marks, store_state_item *item)
{
    if ((marks->recount_seq == 0 && marks->withdrawn_seq == 0) || fsm->level < STORE_GROUP_LEVEL_OPERATIONS) {
        return;
    }
    Store__UserChatRow position;
    store_key key;
    store_key_user_chat(&key, user->slot, user->id, marks->chat);
    if (store_entry_user_chat(fsm, fsm->arena, &key, true, &position) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return;
    }
    if (!store_entry_user_has_chat(&position)) {
        if (item != NULL && marks->recount_deleted > 0 && !item->row.chat->early_recount) {
            /* The chat's shard has sent the number of deleted unread messages, but the user has no row for the chat to
             * store it in yet. Set a flag, so that store_unread_on_arrival requests the number again. */
            item->row.chat->early_recount = item->changed = true;
        }
        return;
    }
    if (marks->withdrawn_seq > 0) {
        withdraw_mention(fsm, &position, marks->withdrawn_seq);
    } else {
        store_unread_on_recount(fsm, user, marks, item != NULL ? item->row.chat : NULL, &position);
    }
    store_rows_pack(fsm->rows, &key, &position, STORE_ROW_HOT);
    if (item != NULL && position.deleted_unread > 0) {
        raise_to(&item->row.chat->read_count, store_unread_seen(&position, item->row.chat), &item->changed);
    }
    if (item != NULL) {
        set_mentions(item, &position);
    }
}

/* A user who has never attached a device has no state feed. Converts such a user to a regular user if this update from
 * the chat's shard must be recorded in the feed. There are two such updates:
 * - A read receipt. A user who wrote over HTTP or through the backend must see it when their first device attaches.
 * - The number of deleted unread messages, if it arrives before the user's row for the chat exists. The number is then
 *   discarded, and the feed records that it must be requested again (see store_unread_on_arrival). */
static void wake_for_notice(store_fsm *fsm, store_user *user, const Mesh__Marks *marks)
{
    bool receipt = marks->others_read_seq > 0 && fsm->level >= STORE_GROUP_LEVEL_CHANNELS;
    bool recount = marks->recount_deleted > 0 && fsm->level >= STORE_GROUP_LEVEL_OPERATIONS;
    if (!user->is_placeholder || (!receipt && !recount)) {
        return;
    }
    Store__UserChatRow position;
    store_key key;
    store_key_user_chat(&key, user->slot, user->id, marks->chat);
    if (store_entry_user_chat(fsm, fsm->arena, &key, true, &position) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
    } else if (receipt && position.standing == STORE_STANDING_ANSWERED) {
        store_placeholder_user_wake(user, fsm->rows);
    } else if (recount && !store_entry_user_has_chat(&position)) {
        store_placeholder_user_wake(user, fsm->rows);
        /* Save the user's row. Otherwise a user without any chat would again have no state feed when next loaded. */
        store_user_save(user, fsm->rows);
    }
}

/* Notices can arrive out of order. The list that ends later is the newer one. */
static void apply_missed(store_fsm *fsm, const Mesh__Marks *marks, store_state_item *item)
{
    Mesh__ChatState *state = item->row.chat;
    size_t n = marks->n_others_missed, known = state->n_others_missed, size = n * sizeof *state->others_missed;
    if (n > 0 && fsm->level >= STORE_GROUP_LEVEL_V1_1 &&
        (known == 0 || marks->others_missed[n - 1] > state->others_missed[known - 1])) {
        state->others_missed = memcpy(mesh_arena_alloc(fsm->arena, size), marks->others_missed, size);
        state->n_others_missed = n;
        item->changed = true;
    }
}

void store_receipts_user_apply(store_fsm *fsm, const Mesh__Marks *marks)
{
    store_user *user;
    if (store_users_get(fsm->users, marks->to, &user) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return;
    }
    if (marks->read_seq > 0 || marks->others_read_seq > 0) {
        store_early_state_repair(fsm, user);
    }
    wake_for_notice(fsm, user, marks);
    if (marks->clears_history) {
        store_ended_chats_apply_clear(fsm, user, marks);
    }
    store_hidden_messages_apply(fsm, user, marks);
    if (user->is_placeholder && marks->read_count > 0 && fsm->level >= STORE_GROUP_LEVEL_REFERENCES) {
        Store__UserChatRow position;
        (void)read_in_row(fsm, user, marks, NULL, &position);
    }
    store_state_item *item = user->is_placeholder ? NULL : store_state_feed_chat(fsm, user, marks->chat);
    if (item == NULL) {
        apply_correction(fsm, user, marks, NULL);
        return; /* a user who has never attached a device has no state feed */
    }
    raise_to(&item->row.chat->others_delivered_seq, marks->others_delivered_seq, &item->changed);
    raise_to(&item->row.chat->others_read_seq, marks->others_read_seq, &item->changed);
    apply_missed(fsm, marks, item);
    store_votes_apply(fsm, marks, item);
    /* This is only sent after finalize, so it also applies if this shard's level has yet to rise. */
    if (marks->clears_history) {
        raise_to(&item->row.chat->cleared_seq, marks->cleared_seq, &item->changed);
    }
    if (marks->read_seq > 0 || marks->read_count > 0 || marks->clears_history) {
        apply_read_position(fsm, user, marks, item);
        store_push_read(fsm, user);
    }
    apply_correction(fsm, user, marks, item);
    if (marks->seen) {
        store_last_seen_update(fsm, user, marks->read_ms);
    }
}

/* ---- new entries ---- */

/* Returns true if the entry edits a message or deletes it for everyone. */
static bool is_change(const Mesh__Entry *entry)
{
    return entry->kind == MESH__ENTRY_KIND__ENTRY_EDITED ||
           (entry->kind == MESH__ENTRY_KIND__ENTRY_DELETED && entry->n_users == 0);
}

static mention mention_in(const Mesh__Entry *entry, const char *user)
{
    for (size_t i = 0; i < entry->n_mentions; i++) {
        if (strcmp(entry->mentions[i], user) == 0) {
            return BY_NAME;
        }
    }
    return entry->mention_all ? BY_MENTION_ALL : NO_MENTION;
}

/* Returns the seq of the message that the entry changes, or else the entry's own seq. */
static uint64_t message_of(const Mesh__Entry *entry)
{
    return is_change(entry) ? entry->ref_seq : entry->seq;
}

/* If the user hides read receipts, reports that to a chat that the user has just joined. */
static void notify_hidden_receipts(store_fsm *fsm, store_user *user, const char *chat)
{
    const store_state_item *item = user->is_placeholder ? NULL : store_state_feed_settings(fsm, user);
    if (item != NULL && item->row.settings->hide_read) {
        Mesh__Marks marks = MESH__MARKS__INIT;
        marks.to = (char *)(uintptr_t)chat;
        marks.user = user->id;
        marks.hide = item->row.settings->hide;
        /* The chat entry that added the user is still being appended to the members' inboxes. Queue this update, so
         * that the chat applies it only afterwards. */
        store_notice_enqueue(fsm, &marks);
    }
}

/* Returns true if the user has become a subscriber since the entry, and the channel has withdrawn its mention. */
static bool is_withdrawn(const store_fsm *fsm, const Mesh__Entry *entry, const Store__UserChatRow *position)
{
    return fsm->level >= STORE_GROUP_LEVEL_V1 && (!is_change(entry) || entry->seq <= position->news_seq) &&
           store_mentions_has_seq(position->withdrawn, position->n_withdrawn, message_of(entry));
}

/* Applies the entry to the list of unread mentions. `mentioned` means that the entry mentions the user. */
static void update_mentions(store_fsm *fsm, const char *user, const Mesh__Entry *entry, bool mentioned,
                            const Mesh__ChatState *state, Store__UserChatRow *position)
{
    if (entry->seq > position->last_seq + 1) {
        /* The user was a subscriber during the skipped entries, even if the notice of that has not arrived. */
        restrict_mentions(fsm, position, true);
    }
    if (store_unread_is_cleared_by(entry, user)) {
        drop_mentions(position, entry->seq);
    } else if (store_unread_is_deletion(entry, user)) {
        set_mention(fsm, position, entry->ref_seq, NO_MENTION);
    } else if (entry->kind == MESH__ENTRY_KIND__ENTRY_EDITED && entry->metadata_only) {
        return; /* a patch repeats the mentions, but its sender is not the author whom the user may have blocked */
    } else if (mentioned || is_change(entry)) {
        bool counts = mentioned && store_unread_contains(position, state, entry) && !is_withdrawn(fsm, entry, position);
        set_mention(fsm, position, message_of(entry), counts ? mention_in(entry, user) : NO_MENTION);
    }
}

/* The variant of update_mentions for feature levels below STORE_GROUP_LEVEL_REFERENCES. At those levels, any entry
 * that the user creates clears the user's unread mentions. */
static void update_mentions_legacy(store_fsm *fsm, const char *user, const Mesh__Entry *entry, bool mentioned,
                                   const Mesh__ChatState *state, Store__UserChatRow *position)
{
    bool own = strcmp(entry->sender, user) == 0;
    if (own || mesh_content_recreates(entry) ||
        (entry->kind == MESH__ENTRY_KIND__ENTRY_ADDED && store_unread_is_cleared_by(entry, user))) {
        drop_mentions(position, entry->seq);
    }
    if (!own && message_of(entry) > (state != NULL ? state->read_seq : 0) && (mentioned || is_change(entry))) {
        set_mention(fsm, position, message_of(entry), mentioned ? BY_NAME : NO_MENTION);
    }
}

void store_receipts_user_on_entry(store_fsm *fsm, store_user *user, const Mesh__Entry *entry,
                                  Store__UserChatRow *position)
{
    bool own = strcmp(entry->sender, user->id) == 0;
    bool mentioned = !own && mention_in(entry, user->id) != NO_MENTION;
    bool comes_back = position->archived && !own && entry->kind == MESH__ENTRY_KIND__ENTRY_TEXT && !entry->silent &&
                      !entry->thread_only;
    if ((mentioned || comes_back) && store_block_policy_silences(fsm, user, entry->sender)) {
        mentioned = comes_back = false;
    }
    if (position->last_seq == 0) {
        notify_hidden_receipts(fsm, user, entry->chat);
    }
    if (fsm->level >= STORE_GROUP_LEVEL_REFERENCES) {
        store_unread_on_entry(fsm, user, entry, position);
    }
    if (!mentioned && !comes_back && store_mentions_count(position) == 0) {
        return;
    }
    /* Track mentions even for a user who has never attached a device, so that their first device shows them in the chat
     * list. Such a user has no state feed, so only `position` is updated. */
    store_state_item *item = user->is_placeholder ? NULL : store_state_feed_chat(fsm, user, entry->chat);
    const Mesh__ChatState *state = item != NULL ? item->row.chat : NULL;
    if (fsm->level >= STORE_GROUP_LEVEL_REFERENCES) {
        update_mentions(fsm, user->id, entry, mentioned, state, position);
    } else {
        update_mentions_legacy(fsm, user->id, entry, mentioned, state, position);
    }
    if (item == NULL) {
        return;
    }
    if (comes_back && item->row.chat->muted_until_ms <= fsm->stamp) {
        position->archived = item->row.chat->archived = false;
        item->changed = true;
    }
    set_mentions(item, position);
}

void store_receipts_user_on_notice(store_fsm *fsm, store_user *user, const char *chat, uint64_t mention_seq,
                                   bool reply_only, Store__UserChatRow *position)
{
    if (mention_seq != 0) {
        set_mention(fsm, position, mention_seq, reply_only ? BY_REPLY : BY_NAME);
    }
    bool in_feed = !user->is_placeholder && (mention_seq != 0 || position->archived);
    store_state_item *item = in_feed ? store_state_feed_chat(fsm, user, chat) : NULL;
    if (item == NULL) {
        return;
    }
    if (position->archived && item->row.chat->muted_until_ms <= fsm->stamp) {
        position->archived = item->row.chat->archived = false;
        item->changed = true;
    }
    set_mentions(item, position);
}

/* ---- delivery receipts ---- */

#define FEW 16 /* up to this many inbox entries are read by key instead of with an iterator */

typedef struct received { /* the last received message from another user in one chat */
    char *chat;
    uint64_t seq;
} received;

static void add_received(store_fsm *fsm, received *chats, size_t *n_p, const Mesh__Entry *entry)
{
    size_t i = 0;
    while (i < *n_p && strcmp(chats[i].chat, entry->chat) != 0) {
        i++;
    }
    if (i == *n_p) {
        chats[(*n_p)++].chat = mesh_arena_strdup(fsm->arena, entry->chat);
    }
    chats[i].seq = mesh_max(chats[i].seq, entry->seq);
}

static mesh_err note_row(store_fsm *fsm, const store_user *user, mesh_slice row, received *chats, size_t *n_p)
{
    mesh_arena_reset(fsm->row_arena);
    const Mesh__Entry *entry = store_row_unpack(row, &mesh__entry__descriptor, fsm->row_arena);
    if (entry != NULL && entry->kind == MESH__ENTRY_KIND__ENTRY_TEXT && strcmp(entry->sender, user->id) != 0) {
        add_received(fsm, chats, n_p, entry);
    }
    return entry != NULL ? MESH_OK : MESH_CORRUPT;
}

/* Reads a few inbox rows by key. Devices usually ack entries just after they arrive, when the rows are still in
 * LevelDB's memory table. A lookup by key finds them there, whereas an iterator would search every file. */
static mesh_err read_few(store_fsm *fsm, const store_user *user, uint64_t from, uint64_t upto, received *chats,
                         size_t *n_p)
{
    mesh_err err = MESH_OK;
    for (uint64_t seq = from + 1; seq <= upto && err == MESH_OK; seq++) {
        store_key key;
        store_key_inbox(&key, user->slot, user->id, seq);
        err = store_row_get_bytes(fsm->kv, &key, &fsm->scratch);
        if (err == MESH_OK) {
            err = note_row(fsm, user, mesh_buf_slice(&fsm->scratch), chats, n_p);
        } else if (err == MESH_NOT_FOUND) { /* the row was already trimmed */
            err = MESH_OK;
        }
    }
    return err;
}

static mesh_err read_many(store_fsm *fsm, const store_user *user, uint64_t from, uint64_t upto, received *chats,
                          size_t *n_p)
{
    store_key key;
    mesh_err err = MESH_OK;
    store_key_inbox(&key, user->slot, user->id, from + 1);
    store_scan scan = store_scan_numbered(fsm->kv, &key);
    while (store_scan_next(&scan) && err == MESH_OK && store_key_number(scan.key) <= upto) {
        err = note_row(fsm, user, scan.value, chats, n_p);
    }
    return store_scan_close(&scan, err);
}

/* Returns a counter that is odd while the chat is a message request: a stranger started it, and the user has not
 * accepted it. During that time, the chat's shard must not pass on the user's delivery receipts. A receipt can reach
 * that shard before the shard learns of the message request, so every receipt carries this counter. */
static uint32_t request_of(store_fsm *fsm, const store_user *user, const char *chat)
{
    Store__UserChatRow row;
    store_key key;
    if ((user->unanswered_chats == 0 && !user->assigned_requests) || fsm->level < STORE_GROUP_LEVEL_APPS) {
        return 0;
    }
    store_key_user_chat(&key, user->slot, user->id, chat);
    mesh_err err = store_entry_user_chat(fsm, fsm->arena, &key, false, &row);
    fsm->error = err == MESH_OK ? fsm->error : MESH_CORRUPT;
    return err == MESH_OK ? row.request : 0;
}

static void send_delivered(store_fsm *fsm, const store_user *user, received last)
{
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = last.chat;
    marks.user = user->id;
    marks.delivered_seq = last.seq;
    marks.request = request_of(fsm, user, marks.to);
    store_notice_send(fsm, &marks);
}

void store_receipts_user_delivered(store_fsm *fsm, store_user *user, uint64_t from, uint64_t upto)
{
    if (upto <= from) {
        return;
    }
    if (upto - from > STORE_RECEIPTS_INBOX) {
        Mesh__Sweep sweep = MESH__SWEEP__INIT;
        sweep.from = from;
        sweep.upto = upto;
        store_receipts_scan(fsm, user, &sweep);
        return;
    }
    uint64_t seq;
    const char *chat = store_inbox_tail_received(fsm, user, from, upto, &seq);
    if (chat != NULL) {
        if (seq != 0) {
            send_delivered(fsm, user, (received){ mesh_arena_strdup(fsm->arena, chat), seq });
        }
        return;
    }
    received *chats = mesh_arena_alloc(fsm->arena, (upto - from) * sizeof *chats);
    size_t n = 0;
    mesh_err err = (upto - from <= FEW ? read_few : read_many)(fsm, user, from, upto, chats, &n);
    fsm->error = err == MESH_OK ? fsm->error : MESH_CORRUPT;
    for (size_t i = 0; i < n && fsm->error == MESH_OK; i++) {
        send_delivered(fsm, user, chats[i]);
    }
}
