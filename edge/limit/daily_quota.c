/* Daily quotas per user: adds the limits to mesh requests, and formats the error for an exhausted quota. */
#include "edge/limit/daily_quota.h"

#include <inttypes.h>
#include <stdio.h>

#include "edge/common/metrics.h"
#include "edge/limit/rate_tenant.h"
#include "edge/session/core_state.h"

#define TEXT_SIZE 96
#define MINUTE_MS 60000

uint64_t edge_daily_quota_limit(const edge_session *s, mesh_tenant_limit limit)
{
    return s->by_key ? 0 : edge_rate_tenant_limit(s, limit);
}

/* Returns the users that msg adds to the chat, not counting the session's user. */
static char **added_users(Mesh__Msg *msg, size_t *n)
{
    switch (msg->body_case) {
    case MESH__MSG__BODY_CHAT_CREATE:
        *n = msg->chat_create->n_members;
        return msg->chat_create->members;
    case MESH__MSG__BODY_CHAT_EDIT:
        *n = msg->chat_edit->op == MESH__EDIT_OP__EDIT_ADD ? msg->chat_edit->n_members : 0;
        return msg->chat_edit->members;
    case MESH__MSG__BODY_CHAT_JOIN:
        *n = 0;
        return NULL;
    default:
        *n = msg->send->peer[0] != '\0' ? 1 : 0;
        return &msg->send->peer;
    }
}

static void add_app(const mesh_turn *turn, const edge_core *core, char *user, Mesh__Begin *begin)
{
    if (begin->n_apps < EDGE_API_KEYS_MAX && edge_api_keys_have_user(&core->api_keys, user, false)) {
        if (begin->apps == NULL) {
            begin->apps = mesh_arena_alloc(turn->arena, EDGE_API_KEYS_MAX * sizeof *begin->apps);
        }
        begin->apps[begin->n_apps++] = user;
    }
}

void edge_daily_quota_begin(const mesh_turn *turn, const edge_core *core, const edge_session *s, bool chat, bool people,
                            Mesh__Msg *msg)
{
    Mesh__Begin begin = MESH__BEGIN__INIT;
    size_t n = 0;
    begin.chats = chat ? edge_daily_quota_limit(s, MESH_TENANT_CHATS) : 0;
    begin.invitations = people ? edge_daily_quota_limit(s, MESH_TENANT_INVITATIONS) : 0;
    if (core->api_keys.n > 0) {
        char **others = added_users(msg, &n);
        add_app(turn, core, s->user, &begin);
        for (size_t i = 0; i < n; i++) {
            add_app(turn, core, others[i], &begin);
        }
    }
    if (begin.chats > 0 || begin.invitations > 0 || begin.n_apps > 0) {
        msg->begin = mesh_arena_alloc(turn->arena, sizeof *msg->begin);
        *msg->begin = begin;
    }
}

const char *edge_daily_quota_over(const mesh_turn *turn, const edge_core *core, const edge_session *s,
                                  const Mesh__Fault *fault)
{
    static const struct {
        edge_metrics stat;
        mesh_tenant_limit limit;
        const char *what;
    } days[] = {
        [MESH__SPEND_KIND__SPEND_UPLOADS] = { EDGE_METRIC_DAY_UPLOADS, MESH_TENANT_UPLOADS, "MiB of uploads" },
        [MESH__SPEND_KIND__SPEND_LOOKUPS] = { EDGE_METRIC_DAY_LOOKUPS, MESH_TENANT_LOOKUPS, "user lookups" },
        [MESH__SPEND_KIND__SPEND_CHATS] = { EDGE_METRIC_DAY_CHATS, MESH_TENANT_CHATS, "new chats" },
        [MESH__SPEND_KIND__SPEND_PEOPLE] = { EDGE_METRIC_DAY_PEOPLE, MESH_TENANT_INVITATIONS, "group invitations" },
    };
    if (fault->day == MESH__SPEND_KIND__SPEND_NONE) {
        return NULL;
    }
    mesh_stats_add(core->stats, days[fault->day].stat, 1);
    uint32_t minutes = fault->after_ms / MINUTE_MS + 1;
    bool hours = minutes > 60;
    char *text = mesh_arena_alloc(turn->arena, TEXT_SIZE);
    (void)snprintf(text, TEXT_SIZE, "daily quota of %" PRIu64 " %s reached; try again in %u %s",
                   edge_daily_quota_limit(s, days[fault->day].limit), days[fault->day].what,
                   hours ? (minutes + 59) / 60 : minutes, hours ? "h" : "min");
    return text;
}
