/* Keeps the tenants' rows in sorted buckets, and converts them to and from messages. */
#include "mesh/msg/tenant_table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"

typedef struct bucket {
    mesh_tenant_row *rows; /* sorted by name */
    size_t n;
    uint64_t digest; /* the XOR of the rows' digests */
} bucket;

struct mesh_tenant_table {
    mesh_hash_key key;
    Mesh__TenantVersion version;
    size_t n_rows;
    uint64_t digest; /* the XOR of the buckets' digests */
    bucket buckets[MESH_TENANT_TABLE_BUCKETS];
};

mesh_tenant_table *mesh_tenant_table_new(const mesh_hash_key *key)
{
    mesh_tenant_table *table = mesh_alloc(sizeof *table);
    table->key = *key;
    mesh__tenant_version__init(&table->version);
    return table;
}

void mesh_tenant_table_destroy(mesh_tenant_table **table_p)
{
    mesh_tenant_table *table = *table_p;
    if (table == NULL) {
        return;
    }
    for (size_t i = 0; i < MESH_TENANT_TABLE_BUCKETS; i++) {
        free(table->buckets[i].rows);
    }
    free(table);
    *table_p = NULL;
}

/* ---- lookups ---- */

static uint32_t index_of(const mesh_tenant_table *table, const char *name)
{
    return (uint32_t)(mesh_id_hash(&table->key, name) % MESH_TENANT_TABLE_BUCKETS);
}

/* Returns the position of the first row that does not sort before `name`. */
static size_t position_of(const bucket *b, const char *name)
{
    size_t low = 0, high = b->n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (strcmp(b->rows[middle].name, name) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static const mesh_tenant_row *find(const bucket *b, const char *name)
{
    size_t at = position_of(b, name);
    return at < b->n && strcmp(b->rows[at].name, name) == 0 ? &b->rows[at] : NULL;
}

const mesh_tenant_row *mesh_tenant_table_get(const mesh_tenant_table *table, const char *tenant)
{
    if (table->n_rows == 0) {
        return NULL;
    }
    char name[MESH_TENANT_MAX + 1] = "";
    size_t size = strcspn(tenant, "/");
    memcpy(name, tenant, size <= MESH_TENANT_MAX ? size : 0);
    return find(&table->buckets[index_of(table, name)], name);
}

bool mesh_tenant_table_is_suspended(const mesh_tenant_table *table, const char *tenant)
{
    const mesh_tenant_row *row = mesh_tenant_table_get(table, tenant);
    return row != NULL && (row->suspended || row->erasing || row->erased);
}

int64_t mesh_tenant_table_policy(const mesh_tenant_table *table, const mesh_conf *conf, const char *tenant,
                                 mesh_tenant_limit limit)
{
    const mesh_tenant_row *row = mesh_conf_any_plan_sets(conf, limit) ? mesh_tenant_table_get(table, tenant) : NULL;
    int64_t of_plan = row != NULL ? mesh_conf_plan(conf, row->plan, row->name, limit) : MESH_TENANT_UNSET;
    return of_plan != MESH_TENANT_UNSET ? of_plan : mesh_conf_tenant_of(conf, tenant, limit);
}

/* ---- changes ---- */

/* Danger: digests are stored, and compared between nodes. */
static uint64_t digest_of(const mesh_tenant_table *table, const mesh_tenant_row *row)
{
    char text[2 * MESH_TENANT_MAX + 8];
    (void)snprintf(text, sizeof text, "%s/%s/%d%d%s", row->name, row->plan, row->suspended, row->erasing,
                   row->erased ? "e" : "");
    return mesh_id_hash(&table->key, text);
}

static void toggle_digest(mesh_tenant_table *table, bucket *b, const mesh_tenant_row *row)
{
    const uint64_t digest = digest_of(table, row);
    b->digest ^= digest;
    table->digest ^= digest;
}

static void insert_row(mesh_tenant_table *table, bucket *b, size_t at, const mesh_tenant_row *row)
{
    b->rows = mesh_realloc(b->rows, (b->n + 1) * sizeof *b->rows);
    memmove(&b->rows[at + 1], &b->rows[at], (b->n - at) * sizeof *b->rows);
    b->rows[at] = *row;
    b->n++;
    table->n_rows++;
    toggle_digest(table, b, row);
}

static void remove_row(mesh_tenant_table *table, bucket *b, size_t at)
{
    toggle_digest(table, b, &b->rows[at]);
    b->n--;
    table->n_rows--;
    memmove(&b->rows[at], &b->rows[at + 1], (b->n - at) * sizeof *b->rows);
}

static mesh_tenant_row new_row(const char *name, const char *plan, bool suspended, bool erasing, bool erased)
{
    mesh_tenant_row row = { .suspended = suspended, .erasing = erasing, .erased = erased };
    (void)snprintf(row.name, sizeof row.name, "%s", name);
    (void)snprintf(row.plan, sizeof row.plan, "%s", plan);
    return row;
}

static bool switched(bool before, Mesh__Switch to)
{
    return to == MESH__SWITCH__SWITCH_NONE ? before : to == MESH__SWITCH__SWITCH_ON;
}

mesh_err mesh_tenant_table_set(mesh_tenant_table *table, const Mesh__TenantSet *set, uint32_t *bucket_p)
{
    *bucket_p = index_of(table, set->name);
    bucket *b = &table->buckets[*bucket_p];
    const size_t at = position_of(b, set->name);
    mesh_tenant_row old = { 0 };
    if (at < b->n && strcmp(b->rows[at].name, set->name) == 0) {
        old = b->rows[at];
        remove_row(table, b, at);
    }
    const mesh_tenant_row row =
        new_row(set->name, set->has_plan ? set->plan : old.plan, switched(old.suspended, set->suspended),
                switched(old.erasing, set->erasing), switched(old.erased, set->erased));
    if (row.plan[0] == '\0' && !row.suspended && !row.erasing && !row.erased) {
        return MESH_OK;
    }
    if (table->n_rows >= MESH_TENANT_TABLE_ROWS || b->n >= MESH_TENANT_TABLE_BUCKET_ROWS) {
        return MESH_FULL;
    }
    insert_row(table, b, at, &row);
    return MESH_OK;
}

/* ---- versions ---- */

void mesh_tenant_table_set_version(mesh_tenant_table *table, uint64_t epoch, uint64_t number)
{
    table->version.epoch = epoch;
    table->version.number = number;
    table->version.digest = table->digest;
}

const Mesh__TenantVersion *mesh_tenant_table_version(const mesh_tenant_table *table)
{
    return &table->version;
}

uint64_t mesh_tenant_table_digest(const mesh_tenant_table *table)
{
    return table->digest;
}

bool mesh_tenant_table_is_complete(const mesh_tenant_table *table)
{
    return table->digest == table->version.digest;
}

bool mesh_tenant_table_is_newer(const mesh_tenant_table *table, const Mesh__TenantVersion *than)
{
    const Mesh__TenantVersion *own = &table->version;
    return own->epoch != than->epoch ? own->epoch > than->epoch : own->number > than->number;
}

/* ---- messages ---- */

static Mesh__TenantRow *row_message(const mesh_tenant_row *row, mesh_arena *arena)
{
    Mesh__TenantRow *message = mesh_arena_alloc(arena, sizeof *message);
    mesh__tenant_row__init(message);
    message->name = mesh_arena_strdup(arena, row->name);
    message->plan = mesh_arena_strdup(arena, row->plan);
    message->suspended = row->suspended;
    message->erasing = row->erasing;
    message->erased = row->erased;
    return message;
}

Mesh__TenantRow *mesh_tenant_table_row(const mesh_tenant_table *table, const char *name, mesh_arena *arena)
{
    const mesh_tenant_row empty = new_row(name, "", false, false, false);
    const mesh_tenant_row *row = mesh_tenant_table_get(table, name);
    return row_message(row != NULL ? row : &empty, arena);
}

Mesh__TenantBucket *mesh_tenant_table_bucket(const mesh_tenant_table *table, uint32_t index, mesh_arena *arena)
{
    const bucket *b = &table->buckets[index];
    Mesh__TenantBucket *message = mesh_arena_alloc(arena, sizeof *message);
    mesh__tenant_bucket__init(message);
    message->index = index;
    message->rows = mesh_arena_alloc(arena, (b->n + 1) * sizeof *message->rows);
    for (size_t i = 0; i < b->n; i++) {
        message->rows[message->n_rows++] = row_message(&b->rows[i], arena);
    }
    return message;
}

Mesh__TenantPull *mesh_tenant_table_pull(const mesh_tenant_table *table, mesh_arena *arena)
{
    Mesh__TenantPull *pull = mesh_arena_alloc(arena, sizeof *pull);
    mesh__tenant_pull__init(pull);
    pull->digests = mesh_arena_alloc(arena, MESH_TENANT_TABLE_BUCKETS * sizeof *pull->digests);
    for (size_t i = 0; i < MESH_TENANT_TABLE_BUCKETS; i++) {
        pull->digests[pull->n_digests++] = table->buckets[i].digest;
    }
    return pull;
}

Mesh__TenantDiff *mesh_tenant_table_diff(const mesh_tenant_table *table, const Mesh__TenantPull *pull,
                                         mesh_arena *arena)
{
    Mesh__TenantDiff *diff = mesh_arena_alloc(arena, sizeof *diff);
    mesh__tenant_diff__init(diff);
    diff->version = mesh_arena_alloc(arena, sizeof *diff->version);
    *diff->version = table->version;
    diff->buckets = mesh_arena_alloc(arena, MESH_TENANT_TABLE_BUCKETS * sizeof *diff->buckets);
    size_t rows = 0;
    for (uint32_t i = 0; i < MESH_TENANT_TABLE_BUCKETS; i++) {
        const bucket *b = &table->buckets[i];
        if (b->digest != pull->digests[i] && rows + b->n <= MESH_TENANT_TABLE_DIFF_ROWS) {
            diff->buckets[diff->n_buckets++] = mesh_tenant_table_bucket(table, i, arena);
            rows += b->n;
        }
    }
    return diff;
}

static bool bucket_valid(const Mesh__TenantBucket *b)
{
    for (size_t i = 0; i < b->n_rows; i++) {
        const Mesh__TenantRow *row = b->rows[i];
        if (!mesh_tenant_valid(row->name) || (row->plan[0] != '\0' && !mesh_tenant_valid(row->plan)) ||
            (i > 0 && strcmp(b->rows[i - 1]->name, row->name) >= 0)) {
            return false;
        }
    }
    return b->index < MESH_TENANT_TABLE_BUCKETS && b->n_rows <= MESH_TENANT_TABLE_BUCKET_ROWS;
}

bool mesh_tenant_table_diff_valid(const Mesh__TenantDiff *diff)
{
    for (size_t i = 0; i < diff->n_buckets; i++) {
        if (!bucket_valid(diff->buckets[i])) {
            return false;
        }
    }
    return diff->version != NULL && diff->n_buckets <= MESH_TENANT_TABLE_BUCKETS;
}

static void report_changes(const bucket *old, const bucket *now, mesh_tenant_table_on_change *on_change, void *arg)
{
    for (size_t i = 0; i < now->n; i++) {
        const mesh_tenant_row *row = &now->rows[i], *was = find(old, row->name);
        if (was == NULL || strcmp(was->plan, row->plan) != 0 || was->suspended != row->suspended ||
            was->erasing != row->erasing || was->erased != row->erased) {
            on_change(arg, row->name);
        }
    }
    for (size_t i = 0; i < old->n; i++) {
        if (find(now, old->rows[i].name) == NULL) {
            on_change(arg, old->rows[i].name);
        }
    }
}

static void replace_bucket(mesh_tenant_table *table, const Mesh__TenantBucket *from,
                           mesh_tenant_table_on_change *on_change, void *arg)
{
    bucket *b = &table->buckets[from->index];
    const bucket old = *b;
    *b = (bucket){ .rows = mesh_alloc((from->n_rows + 1) * sizeof *b->rows), .n = from->n_rows };
    table->n_rows = table->n_rows - old.n + b->n;
    table->digest ^= old.digest;
    for (size_t i = 0; i < b->n; i++) {
        const Mesh__TenantRow *row = from->rows[i];
        b->rows[i] = new_row(row->name, row->plan, row->suspended, row->erasing, row->erased);
        toggle_digest(table, b, &b->rows[i]);
    }
    if (on_change != NULL) {
        report_changes(&old, b, on_change, arg);
    }
    free(old.rows);
}

mesh_err mesh_tenant_table_apply(mesh_tenant_table *table, const Mesh__TenantDiff *diff,
                                 mesh_tenant_table_on_change *on_change, void *arg)
{
    if (!mesh_tenant_table_diff_valid(diff)) {
        return MESH_MALFORMED;
    }
    if (mesh_tenant_table_is_newer(table, diff->version)) {
        return MESH_STALE;
    }
    for (size_t i = 0; i < diff->n_buckets; i++) {
        replace_bucket(table, diff->buckets[i], on_change, arg);
    }
    table->version.epoch = diff->version->epoch;
    table->version.number = diff->version->number;
    table->version.digest = diff->version->digest;
    return MESH_OK;
}
