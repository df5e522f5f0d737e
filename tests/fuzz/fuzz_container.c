/* Fuzzes what a container tells a node. The input has four parts, separated by "|": the host name, the environment with
 * one variable per line, the text of the memory limit files, and the text of /proc/self/cgroup. */
#include <assert.h>
#include <stdio.h>
#include <unistd.h>

#include "command/node/pod.h"
#include "mesh/os/file.h"
#include "mesh/os/system.h"
#include "tests/fuzz/fuzz.h"

#define VARIABLES_MAX 16

static const char *host_name = "";

int gethostname(char *name, size_t len) /* replaces the C library's function */
{
    (void)snprintf(name, len, "%s", host_name);
    return 0;
}

static void check_host_name(const char *name)
{
    FILE *errors = stderr;
    stderr = stdout; /* discards the message about a name without a node */
    host_name = name;
    const char *node = cmd_pod_node(fuzz_conf_nodes());
    host_name = "";
    stderr = errors;
    assert(node == NULL || strstr(name, node) != NULL);
}

static void check_environment(mesh_slice lines, mesh_arena *arena)
{
    char why[256], *variables[VARIABLES_MAX + 1] = { NULL }, **real = environ;
    for (size_t i = 0; i < VARIABLES_MAX && lines.size > 0; i++) {
        variables[i] = fuzz_string(fuzz_split(&lines, '\n'), arena);
    }
    (void)mesh_conf_check_environment(variables, fuzz_print_problem, NULL);
    const char *path = fuzz_file(fuzz_slice("cluster\n    hash_key = 00112233445566778899aabbccddeeff\n"));
    mesh_conf *conf = mesh_conf_new();
    environ = variables;
    mesh_err err = mesh_conf_load(conf, path, why, sizeof why);
    environ = real;
    if (err == MESH_OK) {
        mesh_conf_dump(conf, stdout);
    }
    mesh_conf_destroy(&conf);
}

static void put_file(const char *dir, const char *name, mesh_slice text)
{
    char path[MESH_FILE_PATH];
    (void)snprintf(path, sizeof path, "%s/%s", fuzz_dir(), dir);
    fuzz_must(mesh_file_make_dirs(path));
    (void)snprintf(path, sizeof path, "%s/%s/%s", fuzz_dir(), dir, name);
    fuzz_must(mesh_file_write(path, 0600, text));
}

static void check_cgroups(mesh_slice limit, mesh_slice groups)
{
    if (memmem(groups.data, groups.size, "..", 2) != NULL) {
        return; /* the path could leave the private directory */
    }
    put_file("proc/self", "cgroup", groups);
    put_file("sys/fs/cgroup/pod", "memory.max", limit);
    put_file("sys/fs/cgroup/memory", "memory.limit_in_bytes", limit);
    uint64_t bytes = mesh_system_memory_limit(fuzz_dir());
    assert(bytes > 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    mesh_arena *arena = mesh_arena_new();
    mesh_slice rest = { data, size };
    check_host_name(fuzz_string(fuzz_split(&rest, '|'), arena));
    check_environment(fuzz_split(&rest, '|'), arena);
    mesh_slice limit = fuzz_split(&rest, '|');
    check_cgroups(limit, rest);
    mesh_arena_destroy(&arena);
    return 0;
}
