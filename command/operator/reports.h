/* Lists and resolves reported messages through the leader of each shard. */
#ifndef CMD_REPORTS_H
#define CMD_REPORTS_H

#include "command/operator/json.h"
#include "command/operator/operator.h"
#include "command/operator/view.h"

typedef enum cmd_reports_result {
    CMD_REPORTS_OK,
    CMD_REPORTS_NO_LEADER,
    CMD_REPORTS_NOT_FOUND,
    CMD_REPORTS_FAILED /* the leader rejected the request or timed out */
} cmd_reports_result;

/* Receives one report. `item` is valid only during the call, and item->entry is never NULL. Returns false to stop
 * listing. */
typedef bool cmd_reports_visitor(void *arg, const Mesh__ReportItem *item);

cmd_reports_result cmd_reports_list(cmd_operator *op, const cmd_view *view, uint32_t shard, cmd_reports_visitor *visit,
                                    void *arg);
cmd_reports_result cmd_reports_resolve(cmd_operator *op, const cmd_view *view, uint32_t shard,
                                       const Mesh__ReportDone *report);
uint64_t cmd_reports_latest_ms(const Mesh__ReportItem *item); /* when the message was last reported */
json_t *cmd_reports_item(const Mesh__ReportItem *item);
json_t *cmd_reports_message(const Mesh__Entry *entry); /* the fields that a report has of its message */

#endif
