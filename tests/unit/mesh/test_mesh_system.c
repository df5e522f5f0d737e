/* Tests the lookup of certificate authorities and of the cgroup's memory limit. */
#include "mesh/os/file.h"
#include "mesh/os/system.h"
#include "tests/fixtures/fixture.h"

static void put(const char *root, const char *dir, const char *name, const char *content)
{
    char path[256];
    snprintf(path, sizeof path, "%s/%s", root, dir);
    assert_int_equal(mesh_file_make_dirs(path), MESH_OK);
    snprintf(path, sizeof path, "%s/%s/%s", root, dir, name);
    assert_int_equal(mesh_file_write(path, 0600, text(content)), MESH_OK);
}

TEST(memory_limit_is_the_lowest_of_the_cgroup_and_its_parents)
{
    char root[] = "/tmp/parley-cgroup-XXXXXX";
    assert_non_null(mkdtemp(root));
    assert_int_equal(mesh_system_memory_limit(root), UINT64_MAX);
    put(root, "proc/self", "cgroup", "0::/pod/app\n");
    put(root, "sys/fs/cgroup/pod/app", "memory.max", "max\n");
    assert_int_equal(mesh_system_memory_limit(root), UINT64_MAX);
    put(root, "sys/fs/cgroup/pod", "memory.max", "5000\n");
    assert_int_equal(mesh_system_memory_limit(root), 5000);
    put(root, "sys/fs/cgroup/pod/app", "memory.max", "4000\n");
    assert_int_equal(mesh_system_memory_limit(root), 4000);
    /* With cgroup v1, a container sees the host's path of its group, but the group's files at the top. */
    put(root, "proc/self", "cgroup", "5:cpu:/pod\n4:memory:/docker/1f\n0::/\n");
    put(root, "sys/fs/cgroup/memory", "memory.limit_in_bytes", "7000\n");
    assert_int_equal(mesh_system_memory_limit(root), 7000);
    char remove[64];
    snprintf(remove, sizeof remove, "rm -r %s", root);
    assert_int_equal(system(remove), 0);
}

TEST(ca_file_is_the_setting_then_the_variable_then_the_system_bundle)
{
    setenv("SSL_CERT_FILE", "/proc/self/exe", 1);
    assert_string_equal(mesh_system_ca_file("own.pem"), "own.pem");
    assert_string_equal(mesh_system_ca_file(""), "/proc/self/exe");
    setenv("SSL_CERT_FILE", "/missing.pem", 1);
    assert_string_equal(mesh_system_ca_file(NULL), "/etc/ssl/certs/ca-certificates.crt");
}
