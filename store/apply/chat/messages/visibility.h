/* Decides which of a chat's entries a read may show to a user. History, search, the chat list, threads and the webhook
 * event `undelivered` all ask here, and tests/http/visibility.test.mjs checks each rule against each of them.
 *
 * - Membership. With the history rule `all`, a current member sees everything, and a former member everything up to the
 *   last removal. With `from_join`, and in a direct chat, members see their spans (store/apply/model/chat.h).
 * - Erasure. The spans of an erased user do not count for the ID's next owner (store/apply/user/erasure/handover.h).
 * - Retention (store/apply/chat/message_retention.h), except for the entry of the current avatar.
 * - The deletion of the chat (store/apply/chat/recreate.h), except for its announcement to the members of that time.
 * - Clearing (`chat.clear`). `cleared_seq` in the member row only rises, and outlasts the membership. The spans and the
 *   read marker stay as they are, because gap detection and receipts depend on them. The inbox still delivers cleared
 *   entries, which the clients discard. Admin access ignores this rule.
 *
 * A deleted or hidden message stays visible as a placeholder (store_reactions_fill).
 *
 * Danger: nothing that a log entry writes may depend on this module. A write has its own, frozen rules, under which a
 * user can still quote, edit, report or vote on a cleared message. */
#ifndef STORE_VISIBILITY_H
#define STORE_VISIBILITY_H

#include "store/apply/model/fsm_state.h"

typedef struct store_visibility {
    store_span ranges[STORE_SPANS_MAX + 1]; /* ascending; `to` is never 0 */
    unsigned n_ranges;
    uint64_t cleared_seq; /* 0 if the user has cleared nothing, or the cleared entries are included */
    uint64_t erased_seq;  /* the member's, unless the chat's history is open to newcomers */
} store_visibility;

/* `reader` may be a temporary record, such as a subscriber's. */
void store_visibility_init(store_visibility *v, const store_chat *chat, const store_member *reader);
/* Includes the cleared entries, for an export. If `reader` is NULL, ignores the membership too. */
void store_visibility_init_uncleared(store_visibility *v, const store_chat *chat, const store_member *reader);

uint64_t store_visibility_from(const store_visibility *v, uint64_t seq); /* the first visible seq >= seq, or 0 */
uint64_t store_visibility_upto(const store_visibility *v, uint64_t seq); /* the last visible seq <= seq, or 0 */
bool store_visibility_shows(const store_visibility *v, uint64_t seq);
/* Closes a quote of a message that only the ID's erased user has received. A reply from after the handover is stored
 * that way. `entry` may be NULL. */
void store_visibility_filter_quote(const store_visibility *v, Mesh__Entry *entry);

/* Removes the previews and pins that the reader may not see from a complete summary, and sets its cleared_seq. */
void store_visibility_filter_summary(const store_chat *chat, const store_member *reader, Mesh__Summary *summary);

/* Sets *withdrawn_p if the message has been deleted, or the member has cleared or hidden it. An expired or cold message
 * does not count as withdrawn. Errors: MESH_CORRUPT. */
mesh_err store_visibility_is_withdrawn(store_fsm *fsm, mesh_arena *arena, const store_chat *chat,
                                       const store_member *member, uint64_t seq, bool *withdrawn_p);

#endif
