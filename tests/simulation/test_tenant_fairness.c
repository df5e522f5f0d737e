/* One tenant overloads a shared resource, or fails in it. The delays of the other tenants stay bounded.
 *
 * The simulator has no real push node and no files. tests/unit/push/test_push_tenants.c and
 * tests/http/tenant_fairness.test.mjs cover the push node. */
#include "edge/handler/moderation.h"
#include "mesh/base/num.h"
#include "store/cold/cold.h"
#include "store/push/pusher.h"
#include "tests/simulation/scenario.h"
#include "tests/simulator/cold.h"

#define NOISY "org-noisy"
#define USERS 30
#define OTHERS 3
#define CHATS (20 * USERS)

static const char *const other_tenants[OTHERS] = { "org-1", "org-2", "default" };

typedef struct world world;
typedef void load(world *w); /* sends one request of the noisy tenant, which is not retried */

struct world {
    sim *s;
    sim_client *noisy[USERS], *others[OTHERS];
    const char *chats[CHATS]; /* chat i belongs to the noisy user i % USERS */
    const char *other_chats[OTHERS];
    load *load;
    mesh_ms every_ms;
    unsigned requests;
    mesh_ms worst_ms;
};

/* Continues the load until `cond` is true, and fails if that takes more than `ms`. */
#define UNDER_LOAD(w, ms, cond)                                                                                        \
    for (const mesh_ms began = sim_now((w)->s); !(cond);) {                                                            \
        run_load(w, 1);                                                                                                \
        (w)->worst_ms = mesh_later((w)->worst_ms, sim_now((w)->s) - began);                                            \
        assert_in_range(sim_now((w)->s) - began, 0, ms);                                                               \
    }

static void run_load(world *w, mesh_ms ms)
{
    for (mesh_ms done = 0; done < ms; done += w->every_ms) {
        w->load(w);
        w->requests++;
        sim_run(w->s, w->every_ms);
    }
}

static void start_load(world *w, load *request, mesh_ms every_ms)
{
    w->load = request;
    w->every_ms = every_ms;
    run_load(w, 3000);
}

static const char *name_of(const char *prefix, unsigned n)
{
    static char name[32];
    snprintf(name, sizeof name, "%s%u", prefix, n);
    return name;
}

static sim_client *start_login(sim *s, const char *tenant, const char *user, const char *device)
{
    sim_client *c = sim_client_new(s, user, device);
    c->tenant = tenant;
    sim_hello(c, "edge1");
    return c;
}

static sim_client *log_in(sim *s, const char *tenant, const char *user)
{
    sim_client *c = start_login(s, tenant, user, "phone");
    WITHIN(s, 1000, sim_live(c));
    return c;
}

static world world_new(sim_conf conf)
{
    conf.edges = conf.routers = 1;
    conf.no_readers = conf.no_search_index = true;
    conf.tenants = "default org-*";
    if (conf.seed == 0) {
        conf.seed = 7;
    }
    world w = { .s = sim_new(conf) };
    for (unsigned i = 0; i < USERS; i++) {
        w.noisy[i] = log_in(w.s, NOISY, name_of("noisy", i));
    }
    for (unsigned i = 0; i < OTHERS; i++) {
        w.others[i] = log_in(w.s, other_tenants[i], name_of("other", i));
        w.other_chats[i] = scenario_acked(w.s, sim_send(w.others[i], "peer", "hi"), 1000)->chat;
    }
    sim_run(w.s, 15000); /* the scans of the new leader end */
    return w;
}

static void create_chats(world *w)
{
    for (unsigned i = 0; i < CHATS; i++) {
        w->chats[i] = scenario_acked(w->s, sim_send(w->noisy[i % USERS], name_of("peer", i), "hi"), 1000)->chat;
    }
    sim_run(w->s, 1000);
}

static void world_end(world *w)
{
    print_message("the other tenants waited at most %lld ms\n", (long long)w->worst_ms);
    assert_string_equal(sim_violations(w->s), "");
    sim_destroy(&w->s);
}

static unsigned count_rejected(const world *w, uint32_t code)
{
    unsigned n = 0;
    for (const sim_op *op = sim_ops(w->s); op != NULL; op = op->next_all) {
        n += op->code == code;
    }
    return n;
}

static void expect_first_attempt(world *w, const sim_op *op, mesh_ms ms)
{
    UNDER_LOAD(w, ms, op->state != OP_WAITING);
    assert_int_equal(op->code, FAULT_NONE);
    assert_int_equal(op->state, OP_DONE);
}

/* ---- loads ---- */

static void send_once(world *w, const char *to, const char *chat)
{
    Client__Send send = CLIENT__SEND__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    send.to = (char *)(uintptr_t)to;
    send.chat = (char *)(uintptr_t)chat;
    send.client_msg_id = send.body = (char *)(uintptr_t)name_of("load-", w->requests);
    request.body_case = CLIENT__REQUEST__BODY_SEND;
    request.send = &send;
    (void)sim_ask(w->noisy[w->requests % USERS], &request, false);
}

static void send_message(world *w)
{
    send_once(w, "peer", "");
}

static void post_to_group(world *w)
{
    send_once(w, "", w->chats[0]);
}

static void read_history(world *w)
{
    (void)sim_history(w->noisy[w->requests % USERS], w->chats[w->requests % CHATS], 3, 0, false, 0);
}

static const sim_call *try_password(const world *w, const char *tenant)
{
    char body[128];
    snprintf(body, sizeof body, "{\"tenant\":\"%s\",\"user\":\"u%u\",\"password\":\"not correct\"}", tenant,
             w->requests);
    return sim_call_post(w->s, "edge1", "account.login", body, "");
}

static void check_password(world *w)
{
    (void)try_password(w, NOISY);
}

/* ---- the backend ---- */

static void check_moderation(bool hangs)
{
    world w = world_new((sim_conf){ .before = true });
    sim_break_tenant(w.s, NOISY, hangs);
    w.load = send_message;
    w.every_ms = 10;
    for (unsigned i = 0; i < 40; i++) {
        run_load(&w, 200);
        const sim_op *op = sim_send(w.others[i % OTHERS], "peer", SIM_REFUSED);
        UNDER_LOAD(&w, 150, op->state != OP_WAITING);
        assert_int_equal(op->code, FAULT_REFUSED);
    }
    assert_true(sim_moderation_calls(w.s) < w.requests / 5); /* the others' successes leave its breaker open */
    assert_int_equal(scenario_edge_metric(w.s, "edge1", "parley_edge_before_failing"), 1);
    sim_break_tenant(w.s, NULL, false);
    w.every_ms = 500;
    run_load(&w, EDGE_MODERATION_BACKOFF_MAX_MS);
    assert_int_equal(scenario_edge_metric(w.s, "edge1", "parley_edge_before_failing"), 0);
    world_end(&w);
}

TEST(moderation_fails_for_one_tenant)
{
    check_moderation(false);
}

TEST(moderation_hangs_for_one_tenant)
{
    check_moderation(true);
}

static void check_webhooks(bool hangs)
{
    world w = world_new((sim_conf){ .hook = true, .pushes = 1 });
    sim_break_tenant(w.s, NOISY, hangs);
    const Client__Sent *stuck = scenario_acked(w.s, sim_send(w.noisy[0], "peer", "hi"), 1000);
    start_load(&w, send_message, 50);
    for (unsigned i = 0; i < 24; i++) {
        const bool needs_retry = i % 4 == 3;
        sim_hook_refuse(w.s, needs_retry ? 100 : 0);
        const Client__Sent *sent = scenario_acked(w.s, sim_send(w.others[i % OTHERS], "peer", "hi"), 100);
        if (needs_retry) {
            sim_run(w.s, 100);
            sim_hook_refuse(w.s, 0);
        }
        UNDER_LOAD(&w, needs_retry ? 1400 : 100, sim_hook_find(w.s, sent->chat)->seq == sent->seq);
        sim_run(w.s, 7000);
    }
    assert_in_range(sim_hook_calls(w.s), USERS, 3 * USERS); /* the others' successes do not end its backoff */
    sim_break_tenant(w.s, NULL, false);
    WITHIN(w.s, 400000, sim_hook_find(w.s, stuck->chat)->seq >= stuck->seq);
    world_end(&w);
}

TEST(webhooks_fail_for_one_tenant)
{
    check_webhooks(false);
}

TEST(webhooks_hang_for_one_tenant)
{
    check_webhooks(true);
}

TEST(webhooks_hang_for_three_tenants)
{
    static const char *const tenants[] = { "org-hung1", "org-hung2", "org-hung3" };
    world w = world_new((sim_conf){ .hook = true, .pushes = 1 });
    sim_break_tenant(w.s, "org-hung*", true);
    for (unsigned i = 0; i < 3 * USERS; i++) {
        scenario_acked(w.s, sim_send(log_in(w.s, tenants[i / USERS], name_of("hung", i)), "peer", "hi"), 1000);
    }
    for (unsigned i = 0; i < 24; i++) {
        const Client__Sent *sent = scenario_acked(w.s, sim_send(w.others[i % OTHERS], "peer", "hi"), 100);
        WITHIN(w.s, 100, sim_hook_find(w.s, sent->chat)->seq == sent->seq);
        sim_run(w.s, 7000);
    }
    assert_string_equal(sim_violations(w.s), "");
    sim_destroy(&w.s);
}

/* ---- push notifications ---- */

static void add_offline_user(sim *s, const char *tenant, const char *user)
{
    sim_client *c = log_in(s, tenant, user);
    const sim_op *op = sim_register(c, c->user);
    WITHIN(s, 1000, op->state == OP_DONE);
    sim_bye(c);
}

TEST(push_jobs_hang_for_one_tenant)
{
    world w = world_new((sim_conf){ .pushes = 1 });
    sim_break_tenant(w.s, NOISY, true);
    for (unsigned i = 0; i < STORE_PUSH_OUT_MAX + 100; i++) {
        add_offline_user(w.s, NOISY, name_of("asleep", i));
        scenario_acked(w.s, sim_send(w.noisy[i % USERS], name_of("asleep", i), "hi"), 1000);
    }
    start_load(&w, send_message, 50);
    for (unsigned i = 0; i < OTHERS; i++) {
        add_offline_user(w.s, other_tenants[i], name_of("away", i));
        (void)sim_send(w.others[i], name_of("away", i), "hi");
        UNDER_LOAD(&w, STORE_PUSH_WAIT_MS + 500, sim_notified(w.s, name_of("away", i), "phone") == 1);
    }
    world_end(&w);
}

/* ---- an overloaded shard ---- */

/* The other tenants log in, list, read, send and receive without one rejection. */
static void check_visits(world *w, mesh_ms ms)
{
    for (unsigned i = 0; i < OTHERS; i++) {
        sim_client *tablet = start_login(w->s, other_tenants[i], w->others[i]->user, "tablet");
        UNDER_LOAD(w, 2 * ms, sim_live(tablet));
        expect_first_attempt(w, sim_chats(tablet, 0), 2 * ms);
        expect_first_attempt(w, sim_chats(tablet, 0), 2 * ms); /* only the first has a place as part of the login */
        expect_first_attempt(w, sim_history(tablet, w->other_chats[i], 0, 0, false, 0), ms);
        const sim_op *op = sim_send(w->others[i], "peer", "hi");
        expect_first_attempt(w, op, ms);
        UNDER_LOAD(w, ms, sim_find(tablet, sim_chat(op), sim_sent(op)->seq) != NULL);
    }
    assert_true(count_rejected(w, FAULT_BUSY) > w->requests / 5);
    world_end(w);
}

TEST(one_tenant_saturates_the_log)
{
    world w = world_new((sim_conf){ 0 });
    sim_disk_slow(w.s, 1200);
    start_load(&w, send_message, 2);
    check_visits(&w, 2000);
}

TEST(one_tenant_saturates_the_cpu_with_reads)
{
    world w = world_new((sim_conf){ 0 });
    create_chats(&w);
    sim_disk_speed_at(w.s, NULL, (sim_disk_speed){ .work_us = 2000 });
    start_load(&w, read_history, 2);
    check_visits(&w, 1000);
}

TEST(one_tenant_saturates_the_disk_with_reads)
{
    world w = world_new((sim_conf){ 0 });
    create_chats(&w);
    sim_disk_speed_at(w.s, NULL, (sim_disk_speed){ .read_us = 25000 });
    sim_disk_evict_at(w.s, NULL);
    start_load(&w, read_history, 2);
    check_visits(&w, 2000);
}

static world world_with_group(void)
{
    world w = world_new((sim_conf){ .shards = 2, .seed = 1 });
    w.chats[0] = scenario_group_at(w.s, w.noisy[0], "noisy1", 0);
    for (unsigned i = 2; i < USERS; i++) {
        scenario_acked(w.s, sim_add(w.noisy[0], w.chats[0], w.noisy[i]->user), 1000);
    }
    return w;
}

TEST(one_tenant_saturates_the_shards_with_deliveries)
{
    world w = world_with_group();
    sim_disk_speed_at(w.s, NULL, (sim_disk_speed){ .work_us = 100 });
    start_load(&w, post_to_group, 2);
    check_visits(&w, 1500);
}

/* The group's shard acknowledges each message at once, so no load shedding applies. */
TEST(one_tenant_sends_faster_than_another_shard_receives)
{
    world w = world_with_group();
    sim_disk_speed_at(w.s, "store2", (sim_disk_speed){ .work_us = 300 });
    start_load(&w, post_to_group, 20);
    run_load(&w, 3000);
    for (unsigned i = 0; i < 8; i++) { /* some of these use the group's route */
        sim_client *reader = start_login(w.s, other_tenants[0], name_of("reader", i), "phone");
        UNDER_LOAD(&w, 3000, sim_live(reader));
        const sim_op *op = sim_send(w.others[0], reader->user, "hi");
        expect_first_attempt(&w, op, 3000);
        UNDER_LOAD(&w, 3000, sim_find(reader, sim_chat(op), sim_sent(op)->seq) != NULL);
    }
    assert_true(scenario_store_metric(w.s, "store1", "parley_store_outbox_items") > w.requests / 3);
    sim_disk_speed_at(w.s, NULL, (sim_disk_speed){ 0 });
    WITHIN(w.s, 10000, scenario_store_metric(w.s, "store1", "parley_store_outbox_items") == 0);
    world_end(&w);
}

/* ---- passwords and cold storage ---- */

TEST(one_tenant_saturates_the_password_thread)
{
    world w = world_new((sim_conf){ .password_ms = 100 });
    start_load(&w, check_password, 10);
    for (unsigned i = 0; i < 4 * OTHERS; i++) {
        const sim_call *call = try_password(&w, other_tenants[i % OTHERS]);
        UNDER_LOAD(&w, 300, call->status != 0);
        assert_int_equal(call->status, 401);
    }
    assert_true(scenario_edge_metric(w.s, "edge1", "parley_edge_busy_total") > w.requests / 2);
    world_end(&w);
}

/* Repeats the request as a client does. */
static bool has_history(const world *w, unsigned other, const sim_op **op_p)
{
    if (*op_p == NULL || (*op_p)->state == OP_LOST) {
        *op_p = sim_history(w->others[other], w->other_chats[other], 3, 0, false, 0);
    }
    return (*op_p)->state == OP_DONE;
}

TEST(one_tenant_saturates_the_cold_fetches)
{
    enum { FETCH_MS = 2000 };
    sim_bucket *bucket = sim_bucket_new(7);
    world w = world_new((sim_conf){ .bucket = bucket });
    for (unsigned round = 0; round < 3; round++) { /* a chat's first and last entries stay local */
        create_chats(&w);
        for (unsigned i = 0; i < OTHERS; i++) {
            scenario_acked(w.s, sim_send(w.others[i], "peer", "hi"), 1000);
        }
    }
    sim_run(w.s, STORE_COLD_FIRST_PASS_MS);
    assert_string_equal(sim_cold_command(w.s, MESH__COLD_OP__COLD_OFFLOAD, "").error, "");
    assert_int_equal(sim_cold_blocks(w.s), CHATS + OTHERS);
    bucket->faults.delay_ms = FETCH_MS;
    start_load(&w, read_history, 5);
    for (unsigned i = 0; i < OTHERS; i++) {
        const sim_op *op = NULL;
        UNDER_LOAD(&w, FETCH_MS + 500, has_history(&w, i, &op));
    }
    assert_true(count_rejected(&w, FAULT_UNAVAILABLE) > w.requests / 2);
    world_end(&w);
    sim_bucket_destroy(&bucket);
}
