/* Tests that libwebsockets contexts (mesh/net/lws.c) are created and destroyed without leaks and without affecting
 * other threads. */
#include <dirent.h>
#include <errno.h>
#include <libwebsockets.h>
#include <openssl/ssl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "mesh/net/lws.h"
#include "tests/fixtures/fixture.h"

#define THREADS 4
#define CYCLES 25

static atomic_int closes, bad_closes, failures;

/* Replaces close() for the whole process, including libwebsockets, to count attempts to close a descriptor that is not
 * open. */
int close(int fd)
{
    int rc = (int)syscall(SYS_close, fd);
    closes++;
    bad_closes += rc != 0 && errno == EBADF;
    return rc;
}

static void open_and_close(void)
{
    static const struct lws_protocols protocols[] = { { .name = "test", .callback = lws_callback_http_dummy }, { 0 } };
    const struct lws_context_creation_info info = { .port = CONTEXT_PORT_NO_LISTEN,
                                                    .protocols = protocols,
                                                    .options = LWS_SERVER_OPTION_DO_SSL_GLOBAL_INIT,
                                                    .fd_limit_per_thread = 16,
                                                    .provided_client_ssl_ctx = SSL_CTX_new(TLS_client_method()) };
    uv_loop_t loop;
    mesh_lws lws;
    failures += uv_loop_init(&loop) != 0;
    failures += mesh_lws_open(&lws, &loop, &info) != MESH_OK;
    mesh_lws_close(&lws);
    failures += uv_loop_close(&loop) != 0;
    SSL_CTX_free(info.provided_client_ssl_ctx);
}

static void *run_cycles(void *arg)
{
    for (int i = 0; i < CYCLES; i++) {
        open_and_close();
    }
    return arg;
}

static int count_descriptors(void)
{
    int n = 0;
    DIR *dir = opendir("/proc/self/fd");
    assert_non_null(dir);
    while (readdir(dir) != NULL) {
        n++;
    }
    closedir(dir);
    return n;
}

TEST(no_descriptor_is_closed_twice)
{
    open_and_close();
    assert_int_equal(failures, 0);
    assert_true(closes > 0);
    assert_int_equal(bad_closes, 0);
}

TEST(cycles_in_several_threads_leak_no_descriptors_or_openssl_indexes)
{
    pthread_t threads[THREADS];
    open_and_close(); /* the libraries allocate some things once per process */
    int descriptors = count_descriptors();
    int next_index = SSL_get_ex_new_index(0, NULL, NULL, NULL, NULL) + 1;
    for (int i = 0; i < THREADS; i++) {
        assert_int_equal(pthread_create(&threads[i], NULL, run_cycles, NULL), 0);
    }
    for (int i = 0; i < THREADS; i++) {
        assert_int_equal(pthread_join(threads[i], NULL), 0);
    }
    assert_int_equal(failures, 0);
    assert_int_equal(count_descriptors(), descriptors);
    assert_int_equal(SSL_get_ex_new_index(0, NULL, NULL, NULL, NULL), next_index);
    assert_int_equal(bad_closes, 0);
}

int main(void)
{
    lws_set_log_level(0, NULL);
    return test_run(NULL, NULL);
}
