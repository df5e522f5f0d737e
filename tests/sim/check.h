/* tests/sim/check.h: what the checker has found out from outside: each user's whole inbox, each user's view of each
 * chat's history, and the chats put together from these. */
#ifndef TESTS_SIM_CHECK_H
#define TESTS_SIM_CHECK_H

#include "tests/sim/impl.h"

#define SIM_CHECK_USERS 64

typedef struct check_view { /* one user's history of one chat */
    size_t user;
    uint64_t oldest, last;
    const Client__Message **entries; /* ascending */
    size_t n;
} check_view;

typedef struct check_chat {
    char id[72];
    bool from_join;
    const Client__Message **entries; /* entries[seq - 1]; NULL: nobody could read it */
    size_t n;
    bool *entitled[SIM_CHECK_USERS];        /* [user][seq - 1] */
    bool member[SIM_CHECK_USERS];           /* at the end */
    Client__Role role[SIM_CHECK_USERS + 1]; /* likewise; of a group */
    bool direct;
    size_t people[2], n_people; /* of a direct chat; of notes to oneself: one, and twice the same */
    /* They have perhaps blocked the other of this direct chat, or left it, for a while. No entry says since when: so
     * `entitled` is what history shows them, within what is certain. */
    bool unsure[SIM_CHECK_USERS + 1];
    check_view *views;
    size_t n_views;
} check_chat;

typedef struct check {
    sim *s;
    const char *users[SIM_CHECK_USERS];
    /* A device that has read the inbox from its first entry. Of somebody who came late it begins behind `first`: what
     * was before is in the list of chats and in their history. */
    sim_client *reader[SIM_CHECK_USERS];
    size_t n_users;
    check_chat *chats;
    size_t n_chats;
} check;

check_chat *sim_check_chat(check *k, const char *id);    /* NULL: nobody knows it */
size_t sim_check_user(const check *k, const char *user); /* k->n_users: nobody speaks of them */
/* The user's history of the chat; NULL: it was not read. */
const check_view *sim_check_view(const check_chat *chat, size_t user);
/* check_read.c: gather all of it through fresh clients. False: could not. */
bool sim_check_read(check *k);
void sim_check_fini(check *k);
bool sim_check_named(const Client__Message *m, const char *user); /* is among the entry's users */

/* check_people.c: find out who is in the chat, and who had to get which of its entries. */
void sim_check_people(check *k, check_chat *chat);
size_t sim_check_present(const check *k, const check_chat *chat); /* how many members it shows */
/* check_roles.c: play the group's entries by the rules of who may do what. Complains of what nobody was allowed to do;
 * finds out the roles. */
void sim_check_roles(check *k, check_chat *chat);
void sim_check_role(check *k, const check_chat *chat, size_t user, Client__Role role); /* is it that one? */
/* fold.c: is what this device makes of its entries what history says? */
void sim_check_fold(check *k, const sim_client *c, const check_chat *chat, const check_view *view);
void sim_check_list(check *k, size_t user); /* check_list.c: what `chats` says to this user */
void sim_check_state(check *k);             /* check_state.c: what devices keep of it */
void sim_check_erased(check *k);            /* check_erased.c: texts that are gone */
void sim_check_reports(check *k);           /* check_erased.c: and those that were reported */
void sim_check_push(check *k);              /* check_push.c: who was rung */
void sim_check_hooks(check *k);             /* webhook.c: the app's backend was told everything */

#endif
