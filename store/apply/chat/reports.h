/* Abuse reports: messages that users have reported to the operator, as they were at the time of each report.
 *
 * Each reported message has one row: table 'q', chat, seq -> mesh.ReportItem. The row is kept until the operator
 * resolves it (`parley reports --done`), even if the message is edited, deleted or expired. A group owner therefore
 * cannot remove a reported message from the reports by setting a one-day retention period.
 *
 * If the reported message is a reply, the text that it quotes is not saved. A list of reports has the quoted
 * message in its current state. mesh/msg/report_limits.h limits the number of reports. */
#ifndef STORE_REPORTS_H
#define STORE_REPORTS_H

#include "store/apply/model/fsm_state.h"

/* Danger: these values affect how log entries are applied. To change one, follow rule 6 in proto/README.md. */
#define STORE_REPORTS_MESSAGE 20          /* maximum reporters whose reasons are kept per message */
#define STORE_REPORTS_BYTES (256u * 1024) /* a row takes later versions of its message up to this size */

/* Returns true for exactly one row of each reported message, given a key of the table. */
bool store_reports_is_message_key(mesh_slice key);
/* Returns a page of reports after ask->after, in key order, for the operator. */
void store_reports_read(store_fsm *fsm, mesh_arena *arena, const Mesh__ReportsRead *ask, Mesh__Msg *answer);
/* For each reported message that is a reply, fills in its quote from the current version of the quoted message. The
 * quote of a cold message stays empty, so that a list never waits for cold storage. Errors: MESH_CORRUPT. */
mesh_err store_reports_fill_quotes(store_fsm *fsm, mesh_arena *arena, Mesh__ReportItem *const *items, size_t n);

store_fsm_handler store_apply_report;
store_fsm_handler store_apply_report_done;

#endif
