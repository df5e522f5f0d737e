/* Records latencies and the timeline, and prints live progress. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "command/load/run_state.h"

void load_run_progress(const load_run *run, const char *format, ...)
{
    if (!run->quiet) {
        va_list args;
        va_start(args, format);
        vfprintf(stderr, format, args);
        va_end(args);
    }
}

void load_run_sample(load_run *run, load_latency latency, uint64_t since_us, uint64_t now)
{
    uint64_t us = now > since_us ? now - since_us : 0;
    load_histogram_add(&run->result->latencies[latency], us, 1);
    if (latency == load_result_main_latency(run->result)) {
        load_histogram_add(&run->recent, us, 1);
    }
}

static double increase(const load_run *run, load_count count)
{
    return (double)(run->result->counts[count] - run->counted[count]);
}

void load_run_record_second(load_run *run)
{
    load_point *point = load_result_point(run->result, run->second++);
    if (point == NULL) {
        return;
    }
    double *v = point->values;
    v[LOAD_SERIES_SCHEDULED] = increase(run, LOAD_SCHEDULED);
    v[LOAD_SERIES_ACKNOWLEDGED] = increase(run, LOAD_ACKNOWLEDGED);
    v[LOAD_SERIES_DELIVERED] = increase(run, LOAD_DELIVERED);
    v[LOAD_SERIES_ERRORS] = increase(run, LOAD_ERRORS) + increase(run, LOAD_DISCONNECTS);
    v[LOAD_SERIES_CONNECTED] = (double)driver_counted(run->driver)->live;
    v[LOAD_SERIES_P50_MS] = (double)load_histogram_quantile(&run->recent, 0.5) / 1000;
    v[LOAD_SERIES_P99_MS] = (double)load_histogram_quantile(&run->recent, 0.99) / 1000;
    load_run_progress(
        run, "%4zu s %7.0f connected %7.0f acks/s %8.0f deliveries/s  p99 %7.1f ms %6llu unacked %5.0f errors\n",
        run->second, v[LOAD_SERIES_CONNECTED], v[LOAD_SERIES_ACKNOWLEDGED], v[LOAD_SERIES_DELIVERED],
        v[LOAD_SERIES_P99_MS], (unsigned long long)run->verify.awaiting_ack, v[LOAD_SERIES_ERRORS]);
    memcpy(run->counted, run->result->counts, sizeof run->counted);
    memset(&run->recent, 0, sizeof run->recent);
}
