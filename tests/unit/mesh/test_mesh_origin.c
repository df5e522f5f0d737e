/* Tests matching of the Origin header that browsers send against the edge.origins setting. */
#include "mesh/conf/conf.h"
#include "mesh/net/origin.h"
#include "tests/fixtures/fixture.h"

TEST(origin_list_accepts_common_notations)
{
    static const struct {
        const char *list;
        const char *origin;
        bool listed;
    } rows[] = {
        { "https://app.example", "https://app.example", true },
        { "https://a.example https://app.example", "https://app.example", true },
        { "https://a.example,https://app.example", "https://app.example", true },
        { " https://a.example , https://app.example,", "https://app.example", true },
        { "https://app.example/", "https://app.example", true },
        { "https://app.example/chat/", "https://app.example", true },
        { "HTTPS://App.Example", "https://app.example", true },
        { "https://app.example:443", "https://app.example", true },
        { "http://app.example:80", "http://app.example", true },
        { "wss://app.example", "https://app.example", true },
        { "app.example", "https://app.example", true },
        { "app.example", "http://app.example:8080", true },
        { "app.example:8080", "http://app.example:8080", true },
        { "app.example:8080", "http://app.example", false },
        { "https://app.example", "http://app.example", false },
        { "https://app.example", "https://app.example:8443", false },
        { "https://app.example", "https://app.example.org", false },
        { "app.example", "https://evilapp.example", false },
        { "https://*.example.org", "https://a.b.example.org", true },
        { "https://*.example.org", "https://example.org", false },
        { "https://*.example.org", "https://badexample.org", false },
        { "http://[::1]:8080", "http://[::1]:8080", true },
        { "*", "https://any.example", true },
        { "https://a.example, *", "null", true },
        { "null", "null", true },
        { "", "https://app.example", false },
        { "https://app.example", "", false },
        { "https://app.example", "app.example", false },
        { "capacitor://localhost", "capacitor://localhost", true },
        { "file://", "file://", true },
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        print_message("'%s' and '%s'\n", rows[i].list, rows[i].origin);
        assert_true(mesh_origin_list_valid(rows[i].list));
        assert_int_equal(mesh_origin_listed(rows[i].list, text(rows[i].origin)), rows[i].listed);
    }
}

TEST(invalid_origin_lists_are_rejected)
{
    static const char *const bad[] = { "https://",
                                       "https://app.example:http",
                                       "app.example:0",
                                       "app.example:65536",
                                       "https://*",
                                       "https://a.*.example",
                                       "https:/app.example",
                                       "b\xc3\xbc.example",
                                       "'https://a.example'",
                                       "a.example;b.example",
                                       "[::1",
                                       "https://good.example @" };
    mesh_conf *conf = mesh_conf_new();
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        print_message("%s\n", bad[i]);
        assert_int_equal(mesh_conf_set(conf, "edge.origins", bad[i]), MESH_MALFORMED);
    }
    assert_int_equal(mesh_conf_set(conf, "edge.origins", ""), MESH_OK);
    mesh_conf_destroy(&conf);
}

/* An HTTP/1.0 request may have an Origin header but no Host header. */
TEST(missing_host_or_origin_is_not_same_origin)
{
    mesh_slice page = { (const uint8_t *)"https://app.example", 19 };
    assert_false(mesh_origin_of_host(page, (mesh_slice){ 0 }));
    assert_false(mesh_origin_of_host((mesh_slice){ 0 }, page));
    assert_false(mesh_origin_of_host((mesh_slice){ 0 }, (mesh_slice){ 0 }));
}
