/* The checker's model, built only from what clients can read through the API. It holds each user's whole inbox, each
 * user's view of each chat's history, and the chats reconstructed from these inboxes and views. */
#ifndef TESTS_CHECK_H
#define TESTS_CHECK_H

#include "tests/simulator/impl.h"

#define SIM_CHECK_USERS 64

typedef struct check_view { /* one user's history of one chat */
    size_t user;
    uint64_t oldest, last;
    const Client__Message **entries; /* the entries that the user can see, in ascending seq order */
    size_t n;
} check_view;

typedef struct check_chat {
    char id[72];
    bool from_join;
    const Client__Message **entries; /* entries[seq - 1]; NULL if no user could read it */
    size_t n;
    bool *entitled[SIM_CHECK_USERS];        /* entitled[user][seq - 1]: the user must receive the entry */
    bool member[SIM_CHECK_USERS];           /* by user: is a member at the end of the run */
    Client__Role role[SIM_CHECK_USERS + 1]; /* role at the end of the run; groups only */
    bool direct;
    /* indexes of a direct chat's users; in a chat with oneself, both are equal and n_people is 1 */
    size_t people[2], n_people;
    /* By user: set if the user may have left this direct chat or blocked the other user at some point. Neither action
     * creates a chat entry, so the checker cannot always tell which entries the user must receive. It fills `entitled`
     * from the history that the user sees, and verifies only the entries that the user certainly must or must not
     * have. */
    bool unsure[SIM_CHECK_USERS + 1];
    check_view *views;
    size_t n_views;
} check_chat;

typedef struct check {
    sim *s;
    const char *users[SIM_CHECK_USERS];
    /* For each user, an extra device through which the checker reads the inbox. If the inbox already had entries when
     * this device first connected, the device has only those after inbox_seq reader->first. The earlier entries appear
     * only in the chat list and in history. */
    sim_client *reader[SIM_CHECK_USERS];
    size_t n_users;
    check_chat *chats;
    size_t n_chats;
} check;

check_chat *sim_check_chat(check *k, const char *id);    /* NULL if the chat is unknown */
size_t sim_check_user(const check *k, const char *user); /* k->n_users if the user is unknown */
/* Returns the user's history of the chat, or NULL if it was not read. */
const check_view *sim_check_view(const check_chat *chat, size_t user);
/* check_read.c: builds the model through fresh clients. Returns false on failure. */
bool sim_check_read(check *k);
void sim_check_fini(check *k);
bool sim_check_named(const Client__Message *m, const char *user); /* true if `user` is in m->users */

/* check_people.c: determines the chat's members and the entries that each of them must receive. */
void sim_check_people(check *k, check_chat *chat);
/* Returns true if the user has ever tried to block `other`, whose messages may then neither mention nor notify. */
bool sim_check_may_block(const check *k, const char *user, const char *other);
size_t sim_check_present(const check *k, const check_chat *chat); /* the member count that the chat should report */
/* check_roles.c: replays a group's entries against the permission rules. Reports every entry that was not permitted and
 * computes the final roles. */
void sim_check_roles(check *k, check_chat *chat);
void sim_check_role(check *k, const check_chat *chat, size_t user, Client__Role role); /* checks the user's role */
/* fold.c: checks that applying the device's entries in order gives the same messages as history. */
void sim_check_fold(check *k, const sim_client *c, const check_chat *chat, const check_view *view);
void sim_check_list(check *k, size_t user); /* check_list.c: the user's `chats` response */
void sim_check_state(check *k);             /* check_state.c: per-user state on each device */
void sim_check_erased(check *k);            /* check_erased.c: deleted and edited texts */
void sim_check_reports(check *k);           /* check_erased.c: reported messages */
void sim_check_push(check *k);              /* check_push.c: push notifications */
void sim_check_hooks(check *k);             /* webhook.c: the backend received every event */

#endif
