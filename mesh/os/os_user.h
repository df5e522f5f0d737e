/* The operating system user who runs this process, for audit logs. */
#ifndef MESH_OS_USER_H
#define MESH_OS_USER_H

#define MESH_OS_USER_MAX 128

/* Returns "user@host", such as "ann@desk". The user is the account that logged in, even under sudo or su, or the
 * process's own account if there was no login. The result is cached on the first call. */
const char *mesh_os_user(void);

#endif
