/* tests/rig/desk_rig.h: somebody at `parley chat`, with a terminal or a pipe, against a server of hand-written events.
 */
#ifndef TESTS_RIG_DESK_RIG_H
#define TESTS_RIG_DESK_RIG_H

#include "command/talk/chat/chat.h"
#include "command/talk/chat/chat_priv.h"
#include "tests/rig/client_rig.h"

#define CHAT "g:lunch"

typedef struct desk {
    fixture f;
    talk_chat *chat;
    uint64_t inbox_seq;
} desk;

/* Setups, with a connection and an empty list of chats. */
int desk_at_a_terminal(void **state);
int desk_at_a_pipe(void **state);
int desk_stand_up(void **state);

Client__Message desk_message(uint64_t seq, Client__EntryKind kind, const char *body); /* of bob, in CHAT */
void desk_comes(desk *d, Client__Message m);
/* Type the line. Returns the request that it causes, or NULL; a new list of watched people is none. */
const Client__Request *desk_type(desk *d, const char *line);
void desk_answer(desk *d, uint64_t id, uint64_t seq);
void desk_done(desk *d, uint64_t id);
void desk_state_comes(desk *d, Client__ChatState *own, uint64_t state_seq);
void desk_open_with_a_message(desk *d);

#endif
