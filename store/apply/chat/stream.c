/* Appends pieces to streamed messages, and ends their streams. */
#include "store/apply/chat/stream.h"

#include <string.h>

#include "mesh/base/num.h"
#include "mesh/msg/content_check.h"
#include "mesh/msg/metadata_patch.h"
#include "mesh/msg/stream_entry.h"
#include "mesh/version.h"
#include "store/apply/access/bans.h"
#include "store/apply/channel/subscriber.h"
#include "store/apply/chat/apply_change.h"
#include "store/apply/chat/members/post_limits.h"
#include "store/apply/chat/messages/disappear.h"
#include "store/apply/chat/messages/followers.h"
#include "store/apply/chat/messages/reply.h"
#include "store/apply/chat/settings/epoch.h"
#include "store/apply/common/annotations.h"
#include "store/apply/common/entry.h"
#include "store/apply/common/entry_resolve.h"
#include "store/apply/model/permissions.h"
#include "store/apply/retention/due_index.h"
#include "store/apply/search/search_index.h"
#include "store/apply/webhooks/webhook_queue.h"
#include "store/apply/webhooks/webhook_versions.h"

/* The state of a request while it is being applied. */
typedef struct stream {
    const Mesh__StreamWrite *request;
    store_chat *chat;
    const store_member *by;
    Mesh__Entry *message;
    Mesh__ChatEvent *hint; /* set if the request appended a piece */
    Mesh__Entry *end;      /* set if the request ended the stream, or patched it after its end */
    char *metadata;        /* the result of the request's patch; NULL if the metadata has not changed */
    bool patch_ignored;
} stream;

/* ---- start and end ---- */

void store_stream_start(store_fsm *fsm, const store_chat *chat, Mesh__Entry *message)
{
    message->stream = MESH__STREAM_STATE__STREAM_OPEN;
    message->piece_ms = fsm->stamp;
    message->stream_timer = fsm->level >= STORE_GROUP_LEVEL_V1_1 ? chat->disappear_s + 1 : 0;
    store_due_index_add(fsm, chat->id, chat->head_seq + 1, fsm->stamp + STORE_STREAM_IDLE_MS);
}

/* A sender who has left gets no name, because an erasure may be under way. */
static const char *sender_name(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *message)
{
    const store_member *sender = store_chat_member(chat, message->sender);
    if (sender == NULL || !store_member_present(sender)) {
        return message->by_admin ? message->sender_name : "";
    }
    return sender->name != NULL ? mesh_arena_strdup(fsm->arena, sender->name) : message->sender_name;
}

static Mesh__Entry *discard(store_fsm *fsm, store_chat *chat, Mesh__Entry *message)
{
    message->discarded = true;
    return store_apply_change_disappear(fsm, chat, message);
}

static Mesh__Entry *append_edit(store_fsm *fsm, store_chat *chat, const Mesh__Entry *message, bool repeats)
{
    Mesh__Entry *edit =
        store_entry_new(fsm, MESH__ENTRY_KIND__ENTRY_EDITED, message->sender, sender_name(fsm, chat, message), "");
    store_entry_resolve_copy_text(edit, message);
    edit->ends_stream = !repeats;
    edit->repeats_end = repeats;
    edit->ref_seq = message->seq;
    edit->thread_only = edit->ref_imported = message->thread_only;
    edit->ref_count = message->thread_only ? 0 : message->count;
    edit->content_type = message->content_type;
    edit->by_admin = message->by_admin;
    edit->sender_alias = message->sender_alias && strcmp(edit->sender_name, message->sender_name) == 0;
    edit->off = store_reply_closed(chat, message->seq);
    store_entry_append(fsm, chat, edit);
    return edit;
}

/* Appends and returns the edit that delivers the final text, or the deletion of a message that failed while it was
 * empty. Its sender is the author, whatever ended the stream. */
static Mesh__Entry *end(store_fsm *fsm, store_chat *chat, Mesh__Entry *message, Mesh__StreamState state)
{
    if (state == MESH__STREAM_STATE__STREAM_INTERRUPTED && message->body.len == 0 && message->n_attachments == 0 &&
        fsm->level >= STORE_GROUP_LEVEL_V1_1) {
        return discard(fsm, chat, message);
    }
    uint32_t timer_s = message->stream_timer != 0 ? message->stream_timer - 1 : chat->disappear_s;
    bool patched = message->patched;
    message->patched = false;
    message->stream = state;
    message->stream_timer = message->stable_piece = 0;
    message->piece_ms = message->piece_hash = 0;
    message->edited_ms = MESH_STREAM_FINAL_MS;
    message->edited_seq = chat->head_seq + 1;
    message->expires_ms = store_disappear_start(fsm, chat, message->seq, timer_s);
    store_entry_save(fsm, chat, message);
    store_search_index_changed(fsm, chat, message->seq);
    store_entry_resolve_pending(fsm, chat, message);

    Mesh__Entry *edit = append_edit(fsm, chat, message, false);
    store_followers_on_change(fsm, chat, message, edit);
    /* The protocol lets a client take metadata only from an ordinary edit (docs/reference/streams.md). */
    return patched ? append_edit(fsm, chat, message, true) : edit;
}

bool store_stream_can_end(const store_fsm *fsm, const Mesh__Entry *message)
{
    return (!message->patched || fsm->entry.n_pending < fsm->at + STORE_ENTRY_EXTRA_ITEMS) &&
           !store_followers_is_busy(fsm, message);
}

void store_stream_check_timeout(store_fsm *fsm, store_chat *chat, Mesh__Entry *message)
{
    uint64_t deadline = mesh_min(message->piece_ms + STORE_STREAM_IDLE_MS, message->ts_ms + STORE_STREAM_MAX_MS);
    if (fsm->stamp < deadline) {
        store_due_index_add(fsm, chat->id, message->seq, deadline);
    } else {
        (void)end(fsm, chat, message, MESH__STREAM_STATE__STREAM_INTERRUPTED);
    }
}

/* Returns the size of the message. */
static size_t note_if_open(store_fsm *fsm, const store_chat *chat, uint64_t seq)
{
    store_key key;
    store_key_entry(&key, chat->slot, chat->id, seq);
    const Mesh__Entry *message =
        seq > chat->expired_seq ? store_row_load(fsm, &key, &mesh__entry__descriptor, fsm->arena) : NULL;
    if (message != NULL && mesh_stream_entry_is_open(message)) {
        store_webhook_versions_note_stream(fsm, message);
    }
    return message != NULL ? mesh_wire_size(message) : 0;
}

void store_stream_note_chat_deletion(store_fsm *fsm, const store_chat *chat)
{
    if (!store_webhook_queue_has_versions(fsm, chat->id)) {
        return;
    }
    store_key prefix;
    store_key_slot_rows(&prefix, STORE_TABLE_DUE, chat->slot);
    store_scan scan = store_scan_prefix(fsm->kv, &prefix);
    Mesh__Due due;
    mesh_slot slot;
    size_t rows = 0, bytes = 0;
    /* An open stream is due within STORE_STREAM_IDLE_MS, or later if the clock was set back. */
    while (store_scan_next(&scan) && store_due_index_parse(scan.key, &slot, &due) &&
           due.due_ms <= fsm->stamp + STORE_STREAM_MAX_MS) {
        if (rows++ == STORE_STREAM_SEARCH_ROWS || bytes >= STORE_STREAM_SEARCH_BYTES) {
            if (due.due_ms <= fsm->stamp + STORE_STREAM_IDLE_MS) {
                store_webhook_versions_note_stream(fsm, NULL);
            }
            break;
        }
        if (strcmp(due.chat, chat->id) == 0) {
            bytes += note_if_open(fsm, chat, due.seq);
        }
    }
    store_fsm_close_scan(fsm, &scan);
    /* The scan has not seen the streams that the current log entry has started. */
    for (size_t i = 0; i < fsm->entry.n_pending; i++) {
        const Mesh__Entry *entry = fsm->pending[i].entry;
        if (mesh_stream_entry_is_start(entry) && strcmp(entry->chat, chat->id) == 0) {
            (void)note_if_open(fsm, chat, entry->seq);
        }
    }
}

/* ---- pieces ---- */

/* Sets *body to the message's whole text after the request, followed by a NUL. */
static mesh_fault next_text(store_fsm *fsm, const stream *s, ProtobufCBinaryData *body)
{
    Mesh__Entry kept = *s->message;
    bool rewrites = s->request->verdict == MESH__PIECE_VERDICT__PIECE_REWRITTEN;
    if (rewrites) {
        kept.body.len = s->request->body_from;
        if (!mesh_stream_entry_can_split(s->message, kept.body.len)) {
            return FAULT_CONFLICT;
        }
    }
    char *text = mesh_stream_entry_join(fsm->arena, &kept, rewrites ? s->request->body : s->request->text);
    *body = (ProtobufCBinaryData){ strlen(text), (uint8_t *)text };
    bool fits =
        body->len <= MESH_TEXT_MAX || mesh_content_text((mesh_slice){ body->data, body->len }) == MESH_TEXT_VALID;
    return fits ? FAULT_NONE : FAULT_TEXT_TOO_LONG;
}

/* Applies the request's patch to the message, which the caller saves. */
static mesh_fault patch(store_fsm *fsm, stream *s)
{
    if (s->request->metadata_patch[0] == '\0') {
        return FAULT_NONE;
    }
    const char *before = s->message->metadata;
    const mesh_fault fault = s->chat->epoch != 0
                                 ? FAULT_ENCRYPTION_REQUIRED
                                 : store_annotations_patch(fsm, s->message, s->request->metadata_patch, "");
    if (strcmp(before, s->message->metadata) != 0) {
        static char no_keys[] = "{}";
        s->metadata = s->message->metadata[0] != '\0' ? s->message->metadata : no_keys;
        s->message->patched = fsm->entry.needs_purge = true;
    }
    return fault;
}

/* Builds the hint for the `added` text, which is NULL if earlier text has changed. All viewers get the same hint, so it
 * has no text if some member may not read the message. */
static Mesh__ChatEvent *new_hint(store_fsm *fsm, const stream *s, char *added)
{
    Mesh__ChatEvent *hint = mesh_arena_alloc(fsm->arena, sizeof *hint);
    mesh__chat_event__init(hint);
    hint->user = s->request->user;
    hint->chat = s->request->chat;
    hint->seq = s->message->seq;
    hint->index = s->request->index;
    char *metadata = s->metadata != NULL ? s->metadata : hint->metadata;
    size_t size = added != NULL ? strlen(added) + strlen(metadata) : SIZE_MAX;
    hint->reload = size > STORE_STREAM_HINT_BYTES || (size > 0 && store_reply_closed(s->chat, hint->seq));
    hint->metadata = hint->reload ? hint->metadata : metadata;
    hint->data = hint->reload ? hint->data : added;
    hint->channel = s->chat->channel;
    hint->removals = s->chat->removals;
    return hint;
}

/* Records what partial reads and the webhook need to know of the next piece. Pieces below level 11 left no record. */
static void track_piece(store_fsm *fsm, const stream *s, const char *added)
{
    Mesh__Entry *message = s->message;
    if (s->request->verdict == MESH__PIECE_VERDICT__PIECE_REWRITTEN ||
        (message->stable_piece == 0 && message->pieces > 0)) {
        message->rewritten = true;
    }
    if (added == NULL || message->stable_piece == 0) {
        message->stable_piece = s->request->index;
    }
    if (added == NULL || added[0] != '\0') {
        store_webhook_queue_piece(fsm, s->chat, message);
    }
}

static mesh_fault save_piece(store_fsm *fsm, stream *s)
{
    ProtobufCBinaryData shown = s->message->body, body;
    mesh_fault fault = next_text(fsm, s, &body);
    fault = fault == FAULT_NONE ? patch(fsm, s) : fault;
    if (fault != FAULT_NONE) {
        return fault;
    }
    bool extends = shown.len == 0 || strncmp((const char *)body.data, (const char *)shown.data, shown.len) == 0;
    char *added = extends ? (char *)body.data + shown.len : NULL;
    if (fsm->level >= STORE_GROUP_LEVEL_V1_1) {
        track_piece(fsm, s, added);
    }
    s->hint = new_hint(fsm, s, added);
    s->message->body = body;
    s->message->pieces++;
    s->message->piece_ms = fsm->stamp;
    s->message->piece_hash = s->request->hash;
    /* The text is newer than every entry so far, which withholds it from the members who have left. */
    s->message->edited_seq = s->chat->head_seq + 1;
    store_entry_save(fsm, s->chat, s->message);
    return FAULT_NONE;
}

static mesh_fault append(store_fsm *fsm, stream *s)
{
    const Mesh__StreamWrite *piece = s->request;
    if (piece->index <= s->message->pieces) {
        bool differs = piece->index < s->message->pieces ? mesh_stream_entry_lacks(s->message, piece->text)
                                                         : piece->hash != s->message->piece_hash;
        return differs ? FAULT_CONFLICT : FAULT_NONE;
    }
    if (piece->index != s->message->pieces + 1 || piece->verdict == MESH__PIECE_VERDICT__PIECE_UNCHECKED) {
        return FAULT_CONFLICT;
    }
    if (piece->verdict == MESH__PIECE_VERDICT__PIECE_REFUSED || s->chat->epoch != 0) {
        s->end = end(fsm, s->chat, s->message, MESH__STREAM_STATE__STREAM_INTERRUPTED);
        return s->chat->epoch != 0 ? FAULT_ENCRYPTION_REQUIRED : FAULT_REFUSED;
    }
    return s->by->admin || store_post_limits_may_stream(fsm, s->chat, piece->user) ? save_piece(fsm, s)
                                                                                   : FAULT_UNSUPPORTED;
}

/* Applies moderation's verdict on the whole text, before the stream ends. */
static mesh_fault apply_final_verdict(store_fsm *fsm, stream *s)
{
    if (s->request->verdict == MESH__PIECE_VERDICT__PIECE_REFUSED) {
        s->end = discard(fsm, s->chat, s->message);
        return FAULT_REFUSED;
    }
    if (s->request->verdict == MESH__PIECE_VERDICT__PIECE_UNCHECKED) { /* the edge found no text to check */
        return s->message->body.len == 0 ? FAULT_NONE : FAULT_CONFLICT;
    }
    return s->request->index == s->message->pieces + 1 ? next_text(fsm, s, &s->message->body) : FAULT_CONFLICT;
}

/* ---- after the end ---- */

/* As its own condition, a patch succeeds only if the metadata already has its values. */
static bool would_patch(store_fsm *fsm, const stream *s)
{
    char *result = s->message->metadata, *patch = s->request->metadata_patch;
    return patch[0] != '\0' && mesh_metadata_patch_apply(fsm->arena, &result, patch, patch, SIZE_MAX) != FAULT_NONE;
}

/* An annotation may overtake the `stream.finish` of a stream that a reader or a timeout has ended. */
static bool takes_finish_patch(const Mesh__Entry *message)
{
    return message->edited_ms == MESH_STREAM_FINAL_MS ||
           (mesh_stream_entry_is_unedited(message) && !message->text_edit->has_finish_patch &&
            message->stream != MESH__STREAM_STATE__STREAM_FINISHED);
}

/* A reader or a timeout can end a stream at any moment, and a request may be a retry, so neither is an error. The patch
 * of `stream.finish` becomes an edit, but only the first one, because a retry must not undo a later edit. */
static mesh_fault patch_ended(store_fsm *fsm, stream *s)
{
    bool appends = s->request->state == MESH__STREAM_STATE__STREAM_OPEN;
    s->patch_ignored = true;
    if (s->chat->epoch != 0) {
        return FAULT_NONE; /* an error would start a purge, and so change how stored logs replay */
    }
    if (appends) {
        bool is_new = s->request->index > s->message->pieces;
        return is_new && s->message->stream == MESH__STREAM_STATE__STREAM_FINISHED ? FAULT_CONFLICT : FAULT_NONE;
    }
    if (!takes_finish_patch(s->message) || s->message->deleted || fsm->level < STORE_GROUP_LEVEL_V1_2) {
        return FAULT_NONE;
    }
    if (fsm->level >= STORE_GROUP_LEVEL_V2) {
        s->message->text_edit = store_annotations_text_edit(fsm->arena, s->message);
        s->message->text_edit->has_finish_patch = true;
    }
    s->patch_ignored = false;
    return store_apply_change_patch(fsm, s->chat, s->by, s->message, s->request->metadata_patch, &s->end);
}

/* ---- the request ---- */

static mesh_fault find(store_fsm *fsm, stream *s)
{
    mesh_err err = store_chats_get(fsm->chats, s->request->chat, &s->chat);
    if (err != MESH_OK && err != MESH_NOT_FOUND) {
        fsm->error = MESH_CORRUPT;
        return FAULT_UNAVAILABLE;
    }
    if (err == MESH_OK && !s->chat->deleted) {
        s->by = store_subscriber_lookup_requester(fsm, fsm->arena, s->chat, s->request->user);
    }
    if (s->by == NULL || !store_member_present(s->by)) {
        return s->by == NULL ? FAULT_NOT_FOUND : FAULT_DENIED;
    }
    mesh_fault fault = store_reply_entry(fsm, s->chat, s->by, s->request->seq, &s->message);
    if (fault != FAULT_NONE) {
        return fault;
    }
    bool exists = !s->message->deleted || s->message->discarded;
    return mesh_stream_entry_is_start(s->message) && exists ? FAULT_NONE : FAULT_NOT_FOUND;
}

/* A channel's audience cannot cut a post short, except for the user whom it answers. */
static mesh_fault authorize_stop(store_fsm *fsm, const stream *s)
{
    Mesh__Entry *question;
    if (!s->chat->channel || store_permissions_manages(s->by)) {
        return FAULT_NONE;
    }
    if (s->message->quote == NULL) {
        return FAULT_DENIED;
    }
    mesh_fault fault = store_reply_entry(fsm, s->chat, s->by, s->message->quote->seq, &question);
    return fault == FAULT_NONE && strcmp(question->sender, s->request->user) != 0 ? FAULT_DENIED : fault;
}

static bool is_user_piece_of_card(const stream *s)
{
    return s->request->by_user && s->message != NULL && strcmp(s->message->sender, s->request->user) == 0 &&
           mesh_stream_entry_is_open(s->message) && s->request->index > s->message->pieces &&
           store_annotations_is_card(s->message);
}

static mesh_fault authorize(store_fsm *fsm, const stream *s)
{
    if (is_user_piece_of_card(s)) {
        return FAULT_DENIED;
    }
    if (strcmp(s->message->sender, s->request->user) == 0) {
        bool appends = s->request->state == MESH__STREAM_STATE__STREAM_OPEN || s->request->metadata_patch[0] != '\0';
        return !appends || store_bans_may_post(fsm, s->chat, s->by, fsm->stamp) ? FAULT_NONE : FAULT_DENIED;
    }
    bool may_stop = s->request->metadata_patch[0] == '\0' && s->request->state == MESH__STREAM_STATE__STREAM_STOPPED &&
                    (s->by->admin || store_bans_get(fsm, s->chat, s->request->user, fsm->stamp) == STORE_BAN_NONE);
    return may_stop ? authorize_stop(fsm, s) : FAULT_DENIED;
}

static mesh_fault perform(store_fsm *fsm, stream *s)
{
    if (!mesh_stream_entry_is_open(s->message)) {
        return would_patch(fsm, s) ? patch_ended(fsm, s) : FAULT_NONE;
    }
    if (s->request->state == MESH__STREAM_STATE__STREAM_OPEN) {
        return store_stream_can_end(fsm, s->message) ? append(fsm, s) : FAULT_BUSY;
    }
    bool moderated = s->request->index != 0 || s->request->verdict == MESH__PIECE_VERDICT__PIECE_UNCHECKED;
    if (store_followers_is_busy(fsm, s->message)) {
        return FAULT_BUSY; /* before a verdict, which may delete the message */
    }
    mesh_fault fault = moderated && fsm->level >= STORE_GROUP_LEVEL_V1_1 ? apply_final_verdict(fsm, s) : FAULT_NONE;
    fault = fault == FAULT_NONE ? patch(fsm, s) : fault;
    fault = fault == FAULT_NONE && !store_stream_can_end(fsm, s->message) ? FAULT_BUSY : fault;
    if (fault == FAULT_NONE) {
        s->end = end(fsm, s->chat, s->message, s->request->state);
    }
    return fault;
}

static void respond(store_fsm *fsm, const stream *s, Mesh__Msg *answer)
{
    Mesh__StreamStatus *status = mesh_arena_alloc(fsm->arena, sizeof *status);
    mesh__stream_status__init(status);
    status->state = s->message->discarded ? MESH__STREAM_STATE__STREAM_INTERRUPTED : s->message->stream;
    status->pieces = s->message->pieces;
    status->patch_ignored = s->patch_ignored;
    status->patched_bytes = s->request->metadata_patch[0] != '\0' ? (uint32_t)strlen(s->message->metadata) : 0;
    if (s->end != NULL) {
        store_entry_respond_sent(fsm, s->end, "", false, answer);
        status->end = answer->sent;
    }
    store_entry_respond_done(fsm->arena, answer);
    answer->done->stream = status;
    answer->done->chat_event = s->hint;
}

void store_stream_apply(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    static char piece[] = FAULT_DETAIL_PIECE, slow[] = FAULT_DETAIL_NO_STREAM, finished[] = FAULT_DETAIL_FINISHED;
    static char card[] = FAULT_DETAIL_CARD;
    stream s = { .request = msg->stream_write };
    mesh_fault fault = find(fsm, &s);
    fault = fault == FAULT_NONE ? authorize(fsm, &s) : fault;
    fault = fault == FAULT_NONE ? perform(fsm, &s) : fault;
    if (fault == FAULT_NONE) {
        respond(fsm, &s, answer);
        return;
    }
    store_entry_respond_fault(fsm->arena, answer, fault);
    answer->fault->detail = s.patch_ignored              ? finished
                            : fault == FAULT_CONFLICT    ? piece
                            : fault == FAULT_UNSUPPORTED ? slow
                                                         : mesh_metadata_patch_detail(fault);
    if (fault == FAULT_DENIED && is_user_piece_of_card(&s)) {
        answer->fault->detail = card;
    }
    store_epoch_purge_rejected(fsm, s.request->chat, 0, answer);
}
