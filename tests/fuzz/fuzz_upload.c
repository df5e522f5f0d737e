/* Drives the requests of one resumable upload to `media.dir`, over several connections at once.
 *
 * Input: chunks (fuzz_chunk), each for the connection that its first byte selects. The first chunk of a connection is a
 * method, a space, and the header lines with the start of the body. Further chunks continue the body, and an empty one
 * closes the connection. A stored byte must never change, and a complete file must match its checksums. */
#include <assert.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "edge/http/http_media.h"
#include "tests/fuzz/fuzz.h"

#define FILE_ID "6b2c36af9098423e2de53e654019f91f"
#define SIZE 10
#define CONNECTIONS 4

static struct {
    uv_loop_t uv;
    mesh_conf *conf;
    edge_media *media;
    edge_media_conns *files;
    mesh_buf url;
} edge;

static void on_release(void *arg, edge_conn_limit *address)
{
    (void)arg;
    (void)address;
}

static void start(void)
{
    const edge_media_signed_url link = { .upload = true, .until = INT64_MAX, .id = FILE_ID, .size = SIZE };
    edge.conf = mesh_conf_new();
    fuzz_must(uv_loop_init(&edge.uv) == 0 ? MESH_OK : MESH_IO);
    fuzz_must(mesh_conf_set(edge.conf, "media.dir", fuzz_dir()));
    fuzz_must(mesh_conf_set(edge.conf, "media.free_min_mib", "1"));
    fuzz_must(edge_media_new(edge.conf, &edge.media));
    edge_media_signed_url_put(edge_media_key(edge.media), &link, &edge.url);
}

/* Returns the client's socket, or -1 if the edge would not treat the bytes as a file transfer. */
static int connect_client(mesh_slice bytes)
{
    int fds[2] = { -1, -1 };
    mesh_buf request = { 0 };
    edge_http_head head;
    size_t size;
    const mesh_slice method = fuzz_split(&bytes, ' ');
    mesh_buf_put(&request, method.data, method.size);
    mesh_buf_printf(&request, " %.*s HTTP/1.1\r\nHost: x\r\n", (int)edge.url.size, (const char *)edge.url.data);
    mesh_buf_put(&request, bytes.data, bytes.size);
    if (edge_http_head_parse(mesh_buf_slice(&request), &head, &size) == MESH_OK &&
        edge_http_head_route(&head, "") == 102 &&
        socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, fds) == 0) {
        edge_media_conns_add(edge.files, fds[0], NULL, mesh_buf_slice(&request));
    }
    mesh_buf_fini(&request);
    return fds[1];
}

/* Runs the edge until it waits for its sockets. */
static void run(void)
{
    uv_run(&edge.uv, UV_RUN_NOWAIT);
    while (edge.uv.active_reqs.count > 0) {
        uv_run(&edge.uv, UV_RUN_ONCE);
    }
}

/* Checks that the file with this suffix, if it exists, starts with the bytes seen before. */
static void check_growth(const char *end, mesh_buf *seen)
{
    char name[EDGE_MEDIA_NAME_SIZE];
    mesh_buf now = { 0 };
    edge_media_dir_path(FILE_ID, end, name);
    if (edge_media_dir_get(edge_media_get_dir(edge.media), name, SIZE + 1, &now) == MESH_OK) {
        assert(now.size <= SIZE && now.size >= seen->size);
        assert(seen->size == 0 || memcmp(now.data, seen->data, seen->size) == 0);
    }
    mesh_buf_fini(seen);
    *seen = now;
}

static void check_and_delete(void)
{
    static const char *const ends[] = { "", EDGE_MEDIA_SUM, EDGE_MEDIA_RESUMABLE };
    const edge_media_dir *dir = edge_media_get_dir(edge.media);
    edge_media_reader file;
    uint64_t at = 0;
    if (edge_media_sum_open(dir, FILE_ID, &file) != EDGE_MEDIA_ABSENT) {
        assert(file.size == SIZE && edge_media_sum_has_hashes(&file));
        const edge_media_health health = edge_media_sum_verify(&file, &at);
        assert(health == EDGE_MEDIA_INTACT);
    }
    edge_media_sum_close(&file);
    for (size_t i = 0; i < sizeof ends / sizeof *ends; i++) {
        char name[EDGE_MEDIA_NAME_SIZE];
        edge_media_dir_path(FILE_ID, ends[i], name);
        (void)unlinkat(dir->fd, name, 0);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    int fds[CONNECTIONS] = { -1, -1, -1, -1 };
    mesh_buf part = { 0 }, whole = { 0 };
    if (edge.media == NULL) {
        start();
    }
    edge.files =
        edge_media_conns_new(&(edge_media_conns_conf){ .uv = &edge.uv, .media = edge.media, .release = on_release });
    for (mesh_slice rest = { data, size }, chunk; fuzz_chunk(&rest, &chunk) && chunk.size > 0;) {
        int *fd = &fds[chunk.data[0] % CONNECTIONS];
        const mesh_slice bytes = { chunk.data + 1, chunk.size - 1 };
        if (*fd < 0) {
            *fd = connect_client(bytes);
        } else if (bytes.size > 0) {
            (void)send(*fd, bytes.data, bytes.size, MSG_NOSIGNAL);
        } else {
            (void)close(*fd);
            *fd = -1;
        }
        run();
        check_growth(EDGE_MEDIA_RESUMABLE, &part);
        check_growth("", &whole);
    }
    for (size_t i = 0; i < CONNECTIONS; i++) {
        if (fds[i] >= 0) {
            (void)close(fds[i]);
        }
    }
    while (edge_media_conns_count(edge.files) > 0) {
        uv_run(&edge.uv, UV_RUN_ONCE);
    }
    run();
    edge_media_conns_destroy(&edge.files); /* releases the reserved space, which must keep the stored bytes */
    check_growth(EDGE_MEDIA_RESUMABLE, &part);
    check_and_delete();
    mesh_buf_fini(&part);
    mesh_buf_fini(&whole);
    return 0;
}
