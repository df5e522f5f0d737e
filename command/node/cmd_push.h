/* Subcommands of `parley push`. Each receives its own name in argv[0] and returns the exit status. */
#ifndef CMD_PUSH_H
#define CMD_PUSH_H

/* entry point of `parley push`; its subcommands `why` and `test` are in command/operator/cmd_push_why.c */
int cmd_node_push(int argc, char **argv);
int cmd_push_keys(int argc, char **argv);  /* parley push keys */
int cmd_push_check(int argc, char **argv); /* parley push check */

#endif
