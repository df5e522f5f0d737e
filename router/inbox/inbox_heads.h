/* Periodically sends each edge the last inbox position (the inbox head) of each of its live sessions. */
#ifndef ROUTER_INBOX_HEADS_H
#define ROUTER_INBOX_HEADS_H

#include "router/state/state.h"

void router_inbox_heads_turn(const mesh_turn *turn, router_core *core);

#endif
