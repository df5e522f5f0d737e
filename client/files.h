/* Raises the process's file descriptor limit. */
#ifndef CLIENT_FILES_H
#define CLIENT_FILES_H

/* Raises RLIMIT_NOFILE to fit `files` sockets plus the process's other files, up to the hard limit. */
void client_files_raise(unsigned files);

#endif
