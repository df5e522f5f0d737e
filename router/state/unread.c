/* Tracks the newest inbox entry of a session that the user may not have read. */
#include "router/state/unread.h"

#include <string.h>

void router_unread_reset(router_unread *unread, uint64_t inbox_seq)
{
    *unread = (router_unread){ .upto = inbox_seq, .rest_upto = inbox_seq };
}

/* Returns true for a change that causes neither a delivery receipt nor a push notification. */
static bool is_quiet(const Mesh__Entry *entry)
{
    switch (entry->kind) {
    case MESH__ENTRY_KIND__ENTRY_REACTED:
    case MESH__ENTRY_KIND__ENTRY_PINNED:
    case MESH__ENTRY_KIND__ENTRY_DELETED:
        return true;
    case MESH__ENTRY_KIND__ENTRY_EDITED:
        return !entry->ends_stream;
    default:
        return false;
    }
}

void router_unread_add(router_unread *unread, const char *user_qid, const Mesh__Entry *entry, uint64_t chat,
                       uint64_t inbox_seq)
{
    if (is_quiet(entry) && entry->channel_notice == NULL) {
        return;
    }
    if (entry->kind != MESH__ENTRY_KIND__ENTRY_TEXT || entry->channel_notice != NULL) {
        router_unread_reset(unread, inbox_seq); /* a read position covers only messages */
    } else if (strcmp(entry->sender, user_qid) != 0) {
        uint64_t rest_upto = chat == unread->chat ? unread->rest_upto : unread->upto;
        *unread = (router_unread){ .upto = inbox_seq, .chat = chat, .seq = entry->seq, .rest_upto = rest_upto };
    }
}

void router_unread_read(router_unread *unread, uint64_t chat, uint64_t read_seq)
{
    if (chat == unread->chat && read_seq >= unread->seq) {
        unread->upto = unread->rest_upto;
    }
}
