
/* Tests the client's session state machine, with server events that come from the test. */
#include "mesh/text/ulid.h"
#include "tests/fixtures/client/client.h"
#include "tests/fixtures/client/client_steps.h"

static void sent(fixture *f, uint64_t id)
{
    Client__Sent sent = CLIENT__SENT__INIT;
    sent.state = CLIENT__SENT_STATE__SENT_STATE_SENT;
    Client__Event e = CLIENT__EVENT__INIT;
    e.id = id;
    e.body_case = CLIENT__EVENT__BODY_ACK;
    e.ack = &sent;
    input(f, &e);
}

TEST_WITH(hello_carries_the_cursor, client_steps_setup, client_teardown)
{
    fixture *f = *state;
    dial(f);
    assert_null(f->requests[0]->hello->cursor);
    assert_string_equal(f->requests[0]->hello->device, "d");
    welcome(f);
    client_steps_resync(f, ERA, 10);
    client_steps_message(f, 11, "a", 1);
    assert_recorded(f, "resync@10 a/1 ");
    client_session_closed(f->s, 0, f->now);
    client_steps_wait_for(f, CLIENT_WANT_CONNECT, CLIENT_BACKOFF_CAP_MS);
    dial(f);
    assert_non_null(f->requests[0]->hello->cursor);
    assert_int_equal(f->requests[0]->hello->cursor->era, ERA);
    assert_int_equal(f->requests[0]->hello->cursor->inbox_seq, 11);
}

TEST_WITH(message_changes_are_sent_as_ordinary_requests, client_steps_setup, client_teardown)
{
    static const char *const features[] = { "edits", NULL };
    fixture *f = *state;
    client_session_destroy(&f->s);
    client_session_conf conf = { .token = "t", .device = "d", .seed = 5, .features = features };
    f->s = client_session_new(&conf, &client_steps_handler, f, f->now);
    dial(f);
    assert_int_equal(f->requests[0]->hello->n_features, 1);
    assert_string_equal(f->requests[0]->hello->features[0], "edits");
    welcome(f);
    uint64_t id;
    assert_int_equal(client_session_edit(f->s, "c", 4, "new", &id), MESH_OK);
    assert_int_equal(client_session_delete(f->s, "c", 5, true, NULL), MESH_OK);
    assert_int_equal(client_session_react(f->s, "c", 6, "+1", true, NULL), MESH_OK);
    assert_int_equal(client_session_pin(f->s, "c", 7, false, NULL), MESH_OK);
    assert_int_equal(client_session_reply(f->s, "c", 8, "yes", NULL), MESH_OK);
    take(f);
    assert_int_equal(f->n_requests, 5);
    assert_int_equal(f->requests[0]->id, id);
    assert_int_equal(f->requests[0]->message_edit->seq, 4);
    assert_string_equal(f->requests[0]->message_edit->body, "new");
    assert_true(f->requests[1]->message_delete->for_me);
    assert_true(f->requests[2]->message_react->off);
    assert_int_equal(f->requests[3]->message_pin->seq, 7);
    assert_int_equal(f->requests[4]->send->reply_to, 8);
    assert_string_not_equal(f->requests[4]->send->client_msg_id, f->requests[0]->message_edit->client_msg_id);
}

static mesh_ms device_wall;

static mesh_time device_clock(void)
{
    return (mesh_time){ .wall = device_wall };
}

static void assert_next_id_starts_with(fixture *f, const char *time)
{
    char id[33], other[33];
    client_session_msg_id(f->s, id);
    client_session_msg_id(f->s, other);
    assert_int_equal(strlen(id), 26);
    assert_int_equal(strspn(id, "0123456789ABCDEFGHJKMNPQRSTVWXYZ"), 26);
    assert_memory_equal(id, time, 10);
    assert_memory_not_equal(id + 10, other + 10, 8);
    assert_memory_not_equal(id + 18, other + 18, 8);
}

TEST_WITH(generated_ids_are_ulids_on_the_clock_of_the_server, client_steps_setup, client_teardown)
{
    fixture *f = *state;
    client_session_destroy(&f->s);
    client_session_conf conf = { .token = "t", .device = "d", .clock = device_clock, .new_ulid = mesh_ulid_new };
    f->s = client_session_new(&conf, &client_steps_handler, f, f->now);
    device_wall = 1800000000000;
    assert_next_id_starts_with(f, "01MCC5RM00");

    dial(f);
    Client__Welcome body = CLIENT__WELCOME__INIT;
    body.server_time_ms = 1469918176385;
    Client__Event e = CLIENT__EVENT__INIT;
    e.id = f->requests[0]->id;
    e.body_case = CLIENT__EVENT__BODY_WELCOME;
    e.welcome = &body;
    input(f, &e);
    assert_next_id_starts_with(f, "01ARYZ6S41");
    device_wall += 32;
    assert_next_id_starts_with(f, "01ARYZ6S51");

    char derived[33];
    client_session_about(f->s, "task");
    client_session_msg_id(f->s, derived);
    assert_string_equal(derived, "436fe441a4e8e2cf8dcf747e9fb74a56");
}

TEST_WITH(a_request_that_names_a_seq_carries_the_era_of_the_cursor, client_steps_setup, client_teardown)
{
    fixture *f = *state;
    dial_and_welcome(f);
    client_steps_resync(f, 77, 0);
    assert_int_equal(client_session_delete(f->s, "c", 5, false, NULL), MESH_OK);
    assert_int_equal(client_session_reply(f->s, "d", 8, "yes", NULL), MESH_OK);
    assert_int_equal(client_session_send(f->s, "e", NULL, NULL, "plain", NULL), MESH_OK);
    Client__ChatUnread unread = CLIENT__CHAT_UNREAD__INIT;
    Client__Request mark = CLIENT__REQUEST__INIT;
    unread.chat = (char *)"f";
    unread.seq = 3;
    mark.body_case = CLIENT__REQUEST__BODY_CHAT_UNREAD;
    mark.chat_unread = &unread;
    assert_int_equal(client_session_request(f->s, &mark, NULL), MESH_OK);
    take(f);
    assert_int_equal(f->requests[3]->chat_unread->cursor_era, 77);
    assert_int_equal(f->requests[0]->message_delete->cursor_era, 77);
    assert_int_equal(f->requests[1]->send->cursor_era, 77);
    assert_int_equal(f->requests[2]->send->cursor_era, 0);
}

static void receive_state(fixture *f, uint64_t era, uint64_t state_seq)
{
    Client__StateChanges changes = CLIENT__STATE_CHANGES__INIT;
    changes.era = era;
    changes.state_seq = state_seq;
    Client__Event e = CLIENT__EVENT__INIT;
    e.body_case = CLIENT__EVENT__BODY_STATE;
    e.state = &changes;
    input(f, &e);
}

/* Each update of the per-user state is reported to the application once. The next hello includes the latest update's
 * sequence number (state_seq), and a resync resets that number to 0. */
TEST_WITH(cursor_tracks_the_state_sequence, client_steps_setup, client_teardown)
{
    fixture *f = *state;
    dial_and_welcome(f);
    client_steps_resync(f, ERA, 10);
    receive_state(f, ERA, 4);
    receive_state(f, ERA, 4);
    receive_state(f, ERA + 1, 9);
    assert_recorded(f, "resync@10 state@4 ");
    client_session_closed(f->s, 0, f->now);
    client_steps_wait_for(f, CLIENT_WANT_CONNECT, CLIENT_BACKOFF_CAP_MS);
    dial(f);
    assert_int_equal(f->requests[0]->hello->cursor->state_seq, 4);
    assert_int_equal(f->requests[0]->hello->n_features, 1);
    assert_string_equal(f->requests[0]->hello->features[0], "state");
    welcome(f);
    client_steps_resync(f, ERA, 12);
    assert_int_equal(client_session_cursor(f->s).state_seq, 0);
}

static uint64_t hello_number(fixture *f)
{
    dial(f);
    uint64_t attempt = f->requests[0]->hello->attempt;
    assert_int_equal(client_session_attempt(f->s), attempt);
    return attempt;
}

TEST_WITH(attempt_numbers_follow_the_clock_and_always_increase, client_steps_setup, client_teardown)
{
    fixture *f = *state;
    assert_int_equal(hello_number(f), 0); /* attempt numbers are not configured */
    client_session_destroy(&f->s);
    client_session_conf conf = { .token = "t", .device = "d", .seed = 5, .attempt = 5000 };
    f->s = client_session_new(&conf, &client_steps_handler, f, f->now);
    assert_int_equal(client_session_attempt(f->s), 0);
    assert_int_equal(hello_number(f), 5000);
    for (uint64_t n = 5001; n < 5004; n++) { /* reconnects in the same millisecond still get increasing numbers */
        client_session_closed(f->s, 0, f->now);
        client_session_connecting(f->s, f->now);
        client_session_opened(f->s, f->now);
        assert_int_equal(client_session_attempt(f->s), n);
    }
    client_session_closed(f->s, 0, f->now);
    f->now = 61000;
    assert_int_equal(hello_number(f), 65000);
}

TEST_WITH(duplicate_entries_are_reported_once, client_steps_setup, client_teardown)
{
    fixture *f = *state;
    dial_and_welcome(f);
    client_steps_resync(f, ERA, 0);
    client_steps_message(f, 1, "a", 1);
    client_steps_message(f, 1, "a", 1);
    client_steps_message(f, 2, "b", 1);
    client_steps_message(f, 1, "a", 1);
    client_steps_message(f, 3, "a", 1); /* the same chat entry with another inbox_seq */
    client_steps_message(f, 4, "a", 2);
    assert_recorded(f, "resync@0 a/1 b/1 a/2 ");
    assert_int_equal(client_session_counts(f->s)->duplicates, 3);
    assert_int_equal(client_session_cursor(f->s).inbox_seq, 4);
    assert_int_equal(client_session_state(f->s), CLIENT_READY);
}

TEST_WITH(gap_causes_a_reconnect_with_the_cursor, client_steps_setup, client_teardown)
{
    fixture *f = *state;
    dial_and_welcome(f);
    client_steps_resync(f, ERA, 0);
    client_steps_message(f, 1, "a", 1);
    client_steps_message(f, 3, "a", 3);
    assert_recorded(f, "resync@0 a/1 ");
    assert_int_equal(client_session_counts(f->s)->gaps, 1);
    client_steps_hang_up(f);
    dial_and_welcome(f);
    client_steps_message(f, 2, "a", 2);
    client_steps_message(f, 3, "a", 3);
    assert_recorded(f, "a/2 a/3 ");
}

TEST_WITH(entries_before_the_first_resync_are_rejected, client_steps_setup, client_teardown)
{
    fixture *f = *state;
    dial_and_welcome(f);
    client_steps_message(f, 1, "a", 1);
    assert_recorded(f, "");
    client_steps_hang_up(f);
    assert_false(client_session_cursor(f->s).known);
}

TEST_WITH(entry_of_another_era_is_a_gap, client_steps_setup, client_teardown)
{
    fixture *f = *state;
    dial_and_welcome(f);
    client_steps_resync(f, ERA + 1, 0);
    client_steps_message(f, 1, "a", 1);
    assert_recorded(f, "resync@0 ");
    client_steps_hang_up(f);
    dial_and_welcome(f);
    client_steps_resync(f, ERA, 5);
    client_steps_message(f, 6, "a", 1); /* sequence numbers restart when the inbox gets a new history (era) */
    assert_recorded(f, "resync@5 a/1 ");
}

TEST_WITH(acks_are_cumulative_and_batched, client_steps_setup, client_teardown)
{
    fixture *f = *state;
    dial_and_welcome(f);
    client_steps_resync(f, ERA, 0);
    for (uint64_t i = 1; i <= CLIENT_ACK_ENTRIES + 1; i++) {
        client_steps_message(f, i, "a", i);
    }
    take(f);
    assert_int_equal(f->n_requests, 1);
    assert_int_equal(f->requests[0]->body_case, CLIENT__REQUEST__BODY_ACK);
    assert_int_equal(f->requests[0]->ack->inbox_seq, CLIENT_ACK_ENTRIES);
    assert_int_equal(f->requests[0]->id, 0);
    assert_int_equal(client_session_turn(f->s, f->now), f->now + CLIENT_ACK_MS);
    f->now += CLIENT_ACK_MS;
    client_session_turn(f->s, f->now);
    take(f);
    assert_int_equal(f->n_requests, 1);
    assert_int_equal(f->requests[0]->ack->inbox_seq, CLIENT_ACK_ENTRIES + 1);
    client_session_turn(f->s, f->now + 10 * CLIENT_ACK_MS);
    take(f);
    assert_int_equal(f->n_requests, 0);
}

TEST_WITH(ack_goes_with_the_first_request_of_a_burst, client_steps_setup, client_teardown)
{
    fixture *f = *state;
    dial_and_welcome(f);
    client_steps_resync(f, ERA, 0);
    for (uint64_t i = 1; i <= 2; i++) {
        client_steps_message(f, i, "a", i);
        assert_int_equal(client_session_send(f->s, "a", NULL, NULL, "hello", NULL), MESH_OK);
        client_session_turn(f->s, f->now);
        take(f);
        assert_int_equal(f->n_requests, i == 1 ? 2 : 1);
        assert_int_equal(client_session_counts(f->s)->acks, 1);
    }
}

TEST_WITH(ack_precedes_a_change_of_activity, client_steps_setup, client_teardown)
{
    fixture *f = *state;
    dial_and_welcome(f);
    client_steps_resync(f, ERA, 0);
    client_steps_message(f, 1, "a", 1);
    client_session_activity(f->s, CLIENT__ACTIVITY__ACTIVITY_AWAY);
    client_session_turn(f->s, f->now);
    take(f);
    assert_int_equal(f->n_requests, 2);
    assert_int_equal(f->requests[0]->body_case, CLIENT__REQUEST__BODY_ACK);
}

TEST_WITH(ack_of_an_own_message_waits_longer, client_steps_setup, client_teardown)
{
    fixture *f = *state;
    dial_and_welcome(f);
    client_steps_resync(f, ERA, 0);
    Client__Message own = CLIENT__MESSAGE__INIT;
    own.era = ERA;
    own.inbox_seq = own.seq = 1;
    own.kind = CLIENT__ENTRY_KIND__ENTRY_KIND_TEXT;
    own.sender = "me";
    Client__Event event = CLIENT__EVENT__INIT;
    event.body_case = CLIENT__EVENT__BODY_MESSAGE;
    event.message = &own;
    input(f, &event);
    assert_int_equal(client_session_turn(f->s, f->now), f->now + CLIENT_ACK_QUIET_MS);
    client_steps_message(f, 2, "a", 2);
    assert_int_equal(client_session_turn(f->s, f->now), f->now + CLIENT_ACK_MS);
}

TEST_WITH(ack_of_reactions_pins_and_edits_waits_until_a_stream_ends, client_steps_setup, client_teardown)
{
    const Client__EntryKind kinds[] = { CLIENT__ENTRY_KIND__ENTRY_KIND_REACTED, CLIENT__ENTRY_KIND__ENTRY_KIND_PINNED,
                                        CLIENT__ENTRY_KIND__ENTRY_KIND_EDITED };
    fixture *f = *state;
    dial_and_welcome(f);
    client_steps_resync(f, ERA, 0);
    Client__Message change = CLIENT__MESSAGE__INIT;
    change.era = ERA;
    change.sender = "other";
    Client__Event event = CLIENT__EVENT__INIT;
    event.body_case = CLIENT__EVENT__BODY_MESSAGE;
    event.message = &change;
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        change.kind = kinds[i];
        change.inbox_seq = ++change.seq;
        input(f, &event);
        assert_int_equal(client_session_turn(f->s, f->now), f->now + CLIENT_ACK_QUIET_MS);
    }
    change.ends_stream = true;
    change.inbox_seq = ++change.seq;
    input(f, &event);
    assert_int_equal(client_session_turn(f->s, f->now), f->now + CLIENT_ACK_MS);
}

TEST_WITH(unanswered_send_is_retried_unchanged, client_steps_setup, client_teardown)
{
    fixture *f = *state;
    uint64_t id;
    dial_and_welcome(f);
    assert_int_equal(client_session_send(f->s, "a", NULL, NULL, "hello", &id), MESH_OK);
    take(f);
    assert_int_equal(f->n_requests, 1);
    char msg_id[65];
    snprintf(msg_id, sizeof msg_id, "%s", f->requests[0]->send->client_msg_id);
    client_session_closed(f->s, 1006, f->now);
    client_steps_wait_for(f, CLIENT_WANT_CONNECT, CLIENT_BACKOFF_CAP_MS);
    dial_and_welcome(f);
    take(f);
    assert_int_equal(f->n_requests, 1);
    assert_int_equal(f->requests[0]->id, id);
    assert_string_equal(f->requests[0]->send->client_msg_id, msg_id);
    assert_string_equal(f->requests[0]->send->body, "hello");
    sent(f, id);
    sent(f, id); /* a second response to the same request is ignored */
    assert_int_equal(client_session_waiting(f->s), 0);
    char want[32];
    snprintf(want, sizeof want, "answer%llu ", (unsigned long long)id);
    assert_recorded(f, want);
}

TEST_WITH(retryable_error_is_retried_after_its_delay, client_steps_setup, client_teardown)
{
    fixture *f = *state;
    uint64_t id;
    dial_and_welcome(f);
    assert_int_equal(client_session_send(f->s, "a", NULL, NULL, "x", &id), MESH_OK);
    take(f);
    client_steps_error(f, id, FAULT_BUSY, CLIENT__RETRY__RETRY_SAME, 1000);
    mesh_ms due = client_session_turn(f->s, f->now);
    assert_in_range(due, f->now + 1000, f->now + 1500);
    client_session_turn(f->s, due - 1);
    take(f);
    assert_int_equal(f->n_requests, 0);
    f->now = due;
    client_session_turn(f->s, f->now);
    take(f);
    assert_int_equal(f->n_requests, 1);
    assert_int_equal(f->requests[0]->id, id);
    assert_recorded(f, "");
    client_steps_error(f, id, FAULT_DENIED, CLIENT__RETRY__RETRY_NO, 0);
    assert_int_equal(f->answered, id);
    assert_int_equal(f->answer_code, FAULT_DENIED);
    assert_int_equal(client_session_waiting(f->s), 0);
}

TEST_WITH(in_order_sends_wait_for_each_other, client_steps_setup_in_order, client_teardown)
{
    fixture *f = *state;
    uint64_t first, second, third;
    dial_and_welcome(f);
    assert_int_equal(client_session_send(f->s, "a", NULL, NULL, "1", &first), MESH_OK);
    assert_int_equal(client_session_send(f->s, "a", NULL, NULL, "2", &second), MESH_OK);
    Client__History history = CLIENT__HISTORY__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_HISTORY;
    request.history = &history;
    assert_int_equal(client_session_request(f->s, &request, &third), MESH_OK);
    take(f);
    assert_int_equal(f->n_requests, 2); /* the first send and the history request; reads need not wait for sends */
    assert_int_equal(f->requests[0]->id, first);
    assert_int_equal(f->requests[1]->id, third);
    client_steps_error(f, first, FAULT_BUSY, CLIENT__RETRY__RETRY_SAME, 100);
    take(f);
    assert_int_equal(f->n_requests, 0); /* the second send waits for the delayed first one */
    f->now = client_session_turn(f->s, f->now);
    client_session_turn(f->s, f->now);
    take(f);
    assert_int_equal(f->n_requests, 1);
    assert_int_equal(f->requests[0]->id, first);
    sent(f, first);
    take(f);
    assert_int_equal(f->n_requests, 1);
    assert_int_equal(f->requests[0]->id, second);
}

/* When the daily quota for new chats is exhausted, the retry delay is too long to wait for. The application gets the
 * error immediately, and sends to existing chats continue. */
TEST_WITH(long_retry_delay_fails_the_request_and_unblocks_others, client_steps_setup_in_order, client_teardown)
{
    fixture *f = *state;
    uint64_t stranger, old;
    dial_and_welcome(f);
    assert_int_equal(client_session_send(f->s, NULL, "bob", NULL, "hello", &stranger), MESH_OK);
    assert_int_equal(client_session_send(f->s, "d:a", NULL, NULL, "as ever", &old), MESH_OK);
    take(f);
    client_steps_error(f, stranger, FAULT_RATE_LIMITED, CLIENT__RETRY__RETRY_SAME, CLIENT_WAIT_MAX_MS);
    take(f);
    /* A retry delay of one minute (CLIENT_WAIT_MAX_MS) is still acceptable, so the client waits and keeps the requests
     * in order. */
    assert_int_equal(f->n_requests, 0);
    f->now += 2 * CLIENT_WAIT_MAX_MS;
    client_session_turn(f->s, f->now);
    take(f);
    client_steps_error(f, stranger, FAULT_RATE_LIMITED, CLIENT__RETRY__RETRY_SAME, 7 * 3600 * 1000);
    assert_int_equal(f->answered, stranger);
    assert_int_equal(f->answer_code, FAULT_RATE_LIMITED);
    take(f);
    assert_int_equal(f->n_requests, 1);
    assert_int_equal(f->requests[0]->id, old);
}

TEST_WITH(requests_in_flight_and_queued_are_limited, client_steps_setup, client_teardown)
{
    fixture *f = *state;
    dial_and_welcome(f);
    uint64_t id = 0, first = 0;
    for (int i = 0; i < CLIENT_REQUESTS_MAX; i++) {
        assert_int_equal(client_session_send(f->s, "a", NULL, NULL, "x", &id), MESH_OK);
        first = first ? first : id;
    }
    assert_int_equal(client_session_send(f->s, "a", NULL, NULL, "x", &id), MESH_FULL);
    take(f);
    assert_int_equal(f->n_requests, CLIENT_WINDOW);
    sent(f, first);
    take(f);
    assert_int_equal(f->n_requests, 1);
    assert_int_equal(f->requests[0]->id, first + CLIENT_WINDOW);
}

TEST_WITH(output_is_split_at_the_edge_message_limit, client_steps_setup, client_teardown)
{
    fixture *f = *state;
    mesh_buf out = { 0 };
    char *body = calloc(1, 100001);
    memset(body, 'x', 100000);
    dial_and_welcome(f);
    for (int i = 0; i < 5; i++) {
        assert_int_equal(client_session_send(f->s, "a", NULL, NULL, body, NULL), MESH_OK);
    }
    size_t messages = 0;
    while (client_session_take(f->s, &out, f->now)) {
        assert_in_range(out.size, 100000, CLIENT_MESSAGE_BYTES);
        mesh_buf_clear(&out);
        messages++;
    }
    assert_int_equal(messages, 3); /* two sends fit in one transport message */
    free(body);
    mesh_buf_fini(&out);
}
