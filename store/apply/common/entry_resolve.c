/* Fills in quotes, edited text and user names when an entry is read. After an edit or deletion, also updates the
 * entries that still contain the message's old text. */
#include "store/apply/common/entry_resolve.h"

#include <string.h>

#include "mesh/base/num.h"
#include "mesh/msg/entry_blank.h"
#include "mesh/msg/stream_entry.h"
#include "mesh/version.h"
#include "store/apply/common/annotations.h"
#include "store/apply/common/entry.h"
#include "store/apply/common/names.h"

static char none[] = "";

/* Truncates text to STORE_QUOTE_BYTES, at a UTF-8 character boundary. */
static ProtobufCBinaryData truncate_quote(ProtobufCBinaryData text)
{
    if (text.len > STORE_QUOTE_BYTES) {
        text.len = STORE_QUOTE_BYTES;
        while (text.len > 0 && (text.data[text.len] & 0xc0) == 0x80) {
            text.len--;
        }
    }
    return text;
}

static void fill_quote(Mesh__Quote *quote, const Mesh__Entry *of, uint32_t level)
{
    quote->sender = of->sender;
    quote->sender_name = of->sender_name;
    quote->sender_alias = of->sender_alias;
    quote->deleted = of->deleted;
    if (!mesh_stream_entry_is_open(of)) { /* pieces do not update quotes, but the end of the stream does */
        quote->body = truncate_quote(of->body);
        quote->edited_seq = store_annotations_text_seq(of);
    }
    quote->expires_ms = of->expires_ms;
    if (level >= STORE_GROUP_LEVEL_V2_1) {
        quote->via = of->via;
    }
}

Mesh__Quote *store_entry_resolve_quote(mesh_arena *arena, const Mesh__Entry *of, bool closed, uint32_t level)
{
    Mesh__Quote *quote = mesh_arena_alloc(arena, sizeof *quote);
    mesh__quote__init(quote);
    quote->seq = of->seq;
    quote->closed = closed;
    if (!closed) {
        fill_quote(quote, of, level);
    }
    return quote;
}

Mesh__Entry store_entry_resolve_changed(const Mesh__Entry *by)
{
    Mesh__Entry now = *by;
    now.seq = by->ref_seq;
    now.deleted = by->deleted || by->kind == MESH__ENTRY_KIND__ENTRY_DELETED;
    return now;
}

static bool is_edit_of(const Mesh__Entry *copy, const Mesh__Entry *now)
{
    return copy->kind == MESH__ENTRY_KIND__ENTRY_EDITED && copy->ref_seq == now->seq;
}

static bool is_named(const char *user, const char *name, const Mesh__Entry *now)
{
    return name[0] != '\0' && strcmp(user, now->sender) == 0;
}

/* Returns true if `copy` contains the display name of a user who is being erased. `now` is the current state of a
 * message. Its `erased` flag means that its sender is being erased. */
static bool names_erased(const Mesh__Entry *copy, const Mesh__Entry *now)
{
    bool names = is_named(copy->sender, copy->sender_name, now);
    for (size_t i = 0; i < copy->n_user_names && i < copy->n_users && !names; i++) {
        names = is_named(copy->users[i], copy->user_names[i], now);
    }
    return now->erased && names;
}

static void clear_names(Mesh__Entry *copy, const Mesh__Entry *now)
{
    copy->sender_name = is_named(copy->sender, copy->sender_name, now) ? none : copy->sender_name;
    for (size_t i = 0; i < copy->n_user_names && i < copy->n_users; i++) {
        copy->user_names[i] = is_named(copy->users[i], copy->user_names[i], now) ? none : copy->user_names[i];
    }
}

bool store_entry_resolve_erase_user(Mesh__Entry *copy, const char *user, uint32_t level)
{
    Mesh__Entry now = MESH__ENTRY__INIT;
    now.sender = (char *)(uintptr_t)user;
    now.erased = true;
    bool named = names_erased(copy, &now);
    bool mentioned = level >= STORE_GROUP_LEVEL_CHANNELS && mesh_entry_blank_mention(copy, user);
    clear_names(copy, &now);
    return named || mentioned;
}

bool store_entry_resolve_concerns(const Mesh__Entry *copy, const Mesh__Entry *now)
{
    return names_erased(copy, now) || copy->seq == now->seq || is_edit_of(copy, now) ||
           (copy->quote != NULL && copy->quote->seq == now->seq);
}

void store_entry_resolve_copy_text(Mesh__Entry *copy, const Mesh__Entry *now)
{
    copy->body = now->body;
    copy->metadata = now->metadata;
    copy->n_patched_keys = now->n_patched_keys;
    copy->patched_keys = now->patched_keys;
    copy->text_edit = now->text_edit;
    copy->n_mentions = now->n_mentions;
    copy->mentions = now->mentions;
    copy->mention_all = now->mention_all;
    copy->edited_ms = now->edited_ms;
    copy->edited_seq = now->edited_seq;
    copy->deleted = now->deleted;
    /* The end of a stream sets these two, once. `now` may come from a quote, which has no stream state. */
    copy->stream = now->stream > copy->stream ? now->stream : copy->stream;
    copy->expires_ms = mesh_max(copy->expires_ms, now->expires_ms);
}

void store_entry_resolve_withhold(mesh_arena *arena, Mesh__Entry *entry, uint64_t upto)
{
    if (store_annotations_text_seq(entry) > upto) {
        entry->body = (ProtobufCBinaryData){ 0 };
        entry->metadata = none;
        entry->n_patched_keys = 0;
        entry->n_mentions = 0;
        entry->mention_all = false;
    } else if (entry->edited_seq > upto) {
        store_annotations_remove(arena, entry);
    }
    if (entry->quote != NULL && entry->quote->edited_seq > upto) {
        Mesh__Quote *quote = mesh_arena_alloc(arena, sizeof *quote);
        *quote = *entry->quote;
        quote->body = (ProtobufCBinaryData){ 0 };
        entry->quote = quote;
    }
}

void store_entry_resolve_former(mesh_arena *arena, Mesh__Entry *entry, uint64_t end)
{
    entry->withheld = store_annotations_text_seq(entry) > end;
    store_entry_resolve_withhold(arena, entry, end);
    store_entry_resolve_hide_edit_time(entry, end);
    entry->n_reactions = 0;
    entry->replies = entry->deleted_replies = 0;
    entry->last_reply_ms = 0;
    entry->n_user_names = 0;
}

mesh_err store_entry_resolve_inbox(store_fsm *fsm, mesh_arena *arena, const char *user, Mesh__Entry *entry)
{
    uint64_t last, ignored;
    if (entry->edited_seq == 0 && entry->quote == NULL) {
        return MESH_OK;
    }
    mesh_slot slot = mesh_id_slot(fsm->hash_key, user);
    mesh_err err = store_entry_position(fsm, arena, slot, user, entry->chat, &last, &ignored);
    if (err == MESH_OK) {
        store_entry_resolve_withhold(arena, entry, last);
        store_entry_resolve_hide_edit_time(entry, last);
    }
    return err;
}

void store_entry_resolve_send(mesh_arena *arena, const store_chat *chat, Mesh__Entry *entry)
{
    uint64_t quoted = entry->quote != NULL ? entry->quote->edited_seq : 0;
    uint64_t edited = entry->edited_seq > quoted ? entry->edited_seq : quoted;
    for (size_t i = 0; i < chat->n_members && edited > entry->seq; i++) {
        const store_member *member = chat->members[i];
        if (store_member_entitled(member, entry->seq) && !store_member_entitled(member, edited)) {
            store_entry_resolve_withhold(arena, entry, entry->seq);
            return;
        }
    }
}

void store_entry_resolve_update_copy(mesh_arena *arena, Mesh__Entry *copy, const Mesh__Entry *now)
{
    if (copy->quote != NULL && copy->quote->seq == now->seq && !copy->quote->closed) {
        Mesh__Quote *quote = mesh_arena_alloc(arena, sizeof *quote);
        *quote = *copy->quote;
        quote->body = truncate_quote(now->body);
        quote->deleted = now->deleted;
        quote->via = now->deleted ? none : quote->via;
        quote->edited_seq = store_annotations_text_seq(now);
        quote->expires_ms = mesh_max(quote->expires_ms, now->expires_ms);
        quote->sender_name = now->erased && strcmp(quote->sender, now->sender) == 0 ? none : quote->sender_name;
        copy->quote = quote;
    }
    if (names_erased(copy, now)) {
        clear_names(copy, now);
    }
    if (copy->seq != now->seq && !is_edit_of(copy, now)) {
        return;
    }
    if (now->deleted) {
        mesh_entry_blank(copy);
    } else {
        store_entry_resolve_copy_text(copy, now);
    }
}

Mesh__Entry store_entry_resolve_row(const Mesh__Entry *entry, Mesh__Quote *quote)
{
    Mesh__Entry row = *entry;
    row.n_user_names = 0;
    if (entry->quote != NULL) {
        mesh__quote__init(quote);
        quote->seq = entry->quote->seq;
        quote->closed = entry->quote->closed;
        row.quote = quote;
    }
    if (entry->kind == MESH__ENTRY_KIND__ENTRY_EDITED) {
        row.body = (ProtobufCBinaryData){ 0 };
        row.metadata = none;
        row.n_patched_keys = 0;
        row.text_edit = NULL;
        row.n_mentions = 0;
        row.mention_all = false;
        row.edited_ms = 0;
        row.edited_seq = 0;
        row.deleted = false;
    }
    return row;
}

mesh_err store_entry_resolve_names(store_fsm *fsm, mesh_arena *arena, Mesh__Entry *entry)
{
    store_chat *chat;
    if (entry->n_users == 0 || !store_fsm_owns_id(fsm, entry->chat)) {
        store_names_fill_leaving(fsm, arena, entry->chat, entry);
        return MESH_OK;
    }
    mesh_err err = store_chats_get(fsm->chats, entry->chat, &chat);
    if (err == MESH_OK) {
        store_names_fill_users(fsm, arena, chat, entry);
    }
    return err == MESH_NOT_FOUND ? MESH_OK : err;
}

mesh_err store_entry_resolve_fill(store_fsm *fsm, mesh_arena *arena, store_on_cold on_cold, Mesh__Entry *entry)
{
    bool edit = entry->kind == MESH__ENTRY_KIND__ENTRY_EDITED;
    Mesh__Entry *of;
    if (!edit && (entry->quote == NULL || entry->quote->closed)) {
        return store_entry_resolve_names(fsm, arena, entry);
    }
    mesh_err err =
        store_entry_read_row(fsm, arena, entry->chat, edit ? entry->ref_seq : entry->quote->seq, on_cold, &of);
    if (err == MESH_OK || err == MESH_NOT_FOUND) {
        store_entry_resolve_target(entry, err == MESH_OK ? of : NULL, fsm->level);
    }
    return err == MESH_NOT_FOUND ? MESH_OK : err;
}

void store_entry_resolve_target(Mesh__Entry *entry, const Mesh__Entry *target, uint32_t level)
{
    bool edit = entry->kind == MESH__ENTRY_KIND__ENTRY_EDITED;
    if (target == NULL) {
        entry->off = entry->off || edit;
    } else if (edit) {
        store_entry_resolve_copy_text(entry, target);
    } else {
        fill_quote(entry->quote, target, level);
    }
}

void store_entry_resolve_pending(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *now)
{
    for (size_t i = 0; i < fsm->entry.n_pending; i++) {
        Mesh__Entry *entry = fsm->pending[i].entry;
        if (strcmp(entry->chat, now->chat) == 0 && store_entry_resolve_concerns(entry, now)) {
            store_entry_resolve_update_copy(fsm->arena, entry, now);
            store_entry_resolve_send(fsm->arena, chat, entry);
        }
    }
}

void store_entry_resolve_hide_edit_time(Mesh__Entry *entry, uint64_t end)
{
    bool only_streamed = entry->stream != MESH__STREAM_STATE__STREAM_NONE && mesh_stream_entry_edited_ms(entry) == 0;
    if (entry->edited_seq > end && !only_streamed) {
        entry->edited_ms = entry->ts_ms; /* nonzero, so that clients still show the message as edited */
    }
}
