/* Collects the timing of each background job that this replica runs. */
#include "store/core/jobs.h"

#include "mesh/os/job.h"
#include "store/core/core_state.h"

void store_jobs_print(const store_core *core, mesh_buf *out)
{
    mesh_job_timing timings[MESH_JOBS] = { 0 };
    timings[MESH_JOB_PURGE] = (mesh_job_timing){ mesh_job_round_ms(&core->purge.rounds), core->forget_ms };
    timings[MESH_JOB_ROW_CHECK] = store_check_timing(core->check, core->now);
    if (core->archiving.reported) {
        timings[MESH_JOB_ARCHIVE_BASE] =
            (mesh_job_timing){ store_transfer_base_ms(core->transfer, core->now.mono), MESH_JOB_DAY_MS };
        timings[MESH_JOB_ARCHIVE_REVIEW] = (mesh_job_timing){ core->archiving.review_ms, MESH_JOB_DAY_MS };
    }
    if (core->leads) {
        timings[MESH_JOB_RETENTION_SCAN] = store_retention_scan_timing(core->expiry);
        store_cold_time_jobs(core->cold, timings);
    }
    mesh_job_print(timings, core->name, out);
}
