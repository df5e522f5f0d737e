/* Request ordering within a session. A lane is a group of requests that are sent one at a time, because each may
 * depend on the previous one. Every chat has its own lane. Lanes are independent, so a chat whose shard has no
 * leader does not block other chats. */
#ifndef CLIENT_LANE_H
#define CLIENT_LANE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "client.pb-c.h"

typedef enum client_lane_kind {
    CLIENT_LANE_NONE,   /* neither waits for other requests nor delays them */
    CLIENT_LANE_ALL,    /* a write without a chat ID, such as creating a group; ordered with all writes */
    CLIENT_LANE_GROUP,  /* ordered within its group chat */
    CLIENT_LANE_DIRECT, /* ordered within its direct chat; also waits for any CLIENT_LANE_USER request */
    /* A message addressed to a user ID instead of a chat ID. It is ordered per user, and also waits for any earlier
     * CLIENT_LANE_DIRECT request, which may be for the same chat. */
    CLIENT_LANE_USER
} client_lane_kind;

typedef struct client_lane {
    client_lane_kind kind;
    /* True if the request awaits a retry because the server was unavailable or the chat is in slow mode. A stuck
     * request blocks only the later requests in its own lane. A direct chat has two lanes, one for its chat ID and one
     * for the other user's ID, so a message in either lane can overtake a stuck message in the other. */
    bool stuck;
    bool limited; /* the request was rate limited; later ones wait, since they would be rejected too */
    bool cold;    /* it waits for cold storage; if it has a `seq`, it blocks only requests for the same message */
    bool yields;  /* it has a low priority, and leaves its lane once the server has been too busy for it */
    uint64_t seq; /* the message that the request refers to, or 0 */
    uint64_t key; /* hash of the chat or user ID; all CLIENT_LANE_ALL requests share one key */
} client_lane;

client_lane client_lane_of(const Client__Request *request);
/* Returns true if `of` is the lane of this group or channel. */
bool client_lane_is_group(client_lane of, const char *chat);

/* The lanes that are occupied during a scan of the request queue. Call client_lanes_enter for each request, oldest
 * first. Zero-initialise the struct. */
typedef struct client_lanes {
    uint64_t *keys; /* open-addressing hash table; 0 marks a free slot */
    size_t room;    /* capacity of `keys`, a power of two */
    bool any, all, direct, user;
} client_lanes;

void client_lanes_fini(client_lanes *lanes);
void client_lanes_clear(client_lanes *lanes, size_t requests); /* also reserves space for `requests` entries */
/* Marks `lane` as occupied by the request that the scan has reached. Returns false if that request must wait for the
 * response to an earlier request. */
bool client_lanes_enter(client_lanes *lanes, client_lane lane);

#endif
