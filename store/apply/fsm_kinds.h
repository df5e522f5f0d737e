/* store/apply/fsm_kinds.h: what store/apply/fsm.c does with each kind of message in a log entry. */
#ifndef STORE_FSM_KINDS_H
#define STORE_FSM_KINDS_H

#include "store/apply/model/fsm_state.h"

typedef struct store_fsm_kind {
    store_fsm_handler *handler; /* NULL: this version does not know the kind */
    bool keyed;                 /* the shard must own the slot of the message's key */
} store_fsm_kind;

store_fsm_kind store_fsm_kind_of(Mesh__Msg__BodyCase kind);

#endif
