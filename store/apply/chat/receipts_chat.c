/* Tracks the delivery and read positions of a chat's members, and sends receipts to the authors of messages when the
 * lowest position among the members advances. */
#include "store/apply/chat/receipts_chat.h"

#include "mesh/version.h"
#include "store/apply/notice/notice.h"
#include "store/apply/webhooks/webhook_queue.h"

#include "mesh/base/num.h"
#include "store/apply/access/invite_rows.h"
#include "store/apply/channel/notices.h"
#include "store/apply/channel/subscriber.h"
#include "store/apply/chat/direct_chat.h"
#include "store/apply/chat/members/succession.h"
#include "store/apply/chat/settings/epoch.h"
#include "store/apply/common/deleted_index.h"
#include "store/apply/common/entry.h"

#define NONE UINT64_MAX
#define UNREPORTED_WORK_MAX (4 * STORE_WORK_NOTICE) /* not worth a report, which is itself a notice */

/* ---- lowest positions ---- */

/* Returns true if the member sends no receipts, either because the membership has ended or because the chat is an
 * unanswered message request. */
static bool is_silent(const store_member *member)
{
    return member == NULL || !store_member_present(member) || member->request % 2 == 1;
}

/* A message counts as delivered or read once all other members have received or read it. Returns true if that rule does
 * not wait for this member: a member who sends no receipts, or a bot in a group. A bot still gets receipts for its own
 * messages. */
static bool is_ignored(const store_chat *chat, const store_member *member)
{
    return is_silent(member) || (chat->lowest_ignores_apps && !store_chat_counts_member(chat, member));
}

/* Returns the member's delivery position, or NONE if the member is not counted. */
static uint64_t delivered_of(const store_chat *chat, const store_member *member)
{
    if (is_ignored(chat, member)) {
        return NONE;
    }
    uint64_t before = member->spans[member->n_spans - 1].from - 1; /* entries from before joining count as delivered */
    return mesh_max(mesh_max(member->delivered_seq, member->read_seq), before);
}

static uint64_t read_of(const store_chat *chat, const store_member *member)
{
    if (is_ignored(chat, member) || member->hide % 2 == 1) {
        return NONE;
    }
    return mesh_max(member->read_seq, member->spans[member->n_spans - 1].from - 1);
}

static void lowest_add(store_lowest *l, uint64_t value)
{
    if (value == NONE) {
        return;
    }
    if (value < l->first) {
        l->second = l->first;
        l->n_second = l->n_first;
        l->first = value;
        l->n_first = 1;
    } else if (value == l->first) {
        l->n_first++;
    } else if (value < l->second) {
        l->second = value;
        l->n_second = 1;
    } else if (value == l->second) {
        l->n_second++;
    }
}

/* Each member has received or read the chat up to some seq, and `l` caches the two lowest of these seqs. Updates the
 * cache after one member has moved from seq `from` to `to`. Returns false if that member was the last one at a cached
 * seq. The caller must then recompute the cache from all members. */
static bool lowest_move(store_lowest *l, uint64_t from, uint64_t to)
{
    if (from == to) {
        return true;
    }
    lowest_add(l, to);
    if (from == l->first) {
        return --l->n_first > 0;
    }
    return from == NONE || from != l->second || --l->n_second > 0;
}

static void count_members(store_chat *chat)
{
    if (chat->lowest_known) {
        return;
    }
    chat->delivered = chat->read = (store_lowest){ .first = NONE, .second = NONE };
    for (size_t i = 0; i < chat->n_members; i++) {
        lowest_add(&chat->delivered, delivered_of(chat, chat->members[i]));
        lowest_add(&chat->read, read_of(chat, chat->members[i]));
    }
    chat->lowest_known = true;
}

/* Returns the seq up to which all other members have received or read the chat. `own` is the seq of the member to leave
 * out. */
static uint64_t others(const store_lowest *l, uint64_t own)
{
    return own == l->first && l->n_first == 1 ? l->second : l->first;
}

/* ---- notifying authors ---- */

/* A range of seqs, (above, upto], whose authors may need to be sent new receipts. */
typedef struct rise {
    uint64_t above, upto;
} rise;

static bool rose(uint64_t before, uint64_t after)
{
    return after != NONE && (before == NONE || after > before);
}

static void widen(rise *r, uint64_t before, uint64_t after)
{
    if (rose(before, after)) {
        before = before == NONE ? 0 : before;
        r->above = before < r->above ? before : r->above;
        r->upto = mesh_max(after, r->upto);
    }
}

/* Widens `r` to include the messages whose receipts changed when one member advanced from seq `from` to `to`.
 *
 * An author's receipt is the lowest seq that the other members have reached. If three members are at 3, 5 and 9, the
 * member at 3 sees 5, and the other two see 3. The two lowest seqs thus determine every receipt. `before` holds their
 * old values, and `after` their new ones. The receipt of the member who advanced cannot change, so it is not
 * checked. */
static void find_rise(rise *r, const store_lowest *before, const store_lowest *after, uint64_t from, uint64_t to)
{
    widen(r, before->first, after->first);
    if (before->n_first == 1 && before->first != from) {
        widen(r, before->second, others(after, before->first));
    }
    if (after->n_first == 1 && after->first != to) {
        widen(r, others(before, after->first), after->second);
    }
}

/* Lists the gaps in the peer's membership that the receipts have passed. A block that still holds is never listed. */
static void attach_missed(store_fsm *fsm, const store_chat *chat, const store_member *author, Mesh__Marks *marks)
{
    if (chat->kind != MESH__CHAT_KIND__CHAT_DIRECT || chat->n_members != 2 || fsm->level < STORE_GROUP_LEVEL_V1_1) {
        return;
    }
    const store_member *peer = chat->members[chat->members[0] == author ? 1 : 0];
    marks->others_missed = mesh_arena_alloc(fsm->arena, sizeof(uint64_t[2]) * peer->n_spans);
    for (unsigned i = 0; i < peer->n_spans; i++) {
        uint64_t first = mesh_max(i > 0 ? peer->spans[i - 1].to : 0, chat->deleted_seq) + 1;
        if (first < peer->spans[i].from && first <= mesh_max(marks->others_delivered_seq, marks->others_read_seq)) {
            marks->others_missed[marks->n_others_missed++] = first;
            marks->others_missed[marks->n_others_missed++] = peer->spans[i].from - 1;
        }
    }
}

static void notify_author(store_fsm *fsm, const store_chat *chat, const store_receipts_change *change,
                          const store_member *author)
{
    uint64_t delivered = delivered_of(chat, author), read = read_of(chat, author);
    Mesh__Marks marks = MESH__MARKS__INIT;
    /* An author with an unanswered message request sends no receipts but must get them, because they are sent once. */
    bool receives = fsm->level >= STORE_GROUP_LEVEL_V1 ? store_member_present(author) : !is_silent(author);
    if (author == change->member || !receives) {
        return;
    }
    uint64_t after = others(&chat->delivered, delivered);
    marks.others_delivered_seq = rose(others(&change->delivered, delivered), after) ? after : 0;
    after = others(&chat->read, read);
    marks.others_read_seq = rose(others(&change->read, read), after) ? after : 0;
    if (marks.others_delivered_seq != 0 || marks.others_read_seq != 0) {
        marks.to = (char *)(uintptr_t)author->user;
        marks.chat = chat->id;
        attach_missed(fsm, chat, author, &marks);
        store_notice_send(fsm, &marks);
    }
}

/* Returns the author of message seq, and adds the size of its text to *bytes. Returns NULL if the entry is not a
 * member's message, or is unreadable. */
static const store_member *author_of(store_fsm *fsm, const store_chat *chat, uint64_t seq, size_t *bytes)
{
    Mesh__Entry *entry;
    mesh_arena_reset(fsm->row_arena);
    fsm->entry.notice_work++;
    mesh_err err =
        store_entry_read_unresolved(fsm, fsm->row_arena, chat->slot, chat->id, seq, STORE_ON_COLD_SKIP, &entry);
    if (err != MESH_OK && err != MESH_NOT_FOUND) {
        fsm->error = MESH_CORRUPT;
    }
    *bytes += err == MESH_OK ? entry->body.len : 0;
    return err == MESH_OK && entry->kind == MESH__ENTRY_KIND__ENTRY_TEXT ? store_chat_member(chat, entry->sender)
                                                                         : NULL;
}

/* Returns false if it stops early because the messages are too long or cold. Counts their text in *bytes. */
static bool notify_authors(store_fsm *fsm, const store_chat *chat, const store_receipts_change *change, const rise *r,
                           size_t *bytes)
{
    const store_member *notified[STORE_RECEIPTS_AUTHORS];
    uint64_t misses = fsm->cold_misses;
    size_t n = 0;
    /* A receipt from one of two members concerns only the other, who has usually written the newest message. The older
     * ones may be on the disk. */
    const bool is_pair = change->member != NULL && chat->n_members == 2 && fsm->level >= STORE_GROUP_LEVEL_V2;
    for (uint64_t step = 0; step < r->upto - r->above && fsm->error == MESH_OK; step++) {
        const uint64_t seq = is_pair ? r->upto - step : r->above + 1 + step;
        if (*bytes > STORE_RECEIPTS_BYTES && fsm->level >= STORE_GROUP_LEVEL_V1) {
            return false;
        }
        const store_member *author = author_of(fsm, chat, seq, bytes);
        if (fsm->cold_misses != misses) {
            return false;
        }
        size_t i = 0;
        while (i < n && notified[i] != author) {
            i++;
        }
        if (i == n && author != NULL) {
            notified[n++] = author;
            notify_author(fsm, chat, change, author);
            if (is_pair && author != change->member) {
                break;
            }
        }
    }
    return true;
}

/* ---- changes ---- */

void store_receipts_chat_begin(const store_fsm *fsm, store_chat *chat, const store_member *member,
                               store_receipts_change *change)
{
    bool ignores_apps = fsm->level >= STORE_GROUP_LEVEL_CHANNELS;
    chat->lowest_known = chat->lowest_known && chat->lowest_ignores_apps == ignores_apps;
    chat->lowest_ignores_apps = ignores_apps;
    count_members(chat);
    change->delivered = chat->delivered;
    change->read = chat->read;
    change->member = member;
    change->member_delivered = delivered_of(chat, member);
    change->member_read = read_of(chat, member);
}

/* Returns the bytes of text that it read. */
static size_t end_change(store_fsm *fsm, store_chat *chat, const store_receipts_change *change)
{
    size_t bytes = 0;
    rise r = { .above = NONE };
    uint64_t delivered = delivered_of(chat, change->member), read = read_of(chat, change->member);
    chat->lowest_known = chat->lowest_known && lowest_move(&chat->delivered, change->member_delivered, delivered) &&
                         lowest_move(&chat->read, change->member_read, read);
    count_members(chat);
    find_rise(&r, &change->delivered, &chat->delivered, change->member_delivered, delivered);
    find_rise(&r, &change->read, &chat->read, change->member_read, read);
    if (r.upto <= r.above || chat->member_count < 2) {
        return 0;
    }
    if (r.upto - r.above <= STORE_RECEIPTS_AUTHORS && notify_authors(fsm, chat, change, &r, &bytes)) {
        return bytes;
    }
    for (size_t i = 0; i < chat->n_members; i++) {
        notify_author(fsm, chat, change, chat->members[i]);
    }
    return bytes;
}

void store_receipts_chat_end(store_fsm *fsm, store_chat *chat, const store_receipts_change *change)
{
    (void)end_change(fsm, chat, change);
}

/* Sends a new member the initial read position, so that earlier messages are not unread. A returning member also gets
 * the receipts for their own earlier messages. */
static void welcome(store_fsm *fsm, const store_chat *chat, const store_member *member)
{
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = (char *)(uintptr_t)member->user;
    marks.chat = chat->id;
    marks.read_seq = member->read_seq;
    marks.read_count = member->read_count;
    if (member->n_spans > 1) {
        uint64_t delivered = others(&chat->delivered, delivered_of(chat, member));
        uint64_t read = others(&chat->read, read_of(chat, member));
        marks.others_delivered_seq = delivered != NONE ? delivered : 0;
        marks.others_read_seq = read != NONE ? read : 0;
        attach_missed(fsm, chat, member, &marks);
    }
    /* The new member may have been a subscriber of this channel until now, with an unread count that still includes
     * deleted or expired posts. The user's shard needs the number of those posts, so include it in `marks`. */
    store_deleted_index_attach_removed(fsm, chat, &marks);
    if (marks.read_count > 0 || marks.recount_seq > 0 || member->n_spans > 1) {
        store_notice_send(fsm, &marks);
    }
}

void store_receipts_chat_members_changed(store_fsm *fsm, store_chat *chat, const store_receipts_change *change,
                                         char *const *users, size_t n)
{
    store_receipts_chat_end(fsm, chat, change);
    for (size_t i = 0; i < n; i++) {
        const store_member *member = store_chat_member(chat, users[i]);
        if (member != NULL && store_member_present(member)) {
            welcome(fsm, chat, member);
        }
    }
}

void store_receipts_chat_notify_member(store_fsm *fsm, const store_chat *chat, const store_member *member, bool seen)
{
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = (char *)(uintptr_t)member->user;
    marks.chat = chat->id;
    marks.read_seq = member->read_seq;
    marks.read_count = member->read_count;
    marks.read_ms = fsm->stamp;
    marks.seen = seen;
    store_notice_send(fsm, &marks);
}

void store_receipts_chat_expired(store_fsm *fsm, const store_chat *chat)
{
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.chat = chat->id;
    store_deleted_index_skip_expired(chat, &marks);
    for (size_t i = 0; i < chat->n_members; i++) {
        const store_member *member = chat->members[i];
        if (store_member_present(member) && member->read_count < chat->expired_count) {
            marks.to = (char *)(uintptr_t)member->user;
            store_notice_send(fsm, &marks);
        }
    }
}

mesh_err store_receipts_chat_read(store_fsm *fsm, store_chat *chat, store_member *member, uint64_t seq,
                                  bool notify_authors)
{
    uint64_t count;
    store_receipts_change change;
    mesh_err err = store_entry_read_count(fsm, fsm->arena, chat, seq, &count);
    if (err != MESH_OK && err != MESH_NOT_FOUND) {
        return err;
    }
    if (notify_authors) {
        store_receipts_chat_begin(fsm, chat, member, &change);
    }
    member->read_seq = seq;
    if (err == MESH_NOT_FOUND) { /* the entry is missing, so read_count cannot be derived from it */
        store_entry_log_missing(fsm, chat->id, seq);
    } else if (count > member->read_count) {
        member->read_count = count;
    }
    store_chat_save_member(chat, member, fsm->rows);
    if (notify_authors && member->hide % 2 == 0) {
        store_webhook_queue_event(fsm, chat, MESH__HOOK_KIND__HOOK_READ, member->user, seq, NULL);
    }
    if (notify_authors) {
        store_receipts_chat_end(fsm, chat, &change);
    } else {
        chat->lowest_known = false;
    }
    return MESH_OK;
}

/* ---- notices from the user's shard ---- */

static void apply_delivered(store_fsm *fsm, store_chat *chat, store_member *member, uint64_t seq)
{
    store_receipts_change change;
    if (seq > mesh_max(member->delivered_seq, member->read_seq) && !store_direct_chat_is_away(chat, member)) {
        store_receipts_chat_begin(fsm, chat, member, &change);
        member->delivered_seq = seq;
        store_chat_save_member(chat, member, fsm->rows);
        store_receipts_chat_end(fsm, chat, &change);
    }
}

/* Asks the user's shard, which admits changes of `hide_read`, to charge for work on this shard. Danger: the notice is
 * replicated, so `units` must not come from store_fsm_work. */
static void report_work(store_fsm *fsm, const store_chat *chat, const store_member *member, uint64_t units)
{
    if (fsm->level >= STORE_GROUP_LEVEL_V1 && units > UNREPORTED_WORK_MAX && !store_fsm_owns_id(fsm, member->user)) {
        Mesh__Marks marks = MESH__MARKS__INIT;
        marks.to = (char *)(uintptr_t)member->user;
        marks.chat = chat->id;
        marks.work = (uint32_t)units;
        store_notice_send(fsm, &marks);
    }
}

static void apply_hide(store_fsm *fsm, store_chat *chat, store_member *member, uint64_t hide)
{
    store_receipts_change change;
    if (hide > member->hide) {
        store_receipts_chat_begin(fsm, chat, member, &change);
        member->hide = hide;
        store_chat_save_member(chat, member, fsm->rows);
        size_t steps = fsm->entry.notice_work, queued = fsm->entry.n_notices;
        uint64_t units = end_change(fsm, chat, &change) / STORE_WORK_BYTES;
        units += (fsm->entry.notice_work - steps) * STORE_WORK_LOOKUP;
        units += (fsm->entry.n_notices - queued) * STORE_WORK_NOTICE;
        report_work(fsm, chat, member, units);
    }
}

void store_receipts_chat_recount(store_fsm *fsm, const Mesh__Marks *ask)
{
    store_chat *chat;
    mesh_err err = store_chats_get(fsm->chats, ask->to, &chat);
    fsm->error = err == MESH_OK || err == MESH_NOT_FOUND ? fsm->error : MESH_CORRUPT;
    if (err != MESH_OK || chat->head_seq < ask->recount_seq) {
        /* This shard was restored from a backup, so the chat is missing or lacks entries that the user's shard has
         * already seen. Do not respond: the user's shard would reject the count of deleted messages as outdated. */
        return;
    }
    const store_member *member = store_subscriber_lookup(fsm, fsm->arena, chat, ask->user);
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = ask->user;
    marks.chat = chat->id;
    marks.recount_seq = chat->head_seq;
    marks.recount_from = ask->recount_from;
    if (member != NULL && store_member_present(member)) {
        marks.recount_deleted = store_deleted_index_after(fsm, fsm->arena, chat, ask->user, ask->recount_from);
    }
    store_notice_send(fsm, &marks);
    store_notices_recounted(fsm, chat, ask->user, ask->recount_from);
}

void store_receipts_chat_apply(store_fsm *fsm, const Mesh__Marks *marks)
{
    store_chat *chat;
    mesh_err err = store_chats_get(fsm->chats, marks->to, &chat);
    if (err != MESH_OK && err != MESH_NOT_FOUND) {
        fsm->error = MESH_CORRUPT;
        return;
    }
    store_direct_chat_apply_notice(fsm, err == MESH_OK ? chat : NULL, marks);
    store_member *member = err == MESH_OK ? store_chat_member(chat, marks->user) : NULL;
    if (member == NULL) {
        /* The user has no receipts to update. For example, a direct chat may not exist yet, or this shard was restored
         * from a backup made before the user joined. */
        return;
    }
    if (marks->keys_changed && chat->epoch != 0 && !chat->deleted && store_direct_chat_is_listed(chat, member)) {
        store_epoch_advance(fsm, chat);
        store_chat_save(chat, fsm->rows);
    }
    if (marks->banned) { /* only sent after finalize, so it also applies if this shard's level has yet to rise */
        store_invite_rows_revoke_all(fsm, chat, marks->user);
    }
    if (marks->guest_version > member->guest_version) {
        member->guest_version = marks->guest_version;
        store_chat_save_member(chat, member, fsm->rows);
    }
    if (marks->deleted_version > member->deleted_version) {
        if (fsm->level >= STORE_GROUP_LEVEL_V2_1 && member->deleted_version % 2 == 1) {
            store_invite_rows_prune(fsm, chat); /* a reactivation does not bring the user's links back */
        }
        member->deleted_version = marks->deleted_version;
        store_chat_save_member(chat, member, fsm->rows);
        store_succession_schedule(fsm, chat);
    }
    uint64_t end = store_member_end(member, chat->head_seq);
    if (marks->clears_history && mesh_min(marks->cleared_seq, end) > member->cleared_seq) { /* after a recovery */
        member->cleared_seq = mesh_min(marks->cleared_seq, end);
        store_chat_save_member(chat, member, fsm->rows);
    }
    apply_hide(fsm, chat, member, marks->hide);
    apply_delivered(fsm, chat, member, marks->delivered_seq < end ? marks->delivered_seq : end);
    uint64_t read = marks->read_seq < end ? marks->read_seq : end;
    if (read > member->read_seq) {
        err = store_receipts_chat_read(fsm, chat, member, read, true);
        fsm->error = err == MESH_OK ? fsm->error : MESH_CORRUPT;
    }
    if (read > 0) {
        store_receipts_chat_notify_member(fsm, chat, member, false);
    }
}
