/* Walks a backup twice: to find out whether the account can read it, and then to copy it. */
#include "command/restore/restore_copy.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/sendfile.h>
#include <unistd.h>

#include "command/backup/backup_files.h"
#include "command/backup/contents.h"
#include "command/node/account.h"
#include "command/node/args.h"
#include "mesh/base/alloc.h"
#include "mesh/os/permission.h"
#include "store/recovery/backup.h"

#define COPIES "restore.copy"
#define DEPTH_MAX 8 /* a backup has 3 levels of directories; symbolic links could form a loop */
#define CHUNK (1u << 30)

typedef struct entry {
    int parent;
    const char *name; /* in `parent` */
    const char *from; /* the whole path */
    const char *to;   /* NULL to test only whether the account can read the entry */
    unsigned depth;
} entry;

static bool walk(const entry *e);

static bool failed(const entry *e, const char *path)
{
    if (e->to != NULL) {
        cmd_args_fail("restore failed: %s: %s", path, mesh_permission_strerror(path));
    }
    return false;
}

/* Keeps the file's times, on which the retention of uploads depends. */
static bool copy_file(const entry *e, int in, const struct stat *st)
{
    const int out = open(e->to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (out < 0) {
        return failed(e, e->to);
    }
    ssize_t n;
    do {
        n = sendfile(out, in, NULL, CHUNK);
    } while (n > 0);
    const struct timespec times[2] = { st->st_atim, st->st_mtim };
    const bool ok = (n == 0 && futimens(out, times) == 0) || failed(e, e->to);
    return (close(out) == 0 || failed(e, e->to)) && ok;
}

/* Takes `fd`. */
static bool walk_dir(const entry *e, int fd)
{
    char from[MESH_FILE_PATH], to[MESH_FILE_PATH];
    DIR *dir = fdopendir(fd);
    if (dir == NULL) {
        (void)failed(e, e->from);
        (void)close(fd);
        return false;
    }
    bool ok = e->to == NULL || mesh_file_make_dirs(e->to) == MESH_OK || failed(e, e->to);
    for (const struct dirent *d; ok && (d = readdir(dir)) != NULL;) {
        if (d->d_name[0] != '.' && strcmp(d->d_name, "lost+found") != 0 && strcmp(d->d_name, COPIES) != 0) {
            ok =
                walk(&(entry){ fd, d->d_name, cmd_contents_path(from, "%s/%s", e->from, d->d_name),
                               e->to != NULL ? cmd_contents_path(to, "%s/%s", e->to, d->d_name) : NULL, e->depth + 1 });
        }
    }
    (void)closedir(dir);
    return ok;
}

/* Root's privilege never follows another user's symbolic link, which could reveal any file to that user. */
static int open_entry(const entry *e)
{
    const int flags = O_RDONLY | O_NONBLOCK | O_CLOEXEC;
    struct stat st;
    if (e->depth > DEPTH_MAX) {
        errno = ELOOP;
        return -1;
    }
    int fd = openat(e->parent, e->name, flags);
    if (fd < 0 && errno == EACCES && e->to != NULL) {
        const bool follows =
            e->depth == 0 || (fstat(e->parent, &st) == 0 && st.st_uid == 0 && (st.st_mode & (S_IWGRP | S_IWOTH)) == 0);
        cmd_account_begin_read();
        fd = openat(e->parent, e->name, follows ? flags : flags | O_NOFOLLOW);
        cmd_account_end_read();
        if (fd < 0 && errno == ELOOP && !follows) {
            errno = EACCES;
        }
    }
    return fd;
}

static bool walk(const entry *e)
{
    struct stat st = { 0 };
    const int fd = open_entry(e);
    if (fd < 0) {
        return errno != EACCES || failed(e, e->from); /* the restore itself reports what is missing */
    }
    if (fstat(fd, &st) == 0 && S_ISDIR(st.st_mode)) {
        return walk_dir(e, fd);
    }
    const bool ok = e->to == NULL || !S_ISREG(st.st_mode) || copy_file(e, fd, &st);
    (void)close(fd);
    return ok;
}

static bool remove_copies(const cmd_restore_copy *copy)
{
    char path[MESH_FILE_PATH];
    return cmd_backup_files_remove(cmd_contents_path(path, "%s/" COPIES, copy->data));
}

bool cmd_restore_copy_add(cmd_restore_copy *copy, const char **dir_p)
{
    char to[MESH_FILE_PATH];
    entry top = { .parent = AT_FDCWD, .name = *dir_p, .from = *dir_p };
    bool ok = true;
    cmd_account_enter(copy->data);
    if (cmd_account_lacks_reads() && store_backup_is_saved(top.from) && !walk(&top)) {
        top.to = cmd_contents_path(to, "%s/" COPIES "/%zu", copy->data, copy->n);
        printf("copying %s to %s, because the owner of %s cannot read it\n", top.from, to, copy->data);
        ok = (copy->n > 0 || remove_copies(copy)) && walk(&top); /* a killed restore may have left copies */
        *dir_p = copy->dirs[copy->n++] = mesh_strdup(to);
    }
    cmd_account_leave();
    return ok;
}

void cmd_restore_copy_fini(cmd_restore_copy *copy)
{
    if (copy->n > 0) {
        cmd_account_enter(copy->data);
        (void)remove_copies(copy);
        cmd_account_leave();
    }
    while (copy->n > 0) {
        free(copy->dirs[--copy->n]);
    }
}
