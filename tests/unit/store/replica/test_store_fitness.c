/* Tests the verdict on a replica beside peers of an earlier release. tests/simulation/test_fitness.c has the rest. */
#include "tests/fixtures/replica/stale.h"

#include "mesh/version.h"
#include "store/replica/fitness.h"

static void report(const scene *s, size_t from, uint32_t level, uint32_t apply_lag_ms)
{
    Mesh__Replica status = MESH__REPLICA__INIT;
    status.state = MESH__REPLICA_STATE__REPLICA_MEMBER;
    status.raft_id = s->f->g->r[from].id;
    status.no_router = true;
    status.level = level;
    status.apply_lag_ms = apply_lag_ms;
    assert_int_equal(store_group_receive(s->f->fit[s->lead], (mesh_peer)from, &status), MESH_OK);
}

static store_fitness leaders_verdict(const scene *s, size_t of)
{
    return store_fitness_of(s->f->fit[s->lead], s->f->g->r[s->lead].cons, (mesh_peer)of);
}

TEST(a_peer_that_reports_no_apply_lag_is_eligible_but_sets_no_standard)
{
    const scene s = scene_begin(1);
    store_group_set_apply_lag(s.f->fit[s.lead], 3 * STORE_FITNESS_LAG_MS);
    report(&s, s.old, STORE_GROUP_LEVEL_V1_5 - 1, 0);
    report(&s, s.other, STORE_GROUP_LEVEL_V1_5, 3 * STORE_FITNESS_LAG_MS);
    for (size_t i = 0; i < STALE_REPLICAS; i++) {
        assert_int_equal(leaders_verdict(&s, i), STORE_FIT);
    }

    report(&s, s.other, STORE_GROUP_LEVEL_V1_5, 0);
    assert_int_equal(leaders_verdict(&s, s.lead), STORE_UNFIT_LAGGING);
    assert_int_equal(leaders_verdict(&s, s.old), STORE_FIT);
    stale_destroy(s.f);
}
