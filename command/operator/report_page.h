/* Builds one page of the console's list of reports. The stores keep reports in no useful order, so each page reads them
 * all, and keeps only the newest ones and a count for each sender. */
#ifndef CMD_REPORT_PAGE_H
#define CMD_REPORT_PAGE_H

#include "command/operator/json.h"
#include "command/operator/user.h"

#define CMD_REPORT_PAGE_ITEMS 20
#define CMD_REPORT_PAGE_REASONS 10 /* different reasons that are counted for one sender */
#define CMD_REPORT_PAGE_MAX 500    /* pages; a filter reaches the older reports */

typedef struct cmd_report_filter { /* An empty string selects all. */
    const char *scope, *tenant;    /* each is a tenant or a family, and both must match */
    const char *sender;            /* a qualified ID */
    const char *text;              /* see command/operator/report_search.h */
    bool groups;                   /* lists only the newest report of each sender */
    size_t page;                   /* from 0, and below CMD_REPORT_PAGE_MAX */
} cmd_report_filter;

/* Returns a JSON object:
 * - `reports`: the page, with the most recently reported message first. Each has `of_sender`, an object with the number
 *   of the sender's `open` reports, the time of the latest (`latest_ms`), and the number that are `matching`.
 *   The values of its object `reasons` have the `text` and `count` of each reason in the open reports. `more_reasons`
 *   is true if some are left out.
 * - `total` and `senders`: the number of matching reports, and of their senders.
 * - `page` and `pages`: the number of this page, which is at most the last one, and the number of pages.
 * - `full_chats`: the chats in the scope that accept no further report, each with `id` and `open`. They are listed
 *   whatever the rest of the filter is. An item with `sender` applies only to reports about that user.
 * - `has_unsearched_names`: true if the search could not read the current names of all senders in time.
 * - `unavailable`: the shards that could not be read. */
json_t *cmd_report_page_read(cmd_user *u, const cmd_report_filter *filter);

#endif
