/* Tests the threads of cold storage on a real directory, and against a bucket with fixed responses. */
#include <arpa/inet.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/os/file.h"
#include "store/cold_io/cold_workers.h"
#include "tests/fixtures/test.h"

typedef struct pool {
    char dir[32];
    int fd; /* of dir */
    mesh_loop *loop;
    store_cold_workers *workers;
} pool;

static mesh_ms no_turn(void *arg, mesh_time now)
{
    (void)arg;
    return now.mono;
}

/* Uses the directory if `url` is NULL. */
static pool open_pool(const char *url)
{
    pool p = { .dir = "/tmp/parley-cold-XXXXXX", .loop = mesh_loop_new(no_turn, NULL) };
    mesh_conf *conf = mesh_conf_new();
    assert_non_null(mkdtemp(p.dir));
    if (url != NULL) {
        char key[64];
        snprintf(key, sizeof key, "%s/key", p.dir);
        assert_int_equal(mesh_file_write(key, 0600, (mesh_slice){ (const uint8_t *)"id\nsecret\n", 10 }), MESH_OK);
        assert_int_equal(mesh_conf_set(conf, "cold.s3_key_file", key), MESH_OK);
        assert_int_equal(mesh_conf_set(conf, "cold.s3_url", url), MESH_OK);
    } else {
        assert_int_equal(mesh_conf_set(conf, "cold.dir", p.dir), MESH_OK);
    }
    assert_int_equal(store_cold_workers_new(conf, p.loop, &p.workers), MESH_OK);
    mesh_conf_destroy(&conf);
    p.fd = open(p.dir, O_RDONLY);
    return p;
}

static void close_pool(pool *p)
{
    mesh_loop_destroy(&p->loop);
    close(p->fd);
    assert_int_equal(rmdir(p->dir), 0);
}

/* A PUT writes 5 bytes, and a GET requests 10 from offset 2. */
static void start(pool *p, store_cold_job_op op, const char *name)
{
    store_cold_job *job = store_cold_job_new(op, name);
    mesh_buf_puts(&job->data, op == STORE_COLD_PUT ? "bytes" : "");
    job->offset = 2;
    job->size = 10;
    store_cold_workers_put(p->workers, &job);
}

static void expect_result(pool *p, mesh_err err, size_t size)
{
    store_cold_job *job;
    while ((job = store_cold_workers_take(p->workers)) == NULL) {
        usleep(1000);
    }
    assert_int_equal(job->err, err);
    assert_int_equal(job->data.size, size);
    store_cold_job_destroy(&job);
}

static void expect(pool *p, store_cold_job_op op, const char *name, mesh_err err, size_t size)
{
    start(p, op, name);
    expect_result(p, err, size);
}

TEST(objects_are_stored_listed_and_deleted)
{
    pool p = open_pool(NULL);
    expect(&p, STORE_COLD_LIST, "0001/", MESH_OK, 0);
    expect(&p, STORE_COLD_PUT, "0001/a-b", MESH_OK, 5);
    expect(&p, STORE_COLD_GET, "0001/a-b", MESH_OK, 3);
    /* The listing removes the temporary file of an old crash. */
    const struct timespec long_ago[2] = { { 0 } };
    assert_int_equal(mknodat(p.fd, "0001/a-c.new", S_IFREG | 0600, 0), 0);
    assert_int_equal(utimensat(p.fd, "0001/a-c.new", long_ago, 0), 0);
    expect(&p, STORE_COLD_LIST, "0001/", MESH_OK, sizeof(store_cold_object));
    expect(&p, STORE_COLD_DELETE, "0001/a-b", MESH_OK, 0);
    expect(&p, STORE_COLD_DELETE, "0001/a-b", MESH_OK, 0);
    expect(&p, STORE_COLD_GET, "0001/a-b", MESH_NOT_FOUND, 0);
    assert_int_equal(unlinkat(p.fd, "0001", AT_REMOVEDIR), 0);
    store_cold_workers_destroy(&p.workers);
    close_pool(&p);
}

TEST(hanging_jobs_delay_no_other_job_up_to_the_limit)
{
    pool p = open_pool(NULL);
    assert_int_equal(mkfifoat(p.fd, "hangs", 0600), 0);
    for (int i = 0; i < STORE_COLD_WORKERS_MAX; i++) {
        expect(&p, STORE_COLD_LIST, "0001/", MESH_OK, 0);
        start(&p, STORE_COLD_GET, "hangs");
    }
    expect(&p, STORE_COLD_LIST, "0001/", MESH_IO, 0);
    int writer = openat(p.fd, "hangs", O_RDWR); /* releases the readers */
    store_cold_workers_destroy(&p.workers);
    close(writer);
    assert_int_equal(unlinkat(p.fd, "hangs", 0), 0);
    close_pool(&p);
}

static void expect_delete(pool *p, int listener, int status, const char *body, mesh_err err)
{
    char request[2048] = "";
    start(p, STORE_COLD_DELETE, "0001/a-b");
    int fd = accept(listener, NULL, NULL);
    assert_true(read(fd, request, sizeof request - 1) > 0);
    assert_ptr_equal(strstr(request, "DELETE /bucket/0001/a-b?"), request);
    assert_non_null(strstr(request, "X-Amz-Signature="));
    dprintf(fd, "HTTP/1.1 %d Status\r\nConnection: close\r\n\r\n%s", status, body);
    close(fd);
    expect_result(p, err, 0);
}

TEST(deletion_from_a_bucket_succeeds_only_if_the_object_is_gone)
{
    char url[64];
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    struct sockaddr_in address = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
    assert_int_equal(bind(listener, (struct sockaddr *)&address, sizeof address), 0);
    assert_int_equal(getsockname(listener, (struct sockaddr *)&address, &(socklen_t){ sizeof address }), 0);
    assert_int_equal(listen(listener, 1), 0);
    snprintf(url, sizeof url, "http://127.0.0.1:%d/bucket", ntohs(address.sin_port));
    pool p = open_pool(url);
    expect_delete(&p, listener, 204, "", MESH_OK);
    expect_delete(&p, listener, 404, "<Code>NoSuchKey</Code>", MESH_OK);
    expect_delete(&p, listener, 404, "<Code>NoSuchBucket</Code>", MESH_IO);
    expect_delete(&p, listener, 403, "<Code>AccessDenied</Code>", MESH_IO);
    store_cold_workers_destroy(&p.workers);
    close(listener);
    assert_int_equal(unlinkat(p.fd, "key", 0), 0);
    close_pool(&p);
}
