/* edge/presence/watch.h: the people at whom clients look, and what the routers that own them are told of that. How the
 * people are comes back with the hints, through edge/presence/presence.h.
 *
 * A client has one list of people. For each of them its user may know something or nothing, as the router has said
 * last. A router is asked about people who are new in a list, all of them at once. It is asked again about everybody
 * when it may have forgotten or sent something that did not arrive, spread over a second; meanwhile clients keep what
 * they show. When nobody here looks at somebody any more, or nobody who may know as much, the router learns that too.
 */
#ifndef EDGE_WATCH_H
#define EDGE_WATCH_H

#include "edge/common/pacer.h"
#include "edge/session/ctx.h"
#include "presence/index.h"

#define EDGE_WATCH_MAX 200  /* people in one list */
#define EDGE_WATCH_TIMES 20 /* lists that a client may send in ... */
#define EDGE_WATCH_PERIOD_MS 10000
#define EDGE_WATCH_PER_TICK 256 /* clients about whose lists routers are asked in ... */
#define EDGE_WATCH_TICK_MS 20
#define EDGE_WATCH_LESS_MS 250      /* until routers learn at whom nobody looks any more: of at most ... */
#define EDGE_WATCH_LESS 20000       /* so many people at a time */
#define EDGE_WATCH_LISTS (1u << 24) /* of all clients (asserted) */

/* A look by number: its list's number, and its place there. 0: none. There are millions of looks, and a number takes
 * half of a pointer. */
typedef uint32_t edge_look_number;

typedef struct edge_person { /* somebody at whom a client of this edge looks */
    presence_item item;
    edge_look_number newest; /* of the looks at them */
    uint32_t since_s, last_seen_s;
    mesh_slot slot;
    uint8_t state : 4; /* Mesh__PresenceState; NONE: not known, or nobody here may know */
    uint8_t may : 4;   /* what the router takes somebody here to be allowed to know */
    bool heard : 1;    /* the router has said how they are */
    bool less_due : 1; /* the router is to learn that fewer look */
    bool speaks : 1;   /* they say something of themselves: edge_watch_words */
    char id[];
} edge_person;

typedef struct edge_words { /* what a person says of themselves: few do, so it has no place in edge_person */
    uint64_t until_ms;
    char text[];
} edge_words;

typedef struct edge_look { /* a client looks at a person */
    edge_person *person;
    edge_look_number older, newer; /* looks at the same person */
    uint16_t known;                /* in which round of the slot the router has said `may`; 0: in none */
    uint16_t asked;                /* in which round it was asked */
    uint8_t place;                 /* in the client's list */
    uint8_t may;                   /* its user may know: PRESENCE_MAY_* */
    bool told;                     /* the client knows how they are, or were */
    bool news;                     /* the client is to be told */
} edge_look;

typedef struct edge_watch { /* a client's list */
    edge_session *session;
    TAILQ_ENTRY(edge_watch) asking;  /* while `asks` */
    TAILQ_ENTRY(edge_watch) telling; /* while `tells` */
    uint32_t number;                 /* how many lists the client had before, and this one */
    uint32_t at;                     /* in edge_watches.lists */
    uint16_t n;
    bool asks, tells;
    bool again; /* ask also how people are whom the router has told of */
    bool slow;  /* there are news, but too much waits for the client */
    uint8_t times;
    mesh_ms period; /* in which it has sent so many lists: the beginning */
    edge_look looks[];
} edge_watch;

TAILQ_HEAD(edge_watch_list, edge_watch);

/* What a router has said of who may know whom counts for one round. Another one begins when the slot gets another
 * router, and when a frame of its router was missed, which may have said that this has changed. So neither takes longer
 * the more people there are: lists are gone through when it is their turn to be asked about. */
typedef struct edge_watch_slot {
    mesh_peer router; /* MESH_NO_PEER: none that is up */
    uint16_t round;   /* from 1 */
    uint32_t people;  /* at whom somebody looks */
} edge_watch_slot;

typedef union edge_watch_place {
    edge_watch *watch;
    uintptr_t next_free; /* 0: the last one */
} edge_watch_place;

typedef struct edge_watches { /* part of the core's state; all 0 without presence */
    presence_index *people;
    mesh_table *words;       /* edge_words by the person's id */
    edge_watch_place *lists; /* by number, from 1 */
    uint32_t n_lists, free_list;
    edge_watch_slot *slots;
    struct edge_watch_list asking, telling;
    size_t n_asking, n_telling, per_tick;
    edge_person **less; /* of whom routers are to learn that fewer look */
    size_t n_less, cap_less;
    mesh_ms next_ask, next_less;
    edge_pacer portion; /* of those who are told something */
} edge_watches;

void edge_watch_init(edge_core *core);
void edge_watch_fini(edge_core *core); /* no session is left */

/* Replaces the subscription list of the session. Responds with an error and returns false if the list is rejected. */
bool edge_watch_take(const edge_ctx *ctx, const Client__Watch *watch);
void edge_watch_forget(edge_core *core, edge_session *s);            /* it ends */
edge_person *edge_watch_find(const edge_core *core, const char *id); /* NULL: nobody looks at them */
void edge_watch_remove(edge_core *core, edge_person *person);        /* nobody looks at them */
edge_watch *edge_watch_of(edge_look *look);
/* Is it known what the look's client may know? */
bool edge_watch_knows(const edge_core *core, const edge_look *look);
void edge_watch_ask(edge_core *core, edge_look *look); /* its router is to be asked what may be known */
/* Does anybody here still look who may know as much as the router takes them to? If not, it learns that soon. */
void edge_watch_check(edge_core *core, edge_person *person);

/* ---- who looks at a person, and what the person says: edge/presence/watch_index.c ---- */
void edge_watch_number(edge_core *core, edge_watch *watch);   /* give the list its number, before any look is put */
void edge_watch_unnumber(edge_core *core, edge_watch *watch); /* all of its looks are taken */
edge_look *edge_watch_newest(const edge_core *core, const edge_person *person); /* NULL: nobody looks */
edge_look *edge_watch_older(const edge_core *core, const edge_look *look);      /* at the same person; NULL: no more */
void edge_watch_put_look(edge_core *core, edge_look *look);
void edge_watch_take_look(edge_core *core, edge_look *look);
const edge_words *edge_watch_words(const edge_core *core, const edge_person *person);           /* NULL: nothing */
void edge_watch_say(edge_core *core, edge_person *person, const char *text, uint64_t until_ms); /* "": nothing */

/* ---- telling routers ---- */
void edge_watch_queue(edge_core *core, edge_watch *watch);     /* routers are to be asked about the list */
void edge_watch_owners(edge_core *core);                       /* another ring, or a link came up or went down */
void edge_watch_missed(edge_core *core, mesh_peer router);     /* a frame of it: what it has said counts no more */
void edge_watch_again(edge_core *core);                        /* ask about everybody of whom too little is known */
bool edge_watch_uses(const edge_core *core, mesh_peer router); /* somebody looks at people there */
bool edge_watch_is_used(const edge_core *core);                /* the same, anywhere */
/* This router tells of somebody at whom nobody looks here. */
void edge_watch_stray(const mesh_turn *turn, edge_core *core, mesh_peer router, const char *id);
mesh_ms edge_watch_turn(const mesh_turn *turn, edge_core *core); /* returns when to come again */

void edge_watch_untell(edge_core *core, edge_watch *watch); /* what its client has not been told yet */

#endif
