/* Periodically sends the inbox head of every live session to its edge. */
#ifndef ROUTER_INBOX_HEADS_H
#define ROUTER_INBOX_HEADS_H

#include "router/state.h"

void router_inbox_heads_turn(const mesh_turn *turn, router_core *core);

#endif
