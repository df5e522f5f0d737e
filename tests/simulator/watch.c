/* Presence subscriptions of a simulated client. Like a real client, it resends its watch list on every new connection
 * and displays each user's last known presence until an update arrives. */
#include "tests/simulator/impl.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LIST_MAX 200

struct sim_screen {
    sim_shown *people;
    size_t n;
};

static sim_shown *find(const sim_client *c, const char *user)
{
    for (size_t i = 0; c->screen != NULL && i < c->screen->n; i++) {
        if (strcmp(c->screen->people[i].user, user) == 0) {
            return &c->screen->people[i];
        }
    }
    return NULL;
}

void sim_watch_send(sim_client *c)
{
    Client__Watch watch = CLIENT__WATCH__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    char *users[LIST_MAX];
    for (size_t i = 0; c->screen != NULL && i < c->screen->n; i++) {
        users[watch.n_users++] = c->screen->people[i].user;
    }
    watch.users = users;
    request.id = ++c->next_id;
    request.body_case = CLIENT__REQUEST__BODY_WATCH;
    request.watch = &watch;
    if (c->screen != NULL) {
        sim_client_put(c, &request);
    }
}

void sim_watch(sim_client *c, const char *users)
{
    struct sim_screen *before = c->screen;
    struct sim_screen *now = mesh_alloc(sizeof *now);
    now->people = mesh_alloc(LIST_MAX * sizeof *now->people);
    for (int used = 0; sscanf(users, "%71s%n", now->people[now->n].user, &used) == 1; users += used) {
        const sim_shown *was = find(c, now->people[now->n].user);
        now->people[now->n] = was != NULL ? *was : now->people[now->n];
        assert(++now->n < LIST_MAX);
    }
    c->screen = now;
    if (before != NULL) {
        free(before->people);
        free(before);
    }
    if (c->socket != NULL && c->state >= SIM_WELCOME) {
        sim_watch_send(c);
    }
}

void sim_watch_end(sim_client *c)
{
    if (c->screen != NULL) {
        free(c->screen->people);
        free(c->screen);
        c->screen = NULL;
    }
}

const sim_shown *sim_shows(const sim_client *c, const char *user)
{
    static const sim_shown nothing;
    const sim_shown *person = find(c, user);
    return person != NULL ? person : &nothing;
}

void sim_watch_update(sim_client *c, const Client__Presence *presence)
{
    static const char *const states[] = { "unknown", "offline", "away", "online", "busy" };
    for (size_t i = 0; i < presence->n_users; i++) {
        const Client__PersonNow *now = presence->users[i];
        sim_shown *person = find(c, now->user);
        if (now->state == CLIENT__PRESENCE_STATE__PRESENCE_STATE_UNKNOWN) {
            sim_violation(c->s, "%s got an unknown presence state for %s", c->name, now->user);
        }
        c->sights += now->state != CLIENT__PRESENCE_STATE__PRESENCE_STATE_OFFLINE;
        sim_check_presence(c, now->user,
                           now->state != CLIENT__PRESENCE_STATE__PRESENCE_STATE_OFFLINE || now->since_ms != 0 ||
                               now->text[0] != '\0',
                           now->last_seen_ms);
        mesh_buf_printf(c->log, "%s %s\n", now->user, states[now->state]);
        if (person != NULL) { /* NULL if the user was just removed from the watch list */
            person->state = now->state;
            person->last_seen_ms = now->last_seen_ms;
            person->told_at = sim_now(c->s);
            person->times++;
            snprintf(person->text, sizeof person->text, "%s", now->text);
        }
    }
}

void sim_activity(sim_client *c, Client__Activity activity)
{
    Client__State state = CLIENT__STATE__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    c->activity = activity;
    state.state = activity;
    request.body_case = CLIENT__REQUEST__BODY_STATE;
    request.state = &state;
    if (c->socket != NULL && c->state >= SIM_WELCOME) {
        c->looked = c->active && c->cursor > c->looked ? c->cursor : c->looked;
        c->active = activity == CLIENT__ACTIVITY__ACTIVITY_ACTIVE;
        sim_client_put(c, &request);
    }
}
