/* push/response.h: what the answer of a push service means for the notification, for the registration and for all
 * others that go to the same service. Pure, and one table (push/response.c).
 *
 * A registration is removed only by a clear word about this very registration. What could as well be a fault of ours (a
 * wrong key, environment or project) removes it only while the service accepts others.
 *
 * Sources: the services' documentation; RFC 8030 (web push), RFC 8292 (VAPID), RFC 9110 10.2.3 (Retry-After).
 * tests/data/push_answers.json has the known answers, each with its source. */
#ifndef PUSH_RESPONSE_H
#define PUSH_RESPONSE_H

#include <stdbool.h>

#include "mesh.pb-c.h"
#include "push/http/reply.h"

#define PUSH_REASON_MAX 64                          /* printable characters of what the service said */
#define PUSH_REFUSALS_MAX 10                        /* so many refusals in a row ... */
#define PUSH_REFUSED_MS (3LL * 24 * 60 * 60 * 1000) /* ... over so long: nobody keeps that registration alive */
#define PUSH_TOKEN_YOUNG_MS (20 * 60 * 1000)        /* Apple: an expired token younger than this means a wrong clock */
#define PUSH_ACCESS_YOUNG_MS (60 * 1000)            /* the same for Google's access tokens */
#define PUSH_CLOCK_MS (5 * 60 * 1000)               /* a clock that is off by more is named as the fault */

typedef struct push_facts { /* what one must know to judge an answer */
    Mesh__PushPlatform platform;
    bool credentials;     /* the request was for an access token, and for no device */
    bool accepted_lately; /* this sender had something accepted within the last hour */
    mesh_ms token_age;    /* of the token that proved who we are */
    mesh_ms ttl;          /* how long the notification still lives */
    uint64_t registered_ms;
    uint32_t refusals; /* before this one */
    uint64_t refused_since_ms;
    mesh_ms wall;
} push_facts;

typedef enum push_outcome {
    PUSH_ACCEPTED,
    PUSH_RETRY, /* again after a while */
    PUSH_KEEP,  /* when the sender works again */
    PUSH_OVER   /* nothing more for this device */
} push_outcome;
typedef enum push_course { PUSH_GO_ON, PUSH_SLOWER, PUSH_PAUSE } push_course; /* of the sender */

enum push_also {
    PUSH_OUR_FAULT = 1,    /* our request was wrong */
    PUSH_CONFIG_FAULT = 2, /* the operator must know */
    PUSH_NEW_CONNECTION = 4,
    PUSH_NEW_TOKEN = 8
};

typedef struct push_meaning {
    push_outcome outcome;
    bool gone;    /* the registration is to be removed */
    bool refused; /* counts as a refusal of this registration */
    bool trouble; /* the service did not answer, or could not */
    push_course course;
    unsigned also;              /* of enum push_also */
    mesh_ms wait_min, wait_max; /* PUSH_RETRY */
    char reason[PUSH_REASON_MAX + 1];
} push_meaning;

void push_response_read(const push_reply *reply, const push_facts *facts, push_meaning *meaning);

#endif
