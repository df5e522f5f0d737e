/* Checks that a request still means what its sender meant. A restore from backup frees the seqs of the messages that it
 * loses, and the user IDs of the accounts that it loses. A request can therefore also name:
 *
 * - the ID of each entry whose seq it names (Msg.targets)
 * - the account that its token was issued for (Token.account). That is a hash of the stored password hash, whose salt
 *   is random. A password change alters it, but revokes all tokens anyway. The token of a password login must also
 *   match the guest mark (store/apply/user/guest_mark.h).
 *
 * The leader checks a write before it logs it, so the check needs no level. An earlier log entry cannot invalidate a
 * match: an entry keeps its ID, and a change of the account is a revocation, which is checked when the log is applied.
 * A mismatch, however, may only mean that this replica no longer leads, or that the entry is cold. The leader therefore
 * treats such a write as a read, which confirms the leadership, fetches the block and repeats the check.
 *
 * The error is the same whether the chat, the seq or the ID is wrong, so it reveals nothing to a non-member. */
#ifndef STORE_IDENTITY_H
#define STORE_IDENTITY_H

#include "store/apply/model/fsm_state.h"

/* Returns true if everything that msg names matches. Otherwise sets `answer` to a fault, and may record a cold miss.
 * Ignores targets in another chat than msg->key: a forward carries its source to both chats. */
bool store_identity_check(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer);

/* The same check for a write that is about to be logged. Leaves no cold miss. */
bool store_identity_allows_logging(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg);

#endif
