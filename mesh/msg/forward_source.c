/* The rules for the original of a forwarded message that edges and routers share. */
#include "mesh/msg/forward_source.h"

#include <string.h>

#include "mesh/msg/content_check.h"
#include "mesh/msg/metadata_patch.h"
#include "mesh/msg/stream_entry.h"
#include "mesh/wire/fault.h"

Mesh__History mesh_forward_source_query(const Mesh__Send *send)
{
    Mesh__History history = MESH__HISTORY__INIT;
    history.user = send->user;
    history.chat = send->forwarded->chat;
    history.after = send->forwarded->seq - 1;
    history.from_start = send->forwarded->seq == 1;
    history.limit = 1;
    return history;
}

bool mesh_forward_source_has_failed(const Mesh__Msg *response)
{
    return response->body_case == MESH__MSG__BODY_FAULT && response->fault->code != FAULT_NOT_FOUND &&
           response->fault->code != FAULT_DENIED;
}

const Mesh__Entry *mesh_forward_source_find(const Mesh__Msg *response, uint64_t seq)
{
    if (response->body_case != MESH__MSG__BODY_PAGE || response->page->n_entries != 1) {
        return NULL;
    }
    const Mesh__Entry *entry = response->page->entries[0];
    /* If a message was edited after the user left the chat, the store withholds its text, and it cannot be forwarded.
     */
    bool is_message = entry->seq == seq && entry->kind == MESH__ENTRY_KIND__ENTRY_TEXT;
    return is_message && !entry->deleted && !entry->withheld ? entry : NULL;
}

/* The copy of a disappearing message would outlive it, and ciphertext is readable only in its own chat. */
char *mesh_forward_source_obstacle(const Mesh__Entry *original)
{
    static char timer[] = FAULT_DETAIL_TIMER, encrypted[] = FAULT_DETAIL_ENCRYPTED_FORWARD;
    static char streaming[] = FAULT_DETAIL_STREAMING;
    if (mesh_stream_entry_is_open(original)) {
        return streaming;
    }
    return original->expires_ms != 0 ? timer : mesh_content_is_ciphertext(original) ? encrypted : NULL;
}

uint64_t mesh_forward_source_version(const Mesh__Entry *original)
{
    return original->edited_seq + 1;
}

void mesh_forward_source_copy(mesh_arena *arena, const Mesh__Entry *original, Mesh__Send *send)
{
    send->content_type = original->content_type;
    send->body = original->body;
    send->metadata = original->metadata;
    if (strlen(original->metadata) > MESH_MESSAGE_METADATA_MAX) {
        send->metadata =
            mesh_metadata_patch_without(arena, original->metadata, original->patched_keys, original->n_patched_keys);
    }
    send->n_attachments = original->n_attachments;
    send->attachments = original->attachments;
}

void mesh_forward_source_credit(const Mesh__Entry *original, Mesh__Forwarded *origin)
{
    const Mesh__Forwarded *first = original->forwarded;
    origin->sender = first ? first->sender : original->sender;
    origin->sender_name = first ? first->sender_name : original->sender_name;
    origin->sender_alias = first ? first->sender_alias : original->sender_alias;
    origin->via = first ? first->via : original->via;
    origin->ts_ms = first ? first->ts_ms : original->ts_ms;
    origin->origin_id = first ? first->origin_id : original->id;
}
