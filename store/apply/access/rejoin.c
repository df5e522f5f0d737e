/* Decides whether a former member can join a group again, and makes room for the new span. */
#include "store/apply/access/rejoin.h"

#include "mesh/version.h"

static bool merges_spans(const store_fsm *fsm, const store_chat *chat)
{
    return fsm->level >= STORE_GROUP_LEVEL_V2 && store_chat_is_open(chat);
}

bool store_rejoin_is_allowed(const store_fsm *fsm, const store_chat *chat, const char *user)
{
    const store_member *member = store_chat_member(chat, user);
    return member == NULL || member->n_spans < STORE_SPANS_MAX || merges_spans(fsm, chat);
}

mesh_err store_rejoin_add(const store_fsm *fsm, store_chat *chat, const char *user, Mesh__Role role, uint64_t seq,
                          store_member **member_p)
{
    store_member *former = store_chat_member(chat, user);
    if (former != NULL && merges_spans(fsm, chat)) {
        /* The entry that deleted the chat's predecessor lists its members, and only they may read it. */
        store_member_merge_spans(former, chat->deleted_seq);
    }
    return store_chat_join(chat, user, role, seq, member_p);
}
