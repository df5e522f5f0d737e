/* Tests how the edge sends per-user state to sessions, and the requests that change it. */
#include "tests/fixtures/edge/edge.h"

#include "edge/session/core_state.h"

#define FEATURES "\"features\":[\"state\"]"

typedef struct change { /* a change of alice's state for one chat */
    uint64_t seq;
    const char *chat;
    uint64_t read_seq;
} change;

/* Converts `changes` to state items, allocated in the fixture's arena. */
static Mesh__StateItem **items(world *w, const change *changes, size_t n)
{
    Mesh__StateItem **list = mesh_arena_alloc(w->arena, n * sizeof *list + 1);
    for (size_t i = 0; i < n; i++) {
        list[i] = mesh_arena_alloc(w->arena, sizeof **list);
        mesh__state_item__init(list[i]);
        list[i]->state_seq = changes[i].seq;
        list[i]->chat = mesh_arena_alloc(w->arena, sizeof *list[i]->chat);
        mesh__chat_state__init(list[i]->chat);
        list[i]->chat->chat = (char *)(uintptr_t)changes[i].chat;
        list[i]->chat->read_seq = changes[i].read_seq;
    }
    return list;
}

static void send_update(world *w, edge_session_id id, uint64_t before, change one)
{
    Mesh__StateNews n = MESH__STATE_NEWS__INIT;
    n.user = (char *)(uintptr_t) "default/alice";
    n.era = ERA;
    n.before = before;
    n.head = one.seq;
    n.items = items(w, &one, 1);
    n.n_items = 1;
    n.sessions = &id;
    n.n_sessions = 1;
    MESH_MSG(msg, STATE_NEWS, state_news, &n);
    feed_mesh(w, ROUTER1, &msg);
}

static void page(world *w, uint64_t corr, const change *changes, size_t n, uint64_t head, bool has_more)
{
    Mesh__StatePage p = MESH__STATE_PAGE__INIT;
    p.era = ERA;
    p.head = head;
    p.items = items(w, changes, n);
    p.n_items = n;
    p.has_more = has_more;
    MESH_MSG(msg, STATE_PAGE, state_page, &p);
    answer(w, ROUTER1, corr, &msg);
}

/* Asserts that the edge sent exactly one mesh message: a request for the state changes since `after`. Returns its
 * correlation ID. */
static uint64_t reads_after(world *w, uint64_t after)
{
    const Mesh__Msg *msg = edge_only(w, ROUTER1, MESH__MSG__BODY_STATE_READ);
    assert_string_equal(msg->state_read->user, "default/alice");
    assert_true(msg->state_read->era == ERA);
    assert_int_equal(msg->state_read->after, after);
    return msg->corr;
}

static void state_heads(world *w, edge_session_id id, uint64_t head, bool unsure)
{
    Mesh__Target target = MESH__TARGET__INIT;
    Mesh__Target *list[] = { &target };
    target.session = id;
    target.inbox_seq = 10;
    target.state_head = head;
    target.state_unsure = unsure;
    Mesh__SessionHeads h = MESH__SESSION_HEADS__INIT;
    h.n_heads = 1;
    h.heads = list;
    MESH_MSG(msg, SESSION_HEADS, session_heads, &h);
    feed_mesh(w, ROUTER1, &msg);
}

/* Logs in alice. Her cursor in the state feed is at state_seq, and the store's latest state change is `head`. */
static edge_session_id login_with_state(world *w, uint64_t state_seq, uint64_t head)
{
    edge_session_id id = open_socket(w, EDGE_JSON, w->token);
    send_json(w, id,
              "{\"type\":\"hello\",\"id\":1,\"device\":\"phone\"," FEATURES ",\"cursor\":{\"era\":\"" ERA_TEXT
              "\",\"inbox_seq\":10,\"state_seq\":%llu}}",
              (unsigned long long)state_seq);
    attached(w, ROUTER1, (attached_as){ .head = 10, .after = 10, .state_head = head });
    return id;
}

static const char *state_text(uint64_t state_seq, const char *rest)
{
    static char line[512];
    snprintf(line, sizeof line, "{\"type\":\"state\",\"era\":\"" ERA_TEXT "\",\"state_seq\":%llu%s}\n",
             (unsigned long long)state_seq, rest);
    return line;
}

EDGE_TEST(update_without_a_gap_is_forwarded)
{
    world *w = *state;
    edge_session_id id = login_with_state(w, 4, 4);
    read_output(w, id);
    assert_mesh_idle(w);
    send_update(w, id, 4, (change){ 6, "default/room", 9 });
    assert_string_equal(read_output(w, id), state_text(6, ",\"chats\":[{\"chat\":\"room\",\"read_seq\":9}]"));
    send_update(w, id, 4, (change){ 6, "default/room", 9 });
    assert_string_equal(read_output(w, id), "");
    assert_mesh_idle(w);
    assert_int_equal(edge_metric(w, "parley_edge_state_old_total"), 1);
}

/* Logs in alice, who has blocked a user. Her device lacks the inbox entry 11 and the state changes 5 and 6. */
static edge_session_id return_with_blocks(world *w)
{
    edge_session_id id = open_socket(w, EDGE_JSON, w->token);
    send_json(w, id,
              "{\"type\":\"hello\",\"id\":1,\"device\":\"phone\"," FEATURES ",\"cursor\":{\"era\":\"" ERA_TEXT
              "\",\"inbox_seq\":10,\"state_seq\":4}}");
    attached(w, ROUTER1, (attached_as){ .head = 11, .after = 10, .state_head = 6, .has_blocks = true });
    read_output(w, id);
    return id;
}

EDGE_TEST(entries_wait_for_the_missed_state_of_a_user_with_blocks)
{
    world *w = *state;
    edge_session_id id = return_with_blocks(w);
    uint64_t corr = reads_after(w, 4);
    live(w, ROUTER1, &id, 1, 11, "insult");
    page(w, corr, (change[]){ { 5, "default/a", 1 } }, 1, 6, true);
    corr = reads_after(w, 5);
    live(w, ROUTER1, &id, 1, 11, "insult");
    page(w, corr, (change[]){ { 6, "default/b", 2 } }, 1, 6, false);
    assert_null(strstr(read_output(w, id), "insult"));
    edge_turn(w);
    assert_int_equal(edge_only(w, ROUTER1, MESH__MSG__BODY_ATTACH)->attach->after, 10);
    advance_clock(w, 2000);
    attached(w, ROUTER1, (attached_as){ .head = 11, .after = 10, .state_head = 6, .has_blocks = true });
    live(w, ROUTER1, &id, 1, 11, "insult");
    assert_non_null(strstr(read_output(w, id), "insult"));
}

EDGE_TEST(entries_stop_waiting_if_the_store_lacks_the_state)
{
    world *w = *state;
    edge_session_id id = return_with_blocks(w);
    page(w, reads_after(w, 4), NULL, 0, 4, false);
    live(w, ROUTER1, &id, 1, 11, "greeting");
    assert_non_null(strstr(read_output(w, id), "greeting"));
}

EDGE_TEST(entries_are_requested_at_once_if_the_state_read_fails)
{
    world *w = *state;
    edge_session_id id = return_with_blocks(w);
    uint64_t corr = reads_after(w, 4);
    live(w, ROUTER1, &id, 1, 11, "greeting");
    fault(w, ROUTER1, corr, FAULT_BUSY);
    edge_turn(w);
    assert_int_equal(edge_only(w, ROUTER1, MESH__MSG__BODY_ATTACH)->attach->after, 10);
}

EDGE_TEST(entries_do_not_wait_without_the_feature_state)
{
    world *w = *state;
    edge_session_id id = open_socket(w, EDGE_JSON, w->token);
    send_json(w, id,
              "{\"type\":\"hello\",\"id\":1,\"device\":\"phone\",\"cursor\":{\"era\":\"" ERA_TEXT
              "\",\"inbox_seq\":10}}");
    attached(w, ROUTER1, (attached_as){ .head = 11, .after = 10, .state_head = 6, .has_blocks = true });
    live(w, ROUTER1, &id, 1, 11, "greeting");
    assert_non_null(strstr(read_output(w, id), "greeting"));
}

EDGE_TEST(gap_is_filled_by_reading_pages)
{
    world *w = *state;
    edge_session_id id = login_with_state(w, 4, 4);
    read_output(w, id);
    send_update(w, id, 5, (change){ 6, "default/room", 9 });
    uint64_t corr = reads_after(w, 4);
    send_update(w, id, 6, (change){ 7, "default/room", 10 });
    assert_mesh_idle(w); /* one page at a time */
    assert_string_equal(read_output(w, id), "");
    page(w, corr, (change[]){ { 5, "default/a", 1 }, { 6, "default/b", 2 } }, 2, 7, true);
    assert_string_equal(
        read_output(w, id),
        state_text(6,
                   ",\"chats\":[{\"chat\":\"a\",\"read_seq\":1},{\"chat\":\"b\",\"read_seq\":2}],\"has_more\":true"));
    corr = reads_after(w, 6);
    page(w, corr, (change[]){ { 7, "default/room", 10 } }, 1, 7, false);
    assert_string_equal(read_output(w, id), state_text(7, ",\"chats\":[{\"chat\":\"room\",\"read_seq\":10}]"));
    assert_mesh_idle(w);
}

EDGE_TEST(login_reads_the_missing_state)
{
    world *w = *state;
    edge_session_id id = login_with_state(w, 4, 5);
    assert_non_null(strstr(read_output(w, id),
                           "\"features\":[\"state\",\"edits\",\"requests\",\"channels\",\"events\",\"streams\","
                           "\"previews\",\"backlog\",\"deflate\",\"pipelining\",\"push_secret\",\"threads\","
                           "\"search_filters\",\"active_threads\",\"unread_seq\",\"polls\",\"browse\",\"clear\","
                           "\"remove_reactions\",\"forget\",\"devices\",\"ban_id\"]"));
    page(w, reads_after(w, 4), (change[]){ { 5, "default/a", 1 } }, 1, 5, false);
    assert_string_equal(read_output(w, id), state_text(5, ",\"chats\":[{\"chat\":\"a\",\"read_seq\":1}]"));
    assert_mesh_idle(w);
}

/* A state cursor beyond the store's head is invalid, so the client receives the whole state again. */
EDGE_TEST(cursor_beyond_the_head_restarts_from_zero)
{
    world *w = *state;
    login_with_state(w, 9, 5);
    reads_after(w, 0);
}

/* A resync makes the client discard its state. The edge must therefore drop the response to a state read that it sent
 * before the resync, and read from the start. */
EDGE_TEST(resync_resends_the_whole_state)
{
    world *w = *state;
    edge_session_id id = login_with_state(w, 4, 5);
    uint64_t corr = reads_after(w, 4);
    live(w, ROUTER1, &id, 1, 12, "too early");
    edge_turn(w);
    attached(w, ROUTER1, (attached_as){ .head = 20, .resync = true, .state_head = 5 });
    assert_non_null(strstr(read_output(w, id), "\"type\":\"resync\""));
    assert_mesh_idle(w);
    page(w, corr, (change[]){ { 5, "default/a", 1 } }, 1, 5, false);
    assert_string_equal(read_output(w, id), "");
    page(w, reads_after(w, 0), (change[]){ { 2, "default/b", 1 }, { 5, "default/a", 1 } }, 2, 5, false);
    assert_string_equal(read_output(w, id),
                        state_text(5, ",\"chats\":[{\"chat\":\"b\",\"read_seq\":1},{\"chat\":\"a\",\"read_seq\":1}]"));
}

EDGE_TEST(session_heads_reveal_lost_updates)
{
    world *w = *state;
    edge_session_id id = login_with_state(w, 4, 4);
    state_heads(w, id, 4, false);
    assert_mesh_idle(w);
    state_heads(w, id, 5, false);
    uint64_t corr = reads_after(w, 4);
    fault(w, ROUTER1, corr, FAULT_UNAVAILABLE);
    assert_mesh_idle(w);
    read_output(w, id);
    /* the edge retries the failed read when the router next reports the latest state_seq */
    state_heads(w, id, 5, false);
    corr = reads_after(w, 4);
    advance_clock(w, 6000);
    assert_string_equal(read_output(w, id), ""); /* the retry times out too, but the client gets no error */
    edge_collect(w);
    state_heads(w, id, 5, false);
    page(w, reads_after(w, 4), (change[]){ { 5, "default/a", 1 } }, 1, 5, false);
    assert_non_null(strstr(read_output(w, id), "\"state_seq\":5"));
    state_heads(w, id, 5, true); /* the router reports that it may have missed an update */
    page(w, reads_after(w, 5), NULL, 0, 5, false);
    assert_string_equal(read_output(w, id), "");
    assert_mesh_idle(w);
}

/* While the send queue is full, the edge fetches no state changes from the store. As with inbox entries, it resumes
 * when the client has read half of the queue. */
EDGE_TEST(full_send_queue_delays_state)
{
    world *w = *state;
    edge_session_id id = login_with_state(w, 4, 4);
    read_output(w, id);
    char *body = mesh_alloc(100001);
    memset(body, 'x', 100000);
    for (uint64_t seq = 11; seq <= 21; seq++) {
        live(w, ROUTER1, &id, 1, seq, body);
    }
    free(body);
    send_update(w, id, 4, (change){ 5, "default/room", 9 });
    assert_mesh_idle(w);
    assert_null(strstr(read_output(w, id), "\"type\":\"state\""));
    page(w, reads_after(w, 4), (change[]){ { 5, "default/room", 9 } }, 1, 5, false);
    assert_non_null(strstr(read_output(w, id), "\"type\":\"state\""));
}

/* Checks the exact frames of a session that requests no features. */
EDGE_TEST(client_without_features_gets_no_state)
{
    world *w = *state;
    edge_session_id id = open_socket(w, EDGE_JSON, w->token);
    send_json(w, id,
              "{\"type\":\"hello\",\"id\":1,\"device\":\"phone\",\"cursor\":{\"era\":\"" ERA_TEXT
              "\",\"inbox_seq\":10,\"state_seq\":2}}");
    attached(w, ROUTER1, (attached_as){ .head = 10, .after = 10, .state_head = 7 });
    char want[1024];
    snprintf(want, sizeof want,
             "{\"type\":\"welcome\",\"id\":1,\"session\":\"%016llx\",\"user\":\"alice\","
             "\"server_time_ms\":1800000000000,\"heartbeat_ms\":30000,\"limits\":{\"frame_bytes\":1310720,"
             "\"text_code_points\":100000,\"group_members\":1000,\"page\":200,\"unacked\":256},\"node\":\"edge1\"}\n"
             "{\"type\":\"live\",\"inbox_seq\":10,\"era\":\"" ERA_TEXT "\"}\n",
             (unsigned long long)id);
    assert_string_equal(read_output(w, id), want);
    assert_mesh_idle(w);
    send_update(w, id, 7, (change){ 8, "default/room", 9 });
    state_heads(w, id, 9, true);
    assert_string_equal(read_output(w, id), "");
    assert_mesh_idle(w);
    live(w, ROUTER1, &id, 1, 11, "hi");
    message_text(want, 11, "hi");
    assert_string_equal(read_output(w, id), want);
}

EDGE_TEST(settings_and_blocks_are_sent_as_state)
{
    world *w = *state;
    edge_session_id id = login_with_state(w, 4, 7);
    read_output(w, id);
    Mesh__Settings settings = MESH__SETTINGS__INIT;
    settings.hide_read = true;
    Mesh__Person people[2] = { MESH__PERSON__INIT, MESH__PERSON__INIT };
    people[0].user = people[1].user = (char *)(uintptr_t) "default/bob";
    people[0].blocked = true;
    Mesh__StateItem all[3] = { MESH__STATE_ITEM__INIT, MESH__STATE_ITEM__INIT, MESH__STATE_ITEM__INIT };
    Mesh__StateItem *list[3] = { &all[0], &all[1], &all[2] };
    all[0].settings = &settings;
    all[1].person = &people[0];
    all[2].person = &people[1];
    Mesh__StatePage p = MESH__STATE_PAGE__INIT;
    p.era = ERA;
    p.head = 7;
    p.n_items = 3;
    p.items = list;
    for (unsigned i = 0; i < 3; i++) {
        all[i].state_seq = 5 + i;
    }
    MESH_MSG(msg, STATE_PAGE, state_page, &p);
    answer(w, ROUTER1, reads_after(w, 4), &msg);
    assert_string_equal(read_output(w, id), state_text(7, ",\"settings\":{\"hide_read\":true},\"blocked\":[\"bob\"],"
                                                          "\"unblocked\":[\"bob\"]"));
}

/* ---- requests ---- */

EDGE_TEST(each_change_goes_to_the_users_store)
{
    world *w = *state;
    edge_session_id id = login(w);
    static const struct {
        const char *frame;
        Mesh__StateOp op;
        const char *chat;
        uint64_t number;
        const char *text;
    } cases[] = {
        { "\"chat.mute\",\"chat\":\"a\",\"until_ms\":77", MESH__STATE_OP__STATE_MUTE, "default/a", 77, "" },
        { "\"chat.pin\",\"chat\":\"a\"", MESH__STATE_OP__STATE_PIN, "default/a", 1, "" },
        { "\"chat.pin\",\"chat\":\"a\",\"off\":true", MESH__STATE_OP__STATE_PIN, "default/a", 0, "" },
        { "\"chat.archive\",\"chat\":\"a\"", MESH__STATE_OP__STATE_ARCHIVE, "default/a", 1, "" },
        { "\"chat.unread\",\"chat\":\"a\"", MESH__STATE_OP__STATE_UNREAD, "default/a", 1, "" },
        { "\"draft\",\"chat\":\"a\",\"body\":\"so\",\"reply_to\":3", MESH__STATE_OP__STATE_DRAFT, "default/a", 3,
          "so" },
        { "\"draft\",\"chat\":\"a\",\"reply_to\":3", MESH__STATE_OP__STATE_DRAFT, "default/a", 0, "" },
        { "\"read.all\"", MESH__STATE_OP__STATE_READ_ALL, "", 0, "" },
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        send_json(w, id, "{\"id\":5,\"type\":%s}", cases[i].frame);
        const Mesh__Msg *msg = edge_only(w, ROUTER1, MESH__MSG__BODY_STATE_SET);
        const Mesh__StateSet *set = msg->state_set;
        assert_string_equal(msg->key, "default/alice");
        assert_string_equal(set->user, "default/alice");
        assert_int_equal(set->op, cases[i].op);
        assert_string_equal(set->chat, cases[i].chat);
        assert_int_equal(set->number, cases[i].number);
        assert_int_equal(set->text.len, strlen(cases[i].text));
        assert_memory_equal(set->text.data, cases[i].text, set->text.len);
        done(w, msg->corr);
        assert_string_equal(read_output(w, id), "{\"type\":\"done\",\"id\":5}\n");
    }
    send_json(w, id, "{\"id\":5,\"type\":\"settings\",\"hide_read\":true}");
    const Mesh__StateSet *set = edge_only(w, ROUTER1, MESH__MSG__BODY_STATE_SET)->state_set;
    assert_true(set->op == MESH__STATE_OP__STATE_SETTINGS && set->settings->hide_read && !set->settings->requests);
}

EDGE_TEST(who_request_lists_read_receipts)
{
    world *w = *state;
    edge_session_id id = login(w);
    send_json(w, id, "{\"id\":5,\"type\":\"who\",\"chat\":\"room\",\"seq\":7,\"after\":\"al\"}");
    const Mesh__Msg *msg = edge_only(w, ROUTER1, MESH__MSG__BODY_WHO);
    assert_string_equal(msg->key, "default/room");
    assert_string_equal(msg->who->after, "default/al");
    assert_true(msg->who->seq == 7 && msg->who->limit == 200);
    Mesh__WhoHas has = MESH__WHO_HAS__INIT;
    Mesh__WhoHas *list[] = { &has };
    has.user = (char *)(uintptr_t) "default/bob";
    has.name = (char *)(uintptr_t) "Bob";
    has.delivered = true;
    Mesh__WhoList who = MESH__WHO_LIST__INIT;
    who.chat = (char *)(uintptr_t) "default/room";
    who.seq = 7;
    who.users = list;
    who.n_users = 1;
    MESH_MSG(reply, WHO_LIST, who_list, &who);
    answer(w, ROUTER1, msg->corr, &reply);
    assert_string_equal(read_output(w, id), "{\"type\":\"who\",\"id\":5,\"chat\":\"room\",\"seq\":7,"
                                            "\"users\":[{\"user\":\"bob\",\"name\":\"Bob\",\"delivered\":true}]}\n");
}

static void assert_rejected(world *w, edge_session_id id, const char *frame)
{
    send_json(w, id, "{\"id\":5,\"type\":%s}", frame);
    assert_error(w, id, 5, FAULT_INVALID);
    assert_mesh_idle(w);
}

EDGE_TEST(invalid_state_requests_are_rejected)
{
    world *w = *state;
    edge_session_id id = login(w);
    assert_rejected(w, id, "\"chat.mute\",\"until_ms\":77");
    assert_rejected(w, id, "\"chat.pin\",\"chat\":\"default/a\"");
    assert_rejected(w, id, "\"chat.archive\",\"chat\":\"a b\"");
    assert_rejected(w, id, "\"chat.unread\",\"chat\":\"\"");
    assert_rejected(w, id, "\"draft\",\"chat\":\"/\",\"body\":\"x\"");
    assert_rejected(w, id, "\"who\",\"chat\":\"\",\"seq\":1");
    assert_rejected(w, id, "\"who\",\"chat\":\"a\"");
    assert_rejected(w, id, "\"who\",\"chat\":\"a\",\"seq\":1,\"after\":\"a b\"");
    assert_rejected(w, id, "\"who\",\"chat\":\"a\",\"seq\":1,\"limit\":201");
    send_json(w, id, "{\"type\":\"read.all\"}");
    assert_error(w, id, 0, FAULT_INVALID);
    send_json(w, id, "{\"id\":5,\"type\":\"settings\",\"hide_read\":1}");
    assert_error(w, id, 5, FAULT_MALFORMED);
}

EDGE_TEST(draft_size_is_limited)
{
    world *w = *state;
    edge_session_id id = login(w);
    char body[4002] = { 0 };
    memset(body, 'x', 4000);
    send_json(w, id, "{\"id\":5,\"type\":\"draft\",\"chat\":\"a\",\"body\":\"%s\"}", body);
    assert_int_equal(edge_only(w, ROUTER1, MESH__MSG__BODY_STATE_SET)->state_set->text.len, 4000);
    body[4000] = 'x';
    send_json(w, id, "{\"id\":6,\"type\":\"draft\",\"chat\":\"a\",\"body\":\"%s\"}", body);
    assert_error(w, id, 6, FAULT_TEXT_TOO_LONG);
    assert_mesh_idle(w);
}

/* The setting edge.receipts controls whether other users see delivery and read receipts. */
EDGE_TEST(acks_and_reads_include_the_receipts_setting)
{
    world *w = *state;
    for (int on = 1; on >= 0; on--) {
        assert_int_equal(mesh_conf_set(w->conf, "edge.receipts", on ? "1" : "0"), MESH_OK);
        edge_core_destroy(&w->core);
        w->core = edge_core_new(
            &(edge_core_conf){ .conf = w->conf, .self = EDGE1, .seed = 7, .keys = edge_jwt_keys_of_text(world_key) },
            w->now);
        edge_core_up(w->core, ROUTER1, 101, w->now, w->out);
        set_ring(w, true, false);
        edge_session_id id = login(w);
        send_json(w, id, "{\"id\":5,\"type\":\"read\",\"chat\":\"a\",\"seq\":3}");
        assert_int_equal(edge_only(w, ROUTER1, MESH__MSG__BODY_READ)->read->receipts, on);
        live(w, ROUTER1, &id, 1, 11, "hi");
        send_json(w, id, "{\"id\":6,\"type\":\"ack\",\"inbox_seq\":11}");
        edge_turn(w);
        assert_int_equal(edge_only(w, ROUTER1, MESH__MSG__BODY_INBOX_ACK)->inbox_ack->receipts, on);
    }
}

/* ---- sharing writes ---- */

/* Returns true if the edge has output to write now, and writes it. */
static bool writes(world *w)
{
    edge_session_id id;
    return edge_core_next_ready(w->core, &id) && read_output(w, id)[0] != '\0';
}

/* Returns a session on a busy edge, whose state event 1 is waiting. */
static edge_session_id with_delayed_state(world *w)
{
    edge_session_id id = login_with_state(w, 0, 0);
    read_output(w, id);
    for (unsigned i = 0; i < 2 * EDGE_WRITE_DELAY_BUSY_WRITES; i++) {
        edge_write_delay_count(&w->core->write_delay, w->now.mono);
    }
    send_update(w, id, 0, (change){ 1, "default/g:a", 1 });
    assert_false(writes(w));
    return id;
}

EDGE_TEST(later_state_does_not_extend_the_write_delay)
{
    world *w = *state;
    edge_session_id id = with_delayed_state(w);
    advance_clock(w, EDGE_WRITE_DELAY_MS - 1);
    send_update(w, id, 1, (change){ 2, "default/g:a", 2 });
    assert_int_equal(edge_turn(w), w->now.mono + 1);
    assert_false(writes(w));
    advance_clock(w, 1);
    assert_true(writes(w));
}

EDGE_TEST(message_or_response_ends_the_write_delay)
{
    world *w = *state;
    edge_session_id id = with_delayed_state(w);
    live(w, ROUTER1, &id, 1, 11, "x");
    assert_true(writes(w));
    send_json(w, id, "{\"type\":\"ping\"}");
    send_update(w, id, 1, (change){ 2, "default/g:a", 2 });
    assert_true(writes(w));
}

EDGE_TEST(quiet_edge_delays_no_state)
{
    world *w = *state;
    edge_session_id id = with_delayed_state(w);
    advance_clock(w, EDGE_WRITE_DELAY_PERIOD_MS);
    assert_true(writes(w));
    send_update(w, id, 1, (change){ 2, "default/g:a", 2 });
    assert_true(writes(w));
}

EDGE_TEST(session_may_end_during_the_write_delay)
{
    world *w = *state;
    edge_core_closed(w->core, with_delayed_state(w), w->now, w->out);
    assert_true(TAILQ_EMPTY(&w->core->write_delay.sessions));
}
