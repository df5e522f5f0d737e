/* Clamps the seqs and message counts of a user's row and state feed item for one chat. */
#include "store/apply/reconcile/rewind.h"

#include "mesh/base/num.h"
#include "store/apply/user/blocks.h"
#include "store/apply/user/unread/mentions.h"
#include "store/apply/user/unread/unread.h"

/* These functions return true if they have changed a value. */

static bool lower(uint64_t *value, uint64_t limit)
{
    const bool is_above = *value > limit;
    *value = mesh_min(*value, limit);
    return is_above;
}

static bool clear_if_above(uint64_t *seq, uint64_t limit)
{
    const bool is_above = *seq > limit;
    if (is_above) {
        *seq = 0;
    }
    return is_above;
}

static bool drop_above(uint64_t *seqs, size_t *n_p, uint64_t limit)
{
    const size_t before = *n_p;
    *n_p = 0;
    for (size_t i = 0; i < before; i++) {
        if (seqs[i] <= limit) {
            seqs[(*n_p)++] = seqs[i];
        }
    }
    return *n_p < before;
}

Mesh__InboxEnd store_rewind_describe(const Store__UserChatRow *row, const Mesh__ChatState *state)
{
    Mesh__InboxEnd inbox = MESH__INBOX_END__INIT;
    inbox.last_seq = row->last_seq;
    inbox.news_seq = row->news_seq;
    inbox.roster_version = row->roster_version;
    inbox.read_seq = state->read_seq;
    inbox.read_count = store_unread_position(row, state);
    inbox.cleared_seq = state->cleared_seq;
    inbox.bans_version = state->restriction != NULL ? state->restriction->version : 0;
    inbox.has_left = row->standing == STORE_STANDING_LEFT;
    return inbox;
}

static bool rewind_seqs(Store__UserChatRow *row, const Mesh__ChatEnd *end)
{
    const uint64_t last = end->readable_seq;
    bool changed = lower(&row->last_seq, end->last_seq);
    changed |= lower(&row->news_seq, last);
    changed |= lower(&row->cleared_seq, last);
    changed |= lower(&row->roster_version, end->roster_version);
    changed |= drop_above(row->mentions, &row->n_mentions, last);
    changed |= drop_above(row->all_mentions, &row->n_all_mentions, last);
    changed |= drop_above(row->reply_mentions, &row->n_reply_mentions, last);
    changed |= drop_above(row->announcements, &row->n_announcements, last);
    changed |= drop_above(row->withdrawn, &row->n_withdrawn, last);
    return changed;
}

store_rewind store_rewind_position(Store__UserChatRow *row, const Mesh__ChatState *state, const Mesh__ChatEnd *end)
{
    store_rewind result = {
        .is_ahead = rewind_seqs(row, end) || row->read_count > end->count || row->deleted_seq > end->readable_seq,
    };
    if (!result.is_ahead || end->readable_seq == 0) {
        return result;
    }
    const uint64_t claimed = mesh_min(store_unread_position(row, state), end->count);
    const uint64_t position = mesh_min(claimed, end->read_limit);
    row->count = mesh_min(row->count, end->count);
    row->own_count = mesh_min(row->own_count, position);
    row->read_count = position < claimed ? position : mesh_min(row->read_count, position);
    row->deleted_seq = mesh_min(row->deleted_seq, row->last_seq);
    row->recounting = false;
    /* The chat may have lost some of the deletions. */
    result.needs_recount = row->deleted_unread > 0 || position < claimed;
    row->deleted_unread = row->n_deleted_counts = 0;
    return result;
}

bool store_rewind_state(Mesh__ChatState *state, const Store__UserChatRow *row, store_rewind rewound,
                        const Mesh__ChatEnd *end)
{
    const uint64_t last = end->readable_seq;
    const uint32_t mentions = store_mentions_count(row);
    bool changed = state->mentions != mentions;
    state->mentions = mentions;
    changed |= lower(&state->read_count, rewound.needs_recount ? store_unread_seen(row, NULL) : end->count);
    changed |= lower(&state->read_seq, last);
    changed |= lower(&state->cleared_seq, last);
    changed |= lower(&state->others_delivered_seq, last);
    changed |= lower(&state->others_read_seq, last);
    for (size_t i = 0; i < state->n_others_missed; i++) { /* pairs of a first and a last seq */
        changed |= lower(&state->others_missed[i], i % 2 == 0 ? last + 1 : last);
    }
    changed |= clear_if_above(&state->unread_seq, last);
    changed |= clear_if_above(&state->draft_reply_to, last);
    changed |= drop_above(state->hidden, &state->n_hidden, last);
    if (state->ended && end->is_present && rewound.is_ahead) { /* the chat has lost the departure */
        state->ended = false;
        changed = true;
    }
    if (state->restriction != NULL && state->restriction->version > end->bans_version) {
        state->restriction = NULL; /* the chat's summary has the one that applies */
        changed = true;
    }
    return changed;
}

bool store_rewind_clear_flags(Mesh__ChatState *state)
{
    const bool had_any = state->left || state->request || state->archived || state->marked_unread;
    state->left = state->request = state->archived = state->marked_unread = false;
    return had_any;
}
