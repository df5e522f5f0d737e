/* Tests the parsing and the cache of temporary credentials. The only requests go to a socket of this test. */
#include <arpa/inet.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "mesh/s3/s3_credentials.h"
#include "tests/fixtures/test.h"

#define JSON(secret, time)                                                                                             \
    "{\"AccessKeyId\":\"id\",\"SecretAccessKey\":" secret ",\"Token\":\"a\\/b\",\"Expiration\":\"" time "\"}"
#define THREADS 8

static bool parse(mesh_s3_source source, const char *body, mesh_s3 *s3)
{
    return mesh_s3_provider_parse(source, (mesh_slice){ (const uint8_t *)body, strlen(body) }, s3);
}

TEST(a_response_needs_every_field_and_a_time_with_a_zone)
{
    static const char *const valid[] = { JSON("\"s\"", "2001-09-09T01:46:40Z"),
                                         JSON("\"s\"", "2001-09-09T01:46:40.25Z"),
                                         JSON("\"s\"", "2001-09-09T03:46:40+02:00") };
    static const char *const invalid[] = { "",
                                           "[]",
                                           "{}",
                                           JSON("1", "2001-09-09T01:46:40Z"),
                                           JSON("\"\"", "2001-09-09T01:46:40Z"),
                                           JSON("\"a\\nb\"", "2001-09-09T01:46:40Z"),
                                           JSON("\"s\"", "2001-09-09T01:46:40"),
                                           JSON("\"s\"", "tomorrow") };
    mesh_s3 s3;
    for (size_t i = 0; i < sizeof valid / sizeof *valid; i++) {
        assert_true(parse(MESH_S3_CONTAINER, valid[i], &s3));
        assert_int_equal(s3.expires_wall, INT64_C(1000000000000));
        assert_string_equal(s3.token, "a/b");
    }
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++) {
        assert_false(parse(MESH_S3_CONTAINER, invalid[i], &s3));
    }
}

TEST(a_session_token_is_never_truncated)
{
    mesh_s3 s3;
    char body[2 * MESH_S3_TOKEN_MAX];
    for (int size = MESH_S3_TOKEN_MAX; size < MESH_S3_TOKEN_MAX + 16; size++) {
        snprintf(body, sizeof body,
                 "<AccessKeyId>id</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>%0*d</SessionToken>"
                 "<Expiration>2001-09-09T01:46:40Z</Expiration>",
                 size, 0);
        assert_int_equal(parse(MESH_S3_WEB_IDENTITY, body, &s3), size == MESH_S3_TOKEN_MAX);
    }
}

/* Compares strings only: mesh_s3_provider_init sends nothing. */
TEST(the_sts_endpoint_is_regional)
{
    mesh_s3_provider provider;
    char why[MESH_S3_PROVIDER_WHY];
    clearenv();
    setenv("AWS_ROLE_ARN", "role", 1);
    setenv("AWS_WEB_IDENTITY_TOKEN_FILE", "token", 1);
    assert_true(mesh_s3_provider_init(&provider, MESH_S3_WEB_IDENTITY, "eu-north-7", why));
    assert_string_equal(provider.url, "https://sts.eu-north-7.amazonaws.com/");
    setenv("AWS_REGION", "cn-north-7", 1);
    assert_true(mesh_s3_provider_init(&provider, MESH_S3_WEB_IDENTITY, "eu-north-7", why));
    assert_string_equal(provider.url, "https://sts.cn-north-7.amazonaws.com.cn/");
    setenv("AWS_REGION", "a/b", 1);
    assert_false(mesh_s3_provider_init(&provider, MESH_S3_WEB_IDENTITY, "eu-north-7", why));
    clearenv();
}

/* Compares strings only, as above. No test may request credentials while the relative URI is set. */
TEST(a_relative_uri_is_a_path_of_the_ecs_agent)
{
    mesh_s3_provider provider;
    char why[MESH_S3_PROVIDER_WHY];
    clearenv();
    setenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "/v2/credentials/task", 1);
    assert_true(mesh_s3_provider_init(&provider, MESH_S3_CONTAINER, "", why));
    assert_string_equal(provider.url, "http://169.254.170.2/v2/credentials/task");
    setenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", ".example/v2", 1);
    assert_false(mesh_s3_provider_init(&provider, MESH_S3_CONTAINER, "", why));
    assert_non_null(strstr(why, "must be a path"));
    setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", "https://credentials.example/", 1);
    assert_true(mesh_s3_provider_init(&provider, MESH_S3_CONTAINER, "", why));
    assert_string_equal(provider.url, "https://credentials.example/");
    clearenv();
}

/* Listens on loopback, and makes that address the only provider in the environment. */
static int listen_as_provider(void)
{
    char url[64];
    struct sockaddr_in address = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
    socklen_t size = sizeof address;
    const int listener = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(bind(listener, (struct sockaddr *)&address, size), 0);
    assert_int_equal(listen(listener, THREADS), 0);
    assert_int_equal(getsockname(listener, (struct sockaddr *)&address, &size), 0);
    snprintf(url, sizeof url, "http://127.0.0.1:%d/", ntohs(address.sin_port));
    clearenv();
    setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", url, 1);
    return listener;
}

/* Answers one request, late enough for the fork to begin first. */
static void *respond_once(void *listener)
{
    static const char response[] = "HTTP/1.0 200 OK\r\n\r\n" JSON("\"s\"", "2999-01-01T00:00:00Z");
    char request[1024];
    const int fd = accept(*(int *)listener, NULL, NULL);
    usleep(100 * 1000);
    const bool ok = read(fd, request, sizeof request) > 0 && write(fd, response, sizeof response - 1) > 0;
    close(fd);
    return ok ? listener : NULL;
}

static void *await(void *s3)
{
    char why[MESH_S3_PROVIDER_WHY];
    return mesh_s3_credentials_await(s3, why) ? s3 : NULL;
}

TEST(threads_and_a_forked_process_share_one_request)
{
    int listener = listen_as_provider(), status;
    mesh_s3 own = { .source = MESH_S3_CONTAINER }, theirs[THREADS];
    pthread_t provider, threads[THREADS];
    mesh_s3_credentials_poll(&own); /* returns although nothing responds yet */
    assert_true(mesh_s3_is_expired(&own, mesh_clock_now().wall));
    for (size_t i = 0; i < THREADS; i++) {
        theirs[i] = own;
        assert_int_equal(pthread_create(&threads[i], NULL, await, &theirs[i]), 0);
    }
    assert_int_equal(pthread_create(&provider, NULL, respond_once, &listener), 0);
    const pid_t child = fork();
    if (child == 0) {
        /* In _exit, TSan would report the parent's threads that have ended, which only the parent can join. */
        syscall(SYS_exit_group, await(&own) != NULL ? 0 : 1);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
    for (size_t i = 0; i < THREADS; i++) {
        pthread_join(threads[i], NULL);
        assert_string_equal(theirs[i].id, "id");
    }
    pthread_join(provider, NULL);
    close(listener);
}
