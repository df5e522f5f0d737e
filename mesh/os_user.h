/* mesh/os_user.h: the person who runs this process, for audit logs. */
#ifndef MESH_OS_USER_H
#define MESH_OS_USER_H

#define MESH_OS_USER_MAX 128

/* "ann@desk": the account that has logged in on this host, also behind sudo and su; where nobody has, the account that
 * runs the process. It is found at the first call, and stays. */
const char *mesh_os_user(void);

#endif
