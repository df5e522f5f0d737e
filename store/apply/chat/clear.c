/* Applies a member's cleared_seq to reads. */
#include "store/apply/chat/clear.h"

uint64_t store_clear_seq(const store_chat *chat, const store_member *reader)
{
    const store_member *stored = reader->admin ? NULL : store_chat_member(chat, reader->user);
    return stored != NULL ? stored->cleared_seq : 0;
}

/* Clients sort and count by the last entry, so a placeholder remains, as for a message that is deleted for the user. */
static void hide_preview(Mesh__Entry *entry, uint64_t cleared_seq)
{
    if (entry == NULL || entry->seq > cleared_seq) {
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

void store_clear_summary(const store_chat *chat, const store_member *reader, Mesh__Summary *summary)
{
    summary->cleared_seq = store_clear_seq(chat, reader);
    hide_preview(summary->last, summary->cleared_seq);
    hide_preview(summary->last_reply, summary->cleared_seq);
    hide_preview(summary->metadata_entry, summary->cleared_seq);
    size_t kept = 0;
    for (size_t i = 0; i < summary->n_pinned; i++) {
        if (summary->pinned[i] > summary->cleared_seq) {
            summary->pinned[kept++] = summary->pinned[i];
        }
    }
    summary->n_pinned = kept;
}
