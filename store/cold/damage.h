/* The replicated record of the segments that are missing, damaged or otherwise unreadable. A segment stays in it until
 * it has been read and decrypted, or until no block refers to it.
 *
 * A failed read counts as damage only if a probe (store/cold/context.h) then shows that the cold store works. */
#ifndef STORE_COLD_DAMAGE_H
#define STORE_COLD_DAMAGE_H

#include "store/cold/context.h"

#define STORE_COLD_DAMAGED_MAX 100          /* segment names in a report */
#define STORE_COLD_DAMAGE_COUNTED_MAX 10000 /* the count stops here */
#define STORE_COLD_WHOLE_SEGMENT 0          /* otherwise `block` is a block's offset plus 1 */

typedef struct store_cold_damage_list {
    size_t n;
    char names[STORE_COLD_DAMAGED_MAX][STORE_COLD_NAME_MAX + 1];
} store_cold_damage_list;

void store_cold_damage_found(store_cold_context *cx, const char *segment, uint32_t block, const char *why);
/* Reading one block clears the record only if no other block has failed. */
void store_cold_damage_verified(store_cold_context *cx, const char *segment, uint32_t block);
/* Lists the first recorded segments of the shard, and returns the number of all. */
uint64_t store_cold_damage_read(store_fsm *fsm, store_cold_damage_list *list);

#endif
