/* Computes the ranges of seqs that a user may see, and applies them to summaries and single messages. */
#include "store/apply/chat/messages/visibility.h"

#include "mesh/base/num.h"
#include "store/apply/chat/messages/reactions.h"
#include "store/apply/chat/settings/group_avatar.h"
#include "store/apply/common/entry.h"

static uint64_t cleared_seq_of(const store_chat *chat, const store_member *reader)
{
    const store_member *stored = reader->admin ? NULL : store_chat_member(chat, reader->user);
    return stored != NULL ? stored->cleared_seq : 0;
}

/* Adds the part of `span` that follows both `floor` and the cleared entries. */
static void add_range(store_visibility *v, const store_chat *chat, store_span span, uint64_t floor)
{
    const uint64_t picture = chat->picture_seq;
    span.from = mesh_max(span.from, v->cleared_seq + 1);
    if (span.from <= picture && picture <= span.to && store_group_avatar_is_retained(chat, picture)) {
        v->ranges[v->n_ranges++] = (store_span){ picture, picture };
    }
    span.from = mesh_max(span.from, floor + 1);
    if (span.from <= span.to) {
        v->ranges[v->n_ranges++] = span;
    }
}

static void init(store_visibility *v, const store_chat *chat, const store_member *reader, uint64_t cleared_seq)
{
    const uint64_t end = reader != NULL ? store_member_end(reader, chat->head_seq) : chat->head_seq;
    /* The entry deleted_seq lists the members of the deleted chat. */
    const bool saw_deletion =
        reader != NULL && !reader->subscriber && !reader->admin && store_member_received(reader, chat->deleted_seq);
    const uint64_t floor = saw_deletion ? chat->expired_seq : mesh_max(chat->expired_seq, chat->deleted_seq);
    v->n_ranges = 0;
    v->cleared_seq = cleared_seq;
    v->erased_seq = 0;
    if (reader == NULL || store_chat_is_open(chat)) {
        add_range(v, chat, (store_span){ 1, end }, floor);
        return;
    }
    v->erased_seq = reader->erased_seq;
    for (unsigned i = 0; i < reader->n_spans; i++) {
        const store_span span = reader->spans[i];
        add_range(v, chat, (store_span){ mesh_max(span.from, v->erased_seq + 1), span.to != 0 ? span.to : end }, floor);
    }
}

void store_visibility_init(store_visibility *v, const store_chat *chat, const store_member *reader)
{
    init(v, chat, reader, cleared_seq_of(chat, reader));
}

void store_visibility_init_uncleared(store_visibility *v, const store_chat *chat, const store_member *reader)
{
    init(v, chat, reader, 0);
}

uint64_t store_visibility_from(const store_visibility *v, uint64_t seq)
{
    for (unsigned i = 0; i < v->n_ranges; i++) {
        if (seq <= v->ranges[i].to) {
            return mesh_max(seq, v->ranges[i].from);
        }
    }
    return 0;
}

uint64_t store_visibility_upto(const store_visibility *v, uint64_t seq)
{
    for (unsigned i = v->n_ranges; i-- > 0;) {
        if (seq >= v->ranges[i].from) {
            return mesh_min(seq, v->ranges[i].to);
        }
    }
    return 0;
}

bool store_visibility_shows(const store_visibility *v, uint64_t seq)
{
    return seq != 0 && store_visibility_from(v, seq) == seq;
}

void store_visibility_filter_quote(const store_visibility *v, Mesh__Entry *entry)
{
    if (entry != NULL && entry->quote != NULL && entry->quote->seq <= v->erased_seq) {
        const uint64_t seq = entry->quote->seq;
        mesh__quote__init(entry->quote);
        entry->quote->seq = seq;
        entry->quote->closed = true;
    }
}

/* ---- summaries ---- */

/* Clients sort and count by the last entry, so a placeholder remains, as for a message that is deleted for the user.
 * An expired entry is a placeholder already. */
static void filter_preview(const store_visibility *v, const store_chat *chat, Mesh__Entry *entry)
{
    store_visibility_filter_quote(v, entry);
    if (entry == NULL || store_visibility_shows(v, entry->seq) ||
        (entry->seq <= chat->expired_seq && entry->seq > v->cleared_seq)) {
        return;
    }
    Mesh__Entry placeholder = MESH__ENTRY__INIT;
    placeholder.kind = MESH__ENTRY_KIND__ENTRY_TEXT;
    placeholder.deleted = placeholder.hidden = true;
    placeholder.chat = entry->chat;
    placeholder.seq = entry->seq;
    placeholder.id = entry->id;
    placeholder.ts_ms = entry->ts_ms;
    placeholder.count = entry->count;
    placeholder.sender = entry->sender;
    placeholder.chat_deleted = entry->chat_deleted;
    *entry = placeholder;
}

void store_visibility_filter_summary(const store_chat *chat, const store_member *reader, Mesh__Summary *summary)
{
    store_visibility v;
    store_visibility_init(&v, chat, reader);
    summary->cleared_seq = v.cleared_seq;
    filter_preview(&v, chat, summary->last);
    filter_preview(&v, chat, summary->last_reply);
    filter_preview(&v, chat, summary->metadata_entry);
    /* A new ID would find a group with its pins and metadata, but an empty direct chat. */
    const uint64_t direct_from = chat->kind == MESH__CHAT_KIND__CHAT_DIRECT ? v.erased_seq : 0;
    if (direct_from > 0 && chat->metadata_seq <= direct_from) {
        summary->metadata = (char *)"";
        summary->metadata_entry = NULL;
    }
    /* A pin from before the user joined stays. It reveals only its seq, and counts toward the chat's limit. */
    size_t kept = 0;
    for (size_t i = 0; i < summary->n_pinned; i++) {
        if (summary->pinned[i] > mesh_max(v.cleared_seq, direct_from)) {
            summary->pinned[kept++] = summary->pinned[i];
        }
    }
    summary->n_pinned = kept;
}

/* ---- single messages ---- */

mesh_err store_visibility_is_withdrawn(store_fsm *fsm, mesh_arena *arena, const store_chat *chat,
                                       const store_member *member, uint64_t seq, bool *withdrawn_p)
{
    *withdrawn_p = seq <= cleared_seq_of(chat, member);
    if (*withdrawn_p) {
        return MESH_OK;
    }
    Mesh__Entry *message;
    mesh_err err = store_entry_read_row(fsm, arena, chat->id, seq, STORE_ON_COLD_SKIP, &message);
    if (err == MESH_OK) {
        err = store_reactions_fill(fsm, arena, chat->slot, member->user, message);
        *withdrawn_p = message->deleted;
    }
    return err == MESH_NOT_FOUND ? MESH_OK : err;
}
