/* Human-readable text for the push notification log. */
#ifndef COMMAND_PUSH_FORMAT_H
#define COMMAND_PUSH_FORMAT_H

/* These two functions return the name of a push result and of a push platform, or "?" for an unknown value. The
 * value may come from mesh.proto or client.proto, which use the same numbers for these enums. */
const char *cmd_push_format_result(unsigned verdict);
const char *cmd_push_format_platform(unsigned platform);
/* Returns a sentence that explains a result code from store/apply/read/read_push_log.c or store_pusher_test. An unknown
 * code is returned unchanged. */
const char *cmd_push_format_reason(const char *why);

#endif
