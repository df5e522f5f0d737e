/* Serves tenant_names. A request reads consecutive rows instead of seeking to each tenant, so one probe can warm it. */
#include "store/apply/read/read_tenant_names.h"

#include <string.h>

#include "mesh/base/num.h"
#include "store/apply/common/entry.h"

static bool is_name_or_empty(const char *text)
{
    return text[0] == '\0' || mesh_tenant_valid(text);
}

bool store_read_tenant_names_validate(const Mesh__Msg *msg)
{
    const Mesh__TenantNames *request = msg->tenant_names;
    return mesh_qid_valid(msg->key) && is_name_or_empty(request->prefix) && is_name_or_empty(request->after);
}

void store_read_tenant_names_range(const Mesh__TenantNames *request, store_key *prefix, store_key *from)
{
    store_key_tenant_index(prefix, request->prefix, 0, 0);
    prefix->size = 1 + strlen(request->prefix);
    if (strcmp(request->after, request->prefix) < 0) {
        *from = *prefix;
    } else {
        store_key_tenant_index(from, request->after, INT8_MAX, 0); /* above every kind */
    }
}

void store_read_tenant_names(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    if (!fsm->has_tenant_index) {
        store_entry_respond_fault(arena, answer, FAULT_UNSUPPORTED);
        return;
    }
    Mesh__TenantNames *page = mesh_arena_alloc(arena, sizeof *page);
    mesh__tenant_names__init(page);
    page->names = mesh_arena_alloc(arena, STORE_PAGE_ROWS * sizeof *page->names);
    store_key prefix, from;
    store_read_tenant_names_range(msg->tenant_names, &prefix, &from);
    store_scan scan = store_scan_prefix(fsm->kv, &prefix);
    store_scan_from(&scan, store_key_slice(&from));
    for (size_t n = 0; n < STORE_READ_TENANT_NAMES_ROWS && page->n_names < STORE_PAGE_ROWS && store_scan_next(&scan);
         n++) {
        char name[MESH_TENANT_MAX + 1] = "";
        memcpy(name, scan.key.data + 1, mesh_min(scan.key.size - 1, MESH_TENANT_MAX));
        if (page->n_names == 0 || strcmp(name, page->names[page->n_names - 1]) != 0) {
            page->names[page->n_names++] = mesh_arena_strdup(arena, name);
        }
    }
    page->has_more = scan.valid;
    if (store_scan_close(&scan, MESH_OK) != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return;
    }
    answer->body_case = MESH__MSG__BODY_TENANT_NAMES;
    answer->tenant_names = page;
}
