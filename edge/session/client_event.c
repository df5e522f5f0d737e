/* Converts mesh messages (entries, chat summaries, user state) to their client protocol equivalents. */
#include "edge/session/client_event.h"

#include <string.h>

#include "edge/auth/permissions.h"
#include "edge/common/features.h"
#include "edge/session/user_ban.h"
#include "mesh/base/id.h"
#include "mesh/msg/content_check.h"
#include "mesh/msg/stream_entry.h"
#include "mesh/text/json.h"
#include "mesh/text/utf8.h"

char *edge_client_event_bare(const char *qid)
{
    return (char *)(uintptr_t)(qid[0] == '\0' ? qid : mesh_qid_bare(qid));
}

static void *copy_array(mesh_arena *arena, size_t n)
{
    return mesh_arena_alloc(arena, n * sizeof(void *) + 1);
}

static Client__Attachment **attachments(mesh_arena *arena, Mesh__Attachment *const *from, size_t n)
{
    Client__Attachment **to = copy_array(arena, n);
    for (size_t i = 0; i < n; i++) {
        to[i] = mesh_arena_alloc(arena, sizeof *to[i]);
        client__attachment__init(to[i]);
        to[i]->ref = from[i]->ref;
        to[i]->name = from[i]->name;
        to[i]->content_type = from[i]->content_type;
        to[i]->size = from[i]->size;
        to[i]->width = from[i]->width;
        to[i]->height = from[i]->height;
        to[i]->preview = from[i]->preview;
    }
    return to;
}

static char **bare_ids(mesh_arena *arena, char *const *from, size_t n)
{
    char **to = copy_array(arena, n);
    for (size_t i = 0; i < n; i++) {
        to[i] = edge_client_event_bare(from[i]);
    }
    return to;
}

/* Copies a bytes field into a NUL-terminated string. */
static char *text(mesh_arena *arena, ProtobufCBinaryData from)
{
    static char none[] = "";
    if (from.len == 0) {
        return none;
    }
    char *to = mesh_arena_alloc(arena, from.len + 1);
    memcpy(to, from.data, from.len);
    return to;
}

/* ---- the feature `edits` ---- */

static bool has_full_form(const Mesh__Entry *entry)
{
    return entry->kind >= MESH__ENTRY_KIND__ENTRY_EDITED || entry->quote != NULL || entry->thread != 0 ||
           entry->n_mentions > 0 || entry->mention_all || entry->forwarded != NULL || entry->edited_ms != 0 ||
           entry->deleted || entry->n_reactions > 0 || entry->replies > 0 || entry->n_user_names > 0 || entry->off ||
           entry->rules != NULL || entry->erased || mesh_stream_entry_is_start(entry) || entry->channel ||
           entry->channel_notice != NULL || entry->poll != NULL;
}

static bool has_threads_form(const Mesh__Entry *entry)
{
    return entry->thread_only || entry->thread_state != NULL || entry->replies > 0 ||
           (entry->thread != 0 && entry->kind == MESH__ENTRY_KIND__ENTRY_DELETED);
}

edge_form edge_client_event_last_form(const Mesh__Entry *entry)
{
    return has_threads_form(entry) ? EDGE_FORM_THREADS : has_full_form(entry) ? EDGE_FORM_FULL : EDGE_FORM_PLAIN;
}

edge_form edge_client_event_form(const edge_session *s, const Mesh__Entry *entry)
{
    if ((s->features & EDGE_FEATURE_THREADS) != 0 && has_threads_form(entry)) {
        return EDGE_FORM_THREADS;
    }
    if (entry->channel_notice != NULL) {
        return (s->features & EDGE_FEATURE_CHANNELS) != 0 ? EDGE_FORM_FULL : EDGE_FORM_PLAIN;
    }
    bool hides = entry->kind == MESH__ENTRY_KIND__ENTRY_DELETED && entry->n_users > 0;
    bool knows = (s->features & EDGE_FEATURE_EDITS) != 0 && has_full_form(entry);
    return knows && (!hides || strcmp(entry->users[0], s->user) == 0) ? EDGE_FORM_FULL : EDGE_FORM_PLAIN;
}

static Client__Quote *quote(mesh_arena *arena, const Mesh__Quote *from)
{
    Client__Quote *to = mesh_arena_alloc(arena, sizeof *to);
    client__quote__init(to);
    to->seq = from->seq;
    to->sender = edge_client_event_bare(from->sender);
    to->sender_name = from->sender_name;
    to->sender_alias = from->sender_alias;
    to->via = from->via;
    to->body = text(arena, from->body);
    to->deleted = from->deleted;
    to->expires_ms = from->expires_ms;
    return to;
}

static Client__Forwarded *forwarded(mesh_arena *arena, const Mesh__Forwarded *from)
{
    Client__Forwarded *to = mesh_arena_alloc(arena, sizeof *to);
    client__forwarded__init(to);
    to->sender = edge_client_event_bare(from->sender);
    to->sender_name = from->sender_name;
    to->sender_alias = from->sender_alias;
    to->via = from->via;
    to->ts_ms = from->ts_ms;
    return to;
}

Client__Reaction **edge_client_event_reactions(mesh_arena *arena, Mesh__Reaction *const *from, size_t n)
{
    Client__Reaction **to = copy_array(arena, n);
    for (size_t i = 0; i < n; i++) {
        to[i] = mesh_arena_alloc(arena, sizeof *to[i]);
        client__reaction__init(to[i]);
        to[i]->reaction = from[i]->reaction;
        to[i]->count = from[i]->count;
        to[i]->mine = from[i]->mine;
    }
    return to;
}

static Client__ChatLocks *locks(mesh_arena *arena, uint32_t from)
{
    Client__ChatLocks *to = mesh_arena_alloc(arena, sizeof *to);
    client__chat_locks__init(to);
    to->chat_metadata = (from & MESH_LOCK_METADATA) != 0;
    to->editing = (from & MESH_LOCK_EDITING) != 0;
    to->deleting = (from & MESH_LOCK_DELETING) != 0;
    to->leaving = (from & MESH_LOCK_LEAVING) != 0;
    return to;
}

static Client__ChatRules *rules(mesh_arena *arena, const Mesh__Rules *from)
{
    Client__ChatRules *to = mesh_arena_alloc(arena, sizeof *to);
    client__chat_rules__init(to);
    to->add = (Client__Role)from->add;
    to->rename = (Client__Role)from->rename;
    to->pin = (Client__Role)from->pin;
    to->post = (Client__Role)from->post;
    to->mention_all = (Client__Role)from->mention_all;
    to->locks = from->locks != 0 ? locks(arena, from->locks) : NULL;
    to->keep_days = from->keep_days;
    to->disappear_s = from->disappear_s;
    to->encrypted = from->encrypted ? CLIENT__SWITCH__SWITCH_ON : CLIENT__SWITCH__SWITCH_NONE;
    to->join = (Client__Access)from->join;
    to->read = (Client__Access)from->read;
    to->grow = (Client__Switch)from->grow;
    to->slow_s = from->slow_s;
    to->list_subscribers = (Client__Switch)from->list_subscribers;
    to->listed = (Client__Switch)from->listed;
    to->no_slow = from->no_slow;
    to->notify = (Client__Notify)from->notify;
    return to;
}

static Client__Poll *poll_rule(mesh_arena *arena, const Mesh__Poll *from)
{
    Client__Poll *to = mesh_arena_alloc(arena, sizeof *to);
    client__poll__init(to);
    to->options = from->options;
    to->choices = from->choices;
    to->until_ms = from->until_ms;
    return to;
}

static void put_patched_keys(mesh_arena *arena, const Mesh__Entry *entry, Client__Message *out)
{
    out->patched_keys = mesh_arena_alloc(arena, entry->n_patched_keys * sizeof *out->patched_keys);
    for (size_t i = 0; i < entry->n_patched_keys; i++) {
        json_t *key = mesh_json_load_string(entry->patched_keys[i]);
        if (key != NULL) {
            out->patched_keys[out->n_patched_keys++] = mesh_arena_strdup(arena, json_string_value(key));
        }
        json_decref(key);
    }
}

static void put_more(mesh_arena *arena, const Mesh__Entry *entry, Client__Message *out)
{
    out->ref_seq = entry->ref_seq;
    out->n_user_names = entry->n_user_names;
    out->user_names = entry->user_names;
    out->quote = entry->quote != NULL ? quote(arena, entry->quote) : NULL;
    out->thread = entry->kind == MESH__ENTRY_KIND__ENTRY_TEXT ? entry->thread : 0;
    out->n_mentions = entry->n_mentions;
    out->mentions = bare_ids(arena, entry->mentions, entry->n_mentions);
    out->mention_all = entry->mention_all;
    out->forwarded = entry->forwarded != NULL ? forwarded(arena, entry->forwarded) : NULL;
    out->poll = entry->poll != NULL ? poll_rule(arena, entry->poll) : NULL;
    out->reaction = entry->reaction;
    out->off = entry->off;
    out->edited_ms = mesh_stream_entry_edited_ms(entry);
    out->unedited = mesh_stream_entry_is_unedited(entry);
    out->stream = entry->deleted ? CLIENT__STREAM_STATE__STREAM_STATE_NONE : (Client__StreamState)entry->stream;
    out->pieces = mesh_stream_entry_is_open(entry) && !entry->withheld ? entry->pieces : 0;
    out->ends_stream = entry->ends_stream;
    out->deleted = entry->deleted;
    out->hidden = entry->hidden;
    out->erased = entry->erased;
    out->disappeared = entry->disappeared;
    out->n_reactions = entry->n_reactions;
    out->reactions = edge_client_event_reactions(arena, entry->reactions, entry->n_reactions);
    out->replies = entry->replies;
    out->role = (Client__Role)entry->role;
    out->rules = entry->rules != NULL ? rules(arena, entry->rules) : NULL;
    out->previous_rules = entry->previous_rules != NULL ? rules(arena, entry->previous_rules) : NULL;
    out->channel = entry->channel;
}

/* Converts an entry to an empty placeholder without a kind. The placeholder goes to clients that must not receive the
 * entry itself, so that they see no gap in seq or inbox_seq. */
static void put_placeholder(const Mesh__Entry *entry, Client__Message *out)
{
    out->chat = edge_client_event_bare(entry->chat);
    out->seq = entry->seq;
    out->message_id = entry->id;
    out->ts_ms = entry->ts_ms;
    out->count = entry->count;
}

/* ---- the feature `channels` ---- */

static Client__ChannelNotice *notice(mesh_arena *arena, const Mesh__ChannelNotice *from)
{
    Client__ChannelNotice *to = mesh_arena_alloc(arena, sizeof *to);
    client__channel_notice__init(to);
    to->reason = (Client__NoticeReason)from->reason;
    to->name = from->name;
    to->last_seq = from->last_seq;
    to->count = from->count;
    to->role = (Client__Role)from->role;
    to->member_count = from->member_count;
    to->mention_seq = from->mention_seq;
    to->chat_deleted = from->chat_deleted;
    to->details_only = from->details_only;
    return to;
}

/* Returns true if the entry changes the session's user from subscriber to admin of a channel, or back. The user then
 * joins or leaves the staff: the owner, the admins and the users of API keys. Returns false for a new owner, who may
 * already have been on the staff as an admin. Also returns false for the user of an API key, who is on the staff in any
 * role. */
static bool is_own_staff_change(const edge_session *s, const Mesh__Entry *entry)
{
    if (s->key_user != NULL && strcmp(s->key_user, s->user) == 0) {
        return false;
    }
    return entry->kind == MESH__ENTRY_KIND__ENTRY_ROLE && entry->channel && entry->role != MESH__ROLE__ROLE_OWNER &&
           entry->n_users == 1 && strcmp(entry->users[0], s->user) == 0;
}

bool edge_client_event_is_membership_change(const edge_session *s, const Mesh__Entry *entry)
{
    if (is_own_staff_change(s, entry)) {
        return (s->features & EDGE_FEATURE_CHANNELS) == 0;
    }
    bool converts = entry->kind == MESH__ENTRY_KIND__ENTRY_RULES && entry->n_users > 0;
    if (!converts || (s->features & EDGE_FEATURE_CHANNELS) != 0) {
        return false;
    }
    /* The entry converts a group to a channel, or back. The meaning of entry->users depends on the direction:
     * - To a channel: it lists the users who stay full members. A user who is not listed becomes a subscriber.
     * - To a group: it lists the former subscribers. A user who is listed becomes a full member. */
    bool listed = false;
    for (size_t i = 0; i < entry->n_users && !listed; i++) {
        listed = strcmp(entry->users[i], s->user) == 0;
    }
    return listed != (bool)entry->channel;
}

void edge_client_event_message_for(mesh_arena *arena, const edge_session *s, const Mesh__Entry *entry,
                                   Client__Message *out)
{
    if ((s->rights & EDGE_RIGHT_READ) == 0) {
        client__message__init(out);
        put_placeholder(entry, out);
        return;
    }
    if (!edge_client_event_is_membership_change(s, entry)) {
        edge_client_event_message(arena, entry, edge_client_event_form(s, entry), out);
        return;
    }
    Mesh__Entry change = *entry;
    char *user = s->user;
    bool removed =
        entry->kind == MESH__ENTRY_KIND__ENTRY_ROLE ? entry->role == MESH__ROLE__ROLE_MEMBER : entry->channel;
    change.kind = removed ? MESH__ENTRY_KIND__ENTRY_REMOVED : MESH__ENTRY_KIND__ENTRY_ADDED;
    change.n_users = 1;
    change.users = &user;
    edge_client_event_message(arena, &change, EDGE_FORM_PLAIN, out);
}

bool edge_client_event_is_listed(const edge_session *s, const Mesh__Summary *chat)
{
    return !chat->channel || (s->features & EDGE_FEATURE_CHANNELS) != 0 || chat->role == MESH__ROLE__ROLE_OWNER ||
           chat->role == MESH__ROLE__ROLE_ADMIN;
}

size_t edge_client_event_keep_listed(const edge_session *s, Mesh__Summary *const *chats, Client__Summary **summaries,
                                     size_t n)
{
    size_t kept = 0;
    for (size_t i = 0; i < n; i++) {
        if (edge_client_event_is_listed(s, chats[i])) {
            summaries[kept++] = summaries[i];
        }
    }
    return kept;
}

/* ---- the feature `threads` ---- */

static Client__ThreadState *thread_state(mesh_arena *arena, const char *chat, const Mesh__ThreadState *from)
{
    Client__ThreadState *to = mesh_arena_alloc(arena, sizeof *to);
    client__thread_state__init(to);
    to->chat = edge_client_event_bare(chat);
    to->thread = from->thread;
    to->following = from->following;
    to->last_seq = from->last_seq;
    to->last_ms = from->last_ms;
    to->read_seq = from->read_seq;
    to->unread = from->unread;
    to->mentions = from->mentions;
    return to;
}

Client__ThreadState **edge_client_event_threads(mesh_arena *arena, Mesh__ThreadState *const *from, size_t n)
{
    Client__ThreadState **to = copy_array(arena, n);
    for (size_t i = 0; i < n; i++) {
        to[i] = thread_state(arena, from[i]->chat, from[i]);
    }
    return to;
}

static void put_threads(const Mesh__Entry *entry, edge_form form, Client__Message *out)
{
    bool thread_only = entry->thread_only && entry->kind == MESH__ENTRY_KIND__ENTRY_TEXT;
    if (form == EDGE_FORM_THREADS) {
        out->thread = entry->thread;
        out->thread_only = thread_only;
        out->deleted_replies = entry->deleted_replies;
        out->last_reply_ms = entry->last_reply_ms;
    } else if (thread_only) {
        /* A client without `threads` takes the `count` of the user's own message as read, and a `count` of 0 as an
         * import. With 1, neither the badge nor the order of chats changes. */
        out->silent = true;
        out->count = entry->count > 0 ? 1 : 0;
    }
}

/* ---- messages ---- */

void edge_client_event_inbox_message(mesh_arena *arena, const Mesh__Entry *from, edge_form form, Client__Message *out)
{
    bool plain = form == EDGE_FORM_PLAIN && !from->deleted;
    if (plain && mesh_stream_entry_is_start(from) && from->n_attachments == 0) {
        client__message__init(out);
        put_placeholder(from, out);
    } else if (plain && from->ends_stream && !from->off) {
        Mesh__Entry message = *from;
        message.kind = MESH__ENTRY_KIND__ENTRY_TEXT;
        edge_client_event_message(arena, &message, form, out);
    } else {
        edge_client_event_message(arena, from, form, out);
    }
}

void edge_client_event_message(mesh_arena *arena, const Mesh__Entry *from, edge_form form, Client__Message *out)
{
    if (from->channel_notice != NULL || from->thread_state != NULL) {
        client__message__init(out);
        out->chat = edge_client_event_bare(from->chat);
        out->ts_ms = from->ts_ms;
        if (from->thread_state != NULL) {
            out->thread_state = form == EDGE_FORM_THREADS ? thread_state(arena, from->chat, from->thread_state) : NULL;
        } else if (form != EDGE_FORM_PLAIN) {
            out->notice = notice(arena, from->channel_notice);
        }
        return;
    }
    if (form == EDGE_FORM_PLAIN && from->kind >= MESH__ENTRY_KIND__ENTRY_EDITED) {
        client__message__init(out);
        put_placeholder(from, out);
        return;
    }
    Mesh__Entry good = *from;
    const Mesh__Entry *entry = &good;
    /* Repair invalid content in a copy of the entry, because older store versions committed content without
     * validating it. */
    mesh_content_repair(&good, arena);
    client__message__init(out);
    out->chat = edge_client_event_bare(entry->chat);
    out->seq = entry->seq;
    out->message_id = entry->id;
    out->ts_ms = entry->ts_ms;
    out->expires_ms = entry->expires_ms;
    out->kind = (Client__EntryKind)entry->kind;
    out->sender = edge_client_event_bare(entry->sender);
    out->sender_name = entry->sender_name;
    out->sender_alias = entry->sender_alias;
    out->client_msg_id = entry->client_msg_id;
    out->content_type = entry->content_type;
    /* In an edit entry, the flag `off` means that some member is not allowed to see the edited message. Omit the
     * text in that case. */
    good.body.len = entry->off ? 0 : entry->body.len;
    out->body = text(arena, good.body);
    out->metadata = entry->off ? out->metadata : entry->metadata;
    if (entry->n_patched_keys > 0 && !entry->off) {
        put_patched_keys(arena, entry, out);
    }
    out->via = entry->via;
    out->keep_unread = entry->keep_unread;
    out->n_attachments = entry->n_attachments;
    out->attachments = attachments(arena, entry->attachments, entry->n_attachments);
    out->count = entry->count;
    out->n_users = entry->n_users;
    out->users = bare_ids(arena, entry->users, entry->n_users);
    out->n_apps = entry->n_apps;
    out->apps = entry->n_apps > 0 ? bare_ids(arena, entry->apps, entry->n_apps) : NULL;
    out->system = entry->system;
    out->silent = entry->silent;
    out->by_admin = entry->by_admin;
    out->name = entry->name;
    out->metadata_only = entry->metadata_only;
    out->chat_deleted = entry->chat_deleted;
    out->chat_encrypted = mesh_content_announces_encryption(entry);
    out->chat_kind = (Client__ChatKind)entry->chat_kind;
    if (form != EDGE_FORM_PLAIN) {
        put_more(arena, entry, out);
    }
    put_threads(entry, form, out);
}

static Client__Authors *authors(mesh_arena *arena, const Mesh__Authors *from)
{
    Client__Authors *to = mesh_arena_alloc(arena, sizeof *to);
    client__authors__init(to);
    to->name_by = edge_client_event_bare(from->name);
    to->picture_by = edge_client_event_bare(from->picture);
    to->metadata_by = edge_client_event_bare(from->metadata);
    to->request_by = edge_client_event_bare(from->request);
    return to;
}

static Client__Picture *picture(mesh_arena *arena, const Mesh__Picture *from)
{
    Client__Picture *to = mesh_arena_alloc(arena, sizeof *to);
    client__picture__init(to);
    to->seq = from->seq;
    to->ref = from->ref;
    return to;
}

/* A client with `edits` but without `previews` takes a metadata change for the chat's last message, and would reject a
 * summary with an earlier one as outdated. A client without `threads` does the same with a thread-only reply. */
static const Mesh__Entry *last_for(const edge_session *s, const Mesh__Summary *chat)
{
    bool expects_change = (s->features & (EDGE_FEATURE_EDITS | EDGE_FEATURE_PREVIEWS)) == EDGE_FEATURE_EDITS;
    bool expects_reply = (s->features & EDGE_FEATURE_THREADS) == 0 && chat->last_reply != NULL;
    const Mesh__Entry *last = expects_reply ? chat->last_reply : chat->last;
    return expects_change && chat->metadata_entry != NULL && chat->metadata_entry->seq > last->seq
               ? chat->metadata_entry
               : last;
}

Client__Summary **edge_client_event_summaries(mesh_arena *arena, const edge_session *s, Mesh__Summary *const *chats,
                                              size_t n)
{
    Client__Summary **to = copy_array(arena, n);
    for (size_t i = 0; i < n; i++) {
        const Mesh__Summary *from = chats[i];
        Client__Summary *chat = to[i] = mesh_arena_alloc(arena, sizeof *chat);
        client__summary__init(chat);
        chat->chat = edge_client_event_bare(from->chat);
        chat->kind = (Client__ChatKind)from->kind;
        chat->name = from->name;
        chat->metadata = from->metadata;
        chat->peer_avatar = from->peer_avatar;
        chat->peer = edge_client_event_bare(from->peer);
        if (from->last != NULL) {
            chat->last = mesh_arena_alloc(arena, sizeof *chat->last);
            edge_client_event_message_for(arena, s, last_for(s, from), chat->last);
            chat->last->count = from->last->count; /* the total from which clients subtract `unread` */
        }
        chat->unread = from->unread;
        chat->encrypted = from->encrypted;
        chat->read_seq = from->read_seq;
        chat->cleared_seq = from->cleared_seq;
        chat->member_count = from->member_count;
        chat->role = (Client__Role)from->role;
        chat->restriction = edge_user_ban_restriction(arena, from->restriction);
        chat->inbox_seq = from->inbox_seq;
        chat->imported_ms = from->imported_ms;
        chat->unavailable = from->unavailable;
        if (s->features != 0) {
            chat->peer_name = from->peer_name;
            chat->peer_alias = from->peer_alias;
            chat->mentions = from->mentions;
        }
        if ((s->features & EDGE_FEATURE_CHANNELS) != 0) {
            chat->channel = from->channel;
            chat->notify = (Client__Notify)from->notify;
        }
        chat->request = (s->features & EDGE_FEATURE_REQUESTS) != 0 && from->request;
        if ((s->features & EDGE_FEATURE_EDITS) != 0) {
            chat->n_pinned = from->n_pinned;
            chat->pinned = from->pinned;
            chat->rules = from->rules != NULL ? rules(arena, from->rules) : NULL;
            chat->picture = from->picture != NULL ? picture(arena, from->picture) : NULL;
            chat->authors = from->authors != NULL ? authors(arena, from->authors) : NULL;
        }
    }
    return to;
}

static Client__ChatState *chat_state(mesh_arena *arena, unsigned features, const Mesh__ChatState *from)
{
    Client__ChatState *to = mesh_arena_alloc(arena, sizeof *to);
    client__chat_state__init(to);
    to->chat = edge_client_event_bare(from->chat);
    to->read_seq = from->read_seq;
    to->read_count = from->read_count;
    to->others_delivered_seq = from->others_delivered_seq;
    to->others_read_seq = from->others_read_seq;
    to->n_others_missed = from->n_others_missed;
    to->others_missed = from->others_missed;
    to->mentions = from->subscriber_mentions && (features & EDGE_FEATURE_CHANNELS) == 0 ? 0 : from->mentions;
    to->muted_until_ms = from->muted_until_ms;
    to->pinned = from->pinned;
    to->archived = from->archived;
    to->marked_unread = from->marked_unread;
    to->unread_seq = from->unread_seq;
    to->cleared_seq = from->cleared_seq;
    to->ended = from->ended;
    to->converted_ms = from->converted_ms;
    to->n_tags = from->n_tags;
    to->tags = from->tags;
    mesh_slice draft = { from->draft.data, from->draft.len };
    if (draft.size > 0 && mesh_content_text(draft) == MESH_TEXT_VALID) {
        to->draft = mesh_arena_alloc(arena, draft.size + 1);
        memcpy(to->draft, draft.data, draft.size);
    }
    to->draft_reply_to = from->draft_reply_to;
    to->request = (features & EDGE_FEATURE_REQUESTS) != 0 && from->request;
    to->left = from->left;
    to->restriction = edge_user_ban_restriction(arena, from->restriction);
    to->n_hidden = from->n_hidden;
    to->hidden = from->hidden;
    to->votes = from->votes;
    to->n_voted_seqs = from->n_voted_seqs;
    to->voted_seqs = from->voted_seqs;
    return to;
}

static Client__PushSettings *push_settings(mesh_arena *arena, unsigned features, const Mesh__PushWishes *from)
{
    Client__PushSettings *to = mesh_arena_alloc(arena, sizeof *to);
    client__push_settings__init(to);
    to->zone = from->zone;
    to->locale = from->locale;
    to->previews = from->previews;
    /* An SDK without this feature rejects the field when an app saves the settings that it has received. */
    if ((features & EDGE_FEATURE_PREVIEWS) != 0) {
        to->preview_choice = (Client__PreviewChoice)from->preview_choice;
    }
    to->quiet = copy_array(arena, from->n_quiet);
    for (; to->n_quiet < from->n_quiet; to->n_quiet++) {
        Client__QuietHours *hours = mesh_arena_alloc(arena, sizeof *hours);
        client__quiet_hours__init(hours);
        hours->from = from->quiet[to->n_quiet]->from;
        hours->to = from->quiet[to->n_quiet]->to;
        to->quiet[to->n_quiet] = hours;
    }
    return to;
}

static Client__Settings *settings(mesh_arena *arena, unsigned features, const Mesh__Settings *from)
{
    Client__Settings *to = mesh_arena_alloc(arena, sizeof *to);
    client__settings__init(to);
    to->hide_read = from->hide_read;
    to->requests = from->requests;
    to->push = from->wishes != NULL ? push_settings(arena, features, from->wishes) : NULL;
    return to;
}

Client__Contact *edge_client_event_contact(mesh_arena *arena, const Mesh__Contact *from)
{
    Client__Contact *to = mesh_arena_alloc(arena, sizeof *to);
    client__contact__init(to);
    to->user = edge_client_event_bare(from->user);
    to->name = from->name;
    to->off = from->off;
    return to;
}

static Client__Shown *circle(mesh_arena *arena, const Mesh__Shown *from)
{
    Client__Shown *to = mesh_arena_alloc(arena, sizeof *to);
    client__shown__init(to);
    to->to = from != NULL ? (Client__Circle)from->to : to->to;
    to->n_except = from != NULL ? from->n_except : 0;
    to->except = copy_array(arena, to->n_except);
    for (size_t i = 0; i < to->n_except; i++) {
        to->except[i] = edge_client_event_bare(from->except[i]);
    }
    return to;
}

static Client__Audience *audience(mesh_arena *arena, const Mesh__Audience *from)
{
    Client__Audience *to = mesh_arena_alloc(arena, sizeof *to);
    client__audience__init(to);
    to->online = circle(arena, from->online);
    to->last_seen = circle(arena, from->last_seen);
    return to;
}

static Client__Status *status(mesh_arena *arena, const Mesh__Status *from)
{
    Client__Status *to = mesh_arena_alloc(arena, sizeof *to);
    client__status__init(to);
    to->show = (Client__StatusShow)from->show;
    to->text = from->text;
    to->until_ms = from->until_ms;
    return to;
}

void edge_client_event_state(mesh_arena *arena, unsigned features, Mesh__StateItem *const *items, size_t n,
                             uint64_t after, Client__StateChanges *out)
{
    out->chats = copy_array(arena, n);
    out->blocked = copy_array(arena, n);
    out->unblocked = copy_array(arena, n);
    out->contacts = copy_array(arena, n);
    for (size_t i = 0; i < n; i++) {
        const Mesh__StateItem *item = items[i];
        if (item->state_seq <= after) {
            continue;
        }
        if (item->chat != NULL) {
            out->chats[out->n_chats++] = chat_state(arena, features, item->chat);
        } else if (item->settings != NULL) {
            out->settings = settings(arena, features, item->settings);
        } else if (item->person != NULL && item->person->blocked) {
            out->blocked[out->n_blocked++] = edge_client_event_bare(item->person->user);
        } else if (item->person != NULL) {
            out->unblocked[out->n_unblocked++] = edge_client_event_bare(item->person->user);
        } else if (item->contact != NULL) {
            out->contacts[out->n_contacts++] = edge_client_event_contact(arena, item->contact);
        } else if (item->audience != NULL) {
            out->audience = audience(arena, item->audience);
        } else if (item->status != NULL) {
            out->status = status(arena, item->status);
        } else if (item->keys) {
            out->keys = true;
        }
    }
}

Client__CardShown edge_client_event_card(const Mesh__Card *from)
{
    Client__CardShown card = CLIENT__CARD_SHOWN__INIT;
    card.user = edge_client_event_bare(from->user);
    card.name = from->name;
    card.avatar = from->avatar;
    card.large_avatar = from->large_avatar;
    card.locale = from->locale;
    card.zone = from->zone;
    card.metadata = from->metadata;
    card.guest = from->guest;
    return card;
}

Client__CardShown edge_client_event_card_for(const edge_session *s, const Mesh__Card *from)
{
    Client__CardShown card = edge_client_event_card(from);
    if (s->device != NULL && strcmp(from->user, s->user) == 0) {
        card.guest = false;
    }
    return card;
}

Client__Sent edge_client_event_sent(const Mesh__Sent *sent)
{
    Client__Sent ack = CLIENT__SENT__INIT;
    ack.state = CLIENT__SENT_STATE__SENT_STATE_SENT;
    ack.durable = sent->durable;
    ack.chat = edge_client_event_bare(sent->chat);
    ack.seq = sent->seq;
    ack.message_id = sent->id;
    ack.ts_ms = sent->ts_ms;
    ack.dup = sent->dup;
    ack.client_msg_id = sent->client_msg_id;
    ack.warning = sent->out_of_order ? (char *)EDGE_CLIENT_EVENT_OUT_OF_ORDER : ack.warning;
    return ack;
}

void edge_client_event_refuse(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, mesh_fault fault,
                              const char *why, size_t place)
{
    char text[MESH_QID_MAX + 256];
    if (why[0] == '\0') {
        why = place > 0 && fault == FAULT_NOT_FOUND
                  ? "the chat does not exist, the author has no access to it, or the message `reply_to` does not exist"
                  : mesh_fault_get((uint32_t)fault)->message;
    }
    mesh_utf8_format(text, sizeof text, "messages[%zu]: %s", place - 1, why);
    edge_session_error(turn, core, s, id, (uint32_t)fault, place > 0 ? text : why);
}
