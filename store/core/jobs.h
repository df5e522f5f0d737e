/* Exports the timing of a store's background jobs (mesh/os/job.h). */
#ifndef STORE_JOBS_H
#define STORE_JOBS_H

#include "store/core/core.h"

void store_jobs_print(const store_core *core, mesh_buf *out);

#endif
