/* store/apply/chat/reports.h: messages that people have reported to the operator, as they were at the first report.
 *
 * A row for each reported message: table 'q', chat, seq -> mesh.ReportItem. It stays when the message is edited,
 * deleted or too old to be kept, until the operator has dealt with it (`parley reports --done`): a group's owner, who
 * may let messages end after a day, cannot take it away. */
#ifndef STORE_REPORTS_H
#define STORE_REPORTS_H

#include "store/apply/model/fsm_state.h"

/* Danger: these two numbers decide what a log entry does. How to change one: proto/README.md, rule 6. */
#define STORE_REPORTS_CHAT                                                                                             \
    100                          /* reported messages of one chat; a report of a further one is answered, and not kept \
                                  */
#define STORE_REPORTS_MESSAGE 20 /* people whose words on one message are kept; further ones are not */

/* The rows after ask->after, in the order of their keys, for the operator. */
void store_reports_read(store_fsm *fsm, mesh_arena *arena, const Mesh__ReportsRead *ask, Mesh__Msg *answer);

store_fsm_handler store_apply_report;
store_fsm_handler store_apply_report_done;

#endif
