/* Converts bans and mutes to the error messages and events that clients receive. */
#include "edge/session/user_ban.h"

#include <assert.h>
#include <stdio.h>
#include <time.h>

#include "mesh/base/id.h"

#define MESSAGE_SIZE 80

static_assert((int)CLIENT__RESTRICTION_KIND__RESTRICTION_KIND_BANNED == (int)MESH__RESTRICTION_KIND__RESTRICTION_BANNED,
              "kinds differ");

static const char *with_end(mesh_arena *arena, const char *sentence, uint64_t until_ms)
{
    struct tm utc;
    time_t seconds = (time_t)(until_ms / 1000 + (until_ms % 1000 != 0));
    char end[MESSAGE_SIZE / 2], *text = mesh_arena_alloc(arena, MESSAGE_SIZE);
    bool has_end = until_ms != 0 && gmtime_r(&seconds, &utc) != NULL &&
                   strftime(end, sizeof end, " until %Y-%m-%dT%H:%M:%SZ", &utc) > 0;
    (void)snprintf(text, MESSAGE_SIZE, "%s%s.", sentence, has_end ? end : "");
    return text;
}

const char *edge_user_ban_message(mesh_arena *arena, uint64_t until_ms)
{
    return with_end(arena, "This user is banned", until_ms);
}

const char *edge_user_ban_restriction_message(mesh_arena *arena, const Mesh__Restriction *restriction)
{
    bool muted = restriction->kind == MESH__RESTRICTION_KIND__RESTRICTION_MUTED;
    return with_end(arena, muted ? "You are muted in this chat" : "You are banned from this chat",
                    restriction->until_ms);
}

Client__Restriction *edge_user_ban_restriction(mesh_arena *arena, const Mesh__Restriction *restriction)
{
    if (restriction == NULL) {
        return NULL;
    }
    Client__Restriction *out = mesh_arena_alloc(arena, sizeof *out);
    client__restriction__init(out);
    out->kind = (Client__RestrictionKind)restriction->kind;
    out->until_ms = restriction->until_ms;
    return out;
}

Client__TenantBan *edge_user_ban_event(mesh_arena *arena, const Mesh__UserBan *ban)
{
    if (ban == NULL) {
        return NULL;
    }
    Client__TenantBan *out = mesh_arena_alloc(arena, sizeof *out);
    client__tenant_ban__init(out);
    out->user = (char *)(uintptr_t)mesh_qid_bare(ban->user);
    out->until_ms = ban->until_ms;
    out->reason = ban->reason;
    out->ts_ms = ban->ts_ms;
    return out;
}
