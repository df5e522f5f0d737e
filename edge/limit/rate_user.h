/* Per-user rate limit: a token bucket that charges each request by the load that it causes.
 *
 * Costs are in thousandths of a request, so an ordinary message costs 1,000. A request is charged when it is sent to
 * the mesh, by its size and the number of users that it lists. Costs that only the response reveals are charged
 * afterwards: the rows and bytes of a page, and the recipients of a message. The balance can therefore be negative, but
 * by no more than edge.burst.
 *
 * A user's sessions on this edge share one bucket, which refills at edge.rate per second up to edge.burst. Routers
 * report how many sessions the user has on all edges (SessionHeads). If this edge has 1 of the user's 4 sessions, its
 * bucket gets a quarter of the rate. Each session is also guaranteed an equal share of the rate, regardless of what the
 * other sessions use.
 *
 * An API key that acts as its own user is exempt from that bucket, because the backend may need to message every user.
 * The tenant's rate limit and load shedding (edge/limit/load_shed.h) still apply. When the key acts for another user,
 * that user is charged as usual.
 *
 * Logins are limited too, because a client that repeatedly connects and fetches its backlog causes as much load as
 * messages do. They use a separate bucket with the same rate and burst, so logins never block messages. */
#ifndef EDGE_RATE_USER_H
#define EDGE_RATE_USER_H

#include "edge/session/session.h"

/* Each of the next four constants is an amount of work that costs as much as sending one message. */
#define EDGE_COST_BYTES 4096       /* this many request bytes, not counting the first 4096 */
#define EDGE_COST_USERS 10         /* this many members added or removed, or users looked up or watched */
#define EDGE_COST_IMPORTED 10      /* this many imported messages */
#define EDGE_COST_READ_BYTES 16384 /* this many response bytes */
/* Reading 50 rows costs as much as sending one message. So does each group of 50 recipients of a message, except that
 * the first 50 recipients are free. */
#define EDGE_COST_ROWS 50

/* This many bytes of a `keys.*` request cost as much as one message. Unlike text, a key has only one recipient. */
#define EDGE_COST_KEY_BYTES 16384
/* Key directory changes per user and minute. Each visits all of the user's chats. The limit grows with edge.rate. */
#define EDGE_KEY_CHANGES 10
#define EDGE_RATE_PER_KEY_CHANGE 10
/* each chat in a chat list counts as this many rows, because it takes several reads */
#define EDGE_COST_CHAT_ROWS 5
/* A login costs as much as this many messages. The backlog of inbox entries that the client then receives is charged
 * separately. */
#define EDGE_COST_LOGIN 20
/* Extra cost, in requests, of a `chat.join` or `chat.peek` for an unknown chat or invite link. It slows down
 * guessing. */
#define EDGE_COST_GUESS 20
/* A search request's first query to a store counts as this many messages against the rate limit. Each further query
 * counts as at most one message. */
#define EDGE_COST_SEARCH 5
/* A search request that has started may overdraw its bucket by this many messages, which is the cost of a whole page.
 * Otherwise a client that continues at once would pay EDGE_COST_SEARCH for every single read. */
#define EDGE_SEARCH_DEBT 40
/* Cost of a user's custom event, in messages. A user can therefore send events at half the rate of messages. */
#define EDGE_COST_EVENT 2
/* For an API key that is not acting for another user, this many custom events cost as much as one message. */
#define EDGE_COST_APP_EVENTS 10

/* Charges the user of s for a login. Over the limit, charges nothing, sets *after_ms and returns false. */
bool edge_rate_user_login(const mesh_turn *turn, edge_core *core, const edge_session *s, uint32_t *after_ms);
/* Checks the user's search bucket before one store read. That bucket is separate, so searches never block messages. It
 * also limits API keys. The `first` read of a request is charged now. Over the limit, sets *after_ms and returns false.
 */
bool edge_rate_user_search(const mesh_turn *turn, edge_core *core, edge_session *s, bool first, uint32_t *after_ms);
/* Charges that bucket for a further read, once its response has shown the cost. */
void edge_rate_user_charge_search(const mesh_turn *turn, edge_core *core, edge_session *s, int64_t cost);
/* Charges that bucket in advance for a read ahead (edge/upstream/read_series.h), at the price of a search's largest
 * read. Charges nothing and returns false if the user or the tenant cannot spare that. */
bool edge_rate_user_deposit(const mesh_turn *turn, edge_core *core, edge_session *s);
void edge_rate_user_refund(const mesh_turn *turn, edge_core *core, edge_session *s); /* returns one deposit */
/* Charges the compression of `size` bytes to a bucket that limits nothing else. Returns false over the limit. */
bool edge_rate_user_compress(const mesh_turn *turn, edge_core *core, const edge_session *s, size_t size);
/* Charges a custom event to the user's event bucket. Over the limit, sets *after_ms and returns false. */
bool edge_rate_user_event(const mesh_turn *turn, edge_core *core, edge_session *s, uint32_t *after_ms);
/* Returns false and sets *after_ms while the user's bucket for `watch` is negative. */
bool edge_rate_user_may_watch(const mesh_turn *turn, edge_core *core, const edge_session *s, uint32_t *after_ms);
/* Charges that bucket for the permission checks of a `watch`. */
void edge_rate_user_charge_watch(const mesh_turn *turn, edge_core *core, const edge_session *s, unsigned checks);
/* Charges the user's login bucket for the backlog of `rows` rows that the session must receive after login. */
void edge_rate_user_backlog(const mesh_turn *turn, edge_core *core, const edge_session *s, uint64_t rows);
/* Deducts the cost of the request msg from the user's rate limit. Call this before sending msg to a router. If the user
 * is over the limit, deducts nothing, sets *after_ms and returns false. */
bool edge_rate_user_charge(const mesh_turn *turn, edge_core *core, edge_session *s, const Mesh__Msg *msg,
                           uint32_t *after_ms);
/* Charges the user for costs that are known only from the response: its rows, bytes and message recipients. `size` is
 * the encoded size of the response in bytes. */
void edge_rate_user_charge_response(const mesh_turn *turn, edge_core *core, edge_session *s, const Mesh__Msg *answer,
                                    size_t size);
/* Returns the value of Msg.payer for a request of s, allocated from the turn's arena. Stores charge that user for the
 * work of the request (store/core/allowance.h). Returns NULL if the request is exempt. */
Mesh__Payer *edge_rate_user_payer(const mesh_turn *turn, const edge_core *core, const edge_session *s,
                                  const Mesh__Msg *msg);
void edge_rate_user_leave(edge_core *core, edge_session *s); /* called when the session is freed */

void edge_rate_user_fini(edge_core *core); /* all sessions must have been freed */

/* Responds with the error rate_limited. Closes the session if too many of its frames are rejected; see
 * EDGE_LIMITED_MAX. */
void edge_rate_user_refuse(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, int64_t cost,
                           uint32_t after_ms);
/* Charges EDGE_COST_GUESS. */
void edge_rate_user_charge_guess(const mesh_turn *turn, edge_core *core, edge_session *s);

#endif
