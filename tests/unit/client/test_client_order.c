/* Which requests wait for each other: client/lane.h. */
#include <stdio.h>
#include <string.h>

#include "tests/fixtures/client/client_steps.h"

static uint64_t ids[8]; /* of the requests, in the order in which they were made */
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

/* Which requests have left since the last look, by their places in ids. */
static void left(fixture *f, const char *want)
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

/* The server cannot do it now; its time comes again. */
static void put_off(fixture *f, int k, uint32_t code)
{
    client_steps_error(f, ids[k], code, CLIENT__RETRY__RETRY_SAME, 1000);
}

static int setup(void **state)
{
    n_ids = 0;
    int failed = client_steps_setup_in_order(state);
    come_live(*state);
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
    left(f, "0235");
    answer(f, 0);
    left(f, "1");
    answer(f, 3);
    left(f, "4");
}

/* A new chat may be what the next request is about. */
TEST_WITH(what_concerns_no_chat_waits_for_all, setup, client_teardown)
{
    fixture *f = *state;
    send_to(f, "a", NULL);
    make_group(f);
    send_to(f, "b", NULL);
    left(f, "0");
    answer(f, 0);
    left(f, "1");
    answer(f, 1);
    left(f, "2");
}

/* d:x may be the chat with bob, or with cat. */
TEST_WITH(a_direct_chat_and_its_user_keep_their_order, setup, client_teardown)
{
    fixture *f = *state;
    send_to(f, NULL, "bob");
    send_to(f, "d:x", NULL);
    send_to(f, NULL, "cat");
    left(f, "0");
    put_off(f, 0, FAULT_RATE_LIMITED);
    left(f, "");
    f->now += 2000;
    client_session_turn(f->s, f->now);
    left(f, "0");
    answer(f, 0);
    left(f, "1");
    answer(f, 1);
    left(f, "2");
}

static void later(fixture *f)
{
    f->now += 2000;
    client_session_turn(f->s, f->now);
}

/* A shard without a leader: whoever writes to its chats goes on with the others. */
TEST_WITH(a_stuck_request_holds_up_its_chat_alone, setup, client_teardown)
{
    fixture *f = *state;
    send_to(f, "a", NULL);
    send_to(f, "b", NULL);
    send_to(f, "a", NULL);
    make_group(f);
    left(f, "01");
    put_off(f, 0, FAULT_UNAVAILABLE);
    answer(f, 1);
    send_to(f, "b", NULL);
    left(f, "");
    later(f);
    left(f, "0");
    answer(f, 0);
    left(f, "2");
    answer(f, 2);
    left(f, "3");
}

/* Who blocks somebody and then does not must not end with the block. */
TEST_WITH(what_concerns_no_chat_keeps_its_order_when_stuck, setup, client_teardown)
{
    fixture *f = *state;
    make_group(f);
    make_group(f);
    left(f, "0");
    put_off(f, 0, FAULT_UNAVAILABLE);
    left(f, "");
    later(f);
    left(f, "0");
}

/* Each one that is sent too early is refused, and after a thousand the server hangs up. */
TEST_WITH(who_is_too_fast_sends_one_after_the_other, setup, client_teardown)
{
    fixture *f = *state;
    const char *const chats[] = { "a", "b", "c" };
    for (int i = 0; i < 3; i++) {
        send_to(f, chats[i], NULL);
    }
    left(f, "012");
    for (int i = 0; i < 3; i++) {
        put_off(f, i, FAULT_RATE_LIMITED);
    }
    later(f);
    left(f, "0");
    answer(f, 0);
    left(f, "1");
    answer(f, 1);
    left(f, "2");
}
