/* The file is rewritten in place, because it holds the lock. A checksum turns a torn write into an empty state. */
#include "command/restore/restore_mark.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <sys/file.h>
#include <unistd.h>

#include "command/backup/backup_files.h"
#include "command/backup/contents.h"
#include "command/node/args.h"
#include "command/node/data.h"
#include "mesh/os/permission.h"
#include "mesh/version.h"

#define LOCK_TRIES 100 /* the workers of a killed restore hold the lock until they have exited */
#define LOCK_PAUSE_US 50000

typedef struct saved {
    cmd_restore_state state;
    uint8_t checksum[CMD_RESTORE_MARK_HASH];
} saved;

static char *path_of(const cmd_restore_mark *mark, char path[MESH_FILE_PATH])
{
    return cmd_contents_path(path, "%s/" CMD_DATA_RESTORING, mark->data);
}

static bool failed(const char *path)
{
    cmd_args_fail("restore failed: %s: %s", path, mesh_permission_strerror(path));
    return false;
}

/* The version is the key, because another release may have another layout. */
static void sum_up(const saved *s, uint8_t checksum[CMD_RESTORE_MARK_HASH])
{
    (void)crypto_generichash(checksum, CMD_RESTORE_MARK_HASH, (const uint8_t *)&s->state, sizeof s->state,
                             (const uint8_t *)MESH_VERSION, sizeof MESH_VERSION);
}

/* Returns false if another restore holds the lock, or has finished meanwhile. Some file systems have no locks. */
static bool lock(int fd)
{
    struct stat st;
    for (unsigned i = 0; i < LOCK_TRIES; i++) {
        if (flock(fd, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK) {
            return fstat(fd, &st) == 0 && st.st_nlink > 0;
        }
        usleep(LOCK_PAUSE_US);
    }
    return false;
}

bool cmd_restore_mark_open(cmd_restore_mark *mark)
{
    char path[MESH_FILE_PATH];
    mark->created_dir = access(mark->data, F_OK) != 0;
    mark->keeps = access(path_of(mark, path), F_OK) == 0;
    if (mesh_file_make_dirs(mark->data) != MESH_OK) {
        return failed(mark->data);
    }
    mark->fd = open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (mark->fd < 0) {
        return failed(path);
    }
    if (!lock(mark->fd)) {
        cmd_args_fail("restore failed: another restore into %s is running", mark->data);
        (void)close(mark->fd);
        return false;
    }
    mark->is_open = true;
    saved s;
    uint8_t checksum[CMD_RESTORE_MARK_HASH];
    if (pread(mark->fd, &s, sizeof s, 0) == (ssize_t)sizeof s) {
        sum_up(&s, checksum);
        if (memcmp(checksum, s.checksum, sizeof checksum) == 0) {
            mark->state = s.state;
        }
    }
    return mesh_file_sync(mark->data) == MESH_OK || failed(mark->data);
}

bool cmd_restore_mark_save(const cmd_restore_mark *mark)
{
    char path[MESH_FILE_PATH];
    saved s;
    memset(&s, 0, sizeof s);
    s.state = mark->state;
    sum_up(&s, s.checksum);
    errno = ENOSPC; /* for a short write */
    return (pwrite(mark->fd, &s, sizeof s, 0) == (ssize_t)sizeof s && fsync(mark->fd) == 0) ||
           failed(path_of(mark, path));
}

bool cmd_restore_mark_is_placing(const cmd_restore_mark *mark)
{
    return !sodium_is_zero(mark->state.placing, sizeof mark->state.placing);
}

bool cmd_restore_mark_finds_store(const cmd_restore_mark *mark)
{
    char path[MESH_FILE_PATH];
    DIR *dir = opendir(mark->data);
    bool found = false;
    for (const struct dirent *entry; dir != NULL && !found && (entry = readdir(dir)) != NULL;) {
        cmd_contents_path(path, "%s/%s", mark->data, entry->d_name);
        found = entry->d_name[0] != '.' && cmd_data_exists(path, "CURRENT");
    }
    if (dir != NULL) {
        (void)closedir(dir);
    }
    if (found) {
        fprintf(stderr, "parley: warning: %s has a database; if its config is elsewhere, pass --conf\n", path);
    }
    return found;
}

static bool remove_all(const cmd_restore_mark *mark)
{
    char path[MESH_FILE_PATH];
    if (!cmd_backup_files_remove(cmd_contents_path(path, "%s/" CMD_RESTORE_MARK_SCRATCH, mark->data))) {
        return false;
    }
    if (unlink(path_of(mark, path)) != 0 || mesh_file_sync(mark->data) != MESH_OK) {
        return failed(path);
    }
    if (mark->created_dir) {
        (void)rmdir(mark->data); /* only if the restore has failed before it wrote anything */
    }
    return true;
}

bool cmd_restore_mark_close(cmd_restore_mark *mark)
{
    if (!mark->is_open) {
        return true;
    }
    const bool ok = mark->keeps || remove_all(mark);
    (void)close(mark->fd);
    mark->is_open = false;
    return ok;
}
