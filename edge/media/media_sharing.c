/* Tests whether all edges share `media.dir`. Each edge writes a random value, its marker, to a file there and reads the
 * markers of all edges. */
#include "edge/media/media_sharing.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/base/alloc.h"
#include "mesh/base/rand.h"
#include "mesh/conf/conf.h"

#define SUBDIR "edges"
#define MARKER_SIZE 16
/* How long the result of a shared-directory test may be reported. An older result proves nothing, because the file
 * system may have stopped responding since then. */
#define RESULT_VALID_MS 5000
#define ENTRIES_MAX (2 * MESH_NODES_MAX) /* leaves room for the markers of removed edges */

struct edge_media_sharing {
    uv_loop_t *uv;
    const edge_media_dir *dir;
    const char *node;
    char marker[MARKER_SIZE + 1];
    uv_work_t work;
    bool is_running;
    mesh_buf next; /* owned by the worker thread while is_running */
    mesh_buf last;
    uint64_t last_at; /* loop time at which `last` was completed */
};

static bool write_marker(int dir, const edge_media_sharing *s)
{
    int fd = openat(dir, s->node, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) {
        return false;
    }
    bool written = write(fd, s->marker, MARKER_SIZE) == MARKER_SIZE;
    return close(fd) == 0 && written;
}

static void read_marker(int dir, const char *name, mesh_buf *out)
{
    char marker[MARKER_SIZE + 1] = "";
    int fd = openat(dir, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (fd < 0) {
        return;
    }
    if (read(fd, marker, MARKER_SIZE) == MARKER_SIZE && strspn(marker, "0123456789abcdef") == MARKER_SIZE) {
        mesh_buf_printf(out, " %s", marker);
    }
    (void)close(fd);
}

static void run_test(uv_work_t *work)
{
    edge_media_sharing *s = work->data;
    bool exists = mkdirat(s->dir->fd, SUBDIR, 0700) == 0 || errno == EEXIST;
    int fd = exists ? openat(s->dir->fd, SUBDIR, O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW) : -1;
    DIR *list = fd >= 0 && write_marker(fd, s) ? fdopendir(fd) : NULL;
    if (list == NULL) {
        mesh_buf_printf(&s->next, "media_error=%s\n", strerror(errno));
        if (fd >= 0) {
            (void)close(fd);
        }
        return;
    }
    const struct dirent *entry;
    mesh_buf_puts(&s->next, "media_sees=");
    for (unsigned n = 0; n < ENTRIES_MAX && (entry = readdir(list)) != NULL; n++) {
        read_marker(fd, entry->d_name, &s->next);
    }
    mesh_buf_puts(&s->next, "\n");
    (void)closedir(list);
}

static void on_tested(uv_work_t *work, int status)
{
    (void)status;
    edge_media_sharing *s = work->data;
    mesh_buf_fini(&s->last);
    s->last = s->next;
    s->last_at = uv_now(s->uv);
    s->next = (mesh_buf){ 0 };
    s->is_running = false;
}

void edge_media_sharing_report(edge_media_sharing *s, mesh_buf *out)
{
    if (s == NULL) {
        return;
    }
    mesh_buf_printf(out, "media_marker=%s\n", s->marker);
    if (s->last.size > 0 && uv_now(s->uv) - s->last_at < RESULT_VALID_MS) {
        mesh_buf_put(out, s->last.data, s->last.size);
    }
    if (!s->is_running) {
        s->is_running = true;
        int rc = uv_queue_work(s->uv, &s->work, run_test, on_tested);
        assert(rc == 0);
    }
}

edge_media_sharing *edge_media_sharing_new(uv_loop_t *uv, const edge_media_dir *dir, const char *node)
{
    edge_media_sharing *s = mesh_alloc(sizeof *s);
    s->uv = uv;
    s->dir = dir;
    s->node = node;
    s->work.data = s;
    snprintf(s->marker, sizeof s->marker, "%016" PRIx64, mesh_rand_seed());
    return s;
}

void edge_media_sharing_destroy(edge_media_sharing **sharing_p)
{
    edge_media_sharing *s = *sharing_p;
    if (s != NULL) {
        while (s->is_running) {
            uv_run(s->uv, UV_RUN_ONCE);
        }
        mesh_buf_fini(&s->last);
        free(s);
        *sharing_p = NULL;
    }
}
