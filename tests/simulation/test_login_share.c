/* Users who are online overload a shard without a pause. Others still log in, and get their chat lists. */
#include "scenario.h"

#define ONLINE 30
#define CHATS (40 * ONLINE) /* more than a slow disk can load during a test */
#define VISITORS 20
#define WARM_UP_MS 3000
#define LIMIT_MS 30000

typedef struct visitor {
    sim_client *client;
    sim_op *list;
} visitor;

typedef struct world {
    sim *s;
    sim_client *online[ONLINE];
    const char *chats[CHATS]; /* chat i belongs to user i % ONLINE */
    visitor visitors[VISITORS];
    unsigned requests;
} world;

typedef void load(world *w); /* sends one request, which is not retried */

/* Every visitor has a chat. Half of them come back with a new device, which resyncs. */
static world world_new(void)
{
    world w = { .s = sim_new((sim_conf){ .edges = 2, .routers = 1, .no_readers = true, .seed = 7 }) };
    char name[32];
    for (unsigned i = 0; i < ONLINE + VISITORS; i++) {
        snprintf(name, sizeof name, "p%u", i);
        sim_client *c = scenario_connect(w.s, name, "phone", "edge1");
        sim_op *sent = sim_send(c, "peer", "hi");
        scenario_acked(w.s, sent, 1000);
        WITHIN(w.s, 1000, c->acked == 1);
        if (i < ONLINE) {
            w.online[i] = c;
        } else {
            sim_bye(c);
            w.visitors[i - ONLINE].client = i % 2 == 0 ? c : sim_client_new(w.s, name, "tablet");
        }
    }
    for (unsigned i = 0; i < CHATS; i++) {
        snprintf(name, sizeof name, "peer%u", i);
        sim_op *sent = sim_send(w.online[i % ONLINE], name, "hi");
        scenario_acked(w.s, sent, 1000);
        w.chats[i] = sim_chat(sent);
    }
    sim_run(w.s, 15000); /* the scans of the new leader end */
    return w;
}

static void send_message(world *w)
{
    char id[32];
    Client__Send send = CLIENT__SEND__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    snprintf(id, sizeof id, "load-%u", w->requests);
    send.to = (char *)"peer";
    send.client_msg_id = send.body = id;
    request.body_case = CLIENT__REQUEST__BODY_SEND;
    request.send = &send;
    (void)sim_ask(w->online[w->requests++ % ONLINE], &request, false);
}

static void read_history(world *w)
{
    const unsigned i = w->requests++ % CHATS;
    (void)sim_history(w->online[i % ONLINE], w->chats[i], 0, 0, false, 0);
}

/* Requests the list until it is complete. */
static bool has_list(sim *s, visitor *v)
{
    if (!sim_live(v->client) || (v->list != NULL && v->list->state == OP_WAITING)) {
        return false;
    }
    if (v->list != NULL && v->list->state == OP_DONE && !v->list->answer->chats->chats[0]->unavailable) {
        return true;
    }
    if (v->list == NULL || sim_now(s) >= v->list->answered + 500) {
        v->list = sim_chats(v->client, 0);
    }
    return false;
}

static void check_logins(world *w, const char *edge, load *request, mesh_ms every_ms)
{
    for (mesh_ms ms = 0; ms < WARM_UP_MS; ms += every_ms) {
        request(w);
        sim_run(w->s, every_ms);
    }
    for (unsigned i = 0; i < VISITORS; i++) {
        sim_hello(w->visitors[i].client, edge);
    }
    const mesh_ms began = sim_now(w->s);
    unsigned listed = 0, rejected = 0;
    while (listed < VISITORS && sim_now(w->s) < began + LIMIT_MS) {
        request(w);
        sim_run(w->s, every_ms);
        listed = 0;
        for (unsigned i = 0; i < VISITORS; i++) {
            listed += has_list(w->s, &w->visitors[i]);
        }
    }
    for (const sim_op *op = sim_ops(w->s); op != NULL; op = op->next_all) {
        rejected += op->code == FAULT_BUSY;
    }
    print_message("%u lists after %lld ms; %u of %u requests rejected\n", listed, (long long)(sim_now(w->s) - began),
                  rejected, w->requests);
    assert_true(rejected > w->requests / 5);
    assert_int_equal(listed, VISITORS);
    assert_string_equal(sim_violations(w->s), "");
    sim_destroy(&w->s);
}

TEST(logins_pass_an_edge_that_sheds_sends)
{
    world w = world_new();
    sim_disk_slow(w.s, 3600);
    check_logins(&w, "edge1", send_message, 2);
}

/* The visitors' edge is idle, so only the store sheds. */
TEST(logins_pass_a_store_whose_cpu_is_saturated_by_reads)
{
    world w = world_new();
    sim_disk_speed_at(w.s, NULL, (sim_disk_speed){ .work_us = 2000 });
    check_logins(&w, "edge2", read_history, 2);
}

TEST(logins_pass_a_store_whose_disk_is_saturated_by_reads)
{
    world w = world_new();
    sim_disk_speed_at(w.s, NULL, (sim_disk_speed){ .read_us = 25000 });
    sim_disk_evict_at(w.s, NULL);
    check_logins(&w, "edge2", read_history, 2);
}
