/* Classifies each field of a notice (Mesh__Marks; see store/apply/notice/notice.h): the feature level that it needs,
 * and whether a disk that is low on space accepts it. A unit test fails until a new field has its row. */
#ifndef STORE_NOTICE_FIELDS_H
#define STORE_NOTICE_FIELDS_H

#include <stdbool.h>

#include "mesh.pb-c.h"

/* The store_purpose (store/apply/purpose.h) that a field gives to the write that carries it. */
typedef enum store_notice_priority { STORE_NOTICE_DELIVERY = 1, STORE_NOTICE_REMOVAL } store_notice_priority;

typedef struct store_notice_field {
    const char *name;
    /* The level that the receiving shard must have reached before it logs a notice with this field. Danger: logging
     * the notice raises the shard to that level, so the value of a released field must not change. */
    uint32_t level;
    store_notice_priority priority;
} store_notice_field;

/* In the order of mesh__marks__descriptor, which is that of the field numbers. */
extern const store_notice_field store_notice_fields[];
extern const size_t store_notice_fields_count;

/* Returns the highest level among the fields that are set. */
uint32_t store_notice_fields_level(const Mesh__Marks *marks);
/* Returns true if one of the fields that are set carries a removal. */
bool store_notice_fields_remove(const Mesh__Marks *marks);

#endif
