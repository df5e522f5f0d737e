/* Tests how the router merges a chat list from several shards without waiting for an unresponsive one. */
#include "tests/fixtures/router/shards.h"

static char *chat_at(fixture *f, uint32_t shard)
{
    return shards_fixture_id(f, "g:", shard, 0);
}

/* ---- messages from the edge and the stores ---- */

/* Requests the chat list of a user on shard 1, then advances the clock by `after` ms. */
static void request_list(fixture *f, uint32_t ttl_ms, mesh_ms after)
{
    Mesh__Chats chats = MESH__CHATS__INIT;
    chats.user = shards_fixture_id(f, "u", 1, 0);
    MESH_MSG(ask, CHATS, chats, &chats);
    ask.key = chats.user;
    ask.corr = 5;
    ask.ttl_ms = ttl_ms;
    router_feed(f, EDGE, &ask);
    f->now.mono += after;
}

static void respond_rows(fixture *f, uint64_t corr, char *const *chats, size_t n)
{
    Mesh__HeadAsk asks[16];
    Mesh__HeadAsk *list[16];
    Mesh__UserChatPage page = MESH__USER_CHAT_PAGE__INIT;
    for (size_t i = 0; i < n; i++) {
        mesh__head_ask__init(list[i] = &asks[i]);
        asks[i].chat = chats[i];
        asks[i].inbox_seq = 90 - i;
    }
    page.chats = list;
    page.n_chats = n;
    page.has_more = page.incomplete = true;
    MESH_MSG(answer, USER_CHAT_PAGE, user_chat_page, &page);
    answer.corr = corr;
    router_feed(f, S1, &answer);
}

static void list_of(fixture *f, uint32_t ttl_ms, mesh_ms after, char *const *chats, size_t n)
{
    request_list(f, ttl_ms, after);
    respond_rows(f, router_only(f, S1, MESH__MSG__BODY_USER_CHATS)->corr, chats, n);
}

/* Responds with a summary of each requested chat. With `elsewhere`, reports that the chats are on another shard. */
static void respond_heads(fixture *f, mesh_peer store, const Mesh__Msg *ask, bool elsewhere)
{
    Mesh__Summary summaries[16];
    Mesh__Summary *list[16];
    Mesh__ChatList chats = MESH__CHAT_LIST__INIT;
    for (size_t i = 0; i < ask->heads->n_chats; i++) {
        mesh__summary__init(list[i] = &summaries[i]);
        summaries[i].chat = ask->heads->chats[i]->chat;
        summaries[i].inbox_seq = ask->heads->chats[i]->inbox_seq;
        summaries[i].name = "its name";
    }
    chats.chats = list;
    chats.elsewhere = ask->heads->chats;
    *(elsewhere ? &chats.n_elsewhere : &chats.n_chats) = ask->heads->n_chats;
    MESH_MSG(msg, CHAT_LIST, chat_list, &chats);
    msg.corr = ask->corr;
    router_feed(f, store, &msg);
}

static void respond_fault(fixture *f, mesh_peer store, uint64_t corr, uint32_t code)
{
    Mesh__Fault fault = MESH__FAULT__INIT;
    fault.code = code;
    MESH_MSG(msg, FAULT, fault, &fault);
    msg.corr = corr;
    router_feed(f, store, &msg);
}

/* Checks the chat list. `known` has one character per chat: '?' if the chat must be marked unavailable, otherwise
 * 'n'. */
static void expect_list(Mesh__Summary *const *list, size_t n, char *const *chats, const char *known)
{
    assert_int_equal(n, strlen(known));
    for (size_t i = 0; i < n; i++) {
        assert_string_equal(list[i]->chat, chats[i]);
        assert_int_equal(list[i]->inbox_seq, 90 - i);
        assert_int_equal(list[i]->unavailable, known[i] == '?');
        assert_string_equal(list[i]->name, known[i] == '?' ? "" : "its name");
    }
}

static void expect_answer(fixture *f, char *const *chats, const char *known)
{
    const Mesh__Msg *msg = router_only(f, EDGE, MESH__MSG__BODY_CHAT_LIST);
    assert_int_equal(msg->corr, 5);
    assert_true(msg->chat_list->has_more && msg->chat_list->incomplete);
    assert_int_equal(msg->chat_list->n_elsewhere, 0);
    expect_list(msg->chat_list->chats, msg->chat_list->n_chats, chats, known);
    router_core_turn(f->core, f->now, f->out);
    assert_int_equal(metric_of(f, "parley_router_inflight"), 0);
}

/* ---- tests ---- */

TEST_WITH(metadata_filter_reaches_the_shards_of_the_chats, shards_fixture_setup, router_teardown)
{
    fixture *f = *state;
    char *chat = chat_at(f, 2);
    Mesh__ChatFilter filter = MESH__CHAT_FILTER__INIT;
    Mesh__Chats chats = MESH__CHATS__INIT;
    MESH_MSG(ask, CHATS, chats, &chats);
    filter.metadata = "{\"open\":true}";
    chats.filter = &filter;
    ask.key = chats.user = shards_fixture_id(f, "u", 1, 0);
    ask.corr = 5;
    ask.ttl_ms = TTL_MS;
    router_feed(f, EDGE, &ask);
    respond_rows(f, router_only(f, S1, MESH__MSG__BODY_USER_CHATS)->corr, &chat, 1);
    assert_string_equal(router_only(f, S2, MESH__MSG__BODY_HEADS)->heads->metadata, filter.metadata);
}

TEST_WITH(all_shards_are_queried_in_parallel, shards_fixture_setup, router_teardown)
{
    fixture *f = *state;
    char *chats[] = { chat_at(f, 2), chat_at(f, 0), shards_fixture_id(f, "g:", 2, 1), chat_at(f, 1) };
    list_of(f, TTL_MS, 0, chats, 4);
    Mesh__Msg *zero = router_only(f, S0A, MESH__MSG__BODY_HEADS);
    Mesh__Msg *one = router_only(f, S1, MESH__MSG__BODY_HEADS);
    Mesh__Msg *two = router_only(f, S2, MESH__MSG__BODY_HEADS);
    assert_int_equal(zero->heads->n_chats + one->heads->n_chats, 2);
    assert_int_equal(two->heads->n_chats, 2);
    assert_int_equal(zero->ttl_ms, ROUTER_LIST_WAIT_MS);
    respond_heads(f, S1, one, false);
    respond_heads(f, S2, two, false);
    assert_int_equal(count(f, MESH__MSG__BODY_CHAT_LIST), 0);
    respond_heads(f, S0A, zero, false);
    expect_answer(f, chats, "nnnn");
    assert_int_equal(metric_of(f, "parley_router_listed_unavailable_total"), 0);
    respond_heads(f, S0A, zero, false); /* a duplicate response is ignored */
    assert_int_equal(f->n_sent, 0);
    list_of(f, TTL_MS, 0, chats, 0); /* an empty list needs no shard */
    assert_int_equal(router_only(f, EDGE, MESH__MSG__BODY_CHAT_LIST)->chat_list->n_chats, 0);
}

TEST_WITH(unresponsive_shard_times_out_and_its_chats_are_unavailable, shards_fixture_setup, router_teardown)
{
    fixture *f = *state;
    char *chats[] = { chat_at(f, 1), chat_at(f, 0), shards_fixture_id(f, "d:", 0, 0), chat_at(f, 2) };
    list_of(f, TTL_MS, 0, chats, 4);
    Mesh__Msg *zero = router_only(f, S0A, MESH__MSG__BODY_HEADS);
    Mesh__Msg *one = router_only(f, S1, MESH__MSG__BODY_HEADS);
    respond_heads(f, S2, router_only(f, S2, MESH__MSG__BODY_HEADS), false);
    respond_heads(f, S1, one, false);
    router_advance(f, ROUTER_LIST_WAIT_MS - 1);
    assert_int_equal(count(f, MESH__MSG__BODY_CHAT_LIST), 0);
    router_advance(f, 1);
    expect_answer(f, chats, "n??n");
    Mesh__Summary **list = router_only(f, EDGE, MESH__MSG__BODY_CHAT_LIST)->chat_list->chats;
    assert_int_equal(list[1]->kind, MESH__CHAT_KIND__CHAT_GROUP);
    assert_int_equal(list[2]->kind, MESH__CHAT_KIND__CHAT_DIRECT);
    assert_int_equal(metric_of(f, "parley_router_listed_unavailable_total"), 2);
    respond_heads(f, S0A, zero, false); /* a response after the timeout is ignored */
    assert_int_equal(f->n_sent, 0);
}

/* Shards get only half of the remaining time to send their summaries, so that the merged list arrives well before the
 * edge's request times out. */
TEST_WITH(summary_requests_get_half_of_the_remaining_time, shards_fixture_setup, router_teardown)
{
    fixture *f = *state;
    char *chats[] = { chat_at(f, 0) };
    list_of(f, 1000, 400, chats, 1);
    assert_int_equal(router_only(f, S0A, MESH__MSG__BODY_HEADS)->ttl_ms, 300);
    router_advance(f, 299);
    assert_int_equal(count(f, MESH__MSG__BODY_CHAT_LIST), 0);
    router_advance(f, 1);
    expect_answer(f, chats, "?");
    request_list(f, 1000, 0); /* the request fails if the user's own shard does not respond */
    router_advance(f, 1000);
    assert_int_equal(router_only(f, EDGE, MESH__MSG__BODY_FAULT)->fault->code, FAULT_UNAVAILABLE);
}

TEST_WITH(chats_of_a_down_shard_are_unavailable_without_waiting, shards_fixture_setup, router_teardown)
{
    fixture *f = *state;
    char *chats[] = { chat_at(f, 2), chat_at(f, 1) };
    down(f, S2);
    list_of(f, TTL_MS, 0, chats, 2);
    respond_heads(f, S1, router_only(f, S1, MESH__MSG__BODY_HEADS), false);
    expect_answer(f, chats, "?n");
    list_of(f, TTL_MS, 0, chats, 1);
    expect_answer(f, chats, "?");
}

TEST_WITH(shard_error_marks_only_its_own_chats_unavailable, shards_fixture_setup, router_teardown)
{
    fixture *f = *state;
    char *chats[] = { chat_at(f, 0), chat_at(f, 1) };
    list_of(f, TTL_MS, 0, chats, 2);
    uint64_t zero = router_only(f, S0A, MESH__MSG__BODY_HEADS)->corr;
    respond_heads(f, S1, router_only(f, S1, MESH__MSG__BODY_HEADS), false);
    respond_fault(f, S0A, zero, FAULT_MALFORMED);
    expect_answer(f, chats, "?n");
}

/* If a chat's slot is being moved to another shard, the router requests the chat's summary again until the usual
 * timeout. */
TEST_WITH(chat_in_a_moving_slot_is_requested_again, shards_fixture_setup, router_teardown)
{
    fixture *f = *state;
    char *chats[] = { chat_at(f, 0), chat_at(f, 1) };
    for (int arrives = 1; arrives >= 0; arrives--) {
        list_of(f, TTL_MS, 0, chats, 2);
        Mesh__Msg *zero = router_only(f, S0A, MESH__MSG__BODY_HEADS);
        respond_heads(f, S1, router_only(f, S1, MESH__MSG__BODY_HEADS), false);
        respond_heads(f, S0A, zero, true);
        zero = router_only(f, S0A, MESH__MSG__BODY_HEADS);
        assert_int_equal(zero->heads->n_chats, 1);
        assert_int_equal(count(f, MESH__MSG__BODY_CHAT_LIST), 0);
        if (arrives) {
            respond_heads(f, S0A, zero, false);
        } else {
            router_advance(f, ROUTER_LIST_WAIT_MS);
        }
        expect_answer(f, chats, arrives ? "nn" : "?n");
    }
}

TEST_WITH(resync_completes_without_an_unresponsive_shard, shards_fixture_setup, router_teardown)
{
    fixture *f = *state;
    char *chats[] = { chat_at(f, 0), chat_at(f, 1) };
    Mesh__Attach attach = MESH__ATTACH__INIT;
    attach.user = shards_fixture_id(f, "u", 1, 0);
    attach.device = "phone";
    attach.session = 9;
    attach.fresh = true;
    MESH_MSG(hello, ATTACH, attach, &attach);
    hello.key = attach.user;
    hello.corr = 8;
    router_feed(f, EDGE, &hello);
    Mesh__Attached attached = MESH__ATTACHED__INIT;
    attached.session = 9;
    attached.generation = attached.era = 1;
    attached.head = 40;
    attached.resync = true;
    attached.hides_last_seen = true;
    MESH_MSG(answer, ATTACHED, attached, &attached);
    answer.corr = router_only(f, S1, MESH__MSG__BODY_ATTACH)->corr;
    router_feed(f, S1, &answer);
    respond_rows(f, router_only(f, S1, MESH__MSG__BODY_USER_CHATS)->corr, chats, 2);
    respond_heads(f, S1, router_only(f, S1, MESH__MSG__BODY_HEADS), false);
    hello.corr = 10;
    /* The edge retries the attach. The router responds to the retry when the pending chat list is complete or times
     * out. */
    router_feed(f, EDGE, &hello);
    assert_int_equal(f->n_sent, 0);
    router_advance(f, ROUTER_LIST_WAIT_MS);
    const Mesh__Msg *welcome = router_only(f, EDGE, MESH__MSG__BODY_ATTACHED);
    assert_int_equal(welcome->corr, 10);
    assert_true(welcome->attached->resync && welcome->attached->has_more && welcome->attached->incomplete);
    assert_true(welcome->attached->hides_last_seen);
    expect_list(welcome->attached->chats, welcome->attached->n_chats, chats, "?n");
}

/* Responds with n summaries of the same chat, each with an entry. */
static void respond_many(fixture *f, mesh_peer store, uint64_t corr, char *chat, size_t n)
{
    Mesh__Entry last = MESH__ENTRY__INIT;
    Mesh__Summary summary = MESH__SUMMARY__INIT;
    Mesh__ChatList chats = MESH__CHAT_LIST__INIT;
    summary.chat = chat;
    summary.inbox_seq = 89;
    summary.name = "its name";
    summary.last = &last;
    chats.chats = mesh_arena_alloc(f->arena, n * sizeof *chats.chats);
    for (size_t i = 0; i < n; i++) {
        chats.chats[chats.n_chats++] = &summary;
    }
    MESH_MSG(msg, CHAT_LIST, chat_list, &chats);
    msg.corr = corr;
    router_feed(f, store, &msg);
}

/* Each store's response fits in one message, but a merged list with all their summaries would exceed the message
 * limit. */
TEST_WITH(duplicate_and_unrequested_summaries_are_dropped, shards_fixture_setup, router_teardown)
{
    fixture *f = *state;
    const size_t n = 4000;
    char *chats[] = { chat_at(f, 0), chat_at(f, 1), chat_at(f, 2) };
    list_of(f, TTL_MS, 0, chats, 3);
    Mesh__Msg *zero = router_only(f, S0A, MESH__MSG__BODY_HEADS);
    Mesh__Msg *one = router_only(f, S1, MESH__MSG__BODY_HEADS);
    Mesh__Msg *two = router_only(f, S2, MESH__MSG__BODY_HEADS);
    respond_many(f, S1, one->corr, chats[1], n);                         /* duplicates */
    respond_many(f, S2, two->corr, shards_fixture_id(f, "g:", 2, 1), n); /* not requested */
    respond_heads(f, S0A, zero, false);
    expect_answer(f, chats, "nn");
    assert_int_equal(metric_of(f, "parley_router_malformed_total"), 2 * n - 1);
}

TEST_WITH(invalid_duplicate_and_excess_rows_are_dropped, shards_fixture_setup, router_teardown)
{
    fixture *f = *state;
    enum { N = 203 };
    Mesh__HeadAsk asks[N];
    Mesh__HeadAsk *list[N];
    Mesh__UserChatPage page = MESH__USER_CHAT_PAGE__INIT;
    for (unsigned i = 0; i < N; i++) {
        mesh__head_ask__init(list[i] = &asks[i]);
        asks[i].chat = shards_fixture_id(f, "g:", 0, i);
        asks[i].inbox_seq = 1000 - i;
    }
    asks[1].chat = "no id";
    asks[2].chat = asks[0].chat;
    page.chats = list;
    page.n_chats = N;
    MESH_MSG(answer, USER_CHAT_PAGE, user_chat_page, &page);
    request_list(f, TTL_MS, 0);
    answer.corr = router_only(f, S1, MESH__MSG__BODY_USER_CHATS)->corr;
    router_feed(f, S1, &answer);
    const Mesh__Heads *heads = router_only(f, S0A, MESH__MSG__BODY_HEADS)->heads;
    assert_int_equal(heads->n_chats, 200);
    assert_string_equal(heads->chats[1]->chat, asks[3].chat);
    assert_int_equal(metric_of(f, "parley_router_malformed_total"), 3);
}

/* Lists two chats, on shards 1 and 0, with these last entries. Returns the summaries that the edge receives. */
static Mesh__Summary **list_with_entries(fixture *f, Mesh__Entry *first, Mesh__Entry *second, char *name)
{
    char *chats[] = { chat_at(f, 1), chat_at(f, 0) };
    Mesh__Entry *entries[] = { first, second };
    list_of(f, TTL_MS, 0, chats, 2);
    const Mesh__Msg *asks[] = { router_only(f, S1, MESH__MSG__BODY_HEADS), router_only(f, S0A, MESH__MSG__BODY_HEADS) };
    for (size_t i = 0; i < 2; i++) {
        Mesh__Summary summary = MESH__SUMMARY__INIT;
        Mesh__Summary *list[] = { &summary };
        Mesh__ChatList said = MESH__CHAT_LIST__INIT;
        summary.chat = chats[i];
        summary.inbox_seq = 90 - i;
        summary.name = name;
        summary.last = entries[i];
        said.chats = list;
        said.n_chats = 1;
        MESH_MSG(msg, CHAT_LIST, chat_list, &said);
        msg.corr = asks[i]->corr;
        router_feed(f, i == 0 ? S1 : S0A, &msg);
    }
    const Mesh__ChatList *list = router_only(f, EDGE, MESH__MSG__BODY_CHAT_LIST)->chat_list;
    assert_int_equal(list->n_chats, 2);
    assert_string_equal(list->chats[0]->chat, chats[0]);
    assert_string_equal(list->chats[1]->chat, chats[1]);
    return list->chats;
}

/* The last entry of either chat fits in the list, but the two together exceed its byte limit. The second entry is
 * therefore truncated to a preview. */
TEST_WITH(chat_list_is_limited_in_bytes, shards_fixture_setup, router_teardown)
{
    fixture *f = *state;
    enum { BYTES = 200001 };
    Mesh__Entry entry = MESH__ENTRY__INIT;
    entry.body.data = mesh_arena_alloc(f->arena, BYTES);
    entry.body.len = BYTES;
    for (size_t i = 0; i < BYTES; i++) {
        entry.body.data[i] = i == 0 ? 'x' : i % 2 ? 0xc3 : 0xa4;
    }
    Mesh__Summary **list = list_with_entries(f, &entry, &entry, "its name");
    assert_int_equal(list[0]->last->body.len, BYTES);
    assert_int_equal(list[1]->last->body.len, 255); /* 256 would split a character */
    assert_int_equal(metric_of(f, "parley_router_malformed_total"), 0);
    entry.body.len = BYTES;
    char *name = mesh_arena_alloc(f->arena, 4000);
    memset(name, 'n', 3999);
    list = list_with_entries(f, &entry, &entry, name); /* longer than any valid name */
    assert_false(list[0]->unavailable);
    assert_true(list[1]->unavailable);
    assert_string_equal(list[1]->name, "");
    assert_int_equal(metric_of(f, "parley_router_malformed_total"), 1);
}

TEST_WITH(chat_list_is_limited_in_elements, shards_fixture_setup, router_teardown)
{
    fixture *f = *state;
    Mesh__Entry entry = MESH__ENTRY__INIT;
    entry.n_users = 3000;
    entry.users = mesh_arena_alloc(f->arena, entry.n_users * sizeof *entry.users);
    for (size_t i = 0; i < entry.n_users; i++) {
        entry.users[i] = "u";
    }
    Mesh__Summary **list = list_with_entries(f, &entry, &entry, "its name");
    assert_int_equal(list[0]->last->n_users, 3000);
    assert_int_equal(list[1]->last->n_users, 0);
}

static void send_reads(fixture *f, char *chat, unsigned n)
{
    Mesh__Read read = MESH__READ__INIT;
    mesh_buf packed = { 0 };
    read.user = shards_fixture_id(f, "u", 1, 0);
    read.chat = chat;
    read.seq = 1;
    MESH_MSG(msg, READ, read, &read);
    msg.key = chat;
    msg.corr = 1;
    mesh_wire_pack(&msg, &packed);
    for (unsigned i = 0; i < n; i++) {
        router_core_message(f->core, EDGE, &msg, mesh_buf_slice(&packed), f->now, f->out);
        if (i % 1000 == 0 || i == n - 1) {
            router_collect(f);
        }
    }
    mesh_buf_fini(&packed);
}

/* The in-flight table has a reserved part for each shard and a shared part. Requests to a stalled shard can fill its
 * own part and the shared part, but not the parts of the other shards. */
TEST_WITH(stalled_shard_leaves_inflight_capacity_for_the_others, shards_fixture_setup, router_teardown)
{
    fixture *f = *state;
    const unsigned sure = ROUTER_INFLIGHT_MAX / 2 / SHARDS;
    char *chats[] = { chat_at(f, 0), chat_at(f, 1) };
    send_reads(f, chats[0], ROUTER_INFLIGHT_MAX - (SHARDS - 1) * sure);
    assert_int_equal(count(f, MESH__MSG__BODY_FAULT), 0);
    send_reads(f, chats[0], 1);
    assert_int_equal(router_only(f, EDGE, MESH__MSG__BODY_FAULT)->fault->code, FAULT_BUSY);
    list_of(f, TTL_MS, 0, chats, 2);
    respond_heads(f, S1, router_only(f, S1, MESH__MSG__BODY_HEADS), false);
    expect_list(router_only(f, EDGE, MESH__MSG__BODY_CHAT_LIST)->chat_list->chats, 2, chats, "?n");
    send_reads(f, chats[1], sure - 1);
    assert_int_equal(count(f, MESH__MSG__BODY_FAULT), 0);
    /* Listing chats takes two steps: fetching the user's list, then the summaries. The first step takes the last free
     * in-flight entry, so the second is rejected. */
    list_of(f, TTL_MS, 0, chats, 2);
    assert_int_equal(router_only(f, EDGE, MESH__MSG__BODY_FAULT)->fault->code, FAULT_BUSY);
    assert_int_equal(metric_of(f, "parley_router_busy_total"), 3);
}

/* Responds with a summary of each requested chat. Each summary has 50 pinned messages and a last message with 50
 * mentions. */
static void respond_full_heads(fixture *f, mesh_peer store, const Mesh__Msg *ask)
{
    uint64_t pinned[50] = { 0 };
    char *mentions[50];
    Mesh__Entry last = MESH__ENTRY__INIT;
    Mesh__Summary summaries[50];
    Mesh__Summary *list[50];
    Mesh__ChatList chats = MESH__CHAT_LIST__INIT;
    last.mentions = mentions;
    for (; last.n_mentions < 50; last.n_mentions++) {
        mentions[last.n_mentions] = "default/u";
    }
    chats.chats = list;
    for (size_t i = 0; i < ask->heads->n_chats; i++, chats.n_chats++) {
        mesh__summary__init(list[i] = &summaries[i]);
        summaries[i].chat = ask->heads->chats[i]->chat;
        summaries[i].inbox_seq = ask->heads->chats[i]->inbox_seq;
        summaries[i].last = &last;
        summaries[i].pinned = pinned;
        summaries[i].n_pinned = 50;
    }
    MESH_MSG(msg, CHAT_LIST, chat_list, &chats);
    msg.corr = ask->corr;
    router_feed(f, store, &msg);
}

/* Together, the responses of the first two shards have more than MESH_WIRE_ELEMENTS elements. */
TEST_WITH(pins_and_mentions_count_towards_the_element_limit, shards_fixture_setup, router_teardown)
{
    enum { CHATS = 99 };
    fixture *f = *state;
    Mesh__HeadAsk rows[CHATS];
    Mesh__HeadAsk *list[CHATS];
    Mesh__UserChatPage page = MESH__USER_CHAT_PAGE__INIT;
    for (unsigned i = 0; i < CHATS; i++) {
        mesh__head_ask__init(list[i] = &rows[i]);
        rows[i].chat = shards_fixture_id(f, "g:", i == CHATS - 1 ? 0 : 1 + i % 2, i / 2);
        rows[i].inbox_seq = CHATS - i;
    }
    page.chats = list;
    page.n_chats = CHATS;
    request_list(f, TTL_MS, 0);
    MESH_MSG(answer, USER_CHAT_PAGE, user_chat_page, &page);
    answer.corr = router_only(f, S1, MESH__MSG__BODY_USER_CHATS)->corr;
    router_feed(f, S1, &answer);
    const Mesh__Msg *zero = router_only(f, S0A, MESH__MSG__BODY_HEADS);
    const Mesh__Msg *one = router_only(f, S1, MESH__MSG__BODY_HEADS);
    const Mesh__Msg *two = router_only(f, S2, MESH__MSG__BODY_HEADS);
    respond_full_heads(f, S1, one);
    respond_full_heads(f, S2, two);
    respond_full_heads(f, S0A, zero);
    const Mesh__ChatList *got = router_only(f, EDGE, MESH__MSG__BODY_CHAT_LIST)->chat_list;
    assert_int_equal(got->n_chats, CHATS);
    for (size_t i = 0; i < CHATS; i++) {
        assert_int_equal(got->chats[i]->n_pinned, 50);
        assert_int_equal(got->chats[i]->last->n_mentions, 0);
    }
    assert_int_equal(metric_of(f, "parley_router_malformed_total"), 0);
}

TEST_WITH(a_summary_with_too_many_pins_is_rejected, shards_fixture_setup, router_teardown)
{
    static uint64_t pinned[MESH_WIRE_ELEMENTS - 2];
    fixture *f = *state;
    char *chats[] = { chat_at(f, 1) };
    list_of(f, TTL_MS, 0, chats, 1);
    Mesh__Summary summary = MESH__SUMMARY__INIT;
    summary.chat = chats[0];
    summary.inbox_seq = 90;
    summary.pinned = pinned;
    summary.n_pinned = sizeof pinned / sizeof *pinned;
    Mesh__ChatList list = MESH__CHAT_LIST__INIT;
    list.chats = (Mesh__Summary *[]){ &summary };
    list.n_chats = 1;
    MESH_MSG(msg, CHAT_LIST, chat_list, &list);
    msg.corr = router_only(f, S1, MESH__MSG__BODY_HEADS)->corr;
    router_feed(f, S1, &msg);
    expect_answer(f, chats, "?");
    assert_int_equal(metric_of(f, "parley_router_malformed_total"), 1);
}
