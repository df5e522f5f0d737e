/* Handles "delete for me" by a former member of a chat. The user's devices learn of the deletion through the state
 * feed. */
#include "store/apply/user/state/hidden_messages.h"

#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/notice/notice.h"
#include "store/apply/user/state/state_feed.h"

void store_hidden_messages_notify(store_fsm *fsm, char *chat, char *user, uint64_t seq)
{
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = user;
    marks.chat = chat;
    marks.hidden_seq = seq;
    if (fsm->level >= STORE_GROUP_LEVEL_CHANNELS) {
        store_notice_send(fsm, &marks);
    }
}

void store_hidden_messages_apply(store_fsm *fsm, store_user *user, const Mesh__Marks *marks)
{
    if (fsm->level < STORE_GROUP_LEVEL_CHANNELS || marks->hidden_seq == 0 || user->is_placeholder) {
        return;
    }
    store_state_item *item = store_state_feed_chat(fsm, user, marks->chat);
    if (item == NULL) {
        return;
    }
    Mesh__ChatState *state = item->row.chat;
    size_t n = state->n_hidden;
    uint64_t *seqs = mesh_arena_alloc(fsm->arena, (n + 1) * sizeof *seqs);
    for (size_t i = 0; i < n; i++) {
        if (state->hidden[i] == marks->hidden_seq) {
            return; /* the message is already listed, so this notice is a duplicate */
        }
        seqs[i] = state->hidden[i];
    }
    seqs[n++] = marks->hidden_seq;
    state->n_hidden = mesh_min(n, STORE_HIDDEN_MESSAGES_MAX);
    state->hidden = seqs + (n - state->n_hidden);
    item->changed = true;
}
