/* Blanks chat entries. */
#include "mesh/msg/entry_blank.h"

#include <string.h>

#define SKEW_MS 30000

static char none[] = "";

void mesh_entry_blank(Mesh__Entry *entry)
{
    entry->deleted = true;
    entry->off = entry->off || entry->kind == MESH__ENTRY_KIND__ENTRY_RENAMED; /* the avatar was removed */
    entry->body = (ProtobufCBinaryData){ 0 };
    entry->n_attachments = 0;
    entry->n_mentions = 0;
    entry->mention_all = false;
    entry->content_type = entry->metadata = entry->via = none;
    entry->n_patched_keys = 0;
    entry->text_edit = NULL;
    entry->quote = NULL;
    entry->forwarded = NULL;
    entry->poll = NULL;
    entry->edited_ms = 0;
    entry->edited_seq = 0;
    entry->piece_hash = 0;
}

bool mesh_entry_blank_mention(Mesh__Entry *entry, const char *user)
{
    size_t n = 0, before = entry->n_mentions;
    for (size_t i = 0; i < before; i++) {
        if (strcmp(entry->mentions[i], user) != 0) {
            entry->mentions[n++] = entry->mentions[i];
        }
    }
    entry->n_mentions = n;
    return n < before;
}

void mesh_entry_blank_quote_if_overdue(Mesh__Quote *quote, uint64_t now_ms)
{
    if (quote->expires_ms != 0 && quote->expires_ms <= now_ms) {
        quote->deleted = true;
        quote->body = (ProtobufCBinaryData){ 0 };
        quote->via = none;
        quote->edited_seq = 0;
    }
}

void mesh_entry_blank_if_overdue(Mesh__Entry *entry, uint64_t now_ms)
{
    if (entry->expires_ms != 0 && entry->expires_ms <= now_ms) {
        mesh_entry_blank(entry);
        entry->n_reactions = 0;
    } else if (entry->quote != NULL) {
        mesh_entry_blank_quote_if_overdue(entry->quote, now_ms);
    }
}

uint64_t mesh_entry_blank_allow_skew(uint64_t now_ms)
{
    return now_ms > SKEW_MS ? now_ms - SKEW_MS : 0;
}
