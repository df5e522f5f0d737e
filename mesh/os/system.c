/* Finds the system's certificate authorities, time zones, IP families and resource limits. */
#include "mesh/os/system.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#define USUAL_FILE_LIMIT 1024

static const char *variable_or(const char *name, const char *fallback)
{
    const char *value = secure_getenv(name);
    return value != NULL && value[0] != '\0' ? value : fallback;
}

const char *mesh_system_ca_file(const char *setting)
{
    if (setting != NULL && setting[0] != '\0') {
        return setting;
    }
    const char *const files[] = {
        variable_or("SSL_CERT_FILE", ""),
        "/etc/ssl/certs/ca-certificates.crt",                /* Debian, Ubuntu, Arch */
        "/etc/pki/tls/certs/ca-bundle.crt",                  /* RHEL, Amazon Linux */
        "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", /* Fedora */
        "/etc/ssl/ca-bundle.pem",                            /* SUSE */
        "/etc/ssl/cert.pem",                                 /* Alpine */
    };
    for (size_t i = 0; i < sizeof files / sizeof *files; i++) {
        if (access(files[i], R_OK) == 0) {
            return files[i];
        }
    }
    return NULL;
}

const char *mesh_system_ca_dir(void)
{
    return variable_or("SSL_CERT_DIR", "/etc/ssl/certs");
}

const char *mesh_system_zone_dir(void)
{
    return variable_or("TZDIR", MESH_SYSTEM_ZONE_DIR);
}

const char *mesh_system_listen_host(const char *host)
{
    int fd = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd >= 0) {
        (void)close(fd);
    }
    return fd < 0 && strcmp(host, "::") == 0 ? "0.0.0.0" : host;
}

/* Lowers *limit to the number in `file` of the group and of each parent. In a container, only the top may exist. */
static void lower_limit(const char *root, const char *controller, char *group, const char *file, uint64_t *limit)
{
    for (char *end = group + strlen(group); end != NULL; end = strrchr(group, '/')) {
        char path[2 * PATH_MAX], text[32];
        *end = '\0';
        (void)snprintf(path, sizeof path, "%s/sys/fs/cgroup/%s%s/%s", root, controller, group, file);
        FILE *f = fopen(path, "re");
        if (f != NULL) {
            uint64_t bytes = fgets(text, sizeof text, f) != NULL ? strtoull(text, NULL, 10) : 0; /* "max" is 0 */
            *limit = bytes > 0 && bytes < *limit ? bytes : *limit;
            (void)fclose(f);
        }
    }
}

uint64_t mesh_system_memory_limit(const char *root)
{
    char line[PATH_MAX], group[PATH_MAX];
    uint64_t limit = UINT64_MAX;
    (void)snprintf(line, sizeof line, "%s/proc/self/cgroup", root);
    FILE *f = fopen(line, "re");
    if (f == NULL) {
        return limit;
    }
    while (fgets(line, sizeof line, f) != NULL) {
        if (sscanf(line, "0::%4095[^\n]", group) == 1) {
            lower_limit(root, "", group, "memory.max", &limit);
        } else if (sscanf(line, "%*[0-9]:memory:%4095[^\n]", group) == 1) {
            lower_limit(root, "memory", group, "memory.limit_in_bytes", &limit);
        }
    }
    (void)fclose(f);
    return limit;
}

uint64_t mesh_system_memory(void)
{
    uint64_t machine = (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE);
    uint64_t limit = mesh_system_memory_limit("");
    return limit < machine ? limit : machine;
}

void mesh_system_set_file_limit(void)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0) {
        limit.rlim_cur = limit.rlim_max < MESH_SYSTEM_FILES_MAX ? limit.rlim_max : MESH_SYSTEM_FILES_MAX;
        (void)setrlimit(RLIMIT_NOFILE, &limit);
    }
}

uint64_t mesh_system_file_limit(void)
{
    struct rlimit limit;
    return getrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_cur : USUAL_FILE_LIMIT;
}
