/* Counts a chat's deleted messages. The totals are stored in trees, which deleted_index.h describes. */
#include "store/apply/common/deleted_index.h"

#include "mesh/base/num.h"
#include "mesh/version.h"

/* Danger: these values define the format of the stored rows. Level 0 of a tree has one counter per message, and each
 * higher level sums 256 counters of the level below. The root row grows by one counter per 65,536 messages. */
#define LEVELS 3
#define BITS 8

static const char everyone[] = "";

typedef struct tree {
    store_fsm *fsm;
    mesh_arena *arena;
    const store_chat *chat;
    const char *user;
} tree;

/* One stored row of a tree, loaded to look up one message. The row is an array of sums. Each sum is the number of
 * deleted messages in one range of messages. */
typedef struct node {
    store_key key;
    Store__DeletedRow row;
    uint64_t at; /* index in row.sums of the range that contains the message; may be past the array's end */
} node;

static node load(const tree *t, uint64_t count, unsigned level)
{
    node n = { .row = STORE__DELETED_ROW__INIT, .at = count >> (level * BITS) };
    uint64_t number = level < LEVELS - 1 ? n.at >> BITS : 0;
    n.at -= number << BITS;
    store_key_deleted(&n.key, t->chat->slot, t->chat->id, t->user, number * LEVELS + level);
    if (store_rows_fill(t->fsm->rows, &n.key, false, t->arena, &n.row.base) != MESH_OK) {
        t->fsm->error = MESH_CORRUPT;
    }
    return n;
}

bool store_deleted_index_is_leaf(uint64_t number, uint64_t *first_p)
{
    *first_p = number / LEVELS << BITS;
    return number % LEVELS == 0;
}

static uint64_t sum_at(const node *n, uint64_t at)
{
    return at < n->row.n_sums ? n->row.sums[at] : 0;
}

static void save(const tree *t, node *n, uint64_t sum)
{
    size_t size = mesh_max(n->row.n_sums, n->at + 1);
    uint64_t *sums = mesh_arena_alloc(t->arena, size * sizeof *sums);
    for (size_t i = 0; i < size; i++) {
        sums[i] = i == n->at ? sum : sum_at(n, i);
    }
    while (size > 0 && sums[size - 1] == 0) {
        size--;
    }
    n->row.sums = sums;
    n->row.n_sums = size;
    if (size > 0) {
        store_rows_pack(t->fsm->rows, &n->key, &n->row, STORE_ROW_ENTRY);
    } else {
        store_rows_remove(t->fsm->rows, &n->key);
    }
}

/* Adds the message to the tree or removes it. Returns true if the tree changed. */
static bool set(const tree *t, uint64_t count, bool deleted)
{
    for (unsigned level = 0; level < LEVELS; level++) {
        node n = load(t, count, level);
        uint64_t sum = sum_at(&n, n.at);
        if (level == 0 && (sum > 0) == deleted) {
            return false;
        }
        save(t, &n, deleted ? sum + 1 : sum - mesh_min(sum, 1));
    }
    return true;
}

static uint64_t sum_after(const tree *t, uint64_t count)
{
    uint64_t sum = 0;
    for (unsigned level = LEVELS; level-- > 0;) {
        node n = load(t, count, level);
        for (uint64_t i = n.at + 1; i < n.row.n_sums; i++) {
            sum += n.row.sums[i];
        }
        if (sum_at(&n, n.at) == 0) {
            break;
        }
    }
    return sum;
}

static bool is_indexed(const store_fsm *fsm, const Mesh__Entry *entry)
{
    return fsm->level >= STORE_GROUP_LEVEL_OPERATIONS && entry->kind == MESH__ENTRY_KIND__ENTRY_DELETED &&
           entry->ref_count > 0;
}

static tree tree_of(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *deletion)
{
    return (tree){ fsm, fsm->arena, chat, deletion->n_users > 0 ? deletion->users[0] : everyone };
}

void store_deleted_index_add(store_fsm *fsm, const store_chat *chat, Mesh__Entry *deletion, bool hidden)
{
    if (!is_indexed(fsm, deletion)) {
        return;
    }
    tree t = tree_of(fsm, chat, deletion);
    (void)set(&t, deletion->ref_count, true);
    for (size_t i = 0; hidden && deletion->n_users == 0 && i < chat->n_members; i++) {
        t.user = chat->members[i]->user;
        deletion->ref_hidden = set(&t, deletion->ref_count, false) || deletion->ref_hidden;
    }
}

void store_deleted_index_expire(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *entry)
{
    if (is_indexed(fsm, entry)) {
        const tree t = tree_of(fsm, chat, entry);
        (void)set(&t, entry->ref_count, false);
    }
}

uint64_t store_deleted_index_after(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const char *user,
                                   uint64_t count)
{
    if (fsm->level < STORE_GROUP_LEVEL_OPERATIONS || count >= chat->head_count) {
        return 0;
    }
    const tree shared = { fsm, arena, chat, everyone }, own = { fsm, arena, chat, user };
    return sum_after(&shared, count) + sum_after(&own, count);
}

void store_deleted_index_attach(store_fsm *fsm, const store_chat *chat, Mesh__Marks *marks)
{
    marks->recount_deleted = store_deleted_index_after(fsm, fsm->arena, chat, marks->to, marks->read_count);
    if (marks->recount_deleted > 0) {
        marks->recount_seq = chat->head_seq;
        marks->recount_from = marks->read_count;
    }
}

void store_deleted_index_skip_expired(const store_chat *chat, Mesh__Marks *marks)
{
    marks->read_seq = chat->expired_count == chat->head_count ? chat->head_seq : chat->expired_seq;
    marks->read_count = chat->expired_count;
}

void store_deleted_index_attach_removed(store_fsm *fsm, const store_chat *chat, Mesh__Marks *marks)
{
    if (fsm->level >= STORE_GROUP_LEVEL_OPERATIONS && marks->read_count < chat->expired_count) {
        store_deleted_index_skip_expired(chat, marks);
    }
    store_deleted_index_attach(fsm, chat, marks);
}
