/* Tracks the imported messages of a user's chats. Entry.count is the chat's running total of messages, and imported
 * messages do not increase it. A message whose `count` is 0 was therefore imported, or is silent and sorts the same
 * way. */
#include "store/apply/user/inbox/import_order.h"

#include "mesh/version.h"

void store_import_order_on_entry(const store_fsm *fsm, store_user *user, const Mesh__Entry *entry,
                                 Store__UserChatRow *position)
{
    if (fsm->level >= STORE_GROUP_LEVEL_REFERENCES && entry->kind == MESH__ENTRY_KIND__ENTRY_TEXT &&
        entry->count == 0) {
        position->import_seq = position->import_seq != 0 ? position->import_seq : user->head + 1;
        position->import_ms = entry->ts_ms;
    }
    if (store_import_order_ms(position) != 0) {
        /* Drop the user's cached chat list, so that the next request rebuilds it. This chat has only imported messages,
         * so it is listed last. Making room for it there changes the inbox_seq that the list reports for other chats
         * (store/apply/model/recent_chats.h). */
        store_recent_drop(&user->recent);
    }
}

uint64_t store_import_order_ms(const Store__UserChatRow *position)
{
    return position->count == 0 ? position->import_ms : 0;
}
