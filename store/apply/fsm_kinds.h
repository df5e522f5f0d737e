/* store/apply/fsm_kinds.h: what store/apply/fsm.c does with each kind of message in a log entry. */
#ifndef STORE_FSM_KINDS_H
#define STORE_FSM_KINDS_H

#include "store/apply/model/fsm_state.h"

typedef struct store_fsm_kind {
    store_fsm_handler *handler; /* NULL: this version does not know the kind */
    bool keyed;                 /* the shard must own the slot of the message's key */
} store_fsm_kind;

store_fsm_kind store_fsm_kind_of(Mesh__Msg__BodyCase kind);

/* The lowest level (STORE_GROUP_LEVEL) whose version knows this message and what it brings; 0: every version does. */
uint32_t store_fsm_level_of(const Mesh__Msg *msg);
size_t store_fsm_more(const Mesh__Msg *msg); /* how many messages it brings beyond the first */

#endif
