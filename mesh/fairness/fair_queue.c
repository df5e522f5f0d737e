/* A tree of accounts: the queue's root, its tenants, and their users. An account exists while it has items. */
#include "mesh/fairness/fair_queue.h"

#include <stdlib.h>

#include "mesh/base/array.h"
#include "mesh/base/table.h"
#include "mesh/fairness/suspects.h"

typedef struct mesh_fair_account {
    mesh_fair_owner key; /* key.user is 0 for a tenant */
    struct mesh_fair_account *parent;
    size_t n_items, n_waiting, n_running;
    /* the root and the tenants */
    struct mesh_fair_account **children; /* sorted by n_items, largest first */
    size_t n_children, capacity;
    TAILQ_HEAD(, mesh_fair_account) turns; /* the children with waiting items, least recently served first */
    /* the tenants and the users */
    size_t rank; /* index in parent->children */
    TAILQ_ENTRY(mesh_fair_account) turn;
    /* the users */
    TAILQ_HEAD(item_list, mesh_fair_item) all, waiting;
} account;

typedef struct activity {
    uint64_t last; /* the most recently active user or tenant, or 0 */
    mesh_ms last_at, shared_until;
} activity;

struct mesh_fair_queue {
    account root;
    mesh_table *accounts;
    activity users, tenants;
};

mesh_fair_owner mesh_fair_queue_owner(const char *qid, const char *user)
{
    return (mesh_fair_owner){ mesh_suspects_tenant(qid), mesh_suspects_id(user) };
}

mesh_fair_queue *mesh_fair_queue_new(const mesh_hash_key *key)
{
    mesh_fair_queue *queue = mesh_alloc(sizeof *queue);
    queue->accounts = mesh_table_new(key);
    TAILQ_INIT(&queue->root.turns);
    return queue;
}

void mesh_fair_queue_destroy(mesh_fair_queue **queue_p)
{
    mesh_fair_queue *queue = *queue_p;
    if (queue == NULL) {
        return;
    }
    for (account *a; (a = mesh_table_take(queue->accounts)) != NULL;) {
        free(a->children);
        free(a);
    }
    mesh_table_destroy(&queue->accounts);
    free(queue->root.children);
    free(queue);
    *queue_p = NULL;
}

/* ---- accounts ---- */

static mesh_slice key_of(const mesh_fair_owner *owner)
{
    return (mesh_slice){ (const uint8_t *)owner, sizeof *owner };
}

static account *find(const mesh_fair_queue *queue, uint64_t tenant, uint64_t user)
{
    return mesh_table_get(queue->accounts, key_of(&(mesh_fair_owner){ tenant, user }));
}

static account *find_or_add(mesh_fair_queue *queue, account *parent, uint64_t tenant, uint64_t user)
{
    account *a = find(queue, tenant, user);
    if (a == NULL) {
        a = mesh_alloc(sizeof *a);
        a->key = (mesh_fair_owner){ tenant, user };
        a->parent = parent;
        TAILQ_INIT(&a->turns);
        TAILQ_INIT(&a->all);
        TAILQ_INIT(&a->waiting);
        MESH_ARRAY_GROW(parent->children, parent->n_children, parent->capacity, 4);
        a->rank = parent->n_children++;
        parent->children[a->rank] = a;
        mesh_table_put(queue->accounts, key_of(&a->key), a);
    }
    return a;
}

/* Returns the number of children that have more than n items. */
static size_t count_above(const account *parent, size_t n)
{
    size_t low = 0, high = parent->n_children;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (parent->children[middle]->n_items > n) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* An account keeps its siblings sorted by moving to the edge of its equals before its count changes by one. */
static void swap_rank(account *a, size_t rank)
{
    account *other = a->parent->children[rank];
    other->rank = a->rank;
    a->parent->children[other->rank] = other;
    a->rank = rank;
    a->parent->children[rank] = a;
}

/* ---- items ---- */

void mesh_fair_queue_add(mesh_fair_queue *queue, mesh_fair_item *item, mesh_fair_owner owner, void *data)
{
    account *tenant = find_or_add(queue, &queue->root, owner.tenant, 0);
    *item = (mesh_fair_item){ .data = data, .user = find_or_add(queue, tenant, owner.tenant, owner.user) };
    TAILQ_INSERT_TAIL(&item->user->all, item, all);
    for (account *a = item->user; a->parent != NULL; a = a->parent) {
        swap_rank(a, count_above(a->parent, a->n_items));
        a->n_items++;
    }
}

void mesh_fair_queue_remove(mesh_fair_queue *queue, mesh_fair_item *item)
{
    if (item->user == NULL) {
        return;
    }
    mesh_fair_queue_set(item, MESH_FAIR_IDLE);
    TAILQ_REMOVE(&item->user->all, item, all);
    for (account *a = item->user, *parent; (parent = a->parent) != NULL; a = parent) {
        swap_rank(a, count_above(parent, a->n_items - 1) - 1);
        if (--a->n_items == 0) {
            parent->n_children--;
            mesh_table_remove(queue->accounts, key_of(&a->key));
            free(a->children);
            free(a);
        }
    }
    item->user = NULL;
}

static void update_account(account *a, mesh_fair_state from, mesh_fair_state to)
{
    const bool had_turn = a->n_waiting > 0;
    a->n_waiting += to == MESH_FAIR_WAITING ? 1 : 0;
    a->n_waiting -= from == MESH_FAIR_WAITING ? 1 : 0;
    a->n_running += to == MESH_FAIR_RUNNING ? 1 : 0;
    a->n_running -= from == MESH_FAIR_RUNNING ? 1 : 0;
    const bool has_turn = a->n_waiting > 0;
    if (a->parent == NULL || (had_turn == has_turn && to != MESH_FAIR_RUNNING)) {
        return;
    }
    if (had_turn) {
        TAILQ_REMOVE(&a->parent->turns, a, turn);
    }
    if (has_turn) {
        TAILQ_INSERT_TAIL(&a->parent->turns, a, turn);
    }
}

void mesh_fair_queue_set(mesh_fair_item *item, mesh_fair_state state)
{
    if (item->state == state) {
        return;
    }
    if (item->state == MESH_FAIR_WAITING) {
        TAILQ_REMOVE(&item->user->waiting, item, waiting);
    } else if (state == MESH_FAIR_WAITING) {
        TAILQ_INSERT_TAIL(&item->user->waiting, item, waiting);
    }
    for (account *a = item->user; a != NULL; a = a->parent) {
        update_account(a, item->state, state);
    }
    item->state = state;
}

/* ---- choices ---- */

static const account *least_served(const account *parent, mesh_fair_filter *accepts, void *arg)
{
    const account *best = NULL;
    for (const account *a = TAILQ_FIRST(&parent->turns); a != NULL; a = TAILQ_NEXT(a, turn)) {
        const bool is_better = best == NULL || a->n_running < best->n_running;
        if (is_better && (accepts == NULL || accepts(arg, a->key.tenant, a->n_running))) {
            best = a;
            if (best->n_running == 0) {
                break;
            }
        }
    }
    return best;
}

static void *next_in(const account *tenant)
{
    const account *user = tenant != NULL ? least_served(tenant, NULL, NULL) : NULL;
    return user != NULL ? TAILQ_FIRST(&user->waiting)->data : NULL;
}

void *mesh_fair_queue_next(const mesh_fair_queue *queue)
{
    return mesh_fair_queue_next_if(queue, NULL, NULL);
}

void *mesh_fair_queue_next_if(const mesh_fair_queue *queue, mesh_fair_filter *accepts, void *arg)
{
    return next_in(least_served(&queue->root, accepts, arg));
}

void *mesh_fair_queue_next_of(const mesh_fair_queue *queue, uint64_t tenant)
{
    return next_in(find(queue, tenant, 0));
}

void *mesh_fair_queue_behind(const mesh_fair_item *item)
{
    const mesh_fair_item *next = TAILQ_NEXT(item, waiting);
    return next != NULL ? next->data : NULL;
}

bool mesh_fair_queue_has_slot(const mesh_fair_queue *queue, uint64_t tenant, size_t slots, mesh_ms now)
{
    if (queue->root.n_running >= slots) {
        return false;
    }
    const size_t n_free = slots - queue->root.n_running;
    if (n_free > slots / 4 || !mesh_fair_queue_has_tenants(queue, now)) {
        return true;
    }
    const account *a = find(queue, tenant, 0);
    return a == NULL || a->n_running < n_free;
}

/* Searches the tenant's users that have more than `above` items, largest first. */
static void *find_droppable(const account *tenant, size_t above, bool (*can_drop)(const void *data))
{
    for (size_t i = 0; i < tenant->n_children && tenant->children[i]->n_items > above; i++) {
        const mesh_fair_item *item = TAILQ_LAST(&tenant->children[i]->all, item_list);
        for (; item != NULL; item = TAILQ_PREV(item, item_list, all)) {
            if (can_drop(item->data)) {
                return item->data;
            }
        }
    }
    return NULL;
}

static size_t items_of(const account *a)
{
    return a != NULL ? a->n_items : 0;
}

void *mesh_fair_queue_excess(const mesh_fair_queue *queue, mesh_fair_owner owner, bool (*can_drop)(const void *data))
{
    const account *root = &queue->root, *tenant = find(queue, owner.tenant, 0);
    void *data = NULL;
    for (size_t i = 0; data == NULL && i < root->n_children && root->children[i]->n_items > items_of(tenant) + 1; i++) {
        data = find_droppable(root->children[i], 0, can_drop);
    }
    if (data == NULL && tenant != NULL) {
        data = find_droppable(tenant, items_of(find(queue, owner.tenant, owner.user)) + 1, can_drop);
    }
    return data;
}

static void note(activity *a, uint64_t id, mesh_ms active_ms, mesh_ms now)
{
    if (a->last != 0 && a->last != id) {
        a->shared_until = a->last_at + active_ms;
    }
    a->last = id;
    a->last_at = now;
}

void mesh_fair_queue_note_user(mesh_fair_queue *queue, uint64_t user, mesh_ms now)
{
    note(&queue->users, user, MESH_FAIR_SHARED_MS, now);
}

bool mesh_fair_queue_is_shared(const mesh_fair_queue *queue, mesh_ms now)
{
    return now < queue->users.shared_until;
}

void mesh_fair_queue_note_tenant(mesh_fair_queue *queue, uint64_t tenant, mesh_ms now)
{
    note(&queue->tenants, tenant, MESH_FAIR_TENANTS_MS, now);
}

bool mesh_fair_queue_has_tenants(const mesh_fair_queue *queue, mesh_ms now)
{
    return now < queue->tenants.shared_until;
}

size_t mesh_fair_queue_tenant_running(const mesh_fair_item *item)
{
    return item->user->parent->n_running;
}

size_t mesh_fair_queue_user_running(const mesh_fair_item *item)
{
    return item->user->n_running;
}

size_t mesh_fair_queue_user_items(const mesh_fair_item *item)
{
    return item->user->n_items;
}

size_t mesh_fair_queue_running(const mesh_fair_queue *queue)
{
    return queue->root.n_running;
}

size_t mesh_fair_queue_users(const mesh_fair_queue *queue)
{
    return mesh_table_size(queue->accounts) - queue->root.n_children;
}

size_t mesh_fair_queue_tenant_items(const mesh_fair_queue *queue, mesh_fair_owner owner)
{
    return items_of(find(queue, owner.tenant, 0));
}
