/* Tests when a shard remembers that it has been archived. */
#include "mesh/version.h"
#include "store/core/core_state.h"
#include "tests/fixtures/store/store.h"

/* Sends an archiver's report, and returns what the leader responds to the next one. */
static bool was_archived_after_report(harness *r, uint64_t hold)
{
    Mesh__ArchiveReport report = MESH__ARCHIVE_REPORT__INIT;
    Mesh__TailAsk ask = MESH__TAIL_ASK__INIT;
    report.hold = hold;
    ask.archive = &report;
    MESH_MSG(msg, TAIL_ASK, tail_ask, &ask);
    ASSERT_KIND(fixture_call_from(r, FIXTURE_OPERATOR, &msg), TAIL_ENTRIES);
    fixture_sleep(r, 100);
    return fixture_call_from(r, FIXTURE_OPERATOR, &msg)->tail_entries->source->was_archived;
}

TEST(the_mark_needs_an_archiver_that_holds_the_log_and_survives_a_restart)
{
    harness *r = fixture_ready();
    assert_false(was_archived_after_report(r, 0));
    assert_true(was_archived_after_report(r, 1));
    fixture_close(r);
    fixture_open(r);
    fixture_with_router(r);
    assert_true(was_archived_after_report(r, 0));
    fixture_destroy(r);
}
