/* A cluster with a cold store and one long chat, for the tests of the search index. Searches are compared with a plain
 * scan of the user's history, and the stored filters with those of the chat's current text. */
#ifndef TESTS_SEARCH_WORLD_H
#define TESTS_SEARCH_WORLD_H

#include "mesh/base/alloc.h"
#include "mesh/text/text_fold.h"
#include "store/apply/cold/cold_index.h"
#include "store/apply/cold/cold_pack.h"
#include "store/apply/model/metrics.h"
#include "store/apply/read/search_filter.h"
#include "store/core/core_state.h"
#include "tests/simulation/scenario.h"
#include "tests/simulator/cold.h"
#include "tests/simulator/impl.h"

#define BLOCK STORE_SEARCH_INDEX_ENTRIES
#define WORDS 600 /* a block has 256 words, so most blocks lack a given one */
#define TEXT_MAX 128
#define ENTRIES_MAX 2048

typedef struct world {
    sim *s;
    sim_bucket *bucket;
    sim_client *ann, *bob;
    const char *chat;
    char qid[100];
    uint64_t head;
} world;

typedef struct history { /* the messages that one user sees, by seq */
    const Client__Message *at[ENTRIES_MAX];
    uint64_t first, last;
} history;

static inline void append_word(char text[TEXT_MAX], unsigned n)
{
    static const char *const han[] = { "山", "田", "太", "郎", "会", "议", "明", "天", "东", "京" };
    size_t at = strlen(text);
    if (n % 3 == 0) {
        snprintf(text + at, TEXT_MAX - at, "%s%s%s", han[n / 100], han[n / 10 % 10], han[n % 10]);
    } else {
        snprintf(text + at, TEXT_MAX - at, n % 3 == 1 ? " W%ué " : " сло%u ", n);
    }
}

static inline const char *random_text(const world *w, char text[TEXT_MAX])
{
    text[0] = '\0';
    append_word(text, (unsigned)sim_random(w->s, WORDS));
    append_word(text, (unsigned)sim_random(w->s, WORDS));
    return text;
}

static inline const sim_op *answered(const sim_op *op)
{
    WITHIN(op->by->s, 60000, op->state != OP_WAITING);
    return op;
}

static inline uint64_t post(world *w, sim_client *by, const char *text)
{
    return w->head = scenario_acked(w->s, sim_post(by, w->chat, text), 60000)->seq;
}

static inline void fill_to(world *w, uint64_t seq)
{
    char text[TEXT_MAX];
    while (w->head < seq) {
        post(w, w->head % 4 == 0 ? w->bob : w->ann, random_text(w, text));
    }
}

static inline world start(sim_conf conf, uint32_t disappear_s)
{
    conf.edges = conf.routers = 1;
    conf.no_readers = true;
    conf.bucket = sim_bucket_new(conf.seed);
    world w = { .s = sim_new(conf), .bucket = conf.bucket };
    w.ann = scenario_connect(w.s, "ann", "phone", "edge1");
    w.bob = scenario_connect(w.s, "bob", "phone", "edge1");
    w.chat = scenario_acked(w.s, sim_create_timed(w.ann, "a group", "bob", false, disappear_s), 1000)->chat;
    snprintf(w.qid, sizeof w.qid, "default/%s", w.chat);
    return w;
}

static inline void end(world *w)
{
    sim_settle(w->s);
    sim_check_replicas(w->s);
    assert_string_equal(sim_violations(w->s), "");
    sim_destroy(&w->s);
    sim_bucket_destroy(&w->bucket);
}

static inline store_core *leader(const world *w)
{
    WITHIN(w->s, 20000, sim_leader(w->s, sim_shard(w->s, w->qid)) != NULL);
    return sim_store_at(w->s, sim_leader(w->s, sim_shard(w->s, w->qid)));
}

static inline uint64_t metric(const world *w, unsigned which)
{
    return mesh_stats_get(store_core_stats(leader(w)), which);
}

static inline void wait_for_index(const world *w)
{
    while (metric(w, STORE_M_SEARCH_BACKLOG) > 0) {
        assert_true(sim_now(w->s) < SIM_EPOCH_MS + 2 * STORE_SEARCH_INDEXER_RETRY_MS);
        sim_run(w->s, 500);
    }
}

static inline void restart_with_index(const world *w, const char *value)
{
    assert_int_equal(mesh_conf_set(w->s->mesh, "store.search_index", value), MESH_OK);
    sim_kill(w->s, "store1");
    sim_start(w->s, "store1");
    sim_run(w->s, 3000);
}

static inline void pass_days(const world *w, unsigned days)
{
    sim_bye(w->ann); /* their tokens would expire */
    sim_bye(w->bob);
    sim_age(w->s, days);
    sim_hello(w->ann, NULL);
    sim_hello(w->bob, NULL);
    sim_run(w->s, 3000);
}

/* ---- the two comparisons ---- */

static inline history *read_history(const world *w, sim_client *c)
{
    history *h = mesh_alloc(sizeof *h);
    for (bool more = true; more;) {
        Client__History ask = CLIENT__HISTORY__INIT;
        Client__Request request = CLIENT__REQUEST__INIT;
        ask.chat = (char *)w->chat;
        ask.before = h->first;
        ask.limit = 200;
        request.body_case = CLIENT__REQUEST__BODY_HISTORY;
        request.history = &ask;
        const Client__Page *page = answered(sim_ask(c, &request, true))->answer->page;
        for (size_t i = page->n_messages; i-- > 0;) {
            h->first = page->messages[i]->seq;
            h->last = h->last != 0 ? h->last : h->first;
            assert_true(h->first < ENTRIES_MAX);
            h->at[h->first] = page->messages[i];
        }
        more = page->has_more;
    }
    return h;
}

/* Makes the entry's text the current text of `search`. Returns false if it is no message. */
static inline bool load_text(store_search_text *search, const Client__Message *message)
{
    store_search_text_clear(search);
    if (message == NULL || message->kind != CLIENT__ENTRY_KIND__ENTRY_KIND_TEXT || message->deleted) {
        return false;
    }
    store_search_text_add(search, (mesh_slice){ (const uint8_t *)message->body, strlen(message->body) });
    return true;
}

static inline Client__Search words_of(const char *query)
{
    Client__Search ask = CLIENT__SEARCH__INIT;
    ask.query = (char *)query;
    return ask;
}

static inline const sim_op *search_for(const world *w, Client__Search ask, const char *after, bool retries)
{
    Client__Request request = CLIENT__REQUEST__INIT;
    ask.chat = (char *)w->chat;
    ask.after = (char *)after;
    request.body_case = CLIENT__REQUEST__BODY_SEARCH;
    request.search = &ask;
    return answered(sim_ask(w->ann, &request, retries));
}

static inline const sim_op *search(const world *w, const char *query, const char *after, bool retries)
{
    return search_for(w, words_of(query), after, retries);
}

/* `expected` lists the seqs of the results, each followed by a space. */
static inline void assert_results(const world *w, Client__Search ask, const char *expected)
{
    mesh_buf found = { 0 };
    const char *after = "";
    do {
        const sim_op *op = search_for(w, ask, after, true);
        assert_int_equal(op->state, OP_DONE);
        for (size_t i = 0; i < op->answer->search->n_messages; i++) {
            mesh_buf_printf(&found, "%u ", (unsigned)op->answer->search->messages[i]->seq);
        }
        after = op->answer->search->next;
    } while (after[0] != '\0');
    mesh_buf_put(&found, "", 1);
    assert_string_equal((const char *)found.data, expected);
    mesh_buf_fini(&found);
}

static inline void assert_finds(const world *w, const char *query, const char *expected)
{
    assert_results(w, words_of(query), expected);
}

static inline bool passes_filters(const Client__Search *ask, const Client__Message *message)
{
    return (ask->sender[0] == '\0' || strcmp(ask->sender, message->sender) == 0) && message->ts_ms >= ask->since_ms &&
           (ask->until_ms == 0 || message->ts_ms < ask->until_ms);
}

/* `ask` must have words or a filter. Its `exclude` may have one term. */
static inline void compare_results(const world *w, const history *h, Client__Search ask)
{
    store_search_text plain, unwanted;
    mesh_buf expected = { 0 };
    (void)store_search_text_init(&plain, ask.query);
    const bool excludes = store_search_text_init(&unwanted, ask.exclude);
    for (uint64_t seq = h->last; seq >= h->first; seq--) {
        const Client__Message *message = h->at[seq];
        if (load_text(&plain, message) && store_search_text_matches(&plain) && passes_filters(&ask, message) &&
            !(excludes && load_text(&unwanted, message) && store_search_text_matches(&unwanted))) {
            mesh_buf_printf(&expected, "%u ", (unsigned)seq);
        }
    }
    mesh_buf_put(&expected, "", 1);
    assert_results(w, ask, (const char *)expected.data);
    store_search_text_fini(&plain);
    store_search_text_fini(&unwanted);
    mesh_buf_fini(&expected);
}

static inline void compare_search(const world *w, const history *h, const char *query)
{
    store_search_text words;
    if (store_search_text_init(&words, query)) {
        compare_results(w, h, words_of(query));
    }
    store_search_text_fini(&words);
}

/* Returns 1 if the row has a filter, which must be exactly that of the current text, and otherwise 0. */
static inline unsigned check_filter(const history *h, uint64_t first_seq, mesh_slice value, mesh_arena *arena)
{
    store_search_text text = { 0 };
    const Store__SearchFilterRow *row = store_row_unpack(value, &store__search_filter_row__descriptor, arena);
    store_search_filter filter = { .first_seq = first_seq };
    assert_true(first_seq >= h->first);
    for (uint64_t seq = first_seq; seq < first_seq + BLOCK; seq++) {
        load_text(&text, h->at[seq]);
        store_search_filter_add(&filter, mesh_buf_slice(&text.text));
    }
    store_search_text_fini(&text);
    const mesh_slice bits = store_search_filter_finish(&filter);
    assert_int_equal(row->bits.len, row->format != 0 ? bits.size : 0);
    assert_memory_equal(row->bits.data, bits.data, row->bits.len);
    return row->format != 0 ? 1 : 0;
}

static inline sim_object *segment_of(const world *w, const Store__ColdBlockRow *row)
{
    sim_object *object = w->bucket->objects;
    while (strcmp(object->name, row->segment) != 0) {
        object = object->next;
    }
    return object;
}

static inline unsigned check_pack(const world *w, const history *h, const Store__ColdBlockRow *row, mesh_arena *arena)
{
    const mesh_slice sealed = { segment_of(w, row)->bytes.data + row->offset, row->size };
    const Store__ColdBlock *pack = store_cold_block_decode(row, sealed, arena);
    const uint64_t first_seq = store_cold_pack_seqs(row->first_seq, row->last_seq).from;
    for (size_t i = 0; i < pack->n_entries; i++) {
        assert_int_equal(check_filter(h, first_seq + i * BLOCK, store_cold_block_entry(pack, i), arena), 1);
    }
    return (unsigned)pack->n_entries;
}

/* Checks every stored filter, whether it is local or in a pack, and returns their number. */
static inline unsigned check_filters(const world *w)
{
    history *h = read_history(w, w->ann);
    mesh_arena *arena = mesh_arena_new();
    unsigned n = 0;
    store_scan scan = store_scan_table(leader(w)->kv, STORE_TABLE_SEARCH_FILTER);
    while (store_scan_next(&scan)) {
        n += check_filter(h, store_key_number(scan.key), scan.value, arena);
    }
    assert_int_equal(store_scan_close(&scan, MESH_OK), MESH_OK);
    scan = store_scan_table(leader(w)->kv, STORE_TABLE_COLD_BLOCK);
    while (store_scan_next(&scan)) {
        const Store__ColdBlockRow *row = store_cold_index_unpack(scan.value, arena);
        n += store_cold_block_is_pack(row->first_seq) ? check_pack(w, h, row, arena) : 0;
    }
    assert_int_equal(store_scan_close(&scan, MESH_OK), MESH_OK);
    mesh_arena_destroy(&arena);
    free(h);
    return n;
}

#endif
