/* Sizes the caches of users, hot rows and chats from the settings `store.cache_users` and `store.cache_chats`. A
 * setting of 0 derives the limit from the store's memory. */
#ifndef STORE_CACHE_LIMITS_H
#define STORE_CACHE_LIMITS_H

#include "store/apply/model/fsm_state.h"

#define STORE_CACHE_LIMITS_MIN 100
/* A derived limit ends here, because the event loop waits while a cache's hash table grows. */
#define STORE_CACHE_LIMITS_DERIVED_MAX 4000000

/* `memory` is the number of bytes that this store may use, or 0 in a tool that works on the data of a stopped store. */
void store_cache_limits_set(store_fsm *fsm, uint64_t memory);
/* For a tool that has `memory` bytes. If that is little, it overrides the settings, which suit the store's machine. */
void store_cache_limits_fit(store_fsm *fsm, uint64_t memory);

#endif
