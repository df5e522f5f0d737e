/* Notifies a channel's subscribers of new posts, by sending a short update (a notice) to their inboxes. Subscribers
 * wait in a queue for the next post. One round through that queue is called a pass, and runs in steps.
 *
 * Invariant: every subscriber meets at least one of these conditions:
 * - The subscriber has an unread badge: the last notice reported more posts than are now read, deleted or expired.
 * - The subscriber is in the queue.
 * - The subscriber wants notices only for mentions. */
#include "store/apply/channel/notices.h"

#include <string.h>

#include "mesh/base/num.h"
#include "mesh/msg/content_check.h"
#include "mesh/version.h"
#include "store/apply/channel/announcements.h"
#include "store/apply/channel/earlier_posts.h"
#include "store/apply/channel/notice_queue.h"
#include "store/apply/channel/subscriber.h"
#include "store/apply/common/chain.h"
#include "store/apply/common/deleted_index.h"
#include "store/apply/common/entry.h"
#include "store/apply/model/admin.h"
#include "store/apply/model/metrics.h"
#include "store/apply/notice/notice.h"
#include "store/apply/user/blocks.h"

/* Once a log entry has queued this many bytes of notices, further notices omit the channel's name. Otherwise, with IDs
 * and a name of the maximum length, the notices of one request would exceed MESH_MSG_MAX. Danger: this value affects
 * how log entries are applied. To change it, follow rule 6 in proto/README.md. */
#define NAMED_BYTES (384u * 1024)
/* After posts are deleted or expire, the subscribers' unread counts are corrected in batches. While subscribers are
 * also being notified of new posts, the size of those batches is divided by this number. Danger: this value affects how
 * log entries are applied. To change it, follow rule 6 in proto/README.md. */
#define NOTICES_PER_RECOUNT 4

typedef struct channel {
    store_fsm *fsm;
    const store_chat *chat;
    Store__NoticeQueueRow *queue;
    /* the entry that known_count read last; one pass gives many subscribers the same */
    uint64_t cached_seq, cached_count;
    const char *adder;             /* only while a subscriber is added by another user */
    const Mesh__ChannelPass *pass; /* only during a step of a pass */
} channel;

static channel open_channel(store_fsm *fsm, const store_chat *chat)
{
    Store__NoticeQueueRow *queue = store_notice_queue_get(fsm, fsm->arena, chat->slot, chat->id);
    return (channel){ .fsm = fsm, .chat = chat, .queue = queue };
}

Mesh__Notify store_notices_setting(const store_chat *chat, const Store__SubscriberRow *row)
{
    return row->notify != MESH__NOTIFY__NOTIFY_NONE ? (Mesh__Notify)row->notify : chat->notify;
}

/* Returns the number of posts that the subscriber has read, or that were deleted or have expired. */
static uint64_t seen_count(const channel *c, const char *user, const Store__SubscriberRow *row)
{
    uint64_t position = mesh_max(row->read_count, c->chat->expired_count);
    return position + store_deleted_index_after(c->fsm, c->fsm->arena, c->chat, user, position);
}

/* Returns the number of posts that the subscriber knows of, or 0 if the last entry known to the subscriber is gone. */
static uint64_t known_count(channel *c, const Store__SubscriberRow *row)
{
    if (row->known >= c->queue->post_seq) {
        return c->chat->head_count;
    }
    if (row->known <= c->chat->expired_seq) {
        return 0;
    }
    if (row->known != c->cached_seq) {
        mesh_arena_reset(c->fsm->row_arena);
        mesh_err err = store_entry_read_count(c->fsm, c->fsm->row_arena, c->chat, row->known, &c->cached_count);
        c->fsm->error = err == MESH_OK || err == MESH_NOT_FOUND ? c->fsm->error : MESH_CORRUPT;
        c->cached_seq = row->known;
    }
    return c->cached_count;
}

static ProtobufCBinaryData unread_announcements(const channel *c, const Store__SubscriberRow *row)
{
    return store_announcement_list_after(c->queue->announcements, mesh_max(row->read_count, c->chat->expired_count));
}

/* Returns the seq of the newest unread announcement if no notice has carried it yet, and otherwise 0. */
static uint64_t new_announcement(const channel *c, const Store__SubscriberRow *row)
{
    ProtobufCBinaryData unread = unread_announcements(c, row);
    size_t n = store_announcement_list_length(unread);
    uint64_t seq = n > 0 ? store_announcement_list_at(unread, n - 1).seq : 0;
    return seq > row->updated_seq ? seq : 0;
}

/* ---- sending ---- */

static Mesh__ChannelNotice describe(const channel *c, Mesh__NoticeReason reason)
{
    Mesh__ChannelNotice notice = MESH__CHANNEL_NOTICE__INIT;
    notice.reason = reason;
    notice.name = c->fsm->entry.notice_bytes < NAMED_BYTES ? c->chat->name : notice.name;
    notice.last_seq = c->chat->head_seq;
    notice.count = c->chat->head_count;
    notice.role = MESH__ROLE__ROLE_MEMBER;
    notice.member_count = store_chat_displayed_size(c->chat);
    notice.roster_version = c->queue->roster_version;
    return notice;
}

/* Describes the channel in a notice that reports a new announcement, or else has the given reason. */
static Mesh__ChannelNotice describe_for(const channel *c, const Store__SubscriberRow *row, Mesh__NoticeReason reason)
{
    uint64_t seq = new_announcement(c, row);
    Mesh__ChannelNotice notice = describe(c, seq > 0 ? MESH__NOTICE_REASON__NOTICE_MENTION : reason);
    notice.mention_seq = seq;
    notice.announcement = seq > 0;
    return notice;
}

/* An inbox drops a notice that a later one has overtaken. A notice with details_only therefore names the earlier
 * notices whose effect it must have if it arrives first. A notice of a personal mention is accepted even when late. */
static void link_notices(Store__SubscriberRow *row, Mesh__Marks *marks)
{
    const Mesh__ChannelNotice *notice = marks->channel_notice;
    if (notice->details_only) {
        marks->joined_version = row->joined_version;
        marks->news_seq = row->news_seq;
    } else if (notice->reason == MESH__NOTICE_REASON__NOTICE_ROSTER) {
        row->joined_version = notice->roster_version;
    } else if (notice->reason == MESH__NOTICE_REASON__NOTICE_NEWS || notice->announcement) {
        row->news_seq = notice->last_seq;
    }
}

/* Returns the user who has caused the notice, or "" if that is unknown. */
static const char *author_of(const channel *c, const Mesh__ChannelNotice *notice)
{
    if (c->fsm->level < STORE_GROUP_LEVEL_V1_5) {
        return "";
    }
    if (notice->reason == MESH__NOTICE_REASON__NOTICE_ROSTER) {
        return c->adder != NULL ? c->adder : "";
    }
    if (notice->announcement) {
        return c->queue->announcement_by;
    }
    return notice->mention_seq == 0 || notice->mention_seq == c->queue->post_seq ? c->queue->post_by : "";
}

/* Queues a channel notice for the subscriber, and records in `row` the last seq that it announces. The caller saves
 * `row`. */
static void queue_notice(const channel *c, const char *user, Store__SubscriberRow *row, Mesh__ChannelNotice *notice,
                         const char *author, Mesh__EarlierPosts *earlier)
{
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = (char *)(uintptr_t)user;
    marks.chat = c->chat->id;
    marks.channel_notice = notice;
    marks.author = (char *)(uintptr_t)author;
    marks.earlier_posts = earlier;
    if (notice->reason == MESH__NOTICE_REASON__NOTICE_ROSTER) {
        marks.read_seq = row->read_seq;
        marks.read_count = row->read_count;
    }
    if (c->fsm->level >= STORE_GROUP_LEVEL_V1_2) {
        marks.announcements = unread_announcements(c, row);
        row->updated_seq = notice->last_seq;
    }
    if (c->fsm->level >= STORE_GROUP_LEVEL_V1_3) {
        link_notices(row, &marks);
    }
    row->known = notice->last_seq;
    store_notice_enqueue(c->fsm, &marks);
    mesh_stats_add(c->fsm->stats, STORE_M_CHANNEL_NOTICES, 1);
}

/* Returns the posts that are new to the subscriber. Without `awaits_post`, only announcements among them notify. */
static Mesh__EarlierPosts new_posts(const channel *c, const Store__SubscriberRow *row, bool awaits_post)
{
    Mesh__EarlierPosts range = MESH__EARLIER_POSTS__INIT;
    range.after_seq = mesh_max(row->known, row->read_seq);
    range.last_announcement_seq = c->queue->post_seq;
    range.last_post_seq = awaits_post ? c->queue->post_seq : 0;
    return range;
}

static void send_news(const channel *c, const char *user, Store__SubscriberRow *row, Mesh__ChannelNotice *notice,
                      bool awaits_post)
{
    Mesh__EarlierPosts range = new_posts(c, row, awaits_post);
    const bool has_earlier = c->fsm->level >= STORE_GROUP_LEVEL_V2 &&
                             notice->reason != MESH__NOTICE_REASON__NOTICE_ROSTER &&
                             range.after_seq + 1 < c->queue->post_seq;
    queue_notice(c, user, row, notice, author_of(c, notice), has_earlier ? &range : NULL);
}

static void send_notice(const channel *c, const char *user, Store__SubscriberRow *row, Mesh__ChannelNotice *notice)
{
    send_news(c, user, row, notice, row->queue_number != 0);
}

/* Sends the subscriber's read position to the user's devices. */
static void send_read_position(store_fsm *fsm, const store_chat *chat, const char *user,
                               const Store__SubscriberRow *row, bool seen)
{
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = (char *)(uintptr_t)user;
    marks.chat = chat->id;
    marks.read_seq = row->read_seq;
    marks.read_count = row->read_count;
    marks.read_ms = fsm->stamp;
    marks.seen = seen;
    store_deleted_index_attach(fsm, chat, &marks);
    store_notice_send(fsm, &marks);
}

/* Notifies the subscriber of the last post, or queues the subscriber to be notified of the next one. Saves `row`.
 * - NOTIFY_MENTIONS: does neither.
 * - NOTIFY_ALL: notifies if the last post is new to the subscriber, and always queues.
 * - Any other setting: notifies if the last post is new to the subscriber, and queues if it is not.
 * A post is new if it is later than both the subscriber's last notice and read position, unless nothing is unread. */
static void notify_or_wait(const channel *c, const char *user, Store__SubscriberRow *row)
{
    Mesh__Notify setting = store_notices_setting(c->chat, row);
    bool wanted = setting != MESH__NOTIFY__NOTIFY_MENTIONS;
    bool behind = mesh_max(row->known, row->read_seq) < c->queue->post_seq;
    if (wanted && behind && c->fsm->level >= STORE_GROUP_LEVEL_V1) {
        behind = seen_count(c, user, row) < c->chat->head_count;
    }
    if (wanted && behind) {
        Mesh__ChannelNotice notice = describe_for(c, row, MESH__NOTICE_REASON__NOTICE_NEWS);
        send_news(c, user, row, &notice, true);
    }
    if (wanted && (!behind || setting == MESH__NOTIFY__NOTIFY_ALL)) {
        store_notice_queue_add(c->fsm, c->chat, c->queue, user, row);
    } else {
        store_notice_queue_remove(c->fsm, c->chat, row);
    }
    store_subscriber_save(c->fsm, c->chat, user, row);
}

/* Call after sending a recount. A subscriber whose badge it clears has no reason to send a `read`, so the channel must
 * stop waiting for one. */
static void resume_notices(channel *c, const char *user, Store__SubscriberRow *row)
{
    if (c->fsm->level >= STORE_GROUP_LEVEL_V1 && row->queue_number == 0 &&
        store_notices_setting(c->chat, row) != MESH__NOTIFY__NOTIFY_MENTIONS &&
        known_count(c, row) <= seen_count(c, user, row)) {
        notify_or_wait(c, user, row);
    }
}

/* Below STORE_GROUP_LEVEL_V1, recounts did not resume notices. Repeats them once if the channel has lost a post. */
static void repair(const channel *c)
{
    if (c->queue->repaired || c->fsm->level < STORE_GROUP_LEVEL_V1) {
        return;
    }
    c->queue->repaired = true;
    if (c->queue->post_seq > 0 &&
        (c->chat->expired_count > 0 || store_deleted_index_after(c->fsm, c->fsm->arena, c->chat, "", 0) > 0)) {
        c->queue->removed_count = c->chat->head_count;
        store_notice_queue_schedule(c->fsm, c->chat, c->queue);
    }
}

/* Saves the queue of subscribers to notify of the next post, along with the channel's current `notify` rule.
 * Subscribers under NOTIFY_MENTIONS are never queued. If the rule has changed to any other value, this function
 * therefore starts a scan of all subscribers to queue the missing ones. */
static void close_channel(const channel *c)
{
    Store__NoticeQueueRow *queue = c->queue;
    Mesh__Notify rule = c->chat->notify;
    bool widened = rule != (Mesh__Notify)queue->rule && rule != MESH__NOTIFY__NOTIFY_MENTIONS;
    queue->rule = rule;
    if (widened) {
        queue->scan = true;
        queue->scan_after = (char *)(uintptr_t) "";
        store_notice_queue_schedule(c->fsm, c->chat, queue);
    }
    repair(c);
    store_notice_queue_save(c->fsm, c->chat, queue);
}

bool store_notices_need_repair(store_fsm *fsm, mesh_arena *arena, mesh_slot slot, const char *chat)
{
    return fsm->level >= STORE_GROUP_LEVEL_V1 && !store_notice_queue_get(fsm, arena, slot, chat)->repaired;
}

void store_notices_repair(store_fsm *fsm, const store_chat *chat)
{
    if (chat->subscribers > 0 && !chat->deleted && store_notices_need_repair(fsm, fsm->arena, chat->slot, chat->id)) {
        channel c = open_channel(fsm, chat);
        close_channel(&c);
    }
}

/* Schedules a round that visits all subscribers (see update_subscriber). The caller saves the queue. */
static void request_update(const channel *c)
{
    if (c->chat->subscribers > 0) {
        c->queue->update_due = true;
        store_notice_queue_schedule(c->fsm, c->chat, c->queue);
    }
}

void store_notices_described(store_fsm *fsm, const store_chat *chat)
{
    if (chat->subscribers > 0 && fsm->level >= STORE_GROUP_LEVEL_V1_2) {
        channel c = open_channel(fsm, chat);
        c.queue->described_seq = chat->head_seq;
        request_update(&c);
        store_notice_queue_save(fsm, chat, c.queue);
    }
}

/* ---- membership ---- */

void store_notices_converting(store_fsm *fsm, const store_chat *chat)
{
    channel c = open_channel(fsm, chat);
    if (c.queue->announcements.len > 0) {
        c.queue->announcements.len = 0;
        store_notice_queue_save(fsm, chat, c.queue);
    }
}

void store_notices_joined(store_fsm *fsm, const store_chat *chat, const char *user, Store__SubscriberRow *row,
                          const char *by)
{
    channel c = open_channel(fsm, chat);
    c.queue->roster_version++;
    Mesh__ChannelNotice notice = describe(&c, MESH__NOTICE_REASON__NOTICE_ROSTER);
    notice.own = strcmp(by, user) == 0;
    mesh_qid adder_chat;
    if (!notice.own) {
        notice.assigned = fsm->message.api_key != NULL;
        notice.by_app = store_admin_is_key_user(fsm, by);
        notice.adder_chat = store_blocks_direct_chat(user, by, &adder_chat);
        c.adder = by;
    }
    /* A former member's inbox would reject a notice that is older than the chat entry that ended the membership, so
     * raise notice.last_seq to that entry's seq. That seq can be above the chat's head, because the entry might not
     * have been appended yet. */
    const store_member *former = store_chat_member(chat, user);
    if (former != NULL) {
        notice.last_seq = mesh_max(notice.last_seq, former->spans[former->n_spans - 1].to);
    }
    send_notice(&c, user, row, &notice);
    notify_or_wait(&c, user, row);
    close_channel(&c);
}

void store_notices_leaving(store_fsm *fsm, const store_chat *chat, const char *user, bool promoted)
{
    Store__SubscriberRow *row = store_subscriber_get(fsm, fsm->arena, chat, user);
    if (row == NULL) {
        return;
    }
    store_notice_queue_remove(fsm, chat, row);
    if (promoted) {
        return;
    }
    channel c = open_channel(fsm, chat);
    c.queue->roster_version++;
    Mesh__ChannelNotice notice = describe(&c, MESH__NOTICE_REASON__NOTICE_ROSTER);
    notice.role = MESH__ROLE__ROLE_NONE;
    notice.member_count = 0;
    row->read_seq = chat->head_seq; /* nothing stays unread */
    row->read_count = chat->head_count;
    send_notice(&c, user, row, &notice);
    close_channel(&c);
}

/* ---- posts ---- */

static bool lists(const Mesh__Entry *entry, const char *user)
{
    size_t i = 0;
    while (i < entry->n_mentions && strcmp(entry->mentions[i], user) != 0) {
        i++;
    }
    return i < entry->n_mentions;
}

static void mention(const channel *c, const Mesh__Entry *post, const char *user)
{
    Store__SubscriberRow *row = store_subscriber_get(c->fsm, c->fsm->arena, c->chat, user);
    if (row != NULL && row->known < post->seq && strcmp(user, post->sender) != 0) {
        Mesh__ChannelNotice notice = describe(c, MESH__NOTICE_REASON__NOTICE_MENTION);
        notice.mention_seq = post->seq;
        notice.reply_only = c->fsm->level >= STORE_GROUP_LEVEL_V1 && !lists(post, user);
        send_notice(c, user, row, &notice);
        store_subscriber_save(c->fsm, c->chat, user, row);
    }
}

/* Posting accepts a message request, but the shard of a subscriber does not receive the post. */
static void accept_request(store_fsm *fsm, const store_chat *chat, char *user, uint32_t request)
{
    if (request % 2 == 1) {
        Mesh__Marks marks = MESH__MARKS__INIT;
        marks.to = user;
        marks.chat = chat->id;
        marks.request = request;
        store_notice_enqueue(fsm, &marks);
    }
}

static void announce(channel *c, const Mesh__Entry *post)
{
    bool was_due = store_notice_queue_is_due(c->queue);
    c->queue->post_seq = post->seq;
    if (c->fsm->level >= STORE_GROUP_LEVEL_V1_5) {
        c->queue->post_by = post->sender;
    }
    if (!was_due && c->queue->taken == c->queue->added) {
        /* No subscriber is queued to be notified of a new post, so mark this post as handled. */
        c->queue->pass_seq = post->seq;
    } else if (!was_due) {
        store_notice_queue_schedule(c->fsm, c->chat, c->queue);
    }
    if (post->mention_all && c->chat->required_role[STORE_MENTION_ALL] != MESH__ROLE__ROLE_NONE) {
        store_announcements_add(c->fsm->arena, &c->queue->announcements, post);
        c->queue->announced_seq = post->seq;
        c->queue->announcement_by = c->queue->post_by;
        request_update(c);
    }
    for (size_t i = 0; i < post->n_mentions; i++) {
        mention(c, post, post->mentions[i]);
    }
    if (post->quote != NULL && mesh_qid_valid(post->quote->sender)) {
        mention(c, post, post->quote->sender);
    }
}

void store_notices_posted(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *post)
{
    if (!chat->channel || mesh_content_is_imported(post)) { /* an imported post has no effect on subscribers */
        return;
    }
    channel c = open_channel(fsm, chat);
    if (mesh_content_is_counted(post)) {
        announce(&c, post);
    }
    Store__SubscriberRow *author = store_subscriber_get(fsm, fsm->arena, chat, post->sender);
    /* Posting marks the channel as read for the author, so send the new read position to the author's devices. */
    if (author != NULL) {
        if (mesh_content_reads_chat(post)) {
            send_read_position(fsm, chat, post->sender, author, false);
        }
        accept_request(fsm, chat, post->sender, author->request);
        notify_or_wait(&c, post->sender, author);
    }
    close_channel(&c);
}

static void send_withdrawal(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *post, const char *user)
{
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = (char *)(uintptr_t)user;
    marks.chat = chat->id;
    marks.withdrawn_seq = post->seq;
    store_notice_enqueue(fsm, &marks);
}

static void withdraw(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *post, const char *user)
{
    const Store__SubscriberRow *row = store_subscriber_get(fsm, fsm->arena, chat, user);
    if (row != NULL && row->read_seq < post->seq) {
        send_withdrawal(fsm, chat, post, user);
    }
}

/* Withdraws the mentions of members who were subscribers at the time of the post. They receive the change itself, but
 * it may overtake the notice of the mention. */
static void withdraw_from_promoted(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *post,
                                   const Mesh__Entry *change)
{
    for (size_t i = 0; i < post->n_mentions && !change->mention_all; i++) {
        const store_member *member = store_chat_member(chat, post->mentions[i]);
        if (member != NULL && store_member_present(member) && !store_member_entitled(member, post->seq) &&
            member->read_count < post->count && !lists(change, member->user)) {
            send_withdrawal(fsm, chat, post, member->user);
        }
    }
}

/* Returns the author of the post that `post` replies to, or "". A stored quote does not name the author. */
static const char *quoted_author(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *post)
{
    Mesh__Entry *quoted;
    if (post->quote == NULL) {
        return "";
    }
    /* A request has recalled the post, and a background deletion must not wait for it. */
    mesh_err err = store_entry_read_row(fsm, fsm->arena, chat->id, post->quote->seq, STORE_ON_COLD_SKIP, &quoted);
    fsm->error = err == MESH_OK || err == MESH_NOT_FOUND ? fsm->error : MESH_CORRUPT;
    return err == MESH_OK ? quoted->sender : "";
}

void store_notices_removed(store_fsm *fsm, const store_chat *chat, uint64_t count)
{
    if (!chat->channel || chat->subscribers == 0 || fsm->level < STORE_GROUP_LEVEL_OPERATIONS) {
        return;
    }
    Store__NoticeQueueRow *queue = store_notice_queue_get(fsm, fsm->arena, chat->slot, chat->id);
    if (count > queue->removed_count) {
        queue->removed_count = count;
        store_notice_queue_schedule(fsm, chat, queue);
        store_notice_queue_save(fsm, chat, queue);
    }
}

static void withdraw_announcement(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *post)
{
    channel c = open_channel(fsm, chat);
    if (store_announcements_remove(fsm->arena, &c.queue->announcements, post->seq)) {
        c.queue->announced_seq = chat->head_seq + 1; /* the change has not been appended yet */
        request_update(&c);
        store_notice_queue_save(fsm, chat, c.queue);
    }
}

void store_notices_erase_author(store_fsm *fsm, const store_chat *chat, const char *user)
{
    static char nobody[] = "";
    if (fsm->level < STORE_GROUP_LEVEL_V1_5) {
        return;
    }
    Store__NoticeQueueRow *queue = store_notice_queue_get(fsm, fsm->arena, chat->slot, chat->id);
    char **authors[] = { &queue->post_by, &queue->announcement_by };
    for (size_t i = 0; i < sizeof authors / sizeof *authors; i++) {
        if (strcmp(*authors[i], user) == 0) {
            *authors[i] = nobody;
            store_notice_queue_save(fsm, chat, queue);
        }
    }
}

void store_notices_changing(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *post, const Mesh__Entry *change)
{
    if (fsm->level >= STORE_GROUP_LEVEL_V1) {
        withdraw_from_promoted(fsm, chat, post, change);
    }
    if (!chat->channel || !mesh_content_is_counted(post) || fsm->level < STORE_GROUP_LEVEL_OPERATIONS) {
        return;
    }
    if (post->mention_all && !change->mention_all) {
        withdraw_announcement(fsm, chat, post);
    }
    const char *quoted = quoted_author(fsm, chat, post);
    for (size_t i = 0; i < post->n_mentions; i++) {
        if (!lists(change, post->mentions[i]) && strcmp(post->mentions[i], quoted) != 0) {
            withdraw(fsm, chat, post, post->mentions[i]);
        }
    }
    if (change->kind == MESH__ENTRY_KIND__ENTRY_DELETED && mesh_qid_valid(quoted)) {
        withdraw(fsm, chat, post, quoted);
    }
    if (change->kind == MESH__ENTRY_KIND__ENTRY_DELETED) {
        store_notices_removed(fsm, chat, change->ref_count);
    }
}

/* ---- requests of subscribers ---- */

static void advance(store_fsm *fsm, const store_chat *chat, Store__SubscriberRow *row, uint64_t seq)
{
    uint64_t count;
    if (seq <= row->read_seq) {
        return;
    }
    row->read_seq = seq;
    mesh_err err = store_entry_read_count(fsm, fsm->arena, chat, seq, &count);
    if (err == MESH_OK) {
        row->read_count = mesh_max(row->read_count, count);
    } else if (err == MESH_NOT_FOUND) {
        store_entry_log_missing(fsm, chat->id, seq);
    } else {
        fsm->error = MESH_CORRUPT;
    }
}

static void update(store_fsm *fsm, const store_chat *chat, const char *user, Store__SubscriberRow *row)
{
    channel c = open_channel(fsm, chat);
    notify_or_wait(&c, user, row);
    close_channel(&c);
}

void store_notices_read(store_fsm *fsm, const store_chat *chat, const Mesh__Read *read)
{
    Store__SubscriberRow *row = store_subscriber_get(fsm, fsm->arena, chat, read->user);
    if (row == NULL) {
        return;
    }
    advance(fsm, chat, row, read->seq);
    row->known = mesh_max(row->known, mesh_min(read->known, chat->head_seq));
    /* Send the read position to the user's devices even if it is unchanged, because that also clears a "marked as
     * unread" flag. */
    if (read->seq == row->read_seq) {
        send_read_position(fsm, chat, read->user, row, read->seen);
    }
    update(fsm, chat, read->user, row);
}

void store_notices_from_user(store_fsm *fsm, const Mesh__Marks *marks)
{
    store_chat *chat;
    if ((marks->named == 0 && marks->read_seq == 0) || store_chats_get(fsm->chats, marks->to, &chat) != MESH_OK) {
        return;
    }
    Store__SubscriberRow *row = store_subscriber_get(fsm, fsm->arena, chat, marks->user);
    if (row != NULL && marks->named > row->name_version) {
        row->name = marks->name;
        row->alias = (char *)(uintptr_t) "";
        row->name_version = marks->named;
        store_subscriber_save(fsm, chat, marks->user, row);
    }
    if (row != NULL && marks->read_seq > 0) {
        /* The user has marked all chats as read. The user's shard knows this channel only up to the last notice that it
         * received, so marks->read_seq may be too low. Mark the channel as read up to its head instead, unless the head
         * was posted after the user's request. */
        bool to_head = chat->head_ts <= marks->read_ms;
        advance(fsm, chat, row, to_head ? chat->head_seq : mesh_min(marks->read_seq, chat->head_seq));
        send_read_position(fsm, chat, marks->user, row, false);
        update(fsm, chat, marks->user, row);
    }
}

/* `rest` has the posts that remain if the subscriber has blocked this author too. */
static void send_earlier_post(const channel *c, const char *user, Store__SubscriberRow *row, store_earlier_post post,
                              Mesh__EarlierPosts rest)
{
    if (row->known < c->queue->post_seq) { /* this notice also covers the posts since the silent one */
        rest.last_announcement_seq = c->queue->post_seq;
        rest.last_post_seq = rest.last_post_seq != 0 ? c->queue->post_seq : 0;
    }
    c->queue->roster_version++; /* otherwise the inbox would drop the notice as a duplicate of the silent one */
    Mesh__ChannelNotice notice = describe(c, MESH__NOTICE_REASON__NOTICE_NEWS);
    if (post.is_announcement) {
        notice.reason = MESH__NOTICE_REASON__NOTICE_MENTION;
        notice.mention_seq = post.seq;
        notice.announcement = true;
    } else {
        notice.post_seq = post.seq;
    }
    queue_notice(c, user, row, &notice, post.author, &rest);
    row->earlier_seq = post.seq;
    store_subscriber_save(c->fsm, c->chat, user, row);
    store_notice_queue_save(c->fsm, c->chat, c->queue);
}

/* Replaces a silent notice with one of another author's post. Returns false if there is no such post. */
static bool replace_notice(store_fsm *fsm, const store_chat *chat, const Mesh__Marks *reply, Store__SubscriberRow *row)
{
    const channel c = open_channel(fsm, chat);
    Mesh__EarlierPosts range = *reply->earlier_posts;
    range.after_seq = mesh_max(range.after_seq, mesh_max(row->read_seq, chat->expired_seq));
    range.last_post_seq = mesh_min(range.last_post_seq, chat->head_seq);
    const store_earlier_post post = store_earlier_posts_find(fsm, chat, reply, unread_announcements(&c, row), &range);
    if (post.seq == 0 && store_earlier_posts_is_empty(&range)) {
        return false;
    }
    if (post.seq == 0) {
        Mesh__Marks rest = *reply;
        rest.earlier_posts = &range;
        store_chain_queue(fsm, &rest);
    } else if (post.seq != row->earlier_seq) { /* the reply can arrive twice */
        send_earlier_post(&c, reply->user, row, post, range);
    }
    return true;
}

void store_notices_resume(store_fsm *fsm, const Mesh__Marks *marks)
{
    store_chat *chat;
    const mesh_err err = store_chats_get(fsm->chats, marks->to, &chat);
    if (err != MESH_OK) {
        fsm->error = err == MESH_NOT_FOUND ? fsm->error : MESH_CORRUPT;
        return;
    }
    Store__SubscriberRow *row = chat->deleted ? NULL : store_subscriber_get(fsm, fsm->arena, chat, marks->user);
    if (row == NULL || (marks->earlier_posts != NULL && replace_notice(fsm, chat, marks, row))) {
        return;
    }
    if (row->queue_number == 0) {
        update(fsm, chat, marks->user, row);
    }
}

void store_notices_recounted(store_fsm *fsm, const store_chat *chat, const char *user, uint64_t position)
{
    Store__SubscriberRow *row =
        fsm->level >= STORE_GROUP_LEVEL_V1 && !chat->deleted ? store_subscriber_get(fsm, fsm->arena, chat, user) : NULL;
    if (row != NULL && position > row->read_count) {
        channel c = open_channel(fsm, chat);
        row->read_count = mesh_min(position, chat->head_count);
        store_subscriber_save(fsm, chat, user, row);
        resume_notices(&c, user, row);
        close_channel(&c);
    }
}

void store_notices_apply_chat_notify(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__ChatNotify *request = msg->chat_notify;
    store_chat *chat;
    mesh_err err = store_chats_get(fsm->chats, request->chat, &chat);
    Store__SubscriberRow *row = err == MESH_OK ? store_subscriber_get(fsm, fsm->arena, chat, request->user) : NULL;
    if (err != MESH_OK && err != MESH_NOT_FOUND) {
        store_entry_respond_corrupt(fsm, fsm->arena, answer);
    } else if (row == NULL) {
        bool member = err == MESH_OK && store_chat_member(chat, request->user) != NULL;
        store_entry_respond_fault(fsm->arena, answer, member ? FAULT_DENIED : FAULT_NOT_FOUND);
    } else if (store_notice_budget_spent(fsm)) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_BUSY);
    } else {
        row->notify = request->notify;
        update(fsm, chat, request->user, row);
        store_entry_respond_done(fsm->arena, answer);
    }
}

/* ---- the pass ---- */

/* Removes the deleted and expired posts from the subscriber's unread count. This creates no inbox entry, so it neither
 * triggers a push notification nor moves the channel in the chat list. */
static void send_recount(const channel *c, const char *user, const Store__SubscriberRow *row)
{
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = (char *)(uintptr_t)user;
    marks.chat = c->chat->id;
    marks.read_count = row->read_count;
    store_deleted_index_attach_removed(c->fsm, c->chat, &marks);
    if (marks.read_count == row->read_count) {
        /* The read position has not moved, so leave it out of the notice. */
        marks.read_count = 0;
    }
    if (marks.read_count > 0 || marks.recount_seq > 0) {
        store_notice_send(c->fsm, &marks);
    }
}

/* Repeats the subscription, and the last correction of the unread count, for an inbox that may have lost them. */
static void restate(const channel *c, const char *user, Store__SubscriberRow *row)
{
    Mesh__ChannelNotice notice = describe(c, MESH__NOTICE_REASON__NOTICE_ROSTER);
    send_notice(c, user, row, &notice);
    send_recount(c, user, row);
}

void store_notices_restate(store_fsm *fsm, const store_chat *chat, const char *user, Store__SubscriberRow *row)
{
    channel c = open_channel(fsm, chat);
    restate(&c, user, row);
    notify_or_wait(&c, user, row);
    close_channel(&c);
}

static bool is_skipped(const channel *c, const char *user)
{
    size_t i = 0;
    while (i < c->pass->n_skipped && strcmp(c->pass->skipped[i], user) != 0) {
        i++;
    }
    return i < c->pass->n_skipped;
}

static Store__SubscriberRow *visit(const channel *c, const char *user)
{
    return is_skipped(c, user) ? NULL : store_subscriber_get(c->fsm, c->fsm->arena, c->chat, user);
}

static void scan_step(const channel *c, size_t limit)
{
    char *users[STORE_NOTICES_STEP_MAX];
    Store__NoticeQueueRow *queue = c->queue;
    size_t n = store_subscriber_list(c->fsm, c->fsm->arena, c->chat, queue->scan_after, users, limit);
    for (size_t i = 0; i < n; i++) {
        Store__SubscriberRow *row = visit(c, users[i]);
        if (row != NULL && queue->scan_roster) {
            restate(c, users[i], row);
        }
        if (row != NULL) {
            notify_or_wait(c, users[i], row);
        }
    }
    queue->scan = n == limit;
    queue->scan_roster = queue->scan_roster && queue->scan;
    queue->scan_after = queue->scan ? users[n - 1] : (char *)(uintptr_t) "";
}

/* Takes up to `limit` subscribers from the queue and notifies them of the last post. A subscriber who already knows of
 * that post is still waiting for a new one, and so goes back into the queue. */
static void queue_step(const channel *c, size_t limit)
{
    Store__NoticeQueueRow *queue = c->queue;
    for (size_t i = 0; i < limit && queue->taken < queue->pass_end; i++) {
        const char *user = store_notice_queue_next(c->fsm, c->chat, queue);
        Store__SubscriberRow *row = user != NULL ? visit(c, user) : NULL;
        if (user != NULL && is_skipped(c, user)) {
            store_notice_queue_postpone(c->fsm, c->chat, queue, user);
        } else if (row != NULL) {
            if (c->fsm->level >= STORE_GROUP_LEVEL_V2) {
                row->queue_number = queue->taken; /* it is outdated if the subscriber was postponed */
            }
            store_notice_queue_remove(c->fsm, c->chat, row);
            notify_or_wait(c, user, row);
        }
    }
}

/* Returns true if the subscriber's last notice lacks a change of the channel's description or its announcements. A
 * removed announcement does not matter to a subscriber who has read everything that the last notice covered. */
static bool is_outdated(const channel *c, const Store__SubscriberRow *row)
{
    return row->updated_seq < c->queue->described_seq || new_announcement(c, row) > 0 ||
           (row->updated_seq < c->queue->announced_seq && row->read_seq < row->updated_seq);
}

static void update_subscriber(const channel *c, const char *user, Store__SubscriberRow *row)
{
    if (row->queue_number != 0 && is_outdated(c, row)) {
        /* A roster notice would cover a new post without the push notification that the subscriber is waiting for. */
        notify_or_wait(c, user, row);
    }
    if (is_outdated(c, row)) {
        Mesh__ChannelNotice notice = describe_for(c, row, MESH__NOTICE_REASON__NOTICE_ROSTER);
        notice.details_only = !notice.announcement && c->fsm->level >= STORE_GROUP_LEVEL_V1_3;
        send_notice(c, user, row, &notice);
        store_subscriber_save(c->fsm, c->chat, user, row);
    }
}

static void correction_step(channel *c, size_t limit)
{
    char *users[STORE_NOTICES_STEP_MAX];
    Store__NoticeQueueRow *queue = c->queue;
    size_t n = store_subscriber_list(c->fsm, c->fsm->arena, c->chat, queue->recount_after, users, limit);
    for (size_t i = 0; i < n; i++) {
        Store__SubscriberRow *row = visit(c, users[i]);
        if (row != NULL && queue->updating) {
            update_subscriber(c, users[i], row);
        }
        if (row != NULL && row->read_count < queue->recount_upto) {
            send_recount(c, users[i], row);
            resume_notices(c, users[i], row);
        }
    }
    queue->recount_upto = n == limit ? queue->recount_upto : 0;
    queue->updating = queue->updating && n == limit;
    queue->recount_after = n == limit ? users[n - 1] : (char *)(uintptr_t) "";
}

/* Returns true if a new round of notifications (a pass) may start. Normally the leader keeps passes apart by waiting
 * before it submits a ChannelPass message. While unread counts are being corrected, it submits those messages
 * continuously, so this function must check the interval itself. */
static bool may_start_pass(const channel *c)
{
    const Store__NoticeQueueRow *queue = c->queue;
    if (queue->taken != queue->pass_end) {
        return false;
    }
    if (!store_notice_queue_visits(queue)) {
        return store_notice_queue_is_due(queue);
    }
    return queue->post_seq > queue->pass_seq && c->fsm->stamp >= queue->pass_ms + STORE_NOTICE_PASS_EVERY_MS;
}

/* Notifies the next batch of queued subscribers of new posts. Also corrects a batch of subscribers if posts were
 * removed, or if the channel's description or announcements have changed. A round of corrections starts with a new pass
 * through the queue, unless the previous round is still running.
 *
 * Notifications have priority, so corrections slow down while notifications are being sent. They do not stop
 * altogether: a large, busy channel always has notifications to send, and its counts would never be corrected. */
static void pass_step(channel *c, size_t limit)
{
    Store__NoticeQueueRow *queue = c->queue;
    if (may_start_pass(c)) {
        queue->pass_end = queue->post_seq > queue->pass_seq ? queue->added : queue->pass_end;
        queue->pass_seq = queue->post_seq;
        queue->pass_ms = c->fsm->stamp;
        if (!store_notice_queue_visits(queue)) {
            queue->recount_upto = queue->removed_count;
            queue->updating = queue->update_due;
            queue->removed_count = 0;
            queue->update_due = false;
        }
    }
    bool notifies = queue->taken < queue->pass_end;
    queue_step(c, limit);
    if (store_notice_queue_visits(queue)) {
        correction_step(c, notifies ? (limit + NOTICES_PER_RECOUNT - 1) / NOTICES_PER_RECOUNT : limit);
    }
}

void store_notices_apply_pass(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    (void)answer;
    store_chat *chat;
    mesh_err err = store_chats_get(fsm->chats, msg->channel_pass->chat, &chat);
    if (err == MESH_NOT_FOUND) { /* the chat was lost when a damaged database was salvaged */
        store_key key;
        store_key_pass(&key, fsm->slot, msg->channel_pass->chat);
        store_rows_remove(fsm->rows, &key);
    } else if (err != MESH_OK) {
        fsm->error = MESH_CORRUPT;
    } else if (!store_notice_budget_spent(fsm)) {
        /* Notify more subscribers only if the current Raft log entry has not reached its limit on notices. Otherwise
         * the work stays due, and the leader submits another ChannelPass message. */
        channel c = open_channel(fsm, chat);
        c.pass = msg->channel_pass;
        if (c.queue->scan) {
            scan_step(&c, msg->channel_pass->limit);
        } else {
            pass_step(&c, msg->channel_pass->limit);
        }
        store_notice_queue_schedule(fsm, chat, c.queue);
        close_channel(&c);
    }
}
