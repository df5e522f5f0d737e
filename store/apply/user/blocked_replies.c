/* Subtracts the replies of blocked users from a thread's counts. */
#include "store/apply/user/blocked_replies.h"

#include "store/apply/model/chat.h"

#define SET_BYTES ((STORE_FOLLOWERS_REPLIES + 7) / 8)

/* Reply numbers start at 0. */
static bool has(ProtobufCBinaryData set, uint64_t number)
{
    const size_t place = number % STORE_FOLLOWERS_REPLIES;
    return place / 8 < set.len && (set.data[place / 8] >> place % 8 & 1) != 0;
}

static void add(ProtobufCBinaryData *set, uint64_t number)
{
    const size_t place = number % STORE_FOLLOWERS_REPLIES;
    set->data[place / 8] |= (uint8_t)(1u << place % 8);
    if (set->len <= place / 8) {
        set->len = place / 8 + 1;
    }
}

/* Returns true if the reply is among the last ones, which the sets describe. */
static bool covers(const Mesh__ThreadReplies *replies, uint64_t number)
{
    return number < replies->total && replies->total - number <= STORE_FOLLOWERS_REPLIES;
}

/* Recounts `state`. The blocked replies are those of `known`, which may be NULL, and the one with the number `added`,
 * which may be UINT64_MAX. */
static void recount(store_fsm *fsm, Mesh__ThreadState *state, const Mesh__ThreadReplies *known, uint64_t added)
{
    Mesh__ThreadReplies *replies = mesh_arena_alloc(fsm->arena, sizeof *replies);
    *replies = *state->replies;
    replies->is_new = false;
    replies->blocked = (ProtobufCBinaryData){ 0, mesh_arena_alloc(fsm->arena, SET_BYTES) };
    state->replies = replies;
    state->unread = state->mentions = 0;
    for (uint64_t number = replies->total - 1; covers(replies, number); number--) {
        if (!has(replies->unread, number)) {
            continue;
        }
        if (number == added || (known != NULL && covers(known, number) && has(known->blocked, number))) {
            add(&replies->blocked, number);
        } else {
            state->unread++;
            state->mentions += has(replies->mentions, number);
        }
    }
}

void store_blocked_replies_discount(store_fsm *fsm, const Mesh__ThreadState *old, bool is_blocked,
                                    Mesh__ThreadState *state)
{
    const Mesh__ThreadReplies *replies = state->replies;
    if (replies != NULL) {
        recount(fsm, state, old != NULL ? old->replies : NULL,
                is_blocked && replies->is_new ? replies->total - 1 : UINT64_MAX);
    }
}

bool store_blocked_replies_discount_late(store_fsm *fsm, const Mesh__ThreadState *notice, Mesh__ThreadState *row)
{
    if (notice->replies == NULL || !notice->replies->is_new || row->replies == NULL) {
        return false;
    }
    const uint32_t unread = row->unread;
    recount(fsm, row, row->replies, notice->replies->total - 1);
    return row->unread != unread;
}
