/* Tests how a client session handles channels: notices, live posts, fetching the posts that it missed, slow mode, and
 * hidden messages. */
#include "tests/fixtures/client/client.h"
#include "tests/fixtures/client/client_steps.h"

#define CHAT "g:news"

static void on_message(void *arg, const Client__Message *m)
{
    record(arg, "%llu%s ", (unsigned long long)m->seq, m->deleted && !m->body[0] && !m->metadata[0] ? "(deleted)" : "");
}

static void on_notice(void *arg, const Client__Message *m)
{
    record(arg, "notice%llu ", (unsigned long long)m->notice->last_seq);
}

static void on_posts(void *arg, const Client__Posts *posts)
{
    assert_int_equal(posts->n_messages, 0);
    if (posts->ended) {
        record(arg, "ended%llu ", (unsigned long long)posts->last_seq);
    }
}

static void on_hidden(void *arg, const char *chat, uint64_t seq)
{
    record(arg, "hidden:%s/%llu ", chat, (unsigned long long)seq);
}

static int setup(void **state)
{
    static const client_handler handler = { .message = on_message,
                                            .notice = on_notice,
                                            .posts = on_posts,
                                            .hidden = on_hidden,
                                            .answer = client_steps_on_answer };
    client_steps_setup(state);
    fixture *f = *state;
    client_session_destroy(&f->s);
    client_session_conf conf = {
        .token = "t", .device = "d", .seed = 5, .in_order = true, .cursor = { .known = true, .era = ERA }
    };
    f->s = client_session_new(&conf, &handler, f, f->now);
    dial(f);
    welcome(f);
    client_session_focus(f->s, CHAT, false);
    take(f);
    return 0;
}

/* Returns the text entries from `first` to `last`. They are valid until the next call. */
static Client__Message **entries(uint64_t first, uint64_t last)
{
    static Client__Message all[8], *list[8];
    for (uint64_t i = 0; first + i <= last; i++) {
        client__message__init(&all[i]);
        all[i].chat = CHAT;
        all[i].seq = first + i;
        all[i].kind = CLIENT__ENTRY_KIND__ENTRY_KIND_TEXT;
        all[i].body = "text";
        list[i] = &all[i];
    }
    return list;
}

static void posts(fixture *f, uint64_t first, uint64_t last, bool ended)
{
    Client__Posts body = CLIENT__POSTS__INIT;
    body.chat = CHAT;
    body.messages = entries(first, last);
    body.n_messages = last + 1 - first;
    body.last_seq = last;
    body.ended = ended;
    Client__Event e = CLIENT__EVENT__INIT;
    e.body_case = CLIENT__EVENT__BODY_POSTS;
    e.posts = &body;
    input(f, &e);
}

static void head(fixture *f, uint64_t last)
{
    posts(f, last + 1, last, false);
}

/* Checks that the session's only new request asks for the entries after `after`, and returns its ID. */
static uint64_t expect_repair(fixture *f, uint64_t after)
{
    take(f);
    assert_int_equal(f->n_requests, 1);
    assert_int_equal(f->requests[0]->body_case, CLIENT__REQUEST__BODY_HISTORY);
    assert_int_equal(f->requests[0]->history->after, after);
    return f->requests[0]->id;
}

static void page(fixture *f, uint64_t id, uint64_t first, uint64_t last)
{
    Client__Page body = CLIENT__PAGE__INIT;
    body.chat = CHAT;
    body.messages = entries(first, last);
    body.n_messages = last + 1 - first;
    body.last_seq = last;
    Client__Event e = CLIENT__EVENT__INIT;
    e.id = id;
    e.body_case = CLIENT__EVENT__BODY_PAGE;
    e.page = &body;
    input(f, &e);
}

static void from_inbox(fixture *f, Client__Message m)
{
    m.chat = CHAT;
    m.era = ERA;
    m.inbox_seq = client_session_cursor(f->s).inbox_seq + 1;
    Client__Event e = CLIENT__EVENT__INIT;
    e.body_case = CLIENT__EVENT__BODY_MESSAGE;
    e.message = &m;
    input(f, &e);
}

static void notice(fixture *f, uint64_t last_seq)
{
    Client__ChannelNotice body = CLIENT__CHANNEL_NOTICE__INIT;
    body.last_seq = last_seq;
    body.role = CLIENT__ROLE__ROLE_MEMBER;
    Client__Message m = CLIENT__MESSAGE__INIT;
    m.notice = &body;
    from_inbox(f, m);
}

TEST_WITH(a_gap_in_live_posts_is_filled_in_order, setup, client_teardown)
{
    fixture *f = *state;
    head(f, 10);
    posts(f, 10, 11, false);
    assert_recorded(f, "11 ");
    posts(f, 14, 15, false);
    uint64_t id = expect_repair(f, 11);
    posts(f, 16, 16, false);
    assert_recorded(f, "");
    page(f, id, 12, 14);
    page(f, expect_repair(f, 14), 15, 17);
    posts(f, 17, 18, false);
    /* The application sees only the posts, not the responses to the requests that filled the gap. */
    assert_recorded(f, "12 13 14 15 16 17 18 ");
    assert_int_equal(client_session_waiting(f->s), 0);
}

TEST_WITH(posts_missed_while_offline_are_fetched, setup, client_teardown)
{
    fixture *f = *state;
    head(f, 10);
    client_session_closed(f->s, 0, f->now);
    client_steps_wait_for(f, CLIENT_WANT_CONNECT, CLIENT_BACKOFF_CAP_MS);
    dial(f);
    welcome(f);
    take(f);
    assert_string_equal(f->requests[0]->focus->chat, CHAT);
    assert_int_equal(f->requests[0]->focus->known, 10);
    head(f, 12);
    page(f, expect_repair(f, 10), 11, 12);
    assert_recorded(f, "11 12 ");
}

TEST_WITH(follow_starts_at_the_given_seq_and_skips_expired_entries, setup, client_teardown)
{
    fixture *f = *state;
    client_session_follow(f->s, CHAT, 2);
    head(f, 9);
    page(f, expect_repair(f, 2), 6, 7);
    page(f, expect_repair(f, 7), 10, 9); /* empty */
    posts(f, 10, 10, false);
    assert_recorded(f, "6 7 10 ");
    assert_int_equal(client_session_waiting(f->s), 0);
}

TEST_WITH(staff_receive_each_entry_once, setup, client_teardown)
{
    fixture *f = *state;
    head(f, 10);
    from_inbox(f, **entries(10, 10)); /* the inbox is behind the live posts */
    posts(f, 11, 12, false);
    from_inbox(f, **entries(11, 11));
    from_inbox(f, **entries(12, 12));
    from_inbox(f, **entries(13, 13));
    posts(f, 13, 14, false);
    assert_recorded(f, "10 11 12 13 14 ");
    assert_int_equal(client_session_waiting(f->s), 0);
}

TEST_WITH(a_notice_reveals_that_the_newest_post_was_lost, setup, client_teardown)
{
    fixture *f = *state;
    head(f, 10);
    notice(f, 10);
    notice(f, 11);
    page(f, expect_repair(f, 10), 11, 11);
    assert_recorded(f, "notice10 notice11 11 ");
}

TEST_WITH(live_posts_continue_after_the_entry_that_converts_a_group, setup, client_teardown)
{
    fixture *f = *state;
    Client__Message rules = **entries(5, 5);
    rules.kind = CLIENT__ENTRY_KIND__ENTRY_KIND_RULES;
    rules.channel = true;
    from_inbox(f, rules);
    take(f);
    assert_string_equal(f->requests[0]->focus->chat, CHAT);
    head(f, 6);
    page(f, expect_repair(f, 5), 6, 6);
    assert_recorded(f, "5 6 ");
}

TEST_WITH(posts_just_before_a_conversion_to_a_group_are_fetched, setup, client_teardown)
{
    fixture *f = *state;
    head(f, 10);
    posts(f, 11, 10, true);
    Client__Message rules = **entries(12, 12);
    rules.kind = CLIENT__ENTRY_KIND__ENTRY_KIND_RULES;
    from_inbox(f, rules);
    take(f);
    const Client__Request *r = f->requests[f->n_requests - 1];
    assert_int_equal(r->history->after, 10);
    page(f, r->id, 11, 12);
    assert_recorded(f, "ended10 12 11 ");
}

TEST_WITH(the_end_is_reported_after_the_last_repair, setup, client_teardown)
{
    fixture *f = *state;
    head(f, 10);
    posts(f, 12, 12, true);
    uint64_t id = expect_repair(f, 10);
    assert_recorded(f, "");
    client_steps_error(f, id, FAULT_NOT_FOUND, CLIENT__RETRY__RETRY_NO, 0);
    assert_recorded(f, "ended10 ");
    assert_int_equal(client_session_waiting(f->s), 0);
}

TEST_WITH(an_ended_channel_is_reopened_only_after_a_rejoin, setup, client_teardown)
{
    fixture *f = *state;
    posts(f, 1, 0, true);
    welcome(f); /* a long poll has started a new session */
    take(f);
    assert_int_equal(f->n_requests, 0);
    notice(f, 10);
    take(f);
    assert_string_equal(f->requests[0]->focus->chat, CHAT);
}

TEST_WITH(evicting_a_channel_ends_its_posts, setup, client_teardown)
{
    fixture *f = *state;
    head(f, 10);
    head(f, 12);
    for (int i = 0; i < CLIENT_FOCUS_MAX; i++) {
        client_session_focus(f->s, (char[]){ (char)('a' + i), 0 }, false);
    }
    posts(f, 11, 11, false);
    assert_recorded(f, "ended10 ");
    assert_int_equal(client_session_waiting(f->s), 0);
}

TEST_WITH(an_empty_entry_with_seq_0_only_advances_the_cursor, setup, client_teardown)
{
    fixture *f = *state;
    /* A client that did not request the "channels" feature receives a channel notice as an empty entry. */
    from_inbox(f, (Client__Message)CLIENT__MESSAGE__INIT);
    from_inbox(f, **entries(1, 1));
    from_inbox(f, (Client__Message)CLIENT__MESSAGE__INIT);
    from_inbox(f, **entries(2, 2));
    assert_recorded(f, "1 2 ");
    assert_int_equal(client_session_cursor(f->s).inbox_seq, 4);
    assert_int_equal(client_session_state(f->s), CLIENT_READY);
}

TEST_WITH(slow_mode_delays_only_its_own_chat, setup, client_teardown)
{
    fixture *f = *state;
    uint64_t id;
    assert_int_equal(client_session_send(f->s, CHAT, NULL, NULL, "first", &id), MESH_OK);
    take(f);
    client_steps_chat_limit(f, id, "slow_mode", 1000);
    assert_int_equal(client_session_send(f->s, CHAT, NULL, NULL, "second", NULL), MESH_OK);
    assert_int_equal(client_session_send(f->s, "g:other", NULL, NULL, "third", NULL), MESH_OK);
    take(f);
    assert_int_equal(f->n_requests, 1);
    assert_string_equal(f->requests[0]->send->body, "third");
}

TEST_WITH(posts_that_the_channels_limit_rejects_fail_once_they_are_old, setup, client_teardown)
{
    fixture *f = *state;
    uint64_t first, second;
    assert_int_equal(client_session_send(f->s, CHAT, NULL, NULL, "first", &first), MESH_OK);
    assert_int_equal(client_session_send(f->s, CHAT, NULL, NULL, "second", &second), MESH_OK);
    take(f);
    client_steps_chat_limit(f, first, "channel_posts", 1000);
    assert_int_equal(client_session_waiting(f->s), 2);

    f->now += CLIENT_POST_MS;
    take(f);
    client_steps_chat_limit(f, first, "channel_posts", 1000);
    assert_int_equal(client_session_waiting(f->s), 1);
    take(f);
    client_steps_chat_limit(f, second, "channel_posts", 1000);
    assert_int_equal(client_session_waiting(f->s), 0);
}

TEST_WITH(rules_entry_releases_a_message_that_waits_for_slow_mode, setup, client_teardown)
{
    fixture *f = *state;
    uint64_t id;
    assert_int_equal(client_session_send(f->s, CHAT, NULL, NULL, "waiting", &id), MESH_OK);
    take(f);
    client_steps_chat_limit(f, id, "slow_mode", 10000);
    from_inbox(f, **entries(1, 1));
    take(f);
    assert_int_equal(f->n_requests, 0);
    Client__Message rules = **entries(2, 2);
    rules.kind = CLIENT__ENTRY_KIND__ENTRY_KIND_RULES;
    from_inbox(f, rules);
    take(f);
    assert_int_equal(f->n_requests, 1);
    assert_int_equal(f->requests[0]->id, id);
}

TEST_WITH(change_that_waits_for_cold_storage_delays_only_its_own_message, setup, client_teardown)
{
    fixture *f = *state;
    Client__Error error = CLIENT__ERROR__INIT;
    Client__Event event = CLIENT__EVENT__INIT;
    Client__MessageDelete change = CLIENT__MESSAGE_DELETE__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    uint64_t second;
    change.chat = (char *)CHAT;
    change.seq = 2;
    request.body_case = CLIENT__REQUEST__BODY_MESSAGE_DELETE;
    request.message_delete = &change;
    assert_int_equal(client_session_request(f->s, &request, &event.id), MESH_OK);
    assert_int_equal(client_session_request(f->s, &request, &second), MESH_OK);
    assert_int_equal(client_session_send(f->s, CHAT, NULL, NULL, "new", NULL), MESH_OK);
    take(f);
    error.code = FAULT_UNAVAILABLE;
    error.retry = CLIENT__RETRY__RETRY_SAME;
    error.after_ms = 1000;
    error.chat_limit = (char *)"cold_storage";
    event.body_case = CLIENT__EVENT__BODY_ERROR;
    event.error = &error;
    input(f, &event);
    take(f);
    assert_int_equal(f->n_requests, 1);
    assert_string_equal(f->requests[0]->send->body, "new");
}

TEST_WITH(a_long_rate_limit_of_the_user_delays_all_chats, setup, client_teardown)
{
    fixture *f = *state;
    uint64_t id;
    assert_int_equal(client_session_send(f->s, CHAT, NULL, NULL, "first", &id), MESH_OK);
    take(f);
    client_steps_error(f, id, FAULT_RATE_LIMITED, CLIENT__RETRY__RETRY_SAME, 30000);
    assert_int_equal(client_session_send(f->s, "g:other", NULL, NULL, "second", NULL), MESH_OK);
    take(f);
    assert_int_equal(f->n_requests, 0);
}

static void hide(fixture *f, uint64_t *seqs, size_t n)
{
    Client__ChatState own = CLIENT__CHAT_STATE__INIT, *list[] = { &own };
    own.chat = CHAT;
    own.hidden = seqs;
    own.n_hidden = n;
    Client__StateChanges changes = CLIENT__STATE_CHANGES__INIT;
    changes.era = ERA;
    changes.state_seq = client_session_cursor(f->s).state_seq + 1;
    changes.chats = list;
    changes.n_chats = 1;
    Client__Event e = CLIENT__EVENT__INIT;
    e.body_case = CLIENT__EVENT__BODY_STATE;
    e.state = &changes;
    input(f, &e);
}

TEST_WITH(hidden_messages_are_reported_once_and_arrive_as_deleted, setup, client_teardown)
{
    fixture *f = *state;
    uint64_t seqs[] = { 2, 1 };
    hide(f, seqs, 1);
    from_inbox(f, **entries(1, 1));
    from_inbox(f, **entries(2, 2));
    Client__Message edit = **entries(3, 3);
    edit.kind = CLIENT__ENTRY_KIND__ENTRY_KIND_EDITED;
    edit.ref_seq = 2;
    edit.metadata = "{\"secret\":1}";
    from_inbox(f, edit);
    hide(f, seqs, 2);
    assert_recorded(f, "hidden:" CHAT "/2 1 2(deleted) 3(deleted) hidden:" CHAT "/1 ");
}
