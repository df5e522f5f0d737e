/* Marks and recognizes the entries of reactions that a clean-up has removed. */
#include "store/apply/chat/messages/cleaned_reactions.h"

#include <string.h>

#include "mesh/version.h"
#include "store/apply/chat/messages/reactions.h"
#include "store/apply/common/chain.h"
#include "store/apply/common/entry.h"

/* A deletion removes the message's reactions, but their rows stay readable until the end of its log entry. */
static bool is_deleted(store_fsm *fsm, const store_chat *chat, uint64_t seq)
{
    Mesh__Entry *message;
    return store_entry_read_row(fsm, fsm->arena, chat->id, seq, STORE_ON_COLD_SKIP, &message) == MESH_OK &&
           message->deleted;
}

static bool remains(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *entry)
{
    char **list = NULL;
    const size_t n = store_reactions_list_own(fsm, chat, entry->ref_seq, entry->sender, UINT64_MAX, &list);
    for (size_t i = 0; i < n; i++) {
        if (strcmp(list[i], entry->reaction) == 0) {
            return !is_deleted(fsm, chat, entry->ref_seq);
        }
    }
    return false;
}

void store_cleaned_reactions_mark(store_fsm *fsm, const store_chat *chat, Mesh__Entry *entry)
{
    if (fsm->level >= STORE_GROUP_LEVEL_V2 && !entry->cleaned && !remains(fsm, chat, entry)) {
        entry->cleaned = true;
        store_entry_save(fsm, chat, entry);
    }
}

bool store_cleaned_reactions_is_hidden(store_fsm *fsm, mesh_arena *arena, const Mesh__Entry *entry)
{
    /* A clean-up finds only the user's own requests, so it cannot mark an earlier removal by a moderator. */
    return entry->cleaned || (entry->moderated && fsm->level >= STORE_GROUP_LEVEL_V2 &&
                              store_chain_has_begun(fsm, arena, entry->chat, entry->sender));
}
