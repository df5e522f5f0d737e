/* Tests that focus, watch list and activity state are sent once, and again after each reconnect. */
#include "tests/fixtures/client/client.h"
#include "tests/fixtures/client/client_steps.h"

static void reconnect(fixture *f)
{
    client_session_closed(f->s, 0, f->now);
    client_steps_wait_for(f, CLIENT_WANT_CONNECT, CLIENT_BACKOFF_CAP_MS);
    dial(f);
}

TEST_WITH(focus_is_resent_after_a_reconnect, client_steps_setup, client_teardown)
{
    fixture *f = *state;
    client_session_focus(f->s, "a", false); /* set the focus before connecting */
    client_session_typing(f->s, "a", false);
    dial(f);
    welcome(f);
    take(f);
    assert_int_equal(f->n_requests, 1);
    assert_string_equal(f->requests[0]->focus->chat, "a");
    client_session_focus(f->s, "b", false);
    client_session_typing(f->s, "b", false);
    client_session_typing(f->s, "c", false); /* not focused */
    client_session_focus(f->s, "a", true);
    take(f);
    assert_int_equal(f->n_requests, 3);
    assert_string_equal(f->requests[1]->typing->chat, "b");
    assert_int_equal(f->requests[1]->id, 0);
    assert_true(f->requests[2]->focus->off);
    reconnect(f);
    welcome(f);
    take(f);
    assert_int_equal(f->n_requests, 1);
    assert_string_equal(f->requests[0]->focus->chat, "b");
}

TEST_WITH(ninth_focus_evicts_the_oldest, client_steps_setup, client_teardown)
{
    fixture *f = *state;
    for (int i = 0; i <= CLIENT_FOCUS_MAX; i++) {
        char chat[16];
        snprintf(chat, sizeof chat, "c%d", i);
        client_session_focus(f->s, chat, false);
    }
    dial(f);
    welcome(f);
    take(f);
    assert_int_equal(f->n_requests, CLIENT_FOCUS_MAX);
    assert_string_equal(f->requests[0]->focus->chat, "c1");
}

static void on_presence(void *arg, const Client__Presence *presence)
{
    for (size_t i = 0; i < presence->n_users; i++) {
        record(arg, "%s:%d ", presence->users[i]->user, presence->users[i]->state);
    }
}

static void people(fixture *f, uint64_t id, const char *user)
{
    Client__PersonNow now = CLIENT__PERSON_NOW__INIT, *list[] = { &now };
    now.user = (char *)(uintptr_t)user;
    now.state = CLIENT__PRESENCE_STATE__PRESENCE_STATE_AWAY;
    Client__Presence presence = CLIENT__PRESENCE__INIT;
    presence.users = list;
    presence.n_users = 1;
    Client__Event e = CLIENT__EVENT__INIT;
    e.id = id;
    e.body_case = CLIENT__EVENT__BODY_PRESENCE;
    e.presence = &presence;
    input(f, &e);
}

TEST_WITH(watch_list_is_resent_after_a_reconnect, client_steps_setup, client_teardown)
{
    static const client_handler handler = { .presence = on_presence };
    static const char *const first[] = { "ann" }, *const second[] = { "bob", "cat" };
    fixture *f = *state;
    client_session_destroy(&f->s);
    client_session_conf conf = { .token = "t", .device = "d", .seed = 5 };
    f->s = client_session_new(&conf, &handler, f, f->now);
    client_session_watch(f->s, first, 1); /* set the watch list before connecting */
    dial(f);
    welcome(f);
    take(f);
    assert_int_equal(f->n_requests, 1);
    assert_string_equal(f->requests[0]->watch->users[0], "ann");
    people(f, f->requests[0]->id, "ann");
    people(f, 0, "ann");
    assert_recorded(f, "ann:2 ann:2 ");
    client_session_watch(f->s, first, 1);
    client_session_watch(f->s, second, 2); /* replaces the unsent list */
    take(f);
    assert_int_equal(f->n_requests, 1);
    assert_int_equal(f->requests[0]->watch->n_users, 2);
    reconnect(f); /* reconnect before the watch request is answered */
    welcome(f);
    take(f);
    assert_int_equal(f->n_requests, 1);
    assert_string_equal(f->requests[0]->watch->users[1], "cat");
    people(f, f->requests[0]->id, "cat");
    assert_recorded(f, "cat:2 ");
    assert_int_equal(client_session_waiting(f->s), 0);
    reconnect(f); /* reconnect after the watch request was answered */
    welcome(f);
    take(f);
    assert_int_equal(f->n_requests, 1);
}

TEST_WITH(at_most_200_users_are_watched, client_steps_setup, client_teardown)
{
    fixture *f = *state;
    const char *users[CLIENT_WATCH_MAX + 1];
    for (size_t i = 0; i <= CLIENT_WATCH_MAX; i++) {
        users[i] = "ann";
    }
    client_session_watch(f->s, users, CLIENT_WATCH_MAX + 1);
    dial(f);
    welcome(f);
    take(f);
    assert_int_equal(f->requests[0]->watch->n_users, CLIENT_WATCH_MAX);
}

TEST_WITH(activity_state_is_sent_in_hello_and_separately, client_steps_setup, client_teardown)
{
    fixture *f = *state;
    client_session_activity(f->s, CLIENT__ACTIVITY__ACTIVITY_AWAY);
    dial(f);
    assert_int_equal(f->requests[0]->hello->state, CLIENT__ACTIVITY__ACTIVITY_AWAY);
    welcome(f);
    take(f);
    /* hello already includes the activity state, but the client sends a separate state request too, because only that
     * request suppresses push notifications. */
    assert_int_equal(f->n_requests, 1);
    assert_int_equal(f->requests[0]->state->state, CLIENT__ACTIVITY__ACTIVITY_AWAY);
    client_session_activity(f->s, CLIENT__ACTIVITY__ACTIVITY_ACTIVE);
    client_session_activity(f->s, CLIENT__ACTIVITY__ACTIVITY_ACTIVE);
    take(f);
    assert_int_equal(f->n_requests, 1);
    reconnect(f);
    assert_int_equal(f->requests[0]->hello->state, CLIENT__ACTIVITY__ACTIVITY_ACTIVE);
    welcome(f);
    take(f);
    assert_int_equal(f->requests[0]->state->state, CLIENT__ACTIVITY__ACTIVITY_ACTIVE);
}
