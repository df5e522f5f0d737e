/* The table of background jobs, and their metrics. */
#include "mesh/os/job.h"

#include <inttypes.h>

#include "mesh/base/num.h"

static const mesh_job_info infos[MESH_JOBS] = {
    [MESH_JOB_RETENTION_SCAN] = { "retention_scan", "The scan for expired messages",
                                  "Messages expire late. Raise store.retention_scan_s, or add shards." },
    [MESH_JOB_PURGE] = { "purge", "The purge of deleted text", "Raise store.forget_mib_s or store.forget_s." },
    [MESH_JOB_ROW_CHECK] = { "row_check", "The check of all rows", "Raise store.copy_mib_s or store.check_days." },
    [MESH_JOB_ARCHIVE_BASE] = { "archive_base", "The archive's next base",
                                "A base must fit between two purges. Raise store.forget_s or store.copy_mib_s." },
    [MESH_JOB_ARCHIVE_REVIEW] = { "archive_review", "The daily review of the archive",
                                  "Damage is found late. Lower backup.keep_days, or keep files in a bucket." },
    [MESH_JOB_COLD_PASS] = { "cold_pass", "The daily pass of cold storage",
                             "Old messages stay in the stores for longer. Raise cold.pass_rate, or add shards." },
    [MESH_JOB_COLD_VERIFICATION] = { "cold_verification", "The verification of cold storage",
                                     "Damage is found late. Raise cold.verify_days, or add shards." },
    [MESH_JOB_FILE_SCAN] = { "file_scan", "The daily scan of attachments",
                             "Unused files are deleted late. Raise media.scan_rate." },
    [MESH_JOB_FULL_BUCKET_SCAN] = { "full_bucket_scan", "The scan of the whole attachment bucket",
                                    "Old files are deleted late. Raise media.scan_rate, or limit the bucket with "
                                    "media.keep_days." },
    [MESH_JOB_FILE_VERIFICATION] = { "file_verification", "The search for damaged attachments",
                                     "Limit media.dir with media.keep_days, or move it to faster storage." },
};

const mesh_job_info *mesh_job_info_of(mesh_job job)
{
    return &infos[job];
}

static void print_sample(const char *metric, const char *node, size_t job, mesh_ms ms, mesh_buf *out)
{
    mesh_buf_printf(out, "%s{node=\"%s\"," MESH_JOB_LABEL "=\"%s\"} %" PRId64 ".%03d\n", metric, node, infos[job].name,
                    (int64_t)(ms / 1000), (int)(ms % 1000));
}

void mesh_job_print(const mesh_job_timing timings[MESH_JOBS], const char *node, mesh_buf *out)
{
    mesh_buf_puts(out, "# HELP " MESH_JOB_ROUND_METRIC " Duration of a background job's current or previous round, "
                       "whichever is longer.\n# TYPE " MESH_JOB_ROUND_METRIC " gauge\n");
    for (size_t job = 0; job < MESH_JOBS; job++) {
        if (timings[job].period_ms > 0) {
            print_sample(MESH_JOB_ROUND_METRIC, node, job, timings[job].round_ms, out);
        }
    }
    mesh_buf_puts(
        out, "# HELP " MESH_JOB_PERIOD_METRIC
             " Time within which a background job must complete a round, by task. Only on the nodes that run the job.\n"
             "# TYPE " MESH_JOB_PERIOD_METRIC " gauge\n");
    for (size_t job = 0; job < MESH_JOBS; job++) {
        if (timings[job].period_ms > 0) {
            print_sample(MESH_JOB_PERIOD_METRIC, node, job, timings[job].period_ms, out);
        }
    }
}

void mesh_job_note_age(mesh_job_rounds *rounds, mesh_ms age_ms)
{
    age_ms = mesh_later(age_ms, 0);
    if (age_ms < rounds->current_ms) {
        rounds->previous_ms = rounds->current_ms;
    }
    rounds->current_ms = age_ms;
}

mesh_ms mesh_job_round_ms(const mesh_job_rounds *rounds)
{
    return mesh_later(rounds->current_ms, rounds->previous_ms);
}
