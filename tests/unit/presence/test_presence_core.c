/* Tests the presence core, first in random scenarios against a simple model that checks every user at every step, then
 * in individual cases. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/rand.h"
#include "presence/core.h"
#include "tests/fixtures/fixture.h"
#include "tests/fixtures/heap.h"

#define STEP_MS 250
#define AWAY_MS 60000
#define USERS 24
#define STEPS 4000

static const mesh_hash_key hash_key = { "0123456789abcde" };

typedef struct model_user { /* one user in the model */
    char id[32];
    mesh_slot slot;
    presence_fact fact;
    mesh_ms active_at, gone_at;
    presence_state state;
    presence_state reported; /* last state reported by the core */
    bool left;               /* went offline, but the core has not reported it yet */
} model_user;

typedef struct scenario {
    mesh_rand rand;
    presence_core *core;
    model_user users[USERS];
    bool own[MESH_SLOTS];
    mesh_ms heard_since[MESH_SLOTS];
    mesh_ms now;
} scenario;

static unsigned chance(scenario *s, unsigned below)
{
    return (unsigned)mesh_rand_below(&s->rand, below);
}

/* ---- the model ---- */

static void update_model(const scenario *s, model_user *u)
{
    if (u->fact == PRESENCE_ACTIVE) {
        u->active_at = s->now;
        u->state = PRESENCE_ONLINE;
    } else if (u->fact == PRESENCE_OPEN) {
        bool lately = u->active_at != PRESENCE_LONG_AGO && s->now - u->active_at < AWAY_MS;
        u->state = lately ? PRESENCE_ONLINE : PRESENCE_AWAY;
    } else {
        bool gone = u->gone_at == PRESENCE_LONG_AGO || s->now - u->gone_at >= PRESENCE_GRACE_MS;
        bool sure = s->own[u->slot] && s->now - s->heard_since[u->slot] >= PRESENCE_GRACE_MS;
        if (gone && sure) {
            u->left = u->left || u->state > PRESENCE_OFFLINE;
            u->state = PRESENCE_OFFLINE;
            u->active_at = PRESENCE_LONG_AGO;
        }
    }
}

/* ---- random events ---- */

static void change_fact(scenario *s, model_user *u)
{
    presence_fact fact = (presence_fact)chance(s, 3);
    mesh_ms at = s->now - (mesh_ms)chance(s, 400) * STEP_MS;
    if (fact == PRESENCE_OPEN && chance(s, 2) == 0) {
        at = PRESENCE_LONG_AGO;
    }
    if (!s->own[u->slot]) {
        return;
    }
    presence_core_set(s->core, u->id, fact, at, s->now);
    if (fact == PRESENCE_OPEN && u->fact != PRESENCE_ACTIVE) {
        u->active_at = at > u->active_at ? at : u->active_at;
    }
    if (fact == PRESENCE_GONE && u->fact != PRESENCE_GONE) {
        u->gone_at = at;
    }
    u->fact = fact;
}

/* Asserts that only users who went offline are reported, each of them once. */
static void take_left(scenario *s)
{
    for (presence_user *user; (user = presence_core_take_left(s->core)) != NULL;) {
        model_user *u = &s->users[atoi(user->id + strlen("default/"))];
        assert_true(u->left);
        u->left = false;
    }
}

static void visit(void *arg, presence_user *user)
{
    assert_non_null(presence_core_find(((scenario *)arg)->core, user->id));
}

/* Changes the owned slots. As in a router, users in lost slots have their sessions closed and are removed. */
static void change_ring(scenario *s)
{
    for (size_t i = 0; i < MESH_SLOTS; i++) {
        bool own = chance(s, 4) != 0;
        s->heard_since[i] = own && !s->own[i] ? s->now : s->heard_since[i];
        s->own[i] = own;
    }
    presence_core_ring(s->core, s->own, s->now);
    for (size_t at = 0; (at = presence_core_sweep(s->core, at, 7, visit, s, s->now)) != 0;) {
    }
    take_left(s);
    for (size_t i = 0; i < USERS; i++) {
        model_user *u = &s->users[i];
        presence_user *user = presence_core_find(s->core, u->id);
        if (!s->own[u->slot]) {
            if (user != NULL) {
                user->watched = NULL;
                presence_core_release(s->core, user);
            }
            assert_null(presence_core_find(s->core, u->id));
            u->fact = PRESENCE_GONE;
            u->state = u->reported = PRESENCE_UNKNOWN;
            u->active_at = u->gone_at = PRESENCE_LONG_AGO;
        }
    }
}

static void watch(scenario *s, model_user *u)
{
    if (s->own[u->slot]) {
        presence_user *user = presence_core_get(s->core, u->id, s->now);
        user->watched = chance(s, 2) == 0 ? (struct router_watched *)(void *)u : NULL;
    }
}

static void pass_time(scenario *s)
{
    mesh_ms ms = chance(s, 50) == 0 ? 10000 : (mesh_ms)(1 + chance(s, 8)) * STEP_MS;
    s->now += ms;
    for (size_t i = 0; i < MESH_SLOTS && ms > PRESENCE_PAUSE_MS; i++) {
        s->heard_since[i] = s->now;
    }
}

static void compare(scenario *s)
{
    presence_core_turn(s->core, SIZE_MAX, s->now);
    for (presence_user *user; (user = presence_core_take(s->core, false)) != NULL;) {
        model_user *u = &s->users[atoi(user->id + strlen("default/"))];
        assert_true(u->reported != user->state || user->watched != NULL);
        u->reported = (presence_state)user->state;
    }
    for (size_t i = 0; i < USERS; i++) {
        update_model(s, &s->users[i]);
    }
    take_left(s);
    for (size_t i = 0; i < USERS; i++) {
        model_user *u = &s->users[i];
        assert_false(u->left);
        const presence_user *user = presence_core_find(s->core, u->id);
        if (user != NULL) {
            assert_int_equal(user->state, u->state);
            assert_int_equal(u->reported, u->state);
        } else {
            assert_true(u->state <= PRESENCE_OFFLINE);
        }
        presence_core_release(s->core, presence_core_get(s->core, u->id, s->now));
        /* The core has forgotten the user, so a later watch starts from the unknown state. */
        if (presence_core_find(s->core, u->id) == NULL) {
            u->reported = u->state = PRESENCE_UNKNOWN;
            u->gone_at = PRESENCE_LONG_AGO;
        }
    }
}

static void random_scenario(uint64_t seed)
{
    scenario *s = calloc(1, sizeof *s);
    *s = (scenario){ .rand = { seed }, .now = 1000000 };
    s->core = presence_core_new(&hash_key, AWAY_MS, s->now);
    for (size_t i = 0; i < USERS; i++) {
        model_user *u = &s->users[i];
        (void)snprintf(u->id, sizeof u->id, "default/%zu", i);
        u->slot = mesh_id_slot(&hash_key, u->id);
        u->active_at = u->gone_at = PRESENCE_LONG_AGO;
    }
    change_ring(s);
    for (int i = 0; i < STEPS; i++) {
        model_user *u = &s->users[chance(s, USERS)];
        unsigned what = chance(s, 100);
        if (what < 50) {
            change_fact(s, u);
        } else if (what < 70) {
            watch(s, u);
        } else if (what == 99) {
            change_ring(s);
        }
        compare(s);
        pass_time(s);
        compare(s);
    }
    presence_core_destroy(&s->core);
    free(s);
}

TEST(core_matches_the_model)
{
    for (uint64_t seed = 1; seed <= test_sized(12, 60); seed++) {
        random_scenario(seed);
    }
}

/* ---- individual cases ---- */

static presence_core *core_of_all(mesh_ms now)
{
    static bool own[MESH_SLOTS];
    memset(own, true, sizeof own);
    presence_core *core = presence_core_new(&hash_key, AWAY_MS, now);
    presence_core_ring(core, own, now);
    return core;
}

static presence_state state_at(presence_core *core, mesh_ms now)
{
    for (mesh_ms next; (next = presence_core_turn(core, 1000, now)) <= now;) {
    }
    const presence_user *ann = presence_core_find(core, "default/ann");
    return ann != NULL ? (presence_state)ann->state : PRESENCE_UNKNOWN;
}

TEST(quick_reconnect_causes_no_state_change)
{
    presence_core *core = core_of_all(0);
    presence_core_set(core, "default/ann", PRESENCE_ACTIVE, 0, 0);
    assert_int_equal(state_at(core, 0), PRESENCE_ONLINE);
    assert_non_null(presence_core_take(core, false));
    presence_core_set(core, "default/ann", PRESENCE_GONE, 1000, 1000);
    for (mesh_ms t = 1000; t < 1000 + PRESENCE_GRACE_MS; t += 500) {
        assert_int_equal(state_at(core, t), PRESENCE_ONLINE);
    }
    presence_core_set(core, "default/ann", PRESENCE_ACTIVE, 0, 15500);
    assert_int_equal(state_at(core, 15500), PRESENCE_ONLINE);
    assert_null(presence_core_take(core, false));
    presence_core_destroy(&core);
}

TEST(reconnect_without_activity_does_not_set_online)
{
    presence_core *core = core_of_all(0);
    presence_core_get(core, "default/ann", 0)->watched = (struct router_watched *)(void *)core;
    /* The core has only just acquired the user's slot, so it does not know the user's state yet. */
    assert_int_equal(state_at(core, 0), PRESENCE_UNKNOWN);
    for (mesh_ms t = 0; t <= PRESENCE_GRACE_MS; t += 500) {
        assert_int_equal(state_at(core, t), t < PRESENCE_GRACE_MS ? PRESENCE_UNKNOWN : PRESENCE_OFFLINE);
    }
    presence_core_set(core, "default/ann", PRESENCE_OPEN, PRESENCE_LONG_AGO, 15500);
    assert_int_equal(state_at(core, 15500), PRESENCE_AWAY);
    presence_core_set(core, "default/ann", PRESENCE_ACTIVE, 0, 16000);
    assert_int_equal(state_at(core, 16000), PRESENCE_ONLINE);
    presence_core_set(core, "default/ann", PRESENCE_OPEN, 16000, 16500);
    for (mesh_ms t = 16500; t <= 16500 + AWAY_MS; t += 500) {
        assert_int_equal(state_at(core, t), t < 16500 + AWAY_MS ? PRESENCE_ONLINE : PRESENCE_AWAY);
    }
    presence_core_destroy(&core);
}

TEST(user_silent_beyond_the_grace_period_goes_offline_immediately)
{
    presence_core *core = core_of_all(0);
    presence_core_set(core, "default/ann", PRESENCE_ACTIVE, 0, 0);
    for (mesh_ms t = 0; t <= 75000; t += 500) {
        assert_int_equal(state_at(core, t), PRESENCE_ONLINE);
    }
    presence_core_set(core, "default/ann", PRESENCE_GONE, 0, 75000);
    assert_int_equal(state_at(core, 75000), PRESENCE_OFFLINE);
    const presence_user *ann = presence_core_take(core, false);
    assert_int_equal(ann->since, 0);
    assert_ptr_equal(presence_core_take_left(core), ann);
    assert_null(presence_core_take_left(core));
    presence_core_destroy(&core);
}

TEST(work_per_turn_is_limited)
{
    presence_core *core = core_of_all(0);
    char id[32];
    for (int i = 0; i < 1000; i++) {
        (void)snprintf(id, sizeof id, "default/%d", i);
        presence_core_set(core, id, PRESENCE_ACTIVE, 0, 0);
        presence_core_set(core, id, PRESENCE_GONE, 0, 0);
    }
    for (mesh_ms t = 0; t < PRESENCE_GRACE_MS; t += 1000) {
        presence_core_turn(core, 1000, t);
    }
    unsigned turns = 1;
    while (presence_core_turn(core, 100, PRESENCE_GRACE_MS) <= PRESENCE_GRACE_MS) {
        turns++;
    }
    assert_in_range(turns, 10, 12);
    presence_core_destroy(&core);
}

/* The 200 bytes cover only the presence core. They exclude the router's session data, which exists even without
 * presence. */
TEST(online_user_needs_at_most_200_bytes)
{
    if (!heap_is_known()) {
        skip();
    }
    enum { ONLINE = 20000 };
    presence_core *core = core_of_all(0);
    char id[32];
    size_t before = heap_bytes();
    for (unsigned i = 0; i < ONLINE; i++) {
        (void)snprintf(id, sizeof id, "default/u%06u", i);
        presence_core_set(core, id, PRESENCE_ACTIVE, 0, 0);
    }
    double each = (double)(heap_bytes() - before) / ONLINE;
    print_message("%.1f bytes per user\n", each);
    assert_true(each > 50 && each <= 200);
    presence_core_destroy(&core);
}
