/* Tests the shared libcurl defaults against a loopback server that each test starts. */
#include <arpa/inet.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "mesh/http/curl_request.h"
#include "tests/fixtures/test.h"

#define HELLO "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello"

typedef struct exchange {
    const char *response;
    int listener;
    unsigned connections;
    CURLcode code;
    long status;
    char body[16];
} exchange;

/* Answers every connection until the listener is shut down. */
static void *serve(void *arg)
{
    exchange *e = arg;
    for (int fd; (fd = accept(e->listener, NULL, NULL)) >= 0; close(fd)) {
        char request[1024];
        e->connections++;
        if (recv(fd, request, sizeof request, 0) > 0) {
            (void)send(fd, e->response, strlen(e->response), MSG_NOSIGNAL);
        }
    }
    return NULL;
}

/* Sends one plain HTTP request to a server that answers with `response`. */
static exchange get(mesh_curl_request *request, const char *response)
{
    exchange e = { .response = response, .listener = socket(AF_INET, SOCK_STREAM, 0) };
    struct sockaddr_in address = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
    socklen_t size = sizeof address;
    pthread_t thread;
    assert_int_equal(bind(e.listener, (struct sockaddr *)&address, size), 0);
    assert_int_equal(getsockname(e.listener, (struct sockaddr *)&address, &size), 0);
    assert_int_equal(listen(e.listener, 1), 0);
    assert_int_equal(pthread_create(&thread, NULL, serve, &e), 0);

    char url[64];
    mesh_buf body = { 0 };
    snprintf(url, sizeof url, "http://127.0.0.1:%d/", ntohs(address.sin_port));
    request->connect_ms = request->timeout_ms = 30000;
    request->body = &body;
    CURL *easy = mesh_curl_request_new(request, url);
    e.code = curl_easy_perform(easy);
    curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &e.status);
    curl_easy_cleanup(easy);
    request->body = NULL;

    shutdown(e.listener, SHUT_RDWR);
    pthread_join(thread, NULL);
    close(e.listener);
    snprintf(e.body, sizeof e.body, "%.*s", (int)body.size, body.size > 0 ? (const char *)body.data : "");
    mesh_buf_fini(&body);
    return e;
}

TEST(body_at_the_limit_is_read)
{
    exchange e = get(&(mesh_curl_request){ .plain = true, .body_max = 5 }, HELLO);
    assert_int_equal(e.code, CURLE_OK);
    assert_string_equal(e.body, "hello");
}

TEST(body_over_the_limit_is_cut_off_and_fails)
{
    exchange e = get(&(mesh_curl_request){ .plain = true, .body_max = 4 }, HELLO);
    assert_int_equal(e.code, CURLE_WRITE_ERROR);
    assert_string_equal(e.body, "hell");
}

TEST(plain_http_is_rejected_by_default)
{
    exchange e = get(&(mesh_curl_request){ .body_max = 5 }, HELLO);
    assert_int_equal(e.code, CURLE_UNSUPPORTED_PROTOCOL);
    assert_int_equal(e.connections, 0);
}

TEST(redirect_is_not_followed)
{
    exchange e = get(&(mesh_curl_request){ .plain = true, .body_max = 5 },
                     "HTTP/1.1 302 Found\r\nLocation: /other\r\nContent-Length: 0\r\n\r\n");
    assert_int_equal(e.status, 302);
    assert_int_equal(e.connections, 1);
}

TEST(address_filter_rejects_loopback_unless_it_is_allowed)
{
    mesh_allow allow = { 0 };
    mesh_curl_request request = { .plain = true, .body_max = 5, .public_only = true, .allow = &allow };
    exchange e = get(&request, HELLO);
    assert_int_equal(e.code, CURLE_COULDNT_CONNECT);
    assert_int_equal(e.connections, 0);
    assert_true(request.bad_address);

    assert_int_equal(mesh_ip_filter_parse("127.0.0.1", &allow), MESH_OK);
    request.bad_address = false;
    assert_int_equal(get(&request, HELLO).code, CURLE_OK);
    assert_false(request.bad_address);
}
