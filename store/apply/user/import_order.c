/* Tracks the imported messages of a user's chats. A message is imported if its `count` is 0. */
#include "store/apply/user/import_order.h"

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
        /* This chat has only imported messages. Such a chat shifts the sort numbers of other chats in the list
         * (store/apply/model/recent_chats.h). Drop the cached list, so that the next request rebuilds it. */
        store_recent_drop(&user->recent);
    }
}

uint64_t store_import_order_ms(const Store__UserChatRow *position)
{
    return position->count == 0 ? position->import_ms : 0;
}
