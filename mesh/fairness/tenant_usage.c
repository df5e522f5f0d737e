/* A table of the tenants with any use. The largest one is kept apart, so a tenant that is alone needs no lookup. */
#include "mesh/fairness/tenant_usage.h"

#include <assert.h>
#include <stdlib.h>

#include "mesh/base/alloc.h"
#include "mesh/base/table.h"

typedef struct account {
    uint64_t tenant;
    size_t amount;
} account;

struct mesh_tenant_usage {
    account largest; /* when it shrinks, a larger tenant replaces it at that tenant's next call */
    mesh_table *others;
    size_t total;
    account *recent; /* a ring of MESH_TENANT_USAGE_RECENT uses, or NULL */
    size_t next;
};

mesh_tenant_usage *mesh_tenant_usage_new(void)
{
    mesh_tenant_usage *usage = mesh_alloc(sizeof *usage);
    usage->others = mesh_table_new(NULL);
    return usage;
}

void mesh_tenant_usage_destroy(mesh_tenant_usage **usage_p)
{
    mesh_tenant_usage *usage = *usage_p;
    if (usage == NULL) {
        return;
    }
    for (account *a; (a = mesh_table_take(usage->others)) != NULL;) {
        free(a);
    }
    mesh_table_destroy(&usage->others);
    free(usage->recent);
    free(usage);
    *usage_p = NULL;
}

static account *find(mesh_tenant_usage *usage, uint64_t tenant)
{
    return tenant == usage->largest.tenant ? &usage->largest : mesh_table_get(usage->others, mesh_table_u64(&tenant));
}

/* Exchanges the account with the largest one if it has overtaken that, and frees an empty account. */
static void rank(mesh_tenant_usage *usage, account *a)
{
    if (a == &usage->largest || (a->amount > 0 && a->amount <= usage->largest.amount)) {
        return;
    }
    mesh_table_remove(usage->others, mesh_table_u64(&a->tenant));
    if (a->amount > 0) {
        const account overtaken = usage->largest;
        usage->largest = *a;
        *a = overtaken;
    }
    if (a->amount > 0) {
        mesh_table_put(usage->others, mesh_table_u64(&a->tenant), a);
    } else {
        free(a);
    }
}

void mesh_tenant_usage_add(mesh_tenant_usage *usage, uint64_t tenant, size_t amount)
{
    if (usage->total == 0) {
        usage->largest.tenant = tenant;
    }
    account *a = find(usage, tenant);
    if (a == NULL) {
        a = mesh_alloc(sizeof *a);
        a->tenant = tenant;
        mesh_table_put(usage->others, mesh_table_u64(&a->tenant), a);
    }
    a->amount += amount;
    usage->total += amount;
    rank(usage, a);
}

void mesh_tenant_usage_remove(mesh_tenant_usage *usage, uint64_t tenant, size_t amount)
{
    if (amount == 0) {
        return;
    }
    account *a = find(usage, tenant);
    assert(a != NULL && a->amount >= amount);
    a->amount -= amount;
    usage->total -= amount;
    rank(usage, a);
}

size_t mesh_tenant_usage_total(const mesh_tenant_usage *usage)
{
    return usage->total;
}

bool mesh_tenant_usage_is_exempt(mesh_tenant_usage *usage, uint64_t tenant, size_t limit)
{
    account *a = find(usage, tenant);
    size_t own = 0;
    if (a != NULL) {
        own = a->amount;
        rank(usage, a);
    }
    return 2 * own < usage->largest.amount && usage->total - usage->largest.amount < limit;
}

bool mesh_tenant_usage_has_room(mesh_tenant_usage *usage, uint64_t tenant, size_t limit)
{
    return usage->total < limit || mesh_tenant_usage_is_exempt(usage, tenant, limit);
}

void mesh_tenant_usage_record(mesh_tenant_usage *usage, uint64_t tenant, size_t amount)
{
    if (usage->recent == NULL) {
        usage->recent = mesh_alloc(MESH_TENANT_USAGE_RECENT * sizeof *usage->recent);
    }
    account *oldest = &usage->recent[usage->next++ % MESH_TENANT_USAGE_RECENT];
    mesh_tenant_usage_add(usage, tenant, amount);
    mesh_tenant_usage_remove(usage, oldest->tenant, oldest->amount);
    *oldest = (account){ tenant, amount };
}

bool mesh_tenant_usage_is_outweighed(mesh_tenant_usage *usage, uint64_t tenant)
{
    return mesh_tenant_usage_is_exempt(usage, tenant, usage->total - usage->total / 4);
}
