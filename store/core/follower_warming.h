/* Warms the rows of the log entries that another leader has written (store/core/warming.h). A committed entry is
 * applied only when its rows are warm, and the following entries are warmed meanwhile. The replica still stores and
 * acknowledges new entries while it waits. */
#ifndef STORE_FOLLOWER_WARMING_H
#define STORE_FOLLOWER_WARMING_H

#include "store/core/core.h"

#define STORE_FOLLOWER_WARMING_ENTRIES 256
#define STORE_FOLLOWER_WARMING_JOBS 1024 /* no later entry is begun while this many jobs are unfinished */

typedef struct store_follower_warming store_follower_warming;

store_follower_warming *store_follower_warming_new(store_core *core); /* borrows core */
void store_follower_warming_destroy(store_follower_warming **warming_p);

/* Returns true if the entry may be applied now. Otherwise a finishing job causes the turn in which to ask again. */
bool store_follower_warming_is_ready(store_follower_warming *warming, uint64_t index);

#endif
