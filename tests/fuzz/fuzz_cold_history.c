/* Fuzzes the structures that let a store avoid reading cold history: the index of offloaded IDs, the search filters and
 * their packs. It runs the steps of tests/fuzz/cold_history.h on a state machine with one chat, and stands in for the
 * leader and the cold store. The model is a list of all messages, and the checks are:
 * - A retry gets the seq of its original, and a new ID gets the next seq.
 * - A search returns exactly the messages that a scan of the list finds.
 * - An export returns all messages of its user.
 * An altered filter may hide messages, so after that a search only has to return no wrong ones. */
#include <assert.h>
#include <stdio.h>

#include "mesh/base/num.h"
#include "mesh/text/ulid.h"
#include "mesh/version.h"
#include "store/apply/chat/messages/cold_select.h"
#include "store/apply/cold/cold_cache.h"
#include "store/apply/cold/cold_index.h"
#include "store/apply/cold/cold_pack.h"
#include "store/apply/fsm.h"
#include "store/apply/message_types.h"
#include "store/apply/model/metrics.h"
#include "store/apply/read/search_text.h"
#include "store/apply/search/search_index.h"
#include "store/leader/search_indexer.h"
#include "tests/fuzz/cold_history.h"
#include "tests/fuzz/fuzz.h"
#include "tests/simulator/kv_mem.h"

#define CHAT "default/g:1"
#define FILE_NAME "plan.pdf"
#define SEQ_MAX (4 * STORE_COLD_BLOCK_ENTRIES + 8)
#define UPLOADS_MAX STORE_COLD_CACHE_MIN_BLOCKS
#define STEPS_MAX 48
#define TEXT_MAX 200
#define ID_OFFSET_MS 5000 /* per unit of B, so that the extremes are not punctual */

static char *users[] = { "default/ann", "default/bob", "default/cyd", "default/dan" };

typedef struct step {
    uint8_t a, b, c;
    mesh_slice text;
} step;

typedef struct message {
    Mesh__Send *send; /* NULL if the entry is not a message */
    mesh_slice text;
    uint64_t ts_ms;
} message;

typedef struct upload {
    Mesh__ColdOffload offload;
    mesh_buf plain;
} upload;

static struct world {
    sim_disk *disk;
    store_fsm *fsm;
    mesh_arena *arena; /* lasts for the input */
    uint64_t now_ms;
    /* The result of the last applied message. */
    uint32_t fault;
    uint64_t missed_seq, sent_seq;
    bool sent_dup;
    /* The model and the cold store. */
    message messages[SEQ_MAX + 1]; /* by seq */
    uint64_t head_seq;
    upload uploads[UPLOADS_MAX];
    size_t n_uploads;
    bool is_altered;
} w;

/* ---- the log ---- */

static void on_response(void *arg, size_t at, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    (void)arg;
    (void)at;
    (void)msg;
    const bool is_sent = answer->body_case == MESH__MSG__BODY_SENT;
    w.fault = answer->body_case == MESH__MSG__BODY_FAULT ? answer->fault->code : FAULT_NONE;
    w.missed_seq = w.fsm->cold_miss.first_seq;
    w.sent_seq = is_sent ? answer->sent->seq : 0;
    w.sent_dup = is_sent && answer->sent->dup;
}

static void apply_frame(mesh_buf *frame)
{
    mesh_buf entry = { 0 };
    mesh_put_u32le(mesh_buf_grow(&entry, 4), (uint32_t)w.now_ms);
    mesh_put_u32le(mesh_buf_grow(&entry, 4), (uint32_t)(w.now_ms >> 32));
    mesh_buf_put(&entry, frame->data, frame->size);
    fuzz_must(store_fsm_apply(w.fsm, w.fsm->applied + 1, 1, mesh_buf_slice(&entry), on_response, NULL));
    sim_disk_flush_all(w.disk);
    assert(w.fsm->cold_unhandled == 0);
    mesh_buf_fini(&entry);
    mesh_buf_fini(frame);
}

static void apply(Mesh__Msg *msg)
{
    mesh_buf frame = { 0 };
    msg->key = CHAT;
    mesh_frame_put(&frame, msg);
    apply_frame(&frame);
}

static void set_level(uint32_t level)
{
    Mesh__RingSet set = MESH__RING_SET__INIT;
    set.level = level;
    MESH_MSG(msg, RING_SET, ring_set, &set);
    apply(&msg);
}

/* ---- the cold store ---- */

/* Returns the row of a block or pack, or NULL if it is not cold. */
static const Store__ColdBlockRow *row_of(const upload *u)
{
    Store__ColdBlockRow *row;
    const mesh_slot slot = mesh_id_slot(w.fsm->hash_key, CHAT);
    mesh_err err = store_cold_index_get(w.fsm->kv, w.arena, slot, CHAT, u->offload.first_seq, &row);
    assert(err == MESH_OK || err == MESH_NOT_FOUND);
    return err == MESH_OK && strcmp(row->segment, u->offload.segment) == 0 ? row : NULL;
}

static const upload *cold_upload(uint64_t first_seq)
{
    size_t i = w.n_uploads;
    do {
        assert(i > 0);
        i--;
    } while (w.uploads[i].offload.first_seq != first_seq || row_of(&w.uploads[i]) == NULL);
    return &w.uploads[i];
}

static void offload(uint64_t first, uint64_t last)
{
    store_chat *chat;
    fuzz_must(store_chats_get(w.fsm->chats, CHAT, &chat));
    if (w.n_uploads == UPLOADS_MAX ||
        !store_cold_select_pack(w.fsm, chat, first, last, &w.uploads[w.n_uploads].plain)) {
        return;
    }
    upload *u = &w.uploads[w.n_uploads++];
    mesh__cold_offload__init(&u->offload);
    u->offload.chat = CHAT;
    u->offload.first_seq = first;
    u->offload.last_seq = last;
    u->offload.size = 1;
    u->offload.segment = mesh_arena_alloc(w.arena, STORE_COLD_KEY_SIZE);
    (void)snprintf(u->offload.segment, STORE_COLD_KEY_SIZE, "%zu", w.n_uploads);
    u->offload.key = (ProtobufCBinaryData){ STORE_COLD_KEY_SIZE, (uint8_t *)u->offload.segment };
    u->offload.hash = (ProtobufCBinaryData){ STORE_COLD_HASH_SIZE, mesh_arena_alloc(w.arena, STORE_COLD_HASH_SIZE) };
    store_cold_block_hash(mesh_buf_slice(&u->plain), u->offload.hash.data);
    MESH_MSG(msg, COLD_OFFLOAD, cold_offload, &u->offload);
    apply(&msg);
}

static void fetch(const upload *u)
{
    const Store__ColdBlockRow *row = row_of(u);
    if (row == NULL || store_cold_cache_get(w.fsm->cold_cache, row) != NULL) {
        return;
    }
    mesh_buf sealed = { 0 };
    store_cold_block_seal(mesh_buf_slice(&u->plain), u->offload.key.data, &sealed);
    const bool is_cached = store_cold_cache_put(w.fsm->cold_cache, row, mesh_buf_slice(&sealed), SIZE_MAX);
    assert(is_cached);
    mesh_buf_fini(&sealed);
}

static void evict(const upload *u)
{
    const Store__ColdBlockRow *row = row_of(u);
    if (row != NULL) {
        store_cold_cache_remove(w.fsm->cold_cache, row);
    }
}

static void recall(const upload *u, bool is_lost)
{
    mesh_buf sealed = { 0 };
    store_cold_block_seal(mesh_buf_slice(&u->plain), u->offload.key.data, &sealed);
    Mesh__ColdRecall ask = MESH__COLD_RECALL__INIT;
    ask.chat = CHAT;
    ask.first_seq = u->offload.first_seq;
    ask.segment = u->offload.segment;
    ask.sealed = (ProtobufCBinaryData){ sealed.size, sealed.data };
    ask.lost = is_lost;
    MESH_MSG(msg, COLD_RECALL, cold_recall, &ask);
    apply(&msg);
    assert(row_of(u) == NULL);
    mesh_buf_fini(&sealed);
}

/* ---- requests ---- */

/* Recalls the blocks that the write needs. Returns false if a leader would not log it. */
static bool request(Mesh__Msg *msg)
{
    msg->key = CHAT;
    if (!store_message_type_check_fields(msg) || store_message_type_check_content(msg) != FAULT_NONE) {
        return false;
    }
    for (apply(msg); w.fault == FAULT_COLD; apply(msg)) {
        recall(cold_upload(w.missed_seq), false);
    }
    return true;
}

/* Fetches the blocks and packs that the read needs. Returns NULL if the request is invalid. */
static const Mesh__Page *read_page(Mesh__History *history)
{
    MESH_MSG(msg, HISTORY, history, history);
    msg.key = history->chat = CHAT;
    if (!store_message_type_check_fields(&msg)) {
        return NULL;
    }
    for (size_t fetches = 0;; fetches++) {
        Mesh__Msg answer = MESH__MSG__INIT;
        store_fsm_read(w.fsm, w.arena, &msg, w.now_ms, &answer);
        assert(w.fsm->error == MESH_OK && fetches <= UPLOADS_MAX);
        if (answer.body_case == MESH__MSG__BODY_PAGE) {
            return answer.page;
        }
        if (answer.fault->code != FAULT_COLD) {
            assert(answer.fault->code == FAULT_INVALID);
            return NULL;
        }
        fetch(cold_upload(w.fsm->cold_miss.first_seq));
    }
}

static ProtobufCBinaryData body_of(mesh_slice text)
{
    return (ProtobufCBinaryData){ text.size, (uint8_t *)fuzz_string(text, w.arena) };
}

static char *ulid_of(uint64_t ms)
{
    char *id = mesh_arena_alloc(w.arena, MESH_ULID_SIZE);
    mesh_ulid_format(ms, 0, w.head_seq, id);
    return id;
}

static Mesh__Send *new_send(step s, mesh_slice id)
{
    static Mesh__Attachment file = MESH__ATTACHMENT__INIT, *files[] = { &file };
    file.ref = "https://example.org/1";
    file.name = FILE_NAME;
    Mesh__Send *send = mesh_arena_alloc(w.arena, sizeof *send);
    mesh__send__init(send);
    send->user = users[s.a % 4];
    send->chat = CHAT;
    send->client_msg_id =
        id.size > 0 ? fuzz_string(id, w.arena) : ulid_of(w.now_ms + (uint64_t)(s.b - 128) * ID_OFFSET_MS);
    send->content_type = "text/plain";
    send->body = body_of(s.text);
    send->attachments = files;
    send->n_attachments = s.a >> 2 & 1;
    return send;
}

static uint64_t seq_of_id(const Mesh__Send *send)
{
    for (uint64_t seq = 1; seq <= w.head_seq; seq++) {
        const Mesh__Send *old = w.messages[seq].send;
        if (old != NULL && old->user == send->user && strcmp(old->client_msg_id, send->client_msg_id) == 0) {
            return seq;
        }
    }
    return 0;
}

/* Returns true if the chat has a new message. */
static bool send_message(step s, mesh_slice id)
{
    w.now_ms += (uint64_t)s.c * s.c * s.c;
    Mesh__Send *send = new_send(s, id);
    MESH_MSG(msg, SEND, send, send);
    const uint64_t original = seq_of_id(send);
    /* The model lacks the IDs of the entries that are not messages, which contain a colon. */
    if (w.head_seq == SEQ_MAX || strchr(send->client_msg_id, ':') != NULL || !request(&msg)) {
        return false;
    }
    if (original != 0) {
        assert(w.fault == FAULT_CONFLICT || (w.sent_dup && w.sent_seq == original));
        return false;
    }
    assert(w.sent_seq == w.head_seq + 1 && !w.sent_dup);
    w.messages[++w.head_seq] = (message){ send, s.text, w.now_ms };
    return true;
}

static uint64_t seq_of(step s)
{
    return (256u * s.b + s.c) % (SEQ_MAX + 1);
}

/* ---- steps ---- */

static void step_send(step s)
{
    const mesh_slice id = fuzz_split(&s.text, '\n');
    (void)send_message(s, id);
}

static void step_fill(step s)
{
    bool is_sent;
    do {
        is_sent = send_message(s, (mesh_slice){ 0 });
    } while (is_sent && w.head_seq % STORE_SEARCH_INDEX_ENTRIES != 0);
}

static void step_retry(step s)
{
    MESH_MSG(msg, SEND, send, w.messages[seq_of(s)].send);
    if (msg.send != NULL && request(&msg)) {
        assert(w.sent_dup && w.sent_seq == seq_of(s));
    }
}

static void step_edit(step s)
{
    message *m = &w.messages[seq_of(s)];
    if (m->send == NULL || w.head_seq == SEQ_MAX) {
        return;
    }
    char id[32];
    (void)snprintf(id, sizeof id, "edit:%u", (unsigned)w.fsm->applied);
    Mesh__Change change = MESH__CHANGE__INIT;
    change.user = m->send->user;
    change.chat = CHAT;
    change.client_msg_id = id;
    change.op = MESH__CHANGE_OP__CHANGE_EDIT;
    change.seq = seq_of(s);
    change.body = body_of(s.text);
    MESH_MSG(msg, CHANGE, change, &change);
    if (request(&msg) && w.fault == FAULT_NONE) {
        m->text = s.text;
        w.head_seq = mesh_max(w.head_seq, w.sent_seq); /* an edit that changes nothing adds no entry */
    }
}

typedef struct logged_filters {
    mesh_buf frame;
    size_t n; /* filters in the frame, which may also have a checkpoint */
} logged_filters;

static void log_filter(void *arg, const Mesh__Msg *msg)
{
    logged_filters *logged = arg;
    mesh_frame_put(&logged->frame, msg);
    logged->n += msg->body_case == MESH__MSG__BODY_SEARCH_FILTER ? 1 : 0;
}

static void step_index(step s)
{
    (void)s;
    for (size_t i = 0; i < w.n_uploads; i++) {
        fetch(&w.uploads[i]); /* so that the indexer needs no store_cold */
    }
    logged_filters logged = { .n = 0 };
    store_search_indexer *indexer = store_search_indexer_new(w.fsm, NULL, log_filter, &logged);
    store_search_indexer_after_entry(indexer, (mesh_time){ 0, (mesh_ms)w.now_ms });
    for (mesh_ms mono = 1; store_search_indexer_backlog(indexer) > 0; mono += 1000) {
        (void)store_search_indexer_turn(indexer, (mesh_time){ mono, (mesh_ms)w.now_ms });
        if (logged.frame.size > 0) {
            apply_frame(&logged.frame);
        }
        for (; logged.n > 0; logged.n--) {
            store_search_indexer_applied(indexer);
        }
    }
    store_search_indexer_destroy(&indexer);
    for (size_t i = 0; i < w.n_uploads; i++) {
        evict(&w.uploads[i]);
    }
}

static void step_offload(step s)
{
    offload(seq_of(s), seq_of(s) + s.a % STORE_COLD_BLOCK_ENTRIES);
}

static void step_pack(step s)
{
    offload(STORE_COLD_PACK_BASE + s.b, STORE_COLD_PACK_BASE + s.b + s.a % 4);
}

static void step_alter(step s)
{
    upload *u = &w.uploads[s.b % UPLOADS_MAX];
    if (!store_cold_block_is_pack(u->offload.first_seq)) {
        return;
    }
    Store__ColdBlock *pack = store_cold_block_unpack(mesh_buf_slice(&u->plain), w.arena);
    pack->entries[s.a % pack->n_entries] = body_of(s.text);
    mesh_buf plain = { 0 };
    store_cold_block_pack(pack, &plain);
    mesh_buf_fini(&u->plain);
    u->plain = plain;
    evict(u);
    w.is_altered = true;
}

static void step_recall(step s)
{
    const upload *u = &w.uploads[s.b % UPLOADS_MAX];
    if (u->offload.first_seq != 0) {
        recall(u, s.a % 2 == 1 && store_cold_block_is_pack(u->offload.first_seq));
    }
}

static bool has_terms(store_search_text *search, const message *m)
{
    store_search_text_clear(search);
    store_search_text_add(search, m->text);
    if (m->send->n_attachments > 0) {
        store_search_text_add(search, fuzz_slice(FILE_NAME));
    }
    return store_search_text_matches(search);
}

/* Reads `exclude` as a second query, none of whose terms may match. */
static bool has_any_term(store_search_text *exclude, const message *m)
{
    const store_search_text all = *exclude;
    bool found = false;
    exclude->n_terms = 1;
    for (size_t i = 0; i < all.n_terms && !found; i++) {
        exclude->terms[0] = all.terms[i];
        found = has_terms(exclude, m);
    }
    exclude->terms[0] = all.terms[0];
    exclude->n_terms = all.n_terms;
    return found;
}

static void scan_model(const Mesh__History *history, bool matches[SEQ_MAX + 1])
{
    const Mesh__SearchCriteria *c = history->criteria;
    store_search_text query, exclude;
    (void)store_search_text_init(&query, history->query);
    (void)store_search_text_init(&exclude, c->exclude);
    for (uint64_t seq = 1; seq <= w.head_seq; seq++) {
        const message *m = &w.messages[seq];
        matches[seq] = m->send != NULL && (c->sender[0] == '\0' || c->sender == m->send->user) &&
                       m->ts_ms >= c->since_ms && (c->until_ms == 0 || m->ts_ms < c->until_ms) &&
                       (!c->has_file || m->send->n_attachments > 0) && has_terms(&query, m) &&
                       !has_any_term(&exclude, m);
    }
    store_search_text_fini(&query);
    store_search_text_fini(&exclude);
}

static void check_none_left(const bool expected[SEQ_MAX + 1])
{
    for (uint64_t seq = 1; seq <= w.head_seq && !w.is_altered; seq++) {
        assert(!expected[seq]);
    }
}

static void step_search(step s)
{
    Mesh__SearchCriteria criteria = MESH__SEARCH_CRITERIA__INIT;
    Mesh__History history = MESH__HISTORY__INIT;
    history.user = users[0];
    history.limit = 8u * (s.a >> 4);
    history.query = fuzz_string(fuzz_split(&s.text, '\n'), w.arena);
    history.criteria = &criteria;
    criteria.exclude = fuzz_string(s.text, w.arena);
    criteria.has_file = s.a >> 2 & 1;
    criteria.sender = (s.a >> 3 & 1) != 0 ? users[s.a % 4] : "";
    criteria.since_ms = w.messages[2 * s.b].ts_ms;
    criteria.until_ms = w.messages[2 * s.c].ts_ms;
    const Mesh__Page *page = read_page(&history);
    if (page == NULL) {
        return;
    }
    bool expected[SEQ_MAX + 1] = { false };
    scan_model(&history, expected);
    for (;; page = read_page(&history)) {
        for (size_t i = 0; i < page->n_entries; i++) {
            assert(expected[page->entries[i]->seq]);
            expected[page->entries[i]->seq] = false;
        }
        if (page->next_before == 0) {
            break;
        }
        assert(history.before == 0 || page->next_before < history.before);
        history.before = page->next_before;
    }
    check_none_left(expected);
}

static void step_export(step s)
{
    Mesh__History history = MESH__HISTORY__INIT;
    history.user = users[s.a % 4];
    history.limit = UINT32_MAX;
    history.from_start = true;
    bool expected[SEQ_MAX + 1] = { false };
    for (uint64_t seq = 1; seq <= w.head_seq; seq++) {
        expected[seq] = w.messages[seq].send != NULL && w.messages[seq].send->user == history.user;
    }
    for (const Mesh__Page *page; (page = read_page(&history))->n_entries > 0;) {
        for (size_t i = 0; i < page->n_entries; i++) {
            assert(page->entries[i]->seq > history.after);
            history.after = page->entries[i]->seq;
            expected[history.after] = false;
        }
    }
    check_none_left(expected);
}

static void step_finalize(step s)
{
    (void)s;
    set_level(STORE_GROUP_LEVEL);
}

static void (*const steps[FUZZ_HISTORY_STEPS])(step) = {
    [FUZZ_HISTORY_SEND] = step_send,     [FUZZ_HISTORY_FILL] = step_fill,     [FUZZ_HISTORY_RETRY] = step_retry,
    [FUZZ_HISTORY_EDIT] = step_edit,     [FUZZ_HISTORY_INDEX] = step_index,   [FUZZ_HISTORY_OFFLOAD] = step_offload,
    [FUZZ_HISTORY_PACK] = step_pack,     [FUZZ_HISTORY_ALTER] = step_alter,   [FUZZ_HISTORY_RECALL] = step_recall,
    [FUZZ_HISTORY_SEARCH] = step_search, [FUZZ_HISTORY_EXPORT] = step_export, [FUZZ_HISTORY_FINALIZE] = step_finalize,
};

/* ---- an input ---- */

static const mesh_conf *conf_of_one_store(void)
{
    static const mesh_node_conf store = { .name = "store1", .role = MESH_STORE, .endpoint = "inproc://store1" };
    static mesh_conf *conf;
    if (conf == NULL) {
        conf = mesh_conf_new();
        fuzz_must(mesh_conf_add_node(conf, &store));
    }
    return conf;
}

static void create_chat(void)
{
    Mesh__Genesis genesis = MESH__GENESIS__INIT;
    genesis.era = 5;
    genesis.cluster = "parley";
    MESH_MSG(first, GENESIS, genesis, &genesis);
    apply(&first);
    set_level(STORE_GROUP_LEVEL_V1_2);
    Mesh__ChatCreate create = MESH__CHAT_CREATE__INIT;
    create.user = users[0];
    create.chat = CHAT;
    create.client_msg_id = "create:";
    create.name = "room";
    create.members = users + 1;
    create.n_members = 3;
    MESH_MSG(msg, CHAT_CREATE, chat_create, &create);
    apply(&msg);
    assert(w.fault == FAULT_NONE);
    w.head_seq = 1;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char why[256];
    const store_kv_options options = { .write_buffer = 1 << 20, .block_cache = 1 << 20, .max_open_files = 100 };
    store_kv *kv = NULL;
    mesh_stats *stats = store_metrics_new();
    w = (struct world){ .disk = sim_disk_new("fuzz", 1), .arena = mesh_arena_new(), .now_ms = 1800000000000 };
    fuzz_must(store_kv_open("fuzz", &options, &kv, why, sizeof why));
    fuzz_must(store_fsm_new(conf_of_one_store(), 0, kv, stats, &w.fsm, why, sizeof why));
    create_chat();
    mesh_slice rest = { data, size }, chunk;
    for (unsigned i = 0; i < STEPS_MAX && fuzz_chunk(&rest, &chunk); i++) {
        if (chunk.size >= 4) {
            const mesh_slice text = { chunk.data + 4, mesh_min(chunk.size - 4, (size_t)TEXT_MAX) };
            steps[chunk.data[0] % FUZZ_HISTORY_STEPS]((step){ chunk.data[1], chunk.data[2], chunk.data[3], text });
        }
    }
    for (size_t i = 0; i < UPLOADS_MAX; i++) {
        mesh_buf_fini(&w.uploads[i].plain);
    }
    store_fsm_destroy(&w.fsm);
    store_kv_close(&kv);
    sim_disk_destroy(&w.disk);
    mesh_stats_destroy(&stats);
    mesh_arena_destroy(&w.arena);
    return 0;
}
