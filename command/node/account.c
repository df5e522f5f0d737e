/* Switches the file system user ID (see setfsuid(2)), which Linux uses only for access to files. */
#include "command/node/account.h"

#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <glob.h>
#include <libgen.h>
#include <limits.h>
#include <linux/capability.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/fsuid.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#define READS (1u << CAP_DAC_READ_SEARCH)
#define WRITES (1u << CAP_DAC_OVERRIDE | 1u << CAP_FOWNER | 1u << CAP_CHOWN)

typedef struct account {
    uid_t uid;
    gid_t gid;
    char path[PATH_MAX]; /* the existing path that it owns */
} account;

static const account root;
static account chosen, current; /* they differ after cmd_account_enter */
static bool lacks_reads;        /* `current` is confined, and the process lacks READS */

/* Writes "dir/name" to `out`, or "" if it does not fit, and returns `out`. */
static const char *join(char out[PATH_MAX], const char *dir, const char *name)
{
    if (snprintf(out, PATH_MAX, "%s/%s", dir, name) >= PATH_MAX) {
        out[0] = '\0';
    }
    return out;
}

/* ---- finding the owner ---- */

static bool is_roots(const char *path, struct stat *st)
{
    return lstat(path, st) == 0 && S_ISREG(st->st_mode) && st->st_uid == 0;
}

/* Returns true if root was the last to open each database in `dir`. LevelDB replaces CURRENT whenever it opens one. */
static bool has_only_roots_stores(const char *dir)
{
    char path[PATH_MAX];
    struct stat st;
    glob_t stores = { 0 };
    bool all = glob(join(path, dir, "*/CURRENT"), GLOB_NOESCAPE, NULL, &stores) == 0;
    for (size_t i = 0; all && i < stores.gl_pathc; i++) {
        all = is_roots(stores.gl_pathv[i], &st) && lstat(dirname(stores.gl_pathv[i]), &st) == 0 && S_ISDIR(st.st_mode);
    }
    globfree(&stores);
    return all;
}

/* Root may run a server in another user's directory, such as a container's volume. Each start of
 * `parley serve` rewrites operator/port. */
static bool is_run_by_root(const char *dir)
{
    char path[PATH_MAX];
    struct stat st;
    return (is_roots(join(path, dir, "cluster.conf"), &st) && (st.st_mode & (S_IRGRP | S_IROTH)) == 0) ||
           is_roots(join(path, dir, "operator/port"), &st) || is_roots(join(path, dir, "CURRENT"), &st) ||
           has_only_roots_stores(dir);
}

/* The first symbolic link that is not root's stands for its target, because its owner has chosen that target. */
static account owner_of(const char *path)
{
    account owner = root;
    char part[PATH_MAX] = ".";
    size_t size = strnlen(path, sizeof part - 1);
    bool linked = false;
    for (size_t i = 0; i <= size && !linked; i++) {
        struct stat st;
        if (i > 0 && i < size && path[i] != '/') {
            continue;
        }
        (void)snprintf(part, sizeof part, "%.*s", i > 0 ? (int)i : 1, i > 0 || path[0] == '/' ? path : ".");
        linked = lstat(part, &st) == 0 && S_ISLNK(st.st_mode) && st.st_uid != 0;
        if (!linked && stat(part, &st) != 0) {
            break;
        }
        owner = (account){ .uid = st.st_uid, .gid = st.st_gid };
        memcpy(owner.path, part, sizeof part);
    }
    return owner.uid == 0 || (!linked && is_run_by_root(path)) ? root : owner;
}

/* ---- switching ---- */

/* The person who has called sudo needs no confinement, and may have called it to reach other directories. */
static bool is_confined(void)
{
    const char *caller = getenv("SUDO_UID");
    return current.uid != 0 && (caller == NULL || strtoul(caller, NULL, 10) != current.uid);
}

/* Sets which of the capabilities READS and WRITES are in effect, as far as the process has them. Returns false if
 * it lacks one, as in many containers. */
static bool set_capabilities(unsigned wanted)
{
    struct __user_cap_header_struct header = { .version = _LINUX_CAPABILITY_VERSION_3 };
    struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = { 0 };
    if (syscall(SYS_capget, &header, sets) == 0) {
        sets[0].effective = (sets[0].effective & ~(READS | WRITES)) | (wanted & sets[0].permitted);
        (void)syscall(SYS_capset, &header, sets);
    }
    return (sets[0].permitted & wanted) == wanted;
}

static void become(const account *a)
{
    if (a->uid != current.uid) {
        int signal_number = 0;
        (void)prctl(PR_GET_PDEATHSIG, &signal_number); /* a change of IDs clears it */
        (void)setfsgid(a->uid != 0 ? a->gid : getegid());
        (void)setfsuid(a->uid);
        (void)prctl(PR_SET_PDEATHSIG, signal_number);
        current = *a;
        lacks_reads = !set_capabilities(is_confined() ? READS : READS | WRITES) && is_confined();
    }
}

static bool can_read(const char *path)
{
    char real[PATH_MAX];
    int fd = realpath(path, real) != NULL ? open(real, O_RDONLY | O_NONBLOCK | O_CLOEXEC) : -1;
    return fd >= 0 && close(fd) == 0;
}

/* Returns true if the directories above the account's own let the command through. */
static bool can_reach_own(void)
{
    char path[PATH_MAX], real[PATH_MAX];
    struct stat st;
    memcpy(path, current.path, sizeof path);
    char *parent = realpath(dirname(path), real);
    return parent != NULL && stat(join(path, parent, "."), &st) == 0;
}

void cmd_account_begin(const char *path)
{
    if (geteuid() == 0) {
        cmd_account_end();
        chosen = owner_of(path);
        become(&chosen);
    }
    if (is_confined() && !can_reach_own()) { /* containers often lack the capability READS */
        cmd_account_end();
    }
}

void cmd_account_end(void)
{
    chosen = root;
    become(&root);
}

void cmd_account_share(const char *path)
{
    if (chosen.uid != 0 && path != NULL) {
        become(&root);
        chosen = owner_of(path).uid == chosen.uid ? chosen : root;
        become(&chosen);
    }
}

void cmd_account_share_dirs(const mesh_conf *conf)
{
    static const char *const names[] = { "store.path", "media.dir", "cold.dir" };
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        const char *dir = mesh_conf_str(conf, names[i]);
        cmd_account_share(dir[0] != '\0' ? dir : NULL);
    }
}

void cmd_account_enter(const char *path)
{
    if (geteuid() == 0 && !is_confined()) {
        const account owner = owner_of(path);
        become(&owner);
    }
}

void cmd_account_leave(void)
{
    become(&chosen);
}

void cmd_account_limit_reads(const char *source)
{
    if (!is_confined()) {
        return;
    }
    set_capabilities(0);
    bool suffices = can_reach_own() && (source == NULL || can_read(source));
    if (!suffices && !set_capabilities(READS)) {
        cmd_account_end();
    }
}

void cmd_account_allow_reads(void)
{
    if (is_confined()) {
        set_capabilities(READS);
    }
}

bool cmd_account_lacks_reads(void)
{
    return lacks_reads;
}

static void set_override(unsigned wanted)
{
    if (lacks_reads) {
        const int why = errno;
        set_capabilities(wanted);
        errno = why;
    }
}

void cmd_account_begin_read(void)
{
    set_override(1u << CAP_DAC_OVERRIDE);
}

void cmd_account_end_read(void)
{
    set_override(0);
}

/* ---- files ---- */

bool cmd_account_copy_access(const char *path, const char *draft)
{
    struct stat st;
    if (stat(path, &st) != 0) {
        return errno == ENOENT;
    }
    int fd = open(draft, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    bool ok =
        fd >= 0 && (fchown(fd, st.st_uid, st.st_gid) == 0 || errno == EPERM) && fchmod(fd, st.st_mode & 0777) == 0;
    if (fd >= 0) {
        int why = errno;
        close(fd);
        errno = why;
    }
    return ok;
}

bool cmd_account_hand_over(const char *dir, const char *model)
{
    const account owner = geteuid() == 0 && chosen.uid == 0 ? owner_of(model) : root;
    if (owner.uid == 0) {
        return true;
    }
    char *paths[] = { (char *)(uintptr_t)dir, NULL };
    /* cppcheck-suppress nullPointer ; the comparison function is optional */
    FTS *tree = fts_open(paths, FTS_PHYSICAL | FTS_XDEV, NULL);
    bool ok = tree != NULL;
    /* A directory changes its owner after its contents (FTS_DP), so the new owner cannot swap them in the meantime. */
    for (const FTSENT *file; ok && (file = fts_read(tree)) != NULL;) {
        ok = file->fts_info == FTS_D || lchown(file->fts_accpath, owner.uid, owner.gid) == 0;
    }
    return tree != NULL && fts_close(tree) == 0 && ok;
}
