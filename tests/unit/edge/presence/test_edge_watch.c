/* Tests presence subscriptions (watch lists) at the edge: requests to routers, and updates to clients. */
#include <stdlib.h>

#include "edge/presence/activity.h"
#include "edge/presence/hints.h"
#include "edge/presence/watch.h"
#include "mesh/base/rand.h"
#include "presence/permit.h"
#include "tests/fixtures/edge/edge.h"
#include "tests/fixtures/heap.h"

#define BOOT 101 /* boot ID of router1 */

typedef struct frame { /* a hint frame with at most one user's presence and one permission result */
    uint64_t number;
    const char *user;
    Mesh__PresenceState state;
    uint64_t seen;
    edge_session_id session;
    uint32_t list;
    const char *may; /* one permission byte per position in the watch list */
    const char *again;
} frame;

static void hint(world *w, frame f)
{
    uint8_t places[8] = { 0, 1, 2, 3, 4, 5, 6, 7 };
    Mesh__PersonNow person = MESH__PERSON_NOW__INIT, *people = &person;
    Mesh__MayKnow answer = MESH__MAY_KNOW__INIT, *answers = &answer;
    char *again = (char *)(uintptr_t)f.again;
    Mesh__Hints hints = MESH__HINTS__INIT;
    person.user = (char *)(uintptr_t)f.user;
    person.state = f.state;
    person.last_seen_ms = f.seen;
    answer.session = f.session;
    answer.number = f.list;
    hints.boot = BOOT;
    hints.number = f.number;
    hints.first = 1;
    hints.epoch = w->epoch;
    hints.people = &people;
    hints.n_people = f.user != NULL;
    hints.may_know = &answers;
    hints.n_may_know = f.may != NULL;
    hints.again = &again;
    hints.n_again = f.again != NULL;
    if (f.may != NULL) {
        answer.places = (ProtobufCBinaryData){ strlen(f.may), places };
        answer.may = (ProtobufCBinaryData){ strlen(f.may), (uint8_t *)(uintptr_t)f.may };
    }
    MESH_MSG(msg, HINTS, hints, &hints);
    feed_mesh(w, ROUTER1, &msg);
    edge_turn(w);
}

#define NOBODY "\x04" /* a permission byte that allows nothing */
#define ALL "\x03"
#define ONLINE MESH__PRESENCE_STATE__PRESENCE_ONLINE
#define AWAY MESH__PRESENCE_STATE__PRESENCE_AWAY
#define OFFLINE MESH__PRESENCE_STATE__PRESENCE_OFFLINE
#define EMPTY "{\"type\":\"presence\",\"id\":5}\n"

/* Sets the client's watch list and returns the subscription sent to router1. */
static const Mesh__Watch *set_watch_list(world *w, edge_session_id id, const char *users)
{
    advance_clock(w, EDGE_WATCH_DOWNGRADE_MS);
    edge_collect(w);
    send_json(w, id, "{\"type\":\"watch\",\"id\":5,\"users\":[%s]}", users);
    edge_turn(w);
    edge_collect(w);
    assert_in_range(w->n_sent, 1, 2); /* an unsubscribe may come first */
    assert_int_equal(w->sent[w->n_sent - 1].msg->watch->n_watchers, 1);
    return w->sent[w->n_sent - 1].msg->watch;
}

/* Asserts that the edge reports to the router what the remaining watchers of `user` may see. `may` is their expected
 * combined permissions. */
static void assert_left(world *w, const char *user, uint8_t may)
{
    const Mesh__Watch *watch = edge_only(w, ROUTER1, MESH__MSG__BODY_WATCH)->watch;
    assert_string_equal(watch->user, user);
    assert_int_equal(watch->n_watchers + watch->n_users, 0);
    assert_int_equal(watch->left.len, 1);
    assert_int_equal(watch->left.data[0], may);
}

EDGE_TEST(watch_subscribes_and_delivers_permitted_updates)
{
    world *w = *state;
    edge_session_id id = login(w);
    const Mesh__Watch *watch = set_watch_list(w, id, "\"bob\",\"cyd\",\"bob\",\"alice\""); /* bob counts once */
    assert_string_equal(read_output(w, id), EMPTY);
    assert_string_equal(watch->user, "default/bob");
    assert_int_equal(watch->n_users, 2);
    assert_string_equal(watch->users[1], "default/alice");
    assert_string_equal(watch->watchers[0], "default/alice");
    assert_true(watch->session == id && watch->number == 1 && !watch->again);
    hint(w, (frame){ 1, "default/bob", ONLINE, 0, id, 1, ALL NOBODY ALL, NULL });
    assert_string_equal(read_output(w, id), "{\"type\":\"presence\",\"users\":[{\"user\":\"bob\",\"state\":\"online\"},"
                                            "{\"user\":\"cyd\",\"state\":\"offline\"}]}\n");
    hint(w, (frame){ .number = 2, .user = "default/alice", .state = ONLINE });
    assert_string_equal(read_output(w, id),
                        "{\"type\":\"presence\",\"users\":[{\"user\":\"alice\",\"state\":\"online\"}]}\n");
    hint(w, (frame){ .number = 3, .user = "default/bob", .state = OFFLINE, .seen = 60000 });
    assert_string_equal(read_output(w, id), "{\"type\":\"presence\",\"users\":[{\"user\":\"bob\",\"state\":\"offline\","
                                            "\"last_seen_ms\":60000}]}\n");
    hint(w, (frame){ .number = 4, .user = "default/cyd", .state = ONLINE }); /* alice may not see cyd's presence */
    assert_string_equal(read_output(w, id), "");
    advance_clock(w, EDGE_WATCH_DOWNGRADE_MS);
    assert_left(w, "default/cyd", 0); /* no watcher on this edge may see cyd's presence */
}

EDGE_TEST(new_watch_list_replaces_the_old_one)
{
    world *w = *state;
    edge_session_id id = login(w);
    set_watch_list(w, id, "\"bob\",\"cyd\"");
    hint(w, (frame){ 1, "default/bob", AWAY, 0, id, 1, ALL ALL, NULL });
    read_output(w, id);
    const Mesh__Watch *watch = set_watch_list(w, id, "\"dan\",\"bob\""); /* only dan is new */
    assert_int_equal(watch->n_users, 0);
    assert_int_equal(watch->number, 2);
    assert_string_equal(read_output(w, id),
                        "{\"type\":\"presence\",\"id\":5,\"users\":[{\"user\":\"bob\",\"state\":\"away\"}]}\n");
    watch = w->sent[0].msg->watch; /* cyd is unsubscribed */
    assert_string_equal(watch->user, "default/cyd");
    assert_int_equal(watch->n_watchers + watch->n_users + watch->left.len, 0);
    /* This frame carries the permissions for watch list 1, but the current list is 2. The edge ignores them, so the
     * client does not see dan yet. */
    hint(w, (frame){ 2, "default/dan", ONLINE, 0, id, 1, ALL, NULL });
    assert_string_equal(read_output(w, id), "");
    hint(w, (frame){ .number = 3, .session = id, .list = 2, .may = ALL });
    assert_string_equal(read_output(w, id),
                        "{\"type\":\"presence\",\"users\":[{\"user\":\"dan\",\"state\":\"online\"}]}\n");
    edge_core_closed(w->core, id, w->now, w->out);
    advance_clock(w, EDGE_WATCH_DOWNGRADE_MS);
    assert_int_equal(edge_collect(w), 2); /* a detach, and one unsubscribe for both users */
    assert_int_equal(w->sent[1].msg->watch->n_users, 1);
    assert_int_equal(edge_metric(w, "parley_edge_watched"), 0);
}

EDGE_TEST(invalid_watch_lists_change_nothing)
{
    world *w = *state;
    edge_session_id id = login(w);
    set_watch_list(w, id, "\"bob\"");
    read_output(w, id);
    mesh_buf many = { 0 };
    for (int i = 0; i <= EDGE_WATCH_MAX; i++) {
        mesh_buf_printf(&many, "%s\"u%d\"", i > 0 ? "," : "", i);
    }
    send_json(w, id, "{\"type\":\"watch\",\"id\":9,\"users\":[%.*s]}", (int)many.size, (char *)many.data);
    assert_error(w, id, 9, FAULT_INVALID);
    mesh_buf_fini(&many);
    send_json(w, id, "{\"type\":\"watch\",\"id\":9,\"users\":[\"cyd\",\"no id\"]}");
    assert_error(w, id, 9, FAULT_INVALID);
    advance_clock(w, 1000);
    assert_mesh_idle(w);
    hint(w, (frame){ 1, "default/bob", ONLINE, 0, id, 1, ALL, NULL });
    assert_string_equal(read_output(w, id),
                        "{\"type\":\"presence\",\"users\":[{\"user\":\"bob\",\"state\":\"online\"}]}\n");
}

EDGE_TEST(watch_requests_are_rate_limited)
{
    world *w = *state;
    edge_session_id id = login(w);
    for (int i = 0; i < EDGE_WATCH_TIMES; i++) {
        send_json(w, id, "{\"type\":\"watch\",\"id\":5,\"users\":[\"u%d\"]}", i % 2);
        assert_string_equal(read_output(w, id), EMPTY);
    }
    send_json(w, id, "{\"type\":\"watch\",\"id\":6}");
    assert_error(w, id, 6, FAULT_RATE_LIMITED);
    advance_clock(w, EDGE_WATCH_PERIOD_MS);
    send_json(w, id, "{\"type\":\"watch\",\"id\":5}");
    assert_string_equal(read_output(w, id), EMPTY);
}

EDGE_TEST(watchers_of_one_user_get_only_what_each_may_see)
{
    world *w = *state;
    edge_session_id ids[3];
    for (int i = 0; i < 3; i++) {
        ids[i] = login_at(w, EDGE_JSON, (const char *[]){ "a", "b", "c" }[i], 10);
        set_watch_list(w, ids[i], "\"bob\"");
        read_output(w, ids[i]);
    }
    for (uint64_t i = 0; i < 3; i++) { /* each watcher has different permissions */
        hint(w, (frame){ i + 1, i == 0 ? "default/bob" : NULL, ONLINE, 60000, ids[i], 1,
                         (const char *[]){ ALL, "\x02", NOBODY }[i], NULL });
    }
    assert_non_null(strstr(read_output(w, ids[0]), "\"online\""));
    assert_non_null(strstr(read_output(w, ids[1]), "\"state\":\"offline\",\"last_seen_ms\":60000"));
    assert_non_null(strstr(read_output(w, ids[2]), "\"state\":\"offline\"}"));
    hint(w, (frame){ .number = 4, .user = "default/bob", .state = AWAY, .seen = 60000 });
    assert_non_null(strstr(read_output(w, ids[0]), "\"away\""));
    /* This watcher may not see bob's state. Even an update with unchanged fields would reveal that the state
     * changed. */
    assert_string_equal(read_output(w, ids[1]), "");
    assert_string_equal(read_output(w, ids[2]), "");
    edge_core_closed(w->core, ids[0], w->now, w->out);
    advance_clock(w, EDGE_WATCH_DOWNGRADE_MS);
    assert_int_equal(edge_collect(w), 2);
    /* The remaining watchers are allowed to see at most bob's last-seen time, not whether he is online. */
    const Mesh__Watch *watch = w->sent[1].msg->watch;
    assert_int_equal(watch->left.len, 1);
    assert_int_equal(watch->left.data[0], PRESENCE_MAY_LAST_SEEN);
}

/* Two clients watch bob, who changes his presence visibility. The router confirms the permissions of one client first.
 * Updates about bob must not reach the other client until its permissions are confirmed too. */
EDGE_TEST(updates_wait_until_permissions_are_confirmed_again)
{
    world *w = *state;
    edge_session_id ids[2];
    for (uint64_t i = 0; i < 2; i++) {
        ids[i] = login_at(w, EDGE_JSON, i == 0 ? "a" : "b", 10);
        set_watch_list(w, ids[i], "\"bob\"");
        hint(w, (frame){ i + 1, "default/bob", ONLINE, 0, ids[i], 1, ALL, NULL });
        read_output(w, ids[i]);
    }
    hint(w, (frame){ .number = 3, .again = "default/bob" });
    advance_clock(w, EDGE_WATCH_TICK_MS);
    assert_int_equal(edge_collect(w), 2); /* both subscribe again */
    assert_string_equal(read_output(w, ids[0]), "");
    hint(w, (frame){ 4, "default/bob", AWAY, 0, ids[0], 1, ALL, NULL });
    assert_non_null(strstr(read_output(w, ids[0]), "\"away\""));
    assert_string_equal(read_output(w, ids[1]), "");
    hint(w, (frame){ .number = 5, .session = ids[1], .list = 1, .may = ALL });
    assert_non_null(strstr(read_output(w, ids[1]), "\"away\""));
    /* Frame 6 is lost. It may have reported that bob changed who can see his presence, so the edge subscribes again. */
    edge_collect(w);
    hint(w, (frame){ .number = 7, .user = "default/bob", .state = ONLINE });
    advance_clock(w, EDGE_WATCH_TICK_MS);
    assert_int_equal(edge_collect(w), 2);
    assert_true(w->sent[0].msg->watch->again && w->sent[1].msg->watch->again);
    hint(w, (frame){ .number = 8, .session = ids[0], .list = 1, .may = ALL });
    assert_non_null(strstr(read_output(w, ids[0]), "\"online\""));
    assert_string_equal(read_output(w, ids[1]), "");
    hint(w, (frame){ .number = 9, .session = ids[1], .list = 1, .may = NOBODY });
    assert_non_null(strstr(read_output(w, ids[1]), "\"offline\"}"));
    assert_string_equal(read_output(w, ids[0]), "");
}

/* bob changes who can see his presence twice in quick succession. The permissions for the first change arrive together
 * with the news of the second, so the edge cannot use them. The client must still be updated when the same permissions
 * arrive again. */
EDGE_TEST(undelivered_permission_change_is_sent_with_the_next_result)
{
    world *w = *state;
    edge_session_id id = login(w);
    set_watch_list(w, id, "\"bob\"");
    hint(w, (frame){ 1, "default/bob", ONLINE, 0, id, 1, ALL, NULL });
    assert_non_null(strstr(read_output(w, id), "\"online\""));
    hint(w, (frame){ .number = 2, .again = "default/bob" });
    hint(w, (frame){ .number = 3, .session = id, .list = 1, .may = "\x02", .again = "default/bob" });
    assert_string_equal(read_output(w, id), "");
    hint(w, (frame){ .number = 4, .session = id, .list = 1, .may = "\x02" });
    assert_non_null(strstr(read_output(w, id), "\"offline\""));
}

EDGE_TEST(late_duplicate_and_misrouted_frames_are_ignored)
{
    world *w = *state;
    edge_session_id id = login(w);
    set_watch_list(w, id, "\"bob\"");
    hint(w, (frame){ 1, "default/bob", ONLINE, 0, id, 1, ALL, NULL });
    hint(w, (frame){ .number = 2, .user = "default/bob", .state = AWAY });
    read_output(w, id);
    hint(w, (frame){ .number = 2, .user = "default/bob", .state = ONLINE });
    hint(w, (frame){ .number = 1, .user = "default/bob", .state = OFFLINE });
    assert_string_equal(read_output(w, id), "");
    w->epoch++;
    set_ring(w, false, true); /* bob moves to router2 */
    edge_turn(w);
    edge_collect(w);
    hint(w, (frame){ 3, "default/bob", ONLINE, 0, id, 1, ALL, NULL });
    assert_string_equal(read_output(w, id), "");
}

/* However often the state changes, the edge sends one update per EDGE_ACTIVITY_MS. */
EDGE_TEST(activity_updates_are_throttled)
{
    world *w = *state;
    edge_session_id id = login(w);
    size_t told = 0;
    for (int i = 0; i < 10000; i++) {
        send_json(w, id, "{\"type\":\"state\",\"state\":\"%s\"}", i % 2 == 0 ? "away" : "active");
        w->now.mono += 20;
        w->now.wall += 20;
        edge_turn(w);
        for (size_t n = edge_collect(w); n > 0; n--) {
            told += w->sent[n - 1].msg->body_case == MESH__MSG__BODY_ACTIVITY;
        }
        read_output(w, id);
        if (i % 1000 == 0) {
            heads(w, ROUTER1, id, 10);
        }
    }
    assert_in_range(told, 1, 1 + 10000 * 20 / EDGE_ACTIVITY_MS);
    advance_clock(w, EDGE_ACTIVITY_MS);
    edge_collect(w);
    send_json(w, id, "{\"type\":\"state\",\"state\":\"inactive\"}");
    advance_clock(w, 100);
    const Mesh__Activity *last = edge_only(w, ROUTER1, MESH__MSG__BODY_ACTIVITY)->activity;
    assert_int_equal(last->state, MESH__ACTIVITY_STATE__ACTIVITY_INACTIVE);
    assert_true(last->session == id);
    send_json(w, id, "{\"type\":\"state\",\"id\":7,\"state\":\"asleep\"}");
    assert_error(w, id, 7, FAULT_INVALID);
    advance_clock(w, EDGE_ACTIVITY_MS);
    for (size_t n = edge_collect(w); n > 0; n--) {
        assert_int_not_equal(w->sent[n - 1].msg->body_case, MESH__MSG__BODY_ACTIVITY);
    }
}

EDGE_TEST(background_connect_does_not_show_the_user_online)
{
    world *w = *state;
    edge_session_id id = open_socket(w, EDGE_JSON, w->token);
    send_json(w, id, "{\"type\":\"hello\",\"id\":1,\"device\":\"d\",\"state\":\"inactive\"}");
    const Mesh__Attach *attach = edge_only(w, ROUTER1, MESH__MSG__BODY_ATTACH)->attach;
    assert_int_equal(attach->activity, MESH__ACTIVITY_STATE__ACTIVITY_INACTIVE);
    assert_int_equal(attach->idle_ms, 0);
}

/* A user who hides their own last seen time cannot see that of others. */
EDGE_TEST(hiding_last_seen_also_hides_that_of_others)
{
    world *w = *state;
    edge_session_id id = login(w);
    set_watch_list(w, id, "\"bob\"");
    hint(w, (frame){ 1, "default/bob", OFFLINE, 60000, id, 1, ALL, NULL });
    assert_non_null(strstr(read_output(w, id), "\"last_seen_ms\":60000"));
    for (uint64_t hides = 1; hides < 3; hides++) {
        Mesh__Shown shown = MESH__SHOWN__INIT;
        Mesh__Audience audience = MESH__AUDIENCE__INIT;
        Mesh__StateItem item = MESH__STATE_ITEM__INIT, *items = &item;
        Mesh__StateNews news = MESH__STATE_NEWS__INIT;
        shown.to = hides == 1 ? MESH__CIRCLE__CIRCLE_NOBODY : MESH__CIRCLE__CIRCLE_KNOWN;
        audience.last_seen = &shown;
        item.audience = &audience;
        item.state_seq = news.head = hides;
        news.user = (char *)"default/alice";
        news.era = ERA;
        news.items = &items;
        news.n_items = 1;
        news.sessions = &id;
        news.n_sessions = 1;
        MESH_MSG(msg, STATE_NEWS, state_news, &news);
        feed_mesh(w, ROUTER1, &msg);
        edge_turn(w);
        assert_non_null(strstr(read_output(w, id), hides == 1 ? "\"offline\"}" : "\"last_seen_ms\":60000"));
    }
}

#define CLIENTS 1000
#define WATCHED_PER_CLIENT 30 /* users that each client watches */
#define PEOPLE 20000          /* total users, so most have one or two watchers */

static void watch_random_users(world *w, edge_session_id id, mesh_rand *rand)
{
    mesh_buf users = { 0 };
    for (unsigned i = 0; i < WATCHED_PER_CLIENT; i++) {
        mesh_buf_printf(&users, "%s\"u%06u\"", i > 0 ? "," : "", (unsigned)mesh_rand_below(rand, PEOPLE));
    }
    send_json(w, id, "{\"type\":\"watch\",\"id\":5,\"users\":[%.*s]}", (int)users.size, (char *)users.data);
    read_output(w, id);
    mesh_buf_fini(&users);
}

/* Runs turns until all subscriptions have been sent. */
static void settle(world *w)
{
    for (unsigned i = 0; i <= CLIENTS / EDGE_WATCH_PER_TICK; i++) {
        advance_clock(w, EDGE_WATCH_TICK_MS);
        edge_collect(w);
    }
}

static const edge_session_id *login_all(world *w)
{
    static edge_session_id ids[CLIENTS];
    for (unsigned i = 0; i < CLIENTS; i++) {
        char user[16]; /* separate users, to avoid the login rate limit */
        (void)snprintf(user, sizeof user, "c%u", i);
        free(w->token);
        w->token = edge_jwt_create(world_key, user, NULL, NULL, w->now.wall / 1000, 3600);
        ids[i] = login_at(w, EDGE_JSON, "phone", 10);
    }
    return ids;
}

EDGE_TEST(watched_user_needs_at_most_64_bytes)
{
    world *w = *state;
    if (!heap_is_known()) {
        skip();
    }
    mesh_rand rand = { 1 };
    const edge_session_id *ids = login_all(w);
    watch_random_users(w, ids[0], &rand); /* warm up, so that one-time allocations are not measured */
    settle(w);
    size_t before = heap_bytes();
    for (unsigned i = 1; i < CLIENTS; i++) {
        watch_random_users(w, ids[i], &rand);
    }
    settle(w);
    double each = (double)(heap_bytes() - before) / ((CLIENTS - 1) * WATCHED_PER_CLIENT);
    print_message("%.1f bytes per watched user; %llu distinct users\n", each,
                  (unsigned long long)edge_metric(w, "parley_edge_watched"));
    assert_true(each > 16 && each <= 64);
}

/* When a frame of presence updates from the router is lost, the edge cannot tell which clients it concerned. The edge
 * renews all their subscriptions within a second, but only a limited number per tick. */
EDGE_TEST(resubscription_after_a_lost_frame_is_paced)
{
    world *w = *state;
    const edge_session_id *ids = login_all(w);
    for (unsigned i = 0; i < CLIENTS; i++) {
        send_json(w, ids[i], "{\"type\":\"watch\",\"id\":5,\"users\":[\"bob\"]}");
        assert_string_equal(read_output(w, ids[i]), EMPTY);
    }
    settle(w);
    hint(w, (frame){ .number = 1 });
    assert_int_equal(edge_collect(w), 0);
    hint(w, (frame){ .number = 3 });
    size_t asked = edge_collect(w);
    for (mesh_ms ms = 0; ms < 1000 && asked < CLIENTS; ms += EDGE_WATCH_TICK_MS) {
        advance_clock(w, EDGE_WATCH_TICK_MS);
        assert_true(edge_collect(w) <= EDGE_WATCH_PER_TICK);
        asked += w->n_sent;
    }
    assert_int_equal(asked, CLIENTS);
}

/* Plays router1 after a ring change. `gained` is the bitmap of the slots that router1 has taken over. Returns the
 * number of presence subscriptions that the edge renews as a result. */
static size_t renewed_by_epoch(world *w, uint64_t number, uint8_t *gained, size_t size)
{
    Mesh__Hints hints = MESH__HINTS__INIT;
    hints.boot = BOOT;
    hints.number = number;
    hints.epoch = w->epoch + number;
    hints.gained_slots = (ProtobufCBinaryData){ size, gained };
    MESH_MSG(msg, HINTS, hints, &hints);
    advance_clock(w, EDGE_HINTS_RESUBSCRIBE_MS);
    edge_collect(w);
    feed_mesh(w, ROUTER1, &msg);
    edge_turn(w);
    return edge_collect(w) == 0 ? 0 : w->sent[0].msg->watch->n_users + 1;
}

EDGE_TEST(new_epoch_renews_only_the_slots_that_the_router_gained)
{
    world *w = *state;
    uint8_t gained[MESH_SLOTS / 8] = { 0 };
    edge_session_id id = login(w);
    set_watch_list(w, id, "\"bob\",\"cyd\",\"dan\"");
    hint(w, (frame){ 1, "default/bob", ONLINE, 0, id, 1, ALL ALL ALL, NULL });
    assert_int_equal(renewed_by_epoch(w, 2, gained, sizeof gained), 0);
    mesh_slot slot = mesh_id_slot(mesh_conf_hash_key(w->conf), "default/cyd");
    gained[slot / 8] = (uint8_t)(1u << slot % 8);
    assert_int_equal(renewed_by_epoch(w, 3, gained, sizeof gained), 1);
    assert_string_equal(w->sent[0].msg->watch->user, "default/cyd");
    assert_true(w->sent[0].msg->watch->again);
    /* A router of an earlier release does not report which slots it has taken over. Any watched user may have moved to
     * that router, so the edge renews all subscriptions. */
    assert_int_equal(renewed_by_epoch(w, 4, NULL, 0), 3);
    assert_int_equal(renewed_by_epoch(w, 5, gained, 1), 3);
}

EDGE_TEST(watch_is_rejected_if_presence_is_off)
{
    world *w = *state;
    edge_core_destroy(&w->core);
    assert_int_equal(mesh_conf_set(w->conf, "cluster.presence", "off"), MESH_OK);
    w->core = edge_core_new(
        &(edge_core_conf){ .conf = w->conf, .self = EDGE1, .seed = 7, .keys = edge_jwt_keys_of_text(world_key) },
        w->now);
    edge_core_up(w->core, ROUTER1, BOOT, w->now, w->out);
    set_ring(w, true, false);
    edge_session_id id = login(w);
    send_json(w, id, "{\"type\":\"watch\",\"id\":5,\"users\":[\"bob\"]}");
    assert_error(w, id, 5, FAULT_UNKNOWN_TYPE);
    /* a hint from a router that has presence enabled */
    hint(w, (frame){ 1, "default/bob", ONLINE, 0, id, 1, ALL, NULL });
    set_ring(w, false, true);
    edge_core_down(w->core, ROUTER1, w->now, w->out);
    assert_string_equal(read_output(w, id), "");
}
