/* Looks up what differs between Linux systems. Uses only the C library, because the archive's launcher links it. */
#ifndef MESH_SYSTEM_H
#define MESH_SYSTEM_H

#include <stdint.h>

#define MESH_SYSTEM_ZONE_DIR "/usr/share/zoneinfo"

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
/* Raises the soft limit on open files to `wanted`, as far as the hard limit allows. Returns the soft limit. */
uint64_t mesh_system_raise_file_limit(uint64_t wanted);

#endif
