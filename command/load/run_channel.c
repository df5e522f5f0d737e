/* Simulates the viewers of a channel. The server may drop `posts` events, so a viewer fetches missing posts from the
 * history, as an app does. A post counts as delivered when the viewer appends it to its copy of the channel. */
#include "command/load/run_state.h"

/* A viewer waits this long after the test's last ack, and then fetches any missing posts from the history. */
#define SILENCE_US 2000000

static void append(load_run *run, driver_conn *c, const Client__Message *message, uint64_t now)
{
    run->clients[c->index].have = message->seq;
    load_run_delivered(run, c, message, now);
}

static void catch_up(load_run *run, driver_conn *c, uint64_t head, uint64_t now)
{
    load_client *client = &run->clients[c->index];
    client->head = head > client->head ? head : client->head;
    if (client->have < client->head) {
        load_run_history(run, c, 0, client->have, now);
    }
}

void load_run_posts(load_run *run, driver_conn *c, const Client__Posts *posts, uint64_t now)
{
    load_client *client = &run->clients[c->index];
    run->viewing = run->viewing + !posts->ended - client->viewing;
    client->viewing = !posts->ended;
    for (size_t i = 0; i < posts->n_messages; i++) {
        if (posts->messages[i]->seq == client->have + 1) {
            append(run, c, posts->messages[i], now);
        }
    }
    catch_up(run, c, posts->last_seq, now);
}

void load_run_page(load_run *run, driver_conn *c, const Client__Page *page, uint64_t now)
{
    for (size_t i = 0; i < page->n_messages; i++) {
        if (page->messages[i]->seq > run->clients[c->index].have) {
            append(run, c, page->messages[i], now);
        }
    }
    if (page->has_more) {
        catch_up(run, c, page->last_seq, now);
    }
}

void load_run_tend_viewer(load_run *run, driver_conn *c, uint64_t now)
{
    if (c->state != DRIVER_LIVE || c->index < run->plan.posters * run->plan.devices) {
        return;
    }
    if (!run->clients[c->index].viewing) {
        load_run_focus(run, c);
    }
    bool silent = run->phase >= LOAD_FLUSHING && now > run->last_ack_us + SILENCE_US;
    catch_up(run, c, silent ? run->channel_head : 0, now);
}
