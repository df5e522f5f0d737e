/* `parley install`: installs a bundle (see bundle.h) into /etc/parley, and enables and starts its systemd units. */
#include <dirent.h>
#include <errno.h>
#include <fts.h>
#include <libgen.h>
#include <pwd.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "command/node/args.h"
#include "command/node/bundle.h"
#include "command/node/data.h"
#include "command/node/install.h"
#include "command/node/paths.h"
#include "mesh/base/alloc.h"
#include "mesh/net/host.h"

#define ETC "/etc/parley"
#define STATE CMD_DATA_INSTALLED
#define ARCHIVER_ETC ETC "/" CMD_BUNDLE_ARCHIVER
#define ARCHIVER_UNIT "parley-archive.service"
#define FIRST_LOGIN_UID 1000 /* systemd-sysusers allocates IDs below this one */
#define UNIT_MAX (sizeof "parley-router@.service" + MESH_NODE_NAME_MAX)

typedef struct installation {
    cmd_bundle bundle;
    cmd_bundle archiver; /* has no roles unless this host runs the archiver */
    const char *etc;     /* where the files of `bundle` go */
    const char *root;    /* prefix of every path; "" for the running system */
    uid_t users[MESH_ROLES];
    gid_t group; /* the group `parley`, in which all units run */
} installation;

/* The system user that runs each role, as defined in scripts/systemd/parley.sysusers. */
static const char *const user_names[MESH_ROLES] = {
    [MESH_EDGE] = "parley-edge", [MESH_ROUTER] = "parley-router",    [MESH_STORE] = "parley",
    [MESH_PUSH] = "parley-push", [MESH_OPERATOR] = "parley-archive",
};

static bool fail_at(const char *path)
{
    cmd_args_fail("%s: %s", path, strerror(errno));
    return false;
}

/* Runs a systemd tool on the target system. `words` ends with NULL and has room for one more word. */
static bool run_tool(const installation *in, const char **words)
{
    char root[MESH_FILE_PATH];
    size_t n = 1; /* words[0] is the tool's name */
    while (words[n] != NULL) {
        n++;
    }
    words[n] = in->root[0] != '\0' ? cmd_bundle_path(root, "--root=%s", in->root) : NULL;
    pid_t pid;
    int status = -1;
    (void)fflush(stdout);
    mode_t mask = umask(022);
    int error = posix_spawnp(&pid, words[0], NULL, NULL, (char *const *)words, environ);
    (void)umask(mask);
    words[n] = NULL;
    if (error != 0 || waitpid(pid, &status, 0) != pid || status != 0) {
        cmd_args_fail("`%s %s` failed: %s", words[0], words[1],
                      error != 0 ? strerror(error) : "check that systemd and the parley package are installed");
        return false;
    }
    return true;
}

/* ---- checks, which run before anything changes ---- */

/* Returns true if this host can listen on the endpoint. Loopback addresses count only if `loopback` is true. */
static bool is_local(const char *endpoint, bool loopback)
{
    mesh_host host;
    if (strncmp(endpoint, "tcp://", 6) != 0 || mesh_host_split(endpoint + 6, &host) != MESH_OK) {
        return true;
    }
    /* Test with any free port, because the node may already be listening on the configured port. */
    strcpy(host.port, "0");
    struct addrinfo *all = mesh_host_find(&host);
    bool local = false;
    for (const struct addrinfo *one = all; one != NULL && !local; one = one->ai_next) {
        int fd = socket(one->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
        if (fd >= 0) {
            local = bind(fd, one->ai_addr, one->ai_addrlen) == 0 && (loopback || !mesh_host_loopback(one->ai_addr));
            close(fd);
        }
    }
    if (all != NULL) {
        freeaddrinfo(all);
    }
    return local;
}

static bool check_nodes(const installation *in)
{
    const cmd_bundle *bundle = &in->bundle;
    if ((bundle->n_nodes == 0 && in->archiver.roles == 0) || (bundle->roles & 1u << MESH_OPERATOR) != 0) {
        cmd_args_fail("%s is not the bundle of a host, because it has %s: use a directory from DIR/hosts", bundle->dir,
                      bundle->n_nodes == 0 ? "no node keys" : "the operator key");
        return false;
    }
    size_t elsewhere = 0;
    for (size_t i = 0; i < mesh_conf_nodes(bundle->conf); i++) {
        elsewhere += mesh_conf_node(bundle->conf, (mesh_peer)i)->role != MESH_OPERATOR;
    }
    elsewhere -= bundle->n_nodes;
    for (size_t i = 0; i < bundle->n_nodes && in->root[0] == '\0'; i++) {
        if (!is_local(bundle->nodes[i]->endpoint, true)) {
            cmd_args_fail("%s listens on %s, which is not an address of this host: install this host's own bundle",
                          bundle->nodes[i]->name, bundle->nodes[i]->endpoint);
            return false;
        }
        /* Reject a host name that resolves only to a loopback address. For example, Debian maps a host's own name to
         * 127.0.1.1. */
        if (elsewhere > 0 && !is_local(bundle->nodes[i]->endpoint, false)) {
            cmd_args_fail("%s would listen only on loopback, where other hosts cannot reach it: make the name in %s "
                          "resolve to this host's network address (see /etc/hosts)",
                          bundle->nodes[i]->name, bundle->nodes[i]->endpoint);
            return false;
        }
    }
    return true;
}

static bool check_named_file(void *arg, const char *name, unsigned readers)
{
    (void)readers;
    const cmd_bundle *bundle = arg;
    char path[MESH_FILE_PATH];
    if (access(cmd_bundle_path(path, "%s/%s", bundle->dir, name), R_OK) != 0 && !cmd_bundle_is_optional(bundle, name)) {
        cmd_args_fail("the bundle lacks %s: run `parley bundle`, and copy the bundle again", path);
        return false;
    }
    return true;
}

/* Fails if the installed config belongs to another cluster. That config must not be replaced, because the other
 * cluster's stores cannot be read without its cluster.hash_key. */
static bool check_same_cluster(const installation *in)
{
    char path[MESH_FILE_PATH], why[512] = "";
    if (access(cmd_bundle_path(path, "%s" ETC "/cluster.conf", in->root), F_OK) != 0) {
        return true;
    }
    mesh_conf *old = mesh_conf_new();
    bool loaded = mesh_conf_load(old, path, why, sizeof why) == MESH_OK;
    bool same = loaded &&
                strcmp(mesh_conf_str(old, "cluster.hash_key"), mesh_conf_str(in->bundle.conf, "cluster.hash_key")) == 0;
    if (!loaded) {
        cmd_args_fail(
            "cannot tell whether the installed config belongs to this cluster; correct it or move it away: %s", why);
    } else if (!same) {
        cmd_args_fail("%s belongs to another cluster: stop its nodes, and move " ETC " and " STATE " away first", path);
    }
    mesh_conf_destroy(&old);
    return same;
}

/* A setting that names a directory to which a role writes. */
typedef struct data_setting {
    const char *name;
    mesh_role role;
    const char *drop_in; /* the systemd drop-in file that permits the writes */
} data_setting;

static const data_setting data_settings[] = {
    { "media.dir", MESH_EDGE, "parley-edge@.service.d/data.conf" },
    { "store.path", MESH_STORE, "parley-store@.service.d/data.conf" },
    { "cold.dir", MESH_STORE, "parley-store@.service.d/cold.conf" },
    { "backup.dir", MESH_OPERATOR, ARCHIVER_UNIT ".d/data.conf" },
};

/* Visits the directories that the config sets for this host's roles, until `visit` returns false. */
static bool each_data_dir(const installation *in, bool (*visit)(const installation *, const data_setting *))
{
    for (size_t i = 0; i < sizeof data_settings / sizeof *data_settings; i++) {
        const data_setting *setting = &data_settings[i];
        bool here = ((in->bundle.roles | in->archiver.roles) & 1u << setting->role) != 0;
        if (here && mesh_conf_str(in->bundle.conf, setting->name)[0] != '\0' && !visit(in, setting)) {
            return false;
        }
    }
    return true;
}

static bool check_data_dir(const installation *in, const data_setting *setting)
{
    const char *dir = mesh_conf_str(in->bundle.conf, setting->name);
    size_t n = strlen(STATE);
    if (dir[0] != '/' || strpbrk(dir, CMD_BUNDLE_UNIT_SPECIALS) != NULL) {
        cmd_args_fail("%s must be an absolute path without spaces, quotes, \\ or %%, not '%s'", setting->name, dir);
        return false;
    }
    if (setting->role != MESH_STORE && strncmp(dir, STATE, n) == 0 && (dir[n] == '/' || dir[n] == '\0')) {
        cmd_args_fail("%s must be outside " STATE ", which only stores can write to", setting->name);
        return false;
    }
    return true;
}

/* ---- users ---- */

static const struct passwd *find_user(const installation *in, const char *name)
{
    if (in->root[0] == '\0') {
        return getpwnam(name);
    }
    char path[MESH_FILE_PATH];
    FILE *file = fopen(cmd_bundle_path(path, "%s/etc/passwd", in->root), "re");
    const struct passwd *user = NULL;
    if (file != NULL) {
        do {
            user = fgetpwent(file);
        } while (user != NULL && strcmp(user->pw_name, name) != 0);
        (void)fclose(file);
    }
    return user;
}

static bool create_users(installation *in)
{
    const char *words[4] = { "systemd-sysusers", "parley.conf" };
    if (!run_tool(in, words)) {
        return false;
    }
    for (mesh_role role = 0; role < MESH_ROLES; role++) {
        const struct passwd *user = user_names[role] != NULL ? find_user(in, user_names[role]) : NULL;
        if (user != NULL) {
            in->users[role] = user->pw_uid;
            in->group = role == MESH_STORE ? user->pw_gid : in->group;
        } else if (user_names[role] != NULL) {
            cmd_args_fail("the user %s does not exist: install the parley package first", user_names[role]);
            return false;
        }
    }
    return true;
}

/* ---- files ---- */

/* Creates the missing directories that lead to `path`. Every user can traverse them. */
static bool make_parents(char *path)
{
    bool ok = true;
    for (char *slash = strchr(path, '/'); ok && slash != NULL; slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        ok = slash == path || (mkdir(path, 0700) == 0 ? chmod(path, 0755) == 0 : errno == EEXIST) || fail_at(path);
        *slash = '/';
    }
    return ok;
}

/* Replaces a file in /etc/parley. The new file gets its owner and mode before it is renamed into place, because a
 * running node may reload it at any time. */
static bool put_file(const installation *in, const char *name, uid_t owner, unsigned mode)
{
    char from[MESH_FILE_PATH], to[MESH_FILE_PATH], next[MESH_FILE_PATH];
    cmd_bundle_path(from, "%s/%s", in->bundle.dir, name);
    cmd_bundle_path(to, "%s%s/%s", in->root, in->etc, name);
    (void)unlink(cmd_bundle_path(next, "%s.new", to));
    if (!make_parents(to)) {
        return false;
    }
    if (mesh_file_copy(from, next, 0600) != MESH_OK || chown(next, owner, in->group) != 0 || chmod(next, mode) != 0 ||
        mesh_file_rename(next, to) != MESH_OK) {
        cmd_args_fail("cannot copy %s to %s: %s", from, to, strerror(errno));
        return false;
    }
    return true;
}

static bool put_named_file(void *arg, const char *name, unsigned readers)
{
    const installation *in = arg;
    char path[MESH_FILE_PATH];
    if (access(cmd_bundle_path(path, "%s/%s", in->bundle.dir, name), F_OK) != 0) {
        if (access(cmd_bundle_path(path, "%s%s/%s", in->root, in->etc, name), F_OK) == 0) {
            fprintf(stderr, "parley: warning: %s is not in the bundle and stays in use; delete it if it is obsolete\n",
                    path);
        }
        return true;
    }
    for (mesh_role role = 0; role < MESH_ROLES; role++) {
        if (readers == 1u << role) {
            return put_file(in, name, in->users[role], 0600);
        }
    }
    return put_file(in, name, 0, 0640);
}

static bool put_files(installation *in)
{
    char path[MESH_FILE_PATH];
    bool ok = true;
    for (size_t i = 0; ok && i < in->bundle.n_nodes; i++) {
        const mesh_node_conf *node = in->bundle.nodes[i];
        ok = put_file(in, cmd_bundle_path(path, "keys/%s.key", node->name), in->users[node->role], 0600);
    }
    return ok && (chmod(cmd_bundle_path(path, "%s%s/keys", in->root, in->etc), 0711) == 0 || fail_at(path)) &&
           cmd_bundle_files(&in->bundle, put_named_file, in) && put_file(in, "cluster.conf", 0, 0640);
}

/* Returns true if the directory is empty or contains only lost+found, as a new file system does. */
static bool is_unused(const char *path)
{
    DIR *dir = opendir(path);
    if (dir == NULL) {
        return false;
    }
    bool unused = true;
    for (const struct dirent *entry; unused && (entry = readdir(dir)) != NULL;) {
        unused = strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0 ||
                 strcmp(entry->d_name, "lost+found") == 0;
    }
    (void)closedir(dir);
    return unused;
}

/* Returns true for a media directory as `parley restore` leaves it: with a key, and owned by root or a person. Another
 * system user may be the edge user of a host that shares the directory. */
static bool is_restored_media(const char *path, uid_t owner)
{
    char key[MESH_FILE_PATH];
    return (owner == 0 || owner >= FIRST_LOGIN_UID) && access(cmd_bundle_path(key, "%s/key", path), F_OK) == 0;
}

/* Gives everything of the user `from` below `path` to the role's user, without following symbolic links. */
static bool take_over_contents(const installation *in, mesh_role role, char *path, uid_t from)
{
    char *paths[] = { path, NULL };
    /* cppcheck-suppress nullPointer ; the comparison function is optional */
    FTS *tree = fts_open(paths, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_XDEV, NULL);
    if (tree == NULL) {
        return false;
    }
    bool ok = true;
    for (const FTSENT *file; ok && (file = fts_read(tree)) != NULL;) {
        ok = file->fts_errno == 0;
        if (ok && file->fts_level > 0 && file->fts_info != FTS_D && file->fts_statp->st_uid == from) {
            ok = lchown(file->fts_accpath, in->users[role], in->group) == 0;
        }
    }
    return fts_close(tree) == 0 && ok;
}

/* Takes over a directory that is empty, such as a new mount point, or that holds restored media. */
static bool take_over(const installation *in, mesh_role role, char *path, uid_t from)
{
    bool restored = role == MESH_EDGE && is_restored_media(path, from);
    return (restored ? take_over_contents(in, role, path, from) : is_unused(path)) &&
           chown(path, in->users[role], in->group) == 0 && chmod(path, 0700) == 0;
}

static bool put_drop_in(const installation *in, const char *name, const char *text)
{
    char path[MESH_FILE_PATH];
    cmd_bundle_path(path, "%s/etc/systemd/system/%s", in->root, name);
    return make_parents(path) &&
           ((mesh_file_write(path, 0644, (mesh_slice){ (const uint8_t *)text, strlen(text) }) == MESH_OK &&
             chmod(path, 0644) == 0) ||
            fail_at(path));
}

/* Creates a role's data directory, and a systemd drop-in file that lets the role's units write there. */
static bool put_data_dir(const installation *in, const data_setting *setting)
{
    char path[MESH_FILE_PATH], text[3 * MESH_SETTING_MAX];
    const char *dir = mesh_conf_str(in->bundle.conf, setting->name);
    const mesh_role role = setting->role;
    cmd_bundle_path(path, "%s%s", in->root, dir);
    if (!make_parents(path) || (mkdir(path, 0700) != 0 && errno != EEXIST && !fail_at(path))) {
        return false;
    }
    struct stat st;
    if (stat(path, &st) != 0 || (st.st_uid != in->users[role] && !take_over(in, role, path, st.st_uid))) {
        cmd_args_fail("%s (%s) must belong to the user %s: change its owner, or use an empty directory", path,
                      setting->name, user_names[role]);
        return false;
    }
    snprintf(text, sizeof text,
             "# Written by `parley install` for %s.\n[Unit]\nRequiresMountsFor=%s\n[Service]\nReadWritePaths=%s\n",
             setting->name, dir, dir);
    return put_drop_in(in, setting->drop_in, text);
}

/* ---- the archiver ---- */

static bool open_archiver(installation *in, char dir[MESH_FILE_PATH])
{
    if (access(cmd_bundle_path(dir, "%s/" CMD_BUNDLE_ARCHIVER, in->bundle.dir), F_OK) != 0) {
        return true;
    }
    if (!cmd_bundle_open(&in->archiver, dir, dir)) {
        return false;
    }
    if (in->archiver.roles != 1u << MESH_OPERATOR) {
        cmd_args_fail("%s/keys must have only the operator key: run `parley bundle`, and copy the bundle again", dir);
        return false;
    }
    return cmd_bundle_files(&in->archiver, check_named_file, &in->archiver);
}

static bool put_archiver(const installation *in)
{
    char path[MESH_FILE_PATH];
    if (in->archiver.roles == 0) {
        if (access(cmd_bundle_path(path, "%s" ARCHIVER_ETC, in->root), F_OK) == 0) {
            fprintf(stderr,
                    "parley: warning: the bundle has no archiver; run `systemctl disable --now " ARCHIVER_UNIT
                    "`, and delete %s\n",
                    path);
        }
        return true;
    }
    installation own = *in;
    own.bundle = in->archiver;
    own.etc = ARCHIVER_ETC;
    /* Only their owners can read these directories, and the archiver must not share a user with a node. */
    const bool reads_dirs =
        mesh_conf_str(own.bundle.conf, "media.dir")[0] != '\0' || mesh_conf_str(own.bundle.conf, "cold.dir")[0] != '\0';
    return put_files(&own) &&
           (!reads_dirs || put_drop_in(in, ARCHIVER_UNIT ".d/read.conf",
                                       "# Written by `parley install` for media.dir and cold.dir.\n[Service]\n"
                                       "CapabilityBoundingSet=CAP_DAC_READ_SEARCH\n"
                                       "AmbientCapabilities=CAP_DAC_READ_SEARCH\n"));
}

/* ---- files that other commands write ---- */

typedef struct assignment {
    const char *dir;
    time_t since;
    gid_t group;
} assignment;

static bool assign_file(void *arg, const char *name, unsigned readers)
{
    const assignment *a = arg;
    char path[MESH_FILE_PATH];
    struct stat st;
    if (lstat(cmd_bundle_path(path, "%s/%s", a->dir, name), &st) != 0 || !S_ISREG(st.st_mode) || st.st_uid != 0 ||
        st.st_mtime < a->since) {
        return true;
    }
    uid_t owner = 0;
    for (mesh_role role = 0; role < MESH_ROLES; role++) {
        const struct passwd *user = readers == 1u << role ? getpwnam(user_names[role]) : NULL;
        owner = user != NULL ? user->pw_uid : owner;
    }
    return (lchown(path, owner, a->group) == 0 && (owner != 0 || chmod(path, 0640) == 0)) || fail_at(path);
}

void cmd_install_assign(const char *dir, mesh_ms since)
{
    char path[MESH_FILE_PATH], why[512];
    struct stat st;
    const struct passwd *store = geteuid() == 0 ? getpwnam(user_names[MESH_STORE]) : NULL;
    if (store == NULL || stat(dir, &st) != 0 || st.st_uid != 0 ||
        stat(cmd_bundle_path(path, "%s/cluster.conf", dir), &st) != 0 || st.st_gid != store->pw_gid) {
        return;
    }
    assignment a = { dir, (time_t)(since / 1000) - 1, store->pw_gid }; /* file times lag behind the clock */
    cmd_bundle all = { .dir = dir, .conf = mesh_conf_new(), .roles = ~(1u << MESH_OPERATOR) };
    bool ok = mesh_conf_load(all.conf, path, why, sizeof why) == MESH_OK && cmd_bundle_files(&all, assign_file, &a);
    for (size_t i = 0; ok && i < mesh_conf_nodes(all.conf); i++) {
        const mesh_node_conf *node = mesh_conf_node(all.conf, (mesh_peer)i);
        ok = node->role == MESH_OPERATOR ||
             assign_file(&a, cmd_bundle_path(path, "keys/%s.key", node->name), 1u << node->role);
    }
    cmd_bundle_close(&all);
}

/* ---- units ---- */

/* The tarball has a script that installs the program, its units and its list of users, as a package would. */
static bool put_archive(const installation *in)
{
    char program[PATH_MAX], script[MESH_FILE_PATH];
    const char *words[4] = { "/bin/sh", script };
    return !cmd_paths_program(program) ||
           access(cmd_bundle_path(script, "%s/../share/parley/install.sh", dirname(program)), F_OK) != 0 ||
           run_tool(in, words);
}

static bool run_units(const installation *in, const char *verb)
{
    size_t n = in->bundle.n_nodes;
    const char **words = mesh_alloc((n + 5) * sizeof *words);
    char *units = mesh_alloc((n + 1) * UNIT_MAX);
    words[0] = "systemctl";
    words[1] = verb;
    for (size_t i = 0; i < n; i++) {
        const mesh_node_conf *node = in->bundle.nodes[i];
        snprintf(units + i * UNIT_MAX, UNIT_MAX, "parley-%s@%s.service", mesh_role_name(node->role), node->name);
        words[i + 2] = units + i * UNIT_MAX;
    }
    words[n + 2] = in->archiver.roles != 0 ? ARCHIVER_UNIT : NULL;
    words[n + 3] = words[n + 4] = NULL;
    bool ok = run_tool(in, words);
    free(units);
    free((void *)words);
    return ok;
}

static bool install(installation *in, bool start)
{
    if (!check_nodes(in) || !cmd_bundle_files(&in->bundle, check_named_file, &in->bundle) ||
        !each_data_dir(in, check_data_dir)) {
        return false;
    }
    if (geteuid() != 0) {
        cmd_args_fail("only root can install a bundle: use sudo");
        return false;
    }
    /* `systemctl enable` also reloads the units, so the new drop-in files take effect. */
    if (!check_same_cluster(in) || !put_archive(in) || !create_users(in) || !each_data_dir(in, put_data_dir) ||
        (in->bundle.n_nodes > 0 && !put_files(in)) || !put_archiver(in) || !run_units(in, "enable") ||
        (start && !run_units(in, "start"))) {
        return false;
    }
    printf("%s", start ? "installed and started:" : "installed, but not started:");
    for (size_t i = 0; i < in->bundle.n_nodes; i++) {
        printf(" %s", in->bundle.nodes[i]->name);
    }
    printf("%s\nNodes that were already running were not restarted. %s contains secret keys, so delete this copy.\n",
           in->archiver.roles != 0 ? " " CMD_BUNDLE_ARCHIVER : "", in->bundle.dir);
    return true;
}

int cmd_install_run(int argc, char **argv)
{
    const char *dir = NULL, *root = "", *no_start = NULL;
    const cmd_option options[] = {
        { "no-start", NULL, "enable the units without starting them", &no_start },
        { "root", "DIR", "install into the system image in DIR; starts nothing", &root },
        { NULL, NULL, NULL, NULL },
    };
    const cmd_args args = { "parley install BUNDLE [options]",
                            "Installs this host's bundle from `parley init --hosts`. Run it as root.\n"
                            "Creates the system users, copies the files to " ETC
                            " with the right owners, and enables and starts the units.",
                            options,
                            &dir,
                            1,
                            1 };
    int code;
    if (cmd_args_parse(&args, argc, argv, &code) < 0) {
        return code;
    }
    char archiver_dir[MESH_FILE_PATH];
    installation in = { .etc = ETC, .root = root };
    bool ok = cmd_bundle_open(&in.bundle, dir, dir) && open_archiver(&in, archiver_dir) &&
              install(&in, no_start == NULL && root[0] == '\0');
    cmd_bundle_close(&in.archiver);
    cmd_bundle_close(&in.bundle);
    return ok ? 0 : 1;
}
