/* Lists a user's sessions and their delivery backlog for an operator. */
#include "router/inspect.h"

#include <inttypes.h>

#include "router/state/registry.h"
#include "router/state/state.h"

static const char *state_name(const router_session *s)
{
    static const char *const names[] = { "attaching", "syncing", "live" };
    return names[s->state];
}

static const char *activity_name(const router_session *s)
{
    return s->activity == MESH__ACTIVITY_STATE__ACTIVITY_ACTIVE ? "active"
           : s->activity == MESH__ACTIVITY_STATE__ACTIVITY_AWAY ? "away"
                                                                : "inactive";
}

/* Writes the IDs into the JSON unescaped, because valid IDs contain no characters that need escaping. */
void router_inspect_user(const router_core *core, const char *user, mesh_time now, mesh_buf *out)
{
    const router_user *of = router_registry_user(core->registry, user);
    const char *comma = "";
    mesh_buf_puts(out, "[");
    for (const router_session *s = of != NULL ? of->sessions : NULL; s != NULL; s = s->sibling) {
        mesh_buf_printf(out,
                        "%s{\"device\":\"%s\",\"edge\":\"%s\",\"router\":\"%s\",\"state\":\"%s\",\"activity\":\"%s\","
                        "\"seconds\":%" PRId64 ",\"waiting\":%" PRIu64 "}",
                        comma, s->device, mesh_conf_node(core->conf, s->edge)->name,
                        mesh_conf_node(core->conf, core->self)->name, state_name(s), activity_name(s),
                        (now.mono - s->opened_at) / 1000, s->head > s->acked ? s->head - s->acked : 0);
        comma = ",";
    }
    mesh_buf_puts(out, "]");
}
