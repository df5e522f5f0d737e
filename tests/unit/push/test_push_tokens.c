/* Tests that the tokens that authenticate us to push services are reused, and are renewed before they expire. */
#include <stdlib.h>
#include <unistd.h>

#include "push/apns.h"
#include "push/crypt.h"
#include "push/web.h"
#include "tests/fixtures/push/push.h"

#define MINUTE 60000
#define TOKEN_MAX 1024

typedef struct keys {
    char path[32];
    mesh_conf *conf;
} keys;

/* APNs and Web Push both use a P-256 key, so they share one file. */
static keys make_keys(void)
{
    keys k = { "/tmp/parley-keys-XXXXXX", mesh_conf_new() };
    push_web_keys made = { .n = 0 };
    int fd = mkstemp(k.path);
    assert_true(fd >= 0);
    close(fd);
    unlink(k.path);
    assert_null(push_web_keys_add(k.path, &made));
    push_web_keys_fini(&made);
    static const char *const settings[][2] = { { "push.apns_key_id", "ABC123DEFG" },
                                               { "push.apns_team", "DEF123GHIJ" },
                                               { "push.apns_apps", "com.example.chat" },
                                               { "push.web_contact", "mailto:admin@example.com" } };
    for (size_t i = 0; i < sizeof settings / sizeof *settings; i++) {
        assert_int_equal(mesh_conf_set(k.conf, settings[i][0], settings[i][1]), MESH_OK);
    }
    assert_int_equal(mesh_conf_set(k.conf, "push.apns_key_file", k.path), MESH_OK);
    assert_int_equal(mesh_conf_set(k.conf, "push.web_key_file", k.path), MESH_OK);
    return k;
}

static void drop_keys(keys *k)
{
    unlink(k->path);
    mesh_conf_destroy(&k->conf);
}

/* Returns true if the token, which is the first header, differs from `last`. Copies the token to `last`. */
static bool is_new(mesh_http_request *request, char last[TOKEN_MAX])
{
    const char *token = (const char *)request->headers.data;
    assert_non_null(strstr(token, "authorization: "));
    bool other = strcmp(token, last) != 0;
    (void)snprintf(last, TOKEN_MAX, "%s", token);
    mesh_http_request_clear(request);
    return other;
}

TEST(apns_token_is_reused_for_half_an_hour)
{
    const char *why;
    char last[TOKEN_MAX] = "";
    unsigned tokens = 0;
    keys k = make_keys();
    push_fixture *f = push_fixture_new();
    push_fixture_job(f);
    push_task task = push_fixture_task(f);
    mesh_http_request request = { .untrusted_host = false };
    push_apns *apns = push_apns_new(k.conf, &why);
    assert_null(why);
    mesh_time now = mesh_clock_now();
    for (int minute = 0; minute < 300; minute++) {
        assert_null(push_apns_request(apns, &task, now, &request));
        tokens += is_new(&request, last);
        now.mono += MINUTE;
        now.wall += MINUTE;
    }
    /* The token is renewed every 30 minutes. APNs rejects tokens that are older than an hour, and also rejects more
     * than one new token in 20 minutes. */
    assert_int_equal(tokens, 10);
    push_apns_destroy(&apns);
    mesh_http_request_fini(&request);
    drop_keys(&k);
}

TEST(web_push_token_is_per_service_and_reused_for_six_hours)
{
    static const char *const services[] = { "https://one.example", "https://two.example" };
    static char endpoint[] = "https://one.example/1";
    const char *why;
    char last[2][TOKEN_MAX] = { "", "" };
    unsigned tokens = 0;
    keys k = make_keys();
    push_fixture *f = push_fixture_new();
    push_pair *browser = push_crypt_pair_new();
    uint8_t point[PUSH_POINT], auth[PUSH_AUTH] = { 1 };
    push_crypt_pair_point(browser, point);
    f->targets[0].platform = MESH__PUSH_PLATFORM__PUSH_WEB;
    f->targets[0].endpoint = endpoint;
    f->targets[0].p256dh = (ProtobufCBinaryData){ sizeof point, point };
    f->targets[0].auth = (ProtobufCBinaryData){ sizeof auth, auth };
    push_fixture_job(f);
    push_task task = push_fixture_task(f);
    mesh_http_request request = { .untrusted_host = false };
    push_web *web = push_web_new(k.conf, &why);
    assert_null(why);
    mesh_time now = mesh_clock_now();
    for (int hour = 0; hour < 24; hour++) {
        for (int i = 0; i < 2; i++) {
            task.sender = services[i];
            assert_null(push_web_request(web, &task, now, &request));
            tokens += is_new(&request, last[i]);
        }
        assert_string_not_equal(last[0], last[1]);
        now.mono += 60 * MINUTE;
        now.wall += 60 * MINUTE;
    }
    assert_int_equal(tokens, 2 * 24 / 6);
    push_web_destroy(&web);
    push_crypt_pair_destroy(&browser);
    mesh_http_request_fini(&request);
    drop_keys(&k);
}
