/* router/daily_quota.h: what a user begins in a day, if a chat's store cannot count it because people of other shards
 * come into the chat. The user's own store counts it then, before anybody is asked about: else one could find out by
 * writing, as often as one likes, who is here. So what counts is that somebody tries, also if the chat is refused in
 * the end.
 *
 * Clients repeat a request until it is answered, and stores and routers may be lost meanwhile. So the user's store
 * remembers what it has counted (STORE_SPEND_REQUESTS), and counts it once. */
#ifndef ROUTER_DAILY_QUOTA_H
#define ROUTER_DAILY_QUOTA_H

#include "router/state.h"

/* Who begins the chat, or adds people to it. */
const char *router_daily_quota_user(const Mesh__Msg *request);
/* What the user's store has to count next, which is then done as far as the request is concerned (Msg.begin). Borrows
 * from request. False: nothing. */
bool router_daily_quota_next(const router_core *core, Mesh__Msg *request, Mesh__Spend *spend);

#endif
