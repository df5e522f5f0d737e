/* Crash recovery for store_kv_switch, which replaces the database with a received snapshot. Given the state of a
 * store's directory, chooses the next step that completes or rolls back the replacement. Private to the two
 * implementations of store/kv/kv.h, which inspect the disk and execute the steps. */
#ifndef STORE_KV_PLAN_H
#define STORE_KV_PLAN_H

#include <stdbool.h>

typedef enum kv_moving { /* the direction of the move in progress, as recorded by a marker file */
                         KV_STILL,
                         KV_LEAVING, /* database files move to <path>/outgoing, LevelDB's file CURRENT first */
                         KV_ARRIVING /* from <path>/incoming to path; CURRENT moves last */
} kv_moving;

typedef struct kv_places {
    bool db;       /* path contains a database: the file CURRENT exists */
    bool old;      /* <path>/outgoing exists */
    bool incoming; /* <path>/incoming exists */
    bool finished; /* <path>/incoming is marked as finished */
    kv_moving moving;
} kv_places;

typedef enum kv_step {
    KV_SETTLED,       /* no recovery step remains; the database can be opened */
    KV_DROP_OLD,      /* delete <path>/outgoing */
    KV_DROP_INCOMING, /* delete <path>/incoming */
    KV_MOVE_OUT,      /* path -> <path>/outgoing; the state becomes KV_ARRIVING */
    KV_MOVE_IN,       /* <path>/incoming -> path; the state becomes KV_STILL */
    KV_MOVE_BACK,     /* <path>/outgoing -> path; the state becomes KV_STILL */
    KV_STOP_MOVING    /* the move has not started or is complete: delete the marker */
} kv_step;

/* Returns the next step. The caller inspects the disk again after each step. */
kv_step store_kv_plan_next(const kv_places *places);

#endif
