/* Tests presence at the router: permission checks at the store, and the content and timing of updates to edges. bob is
 * the watched user. The test acts as the edges and the store. */
#include "presence/core.h"
#include "router/presence/hints.h"
#include "router/presence/presence.h"
#include "router/presence/watch.h"
#include "router/presence/watch_permits.h"
#include "tests/fixtures/router/router_steps.h"

#define BOB "default/bob"

/* ---- messages from edges ---- */

static void watch(fixture *f, mesh_peer edge, uint64_t session, const char *watcher, const char *user, bool again)
{
    char *watchers[] = { (char *)(uintptr_t)watcher };
    uint8_t place = 0;
    Mesh__Watch body = MESH__WATCH__INIT;
    body.user = (char *)(uintptr_t)user;
    body.watchers = watchers;
    body.n_watchers = 1;
    body.session = session;
    body.number = 1;
    body.places = (ProtobufCBinaryData){ 1, &place };
    body.again = again;
    MESH_MSG(msg, WATCH, watch, &body);
    msg.key = body.user;
    msg.epoch = f->epoch;
    router_feed(f, edge, &msg);
}

static void unwatch(fixture *f, mesh_peer edge, const char *user)
{
    Mesh__Watch body = MESH__WATCH__INIT;
    body.user = (char *)(uintptr_t)user;
    MESH_MSG(msg, WATCH, watch, &body);
    msg.key = body.user;
    router_feed(f, edge, &msg);
}

static void activity(fixture *f, mesh_peer edge, uint64_t session, Mesh__ActivityState state, uint64_t idle_ms)
{
    Mesh__Activity body = MESH__ACTIVITY__INIT;
    body.user = BOB;
    body.session = session;
    body.state = state;
    body.idle_ms = idle_ms;
    MESH_MSG(msg, ACTIVITY, activity, &body);
    msg.key = body.user;
    router_feed(f, edge, &msg);
}

static void detach(fixture *f, mesh_peer edge, uint64_t session)
{
    Mesh__Detach body = MESH__DETACH__INIT;
    body.user = BOB;
    body.session = session;
    MESH_MSG(msg, DETACH, detach, &body);
    msg.key = body.user;
    router_feed(f, edge, &msg);
}

/* ---- messages from the store ---- */

static Mesh__Msg *permit_request(fixture *f)
{
    router_advance(f, 0);
    return router_only(f, STORE1, MESH__MSG__BODY_PERMIT);
}

static void permit_with(fixture *f, uint64_t corr, uint32_t may, Mesh__Status *status)
{
    Mesh__Permits body = MESH__PERMITS__INIT;
    body.user = BOB;
    body.may = &may;
    body.n_may = 1;
    body.last_seen_ms = 600000;
    body.status = status;
    MESH_MSG(msg, PERMITS, permits, &body);
    msg.corr = corr;
    router_feed(f, STORE1, &msg);
}

static void permit(fixture *f, uint64_t corr, uint32_t may)
{
    permit_with(f, corr, may, NULL);
}

/* ---- updates to edges ---- */

typedef struct updates {
    size_t frames, people, answers, again;
    Mesh__PersonNow last;
    uint8_t may;     /* permission bits of the last permission result */
    uint64_t number; /* number of the last frame */
} updates;

/* Advances the clock and runs the router whenever it has work due. Returns a summary of the presence updates sent to
 * `edge`. */
static updates updates_within(fixture *f, mesh_peer edge, mesh_ms ms)
{
    updates t = { .last = MESH__PERSON_NOW__INIT };
    mesh_ms end = f->now.mono + ms;
    do {
        mesh_ms next = router_core_turn(f->core, f->now, f->out);
        next = mesh_earlier(next, router_core_hints(f->core, f->now, f->out));
        router_collect(f);
        for (size_t i = 0; i < f->n_sent; i++) {
            const Mesh__Hints *h = f->sent[i].msg->hints;
            if (f->sent[i].to != edge || f->sent[i].msg->body_case != MESH__MSG__BODY_HINTS) {
                continue;
            }
            t.frames++;
            t.number = h->number;
            t.people += h->n_people;
            t.answers += h->n_may_know;
            t.again += h->n_again;
            t.last = h->n_people > 0 ? *h->people[0] : t.last;
            t.may = h->n_may_know > 0 ? h->may_know[0]->may.data[0] : t.may;
        }
        mesh_ms step = mesh_later(mesh_earlier(next, end), f->now.mono + 1) - f->now.mono;
        f->now.mono += step;
        f->now.wall += step;
    } while (f->now.mono <= end);
    return t;
}

#define ACTIVE MESH__ACTIVITY_STATE__ACTIVITY_ACTIVE
#define OPEN MESH__ACTIVITY_STATE__ACTIVITY_AWAY
#define ASLEEP MESH__ACTIVITY_STATE__ACTIVITY_INACTIVE
#define ONLINE MESH__PRESENCE_STATE__PRESENCE_ONLINE
#define AWAY MESH__PRESENCE_STATE__PRESENCE_AWAY
#define BUSY MESH__PRESENCE_STATE__PRESENCE_BUSY
#define OFFLINE MESH__PRESENCE_STATE__PRESENCE_OFFLINE
#define MINUTE 60000

/* Connects bob as session 1 on edge1, and has ann watch him from session 9 on edge2. */
static void ann_sees_bob(fixture *f, uint32_t may)
{
    updates_within(f, EDGE2, PRESENCE_GRACE_MS); /* after the grace period, users without a session count as offline */
    steps_attach(f, EDGE1, 1, "phone", 4);
    watch(f, EDGE2, 9, "default/ann", BOB, false);
    const Mesh__Msg *ask = permit_request(f);
    assert_string_equal(ask->permit->user, BOB);
    assert_string_equal(ask->permit->watchers[0], "default/ann");
    permit(f, ask->corr, may);
    updates t = updates_within(f, EDGE2, ROUTER_HINTS_MS);
    assert_int_equal(t.answers, 1);
    assert_int_equal(t.may, may);
    assert_int_equal(t.people, may != 0);
    assert_true(may == 0 || t.last.state == ONLINE);
}

TEST_WITH(user_goes_from_online_to_away_to_offline, steps_setup, router_teardown)
{
    fixture *f = *state;
    ann_sees_bob(f, 3);
    activity(f, EDGE1, 1, OPEN, 1);
    /* bob was active within the last 10 minutes, so he is not away yet. */
    assert_int_equal(updates_within(f, EDGE2, 10 * MINUTE - 1000).people, 0);
    updates t = updates_within(f, EDGE2, 3000);
    assert_int_equal(t.people, 1);
    assert_int_equal(t.last.state, AWAY);
    uint64_t left = (uint64_t)f->now.wall;
    detach(f, EDGE1, 1);
    assert_int_equal(updates_within(f, EDGE2, PRESENCE_GRACE_MS - 1).people, 0);
    t = updates_within(f, EDGE2, 2000);
    assert_int_equal(t.people, 1);
    assert_int_equal(t.last.state, OFFLINE);
    assert_int_equal(t.last.last_seen_ms, left - left % MINUTE);
    assert_int_equal(t.last.since_ms, 0); /* since_ms would reveal the last seen time */
}

TEST_WITH(quick_reconnect_is_invisible_to_watchers, steps_setup, router_teardown)
{
    fixture *f = *state;
    ann_sees_bob(f, 3);
    for (uint64_t i = 1; i < 5; i++) {
        detach(f, EDGE1, i);
        assert_int_equal(updates_within(f, EDGE2, PRESENCE_GRACE_MS - 1000).people, 0);
        steps_attach(f, EDGE1, i + 1, "phone", 4);
    }
    assert_int_equal(updates_within(f, EDGE2, MINUTE).people, 0);
    activity(f, EDGE1, 5, ASLEEP, 0); /* an inactive device does not count as online */
    assert_int_equal(updates_within(f, EDGE2, PRESENCE_GRACE_MS + 2000).last.state, OFFLINE);
    activity(f, EDGE1, 5, ACTIVE, 0);
    assert_int_equal(updates_within(f, EDGE2, 1100).last.state, ONLINE);
}

TEST_WITH(watcher_without_permission_gets_no_updates, steps_setup, router_teardown)
{
    fixture *f = *state;
    ann_sees_bob(f, 0);
    detach(f, EDGE1, 1);
    updates t = updates_within(f, EDGE2, MINUTE);
    assert_int_equal(t.people, 0);
    assert_in_range(t.frames, 10, 14); /* only a heartbeat every 5 s */
}

TEST_WITH(permission_result_is_cached, steps_setup, router_teardown)
{
    fixture *f = *state;
    ann_sees_bob(f, 3);
    watch(f, EDGE1, 8, "default/ann", BOB, false);
    router_advance(f, 0);
    assert_int_equal(count(f, MESH__MSG__BODY_PERMIT), 0);
    assert_int_equal(updates_within(f, EDGE1, ROUTER_HINTS_MS).last.state, ONLINE);
    watch(f, EDGE2, 9, "default/ann", BOB, true); /* the edge subscribes again after a lost frame */
    assert_int_equal(updates_within(f, EDGE2, ROUTER_HINTS_MS).people, 1);
    unwatch(f, EDGE2, BOB);
    detach(f, EDGE1, 1);
    updates t = updates_within(f, EDGE2, MINUTE);
    assert_int_equal(t.people + t.frames, 0);
}

/* The heartbeat lets the edge detect a lost frame. */
TEST_WITH(idle_edge_gets_a_heartbeat_every_5_s, steps_setup, router_teardown)
{
    fixture *f = *state;
    ann_sees_bob(f, 3);
    uint64_t number = updates_within(f, EDGE2, ROUTER_HINTS_IDLE_MS).number;
    updates t = updates_within(f, EDGE2, 10 * ROUTER_HINTS_IDLE_MS);
    assert_in_range(t.frames, 9, 11);
    assert_int_equal(t.number, number + t.frames);
    assert_int_equal(t.people + t.answers + t.again, 0);
}

/* When the router forwards bob's visibility change to the store, it stops sending updates about bob. They can resume
 * only after the edge has subscribed again. */
TEST_WITH(visibility_change_suspends_updates, steps_setup, router_teardown)
{
    fixture *f = *state;
    ann_sees_bob(f, 3);
    activity(f, EDGE1, 1, ASLEEP, 0);
    assert_int_equal(updates_within(f, EDGE2, PRESENCE_GRACE_MS - 500).people, 0);
    Mesh__StateSet set = MESH__STATE_SET__INIT;
    set.user = BOB;
    set.op = MESH__STATE_OP__STATE_BLOCK;
    set.person = "default/ann";
    MESH_MSG(msg, STATE_SET, state_set, &set);
    msg.key = set.user;
    msg.corr = 70;
    router_feed(f, EDGE1, &msg);
    uint64_t corr = router_only(f, STORE1, MESH__MSG__BODY_STATE_SET)->corr;
    assert_int_equal(updates_within(f, EDGE2, 3000).people, 0); /* he goes offline meanwhile */
    Mesh__Done done = MESH__DONE__INIT;
    MESH_MSG(ok, DONE, done, &done);
    ok.corr = corr;
    router_feed(f, STORE1, &ok);
    assert_int_equal(router_only(f, EDGE1, MESH__MSG__BODY_DONE)->corr, 70);
    updates t = updates_within(f, EDGE2, ROUTER_HINTS_MS);
    assert_int_equal(t.again, 1);
    assert_int_equal(t.people, 0);
    activity(f, EDGE1, 1, ACTIVE, 0);
    assert_int_equal(updates_within(f, EDGE2, 2000).people, 0);
    watch(f, EDGE2, 9, "default/ann", BOB, false);
    permit(f, permit_request(f)->corr, 0);
    t = updates_within(f, EDGE2, MINUTE);
    assert_int_equal(t.answers, 1);
    assert_int_equal(t.people, 0);
}

/* bob's first message to ann lets her see his presence, but her edge must subscribe again to get that permission. While
 * he is offline, she has nothing new to see. The router therefore asks for the new subscription only when he comes
 * online. */
TEST_WITH(first_message_of_an_offline_user_defers_the_resubscription, steps_setup, router_teardown)
{
    fixture *f = *state;
    char *greeted[] = { (char *)(uintptr_t) "default/ann" };
    Mesh__Permit news = MESH__PERMIT__INIT;
    news.user = BOB;
    news.n_watchers = 1;
    news.watchers = greeted;
    MESH_MSG(msg, PERMIT, permit, &news);
    ann_sees_bob(f, 0);
    router_feed(f, STORE1, &msg);
    assert_int_equal(updates_within(f, EDGE2, 5000).again, 1);
    watch(f, EDGE2, 9, "default/ann", BOB, true);
    permit(f, permit_request(f)->corr, 0);
    detach(f, EDGE1, 1);
    (void)updates_within(f, EDGE2, PRESENCE_GRACE_MS + 2000);
    router_feed(f, STORE1, &msg);
    assert_int_equal(updates_within(f, EDGE2, 1500).again, 0);
    steps_attach(f, EDGE1, 2, "phone", 5);
    assert_int_equal(updates_within(f, EDGE2, 1500).again, 1); /* now he is online */
}

TEST_WITH(permission_result_from_before_a_change_is_discarded, steps_setup, router_teardown)
{
    fixture *f = *state;
    steps_attach(f, EDGE1, 1, "phone", 4);
    watch(f, EDGE2, 9, "default/ann", BOB, false);
    uint64_t corr = permit_request(f)->corr;
    Mesh__Permit news = MESH__PERMIT__INIT; /* ann's store reports that she has blocked bob */
    news.user = BOB;
    MESH_MSG(msg, PERMIT, permit, &news);
    router_feed(f, STORE1, &msg);
    permit(f, corr, 3);
    assert_int_equal(updates_within(f, EDGE2, ROUTER_HINTS_MS).people, 0);
    router_core_turn(f->core, f->now, f->out);
    permit(f, corr + 1, 0);
    assert_int_equal(updates_within(f, EDGE2, 5000).people, 0);
}

TEST_WITH(invisible_status_hides_the_user_until_it_expires, steps_setup, router_teardown)
{
    fixture *f = *state;
    steps_attach(f, EDGE1, 1, "phone", 4);
    Mesh__Status status = MESH__STATUS__INIT;
    status.show = MESH__STATUS_SHOW__STATUS_INVISIBLE;
    status.text = "secret";
    status.until_ms = (uint64_t)f->now.wall + MINUTE;
    watch(f, EDGE2, 9, "default/ann", BOB, false);
    permit_with(f, permit_request(f)->corr, 3, &status);
    updates t = updates_within(f, EDGE2, MINUTE / 2);
    assert_int_equal(t.people, 1);
    assert_int_equal(t.last.state, OFFLINE);
    assert_int_equal(t.last.last_seen_ms, 600000);
    assert_string_equal(t.last.text, "");
    activity(f, EDGE1, 1, OPEN, 1);
    activity(f, EDGE1, 1, ACTIVE, 0);
    t = updates_within(f, EDGE2, MINUTE);
    assert_int_equal(t.people, 1);
    assert_int_equal(t.last.state, ONLINE);
}

/* The state of a user without a session is unknown until the grace period has passed. */
TEST_WITH(new_router_reports_offline_only_after_the_grace_period, steps_setup, router_teardown)
{
    fixture *f = *state;
    watch(f, EDGE2, 9, "default/ann", BOB, false);
    permit(f, permit_request(f)->corr, 3);
    updates t = updates_within(f, EDGE2, PRESENCE_GRACE_MS - 1000);
    assert_int_equal(t.answers, 1);
    assert_int_equal(t.people, 0);
    t = updates_within(f, EDGE2, 2500);
    assert_int_equal(t.last.state, OFFLINE);
    assert_int_equal(t.last.last_seen_ms, 600000);
}

TEST_WITH(users_of_a_disconnected_edge_go_offline, steps_setup, router_teardown)
{
    fixture *f = *state;
    ann_sees_bob(f, 3);
    down(f, EDGE1);
    updates t = updates_within(f, EDGE2, PRESENCE_GRACE_MS + 2000);
    assert_int_equal(t.people, 1);
    assert_int_equal(t.last.state, OFFLINE);
    down(f, EDGE2);
    updates_within(f, EDGE2, 2000);
    assert_int_equal(metric_of(f, "parley_router_presence_users"), 0);
    assert_int_equal(metric_of(f, "parley_router_last_seen_total"), 1);
}

/* Online status and last seen time have separate permissions. */
TEST_WITH(edge_gets_only_the_fields_that_its_watchers_may_see, steps_setup, router_teardown)
{
    fixture *f = *state;
    ann_sees_bob(f, PRESENCE_MAY_ONLINE);
    detach(f, EDGE1, 1);
    updates t = updates_within(f, EDGE2, PRESENCE_GRACE_MS + 2000);
    assert_int_equal(t.people, 1);
    assert_int_equal(t.last.state, OFFLINE);
    assert_int_equal(t.last.last_seen_ms, 0);
    watch(f, EDGE1, 7, "default/cat", BOB, false);
    permit(f, permit_request(f)->corr, PRESENCE_MAY_LAST_SEEN);
    t = updates_within(f, EDGE1, ROUTER_HINTS_MS);
    assert_int_equal(t.last.state, MESH__PRESENCE_STATE__PRESENCE_NONE);
    assert_true(t.last.last_seen_ms > 0);
}

TEST_WITH(invisible_user_keeps_the_earlier_last_seen_time, steps_setup, router_teardown)
{
    fixture *f = *state;
    steps_attach(f, EDGE1, 1, "phone", 4);
    Mesh__Status status = MESH__STATUS__INIT;
    status.show = MESH__STATUS_SHOW__STATUS_INVISIBLE;
    status.text = "";
    watch(f, EDGE2, 9, "default/ann", BOB, false);
    permit_with(f, permit_request(f)->corr, 3, &status);
    assert_int_equal(updates_within(f, EDGE2, MINUTE).last.last_seen_ms, 600000);
    detach(f, EDGE1, 1);
    updates_within(f, EDGE2, PRESENCE_GRACE_MS + 2000);
    watch(f, EDGE2, 9, "default/ann", BOB, true); /* a repeated subscription gets the same last seen time */
    assert_int_equal(updates_within(f, EDGE2, ROUTER_HINTS_MS).last.last_seen_ms, 600000);
}

/* The updates do not fit in the frames of one tick, so the rest is sent in later ticks. */
TEST_WITH(mass_disconnect_is_spread_over_several_ticks, steps_setup, router_teardown)
{
    enum { PEOPLE = ROUTER_HINTS_FRAMES * ROUTER_HINTS_ELEMENTS + 5000 };
    fixture *f = *state;
    presence_core *people = f->core->presence->core;
    char id[32];
    updates_within(f, EDGE2, PRESENCE_GRACE_MS);
    for (unsigned i = 0; i < PEOPLE; i++) {
        snprintf(id, sizeof id, "default/u%u", i);
        presence_core_set(people, id, PRESENCE_ACTIVE, 0, f->now.mono);
        router_presence_subscribe(f->core, presence_core_find(people, id), EDGE2, 3, true);
    }
    assert_int_equal(updates_within(f, EDGE2, 5000).people, PEOPLE);
    for (unsigned i = 0; i < PEOPLE; i++) {
        snprintf(id, sizeof id, "default/u%u", i);
        presence_core_set(people, id, PRESENCE_GONE, f->now.mono, f->now.mono);
    }
    assert_int_equal(updates_within(f, EDGE2, PRESENCE_GRACE_MS - 1).people, 0);
    updates t = updates_within(f, EDGE2, 5000);
    assert_int_equal(t.people, PEOPLE);
    assert_int_equal(t.last.state, OFFLINE);
    assert_in_range(t.frames, ROUTER_HINTS_FRAMES + 1, 2 * ROUTER_HINTS_FRAMES + 1); /* a few full frames */
}

TEST_WITH(permission_check_is_retried_if_the_store_is_busy, steps_setup, router_teardown)
{
    fixture *f = *state;
    steps_attach(f, EDGE1, 1, "phone", 4);
    watch(f, EDGE2, 9, "default/ann", BOB, false);
    Mesh__Fault busy = MESH__FAULT__INIT;
    busy.code = FAULT_BUSY;
    MESH_MSG(msg, FAULT, fault, &busy);
    msg.corr = permit_request(f)->corr;
    router_feed(f, STORE1, &msg);
    router_advance(f, ROUTER_WATCH_PAUSE_MS - 1);
    assert_int_equal(count(f, MESH__MSG__BODY_PERMIT), 0);
    router_advance(f, 1);
    permit(f, router_only(f, STORE1, MESH__MSG__BODY_PERMIT)->corr, 3);
    assert_int_equal(updates_within(f, EDGE2, ROUTER_HINTS_MS).last.state, ONLINE);
}

TEST_WITH(invalid_messages_are_counted, steps_setup, router_teardown)
{
    fixture *f = *state;
    watch(f, EDGE2, 9, "", BOB, false);
    watch(f, EDGE2, 9, "default/ann", "no id", false);
    assert_int_equal(metric_of(f, "parley_router_malformed_total"), 2);
    activity(f, EDGE2, 7, ACTIVE, 0); /* unknown session */
    assert_int_equal(metric_of(f, "parley_router_presence_users"), 0);
}

/* The presence tick gets longer while the event loop runs late, and shorter again once the loop is on time. */
TEST_WITH(the_tick_gets_longer_under_load, steps_setup, router_teardown)
{
    fixture *f = *state;
    ann_sees_bob(f, 3);
    assert_int_equal(metric_of(f, "parley_router_presence_tick_ms"), ROUTER_PRESENCE_MS);
    for (int late = 1; late >= 0; late--) {
        for (int i = 0; i < 40; i++) {
            activity(f, EDGE1, 1, i % 2 == 0 ? OPEN : ACTIVE, 1);
            f->now.mono = router_core_hints(f->core, f->now, f->out) + (late ? ROUTER_HINTS_LATE_MS : 0);
        }
        assert_int_equal(metric_of(f, "parley_router_presence_tick_ms"),
                         late ? ROUTER_PRESENCE_SLOW_MS : ROUTER_PRESENCE_MS);
    }
    router_collect(f);
}

/* The router counts each edge's reconnects. A subscription is valid only while the count has the value that the
 * subscription recorded. The count wraps around after ROUTER_LINK_GENERATIONS reconnects, which must not revive an old
 * subscription that has not been cleaned up yet. */
TEST_WITH(edge_must_resubscribe_after_its_run_counter_wraps, steps_setup, router_teardown)
{
    fixture *f = *state;
    ann_sees_bob(f, 3);
    for (int i = 0; i < ROUTER_LINK_GENERATIONS; i++) {
        down(f, EDGE2);
        up(f, EDGE2);
    }
    activity(f, EDGE1, 1, ASLEEP, 0);
    assert_int_equal(updates_within(f, EDGE2, MINUTE).people, 0);
    watch(f, EDGE2, 9, "default/ann", BOB, false);
    permit(f, permit_request(f)->corr, 3);
    assert_int_equal(updates_within(f, EDGE2, ROUTER_HINTS_MS).last.state, OFFLINE);
}

TEST_WITH(disabled_presence_sends_no_updates, steps_setup, router_teardown)
{
    fixture *f = *state;
    router_core_destroy(&f->core);
    assert_int_equal(mesh_conf_set(f->conf, "cluster.presence", "off"), MESH_OK);
    f->core = router_core_new(&(router_core_conf){ .conf = f->conf, .self = ROUTER1, .boot = BOOT }, f->now);
    up(f, EDGE1);
    up(f, EDGE2);
    up(f, STORE1);
    steps_set_ring(f, false);
    steps_attach(f, EDGE1, 1, "phone", 4);
    watch(f, EDGE2, 9, "default/ann", BOB, false);
    activity(f, EDGE1, 1, ASLEEP, 0);
    assert_int_equal(updates_within(f, EDGE2, MINUTE).frames, 0);
    assert_int_equal(metric_of(f, "parley_router_permits_total"), 0);
    down(f, EDGE1);
}
