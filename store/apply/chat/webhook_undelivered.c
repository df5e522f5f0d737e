/* Reports members who have not received a chat's messages in time, so that the application can reach them another way.
 * The webhook's `undelivered` setting gives the allowed delay. To start a check, store/webhooks/webhooks_undelivered.c
 * writes a HookMissed request to the Raft log.
 *
 * A message is overdue once it is older than the delay. The chat's STORE_WEBHOOK_QUEUE_DUE row points to the first
 * unchecked message. When that message becomes overdue, the check reports every member who lacks an overdue message. A
 * member is not reported again until one of their devices has caught up or they write. Each report is recorded in a
 * STORE_WEBHOOK_QUEUE_REPORTED row, so that a failover or restart does not repeat the event.
 *
 * With the setting `undelivered_threads`, a thread-only reply is awaited too, but only by the followers who have not
 * read it.
 *
 * A user who is banned from the tenant is not reported. Only the user's shard knows of the ban, so from level 14 on the
 * check sends it a notice. That shard returns the notice unless the user is banned, and the chat then queues the event.
 * From level 15 on, the same holds if the user has blocked the message's author
 * (store/apply/user/state/block_policy.h), and from level 17 on if the user's account is deleted.
 *
 * From level 16 on, a message that does not count gives way to the newest overdue one that does. The chat searches
 * backward to the first entry of the check (OverdueRange), after a notice from one of two sources:
 * - The user's shard has found that the author is blocked. Each further blocked author costs another round trip.
 * - The webhook's queue has dropped the event, because its message was deleted, hidden or cleared. */
#include "store/apply/chat/webhook_undelivered.h"

#include <string.h>

#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/chat/direct_chat.h"
#include "store/apply/chat/messages/followers.h"
#include "store/apply/chat/messages/visibility.h"
#include "store/apply/common/chain.h"
#include "store/apply/common/entry.h"
#include "store/apply/notice/notice.h"
#include "store/apply/tenant/tenant_rows.h"
#include "store/apply/user/account.h"
#include "store/apply/user/bans/user_ban.h"
#include "store/apply/user/state/block_policy.h"
#include "store/apply/webhooks/webhook_queue.h"

/* A check ends at this number of threads, because it loads the followers of each. Danger: this value affects how log
 * entries are applied. */
#define THREADS_MAX 100

/* The result of scanning a chat for overdue messages. A message is overdue once it is older than the delay in the
 * webhook's `undelivered` setting. */
typedef struct late {
    uint64_t last;          /* seq of the newest overdue message; 0 if none */
    const store_member *by; /* author of `last` */
    uint64_t last_others;   /* seq of the newest overdue message from an author other than `by`; 0 if none */
    Mesh__HookNews next;    /* where the next check starts; seq is 0 if nothing is left */
    /* The overdue thread-only replies, and the roots of their threads. */
    uint64_t replies[STORE_WEBHOOK_QUEUE_SCAN], threads[THREADS_MAX];
    size_t n_replies, n_threads;
} late;

typedef struct awaited {    /* what one check knows about one member */
    uint64_t wrote;         /* seq of the member's latest message; 0 if the check has found none */
    uint64_t reply, thread; /* the newest overdue reply that the member has not read, and its root; 0 if none */
} awaited;

/* `entry` is the reply `seq`, or the end of its stream. */
static mesh_err add_reply(store_fsm *fsm, const store_chat *chat, Mesh__Entry *entry, uint64_t seq, late *l)
{
    if (entry->ends_stream) {
        mesh_err err = store_entry_read_row(fsm, fsm->row_arena, chat->id, seq, STORE_ON_COLD_SKIP, &entry);
        if (err != MESH_OK) {
            return err == MESH_NOT_FOUND ? MESH_OK : err;
        }
    }
    size_t i = 0;
    while (i < l->n_threads && l->threads[i] != entry->thread) {
        i++;
    }
    if (i == l->n_threads) {
        l->threads[l->n_threads++] = entry->thread;
    }
    l->replies[l->n_replies++] = seq;
    return MESH_OK;
}

/* Scans the chat from seq onward and records the overdue messages in *l. Skips entries that retention has deleted. */
static mesh_err find_late(store_fsm *fsm, const store_chat *chat, const store_webhook *hook, uint64_t seq, late *l)
{
    size_t bytes = 0;
    seq = seq > chat->expired_seq ? seq : chat->expired_seq + 1;
    for (unsigned n = 0; seq <= chat->head_seq; seq++, n++) {
        Mesh__Entry *entry;
        mesh_arena_reset(fsm->row_arena);
        mesh_err err = store_entry_read(fsm, fsm->row_arena, chat->slot, chat->id, seq, STORE_ON_COLD_SKIP, &entry);
        if (err == MESH_NOT_FOUND) {
            continue;
        }
        if (err != MESH_OK) {
            return err;
        }
        if (n >= STORE_WEBHOOK_QUEUE_SCAN || bytes >= STORE_WEBHOOK_QUEUE_BYTES || l->n_threads == THREADS_MAX ||
            !store_webhook_queue_is_due(hook, entry->ts_ms, fsm->stamp)) {
            l->next.seq = seq;
            l->next.ts_ms = entry->ts_ms;
            return MESH_OK;
        }
        bytes += mesh_wire_size(entry);
        uint64_t message = store_webhook_queue_awaited(fsm, entry);
        const store_member *by = store_chat_member(chat, entry->sender);
        if (message > l->last) {
            l->last_others = l->by != by ? l->last : l->last_others;
            l->by = by;
            l->last = message;
        } else if (message > l->last_others && by != l->by) { /* a stream that ended after later messages */
            l->last_others = message;
        }
        uint64_t reply = store_webhook_queue_awaited_reply(hook, entry);
        err = reply != 0 ? add_reply(fsm, chat, entry, reply, l) : MESH_OK;
        if (err != MESH_OK) {
            return err;
        }
    }
    return MESH_OK;
}

/* Returns the seq up to which the member has received the chat's messages. Returns UINT64_MAX for members who never
 * cause an `undelivered` event. These are former members, users of API keys (who have no device), and members who have
 * not accepted the message request (who get no push notifications either). */
static uint64_t received_upto(const store_chat *chat, const store_member *member)
{
    if (!store_member_present(member) || member->request % 2 == 1 || member->app ||
        store_direct_chat_is_away(chat, member)) {
        return UINT64_MAX;
    }
    uint64_t before = member->spans[member->n_spans - 1].from - 1;
    uint64_t got = member->delivered_seq > member->read_seq ? member->delivered_seq : member->read_seq;
    return got > before ? got : before;
}

bool store_webhook_undelivered_is_resolved(const store_chat *chat, const Mesh__HookNews *news)
{
    const store_member *member = store_chat_member(chat, news->user);
    return member == NULL || received_upto(chat, member) >= news->seq;
}

/* Returns true if the reported message is a reply that is no longer unread. A user without a device receives nothing,
 * and reading a thread does not move the user's position in the chat. */
static bool is_read_in_thread(store_fsm *fsm, const store_chat *chat, const Mesh__HookNews *reported)
{
    store_followers_unread list[STORE_FOLLOWERS_MAX];
    if (reported->thread == 0) {
        return false;
    }
    size_t n = store_followers_list_unread(fsm, chat, reported->thread, &reported->seq, 1, list), i = 0;
    while (i < n && strcmp(list[i].user, reported->user) != 0) {
        i++;
    }
    return i == n;
}

static bool is_awaited(store_fsm *fsm, const store_chat *chat, const Mesh__HookNews *news)
{
    return !store_webhook_undelivered_is_resolved(chat, news) && !is_read_in_thread(fsm, chat, news);
}

static store_key reported_key(const store_chat *chat, const store_webhook *hook, const char *user)
{
    store_key key;
    store_key_webhook_update(&key, chat->slot, chat->id, hook->name, STORE_WEBHOOK_QUEUE_REPORTED, user, 0);
    return key;
}

/* Returns false if the user still lacks the message of an earlier event. */
static bool may_report(store_fsm *fsm, const store_chat *chat, const store_webhook *hook, const char *user)
{
    const store_key key = reported_key(chat, hook, user);
    Mesh__HookNews *reported;
    if (store_webhook_queue_row(fsm, &key, &reported) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return false;
    }
    return reported == NULL || !is_awaited(fsm, chat, reported);
}

/* `thread` is 0 unless the message `seq` is a thread-only reply. */
static Mesh__HookNews overdue(char *user, uint64_t seq, uint64_t thread)
{
    Mesh__HookNews news = MESH__HOOK_NEWS__INIT;
    news.user = user;
    news.seq = seq;
    news.thread = thread;
    return news;
}

static void queue_event(store_fsm *fsm, const store_chat *chat, const store_webhook *hook, Mesh__HookNews news)
{
    const store_key key = reported_key(chat, hook, news.user);
    store_rows_pack(fsm->rows, &key, &news, STORE_ROW_ENTRY);
    news.kind = MESH__HOOK_KIND__HOOK_UNDELIVERED;
    store_webhook_queue_put(fsm, chat, news);
}

static bool has_blocks(store_fsm *fsm, const char *id)
{
    store_user *user;
    if (store_users_get(fsm->users, id, &user) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return false;
    }
    return user->blocked_ever > 0;
}

/* Returns true if the user is banned or has deleted the account. The user must be on this shard. */
static bool is_unreachable(store_fsm *fsm, const char *id)
{
    if (store_user_ban_applies(fsm, id)) {
        return true;
    }
    store_user *user;
    bool is_deleted = false;
    if (fsm->level >= STORE_GROUP_LEVEL_V2_1 &&
        (store_users_get(fsm->users, id, &user) != MESH_OK ||
         store_account_is_deleted(fsm, fsm->arena, user, &is_deleted) != MESH_OK)) {
        fsm->error = MESH_CORRUPT;
    }
    return is_deleted;
}

/* Returns the author of the message if a block could apply to it, and otherwise "". */
static char *author_to_check(store_fsm *fsm, const store_chat *chat, const Mesh__HookNews *news)
{
    static char none[] = "";
    if (fsm->level < STORE_GROUP_LEVEL_V1_5 || chat->kind == MESH__CHAT_KIND__CHAT_DIRECT ||
        (store_fsm_owns_id(fsm, news->user) && !has_blocks(fsm, news->user))) {
        return none;
    }
    Mesh__Entry *message;
    mesh_arena_reset(fsm->row_arena);
    const mesh_err err = store_entry_read_row(fsm, fsm->row_arena, chat->id, news->seq, STORE_ON_COLD_SKIP, &message);
    fsm->error = err == MESH_OK || err == MESH_NOT_FOUND ? fsm->error : MESH_CORRUPT;
    return err == MESH_OK ? mesh_arena_strdup(fsm->arena, message->sender) : none;
}

/* `range` has the other entries that could cause the event. */
static void report_member(store_fsm *fsm, const store_chat *chat, const store_webhook *hook, Mesh__HookNews news,
                          Mesh__OverdueRange range)
{
    const bool keeps_range = fsm->level >= STORE_GROUP_LEVEL_V2;
    news.first_seq = keeps_range ? range.first_seq : 0;
    const bool checks_bans = fsm->level >= STORE_GROUP_LEVEL_V1_4;
    char *author = author_to_check(fsm, chat, &news);
    if (author[0] != '\0' || (checks_bans && !store_fsm_owns_id(fsm, news.user))) {
        Mesh__Marks question = MESH__MARKS__INIT;
        question.to = news.user;
        question.chat = chat->id;
        question.undelivered_seq = news.seq;
        question.undelivered_thread = news.thread;
        question.author = author;
        question.overdue = keeps_range ? &range : NULL;
        store_notice_enqueue(fsm, &question);
    } else if (!checks_bans || !is_unreachable(fsm, news.user)) {
        queue_event(fsm, chat, hook, news);
    }
}

/* ---- the search for another message ---- */

/* Sets *news_p if the entry completes a message that the member awaits, and can still see. */
static mesh_err check_entry(store_fsm *fsm, const store_chat *chat, const store_webhook *hook, char *user,
                            Mesh__Entry *entry, Mesh__HookNews *news_p)
{
    const uint64_t reply = store_webhook_queue_awaited_reply(hook, entry);
    const uint64_t seq = reply != 0 ? reply : store_webhook_queue_awaited(fsm, entry);
    if (seq == 0) {
        return MESH_OK;
    }
    bool is_withdrawn = false;
    mesh_err err =
        store_visibility_is_withdrawn(fsm, fsm->row_arena, chat, store_chat_member(chat, user), seq, &is_withdrawn);
    if (err == MESH_OK && reply != 0 && entry->ends_stream) {
        err = store_entry_read_row(fsm, fsm->row_arena, chat->id, seq, STORE_ON_COLD_SKIP, &entry);
    }
    if (err != MESH_OK || is_withdrawn) {
        return err;
    }
    const Mesh__HookNews news = overdue(user, seq, reply != 0 ? entry->thread : 0);
    if (reply != 0) {
        fsm->entry.notice_work += STORE_FOLLOWERS_MAX;
    }
    if (is_awaited(fsm, chat, &news)) {
        *news_p = news;
    }
    return MESH_OK;
}

/* Checks the last entry of the range, and shortens the range. */
static mesh_err search_entry(store_fsm *fsm, const store_chat *chat, const store_webhook *hook,
                             const Mesh__Marks *marks, Mesh__OverdueRange *range, Mesh__HookNews *news_p)
{
    Mesh__Entry *entry;
    mesh_arena_reset(fsm->row_arena);
    mesh_err err =
        store_entry_read(fsm, fsm->row_arena, chat->slot, chat->id, range->last_seq--, STORE_ON_COLD_SKIP, &entry);
    store_notice_count_row(fsm, err == MESH_OK ? mesh_wire_size(entry) : 0);
    if (err == MESH_OK && strcmp(entry->sender, marks->user) == 0) {
        range->last_seq = store_webhook_queue_is_receipt(fsm, entry) ? 0 : range->last_seq;
    } else if (err == MESH_OK && strcmp(entry->sender, marks->author) != 0) {
        err = check_entry(fsm, chat, hook, marks->user, entry, news_p);
    }
    return err == MESH_NOT_FOUND ? MESH_OK : err;
}

/* Returns the last entry that the checks have passed. No later message is overdue. */
static uint64_t checked_upto(store_fsm *fsm, const store_chat *chat, const store_webhook *hook)
{
    Mesh__HookNews *due;
    store_key key;
    store_key_webhook_update(&key, chat->slot, chat->id, hook->name, STORE_WEBHOOK_QUEUE_DUE, "", 0);
    if (store_webhook_queue_row(fsm, &key, &due) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return 0;
    }
    return due != NULL ? mesh_min(due->seq - 1, chat->head_seq) : chat->head_seq;
}

static void search(store_fsm *fsm, const store_chat *chat, const store_webhook *hook, const Mesh__Marks *marks)
{
    const store_member *member = store_chat_member(chat, marks->user);
    if (member == NULL || store_tenant_rows_is_suspended(fsm, chat->id) || !may_report(fsm, chat, hook, marks->user)) {
        return;
    }
    const uint64_t settled = mesh_max(received_upto(chat, member), chat->expired_seq);
    Mesh__HookNews news = MESH__HOOK_NEWS__INIT;
    Mesh__OverdueRange range = *marks->overdue;
    range.last_seq = mesh_min(range.last_seq, checked_upto(fsm, chat, hook));
    while (news.seq == 0 && range.last_seq >= range.first_seq && range.last_seq > settled) {
        if (store_notice_budget_spent(fsm)) {
            Mesh__Marks rest = *marks;
            rest.overdue = &range;
            store_chain_queue(fsm, &rest);
            return;
        }
        if (search_entry(fsm, chat, hook, marks, &range, &news) != MESH_OK) {
            fsm->error = MESH_CORRUPT;
            return;
        }
    }
    if (news.seq != 0) {
        range.search = false;
        report_member(fsm, chat, hook, news, range);
    }
}

/* ---- notices ---- */

/* The notice can be late or a duplicate, and a restore can have removed its message. */
static void apply_to_chat(store_fsm *fsm, const Mesh__Marks *marks)
{
    const store_webhook *hook = store_webhook_queue_undelivered(fsm);
    store_chat *chat;
    mesh_err err = store_chats_get(fsm->chats, marks->to, &chat);
    if (err != MESH_OK && err != MESH_NOT_FOUND) {
        fsm->error = MESH_CORRUPT;
    }
    if (err != MESH_OK || hook == NULL) {
        return;
    }
    if (marks->overdue != NULL && marks->overdue->search) {
        search(fsm, chat, hook, marks);
        return;
    }
    Mesh__HookNews news = overdue(marks->user, marks->undelivered_seq, marks->undelivered_thread);
    news.first_seq = marks->overdue != NULL ? marks->overdue->first_seq : 0;
    if (news.seq <= chat->head_seq && is_awaited(fsm, chat, &news) && may_report(fsm, chat, hook, news.user)) {
        queue_event(fsm, chat, hook, news);
    }
}

static bool is_author_blocked(store_fsm *fsm, const Mesh__Marks *question)
{
    store_user *user;
    if (question->author[0] == '\0' || !store_block_policy_applies(fsm, question->to)) {
        return false;
    }
    if (store_users_get(fsm->users, question->to, &user) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return false;
    }
    return store_block_policy_silences(fsm, user, question->author);
}

static void respond_to_chat(store_fsm *fsm, const Mesh__Marks *question)
{
    Mesh__OverdueRange range;
    Mesh__Marks response = MESH__MARKS__INIT;
    response.to = question->chat;
    response.user = question->to;
    response.undelivered_seq = question->undelivered_seq;
    response.undelivered_thread = question->undelivered_thread;
    response.overdue = question->overdue;
    if (is_author_blocked(fsm, question)) {
        if (question->overdue == NULL) {
            return;
        }
        range = *question->overdue;
        range.search = true;
        response.overdue = &range;
        response.author = question->author;
    }
    store_notice_enqueue(fsm, &response);
}

void store_webhook_undelivered_apply_notice(store_fsm *fsm, const Mesh__Marks *marks)
{
    if (marks->user[0] != '\0') {
        apply_to_chat(fsm, marks);
    } else if (!is_unreachable(fsm, marks->to)) {
        respond_to_chat(fsm, marks);
    }
}

void store_webhook_undelivered_withdraw(store_fsm *fsm, const char *chat, const char *user)
{
    const store_webhook *hook = store_webhook_queue_undelivered(fsm);
    if (hook == NULL || fsm->level < STORE_GROUP_LEVEL_V1_4) {
        return;
    }
    const mesh_slot slot = mesh_id_slot(fsm->hash_key, chat);
    Mesh__HookNews *event;
    store_key key;
    store_key_webhook_update(&key, slot, chat, hook->name, MESH__HOOK_KIND__HOOK_UNDELIVERED, user, 0);
    if (store_webhook_queue_row(fsm, &key, &event) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
    } else if (event != NULL) {
        store_webhook_queue_drop(fsm, &key);
        store_key_webhook_update(&key, slot, chat, hook->name, STORE_WEBHOOK_QUEUE_REPORTED, user, 0);
        store_webhook_queue_drop(fsm, &key);
    }
}

/* ---- the check ---- */

/* `members` runs parallel to chat->members. Returns NULL if the user is not among them. */
static awaited *awaited_by(const store_chat *chat, awaited *members, const char *user)
{
    size_t after = store_chat_index_after(chat, user);
    return after > 0 && strcmp(chat->members[after - 1]->user, user) == 0 ? &members[after - 1] : NULL;
}

/* Records the members' own messages from seq `from` on, each of which counts as a receipt of the earlier ones. */
static mesh_err find_writers(store_fsm *fsm, const store_chat *chat, uint64_t from, awaited *members)
{
    size_t bytes = 0;
    for (uint64_t seq = from;
         seq <= chat->head_seq && seq - from < STORE_WEBHOOK_QUEUE_SCAN && bytes < 4 * STORE_WEBHOOK_QUEUE_BYTES;
         seq++) {
        Mesh__Entry *entry;
        mesh_arena_reset(fsm->row_arena);
        mesh_err err = store_entry_read(fsm, fsm->row_arena, chat->slot, chat->id, seq, STORE_ON_COLD_SKIP, &entry);
        if (err != MESH_OK && err != MESH_NOT_FOUND) {
            return err;
        }
        bool is_message = err == MESH_OK && store_webhook_queue_is_receipt(fsm, entry);
        awaited *by = is_message ? awaited_by(chat, members, entry->sender) : NULL;
        bytes += err == MESH_OK ? entry->body.len : 0;
        if (by != NULL) {
            by->wrote = mesh_max(by->wrote, seq);
        }
    }
    return MESH_OK;
}

static void find_followers(store_fsm *fsm, const store_chat *chat, const late *l, awaited *members)
{
    store_followers_unread list[STORE_FOLLOWERS_MAX];
    for (size_t t = 0; t < l->n_threads; t++) {
        size_t n = store_followers_list_unread(fsm, chat, l->threads[t], l->replies, l->n_replies, list);
        for (size_t i = 0; i < n; i++) {
            awaited *member = awaited_by(chat, members, list[i].user);
            if (member != NULL && list[i].seq > member->reply) {
                member->reply = list[i].seq;
                member->thread = l->threads[t];
            }
        }
    }
}

static mesh_err check_members(store_fsm *fsm, const store_chat *chat, const store_webhook *hook,
                              const Mesh__HookNews *due, late *l)
{
    mesh_err err = find_late(fsm, chat, hook, due->seq, l);
    if (store_tenant_rows_is_suspended(fsm, chat->id)) {
        return err;
    }
    awaited *members = mesh_arena_alloc(fsm->arena, (chat->n_members + 1) * sizeof *members);
    if (err == MESH_OK && l->last > 0 && fsm->level >= STORE_GROUP_LEVEL_V1_1) {
        err = find_writers(fsm, chat, l->last, members);
    }
    if (err == MESH_OK && l->n_replies > 0) {
        find_followers(fsm, chat, l, members);
        err = find_writers(fsm, chat, l->replies[0], members);
    }
    Mesh__OverdueRange range = MESH__OVERDUE_RANGE__INIT;
    range.first_seq = due->seq;
    range.last_seq = l->next.seq > 0 ? l->next.seq - 1 : chat->head_seq;
    for (size_t i = 0; i < chat->n_members && err == MESH_OK; i++) {
        store_member *member = chat->members[i];
        const awaited *a = &members[i];
        uint64_t in_timeline = a->wrote >= l->last ? 0 : member == l->by ? l->last_others : l->last;
        uint64_t in_thread = a->wrote >= a->reply ? 0 : a->reply;
        uint64_t last = mesh_max(in_timeline, in_thread);
        if (last > 0 && last > received_upto(chat, member) && may_report(fsm, chat, hook, member->user)) {
            report_member(fsm, chat, hook, overdue(member->user, last, last == in_thread ? a->thread : 0), range);
        }
    }
    return err;
}

void store_apply_webhook_missed(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const char *id = msg->hook_missed->chat;
    const store_webhook *hook = store_webhook_queue_undelivered(fsm);
    late l = { .next = MESH__HOOK_NEWS__INIT };
    Mesh__HookNews *due;
    store_chat *chat;
    store_key key;
    (void)answer;
    if (hook == NULL) {
        return;
    }
    if (fsm->level >= STORE_GROUP_LEVEL_V1_4 && store_notice_budget_spent(fsm)) {
        return; /* the chat stays due, so the leader's next scan repeats the request */
    }
    store_key_webhook_update(&key, fsm->slot, id, hook->name, STORE_WEBHOOK_QUEUE_DUE, "", 0);
    mesh_err err = store_webhook_queue_row(fsm, &key, &due);
    if (err == MESH_OK && (due == NULL || !store_webhook_queue_is_due(hook, due->ts_ms, fsm->stamp))) {
        /* No message is overdue, because an earlier request for the same check has already deleted or advanced the
         * `due` row. */
        return;
    }
    err = err == MESH_OK ? store_chats_get(fsm->chats, id, &chat) : err;
    if (err == MESH_OK) {
        err = check_members(fsm, chat, hook, due, &l);
    }
    if (err != MESH_OK && err != MESH_NOT_FOUND) {
        fsm->error = MESH_CORRUPT;
    } else if (l.next.seq > 0) {
        store_rows_pack(fsm->rows, &key, &l.next, STORE_ROW_ENTRY);
    } else {
        store_webhook_queue_drop(fsm, &key);
    }
}
