/* Creates and removes the writable stand-in for a database on read-only storage. */
#include "store/kv/files/kv_overlay.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <unistd.h>

#include "store/kv/files/kv_files.h"

bool store_kv_overlay_is_needed(const char *path)
{
    DIR *dir = opendir(path);
    if (dir == NULL) {
        return false;
    }
    struct stat st;
    /* setfsuid with an invalid ID only returns the user that owns new files. */
    bool needed = geteuid() == 0 && fstat(dirfd(dir), &st) == 0 && st.st_uid != (uid_t)setfsuid((uid_t)-1);
    for (const struct dirent *e; !needed && (e = readdir(dir)) != NULL;) {
        needed = strcmp(e->d_name, "..") != 0 && faccessat(dirfd(dir), e->d_name, W_OK, AT_EACCESS) != 0;
    }
    closedir(dir);
    return needed;
}

/* Returns false and sets errno on error. */
static bool add_file(const char *path, const char *overlay, const char *name)
{
    char from[MESH_FILE_PATH + NAME_MAX + 1], to[sizeof from], real[PATH_MAX];
    snprintf(from, sizeof from, "%s/%s", path, name);
    snprintf(to, sizeof to, "%s/%s", overlay, name);
    if (strstr(name, ".ldb") != NULL) {
        return realpath(from, real) != NULL && symlink(real, to) == 0;
    }
    return mesh_file_copy(from, to, 0600) == MESH_OK;
}

static mesh_err add_files(const char *path, const char *overlay, char *why, size_t why_size)
{
    DIR *dir = opendir(path);
    if (dir == NULL) {
        snprintf(why, why_size, "%s: %s", path, strerror(errno));
        return MESH_IO;
    }
    mesh_err err = MESH_OK;
    for (const struct dirent *e; err == MESH_OK && (e = readdir(dir)) != NULL;) {
        if (store_kv_files_is_needed(e->d_name) && !add_file(path, overlay, e->d_name)) {
            snprintf(why, why_size, "cannot copy %s/%s to %s: %s", path, e->d_name, overlay, strerror(errno));
            err = MESH_IO;
        }
    }
    closedir(dir);
    return err;
}

mesh_err store_kv_overlay_create(const char *path, char overlay[MESH_FILE_PATH], char *why, size_t why_size)
{
    const char *temp = getenv("TMPDIR");
    temp = temp != NULL && temp[0] != '\0' ? temp : "/tmp";
    snprintf(overlay, MESH_FILE_PATH, "%s/parley-overlay-XXXXXX", temp);
    if (mkdtemp(overlay) == NULL) {
        snprintf(why, why_size, "%s is read-only, so TMPDIR must name a writable directory: %s: %s", path, temp,
                 strerror(errno));
        return MESH_IO;
    }
    mesh_err err = add_files(path, overlay, why, why_size);
    if (err != MESH_OK) {
        store_kv_overlay_remove(overlay);
    }
    return err;
}

void store_kv_overlay_remove(const char *overlay)
{
    DIR *dir = opendir(overlay);
    if (dir == NULL) {
        return;
    }
    for (const struct dirent *e; (e = readdir(dir)) != NULL;) {
        (void)unlinkat(dirfd(dir), e->d_name, 0); /* fails for . and .. */
    }
    closedir(dir);
    (void)rmdir(overlay);
}
