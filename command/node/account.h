/* Decides which OS account a command uses for files when root runs it.
 *
 * The command writes as the owner of its data directory, so the service can use every file that the command or a
 * library creates, even if the command is killed. The kernel also checks each write against that owner's permissions,
 * so a symbolic link or a setting cannot direct it elsewhere. The command can still read what root can read, and the
 * programs that it starts run as root.
 *
 * These functions do nothing unless root runs the command. They affect the calling thread and the threads that it
 * starts later. A path that does not exist counts as its nearest existing parent. */
#ifndef CMD_ACCOUNT_H
#define CMD_ACCOUNT_H

#include "mesh/conf/conf.h"

/* Makes the owner of `path` the command's account. cmd_args_parse calls this for --data. The account stays root if root
 * itself runs the server there. */
void cmd_account_begin(const char *path);
/* Makes root the command's account again. */
void cmd_account_end(void);
/* Declares that the command also writes to `path`, which the operator has named. If that has another owner, the account
 * becomes root. `path` may be NULL. */
void cmd_account_share(const char *path);
/* Calls cmd_account_share for the config's directories of stores, files and cold storage. */
void cmd_account_share_dirs(const mesh_conf *conf);

/* If the command's account is root, writes as the owner of `path` until cmd_account_leave. */
void cmd_account_enter(const char *path);
void cmd_account_leave(void);

/* Call this before copying files into the account's directory, because a symbolic link could otherwise reveal any file
 * to the account. The command then reads only what the account can read, unless that would exclude its own directory or
 * `source`, a path that the operator has named. `source` may be NULL. */
void cmd_account_limit_reads(const char *source);
void cmd_account_allow_reads(void);

/* Returns true if the command can read only what the account can, because root lacks CAP_DAC_READ_SEARCH (Docker). */
bool cmd_account_lacks_reads(void);
/* Lets such a command read what root can read, until cmd_account_end_read. The kernel checks no writes in between, so
 * enclose only reads. cmd_account_end_read may be called alone. Both keep errno. */
void cmd_account_begin_read(void);
void cmd_account_end_read(void);

/* Gives `draft` the owner and mode of the file `path` that it will replace, if that exists. Sets errno on failure. */
bool cmd_account_copy_access(const char *path, const char *draft);
/* If the command's account is root, gives the directory `dir`, which it has created, to the owner of `model`. */
bool cmd_account_hand_over(const char *dir, const char *model);

#endif
