/* Tracks the newest inbox entry that a session was sent and that its user may not have read. Only the ack of such an
 * entry can cause a delivery receipt or prevent a push notification (router/inbox/ack.h).
 *
 * To keep a session small, only the chat of the newest entry is remembered. The result can therefore be too high, which
 * costs a write, but never too low. */
#ifndef ROUTER_UNREAD_H
#define ROUTER_UNREAD_H

#include "mesh/wire/wire.h"

typedef struct router_unread {
    uint64_t upto;      /* every later entry is the user's own, is read, or only changes a message */
    uint64_t chat, seq; /* the newest unread message: the keyed hash of its chat's ID, and its seq */
    uint64_t rest_upto; /* the value of `upto` once that message is read */
} router_unread;

/* Starts tracking after inbox_seq. All earlier entries count as unread. */
void router_unread_reset(router_unread *unread, uint64_t inbox_seq);
/* Call for each entry that the session is sent, in order. `chat` is the hash of entry->chat. */
void router_unread_add(router_unread *unread, const char *user_qid, const Mesh__Entry *entry, uint64_t chat,
                       uint64_t inbox_seq);
/* Call when the user's store reports a read position. A `read` request is no proof, because it may still fail. */
void router_unread_read(router_unread *unread, uint64_t chat, uint64_t read_seq);

#endif
