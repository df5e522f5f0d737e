/* Copies, lists and verifies the files of a backup. */
#include "command/backup/contents.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdarg.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "command/backup/backup_cold.h"
#include "command/node/args.h"
#include "mesh/base/clock.h"
#include "mesh/os/permission.h"

#define BLOCK (64 * 1024)

char *cmd_contents_path(char out[MESH_FILE_PATH], const char *format, ...)
{
    va_list args;
    va_start(args, format);
    int n = vsnprintf(out, MESH_FILE_PATH, format, args);
    va_end(args);
    if (n < 0 || n >= MESH_FILE_PATH) {
        out[0] = '\0';
    }
    return out;
}

char *cmd_contents_date(char out[CMD_CONTENTS_DATE], int64_t days)
{
    const time_t seconds = (time_t)(mesh_clock_now().wall / 1000 + days * 24 * 3600);
    struct tm utc;
    strftime(out, CMD_CONTENTS_DATE, "%Y-%m-%d", gmtime_r(&seconds, &utc));
    return out;
}

const char *cmd_contents_dir_of(const mesh_setting *setting)
{
    /* The file of any setting that is not listed here counts as a secret. */
    static const struct {
        const char *setting, *dir;
    } exceptions[] = {
        { "edge.web_dir", NULL },
        { "store.path", NULL },
        { "media.dir", NULL },
        { "cold.dir", NULL },
        { "backup.dir", NULL },
        { "backup.s3_ca_file", "files" },
        { "edge.tls_cert", "files" },
        { "cold.s3_ca_file", "files" },
        { "media.s3_ca_file", "files" },
        { "push.ca_file", "files" },
        { "edge.token_jwks_ca_file", "files" },
    };
    for (size_t i = 0; i < sizeof exceptions / sizeof *exceptions; i++) {
        if (strcmp(setting->name, exceptions[i].setting) == 0) {
            return exceptions[i].dir;
        }
    }
    return setting->type == MESH_SETTING_PATH ? "secrets" : NULL;
}

/* ---- single files ---- */

static void close_quietly(int fd)
{
    int why = errno;
    (void)close(fd);
    errno = why;
}

static int open_regular(const char *path, bool follow, struct stat *st)
{
    /* O_NONBLOCK, because opening a FIFO would block. */
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | (follow ? 0 : O_NOFOLLOW));
    if (fd >= 0 && (fstat(fd, st) != 0 || !S_ISREG(st->st_mode))) {
        (void)close(fd);
        errno = EINVAL;
        return -1;
    }
    return fd;
}

/* Reads `in` to its end, and writes the bytes to `out` unless that is NULL. Errors: as cmd_contents_copy. */
static mesh_err pump(int in, FILE *out, char hex[STORE_BACKUP_HEX])
{
    uint8_t block[BLOCK], sum[STORE_BACKUP_DIGEST];
    crypto_generichash_state state;
    (void)crypto_generichash_init(&state, NULL, 0, sizeof sum);
    for (ssize_t n; (n = read(in, block, sizeof block)) != 0;) {
        if (n < 0) {
            return MESH_NOT_FOUND;
        }
        if (out != NULL && fwrite(block, 1, (size_t)n, out) != (size_t)n) {
            return MESH_IO;
        }
        (void)crypto_generichash_update(&state, block, (size_t)n);
    }
    (void)crypto_generichash_final(&state, sum, sizeof sum);
    sodium_bin2hex(hex, STORE_BACKUP_HEX, sum, sizeof sum);
    return MESH_OK;
}

bool cmd_contents_digest(const char *path, char hex[STORE_BACKUP_HEX])
{
    struct stat st;
    int fd = open_regular(path, true, &st);
    if (fd < 0) {
        return false;
    }
    mesh_err err = pump(fd, NULL, hex);
    close_quietly(fd);
    return err == MESH_OK;
}

static FILE *create(const char *path)
{
    char parent[MESH_FILE_PATH];
    const char *slash = strrchr(path, '/');
    if (slash != NULL && mesh_file_make_dirs(cmd_contents_path(parent, "%.*s", (int)(slash - path), path)) != MESH_OK) {
        return NULL;
    }
    (void)unlink(path); /* a leftover of an interrupted copy */
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    FILE *file = fd >= 0 ? fdopen(fd, "w") : NULL;
    if (fd >= 0 && file == NULL) {
        close_quietly(fd);
    }
    return file;
}

mesh_err cmd_contents_copy(const char *from, bool follow, const char *to, char hex[STORE_BACKUP_HEX])
{
    char draft[MESH_FILE_PATH];
    struct stat st;
    int in = open_regular(from, follow, &st);
    if (in < 0) {
        return MESH_NOT_FOUND;
    }
    const struct timespec times[2] = { st.st_atim, st.st_mtim };
    FILE *out = create(cmd_contents_path(draft, "%s" CMD_CONTENTS_DRAFT, to));
    mesh_err err = out != NULL ? pump(in, out, hex) : MESH_IO;
    if (out != NULL && fclose(out) != 0) {
        err = MESH_IO;
    }
    if (err == MESH_OK && (utimensat(AT_FDCWD, draft, times, 0) != 0 || rename(draft, to) != 0)) {
        err = MESH_IO;
    }
    int why = errno;
    if (err != MESH_OK) {
        (void)unlink(draft);
    }
    (void)close(in);
    errno = why;
    return err;
}

bool cmd_contents_add(FILE *list, const char *dir, const char *name)
{
    char path[MESH_FILE_PATH], hex[STORE_BACKUP_HEX];
    return cmd_contents_digest(cmd_contents_path(path, "%s/%s", dir, name), hex) &&
           fprintf(list, "file %s %s\n", hex, name) > 0;
}

bool cmd_contents_sync(const char *dir)
{
    int fd = open(dir, O_RDONLY | O_CLOEXEC);
    bool ok = fd >= 0 && syncfs(fd) == 0;
    if (!ok) {
        cmd_args_fail("%s: %s", dir, mesh_permission_strerror(dir));
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    return ok;
}

/* ---- the list ---- */

/* Parses one line of the `contents` file. Returns false if the line is invalid. A path that leads out of the backup is
 * invalid, because `parley restore` uses the path to decide where to write. */
static bool parse(char *text, cmd_contents_line *line)
{
    const size_t path_at = strlen("file ") + STORE_BACKUP_HEX;
    text[strcspn(text, "\n")] = '\0';
    if (strncmp(text, "file ", 5) == 0 && strlen(text) > path_at) {
        text[path_at - 1] = '\0';
        *line = (cmd_contents_line){ CMD_CONTENTS_FILE, text + path_at, text + 5 };
        return strstr(line->text, "..") == NULL;
    }
    if (strncmp(text, "missing ", 8) == 0) {
        *line = (cmd_contents_line){ CMD_CONTENTS_MISSING, text + 8, NULL };
        return true;
    }
    *line = (cmd_contents_line){ CMD_CONTENTS_MEDIA, "", NULL };
    return strcmp(text, "media") == 0;
}

bool cmd_contents_each(const char *dir, bool (*visit)(void *arg, const cmd_contents_line *line), void *arg)
{
    char path[MESH_FILE_PATH], text[2 * MESH_FILE_PATH];
    FILE *list = fopen(cmd_contents_path(path, "%s/" CMD_CONTENTS_LIST, dir), "re");
    if (list == NULL) {
        cmd_args_fail("%s: %s", path, mesh_permission_strerror(path));
        return false;
    }
    bool valid = true, ok = true;
    while (ok && fgets(text, sizeof text, list) != NULL) {
        cmd_contents_line line;
        valid = parse(text, &line);
        ok = valid && visit(arg, &line);
    }
    if (!valid || ferror(list)) {
        cmd_args_fail("%s is unreadable or has an invalid line", path);
        ok = false;
    }
    (void)fclose(list);
    return ok;
}

static bool has_digest(const char *path, const char *want)
{
    char hex[STORE_BACKUP_HEX];
    if (!cmd_contents_digest(path, hex)) {
        cmd_args_fail("backup bad: %s: %s", path, mesh_permission_strerror(path));
        return false;
    }
    if (strcmp(hex, want) != 0) {
        cmd_args_fail("backup bad: %s does not match its checksum", path);
        return false;
    }
    return true;
}

static bool is_missing(const cmd_contents_line *line, const char *what)
{
    return line->kind == CMD_CONTENTS_MISSING && strncmp(line->text, what, strlen(what)) == 0;
}

static bool has_expired(const cmd_contents_line *line, const char *until)
{
    char today[CMD_CONTENTS_DATE];
    return is_missing(line, until) && strcmp(line->text + strlen(until), cmd_contents_date(today, 0)) < 0;
}

static void warn_if_expired(const cmd_contents_line *line)
{
    if (has_expired(line, CMD_CONTENTS_COLD_UNTIL)) {
        fprintf(stderr, "parley: warning: this backup is older than cold.trash_days, so the bucket may lack some of "
                        "its old messages; run `parley cold check` after a restore\n");
    } else if (has_expired(line, CMD_CONTENTS_MEDIA_UNTIL)) {
        fprintf(stderr, "parley: warning: this backup is older than media.trash_days, so the bucket may lack the "
                        "attachments of messages that were deleted after it\n");
    }
}

static bool print_if_missing(void *arg, const cmd_contents_line *line)
{
    (void)arg;
    if (line->kind == CMD_CONTENTS_MISSING) {
        printf("missing: %s\n", line->text);
        warn_if_expired(line);
    }
    return true;
}

bool cmd_contents_print_missing(const char *dir)
{
    return cmd_contents_each(dir, print_if_missing, NULL);
}

static bool check_line(void *dir, const cmd_contents_line *line)
{
    char path[MESH_FILE_PATH];
    if (line->kind != CMD_CONTENTS_FILE) {
        return print_if_missing(NULL, line);
    }
    cmd_contents_path(path, "%s/%s", (const char *)dir, line->text);
    if (strncmp(line->text, "secrets/", 8) == 0 && access(path, F_OK) != 0 && errno == ENOENT) {
        printf("missing: %s: removed from the backup\n", line->text);
        return true;
    }
    return has_digest(path, line->digest);
}

bool cmd_contents_check(const store_backup *backup, const char *dir)
{
    char path[MESH_FILE_PATH];
    if (backup->contents == NULL) {
        printf("missing: the config, secrets and uploaded files: this backup has only databases\n");
        return true;
    }
    return has_digest(cmd_contents_path(path, "%s/" CMD_CONTENTS_LIST, dir), backup->contents) &&
           cmd_contents_each(dir, check_line, (void *)(uintptr_t)dir);
}

typedef struct completeness {
    const char *dir;
    bool in_bucket; /* the backup has no copy of cold storage */
    unsigned lacks;
} completeness;

static void lacks_segments(completeness *c, const char *label, const char *problem)
{
    cmd_args_fail("backup incomplete: %s lacks %s%s. The rest can be restored. Run `parley cold check`, repair what it "
                  "names, and create a new backup as a user who can read any cold.dir.",
                  c->dir, label, problem);
    c->lacks |= CMD_CONTENTS_LACKS_COLD;
}

static bool check_complete_line(void *arg, const cmd_contents_line *line)
{
    completeness *c = arg;
    c->in_bucket = c->in_bucket || is_missing(line, CMD_CONTENTS_COLD_UNTIL);
    if (is_missing(line, CMD_CONTENTS_UNREAD_COLD)) {
        lacks_segments(c, "", line->text);
    }
    if (!is_missing(line, CMD_CONTENTS_UNREAD_MEDIA)) {
        return true;
    }
    cmd_args_fail("backup incomplete: %s lacks %s. The rest can be restored. %s", c->dir, line->text,
                  strstr(line->text, CMD_CONTENTS_DAMAGED) != NULL
                      ? "Run `parley media check`, repair or drop what it names, and create a new backup."
                      : "Create a new backup as a user who can read media.dir, on a host where it is mounted, or pass "
                        "--no-media.");
    c->lacks |= CMD_CONTENTS_LACKS_MEDIA;
    return true;
}

unsigned cmd_contents_lacks(const store_backup *backup, const char *dir, bool decrypt)
{
    completeness c = { .dir = dir };
    cmd_backup_cold found = { 0 };
    if (backup->contents == NULL) {
        return 0;
    }
    bool read = cmd_contents_each(dir, check_complete_line, &c);
    if (read && decrypt && !c.in_bucket && (c.lacks & CMD_CONTENTS_LACKS_COLD) == 0) {
        read = cmd_backup_cold_read(backup, dir, false, &found);
    }
    if (found.problem[0] != '\0') {
        lacks_segments(&c, CMD_CONTENTS_UNREAD_COLD ": ", found.problem);
    }
    return read ? c.lacks : CMD_CONTENTS_LACKS_COLD;
}
