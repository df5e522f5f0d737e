/* Tests API keys: key lookup, the key file format, and the permissions that requests need. */
#include <unistd.h>

#include "edge/auth/api_keys.h"
#include "edge/auth/request_types.h"
#include "edge/core/api_request.h"
#include "mesh/os/file.h"
#include "tests/fixtures/fixture.h"

static mesh_slice slice(const char *s)
{
    return (mesh_slice){ (const uint8_t *)s, strlen(s) };
}

static edge_api_key named(const char *name, unsigned rights)
{
    edge_api_key key = { .tenant = "default", .user = "app", .created = "2026-01-31", .rights = rights };
    strcpy(key.name, name);
    return key;
}

static mesh_err read_text(const char *text, edge_api_keys *keys, unsigned *line)
{
    char path[] = "/tmp/parley-api-keys-XXXXXX";
    int fd = mkstemp(path);
    assert_true(fd >= 0);
    assert_int_equal(close(fd), 0);
    assert_int_equal(mesh_file_write(path, 0600, slice(text)), MESH_OK);
    mesh_err err = edge_api_keys_read(path, keys, line);
    assert_int_equal(unlink(path), 0);
    return err;
}

TEST(only_the_whole_key_is_found)
{
    edge_api_keys keys = { .n = 2 };
    char one[EDGE_API_KEY_MAX + 1], two[EDGE_API_KEY_MAX + 1], longest[EDGE_API_KEY_MAX + 1];
    keys.all[0] = named("one", EDGE_RIGHT_READ);
    keys.all[1] = named("two", EDGE_RIGHT_SEND);
    edge_api_key_generate(&keys.all[0], one);
    edge_api_key_generate(&keys.all[1], two);
    assert_ptr_equal(edge_api_keys_find(&keys, slice(one)), &keys.all[0]);
    assert_ptr_equal(edge_api_keys_find(&keys, slice(two)), &keys.all[1]);
    for (size_t n = 0; n < strlen(one); n++) {
        assert_null(edge_api_keys_find(&keys, (mesh_slice){ (const uint8_t *)one, n }));
    }
    memcpy(one + 7, "two", 3); /* give the first key the name of the second */
    assert_null(edge_api_keys_find(&keys, slice(one)));
    edge_api_key key = named("a-name-of-thirty-two-bytes------", EDGE_RIGHT_READ);
    edge_api_key_generate(&key, longest);
    assert_int_equal(strlen(longest), EDGE_API_KEY_MAX);
}

TEST(key_file_round_trips)
{
    edge_api_keys keys = { .n = 2 }, read = { .n = 0 };
    char text[EDGE_API_KEY_MAX + 1];
    unsigned line, rights;
    assert_true(edge_permissions_parse(EDGE_PERMISSIONS_ALL, &rights));
    keys.all[0] = named("all", rights);
    keys.all[1] = named("reader", EDGE_RIGHT_READ);
    edge_api_key_generate(&keys.all[0], text);
    edge_api_key_generate(&keys.all[1], text);
    mesh_buf out = { 0 };
    edge_api_keys_print(&keys, &out);
    mesh_buf_put(&out, "", 1);
    assert_int_equal(read_text((char *)out.data, &read, &line), MESH_OK);
    assert_memory_equal(&read, &keys, sizeof keys);
    mesh_buf_fini(&out);
    assert_int_equal(edge_api_keys_read("/nowhere/api.keys", &read, &line), MESH_OK);
    assert_int_equal(read.n, 0);
}

#define HASH "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff"

TEST(malformed_line_leaves_the_keys_unchanged)
{
    static const char *const broken[] = {
        "k default app read 2026-01-31 " HASH " more",
        "k default app read 2026-01-31",
        "K default app read 2026-01-31 " HASH,
        "k default \xc3\xa4 read 2026-01-31 " HASH,
        "k default app fly 2026-01-31 " HASH,
        "k default app read 31.01.2026 " HASH,
        "k default app read 2026-01-31 " HASH "00",
        "k default app read 2026-01-31 xy",
        "good default app read 2026-01-31 " HASH "\ngood ",
        "parley_k_0011",
    };
    for (size_t i = 0; i < sizeof broken / sizeof *broken; i++) {
        edge_api_keys keys = { .n = 7 };
        unsigned line;
        mesh_buf text = { 0 };
        mesh_buf_printf(&text, "# a comment\n\n%s\n", broken[i]);
        mesh_buf_put(&text, "", 1);
        assert_int_equal(read_text((char *)text.data, &keys, &line), MESH_MALFORMED);
        assert_int_equal(line, strncmp(broken[i], "good", 4) == 0 ? 4 : 3);
        assert_int_equal(keys.n, 7);
        mesh_buf_fini(&text);
    }
}

TEST(too_many_keys_are_rejected)
{
    edge_api_keys keys = { .n = 0 };
    unsigned line;
    mesh_buf text = { 0 };
    for (unsigned i = 0; i <= EDGE_API_KEYS_MAX; i++) {
        mesh_buf_printf(&text, "k%u default app read 2026-01-31 %s\n", i, HASH);
    }
    mesh_buf_put(&text, "", 1);
    assert_int_equal(read_text((char *)text.data, &keys, &line), MESH_FULL);
    mesh_buf_fini(&text);
}

TEST(permissions_are_parsed_and_printed)
{
    unsigned rights = 0;
    static const char *const wrong[] = { "", ",", "read,", ",read", "read send", "reader", "own" };
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        assert_false(edge_permissions_parse(wrong[i], &rights));
    }
    assert_true(edge_permissions_parse("as,read,read", &rights));
    assert_int_equal(rights, EDGE_RIGHT_AS | EDGE_RIGHT_READ);
    mesh_buf out = { 0 };
    edge_permissions_print(rights, &out);
    mesh_buf_put(&out, "", 1);
    assert_string_equal((char *)out.data, "read,as");
    assert_true(edge_permissions_parse(EDGE_PERMISSIONS_ALL, &rights));
    mesh_buf_clear(&out);
    edge_permissions_print(rights, &out);
    mesh_buf_put(&out, "", 1);
    assert_string_equal((char *)out.data, EDGE_PERMISSIONS_ALL);
    assert_true(out.size <= 64 + 1); /* the key file parser reads at most 64 bytes of permissions */
    mesh_buf_fini(&out);
}

/* Read requests, which may be sent with GET, need a read permission. Write requests need a stronger permission. */
TEST(request_class_matches_its_permission)
{
    const ProtobufCMessageDescriptor *requests = &client__request__descriptor;
    unsigned n = 0;
    for (unsigned i = 0; i < requests->n_fields; i++) {
        if ((requests->fields[i].flags & PROTOBUF_C_FIELD_FLAG_ONEOF) == 0) {
            continue;
        }
        uint32_t body = requests->fields[i].id;
        edge_right right = edge_request_types_get(body)->permission;
        edge_request_class kind = edge_request_types_get(body)->request_class;
        bool of_anybody = body == CLIENT__REQUEST__BODY_PING || body == CLIENT__REQUEST__BODY_ABOUT ||
                          body == CLIENT__REQUEST__BODY_CONNECT || body == CLIENT__REQUEST__BODY_CHAT_PREVIEW;
        /* EDGE_RIGHT_ERASE counts as a read permission here, because it also allows querying the status of an
         * erasure. EDGE_RIGHT_ADMIN allows reading every chat. A key that may ban users may also list the bans.
         * Reading the key backup needs the same permission as writing it. */
        unsigned reads = body == CLIENT__REQUEST__BODY_USER_BANS ? EDGE_RIGHT_USERS
                         : body == CLIENT__REQUEST__BODY_KEYS_RESTORE
                             ? EDGE_RIGHT_OWN
                             : EDGE_RIGHT_READ | EDGE_RIGHT_EXPORT | EDGE_RIGHT_ERASE | EDGE_RIGHT_ADMIN;
        assert_true(kind != EDGE_REQUEST_READ || (right & reads) != 0 || of_anybody);
        assert_true(kind != EDGE_REQUEST_WRITE || (right & (EDGE_RIGHT_READ | EDGE_RIGHT_AS)) == 0);
        bool has_own_secret = body == CLIENT__REQUEST__BODY_PUSH_REMOVE; /* it is sent without a key or token */
        assert_true(kind != EDGE_REQUEST_WRITE || right != EDGE_RIGHT_NONE || has_own_secret);
        n++;
    }
    assert_true(n > 40);
}

TEST(get_is_accepted_only_for_reads_without_a_secret)
{
    assert_true(edge_request_types_accepts_get(edge_request_types_get(CLIENT__REQUEST__BODY_HISTORY)));
    assert_false(edge_request_types_accepts_get(edge_request_types_get(CLIENT__REQUEST__BODY_CHAT_PEEK)));
    assert_false(edge_request_types_accepts_get(edge_request_types_get(CLIENT__REQUEST__BODY_SEND)));
}

static void write_and_read(edge_api_keys *keys)
{
    unsigned line;
    mesh_buf text = { 0 };
    edge_api_keys_print(keys, &text);
    mesh_buf_put(&text, "", 1);
    for (const char *at = (const char *)text.data; *at != '\0'; at = strchr(at, '\n') + 1) {
        assert_int_equal(*at, '#'); /* the file's format has a family's key in such a line */
    }
    assert_int_equal(read_text((const char *)text.data, keys, &line), MESH_OK);
    mesh_buf_fini(&text);
}

TEST(key_of_a_family_reserves_its_user_in_every_tenant_also_after_revocation)
{
    edge_api_keys keys = { .n = 1 };
    keys.all[0] = named("family", EDGE_RIGHT_READ);
    strcpy(keys.all[0].tenant, "org-*");
    write_and_read(&keys);
    assert_int_equal(keys.n, 1);
    assert_true(edge_api_keys_have_user(&keys, "org-1/app", false));
    assert_true(edge_api_keys_have_user(&keys, "org-2/App", true));
    assert_false(edge_api_keys_have_user(&keys, "org-/app", false));
    edge_api_keys_revoke(&keys, &keys.all[0]);
    write_and_read(&keys);
    assert_false(edge_api_keys_have_user(&keys, "org-1/app", false));
    assert_true(edge_api_keys_reserve_user(&keys, "org-1/app"));
    assert_false(edge_api_keys_reserve_user(&keys, "org-1/ann"));
    assert_false(edge_api_keys_reserve_user(&keys, "default/app"));
}
