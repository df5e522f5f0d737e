/* Tests the error for a request that needs a higher level than the cluster uses. */
#include "edge/session/core_state.h"
#include "edge/upstream/upstream.h"
#include "mesh/version.h"
#include "tests/fixtures/edge/edge.h"

static bool require_level(world *w, edge_session_id id, uint32_t level)
{
    const mesh_turn turn = { w->now, w->out, w->arena };
    const edge_ctx ctx = { &turn, w->core, edge_session_find(w->core, id), 7 };
    return edge_upstream_require_level(&ctx, level, "feature");
}

EDGE_TEST(error_for_a_higher_level_names_the_finalize_command)
{
    world *w = *state;
    edge_session_id id = login(w);
    assert_true(require_level(w, id, STORE_GROUP_LEVEL));
    assert_string_equal(read_output(w, id), "");
    assert_false(require_level(w, id, STORE_GROUP_LEVEL + 1));
    const char *error = read_output(w, id);
    assert_non_null(strstr(error, "\"unsupported\""));
    assert_non_null(strstr(error, "feature: "));
    assert_non_null(strstr(error, "parley cluster finalize"));
}

EDGE_TEST(edge_without_a_ring_asks_for_a_retry)
{
    world *w = *state;
    edge_session_id id = login(w);
    mesh_ring_destroy(&w->core->ring);
    w->core->ring = mesh_ring_new(w->conf);
    assert_false(require_level(w, id, STORE_GROUP_LEVEL));
    assert_error(w, id, 7, FAULT_UNAVAILABLE);
}
