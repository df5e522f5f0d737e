/* Simulates the requests that a chat app sends besides messages. These requests are not retried. Each simulated user
 * opens chats and reads messages only on the first device. */
#include "command/load/run_state.h"

/* The chance of each request, in percent per message */
#define TYPING_PERCENT 50
#define HISTORY_PERCENT 5
#define PRESENCE_PERCENT 5
#define GROUP_READ_PERCENT 25 /* per recipient; every direct message is read */

static bool chance(load_run *run, unsigned percent)
{
    return mesh_rand_below(&run->rand, 100) < percent;
}

static void focus_chat(load_run *run, driver_conn *c, bool group)
{
    unsigned chat;
    if (load_plan_chat_of(&run->plan, c->index / run->plan.devices, group, &chat)) {
        Client__Focus focus = CLIENT__FOCUS__INIT;
        focus.chat = run->chat_ids[chat];
        LOAD_REQUEST(request, FOCUS, focus, &focus);
        driver_request(run->driver, c, &request);
    }
}

void load_run_focus(load_run *run, driver_conn *c)
{
    const load_plan *p = &run->plan;
    unsigned peer = (c->index / p->devices) ^ 1;
    bool in_use = p->scenario->activity && c->index % p->devices == 0;
    if (in_use || p->scenario->channel) {
        focus_chat(run, c, true);
    }
    if (in_use && peer < p->users) {
        focus_chat(run, c, false);
        char *users[] = { driver_get(run->driver, peer * p->devices)->user };
        Client__Watch watch = CLIENT__WATCH__INIT;
        watch.users = users;
        watch.n_users = 1;
        LOAD_REQUEST(request, WATCH, watch, &watch);
        driver_request(run->driver, c, &request);
    }
}

void load_run_history(load_run *run, driver_conn *c, unsigned chat, uint64_t after, uint64_t since_us)
{
    load_client *client = &run->clients[c->index];
    if (client->history_request == 0 && c->state == DRIVER_LIVE) {
        Client__History history = CLIENT__HISTORY__INIT;
        history.chat = run->chat_ids[chat];
        history.after = after;
        LOAD_REQUEST(request, HISTORY, history, &history);
        client->history_request = driver_request(run->driver, c, &request);
        client->history_us = since_us;
    }
}

static void toggle_presence(load_run *run, unsigned first_device)
{
    load_client *client = &run->clients[first_device];
    client->away = !client->away;
    for (unsigned i = first_device; i < first_device + run->plan.devices; i++) {
        Client__State state = CLIENT__STATE__INIT;
        state.state = client->away ? CLIENT__ACTIVITY__ACTIVITY_AWAY : CLIENT__ACTIVITY__ACTIVITY_ACTIVE;
        LOAD_REQUEST(request, STATE, state, &state);
        if (driver_get(run->driver, i)->state == DRIVER_LIVE) {
            driver_request(run->driver, driver_get(run->driver, i), &request);
        }
    }
}

void load_run_act(load_run *run, const load_message *m)
{
    driver_conn *c = driver_get(run->driver, m->sender - m->sender % run->plan.devices);
    if (c->state != DRIVER_LIVE) {
        return;
    }
    if (chance(run, TYPING_PERCENT)) {
        Client__Typing typing = CLIENT__TYPING__INIT;
        typing.chat = run->chat_ids[m->chat];
        LOAD_REQUEST(request, TYPING, typing, &typing);
        driver_request(run->driver, c, &request);
    }
    if (chance(run, HISTORY_PERCENT)) {
        load_run_history(run, c, m->chat, 0, m->due_us);
    }
    if (chance(run, PRESENCE_PERCENT)) {
        toggle_presence(run, c->index);
    }
}

void load_run_read(load_run *run, driver_conn *c, const Client__Message *message, bool group)
{
    if (run->plan.receipts && c->state == DRIVER_LIVE && c->index % run->plan.devices == 0 &&
        (!group || chance(run, GROUP_READ_PERCENT))) {
        Client__Read receipt = CLIENT__READ__INIT;
        receipt.chat = message->chat;
        receipt.seq = message->seq;
        LOAD_REQUEST(request, READ, read, &receipt);
        driver_request(run->driver, c, &request);
        run->result->counts[LOAD_RECEIPTS]++;
    }
}
