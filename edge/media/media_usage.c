/* Records and reads the references to files in `media.dir`, and deletes unused files. */
#include "edge/media/media_usage.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "edge/media/media_resume.h"

#define LINE_MAX (2 * MESH_QID_MAX + MESH_ID_MAX + 4)
#define TEXT_MAX (EDGE_MEDIA_USES * LINE_MAX)

mesh_err edge_media_usage_add(const edge_media_dir *dir, const edge_media_use *use)
{
    char line[LINE_MAX + 1];
    /* Start with a newline, in case a full disk cut off the previous line before its own newline. */
    snprintf(line, sizeof line, "\n%s %s %s\n", use->chat.s, use->sender.s, use->client_msg_id);
    return edge_media_dir_append(dir, use->id, EDGE_MEDIA_NAMED, line);
}

/* Reads part of <id>.named. Returns the number of bytes read, 0 at the end, or -1 on an error. */
static ssize_t read_text(const edge_media_dir *dir, const char *id, uint64_t from, char text[TEXT_MAX + 1])
{
    char name[EDGE_MEDIA_NAME_SIZE];
    edge_media_dir_path(id, EDGE_MEDIA_NAMED, name);
    int fd = openat(dir->fd, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0) {
        return errno == ENOENT ? 0 : -1;
    }
    ssize_t n = pread(fd, text, TEXT_MAX, (off_t)from);
    (void)close(fd);
    return n;
}

/* Parses one line of <id>.named, which identifies a message that uses the file. Returns false if the format is
 * unknown. */
static bool read_use(char *line, edge_media_use *use)
{
    char *rest = NULL, *end = NULL;
    const char *chat = strtok_r(line, " ", &rest);
    const char *by = strtok_r(NULL, " ", &rest);
    const char *client_msg_id = strtok_r(NULL, " ", &rest);
    if (chat == NULL || by == NULL || !mesh_qid_chat_valid(chat)) {
        return false;
    }
    snprintf(use->chat.s, sizeof use->chat.s, "%s", chat);
    if (client_msg_id == NULL) {
        use->seq = strtoull(by, &end, 10);
        return *end == '\0' && use->seq != 0;
    }
    snprintf(use->sender.s, sizeof use->sender.s, "%s", by);
    snprintf(use->client_msg_id, sizeof use->client_msg_id, "%s", client_msg_id);
    return mesh_qid_valid(by) && mesh_id_valid(client_msg_id) && *rest == '\0';
}

/* Parses the complete lines in `text` into `file`, and stops after EDGE_MEDIA_USES references. `from` is the offset
 * of `text` in <id>.named. */
static void read_lines(char *text, size_t size, uint64_t from, edge_media_metadata *file)
{
    char *end;
    for (char *line = text; file->n_uses < EDGE_MEDIA_USES; line = end + 1) {
        end = memchr(line, '\n', size - (size_t)(line - text));
        if (end == NULL) {
            return;
        }
        *end = '\0';
        if (end == line) {
            continue;
        }
        if (strcmp(line, "?") == 0) {
            file->n_in_flight++;
        } else if (strcmp(line, "-") == 0) {
            file->n_in_flight--;
        } else {
            edge_media_use use = { .next = from + (uint64_t)(end + 1 - text) };
            snprintf(use.id, sizeof use.id, "%s", file->id);
            file->is_unreadable = file->is_unreadable || !read_use(line, &use);
            file->uses[file->n_uses++] = use;
        }
    }
}

void edge_media_usage_read(const edge_media_dir *dir, const char *id, uint64_t from, edge_media_metadata *file)
{
    char name[EDGE_MEDIA_NAME_SIZE], text[TEXT_MAX + 1];
    *file = (edge_media_metadata){ 0 };
    snprintf(file->id, sizeof file->id, "%s", id);
    edge_media_dir_path(id, "", name);
    file->exists = faccessat(dir->fd, name, F_OK, 0) == 0;
    ssize_t size = read_text(dir, id, from, text);
    if (size > 0) {
        bool is_whole = text[size - 1] == '\n';
        read_lines(text, (size_t)size, from, file);
        /* Mark the metadata as unreadable in two cases:
         * - The read reached the end of the file, and the last line is incomplete. The file is damaged.
         * - The read filled the buffer, but the buffer contains no reference. An incomplete last line alone is normal
         *   here, because the next batch reads that line. */
        file->is_unreadable = file->is_unreadable || (size < TEXT_MAX ? !is_whole : file->n_uses == 0);
    }
    file->is_unreadable = file->is_unreadable || size < 0;
}

typedef struct due {
    mesh_ms checked_at; /* time of the last check */
    char id[EDGE_MEDIA_ID + 1];
} due;

static int compare(const void *left, const void *right)
{
    const due *a = left, *b = right;
    return a->checked_at != b->checked_at ? (a->checked_at > b->checked_at) - (a->checked_at < b->checked_at)
                                          : strcmp(a->id, b->id);
}

/* Lists the files in a subdirectory that are due for the daily check of whether any message still references them.
 * The mtime of <id>.named is the time of the last check. */
static void list_due(const edge_media_dir *dir, unsigned subdir, mesh_ms wall, mesh_buf *files)
{
    DIR *list = edge_media_dir_list(dir, subdir);
    for (const struct dirent *entry; list != NULL && (entry = readdir(list)) != NULL;) {
        due file;
        struct stat st;
        snprintf(file.id, sizeof file.id, "%.32s", entry->d_name);
        bool ours = edge_media_id_valid(file.id) && strcmp(entry->d_name + EDGE_MEDIA_ID, EDGE_MEDIA_NAMED) == 0;
        if (ours && edge_media_id_is_settled(file.id, wall) &&
            fstatat(dirfd(list), entry->d_name, &st, AT_SYMLINK_NOFOLLOW) == 0) {
            file.checked_at = (mesh_ms)st.st_mtim.tv_sec * 1000;
            mesh_buf_put(files, &file, wall - file.checked_at >= EDGE_MEDIA_CHECK_MS ? sizeof file : 0);
        }
    }
    if (list != NULL) {
        (void)closedir(list);
    }
}

size_t edge_media_usage_due(const edge_media_dir *dir, unsigned subdir, mesh_ms wall, edge_media_use *uses, size_t max)
{
    mesh_buf files = { 0 };
    size_t n = 0;
    list_due(dir, subdir, wall, &files);
    due *file = (due *)(void *)files.data;
    const size_t count = files.size / sizeof *file;
    if (count > 0) {
        qsort(file, count, sizeof *file, compare);
    }
    for (size_t i = 0; i < count && n < max; i++) {
        edge_media_metadata facts;
        edge_media_usage_read(dir, file[i].id, 0, &facts);
        if (edge_media_retention_classify(&facts, dir->keep_ms, wall) == EDGE_MEDIA_RETENTION_CHECK &&
            n + facts.n_uses <= max) {
            memcpy(uses + n, facts.uses, facts.n_uses * sizeof *uses);
            n += facts.n_uses;
        }
    }
    mesh_buf_fini(&files);
    return n;
}

void edge_media_usage_postpone(const edge_media_dir *dir, const char *id, mesh_ms wall)
{
    char named[EDGE_MEDIA_NAME_SIZE];
    const struct timespec now[2] = { { .tv_nsec = UTIME_OMIT }, { .tv_sec = wall / 1000 } };
    edge_media_dir_path(id, EDGE_MEDIA_NAMED, named);
    (void)utimensat(dir->fd, named, now, 0);
}

static mesh_ms unreferenced_at(const edge_media_dir *dir, const char *id)
{
    char gone[EDGE_MEDIA_NAME_SIZE];
    struct stat st;
    edge_media_dir_path(id, EDGE_MEDIA_GONE, gone);
    return fstatat(dir->fd, gone, &st, AT_SYMLINK_NOFOLLOW) == 0 ? (mesh_ms)st.st_mtim.tv_sec * 1000 : 0;
}

bool edge_media_usage_is_needed(const edge_media_dir *dir, const char *id, mesh_ms wall)
{
    edge_media_metadata file;
    const mesh_ms gone = unreferenced_at(dir, id); /* first, because a deletion removes it last */
    edge_media_usage_read(dir, id, 0, &file);
    file.unreferenced_at = gone;
    return edge_media_retention_is_needed(&file, dir->keep_ms, wall);
}

/* Call this before deleting a file, which would otherwise count as missing. */
static void delete_sum(const edge_media_dir *dir, const char *id)
{
    char sum[EDGE_MEDIA_NAME_SIZE];
    edge_media_dir_path(id, EDGE_MEDIA_SUM, sum);
    (void)unlinkat(dir->fd, sum, 0);
}

bool edge_media_usage_settle(const edge_media_dir *dir, const char *id, bool is_used, mesh_ms wall)
{
    char file[EDGE_MEDIA_NAME_SIZE], named[EDGE_MEDIA_NAME_SIZE], gone[EDGE_MEDIA_NAME_SIZE];
    edge_media_dir_path(id, "", file);
    edge_media_dir_path(id, EDGE_MEDIA_NAMED, named);
    edge_media_dir_path(id, EDGE_MEDIA_GONE, gone);
    edge_media_found found = edge_media_retention_decide(unreferenced_at(dir, id), is_used, dir->trash_ms, wall);
    if (found == EDGE_MEDIA_DELETE) {
        delete_sum(dir, id);
        bool deleted = unlinkat(dir->fd, file, 0) == 0 || errno == ENOENT;
        return deleted && unlinkat(dir->fd, named, 0) == 0 && unlinkat(dir->fd, gone, 0) == 0;
    }
    if (found == EDGE_MEDIA_FORGET_GONE) {
        (void)unlinkat(dir->fd, gone, 0);
    } else if (found == EDGE_MEDIA_NOTE_GONE) {
        const struct timespec now[2] = { { .tv_nsec = UTIME_OMIT }, { .tv_sec = wall / 1000 } };
        if (edge_media_dir_append(dir, id, EDGE_MEDIA_GONE, "") != MESH_OK) {
            return false; /* the next sweep retries */
        }
        (void)utimensat(dir->fd, gone, now, 0);
    }
    edge_media_usage_postpone(dir, id, wall);
    return false;
}

/* ---- deletion ---- */

static bool is_metadata(const char *end)
{
    return strcmp(end, EDGE_MEDIA_NAMED) == 0 || strcmp(end, EDGE_MEDIA_GONE) == 0 || strcmp(end, EDGE_MEDIA_SUM) == 0;
}

static bool is_idle(int subdir, const char *name, mesh_ms wall)
{
    struct stat st;
    return fstatat(subdir, name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
           (mesh_ms)st.st_mtim.tv_sec * 1000 + EDGE_MEDIA_GRACE_MS < wall;
}

/* Releases the space that a crashed edge has reserved, if this entry is a resumable upload. */
static void release_if_idle(const edge_media_dir *dir, int subdir, const char *name, mesh_ms wall)
{
    char id[EDGE_MEDIA_ID + 1];
    snprintf(id, sizeof id, "%.32s", name);
    if (edge_media_id_valid(id) && strcmp(name + EDGE_MEDIA_ID, EDGE_MEDIA_RESUMABLE) == 0 &&
        is_idle(subdir, name, wall)) {
        edge_media_resume_release(dir, id, UINT64_MAX);
    }
}

static bool should_delete(const edge_media_dir *dir, int subdir, const char *name, mesh_ms wall)
{
    char id[EDGE_MEDIA_ID + 1];
    snprintf(id, sizeof id, "%.32s", name);
    if (!edge_media_id_valid(id)) {
        return false; /* not a parley file */
    }
    const char *end = name + EDGE_MEDIA_ID;
    if (strcmp(end, EDGE_MEDIA_RESUMABLE) == 0) {
        return edge_media_id_is_settled(id, wall);
    }
    if (strncmp(end, EDGE_MEDIA_PART, sizeof EDGE_MEDIA_PART - 1) == 0) {
        return is_idle(subdir, name, wall);
    }
    if (*end != '\0' && !is_metadata(end)) {
        return false;
    }
    edge_media_metadata file;
    edge_media_usage_read(dir, id, 0, &file);
    return edge_media_retention_classify(&file, dir->keep_ms, wall) == EDGE_MEDIA_RETENTION_DELETE;
}

size_t edge_media_usage_sweep(const edge_media_dir *dir, unsigned subdir, mesh_ms wall)
{
    DIR *list = edge_media_dir_list(dir, subdir);
    if (list == NULL) {
        return 0;
    }
    size_t n = 0;
    for (const struct dirent *entry; (entry = readdir(list)) != NULL;) {
        if (!should_delete(dir, dirfd(list), entry->d_name, wall)) {
            release_if_idle(dir, dirfd(list), entry->d_name, wall);
            continue;
        }
        const char *end = entry->d_name + EDGE_MEDIA_ID;
        if (*end == '\0') {
            delete_sum(dir, entry->d_name);
        }
        n += unlinkat(dirfd(list), entry->d_name, 0) == 0 && !is_metadata(end);
    }
    (void)closedir(list);
    return n;
}
