/* Builds a push notification job from the current contents of a user's inbox. store/push/pusher.c calls this code on
 * the leader, never while a Raft log entry is being applied. */
#include "store/apply/read/read_push.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/msg/stream_entry.h"
#include "mesh/version.h"
#include "store/apply/common/entry.h"
#include "store/apply/common/entry_resolve.h"
#include "store/apply/read/read_badge.h"
#include "store/apply/read/read_preview.h"
#include "store/apply/tenant/tenant_rows.h"
#include "store/apply/user/followed.h"
#include "store/apply/user/inbox/inbox_row.h"
#include "store/apply/user/push.h"
#include "store/apply/user/state/block_policy.h"
#include "store/apply/user/state/state_feed.h"
#include "store/apply/user/unread/mentions.h"
#include "store/apply/user/unread/unread.h"

typedef struct unseen_message { /* a message from another user that the user has not seen on any device */
    size_t chat;
    uint64_t inbox_seq, seq;
    uint64_t other_inbox_seq; /* the position of a reply's second row, or 0 */
    Mesh__Entry *row;         /* the message's inbox row, or else a notice of it */
    uint64_t thread;          /* the followed thread in which it is unread, or 0 */
    bool mentions;            /* it mentions the user in that thread */
    bool gone;                /* it is a reply that was deleted or hidden after its notice */
    bool notifies;            /* it warrants a notification */
    bool leads;               /* it is the newest such message of its chat, or the newest mention */
} unseen_message;

typedef struct unseen_chat { /* a chat with unseen messages */
    Mesh__PushChat *chat;
    uint64_t read_count; /* Entry.count of the last message that the user read or sent */
    uint64_t newest;     /* inbox_seq of the newest message that warrants a notification, or 0 */
    bool silent;         /* no notifications: the user has left the chat, or has yet to accept it from a stranger */
    bool has_message;    /* the job has counted one of its messages */
    bool encrypted;      /* no preview, not even of a message from before the encryption */
    const Store__UserChatRow *row;
} unseen_chat;

typedef struct builder {
    store_fsm *fsm;
    mesh_arena *arena;
    const store_user *user;
    uint64_t now_ms;
    store_read_push_scope scope;
    store_preview preview;
    size_t n_unseen, n_chats;
    bool has_replies; /* an element of `unseen` has `thread` set */
    /* The number of long messages that is_gone has read for this job. At most STORE_PUSH_REFERENCED. */
    size_t named;
    uint64_t announced; /* the inbox position up to which no device needs a notification */
    unseen_message *unseen;
    size_t n_deletions;
    const Mesh__Entry **deletions; /* the inbox rows of the user's own deletions */
    unseen_chat *chats;            /* ordered by their newest message */
} builder;

/* Errors: MESH_NOT_FOUND, MESH_CORRUPT. */
static mesh_err get_row(store_fsm *fsm, mesh_arena *arena, const store_key *key, const ProtobufCMessageDescriptor *desc,
                        const void **row_p)
{
    mesh_err err = store_rows_read(fsm->rows, key, desc, arena, row_p);
    return err == MESH_OK || err == MESH_NOT_FOUND ? err : MESH_CORRUPT;
}

/* ---- unseen messages ---- */

/* Loads the user's state for the chat. */
static mesh_err load_chat(builder *m, unseen_chat *w, const char *chat)
{
    Store__UserChatRow *row = mesh_arena_alloc(m->arena, sizeof *row);
    const void *item = NULL;
    store_key key;
    store_key_user_chat(&key, m->user->slot, m->user->id, chat);
    mesh_err err = store_entry_user_chat(m->fsm, m->arena, &key, false, row);
    if (err != MESH_OK) {
        return err;
    }
    w->silent = row->request % 2 == 1 || row->standing == STORE_STANDING_LEFT;
    w->encrypted = row->encrypted;
    w->row = row;
    store_key_state(&key, m->user->slot, m->user->id, chat);
    err = get_row(m->fsm, m->arena, &key, &mesh__state_item__descriptor, &item);
    const Mesh__ChatState *state = err == MESH_OK ? ((const Mesh__StateItem *)item)->chat : NULL;
    w->read_count = store_unread_position(row, state);
    if (state != NULL) {
        w->chat->muted_until_ms = state->muted_until_ms;
    }
    return err == MESH_NOT_FOUND ? MESH_OK : err;
}

static mesh_err chat_of(builder *m, const Mesh__Entry *entry, size_t *at_p)
{
    size_t i = 0;
    while (i < m->n_chats && strcmp(m->chats[i].chat->chat, entry->chat) != 0) {
        i++;
    }
    *at_p = i;
    if (i < m->n_chats) {
        return MESH_OK;
    }
    unseen_chat *w = &m->chats[m->n_chats++];
    w->chat = mesh_arena_alloc(m->arena, sizeof *w->chat);
    mesh__push_chat__init(w->chat);
    w->chat->chat = entry->chat;
    w->chat->kind = mesh_id_is_direct(entry->chat) ? MESH__CHAT_KIND__CHAT_DIRECT : MESH__CHAT_KIND__CHAT_GROUP;
    return load_chat(m, w, entry->chat);
}

/* Sets *gone_p if the inbox row's message was deleted or no longer exists. Sets *size_p to the size of its text. */
static mesh_err is_deleted(store_fsm *fsm, const Mesh__Entry *row, store_on_cold on_cold, bool *gone_p, size_t *size_p)
{
    Mesh__Entry copy = *row, *entry = &copy;
    /* Drop the quote from the copy. It is not needed here, and store_inbox_row_expand would modify it, which would also
     * change `row`. */
    copy.quote = NULL;
    mesh_arena_reset(fsm->row_arena);
    mesh_err err = row->deleted ? MESH_OK : store_inbox_row_expand(fsm, fsm->row_arena, on_cold, &entry);
    *gone_p = err == MESH_NOT_FOUND || entry->deleted;
    *size_p = entry->body.len;
    return err == MESH_NOT_FOUND ? MESH_OK : err;
}

mesh_err store_read_push_is_deleted(store_fsm *fsm, const Mesh__Entry *row, bool *gone_p)
{
    size_t ignored;
    return is_deleted(fsm, row, STORE_ON_COLD_FAIL, gone_p, &ignored);
}

/* Like store_read_push_is_deleted, but limits the work for one push job. The check reads the whole message, so long
 * messages cost the most. After STORE_PUSH_REFERENCED long messages, this function assumes that all further messages
 * still exist. */
static mesh_err is_gone(builder *m, const Mesh__Entry *row, bool *gone_p)
{
    size_t size = 0;
    *gone_p = false;
    mesh_err err =
        m->named < STORE_PUSH_REFERENCED ? is_deleted(m->fsm, row, STORE_ON_COLD_SKIP, gone_p, &size) : MESH_OK;
    m->named += size > STORE_INBOX_INLINE ? 1 : 0;
    return err;
}

/* A reply can have two inbox rows: its own, and a thread notice. Returns NULL if neither has been counted. */
static unseen_message *find_unseen(builder *m, size_t chat, uint64_t seq)
{
    for (size_t i = m->n_unseen; seq != 0 && i-- > 0;) {
        if (m->unseen[i].seq == seq && m->unseen[i].chat == chat) {
            return &m->unseen[i];
        }
    }
    return NULL;
}

static unseen_message *add_unseen(builder *m, size_t chat, uint64_t inbox_seq, uint64_t seq, Mesh__Entry *row)
{
    m->unseen[m->n_unseen] = (unseen_message){ .chat = chat, .inbox_seq = inbox_seq, .seq = seq, .row = row };
    return &m->unseen[m->n_unseen++];
}

/* Counts a thread notice that announces a new reply, unless the user has read that reply since. */
static mesh_err add_reply(builder *m, uint64_t inbox_seq, Mesh__Entry *row)
{
    const Mesh__ThreadState *notice = row->thread_state;
    size_t chat;
    const Mesh__ThreadState *now =
        notice->alert_id != 0 ? store_followed_get(m->fsm, m->arena, m->user, row->chat, notice->thread) : NULL;
    if (now == NULL || now->unread == 0 || now->read_seq >= notice->alert_seq) {
        return m->fsm->error;
    }
    mesh_err err = chat_of(m, row, &chat);
    if (err == MESH_OK && !m->chats[chat].silent) {
        unseen_message *reply = find_unseen(m, chat, notice->alert_seq);
        if (reply == NULL) {
            reply = add_unseen(m, chat, inbox_seq, notice->alert_seq, row);
        } else {
            reply->other_inbox_seq = inbox_seq;
        }
        reply->thread = notice->thread;
        reply->mentions = notice->alert_mentions && now->mentions > 0;
        m->has_replies = true;
    }
    return err;
}

/* Counts an inbox row that announces a channel post as one unseen message. Unlike add_row, this does not check whether
 * the post was deleted. The row has no text, so the notification cannot show deleted content. */
static mesh_err add_notice(builder *m, uint64_t inbox_seq, Mesh__Entry *row)
{
    const Mesh__ChannelNotice *notice = row->channel_notice;
    size_t chat;
    if (notice->reason == MESH__NOTICE_REASON__NOTICE_ROSTER || notice->blocked) {
        return MESH_OK;
    }
    mesh_err err = chat_of(m, row, &chat);
    if (err == MESH_OK && !m->chats[chat].silent && notice->count > m->chats[chat].read_count &&
        (!m->has_replies || find_unseen(m, chat, notice->mention_seq) == NULL)) {
        (void)add_unseen(m, chat, inbox_seq, notice->mention_seq, row);
    }
    return err;
}

/* The entry that ends a stream stands for its message. */
static uint64_t message_seq(const Mesh__Entry *entry)
{
    return entry->ends_stream ? entry->ref_seq : entry->seq;
}

/* An announced message behind a newer one only adds to its chat's number. Like the unread count, that number can rely
 * on the deletions in the user's row for the chat, so the message need not be read again for every notification. */
static bool is_only_counted(const builder *m, const unseen_chat *w, uint64_t inbox_seq)
{
    return inbox_seq <= m->announced && w->has_message && !store_unread_is_incomplete(w->row);
}

static mesh_err add_row(builder *m, uint64_t inbox_seq, Mesh__Entry *entry)
{
    size_t chat;
    bool gone = false;
    if (entry->channel_notice != NULL) {
        return add_notice(m, inbox_seq, entry);
    }
    if (entry->thread_state != NULL) {
        return add_reply(m, inbox_seq, entry);
    }
    if (entry->kind == MESH__ENTRY_KIND__ENTRY_DELETED && strcmp(entry->sender, m->user->id) == 0) {
        m->deletions[m->n_deletions++] = entry;
    }
    if (!mesh_stream_entry_completes(entry) || entry->deleted || strcmp(entry->sender, m->user->id) == 0) {
        return MESH_OK;
    }
    uint64_t count = entry->ends_stream ? entry->ref_count : mesh_content_is_counted(entry) ? entry->count : 0;
    mesh_err err = chat_of(m, entry, &chat);
    unseen_message *reply = m->has_replies ? find_unseen(m, chat, message_seq(entry)) : NULL;
    if (err == MESH_OK && reply != NULL) {
        reply->row = entry;
        reply->other_inbox_seq = inbox_seq;
        return is_gone(m, entry, &reply->gone);
    }
    if (err != MESH_OK || m->chats[chat].silent || count <= m->chats[chat].read_count ||
        store_unread_is_deleted(m->chats[chat].row, count)) {
        return err;
    }
    bool blocked;
    err = store_block_policy_read(m->fsm, m->arena, m->user, entry->sender, &blocked);
    if (err != MESH_OK || blocked) {
        return err;
    }
    if (!is_only_counted(m, &m->chats[chat], inbox_seq)) {
        err = is_gone(m, entry, &gone);
    }
    if (err == MESH_OK && !gone) {
        m->chats[chat].has_message = true;
        (void)add_unseen(m, chat, inbox_seq, message_seq(entry), entry);
    }
    return err;
}

/* Drops the reply that the user has hidden with this deletion. The user's row for the chat lists hidden messages by
 * their count, which a thread-only reply lacks. */
static mesh_err drop_hidden_reply(builder *m, const Mesh__Entry *row)
{
    Mesh__Entry copy = *row, *deletion = &copy;
    mesh_arena_reset(m->fsm->row_arena);
    const mesh_err err = store_inbox_row_expand(m->fsm, m->fsm->row_arena, STORE_ON_COLD_SKIP, &deletion);
    for (unseen_message *g = m->unseen; err == MESH_OK && g < m->unseen + m->n_unseen; g++) {
        if (g->thread != 0 && g->seq == deletion->ref_seq && strcmp(g->row->chat, row->chat) == 0) {
            g->gone = true;
        }
    }
    return err == MESH_NOT_FOUND ? MESH_OK : err;
}

/* Returns the inbox position up to which no device needs a push notification. This is the lowest notified_upto among
 * the devices that are registered for push notifications. */
static uint64_t notified_all(const store_user *user)
{
    uint64_t upto = user->head;
    for (size_t i = 0; i < user->n_devices; i++) {
        const store_push *push = user->devices[i].push;
        upto = push != NULL ? mesh_min(upto, push->notified_upto) : upto;
    }
    return upto;
}

/* Returns the inbox position up to which all messages have been seen or announced. */
static uint64_t settled_upto(const store_user *user)
{
    return mesh_max(store_push_seen_upto(user), notified_all(user));
}

/* Returns the inbox position above which a job reads every row. */
static uint64_t job_start(const store_user *user)
{
    return user->head - mesh_min(user->head, STORE_PUSH_ENTRIES);
}

typedef struct inbox_row {
    uint64_t inbox_seq;
    Mesh__Entry *entry;
} inbox_row;

/* Adds the rows from `upto` down to above `after`. It reads them in ascending order, because in LevelDB a step back
 * costs as much as a seek. */
static mesh_err add_rows(builder *m, store_scan *scan, uint64_t after, uint64_t upto)
{
    if (upto <= after) {
        return MESH_OK;
    }
    inbox_row *rows = mesh_arena_alloc_uninit(m->arena, (upto - after) * sizeof *rows);
    size_t n = 0;
    store_key first;
    store_key_inbox(&first, m->user->slot, m->user->id, after + 1);
    for (bool valid = store_scan_seek(scan, store_key_slice(&first)); valid && store_key_number(scan->key) <= upto;) {
        const uint64_t inbox_seq = store_key_number(scan->key);
        Mesh__Entry *entry = store_row_unpack(scan->value, &mesh__entry__descriptor, m->arena);
        if (entry == NULL || n == upto - after) {
            return MESH_CORRUPT;
        }
        rows[n++] = (inbox_row){ inbox_seq, entry };
        valid = inbox_seq < upto && store_scan_next(scan);
    }
    mesh_err err = MESH_OK;
    while (n-- > 0 && err == MESH_OK) {
        err = add_row(m, rows[n].inbox_seq, rows[n].entry);
    }
    return err;
}

/* Collects the unseen inbox entries from `upto` down to above `after`, and then those of the backlog. The entries that
 * earlier notifications covered are read only if there is a newer unseen message. */
static mesh_err read_inbox(builder *m, uint64_t after, uint64_t upto, const store_push_backlog *backlog)
{
    const uint64_t seen = store_push_seen_upto(m->user), settled = settled_upto(m->user);
    const size_t n_rows = upto - after + backlog->n_rows;
    m->unseen = mesh_arena_alloc(m->arena, n_rows * sizeof *m->unseen);
    m->deletions = mesh_arena_alloc(m->arena, n_rows * sizeof *m->deletions);
    m->chats = mesh_arena_alloc(m->arena, n_rows * sizeof *m->chats);
    store_key key;
    store_key_inboxes(&key, m->user->slot, m->user->id);
    store_scan scan = store_scan_prefix(m->fsm->kv, &key);
    m->announced = notified_all(m->user);
    mesh_err err = add_rows(m, &scan, mesh_max(after, settled), upto);
    if (err == MESH_OK && m->n_unseen > 0) {
        err = add_rows(m, &scan, mesh_max(after, seen), settled);
    }
    for (size_t i = 0; i < backlog->n_rows && err == MESH_OK && backlog->rows[i] > settled; i++) {
        err = add_rows(m, &scan, backlog->rows[i] - 1, backlog->rows[i]);
    }
    for (size_t i = 0; i < m->n_deletions && m->has_replies && err == MESH_OK; i++) {
        err = drop_hidden_reply(m, m->deletions[i]);
    }
    return store_scan_close(&scan, err);
}

/* ---- the job ---- */

typedef struct sums {
    uint64_t newest; /* inbox_seq of the newest message that warrants a notification */
    uint64_t oldest; /* inbox_seq of the oldest message that warrants a notification */
    uint64_t oldest_ms;
} sums;

static void count_messages(builder *m, sums *all)
{
    for (size_t i = 0; i < m->n_unseen; i++) {
        unseen_message *g = &m->unseen[i];
        unseen_chat *w = &m->chats[g->chat];
        if (g->gone) {
            continue;
        }
        bool mention = g->mentions || store_mentions_contain(w->row, g->seq);
        w->chat->messages++;
        w->chat->mentions += mention ? 1 : 0;
        w->chat->replies += g->thread != 0 && !mention ? 1 : 0;
        /* Rows are read newest first. In a muted chat, a reply replaces later messages that notify no one. */
        if (w->chat->last == NULL || (g->thread != 0 && w->newest == 0)) {
            w->chat->last = g->row;
            w->chat->thread = g->thread;
        }
        /* A message that arrived while the chat was muted triggers no notification, even after the mute ends. */
        g->notifies = mention || g->thread != 0 || w->chat->muted_until_ms <= g->row->ts_ms;
        if (g->notifies) {
            g->leads = w->newest == 0 || (mention && w->chat->mentions == 1);
            w->newest = mesh_max(w->newest, g->inbox_seq);
            all->newest = mesh_max(all->newest, g->inbox_seq);
            all->oldest = g->inbox_seq;
            all->oldest_ms = g->row->ts_ms;
        }
    }
}

static void put_name(const builder *m, Mesh__PushChat *chat)
{
    if (chat->kind == MESH__CHAT_KIND__CHAT_DIRECT) {
        chat->name = chat->last->sender_name;
        return;
    }
    /* A notice does not say who set the name, who may be blocked. */
    if (chat->last->channel_notice != NULL && m->user->blocked_ever == 0) {
        chat->name = chat->last->channel_notice->name;
    } else if (store_fsm_owns_id(m->fsm, chat->chat)) { /* the name stays empty for a chat on another shard */
        Mesh__PushLookup local = MESH__PUSH_LOOKUP__INIT;
        local.user = m->user->id;
        local.chat = chat->chat;
        store_read_preview_fill(m->fsm, m->arena, STORE_ON_COLD_SKIP, &local);
        chat->name = store_read_preview_name(m->fsm, m->arena, &local);
    }
}

static void put_chats(builder *m, Mesh__PushJob *job)
{
    job->chats = mesh_arena_alloc(m->arena, STORE_PUSH_CHATS * sizeof *job->chats);
    for (size_t i = 0; i < m->n_chats && job->n_chats < STORE_PUSH_CHATS; i++) {
        Mesh__PushChat *chat = m->chats[i].chat;
        if (m->chats[i].newest > 0) {
            /* Notify even if the preview cannot be read. */
            bool readable =
                store_inbox_row_read(m->fsm, m->arena, m->user->id, STORE_ON_COLD_SKIP, &chat->last) == MESH_OK;
            store_preview preview = readable && !m->chats[i].encrypted ? m->preview : STORE_PREVIEW_NONE;
            put_name(m, chat);
            chat->inbox_seq = m->chats[i].newest;
            chat->notice = chat->last->channel_notice != NULL;
            chat->last = store_read_preview_strip(m->arena, chat->last, preview);
            job->chats[job->n_chats++] = chat;
        }
    }
}

static mesh_err put_device(const builder *m, const store_device *device, bool saw_earlier, Mesh__PushJob *job)
{
    const void *target;
    store_key key;
    store_key_target(&key, m->user->slot, m->user->id, device->id);
    if (get_row(m->fsm, m->arena, &key, &mesh__push_target__descriptor, &target) != MESH_OK) {
        return MESH_CORRUPT;
    }
    Mesh__PushDevice *to = mesh_arena_alloc(m->arena, sizeof *to);
    mesh__push_device__init(to);
    to->device = mesh_arena_strdup(m->arena, device->id);
    to->number = device->push->number;
    to->target = (Mesh__PushTarget *)(uintptr_t)target;
    to->notified_upto = device->push->notified_upto;
    to->rang_ms = device->push->notified_ms;
    to->refilled_ms = device->push->refilled_ms;
    to->unseen = saw_earlier ? 0 : device->push->unseen;
    to->registered_ms = device->push->number;
    to->failures = device->push->failures;
    to->refusals = device->push->refusals;
    to->refused_since_ms = device->push->refused_since_ms;
    job->devices[job->n_devices++] = to;
    return MESH_OK;
}

/* Adds to the job each device whose notification is due now. Sets *later_ms to the earliest time at which a deferred
 * notification becomes due. */
static mesh_err put_devices(const builder *m, const sums *all, bool saw_earlier, Mesh__PushJob *job, uint64_t *later_ms)
{
    mesh_err err = MESH_OK;
    job->devices = mesh_arena_alloc(m->arena, STORE_DEVICES_MAX * sizeof *job->devices);
    for (size_t i = 0; i < m->user->n_devices && err == MESH_OK; i++) {
        const store_push *push = m->user->devices[i].push;
        if (push == NULL || (!job->test && all->newest <= push->notified_upto)) {
            continue;
        }
        if (store_push_is_held(push, all->newest, m->now_ms) && m->scope == STORE_READ_PUSH_DUE) {
            *later_ms = *later_ms == 0 ? push->held_until_ms : mesh_min(*later_ms, push->held_until_ms);
        } else {
            err = put_device(m, &m->user->devices[i], saw_earlier, job);
        }
    }
    return err;
}

/* Counts the threads with unread replies. Sets *loud only for a reply that no active device has received, because a
 * client without the feature "threads" never reads a thread. */
static mesh_err count_threads(const builder *m, uint32_t *threads, bool *loud)
{
    store_followed_totals totals;
    mesh_err err = store_followed_sum(m->fsm, m->arena, m->user->id, &totals);
    *threads = totals.threads;
    *loud = *loud || totals.alert_inbox_seq > store_push_seen_upto(m->user);
    return err;
}

/* Returns true if the device shows a notification and may be sent a push that clears it. */
static bool may_clear(const builder *m, const store_push *push)
{
    return push != NULL && push->unseen > 0 && push->cleared_ms + STORE_PUSH_CLEAR_MS <= m->now_ms;
}

/* Adds the devices that still show a notification although everything has been read. */
static mesh_err put_shown(const builder *m, Mesh__PushJob *job)
{
    mesh_err err = MESH_OK;
    for (size_t i = 0; i < m->user->n_devices && err == MESH_OK; i++) {
        if (may_clear(m, m->user->devices[i].push)) {
            err = put_device(m, &m->user->devices[i], true, job);
            bool web =
                err == MESH_OK && job->devices[job->n_devices - 1]->target->platform == MESH__PUSH_PLATFORM__PUSH_WEB;
            /* Remove the device again if it uses Web Push. A push that clears a notification is silent, and browsers
             * revoke the permission after silent pushes. */
            job->n_devices -= web;
        }
    }
    job->clear = true;
    return err;
}

static bool has_policy(const builder *m, mesh_tenant_limit policy)
{
    return store_tenant_rows_policy(m->fsm, m->user->id, policy) == 1;
}

static void apply_policies(builder *m, Mesh__PushJob *job)
{
    bool opted_in = job->wishes != NULL && job->wishes->previews;
    bool undecided = job->wishes == NULL || job->wishes->preview_choice == MESH__PREVIEW_CHOICE__PREVIEW_DEFAULT;
    job->per_chat = has_policy(m, MESH_TENANT_PUSH_PER_CHAT);
    job->chat_ids = has_policy(m, MESH_TENANT_PUSH_CHAT_IDS);
    job->default_previews =
        (opted_in || undecided) && m->fsm->level >= STORE_GROUP_LEVEL_V1 && has_policy(m, MESH_TENANT_PUSH_PREVIEWS);
    if (job->default_previews) {
        m->preview = STORE_PREVIEW_TEXT_AND_FILES;
    } else if (opted_in && mesh_conf_int(m->fsm->conf, "push.previews") != 0) {
        m->preview = STORE_PREVIEW_TEXT;
    }
}

static mesh_err load_preferences(builder *m, Mesh__PushJob *job)
{
    const void *item;
    store_key key;
    store_key_state(&key, m->user->slot, m->user->id, STORE_STATE_SETTINGS);
    mesh_err err = get_row(m->fsm, m->arena, &key, &mesh__state_item__descriptor, &item);
    const Mesh__Settings *settings = err == MESH_OK ? ((const Mesh__StateItem *)item)->settings : NULL;
    job->wishes = settings != NULL ? settings->wishes : NULL;
    apply_policies(m, job);
    return err == MESH_NOT_FOUND ? MESH_OK : err;
}

static mesh_err get_user(store_fsm *fsm, const char *id, store_user **user_p)
{
    mesh_err err = store_users_get(fsm->users, id, user_p);
    return err == MESH_OK && (*user_p)->n_push_devices > 0 ? store_users_load_devices(fsm->users, *user_p) : err;
}

void store_read_push_backlog_fini(store_push_backlog *backlog)
{
    free(backlog->rows);
    *backlog = (store_push_backlog){ 0 };
}

static int compare_descending(const void *a, const void *b)
{
    const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    return (x < y) - (x > y);
}

/* Replaces the backlog's rows. Leading messages have their own limit, so that one chat cannot displace the others. */
static void keep_pending(const builder *m, store_push_backlog *backlog)
{
    uint64_t rows[4 * STORE_PUSH_OLDER] = { 0 }; /* two limits, and up to two rows per message */
    size_t n = 0, n_leading = 0, n_others = 0;
    for (size_t i = 0; i < m->n_unseen; i++) {
        const unseen_message *g = &m->unseen[i];
        size_t *kept = g->leads ? &n_leading : &n_others;
        if (g->notifies && *kept < STORE_PUSH_OLDER) {
            ++*kept;
            rows[n++] = g->inbox_seq;
            if (g->other_inbox_seq != 0) {
                rows[n++] = g->other_inbox_seq;
            }
        }
    }
    qsort(rows, n, sizeof *rows, compare_descending);
    free(backlog->rows);
    backlog->rows = n > 0 ? mesh_memdup(rows, n * sizeof *rows) : NULL;
    backlog->n_rows = n;
}

mesh_err store_read_push_search(store_fsm *fsm, mesh_arena *arena, const char *id, store_push_backlog *backlog,
                                bool *done_p)
{
    store_user *user;
    *done_p = true;
    mesh_err err = get_user(fsm, id, &user);
    if (err != MESH_OK || user->n_push_devices == 0 || !store_fsm_owns(fsm, user->slot)) {
        return err;
    }
    if (backlog->era != store_fsm_era(fsm, user->slot) || backlog->upto > job_start(user)) {
        store_read_push_backlog_fini(backlog);
        backlog->era = store_fsm_era(fsm, user->slot);
    }
    const uint64_t after = mesh_max(backlog->upto, mesh_max(user->trimmed, settled_upto(user)));
    if (after >= job_start(user)) {
        return MESH_OK;
    }
    builder m = { .fsm = fsm, .arena = arena, .user = user };
    const uint64_t upto = mesh_min(after + STORE_PUSH_ENTRIES, job_start(user));
    err = read_inbox(&m, after, upto, backlog);
    if (err == MESH_OK) {
        count_messages(&m, &(sums){ 0 });
        keep_pending(&m, backlog);
        backlog->upto = upto;
        *done_p = upto == job_start(user);
    }
    return err;
}

mesh_err store_read_push_job(store_fsm *fsm, mesh_arena *arena, const char *id, const store_push_backlog *backlog,
                             uint64_t now_ms, store_read_push_scope scope, Mesh__PushJob **job_p, uint64_t *later_ms,
                             bool *saw_earlier)
{
    const bool test = scope == STORE_READ_PUSH_TEST;
    store_user *user;
    sums all = { 0 };
    *job_p = NULL;
    *later_ms = 0;
    *saw_earlier = false;
    mesh_err err = get_user(fsm, id, &user);
    if (err != MESH_OK || user->n_push_devices == 0 || !store_fsm_owns(fsm, user->slot) ||
        (!test && store_tenant_rows_is_suspended(fsm, id))) {
        return err;
    }
    builder m = { .fsm = fsm, .arena = arena, .user = user, .now_ms = now_ms, .scope = scope };
    Mesh__PushJob *job = mesh_arena_alloc(arena, sizeof *job);
    mesh__push_job__init(job);
    job->test = test;
    job->tracks_failures = true;
    err = read_inbox(&m, job_start(user), user->head, backlog);
    if (err != MESH_OK) {
        return err;
    }
    count_messages(&m, &all);
    uint64_t last_notified = 0;
    for (size_t i = 0; i < user->n_devices; i++) {
        last_notified =
            mesh_max(last_notified, user->devices[i].push != NULL ? user->devices[i].push->notified_upto : 0);
    }
    *saw_earlier = all.oldest > last_notified;
    err = put_devices(&m, &all, *saw_earlier, job, later_ms);
    bool clears = false;
    for (size_t i = 0; i < user->n_devices && all.newest == 0 && !test; i++) {
        clears = clears || may_clear(&m, user->devices[i].push);
    }
    if (err != MESH_OK || (job->n_devices == 0 && !clears)) {
        return err;
    }
    bool loud = false;
    job->user = mesh_arena_strdup(arena, user->id);
    job->era = store_fsm_era(fsm, user->slot);
    job->upto = user->head;
    job->oldest_ms = all.oldest_ms;
    err = load_preferences(&m, job);
    if (err == MESH_OK) {
        err = store_read_badge(fsm, arena, user, now_ms, &job->badge, clears ? &loud : NULL);
    }
    err = err == MESH_OK ? count_threads(&m, &job->threads, &loud) : err;
    if (err == MESH_OK && clears && !loud) {
        err = put_shown(&m, job);
    }
    put_chats(&m, job);
    *job_p = err == MESH_OK && job->n_devices > 0 ? job : NULL;
    return err;
}

bool store_read_push_idle(store_fsm *fsm, mesh_arena *arena, const char *id, uint64_t now_ms, Mesh__PushFates *log)
{
    store_user *user;
    if (get_user(fsm, id, &user) != MESH_OK || user->n_push_devices == 0 || !store_fsm_owns(fsm, user->slot) ||
        user->head - notified_all(user) < STORE_PUSH_BEHIND) {
        return false;
    }
    mesh__push_fates__init(log);
    log->user = mesh_arena_strdup(arena, user->id);
    log->era = store_fsm_era(fsm, user->slot);
    log->upto = user->head;
    log->at_ms = now_ms;
    log->fates = mesh_arena_alloc(arena, STORE_DEVICES_MAX * sizeof *log->fates);
    for (size_t i = 0; i < user->n_devices; i++) {
        if (user->devices[i].push != NULL) {
            Mesh__PushFate *fate = log->fates[log->n_fates++] = mesh_arena_alloc(arena, sizeof *fate);
            mesh__push_fate__init(fate);
            fate->device = mesh_arena_strdup(arena, user->devices[i].id);
            fate->number = user->devices[i].push->number;
        }
    }
    return true;
}

bool store_read_push_ack_is_redundant(store_fsm *fsm, const Mesh__InboxAck *ack)
{
    store_user *user;
    if (store_users_get(fsm->users, ack->user, &user) != MESH_OK ||
        store_users_load_devices(fsm->users, user) != MESH_OK) {
        return false;
    }
    const store_device *device = store_user_device(user, ack->device);
    return device != NULL && ack->inbox_seq <= device->cursor &&
           (!ack->active || user->n_push_devices == 0 || ack->inbox_seq <= device->seen);
}

mesh_err store_read_push_may_be_pending(store_fsm *fsm, const char *id, bool *may)
{
    store_user *user;
    *may = false;
    mesh_err err = get_user(fsm, id, &user);
    if (err != MESH_OK || user->n_push_devices == 0 || !store_fsm_owns(fsm, user->slot) ||
        store_push_seen_upto(user) >= user->head) {
        return err;
    }
    for (size_t i = 0; i < user->n_devices; i++) {
        *may = *may || (user->devices[i].push != NULL && user->devices[i].push->notified_upto < user->head);
    }
    return MESH_OK;
}
