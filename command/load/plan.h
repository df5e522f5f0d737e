/* The scenarios, and the users and chats of a test. Each chat's members are consecutively numbered users. Chats are
 * numbered too: first the direct chats, then the groups. Leftover users, too few to fill a pair or a group, have no
 * chat of that kind. */
#ifndef CMD_LOAD_PLAN_H
#define CMD_LOAD_PLAN_H

#include <stdbool.h>
#include <stdint.h>

#include "mesh/base/rand.h"

typedef struct load_scenario {
    const char *name;
    unsigned users, devices, rate, group_size; /* defaults */
    unsigned group_percent;                    /* the share of the messages that go to groups or the channel */
    bool channel;
    bool storm;    /* all clients disconnect at once, repeatedly */
    bool activity; /* receipts, typing indicators, presence and history reads */
    bool logins;   /* the thresholds apply to the latency of logins instead of deliveries */
} load_scenario;

const load_scenario *load_plan_scenario(const char *name); /* NULL if unknown */

typedef struct load_plan {
    const load_scenario *scenario;
    unsigned users;   /* number of connected users; in a channel, the posters come first, then the viewers */
    unsigned devices; /* per user */
    unsigned group_size, body_bytes;
    unsigned subscribers, posters; /* channel only; the subscribers include the viewers but not the posters */
    double rate;                   /* messages per second */
    unsigned in_flight;            /* a message is skipped while this many are unacknowledged; 0 for no limit */
    uint64_t duration_us, timeout_us, storm_every_us;
    bool receipts, json;
} load_plan;

typedef struct load_chat {
    /* the first member's user number, and the member count; these users' devices must receive the chat's messages */
    unsigned first, members;
    bool group; /* a group or the channel */
} load_chat;

unsigned load_plan_chats(const load_plan *p);
load_chat load_plan_chat(const load_plan *p, unsigned chat);
/* Finds the user's group or channel if `group` is true, or else the user's direct chat. Returns false if the user has
 * none. */
bool load_plan_chat_of(const load_plan *p, unsigned user, bool group, unsigned *chat);
/* Selects the chat and the sending user of a message at random. The plan must have a chat. */
unsigned load_plan_pick(const load_plan *p, mesh_rand *rand, unsigned *sender);

#endif
