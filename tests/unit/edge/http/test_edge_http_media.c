/* Tests file uploads and downloads over socket pairs, and the cleanup of incomplete uploads. */
#include "edge/http/http_media.h"
#include "tests/fixtures/fake_clock.h"
#include "tests/fixtures/fixture.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "edge/media/media_damage.h"
#include "edge/media/media_reservations.h"
#include "mesh/base/alloc.h"
#include "mesh/net/ip_filter.h"

#define SIZE (3u * 1024 * 1024) /* spans several chunks and exceeds the socket buffer */
#define ID "6b2c36af9098423e2de53e654019f91f"

static const mesh_allow NO_PROXIES;

typedef struct fixture {
    uv_loop_t uv;
    mesh_conf *conf;
    edge_media *media;
    edge_media_conns *conns;
    edge_conn_limit_table *addresses;
    char path[64];
    size_t open;
} fixture;

static void release(void *arg, edge_conn_limit *address)
{
    fixture *f = arg;
    edge_conn_limit_drop(f->addresses, address);
    f->open--;
}

static size_t max_transfers(void *arg, const char *user)
{
    (void)arg;
    (void)user;
    return 2;
}

static void end(void *arg)
{
    fixture *f = arg;
    char command[128];
    edge_media_conns_destroy(&f->conns);
    assert_int_equal(f->open, 0);
    uv_run(&f->uv, UV_RUN_NOWAIT);
    assert_int_equal(uv_loop_close(&f->uv), 0);
    edge_media_destroy(&f->media);
    mesh_conf_destroy(&f->conf);
    edge_conn_limit_destroy(&f->addresses);
    snprintf(command, sizeof command, "rm -r %s", f->path);
    assert_int_equal(system(command), 0);
    free(f);
}

static fixture *begin(void)
{
    fixture *f = mesh_alloc(sizeof *f);
    strcpy(f->path, "/tmp/parley-media-XXXXXX");
    assert_non_null(mkdtemp(f->path));
    f->conf = mesh_conf_new();
    assert_int_equal(mesh_conf_set(f->conf, "media.dir", f->path), MESH_OK);
    assert_int_equal(edge_media_new(f->conf, &f->media), MESH_OK);
    assert_int_equal(uv_loop_init(&f->uv), 0);
    f->addresses = edge_conn_limit_new(100, &NO_PROXIES);
    edge_media_conns_conf conf = {
        .uv = &f->uv, .media = f->media, .release = release, .release_arg = f, .max_transfers = max_transfers
    };
    f->conns = edge_media_conns_new(&conf);
    fixture_keep(f, end);
    return f;
}

/* Opens a connection that has sent this request head followed by `bytes`. Returns the client's end. */
static int request(fixture *f, const char *method, const mesh_buf *url, const char *headers, const char *bytes)
{
    int fds[2];
    edge_conn_limit *address;
    mesh_buf head = { 0 };
    struct sockaddr_in from = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(0x0a000001) };
    assert_int_equal(edge_conn_limit_hold(f->addresses, (struct sockaddr *)&from, &address), MESH_OK);
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds), 0);
    mesh_buf_printf(&head, "%s %.*s HTTP/1.1\r\nHost: x\r\n%s\r\n%s", method, (int)url->size, (const char *)url->data,
                    headers, bytes);
    f->open++;
    edge_media_conns_add(f->conns, fds[0], address, mesh_buf_slice(&head));
    mesh_buf_fini(&head);
    return fds[1];
}

/* Sends the remaining bytes and reads the whole response. */
static void talk(fixture *f, int fd, const uint8_t *bytes, size_t size, mesh_buf *answer)
{
    uint8_t piece[65536];
    for (ssize_t n = 1; n != 0;) {
        uv_run(&f->uv, UV_RUN_NOWAIT);
        ssize_t sent = size > 0 ? send(fd, bytes, size, MSG_NOSIGNAL) : 0;
        bytes += sent > 0 ? sent : 0;
        size -= sent > 0 ? (size_t)sent : 0;
        n = recv(fd, piece, sizeof piece, 0);
        if (n > 0) {
            mesh_buf_put(answer, piece, (size_t)n);
        }
    }
    close(fd);
    while (f->open > 0) {
        uv_run(&f->uv, UV_RUN_ONCE);
    }
    mesh_buf_put(answer, "", 1);
}

static void expect(mesh_buf *answer, const char *start)
{
    assert_memory_equal(answer->data, start, strlen(start));
    mesh_buf_fini(answer);
    *answer = (mesh_buf){ 0 };
}

static uint8_t *make_bytes(void)
{
    uint8_t *bytes = mesh_alloc(SIZE);
    for (size_t i = 0; i < SIZE; i++) {
        bytes[i] = (uint8_t)(i * 7 + (i >> 12));
    }
    return bytes;
}

TEST(file_is_uploaded_and_downloaded)
{
    fixture *f = begin();
    mesh_ms wall = mesh_clock_now().wall;
    mesh_buf up = { 0 };
    mesh_buf down = { 0 };
    mesh_buf answer = { 0 };
    uint8_t *bytes = make_bytes();
    char length[64];
    snprintf(length, sizeof length, "Content-Length: %u\r\n", SIZE);
    edge_media_put_upload(f->media, ID, "", "image/png", SIZE, wall, &up);
    edge_media_put_download(f->media, ID, "", "image/png", "cat.png", wall, &down);
    talk(f, request(f, "GET", &down, "", ""), NULL, 0, &answer);
    expect(&answer, "HTTP/1.1 404 ");
    memcpy(bytes, "ab", 2);
    talk(f, request(f, "PUT", &up, length, "ab"), bytes + 2, SIZE - 2, &answer); /* two bytes come with the head */
    expect(&answer, "HTTP/1.1 200 OK\r\n");
    talk(f, request(f, "GET", &down, "", ""), NULL, 0, &answer);
    assert_true(answer.size > SIZE);
    assert_memory_equal(answer.data + answer.size - 1 - SIZE, bytes, SIZE);
    expect(&answer, "HTTP/1.1 200 OK\r\n");
    free(bytes);
    mesh_buf_fini(&up);
    mesh_buf_fini(&down);
}

static size_t files(const fixture *f)
{
    char command[128];
    char n[16] = "";
    snprintf(command, sizeof command, "find %s -name '%s*' | wc -l", f->path, ID);
    FILE *found = popen(command, "r");
    assert_non_null(found);
    assert_non_null(fgets(n, sizeof n, found));
    pclose(found);
    return (size_t)atoi(n);
}

static void expect_status(fixture *f, int fd, const char *status)
{
    char start[16] = "";
    while (recv(fd, start, strlen(status), 0) < 0) {
        uv_run(&f->uv, UV_RUN_ONCE);
    }
    assert_string_equal(start, status);
}

static void finish_disk_work(fixture *f)
{
    for (int idle = 0; idle < 3; idle++) {
        uv_run(&f->uv, UV_RUN_NOWAIT);
        while (f->uv.active_reqs.count > 0) {
            uv_run(&f->uv, UV_RUN_ONCE);
            idle = 0;
        }
    }
}

static int begin_half(fixture *f)
{
    mesh_buf up = { 0 };
    edge_media_put_upload(f->media, ID, "", "image/png", 10, mesh_clock_now().wall, &up);
    int fd = request(f, "PUT", &up, "Content-Length: 10\r\nExpect: 100-continue\r\n", "");
    char go_on[64] = "";
    while (recv(fd, go_on, sizeof go_on - 1, 0) < 0) {
        uv_run(&f->uv, UV_RUN_ONCE);
    }
    assert_string_equal(go_on, "HTTP/1.1 100 Continue\r\n\r\n");
    assert_int_equal(send(fd, "half", 4, 0), 4);
    finish_disk_work(f);
    assert_int_equal(files(f), 1);
    mesh_buf_fini(&up);
    return fd;
}

static int upload_as(fixture *f, const char *user, const char *status)
{
    mesh_buf up = { 0 };
    edge_media_put_upload(f->media, ID, user, "image/png", 10, mesh_clock_now().wall, &up);
    int fd = request(f, "PUT", &up, "Content-Length: 10\r\nExpect: 100-continue\r\n", "");
    expect_status(f, fd, status);
    mesh_buf_fini(&up);
    return fd;
}

TEST(tenant_is_limited_to_its_share_of_transfers)
{
    fixture *f = begin();
    int fds[4];
    fds[0] = upload_as(f, "org-1/ann", "HTTP/1.1 100");
    fds[1] = upload_as(f, "org-1/bob", "HTTP/1.1 100");
    fds[2] = upload_as(f, "org-1/cat", "HTTP/1.1 503");
    fds[3] = upload_as(f, "org-2/ann", "HTTP/1.1 100");
    for (size_t i = 0; i < 4; i++) {
        close(fds[i]);
    }
    while (f->open > 0) {
        uv_run(&f->uv, UV_RUN_ONCE);
    }
    close(upload_as(f, "org-1/cat", "HTTP/1.1 100"));
}

TEST(incomplete_upload_is_deleted)
{
    fixture *f = begin();
    fake_clock_stop(mesh_clock_now());
    close(begin_half(f)); /* the client disconnects */
    while (f->open > 0) {
        uv_run(&f->uv, UV_RUN_ONCE);
    }
    assert_int_equal(files(f), 0);
    int fd = begin_half(f); /* the client stalls */
    mesh_ms now = mesh_clock_now().mono;
    edge_media_conns_tick(f->conns, now + EDGE_MEDIA_IDLE_MS - 1000);
    assert_int_equal(edge_media_conns_count(f->conns), 1);
    edge_media_conns_tick(f->conns, now + EDGE_MEDIA_IDLE_MS + 1000);
    expect_status(f, fd, "HTTP/1.1 503");
    assert_int_equal(files(f), 0);
    close(fd);
    fd = begin_half(f); /* the edge stops */
    edge_media_conns_destroy(&f->conns);
    assert_int_equal(f->open, 0);
    assert_int_equal(files(f), 0);
    close(fd);
}

/* Each upload reserves disk space for the whole file, so unlimited uploads to one URL could fill the disk. */
TEST(concurrent_uploads_per_url_are_limited)
{
    fixture *f = begin();
    mesh_buf up = { 0 };
    mesh_buf answer = { 0 };
    int fds[EDGE_MEDIA_UPLOADS_PER_URL];
    edge_media_put_upload(f->media, ID, "", "image/png", 4, mesh_clock_now().wall, &up);
    for (size_t i = 0; i < EDGE_MEDIA_UPLOADS_PER_URL; i++) {
        fds[i] = request(f, "PUT", &up, "Content-Length: 4\r\n", "");
    }
    int fd = request(f, "PUT", &up, "Content-Length: 4\r\n", "full");
    expect_status(f, fd, "HTTP/1.1 503");
    close(fd);
    for (size_t i = 1; i < EDGE_MEDIA_UPLOADS_PER_URL; i++) {
        close(fds[i]); /* frees capacity for further uploads */
    }
    while (f->open > 1) {
        uv_run(&f->uv, UV_RUN_ONCE);
    }
    close(fds[0]);
    talk(f, request(f, "PUT", &up, "Content-Length: 4\r\n", "full"), NULL, 0, &answer);
    expect(&answer, "HTTP/1.1 200 OK\r\n");
    mesh_buf_fini(&up);
}

TEST(offset_includes_the_bytes_that_a_dropped_connection_has_delivered)
{
    fixture *f = begin();
    fake_clock_stop(mesh_clock_now());
    mesh_buf up = { 0 }, answer = { 0 };
    edge_media_put_upload(f->media, ID, "", "image/png", 10, mesh_clock_now().wall, &up);
    int fd = request(f, "PATCH", &up,
                     "Tus-Resumable: 1.0.0\r\nUpload-Offset: 0\r\nContent-Length: 10\r\n"
                     "Content-Type: application/offset+octet-stream\r\n",
                     "ha");
    assert_int_equal(send(fd, "lf", 2, 0), 2);
    close(fd);
    talk(f, request(f, "HEAD", &up, "Tus-Resumable: 1.0.0\r\n", ""), NULL, 0, &answer);
    assert_non_null(strstr((const char *)answer.data, "\r\nUpload-Offset: 4\r\n"));
    expect(&answer, "HTTP/1.1 200 OK\r\n");
    mesh_buf_fini(&up);
}

TEST(longest_name_type_and_origin_fit_into_the_head_of_a_download)
{
    edge_media_signed_url link = { .id = ID };
    char origin[EDGE_HTTP_HEAD_ORIGIN_MAX];
    memset(origin, 'o', sizeof origin);
    memset(link.type, 't', sizeof link.type - 1);
    memcpy(link.type, "image/", 6);
    const size_t stem = sizeof link.name - sizeof ".png";
    for (size_t i = 0; i < stem; i += 2) {
        memcpy(link.name + i, "\xc3\xa9", 2);
    }
    memcpy(link.name + stem, ".png", sizeof ".png");
    mesh_buf head = { 0 };
    edge_http_media_response_put_file(&link, EDGE_MEDIA_SOME, (edge_media_span){ 1, UINT32_MAX }, UINT32_MAX,
                                      (mesh_slice){ (const uint8_t *)origin, sizeof origin }, &head);
    assert_in_range(head.size, 1, EDGE_HTTP_HEAD_RESPONSE_MAX);
    mesh_buf_put(&head, "", 1);
    assert_non_null(strstr((const char *)head.data, "filename*=UTF-8''%C3%A9"));
    assert_non_null(strstr((const char *)head.data, "%C3%A9.png\r\n"));
    mesh_buf_fini(&head);
}

TEST(resumable_upload_keeps_its_space_until_it_has_stalled)
{
    fixture *f = begin();
    fake_clock_stop(mesh_clock_now());
    const int dir = edge_media_get_dir(f->media)->fd;
    mesh_buf up = { 0 }, answer = { 0 };
    struct stat st;
    edge_media_put_upload(f->media, ID, "", "image/png", SIZE, mesh_clock_now().wall, &up);
    int fd = request(f, "PATCH", &up,
                     "Tus-Resumable: 1.0.0\r\nUpload-Offset: 0\r\nContent-Length: 2\r\n"
                     "Content-Type: application/offset+octet-stream\r\n",
                     "ab");
    talk(f, fd, NULL, 0, &answer);
    expect(&answer, "HTTP/1.1 204 ");
    mesh_buf_fini(&up);

    const mesh_ms end = mesh_clock_now().mono + EDGE_MEDIA_RESERVATIONS_MS;
    assert_int_equal(edge_media_conns_tick(f->conns, end - 1), end);
    finish_disk_work(f);
    assert_int_equal(fstatat(dir, "1f/" ID EDGE_MEDIA_RESUMABLE, &st, 0), 0);
    assert_true(st.st_blocks >= SIZE / 512);
    edge_media_conns_tick(f->conns, end);
    finish_disk_work(f);
    assert_int_equal(fstatat(dir, "1f/" ID EDGE_MEDIA_RESUMABLE, &st, 0), 0);
    assert_true(st.st_blocks < SIZE / 512);
    assert_int_equal(st.st_size, 2);
}

/* ---- recent verifications ---- */

static void expect_download(fixture *f, const char *status)
{
    mesh_buf down = { 0 }, answer = { 0 };
    edge_media_put_download(f->media, ID, "", "image/png", "cat.png", mesh_clock_now().wall, &down);
    talk(f, request(f, "GET", &down, "", ""), NULL, 0, &answer);
    mesh_buf_fini(&down);
    expect(&answer, status);
}

static fixture *begin_with_downloaded_file(void)
{
    fixture *f = begin();
    fake_clock_stop((mesh_time){ 1, edge_media_id_created_at(ID) });
    mesh_buf up = { 0 }, answer = { 0 };
    edge_media_put_upload(f->media, ID, "", "image/png", 3, mesh_clock_now().wall, &up);
    talk(f, request(f, "PUT", &up, "Content-Length: 3\r\n", "cat"), NULL, 0, &answer);
    mesh_buf_fini(&up);
    expect(&answer, "HTTP/1.1 200 ");
    expect_download(f, "HTTP/1.1 200 ");
    return f;
}

/* Overwrites the second last byte, until the file's ctime shows it. In a sum, that is a digit of the last hash. */
static void alter(const fixture *f, const char *name)
{
    struct stat before, after;
    int fd = openat(edge_media_get_dir(f->media)->fd, name, O_WRONLY | O_CLOEXEC);
    assert_int_equal(fstat(fd, &before), 0);
    do {
        assert_int_equal(pwrite(fd, "?", 1, before.st_size - 2), 1);
        assert_int_equal(fstat(fd, &after), 0);
    } while (after.st_ctim.tv_sec == before.st_ctim.tv_sec && after.st_ctim.tv_nsec == before.st_ctim.tv_nsec);
    close(fd);
}

TEST(block_is_not_hashed_again_while_its_verification_is_recent)
{
    fixture *f = begin_with_downloaded_file();
    alter(f, "1f/" ID EDGE_MEDIA_SUM);
    fake_clock_advance(EDGE_MEDIA_VERIFIED_MS - 1);
    expect_download(f, "HTTP/1.1 200 ");
    fake_clock_advance(1);
    expect_download(f, "HTTP/1.1 503 ");
}

TEST(recent_verification_does_not_hide_a_write)
{
    fixture *f = begin_with_downloaded_file();
    alter(f, "1f/" ID);
    expect_download(f, "HTTP/1.1 503 ");
}

TEST(recent_verification_does_not_clear_a_record_of_damage)
{
    fixture *f = begin_with_downloaded_file();
    alter(f, "1f/" ID EDGE_MEDIA_SUM);
    assert_int_equal(edge_media_damage_note(edge_media_get_dir(f->media), ID, EDGE_MEDIA_ALTERED), EDGE_MEDIA_ALTERED);
    expect_download(f, "HTTP/1.1 503 ");
}
