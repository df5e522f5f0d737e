/* Builds and tests the summaries of users. A row has only the seq of the message that it quotes or changes, and that
 * message may be cold or be edited later. A summary therefore lists the blocks of such messages, and not their users.
 */
#include "store/apply/search/block_users.h"

/* Danger: the hash and its probes affect how log entries are applied. To change them, follow rule 6 in
 * proto/README.md. */
#define PROBES 3     /* bits per user */
#define PROBE_BITS 8 /* hash bits per probe */

_Static_assert(8 * STORE_SEARCH_INDEX_USER_BYTES == 1 << PROBE_BITS, "a probe selects one bit of the filter");

/* The hash depends on the block. Otherwise a user who collides with the regular authors would do so in every block. */
static uint64_t hash_of(const store_fsm *fsm, uint64_t first_seq, const char *user)
{
    return (mesh_id_hash(fsm->hash_key, user) ^ first_seq) * UINT64_C(0x9e3779b97f4a7c15);
}

static unsigned bit_of(uint64_t hash, unsigned probe)
{
    return (unsigned)(hash << probe * PROBE_BITS >> (64 - PROBE_BITS));
}

/* ---- building ---- */

static void add_user(const store_fsm *fsm, store_block_users *users, uint64_t first_seq, const char *user)
{
    uint64_t hash = hash_of(fsm, first_seq, user);
    for (unsigned probe = 0; probe < PROBES; probe++) {
        users->bits[bit_of(hash, probe) / 8] |= (uint8_t)(1u << bit_of(hash, probe) % 8);
    }
}

static void add_target(store_block_users *users, uint64_t first_seq, uint64_t target)
{
    if (target == 0 || target >= first_seq) {
        return;
    }
    uint64_t distance = (first_seq - store_search_index_block_of(target)) / STORE_SEARCH_INDEX_ENTRIES;
    for (size_t i = 0; i < users->n_targets; i++) {
        if (users->targets[i] == distance) {
            return;
        }
    }
    if (users->n_targets == STORE_SEARCH_INDEX_TARGETS || distance > UINT32_MAX) {
        users->overflowed = true;
        return;
    }
    users->targets[users->n_targets++] = (uint32_t)distance;
}

void store_block_users_add(const store_fsm *fsm, store_block_users *users, uint64_t seq, const Mesh__Entry *entry)
{
    const uint64_t first_seq = store_search_index_block_of(seq);
    add_user(fsm, users, first_seq, entry->sender);
    if (entry->forwarded != NULL) {
        add_user(fsm, users, first_seq, entry->forwarded->sender);
    }
    for (size_t i = 0; i < entry->n_mentions; i++) {
        add_user(fsm, users, first_seq, entry->mentions[i]);
    }
    for (size_t i = 0; i < entry->n_users; i++) {
        add_user(fsm, users, first_seq, entry->users[i]);
    }
    add_target(users, first_seq, entry->ref_seq);
    add_target(users, first_seq, entry->quote != NULL ? entry->quote->seq : 0);
}

void store_block_users_finish(store_block_users *users, Mesh__SearchFilter *filter)
{
    if (!users->overflowed) {
        filter->users = (ProtobufCBinaryData){ sizeof users->bits, users->bits };
        filter->targets = users->targets;
        filter->n_targets = users->n_targets;
    }
}

/* ---- testing ---- */

static Store__SearchFilterRow load(store_fsm *fsm, const store_chat *chat, uint64_t first_seq)
{
    return store_search_index_covers(chat, first_seq) ? store_search_index_load(fsm, chat, first_seq)
                                                      : (Store__SearchFilterRow)STORE__SEARCH_FILTER_ROW__INIT;
}

bool store_block_users_row_lacks(const store_fsm *fsm, const Store__SearchFilterRow *row, uint64_t first_seq,
                                 const char *user)
{
    const uint64_t hash = hash_of(fsm, first_seq, user);
    for (unsigned probe = 0; probe < PROBES && row->users.len == STORE_SEARCH_INDEX_USER_BYTES; probe++) {
        if ((row->users.data[bit_of(hash, probe) / 8] >> bit_of(hash, probe) % 8 & 1) == 0) {
            return true;
        }
    }
    return false;
}

bool store_block_users_lacks(store_fsm *fsm, const store_chat *chat, uint64_t first_seq, const char *user)
{
    const Store__SearchFilterRow row = load(fsm, chat, first_seq);
    return store_block_users_row_lacks(fsm, &row, first_seq, user);
}

static Store__SearchFilterRow load_for_read(store_fsm *fsm, const store_chat *chat, store_cold_pack_reader *packs,
                                            uint64_t first_seq)
{
    if (!store_search_index_covers(chat, first_seq) || !store_cold_pack_enter(packs, fsm, chat, first_seq)) {
        return load(fsm, chat, first_seq);
    }
    const Store__SearchFilterRow *row = store_cold_pack_filter(packs, fsm, first_seq);
    return row != NULL ? *row : (Store__SearchFilterRow)STORE__SEARCH_FILTER_ROW__INIT;
}

bool store_block_users_is_unrelated(store_fsm *fsm, const store_chat *chat, store_cold_pack_reader *packs,
                                    uint64_t first_seq, const char *user)
{
    const Store__SearchFilterRow row = load_for_read(fsm, chat, packs, first_seq);
    if (!store_block_users_row_lacks(fsm, &row, first_seq, user) || row.n_targets > STORE_SEARCH_INDEX_TARGETS) {
        return false;
    }
    uint64_t back[STORE_SEARCH_INDEX_TARGETS]; /* a copy, because the next row replaces this one */
    for (size_t i = 0; i < row.n_targets; i++) {
        back[i] = (uint64_t)row.targets[i] * STORE_SEARCH_INDEX_ENTRIES;
    }
    for (size_t i = 0; i < row.n_targets; i++) {
        if (back[i] >= first_seq) {
            return false;
        }
        const Store__SearchFilterRow target = load_for_read(fsm, chat, packs, first_seq - back[i]);
        if (!store_block_users_row_lacks(fsm, &target, first_seq - back[i], user)) {
            return false;
        }
    }
    return true;
}
