/* Human-readable text for the push notification log. */
#ifndef COMMAND_PUSH_FORMAT_H
#define COMMAND_PUSH_FORMAT_H

/* These two return the name of an enum value, or "?" if it is unknown. mesh.proto and client.proto use the same
 * numbers. */
const char *cmd_push_format_result(unsigned verdict);
const char *cmd_push_format_platform(unsigned platform);
/* Returns a sentence that explains a result code from store/apply/read/read_push_log.c or store_pusher_test. An unknown
 * code is returned unchanged. */
const char *cmd_push_format_reason(const char *why);

#endif
