/* Applies channel notices, which tell a subscriber that a channel has changed. Skips duplicate and outdated notices,
 * and records the others in the user's row for the channel. */
#include "store/apply/user/inbox_notice.h"

#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/common/entry.h"
#include "store/apply/notice/notice.h"
#include "store/apply/retention/trusted_time.h"
#include "store/apply/user/blocks.h"
#include "store/apply/user/inbox/import_order.h"
#include "store/apply/user/push.h"
#include "store/apply/user/receipts_user.h"
#include "store/apply/user/state/block_policy.h"
#include "store/apply/user/state/state_feed.h"
#include "store/apply/user/unread/mentions.h"
#include "store/apply/user/unread/unread.h"

static bool is_newest(const store_fsm *fsm, const Mesh__ChannelNotice *notice, const Store__UserChatRow *position)
{
    /* The notice of a deletion has the highest version, but a recreated channel continues with later seqs. */
    if (fsm->level >= STORE_GROUP_LEVEL_V1 && (notice->chat_deleted || position->roster_version == UINT64_MAX)) {
        return notice->last_seq > position->news_seq;
    }
    return notice->roster_version > position->roster_version ||
           (notice->roster_version == position->roster_version && notice->last_seq > position->news_seq);
}

/* Returns true if the channel's notice reports an unread mention of the user that is not recorded yet. notice->count is
 * the channel's message total when the mentioning post was written. The mention is unread if the user has read fewer
 * messages than that. */
static bool is_new_mention(store_fsm *fsm, store_user *user, const Mesh__Marks *marks,
                           const Store__UserChatRow *position)
{
    const Mesh__ChannelNotice *notice = marks->channel_notice;
    if (notice->mention_seq == 0 || notice->announcement || position->n_mentions >= STORE_MENTIONS_MAX) {
        return false;
    }
    for (size_t i = 0; i < position->n_mentions; i++) {
        if (position->mentions[i] == notice->mention_seq) {
            return false;
        }
    }
    for (size_t i = 0; i < position->n_withdrawn; i++) {
        if (position->withdrawn[i] == notice->mention_seq) {
            return false;
        }
    }
    const store_state_item *item = user->is_placeholder ? NULL : store_state_feed_chat(fsm, user, marks->chat);
    return notice->count > store_unread_position(position, item != NULL ? item->row.chat : NULL);
}

bool store_inbox_notice_is_new(store_fsm *fsm, store_user *user, const Mesh__Marks *marks,
                               const Store__UserChatRow *position)
{
    if (marks->channel_notice->last_seq < position->last_seq) {
        /* The notice is outdated. It was sent while the user was a subscriber. The user has since joined the channel's
         * staff, who receive the entries themselves, and the inbox already has a later entry. */
        return false;
    }
    return is_newest(fsm, marks->channel_notice, position) ||
           (position->standing != STORE_STANDING_LEFT && is_new_mention(fsm, user, marks, position));
}

static Mesh__Marks *copy_notice(store_fsm *fsm, const Mesh__Marks *marks)
{
    Mesh__Marks *copy = mesh_arena_alloc(fsm->arena, sizeof *copy);
    *copy = *marks;
    copy->channel_notice = mesh_arena_alloc(fsm->arena, sizeof *copy->channel_notice);
    *copy->channel_notice = *marks->channel_notice;
    return copy;
}

const Mesh__Marks *store_inbox_notice_silence(store_fsm *fsm, store_user *user, const Mesh__Marks *marks)
{
    /* A subscriber's own post is news only with `keep_unread`. Like a blocked user's, it must not notify. */
    const bool is_own = fsm->level >= STORE_GROUP_LEVEL_V2 && strcmp(marks->author, user->id) == 0 &&
                        marks->channel_notice->reason != MESH__NOTICE_REASON__NOTICE_ROSTER;
    if (!is_own && !store_block_policy_silences(fsm, user, marks->author)) {
        return marks;
    }
    Mesh__Marks *silent = copy_notice(fsm, marks);
    Mesh__ChannelNotice *notice = silent->channel_notice;
    notice->blocked = true;
    if (notice->reason == MESH__NOTICE_REASON__NOTICE_MENTION) {
        notice->reason = MESH__NOTICE_REASON__NOTICE_NEWS;
        notice->mention_seq = 0;
        notice->reply_only = notice->announcement = false;
    }
    return silent;
}

const Mesh__Marks *store_inbox_notice_resolve(store_fsm *fsm, const Mesh__Marks *marks,
                                              const Store__UserChatRow *position)
{
    if (!marks->channel_notice->details_only) {
        return marks;
    }
    bool has_news = marks->news_seq > position->news_seq;
    /* joined_version is 0 for a user who subscribed below level 13. */
    bool joins = marks->joined_version > position->roster_version || !store_entry_user_is_subscriber(position) ||
                 position->standing == STORE_STANDING_LEFT;
    /* The first regular post takes a chat out of the imported ones at the end of the list. */
    bool ends_import = store_import_order_ms(position) != 0 && marks->channel_notice->count > 0;
    if (!has_news && !joins && !ends_import) {
        return marks;
    }
    Mesh__Marks *resolved = copy_notice(fsm, marks);
    resolved->channel_notice->details_only = false;
    if (has_news) {
        resolved->channel_notice->reason = MESH__NOTICE_REASON__NOTICE_NEWS;
    }
    return resolved;
}

Mesh__Entry store_inbox_notice_row(const store_fsm *fsm, const Mesh__Marks *marks, const Store__UserChatRow *position)
{
    Mesh__Entry row = MESH__ENTRY__INIT;
    row.chat = marks->chat;
    row.ts_ms = fsm->stamp;
    row.stored_ms = store_trusted_time_of_notice(fsm);
    row.before = position->inbox_seq;
    row.channel_notice = marks->channel_notice;
    return row;
}

static void replace_announcements(store_fsm *fsm, store_user *user, const Mesh__Marks *marks,
                                  Store__UserChatRow *position)
{
    if (marks->announcements.len == 0 && position->n_announcements == 0) {
        return;
    }
    const store_state_item *item = user->is_placeholder ? NULL : store_state_feed_chat(fsm, user, marks->chat);
    store_mentions_set_announcements(fsm->arena, position, marks->announcements,
                                     store_unread_position(position, item != NULL ? item->row.chat : NULL));
    if (item != NULL) {
        store_receipts_user_mentions(fsm, user, marks->chat, position);
    }
}

/* By default, a channel sends one notice until the subscriber reads. A blocked user's post must not use that one up. */
static void ask_for_another_notice(store_fsm *fsm, const Mesh__Marks *silent)
{
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = silent->chat;
    marks.user = silent->to;
    marks.wants_notice = true;
    if (silent->earlier_posts != NULL) {
        marks.earlier_posts = silent->earlier_posts;
        marks.author = silent->author;
    }
    store_notice_enqueue(fsm, &marks);
}

void store_inbox_notice_apply(store_fsm *fsm, store_user *user, const Mesh__Marks *marks, Store__UserChatRow *position)
{
    const Mesh__ChannelNotice *notice = marks->channel_notice;
    store_unread_on_arrival(fsm, user, marks->chat, position);
    if (is_newest(fsm, notice, position)) {
        store_blocks_on_notice(fsm, user, marks, position);
        position->roster_version = notice->roster_version;
        replace_announcements(fsm, user, marks, position);
    }
    position->news_seq = mesh_max(position->news_seq, notice->last_seq);
    position->count = mesh_max(position->count, notice->count);
    store_receipts_user_apply_role(fsm, user, marks->chat, position);
    if (notice->reason == MESH__NOTICE_REASON__NOTICE_ROSTER) {
        return;
    }
    if (notice->blocked) {
        ask_for_another_notice(fsm, marks);
        return;
    }
    uint64_t mention_seq = is_new_mention(fsm, user, marks, position) ? notice->mention_seq : 0;
    store_receipts_user_on_notice(fsm, user, marks->chat, mention_seq, notice->reply_only, position);
    if (user->n_push_devices > 0) {
        store_push_schedule(fsm, user);
    }
}

bool store_inbox_notice_apply_late(store_fsm *fsm, store_user *user, const Mesh__Marks *marks,
                                   Store__UserChatRow *position)
{
    if (fsm->level < STORE_GROUP_LEVEL_V1 || marks->channel_notice->reply_only ||
        position->standing == STORE_STANDING_LEFT || !is_new_mention(fsm, user, marks, position)) {
        return false;
    }
    store_receipts_user_on_notice(fsm, user, marks->chat, marks->channel_notice->mention_seq, false, position);
    return true;
}

void store_inbox_notice_apply_read(store_fsm *fsm, const Mesh__Marks *marks)
{
    Mesh__Marks read = MESH__MARKS__INIT;
    read.to = marks->to;
    read.chat = marks->chat;
    read.read_seq = marks->read_seq;
    read.read_count = marks->read_count;
    if (read.read_count > 0) {
        store_receipts_user_apply(fsm, &read);
    }
}
