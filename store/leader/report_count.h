/* Counts the shard's open reports for the metric `open_reports`. No row holds the total, so the leader scans the keys
 * in paced steps: once when it starts to lead, and again after reports or slots have changed. */
#ifndef STORE_REPORT_COUNT_H
#define STORE_REPORT_COUNT_H

#include "store/apply/model/fsm_state.h"

#define STORE_REPORT_COUNT_STEP_ROWS 256
#define STORE_REPORT_COUNT_REST_MS 2000 /* between two scans */

typedef struct store_report_count { /* all zeros for a new leader */
    bool is_current;                /* nothing has changed since the last scan began */
    store_key cursor;               /* empty between scans */
    uint64_t counted;               /* by the running scan */
    mesh_ms next_step;
} store_report_count;

void store_report_count_after_entry(store_report_count *c, const store_fsm_entry *entry);
mesh_ms store_report_count_turn(store_report_count *c, store_fsm *fsm, mesh_time now); /* returns the next deadline */

#endif
