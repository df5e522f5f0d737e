/* Tests the parts of file storage that need no disk: references, signed URLs, ranges and S3 signatures. */
#include "edge/http/http_media_response.h"
#include "edge/media/media.h"
#include "mesh/s3/s3_presign.h"
#include "tests/fixtures/fixture.h"

#define NOW INT64_C(1798059697108)
static const uint64_t random_bits[2] = { 1, 2 };
static const edge_media_file cat = { "default/alice", "default/d:x", "image/png", 300000 };

static mesh_slice key(void)
{
    return text("0123456789abcdef0123456789abcdef");
}

static const char *to_string(mesh_buf *buf)
{
    mesh_buf_put(buf, "", 1);
    return (const char *)buf->data;
}

/* ---- references ---- */

static void expect_wrong(const edge_media_file *file, const char *ref, mesh_ms wall, const char *part)
{
    const char *why = edge_media_ref_verify(key(), file, ref, wall);
    assert_non_null(why);
    assert_non_null(strstr(why, part));
}

TEST(reference_is_bound_to_its_upload_and_expires)
{
    char ref[EDGE_MEDIA_REF_SIZE];
    char id[EDGE_MEDIA_ID + 1];
    edge_media_ref_create(key(), &cat, random_bits, false, NOW, ref);
    assert_null(edge_media_ref_verify(key(), &cat, ref, NOW));
    assert_true(edge_media_ref_id(ref, id));
    assert_true(edge_media_id_valid(id));
    assert_int_equal(edge_media_id_created_at(id), NOW / 1000 * 1000);
    edge_media_file others[] = { cat, cat, cat, cat };
    others[0].user = "default/bob";
    others[1].chat = "default/d:y";
    others[2].type = "text/html";
    others[3].size++;
    for (size_t i = 0; i < 4; i++) {
        expect_wrong(&others[i], ref, NOW, "another user");
    }
    assert_null(edge_media_ref_verify(key(), &cat, ref, NOW / 1000 * 1000 + EDGE_MEDIA_ATTACH_MS));
    expect_wrong(&cat, ref, NOW + EDGE_MEDIA_ATTACH_MS, "expired after 24 hours");
    ref[10] = ref[10] == '0' ? '1' : '0';
    expect_wrong(&cat, ref, NOW, "another user");
}

TEST(file_id_records_whether_usage_is_tracked)
{
    for (int cleaned = 0; cleaned < 2; cleaned++) {
        char ref[EDGE_MEDIA_REF_SIZE], id[EDGE_MEDIA_ID + 1];
        edge_media_ref_create(key(), &cat, random_bits, cleaned == 1, NOW, ref);
        assert_null(edge_media_ref_verify(key(), &cat, ref, NOW));
        assert_true(edge_media_ref_id(ref, id));
        assert_true(edge_media_id_valid(id));
        assert_int_equal(edge_media_id_is_cleaned(id), cleaned);
        assert_int_equal(edge_media_id_created_at(id), NOW / 1000 * 1000);
    }
}

TEST(external_and_malformed_references_are_distinguished)
{
    char id[EDGE_MEDIA_ID + 1];
    assert_false(edge_media_ref_has_prefix("https://files.example/1"));
    assert_false(edge_media_ref_has_prefix(""));
    static const char *const broken[] = {
        "parley:",
        "parley:../../../etc/passwd",
        "parley:6b2c36af9098423e2de53e654019f91f",
        "parley:6B2C36AF9098423E2DE53E654019F91F.46893943c1857c268e64dbdc95e5d0ee",
        "parley:6b2c36af9098423e2de53e654019f91f/46893943c1857c268e64dbdc95e5d0ee",
        "parley:6b2c36af9098423e2de53e654019f91f.46893943c1857c268e64dbdc95e5d0ee0",
    };
    for (size_t i = 0; i < sizeof broken / sizeof *broken; i++) {
        assert_true(edge_media_ref_has_prefix(broken[i]));
        assert_false(edge_media_ref_id(broken[i], id));
        expect_wrong(&cat, broken[i], NOW, "not issued by an upload request");
    }
}

/* ---- signed URLs ---- */

static const char *read_link(const char *url, bool upload, mesh_ms wall, edge_media_signed_url *link)
{
    const char *query = strchr(url, '?') + 1;
    mesh_slice path = { (const uint8_t *)url, (size_t)(query - 1 - url) };
    return edge_media_signed_url_read(key(), upload, path, text(query), wall, link);
}

TEST(signed_url_round_trips)
{
    mesh_buf url = { 0 };
    edge_media_signed_url got;
    edge_media_signed_url link = { .until = NOW + 1000,
                                   .id = "6b2c36af9098423e2de53e654019f91f",
                                   .type = "image/png",
                                   .name = "c\xc3\xa4t&name=x%20\"\r\n../1+1.png" };
    edge_media_signed_url_put(key(), &link, &url);
    assert_null(read_link(to_string(&url), false, NOW, &got));
    assert_string_equal(got.id, link.id);
    assert_string_equal(got.type, link.type);
    assert_string_equal(got.name, link.name);
    mesh_buf_fini(&url);
}

TEST(modified_or_expired_signed_url_is_rejected)
{
    mesh_buf url = { 0 };
    edge_media_signed_url got = { .size = 7 };
    edge_media_signed_url link = {
        .upload = true, .until = NOW + 1000, .id = "6b2c36af9098423e2de53e654019f91f", .size = 300000
    };
    edge_media_signed_url_put(key(), &link, &url);
    char *all = (char *)(uintptr_t)to_string(&url);
    assert_null(read_link(all, true, NOW, &got));
    assert_int_equal(got.size, 300000);
    assert_non_null(strstr(read_link(all, true, NOW + 1000, &got), "has expired"));
    assert_non_null(read_link(all, false, NOW, &got)); /* an upload URL does not allow downloads */
    for (size_t i = strlen(EDGE_MEDIA_PATH); all[i] != '\0'; i++) {
        char was = all[i];
        if (was != '?') {
            all[i] = was == '3' ? '4' : '3';
            assert_non_null(read_link(all, true, NOW, &got));
            all[i] = was;
        }
    }
    all[strlen(all) - 1] = '\0';
    assert_non_null(read_link(all, true, NOW, &got));
    assert_non_null(read_link(EDGE_MEDIA_PATH "x?", true, NOW, &got));
    mesh_buf_fini(&url);
}

TEST(signed_urls_are_stable_within_a_time_window)
{
    mesh_ms begin = edge_media_signed_url_begin(NOW);
    assert_true(begin <= NOW && NOW < begin + EDGE_MEDIA_SIGNED_URL_MS);
    assert_int_equal(edge_media_signed_url_begin(begin + EDGE_MEDIA_SIGNED_URL_MS - 1), begin);
}

/* ---- S3 ---- */

static const char *const AWS_KEY = "AKIAIOSFODNN7EXAMPLE\nwJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY\n";

/* The example of "Authenticating Requests: Using Query Parameters" in the Amazon S3 API Reference. */
TEST(presigned_url_matches_the_aws_example)
{
    mesh_buf url = { 0 };
    mesh_s3 s3 = { .url = "https://examplebucket.s3.amazonaws.com", .region = "us-east-1" };
    assert_int_equal(mesh_s3_read_key(text(AWS_KEY), &s3), MESH_OK);
    mesh_s3_request request = { .method = "GET", .name = "test.txt", .wall = INT64_C(1369353600000), .seconds = 86400 };
    mesh_s3_put_url(&s3, &request, &url);
    assert_string_equal(to_string(&url),
                        "https://examplebucket.s3.amazonaws.com/test.txt?X-Amz-Algorithm=AWS4-HMAC-SHA256"
                        "&X-Amz-Credential=AKIAIOSFODNN7EXAMPLE%2F20130524%2Fus-east-1%2Fs3%2Faws4_request"
                        "&X-Amz-Date=20130524T000000Z&X-Amz-Expires=86400&X-Amz-SignedHeaders=host"
                        "&X-Amz-Signature=aeeed9bbccd4d02ee5c0109b86d86835f995330da4c265957d157751f604d404");
    mesh_buf_fini(&url);
}

TEST(host_is_signed_as_clients_send_it)
{
    static const char *const urls[][2] = { { "https://S3.example:443/Files", "https://s3.example/Files" },
                                           { "http://[::1]:80", "http://[::1]" },
                                           { "http://s3.example:443", "http://s3.example:443" },
                                           { "https://s3.example:8443", "https://s3.example:8443" } };
    const mesh_s3_request request = { .method = "GET", .name = "a", .seconds = 1 };
    for (size_t i = 0; i < sizeof urls / sizeof *urls; i++) {
        mesh_buf got = { 0 }, expected = { 0 };
        mesh_s3_put_url(&(mesh_s3){ .url = urls[i][0] }, &request, &got);
        mesh_s3_put_url(&(mesh_s3){ .url = urls[i][1] }, &request, &expected);
        assert_memory_equal(got.data, urls[i][1], strlen(urls[i][1]));
        assert_string_equal(to_string(&got), to_string(&expected));
        mesh_buf_fini(&got);
        mesh_buf_fini(&expected);
    }
}

TEST(bucket_settings_are_validated)
{
    mesh_s3 s3;
    static const char *const keys[] = { "", "id", "id secret token more", " \n", "id \x01" };
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        assert_int_equal(mesh_s3_read_key(text(keys[i]), &s3), MESH_MALFORMED);
    }
    assert_int_equal(mesh_s3_read_key(text("  id\r\nsecret\r\n\r\n"), &s3), MESH_OK);
    assert_string_equal(s3.id, "id");
    assert_string_equal(s3.secret, "secret");
    assert_true(mesh_conf_is_bucket_url("http://127.0.0.1:8333/bucket"));
    static const char *const urls[] = {
        "", "bucket.s3.example", "ftp://x", "https://", "https:///", "https://s3.example/b/", "https://s3.example/?b"
    };
    for (size_t i = 0; i < sizeof urls / sizeof *urls; i++) {
        assert_false(mesh_conf_is_bucket_url(urls[i]));
    }
}

/* ---- response headers ---- */

TEST(only_images_audio_and_video_are_shown_inline)
{
    static const char *const shown[] = { "image/png", "IMAGE/JPEG",  "audio/mpeg",
                                         "video/mp4", "audio/x-wav", "audio/ogg; codecs=opus" };
    static const char *const saved[] = { "image/svg+xml", "image/svg", "text/html", "application/pdf",
                                         "image",         "",          "image/a,b", "application/xhtml+xml" };
    for (size_t i = 0; i < sizeof shown / sizeof *shown; i++) {
        assert_true(edge_media_is_inline(shown[i]));
    }
    for (size_t i = 0; i < sizeof saved / sizeof *saved; i++) {
        assert_false(edge_media_is_inline(saved[i]));
    }
}

static void expect_disposition(const char *type, const char *name, const char *want)
{
    mesh_buf out = { 0 };
    edge_media_put_disposition(type, name, &out);
    assert_string_equal(to_string(&out), want);
    mesh_buf_fini(&out);
}

TEST(file_names_are_escaped_in_content_disposition)
{
    expect_disposition("image/png", "a b.png", "inline; filename=\"a b.png\"; filename*=UTF-8''a%20b.png");
    expect_disposition("text/plain", "x\xe2\x80\xaegpj.exe\xef\xbb\xbf",
                       "attachment; filename=\"xgpj.exe\"; filename*=UTF-8''xgpj.exe");
    expect_disposition("text/html", "", "attachment; filename=\"file\"; filename*=UTF-8''file");
    expect_disposition("text/html", "\xc3\xa4\"\\\r\nX: y;/",
                       "attachment; filename=\"_____X_ y__\"; filename*=UTF-8''%C3%A4%22%5C%0D%0AX%3A%20y%3B%2F");
}

/* Asserts which range of a 100-byte file these headers select. */
static void expect_span(const char *headers, edge_media_part_of part, uint64_t from, uint64_t to)
{
    char request[256];
    edge_http_head head;
    size_t size;
    edge_media_span span;
    snprintf(request, sizeof request, "GET / HTTP/1.1\r\nHost: x\r\n%s\r\n", headers);
    assert_int_equal(edge_http_head_parse(text(request), &head, &size), MESH_OK);
    assert_int_equal(edge_http_media_response_span(&head, "6b2c36af9098423e2de53e654019f91f", 100, &span), part);
    if (part != EDGE_MEDIA_NOTHING) {
        assert_int_equal(span.from, from);
        assert_int_equal(span.to, to);
    }
}

TEST(range_headers_are_parsed)
{
    expect_span("", EDGE_MEDIA_ALL, 0, 100);
    expect_span("Range: bytes=5-9\r\n", EDGE_MEDIA_SOME, 5, 10);
    expect_span("Range: bytes=5-\r\n", EDGE_MEDIA_SOME, 5, 100);
    expect_span("Range: bytes=-5\r\n", EDGE_MEDIA_SOME, 95, 100);
    expect_span("Range: bytes=-500\r\n", EDGE_MEDIA_SOME, 0, 100);
    expect_span("Range: bytes=99-500\r\n", EDGE_MEDIA_SOME, 99, 100);
    expect_span("Range: bytes=100-\r\n", EDGE_MEDIA_NOTHING, 0, 0);
    expect_span("Range: bytes=-0\r\n", EDGE_MEDIA_NOTHING, 0, 0);
    static const char *const nonsense[] = { "bytes=9-5", "bytes=a-b", "bytes=1-2,4-5", "bytes=-",
                                            "lines=1-2", "bytes=1",   "bytes=--1",     "bytes=9999999999999999999-" };
    for (size_t i = 0; i < sizeof nonsense / sizeof *nonsense; i++) {
        char line[64];
        snprintf(line, sizeof line, "Range: %s\r\n", nonsense[i]);
        expect_span(line, EDGE_MEDIA_ALL, 0, 100);
    }
    expect_span("Range: bytes=5-9\r\nIf-Range: \"6b2c36af9098423e2de53e654019f91f\"\r\n", EDGE_MEDIA_SOME, 5, 10);
    expect_span("Range: bytes=5-9\r\nIf-Range: \"other\"\r\n", EDGE_MEDIA_ALL, 0, 100);
}
