/* Converts a tenant-wide user ban to the error message and the event that clients receive. */
#include "edge/session/user_ban.h"

#include <time.h>

#include "edge/session/client_event.h"

#define MESSAGE_SIZE 64

const char *edge_user_ban_message(mesh_arena *arena, uint64_t until_ms)
{
    struct tm utc;
    time_t seconds = (time_t)(until_ms / 1000 + (until_ms % 1000 != 0));
    char *text = mesh_arena_alloc(arena, MESSAGE_SIZE);
    bool has_end = until_ms != 0 && gmtime_r(&seconds, &utc) != NULL &&
                   strftime(text, MESSAGE_SIZE, "This user is banned until %Y-%m-%dT%H:%M:%SZ.", &utc) > 0;
    return has_end ? text : "This user is banned.";
}

Client__TenantBan *edge_user_ban_event(mesh_arena *arena, const Mesh__UserBan *ban)
{
    if (ban == NULL) {
        return NULL;
    }
    Client__TenantBan *out = mesh_arena_alloc(arena, sizeof *out);
    client__tenant_ban__init(out);
    out->user = edge_client_event_bare(ban->user);
    out->until_ms = ban->until_ms;
    out->reason = ban->reason;
    out->ts_ms = ban->ts_ms;
    return out;
}
