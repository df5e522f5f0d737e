/* Converts a share of the memory into numbers of users and chats. */
#include "store/apply/model/cache_limits.h"

#include "mesh/base/num.h"
#include "store/apply/model/metrics.h"

#define MEMORY_PARTS 16 /* the users get one part, and the chats another */
#define TOOL_MEMORY (UINT64_C(1) << 30)
#define USER_BYTES 1408 /* a typical user with devices and hot rows */
#define DIRECT_CHAT_BYTES (STORE_CHATS_CHAT_BYTES + 2 * STORE_CHATS_MEMBER_BYTES)

static size_t limit_of(int64_t setting, uint64_t memory, uint64_t item_bytes)
{
    const uint64_t budget = (memory != 0 ? memory : TOOL_MEMORY) / MEMORY_PARTS;
    const uint64_t derived = mesh_min(budget / item_bytes, STORE_CACHE_LIMITS_DERIVED_MAX);
    return mesh_max(setting != 0 ? (uint64_t)setting : derived, STORE_CACHE_LIMITS_MIN);
}

static void set_limits(store_fsm *fsm, uint64_t memory, int64_t users_setting, int64_t chats_setting)
{
    const size_t users = limit_of(users_setting, memory, USER_BYTES);
    store_users_set_limit(fsm->users, users);
    store_rows_set_limit(fsm->rows, STORE_ROWS_HOT_PER_USER * users);
    mesh_stats_set(fsm->stats, STORE_M_CACHED_USERS_LIMIT, users);

    const size_t chats = limit_of(chats_setting, memory, DIRECT_CHAT_BYTES);
    store_chats_set_limits(fsm->chats, chats, chats_setting == 0 ? chats * DIRECT_CHAT_BYTES : 0);
    mesh_stats_set(fsm->stats, STORE_M_CACHED_CHATS_LIMIT, chats);
}

void store_cache_limits_set(store_fsm *fsm, uint64_t memory)
{
    set_limits(fsm, memory, mesh_conf_int(fsm->conf, "store.cache_users"),
               mesh_conf_int(fsm->conf, "store.cache_chats"));
}

void store_cache_limits_fit(store_fsm *fsm, uint64_t memory)
{
    if (memory < TOOL_MEMORY) {
        set_limits(fsm, memory, 0, 0);
    }
}
