/* Tests how the receiver of a log tail (the committed entries that follow a snapshot) validates responses and chooses
 * its source. */
#include "store/replica/tail.h"
#include "tests/fixtures/fixture.h"

static const mesh_peer peers[2] = { 1, 2 };

/* Sends the next request as soon as it is due. */
static void ask(store_tail_request *request, uint64_t after)
{
    mesh_out *out = mesh_out_new(3);
    (void)store_tail_ask(request, peers, 2, after, (mesh_time){ request->due, 0 }, out);
    mesh_out_destroy(&out);
}

/* Responds to the pending request with one entry, or with none if index is 0. */
static mesh_err respond(store_tail_request *request, mesh_peer from, uint64_t index, bool gone, uint64_t position)
{
    Mesh__TailEntry entry = MESH__TAIL_ENTRY__INIT, *entries[] = { &entry };
    Mesh__TailEntries body = MESH__TAIL_ENTRIES__INIT;
    entry.index = index;
    entry.term = 1;
    body.after = request->after;
    body.entries = entries;
    body.n_entries = index != 0;
    body.gone = gone;
    MESH_MSG(msg, TAIL_ENTRIES, tail_entries, &body);
    msg.corr = request->sent;
    return store_tail_receive(request, from, &msg, position, (mesh_time){ 0, 0 });
}

TEST(only_entries_that_continue_the_tail_are_accepted)
{
    store_tail_request request = { 0 };
    ask(&request, 10);
    assert_int_equal(respond(&request, 1, 10, false, 10), MESH_MALFORMED);
    assert_int_equal(respond(&request, 1, UINT64_MAX, false, 10), MESH_MALFORMED);
    assert_int_equal(respond(&request, 1, 11, true, 10), MESH_MALFORMED);
    assert_int_equal(respond(&request, 2, 11, false, 10), MESH_AGAIN); /* from a peer that was not asked */
    assert_int_equal(respond(&request, 1, 12, false, 10), MESH_OK);
    assert_int_equal(respond(&request, 1, 12, false, 10), MESH_AGAIN); /* a duplicate */
    ask(&request, 12);
    /* The snapshot has restarted meanwhile, so the receiver now needs the entries after 5, not 12. */
    assert_int_equal(respond(&request, 1, 13, false, 5), MESH_AGAIN);
}

TEST(tail_is_given_up_only_after_every_peer_has_failed)
{
    store_tail_request request = { 0 };
    ask(&request, 10);
    assert_int_equal(respond(&request, 1, 0, true, 10), MESH_AGAIN);
    for (unsigned i = 0; i < STORE_TAIL_TRIES; i++) {
        ask(&request, 10);
        assert_int_equal(request.peer, peers[(i + 1) % 2]);
        assert_false(store_tail_exhausted(&request, 2));
    }
    ask(&request, 10);
    assert_true(store_tail_exhausted(&request, 2));
    assert_int_equal(respond(&request, request.peer, 11, false, 10), MESH_OK);
    assert_false(store_tail_exhausted(&request, 2));
}
