#include "command/load/plan.h"

#include <string.h>

static const load_scenario scenarios[] = {
    { .name = "direct", .users = 1000, .devices = 1, .rate = 1000 },
    { .name = "group", .users = 1000, .devices = 1, .rate = 100, .group_size = 50, .group_percent = 100 },
    { .name = "channel", .devices = 1, .rate = 10, .group_percent = 100, .channel = true },
    { .name = "idle", .users = 10000, .devices = 1, .logins = true },
    { .name = "storm", .users = 1000, .devices = 1, .rate = 100, .storm = true, .logins = true },
    { .name = "mix",
      .users = 1000,
      .devices = 2,
      .rate = 200,
      .group_size = 10,
      .group_percent = 30,
      .activity = true },
};

const load_scenario *load_plan_scenario(const char *name)
{
    for (size_t i = 0; i < sizeof scenarios / sizeof *scenarios; i++) {
        if (strcmp(scenarios[i].name, name) == 0) {
            return &scenarios[i];
        }
    }
    return NULL;
}

static unsigned direct_chats(const load_plan *p)
{
    return p->rate > 0 && p->scenario->group_percent < 100 ? p->users / 2 : 0;
}

static unsigned groups(const load_plan *p)
{
    return p->scenario->channel ? 1 : p->scenario->group_percent > 0 ? p->users / p->group_size : 0;
}

unsigned load_plan_chats(const load_plan *p)
{
    return direct_chats(p) + groups(p);
}

load_chat load_plan_chat(const load_plan *p, unsigned chat)
{
    if (p->scenario->channel) {
        return (load_chat){ p->posters, p->users - p->posters, true };
    }
    if (chat < direct_chats(p)) {
        return (load_chat){ 2 * chat, 2, false };
    }
    return (load_chat){ (chat - direct_chats(p)) * p->group_size, p->group_size, true };
}

bool load_plan_chat_of(const load_plan *p, unsigned user, bool group, unsigned *chat)
{
    if (p->scenario->channel) {
        *chat = 0;
        return group && user >= p->posters;
    }
    if (!group) {
        *chat = user / 2;
        return *chat < direct_chats(p);
    }
    *chat = direct_chats(p) + (groups(p) > 0 ? user / p->group_size : 0);
    return *chat < load_plan_chats(p);
}

unsigned load_plan_pick(const load_plan *p, mesh_rand *rand, unsigned *sender)
{
    bool group = mesh_rand_below(rand, 100) < p->scenario->group_percent;
    unsigned chat =
        (group ? direct_chats(p) : 0) + (unsigned)mesh_rand_below(rand, group ? groups(p) : direct_chats(p));
    load_chat senders = p->scenario->channel ? (load_chat){ 0, p->posters, true } : load_plan_chat(p, chat);
    *sender = senders.first + (unsigned)mesh_rand_below(rand, senders.members);
    return chat;
}
