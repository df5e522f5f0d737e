/* command/node/push_format.h: the ledger of notifications in words. */
#ifndef COMMAND_PUSH_FORMAT_H
#define COMMAND_PUSH_FORMAT_H

/* By the numbers of mesh.proto and client.proto, which are the same; "?" for others. */
const char *cmd_push_verdict(unsigned verdict);
const char *cmd_push_platform(unsigned platform);
/* What became of a message, by the words of store/apply/read/read_push_log.c and of store_pusher_test; others as they
 * are. */
const char *cmd_push_sentence(const char *why);

#endif
