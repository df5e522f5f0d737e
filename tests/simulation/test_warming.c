/* A store whose data is not in memory: threads warm the rows of each request, and the event loop does not wait. */
#include "edge/codec/json.h"
#include "edge/handler/handle_media.h"
#include "edge/upstream/pending.h"
#include "mesh/base/num.h"
#include "mesh/text/ulid.h"
#include "scenario.h"
#include "store/apply/model/fsm_state.h"
#include "store/apply/predict/predict_chat.h"
#include "store/apply/predict/predict_read.h"
#include "store/core/core_state.h"
#include "tests/simulator/cold.h"
#include "tests/simulator/impl.h"

#define READ_US 1000
#define SETTLE_MS 15000 /* the scans of a new leader have ended by then */

static const sim_disk_speed slow = { .read_us = READ_US };

typedef struct world {
    sim *s;
    sim_client *ann, *bob, *cyd;
} world;

static sim_client *connect_user(sim *s, const char *user)
{
    sim_client *c = sim_client_new(s, user, "phone");
    c->threads = c->channels = true;
    sim_hello(c, "edge1");
    WITHIN(s, 1000, sim_live(c));
    return c;
}

static world world_new(unsigned shards, unsigned replicas)
{
    world w = { .s = sim_new(
                    (sim_conf){ .edges = 1, .routers = 1, .shards = shards, .replicas = replicas, .seed = 5 }) };
    w.ann = connect_user(w.s, "ann");
    w.bob = connect_user(w.s, "bob");
    w.cyd = connect_user(w.s, "cyd");
    sim_run(w.s, SETTLE_MS);
    sim_disk_speed_at(w.s, NULL, slow);
    return w;
}

/* Unlike scenario_end, this allows threads and any number of users. */
static void world_end(world w)
{
    sim_settle(w.s);
    sim_check_replicas(w.s);
    assert_string_equal(sim_violations(w.s), "");
    sim_destroy(&w.s);
}

static sim_op *done(sim *s, sim_op *op)
{
    WITHIN(s, 2000, op->state != OP_WAITING);
    if (op->state != OP_DONE) {
        fail_msg("the request was rejected with the code %d", (int)op->code);
    }
    return op;
}

static void check_loop_reads(sim *s, const char *step)
{
    for (unsigned i = 1; i <= sim_stores(s); i++) {
        char store[16];
        snprintf(store, sizeof store, "store%u", i);
        const char *tables = sim_loop_reads_at(s, store);
        if (step != NULL && tables[0] != '\0') {
            fail_msg("%s: the loop of %s has read the tables %s", step, store, tables);
        }
    }
}

/* Lets all earlier work end, and then leaves nothing in memory. */
static void evict(sim *s)
{
    sim_run(s, 2500);
    sim_disk_evict_at(s, NULL);
    check_loop_reads(s, NULL);
}

/* Runs a request on cold stores, and fails if it or any of its effects makes a leader or a follower wait. */
#define COLD(s, request) (evict(s), done(s, request), sim_run(s, 900), check_loop_reads(s, #request))

static void log_in_cold(sim *s, sim_client *c, const char *step)
{
    evict(s);
    sim_hello(c, "edge1");
    WITHIN(s, 2000, sim_live(c));
    sim_run(s, 900);
    check_loop_reads(s, step);
}

static void on_each_shape(void (*check)(world w))
{
    static const unsigned shapes[][2] = { { 1, 1 }, { 1, 3 }, { 3, 3 } };
    for (size_t i = 0; i < sizeof shapes / sizeof *shapes; i++) {
        world w = world_new(shapes[i][0], shapes[i][1]);
        check(w);
        world_end(w);
    }
}

static const char *chat_with_messages(world w, unsigned n)
{
    const char *chat = sim_chat(done(w.s, sim_create(w.ann, "a group", "bob cyd", false)));
    for (unsigned i = 0; i < n; i++) {
        done(w.s, sim_post(i % 2 == 0 ? w.ann : w.bob, chat, i == 3 ? "a quokka" : "some words"));
    }
    return chat;
}

/* ---- which reads leave the loop ---- */

static void check_visit(world w)
{
    const char *direct = sim_chat(done(w.s, sim_send(w.bob, "ann", "hi")));
    const char *group = chat_with_messages(w, 70);
    done(w.s, sim_change_message(w.bob, SIM_REACT, group, 60, "+1"));
    done(w.s, sim_change_message(w.ann, SIM_EDIT, group, 2, "other words"));
    COLD(w.s, sim_chats(w.ann, 0));
    COLD(w.s, sim_heads(w.ann, group));
    COLD(w.s, sim_history(w.ann, group, 0, 0, false, 0));
    COLD(w.s, sim_history(w.ann, group, 0, 10, false, 20));
    COLD(w.s, sim_members(w.ann, group));
    COLD(w.s, sim_send(w.ann, "bob", "to an old chat"));
    COLD(w.s, sim_send(w.ann, "cyd", "to a new chat"));
    COLD(w.s, sim_create(w.ann, "a new group", "", false));
    COLD(w.s, sim_post(w.cyd, group, "to a group"));
    COLD(w.s, sim_mention(w.cyd, group, "bob", "look"));
    COLD(w.s, sim_change_message(w.cyd, SIM_REACT, group, 60, "+1"));
    COLD(w.s, sim_change_message(w.ann, SIM_EDIT, group, 4, "new words"));
    COLD(w.s, sim_read(w.ann, direct, 2));
    COLD(w.s, sim_read(w.bob, group, 40));
    COLD(w.s, sim_who(w.ann, group, 4));
    COLD(w.s, sim_chat_mute(w.ann, group, UINT64_C(4000000000000)));
    COLD(w.s, sim_read_all(w.cyd));
}

TEST(a_visit_makes_no_loop_wait_for_the_disk)
{
    on_each_shape(check_visit);
}

static sim_op *ask_about_metadata(sim_client *c, bool creates)
{
    Client__ChatCreate create = CLIENT__CHAT_CREATE__INIT;
    Client__Chats chats = CLIENT__CHATS__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    create.metadata = chats.metadata = "{\"open\":true}";
    create.name = create.client_msg_id = "ticket";
    if (creates) {
        request.body_case = CLIENT__REQUEST__BODY_CHAT_CREATE;
        request.chat_create = &create;
    } else {
        request.body_case = CLIENT__REQUEST__BODY_CHATS;
        request.chats = &chats;
    }
    return sim_ask(c, &request, false);
}

static void check_many_chats(world w)
{
    const char *group = chat_with_messages(w, 4);
    done(w.s, ask_about_metadata(w.cyd, true));
    done(w.s, sim_send(w.ann, "cyd", "hi"));
    COLD(w.s, ask_about_metadata(w.cyd, false));
    COLD(w.s, sim_read_all(w.cyd)); /* builds the index of pending chats */
    done(w.s, sim_post(w.ann, group, "more"));
    done(w.s, sim_send(w.ann, "cyd", "more"));
    done(w.s, sim_send(w.bob, "cyd", "more"));
    COLD(w.s, sim_read_all(w.cyd));
    sim_bye(w.cyd);
    done(w.s, sim_post(w.ann, group, "while cyd is away"));
    log_in_cold(w.s, sim_client_new(w.s, "cyd", "tablet"), "a new device with one new message");
}

TEST(a_user_with_many_chats_makes_no_loop_wait_for_the_disk)
{
    const store_totals_limits limits = store_fsm_totals_limits;
    store_fsm_totals_limits.min_chats = store_fsm_totals_limits.open_chats = 1;
    on_each_shape(check_many_chats);
    store_fsm_totals_limits = limits;
}

static void miss_messages(world w, const char *group)
{
    sim_run(w.s, 500);
    sim_bye(w.cyd);
    for (unsigned i = 0; i < 20; i++) {
        done(w.s, sim_post(i % 2 == 0 ? w.ann : w.bob, group, "while cyd is away"));
    }
    done(w.s, sim_send(w.bob, "cyd", "and directly"));
}

static void check_logins(world w)
{
    const char *group = chat_with_messages(w, 4);
    miss_messages(w, group);
    log_in_cold(w.s, w.cyd, "a login that catches up and acknowledges");
    miss_messages(w, group);
    sim_client *tablet = sim_client_new(w.s, "cyd", "tablet");
    log_in_cold(w.s, tablet, "a login that resyncs");
    assert_int_equal(tablet->resyncs, 1);
}

TEST(logins_acks_and_receipts_make_no_loop_wait_for_the_disk)
{
    on_each_shape(check_logins);
}

static sim_op *search(sim_client *c, const char *chat, const char *query)
{
    Client__Search ask = CLIENT__SEARCH__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    ask.chat = (char *)(uintptr_t)chat;
    ask.query = (char *)(uintptr_t)query;
    request.body_case = CLIENT__REQUEST__BODY_SEARCH;
    request.search = &ask;
    return sim_ask(c, &request, false);
}

TEST(a_search_makes_no_loop_wait_for_the_disk)
{
    world w = world_new(1, 1);
    const char *group = chat_with_messages(w, 600);
    COLD(w.s, search(w.cyd, group, "quokka"));
    assert_true(scenario_store_metric(w.s, "store1", "parley_store_search_blocks_skipped_total") >= 3);
    COLD(w.s, search(w.cyd, group, "words"));
    scenario_end(&w.s);
}

static void ask_about_file(sim *s, const char *chat, const sim_op *sent, const char *step)
{
    sim_node *edge = sim_node_find(s, "edge1");
    edge_media_use use = { .id = "6b2c36af9098423e2de53e654019f91f", .sender = { "default/ann" } };
    assert_int_equal(mesh_qid_make("default", chat, &use.chat), MESH_OK);
    snprintf(use.client_msg_id, sizeof use.client_msg_id, "%s", sent->request->send->client_msg_id);
    evict(s);
    const unsigned long long reads = scenario_store_metric(s, "store1", "parley_store_reads_total");
    assert_int_not_equal(edge_handle_media_use(edge->edge, &use, edge->out), 0);
    sim_node_wake(edge, s->now);
    sim_run(s, 900);
    assert_true(scenario_store_metric(s, "store1", "parley_store_reads_total") > reads);
    check_loop_reads(s, step);
}

TEST(the_scan_of_attachments_makes_no_loop_wait_for_the_disk)
{
    sim_bucket *bucket = sim_bucket_new(5);
    world w = { .s = sim_new((sim_conf){ .edges = 1, .routers = 1, .seed = 5, .bucket = bucket }) };
    w.ann = connect_user(w.s, "ann");
    w.bob = connect_user(w.s, "bob");
    w.cyd = connect_user(w.s, "cyd");
    const char *group = chat_with_messages(w, 4);
    const sim_op *old = done(w.s, sim_post(w.ann, group, "a photo"));
    done(w.s, sim_post(w.bob, group, "nice"));
    sim_run(w.s, SETTLE_MS);
    sim_cold_offload_all(w.s);
    const sim_op *recent = done(w.s, sim_post(w.ann, group, "another photo"));
    sim_disk_speed_at(w.s, NULL, slow);
    ask_about_file(w.s, group, recent, "a local message");
    ask_about_file(w.s, group, old, "a cold message");
    world_end(w);
    sim_bucket_destroy(&bucket);
}

static sim_op *thread_history(sim_client *c, const char *chat, uint64_t thread)
{
    Client__History ask = CLIENT__HISTORY__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    ask.chat = (char *)(uintptr_t)chat;
    ask.thread = thread;
    request.body_case = CLIENT__REQUEST__BODY_HISTORY;
    request.history = &ask;
    return sim_ask(c, &request, false);
}

static void check_threads(world w)
{
    const char *group = chat_with_messages(w, 6);
    COLD(w.s, sim_thread_reply(w.bob, group, 2, "cyd", "the first reply"));
    done(w.s, sim_post(w.ann, group, "in between"));
    COLD(w.s, sim_thread_reply(w.cyd, group, 8, "", "a reply to the reply"));
    COLD(w.s, thread_history(w.ann, group, 2));
    COLD(w.s, sim_threads(w.ann));
    COLD(w.s, sim_chat_threads(w.ann, group, 0));
    COLD(w.s, sim_thread_read(w.ann, group, 2, 10));
    COLD(w.s, sim_thread_follow(w.bob, group, 2, true));
}

TEST(threads_make_no_loop_wait_for_the_disk)
{
    on_each_shape(check_threads);
}

static void check_channel(world w)
{
    const char *channel = sim_chat(done(w.s, sim_create_channel(w.ann, "news")));
    done(w.s, sim_add(w.ann, channel, "bob cyd"));
    const uint64_t first = sim_sent(done(w.s, sim_post(w.ann, channel, "the first post")))->seq;
    done(w.s, sim_read(w.cyd, channel, first));
    sim_run(w.s, 10000);
    COLD(w.s, sim_history(w.bob, channel, 0, 0, false, 0));
    COLD(w.s, sim_read(w.bob, channel, first));
    COLD(w.s, sim_members(w.ann, channel));
    COLD(w.s, sim_chats(w.bob, 0));
    const unsigned long long notices = scenario_store_metric(w.s, "store1", "parley_store_channel_notices_total");
    COLD(w.s, sim_post(w.ann, channel, "the second post"));
    assert_true(sim_stores(w.s) > 3 ||
                scenario_store_metric(w.s, "store1", "parley_store_channel_notices_total") == notices + 2);
}

TEST(channels_make_no_loop_wait_for_the_disk)
{
    on_each_shape(check_channel);
}

static sim_op *ask_json(sim_client *c, const char *format, ...) __attribute__((format(printf, 2, 3)));

static sim_op *ask_json(sim_client *c, const char *format, ...)
{
    char line[400];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(line, sizeof line, format, args);
    va_end(args);
    ProtobufCMessage *request;
    uint64_t id;
    edge_json_error error;
    assert_int_equal(
        edge_json_parse(mesh_table_str(line), &client__request__descriptor, c->arena, &request, &id, NULL, &error),
        MESH_OK);
    return sim_ask(c, (Client__Request *)request, false);
}

TEST(the_lists_of_users_and_moderators_make_no_loop_wait_for_the_disk)
{
    world w = world_new(1, 1);
    const char *group = chat_with_messages(w, 4);
    const char *invite = done(w.s, sim_invite(w.ann, group, 0))->answer->invite->invite;
    done(w.s, sim_ban(w.ann, group, "eve", false));
    done(w.s, sim_block(w.ann, "eve", true));
    done(w.s, sim_contact(w.ann, "bob", true));
    sim_client *dan = connect_user(w.s, "dan");
    COLD(w.s, ask_json(w.ann, "{\"type\":\"blocks\"}"));
    COLD(w.s, ask_json(w.ann, "{\"type\":\"contacts\"}"));
    COLD(w.s, ask_json(w.ann, "{\"type\":\"pushes\"}"));
    COLD(w.s, ask_json(w.ann, "{\"type\":\"chat.invites\",\"chat\":\"%s\"}", group));
    COLD(w.s, ask_json(w.ann, "{\"type\":\"chat.bans\",\"chat\":\"%s\"}", group));
    COLD(w.s, ask_json(w.bob, "{\"type\":\"chat.peek\",\"chat\":\"%s\"}", group));
    COLD(w.s, ask_json(dan, "{\"type\":\"chat.peek\",\"invite\":\"%s\"}", invite));
    world_end(w);
}

TEST(reading_keys_makes_no_loop_wait_for_the_disk)
{
    world w = world_new(1, 1);
    done(w.s, ask_json(w.ann, "{\"type\":\"keys.set\",\"identity\":\"i\",\"put\":[{\"id\":\"D\",\"keys\":\"k\"}]}"));
    done(w.s, ask_json(w.ann, "{\"type\":\"keys.backup\",\"keys\":[{\"session\":\"s\",\"data\":\"d\"}]}"));
    COLD(w.s, ask_json(w.ann, "{\"type\":\"keys.query\"}"));
    COLD(w.s, ask_json(w.ann, "{\"type\":\"keys.sync\",\"device\":\"D\"}"));
    COLD(w.s, ask_json(w.ann, "{\"type\":\"keys.restore\",\"sessions\":[\"s\"]}"));
    COLD(w.s, ask_json(w.ann, "{\"type\":\"keys.restore\",\"list\":true}"));
    world_end(w);
}

/* Like COLD, for a message that no simulated client can cause. The router sends it, and ignores the response. */
static void send_cold(sim *s, Mesh__Msg *msg, const char *key)
{
    sim_node *router = sim_node_find(s, "router1");
    evict(s);
    edge_pending_stamp(sim_node_find(s, "edge1")->edge, msg, key);
    msg->corr = UINT64_MAX;
    msg->term = scenario_store_metric(s, "store1", "parley_store_term");
    mesh_out_put(router->out, sim_node_find(s, "store1")->self, msg);
    sim_node_wake(router, s->now);
    WITHIN(s, 100, scenario_store_metric(s, "store1", "parley_store_held_requests") == 1);
    sim_run(s, 900);
    check_loop_reads(s, mesh_msg_kind_name(msg));
}

/* Returns the number of a table's rows that the predictor asks for, over all its rounds. */
static unsigned predicted_rows(store_fsm *fsm, store_predictor *predict, const Mesh__Msg *msg, uint8_t table)
{
    unsigned rows = 0;
    store_warm_set *warm = store_warm_set_new(fsm->hash_key, 1u << 27);
    const uint32_t mark = store_warm_set_mark(warm);
    for (bool is_incomplete = true; is_incomplete;) {
        store_kv_jobs jobs = STAILQ_HEAD_INITIALIZER(jobs);
        store_prediction p = { .fsm = fsm, .arena = fsm->arena, .warm = warm, .mark = mark, .jobs = &jobs };
        predict(&p, msg);
        is_incomplete = p.is_incomplete;
        while (!STAILQ_EMPTY(&jobs)) {
            store_kv_job *job = STAILQ_FIRST(&jobs);
            STAILQ_REMOVE_HEAD(&jobs, link);
            store_kv_probe probe;
            for (size_t at = 0; store_kv_job_next(job, &at, &probe);) {
                if (probe.key.data[0] == table) {
                    rows += probe.kind == STORE_KV_GET ? 1 : probe.rows;
                }
            }
            store_warm_set_add(warm, job);
            store_kv_job_destroy(&job);
        }
    }
    store_warm_set_destroy(&warm);
    return rows;
}

TEST(a_returning_device_warms_only_the_changed_state_rows)
{
    static char ann[] = "default/ann";
    static const unsigned changes_and_rows[][2] = { { 0, 0 }, { 1, 1 }, { 18, STORE_PREDICTION_ROWS } };
    world w = world_new(1, 1);
    store_fsm *fsm = sim_store_at(w.s, "store1")->fsm;
    done(w.s, sim_chat_mute(w.ann, chat_with_messages(w, 0), UINT64_C(4000000000000)));
    for (size_t i = 0; i < sizeof changes_and_rows / sizeof *changes_and_rows; i++) {
        Mesh__StateRead ask = MESH__STATE_READ__INIT;
        MESH_MSG(msg, STATE_READ, state_read, &ask);
        sim_run(w.s, 2000);
        ask.user = ann;
        ask.era = fsm->era;
        ask.after = store_users_cached(fsm->users, ann)->state_head;
        for (unsigned n = 0; n < changes_and_rows[i][0]; n++) {
            done(w.s, sim_chat_mute(w.ann, chat_with_messages(w, 0), UINT64_C(4000000000000)));
        }
        send_cold(w.s, &msg, ann);
        sim_disk_evict_at(w.s, NULL);
        assert_int_equal(predicted_rows(fsm, store_predict_read_state, &msg, STORE_TABLE_STATE),
                         changes_and_rows[i][1]);
        send_cold(w.s, &msg, ann);
    }
    world_end(w);
}

TEST(a_send_to_a_cached_chat_warms_its_id_only_if_that_is_old)
{
    static char ann[] = "default/ann";
    char chat[MESH_QID_MAX + 1], id[MESH_ULID_SIZE];
    world w = world_new(1, 1);
    store_fsm *fsm = sim_store_at(w.s, "store1")->fsm;
    snprintf(chat, sizeof chat, "default/%s", chat_with_messages(w, 1));
    Mesh__Send send = MESH__SEND__INIT;
    MESH_MSG(msg, SEND, send, &send);
    send.user = ann;
    msg.key = send.chat = chat;
    send.client_msg_id = id;
    for (uint64_t minutes = 0; minutes <= 1; minutes++) {
        mesh_ulid_format(fsm->stamp - minutes * 60000, 0, 1, id);
        assert_int_equal(predicted_rows(fsm, store_predict_chat_send, &msg, STORE_TABLE_DEDUPE), minutes);
    }
    world_end(w);
}

TEST(accounts_and_presence_make_no_loop_wait_for_the_disk)
{
    static char ann[] = "default/ann";
    world w = world_new(1, 1);
    Mesh__LastSeen seen = MESH__LAST_SEEN__INIT;
    seen.user = ann;
    seen.ms = UINT64_MAX;
    MESH_MSG(last_seen, LAST_SEEN, last_seen, &seen);
    send_cold(w.s, &last_seen, ann);

    Mesh__AccountAsk account = MESH__ACCOUNT_ASK__INIT;
    account.user = ann;
    MESH_MSG(account_ask, ACCOUNT_ASK, account_ask, &account);
    send_cold(w.s, &account_ask, ann);

    Mesh__DevicesRead devices = MESH__DEVICES_READ__INIT;
    devices.user = ann;
    MESH_MSG(devices_read, DEVICES_READ, devices_read, &devices);
    send_cold(w.s, &devices_read, ann);

    Mesh__CardAsk card = MESH__CARD_ASK__INIT;
    card.user = ann;
    card.known = card.large = true;
    MESH_MSG(card_ask, CARD_ASK, card_ask, &card);
    send_cold(w.s, &card_ask, ann);

    Mesh__Token token = MESH__TOKEN__INIT;
    Mesh__Blocks check = MESH__BLOCKS__INIT;
    check.user = ann;
    check.token = &token;
    check.check_registered = true;
    MESH_MSG(token_check, BLOCKS, blocks, &check);
    send_cold(w.s, &token_check, ann);

    Mesh__PersonNow person = MESH__PERSON_NOW__INIT, *people = &person;
    Mesh__PresenceQuery query = MESH__PRESENCE_QUERY__INIT;
    person.user = ann;
    query.users = &people;
    query.n_users = 1;
    MESH_MSG(presence, PRESENCE_QUERY, presence_query, &query);
    send_cold(w.s, &presence, ann);
    world_end(w);
}

TEST(push_previews_and_a_tenants_lists_make_no_loop_wait_for_the_disk)
{
    static char ann[] = "default/ann";
    world w = world_new(1, 1);
    mesh_qid chat;
    assert_int_equal(mesh_qid_make("default", chat_with_messages(w, 4), &chat), MESH_OK);
    Mesh__PushLookup lookup = MESH__PUSH_LOOKUP__INIT;
    lookup.user = ann;
    lookup.chat = chat.s;
    lookup.seq = 3;
    MESH_MSG(preview, PUSH_LOOKUP, push_lookup, &lookup);
    send_cold(w.s, &preview, chat.s);

    Mesh__DirectoryScan directory = MESH__DIRECTORY_SCAN__INIT;
    directory.tenant = (char *)"default/";
    directory.target = MESH__SCAN_TARGET__SCAN_CHATS;
    directory.limit = 10;
    MESH_MSG(chats, DIRECTORY_SCAN, directory_scan, &directory);
    send_cold(w.s, &chats, ann);

    Mesh__TenantScan scan = MESH__TENANT_SCAN__INIT;
    MESH_MSG(bans, TENANT_SCAN, tenant_scan, &scan);
    send_cold(w.s, &bans, ann);
    world_end(w);
}

TEST(finding_a_message_and_its_recipients_makes_no_loop_wait_for_the_disk)
{
    world w = world_new(1, 1);
    mesh_qid chat;
    assert_int_equal(mesh_qid_make("default", chat_with_messages(w, 4), &chat), MESH_OK);
    Mesh__DeliveryQuery query = MESH__DELIVERY_QUERY__INIT;
    query.step = MESH__DELIVERY_STEP__DELIVERY_CHATS;
    query.user = (char *)"default/ann";
    query.limit = 10;
    MESH_MSG(msg, DELIVERY_QUERY, delivery_query, &query);
    send_cold(w.s, &msg, query.user);
    query.chat = chat.s;
    query.seq = 2;
    query.step = MESH__DELIVERY_STEP__DELIVERY_ENTRIES;
    send_cold(w.s, &msg, chat.s);
    query.step = MESH__DELIVERY_STEP__DELIVERY_RECIPIENTS;
    send_cold(w.s, &msg, chat.s);
    world_end(w);
}

TEST(without_threads_the_loop_reads_the_disk)
{
    world w = world_new(1, 1);
    done(w.s, sim_send(w.bob, "ann", "hi"));
    sim_disk_speed_at(w.s, NULL, (sim_disk_speed){ .read_us = READ_US, .without_threads = true });
    evict(w.s);
    done(w.s, sim_chats(w.ann, 0));
    assert_non_null(strchr(sim_loop_reads_at(w.s, "store1"), 'm'));
    scenario_end(&w.s);
}

/* ---- isolation and order ---- */

TEST(a_request_that_waits_for_the_disk_delays_no_other_user)
{
    world w = world_new(1, 3);
    const char *group = chat_with_messages(w, 4);
    evict(w.s);
    done(w.s, sim_send(w.ann, "bob", "loads their chat"));
    sim_run(w.s, 500);
    sim_disk_speed_at(w.s, NULL, (sim_disk_speed){ .read_us = 200000 });
    sim_op *history = sim_history(w.cyd, group, 0, 0, false, 0);
    sim_run(w.s, 10);
    sim_op *send = done(w.s, sim_send(w.ann, "bob", "needs no disk"));
    assert_in_range(send->answered - send->asked, 0, 20);
    assert_int_equal(history->state, OP_WAITING);
    done(w.s, history);
    sim_disk_speed_at(w.s, NULL, (sim_disk_speed){ 0 });
    scenario_end(&w.s);
}

#define PEERS 6

static void peer_name(char name[16], unsigned i)
{
    snprintf(name, 16, "peer%u", i % PEERS);
}

/* The first send needs the disk, the next one does not, and so on. A message's ID shows its place in the log. */
TEST(a_users_requests_keep_their_order_when_warming_finishes_out_of_order)
{
    world w = world_new(1, 3);
    char peer[16];
    sim_disk_speed_at(w.s, NULL, (sim_disk_speed){ .read_us = READ_US, .late_us = 100000 });
    for (unsigned round = 0; round < 20; round++) {
        sim_op *sends[2 * PEERS];
        evict(w.s);
        done(w.s, sim_send(w.ann, "bob", "loads their chat"));
        for (unsigned i = 0; i < 2 * PEERS; i++) {
            peer_name(peer, i / 2);
            sends[i] = sim_send(w.ann, i % 2 == 0 ? peer : "bob", "in order");
        }
        for (unsigned i = 0; i < 2 * PEERS; i++) {
            assert_int_equal(done(w.s, sends[i])->tries, 1);
            assert_true(i == 0 || sim_sent(sends[i - 1])->message_id < sim_sent(sends[i])->message_id);
        }
    }
    scenario_end(&w.s);
}

/* Sends to a cold chat without waiting, and calls `disturb` while the leader holds those sends. */
static void check_held_sends(void (*disturb)(sim *s, const char *leader, const char *chat))
{
    world w = world_new(2, 3);
    sim_op *sends[8];
    char leader[32], chat[100];
    const char *group = chat_with_messages(w, 2);
    snprintf(chat, sizeof chat, "default/%s", group);
    scenario_leader(w.s, sim_shard(w.s, chat), leader);
    evict(w.s);
    sim_disk_speed_at(w.s, leader, (sim_disk_speed){ .read_us = 300000 });
    for (size_t i = 0; i < 8; i++) {
        sends[i] = sim_post(w.ann, group, "held");
    }
    WITHIN(w.s, 100, scenario_store_metric(w.s, leader, "parley_store_held_requests") == 8);
    disturb(w.s, leader, chat);
    for (size_t i = 0; i < 8; i++) {
        WITHIN(w.s, 20000, sends[i]->state == OP_DONE);
        assert_int_equal(sim_sent(sends[i])->seq, 4 + i);
    }
    sim_disk_speed_at(w.s, NULL, (sim_disk_speed){ 0 });
    scenario_end(&w.s);
}

static void kill_leader(sim *s, const char *leader, const char *chat)
{
    (void)chat;
    sim_kill(s, leader);
}

static void hand_over(sim *s, const char *leader, const char *chat)
{
    (void)chat;
    store_core_leave(sim_store_at(s, leader));
    sim_run(s, 1000);
    sim_kill(s, leader);
}

static void move_chat(sim *s, const char *leader, const char *chat)
{
    sim_disk_speed_at(s, leader, slow); /* the jobs that have started remain slow */
    assert_true(sim_move_slot(s, sim_slot(s, chat), 1 - sim_shard(s, chat)));
}

TEST(held_sends_survive_a_failover_in_order)
{
    check_held_sends(kill_leader);
    check_held_sends(hand_over);
}

TEST(held_sends_follow_their_slot_in_order)
{
    check_held_sends(move_chat);
}

TEST(a_follower_that_waits_for_the_disk_still_acknowledges_entries)
{
    world w = world_new(1, 3);
    char leader[32];
    scenario_leader(w.s, 0, leader);
    const char *follower = strcmp(leader, "store1") == 0 ? "store2" : "store1";
    done(w.s, sim_send(w.ann, "bob", "hi"));
    evict(w.s);
    sim_disk_speed_at(w.s, NULL, (sim_disk_speed){ .read_us = 1000000 });
    sim_disk_speed_at(w.s, leader, slow);
    const unsigned long long stored = scenario_store_metric(w.s, follower, "parley_store_messages_total");
    for (unsigned i = 0; i < 10; i++) {
        sim_op *send = done(w.s, sim_send(w.ann, "bob", "again"));
        assert_in_range(send->answered - send->asked, 0, 50);
    }
    assert_int_equal(scenario_store_metric(w.s, follower, "parley_store_messages_total"), stored);
    sim_disk_speed_at(w.s, NULL, slow);
    WITHIN(w.s, 10000, scenario_store_metric(w.s, follower, "parley_store_messages_total") == stored + 10);
    scenario_end(&w.s);
}

TEST(the_scans_of_a_new_leader_yield_to_requests)
{
    world w = world_new(1, 1);
    mesh_ms slowest = 0;
    for (unsigned i = 0; i < 150; i++) {
        char peer[16];
        snprintf(peer, sizeof peer, "peer%u", i);
        done(w.s, sim_send(w.cyd, peer, "one more chat to scan"));
    }
    sim_run(w.s, 2000);
    sim_kill(w.s, "store1");
    sim_disk_speed_at(w.s, NULL, (sim_disk_speed){ .read_us = 5000 });
    sim_start(w.s, "store1");
    sim_disk_evict_at(w.s, NULL);
    scenario_acked(w.s, sim_send(w.ann, "bob", "loads their chat"), 10000);
    unsigned sends = 0;
    for (; scenario_store_metric(w.s, "store1", "parley_store_search_index_backlog") > 0; sends++) {
        sim_op *send = done(w.s, sim_send(w.ann, "bob", "during the scan"));
        slowest = mesh_later(slowest, send->answered - send->asked);
        sim_run(w.s, 50);
    }
    assert_in_range(sends, 20, 1000);
    assert_in_range(slowest, 0, 50); /* a whole step would take 640 ms */
    world_end(w);
}
