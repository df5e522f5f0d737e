/* Maintains the followers of a chat's threads, and sends them thread notices. */
#include "store/apply/chat/messages/followers.h"

#include <string.h>

#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/channel/subscriber.h"
#include "store/apply/chat/messages/active_threads.h"
#include "store/apply/chat/messages/reply.h"
#include "store/apply/cold/cold_miss.h"
#include "store/apply/common/entry.h"
#include "store/apply/notice/notice.h"
#include "store/apply/notice/notice_kind.h"
#include "store/apply/tenant/tenant_rows.h"

#define NO_PLACE SIZE_MAX

typedef struct reply_set { /* bit i stands for the reply at place i of the ring buffer */
    uint8_t bits[(STORE_FOLLOWERS_REPLIES + 7) / 8];
} reply_set;

typedef struct follower {
    const char *user;
    uint64_t active, read_seq;
    reply_set unread, mentions;
    bool changed; /* the follower is owed a notice */
} follower;

/* A thread while one event is applied to it. */
typedef struct thread {
    store_fsm *fsm;
    const store_chat *chat;
    uint64_t root;
    bool tracked;
    uint64_t version;         /* of this event; 0 until it needs one */
    const Mesh__Entry *reply; /* the event, if it is a new reply */
    const Mesh__Entry *first; /* the root; NULL if it has expired, or if the event cannot drop a follower */
    Store__FollowersRow row;
    uint64_t seqs[STORE_FOLLOWERS_REPLIES], times_ms[STORE_FOLLOWERS_REPLIES];
    size_t n;
    follower followers[STORE_FOLLOWERS_MAX];
} thread;

/* ---- sets of replies ---- */

static bool set_has(const reply_set *set, size_t place)
{
    return place != NO_PLACE && (set->bits[place / 8] >> place % 8 & 1) != 0;
}

static void set_put(reply_set *set, size_t place, bool on)
{
    uint8_t bit = (uint8_t)(1u << place % 8);
    set->bits[place / 8] = (uint8_t)(on ? set->bits[place / 8] | bit : set->bits[place / 8] & ~bit);
}

static uint32_t set_size(const reply_set *set)
{
    uint32_t n = 0;
    for (size_t i = 0; i < sizeof set->bits; i++) {
        n += (uint32_t)__builtin_popcount(set->bits[i]);
    }
    return n;
}

static reply_set set_from(ProtobufCBinaryData bytes)
{
    reply_set set = { { 0 } };
    for (size_t i = 0; i < bytes.len && i < sizeof set.bits; i++) {
        set.bits[i] = bytes.data[i];
    }
    return set;
}

static ProtobufCBinaryData set_bytes(reply_set *set)
{
    size_t n = sizeof set->bits;
    while (n > 0 && set->bits[n - 1] == 0) {
        n--;
    }
    return (ProtobufCBinaryData){ n, set->bits };
}

static size_t place_of(const thread *t, uint64_t seq)
{
    for (size_t i = 0; i < t->row.n_seqs; i++) {
        if (t->seqs[i] == seq) {
            return i;
        }
    }
    return NO_PLACE;
}

/* ---- notices ---- */

static uint64_t version_of(thread *t)
{
    t->version = t->version != 0 ? t->version : store_entry_next_id(t->fsm);
    return t->version;
}

static Mesh__Marks notice_of(const char *chat, const char *user, Mesh__ThreadState *state)
{
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = (char *)(uintptr_t)user;
    marks.chat = (char *)(uintptr_t)chat;
    marks.thread_state = state;
    return marks;
}

static void send_notice(store_fsm *fsm, const char *chat, const char *user, Mesh__ThreadState *state)
{
    const Mesh__Marks marks = notice_of(chat, user, state);
    store_notice_enqueue(fsm, &marks);
}

static uint64_t cleared_seq_of(const thread *t, const follower *f)
{
    const store_member *member = store_chat_member(t->chat, f->user);
    return member != NULL ? member->cleared_seq : 0;
}

static void send_state(thread *t, follower *f)
{
    Mesh__ThreadState state = MESH__THREAD_STATE__INIT;
    state.thread = t->root;
    state.version = version_of(t);
    state.following = true;
    state.last_seq = t->row.last_seq;
    state.last_ms = t->row.last_ms;
    state.read_seq = f->read_seq;
    state.unread = set_size(&f->unread);
    state.mentions = set_size(&f->mentions);
    state.cleared = cleared_seq_of(t, f) >= mesh_max(t->root, t->row.last_seq);
    Mesh__Marks marks = notice_of(t->chat->id, f->user, &state);
    size_t alert = place_of(t, t->row.alert_seq);
    const bool is_own = t->fsm->level >= STORE_GROUP_LEVEL_V2 && strcmp(t->row.alert_by, f->user) == 0;
    Mesh__ThreadReplies replies = MESH__THREAD_REPLIES__INIT;
    if (t->fsm->level >= STORE_GROUP_LEVEL_V2_1 && state.unread > 0) {
        replies.total = t->row.replies;
        replies.unread = set_bytes(&f->unread);
        replies.mentions = set_bytes(&f->mentions);
        replies.is_new = t->reply != NULL;
        state.replies = &replies;
    }
    if (replies.is_new) {
        marks.author = t->reply->sender;
    }
    /* A notice has one author, so that of a new stream does not repeat the alert of another user's reply. */
    const bool has_other_author = replies.is_new && strcmp(t->row.alert_by, marks.author) != 0;
    if (set_has(&f->unread, alert) && !is_own && !has_other_author) {
        state.alert_id = t->row.alert_id;
        state.alert_seq = t->row.alert_seq;
        state.alert_mentions = set_has(&f->mentions, alert);
        marks.author = t->row.alert_by;
    }
    store_notice_enqueue(t->fsm, &marks);
}

/* Tells a user who does not follow the thread that this is so, in case the user's shard disagrees. */
static void send_not_following(store_fsm *fsm, const Mesh__ThreadRequest *request)
{
    Mesh__ThreadState state = MESH__THREAD_STATE__INIT;
    state.thread = request->thread;
    state.version = store_entry_next_id(fsm);
    state.restates = true;
    send_notice(fsm, request->chat, request->user, &state);
}

/* ---- followers ---- */

static const Store__ThreadMemberRow *membership(const thread *t, const char *user, store_key *key)
{
    store_key_thread_member(key, t->chat->slot, t->chat->id, user);
    return store_row_load(t->fsm, key, &store__thread_member_row__descriptor, t->fsm->arena);
}

/* Leaving a chat does not visit its threads, so a thread can list a follower from a membership that has ended. */
static bool has_left(const thread *t, const follower *f)
{
    store_key key;
    const Store__ThreadMemberRow *row = membership(t, f->user, &key);
    return row == NULL || f->active < row->since;
}

static void remove_follower(thread *t, follower *f)
{
    *f = t->followers[--t->n];
}

static void unfollow(thread *t, follower *f)
{
    if (!has_left(t, f)) {
        Mesh__ThreadState state = MESH__THREAD_STATE__INIT;
        state.thread = t->root;
        state.version = version_of(t);
        send_notice(t->fsm, t->chat->id, f->user, &state);
    }
    remove_follower(t, f);
}

/* Returns NULL if the user does not follow the thread. The result is valid until a follower is removed. */
static follower *find(thread *t, const char *user)
{
    follower *f = t->followers;
    while (f < t->followers + t->n && strcmp(f->user, user) != 0) {
        f++;
    }
    if (f == t->followers + t->n) {
        return NULL;
    }
    if (has_left(t, f)) {
        remove_follower(t, f);
        return NULL;
    }
    return f;
}

static bool mentions(const Mesh__Entry *entry, const char *user)
{
    size_t i = 0;
    while (i < entry->n_mentions && strcmp(entry->mentions[i], user) != 0) {
        i++;
    }
    return i < entry->n_mentions;
}

/* Such a reply counts as unread for its sender, but is no mention of her. */
static bool is_own_unread(const Mesh__Entry *reply, const follower *f)
{
    return reply->keep_unread && strcmp(f->user, reply->sender) == 0;
}

/* A full thread drops a follower with the lowest priority. Those who wait for an answer are often away, so activity
 * alone would drop them first. */
static unsigned priority_of(const thread *t, const follower *f)
{
    if (t->fsm->level < STORE_GROUP_LEVEL_V1_3) {
        return 0;
    }
    if (t->first != NULL && strcmp(f->user, t->first->sender) == 0) {
        return 3;
    }
    if (t->reply != NULL && (strcmp(f->user, t->reply->sender) == 0 || mentions(t->reply, f->user))) {
        return 2;
    }
    const bool has_root_mention = t->first != NULL && f->read_seq <= t->root && mentions(t->first, f->user);
    return has_root_mention || set_size(&f->mentions) > 0 ? 1 : 0;
}

static void make_room(thread *t)
{
    for (size_t i = t->n; i-- > 0;) {
        if (has_left(t, &t->followers[i])) {
            remove_follower(t, &t->followers[i]);
        }
    }
    if (t->n < STORE_FOLLOWERS_MAX) {
        return;
    }
    follower *idlest = t->followers;
    unsigned lowest = priority_of(t, idlest);
    for (follower *f = t->followers + 1; f < t->followers + t->n; f++) {
        unsigned priority = priority_of(t, f);
        if (priority < lowest || (priority == lowest && f->active < idlest->active)) {
            idlest = f;
            lowest = priority;
        }
    }
    unfollow(t, idlest);
}

static bool is_present(const thread *t, const char *user)
{
    const store_member *member = store_subscriber_lookup(t->fsm, t->fsm->arena, t->chat, user);
    return member != NULL && store_member_present(member);
}

/* A new follower has read everything so far. Has no effect on a user who is not in the chat. */
static void follow(thread *t, const char *user)
{
    follower *f = find(t, user);
    if (f != NULL) {
        f->active = version_of(t);
        return;
    }
    if (!is_present(t, user)) {
        return;
    }
    store_key key;
    if (membership(t, user, &key) == NULL) {
        Store__ThreadMemberRow row = STORE__THREAD_MEMBER_ROW__INIT;
        row.since = version_of(t);
        store_rows_pack(t->fsm->rows, &key, &row, STORE_ROW_ENTRY);
    }
    if (t->n == STORE_FOLLOWERS_MAX) {
        make_room(t);
    }
    t->followers[t->n++] =
        (follower){ .user = user, .active = version_of(t), .read_seq = t->row.last_seq, .changed = true };
}

/* Records an unfollow before the thread's first reply. The user's row holds it, because a row for the thread would turn
 * quotes into replies that count. */
static void decline(thread *t, const char *user)
{
    if (t->fsm->level < STORE_GROUP_LEVEL_V1_3 || t->root > t->chat->head_seq || !is_present(t, user)) {
        return;
    }
    store_key key;
    const Store__ThreadMemberRow *old = membership(t, user, &key);
    Store__ThreadMemberRow row = STORE__THREAD_MEMBER_ROW__INIT;
    uint64_t roots[STORE_FOLLOWERS_DECLINED];
    row.since = old != NULL ? old->since : version_of(t);
    row.declined = roots;
    roots[row.n_declined++] = t->root;
    for (size_t i = 0; old != NULL && i < old->n_declined && row.n_declined < STORE_FOLLOWERS_DECLINED; i++) {
        if (old->declined[i] != t->root) {
            roots[row.n_declined++] = old->declined[i];
        }
    }
    store_rows_pack(t->fsm->rows, &key, &row, STORE_ROW_ENTRY);
}

/* Like follow, but respects an unfollow from before the first reply, if this is that reply. */
static void offer(thread *t, const char *user)
{
    store_key key;
    const Store__ThreadMemberRow *row = t->row.replies == 0 ? membership(t, user, &key) : NULL;
    for (size_t i = 0; row != NULL && i < row->n_declined; i++) {
        if (row->declined[i] == t->root) {
            return;
        }
    }
    follow(t, user);
}

static void mark_read(follower *f, size_t place)
{
    f->changed = f->changed || set_has(&f->unread, place);
    set_put(&f->unread, place, false);
    set_put(&f->mentions, place, false);
}

static void read_up_to(thread *t, follower *f, uint64_t seq)
{
    seq = mesh_min(seq, t->row.last_seq);
    f->changed = f->changed || seq > f->read_seq;
    f->read_seq = mesh_max(f->read_seq, seq);
    f->active = version_of(t);
    for (size_t i = 0; i < t->row.n_seqs; i++) {
        if (t->seqs[i] <= seq) {
            mark_read(f, i);
        }
    }
}

/* ---- the row ---- */

/* Returns true if the thread is tracked. Otherwise *t is an empty thread. */
static bool load(thread *t, store_fsm *fsm, const store_chat *chat, uint64_t root)
{
    store_key key;
    store_key_followers(&key, chat->slot, chat->id, root);
    const Store__FollowersRow *row = fsm->level >= STORE_GROUP_LEVEL_V1_2 && !chat->deleted
                                         ? store_row_load(fsm, &key, &store__followers_row__descriptor, fsm->arena)
                                         : NULL;
    if (row != NULL &&
        (row->n_followers > STORE_FOLLOWERS_MAX || row->n_seqs != mesh_min(row->replies, STORE_FOLLOWERS_REPLIES))) {
        fsm->error = MESH_CORRUPT;
        row = NULL;
    }
    t->fsm = fsm;
    t->chat = chat;
    t->root = root;
    t->tracked = row != NULL;
    t->version = 0;
    t->reply = NULL;
    t->first = NULL;
    t->row = row != NULL ? *row : (Store__FollowersRow)STORE__FOLLOWERS_ROW__INIT;
    for (size_t i = 0; i < t->row.n_seqs; i++) {
        t->seqs[i] = t->row.seqs[i];
        t->times_ms[i] = i < t->row.n_times_ms ? t->row.times_ms[i] : 0;
    }
    for (t->n = 0; t->n < t->row.n_followers; t->n++) {
        const Store__Follower *f = t->row.followers[t->n];
        t->followers[t->n] =
            (follower){ f->user, f->active, f->read_seq, set_from(f->unread), set_from(f->mentions), false };
    }
    return t->tracked;
}

/* Sends a notice to each follower whose state has changed, and writes the row. */
static void save(thread *t)
{
    for (size_t i = t->n; i-- > 0;) {
        follower *f = &t->followers[i];
        if (f->changed && has_left(t, f)) {
            remove_follower(t, f);
        } else if (f->changed) {
            send_state(t, f);
        }
    }
    Store__Follower stored[STORE_FOLLOWERS_MAX], *list[STORE_FOLLOWERS_MAX];
    for (size_t i = 0; i < t->n; i++) {
        follower *f = &t->followers[i];
        store__follower__init(list[i] = &stored[i]);
        stored[i].user = (char *)(uintptr_t)f->user;
        stored[i].active = f->active;
        stored[i].read_seq = f->read_seq;
        stored[i].unread = set_bytes(&f->unread);
        stored[i].mentions = set_bytes(&f->mentions);
    }
    Store__FollowersRow row = t->row;
    row.seqs = t->seqs;
    row.times_ms = t->times_ms;
    row.n_times_ms = row.n_seqs;
    while (row.n_times_ms > 0 && row.times_ms[row.n_times_ms - 1] == 0) {
        row.n_times_ms--;
    }
    row.followers = list;
    row.n_followers = t->n;
    store_key key;
    store_key_followers(&key, t->chat->slot, t->chat->id, t->root);
    store_rows_pack(t->fsm->rows, &key, &row, STORE_ROW_ENTRY);
}

/* ---- the chat's active threads ---- */

static void list_reply(thread *t, size_t place, const Mesh__Entry *reply)
{
    t->times_ms[place] = 0;
    if (t->fsm->level >= STORE_GROUP_LEVEL_V1_3) {
        t->times_ms[place] = reply->ts_ms;
        store_active_threads_put(t->fsm, t->chat, t->root, reply->seq, reply->ts_ms);
    }
}

/* If the reply was the thread's last one, the latest remaining reply takes its place. */
static void unlist_reply(thread *t, size_t place)
{
    if (t->times_ms[place] == 0) {
        return;
    }
    t->times_ms[place] = 0;
    uint64_t last_seq = 0, last_ms = 0;
    for (size_t i = 0; i < t->row.n_seqs; i++) {
        if (t->times_ms[i] != 0 && t->seqs[i] > last_seq) {
            last_seq = t->seqs[i];
            last_ms = t->times_ms[i];
        }
    }
    if (last_seq < t->seqs[place]) {
        store_active_threads_put(t->fsm, t->chat, t->root, last_seq, last_ms);
    }
}

/* ---- replies and their changes ---- */

bool store_followers_is_busy(const store_fsm *fsm, const Mesh__Entry *message)
{
    return message->thread != 0 && fsm->level >= STORE_GROUP_LEVEL_V1_2 && store_notice_budget_spent(fsm);
}

bool store_followers_wants_addressees(const store_fsm *fsm, const Mesh__Msg *msg, bool posts)
{
    return posts && msg->send->reply_to != 0 && fsm->level >= STORE_GROUP_LEVEL_V1_3 &&
           store_tenant_rows_policy(fsm, msg->key, MESH_TENANT_FOLLOW_ADDRESSEES) != 0;
}

/* Returns NULL if the entry has expired, or is cold (store_cold_miss_is_pending). */
static const Mesh__Entry *entry_at(const thread *t, uint64_t seq)
{
    Mesh__Entry *entry;
    mesh_err err = store_entry_read_row(t->fsm, t->fsm->arena, t->chat->id, seq, STORE_ON_COLD_FAIL, &entry);
    if (err != MESH_OK && err != MESH_NOT_FOUND) {
        t->fsm->error = MESH_CORRUPT;
    }
    return err == MESH_OK ? entry : NULL;
}

/* Every reply answers the root, so only the first one addresses its author. Otherwise an unfollow would never last. */
static void follow_addressees(thread *t)
{
    const Mesh__Entry *root = t->first;
    for (size_t i = 0; t->row.replies == 0 && root != NULL && i < root->n_mentions; i++) {
        offer(t, root->mentions[i]);
    }
    const Mesh__Entry *answered = t->reply->quote->seq != t->root ? entry_at(t, t->reply->quote->seq) : NULL;
    if (answered != NULL) {
        offer(t, answered->sender);
    }
}

static void follow_participants(thread *t)
{
    if (t->row.replies == 0 && t->chat->kind == MESH__CHAT_KIND__CHAT_DIRECT) {
        for (size_t i = 0; i < t->chat->n_members; i++) {
            offer(t, t->chat->members[i]->user);
        }
    } else if (t->row.replies == 0 && t->first != NULL && t->first->sender[0] != '\0') {
        offer(t, t->first->sender);
    }
    follow(t, t->reply->sender);
    for (size_t i = 0; i < t->reply->n_mentions; i++) {
        follow(t, t->reply->mentions[i]);
    }
}

static void set_alert(thread *t, const Mesh__Entry *reply)
{
    t->row.alert_id = version_of(t);
    t->row.alert_seq = reply->seq;
    if (t->fsm->level >= STORE_GROUP_LEVEL_V1_5) {
        t->row.alert_by = reply->sender;
    }
}

void store_followers_on_reply(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *reply, const Mesh__Entry *root,
                              bool addressees)
{
    thread t;
    if (reply->silent || mesh_content_is_imported(reply) ||
        (!load(&t, fsm, chat, reply->thread) && !reply->thread_only)) {
        return;
    }
    t.row.last_seq = t.tracked ? t.row.last_seq : t.root;
    t.reply = reply;
    t.first = root;
    if (addressees && fsm->level >= STORE_GROUP_LEVEL_V1_3) {
        follow_addressees(&t);
    }
    follow_participants(&t);
    size_t place = t.row.replies++ % STORE_FOLLOWERS_REPLIES;
    t.row.n_seqs = mesh_min(t.row.replies, STORE_FOLLOWERS_REPLIES);
    t.row.last_seq = t.seqs[place] = reply->seq;
    t.row.last_ms = reply->ts_ms;
    list_reply(&t, place, reply);
    if (reply->stream == MESH__STREAM_STATE__STREAM_NONE) {
        set_alert(&t, reply);
    }
    for (follower *f = t.followers; f < t.followers + t.n; f++) {
        set_put(&f->unread, place, true);
        set_put(&f->mentions, place, mentions(reply, f->user) && !is_own_unread(reply, f));
        f->changed = true;
        if (strcmp(f->user, reply->sender) == 0 && !reply->keep_unread) {
            read_up_to(&t, f, reply->seq);
        }
    }
    save(&t);
}

static void apply_change(follower *f, size_t place, const Mesh__Entry *message, const Mesh__Entry *change)
{
    if (change->kind == MESH__ENTRY_KIND__ENTRY_DELETED) {
        if (change->n_users == 0 || strcmp(change->users[0], f->user) == 0) {
            mark_read(f, place);
        }
        return;
    }
    bool mentioned = mentions(change, f->user) && !is_own_unread(message, f);
    f->changed = change->ends_stream || mentioned != set_has(&f->mentions, place);
    set_put(&f->mentions, place, mentioned);
}

void store_followers_on_change(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *message,
                               const Mesh__Entry *change)
{
    thread t;
    size_t place = message->thread != 0 && load(&t, fsm, chat, message->thread) ? place_of(&t, message->seq) : NO_PLACE;
    if (place == NO_PLACE) {
        return;
    }
    if (change->ends_stream) {
        set_alert(&t, message);
    }
    if (change->kind == MESH__ENTRY_KIND__ENTRY_DELETED && change->n_users == 0) {
        unlist_reply(&t, place);
        if (message->seq == t.row.alert_seq) { /* the author may be being erased */
            t.row.alert_by = (char *)(uintptr_t) "";
        }
    }
    for (follower *f = t.followers; f < t.followers + t.n; f++) {
        if (set_has(&f->unread, place)) {
            apply_change(f, place, message, change);
        }
    }
    save(&t);
}

void store_followers_on_expiry(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *entry)
{
    thread t;
    if (entry->kind != MESH__ENTRY_KIND__ENTRY_TEXT ||
        !load(&t, fsm, chat, entry->thread != 0 ? entry->thread : entry->seq)) {
        return;
    }
    size_t place = place_of(&t, entry->seq);
    if (place != NO_PLACE) {
        unlist_reply(&t, place);
    }
    if (entry->seq >= t.row.last_seq) {
        store_key key;
        while (t.n > 0) {
            unfollow(&t, &t.followers[t.n - 1]);
        }
        store_key_followers(&key, chat->slot, chat->id, t.root);
        store_rows_remove(fsm->rows, &key);
    } else if (place != NO_PLACE) {
        for (size_t i = 0; i < t.n; i++) {
            mark_read(&t.followers[i], place);
        }
        save(&t);
    }
}

void store_followers_on_leave(store_fsm *fsm, const store_chat *chat, const char *user)
{
    store_key key;
    store_key_thread_member(&key, chat->slot, chat->id, user);
    if (fsm->level < STORE_GROUP_LEVEL_V1_2 ||
        store_row_load(fsm, &key, &store__thread_member_row__descriptor, fsm->arena) == NULL) {
        return;
    }
    store_rows_remove(fsm->rows, &key);
    Mesh__ThreadState *all = mesh_arena_alloc(fsm->arena, sizeof *all);
    mesh__thread_state__init(all);
    all->version = store_entry_next_id(fsm);
    /* Two notices for each of 1,000 removed subscribers might not fit in one outbox row, so they share one. */
    Mesh__Marks *last = fsm->entry.n_notices > 0 ? fsm->notices[fsm->entry.n_notices - 1] : NULL;
    if (last != NULL && store_notice_kind_of(last) == STORE_NOTICE_CHANNEL && strcmp(last->to, user) == 0 &&
        strcmp(last->chat, chat->id) == 0) {
        last->thread_state = all;
    } else {
        send_notice(fsm, chat->id, user, all);
    }
}

void store_followers_on_clear(store_fsm *fsm, const store_chat *chat, const store_member *member)
{
    store_key key;
    store_key_thread_member(&key, chat->slot, chat->id, member->user);
    if (store_row_load(fsm, &key, &store__thread_member_row__descriptor, fsm->arena) == NULL) {
        return;
    }
    Mesh__ThreadState all = MESH__THREAD_STATE__INIT;
    all.version = store_entry_next_id(fsm);
    all.cleared = true;
    all.read_seq = member->cleared_seq;
    send_notice(fsm, chat->id, member->user, &all);
}

size_t store_followers_list_unread(store_fsm *fsm, const store_chat *chat, uint64_t root, const uint64_t *seqs,
                                   size_t n, store_followers_unread list[STORE_FOLLOWERS_MAX])
{
    thread t;
    reply_set wanted = { { 0 } };
    size_t n_listed = 0;
    if (!load(&t, fsm, chat, root)) {
        return 0;
    }
    for (size_t i = 0; i < n; i++) {
        size_t place = place_of(&t, seqs[i]);
        if (place != NO_PLACE) {
            set_put(&wanted, place, true);
        }
    }
    for (const follower *f = t.followers; f < t.followers + t.n; f++) {
        uint64_t last = 0;
        for (size_t place = 0; place < t.row.n_seqs; place++) {
            if (set_has(&wanted, place) && set_has(&f->unread, place)) {
                last = mesh_max(last, t.seqs[place]);
            }
        }
        if (last != 0) {
            list[n_listed++] = (store_followers_unread){ f->user, last };
        }
    }
    return n_listed;
}

/* ---- requests ---- */

/* Checks that the user may follow the thread. If it is not tracked yet, starts it at its first message. */
static mesh_fault open_thread(thread *t, const char *user)
{
    const store_member *by = store_subscriber_lookup(t->fsm, t->fsm->arena, t->chat, user);
    if (by == NULL || !store_member_present(by)) {
        return by == NULL ? FAULT_NOT_FOUND : FAULT_DENIED;
    }
    if (t->tracked && (store_chat_is_open(t->chat) || store_member_received(by, t->row.last_seq))) {
        return FAULT_NONE;
    }
    Mesh__Entry *root;
    mesh_fault fault = store_reply_entry(t->fsm, t->chat, by, t->root, &root);
    if (fault != FAULT_NONE) {
        return fault;
    }
    if (root->kind != MESH__ENTRY_KIND__ENTRY_TEXT || root->thread != 0 || root->seq != t->root) {
        return FAULT_NOT_FOUND;
    }
    if (!t->tracked) {
        t->row.last_seq = root->seq;
        t->row.last_ms = root->ts_ms;
    }
    return FAULT_NONE;
}

/* A full thread needs its root to choose a follower to drop. Returns false if the root is cold. */
static bool find_root(thread *t)
{
    if (t->n < STORE_FOLLOWERS_MAX || t->fsm->level < STORE_GROUP_LEVEL_V1_3) {
        return true;
    }
    t->first = entry_at(t, t->root);
    return !store_cold_miss_is_pending(t->fsm);
}

/* A request is answered with a notice even if it changes nothing. That corrects a user's shard that disagrees, as it
 * may after a restore or a salvage. Only a shard that has already dropped the thread needs no confirmation. */
static mesh_fault apply_request(store_fsm *fsm, const Mesh__ThreadRequest *request)
{
    thread t;
    store_chat *chat;
    mesh_err err = store_chats_get(fsm->chats, request->chat, &chat);
    if (err != MESH_OK && err != MESH_NOT_FOUND) {
        fsm->error = MESH_CORRUPT;
        return FAULT_UNAVAILABLE;
    }
    bool tracked = err == MESH_OK && load(&t, fsm, chat, request->thread);
    if (request->op == MESH__THREAD_OP__THREAD_FOLLOW) {
        mesh_fault fault = err == MESH_OK ? open_thread(&t, request->user) : FAULT_NOT_FOUND;
        if (fault != FAULT_NONE) {
            return fault;
        }
        if (!find_root(&t)) {
            return FAULT_UNAVAILABLE;
        }
        follow(&t, request->user);
        tracked = true;
    }
    follower *f = tracked ? find(&t, request->user) : NULL;
    if (f == NULL && request->version == 0) {
        send_not_following(fsm, request);
    } else if (f != NULL && request->op == MESH__THREAD_OP__THREAD_UNFOLLOW &&
               (request->version == 0 || f->active <= request->version)) {
        unfollow(&t, f);
    } else if (f != NULL) {
        f->changed = true;
        if (request->op == MESH__THREAD_OP__THREAD_READ) {
            read_up_to(&t, f, request->seq);
        }
        if (cleared_seq_of(&t, f) > f->read_seq) {
            read_up_to(&t, f, cleared_seq_of(&t, f));
        }
    }
    if (tracked && (f != NULL || t.n < t.row.n_followers)) {
        save(&t);
    }
    bool is_users_unfollow = request->op == MESH__THREAD_OP__THREAD_UNFOLLOW && request->version == 0;
    if (is_users_unfollow && err == MESH_OK && t.row.replies == 0) {
        decline(&t, request->user);
    }
    return FAULT_NONE;
}

void store_followers_apply(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    mesh_fault fault = store_notice_budget_spent(fsm) ? FAULT_BUSY : apply_request(fsm, msg->thread_request);
    if (fault == FAULT_NONE) {
        store_entry_respond_done(fsm->arena, answer);
    } else {
        store_entry_respond_fault(fsm->arena, answer, fault);
    }
}

void store_followers_apply_notice(store_fsm *fsm, const Mesh__Marks *marks)
{
    Mesh__ThreadRequest request = *marks->thread_request;
    request.user = marks->user;
    request.chat = marks->to;
    (void)apply_request(fsm, &request); /* only THREAD_FOLLOW can be refused, and no notice has it */
}
