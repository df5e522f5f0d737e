/* Lets a test write the data of an earlier release, to check how it is applied and migrated. Today's leader never runs
 * below STORE_GROUP_LEVEL_MIN, and its background jobs would raise the level. The Makefile therefore links with --wrap
 * for store_batch_put, which drops the messages that an older leader could not have logged. A job may wait forever for
 * such a message, so restart the store to resume it. */
#ifndef TESTS_SIMULATOR_OLD_LEADER_H
#define TESTS_SIMULATOR_OLD_LEADER_H

#include <stdint.h>

/* Applies to all stores of this process. A level from the minimum on drops nothing. */
void old_leader_set_level(uint32_t level);

#endif
