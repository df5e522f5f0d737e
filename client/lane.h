/* Request ordering within a session. Each chat is a lane whose requests are sent one at a time, because a request may
 * depend on the previous one. Lanes are independent, so a chat whose shard has no leader does not block other chats. */
#ifndef CLIENT_LANE_H
#define CLIENT_LANE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "client.pb-c.h"

typedef enum client_lane_kind {
    CLIENT_LANE_NONE,   /* read-only request; unordered */
    CLIENT_LANE_ALL,    /* names no chat, or creates one; ordered relative to all other lanes */
    CLIENT_LANE_GROUP,  /* ordered within its group chat */
    CLIENT_LANE_DIRECT, /* ordered within its direct chat; also waits for any CLIENT_LANE_USER request */
    CLIENT_LANE_USER    /* send to a user; ordered per user, and waits for CLIENT_LANE_DIRECT requests */
} client_lane_kind;

typedef struct client_lane {
    client_lane_kind kind;
    /* The request failed with `unavailable` and awaits a retry. A stuck request blocks only later requests in its own
     * lane. A user and the direct chat with that user are separate lanes, so a message in one may overtake a stuck
     * message in the other. */
    bool stuck;
    bool limited; /* the request was rate limited; later ones wait, since they would be rejected too */
    uint64_t key; /* hash of the chat or user ID; all CLIENT_LANE_ALL requests share one key */
} client_lane;

client_lane client_lane_of(const Client__Request *request);

/* The lanes occupied by the requests scanned so far. Enter requests oldest first. Zero-initialise the struct. */
typedef struct client_lanes {
    uint64_t *keys; /* open-addressing hash table; 0 marks a free slot */
    size_t room;    /* capacity of `keys`, a power of two */
    bool any, all, direct, user;
} client_lanes;

void client_lanes_fini(client_lanes *lanes);
void client_lanes_clear(client_lanes *lanes, size_t requests); /* also reserves space for `requests` entries */
/* Enters the lane of the next request. Returns false if the request must wait for the response to an earlier one. */
bool client_lanes_enter(client_lanes *lanes, client_lane lane);

#endif
