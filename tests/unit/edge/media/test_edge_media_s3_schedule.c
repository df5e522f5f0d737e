/* Tests how edges share the two scans of a bucket. The bucket is a model, in which a scan is a number of sweeps. */
#include <stdio.h>
#include <stdlib.h>

#include "edge/media/media_s3_gc.h"
#include "edge/media_gc.h"
#include "tests/fixtures/test.h"

#define DAY_MS MESH_JOB_DAY_MS
#define START_MS (20000 * DAY_MS)
#define OBJECTS_PER_DAY (3 * 2000000LL) /* a million users, with a file in every 20th of 40 messages */
#define RECENT_DAYS (35 + EDGE_MEDIA_S3_SCHEDULE_RECENT_MS / DAY_MS)
#define COARSE 10 /* each sweep of the model stands for this many */

typedef struct bucket {
    mesh_ms wall;
    edge_media_s3_cursor cursors[EDGE_MEDIA_S3_SCANS];
    long long size[EDGE_MEDIA_S3_SCANS], sweeps[EDGE_MEDIA_S3_SCANS], completed[EDGE_MEDIA_S3_SCANS];
} bucket;

typedef struct edge {
    edge_media_s3_schedule schedule;
    bool has_more;
} edge;

static bucket bucket_after(long long days)
{
    const long long daily = OBJECTS_PER_DAY / EDGE_MEDIA_S3_GC_OBJECTS / COARSE + 1;
    return (bucket){ .wall = START_MS, .size = { days * daily, (days < RECENT_DAYS ? days : RECENT_DAYS) * daily } };
}

/* All edges read the cursors before any of them saves one, which is the worst case for sharing. */
static void sweep_together(bucket *b, edge *edges, size_t n_edges, bool starts_cycle)
{
    edge_media_s3_cursor saved[EDGE_MEDIA_S3_SCANS] = { b->cursors[0], b->cursors[1] };
    for (edge *e = edges; e < edges + n_edges; e++) {
        if (!starts_cycle && !e->has_more) {
            continue;
        }
        edge_media_s3_cursor read[EDGE_MEDIA_S3_SCANS] = { b->cursors[0], b->cursors[1] };
        const edge_media_s3_scan scan = edge_media_s3_schedule_next(&e->schedule, read, starts_cycle, b->wall);
        e->has_more = scan != EDGE_MEDIA_S3_SCANS;
        if (e->has_more) {
            const long long done = strtoll(read[scan].after, NULL, 10) + 1;
            snprintf(read[scan].after, sizeof read[scan].after, "%.0lld", done < b->size[scan] ? done : 0);
            b->sweeps[scan]++;
            b->completed[scan] += done == b->size[scan];
            saved[scan] = read[scan];
        }
    }
    b->cursors[0] = saved[0];
    b->cursors[1] = saved[1];
}

static void run(bucket *b, edge *edges, size_t n_edges, mesh_ms ms, mesh_ms sweep_ms)
{
    for (mesh_ms end = b->wall + ms, cycle_at = 0; b->wall < end; b->wall += COARSE * sweep_ms) {
        sweep_together(b, edges, n_edges, b->wall >= cycle_at);
        if (b->wall >= cycle_at) {
            cycle_at = b->wall + COARSE * EDGE_MEDIA_SWEEP_MS;
        }
    }
}

static void expect_punctual(size_t n_edges, mesh_ms sweep_ms)
{
    bucket b = bucket_after(5 * 365);
    edge edges[] = { { .schedule.tag = 1 }, { .schedule.tag = 2 }, { .schedule.tag = 3 } };
    run(&b, edges, n_edges, EDGE_MEDIA_S3_SCHEDULE_FULL_MS, sweep_ms);
    assert_int_equal(b.completed[EDGE_MEDIA_S3_FULL], 1);
    assert_true(b.completed[EDGE_MEDIA_S3_DAILY] >= 29);
    assert_in_range(mesh_job_round_ms(&edges[0].schedule.rounds[EDGE_MEDIA_S3_DAILY]), DAY_MS / 4, DAY_MS);
    assert_in_range(mesh_job_round_ms(&edges[0].schedule.rounds[EDGE_MEDIA_S3_FULL]), 15 * DAY_MS, 30 * DAY_MS);
}

TEST(one_edge_keeps_both_periods_for_five_years)
{
    expect_punctual(1, 1000);
}

TEST(several_edges_keep_both_periods_with_a_slow_bucket)
{
    expect_punctual(2, 1800);
    expect_punctual(3, 1800);
}

TEST(small_bucket_is_scanned_once_a_day_by_one_edge)
{
    bucket b = bucket_after(10);
    edge edges[] = { { .schedule.tag = 1 }, { .schedule.tag = 2 } };
    run(&b, edges, 2, 3 * DAY_MS, 1000);
    assert_int_equal(b.completed[EDGE_MEDIA_S3_FULL], 3);
    assert_int_equal(b.sweeps[EDGE_MEDIA_S3_FULL], 3 * (b.size[EDGE_MEDIA_S3_FULL] + 1));
    assert_int_equal(b.sweeps[EDGE_MEDIA_S3_DAILY], 0);
}

TEST(scan_of_a_stopped_edge_is_continued)
{
    bucket b = bucket_after(10);
    edge edges[] = { { .schedule.tag = 1 }, { .schedule.tag = 2 } };
    run(&b, edges, 2, DAY_MS / 24, 1000);
    assert_int_equal(b.completed[EDGE_MEDIA_S3_FULL], 0);
    assert_false(edges[0].has_more);
    run(&b, edges, 1, DAY_MS / 8, 1000);
    assert_int_equal(b.completed[EDGE_MEDIA_S3_FULL], 1);
}
