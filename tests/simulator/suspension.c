/* Suspends a tenant as `parley tenant suspend` does. */
#include "tests/simulator/suspension.h"

#include "store/core/core_state.h"
#include "tests/simulator/impl.h"

bool sim_suspend(sim *s, const char *tenant, bool on)
{
    const char *leader = sim_leader(s, 0);
    if (!leader) {
        return false;
    }
    sim_node *n = sim_node_find(s, leader);
    Mesh__TenantSet set = MESH__TENANT_SET__INIT;
    set.name = (char *)(uintptr_t)tenant;
    set.suspended = on ? MESH__SWITCH__SWITCH_ON : MESH__SWITCH__SWITCH_OFF;
    MESH_MSG(msg, TENANT_SET, tenant_set, &set);
    mesh_buf packed = { 0 };
    mesh_wire_pack(&msg, &packed);
    store_core_message(n->store, mesh_conf_find(n->store->conf, "router1"), &msg, mesh_buf_slice(&packed),
                       sim_node_time(n), n->out);
    mesh_buf_fini(&packed);
    sim_node_wake(n, s->now);
    return true;
}
