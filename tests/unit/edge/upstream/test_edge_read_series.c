/* Tests reading ahead in a search of all chats and in an export. The test acts as the stores. */
#include "edge/core/api_request.h"
#include "edge/limit/rate_user.h"
#include "edge/session/core_state.h"
#include "edge/upstream/read_series.h"
#include "mesh/base/num.h"
#include "tests/fixtures/edge/edge.h"

#define CHATS 300
#define READ_ENTRIES 128
#define SEARCH "{\"type\":\"search\",\"id\":9,\"query\":\"word\",\"limit\":%u,\"after\":\"%s\"}"

/* Chat i has the ID "c%03u", and is at position i of the user's list. */
typedef struct stores {
    bool is_mixed;   /* the chats differ in length and matches, and some are missing or cold */
    bool is_serial;  /* a list by ID has one chat */
    bool is_reverse; /* the responses of a round trip arrive in reverse order */
    size_t body_bytes;
    size_t trips, reads, most_parallel;
} stores;

static unsigned number_of(const char *chat)
{
    return (unsigned)strtoul(chat + strlen("default/c"), NULL, 10);
}

static uint64_t length_of(const stores *st, unsigned chat)
{
    return st->is_mixed && chat % 37 == 20 ? 3 * READ_ENTRIES : 4;
}

static bool matches(const stores *st, unsigned chat, uint64_t seq)
{
    return st->is_mixed && chat % 9 == 2 && (seq == 2 || seq == 3);
}

static Mesh__UserChatPage *list_chats(world *w, const stores *st, const Mesh__UserChats *ask)
{
    Mesh__UserChatPage *page = mesh_arena_alloc(w->arena, sizeof *page);
    mesh__user_chat_page__init(page);
    page->chats = mesh_arena_alloc(w->arena, CHATS * sizeof *page->chats);
    unsigned i = ask->before != 0 ? CHATS + 1 - (unsigned)ask->before : 0;
    if (ask->after[0] != '\0') {
        i = number_of(ask->after) + 1;
    }
    for (; i < CHATS && page->n_chats < (st->is_serial ? 1 : ask->limit); i++) {
        Mesh__HeadAsk *chat = page->chats[page->n_chats++] = mesh_arena_alloc(w->arena, sizeof *chat);
        mesh__head_ask__init(chat);
        chat->chat = mesh_arena_alloc(w->arena, MESH_QID_MAX);
        (void)snprintf(chat->chat, MESH_QID_MAX, "default/c%03u", i);
        chat->inbox_seq = CHATS - i;
    }
    page->head = CHATS;
    page->has_more = i < CHATS;
    return page;
}

static void add_entry(world *w, const stores *st, Mesh__Page *page, uint64_t seq)
{
    Mesh__Entry *entry = page->entries[page->n_entries++] = mesh_arena_alloc(w->arena, sizeof *entry);
    mesh__entry__init(entry);
    entry->chat = page->chat;
    entry->seq = seq;
    entry->sender = (char *)"default/alice";
    entry->body.len = st->body_bytes;
    entry->body.data = memset(mesh_arena_alloc(w->arena, st->body_bytes + 1), 'x', st->body_bytes);
}

static void scan(world *w, const stores *st, const Mesh__History *ask, Mesh__Page *page)
{
    const unsigned chat = number_of(ask->chat);
    uint64_t seq = ask->before != 0 ? ask->before - 1 : length_of(st, chat);
    page->unused_entries = READ_ENTRIES;
    page->incomplete = st->is_mixed && ask->skip_cold && chat % 5 == 0;
    if (page->incomplete) {
        return;
    }
    for (; seq > 0 && page->unused_entries > 0 && page->n_entries < ask->limit; seq--) {
        page->unused_entries--;
        if (matches(st, chat, seq)) {
            add_entry(w, st, page, seq);
        }
    }
    page->next_before = seq > 0 ? seq + 1 : 0;
}

static Mesh__Page *read_history(world *w, const stores *st, const Mesh__History *ask)
{
    Mesh__Page *page = mesh_arena_alloc(w->arena, sizeof *page);
    mesh__page__init(page);
    page->chat = ask->chat;
    page->entries = mesh_arena_alloc(w->arena, READ_ENTRIES * sizeof *page->entries);
    if (!ask->from_start) {
        scan(w, st, ask, page);
        return page;
    }
    const uint64_t length = length_of(st, number_of(ask->chat));
    for (uint64_t seq = ask->after + 1; seq <= length && page->n_entries < READ_ENTRIES; seq++) {
        add_entry(w, st, page, seq);
    }
    page->has_more = ask->after + page->n_entries < length;
    return page;
}

static void serve(world *w, stores *st, size_t i)
{
    const Mesh__Msg *ask = w->sent[i].msg;
    const mesh_peer router = w->sent[i].to;
    st->reads++;
    if (ask->body_case == MESH__MSG__BODY_USER_CHATS) {
        MESH_MSG(response, USER_CHAT_PAGE, user_chat_page, list_chats(w, st, ask->user_chats));
        answer(w, router, ask->corr, &response);
    } else if (ask->body_case == MESH__MSG__BODY_RECORDS_READ) {
        Mesh__ChatRecords records = MESH__CHAT_RECORDS__INIT;
        records.role = MESH__ROLE__ROLE_MEMBER;
        records.next = number_of(ask->key) % 11 == 7 && ask->records_read->after == 0 ? 1 : 0;
        MESH_MSG(response, CHAT_RECORDS, chat_records, &records);
        answer(w, router, ask->corr, &response);
    } else if (st->is_mixed && number_of(ask->key) % 23 == 6) {
        fault(w, router, ask->corr, FAULT_NOT_FOUND);
    } else {
        MESH_MSG(response, PAGE, page, read_history(w, st, ask->history));
        answer(w, router, ask->corr, &response);
    }
}

/* Responds to the reads of the last edge_collect. */
static void serve_collected(world *w, stores *st)
{
    st->trips++;
    st->most_parallel = mesh_max(st->most_parallel, w->n_sent);
    for (size_t i = 0; i < w->n_sent; i++) {
        serve(w, st, st->is_reverse ? w->n_sent - 1 - i : i);
    }
}

static void serve_all(world *w, stores *st)
{
    while (edge_collect(w) > 0) {
        serve_collected(w, st);
    }
}

/* Appends a response to `pages`, and sets `after` to its cursor. Returns false for the last page. */
static bool take_page(const char *response, mesh_buf *pages, char after[static 1000])
{
    assert_null(strstr(response, "\"error\""));
    mesh_buf_put(pages, response, strlen(response));
    const char *next = strstr(response, "\"next\":\"");
    return next != NULL && sscanf(next, "\"next\":\"%999[^\"]", after) == 1;
}

static void assert_same_pages(mesh_buf *pages, mesh_buf *expected)
{
    assert_int_equal(pages->size, expected->size);
    assert_memory_equal(pages->data, expected->data, expected->size);
    mesh_buf_fini(pages);
    mesh_buf_fini(expected);
}

static void lift_rate_limits(world *w)
{
    w->core->burst = 1000000;
}

/* ---- search ---- */

static mesh_buf search_all(world *w, edge_session_id id, stores *st, unsigned limit)
{
    mesh_buf pages = { 0 };
    char after[1000] = "";
    do {
        send_json(w, id, SEARCH, limit, after);
        serve_all(w, st);
    } while (take_page(read_output(w, id), &pages, after));
    return pages;
}

/* Returns a session that cannot read ahead, because half of its requests are in flight. */
static edge_session_id login_busy(world *w)
{
    const edge_session_id id = login_at(w, EDGE_JSON, "busy", 0);
    for (int i = 0; i < EDGE_REQUESTS_MAX / 2; i++) {
        send_json(w, id, "{\"type\":\"chats\",\"id\":1}");
    }
    assert_int_equal(edge_collect(w), EDGE_REQUESTS_MAX / 2);
    return id;
}

/* Starts a search, and serves it until it has sent many reads at once. Those are in w->sent, the awaited one first. */
static void start_parallel_reads(world *w, edge_session_id id, stores *st)
{
    send_json(w, id, SEARCH, 20, "");
    while (edge_collect(w) < 10) {
        assert_true(w->n_sent > 0);
        serve_collected(w, st);
    }
}

/* Returns the whole tokens in the search bucket, by spending them on deposits. */
static unsigned spend_tokens(world *w, edge_session_id id)
{
    const mesh_turn turn = { w->now, w->out, w->arena };
    unsigned n = 0;
    while (edge_rate_user_deposit(&turn, w->core, edge_session_find(w->core, id))) {
        n++;
    }
    return n;
}

EDGE_TEST(search_has_the_pages_and_cursors_of_a_serial_search)
{
    world *w = *state;
    lift_rate_limits(w);
    const edge_session_id id = login(w), busy = login_busy(w);
    for (unsigned limit = 1; limit <= EDGE_SEARCH_LIMIT_MAX; limit += 6) {
        for (unsigned variant = 0; variant < 4; variant++) {
            stores serial = { .is_mixed = true, .is_reverse = variant % 2 == 1, .body_bytes = variant / 2 * 5000 };
            stores parallel = serial;
            mesh_buf expected = search_all(w, busy, &serial, limit);
            mesh_buf pages = search_all(w, id, &parallel, limit);
            assert_same_pages(&pages, &expected);
            assert_int_equal(serial.most_parallel, 1);
            assert_true(parallel.trips < serial.trips);
        }
    }
}

EDGE_TEST(search_of_short_chats_needs_few_round_trips_and_wastes_no_read)
{
    world *w = *state;
    lift_rate_limits(w);
    const edge_session_id id = login(w), busy = login_busy(w);
    stores serial = { 0 }, parallel = { 0 };
    mesh_buf expected = search_all(w, busy, &serial, 20);
    mesh_buf pages = search_all(w, id, &parallel, 20);
    assert_same_pages(&pages, &expected);
    assert_in_range(parallel.trips, 1, CHATS / 8);
    assert_in_range(parallel.most_parallel, 2, 1 + EDGE_READ_AHEAD_MAX);
    assert_in_range(parallel.reads, serial.reads, serial.reads + 5);
}

EDGE_TEST(reads_ahead_are_paid_in_advance_and_then_cost_their_work)
{
    world *w = *state;
    const edge_session_id id = login(w);
    stores st = { 0 };
    start_parallel_reads(w, id, &st);
    const size_t ahead = w->n_sent - 1;
    const size_t paid = EDGE_COST_SEARCH + (st.reads - 1) / 4 + w->n_sent; /* the awaited read was sent ahead too */
    const size_t all = (size_t)w->core->burst + EDGE_SEARCH_DEBT - 1;
    assert_in_range(spend_tokens(w, id), all - paid - 1, all - paid);

    for (size_t i = 1; i <= ahead; i++) {
        serve(w, &st, i);
    }
    assert_in_range(spend_tokens(w, id), ahead * 3 / 4, ahead * 3 / 4 + 1); /* a short chat costs a quarter */
}

EDGE_TEST(reads_ahead_stay_within_the_debt_of_a_search)
{
    world *w = *state;
    w->core->burst = 8;
    const edge_session_id id = login(w);
    stores st = { 0 };
    send_json(w, id, SEARCH, 20, "");
    serve_all(w, &st);
    assert_non_null(strstr(read_output(w, id), "\"next\""));
    assert_in_range(st.most_parallel, 2, 10);
    assert_in_range(st.reads, 30, 1 + 4 * 10 + 1); /* 3 tokens remain after the first read, and the debt is 7 */
}

EDGE_TEST(client_gets_one_error_if_all_reads_expire)
{
    world *w = *state;
    const edge_session_id id = login(w);
    start_parallel_reads(w, id, &(stores){ 0 });
    advance_clock(w, w->core->ttl_ms);
    assert_error(w, id, 9, FAULT_UNAVAILABLE);
    assert_int_equal(edge_session_find(w->core, id)->n_requests, 0);
}

EDGE_TEST(client_gets_one_error_if_all_reads_are_lost)
{
    world *w = *state;
    const edge_session_id id = login(w);
    start_parallel_reads(w, id, &(stores){ 0 });
    edge_core_down(w->core, ROUTER1, w->now, w->out);
    assert_error(w, id, 9, FAULT_UNAVAILABLE);
    edge_collect(w);
}

EDGE_TEST(client_gets_one_page_if_all_reads_fail)
{
    world *w = *state;
    const edge_session_id id = login(w);
    static const uint32_t codes[] = { FAULT_UNAVAILABLE, FAULT_BUSY, FAULT_RATE_LIMITED };
    for (size_t i = 0; i < sizeof codes / sizeof *codes; i++) {
        start_parallel_reads(w, id, &(stores){ 0 });
        char expected[100];
        const unsigned chat = number_of(w->sent[0].msg->key);
        (void)snprintf(expected, sizeof expected, "{\"type\":\"search\",\"id\":9,\"next\":\"%d--%u.0.c%03u\"}\n", CHATS,
                       CHATS - chat, chat);
        for (size_t j = 0; j < w->n_sent; j++) {
            fault(w, ROUTER1, w->sent[j].msg->corr, codes[i]);
        }
        assert_string_equal(read_output(w, id), expected);
        assert_mesh_idle(w);
    }
}

EDGE_TEST(old_responses_are_read_again_and_a_slow_shard_gets_no_read_ahead)
{
    world *w = *state;
    const edge_session_id id = login(w);
    stores st = { 0 };
    start_parallel_reads(w, id, &st);
    for (size_t i = 1; i < w->n_sent; i++) {
        serve(w, &st, i);
    }
    const unsigned second = number_of(w->sent[1].msg->key);
    w->now.mono += EDGE_READ_AHEAD_MS + 1;
    serve(w, &st, 0);
    assert_int_equal(edge_collect(w), 1);
    assert_int_equal(number_of(w->sent[0].msg->key), second);
}

EDGE_TEST(responses_beyond_the_byte_limit_are_dropped_and_read_again)
{
    world *w = *state;
    const edge_session_id id = login(w);
    stores st = { 0 };
    start_parallel_reads(w, id, &st);
    for (size_t i = 1; i <= 3; i++) {
        Mesh__Page page = MESH__PAGE__INIT;
        page.chat = memset(mesh_arena_alloc(w->arena, EDGE_READ_AHEAD_BYTES), 'x', EDGE_READ_AHEAD_BYTES * 2 / 5);
        MESH_MSG(response, PAGE, page, &page);
        answer(w, ROUTER1, w->sent[i].msg->corr, &response);
    }
    const unsigned third = number_of(w->sent[3].msg->key);
    serve(w, &st, 0);
    edge_collect(w);
    size_t repeated = 0;
    for (size_t i = 0; i < w->n_sent; i++) {
        assert_true(number_of(w->sent[i].msg->key) >= third);
        repeated += number_of(w->sent[i].msg->key) == third ? 1 : 0;
    }
    assert_int_equal(repeated, 1);
}

EDGE_TEST(closing_the_session_cancels_its_reads_but_refunds_nothing)
{
    world *w = *state;
    const edge_session_id id = login(w), other = login_at(w, EDGE_JSON, "tablet", 0);
    stores st = { 0 };
    start_parallel_reads(w, id, &st);
    serve(w, &st, 1); /* a stored response must be freed too */
    (void)spend_tokens(w, other);
    edge_core_closed(w->core, id, w->now, w->out);
    assert_true(TAILQ_EMPTY(&w->core->waiting));
    serve_collected(w, &st);
    assert_int_equal(spend_tokens(w, other), 0);
    edge_collect(w);
    for (size_t i = 0; i < w->n_sent; i++) {
        assert_int_not_equal(w->sent[i].msg->body_case, MESH__MSG__BODY_HISTORY);
    }
}

/* ---- export ---- */

static mesh_buf export_all(world *w, stores *st)
{
    char secret[EDGE_API_KEY_MAX + 1], after[1000] = "c.0.0.", body[1100];
    edge_api_keys keys = { .n = 1 };
    keys.all[0] = (edge_api_key){ .name = "backend", .tenant = "default", .user = "app", .rights = EDGE_RIGHT_EXPORT };
    edge_api_key_generate(&keys.all[0], secret);
    edge_core_set_api_keys(w->core, &keys);
    mesh_buf pages = { 0 };
    for (bool more = true; more;) {
        (void)snprintf(body, sizeof body, "{\"user\":\"alice\",\"after\":\"%s\"}", after);
        edge_api_request call = { .caller = 1, .name = text("user.export"), .token = text(secret), .body = text(body) };
        assert_int_equal(edge_api_request_take(w->core, &call, w->now, w->out), MESH_OK);
        serve_all(w, st);
        edge_reply reply;
        assert_true(edge_api_request_next(w->core, w->now, w->out, &reply));
        mesh_buf_put(&reply.body, "", 1);
        more = take_page((const char *)reply.body.data, &pages, after);
        mesh_buf_fini(&reply.body);
    }
    return pages;
}

EDGE_TEST(export_has_the_pages_and_cursors_of_a_serial_export)
{
    world *w = *state;
    lift_rate_limits(w);
    for (unsigned variant = 0; variant < 4; variant++) {
        stores parallel = { .is_mixed = variant >= 2, .is_reverse = variant % 2 == 1, .body_bytes = 10 };
        stores serial = parallel;
        serial.is_serial = true;
        mesh_buf expected = export_all(w, &serial);
        mesh_buf pages = export_all(w, &parallel);
        assert_same_pages(&pages, &expected);
        assert_int_equal(serial.most_parallel, 1);
        assert_in_range(parallel.most_parallel, 2, 1 + EDGE_READ_AHEAD_MAX);
        assert_in_range(parallel.trips, 1, serial.trips / 3);
    }
}
