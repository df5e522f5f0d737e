/* Describes each node message type that a store accepts: how it is routed, validated and handled. */
#ifndef STORE_MESSAGE_TYPES_H
#define STORE_MESSAGE_TYPES_H

#include "store/apply/model/fsm_state.h"
#include "store/apply/predict/prediction.h"
#include "store/apply/purpose.h"
#include "store/apply/validate.h"

/* How a store treats a message that it receives from a router. */
typedef enum store_kind {
    STORE_KIND_UNKNOWN, /* routers may not send it */
    STORE_KIND_WRITE,   /* replicated through the log */
    STORE_KIND_READ,    /* served from the rows, once this replica has confirmed that it is the leader */
    STORE_KIND_OTHER,   /* control message, handled in store/core/core_message.c */
    STORE_KIND_RESPONSE /* response to a request that this store sent to another shard (store/leader/slot_move.h) */
} store_kind;

/* The order in which waiting requests continue. Under overload, all but the essential ones are rejected, starting
 * with the last (store/core/overload.h). */
typedef enum store_priority {
    STORE_PRIORITY_UNSTATED,  /* only in the table of types: means essential, and is not allowed for a read */
    STORE_PRIORITY_ESSENTIAL, /* writes, and the reads that serve online users */
    STORE_PRIORITY_READ,
    STORE_PRIORITY_LIST,
    STORE_PRIORITY_LOGIN,
    STORE_PRIORITY_BACKGROUND, /* no user waits for it */
    STORE_PRIORITIES
} store_priority;

typedef struct store_message_type {
    store_kind kind;
    store_fsm_handler *apply;                     /* NULL if this version cannot apply the type from the log */
    store_fsm_reader *read;                       /* set for STORE_KIND_READ only */
    store_field_validator *validate;              /* NULL if stores do not accept the type */
    store_content_validator *content;             /* NULL if the type has no user content */
    uint32_t (*body_level)(const Mesh__Msg *msg); /* feature level that the body's fields require; may be NULL */
    /* Returns true if the write must be rejected while the outbox backlog is full. NULL means never. */
    bool (*uses_outbox)(const Mesh__Msg *msg);
    store_purpose (*purpose)(const Mesh__Msg *msg); /* required for a write */
    store_predictor *predict; /* the rows beyond the message's chat or user; required for a read */
    store_priority priority;
    uint32_t level;     /* the STORE_GROUP_LEVEL that introduced the type; 0 if every version knows it */
    bool keyed;         /* applied only if this shard owns the slot of the message's key */
    bool shard_wide;    /* a read that has no key, because it concerns no slot */
    bool from_operator; /* also accepted directly from operator commands, such as `parley user export` */
    /* Charged to the payer's balance for messages, instead of the one for other writes (store/core/allowance.h). */
    bool message_allowance;
    /* The body is a Send of a new message, as opposed to an imported one. The channel post rate applies to it, and it
     * can recreate a deleted direct chat. */
    bool posts;
    /* It can add a user to a chat, or bring a message or mention, so blocks apply
     * (store/apply/user/state/block_policy.h). */
    bool reaches_users;
} store_message_type;

/* Never returns NULL. For an unknown type, all fields are zero. */
const store_message_type *store_message_type_of(const Mesh__Msg *msg);

/* Runs the type's field validator. Returns false for an unknown type. */
bool store_message_type_check_fields(const Mesh__Msg *msg);

/* Runs the type's content validator. Returns FAULT_NONE if the message may be committed. */
mesh_fault store_message_type_check_content(const Mesh__Msg *msg);

/* Returns the lowest STORE_GROUP_LEVEL that supports this message and its contents, or 0 if every version does. */
uint32_t store_message_type_level(const Mesh__Msg *msg);

/* Returns how many chat entries beyond the first msg may add to the outbox. It is 0 except for a send_many and a
 * reconcile_step. */
size_t store_message_type_extra_count(const Mesh__Msg *msg);

store_priority store_message_type_priority(const Mesh__Msg *msg);
/* Adds the message to a round of a prediction. Its fields must be valid. */
void store_message_type_predict(store_prediction *p, const Mesh__Msg *msg);

#endif
