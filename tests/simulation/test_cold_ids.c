/* Retries of requests whose entries are cold, with any ID and any clock. */
#include <inttypes.h>

#include "mesh/text/ulid.h"
#include "store/apply/cold/cold_block.h"
#include "store/apply/cold/cold_ids.h"
#include "store/core/core_state.h"
#include "tests/simulation/scenario.h"
#include "tests/simulator/cold.h"
#include "tests/simulator/impl.h"

#define DAY_MS (24 * 3600 * 1000LL)
#define SENDS_MAX 8192

typedef struct world {
    sim *s;
    sim_bucket *bucket;
    sim_client *users[2];
    const char *chat;
    char qid[100];
    uint64_t number; /* of the last ID */
    const sim_op *sends[SENDS_MAX];
    size_t n_sends, n_deleted; /* the first n_deleted sends went to the chat before it was deleted */
} world;

static const sim_op *answered(const sim_op *op)
{
    WITHIN(op->by->s, 60000, op->state != OP_WAITING);
    return op;
}

static const sim_op *send_with(const world *w, sim_client *by, const char *id, const char *body, const char *previous)
{
    Client__Send send = CLIENT__SEND__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    send.to = w->users[by == w->users[0]]->user;
    send.client_msg_id = (char *)id;
    send.body = (char *)body;
    send.predecessor = (char *)previous;
    request.body_case = CLIENT__REQUEST__BODY_SEND;
    request.send = &send;
    return answered(sim_ask(by, &request, previous[0] == '\0'));
}

static void send_new(world *w, const char *id)
{
    const sim_op *op = send_with(w, w->users[sim_random(w->s, 2)], id, "hello", "");
    assert_int_equal(op->state, OP_DONE);
    assert_false(sim_sent(op)->dup);
    assert_true(w->n_sends < SENDS_MAX);
    w->sends[w->n_sends++] = op;
}

static char *ulid(world *w, mesh_ms clock_error, char id[40])
{
    mesh_ulid_format((uint64_t)(sim_time(w->s).wall + clock_error), 0, ++w->number, id);
    return id;
}

static void send_punctual(world *w, unsigned n)
{
    char id[40];
    for (unsigned i = 0; i < n; i++) {
        send_new(w, ulid(w, 0, id));
    }
}

static world *start(sim_conf conf)
{
    world *w = calloc(1, sizeof *w);
    conf.edges = conf.routers = 1;
    conf.no_readers = conf.no_search_index = true;
    conf.bucket = w->bucket = sim_bucket_new(conf.seed);
    w->s = sim_new(conf);
    assert_int_equal(mesh_conf_set(w->s->mesh, "cluster.recreate_chats", "on"), MESH_OK);
    w->users[0] = scenario_connect(w->s, "ann", "phone", "edge1");
    w->users[1] = scenario_connect(w->s, "bob", "phone", "edge1");
    send_punctual(w, 1);
    w->chat = sim_chat(w->sends[0]);
    snprintf(w->qid, sizeof w->qid, "default/%s", w->chat);
    return w;
}

static void end(world *w)
{
    sim_settle(w->s);
    sim_check_replicas(w->s);
    assert_string_equal(sim_violations(w->s), "");
    sim_destroy(&w->s);
    sim_bucket_destroy(&w->bucket);
    free(w);
}

static void offload(const world *w)
{
    sim_settle(w->s);
    sim_cold_offload_all(w->s);
}

static const store_chat *state_of(const world *w)
{
    store_chat *chat;
    store_fsm *fsm = sim_store_at(w->s, sim_leader(w->s, sim_shard(w->s, w->qid)))->fsm;
    assert_int_equal(store_chats_get(fsm->chats, w->qid, &chat), MESH_OK);
    return chat;
}

static const char *id_of(const world *w, size_t i)
{
    return w->sends[i]->request->send->client_msg_id;
}

static void assert_retry(const world *w, size_t i, bool same_body)
{
    const sim_op *op = send_with(w, w->sends[i]->by, id_of(w, i), same_body ? "hello" : "other", "");
    if (i < w->n_deleted || !same_body) {
        assert_int_equal(op->code, FAULT_CONFLICT);
        return;
    }
    assert_int_equal(op->state, OP_DONE);
    assert_true(sim_sent(op)->dup);
    assert_int_equal(sim_sent(op)->seq, sim_sent(w->sends[i])->seq);
    assert_int_equal(sim_sent(op)->message_id, sim_sent(w->sends[i])->message_id);
}

/* ---- random histories ---- */

/* A new ID with the time of a deleted message is a conflict, so a late clock is used only before any deletion. */
static void send_at_random(world *w)
{
    char id[40];
    const mesh_ms limit = STORE_COLD_IDS_PUNCTUAL_MS;
    const mesh_ms errors[] = {
        0, 0, 0, 2 * limit, 400 * DAY_MS, 5 - limit, -limit - 5, -(mesh_ms)sim_random(w->s, DAY_MS)
    };
    const mesh_ms error = errors[sim_random(w->s, w->n_deleted > 0 ? 5 : 8)];
    const uint64_t ms = (uint64_t)(sim_time(w->s).wall + error), format = sim_random(w->s, 8);
    if (format == 0) {
        snprintf(id, sizeof id, "random%" PRIu64, ++w->number);
    } else if (format == 1) {
        snprintf(id, sizeof id, "%08x-%04x-7000-8000-%012x", (unsigned)(ms >> 16), (unsigned)(ms & 0xffff),
                 (unsigned)++w->number);
    } else {
        ulid(w, error, id);
    }
    send_new(w, id);
}

static void jump(const world *w, mesh_ms by)
{
    sim_bye(w->users[0]);
    sim_bye(w->users[1]);
    sim_clock_jump(w->s, by);
    sim_settle(w->s);
}

/* Only an API key may delete a direct chat, so this writes the request into the log. */
static void delete_chat(world *w)
{
    char id[40];
    Mesh__ApiKey key = MESH__API_KEY__INIT;
    Mesh__ChatDelete ask = MESH__CHAT_DELETE__INIT;
    MESH_MSG(msg, CHAT_DELETE, chat_delete, &ask);
    msg.key = ask.chat = w->qid;
    key.user = ask.user = (char *)"default/backend";
    ask.client_msg_id = ulid(w, 0, id);
    key.admin = msg.recreate = true;
    msg.api_key = &key;
    sim_node *leader = sim_node_find(w->s, sim_leader(w->s, sim_shard(w->s, w->qid)));
    store_leader_log(leader->store, &msg);
    sim_node_wake(leader, w->s->now);
    WITHIN(w->s, 1000, state_of(w)->deleted);
    w->n_deleted = w->n_sends;
    sim_run(w->s, 2000);
    send_punctual(w, 1);
}

static void change_at_random(world *w)
{
    const uint64_t choice = sim_random(w->s, 6);
    char store[32];
    if (choice == 0) { /* after a jump back, a slot move makes the times of the chat's entries fall */
        jump(w, w->n_deleted > 0 || sim_random(w->s, 2) ? (mesh_ms)sim_random(w->s, DAY_MS) : -DAY_MS / 2);
    } else if (choice == 1) {
        sim_move_slot(w->s, sim_slot(w->s, w->qid), 1 - sim_shard(w->s, w->qid));
    } else if (choice == 2) {
        scenario_leader(w->s, sim_shard(w->s, w->qid), store);
        sim_kill(w->s, store);
        sim_start(w->s, store);
    } else {
        offload(w);
    }
}

TEST(retry_gets_the_original_response_across_offloads_recalls_clock_jumps_and_deletions)
{
    unsigned recalls = 0;
    for (uint64_t seed = 1; seed <= 6; seed++) {
        world *w = start((sim_conf){ .seed = seed, .shards = 2, .replicas = seed % 2 ? 1 : 3 });
        for (unsigned round = 0; round < 24; round++) {
            for (uint64_t n = sim_random(w->s, 30); n > 0; n--) {
                send_at_random(w);
            }
            change_at_random(w);
            if (round == 16 || round == 21) {
                jump(w, 7 * DAY_MS);
                offload(w);
                delete_chat(w);
            }
            const unsigned gets = w->bucket->jobs[STORE_COLD_GET];
            for (unsigned i = 0; i < 3; i++) {
                assert_retry(w, sim_random(w->s, w->n_sends), sim_random(w->s, 3) > 0);
            }
            recalls += w->bucket->jobs[STORE_COLD_GET] - gets;
        }
        offload(w);
        for (size_t i = 0; i < w->n_sends; i++) {
            assert_retry(w, i, true);
        }
        end(w);
    }
    assert_true(recalls > 25);
}

/* ---- single cases ---- */

TEST(punctual_messages_leave_at_most_two_items_per_block_and_new_ones_need_no_cold_store)
{
    world *w = start((sim_conf){ .seed = 7 });
    send_punctual(w, 3 * STORE_COLD_BLOCK_ENTRIES);
    offload(w);
    assert_in_range(state_of(w)->cold_ids, 3, 2 * sim_cold_blocks(w->s));
    const unsigned gets = w->bucket->jobs[STORE_COLD_GET];
    send_punctual(w, 5);
    assert_int_equal(w->bucket->jobs[STORE_COLD_GET], gets);
    assert_retry(w, 200, true);
    assert_int_equal(w->bucket->jobs[STORE_COLD_GET], gets + 1);
    sim_cold_recall_all(w->s);
    assert_int_equal(state_of(w)->cold_ids, 0);
    end(w);
}

TEST(ids_with_one_time_share_items_only_up_to_a_limit)
{
    char id[40];
    world *w = start((sim_conf){ .seed = 11 });
    const uint64_t ms = (uint64_t)sim_time(w->s).wall + STORE_COLD_IDS_PUNCTUAL_MS / 2;
    while (w->n_sends < (STORE_COLD_IDS_PERIOD_BLOCKS + 2) * STORE_COLD_BLOCK_ENTRIES) {
        mesh_ulid_format(ms, 0, ++w->number, id);
        send_new(w, id);
    }
    offload(w);
    assert_in_range(state_of(w)->cold_ids, STORE_COLD_BLOCK_ENTRIES + STORE_COLD_IDS_PERIOD_BLOCKS - 1,
                    3 * STORE_COLD_BLOCK_ENTRIES);
    assert_retry(w, w->n_sends - 10, true);
    assert_retry(w, 20 * STORE_COLD_BLOCK_ENTRIES, true);
    sim_cold_recall_all(w->s);
    assert_int_equal(state_of(w)->cold_ids, 0);
    end(w);
}

TEST(predecessor_that_matches_only_by_time_is_checked_after_a_recall)
{
    char id[40], unsent[40];
    world *w = start((sim_conf){ .seed = 8 });
    send_punctual(w, 10);
    ulid(w, 0, unsent);
    send_punctual(w, 10);
    offload(w);
    assert_int_equal(send_with(w, w->users[0], ulid(w, 0, id), "next", unsent)->code, FAULT_OUT_OF_ORDER);
    offload(w);
    assert_int_equal(send_with(w, w->sends[5]->by, ulid(w, 0, id), "next", id_of(w, 5))->state, OP_DONE);
    end(w);
}

static const sim_op *edit_with(const world *w, size_t i, const char *id)
{
    Client__MessageEdit edit = CLIENT__MESSAGE_EDIT__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    edit.chat = (char *)w->chat;
    edit.seq = sim_sent(w->sends[i])->seq;
    edit.client_msg_id = (char *)id;
    edit.body = (char *)"edited";
    request.body_case = CLIENT__REQUEST__BODY_MESSAGE_EDIT;
    request.message_edit = &edit;
    return answered(sim_ask(w->sends[i]->by, &request, true));
}

TEST(lock_exempts_a_cold_retry_but_no_new_request_with_an_old_time)
{
    char sent[40], unsent[40];
    world *w = start((sim_conf){ .seed = 9 });
    send_punctual(w, 10);
    assert_int_equal(edit_with(w, 5, ulid(w, 0, sent))->state, OP_DONE);
    ulid(w, 0, unsent);
    send_punctual(w, 10);
    offload(w);
    ((store_chat *)state_of(w))->locks = MESH_LOCK_EDITING;
    assert_true(sim_sent(edit_with(w, 5, sent))->dup);
    offload(w);
    assert_int_equal(edit_with(w, 5, unsent)->code, FAULT_DENIED);
    end(w);
}

TEST(blocks_of_level_12_keep_their_items)
{
    char id[40];
    world *w = start((sim_conf){ .seed = 10, .has_operator = true, .data_level = 12 });
    send_new(w, ulid(w, 400 * DAY_MS, id));
    send_punctual(w, 20);
    offload(w);
    const uint64_t old_items = state_of(w)->cold_ids;
    assert_in_range(old_items, 20, 21);
    sim_upgrade_data(w->s);
    send_punctual(w, 20);
    offload(w);
    assert_in_range(state_of(w)->cold_ids, old_items + 1, old_items + 2);
    for (size_t i = 1; i < w->n_sends; i++) {
        assert_retry(w, i, true);
    }
    assert_int_equal(state_of(w)->cold_ids, 0);
    end(w);
}
