/* Reports a vote in a channel to the voter's state feed. */
#include "store/apply/user/state/votes.h"

#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/notice/notice.h"

bool store_votes_need_notice(const store_fsm *fsm, const store_chat *chat, const Mesh__Entry *message)
{
    return fsm->level >= STORE_GROUP_LEVEL_V1_5 && chat->channel && message->poll != NULL;
}

void store_votes_notify(store_fsm *fsm, char *chat, char *user, uint64_t seq)
{
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = user;
    marks.chat = chat;
    marks.voted_seq = seq;
    store_notice_send(fsm, &marks);
}

void store_votes_apply(store_fsm *fsm, const Mesh__Marks *marks, store_state_item *item)
{
    if (marks->voted_seq == 0 || fsm->level < STORE_GROUP_LEVEL_V1_5) {
        return;
    }
    Mesh__ChatState *state = item->row.chat;
    const size_t kept = mesh_min(state->n_voted_seqs, STORE_VOTES_LISTED - 1);
    uint64_t *seqs = mesh_arena_alloc(fsm->arena, (kept + 1) * sizeof *seqs);
    for (size_t i = 0; i < kept; i++) {
        seqs[i] = state->voted_seqs[state->n_voted_seqs - kept + i];
    }
    seqs[kept] = marks->voted_seq;
    state->voted_seqs = seqs;
    state->n_voted_seqs = kept + 1;
    state->votes++;
    item->changed = true;
}
