/* Tests request ordering (client/lane.h): which requests wait for each other. */
#include <stdio.h>
#include <string.h>

#include "tests/fixtures/client/client_steps.h"

static uint64_t ids[8]; /* request IDs in order of creation */
static int n_ids;

static void send_to(fixture *f, const char *chat, const char *user)
{
    assert_int_equal(client_session_send(f->s, chat, user, NULL, "x", &ids[n_ids++]), MESH_OK);
}

static void make_group(fixture *f)
{
    Client__ChatCreate create = CLIENT__CHAT_CREATE__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_CHAT_CREATE;
    request.chat_create = &create;
    assert_int_equal(client_session_request(f->s, &request, &ids[n_ids++]), MESH_OK);
}

/* Asserts which requests were sent since the last call. `want` lists their indexes in the array `ids`. */
static void assert_sent(fixture *f, const char *want)
{
    char got[32] = "";
    take(f);
    for (size_t i = 0; i < f->n_requests; i++) {
        for (int k = 0; k < n_ids; k++) {
            if (f->requests[i]->id == ids[k]) {
                snprintf(got + strlen(got), sizeof got - strlen(got), "%d", k);
            }
        }
    }
    assert_string_equal(got, want);
}

static void answer(fixture *f, int k)
{
    Client__Sent sent = CLIENT__SENT__INIT;
    Client__Event event = CLIENT__EVENT__INIT;
    event.id = ids[k];
    event.body_case = CLIENT__EVENT__BODY_ACK;
    event.ack = &sent;
    input(f, &event);
}

/* Rejects request k with a retryable error. */
static void reject_for_retry(fixture *f, int k, uint32_t code)
{
    client_steps_error(f, ids[k], code, CLIENT__RETRY__RETRY_SAME, 1000);
}

static int setup(void **state)
{
    n_ids = 0;
    int failed = client_steps_setup_in_order(state);
    dial_and_welcome(*state);
    return failed;
}

TEST_WITH(chats_do_not_wait_for_each_other, setup, client_teardown)
{
    fixture *f = *state;
    send_to(f, "a", NULL);
    send_to(f, "a", NULL);
    send_to(f, "b", NULL);
    send_to(f, NULL, "bob");
    send_to(f, NULL, "bob");
    send_to(f, NULL, "cat");
    assert_sent(f, "0235");
    answer(f, 0);
    assert_sent(f, "1");
    answer(f, 3);
    assert_sent(f, "4");
}

/* A request without a chat, such as chat.create, may create a chat that the next request refers to. Later requests must
 * therefore wait for it. */
TEST_WITH(request_without_a_chat_is_a_barrier, setup, client_teardown)
{
    fixture *f = *state;
    send_to(f, "a", NULL);
    make_group(f);
    send_to(f, "b", NULL);
    assert_sent(f, "0");
    answer(f, 0);
    assert_sent(f, "1");
    answer(f, 1);
    assert_sent(f, "2");
}

/* The client cannot know whether the chat ID d:x is its direct chat with bob or with cat, so it must assume that it
 * could be either. */
TEST_WITH(sends_by_user_and_by_direct_chat_id_stay_in_order, setup, client_teardown)
{
    fixture *f = *state;
    send_to(f, NULL, "bob");
    send_to(f, "d:x", NULL);
    send_to(f, NULL, "cat");
    assert_sent(f, "0");
    reject_for_retry(f, 0, FAULT_RATE_LIMITED);
    assert_sent(f, "");
    f->now += 2000;
    client_session_turn(f->s, f->now);
    assert_sent(f, "0");
    answer(f, 0);
    assert_sent(f, "1");
    answer(f, 1);
    assert_sent(f, "2");
}

static void advance(fixture *f)
{
    f->now += 2000;
    client_session_turn(f->s, f->now);
}

/* When a shard has no leader, the client can still write to chats on other shards. */
TEST_WITH(unavailable_request_blocks_only_its_own_chat, setup, client_teardown)
{
    fixture *f = *state;
    send_to(f, "a", NULL);
    send_to(f, "b", NULL);
    send_to(f, "a", NULL);
    make_group(f);
    assert_sent(f, "01");
    reject_for_retry(f, 0, FAULT_UNAVAILABLE);
    answer(f, 1);
    send_to(f, "b", NULL);
    assert_sent(f, "");
    advance(f);
    assert_sent(f, "0");
    answer(f, 0);
    assert_sent(f, "2");
    answer(f, 2);
    assert_sent(f, "3");
}

/* For example, a block followed by an unblock must not be reordered. */
TEST_WITH(requests_without_a_chat_stay_in_order_on_retry, setup, client_teardown)
{
    fixture *f = *state;
    make_group(f);
    make_group(f);
    assert_sent(f, "0");
    reject_for_retry(f, 0, FAULT_UNAVAILABLE);
    assert_sent(f, "");
    advance(f);
    assert_sent(f, "0");
}

/* The server rejects each request that is retried too early, and closes the connection after 1,000 rejections. Retrying
 * all requests at once could reach that limit. */
TEST_WITH(rate_limited_requests_are_retried_one_at_a_time, setup, client_teardown)
{
    fixture *f = *state;
    const char *const chats[] = { "a", "b", "c" };
    for (int i = 0; i < 3; i++) {
        send_to(f, chats[i], NULL);
    }
    assert_sent(f, "012");
    for (int i = 0; i < 3; i++) {
        reject_for_retry(f, i, FAULT_RATE_LIMITED);
    }
    advance(f);
    assert_sent(f, "0");
    answer(f, 0);
    assert_sent(f, "1");
    answer(f, 1);
    assert_sent(f, "2");
}

/* The request sees the message before it, but once the server is busy, it does not delay the message after it. */
static void assert_yields(fixture *f, Client__Request *request)
{
    send_to(f, "a", NULL);
    assert_int_equal(client_session_request(f->s, request, &ids[n_ids++]), MESH_OK);
    send_to(f, "a", NULL);
    assert_sent(f, "0");
    answer(f, 0);
    assert_sent(f, "1");
    reject_for_retry(f, 1, FAULT_BUSY);
    assert_sent(f, "2");
    f->now += 2000;
    client_session_turn(f->s, f->now);
    assert_sent(f, "1");
}

TEST_WITH(busy_for_a_list_does_not_delay_messages, setup, client_teardown)
{
    Client__Threads threads = CLIENT__THREADS__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_THREADS;
    request.threads = &threads;
    assert_yields(*state, &request);
}

TEST_WITH(busy_for_a_chat_lookup_does_not_delay_its_messages, setup, client_teardown)
{
    Client__ChatGet get = CLIENT__CHAT_GET__INIT;
    get.chat = "a";
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_CHAT_GET;
    request.chat_get = &get;
    assert_yields(*state, &request);
}
