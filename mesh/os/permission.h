/* Explains to an operator why a file operation was denied. */
#ifndef MESH_PERMISSION_H
#define MESH_PERMISSION_H

/* Returns strerror(errno) for an operation on `path` that has just failed. For EACCES, it adds the file or directory
 * that has denied the access, its owner and the fix. The text is valid until the thread's next call. Keeps errno. */
const char *mesh_permission_strerror(const char *path);

#endif
