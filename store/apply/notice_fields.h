/* Classifies each field of a notice (Mesh__Marks; see store/apply/notice/notice.h): the feature level that it needs,
 * and its role in the notice. A unit test fails until a new field has its row. */
#ifndef STORE_NOTICE_FIELDS_H
#define STORE_NOTICE_FIELDS_H

#include <stdbool.h>

#include "mesh.pb-c.h"

typedef enum store_notice_field_role {
    STORE_NOTICE_FIELD_KIND = 1, /* selects a kind (store/apply/notice/notice_kind.h) */
    STORE_NOTICE_FIELD_DETAIL,   /* is only data for the handler */
    /* Makes the notice a STORE_PURPOSE_REMOVAL, for a kind that combines removals with other updates. */
    STORE_NOTICE_FIELD_REMOVAL
} store_notice_field_role;

typedef struct store_notice_field {
    const char *name;
    /* The level that the receiving shard must have reached before it logs a notice with this field. Danger: logging
     * the notice raises the shard to that level, so the value of a released field must not change. */
    uint32_t level;
    store_notice_field_role role;
} store_notice_field;

/* In the order of mesh__marks__descriptor, which is that of the field numbers. */
extern const store_notice_field store_notice_fields[];
extern const size_t store_notice_fields_count;

/* Returns the highest level among the fields that are set. */
uint32_t store_notice_fields_level(const Mesh__Marks *marks);
/* Returns true if one of the fields that are set carries a removal. */
bool store_notice_fields_remove(const Mesh__Marks *marks);

#endif
