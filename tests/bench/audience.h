/* A group or channel with one poster and many viewers. User 0 owns the chat and posts. The other users are members or
 * subscribers. Users 1 to `viewers` can connect and receive the posts. The run aborts if a viewer misses a post. */
#ifndef TESTS_BENCH_AUDIENCE_H
#define TESTS_BENCH_AUDIENCE_H

#include "command/load/histogram.h"
#include "tests/bench/bench.h"

typedef struct audience {
    const cluster *c;
    driver *d;
    const char *prefix; /* prefix of the user IDs; borrowed */
    char chat[80];
    bool channel;
    unsigned size; /* users in the chat, without the owner */
    /* viewers: the number of connected viewers. watching: how many of them have received their first `posts` event. */
    unsigned viewers, watching;
    uint64_t *seq;       /* seq of the last post received, indexed by client */
    uint64_t since_us;   /* when the viewers connected; older posts are not counted */
    unsigned unanswered; /* the owner's requests in flight */
    uint64_t deliveries, missing;
    load_histogram latency; /* from sending a post until a viewer has decoded it */
} audience;

/* Creates the chat with `size` users besides the owner. At most `viewers` of them can watch it later. */
void audience_open(audience *a, const cluster *c, const char *prefix, bool channel, unsigned size, unsigned viewers);
void audience_close(audience *a);
void audience_watch(audience *a, unsigned viewers); /* connects the viewers; call it once */
/* Waits until no notification pass is due, the outbox is empty and the store has finished its background work. */
void audience_settle(audience *a);

/* Sends n posts at `per_s` per second. Returns once every viewer has all the posts and n / per_s seconds have
 * passed. */
void audience_post(audience *a, unsigned n, double per_s);
/* Posts as fast as the viewers receive, with `window` posts in flight. Returns the deliveries per second. */
double audience_flood(audience *a, unsigned window, double seconds);
/* Receives events for `seconds`. */
void audience_listen(audience *a, double seconds);

#endif
