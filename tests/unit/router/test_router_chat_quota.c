/* Tests the quota checks for a new chat. If daily quotas apply, the creator's store first counts the request. If
 * members are stored on other shards, the router then asks their stores whether those members are below the per-user
 * chat limit. */
#include "tests/fixtures/router/shards.h"

/* ann creates a group on her own shard 0, with one member on shard 1 and two on shard 2. */
typedef struct people {
    char *chat, *ann, *others[3];
} people;

static people create_by(fixture *f, Mesh__ApiKey *key, Mesh__Begin *begin, size_t n)
{
    people p = { .chat = shards_fixture_id(f, "g:", 0, 0), .ann = shards_fixture_id(f, "u", 0, 0) };
    p.others[0] = shards_fixture_id(f, "u", 2, 0);
    p.others[1] = shards_fixture_id(f, "u", 1, 0);
    p.others[2] = shards_fixture_id(f, "u", 2, 1);
    Mesh__ChatCreate create = MESH__CHAT_CREATE__INIT;
    create.chat = p.chat;
    create.user = p.ann;
    create.members = p.others;
    create.n_members = n;
    MESH_MSG(msg, CHAT_CREATE, chat_create, &create);
    msg.key = p.chat;
    msg.corr = 9;
    msg.ttl_ms = TTL_MS;
    msg.begin = begin;
    msg.api_key = key;
    router_feed(f, EDGE, &msg);
    return p;
}

static people create_with(fixture *f, Mesh__Begin *begin, size_t n)
{
    return create_by(f, NULL, begin, n);
}

static people create_within(fixture *f, Mesh__Begin *begin)
{
    return create_with(f, begin, 3);
}

static people create(fixture *f)
{
    return create_within(f, NULL);
}

/* Responds as the chat's store, requesting a chat limit check for these users. */
static void refuse(fixture *f, char **users, size_t n)
{
    Mesh__Msg *asked = router_only(f, S0A, MESH__MSG__BODY_CHAT_CREATE);
    assert_int_equal(asked->room, MESH__ROOM_CHECK__ROOM_ASK);
    Mesh__Fault fault = MESH__FAULT__INIT;
    fault.code = FAULT_ASK_ROOM;
    fault.users = users;
    fault.n_users = n;
    MESH_MSG(answer, FAULT, fault, &fault);
    answer.corr = asked->corr;
    router_feed(f, S0A, &answer);
}

static void answer_room(fixture *f, mesh_peer store, mesh_fault code)
{
    Mesh__Fault fault = MESH__FAULT__INIT;
    Mesh__Done done = MESH__DONE__INIT;
    fault.code = (uint32_t)code;
    MESH_MSG(no, FAULT, fault, &fault);
    MESH_MSG(yes, DONE, done, &done);
    no.corr = yes.corr = router_only(f, store, MESH__MSG__BODY_ROOM_ASK)->corr;
    router_feed(f, store, code == FAULT_NONE ? &yes : &no);
}

TEST_WITH(each_shard_checks_the_chat_limit_before_creation, shards_fixture_setup, router_teardown)
{
    fixture *f = *state;
    people p = create(f);
    refuse(f, p.others, 3);
    const Mesh__Room *room = router_only(f, S2, MESH__MSG__BODY_ROOM_ASK)->room_ask;
    assert_int_equal(f->n_sent, 1);
    assert_int_equal(room->n_users, 2);
    assert_string_equal(room->users[1], p.others[2]);
    assert_string_equal(room->by, p.ann);
    assert_true(room->group);
    assert_false(room->assigned);
    answer_room(f, S2, FAULT_NONE);
    assert_string_equal(router_only(f, S1, MESH__MSG__BODY_ROOM_ASK)->room_ask->users[0], p.others[1]);
    f->now.mono += 100;
    answer_room(f, S1, FAULT_NONE);
    const Mesh__Msg *again = router_only(f, S0A, MESH__MSG__BODY_CHAT_CREATE);
    assert_int_equal(again->room, MESH__ROOM_CHECK__ROOM_KNOWN);
    assert_int_equal(again->chat_create->n_members, 3);
    assert_int_equal(again->ttl_ms, TTL_MS - 100);
    Mesh__Sent sent = MESH__SENT__INIT;
    MESH_MSG(answer, SENT, sent, &sent);
    answer.corr = again->corr;
    router_feed(f, S0A, &answer);
    assert_int_equal(router_only(f, EDGE, MESH__MSG__BODY_SENT)->corr, 9);
}

TEST_WITH(limit_check_and_retry_keep_the_api_key, shards_fixture_setup, router_teardown)
{
    fixture *f = *state;
    Mesh__ApiKey key = MESH__API_KEY__INIT;
    people p = create_by(f, &key, NULL, 1);
    refuse(f, p.others, 1);
    assert_true(router_only(f, S2, MESH__MSG__BODY_ROOM_ASK)->room_ask->assigned);
    answer_room(f, S2, FAULT_NONE);
    assert_non_null(router_only(f, S0A, MESH__MSG__BODY_CHAT_CREATE)->api_key);
}

TEST_WITH(member_at_the_chat_limit_fails_the_request, shards_fixture_setup, router_teardown)
{
    fixture *f = *state;
    people p = create(f);
    refuse(f, p.others, 3);
    answer_room(f, S2, FAULT_TOO_MANY_CHATS);
    const Mesh__Msg *answer = router_only(f, EDGE, MESH__MSG__BODY_FAULT);
    assert_int_equal(count(f, MESH__MSG__BODY_CHAT_CREATE) + count(f, MESH__MSG__BODY_ROOM_ASK), 0);
    assert_int_equal(answer->corr, 9);
    assert_int_equal(answer->fault->code, FAULT_TOO_MANY_CHATS);
}

/* If the store requests a chat limit check but lists no valid user ID, the router returns a retryable error to the
 * client. The router must not resend the request in a loop. */
TEST_WITH(limit_check_without_valid_users_returns_unavailable, shards_fixture_setup, router_teardown)
{
    static char bad[] = "no id";
    char *users[] = { bad };
    fixture *f = *state;
    for (size_t n = 0; n < 2; n++) {
        (void)create(f);
        refuse(f, users, n);
        assert_int_equal(router_only(f, EDGE, MESH__MSG__BODY_FAULT)->fault->code, FAULT_UNAVAILABLE);
        assert_int_equal(f->n_sent, 1);
    }
}

/* Asserts that the router asks ann's store to count `amount` toward her daily quota. The same store also holds the
 * chat. */
static void expect_spend(fixture *f, const people *p, Mesh__SpendKind kind, uint64_t amount, uint64_t limit)
{
    const Mesh__Msg *msg = router_only(f, S0A, MESH__MSG__BODY_SPEND);
    assert_int_equal(f->n_sent, 1);
    assert_string_equal(msg->key, p->ann);
    assert_string_equal(msg->spend->user, p->ann);
    assert_int_equal(msg->spend->kind, kind);
    assert_int_equal(msg->spend->amount, amount);
    assert_int_equal(msg->spend->limit, limit);
}

static void answer_spend(fixture *f, mesh_fault code)
{
    Mesh__Fault fault = MESH__FAULT__INIT;
    Mesh__Done done = MESH__DONE__INIT;
    fault.code = (uint32_t)code;
    fault.after_ms = 3600000;
    fault.day = MESH__SPEND_KIND__SPEND_PEOPLE;
    MESH_MSG(no, FAULT, fault, &fault);
    MESH_MSG(yes, DONE, done, &done);
    no.corr = yes.corr = router_only(f, S0A, MESH__MSG__BODY_SPEND)->corr;
    router_feed(f, S0A, code == FAULT_NONE ? &yes : &no);
}

TEST_WITH(daily_quota_is_counted_before_the_chat_limit_check, shards_fixture_setup, router_teardown)
{
    fixture *f = *state;
    Mesh__Begin begin = MESH__BEGIN__INIT;
    begin.chats = 5;
    begin.invitations = 40;
    people p = create_within(f, &begin);
    refuse(f, p.others, 3);
    expect_spend(f, &p, MESH__SPEND_KIND__SPEND_CHATS, 1, 5);
    answer_spend(f, FAULT_NONE);
    expect_spend(f, &p, MESH__SPEND_KIND__SPEND_PEOPLE, 3, 40);
    answer_spend(f, FAULT_NONE);
    answer_room(f, S2, FAULT_NONE);
    answer_room(f, S1, FAULT_NONE);
    const Mesh__Msg *again = router_only(f, S0A, MESH__MSG__BODY_CHAT_CREATE);
    assert_int_equal(again->room, MESH__ROOM_CHECK__ROOM_KNOWN);
    assert_null(again->begin);
}

/* After the quota checks have passed, the router resends the request to the chat's store. The request must still list
 * the API key users (`apps`), who are exempt from the chat limit. */
TEST_WITH(resent_request_keeps_the_list_of_app_users, shards_fixture_setup, router_teardown)
{
    fixture *f = *state;
    Mesh__Begin begin = MESH__BEGIN__INIT;
    char app[] = "default/app", *apps[] = { app };
    begin.chats = 5;
    begin.apps = apps;
    begin.n_apps = 1;
    people p = create_within(f, &begin);
    refuse(f, p.others, 1);
    answer_spend(f, FAULT_NONE);
    answer_room(f, S2, FAULT_NONE);
    const Mesh__Msg *again = router_only(f, S0A, MESH__MSG__BODY_CHAT_CREATE);
    assert_int_equal(again->begin->chats, 0);
    assert_int_equal(again->begin->n_apps, 1);
    assert_string_equal(again->begin->apps[0], app);
}

/* The router sends an ID with each charge to a user's daily quota. A retry must have the same ID as the original, so
 * that the store charges it only once. A request that adds other members must have a different ID. */
TEST_WITH(retried_request_has_the_same_quota_request_id, shards_fixture_setup, router_teardown)
{
    fixture *f = *state;
    uint64_t said[3];
    for (size_t i = 0; i < 3; i++) {
        Mesh__Begin begin = MESH__BEGIN__INIT;
        begin.invitations = 40;
        people p = create_with(f, &begin, i < 2 ? 3 : 2);
        refuse(f, p.others, 2);
        said[i] = router_only(f, S0A, MESH__MSG__BODY_SPEND)->spend->request;
        answer_spend(f, FAULT_NONE);
        answer_room(f, S2, FAULT_UNAVAILABLE);
    }
    assert_int_not_equal(said[0], 0);
    assert_int_equal(said[0], said[1]);
    assert_int_not_equal(said[0], said[2]);
}

TEST_WITH(exhausted_daily_quota_fails_the_request, shards_fixture_setup, router_teardown)
{
    fixture *f = *state;
    Mesh__Begin begin = MESH__BEGIN__INIT;
    begin.invitations = 2;
    people p = create_within(f, &begin);
    /* The store asks the router for the quota checks, but lists no member whose chat limit needs checking. */
    refuse(f, p.others, 0);
    expect_spend(f, &p, MESH__SPEND_KIND__SPEND_PEOPLE, 3, 2);
    answer_spend(f, FAULT_RATE_LIMITED);
    const Mesh__Msg *answer = router_only(f, EDGE, MESH__MSG__BODY_FAULT);
    assert_int_equal(f->n_sent, 1);
    assert_int_equal(answer->fault->code, FAULT_RATE_LIMITED);
    assert_int_equal(answer->fault->after_ms, 3600000);
    assert_int_equal(answer->fault->day, MESH__SPEND_KIND__SPEND_PEOPLE);
}

/* The router adds the original's attachments to a forwarded message, which can then exceed MESH_WIRE_ELEMENTS. */
TEST_WITH(an_oversized_forward_is_rejected, shards_fixture_setup, router_teardown)
{
    fixture *f = *state;
    Mesh__Forwarded original = MESH__FORWARDED__INIT;
    original.chat = shards_fixture_id(f, "g:", 1, 0);
    original.seq = 1;
    Mesh__Send send = MESH__SEND__INIT;
    send.user = shards_fixture_id(f, "u", 0, 0);
    send.chat = shards_fixture_id(f, "g:", 2, 0);
    send.forwarded = &original;
    send.mentions = &send.user;
    send.n_mentions = 1;
    MESH_MSG(request, SEND_MORE, send_more, &send);
    request.key = send.chat;
    request.corr = 9;
    router_feed(f, EDGE, &request);

    Mesh__Attachment file = MESH__ATTACHMENT__INIT;
    Mesh__Entry entry = MESH__ENTRY__INIT;
    entry.seq = 1;
    entry.kind = MESH__ENTRY_KIND__ENTRY_TEXT;
    entry.attachments = mesh_arena_alloc(f->arena, MESH_WIRE_ELEMENTS * sizeof *entry.attachments);
    /* Fill the response to its limit of protobuf elements. The page and the entry count as one each. */
    while (entry.n_attachments < MESH_WIRE_ELEMENTS - 2) {
        entry.attachments[entry.n_attachments++] = &file;
    }
    Mesh__Page page = MESH__PAGE__INIT;
    page.entries = (Mesh__Entry *[]){ &entry };
    page.n_entries = 1;
    MESH_MSG(read, PAGE, page, &page);
    read.corr = router_only(f, S1, MESH__MSG__BODY_HISTORY)->corr;
    /* The resulting request is too large for the fixture to unpack. Read its correlation ID (corr) directly from the
     * frame, where it is the first field. */
    router_core_message(f->core, S1, &read, (mesh_slice){ NULL, 0 }, f->now, f->out);
    mesh_peer to;
    mesh_buf frame = { 0 };
    do {
        mesh_buf_fini(&frame);
        assert_true(mesh_out_take(f->out, &to, &frame));
    } while (to != S2);
    const uint8_t *corr = frame.data + 1 + 4 + 1; /* after the version, the length and the tag */

    Mesh__Fault fault = MESH__FAULT__INIT;
    fault.code = FAULT_ASK_ROOM;
    fault.users = &send.user;
    fault.n_users = 1;
    MESH_MSG(answer, FAULT, fault, &fault);
    answer.corr = mesh_get_u32le(corr) | (uint64_t)mesh_get_u32le(corr + 4) << 32;
    mesh_buf_fini(&frame);
    router_feed(f, S2, &answer);
    assert_int_equal(router_only(f, EDGE, MESH__MSG__BODY_FAULT)->fault->code, FAULT_UNAVAILABLE);
    assert_int_equal(metric_of(f, "parley_router_malformed_total"), 1);
}
