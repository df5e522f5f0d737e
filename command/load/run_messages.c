/* Sends the scheduled messages, retries them, and passes their acks and deliveries to the verifier. Every delivery
 * carries the client_msg_id "<slot>.<number>": the message's index in the verifier's table and its serial number. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "command/load/run_state.h"
#include "command/load/text.h"

#define WINDOW 64 /* messages in flight per client; an edge allows 128 requests */
/* limits the messages issued per loop iteration, so that a generator that is behind schedule still reads its sockets */
#define ISSUE_PER_TURN 1024
#define RETRY_MIN_US 20000

static uint64_t send_message(load_run *run, driver_conn *c, const load_message *m)
{
    char id[40];
    mesh_slice body = load_text_body(&run->corpus, m->number, run->plan.body_bytes);
    (void)snprintf(id, sizeof id, "%u.%llu", m->slot, (unsigned long long)m->number);
    mesh_buf_clear(&run->body);
    mesh_buf_put(&run->body, body.data, body.size);
    mesh_buf_put(&run->body, "", 1);
    Client__Send send = CLIENT__SEND__INIT;
    send.chat = run->chat_ids[m->chat];
    send.client_msg_id = id;
    send.body = (char *)run->body.data;
    LOAD_REQUEST(request, SEND, send, &send);
    return driver_request(run->driver, c, &request);
}

void load_run_pump(load_run *run, driver_conn *c, uint64_t now)
{
    load_client *client = &run->clients[c->index];
    if (c->state != DRIVER_LIVE || now < client->paused_us || run->phase == LOAD_SETTLING) {
        return;
    }
    /* After an error, send only one message to find out whether the rate limit still applies. If the client sent WINDOW
     * messages and all were rejected, the edge would treat them as a flood. */
    unsigned window = client->paused_us != 0 ? 1 : WINDOW;
    for (load_message *m = client->first; m != NULL && window > 0; m = m->next, window--) {
        m->request = m->request != 0 ? m->request : send_message(run, c, m);
    }
}

void load_run_resend(load_run *run, driver_conn *c, uint64_t now)
{
    unsigned window = WINDOW;
    for (load_message *m = run->clients[c->index].first; m != NULL && window > 0; m = m->next, window--) {
        m->request = 0;
    }
    load_run_pump(run, c, now);
}

static void issue_one(load_run *run, uint64_t due_us, uint64_t now)
{
    unsigned user, chat = load_plan_pick(&run->plan, &run->rand, &user);
    load_message *m = load_verify_open(&run->verify, load_plan_chat(&run->plan, chat).members * run->plan.devices);
    run->result->counts[LOAD_SCHEDULED]++;
    load_run_sample(run, LOAD_LAG, due_us, now);
    if (m == NULL) {
        run->result->counts[LOAD_UNACKNOWLEDGED]++;
        load_result_problem(run->result, "backlog", "the message was not sent, because too many are outstanding", 1);
        return;
    }
    m->due_us = due_us;
    m->chat = chat;
    m->sender = user * run->plan.devices + (unsigned)mesh_rand_below(&run->rand, run->plan.devices);
    load_client *client = &run->clients[m->sender];
    *(client->first != NULL ? &client->last->next : &client->first) = m;
    client->last = m;
    if (run->plan.scenario->activity) {
        load_run_act(run, m);
    }
    load_run_pump(run, driver_get(run->driver, m->sender), now);
}

void load_run_issue(load_run *run, uint64_t now)
{
    uint64_t due_us;
    unsigned issued = 0;
    while (issued < ISSUE_PER_TURN && load_schedule_next(&run->schedule, now, &due_us)) {
        if (run->plan.in_flight > 0 && run->verify.awaiting_ack >= run->plan.in_flight) {
            run->result->counts[LOAD_SKIPPED]++;
        } else {
            issue_one(run, due_us, now);
            issued++;
        }
    }
}

/* Finds the message that a response refers to, and removes it from the client's queue if `remove` is set. */
static load_message *find_message(load_client *client, uint64_t request, bool remove)
{
    load_message *before = NULL, *m = client->first;
    for (unsigned i = 0; request != 0 && m != NULL && i < WINDOW; i++, before = m, m = m->next) {
        if (m->request == request) {
            if (remove) {
                *(before != NULL ? &before->next : &client->first) = m->next;
                client->last = client->last == m ? before : client->last;
            }
            return m;
        }
    }
    return NULL;
}

void load_run_acked(load_run *run, driver_conn *c, const Client__Event *event, uint64_t now)
{
    load_client *client = &run->clients[c->index];
    load_message *m = find_message(client, event->id, true);
    if (m == NULL) {
        return;
    }
    run->result->counts[LOAD_ACKNOWLEDGED]++;
    run->result->counts[LOAD_BODY_BYTES] += load_text_body(&run->corpus, m->number, run->plan.body_bytes).size;
    run->last_ack_us = now;
    run->channel_head = event->ack->seq > run->channel_head ? event->ack->seq : run->channel_head;
    load_run_sample(run, LOAD_ACK, m->due_us, now);
    load_verify_acked(&run->verify, m, event->ack->seq);
    /* Return to the full send window once the client's queue is empty, or one second after its retry delay ended. */
    client->paused_us = client->first == NULL || now > client->paused_us + 1000000 ? 0 : client->paused_us;
    load_run_pump(run, c, now);
}

uint64_t load_run_retry_us(const load_run *run, const Client__Error *error)
{
    uint64_t wait = (uint64_t)error->after_ms * 1000;
    if (error->retry != CLIENT__RETRY__RETRY_SAME || wait > run->plan.timeout_us) {
        return 0;
    }
    return wait > RETRY_MIN_US ? wait : RETRY_MIN_US;
}

void load_run_send_error(load_run *run, driver_conn *c, const Client__Event *event, uint64_t now)
{
    load_client *client = &run->clients[c->index];
    uint64_t wait = load_run_retry_us(run, event->error);
    load_message *m = find_message(client, event->id, wait == 0);
    if (m != NULL && wait == 0) {
        load_verify_rejected(&run->verify, m);
        load_run_pump(run, c, now);
    } else if (m != NULL) {
        m->request = 0;
        client->paused_us = now + wait;
    }
}

/* Finds which of the user's chats has this ID. */
static bool find_chat(const load_run *run, unsigned user, const char *id, unsigned *chat)
{
    return (load_plan_chat_of(&run->plan, user, false, chat) && strcmp(run->chat_ids[*chat], id) == 0) ||
           (load_plan_chat_of(&run->plan, user, true, chat) && strcmp(run->chat_ids[*chat], id) == 0);
}

void load_run_delivered(load_run *run, driver_conn *c, const Client__Message *message, uint64_t now)
{
    unsigned devices = run->plan.devices, user = c->index / devices, number;
    char *end;
    load_delivery delivery = { .slot = strtoull(message->client_msg_id, &end, 10), .seq = message->seq };
    if (message->kind != CLIENT__ENTRY_KIND__ENTRY_KIND_TEXT || *end != '.' ||
        !find_chat(run, user, message->chat, &number)) {
        return; /* not a message of this test; for example, a bot may greet new users */
    }
    load_chat chat = load_plan_chat(&run->plan, number);
    delivery.number = strtoull(end + 1, NULL, 10);
    delivery.device = c->index - chat.first * devices;
    const load_message *m = load_verify_delivered(&run->verify, delivery, &run->clients[c->index].last_seq[chat.group]);
    if (m == NULL) {
        return;
    }
    mesh_slice body = load_text_body(&run->corpus, delivery.number, run->plan.body_bytes);
    if (m->chat != number || strlen(message->body) != body.size || memcmp(message->body, body.data, body.size) != 0) {
        run->result->counts[LOAD_CORRUPTED]++;
    }
    run->result->counts[LOAD_DELIVERED]++;
    if (m->sender / devices != user) {
        load_run_sample(run, LOAD_DELIVERY, m->due_us, now);
        load_run_read(run, c, message, chat.group);
    }
}
