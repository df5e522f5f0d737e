/* Detects a config that cannot be replaced, and tells the operator how to edit it instead. */
#include "command/node/conf_mount.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "command/node/args.h"
#include "command/node/conf_text.h"
#include "mesh/os/file.h"
#include "mesh/os/permission.h"
#include "mesh/os/text_file.h"

#define CONF_MAX (1024u * 1024)
#define NEW_KEY "public_key = "
#define USE_A_COPY                                                                                                     \
    "This change needs new node keys. Run the command where the config is writable, such as on the host, and mount "   \
    "the result.\n"

bool cmd_conf_mount_can_replace(const char *path)
{
    char draft[MESH_FILE_PATH];
    snprintf(draft, sizeof draft, "%s.next", path);
    if (access(path, F_OK) != 0) {
        return true;
    }
    if (mesh_file_write(draft, 0600, (mesh_slice){ 0 }) != MESH_OK) {
        return false;
    }
    (void)unlink(draft);
    /* A hard link cannot cross mounts. Unlike the device number, this also reveals a bind mount from the same disk. */
    if (link(path, draft) == 0) {
        (void)unlink(draft);
    } else if (errno == EXDEV) {
        errno = EBUSY;
        return false;
    }
    return true;
}

/* The command keeps no secret key, so a new public key would be useless. */
static void print_without_keys(const char *lines)
{
    for (const char *key; (key = strstr(lines, NEW_KEY)) != NULL; lines = key + strcspn(key, "\n")) {
        fprintf(stderr, "%.*s" NEW_KEY "(a new key)", (int)(key - lines), lines);
    }
    fputs(lines, stderr);
}

static void print_edit(const char *old, const char *text)
{
    mesh_buf added = { 0 }, removed = { 0 };
    cmd_conf_text_diff(old, text, &added, &removed);
    if (added.size > 1) {
        fputs("The config needs these lines. Put them into its existing sections, in place of any old values:\n\n",
              stderr);
        print_without_keys((const char *)added.data);
        fputs("\n", stderr);
    }
    if (removed.size > 1) {
        fprintf(stderr, "Remove these settings:\n\n%s\n", (const char *)removed.data);
    }
    fputs(strstr((const char *)added.data, NEW_KEY) != NULL ? USE_A_COPY : "Then run this command again.\n", stderr);
    mesh_buf_fini(&added);
    mesh_buf_fini(&removed);
}

bool cmd_conf_mount_fail(const char *path, const char *text)
{
    const int error = errno;
    mesh_buf old = { 0 };
    cmd_args_fail("cannot replace %s: %s", path,
                  error == EBUSY ? "it is a mount point" : mesh_permission_strerror(path));
    if (error != EBUSY && error != EROFS && error != EACCES && error != EPERM) {
        return false;
    }
    if (text == NULL) {
        fputs(USE_A_COPY, stderr);
    } else if (mesh_text_file_read(path, CONF_MAX, &old) == MESH_OK) {
        mesh_buf_put(&old, "", 1);
        print_edit((const char *)old.data, text);
    }
    mesh_buf_fini(&old);
    return false;
}
