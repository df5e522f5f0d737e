/* Finds the disks of the local stores, and checks their free space. */
#include "command/backup/backup_space.h"

#include <inttypes.h>
#include <sys/statvfs.h>

#include "command/backup/contents.h"
#include "command/node/args.h"
#include "command/node/data.h"
#include "mesh/base/num.h"

#define MIB ((uint64_t)1024 * 1024)
#define MARGIN_MIN (2 * MIB)

static void add_disk(cmd_backup_space *space, const char *parent, const char *store)
{
    char path[MESH_FILE_PATH];
    struct stat st;
    if (parent[0] == '\0' || stat(cmd_contents_path(path, "%s/%s", parent, store), &st) != 0) {
        return;
    }
    size_t i = 0;
    while (i < space->n_disks && space->disks[i] != st.st_dev) {
        i++;
    }
    if (i == space->n_disks && i < CMD_BACKUP_SPACE_STORES) {
        space->disks[space->n_disks++] = st.st_dev;
    }
}

cmd_backup_space cmd_backup_space_find(const mesh_conf *conf, const char *data)
{
    /* A store rejects writes below the minimum. The margin covers its own writes until the backup has stopped. */
    const uint64_t minimum = (uint64_t)mesh_conf_int(conf, "store.free_min_mib") * MIB;
    cmd_backup_space space = { .floor = minimum + mesh_max(minimum / 4, MARGIN_MIN) };
    for (size_t i = 0; i < mesh_conf_nodes(conf); i++) {
        const mesh_node_conf *node = mesh_conf_node(conf, (mesh_peer)i);
        if (node->role == MESH_STORE) {
            add_disk(&space, mesh_conf_str(conf, "store.path"), node->name);
            add_disk(&space, data, node->name);
            add_disk(&space, CMD_DATA_INSTALLED, node->name);
        }
    }
    return space;
}

bool cmd_backup_space_is_short(const cmd_backup_space *space, const char *dir, uint64_t bytes)
{
    struct stat st;
    struct statvfs fs;
    if (space->n_disks == 0 || stat(dir, &st) != 0 || statvfs(dir, &fs) != 0 ||
        (uint64_t)fs.f_bavail * fs.f_frsize >= space->floor + bytes) {
        return false;
    }
    size_t i = 0;
    while (i < space->n_disks && space->disks[i] != st.st_dev) {
        i++;
    }
    return i < space->n_disks;
}

bool cmd_backup_space_allows(cmd_backup_space *space, const char *dir, uint64_t bytes)
{
    if (!cmd_backup_space_is_short(space, dir, bytes)) {
        return true;
    }
    cmd_args_fail("backup failed: %s is on the disk of a store, which would have less than %" PRIu64
                  " MiB free (store.free_min_mib and a margin); back up to another disk, or free space",
                  dir, space->floor / MIB);
    space->is_exhausted = true;
    return false;
}
