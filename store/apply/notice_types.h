/* Describes each kind of notice (store/apply/notice/notice_kind.h): how it is validated, applied and predicted. */
#ifndef STORE_NOTICE_TYPES_H
#define STORE_NOTICE_TYPES_H

#include "store/apply/notice/notice_kind.h"
#include "store/apply/predict/predict_notice.h"

/* The store_purpose (store/apply/purpose.h) of the write that carries a notice, which matters while the disk is low. */
typedef enum store_notice_priority {
    STORE_NOTICE_PRIORITY_DELIVERY = 1,
    STORE_NOTICE_PRIORITY_REMOVAL
} store_notice_priority;

typedef struct store_notice_type {
    store_notice_priority priority;
    bool (*validate)(const Mesh__Marks *marks); /* need not repeat the checks that every notice gets */
    /* NULL if the notice can add an inbox row. store/apply/user/apply_inbox.c applies it, and reports that row. */
    void (*apply)(store_fsm *fsm, const Mesh__Marks *marks);
    store_notice_predictor *predict; /* NULL if its rows are not warmed */
    uint32_t level;                  /* a shard below this level applies it as a CHAT_UPDATE or USER_UPDATE */
    /* It goes through the outbox even to a recipient on the same shard, because it must pass through the user's router
     * or wait for a later log entry. */
    bool via_outbox;
} store_notice_type;

extern const store_notice_type store_notice_types[STORE_NOTICE_KINDS];

const store_notice_type *store_notice_type_of(const Mesh__Marks *marks);
/* Returns true if the notice is valid and addressed to `to`. Every field is untrusted input. */
bool store_notice_type_check(const Mesh__Marks *marks, const char *to);
/* Returns true if its kind or one of its fields (store/apply/notice_fields.h) makes the notice a removal. */
bool store_notice_type_removes(const Mesh__Marks *marks);
/* Adds a valid notice to a round of a prediction. */
void store_notice_type_predict(store_prediction *p, const Mesh__Marks *marks);

#endif
