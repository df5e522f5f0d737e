/* Looks up what differs between Linux systems. Uses only the C library, because the archive's launcher links it. */
#ifndef MESH_SYSTEM_H
#define MESH_SYSTEM_H

#include <stdint.h>

#define MESH_SYSTEM_ZONE_DIR "/usr/share/zoneinfo"
/* The highest limit on open files. libwebsockets allocates a table row for each possible descriptor, and above 10
 * million it silently falls back to 2,560. */
#define MESH_SYSTEM_FILES_MAX 1000000

/* Every TLS client trusts the certificate authorities in this file and in this directory. The file is `setting` unless
 * that is NULL or empty, then a readable SSL_CERT_FILE, then the distribution's bundle, and otherwise NULL. */
const char *mesh_system_ca_file(const char *setting);
const char *mesh_system_ca_dir(void);
const char *mesh_system_zone_dir(void); /* TZDIR, or MESH_SYSTEM_ZONE_DIR */
/* Returns the address to listen on: `host`, or "0.0.0.0" in place of "::" if the kernel has no IPv6. */
const char *mesh_system_listen_host(const char *host);
/* Returns the lowest memory limit in bytes of this process's cgroup (v1 or v2) and its parents, or UINT64_MAX. `root`
 * is the directory that contains proc and sys. */
uint64_t mesh_system_memory_limit(const char *root);
/* Returns the bytes of memory that this process may use: the machine's memory, or its cgroup's limit if that is lower.
 */
uint64_t mesh_system_memory(void);
/* Raises or lowers the soft limit on open files to the hard limit, but at most to MESH_SYSTEM_FILES_MAX. Call once,
 * before any thread starts, because libraries size their tables by the limit that they first see. */
void mesh_system_set_file_limit(void);
uint64_t mesh_system_file_limit(void); /* the soft limit on open files */

#endif
